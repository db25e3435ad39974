//! Notices: out-of-band facts about a node that a test needs, and that no message shows. An engine reports
//! them only if its driver asks.

use std::fmt;

use crate::shared_state::{Runtime, output::Output};

/// A fact about a node, for the driver of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// Something has happened to the durable timers of an event, which has a name such as `Shop::carts.expire`.
    Timer(String, TimerChange),
    /// An inner engine has ended, so its timers no longer count.
    TimersEnded,
    /// What a start has done about some stored data.
    Data(DataName, Ownership),
    /// A write or a start was refused to protect what another version has stored on purpose: the value of a new field, or data that
    /// it has moved or split into entries.
    NewerData,
    /// The conditions of waiting tasks were evaluated at once, where an engine without fingerprints would have delayed that.
    UndelayedTest,
    /// Timers that make up for a jump of time have been slowed down.
    PacedTimers,
    /// `#[loaded]` has broken the invariant with this name, which takes `before`.
    BrokenByLoaded(String),
    /// A call or some other work has reached its time limit. The text is for the step of a trace, so only a model check gets it.
    TimedOut(String),
}

/// What has happened to the durable timers of one event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimerChange {
    /// A timer is pending, where none was before.
    SomePending,
    /// The last pending timer has fired or was cancelled.
    NonePending,
    /// The event has succeeded for the first time since the node's start.
    Succeeded,
    /// The event has returned an error.
    Failed {
        /// The timer's key, as JSON.
        key: String,
        /// The text of the error.
        error: String,
    },
    /// The timer with this key has failed before, and is no longer retried.
    RetriesEnded(String),
}

/// The stored data of a part, or of one durable field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DataName {
    /// The name of the storage, which is empty for the node itself.
    pub part: String,
    /// The stored name of the field.
    pub field: Option<String>,
}

/// How a program relates to some stored data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// The program declares this field or part.
    Declared,
    /// The data needs no owner, usually because a start has read or removed it.
    Claimed,
    /// The program has neither read nor removed the data.
    Unclaimed,
    /// The program has neither read nor removed the data, but declares no durable fields at all. So its
    /// handlers may well access the data through `ctx.storage()`.
    Unknown,
}

impl Notice {
    /// Returns the notices of an output.
    pub fn in_output(output: &mut Output) -> &mut Vec<Self> {
        &mut output.notices
    }

    /// Reads a notice of the lock-step protocol. Returns `None` for one of a later release.
    pub fn from_words(words: &[String]) -> Option<Self> {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();

        Some(match words[..] {
            ["timer", event, ref change @ ..] => {
                Self::Timer(event.to_owned(), TimerChange::from_words(change)?)
            }
            ["timers-ended"] => Self::TimersEnded,
            ["data", ownership, part, ref field @ ..] => {
                let name = DataName::new(part, field.first().copied());
                Self::Data(name, Ownership::ALL.into_iter().find(|known| known.word() == ownership)?)
            }
            ["newer-data"] => Self::NewerData,
            ["undelayed-test"] => Self::UndelayedTest,
            ["paced-timers"] => Self::PacedTimers,
            ["broken-by-loaded", invariant] => Self::BrokenByLoaded(invariant.to_owned()),
            ["timed-out", text] => Self::TimedOut(text.to_owned()),
            _ => return None,
        })
    }

    pub(crate) fn words(&self) -> Vec<&str> {
        match self {
            Self::Timer(event, change) => [vec!["timer", event], change.words()].concat(),
            Self::TimersEnded => vec!["timers-ended"],
            Self::Data(DataName { part, field }, ownership) => {
                ["data", ownership.word(), part].into_iter().chain(field.as_deref()).collect()
            }
            Self::NewerData => vec!["newer-data"],
            Self::UndelayedTest => vec!["undelayed-test"],
            Self::PacedTimers => vec!["paced-timers"],
            Self::BrokenByLoaded(invariant) => vec!["broken-by-loaded", invariant],
            Self::TimedOut(text) => vec!["timed-out", text],
        }
    }
}

impl TimerChange {
    fn from_words(words: &[&str]) -> Option<Self> {
        Some(match *words {
            ["some-pending"] => Self::SomePending,
            ["none-pending"] => Self::NonePending,
            ["succeeded"] => Self::Succeeded,
            ["failed", key, error] => Self::Failed { key: key.to_owned(), error: error.to_owned() },
            ["retries-ended", key] => Self::RetriesEnded(key.to_owned()),
            _ => return None,
        })
    }

    fn words(&self) -> Vec<&str> {
        match self {
            Self::SomePending => vec!["some-pending"],
            Self::NonePending => vec!["none-pending"],
            Self::Succeeded => vec!["succeeded"],
            Self::Failed { key, error } => vec!["failed", key, error],
            Self::RetriesEnded(key) => vec!["retries-ended", key],
        }
    }
}

impl DataName {
    pub(crate) fn new(part: &str, field: Option<&str>) -> Self {
        Self { part: part.to_owned(), field: field.map(str::to_owned) }
    }

    /// Returns the sentences that tell the author of a program what to do about this abandoned data.
    pub fn remedy(&self) -> String {
        let rename = match &self.field {
            Some(field) if self.part.is_empty() => format!("write `durable(new_name(rename = {field:?}))`"),
            Some(field) => {
                format!("give its part the former name, or write `durable(new_name(rename = {field:?}))`")
            }
            None => "give it its former name (a gossiped field has the option `rename`)".to_owned(),
        };

        format!(
            "If you have renamed it, {rename}. To drop it, remove or read that data through the storage, in `convert(…)` or in \
             `#[loaded]`"
        )
    }
}

impl fmt::Display for DataName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self { part, field: None } => write!(f, "the part `{part}`"),
            Self { part, field: Some(field) } if part.is_empty() => write!(f, "the field `{field}`"),
            Self { part, field: Some(field) } => write!(f, "the field `{field}` in the part `{part}`"),
        }
    }
}

impl Ownership {
    const ALL: [Self; 4] = [Self::Declared, Self::Claimed, Self::Unclaimed, Self::Unknown];

    fn word(self) -> &'static str {
        match self {
            Self::Declared => "declared",
            Self::Claimed => "claimed",
            Self::Unclaimed => "unclaimed",
            Self::Unknown => "unknown",
        }
    }
}

impl Runtime {
    /// Adds a notice to the output, if the driver wants any.
    pub(crate) fn notify(&self, notice: Notice) {
        if self.observed.has_notices {
            self.output.borrow_mut().notices.push(notice);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_notice_is_read_as_it_was_written() {
        let changes = [
            TimerChange::SomePending,
            TimerChange::NonePending,
            TimerChange::Succeeded,
            TimerChange::Failed { key: "1".to_owned(), error: "no".to_owned() },
            TimerChange::RetriesEnded("1".to_owned()),
        ];

        let mut notices =
            vec![Notice::TimersEnded, Notice::NewerData, Notice::UndelayedTest, Notice::PacedTimers];
        notices.push(Notice::BrokenByLoaded("a.b".to_owned()));
        notices.push(Notice::TimedOut("no reply from n1".to_owned()));
        notices.extend(changes.map(|change| Notice::Timer("A::b".to_owned(), change)));
        for field in [None, Some("stock")] {
            notices.extend(Ownership::ALL.map(|ownership| Notice::Data(DataName::new("", field), ownership)));
        }

        for notice in notices {
            let words: Vec<String> = notice.words().into_iter().map(str::to_owned).collect();
            assert_eq!(Notice::from_words(&words), Some(notice));
        }
    }
}
