//! Randomized tests of client sessions, with a real caller and a real node with tiny limits. Requests are
//! lost, duplicated and delayed. The node is killed, restored from backups, and sometimes replaced by one
//! that knows only plain keys.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use serde_json::{Value, json};

use crate::{
    Backoff, Context, Durable, Error, ErrorCode, Handle, Result,
    delivery::idempotency::{RETRY_TIME, ledger::ENTRIES, table::Limits},
    engine::{Engine, EngineOptions, Output, any_engine::AnyEngine},
    node::{
        any_node::UnstartedNode,
        participant::{Participant, set_call_defaults},
    },
    storage::Snapshot,
};

const STEP: Duration = Duration::from_millis(500);
const CALLS_AT_ONCE: usize = 4;

/// Logs each call that takes effect, and replies with its number.
#[derive(Default)]
struct Logger {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total))]
impl Logger {
    #[rpc(reply(receipt))]
    fn write(&mut self, ctx: &Context<Self>, call: usize) -> Result<usize> {
        *self.total += 1;
        ctx.storage().append(&call)?;

        match ctx.rng().random_range(0..10) {
            0 => Err(Error::temporarily_unavailable("not now")),
            1 => Err(Error::precondition_failed("never")),
            _ => Ok(call),
        }
    }

    /// A long poll stores nothing while it waits.
    #[rpc(reply(receipt))]
    async fn poll(node: &Handle<Self>, ctx: &Context<Self>, call: usize) -> Result<usize> {
        ctx.sleep(Duration::from_secs(3)).await;
        node.with(|node| node.write(ctx, call))
    }

    #[rpc(reply(receipt))]
    async fn linger(ctx: &Context<Self>, call: usize) -> Result<usize> {
        ctx.storage().append(&call)?;
        ctx.sleep(Duration::from_secs(2)).await;
        Ok(call)
    }

    #[rpc(reply(receipt))]
    fn read(&self, call: usize) -> usize {
        call
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Trouble {
    /// Only lost replies and late copies.
    Network,
    /// Network faults, plus kills and the node's replacement by one that knows only plain keys.
    Replacements,
    /// All of the above, plus restores from backups, abandoned calls, new callers and a full ledger.
    All,
}

struct World {
    case: String,
    trouble: Trouble,
    random: ChaCha8Rng,
    now: Duration,
    caller: (Engine<Participant>, Context<Participant>),
    node: AnyEngine,
    node_started: Duration,
    knows_only_plain_keys: bool,
    disk: Snapshot,
    backup: Snapshot,
    /// Each request with the time of its arrival.
    network: Vec<(Duration, Value)>,
    calls: usize,
    open: BTreeSet<usize>,
    results: Rc<RefCell<BTreeMap<usize, Result<usize>>>>,
    /// The calls that got a definite error. A restore from a backup invalidates the node's replies to all calls before
    /// `first_binding`.
    failed: BTreeSet<usize>,
    first_binding: usize,
    successes: usize,
    late_copies: usize,
}

impl World {
    fn run(seed: u64, trouble: Trouble) -> Self {
        let mut world = Self {
            case: format!("seed {seed}, {trouble:?}"),
            trouble,
            random: ChaCha8Rng::seed_from_u64(seed),
            now: Duration::ZERO,
            caller: start_caller(seed),
            node: start_node(seed, trouble, Snapshot::default()),
            node_started: Duration::ZERO,
            knows_only_plain_keys: false,
            disk: Snapshot::default(),
            backup: Snapshot::default(),
            network: Vec::new(),
            calls: 0,
            open: BTreeSet::new(),
            results: Rc::default(),
            failed: BTreeSet::new(),
            first_binding: 0,
            successes: 0,
            late_copies: 0,
        };

        // Long enough for keys to expire twice.
        while world.now < 6 * RETRY_TIME {
            world.now += STEP;
            world.call();
            world.deliver();
            world.disturb();
            world.reply();
            world.check();
        }
        world
    }

    fn call(&mut self) {
        if self.open.len() < CALLS_AT_ONCE {
            let (call, results) = (self.calls, Rc::clone(&self.results));
            let is_abandoned = self.trouble == Trouble::All && self.random.random_ratio(1, 20);

            self.calls += 1;
            self.open.insert(call);
            self.caller.1.spawn(async move |_, ctx| {
                let node = ctx.peer_as::<Logger>("n1");
                let request = match call % 8 {
                    0 => node.read(call),
                    1 => node.poll(call),
                    2 => node.linger(call),
                    _ => node.write(call),
                };

                let result = if is_abandoned { request.deadline(STEP).await } else { request.await };
                results.borrow_mut().insert(call, result);
                Ok(())
            });
        }

        let mut output = Output::default();
        self.caller.0.advance(self.now);
        self.caller.0.take_output(&mut output);

        for (_, line) in output.messages() {
            for latest in [STEP, RETRY_TIME] {
                self.network.push((
                    self.now + self.random.random_range(Duration::ZERO..latest),
                    line.parse().unwrap(),
                ));
            }
        }
    }

    fn deliver(&mut self) {
        let time = self.now.saturating_sub(self.node_started);
        self.node.advance(time);

        for (_, mut request) in self.network.extract_if(.., |(arrival, _)| *arrival <= self.now) {
            // To such a node, a pair is as wrong as a number.
            if self.knows_only_plain_keys && request["body"]["key"].is_array() {
                request["body"]["key"] = json!(0);
            }
            self.node.receive_str(time, &request.to_string());
        }
    }

    /// Kills the node, before or after it has synced the writes of this step.
    fn disturb(&mut self) {
        if self.trouble == Trouble::Network || !self.random.random_ratio(1, 40) {
            return;
        }
        if self.random.random() {
            self.sync();
        }

        match self.random.random_range(0..6) {
            0 => self.backup = self.disk.clone(),
            1 if self.trouble == Trouble::All => {
                self.disk = self.backup.clone();
                self.first_binding = self.calls;
            }
            2 if self.trouble == Trouble::All => {
                self.caller = start_caller(self.random.random());
                self.open.clear();
            }
            _ => self.knows_only_plain_keys = self.random.random_ratio(1, 3),
        }

        self.node = start_node(self.random.random(), self.trouble, self.disk.clone());
        self.node_started = self.now;
    }

    fn sync(&mut self) -> Output {
        let mut output = Output::default();

        self.node.take_output(&mut output);
        self.disk.apply(&output.writes);
        output
    }

    fn reply(&mut self) {
        for (_, line) in self.sync().messages() {
            let reply: Value = line.parse().unwrap();
            self.late_copies += usize::from(line.contains("a later call"));

            if reply["dest"] == self.caller.1.id().as_str() && !self.random.random_ratio(1, 10) {
                self.caller.0.receive_str(self.now, line);
            }
        }
    }

    fn check(&mut self) {
        let case = &self.case;
        let effects: BTreeSet<usize> = self.disk.log().iter().map(|call| call.read().unwrap()).collect();
        assert_eq!(effects.len(), self.disk.log().len(), "{case}: a call has run twice");

        for (call, result) in self.results.take() {
            self.open.remove(&call);

            match result {
                Ok(receipt) => {
                    assert_eq!(receipt, call, "{case}");
                    assert!(
                        call % 8 == 0 || call < self.first_binding || effects.contains(&call),
                        "{case}: {call} is lost"
                    );
                    self.successes += 1;
                }
                Err(error) if error.code() == ErrorCode::PreconditionFailed => _ = self.failed.insert(call),
                // This error is allowed only if a kill has interrupted the handler.
                Err(error) => assert!(
                    self.trouble == Trouble::All
                        || self.trouble == Trouble::Replacements
                            && call % 8 == 2
                            && error.code() == ErrorCode::Crash,
                    "{case}: call {call}: {error}"
                ),
            }
        }

        assert!(
            self.failed.range(self.first_binding..).all(|call| !effects.contains(call)),
            "{case}: a failed call has run"
        );
        assert!(
            self.trouble != Trouble::Network || self.disk.part(ENTRIES).key_count() <= CALLS_AT_ONCE,
            "{case}"
        );
    }
}

fn start_caller(seed: u64) -> (Engine<Participant>, Context<Participant>) {
    let (engine, ctx) =
        Participant::start(&format!("c{seed}").into(), &["n1".into()], EngineOptions::new(seed));

    set_call_defaults(&ctx, Some((0, Backoff::default())), Duration::from_secs(1));
    (engine, ctx)
}

fn start_node(seed: u64, trouble: Trouble, disk: Snapshot) -> AnyEngine {
    let mut engine = AnyEngine::new(UnstartedNode::new::<Logger>(()), EngineOptions::new(seed).stored(disk));
    if trouble != Trouble::Replacements {
        engine.runtime().keys.ledger.limits.set(Limits {
            keys: 30,
            bytes: 3_000,
            small_bytes: 55,
            ..Limits::default()
        });
    }

    let body = json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]});
    engine.receive_str(Duration::ZERO, &json!({"src": "c", "dest": "n1", "body": body}).to_string());
    engine
}

#[test]
fn a_caller_costs_one_entry_for_each_call_that_it_has_at_once() {
    for seed in 0..5 {
        let world = World::run(seed, Trouble::Network);
        assert!(world.successes > 300 && world.late_copies > 300, "{}", world.case);
    }
}

#[test]
fn calls_succeed_once_whether_or_not_the_node_knows_numbered_keys() {
    for seed in 0..20 {
        let world = World::run(seed, Trouble::Replacements);
        assert!(world.successes > 300, "{}", world.case);
    }
}

#[test]
fn no_call_runs_twice_after_restores_and_expiry() {
    let successes: usize = (0..40).map(|seed| World::run(seed, Trouble::All).successes).sum();
    assert!(successes > 4_000, "{successes}");
}
