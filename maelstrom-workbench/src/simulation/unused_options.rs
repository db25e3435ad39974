//! Warns of options that a test sets, but that have no effect. Without a warning, a pass would seem to say
//! more than it does.

use maelstrom_check::WORKLOAD_CHECKERS;

use super::{Operations, TestDefinition};
use crate::{
    base::options::{Mode, Need, OPTIONS, TestOption, Use},
    harness::record::Diagnostic,
};

/// The name prefix of Maelstrom's workloads that have consistency models. A user's own checker may read those models, too.
const TRANSACTIONS: &str = "txn-";

impl TestDefinition {
    /// Records the call of a method whose option does not always apply, or is not in Maelstrom.
    pub(super) fn set(&mut self, method: &'static str) -> &mut Self {
        let option = OPTIONS.iter().find(|option| option.methods.contains(&method));
        self.given.insert(method, option.expect("the table has every option"));
        self
    }

    /// Returns the methods that were called, and that a mode ignores.
    pub(super) fn ignored_options(&self, mode: Mode) -> impl Iterator<Item = &'static str> {
        let is_ignored = move |option: &TestOption| match option.use_in(mode) {
            Use::Ignored | Use::Refused => true,
            Use::IgnoredWithWorkload => matches!(self.operations, Operations::Workload(_)),
            Use::Used | Use::Needless => false,
        };
        self.given.iter().filter(move |(_, option)| is_ignored(option)).map(|(method, _)| *method)
    }

    /// Returns the warnings of a test that runs its seeds, but has options of a search.
    pub(super) fn unused_options_of_search(&self) -> impl Iterator<Item = Diagnostic> {
        self.ignored_options(Mode::Run)
            .map(|method| Diagnostic::remark(format!("`{method}` has no effect on `run`: it is for `find`")))
    }

    /// Returns a warning for each option that the test, or one of its faults, has no use for.
    pub(super) fn unused_options(&self) -> impl Iterator<Item = Diagnostic> {
        let of_test = self.given.iter().filter_map(|(method, option)| {
            Some(format!("`{method}` has no effect: {}", self.lack(option.need?)?))
        });
        let of_faults = self.config.nemeses.iter().chain(&self.search.survives).flat_map(|fault| {
            fault.unused_options().map(move |name| format!("`{name}` has no effect on the fault `{fault}`"))
        });

        of_test.chain(of_faults).map(Diagnostic::remark)
    }

    /// Says why the test does not meet a need, if it does not.
    fn lack(&self, need: Need) -> Option<&'static str> {
        let workload = self.workload();

        match need {
            Need::Load => self.has_no_load().then_some("the test has no load"),
            Need::Model => self.specification.is_none().then_some("the test has no model"),
            Need::Topology => {
                let set_up = workload.set_up(&self.config.nodes, self.config.topology);
                set_up.is_none().then_some("this workload proposes none to the nodes")
            }
            Need::Transactions => {
                let is_known = matches!(self.operations, Operations::Typed(_))
                    || WORKLOAD_CHECKERS.iter().any(|(name, _)| *name == workload.name());
                let has_none = is_known && !workload.name().starts_with(TRANSACTIONS);
                has_none.then_some("this workload has no transactions")
            }
        }
    }
}
