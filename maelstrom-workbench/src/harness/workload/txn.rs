//! The txn-list-append and txn-rw-register workloads.

use maelstrom_check::checker::{self, CheckResult, Options};

use super::{Domain, Generator, GeneratorContext, Op, RequestBody, Workload, fields_without_maps};
use crate::{
    Value,
    base::{history::History, random::Stream},
};

/// Options of generated transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TxnOptions {
    /// The number of keys in use at a time; at least one.
    pub key_count: usize,
    /// The maximum number of operations in a transaction; at least one.
    pub max_txn_length: u64,
    /// The number of writes after which a new key replaces a key; at least one.
    pub max_writes_per_key: u64,
}

impl Default for TxnOptions {
    /// Maelstrom's defaults: ten keys, up to four operations, sixteen writes.
    fn default() -> Self {
        Self { key_count: 10, max_txn_length: 4, max_writes_per_key: 16 }
    }
}

/// Clients read lists and append to them, several in a transaction.
///
/// It needs the feature `txn`, which is on by default.
///
/// A request's `txn` has operations such as `["r", 5, null]` and `["append", 5, 1]`. The reply repeats them with the
/// values read: `["r", 5, [3, 1]]`, or null for a list that does not exist. The elements appended to a key are 1, 2, 3,
/// …, so that they are unique.
///
/// Maelstrom accepts a reply whose operations differ from the request's, and
/// records them as done (`Quirk::UnmatchedReplies`).
#[derive(Clone, Copy, Debug, Default)]
pub struct TxnListAppend(pub TxnOptions);

/// Like [`TxnListAppend`] with registers: `["w", 5, 1]` writes a value, and a read returns one value, or null.
///
/// It needs the feature `txn`, which is on by default.
#[derive(Clone, Copy, Debug, Default)]
pub struct TxnRwRegister(pub TxnOptions);

#[cfg(feature = "txn")]
impl Workload for TxnListAppend {
    fn name(&self) -> &'static str {
        "txn-list-append"
    }

    fn generator(&self) -> Box<dyn Generator> {
        generator(self.0, "append")
    }

    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        Some(domain(self.0, "append", earlier))
    }

    fn request(&self, op: &Op) -> RequestBody {
        request(op)
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        operation_of(request)
    }

    fn response(&self, _op: &Op, reply: &Value) -> Result<Value, String> {
        list_operations(reply).cloned()
    }

    fn take_response(&self, _op: &Op, reply: &mut Value) -> Result<Value, String> {
        list_operations(reply)?;
        Ok(super::take_field(reply, "txn"))
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_txn_list_append(history, options)
    }

    fn has_reusable_clients(&self) -> bool {
        true
    }
}

#[cfg(feature = "txn")]
impl Workload for TxnRwRegister {
    fn name(&self) -> &'static str {
        "txn-rw-register"
    }

    fn generator(&self) -> Box<dyn Generator> {
        generator(self.0, "w")
    }

    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        Some(domain(self.0, "w", earlier))
    }

    fn request(&self, op: &Op) -> RequestBody {
        request(op)
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        operation_of(request)
    }

    fn response(&self, _op: &Op, reply: &Value) -> Result<Value, String> {
        operations(reply, "w", |_| true).cloned()
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_txn_rw_register(history, options)
    }

    fn has_reusable_clients(&self) -> bool {
        true
    }
}

fn request(op: &Op) -> RequestBody {
    RequestBody::new().with("txn", &op.value).with("type", "txn")
}

fn operation_of(request: &Value) -> Option<Op> {
    match request.get("type")?.as_str()? {
        "txn" => Some(Op::new("txn", request.get("txn")?.clone())),
        _ => None,
    }
}

/// Returns the operations of a reply, each of which must be a read of a list or an append.
fn list_operations(reply: &Value) -> Result<&Value, String> {
    operations(reply, "append", |value| value.as_list().is_some() || value.is_null())
}

/// Returns the operations of a reply, each of which must be a read or a write.
fn operations<'r>(
    reply: &'r Value,
    write: &str,
    is_valid_read: impl Fn(&Value) -> bool,
) -> Result<&'r Value, String> {
    let [txn] = fields_without_maps(reply, "txn_ok", ["txn"])?;
    let is_valid = |operation: &&Value| match operation.as_list() {
        Some([f, _, value]) if *f == "r".into() => is_valid_read(value),
        Some([f, _, _]) => *f == write.into(),
        _ => false,
    };
    let operations = txn.as_list().ok_or("its `txn` is not a list")?;
    match operations.iter().find(|operation| !is_valid(operation)) {
        Some(invalid) => Err(format!("its `txn` has {invalid}, which is neither a read nor a write")),
        None => Ok(txn),
    }
}

fn generator(options: TxnOptions, write: &'static str) -> Box<dyn Generator> {
    let mut keys = Keys::new(options);
    Box::new(move |random: &mut Stream, _: &GeneratorContext| {
        let length = 1 + random.below(options.max_txn_length.max(1));
        Op::new("txn", (0..length).map(|_| keys.operation(random, write)).collect::<Value>())
    })
}

/// Returns transactions on two keys, from which dirty writes, lost updates, write skew and fractured reads follow.
fn domain(options: TxnOptions, write: &'static str, earlier: &[Op]) -> Domain {
    let keys = [0, u64::from(options.key_count > 1)];
    let shapes = [
        [(write, 0), (write, 1)],
        [("r", 0), ("r", 1)],
        [("r", 0), (write, 0)],
        [("r", 0), (write, 1)],
        [("r", 1), (write, 0)],
        [("r", 1), (write, 1)],
    ];

    let mut operations = Vec::new();
    for shape in shapes {
        let micro_op = |(position, (f, key)): (usize, (&str, usize))| {
            let value = if f == "r" { Value::Null } else { (2 * earlier.len() + position + 1).into() };
            Value::List(vec![f.into(), keys[key].into(), value])
        };

        let length = if options.max_txn_length > 1 { 2 } else { 1 };
        operations.push(Op::new(
            "txn",
            shape.into_iter().enumerate().take(length).map(micro_op).collect::<Value>(),
        ));
    }
    Domain::part(operations)
}

/// The maximum number of keys to draw from: each is twice as likely as the one before, and a draw has 64 bits.
const MAX_DRAWN_KEYS: u64 = 62;

pub(super) struct Keys {
    active: Vec<Key>,
    max_writes: u64,
    next: u64,
}

struct Key {
    name: u64,
    writes: u64,
}

impl Keys {
    pub(super) fn new(options: TxnOptions) -> Self {
        let count = options.key_count.max(1) as u64;
        // If there are more, the first ones would practically never be drawn.
        let active =
            (count.saturating_sub(MAX_DRAWN_KEYS)..count).map(|name| Key { name, writes: 0 }).collect();
        Self { active, max_writes: options.max_writes_per_key.max(1), next: count }
    }

    /// Generates a read or a write, with equal probability. A write to a key that has had its last one replaces the
    /// key, and is drawn again.
    pub(super) fn operation(&mut self, random: &mut Stream, write: &str) -> Value {
        loop {
            let is_read = random.coin();
            let index = skewed_index(random, self.active.len());
            let key = &mut self.active[index];
            if is_read {
                return Value::List(vec!["r".into(), key.name.into(), Value::Null]);
            }
            if key.writes < self.max_writes {
                key.writes += 1;
                return Value::List(vec![write.into(), key.name.into(), key.writes.into()]);
            }
            *key = Key { name: self.next, writes: 0 };
            self.next += 1;
        }
    }
}

/// Draws an index into a list of up to [`MAX_DRAWN_KEYS`] elements, each twice as likely as the one before it.
fn skewed_index(random: &mut Stream, len: usize) -> usize {
    // Of the numbers with a leading one, twice as many have one more digit.
    let number = 2 + random.below((1 << (len + 1)) - 2);
    number.ilog2() as usize - 1
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeMap, time::Duration};

    use super::*;
    use crate::base::random::Streams;

    const CONTEXT: GeneratorContext =
        GeneratorContext { worker: 0, process: 0, nodes: 1, concurrency: 1, compat: false };

    fn draws(options: TxnOptions, count: usize) -> Vec<Vec<(bool, i64, Option<i64>)>> {
        let mut generator = TxnListAppend(options).generator();
        let mut random = Streams::new(0).stream("operations");
        let operation = |operation: &Value| {
            let [f, key, value] = operation.as_list().unwrap() else { panic!("{operation}") };
            (f.as_str() == Some("r"), key.as_i64().unwrap(), value.as_i64())
        };
        (0..count)
            .map(|_| {
                let op = generator.next(&mut random, &CONTEXT, Duration::ZERO);
                op.value.as_list().unwrap().iter().map(operation).collect()
            })
            .collect()
    }

    #[test]
    fn lengths_and_kinds_are_equally_likely() {
        let txns = draws(TxnOptions::default(), 40_000);
        for length in 1..=4 {
            let count = txns.iter().filter(|txn| txn.len() == length).count();
            assert!((9_500..10_500).contains(&count), "{length}: {count}");
        }
        let (mut reads, mut all) = (0, 0);
        for (is_read, ..) in txns.into_iter().flatten() {
            reads += usize::from(is_read);
            all += 1;
        }
        // A write to a key that is replaced is drawn again as either, so that there are a few more reads.
        assert!((reads * 1000 / all).abs_diff(515) < 10, "{reads} of {all}");
    }

    #[test]
    fn each_index_is_twice_as_likely_as_the_one_before() {
        let mut random = Streams::new(0).stream("places");
        let mut counts = [0_u32; 4];
        (0..30_000).for_each(|_| counts[skewed_index(&mut random, 4)] += 1);
        for (count, expected) in counts.into_iter().zip([2_000, 4_000, 8_000, 16_000]) {
            assert!(count.abs_diff(expected) < 400, "{counts:?}");
        }
        assert_eq!(skewed_index(&mut random, 1), 0);
        assert!((0..1000).all(|_| (40..62).contains(&skewed_index(&mut random, 62))));
        let many = TxnOptions { key_count: 1 << 40, max_txn_length: 1, ..TxnOptions::default() };
        assert!(draws(many, 100).into_iter().flatten().all(|(_, key, _)| key > (1 << 40) - 30));
    }

    #[test]
    fn values_written_to_a_key_count_up_until_a_new_key_replaces_it() {
        let options = TxnOptions { key_count: 3, max_txn_length: 1, max_writes_per_key: 5 };
        let mut last: BTreeMap<i64, i64> = BTreeMap::new();
        for (is_read, key, value) in draws(options, 2_000).into_iter().flatten() {
            if is_read {
                assert_eq!(value, None);
            } else {
                let last = last.entry(key).or_default();
                assert_eq!(value, Some(*last + 1));
                *last += 1;
                assert!(*last <= 5);
            }
        }
        let replaced = last.values().filter(|writes| **writes == 5).count();
        assert!(last.len() - replaced <= 3 && replaced > 150, "{last:?}");
        let keys = i64::try_from(last.len()).unwrap();
        assert!(last.keys().all(|key| (0..keys + 3).contains(key)), "{last:?}");
    }

    #[test]
    fn replies_are_lists_of_reads_and_writes() {
        let append = |txn: &str| {
            let reply = format!(r#"{{"type":"txn_ok","txn":{txn}}}"#).parse().unwrap();
            TxnListAppend::default().response(&Op::new("txn", Value::Null), &reply)
        };
        let right = r#"[["r",1,null],["r","k",[3,"x"]],["append",2,5]]"#;
        assert_eq!(append(right), Ok(right.parse().unwrap()));
        for wrong in [r#"[["r",1,2]]"#, r#"[["w",1,2]]"#, r#"[["append",1]]"#, r#"[{"r":1}]"#] {
            assert!(append(wrong).unwrap_err().ends_with("which is neither a read nor a write"), "{wrong}");
        }
        assert_eq!(append("null").unwrap_err(), "its `txn` is not a list");
    }
}
