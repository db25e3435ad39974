//! Records what the timers of a node have done in a step, which the messages of a trace don't show.

use maelstrom::{driver_api::notice::Notice, engine::Output};

use crate::harness::{
    checker::format,
    handler_name::{HandlerName, without_tasks_of_events},
};

#[derive(Clone, Default)]
pub(crate) struct Fired {
    handlers: Vec<String>,
    /// What has timed out, in the words of the runtime.
    timeouts: Vec<String>,
}

impl Fired {
    pub(super) fn new(handlers: &[HandlerName], output: &mut Output) -> Self {
        let timeouts = Notice::in_output(output).iter().filter_map(|notice| match notice {
            Notice::TimedOut(text) => Some(text.clone()),
            _ => None,
        });
        Self { handlers: without_tasks_of_events(handlers), timeouts: timeouts.collect() }
    }

    pub(crate) fn handlers(&self) -> &[String] {
        &self.handlers
    }

    /// Describes what the timers did, if anything, as text that follows the node's name: ``handles the event `tick` ``.
    pub(crate) fn describe(&self) -> Option<String> {
        let timeouts = format!("times out ({})", self.timeouts.join("; "));
        let handlers = format!("handles {}", format::list(&self.handlers, "and"));

        match (self.timeouts.is_empty(), self.handlers.is_empty()) {
            (true, true) => None,
            (true, false) => Some(handlers),
            (false, true) => Some(timeouts),
            (false, false) => Some(format!("{timeouts}, and {handlers}")),
        }
    }
}
