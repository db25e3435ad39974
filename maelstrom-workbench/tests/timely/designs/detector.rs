//! A failure detector suspects each node from which it has had no heartbeat since its last check.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

/// Faster heartbeats would only cost time.
const MIN_INTERVAL: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, Hash)]
struct Times {
    interval: Duration,
    timeout: Duration,
}

#[derive(Debug, Hash)]
struct Detector {
    times: Times,
    heard: BTreeSet<NodeId>,
    has_suspected: bool,
}

#[maelstrom::node]
impl Detector {
    #[init]
    fn new(ctx: &Context<Self>, times: Times) -> Self {
        ctx.after(times.interval, DetectorEvent::Beat);
        ctx.after(times.timeout, DetectorEvent::Check);

        Self { times, heard: BTreeSet::new(), has_suspected: false }
    }

    #[rpc(reply(has_suspected))]
    fn status(&self) -> bool {
        self.has_suspected
    }

    #[event]
    fn beat(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.nodes_of("n")).heartbeat(ctx.id().clone());
        ctx.after(self.times.interval, DetectorEvent::Beat);
    }

    #[message]
    fn heartbeat(&mut self, sender: NodeId) {
        self.heard.insert(sender);
    }

    #[event]
    fn check(&mut self, ctx: &Context<Self>) {
        self.has_suspected |= self.heard.len() < ctx.nodes_of("n").count();
        self.heard.clear();

        ctx.after(self.times.timeout, DetectorEvent::Check);
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    // One transit is for the heartbeat, and one for the `init` of a node that starts later.
    let interval = MIN_INTERVAL + setting.period;
    let times = Times { interval, timeout: interval + 2 * setting.max_transit() + setting.margin };

    let test = Simulation::<Detector>::without_model()
        .nodes(setting.nodes)
        .config(move |_| times)
        .always("no node is suspected", |nodes| nodes.iter().all(|node| !node.has_suspected));

    setting.complete(test, |detector, _| detector.status())
}
