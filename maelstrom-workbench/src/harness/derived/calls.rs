//! Generates the calls of a derived load in one run.
//!
//! Among many handlers, independent calls seldom get through a call sequence such as `checkout`, `pay`,
//! `ship` and `refund`. So some calls are *follow-ups*: they take the values of a recent call, preferably of
//! a handler that seldom succeeds, to a handler that suits them.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use maelstrom::driver_api::Patience;

use super::{
    DerivedLoad,
    arguments::Arguments,
    handler::Handler,
    links,
    memory::{Known, Memory, OpenCall},
    name::Words,
    style::{Style, weighted},
    successes::is_negative,
};
use crate::{
    Value,
    base::random::Stream,
    harness::workload::{Op, Sending},
};

const RETRIES: u32 = 2;
/// The number of calls without a success after which a handler also gets unusual values.
const MAX_USUAL_CALLS: u32 = 3;

/// The client and the moment for which a call is drawn.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Caller {
    pub(crate) worker: usize,
    /// The version of its node.
    pub(crate) version: usize,
    pub(crate) unix_time: Duration,
}

/// A call as the fuzzer makes it.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) number: u64,
    pub(crate) kind: String,
    /// The fields of the request, as a JSON object that may contain links to earlier replies.
    pub(crate) fields: Value,
}

#[derive(Clone, Debug)]
pub(crate) struct DerivedCalls {
    load: Arc<DerivedLoad>,
    /// The style of this run's new values, which is drawn with the first call.
    style: Option<Style>,
    memory: Memory,
    count: u64,
    /// The last call of each worker.
    open: BTreeMap<usize, OpenCall>,
    counts: BTreeMap<Words, Counts>,
}

/// The calls of one handler so far.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    calls: u32,
    successes: u32,
    /// The successes of a write whose reply is `false` or `None`.
    negative: u32,
}

impl DerivedCalls {
    pub(crate) fn new(load: Arc<DerivedLoad>) -> Self {
        Self {
            load,
            style: None,
            memory: Memory::default(),
            count: 0,
            open: BTreeMap::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Returns the next call, with its number and its links. The test's other loads have their share through `written`.
    pub(crate) fn next(
        &mut self,
        caller: Caller,
        random: &mut Stream,
        written: impl FnOnce(&mut Stream) -> Op,
    ) -> Op {
        self.count += 1;

        let op = if random.index(self.load.written_loads + 1) == 0 {
            self.draw(caller, random)
        } else {
            self.observe(caller, written(random))
        };
        links::numbered(op, self.count)
    }

    /// Returns the next call for a client that has any number of calls open. Each then counts as a worker.
    pub(crate) fn next_call(&mut self, caller: Caller, random: &mut Stream) -> Call {
        self.count += 1;

        let (op, _) = self.draw_request(Caller { worker: worker_of(self.count), ..caller }, random);
        Call { number: self.count, kind: op.f.into_owned(), fields: op.value }
    }

    /// Learns from the reply to such a call, which is `None` for an error.
    pub(crate) fn ended(&mut self, call: &Call, reply: Option<&Value>) {
        match reply {
            Some(reply) => self.succeeded(worker_of(call.number), reply),
            None => _ = self.open.remove(&worker_of(call.number)),
        }
    }

    /// Discards the current style of values, so that the next call draws a new one.
    pub(crate) fn forget_style(&mut self) {
        self.style = None;
    }

    /// Learns from the successful reply to a worker's last call.
    pub(crate) fn succeeded(&mut self, worker: usize, reply: &Value) {
        if let Some(call) = self.open.remove(&worker) {
            let counts = self.counts.entry(call.handler).or_default();
            counts.successes += 1;
            counts.negative += u32::from(!call.is_read && is_negative(reply));

            let priority = weight_of_kind(call.is_read) / f64::from(counts.successes);
            self.memory.add(call, reply, priority);
        }
    }

    /// Returns a call without a number. It has links only after a reply.
    pub(crate) fn draw(&mut self, caller: Caller, random: &mut Stream) -> Op {
        let (op, sending) = self.draw_request(caller, random);
        sending.attach(op)
    }

    fn draw_request(&mut self, caller: Caller, random: &mut Stream) -> (Op, Sending) {
        let style = self.style.get_or_insert_with(|| Style::draw(random, &self.load.suggested_formats()));
        let earlier =
            (random.fraction() < style.follow_ups).then(|| self.memory.choose_call(random)).flatten();
        let source = earlier.map(|index| &self.memory.calls[index].values[..]);

        let handlers = &self.load.versions[caller.version];
        let weights: Vec<f64> =
            handlers.iter().map(|handler| weight(handler, source, &self.counts)).collect();
        let handler = &handlers[weighted(random, weights.iter().copied())];

        let counts = self.counts.entry(handler.words).or_default();
        counts.calls += 1;

        let mut arguments = Arguments {
            style,
            literals: &self.load.literals,
            is_retry: false,
            long_list_index: None,
            memory: &self.memory,
            unix_time: caller.unix_time,
            is_refused: counts.successes == counts.negative
                && counts.calls > MAX_USUAL_CALLS
                && random.coin(),
            is_follow_up: source.is_some(),
            source,
            drawn: Vec::new(),
            random,
        };
        let (fields, are_readable) = arguments.fields(handler);
        let op = Op { f: handler.kind.clone().into(), value: Value::Object(fields), is_final: false };

        let is_read = handler.is_read();
        let call =
            OpenCall { number: self.count, handler: handler.words, is_read, arguments: arguments.drawn };
        self.open.insert(caller.worker, call);

        // A one-way message that the node can't read is sent as a request, so that its error shows.
        if handler.message.handled.reply.is_none() && are_readable {
            self.succeeded(caller.worker, &Value::Null);
            return (op, Sending::OneWay);
        }

        let mut call_options = Patience::default();
        call_options.retries = RETRIES;
        call_options.has_key = true;
        (op, Sending::Call(call_options))
    }

    /// Notes the call of another load, whose values and reply later calls may use too.
    fn observe(&mut self, caller: Caller, mut op: Op) -> Op {
        let sending = Sending::detach(&mut op);

        let handler = Words::of(&op.f);
        let arguments = self.memory.leaves(&op.value, handler).into_iter().map(|(_, known)| known).collect();
        self.open.insert(caller.worker, OpenCall { number: self.count, handler, is_read: false, arguments });

        if sending == Some(Sending::OneWay) {
            self.succeeded(caller.worker, &Value::Null);
        }

        op.value = links::escaped(op.value);
        if let Some(sending) = sending { sending.attach(op) } else { op }
    }
}

fn worker_of(call: u64) -> usize {
    usize::try_from(call).unwrap_or(usize::MAX)
}

/// Returns the weight with which a handler is chosen for the next call. For a follow-up, `source` has the values of the earlier
/// call.
fn weight(handler: &Handler, source: Option<&[Known]>, counts: &BTreeMap<Words, Counts>) -> f64 {
    let usual = weight_of_kind(handler.is_read());
    let Some(source) = source else { return usual };

    let is_suited = handler.parameters.iter().any(|it| source.iter().any(|known| known.suits(it.name.words)));
    let successes = counts.get(&handler.words).map_or(0, |counts| counts.successes);

    usual * if is_suited { 6.0 } else { 1.0 } / f64::from(1 + successes).sqrt()
}

/// Returns the base weight of a handler. A read has half the weight of a write, since it leads to no new state.
fn weight_of_kind(is_read: bool) -> f64 {
    if is_read { 0.5 } else { 1.0 }
}
