//! Randomized tests of idempotency keys: requests, kills and clock jumps, for a node with tiny limits. The
//! other tests use only the public API.

use std::{collections::BTreeMap, time::Duration};

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use serde_json::{Value, json};

use super::{ledger::ENTRIES, table::Limits};
use crate::{
    Context, Error, Later, Reply, Result,
    engine::{EngineOptions, Output, any_engine::AnyEngine},
    node::any_node::UnstartedNode,
    storage::Snapshot,
};

const LIMITS: Limits = Limits { keys: 4, bytes: 400, spare_bytes: 60, reply_bytes: 150, small_bytes: 70 };
/// The size of an entry without a reply, at most.
const BARE_ENTRY_BYTES: usize = 64;

const PROMISED_TIME: Duration = Duration::from_secs(120);
const KEYS: usize = 10;
/// The key whose handler returns error 11 after it has written.
const FAILING_KEY: usize = 9;
const STEPS: usize = 60;

/// Logs the key of each request that takes effect, and replies with its place in the log.
#[derive(Default)]
struct Logger {
    deferred: Vec<(Reply<String>, String)>,
}

#[maelstrom::node]
impl Logger {
    #[rpc(reply(receipt))]
    fn at_once(ctx: &Context<Self>, key: usize) -> Result<String> {
        if ctx.rng().random_ratio(1, 5) {
            return Err(Error::temporarily_unavailable("not now"));
        }

        let index = ctx.storage().append(&key)?;
        if key == FAILING_KEY {
            return Err(Error::temporarily_unavailable("half done"));
        }
        Ok(format!("{index:width$}", width = key * 20))
    }

    #[rpc(reply(receipt))]
    async fn slowly(ctx: &Context<Self>, key: usize) -> Result<String> {
        let receipt = Self::at_once(ctx, key);
        ctx.sleep(Duration::from_secs(20)).await;
        receipt
    }

    #[rpc(reply(receipt))]
    fn later(&mut self, ctx: &Context<Self>, key: usize) -> Result<Later<String>> {
        let (reply, later) = ctx.later();
        self.deferred.push((reply, Self::at_once(ctx, key)?));
        Ok(later)
    }

    #[every(25s)]
    fn release(&mut self) {
        for (reply, receipt) in self.deferred.drain(..) {
            reply.send(receipt);
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kill {
    BeforeSync,
    BeforeSending,
    AfterSending,
}

struct World {
    random: ChaCha8Rng,
    engine: AnyEngine,
    disk: Snapshot,
    now: Duration,
    started: Duration,
    /// The key of each request, by its `msg_id`.
    asked: Vec<usize>,
    /// The last durable effect of each key.
    effects: BTreeMap<usize, Effect>,
    case: String,
}

struct Effect {
    index: usize,
    time: Duration,
    /// Whether its reply was stored for certain.
    is_repeatable: bool,
}

/// Counts how often the test cases have reached each of the situations that they are meant to cover.
#[derive(Debug, Default)]
struct Seen {
    repeated: usize,
    expired: usize,
    full: usize,
    unknown: usize,
}

#[test]
fn no_retry_within_the_promised_time_runs_again_wherever_the_node_is_killed() {
    let mut seen = Seen::default();

    for seed in 0..12 {
        for point in 0..STEPS {
            for kill in [Kill::BeforeSync, Kill::BeforeSending, Kill::AfterSending] {
                let mut world = World::new(seed, format!("seed {seed}, {kill:?} at step {point}"));

                for step in 0..STEPS {
                    let is_killed = world.random.random_ratio(1, 30) || step == point;
                    world.act();
                    world.settle(is_killed.then_some(kill), &mut seen);
                }
            }
        }
    }

    assert!(
        [seen.repeated, seen.expired, seen.full, seen.unknown].iter().all(|count| *count > 100),
        "{seen:?}"
    );
}

#[test]
fn keys_expire_neither_early_nor_never_however_short_the_lives_are() {
    for seed in 0..30 {
        let mut world = World::new(seed, format!("seed {seed}"));
        let mut seen = Seen::default();
        let max_gap_ms = [400, 2_000, 7_000][world.random.random_range(0..3)];

        while world.now < 10 * PROMISED_TIME {
            let kill =
                [Kill::BeforeSync, Kill::BeforeSending, Kill::AfterSending][world.random.random_range(0..3)];

            for requests_left in (0..world.random.random_range(1..=4)).rev() {
                world.now += Duration::from_millis(world.random.random_range(0..max_gap_ms));
                world.ask();
                world.settle((requests_left == 0).then_some(kill), &mut seen);
            }

            let last_effect = world.effects.values().map(|effect| effect.time).max().unwrap_or_default();
            assert!(world.now < last_effect + 4 * PROMISED_TIME, "seed {seed}: the node stays full");
        }
        assert!(seen.full > 0, "seed {seed}");
    }
}

#[test]
fn the_elapsed_time_of_another_period_does_not_count() {
    for (stored_period, expected) in [(6, 7), (7, 8)] {
        let mut world = World::new(0, String::new());
        let header = world.engine.runtime().storage().part("$once");
        header.put("period", &7).unwrap();
        header.put("elapsed", &(stored_period, 29_000)).unwrap();

        world.now = Duration::from_secs(1);
        world.ask();
        assert_eq!(world.engine.runtime().storage().part("$once").get("period").unwrap(), Some(expected));
    }
}

impl World {
    fn new(seed: u64, case: String) -> Self {
        Self {
            random: ChaCha8Rng::seed_from_u64(seed),
            engine: start(seed, Snapshot::default()),
            disk: Snapshot::default(),
            now: Duration::ZERO,
            started: Duration::ZERO,
            asked: Vec::new(),
            effects: BTreeMap::new(),
            case,
        }
    }

    fn act(&mut self) {
        self.engine.set_unix_epoch(Duration::from_secs(self.random.random_range(0..1 << 32)));

        if self.random.random_ratio(1, 4) {
            self.now += Duration::from_secs([1, 10, 29, 30, 31, 59, 119][self.random.random_range(0..7)]);
            return self.engine.advance(self.now.saturating_sub(self.started));
        }
        self.ask();
    }

    fn ask(&mut self) {
        let key = self.random.random_range(0..KEYS);
        let kind = ["at_once", "slowly", "later"][key % 3];
        let request = json!({"type": kind, "key": key});
        let body =
            json!({"type": "$once", "key": key.to_string(), "request": request, "msg_id": self.asked.len()});

        self.asked.push(key);
        self.engine.receive_str(self.now.saturating_sub(self.started), &line(&body));
    }

    /// Stores the writes and checks the replies of a step, as a driver would. With `kill`, stops at that point and restarts the
    /// node.
    fn settle(&mut self, kill: Option<Kill>, seen: &mut Seen) {
        let mut output = Output::default();
        self.engine.take_output(&mut output);

        if kill != Some(Kill::BeforeSync) {
            let known = self.disk.log().len();
            self.disk.apply(&output.writes);
            self.check_effects(known, seen);
            self.check_size(seen);
        }
        if matches!(kill, None | Some(Kill::AfterSending)) {
            for (_, line) in output.messages() {
                self.check_reply(&line.parse::<Value>().unwrap()["body"], seen);
            }
        }
        if kill.is_some() {
            self.engine = start(self.random.random(), self.disk.clone());
            self.started = self.now;
        }
    }

    fn check_effects(&mut self, known: usize, seen: &mut Seen) {
        for (index, key) in self.disk.log().iter().enumerate().skip(known) {
            // The reply to key 0 is short, and comes at once.
            let key = key.read().unwrap();
            let effect = Effect { index, time: self.now, is_repeatable: key == 0 };

            if let Some(earlier) = self.effects.insert(key, effect) {
                assert!(self.now >= earlier.time + PROMISED_TIME, "{}: key {key} ran twice", self.case);
                seen.expired += 1;
            }
        }
    }

    fn check_size(&self, seen: &mut Seen) {
        let entries = self.disk.part(ENTRIES);
        let max_bytes = LIMITS.bytes + LIMITS.spare_bytes + BARE_ENTRY_BYTES;

        assert!(
            entries.key_count() <= LIMITS.keys && entries.size() <= max_bytes,
            "{}: {entries:?}",
            self.case
        );
        seen.full += usize::from(entries.key_count() == LIMITS.keys);
    }

    fn check_reply(&self, reply: &Value, seen: &mut Seen) {
        let key = self.asked[usize::try_from(reply["in_reply_to"].as_u64().unwrap()).unwrap()];
        let effect = self.effects.get(&key);

        let is_right = match reply["code"].as_u64() {
            None => {
                seen.repeated +=
                    usize::from(effect.is_some_and(|effect| effect.is_repeatable && effect.time < self.now));
                reply["receipt"].as_str().unwrap().trim().parse().ok() == effect.map(|effect| effect.index)
            }
            Some(11) if reply["text"] == "half done" => effect.is_some(),
            // Four small entries fit, so only the number of keys can keep a new one out.
            Some(11) if reply["text"] != "not now" && self.disk.part(ENTRIES).key_count() < LIMITS.keys => {
                false
            }
            Some(11) => effect.is_none_or(|effect| self.now >= effect.time + PROMISED_TIME),
            Some(code) => {
                seen.unknown += 1;
                code == 13 && effect.is_none_or(|effect| !effect.is_repeatable)
            }
        };
        assert!(is_right, "{}: key {key} got {reply}", self.case);
    }
}

fn start(seed: u64, disk: Snapshot) -> AnyEngine {
    let mut engine = AnyEngine::new(UnstartedNode::new::<Logger>(()), EngineOptions::new(seed).stored(disk));
    engine.runtime().keys.ledger.limits.set(LIMITS);

    engine.receive_str(Duration::ZERO, &line(&json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]})));
    engine
}

fn line(body: &Value) -> String {
    json!({"src": "c1", "dest": "n1", "body": body}).to_string()
}
