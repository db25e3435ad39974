//! Tests that messages to others are delayed until the cluster is up.

use std::time::Duration;

use crate::support::{Host, INIT, INIT_OK};
use maelstrom::{Context, Node, Result, engine::EngineOptions};

/// Sends from `#[init]` and from a timer.
struct Gossip;

#[maelstrom::node]
impl Gossip {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.peer("n2").gossip("init");
        Gossip
    }

    #[message]
    fn gossip(&self, from: &str) {
        let _ = from;
    }

    #[every(200ms)]
    fn tick(&self, ctx: &Context<Self>) {
        ctx.peer("n2").gossip("tick");
    }

    #[rpc]
    fn read(&self) {}
}

/// Sends a request to a service from `#[init]`.
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[init]
    async fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { total: ctx.seq_kv().read_or("total", 0).await? })
    }

    #[rpc(reply(total))]
    fn read(&self) -> u64 {
        self.total
    }
}

/// Returns a node of a cluster that is starting.
fn starting<N: Node<Config = ()>>() -> Host<N> {
    Host::with_options(EngineOptions::new(0).starts_with_cluster())
}

/// 500 ms, and 20 ms for each of three nodes.
const SETUP_MS: u64 = 560;

const GOSSIP_AT_INIT: &str = r#"{"src":"n1","dest":"n2","body":{"type":"gossip","from":"init"}}"#;
const GOSSIP_AT_TICK: &str = r#"{"src":"n1","dest":"n2","body":{"type":"gossip","from":"tick"}}"#;

#[test]
fn messages_are_delayed_until_the_first_request() {
    let mut host = starting::<Gossip>();
    assert_eq!(host.line(INIT), [INIT_OK]);
    assert_eq!(host.at(200), [""; 0]);
    let lines = host.body(r#"{"type":"read","msg_id":1}"#);
    assert_eq!(lines[..2], [GOSSIP_AT_INIT, GOSSIP_AT_TICK]);
    assert!(lines[2].contains("read_ok"), "{lines:?}");
    assert_eq!(host.at(400), [GOSSIP_AT_TICK], "messages must not be delayed once the cluster is up");
}

#[test]
fn without_requests_delayed_messages_are_sent_after_the_startup_time() {
    let mut host = starting::<Gossip>();
    host.line(INIT);
    for tick in [200, 400] {
        assert_eq!(host.at(tick), [""; 0]);
    }
    assert_eq!(host.engine.deadline(), Some(Duration::from_millis(SETUP_MS)));
    assert_eq!(host.at(SETUP_MS - 1), [""; 0]);
    assert_eq!(host.at(SETUP_MS), [GOSSIP_AT_INIT, GOSSIP_AT_TICK, GOSSIP_AT_TICK]);
}

#[test]
fn the_time_out_of_a_delayed_request_starts_when_it_is_sent() {
    let mut host = starting::<Counter>();
    assert_eq!(host.line(INIT), [""; 0]);
    let read = host.at(SETUP_MS).remove(0);
    assert!(read.contains(r#""dest":"seq-kv""#), "{read}");
    // 1 ms before the time-out.
    assert_eq!(host.at(SETUP_MS + 999), [""; 0]);
    let msg_id = read.split(r#""msg_id":"#).nth(1).unwrap().trim_end_matches('}');
    let answer = format!(
        r#"{{"src":"seq-kv","dest":"n1","body":{{"type":"read_ok","value":7,"in_reply_to":{msg_id}}}}}"#
    );
    assert_eq!(host.line(answer), [INIT_OK]);
    assert!(host.body(r#"{"type":"read","msg_id":1}"#)[0].contains(r#""total":7"#));
}

#[test]
fn messages_are_not_delayed_if_the_cluster_is_up() {
    let mut host = Host::<Gossip>::new();
    assert_eq!(host.line(INIT), [GOSSIP_AT_INIT, INIT_OK]);
}

#[test]
fn delayed_messages_are_sent_at_the_end_of_input() {
    let mut host = starting::<Gossip>();
    host.line(INIT);
    host.engine.shutdown(Duration::ZERO);
    assert_eq!(host.take(), [GOSSIP_AT_INIT]);
}
