//! Warnings about what a test declares and its timed runs do not do. Without them a pass would seem to say more than it does.

use super::{Operations, TestDefinition};
use crate::harness::record::Warning;

/// The workloads of Maelstrom that have consistency models begin so. A user's own checker may read them, too.
const TRANSACTIONS: &str = "txn-";

impl TestDefinition {
    /// Returns the warnings that a run gets from its test.
    pub(super) fn hollow_warnings(&self) -> Vec<Warning> {
        let texts = self.unused_options().into_iter().chain(self.unused_options_of_faults());
        texts.map(Warning::remark).collect()
    }

    /// Returns the warnings of a test that runs its seeds, but has options of a search.
    pub(super) fn unused_options_of_search(&self) -> impl Iterator<Item = Warning> {
        let options = [
            ("survives", !self.search.survives.is_empty()),
            ("search_time", self.search.time_limit.is_some()),
        ];

        let unused = options.into_iter().filter(|(_, is_set)| *is_set);
        unused.map(|(name, _)| Warning::remark(format!("`{name}` has no effect on `run`: it is for `find`")))
    }

    fn unused_options(&self) -> Vec<String> {
        let default = Self::new(self.operations.clone(), self.roles.own().versions[0].clone());
        let (given, workload) = (&self.config, self.workload());

        let has_no_load = self.has_no_load();
        let is_without_model_to_split = matches!(&self.operations, Operations::Typed(typed) if typed.independent_by.is_some() && typed.model.is_none());
        let has_no_transactions = matches!(self.operations, Operations::Typed(_))
            || maelstrom_check::WORKLOAD_CHECKERS
                .iter()
                .any(|(name, _)| *name == workload.name() && !name.starts_with(TRANSACTIONS));

        let no_load = "the test has no load";
        let options = [
            (
                "rate",
                has_no_load && given.rate > 0.0 && given.rate.total_cmp(&default.config.rate).is_ne(),
                no_load,
            ),
            ("concurrency", has_no_load && self.clients_per_node.is_none(), no_load),
            (
                "clients_per_node",
                has_no_load && self.clients_per_node.is_some_and(|clients| clients > 1),
                no_load,
            ),
            ("independent_by", is_without_model_to_split, "the test has no model"),
            (
                "topology",
                given.topology != default.config.topology
                    && workload.set_up(&given.nodes, given.topology).is_none(),
                "this workload proposes none to the nodes",
            ),
            (
                "consistency_models",
                self.consistency_models != default.consistency_models && has_no_transactions,
                "this workload has no transactions",
            ),
        ];

        let unused = options.into_iter().filter(|(_, is_unused, _)| *is_unused);
        unused.map(|(name, _, reason)| format!("`{name}` has no effect: {reason}")).collect()
    }

    fn unused_options_of_faults(&self) -> impl Iterator<Item = String> {
        self.config.nemeses.iter().chain(&self.search.survives).flat_map(|nemesis| {
            nemesis
                .unused_options()
                .map(move |name| format!("`{name}` has no effect on the fault `{nemesis}`"))
        })
    }
}
