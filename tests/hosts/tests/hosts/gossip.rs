//! Nodes that gossip, each on a host of its own.

use std::collections::BTreeSet;

use maelstrom::{Context, Gossip, NodeId};
use serde_json::json;

use crate::{
    any_client::JsonClient,
    gateway::service_of,
    network::{Network, Transport},
    service::THREE,
    support::until,
};

trials![each_node_serves_alone_and_all_agree_afterwards: both];

#[derive(Default)]
pub(crate) struct Visits {
    pages: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(pages(durable)))]
impl Visits {
    #[rpc]
    fn add(&mut self, page: u64) {
        self.pages.insert(page);
    }

    #[rpc(reply(node, pages))]
    fn read(&self, ctx: &Context<Self>) -> (NodeId, Vec<u64>) {
        (ctx.id().clone(), self.pages.iter().copied().collect())
    }
}

async fn each_node_serves_alone_and_all_agree_afterwards(transport: Transport) {
    let network = Network::start(transport, "gossip");
    let mut service = service_of(&network, "visits");

    for (id, page) in THREE.into_iter().zip(1..) {
        service.start(id, "n1,n2,n3");
        JsonClient::of(&service).await.until_ok(None, "add", json!({"page": page})).await;
        service.stop(id).await;
    }

    service.start_three();
    service.until_healthy().await;
    let client = JsonClient::of(&service).await;
    let mut informed = BTreeSet::new();

    until("each node has all visits", async || {
        let reply = client.request("read", json!({})).await;
        if reply["pages"] == json!([1, 2, 3]) {
            informed.insert(reply["node"].to_string());
        }
        (informed.len() == THREE.len()).then_some(())
    })
    .await;
}
