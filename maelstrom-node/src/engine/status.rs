//! The status of a node, which hosts ask for when they make a report.

use std::{
    borrow::Borrow,
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::Engine;
use crate::{node::Node, part};

/// The maximum length of a status, in characters.
const MAX_CHARS: usize = 100;
/// Stands for the status of a node whose method has panicked.
const PANICKED: &str = "unknown: its status method panicked";

impl<N: Node> Engine<N> {
    /// Returns what the node's `#[status]` method says, or else that of its first part that has one. `None` before `init`.
    ///
    /// Only the beginning of a long text is kept. A panic of the method is not a failure of the node, or a report would change
    /// the verdict.
    pub fn status(&self) -> Option<String> {
        let node: &N = self.state()?.borrow();
        let status = catch_unwind(AssertUnwindSafe(|| part::status(node)));
        let status = status.unwrap_or_else(|_| Some(PANICKED.to_owned()))?;

        Some(short_line(&status))
    }
}

/// Notices when the status of a node changes.
#[derive(Clone, Debug, Default)]
pub struct StatusWatch {
    last: Option<String>,
}

impl StatusWatch {
    /// Returns the status if it differs from the last one. After a panic it asks no more, since each prints a message.
    pub fn change(&mut self, status: impl FnOnce() -> Option<String>) -> Option<&str> {
        if self.last.as_deref() == Some(PANICKED) {
            return None;
        }

        let status = status().filter(|status| self.last.as_ref() != Some(status))?;
        Some(self.last.insert(status))
    }
}

fn short_line(status: &str) -> String {
    status.chars().take(MAX_CHARS).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
