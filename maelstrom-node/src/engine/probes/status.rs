//! The status of a node, which drivers ask for when they make a report.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::engine::any_engine::AnyEngine;

/// The maximum length of a status, in characters.
const MAX_CHARS: usize = 100;
/// The status that is shown for a node whose status method has panicked.
const PANICKED: &str = "unknown: its status method panicked";

impl AnyEngine {
    /// See [`Engine::status`](crate::engine::Engine::status).
    pub fn status(&self) -> Option<String> {
        let node = self.state.as_ref()?;
        let status = catch_unwind(AssertUnwindSafe(|| node.status()));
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
    /// Returns the status if it differs from the last one. After a panic, the status is not queried again,
    /// since each panic prints a message.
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
