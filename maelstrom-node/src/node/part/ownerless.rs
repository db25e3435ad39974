//! Finds the stored data that is orphaned after the layout of a node's parts has changed.

use std::collections::BTreeSet;

use super::{Location, Messages, PartKind};
use crate::{
    node::durable::version::program_versions,
    shared_state::{
        Runtime,
        observed::notice::{DataName, Notice, Ownership},
    },
    storage::Store,
};

/// The names under which a node has found data, before its `#[init]`.
pub(crate) struct FoundData(BTreeSet<String>);

impl FoundData {
    /// Begins to track which parts' data the start reads.
    pub(crate) fn watch(store: &Store) -> Self {
        let names = stored_names(store);

        store.track_reads(names.clone());
        Self(names)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the names of the stored parts whose data has no owner, once all parts have started. Data that the start has read
    /// or removed does not count.
    pub(crate) fn ownerless(&self, messages: &Messages, runtime: &Runtime) -> BTreeSet<String> {
        let mut unclaimed = &runtime.store.take_unread_parts() & &stored_names(&runtime.store);

        self.claim(&Location::of_node(messages), messages, &mut unclaimed, runtime);
        unclaimed
    }

    pub(crate) fn warn_of_ownerless(
        &self,
        messages: &Messages,
        unclaimed: &BTreeSet<String>,
        runtime: &Runtime,
    ) {
        if runtime.observed.has_notices {
            self.notify_of_owners(messages, unclaimed, runtime);
        }

        for name in unclaimed {
            runtime.log(format_args!(
                "stored data has no owner: `{}` has no part that stores under `{name}`. Give the field its former name (a \
                 gossiped field has the option `rename`), wrap its former owner with `extends(…)`, or read or remove \
                 `ctx.storage().part({name:?})` in `#[loaded]`",
                messages.name
            ));
        }
    }

    fn notify_of_owners(&self, messages: &Messages, unclaimed: &BTreeSet<String>, runtime: &Runtime) {
        let declared: BTreeSet<String> = program_versions(messages).into_keys().collect();

        for part in declared.union(&self.0).filter(|part| !part.is_empty()) {
            let ownership = if declared.contains(part) {
                Ownership::Declared
            } else if unclaimed.contains(part) {
                Ownership::Unclaimed
            } else {
                Ownership::Claimed
            };
            runtime.notify(Notice::Data(DataName::new(part, None), ownership));
        }
    }

    /// Removes the names of a node and its parts from `unclaimed`.
    fn claim(
        &self,
        location: &Location,
        messages: &Messages,
        unclaimed: &mut BTreeSet<String>,
        runtime: &Runtime,
    ) {
        let is_unread = unclaimed.remove(&location.storage);

        for part in messages.parts.iter().filter(|part| part.kind.is_node()) {
            let inner = location.of_part(part);

            // The storage does not say who wrote it, and a handler may still read it. But this is how a wrapped node looks.
            if is_unread && part.kind == PartKind::Node && !self.has_data_within(&inner.home) {
                runtime.log(format_args!(
                    "stored data may have no owner: `{}` has not read its storage in `#[init]`, and its part `{}` starts empty. If \
                     `{}` wrote that data, list it in `extends(…)`, not in `parts(…)`",
                    messages.name, inner.path, part.messages.name
                ));
            }
            self.claim(&inner, part.messages, unclaimed, runtime);
        }
    }

    pub(crate) fn has_data_within(&self, outer: &str) -> bool {
        let mut rests = self.0.iter().filter_map(|name| name.strip_prefix(outer));
        rests.any(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// Returns the names of the storage parts that have data, except the runtime's own, which begin with `$`.
fn stored_names(store: &Store) -> BTreeSet<String> {
    store.snapshot().names_in_use().filter(|name| !name.starts_with('$')).map(str::to_owned).collect()
}
