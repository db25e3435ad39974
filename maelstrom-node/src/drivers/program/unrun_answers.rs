//! The answer `unrun` of the [lock-step driver](super::lockstep), which tells a search the handlers that have not run.

use std::{env, io::Write};

use crate::{base::error::Result, node::part::Messages, shared_state::observed::UnrunHandlers};

/// The environment variable by which a simulation asks for `unrun` responses, which name the handlers that have not run yet.
const VARIABLE: &str = "MAELSTROM_LOCKSTEP_HANDLERS";

pub(super) struct UnrunAnswers {
    /// The handlers that have not run yet. `None` unless the simulation has asked for them.
    handlers: Option<UnrunHandlers>,
    /// The number of handlers in the last `unrun` response.
    told: Option<usize>,
}

impl UnrunAnswers {
    pub(super) fn new(messages: &Messages) -> Self {
        Self { handlers: env::var_os(VARIABLE).map(|_| UnrunHandlers::declared_in(messages)), told: None }
    }

    /// Returns the list in which the engine tracks the handlers that have not run, if the simulation has asked for them.
    pub(super) fn handlers(&self) -> Option<UnrunHandlers> {
        self.handlers.clone()
    }

    /// Writes the answer if it has changed. It can't wait for the end of the run, since the process may be killed.
    pub(super) fn write(&mut self, responses: &mut dyn Write) -> Result<()> {
        let Some(handlers) = &self.handlers else { return Ok(()) };
        if self.told.replace(handlers.count()) == Some(handlers.count()) {
            return Ok(());
        }

        let pairs: Vec<_> = handlers.to_vec().into_iter().map(|it| (it.part, it.method)).collect();
        Ok(writeln!(responses, "unrun {}", serde_json::to_string(&pairs)?)?)
    }
}
