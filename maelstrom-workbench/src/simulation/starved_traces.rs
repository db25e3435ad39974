//! Liveness properties that the model checker can't judge.
//!
//! Its traces have any few operations, or none, and need not have an upgrade. A property such as "a seat is sold" is written for
//! the whole load, and fails in these for a right node, too.

use std::{sync::Arc, time::Duration};

use super::TestDefinition;
use crate::{
    diagnosis::repeat::Simulator,
    harness::{
        nemesis::FaultKind,
        record::{ProblemKind, RunRecord},
        schedule::Schedule,
    },
    timed::{config::RunConfig, transcript::Transcriber},
};

impl TestDefinition {
    /// Returns the property that a counterexample violates, if that needs the test's load or its changes of nodes: it holds
    /// after a timed run with these, and not after one with nothing in it.
    pub(super) fn starved_property(&self, counterexample: &RunRecord) -> Option<Arc<str>> {
        let kind @ ProblemKind::Liveness(name) = &counterexample.problems.first()?.kind else { return None };
        let run = |config| self.rerun(config, &mut Transcriber::default()).ok();

        let mut loaded = RunConfig { quick_checks: true, ..self.config_of(self.seeds.start, false) };
        loaded.nemeses.retain(|nemesis| matches!(nemesis.kind, FaultKind::Node(_)));

        let cluster = Schedule {
            seed: loaded.seed,
            nodes: loaded.nodes.clone(),
            concurrency: loaded.clients(self.workload()),
            ..Schedule::default()
        };
        // A scenario takes its own time.
        let end = (!loaded.scenario).then_some(Duration::ZERO);
        let at_rest = loaded.control(&cluster, Vec::new(), end);

        let is_starved = run(at_rest)?.has_problem(kind) && run(loaded)?.problems.is_empty();
        is_starved.then(|| Arc::clone(name))
    }
}
