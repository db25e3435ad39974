//! The entries of a history.

use std::{collections::BTreeMap, fmt};

use smol_str::SmolStr;

use crate::Value;

/// The name of the extra field that marks both entries of a one-way message.
pub const ONE_WAY: &str = "one-way?";

/// An entry of a history: an invocation or a completion.
#[derive(Clone, Debug, PartialEq)]
pub struct Operation {
    /// The place in the history: 0, 1, 2, ….
    pub index: usize,
    /// The time in ns since the start of the run.
    pub time: u64,
    /// The process.
    pub process: Process,
    /// Whether it is an invocation, or the kind of completion.
    pub kind: Kind,
    /// The function, such as `read` or `broadcast`.
    pub f: SmolStr,
    /// The arguments of an invocation, or the result of a completion. A completion that is not `ok` repeats the arguments.
    pub value: Value,
    /// Whether it belongs to the final phase, in which clients read the final state (`final?`).
    pub is_final: bool,
    /// Why it did not succeed: the name of the error, `[name, text]`, or for a typed call `[name, text, data]`.
    /// For a reply that is malformed,
    /// `["malformed-reply", reason, body]`.
    pub error: Option<Value>,
    /// Other fields by name, such as `seek-to-beginning?`.
    pub further: BTreeMap<String, Value>,
}

impl Operation {
    /// Whether it is a message that has no reply. Its outcome is unknown, and it counts neither as a success nor as a failure.
    pub fn is_one_way(&self) -> bool {
        self.further.contains_key(ONE_WAY)
    }

    /// Returns the name of a completion's error.
    pub fn error_name(&self) -> Option<&str> {
        self.error.as_ref().and_then(error_name)
    }

    /// Creates an entry without an error or further fields, outside of the final phase.
    pub fn new(
        index: usize,
        time: u64,
        process: Process,
        kind: Kind,
        f: impl Into<SmolStr>,
        value: Value,
    ) -> Self {
        let (f, further) = (f.into(), BTreeMap::new());
        Self { index, time, process, kind, f, value, is_final: false, error: None, further }
    }
}

/// Returns the name of an error, which stands alone or first in a list.
pub(crate) fn error_name(error: &Value) -> Option<&str> {
    error.as_list().and_then(<[_]>::first).unwrap_or(error).as_str()
}

/// The process that runs an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Process {
    /// A client. After an `info` its number increases by the number of clients.
    Client(u64),
    /// The nemesis, which injects faults.
    Nemesis,
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Client(number) => write!(f, "process {number}"),
            Self::Nemesis => f.write_str("the nemesis"),
        }
    }
}

/// The kind of an entry. In JSON, `type`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Kind {
    /// The operation begins.
    Invoke,
    /// The operation succeeded.
    Ok,
    /// The operation failed, and had no effect.
    Fail,
    /// The outcome is unknown: the operation can have taken effect, or still do so. Also all entries of the nemesis.
    Info,
}

impl Kind {
    /// The name in a history.
    #[inline]
    pub fn name(self) -> &'static str {
        match self {
            Self::Invoke => "invoke",
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        }
    }

    /// Returns the kind with a name.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Invoke, Self::Ok, Self::Fail, Self::Info].into_iter().find(|kind| kind.name() == name)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
