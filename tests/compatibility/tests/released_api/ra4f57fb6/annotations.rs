//! The annotations that are new in this release.

use std::collections::BTreeSet;

use maelstrom::{
    Context, ErrorCode, Gossip, Node, Part, Result,
    gossip::Merge,
    testing::{TestNode, json},
};

#[derive(Default)]
struct Server;

#[maelstrom::node(derive(Clone, PartialEq), handlers(admin))]
impl Server {
    #[rpc]
    fn put(ctx: &Context<Self>, values: &[u64]) -> Result<()> {
        ctx.storage().put("values", values)
    }

    #[rpc(peers_only)]
    fn vote() {}

    #[message(peers_only)]
    fn heartbeat() {}
}

mod admin {
    use super::Server;

    #[maelstrom::handlers(peers_only, derive(Clone))]
    impl Server {
        #[rpc]
        fn reset() {}
    }
}

#[derive(Default)]
struct Closed;

#[maelstrom::node(peers_only)]
impl Closed {
    #[rpc]
    fn sync() {}
}

#[derive(Default)]
struct Open;

#[maelstrom::node]
impl Open {
    #[rpc]
    fn ping() {}
}

struct Wrapper<S: Node> {
    server: Part<S>,
    closed: Part<Closed>,
    open: Part<Open>,
}

#[maelstrom::node(extends(server: S), parts(closed: Closed, open: Open), peers_only(open))]
impl<S: Node<Config = ()>> Wrapper<S> {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().put("values", &[1])?;
        Ok(Self { server: Part::default(), closed: Part::default(), open: Part::default() })
    }

    #[rpc(reply(values))]
    fn stored(ctx: &Context<Self>, part: &str) -> Result<Option<Vec<u64>>> {
        ctx.storage().part(part).get("values")
    }
}

#[derive(Debug, Default, Merge)]
struct Shared {
    #[merge(rename = "labels")]
    tags: BTreeSet<u64>,
}

#[derive(Debug, Default)]
struct Renamed {
    shared: Gossip<Shared>,
}

#[maelstrom::node(gossip(shared(durable, rename = "state")))]
impl Renamed {}

#[test]
fn each_form_of_peers_only_refuses_clients() {
    let mut node = TestNode::<Wrapper<Server>>::new("n1", ["n1", "n2"]);

    for kind in ["vote", "reset", "sync", "ping"] {
        let refusal = node.request(json!({"type": kind})).unwrap_err();
        assert_eq!(refusal.code(), ErrorCode::NotSupported, "{kind}");

        let of_peer = node.start_request("n2", json!({"type": kind}));
        assert_eq!(node.reply(of_peer).unwrap().unwrap()["type"], format!("{kind}_ok"));
    }
}

#[test]
fn an_extended_node_keeps_its_place_in_the_storage() {
    let mut node = TestNode::<Wrapper<Server>>::new("n1", ["n1"]);
    node.request(json!({"type": "put", "values": [2]})).unwrap();

    for (part, value) in [("", 2), ("around-server", 1)] {
        let reply = node.request(json!({"type": "stored", "part": part})).unwrap();
        assert_eq!(reply["values"], json!([value]));
    }
}

#[test]
fn a_payload_derives_traits() {
    assert_ne!(ServerPayload::Vote.clone(), ServerPayload::Heartbeat);
}

#[test]
fn a_renamed_field_reads_deltas_of_its_former_name() {
    let mut shared = Shared::default();
    shared.merge(serde_json::from_str(r#"{"labels":7}"#).unwrap());

    assert_eq!(shared.tags, BTreeSet::from([7]));
}
