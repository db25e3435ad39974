//! A node works on one request at a time, and has no queue. That is safe with one client at each node.

use std::time::Duration;

use maelstrom::{Context, Handle};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Default, Hash)]
struct Worker {
    jobs: u8,
}

#[maelstrom::node]
impl Worker {
    #[rpc]
    async fn work(node: &Handle<Self>, ctx: &Context<Self>) {
        node.with(|worker| worker.jobs += 1);
        ctx.sleep(Duration::from_millis(150)).await;
        node.with(|worker| worker.jobs -= 1);
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let test = Simulation::<Worker>::without_model()
        .nodes(setting.nodes)
        .clients_per_node(1)
        .always("a node has one job at most", |nodes| nodes.iter().all(|node| node.jobs <= 1));

    setting.without_rival_scenario().complete(test, |worker, _| worker.work())
}
