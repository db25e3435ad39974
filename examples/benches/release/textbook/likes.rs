//! A durable counter that spreads by gossip.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Context, Gossip, gossip::Max};
use maelstrom_workbench::Simulation;

#[derive(Debug, Default)]
pub(super) struct Likes {
    by_node: Gossip<BTreeMap<String, Max<usize>>>,
}

#[maelstrom::node(gossip(by_node(durable)))]
impl Likes {
    #[rpc]
    fn like(&mut self, ctx: &Context<Self>) {
        let node = ctx.id().to_string();
        let own = self.by_node.get(&node).and_then(Max::get).copied().unwrap_or(0);

        self.by_node.edit().entry(node).record(own + 1);
    }

    fn sum(&self) -> usize {
        self.by_node.values().filter_map(Max::get).sum()
    }
}

pub(super) fn test() -> Simulation<Likes> {
    Simulation::<Likes>::without_model()
        .nodes(3)
        .load(|node, _| node.like().into())
        .converges(Likes::sum)
        .falls_silent(Duration::from_secs(6))
        .eventually_in_cluster("no like is lost", |cluster| {
            let acknowledged = cluster.acknowledged("like").count();
            cluster.states::<Likes>().all(|(_, node)| node.sum() >= acknowledged)
        })
}
