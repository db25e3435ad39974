//! Tests that no request restarts a replicated atomic node, and its waiting calls outlive a leader.
//!
//! The modules test the promises of `atomic` on generated inputs, both bare and replicated. `CASES` sets the number of cases.

mod keys;
mod late_copies;
mod polls;
mod reads;
mod sending;
pub(crate) mod service;
mod timers;

use std::time::Duration;

use maelstrom::{Durable, DurableMap, Handle};
use maelstrom_replicated::__private::Limits;
use serde_json::json;

use crate::{
    nodes::TINY,
    rig::{Rig, THREE, keyed},
};

#[derive(Default)]
struct Board {
    text: Durable<String>,
    calls: usize,
}

#[maelstrom::node(atomic, durable(text), volatile(calls))]
impl Board {
    #[init]
    fn new(_limits: Limits) -> Self {
        Self::default()
    }

    #[rpc]
    fn fill(&mut self, bytes: usize) {
        self.calls += 1;
        *self.text = "x".repeat(bytes);
    }

    #[rpc(reply(bytes))]
    async fn watch(node: &Handle<Self>) -> usize {
        node.until(Duration::from_secs(30), |board| !board.text.is_empty()).await;
        node.with(|board| board.text.len())
    }
}

#[test]
fn a_write_that_is_too_large_is_undone() {
    let mut rig = Rig::new::<Board>(&THREE);
    let [leader, follower, _] = rig.roles();
    let mut stored = 0;

    for (count, bytes) in (TINY.batch_bytes - 1_500..TINY.batch_bytes + 500).step_by(50).enumerate() {
        let reply = rig.call(follower, keyed(&bytes.to_string(), json!({"type": "fill", "bytes": bytes})));
        match rig.failures.pop() {
            Some(_) => assert_eq!(reply["code"], 13),
            None => stored = bytes,
        }

        let board = rig.member::<Board>(leader).node().unwrap();
        assert_eq!((board.calls, board.text.len()), (count + 1, stored));
    }
    assert!((1..TINY.batch_bytes).contains(&stored));
}

#[test]
fn a_keyed_call_that_has_only_waited_continues_after_a_failover() {
    let mut rig = Rig::new::<Board>(&THREE);
    let [leader, follower, _] = rig.roles();
    let watch = keyed("key", json!({"type": "watch"}));

    let first = rig.send("c1", follower, watch.clone());
    rig.run(100);
    rig.kill(leader);
    assert_eq!(rig.reply(first)["code"], 0);

    let retry = rig.send("c1", follower, watch);
    rig.run(20_000);
    rig.call(follower, json!({"type": "fill", "bytes": 3}));
    assert_eq!(rig.reply(retry)["bytes"], 3);
}

#[derive(Default)]
struct Archive {
    pages: DurableMap<u32, String>,
}

#[maelstrom::node(atomic, durable(pages))]
impl Archive {
    #[rpc(reply(count))]
    fn add(&mut self, first: u32) -> usize {
        self.pages.extend((first..first + 50).map(|number| (number, "x".repeat(10_000))));
        self.pages.len()
    }

    #[rpc]
    fn burn(&mut self) -> maelstrom::Result<()> {
        self.pages = DurableMap::default();
        Err(maelstrom::Error::abort("not really"))
    }
}

#[test]
fn an_undo_and_a_restart_bring_back_a_map_of_several_slices() {
    for mut service in service::Service::cases::<Archive>(1) {
        service.call(json!({"type": "add", "first": 0}));
        assert_eq!(service.call(json!({"type": "burn"}))["code"], 14);
        assert_eq!(service.call(json!({"type": "add", "first": 50}))["count"], 100);

        service.restart::<Archive>();
        assert_eq!(service.call(json!({"type": "add", "first": 100}))["count"], 150);
    }
}
