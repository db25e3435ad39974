//! The order of a search's runs: the strategy and the options of each.

use crate::{
    base::random::Streams,
    harness::{nemesis::Nemesis, network::Latency, tolerance::Tolerance},
    timed::{
        config::RunConfig,
        strategy::{
            self, AFTER_ACK, AMNESIA, Conditions, GAPS, LATE_COPIES, LATE_MESSAGE, LONE_WRITES, LOST_MESSAGE,
            MIXED, NEW_LEADER, Named, PLAIN, RIVALS, SWARM, Test,
        },
    },
};

/// The runs of a round, each with its strategy and the offset of its seed. Those that don't suit a test are left out.
///
/// Two are plain, which limits the loss on a bug that only these show. All strategies have the first seed, so
/// that a search which begins with a run's seed repeats that run in its first round. Tests name runs in this way, so new
/// places belong at the end.
const PLACES: [(&Named, u64); 14] = [
    (PLAIN, 0),
    (PLAIN, 1),
    (SWARM, 0),
    (AFTER_ACK, 0),
    (LATE_COPIES, 0),
    (NEW_LEADER, 0),
    (LOST_MESSAGE, 0),
    (LATE_MESSAGE, 0),
    (LONE_WRITES, 0),
    (RIVALS, 0),
    (MIXED, 0),
    (AMNESIA, 0),
    (AMNESIA, 1),
    (GAPS, 0),
];
const SEEDS_PER_ROUND: u64 = 2;

/// The maximum number of runs in a round, in which each strategy has its turn.
pub const RUNS_PER_ROUND: u64 = PLACES.len() as u64;

/// The runs of a search of one test.
pub(crate) struct Rounds<'o> {
    given: &'o RunConfig,
    test: Test,
    places: Vec<(&'static Named, u64)>,
}

impl<'o> Rounds<'o> {
    pub(crate) fn new(given: &'o RunConfig, survives: &[Nemesis]) -> Self {
        let faults = [&given.nemeses[..], survives].concat();
        let mut tolerance = Tolerance::new(faults, given.rate, given.time_limit);

        // A scenario need not expect that calls time out.
        if !given.scenario {
            tolerance = tolerance.with_holds();
        }
        if let Some(max_delay) = given.max_delay {
            tolerance = tolerance.with_max_delay(max_delay);
        }

        let test = Test {
            given: Conditions {
                nemeses: given.nemeses.clone(),
                steering: given.steering.clone(),
                rate: given.rate,
                time_limit: given.time_limit,
                latency: given.latency.mean,
            },
            tolerance,
            nodes: given.nodes.len(),
            has_ordered_links: given.layout.ordered_links,
            is_scripted: given.scenario || given.schedule.is_some(),
        };

        let places: Vec<_> =
            PLACES.into_iter().filter(|(strategy, _)| (strategy.lack)(&test).is_none()).collect();
        Self { given, test, places }
    }

    /// Returns each strategy, with what the test lacks for it.
    pub(super) fn strategies(&self) -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
        strategy::ALL.into_iter().map(|strategy| (strategy.name, (strategy.lack)(&self.test)))
    }

    /// Returns the strategy of the run with this number, from 0.
    pub(super) fn strategy_of(&self, number: u64) -> &'static Named {
        self.place_of(number).0
    }

    pub(super) fn seed_of(&self, number: u64) -> u64 {
        let round = number / self.places.len() as u64;
        self.given
            .seed
            .wrapping_add(SEEDS_PER_ROUND.wrapping_mul(round))
            .wrapping_add(self.place_of(number).1)
    }

    pub(super) fn config_of(&self, number: u64) -> RunConfig {
        self.config_for(self.strategy_of(number), self.seed_of(number))
    }

    /// Returns the number of runs up to the first of a strategy, which has the search's first seed.
    pub(crate) fn runs_until(&self, strategy: &Named) -> u64 {
        let earlier = self.places.iter().take_while(|(other, _)| *other != strategy);
        earlier.count() as u64 + 1
    }

    /// Returns the options of a strategy's run with a seed.
    pub(crate) fn config_for(&self, strategy: &Named, seed: u64) -> RunConfig {
        let mut random = Streams::new(seed).stream("search");
        let Conditions { nemeses, steering, rate, time_limit, latency } =
            strategy.conditions(&self.test, &mut random);

        RunConfig {
            seed,
            nemeses,
            fits_faults: strategy == PLAIN,
            steering,
            rate,
            time_limit,
            latency: Latency { mean: latency, ..self.given.latency },
            has_varied_latency: latency != self.given.latency.mean,
            // One history with many indeterminate operations could take as long as a thousand runs.
            quick_checks: self.given.quick_checks || strategy != PLAIN,
            ..self.given.clone()
        }
    }

    fn place_of(&self, number: u64) -> (&'static Named, u64) {
        let place = number % self.places.len() as u64;
        self.places[usize::try_from(place).expect("it is below a length")]
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::base::layout::Layout;

    /// Returns the runs of the first round, and the one after it.
    fn first_runs(given: &RunConfig, layout: &Layout, survives: &[Nemesis]) -> String {
        let given = RunConfig { layout: layout.clone(), ..given.clone() };
        let rounds = Rounds::new(&given, survives);
        let run = |number| format!("{} {}", rounds.strategy_of(number).name, rounds.seed_of(number));
        (0..=rounds.places.len() as u64).map(run).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn a_round_has_the_strategies_that_suit_the_test() {
        let three = RunConfig { seed: 10, ..RunConfig::new(["n0", "n1", "n2"]) };
        let (bare, copies) = (Layout::default(), [Nemesis::duplication()]);
        let ordered = Layout { ordered_links: true, ..Layout::default() };

        assert_eq!(
            first_runs(&three, &bare, &[Nemesis::duplication(), Nemesis::kills(), Nemesis::partitions()]),
            "plain 10, plain 11, swarm 10, after-ack 10, late-copies 10, new-leader 10, lost-message 10, \
             late-message 10, lone-writes 10, rivals 10, mixed 10, amnesia 10, amnesia 11, gaps 10, plain 12"
        );

        let without_copies = "plain 10, plain 11, swarm 10, after-ack 10, new-leader 10, lost-message 10, \
                              late-message 10, lone-writes 10, rivals 10, mixed 10, plain 12";
        assert_eq!(first_runs(&three, &bare, &[]), without_copies);
        assert_eq!(first_runs(&three, &ordered, &copies), without_copies);

        assert_eq!(
            first_runs(&RunConfig { scenario: true, ..three }, &bare, &copies),
            "plain 10, plain 11, swarm 10, plain 12"
        );
    }

    #[test]
    fn holds_are_no_longer_than_those_that_nodes_survive() {
        let short = Nemesis::holds().interval(Duration::from_millis(10));
        let given = RunConfig::new(["n0"]);
        let rounds = Rounds::new(&given, &[short]);

        let mut faults: Vec<_> = (0..200).flat_map(|seed| rounds.config_for(SWARM, seed).nemeses).collect();
        faults.dedup();
        assert_eq!(faults, [short]);
    }
}
