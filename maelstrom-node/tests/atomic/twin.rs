//! A differential test: a node behaves like a second copy that never gets the requests that fail.

use std::{mem, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, DurableTimers, Error, Handle, Part, Result, Task, Timer,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value, json};

use crate::support::{Machine, SECOND, keyed, quiet_panic};

const STEP_BYTES: usize = 50_000;

/// Declares an enum with a list of its variants.
macro_rules! choices {
    ($name:ident: $($variant:ident)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
        enum $name { $($variant),* }

        impl $name {
            const ALL: &[Self] = &[$(Self::$variant),*];
        }
    };
}

choices! {
    Change: Add AssignValue Insert Remove Retain Swap AssignMap InPart Put Unput TypedPut Append Truncate DropPrefix Send SetTimer
    ResetTimer CancelTimer ImmediateEvent Callback AsyncCallback Inject Spawn CancelTask After At CancelDurable AssignDurable
}

choices! {
    Fault: Error Panic Null NotANumber BadKey PanicInSave BadReply PanicInReply BadMessage ErrorInCallback PanicInCallback
    WriteToField TooLarge Reliable ReplacePart
}

/// Fails to serialize in the way of its fault.
#[derive(Debug, Default, PartialEq, Deserialize)]
struct Fragile(Option<Fault>);

impl Serialize for Fragile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Some(Fault::PanicInSave | Fault::PanicInReply) => quiet_panic(),
            Some(_) => Err(serde::ser::Error::custom("planned")),
            None => serializer.serialize_none(),
        }
    }
}

#[derive(Debug, Default)]
struct Inner {
    counts: DurableMap<u8, u64>,
}

#[maelstrom::node(atomic, durable(counts))]
impl Inner {
    #[rpc]
    fn count(&mut self, ctx: &Context<Self>, key: u8) -> Result<()> {
        *self.counts.entry(key).or_default() += 1;
        ctx.storage().drop_prefix(ctx.storage().append(&key)?);
        Ok(())
    }
}

#[derive(Debug, Default)]
struct Subject {
    sum: Durable<u64>,
    left: DurableMap<u8, f64>,
    right: DurableMap<u8, f64>,
    timers: DurableTimers<u8>,
    events: Durable<Vec<(u8, Duration)>>,
    odd: DurableMap<Option<()>, Option<Value>>,
    fragile: Durable<Fragile>,
    inner: Part<Inner>,
    // Only the start assigns these two, since that would not be undone.
    alarms: Vec<Timer>,
    tasks: Vec<Task>,
}

#[maelstrom::node(
    atomic,
    durable(sum, left, right, timers(on_due = note), events, odd, fragile),
    parts(inner: Inner),
    volatile(alarms, tasks)
)]
impl Subject {
    #[loaded]
    fn start(&mut self, ctx: &Context<Self>) {
        *self.sum += 1;

        for key in 0..4 {
            self.alarms.push(ctx.after(3 * SECOND, SubjectEvent::Note { key }));
            self.tasks.push(Self::note_later(ctx, key));
        }
    }

    #[rpc(reply(value))]
    fn run(
        &mut self,
        ctx: &Context<Self>,
        changes: Vec<(Change, u8)>,
        fault: Option<Fault>,
    ) -> Result<Fragile> {
        for (change, key) in changes {
            self.change(ctx, change, key)?;
        }
        fault.map_or(Ok(Fragile(None)), |fault| self.fail(ctx, fault))
    }

    #[rpc(reply(value))]
    async fn run_async(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        changes: Vec<(Change, u8)>,
        fault: Option<Fault>,
    ) -> Result<Fragile> {
        node.until(SECOND, |_| true).await;
        node.with(|subject| subject.run(ctx, changes, fault))
    }

    #[rpc(reply(text))]
    fn show(&self, ctx: &Context<Self>) -> Result<String> {
        let storage = ctx.storage();
        let typed: Vec<(u8, u64)> = storage.map("typed").range(..).collect::<Result<_>>()?;
        let log = (storage.first_index(), storage.entries::<u8>(..)?);

        Ok(format!(
            "{self:?} {typed:?} {log:?} {:?} {:?}",
            storage.get::<u8>("plain")?,
            storage.part("inner")
        ))
    }

    #[event]
    fn note(&mut self, ctx: &Context<Self>, key: u8) {
        self.events.push((key, ctx.now()));
    }

    #[event]
    async fn note_async(node: &Handle<Self>, ctx: &Context<Self>, key: u8) {
        ctx.sleep(SECOND).await;
        node.with(|subject| subject.note(ctx, key));
    }

    fn fail(&mut self, ctx: &Context<Self>, fault: Fault) -> Result<Fragile> {
        let callback = ctx.callback(|fault| SubjectEvent::FailingEvent { fault });

        match fault {
            Fault::Error => return Err(Error::abort("planned")),
            Fault::Panic => quiet_panic(),
            Fault::Null => drop(self.odd.insert(None, Some(Value::Null))),
            Fault::NotANumber => drop(self.right.insert(2, f64::NAN)),
            Fault::BadKey => drop(self.odd.insert(Some(()), None)),
            Fault::PanicInSave => *self.fragile = Fragile(Some(fault)),
            Fault::BadReply | Fault::PanicInReply => return Ok(Fragile(Some(fault))),
            Fault::BadMessage => ctx.send("n2", &Fragile(Some(fault))),
            Fault::ErrorInCallback => callback(Fault::Error),
            Fault::PanicInCallback => callback(Fault::Panic),
            Fault::WriteToField => ctx.storage().map::<String, u8>("left").put("no number", &1)?,
            Fault::TooLarge => ctx.storage().put("plain", &"x".repeat(STEP_BYTES))?,
            Fault::Reliable => ctx.peer("n2").tell()?,
            Fault::ReplacePart => self.inner = Part::default(),
        }
        Ok(Fragile(None))
    }

    #[event]
    fn failing_event(&mut self, ctx: &Context<Self>, fault: Fault) -> Result<()> {
        *self.sum += 1;
        self.fail(ctx, fault).map(drop)
    }

    #[message(reliable)]
    fn tell() {}

    fn change(&mut self, ctx: &Context<Self>, change: Change, key: u8) -> Result<()> {
        let (storage, event) = (ctx.storage(), SubjectEvent::Note { key });
        let (index, number, delay) = (usize::from(key), u64::from(key), u32::from(key) * SECOND);

        match change {
            Change::Add => *self.sum += 1,
            Change::AssignValue => self.sum = Durable::new(number),
            Change::Insert => *self.left.entry(key).or_default() += 1.0,
            Change::Remove => drop(self.left.remove(&key)),
            Change::Retain => self.right.retain(|other, _| *other != key),
            Change::Swap => mem::swap(&mut self.left, &mut self.right),
            Change::AssignMap => self.left = [(key, 0.5), (3, 1.5)].into(),
            Change::InPart => self.inner.borrow_mut().count(self.inner.ctx(), key)?,
            Change::Put => storage.put("plain", &key)?,
            Change::Unput => drop(storage.remove("plain")),
            Change::TypedPut => storage.map::<u8, u64>("typed").put(&key, &*self.sum)?,
            Change::Append => (0..=2 * key).try_for_each(|entry| storage.append(&entry).map(drop))?,
            Change::Truncate => storage.truncate(storage.log_len().saturating_sub(number)),
            Change::DropPrefix => storage.drop_prefix(storage.first_index() + number),
            Change::Send => ctx.send("n2", &json!({"type": "news", "sum": *self.sum})),
            Change::SetTimer => drop(ctx.after(SECOND, event).reset(delay)),
            Change::ResetTimer => drop(self.alarms[index / 2].reset(2 * delay)),
            Change::CancelTimer => drop(self.alarms[index].cancel()),
            Change::ImmediateEvent => drop(ctx.after(Duration::ZERO, event)),
            Change::Callback => ctx.callback(|event| event)(event),
            Change::AsyncCallback => ctx.callback(|key| SubjectEvent::NoteAsync { key })(key),
            Change::Inject => ctx.injector().inject(event).unwrap(),
            Change::Spawn => drop(Self::note_later(ctx, key)),
            Change::CancelTask => self.tasks[index].cancel(),
            Change::After => self.timers.after(ctx, key, delay),
            Change::At => self.timers.at(key, ctx.unix_time() + delay),
            Change::CancelDurable => drop(self.timers.cancel(&key)),
            Change::AssignDurable => self.timers = DurableTimers::new(),
        }
        Ok(())
    }

    fn note_later(ctx: &Context<Self>, key: u8) -> Task {
        ctx.spawn(async move |node, ctx| {
            Self::note_async(&node, &ctx, key).await;
            Ok(())
        })
    }
}

struct Step {
    request: Value,
    fails: bool,
    pause: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kill {
    BeforeStoring,
    AfterReplying,
}

fn draw_step(rng: &mut ChaCha8Rng, number: usize) -> Step {
    let changes: Vec<_> =
        (0..rng.random_range(0..12)).map(|_| (Change::ALL.choose(rng), rng.random_range(0..4))).collect();
    let fault = Fault::ALL.choose(rng).filter(|_| rng.random());
    let request = json!({"type": (["run", "run_async"].choose(rng)), "changes": changes, "fault": fault});

    Step {
        request: if rng.random() { keyed(&number.to_string(), &request) } else { request },
        fails: fault.is_some(),
        // The longest begins a new period of the keys.
        pause: Duration::from_millis(*[0, 0, 70, 400, 400, 1_300, 31_000].choose(rng).unwrap()),
    }
}

/// Returns all that a client, a peer or a restart could find. Only the keys of failed requests may differ.
fn observe(machine: &mut Machine) -> (Value, Vec<Value>, Vec<String>) {
    let disk = machine.disk.to_batch();
    let records = disk.records().iter().map(ToString::to_string).filter(|record| !record.contains("$once"));

    (machine.call(json!({"type": "show"})), mem::take(&mut machine.sent), records.collect())
}

fn compare(steps: &[Step], killed_step: usize, kill: Kill) {
    let (mut node, mut twin) = (Machine::new::<Subject>(), Machine::new::<Subject>());

    for (number, Step { request, fails, pause }) in steps.iter().enumerate() {
        let kill = (number == killed_step).then_some(kill);
        if kill == Some(Kill::BeforeStoring) {
            node.receive(request.clone());
            node.restart();
            twin.restart();
        }

        node.engine.limit_step_bytes(STEP_BYTES);
        let reply = node.call(request.clone());
        assert_eq!(reply["type"] == "error", *fails, "{request}: {reply}");
        if !fails {
            assert_eq!(twin.call(request.clone()), reply);
        }

        if kill == Some(Kill::AfterReplying) {
            node.restart();
            twin.restart();
        }
        if request["type"] == "$once" {
            assert_eq!(node.call(request.clone()), reply, "a retry of {request}");
        }

        node.wait(*pause);
        twin.wait(*pause);
        assert_eq!(observe(&mut node), observe(&mut twin), "after {request}, {kill:?}");
    }
    assert_eq!(twin.failures, [""; 0]);
}

fn compare_seeds(seeds: u64) {
    for seed in 0..seeds {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let steps: Vec<Step> = (0..8).map(|number| draw_step(&mut rng, number)).collect();

        for killed_step in 0..steps.len() {
            compare(&steps, killed_step, Kill::BeforeStoring);
            compare(&steps, killed_step, Kill::AfterReplying);
        }
    }
}

#[test]
fn failed_requests_leave_no_trace_wherever_the_node_is_killed() {
    compare_seeds(40);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_failed_requests_leave_no_trace() {
    compare_seeds(1_000);
}
