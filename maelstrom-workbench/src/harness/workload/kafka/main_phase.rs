//! The operations of the main phase: sends, polls, assigns and crashes.

use std::time::Duration;

use super::{
    super::{Generator, GeneratorContext, Op, TxnOptions, txn::Keys},
    offsets::{self, Offsets},
};
use crate::{
    Value,
    base::{
        history::{Kind, Operation},
        random::Stream,
    },
};

/// The mean time between two crashes of a client.
const MEAN_CRASH_INTERVAL: Duration = Duration::from_secs(30);
/// One in this many operations is an assign.
const OPS_PER_ASSIGN: u64 = 64;
/// One in this many assigns adds all keys with messages that no client has polled.
const ASSIGNS_PER_CATCH_UP: u64 = 3;

pub(super) struct MainGenerator {
    keys: Keys,
    /// The read or write that was drawn when an assign came instead.
    postponed: Option<Value>,
    next_crash: Duration,
    /// The last acknowledged and the last polled offset of each key whose last messages no client has polled.
    sent: Offsets,
    polled: Offsets,
}

impl MainGenerator {
    pub(super) fn new(options: TxnOptions) -> Self {
        Self {
            keys: Keys::new(options),
            postponed: None,
            next_crash: Duration::ZERO,
            sent: Offsets::new(),
            polled: Offsets::new(),
        }
    }

    /// Generates a send, a poll or an assign.
    fn operation(&mut self, random: &mut Stream) -> Op {
        let keys = &mut self.keys;
        let drawn = self.postponed.take().unwrap_or_else(|| keys.operation(random, "send"));
        let [f, key, value] = drawn.as_list().unwrap_or_default() else {
            unreachable!("a read or a write has three parts")
        };
        let key = Value::from(key.to_string());
        if random.below(OPS_PER_ASSIGN) == 0 {
            let op = Op::new("assign", self.assigned_keys(key, random));
            self.postponed = Some(drawn);
            return op;
        }
        let (f, micro_op) = match f.as_str() {
            Some("send") => ("send", vec![f.clone(), key, value.clone()]),
            _ => ("poll", vec!["poll".into()]),
        };
        Op::new(f, Value::List(vec![Value::List(micro_op)]))
    }

    fn assigned_keys(&self, key: Value, random: &mut Stream) -> Value {
        if random.below(ASSIGNS_PER_CATCH_UP) > 0 {
            return Value::List(vec![key]);
        }
        let mut keys: Vec<Value> = self.sent.keys().map(|key| key.as_str().into()).collect();
        if !keys.contains(&key) {
            keys.push(key);
        }
        keys.into()
    }
}

impl Generator for MainGenerator {
    fn next(&mut self, random: &mut Stream, context: &GeneratorContext, elapsed: Duration) -> Op {
        if self.next_crash <= elapsed {
            let clients = u32::try_from(context.concurrency.max(1)).unwrap_or(u32::MAX);
            self.next_crash += random.uniform(2 * MEAN_CRASH_INTERVAL / clients);
            return Op::new("crash", Value::Null);
        }
        self.operation(random)
    }

    fn completed(&mut self, operation: &Operation) {
        if operation.kind != Kind::Ok {
            return;
        }
        let offsets = offsets::of_operation(operation);
        let keys: Vec<String> = offsets.keys().cloned().collect();
        offsets::merge(if operation.f == "send" { &mut self.sent } else { &mut self.polled }, offsets);
        for key in keys {
            if self.sent.get(&key).is_none_or(|sent| self.polled.get(&key) >= Some(sent)) {
                self.sent.remove(&key);
                self.polled.remove(&key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::base::{history::Process, random::Streams};

    const CONTEXT: GeneratorContext =
        GeneratorContext { worker: 0, process: 0, nodes: 1, concurrency: 3, compat: false };

    #[test]
    fn clients_crash_about_every_thirty_seconds_and_the_first_one_at_once() {
        let mut main = MainGenerator::new(TxnOptions::default());
        let mut random = Streams::new(0).stream("operations");
        let mut next = |ms| main.next(&mut random, &CONTEXT, Duration::from_millis(ms)).f == "crash";
        assert!(next(0));
        let crashes = (1..3_000_000).step_by(100).filter(|ms| next(*ms)).count();
        assert!((250..350).contains(&crashes), "{crashes} of three clients in 3000 s");
    }

    #[test]
    fn one_in_64_operations_is_an_assign_which_postpones_the_drawn_one() {
        let mut main = MainGenerator::new(TxnOptions::default());
        let mut random = Streams::new(0).stream("operations");
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        let (mut assigned, mut sent) = (None, BTreeSet::new());
        for _ in 0..20_000 {
            let op = main.operation(&mut random);
            *counts.entry(op.f.to_string()).or_default() += 1;
            let first = op.value.as_list().unwrap()[0].clone();
            if op.f == "send" {
                let [_, key, message] = first.as_list().unwrap() else { panic!("{first}") };
                assert!(sent.insert((key.clone(), message.clone())), "{first} comes twice");
                assert!(assigned.take().is_none_or(|assigned| assigned == *key));
            }
            assigned = if op.f == "assign" { Some(first) } else { None };
        }
        assert!((250..380).contains(&counts["assign"]), "{counts:?}");
        assert!(counts["send"].abs_diff(counts["poll"]) < 1_000, "{counts:?}");
    }

    #[test]
    fn one_in_three_assigns_adds_keys_with_messages_that_no_client_has_polled() {
        let mut main = MainGenerator::new(TxnOptions::default());
        let mut random = Streams::new(0).stream("operations");
        let mut ok = |f: &str, value: &str| {
            let value = value.parse().unwrap();
            main.completed(&Operation::new(0, 0, Process::Client(0), Kind::Ok, f, value));
        };
        ok("send", r#"[["send","seen",[3,1]]]"#);
        ok("send", r#"[["send","late",[5,1]]]"#);
        ok("poll", r#"[["poll",{"seen":[[2,1],[3,1]],"late":[[4,1]]}]]"#);
        let key = Value::from("key");
        let with_late = Value::List(vec!["late".into(), key.clone()]);
        let mut count = 0;
        for _ in 0..3_000 {
            let keys = main.assigned_keys(key.clone(), &mut random);
            if keys == with_late {
                count += 1;
            } else {
                assert_eq!(keys, Value::List(vec![key.clone()]));
            }
        }
        assert!((900..1_100).contains(&count), "{count}");
    }
}
