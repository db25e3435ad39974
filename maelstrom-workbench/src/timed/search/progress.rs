//! The progress output of a long search.

use super::Coverage;
use crate::harness::checker::format::count;

pub(super) fn describe(coverage: &Coverage) -> String {
    let runs: u64 = coverage.runs_by_strategy().map(|(_, runs)| runs).sum();
    let runs = count(usize::try_from(runs).unwrap_or(usize::MAX), "run");

    format!("no failure in {runs} ({})", coverage.runs())
}

#[cfg(test)]
mod tests {
    use super::{super::Rounds, *};
    use crate::{
        harness::record::Run,
        timed::{config::ClusterOptions, transcript::Transcript},
    };

    #[test]
    fn the_runs_are_counted_by_strategy() {
        let mut coverage = Coverage::new(&Rounds::new(&ClusterOptions::new(["n0"]), &[]));
        coverage.add("plain", &Run::default(), &Transcript::default());

        assert_eq!(describe(&coverage), "no failure in 1 run (1 plain, 0 swarm)");
    }
}
