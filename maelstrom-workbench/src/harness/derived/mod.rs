//! The load that is derived from a node's handlers.
//!
//! | when | module | job |
//! | --- | --- | --- |
//! | once | [`handler`], [`hints`] | the handlers to call, and what the test says about them |
//! | once | [`inference`], [`scalars`], [`input`], [`shape`] | the values that each parameter's type reads |
//! | in a run | [`calls`], [`arguments`] | the next call, and its arguments |
//! | in a run | [`style`], [`formats`], [`name`] | new values |
//! | in a run | [`memory`], [`links`] | the values of earlier calls, and how a schedule names them |
//! | at the end | [`outcomes`], [`stalls`] | the handlers that never succeeded, or stopped answering |

mod arguments;
mod calls;
mod formats;
mod handler;
mod hints;
mod inference;
mod input;
mod links;
mod memory;
mod name;
mod outcomes;
mod scalars;
mod shape;
mod stalls;
mod style;

use maelstrom::__private::Messages;

pub(crate) use self::{
    calls::{Caller, DerivedCalls},
    handler::ReadParameter,
    hints::Hints,
    links::Replies,
    outcomes::Outcomes,
};
use self::{
    formats::Format,
    handler::{Handler, kind_of},
    hints::HintsInUse,
};

/// What the runs of a test share of its derived load.
#[derive(Debug)]
pub(crate) struct DerivedLoad {
    /// The handlers of each version of the node. Each has some.
    versions: Vec<Vec<Handler>>,
    /// The number of the test's other loads.
    written_loads: usize,
    /// The skipped types of messages, if there are such loads.
    left_to_other_loads: Vec<String>,
}

impl DerivedLoad {
    /// # Errors
    /// A mistake in the test, as a message to its author.
    pub(crate) fn new(
        versions: &[(&Messages, ReadParameter)],
        hints: &Hints,
        nodes: &[String],
        written_loads: usize,
    ) -> Result<Self, String> {
        let mut load = Self { versions: Vec::new(), written_loads, left_to_other_loads: Vec::new() };
        let mut hints = HintsInUse::new(hints, nodes);

        for (messages, read) in versions {
            let mut handlers = Vec::new();

            for message in messages.declared().of_clients() {
                if !hints.skips(&message) {
                    handlers.push(Handler::new(message, *read, &hints));
                } else if written_loads > 0 {
                    load.left_to_other_loads.push(kind_of(&message));
                }
            }
            if handlers.is_empty() {
                return Err(format!(
                    "a derived load has nothing to call in `{}`: it needs an `#[rpc]` or a `#[message]` that is for clients, and not skipped",
                    messages.name
                ));
            }
            load.versions.push(handlers);
        }

        hints.mistake().map_or(Ok(load), Err)
    }

    fn suggested_formats(&self) -> Vec<Format> {
        let parameters = self.versions.iter().flatten().flat_map(|handler| &handler.parameters);
        parameters.filter_map(|parameter| parameter.name.format).collect()
    }
}
