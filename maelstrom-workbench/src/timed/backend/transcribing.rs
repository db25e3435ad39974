//! The steps of a run that go into its [transcript](crate::timed::transcript).

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use maelstrom::driver_api::RanHandler;

use super::SimulatedBackend;
use crate::{
    base::{
        history::{Kind, Process},
        journal::summary,
    },
    harness::{checker::format, handler_name::HandlerName, node::NodeInput},
    timed::transcript::{Actor, Beginning, EngineStep},
};

/// The names of the handlers that have run in the current step, if they are being recorded. An external program that runs in lock
/// step does not report them.
#[derive(Default)]
pub(crate) struct HandlerNames {
    is_wanted: Cell<bool>,
    names: RefCell<Vec<HandlerName>>,
}

impl HandlerNames {
    #[inline]
    pub(crate) fn add(&self, handler: RanHandler<'_>) {
        if self.is_wanted.get() {
            self.add_name(HandlerName::of(handler));
        }
    }

    pub(super) fn to_vec(&self) -> Vec<HandlerName> {
        self.names.borrow().clone()
    }

    pub(crate) fn take(&self) -> Vec<HandlerName> {
        self.names.take()
    }

    pub(crate) fn reset(&self, is_wanted: bool) {
        self.is_wanted.set(is_wanted);
        self.names.borrow_mut().clear();
    }

    fn add_name(&self, name: HandlerName) {
        let mut names = self.names.borrow_mut();
        if !names.contains(&name) {
            names.push(name);
        }
    }
}

impl SimulatedBackend<'_> {
    /// Transcribes the step whose output has just been taken.
    #[inline]
    pub(super) fn transcribe_node(&mut self, node: usize, input: &NodeInput) {
        self.transcriber.record(&EngineStep {
            actor: Actor::Node,
            time: self.now,
            event: || describe(&self.names[node], input, &self.handlers.names.borrow()),
            output: &self.output,
            deadline: self.nodes[node].timer,
            started_at: self.nodes[node].started_at,
            outcome: None,
        });

        if self.handlers.is_wanted.get() {
            self.handlers.reset(self.transcriber.is_comparing());
        }
    }

    /// Transcribes the step of the scenario whose output has just been taken.
    pub(super) fn transcribe_scenario(
        &mut self,
        deadline: Option<Duration>,
        outcome: Option<&Result<(), String>>,
    ) {
        self.transcriber.record(&EngineStep {
            actor: Actor::Scenario,
            time: self.now,
            event: || "the scenario continued".to_owned(),
            output: &self.output,
            deadline,
            started_at: Duration::ZERO,
            outcome,
        });
    }

    /// Transcribes the operations and faults that have begun since the last call.
    #[inline]
    pub(super) fn transcribe_history(&mut self) {
        if self.cluster.run().history.outline().operations().len() > self.transcribed_entries {
            self.transcribe_new_entries();
        }
    }

    #[cold]
    fn transcribe_new_entries(&mut self) {
        let entries = self.cluster.run().history.outline().operations();

        for operation in &entries[self.transcribed_entries..] {
            if operation.kind == Kind::Invoke || operation.process == Process::Nemesis {
                self.transcriber.record(&Beginning { time: self.now, operation });
            }
        }
        self.transcribed_entries = entries.len();
    }
}

/// Describes a step: "n1 handled the event `tick`", "n1 handled `read_ok` from lin-kv, in `add`".
fn describe(node: &str, input: &NodeInput, handlers: &[HandlerName]) -> String {
    let NodeInput::Message(message) = input else {
        let names: Vec<&str> = handlers.iter().map(HandlerName::text).collect();
        let handlers = if names.is_empty() { "a timer".to_owned() } else { format::list(&names, "and") };
        return format!("{node} handled {handlers}");
    };

    let [kind, src, _] = summary(message);
    let is_other = |handler: &&HandlerName| {
        kind.ends_with("_ok") || handler.plain_name().is_none_or(|name| !kind.starts_with(name))
    };
    let others: Vec<&str> = handlers.iter().filter(is_other).map(HandlerName::text).collect();

    let place =
        if others.is_empty() { String::new() } else { format!(", in {}", format::list(&others, "and")) };
    format!("{node} handled `{kind}` from {src}{place}")
}
