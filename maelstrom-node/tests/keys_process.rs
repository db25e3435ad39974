//! Idempotency keys on a real disk.

use std::{collections::BTreeMap, path::Path, time::Duration};

use maelstrom::{
    Context, Result,
    host::{Host, HostOptions},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};
use test_support::Trial;

use crate::process::{INIT, Running, node};

const KILLS: u64 = 100;
const ORDERS_PER_LIFE: u64 = 20;

pub(crate) fn run_node() -> Result<()> {
    maelstrom::run::<Orders>()
}

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        retries_across_kills_lose_nothing_and_double_nothing,
        a_restarted_host_knows_given_keys_and_makes_new_ones,
    ]
}

#[derive(Default)]
struct Orders;

#[maelstrom::node]
impl Orders {
    #[rpc(reply(index))]
    fn place(ctx: &Context<Self>, order: u64) -> Result<u64> {
        // Garbage, so that the file is rewritten often.
        ctx.storage().put("last", &format!("{order:2000}"))?;
        ctx.storage().append(&order)
    }

    #[rpc(reply(index))]
    async fn place_slowly(ctx: &Context<Self>, order: u64) -> Result<u64> {
        let index = Self::place(ctx, order);
        ctx.sleep(Duration::from_millis(2)).await;
        index
    }

    #[rpc(reply(orders))]
    fn list(ctx: &Context<Self>) -> Result<Vec<u64>> {
        ctx.storage().entries(..)
    }
}

fn retries_across_kills_lose_nothing_and_double_nothing() {
    let data = tempfile::tempdir().unwrap();
    let mut random = ChaCha8Rng::seed_from_u64(0);
    let mut replies = BTreeMap::new();

    for life in 1..=KILLS {
        let mut node = start(data.path());
        for order in (0..life * ORDERS_PER_LIFE).filter(|order| !replies.contains_key(order)) {
            node.write(&placing(order));
        }

        // The other replies are lost, whether or not their orders were stored.
        for _ in 0..random.random_range(0..=ORDERS_PER_LIFE) {
            let reply = next_body(&node);
            replies.insert(reply["in_reply_to"].as_u64().unwrap(), reply["index"].as_u64());
        }
        node.child.kill().unwrap();
        node.child.wait().unwrap();
    }

    let mut node = start(data.path());
    for order in 0..KILLS * ORDERS_PER_LIFE {
        node.write(&placing(order));
        let reply = next_body(&node);
        let index = reply["index"].as_u64();

        assert!(index.is_some() || is_slow(order) && reply["code"] == 13, "{reply}");
        assert_eq!(*replies.entry(order).or_insert(index), index, "order {order}");
    }

    node.write(&line(json!({"type": "list", "msg_id": 0})));
    let placed: Vec<u64> = serde_json::from_value(next_body(&node)["orders"].take()).unwrap();
    node.finish();

    for (index, order) in (0..).zip(placed) {
        let told = replies.remove(&order).unwrap_or_else(|| panic!("order {order} was placed twice"));
        assert!(told.is_none_or(|told| told == index), "order {order} has moved");
    }
    assert!(replies.is_empty(), "lost: {replies:?}");
}

fn a_restarted_host_knows_given_keys_and_makes_new_ones() {
    let data = tempfile::tempdir().unwrap();

    for life in 1..=3 {
        let host = Host::<Orders>::start(HostOptions::new("n1", data.path())).unwrap();
        let given =
            host.client().call(async |node| node.place(7).idempotency_key(7).retries(50).await).wait();
        let made = host.client().call(async |node| node.place(8).at_most_once().retries(50).await).wait();

        assert_eq!((given.unwrap(), made.unwrap()), (0, life));
        host.stop().unwrap();
    }
}

fn start(data: &Path) -> Running {
    let mut node = Running::start(node("orders").env("MAELSTROM_DATA", data));
    node.write(INIT);

    assert_eq!(next_body(&node)["type"], "init_ok");
    node
}

fn is_slow(order: u64) -> bool {
    order.is_multiple_of(3)
}

fn placing(order: u64) -> String {
    let request = json!({"type": if is_slow(order) { "place_slowly" } else { "place" }, "order": order});
    line(json!({"type": "$once", "key": order.to_string(), "request": request, "msg_id": order}))
}

fn line(body: Value) -> String {
    json!({"src": "c1", "dest": "n1", "body": body}).to_string()
}

fn next_body(node: &Running) -> Value {
    node.line().parse::<Value>().unwrap()["body"].take()
}
