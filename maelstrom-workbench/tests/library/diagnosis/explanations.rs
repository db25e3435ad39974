//! The messages of failing tests, and the reasons for verdicts.

use std::{collections::BTreeSet, panic::catch_unwind, time::Duration};

use expect_test::expect;
use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Simulation,
    nemesis::Nemesis,
    topology::Topology,
    workload::{Broadcast, GCounter},
};
use test_support::{
    fixtures::SendsOnce,
    nodes::broadcast::{Flaw, Gossiper, Setup},
};

/// Has a wrong field name: Maelstrom's `broadcast` has a `message`.
#[derive(Default)]
pub(crate) struct MisnamedField {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl MisnamedField {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, value: u64) {
        self.seen.insert(value);
    }

    /// Deliberately wrong: the field of the reply should be `messages`.
    #[rpc(reply(values))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

/// Assumes that `seq-kv` returns the newest value.
#[derive(Default)]
struct ReadsStale;

#[maelstrom::node]
impl ReadsStale {
    #[rpc]
    async fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        ctx.seq_kv().update("total", 0, move |total: u64| total + delta).await?;
        Ok(())
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        ctx.seq_kv().read_or("total", 0).await
    }
}

/// Kills nodes that have no neighbours after a restart.
pub(crate) fn silent_after_restarts() -> Simulation<Gossiper> {
    let setup = Setup { flaw: Flaw::ForgetsNeighbours, ..Setup::every(Duration::from_millis(300)) };

    Simulation::<Gossiper>::new(Broadcast)
        .config(move |_| setup)
        .topology(Topology::Total)
        .time_limit(Duration::from_secs(20))
        .nemesis(Nemesis::kills().interval(Duration::from_secs(5)))
}

/// Returns the message of a failing assertion, without the last lines, which have paths.
fn assertion(assert: impl FnOnce() + std::panic::UnwindSafe) -> String {
    let text = *catch_unwind(assert).unwrap_err().downcast::<String>().unwrap();
    let lines: Vec<_> = text.lines().take_while(|line| !line.starts_with("  reproduce: ")).collect();
    lines.join("\n")
}

#[test]
fn a_failing_assertion_has_the_errors_that_clients_got() {
    let report = Simulation::<MisnamedField>::new(Broadcast).time_limit(Duration::from_secs(10)).run();
    expect![[r#"
        the broadcast test is invalid with seed 0 (1 of 1 seeds failed)
          the same failure with 1 of 56 operations, 1 of 5 nodes and 1 of 5 clients (found in 5 runs)
            10.000 s  process 0 (at n4): read → info after 1.1 ms: malformed reply: it has the field `values` instead of `messages`
            so no `read` succeeded: 0 failed, 1 indeterminate
          before shrinking, 29 of 29 `broadcast` did not succeed: 29 × error 12 (malformed-request): `broadcast`: the field `value` is missing; the message has `message`"#]]
    .assert_eq(&assertion(|| report.assert_valid()));
}

#[test]
fn a_node_that_is_silent_since_its_restart_is_named() {
    let simulation = silent_after_restarts();
    let run = simulation.seeds(0..20).run().first_failure().unwrap().clone();
    expect![[r#"
        value 35, acknowledged to process 3 (at n3) at 12.93 s, was missing from the final read that process 6 (at n1) began at 31.08 s (it is in 1 of 5 final reads); 1 other value lost as well
        n1 was killed and stayed down from 15.94 s to 19.67 s
        n3 was restarted at 9.29 s and has sent no `gossip` since (a possible cause)
        n1 was restarted at 19.67 s and has sent no `gossip` since (a possible cause)"#]].assert_eq(&run.explanations().join("\n"));
}

#[test]
fn no_cause_is_guessed_for_a_property_of_the_test() {
    let seed = silent_after_restarts().seeds(0..20).run().first_failure().unwrap().seed;
    let run = silent_after_restarts().eventually("something else", |_| false).run_seed(seed);

    assert!(run.explanations()[0].contains("something else"));
    assert_eq!(run.possible_causes, []);
}

#[test]
fn a_stale_answer_behind_a_wrong_read_is_named() {
    let simulation = Simulation::<ReadsStale>::new(GCounter).time_limit(Duration::from_secs(10));
    let run = simulation.seeds(0..20).run().first_failure().unwrap().clone();
    expect![[r#"
        the final read of process 4 (at n4) at 20.00 s is 35, but the acknowledged adds make 41
        seq-kv answered n4 at 20.00 s with a value of "total" that was overwritten 11.36 s earlier (a possible cause)"#]]
    .assert_eq(&run.explanations().join("\n"));
}

#[test]
fn a_failing_assertion_begins_with_a_smaller_run() {
    let report = Simulation::<SendsOnce>::new(Broadcast)
        .latency(Duration::from_millis(100))
        .rate(20.0)
        .time_limit(Duration::from_secs(20))
        .nemesis(Nemesis::partitions())
        .seeds(0..10)
        .run();
    let text = assertion(|| report.assert_valid());
    expect![[r#"
        the broadcast test is invalid with seed 0 (10 of 10 seeds failed)
          the same failure with 3 of 416 operations, 1 of 3 faults, 2 of 5 nodes and 2 of 5 clients (found in 31 runs)
             0.001 s  a partition separated n3 from n4
             0.001 s  process 0 (at n3): broadcast 0 → ok after 1.3 ms
             0.101 s  `gossip` from n3 to n4 was stopped by the partition: {"message":0}
             0.114 s  the partition healed
            10.114 s  process 0 (at n3): read → ok [0] after 2.4 ms
            10.114 s  process 1 (at n4): read → ok [] after 0.5 ms
            so value 0, acknowledged to process 0 (at n3) at 2.4 ms, was missing from the final read that process 1 (at n4) began at 10.11 s (it is in 1 of 2 final reads)
          with a `#[status]` method, these steps would also show how each node changed"#]].assert_eq(&text);
    assert_eq!(assertion(|| report.assert_valid()), text, "the same seed gives the same story");
}
