//! Basic tests of the randomized search for rare failures.

use std::time::Duration;

use maelstrom::{Context, Error, ErrorCode, Result};
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    workload::{Broadcast, GCounter, GSet, Kafka, LinKv, UniqueIds},
};
use test_support::{fixtures::SendsOnce, lazy::Laziness};

use crate::support::register::Registers;

fn simulation() -> Simulation<SendsOnce> {
    Simulation::new(Broadcast).time_limit(Duration::from_secs(10)).seeds(7..8)
}

#[test]
fn a_search_adds_the_faults_that_nodes_are_said_to_survive() {
    simulation().find(30).assert_valid();
    let found = || simulation().survives([Nemesis::loss()]).find(30).first_failure().unwrap().clone();
    let run = found();
    // The options as given have no faults.
    assert!(run.schedule.steps.iter().any(maelstrom_workbench::Step::is_fault));
    let is_same = |other: &Run| (other.seed, &other.history) == (run.seed, &run.history);
    assert!(is_same(&found()));
    let again = simulation().survives([Nemesis::loss()]).seeds(run.seed..run.seed + 1).find(3);
    assert!(is_same(again.first_failure().unwrap()));
}

#[test]
#[should_panic = "reproduce: `.seeds(9..10).strategy(\"swarm\").find(1)` at "]
fn a_failing_search_says_how_to_reproduce_the_run() {
    simulation().survives([Nemesis::loss()]).find(30).assert_valid();
}

#[test]
fn a_search_does_not_warn_of_an_operation_that_only_its_first_run_lacks() {
    // So few operations that in some runs every `cas` finds another value.
    let short = || Simulation::<Registers>::new(LinKv).nodes(1).time_limit(Duration::from_secs(5));
    let warns = |run: &Run| run.all_warnings().iter().any(|warning| warning.contains("add operations"));

    let seeds = short().seeds(0..40).run();
    let lacking = seeds.runs().iter().find(|run| run.verdict() == Verdict::Valid && warns(run)).unwrap();

    let found = short().seeds(lacking.seed..lacking.seed + 1).find(100);
    assert_eq!(found.verdict(), Verdict::Valid);
    assert!(!warns(&found.runs()[0]));
}

#[test]
fn a_search_that_finds_nothing_says_what_it_has_covered() {
    let report = simulation().sometimes("a node is up", |_| true).sometimes("pigs fly", |_| false).find(22);
    let coverage = report.coverage().unwrap();

    assert_eq!(
        coverage.to_string().lines().collect::<Vec<_>>(),
        [
            "runs by strategy: 3 plain, 5 swarm, 3 after-ack, 2 new-leader, 2 late-message, 2 lone-writes, \
             5 priorities",
            "between them: 22 short runs (22 stragglers)",
            "not used: late-copies, for lack of nodes that survive duplication",
            "not used: amnesia and before-reply, for lack of nodes that survive kills",
            "not used: gaps, for lack of nodes that survive partitions",
            "every handler ran",
            "\"a node is up\" held in 44 of 44 runs, and in 21 of 21 branches",
            "properties that never held: \"pigs fly\"",
        ]
    );
    assert!(simulation().survives([Nemesis::loss()]).find(30).coverage().is_none());
}

#[test]
fn a_search_ends_at_its_time_limit() {
    simulation().search_time(Duration::ZERO).find(u64::MAX).assert_valid();
}

#[test]
#[should_panic = "the g-set test is unknown, as no operation succeeded, with seed 0 (run 1 of the search)"]
fn a_search_in_which_nothing_succeeds_ends_at_once() {
    let unwritten = Laziness::RefusesAll(ErrorCode::NotSupported.number());
    unwritten.simulation(GSet).find(u64::MAX).assert_valid();
}

#[test]
fn a_search_with_only_unknown_runs_is_unknown_and_not_shrunk() {
    let unavailable = Laziness::RefusesAll(ErrorCode::TemporarilyUnavailable.number());
    let report = unavailable.simulation(UniqueIds).time_limit(Duration::from_secs(2)).find(u64::MAX);
    assert_eq!(report.verdict(), Verdict::Unknown);
    assert_eq!(
        report.runs()[0].warnings.last().unwrap(),
        "the search skipped 30 runs with an unknown verdict. `.seeds(0..1).strategy(\"plain\").find(1)` repeats one with the commonest \
         reason: no `generate` succeeded: 8 failed, 0 indeterminate"
    );

    let text = std::panic::catch_unwind(|| report.assert_valid()).unwrap_err().downcast::<String>().unwrap();
    assert!(text.lines().nth(1).unwrap().trim().starts_with("no `generate` succeeded"), "{text}");
}

#[test]
fn an_order_of_events_continues_a_varied_run() {
    let simulation = simulation().survives([Nemesis::loss()]);
    let run = simulation.find(30).first_failure().unwrap().clone();
    let order = format!("run of seed {} is left after {} ns", run.seed, run.duration.as_nanos());
    assert!(simulation.in_order(&format!("the varied {order}")).failure.is_some());
    assert!(simulation.in_order(&format!("the {order}")).failure.is_none());
}

#[test]
fn runs_with_nothing_to_check_are_skipped_with_a_warning() {
    // Many runs have only reads.
    let report = simulation().rate(0.2).find(60);
    assert_eq!(report.verdict(), Verdict::Valid);
    let warnings = &report.runs()[0].warnings;
    assert!(
        warnings.iter().any(|text| text.contains(" runs with an unknown verdict. `.seeds(")),
        "{warnings:?}"
    );

    let summary = report.coverage().unwrap().summary();
    let counts: Vec<u64> = summary.split(' ').filter_map(|word| word.parse().ok()).collect();
    assert!(
        summary.ends_with("more had an unknown verdict") && counts.iter().sum::<u64>() == 60,
        "{summary}"
    );
}

/// A counter that refuses reads for ever after a restart.
struct NeverRecovers {
    value: u64,
    has_restarted: bool,
}

#[maelstrom::node]
impl NeverRecovers {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let has_restarted = ctx.storage().get("started")?.unwrap_or_default();
        ctx.storage().put("started", &true)?;
        Ok(Self { value: 0, has_restarted })
    }

    #[rpc]
    fn add(&mut self, delta: u64) {
        self.value += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> Result<u64> {
        if self.has_restarted { Err(Error::temporarily_unavailable("recovering")) } else { Ok(self.value) }
    }
}

#[test]
fn a_node_that_does_not_recover_fails_a_search() {
    let simulation = Simulation::<NeverRecovers>::new(GCounter).nodes(1).time_limit(Duration::from_secs(5));
    assert_eq!(simulation.find(30).verdict(), Verdict::Valid);
    assert!(simulation.survives([Nemesis::kills()]).find(30).first_failure().is_some());
}

#[test]
fn a_scenario_keeps_its_time_in_a_search() {
    let simulation = Simulation::<NeverRecovers>::without_model().load(|counter, _| counter.add(1).into());
    let simulation = simulation.time_limit(Duration::from_secs(10)).scenario(async |cluster| {
        cluster.sleep(Duration::from_secs(9)).await;
        Ok(())
    });
    simulation.find(15).assert_valid();
}

/// A log that acknowledges messages, and refuses every poll.
#[derive(Default)]
struct Unreadable(u64);

#[maelstrom::node]
impl Unreadable {
    #[rpc(reply(offset))]
    fn send(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    #[rpc]
    fn poll(&self) -> Result<()> {
        Err(Error::temporarily_unavailable("no leader"))
    }

    #[rpc]
    fn list_committed_offsets(&self) -> Result<()> {
        Err(Error::temporarily_unavailable("no leader"))
    }
}

#[test]
fn a_log_that_serves_no_final_poll_is_unknown_and_ends_a_search() {
    let simulation =
        Simulation::<Unreadable>::new(Kafka::default()).nodes(1).time_limit(Duration::from_secs(5));
    let report = simulation.find(30);

    assert_eq!(report.verdict(), Verdict::Unknown);
    assert_eq!(report.runs()[0].warnings, [""; 0], "no run was skipped");
}
