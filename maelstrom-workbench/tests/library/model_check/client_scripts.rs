//! The model checker enumerates what clients do.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, Error, Later, RawMessage, Reply, Result, testing::json};
use maelstrom_workbench::{
    Bounds, Simulation,
    checker::Verdict,
    workload::{GSet, Kafka, LinKv, TxnListAppend},
};

use crate::{
    support::{
        counterexample::{assert_fails, assert_verdict},
        register::Model,
    },
    workloads::kafka_nodes::{Logs, Mistake},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Bug {
    /// The node loses an addition if it is the last of exactly this sequence of operations, given by their
    /// initials.
    After(&'static str),
    /// The node treats a request as a duplicate if another client's request had the same id.
    ConfusesClients,
    StopsReading,
}

#[derive(Debug, Hash)]
struct Set {
    bug: Bug,
    elements: BTreeSet<u64>,
    operations: String,
    ids: BTreeSet<Option<u64>>,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(bug: Bug) -> Self {
        Self { bug, elements: BTreeSet::new(), operations: String::new(), ids: BTreeSet::new() }
    }

    #[fallback]
    fn request(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        self.operations.push_str(&message.kind()[..1]);

        if message.kind() == "read" {
            if self.bug != Bug::StopsReading || self.elements.is_empty() {
                ctx.reply(&json!({"type": "read_ok", "value": self.elements}));
            }
            return Ok(());
        }

        let is_lost = match self.bug {
            Bug::After(operations) => self.operations == operations,
            Bug::ConfusesClients => !self.ids.insert(message.body.msg_id),
            Bug::StopsReading => false,
        };
        if !is_lost {
            self.elements.insert(message.body.payload.field("element")?);
        }

        ctx.reply(&json!({"type": "add_ok"}));
        Ok(())
    }
}

fn set(bug: Bug) -> Simulation<Set> {
    Simulation::new(GSet).nodes(1).config(move |_| bug)
}

#[test]
fn every_script_of_a_workload_is_tried() {
    for operations in ["aaaa", "aara", "araa", "arra", "raaa", "rara", "rraa", "rrra"] {
        let test = set(Bug::After(operations));

        let failure = assert_fails(&test, Bounds::default().operations(4), "final read");
        assert_eq!(
            (failure.steps[0].as_str(), failure.steps.len()),
            ("the clients choose their operations", 5)
        );
        assert_verdict(
            &test.every_order(Bounds::default()),
            Verdict::Valid,
            "client scripts of up to 3 operations,",
        );
    }
}

#[test]
fn unused_clients_and_values_are_interchangeable() {
    let result = set(Bug::After("")).every_order(Bounds::default().operations(2));

    // An addition or a read by the first client, and then either by that client or by the second.
    assert_eq!(result.states, 1 + 2 + 2 * 4);
}

#[test]
fn operations_come_from_several_clients_of_a_node() {
    let failure = assert_fails(&set(Bug::ConfusesClients), Bounds::default().concurrency(1), "final read");

    assert!(failure.steps[2].starts_with("c1 → n0"), "{:?}", failure.steps);
    assert!(failure.reason.contains("acknowledged to c1 (at n0)"), "{}", failure.reason);
}

#[test]
fn a_final_read_without_a_reply_is_unknown() {
    let test = set(Bug::StopsReading);
    let trace = "the clients choose their operations\n    c0 → n0: add {\"element\":0}";

    let reason = format!("no final `read` succeeded: no reply, after this trace:\n    {trace}");
    assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, &reason);
    assert_verdict(&test.in_order(trace), Verdict::Unknown, "no final `read` succeeded");
}

/// A register that is wrong after three particular writes, or once three reads wait.
#[derive(Debug, Default)]
struct Register {
    defers: bool,
    written: Vec<u64>,
    waiting: Vec<Reply<u64>>,
}

#[maelstrom::node]
impl Register {
    #[init]
    fn new(defers: bool) -> Self {
        Self { defers, ..Self::default() }
    }

    #[rpc]
    fn write(&mut self, value: u64) {
        self.written.push(value);
    }

    #[rpc(reply(value))]
    fn read(&mut self, ctx: &Context<Self>) -> Later<u64> {
        let (reply, later) = ctx.later();
        self.waiting.push(reply);
        assert!(self.waiting.len() < 3, "three reads wait");

        if self.defers {
            ctx.peer(ctx.id()).answer();
        } else {
            self.answer();
        }
        later
    }

    #[message]
    fn answer(&mut self) {
        let value = if self.written == [2, 3, 2] { 0 } else { self.written.last().copied().unwrap_or(0) };
        self.waiting.drain(..).for_each(|reply| reply.send(value));
    }
}

fn register(defers: bool, values: u64) -> Simulation<Register> {
    Simulation::<Register>::model::<Model>().nodes(1).config(move |_| defers).load(move |node, random| {
        if random.below(10) == 0 { node.write(random.below(values)).into() } else { node.read().into() }
    })
}

#[test]
fn every_script_of_a_small_load_is_tried_however_rare() {
    let failure = assert_fails(&register(false, 4), Bounds::default().operations(4), "could only be");

    assert_eq!((failure.steps.len(), failure.is_shortest), (5, true));
}

#[test]
fn a_large_load_is_enumerated_in_part_and_sampled() {
    for (values, samples) in [(100, 32), (u64::MAX, 15)] {
        let result = register(false, values).every_order(Bounds::default().operations(2));

        assert_verdict(&result, Verdict::Valid, "client scripts of up to 2 operations from a small domain");
        assert_verdict(&result, Verdict::Valid, &format!("{samples} random client scripts"));
    }
}

#[test]
fn a_bound_sets_how_many_operations_wait() {
    let test = register(true, 1);

    assert_verdict(&test.every_order(Bounds::default()), Verdict::Valid, "2 at a time");
    assert_fails(&test, Bounds::default().concurrency(3), "three reads wait");
}

/// Refuses every `cas`, and forgets what a transaction appends to its second key.
#[derive(Debug, Default, Hash)]
struct Careless {
    registers: BTreeMap<u64, u64>,
    lists: BTreeMap<u64, Vec<u64>>,
}

type MicroOp = (String, u64, serde_json::Value);

#[maelstrom::node]
impl Careless {
    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.registers.insert(key, value);
    }

    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Result<u64> {
        self.registers.get(&key).copied().ok_or_else(|| Error::key_does_not_exist(""))
    }

    #[rpc]
    fn cas(&self) -> Result<()> {
        Err(Error::precondition_failed("never"))
    }

    #[rpc(reply(txn))]
    fn txn(&mut self, mut txn: Vec<MicroOp>) -> Vec<MicroOp> {
        for (position, (f, key, value)) in txn.iter_mut().enumerate() {
            if f == "r" {
                *value = json!(self.lists.get(key));
            } else if position == 0 {
                self.lists.entry(*key).or_default().push(value.as_u64().unwrap());
            }
        }
        txn
    }
}

#[test]
fn a_wrong_refusal_is_a_counterexample() {
    let test = Simulation::<Careless>::new(LinKv).nodes(1);

    assert_fails(&test, Bounds::default().operations(2), "got `precondition-failed` for a cas of key 0");
}

#[test]
fn transactions_are_checked() {
    let test = Simulation::<Careless>::new(TxnListAppend::default()).nodes(1);

    assert_fails(&test, Bounds::default(), "");
}

fn kafka(mistake: Mistake) -> Simulation<Logs> {
    Simulation::new(Kafka::default()).nodes(2).config(move |_| mistake)
}

#[test]
fn kafka_is_checked_with_its_sessions_and_final_polls() {
    let right = kafka(Mistake::None).nodes(1).every_order(Bounds::default());
    assert_verdict(&right, Verdict::Valid, "client scripts of up to 3 operations from a small domain");
    kafka(Mistake::None).every_order(Bounds::default().operations(2)).assert_valid();

    // With one operation, only a final poll can miss the message.
    let failure = assert_fails(&kafka(Mistake::HidesTheLast), Bounds::default().operations(1), "");
    assert!(matches!(&failure.steps[1..], [step] if step.contains(": send {")), "{:?}", failure.steps);
}

#[test]
fn clients_with_sessions_also_get_random_scripts() {
    let test = kafka(Mistake::None).nodes(1).always("the keys are small", |nodes| !nodes[0].has_log("9"));

    let failure = assert_fails(&test, Bounds::default(), "the keys are small");
    assert!(failure.steps[0].starts_with("the load has 3 operations, of draw"), "{:?}", failure.steps);
}

#[test]
fn a_poll_commits_its_offsets() {
    let test = kafka(Mistake::TellsOldCommits).nodes(1);

    let failure = assert_fails(&test, Bounds::default().operations(4), "committed");
    assert!(failure.steps.iter().any(|step| step.contains("commit_offsets {")), "{:#?}", failure.steps);
}
