//! The check that a definite error has changed no durable field, which a test with a derived load turns on.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, Error, Handle, Part, Result,
    driver_api::{CheckedRules, TestOptions},
    engine::{Engine, EngineOptions, Output},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Snapshot,
    testing::json,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::Step::{Add, AddInEvent, AddInTask, AddNested, Crash, Refuse, Unstorable, Wait};

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Step {
    Add(u8, i64),
    AddNested(u8, i64),
    AddInEvent(u8),
    AddInTask(u8),
    Unstorable,
    Wait,
    Refuse,
    Crash,
}

#[derive(Default)]
struct Ledger {
    balances: DurableMap<u8, i64>,
    nested: Durable<BTreeMap<u8, (i64, String)>>,
    ratio: Durable<f64>,
}

#[maelstrom::node(not_atomic, durable(balances, nested, ratio))]
impl Ledger {
    #[rpc]
    fn at_once(&mut self, ctx: &Context<Self>, steps: Vec<Step>) -> Result<()> {
        steps.into_iter().try_for_each(|step| self.perform(ctx, step))
    }

    #[rpc]
    async fn slowly(node: &Handle<Self>, ctx: &Context<Self>, steps: Vec<Step>) -> Result<()> {
        for step in steps {
            match step {
                Wait => ctx.sleep(Duration::from_secs(1)).await,
                step => node.with(|ledger| ledger.perform(ctx, step))?,
            }
        }
        Ok(())
    }

    #[event]
    fn add(&mut self, key: u8, amount: i64) {
        *self.balances.entry(key).or_default() += amount;
    }

    fn perform(&mut self, ctx: &Context<Self>, step: Step) -> Result<()> {
        match step {
            Add(key, amount) => self.add(key, amount),
            AddNested(key, amount) => self.nested.entry(key).or_default().0 += amount,
            AddInEvent(key) => drop(ctx.after(Duration::ZERO, LedgerEvent::Add { key, amount: 1 })),
            AddInTask(key) => {
                drop(ctx.spawn(async move |node, ctx| node.with(|ledger| ledger.perform(&ctx, Add(key, 1)))));
            }
            Unstorable => *self.ratio = f64::NAN,
            Wait => {}
            Refuse => return Err(Error::precondition_failed("no")),
            Crash => return Err(Error::crash("unknown")),
        }
        Ok(())
    }
}

#[derive(Default)]
struct Bank {
    ledger: Part<Ledger>,
}

#[maelstrom::node(parts(ledger: Ledger))]
impl Bank {}

#[derive(Clone, Copy)]
struct Test {
    is_checked: bool,
    nodes: &'static [&'static str],
    sender: &'static str,
}

const TEST: Test = Test { is_checked: true, nodes: &["n1"], sender: "c1" };

impl Test {
    /// Sends all requests at once, and lets their handlers end.
    fn output(self, requests: &[Value]) -> Output {
        let rules = CheckedRules { refusals: self.is_checked, ..CheckedRules::default() };
        let mut engine = Engine::<Bank>::new((), EngineOptions::new(0).checked_rules(Some(rules)));

        let init = json!({"type": "init", "node_id": "n1", "node_ids": self.nodes});
        for (id, body) in [&init].into_iter().chain(requests).enumerate() {
            let mut message = json!({"src": self.sender, "dest": "n1", "body": body});
            message["body"]["msg_id"] = id.into();
            engine.receive(Duration::ZERO, message.to_string().as_bytes());
        }
        for second in 0..10 {
            engine.advance(Duration::from_secs(second));
        }

        let mut output = Output::default();
        engine.take_output(&mut output);
        output
    }

    fn failures(self, requests: &[Value]) -> Vec<String> {
        self.output(requests).failures.iter().map(ToString::to_string).collect()
    }
}

fn at_once(steps: &[Step]) -> Value {
    json!({"type": "at_once", "steps": steps})
}

fn slowly(steps: &[Step]) -> Value {
    json!({"type": "slowly", "steps": steps})
}

#[test]
fn the_failure_names_the_handler_the_field_and_the_remedy() {
    let expected = "failed while handling `at_once`: it has changed the durable field `ledger.balances`, but its error \
                    precondition-failed (22) says that nothing has happened\n  before: no entry\n  after: 5\n  \
                    Make the node `atomic`, or check before changing anything. If the change is intended, add \
                    `.allow_change_on_error(\"ledger.balances\")` to the test.";

    assert_eq!(TEST.failures(&[at_once(&[Add(1, 5), Refuse])]), [expected]);
}

#[test]
fn a_default_entry_within_a_value_is_no_change() {
    assert_eq!(TEST.failures(&[at_once(&[AddNested(1, 0), Refuse])]).len(), 0);
    assert_eq!(TEST.failures(&[at_once(&[AddNested(1, 1), Refuse])]).len(), 1);
}

#[test]
fn a_protocol_among_peers_is_not_blamed() {
    let cluster = Test { nodes: &["n1", "n2"], ..TEST };
    let steps = [Add(1, 1), Wait, Refuse];

    assert_eq!(Test { sender: "n2", ..cluster }.failures(&[at_once(&steps)]).len(), 0);
    assert_eq!(cluster.failures(&[slowly(&steps)]).len(), 0);
    assert_eq!(cluster.failures(&[slowly(&[Wait, Add(1, 1), Refuse])]).len(), 0);
    assert_eq!(cluster.failures(&[at_once(&steps)]).len(), 1);
}

#[test]
fn a_value_that_cannot_be_stored_fails_as_without_the_check() {
    let requests = [at_once(&[Add(1, 1), Unstorable, Refuse])];

    assert_eq!(TEST.failures(&requests).len(), 1);
    assert_eq!(TEST.failures(&requests), Test { is_checked: false, ..TEST }.failures(&requests));
}

/// Returns a request that changes the entry `own`, and lets other code change `other`. Also returns whether its handler is wrong.
fn draw(random: &mut ChaCha8Rng, own: u8, other: u8) -> (Value, bool) {
    let choices = [Add(own, 1), Add(own, -1), Add(own, 0), AddInEvent(other), AddInTask(other), Wait];
    let mut steps: Vec<Step> = (0..5).map(|_| choices[random.random_range(0..choices.len())]).collect();
    let net_change: i64 = steps.iter().map(|step| if let Add(_, amount) = step { *amount } else { 0 }).sum();

    let end = [Refuse, Refuse, Crash, Wait][random.random_range(0..4)];
    steps.push(end);

    let mut request = if random.random() { at_once(&steps) } else { slowly(&steps) };
    if random.random() {
        request = json!({"type": "$once", "key": random.random::<u64>().to_string(), "request": request});
    }
    (request, net_change != 0 && matches!(end, Refuse))
}

#[test]
fn of_handlers_with_their_own_entries_exactly_the_wrong_ones_are_blamed() {
    for seed in 0..300 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (requests, are_wrong): (Vec<_>, Vec<_>) = (1..4).map(|own| draw(&mut random, own, 0)).unzip();
        let wrong = are_wrong.into_iter().filter(|is_wrong| *is_wrong).count();

        assert_eq!(TEST.failures(&requests).len(), wrong, "{requests:?}");
    }
}

#[test]
fn right_handlers_that_share_an_entry_run_as_without_the_check() {
    let result = |output: Output| {
        let mut data = Snapshot::default();
        data.apply(&output.writes);
        (output.failures.len(), output.bytes, data)
    };

    for seed in 0..300 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let drawn = (0..5).map(|_| draw(&mut random, 0, 0));
        let requests: Vec<_> =
            drawn.filter_map(|(request, is_wrong)| (!is_wrong).then_some(request)).collect();

        let unchecked = Test { is_checked: false, ..TEST };
        assert_eq!(result(TEST.output(&requests)), result(unchecked.output(&requests)), "{requests:?}");
    }
}
