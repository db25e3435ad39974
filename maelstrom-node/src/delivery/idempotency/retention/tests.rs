//! Randomized tests of key retention: orders, pauses and restarts over many days, for a node with tiny
//! tables.

use std::{collections::BTreeMap, time::Duration};

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom};
use serde_json::{Value, json};

use crate::{
    Context, Node, Part, Result,
    delivery::idempotency::{
        ledger::{ENTRIES, RETAINED},
        table::Limits,
    },
    drivers::testing::TestNode,
    engine::{EngineOptions, Output, any_engine::AnyEngine},
    node::any_node::UnstartedNode,
    storage::Snapshot,
};

const KEYS: usize = 6;
const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_hours(24);

/// The version of the test node that has no `idempotency_ttl`.
#[derive(Default)]
struct Till;

#[maelstrom::node]
impl Till {
    #[rpc(reply(receipt))]
    async fn charge(ctx: &Context<Self>, waits: bool) -> Result<u64> {
        if waits {
            ctx.sleep(Duration::ZERO).await;
        }
        ctx.storage().append(&())
    }

    #[rpc]
    async fn call_all(ctx: &Context<Self>) {
        let bank = ctx.peer_as::<Bank>("n2");

        _ = bank.ping().at_most_once().await;
        _ = bank.ping().idempotency_key("order").await;
        _ = ctx.peer("n2").charge(false).at_most_once().await;
    }
}

#[derive(Default)]
struct Vault;

#[maelstrom::node(idempotency_ttl = 1d)]
impl Vault {
    #[rpc]
    fn open() {}
}

#[derive(Default)]
struct Bank {
    till: Part<Till>,
    vault: Part<Vault>,
}

#[maelstrom::node(idempotency_ttl = 2h, extends(till: Till), parts(vault: Vault))]
impl Bank {
    #[rpc]
    fn ping() {}
}

struct Machine {
    engine: AnyEngine,
    disk: Snapshot,
    age: Duration,
}

impl Machine {
    fn start<N: Node<Config = ()>>(disk: Snapshot) -> Self {
        let engine = AnyEngine::new(UnstartedNode::new::<N>(()), EngineOptions::new(0).stored(disk.clone()));
        engine.runtime().keys.ledger.limits.set(Limits { keys: KEYS, ..Limits::default() });

        let mut machine = Self { engine, disk, age: Duration::ZERO };
        machine.call(json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]}));
        machine
    }

    fn call(&mut self, mut body: Value) -> Value {
        body["msg_id"] = 1.into();
        self.engine.receive_str(self.age, &json!({"src": "c1", "dest": "n1", "body": body}).to_string());
        self.engine.advance(self.age);

        let mut output = Output::default();
        self.engine.take_output(&mut output);
        self.disk.apply(&output.writes);

        serde_json::from_slice::<Value>(&output.bytes).unwrap()["body"].take()
    }
}

fn charge(order: usize) -> Value {
    json!({"type": "$once", "key": order.to_string(), "request": {"type": "charge", "waits": order.is_multiple_of(2)}})
}

#[test]
fn a_full_table_refuses_only_new_chosen_keys_and_forgets_none_early_or_late() {
    let longest = DAY + DAY / 16;
    let (mut refused, mut expired) = (0, 0);

    for seed in 0..50 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut machine = Machine::start::<Bank>(Snapshot::default());
        let mut charged = BTreeMap::<usize, (u64, Duration)>::new();
        let mut now = Duration::ZERO;

        for step in 0..200 {
            let max_pause = *[HOUR, 6 * HOUR].choose(&mut rng).unwrap();
            let pause = rng.random_range(HOUR / 2..max_pause);
            now += pause;
            machine.age += pause;
            machine.engine.set_unix_epoch(rng.random_range(0..1_000) * DAY);

            let order = rng.random_range(0..2 * KEYS);
            let reply = machine.call(charge(order));
            let earlier = charged.get(&order).copied();

            if let Some((_, time)) = earlier.filter(|(receipt, _)| reply["receipt"] == *receipt) {
                assert!(now <= time + longest, "seed {seed}: order {order} is kept too long");
            } else {
                assert!(
                    earlier.is_none_or(|(_, time)| now > time + DAY),
                    "seed {seed}: order {order} is forgotten"
                );

                if let Some(receipt) = reply["receipt"].as_u64() {
                    expired += usize::from(charged.insert(order, (receipt, now)).is_some());
                } else {
                    let live = charged.values().filter(|(_, time)| now <= *time + longest).count();
                    assert!(reply["code"] == 11 && live >= KEYS, "seed {seed}: {reply}");
                    refused += 1;
                }
            }
            assert!(machine.disk.part(RETAINED).key_count() <= KEYS);

            let mut generated = charge(100 + step);
            if rng.random() {
                generated["generated"] = true.into();
            } else {
                generated["key"] = json!(["session", step]);
            }
            assert_eq!(machine.call(generated)["type"], "charge_ok", "seed {seed}");

            if rng.random_ratio(1, 5) {
                machine = Machine::start::<Bank>(machine.disk);
            }
        }
    }
    assert!(refused > 100 && expired > 100, "{refused} {expired}");
}

#[test]
fn a_program_without_the_option_keeps_a_retained_key_until_its_expiry() {
    let mut machine = Machine::start::<Bank>(Snapshot::default());
    machine.call(charge(1));
    let mut machine = Machine::start::<Till>(machine.disk);

    for (age, receipt, retained) in [(DAY, 0, 1), (DAY + HOUR, 1, 0)] {
        machine.age = age;

        assert_eq!(machine.call(charge(1))["receipt"], receipt);
        assert_eq!(machine.disk.part(RETAINED).key_count(), retained);
    }
}

#[test]
fn a_reader_without_retained_keys_finds_a_retained_key_among_the_recent_ones() {
    let mut with = Machine::start::<Bank>(Snapshot::default());
    let mut without = Machine::start::<Till>(Snapshot::default());
    with.call(charge(1));
    without.call(charge(1));

    assert_eq!(with.disk.part(ENTRIES), without.disk.part(ENTRIES));
    assert_eq!(with.disk.part(RETAINED).get("00015180/1"), without.disk.part(ENTRIES).get("00000000/1"));
}

#[test]
fn only_a_generated_key_for_a_node_with_the_option_is_marked() {
    let mut node = TestNode::<Till>::new("n1", ["n1", "n2"]);
    node.start_request("c1", json!({"type": "call_all"}));
    node.advance(HOUR);

    let marks: Vec<bool> = node.sent().iter().map(|call| call.body.payload["generated"] == true).collect();
    assert_eq!(marks, [true, false, false]);
}
