//! What is written to a replica and read from it, in terms that all versions share.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::receipts::Receipts;

/// The number of containers around a leaf.
pub(super) const DEPTH: usize = 2;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Change {
    Write(Place, Value),
    Remove(Removal),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Removal {
    /// The elements of an `OrSet` that the node shows with this number.
    Element(Place, i64),
    AllElements(Place),
    /// The key of an `OrMap` or an `AwMap` with which the path ends.
    Key(Vec<Within>),
    /// That key, and all others of its map.
    AllKeys(Vec<Within>),
}

/// All that can be read of a node.
#[derive(Clone, Default)]
pub(super) struct View {
    pub(super) receipts: Receipts,
    pub(super) facts: Facts,
    /// The content of the second gossiped field, if the node has it.
    pub(super) added: Option<Receipts>,
    pub(super) is_caught_up: bool,
}

pub(super) type Facts = Vec<(Place, Value)>;

/// A value within the state. It stands for a type, such as `OrMap<u8, BTreeMap<u8, Counter>>`, and its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Place {
    pub(super) path: [Within; DEPTH],
    pub(super) leaf: Leaf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Within {
    Struct,
    Map(u8),
    OrMap(u8),
    AwMap(u8),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Leaf {
    Set,
    OrSet,
    /// The keys of a map.
    Keys,
    Register,
    /// A register with a `HashSet`, whose JSON differs between replicas.
    Tags,
    Max,
    Counter,
    /// A counter that only the new version's struct has.
    AddedCounter,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Value {
    /// Each write has its own, unless it inserts an element again.
    pub(super) number: i64,
    pub(super) mode: Mode,
    pub(super) port: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Mode {
    Plain,
    Canary,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Version {
    Old,
    New,
}

impl Change {
    pub(super) fn path(&self) -> &[Within] {
        match self {
            Self::Write(place, _)
            | Self::Remove(Removal::Element(place, _) | Removal::AllElements(place)) => &place.path,
            Self::Remove(Removal::Key(path) | Removal::AllKeys(path)) => path,
        }
    }
}

impl View {
    pub(super) fn values_at(&self, place: Place) -> Vec<Value> {
        self.facts.iter().filter(|(other, _)| *other == place).map(|(_, value)| *value).collect()
    }
}

impl Leaf {
    pub(super) fn has_elements(self) -> bool {
        matches!(self, Self::Set | Self::OrSet | Self::Keys)
    }

    /// Whether it takes only the number of a value.
    pub(super) fn is_numeric(self) -> bool {
        matches!(self, Self::Tags | Self::Counter | Self::AddedCounter)
    }
}

impl Value {
    /// Returns a value that both versions can write.
    pub(super) fn plain(number: i64) -> Self {
        Self { number, mode: Mode::Plain, port: None }
    }
}

/// Short, since a failure lists many.
impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mode = if self.mode == Mode::Canary { "+canary" } else { "" };
        let port = if self.port.is_some() { "+port" } else { "" };

        write!(f, "{}{mode}{port}", self.number)
    }
}

impl Version {
    /// Returns what this version makes of a written value, if it can read it.
    pub(super) fn read(self, leaf: Leaf, value: Value) -> Option<Value> {
        match self {
            Self::New => Some(value),
            Self::Old if leaf == Leaf::AddedCounter || value.mode == Mode::Canary => None,
            Self::Old => Some(Value::plain(value.number)),
        }
    }
}
