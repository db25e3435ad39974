//! The protocols as nodes in a `Simulation`, which always passes messages as JSON.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    time::Duration,
};

use maelstrom::{Context, NodeId, Result, future::try_join_all};
use maelstrom_workbench::{Simulation, checker::Verdict};

use crate::protocols::{self, CALL_TIMEOUT, LATENCY, PERIOD, Protocol, SERVER, SPREADING_TIME};

/// More than either protocol takes.
const TIME_LIMIT: Duration = Duration::from_secs(3_600);

#[derive(Default)]
struct Counter {
    total: Cell<u64>,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    async fn act(&self, ctx: &Context<Self>) -> Result<()> {
        let server = &ctx.node_ids()[SERVER];
        if ctx.id() == server {
            return Ok(());
        }

        let start = ctx.now();
        for _ in 0..protocols::calls() {
            ctx.peer(server).add(1).timeout(CALL_TIMEOUT).await?;
            protocols::count_message();
        }
        protocols::check_latency(ctx.now() - start);
        Ok(())
    }

    #[rpc(reply(total))]
    fn add(&self, amount: u64) -> u64 {
        protocols::count_message();
        self.total.set(self.total.get() + amount);
        self.total.get()
    }
}

struct Gossiper {
    index: usize,
    neighbours: Vec<NodeId>,
    seen: RefCell<BTreeSet<usize>>,
}

#[maelstrom::node]
impl Gossiper {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let nodes = ctx.node_ids();
        let index = nodes.iter().position(|node| node == ctx.id()).expect("it is one of the nodes");
        let neighbours = protocols::neighbours(index).map(|neighbour| nodes[neighbour].clone()).collect();

        Self { index, neighbours, seen: RefCell::default() }
    }

    #[rpc]
    async fn act(&self, ctx: &Context<Self>) {
        ctx.sleep(protocols::first_delay(self.index)).await;
        for value in protocols::values_of(self.index) {
            ctx.peers(&self.neighbours).gossip(value);
            ctx.sleep(PERIOD).await;
        }
        ctx.sleep(SPREADING_TIME).await;
    }

    #[message]
    fn gossip(&self, ctx: &Context<Self>, value: usize) {
        protocols::count_message();
        if protocols::publisher_of(value) != self.index && self.seen.borrow_mut().insert(value) {
            ctx.peers(self.neighbours.iter().filter(|neighbour| *neighbour != ctx.sender())).gossip(value);
        }
    }
}

pub fn run(protocol: Protocol) {
    match protocol {
        Protocol::RequestReply => simulate(
            protocol,
            Simulation::<Counter>::without_model().scenario(async |cluster| {
                let act = |node: &NodeId| cluster.client(node).act().timeout(TIME_LIMIT);
                try_join_all(cluster.nodes().iter().map(act)).await?;
                Ok(())
            }),
        ),
        Protocol::Gossip => simulate(
            protocol,
            Simulation::<Gossiper>::without_model().scenario(async |cluster| {
                let act = |node: &NodeId| cluster.client(node).act().timeout(TIME_LIMIT);
                try_join_all(cluster.nodes().iter().map(act)).await?;
                Ok(())
            }),
        ),
    }
}

fn simulate<N: maelstrom::Node>(protocol: Protocol, simulation: Simulation<N>) {
    let run = simulation.nodes(protocol.nodes()).latency(LATENCY).time_limit(TIME_LIMIT).run_seed(0);
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.problems);
}
