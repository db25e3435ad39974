//! Events that may have led to a wrong result.

use std::fmt;

use maelstrom_check::__private::format;
use serde::{Deserialize, Serialize};

/// An event that may have led to a wrong result. Times are in ns by the history's clock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum PossibleCause {
    /// A restarted node no longer sends some types of messages. It may have lost its neighbours, for example.
    SilentSinceRestart {
        /// The node.
        node: String,
        /// When it was restarted last.
        restarted: u64,
        /// The types that most other nodes have sent since, but not this one.
        messages: Vec<String>,
    },
    /// A service returned an overwritten value.
    StaleAnswer(StaleAnswer),
}

/// A service's answer with an overwritten value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaleAnswer {
    /// The service: `seq-kv`.
    pub service: String,
    /// The node that received it.
    pub node: String,
    /// The key as JSON.
    pub key: String,
    /// When it was sent.
    pub answered: u64,
    /// When the value was overwritten.
    pub overwritten: u64,
    /// Whether the node then wrote the key, without another answer about it in between.
    pub is_written_after: bool,
}

impl fmt::Display for PossibleCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SilentSinceRestart { node, restarted, messages } => {
                let messages: Vec<_> = messages.iter().map(|kind| format!("`{kind}`")).collect();
                let (restarted, messages) = (format::time(*restarted), format::list(&messages, "or"));
                write!(f, "{node} was restarted at {restarted} and has sent no {messages} since")
            }
            Self::StaleAnswer(answer) => {
                let StaleAnswer { service, node, key, .. } = answer;
                let at = format::time(answer.answered);
                let age = format::time(answer.answered.saturating_sub(answer.overwritten));
                write!(
                    f,
                    "{service} answered {node} at {at} with a value of {key} that was overwritten {age} earlier"
                )?;
                if answer.is_written_after { write!(f, ", and {node} then wrote {key}") } else { Ok(()) }
            }
        }
    }
}
