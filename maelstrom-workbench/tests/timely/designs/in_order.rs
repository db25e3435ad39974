//! Each node takes whichever version of a peer arrives last. That is safe on ordered links.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Default, Hash)]
struct Replica {
    version: u64,
    copies: BTreeMap<NodeId, u64>,
    has_gone_back: bool,
}

#[maelstrom::node]
impl Replica {
    #[rpc]
    fn update(&mut self, ctx: &Context<Self>) {
        self.version += 1;
        ctx.peers(ctx.nodes_of("n")).copy(self.version);
    }

    #[message]
    fn copy(&mut self, ctx: &Context<Self>, version: u64) {
        self.has_gone_back |= self.copies.insert(ctx.sender().clone(), version) > Some(version);
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let test = Simulation::<Replica>::without_model()
        .nodes(setting.nodes)
        .ordered_links()
        .always("no version goes back", |nodes| nodes.iter().all(|node| !node.has_gone_back));

    setting.complete(test, |replica, _| replica.update())
}
