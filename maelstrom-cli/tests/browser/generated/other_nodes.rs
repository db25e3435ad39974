//! Failures that the node of [`failures`](super::failures) can't have: lost values, stale reads and panics.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{
    Simulation,
    nemesis::Nemesis,
    workload::{Broadcast, LinKv},
};

use super::failures::Failure;

/// Tells the others of each value once, and stores nothing.
#[derive(Debug, Default)]
struct Forgetful {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Forgetful {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, message: u64) {
        self.seen.insert(message);
    }
}

/// Panics in a timer after its second request.
#[derive(Debug, Default)]
struct Fuse {
    requests: u64,
}

#[maelstrom::node]
impl Fuse {
    #[rpc]
    fn light(&mut self) {
        self.requests += 1;
    }

    #[every(300ms)]
    fn burn(&self) {
        assert!(self.requests < 2, "it has burnt down");
    }
}

pub(super) fn failures(seed: u64) -> impl Iterator<Item = Failure> {
    let lost = [Nemesis::partitions(), Nemesis::kills(), Nemesis::loss()].map(|fault| {
        let name = format!("seed {seed} with a value lost by {:?}", fault.kind());
        let test =
            Simulation::<Forgetful>::new(Broadcast).nodes(3).rate(20.0).latency(Duration::from_millis(10));
        let test =
            test.time_limit(Duration::from_secs(4)).nemesis(fault.interval(Duration::from_millis(500)));

        Failure::of_seed(name, "lost", test, seed)
    });

    let stale = Simulation::<crate::steps::Local>::new(LinKv).nodes(2).rate(20.0);
    let fuse = Simulation::<Fuse>::without_model().nodes(2).load(|node, _| node.light().into());
    let fuse = fuse.always("two nodes", |nodes| nodes.len() == 2);

    lost.into_iter().chain([
        Failure::of_seed(
            format!("seed {seed} with a stale read"),
            "linearizable",
            stale.time_limit(Duration::from_secs(4)),
            seed,
        ),
        Failure::of_seed(
            format!("seed {seed} with a panic"),
            "it has burnt down",
            fuse.time_limit(Duration::from_secs(4)),
            seed,
        ),
    ])
}
