//! A liveness property is evaluated throughout a run only if it remembers something.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use maelstrom_workbench::{ClusterView, Simulation, checker::Verdict};

use crate::support::panics::panic_of;

#[derive(Debug, Default)]
struct Ticker {
    ticks: u64,
}

#[maelstrom::node]
impl Ticker {
    #[rpc]
    fn ping() {}

    #[every(100ms)]
    fn tick(&mut self) {
        self.ticks += 1;
    }
}

fn tickers() -> Simulation<Ticker> {
    let test = Simulation::<Ticker>::without_model().nodes(2).time_limit(Duration::from_secs(3));
    test.load(|node, _| node.ping().into())
}

fn ticks(cluster: ClusterView<'_>) -> u64 {
    cluster.states::<Ticker>().map(|(_, node)| node.ticks).max().unwrap_or_default()
}

#[test]
fn without_a_memory_it_sees_only_the_start_and_the_end() {
    let calls = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&calls);

    let test = tickers().eventually_in_cluster("it has ticked", move |cluster| {
        counted.fetch_add(1, Relaxed);
        ticks(cluster) > 0
    });

    test.seeds(0..3).run().assert_valid();
    assert_eq!(calls.load(Relaxed), 2 * 3);
}

#[test]
fn a_memory_that_is_first_used_late_has_every_state_from_then_on() {
    let has_seen = |wanted| {
        tickers().eventually_in_cluster("it has seen the tick", move |cluster| {
            ticks(cluster) >= 10 && {
                let mut is_seen = cluster.memory::<bool>();
                *is_seen |= ticks(cluster) == wanted;
                *is_seen
            }
        })
    };

    has_seen(10).check_determinism().seeds(0..3).run().assert_valid();
    has_seen(20).find(20).assert_valid();
    assert_eq!(has_seen(9).run().verdict(), Verdict::Invalid);
}

#[test]
fn a_failure_still_says_when_the_property_stopped_holding() {
    let report = tickers().eventually_in_cluster("it is young", |cluster| ticks(cluster) < 10).run();
    let failure = panic_of(|| report.assert_valid());

    assert!(failure.contains("it stopped holding at ") && !failure.contains("does not repeat"), "{failure}");
}
