//! Tests that the model checker treats what a node gets from the system like the time and the draws of its context.

use std::{
    collections::HashSet,
    time::{Duration, Instant},
};

use maelstrom::{Context, Node};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        draws_from_the_system_are_branches,
        states_that_differ_only_in_the_order_of_a_set_are_not_merged,
        a_valid_result_says_that_entropy_was_sampled,
        instant_advances_with_timers,
    ]
}

#[derive(Debug, Default)]
struct Coin;

#[maelstrom::node]
impl Coin {
    #[rpc(reply(heads))]
    fn flip(&self) -> bool {
        rand_08::random()
    }
}

/// A set whose `Debug` output lists equal contents in any order. The model checker treats these as one state.
#[derive(Debug)]
struct Pair(HashSet<bool>);

#[maelstrom::node]
impl Pair {
    #[init]
    fn new() -> Self {
        Self([false, true].into())
    }

    #[rpc(reply(first))]
    fn first(&self) -> bool {
        *self.0.iter().next().unwrap()
    }
}

#[derive(Debug)]
struct Lease {
    granted: Instant,
}

#[maelstrom::node]
impl Lease {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.after(Duration::from_secs(60), LeaseEvent::Wake);
        Self { granted: Instant::now() }
    }

    #[event]
    fn wake(&self) {}

    #[rpc(reply(is_held))]
    fn is_held(&self) -> bool {
        self.granted.elapsed() < Duration::from_secs(30)
    }
}

fn one<N: Node>() -> Simulation<N> {
    Simulation::without_model().nodes(1).intercept(ClocksAndEntropy)
}

/// Asserts that the search finds a counterexample, and that this fails again.
fn assert_found<N: Node>(simulation: Simulation<N>, bounds: Bounds) {
    let result = simulation.every_order(bounds);
    let failure = result.failure.as_ref().unwrap_or_else(|| panic!("{result}"));

    assert_eq!(simulation.in_order(&failure.steps.join("\n")).verdict(), Verdict::Invalid);
}

fn draws_from_the_system_are_branches() {
    for side in [false, true] {
        let simulation = one::<Coin>().scenario(async move |cluster| {
            assert_eq!(cluster.client("n0").flip().await?, side);
            Ok(())
        });
        assert_found(simulation, Bounds::default().outcomes(16));
    }
}

fn states_that_differ_only_in_the_order_of_a_set_are_not_merged() {
    for first in [false, true] {
        let simulation = one::<Pair>().fingerprint(|pair| pair.0.len()).scenario(async move |cluster| {
            assert_eq!(cluster.client("n0").first().await?, first);
            Ok(())
        });
        assert_found(simulation, Bounds::default().outcomes(16));
    }
}

fn a_valid_result_says_that_entropy_was_sampled() {
    let simulation =
        one::<Pair>().scenario(async |cluster| Ok(cluster.client("n0").first().await.map(drop)?));
    let result = simulation.every_order(Bounds::default());

    result.assert_valid();
    assert!(result.to_string().contains("the order of a `HashMap`"), "{result}");
}

fn instant_advances_with_timers() {
    let simulation = one::<Lease>().scenario(async |cluster| {
        assert!(cluster.client("n0").is_held().await?);
        Ok(())
    });

    simulation.every_order(Bounds::default().timers(0)).assert_valid();
    assert_found(simulation, Bounds::default().timers(1));
}
