//! A receiver acknowledges entries in batches, and a sender gives up on one that stays open for too long.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    time::Duration,
};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Clone, Copy, Debug, Default, Hash)]
struct Times {
    batch: Duration,
    timeout: Duration,
}

#[derive(Debug, Default, Hash)]
struct Shipper {
    times: Times,
    sent: u64,
    open: BTreeSet<u64>,
    batches: BTreeMap<NodeId, BTreeSet<u64>>,
    has_given_up: bool,
}

#[maelstrom::node]
impl Shipper {
    #[init]
    fn new(times: Times) -> Self {
        Self { times, ..Self::default() }
    }

    #[rpc]
    fn append(&mut self, ctx: &Context<Self>) {
        self.sent += 1;
        self.open.insert(self.sent);

        ctx.peer("n0").entry(ctx.id().clone(), self.sent);
        ctx.after(self.times.timeout, ShipperEvent::Check { number: self.sent });
    }

    #[message]
    fn entry(&mut self, ctx: &Context<Self>, sender: NodeId, number: u64) {
        if self.batches.is_empty() {
            ctx.after(self.times.batch, ShipperEvent::Flush);
        }
        self.batches.entry(sender).or_default().insert(number);
    }

    #[event]
    fn flush(&mut self, ctx: &Context<Self>) {
        for (sender, numbers) in mem::take(&mut self.batches) {
            ctx.peer(sender).acknowledge(numbers);
        }
    }

    #[message]
    fn acknowledge(&mut self, numbers: BTreeSet<u64>) {
        self.open = &self.open - &numbers;
    }

    #[event]
    fn check(&mut self, number: u64) {
        self.has_given_up |= self.open.contains(&number);
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let timeout = 2 * setting.max_transit() + setting.period + setting.margin;
    let times = Times { batch: setting.period, timeout };

    let test = Simulation::<Shipper>::without_model()
        .nodes(setting.nodes)
        .config(move |_| times)
        .always("no sender gives up", |nodes| nodes.iter().all(|node| !node.has_given_up))
        .eventually("no entry is open", |nodes| nodes.iter().all(|node| node.open.is_empty()));

    setting.complete(test, |shipper, _| shipper.append())
}
