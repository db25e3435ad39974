//! The derived load: random calls that are generated from the signatures of a node's handlers.
//!
//! | when | module | job |
//! | --- | --- | --- |
//! | once | [`handler`], [`hints`] | the handlers to call, and what the test says about them |
//! | once | [`inference`], [`scalars`], [`input`], [`shape`] | the values that each parameter's type reads |
//! | once | [`literals`], [`tokens`] | the texts and numbers in the node's source |
//! | in a run | [`calls`], [`arguments`] | the next call, and its arguments |
//! | in a run | [`style`], [`formats`], [`name`] | new values |
//! | in a run | [`memory`], [`links`] | the values of earlier calls, and how a schedule names them |
//! | at the end | [`outcomes`], [`successes`], [`forms`], [`stalls`] | what each handler has done |
//! | at the end | [`assessment`], [`mismatches`] | what was not tested |

mod arguments;
mod assessment;
pub(crate) mod calls;
mod formats;
pub(crate) mod forms;
pub(crate) mod handler;
mod hints;
mod inference;
mod input;
pub(crate) mod links;
mod literals;
pub(crate) mod memory;
pub(crate) mod mismatches;
pub(crate) mod name;
mod outcomes;
mod scalars;
pub(crate) mod shape;
mod stalls;
pub(crate) mod style;
mod successes;
mod tokens;

use std::collections::BTreeSet;

use maelstrom::driver_api::Messages;

pub(crate) use self::{
    assessment::Assessment,
    calls::{Caller, DerivedCalls},
    handler::ReadParameter,
    hints::{Allowance, Hints},
    links::Replies,
    outcomes::Outcomes,
};
use self::{
    formats::Format,
    handler::{Handler, kind_of},
    hints::HintsInUse,
    literals::Literals,
};

/// What the runs of a test share of its derived load.
#[derive(Debug)]
pub(crate) struct DerivedLoad {
    /// The handlers of each version of the node. Each has some.
    versions: Vec<Vec<Handler>>,
    /// The number of the test's other loads.
    written_loads: usize,
    /// The types of messages that only those loads may send.
    pub(crate) skipped: BTreeSet<String>,
    /// The methods that only peers, events and timers reach.
    internal_handlers: BTreeSet<String>,
    literals: Literals,
    /// The names of the parameters, and of their fields and variants.
    pub(crate) declared_words: BTreeSet<String>,
    /// Handlers are named by the types of their messages here.
    pub(crate) allowed: BTreeSet<(Allowance, String)>,
    /// The first version of the node.
    node: &'static Messages,
    is_alone: bool,
}

impl DerivedLoad {
    /// # Errors
    /// A mistake in the test, as a message to its author.
    pub(crate) fn new(
        versions: &[(&'static Messages, ReadParameter)],
        hints: &Hints,
        nodes: &[String],
        written_loads: usize,
    ) -> Result<Self, String> {
        let declared: Vec<&Messages> = versions.iter().map(|(messages, _)| messages.declared()).collect();
        let mut load = Self {
            versions: Vec::new(),
            written_loads,
            skipped: BTreeSet::new(),
            internal_handlers: declared.iter().flat_map(|node| node.internal_handlers()).collect(),
            literals: Literals::of_files(declared.iter().flat_map(|node| node.files())),
            declared_words: BTreeSet::new(),
            allowed: hints.allowances(&declared)?,
            node: versions[0].0,
            is_alone: nodes.len() == 1,
        };
        let mut hints = HintsInUse::new(hints, nodes, &load.literals);

        for (messages, read) in versions {
            let mut handlers = Vec::new();

            for message in messages.declared().of_clients() {
                if hints.skips(&message) {
                    load.skipped.insert(kind_of(&message));
                } else {
                    handlers.push(Handler::new(message, *read, &hints));
                }
            }
            if handlers.is_empty() {
                return Err(format!(
                    "a derived load has nothing to call in `{}`: it needs an `#[rpc]` or a `#[message]` that is for clients, and not skipped",
                    messages.name
                ));
            }

            for parameter in handlers.iter().flat_map(|handler| &handler.parameters) {
                load.declared_words.insert(parameter.name.text.to_owned());
                parameter.shape.add_words(&mut load.declared_words);
            }
            load.versions.push(handlers);
        }

        hints.mistake().map_or(Ok(load), Err)
    }

    /// Returns the durable fields that a handler may change before a definite error.
    pub(crate) fn kept_on_error(&self) -> BTreeSet<String> {
        let fields = self.allowed.iter().filter(|(allowance, _)| *allowance == Allowance::ChangeOnError);
        fields.map(|(_, field)| field.clone()).collect()
    }

    pub(crate) fn handlers(&self) -> impl Iterator<Item = &Handler> {
        self.versions.iter().flatten()
    }

    pub(crate) fn is_one_way(&self, kind: &str) -> bool {
        self.handlers().any(|handler| handler.kind == kind && handler.message.handled.reply.is_none())
    }

    /// Whether all of the node's state is in its durable fields, so that each change shows there.
    fn stores_all(&self) -> bool {
        let node = self.node.declared();
        node.is_atomic && !node.has_volatile_anywhere()
    }

    fn suggested_formats(&self) -> Vec<Format> {
        let parameters = self.handlers().flat_map(|handler| &handler.parameters);
        parameters.filter_map(|parameter| parameter.name.format).collect()
    }
}
