//! Tests that reaching a limit of the model checker never makes a correct node invalid.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

use crate::support::counterexample::{assert_fails, assert_verdict};

#[derive(Clone, Copy, Debug, Hash)]
enum Transfer {
    /// This many chunks are sent at once.
    Burst(u64),
    /// Each of them is sent when the one before has arrived.
    Chain(u64),
    /// A message circulates, and no chunk is ever sent.
    Cycle,
}

#[derive(Debug, Hash)]
struct Snapshots {
    transfer: Transfer,
    is_done: bool,
}

#[maelstrom::node]
impl Snapshots {
    #[init]
    fn new(ctx: &Context<Self>, transfer: Transfer) -> Self {
        ctx.after(Duration::from_millis(100), SnapshotsEvent::Begin);
        Self { transfer, is_done: false }
    }

    #[event]
    fn begin(&self, ctx: &Context<Self>) {
        match self.transfer {
            Transfer::Burst(chunks) => (0..chunks).rev().for_each(|left| ctx.peer("n0").chunk(left)),
            Transfer::Chain(chunks) => ctx.peer("n0").chunk(chunks),
            Transfer::Cycle => ctx.peer("n0").chunk(1),
        }
    }

    #[message]
    fn chunk(&mut self, ctx: &Context<Self>, left: u64) {
        match self.transfer {
            _ if left == 0 => self.is_done = true,
            Transfer::Burst(_) => {}
            Transfer::Chain(_) => ctx.peer("n0").chunk(left - 1),
            Transfer::Cycle => ctx.peer("n0").chunk(left),
        }
    }

    #[rpc]
    fn ping(&self) {}
}

fn transferring(transfer: Transfer) -> Simulation<Snapshots> {
    Simulation::<Snapshots>::without_model()
        .nodes(1)
        .config(move |_| transfer)
        .scenario(async |cluster| Ok(cluster.client("n0").ping().await?))
        .eventually("it is done", |nodes| nodes[0].is_done)
}

#[test]
fn a_recovery_has_room_for_long_transfers() {
    for transfer in [Transfer::Burst(5_000), Transfer::Chain(5_000)] {
        transferring(transfer).every_order(Bounds::default()).assert_valid();
    }
}

#[test]
fn beyond_that_a_search_and_a_replay_are_unknown() {
    for (transfer, limit) in
        [(Transfer::Burst(60_000), "messages are in flight"), (Transfer::Chain(60_000), "messages in a row")]
    {
        let test = transferring(transfer);
        assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, limit);
        assert_verdict(&test.in_order("c0 → n0: ping"), Verdict::Unknown, limit);
    }
}

#[test]
fn messages_that_only_circulate_excuse_nothing() {
    assert_fails(&transferring(Transfer::Cycle), Bounds::default(), "it is done");
}

#[test]
fn a_scenario_that_cannot_run_is_no_witness() {
    let test = transferring(Transfer::Cycle).scenario(async |cluster| {
        cluster.sleep(Duration::from_secs(1)).await;
        Ok(())
    });

    assert_verdict(
        &test.every_order(Bounds::default()),
        Verdict::Unknown,
        "a scenario waits for something else",
    );
}
