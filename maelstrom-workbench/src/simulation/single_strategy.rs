//! Runs the strategies of a search one at a time, so that a benchmark can measure what each adds.

use std::fmt;

use maelstrom::Node;

use super::{Simulation, definition::TestDefinition};
use crate::{
    harness::{checker::Verdict, panics::without_messages},
    timed::{search::Rounds, strategy, transcript::Transcriber},
};

/// A test under one strategy.
pub struct SingleStrategy {
    /// The name of the strategy.
    pub name: &'static str,
    /// The number of its runs in a round, which is 0 if it is retired.
    pub runs_per_round: usize,
    test: TestDefinition,
}

impl SingleStrategy {
    /// Returns all strategies that suit a test, also the retired ones.
    pub fn all<N: Node>(simulation: &Simulation<N>) -> Vec<Self> {
        let test = &simulation.test;
        let config = test.config_of(0, false);
        let rounds = Rounds::new(&config, &test.search.survives);

        let suitable = strategy::ALL.into_iter().filter(|strategy| rounds.suits(strategy));
        suitable
            .map(|strategy| Self {
                name: strategy.name,
                runs_per_round: rounds.runs_per_round(strategy),
                test: TestDefinition { spec: strategy.into(), ..test.clone() },
            })
            .collect()
    }

    /// Makes the run of a seed. Unlike a search, it makes no control runs, which might discount a failed
    /// property.
    pub fn verdict(&self, seed: u64) -> Verdict {
        let config = self.test.config_of(seed, false);
        let (run, _) = without_messages(|| self.test.run_transcribed(config, Transcriber::for_search()));
        run.verdict()
    }
}

impl fmt::Debug for SingleStrategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
