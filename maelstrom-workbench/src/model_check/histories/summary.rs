//! Summarises a history of calls to the facts that determine how it can continue, and whether the result is
//! linearizable.
//!
//! An operation that has ended matters only through the states that the model can be in. So of the histories with one summary,
//! the first stands for all.

use super::{Client, Histories, History, Tracking, linearizations::Linearizations};
use crate::model_check::{
    hashing::{Digest, FastMap},
    ids::HistoryId,
};

pub(super) struct Summaries {
    pub(super) ids: FastMap<Digest, HistoryId>,
    /// The bound on the operations of clients without a script.
    max_operations: usize,
    /// Whether the clients without a script are interchangeable, and so are the ids of their requests.
    has_anonymous_clients: bool,
}

impl Histories {
    /// From now on, histories with the same summary have the same id.
    pub(in crate::model_check) fn summarise(&mut self, max_operations: usize, has_anonymous_clients: bool) {
        self.summaries = Some(Summaries { ids: FastMap::default(), max_operations, has_anonymous_clients });
    }

    pub(in crate::model_check) fn has_anonymous_clients(&self) -> bool {
        self.summaries.as_ref().is_some_and(|summaries| summaries.has_anonymous_clients)
    }

    pub(in crate::model_check) fn may_model_know_clients(&self) -> bool {
        matches!(&self.tracking, Tracking::Linearizations(model) if model.may_know_clients())
    }

    pub(super) fn summary(&self, history: &History, linearizations: &Linearizations) -> Option<Digest> {
        let max_operations = self.summaries.as_ref()?.max_operations;
        let (scripted, unscripted) = history.clients.split_at(self.scripts.len());

        let mut running_scripts = Vec::new();
        for (client, script) in scripted.iter().zip(&self.scripts) {
            let state = script.state(client.script);
            let has_passed = state.is_finished && state.failure.is_none();
            running_scripts.push((!has_passed).then_some(client.script));
        }

        // The ids that clients have used determine the senders and the ids of further requests.
        let operations: usize = unscripted.iter().map(|client| client.operations.len()).sum();
        let used_ids: Option<Vec<usize>> =
            (operations < max_operations).then(|| unscripted.iter().map(Client::used_ids).collect());

        let model = if let Tracking::Linearizations(model) = &self.tracking { Some(model) } else { None };
        let completed = history.completed_counts();

        let mut open = Vec::new();
        let mut indefinite = Vec::new();
        let mut attempts = Vec::new();
        for operation in history.operations() {
            // The outcomes of earlier attempts determine what a further attempt means.
            attempts.extend(operation.ending.map(|ending| (operation.request, ending)));

            match operation.reply {
                // The data of an error is checked only if no other operation has ended meanwhile.
                None => {
                    let is_first = operation
                        .invoked_after
                        .as_ref()
                        .map(|before| model.is_some() && *before == completed);
                    open.push((operation.request, is_first));
                }
                Some(reply) if model.is_some_and(|model| model.was_indefinite(reply)) => {
                    indefinite.push(operation.request);
                }
                Some(_) => {}
            }
        }
        Some(Digest::of((running_scripts, operations, used_ids, open, indefinite, attempts, linearizations)))
    }
}
