//! A node's report of its durable timers that have failed and wait for a retry.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The failing timers of one field.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct FailingTimers {
    pub(crate) event: String,
    pub(crate) count: u64,
    /// The keys of the first few failing timers, as JSON.
    keys: Vec<String>,
    last_error: Option<String>,
    /// Whether any was skipped because of a [crash](crate::rules::crashes).
    has_quarantined: bool,
}

impl fmt::Display for FailingTimers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<_> = self.keys.iter().map(|key| format!("`{}({key})`", self.event)).collect();
        f.write_str(&names.join(", "))?;

        if let more @ 1.. = self.count.saturating_sub(names.len() as u64) {
            write!(f, " and {more} more")?;
        }
        if let Some(error) = &self.last_error {
            write!(f, "; the last error was {error:?}")?;
        }
        if self.has_quarantined {
            f.write_str("; those that may end the process are suspended until the host restarts")?;
        }
        Ok(())
    }
}
