//! Reply callbacks and awaited `Later`s, in the model checker and in simulations. Each correct node has a twin with a planted bug.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Handle, Later, NodeId, Reply, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis, workload};

/// Sends its values to each peer until that has acknowledged them.
#[derive(Debug, Hash)]
struct Broadcast {
    /// The planted bug: a timeout counts as an acknowledgement.
    ignores_errors: bool,
    seen: BTreeSet<u64>,
    acknowledged: BTreeSet<(NodeId, u64)>,
}

#[maelstrom::node]
impl Broadcast {
    #[init]
    fn new(ignores_errors: bool) -> Self {
        Self { ignores_errors, seen: BTreeSet::new(), acknowledged: BTreeSet::new() }
    }

    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[every(2s)]
    fn gossip(&self, ctx: &Context<Self>) {
        for &value in &self.seen {
            let behind = ctx.others().filter(|&peer| !self.acknowledged.contains(&(peer.clone(), value)));

            ctx.peers(behind).broadcast(value).on_reply(move |node, ctx, reply| {
                if reply.is_ok() || node.ignores_errors {
                    node.acknowledged.insert((ctx.sender().clone(), value));
                }
            });
        }
    }
}

#[test]
fn the_model_checker_finds_a_callback_that_ignores_a_timeout() {
    let verdict = |ignores_errors| {
        Simulation::<Broadcast>::without_model()
            .nodes(2)
            .config(move |_| ignores_errors)
            .scenario(async |cluster| Ok(cluster.client("n0").broadcast(1).await?))
            .eventually("all nodes have the value", |nodes| nodes.iter().all(|node| node.seen.len() == 1))
            .every_order(Bounds::default().timers(2).losses(1))
            .verdict()
    };

    assert_eq!([false, true].map(verdict), [Verdict::Valid, Verdict::Invalid]);
}

#[test]
fn a_simulation_finds_a_callback_that_ignores_a_timeout() {
    let verdict = |ignores_errors| {
        Simulation::<Broadcast>::new(workload::Broadcast)
            .nodes(3)
            .config(move |_| ignores_errors)
            .rate(5.0)
            .time_limit(Duration::from_secs(30))
            .nemesis(Nemesis::partitions())
            .run_seed(0)
            .verdict()
    };

    assert_eq!([false, true].map(verdict), [Verdict::Valid, Verdict::Invalid]);
}

/// Replies to a write when its backup has a copy.
#[derive(Debug, Hash)]
struct Primary {
    /// The planted bug: the oldest write gets the confirmation of any write.
    assumes_order: bool,
    waiting: Vec<(u64, Reply<u64>)>,
}

#[maelstrom::node]
impl Primary {
    #[init]
    fn new(assumes_order: bool) -> Self {
        Self { assumes_order, waiting: Vec::new() }
    }

    #[rpc(reply(copied))]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<u64> {
        node.with(|primary| primary.submit(ctx, value)).await
    }

    #[message]
    fn copy(ctx: &Context<Self>, value: u64) {
        ctx.peer(ctx.sender()).confirm(value);
    }

    #[message]
    fn confirm(&mut self, value: u64) {
        let position = self.waiting.iter().position(|(own, _)| self.assumes_order || *own == value);
        self.waiting.remove(position.unwrap()).1.send(value);
    }

    fn submit(&mut self, ctx: &Context<Self>, value: u64) -> Later<u64> {
        let (reply, later) = ctx.later();
        self.waiting.push((value, reply));

        ctx.peer("n1").copy(value);
        later
    }
}

#[test]
fn the_model_checker_finds_a_later_that_gets_the_value_of_another() {
    let verdict = |assumes_order| {
        let mut test = Simulation::<Primary>::without_model().nodes(2).config(move |_| assumes_order);
        for value in [1, 2] {
            test = test.scenario(async move |cluster| {
                assert_eq!(cluster.client("n0").write(value).await?, value);
                Ok(())
            });
        }
        test.every_order(Bounds::default().timers(0)).verdict()
    };

    assert_eq!([false, true].map(verdict), [Verdict::Valid, Verdict::Invalid]);
}
