//! Data goes straight to the next node, and its commit takes a detour through the third. With a steady latency, the data is there first.

use std::collections::BTreeSet;

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Default, Hash)]
struct Corner {
    sent: u64,
    uncommitted: BTreeSet<u64>,
    has_lacked_data: bool,
}

#[maelstrom::node]
impl Corner {
    #[rpc]
    fn write(&mut self, ctx: &Context<Self>) {
        self.sent += 1;

        ctx.peer(ahead(ctx, 1)).data(self.sent);
        ctx.peer(ahead(ctx, 2)).witness(self.sent);
    }

    #[message]
    fn data(&mut self, number: u64) {
        self.uncommitted.insert(number);
    }

    #[message]
    fn witness(&self, ctx: &Context<Self>, number: u64) {
        ctx.peer(ahead(ctx, 2)).commit(number);
    }

    #[message]
    fn commit(&mut self, number: u64) {
        self.has_lacked_data |= !self.uncommitted.remove(&number);
    }
}

/// Returns the node that is this many places further round the triangle.
fn ahead(ctx: &Context<Corner>, places: usize) -> NodeId {
    let corners = ["n0", "n1", "n2"];
    let own = corners.iter().position(|corner| ctx.id() == *corner).expect("it is a corner");

    corners[(own + places) % corners.len()].into()
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    assert!(setting.max_transit() < 2 * setting.latency, "a detour could be faster");

    let test = Simulation::<Corner>::without_model()
        .nodes(3)
        .always("data precedes its commit", |nodes| nodes.iter().all(|node| !node.has_lacked_data));

    setting.complete(test, |corner, _| corner.write())
}
