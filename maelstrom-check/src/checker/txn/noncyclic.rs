//! Anomalies that are not cycles, of lists and of registers.

use std::collections::{BTreeMap, HashMap};

use super::{
    Anomaly, AnomalyCases, Mop, NONE, Seen, Transactions,
    cycles::explain::{cycle_evidence, name_in_cycle},
    describe, rel,
};
use crate::{
    Value,
    checker::{Cycle, Evidence, format},
    history::Kind,
};

/// The transactions that wrote each element, by outcome. [`NONE`] if there is none.
#[derive(Debug)]
pub(super) struct Writers {
    /// The last completion that did not fail.
    pub(super) possible: Vec<u32>,
    /// The last completion with any outcome.
    pub(super) completed: Vec<u32>,
    /// The last completion that failed.
    pub(super) failed: Vec<u32>,
    /// The last entry that wrote something else to the key afterwards.
    pub(super) intermediate: Vec<u32>,
    /// Whether there is any entry that wrote it.
    pub(super) written: Vec<bool>,
}

impl Writers {
    pub(super) fn new(transactions: &Transactions<'_>) -> Self {
        let none = vec![NONE; transactions.elements.len()];
        let mut writers = Self {
            possible: none.clone(),
            completed: none.clone(),
            failed: none.clone(),
            intermediate: none,
            written: vec![false; transactions.elements.len()],
        };
        // The last entry that wrote to each key, with the element.
        let mut last: Vec<(u32, u32)> = vec![(NONE, NONE); transactions.keys.len()];
        for (entry, of) in transactions.entries() {
            for mop in transactions.mops(entry) {
                let Mop::Write { key, element } = *mop else { continue };
                let (writer, before) = std::mem::replace(&mut last[key as usize], (entry, element));
                if writer == entry {
                    writers.intermediate[before as usize] = entry;
                }
                let element = element as usize;
                writers.written[element] = true;
                if of.is_completion() {
                    writers.completed[element] = entry;
                }
                if of.is_possible() {
                    writers.possible[element] = entry;
                }
                if of.kind == Kind::Fail {
                    writers.failed[element] = entry;
                }
            }
        }
        writers
    }
}

impl AnomalyCases {
    /// Adds an anomalous read, with further fields, and the end of the explanation: `process 3 … read 5 from key 1, …`.
    pub(super) fn add_read(
        &mut self,
        anomaly: Anomaly,
        transactions: &Transactions<'_>,
        (entry, mop): (u32, Mop),
        fields: &[(&'static str, Value)],
        why: impl FnOnce(&mut Evidence) -> String,
    ) {
        let field = || {
            let op = [("op", transactions.index(entry)), ("mop", transactions.mop(mop))];
            Value::object(op.into_iter().chain(fields.iter().cloned()))
        };
        let explain = |evidence: &mut Evidence| {
            let who = describe(evidence, transactions, entry);
            let value = if let Mop::Read { seen, .. } = mop { transactions.seen(seen) } else { Value::Null };
            let (value, key) = (format::value(&value), format::value(transactions.key(mop.key())));
            format!("{who} read {value} from key {key}, {}", why(evidence))
        };
        self.add(anomaly, field, explain);
    }
}

/// Adds the anomalies that lists and registers have in common. Dirty reads of some elements can be allowed.
pub(super) fn common_anomalies(
    transactions: &Transactions<'_>,
    writers: &Writers,
    is_allowed: impl Fn(u32) -> bool,
    cases: &mut AnomalyCases,
) {
    for (entry, _) in transactions.of_kind(Kind::Ok) {
        let mops = transactions.mops(entry);
        let is_repeated = |(at, mop): (usize, &Mop)| mops[..at].iter().any(|other| other.key() == mop.key());
        // Otherwise there is nothing to contradict.
        if !mops.iter().enumerate().any(is_repeated) {
            continue;
        }
        contradiction(transactions, entry, cases);
        // Elle does not see those of registers.
        if transactions.shape.has_lists || !transactions.compat {
            future_read(transactions, entry, cases);
        }
    }
    dirty_reads(transactions, writers, is_allowed, cases);
    lost_updates(transactions, cases);
    if !transactions.compat {
        phantoms(transactions, writers, cases);
    }
}

/// Adds the first read of a transaction that contradicts its earlier operations.
///
/// With `compat`, as in Elle, any read can follow a read of null, and of false in a register.
fn contradiction(transactions: &Transactions<'_>, entry: u32, cases: &mut AnomalyCases) {
    // For each key the last known result, if there is one, and the elements appended since.
    let mut known: BTreeMap<u32, (Option<Seen>, Vec<u32>)> = BTreeMap::new();
    for mop in transactions.mops(entry) {
        let (before, appended) = known.entry(mop.key()).or_default();
        let seen = match *mop {
            Mop::Read { seen, .. } => seen,
            Mop::Write { element, .. } => {
                if transactions.shape.has_lists {
                    appended.push(element);
                } else {
                    *before = Some(Seen::Value(element));
                }
                continue;
            }
        };
        let list = transactions.elements_of(&seen);
        let fits = match *before {
            None => list.ends_with(appended),
            Some(Seen::Null) if appended.is_empty() => transactions.compat || list.is_empty(),
            Some(Seen::Value(element)) => {
                let is_false = matches!(transactions.value(element), Value::Null | Value::Bool(false));
                seen == Seen::Value(element) || transactions.compat && is_false
            }
            Some(before) => {
                seen != Seen::Null
                    && list.strip_prefix(transactions.elements_of(&before)) == Some(appended.as_slice())
            }
        };
        if fits {
            (*before, *appended) = (Some(seen), Vec::new());
            continue;
        }
        let (had_to, expected) = match *before {
            None => ("had to end with", transactions.values(appended)),
            Some(before) if appended.is_empty() => ("had to be", transactions.seen(before)),
            Some(before) => {
                let list = [transactions.elements_of(&before), appended.as_slice()].concat();
                ("had to be", transactions.values(&list))
            }
        };
        let mut shown = expected.clone();
        if let (None, Value::List(end)) = (*before, &mut shown) {
            end.insert(0, "...".into());
        }
        cases.add_read(Anomaly::Internal, transactions, (entry, *mop), &[("expected", shown)], |_| {
            format!("which {had_to} {} by its own earlier operations", format::value(&expected))
        });
        return;
    }
}

/// Adds reads of elements whose transaction failed, or wrote something else to the key later. Some elements can be allowed.
fn dirty_reads(
    transactions: &Transactions<'_>,
    writers: &Writers,
    is_allowed: impl Fn(u32) -> bool,
    cases: &mut AnomalyCases,
) {
    for (entry, mop, seen) in transactions.reads(&[Kind::Ok]) {
        let mut add = |anomaly, element: u32, writer: u32, did: &str| {
            let value = transactions.value(element);
            let mut fields = vec![("writer", transactions.index(writer))];
            if transactions.shape.has_lists {
                fields.push(("element", value.clone()));
            }
            cases.add_read(anomaly, transactions, (entry, mop), &fields, |evidence| {
                let writer = describe(evidence, transactions, writer);
                format!("but the transaction that wrote {} {did}, that of {writer}", format::value(value))
            });
        };
        let elements = transactions.elements_of(seen);
        for element in elements.iter().copied().filter(|element| !is_allowed(*element)) {
            let writer = writers.failed[element as usize];
            if writer != NONE {
                add(Anomaly::G1a, element, writer, "failed");
            }
        }
        if let Some(element) = elements.last().copied().filter(|element| !is_allowed(*element)) {
            let writer = writers.intermediate[element as usize];
            if writer != NONE && writer != entry {
                add(Anomaly::G1b, element, writer, "wrote more to the key later");
            }
        }
    }
}

/// Adds reads of what no transaction wrote.
///
/// Elle fails on one in the longest list of a key, and takes that of a register for its initial value (quirk Q-26).
fn phantoms(transactions: &Transactions<'_>, writers: &Writers, cases: &mut AnomalyCases) {
    let is_initial = |element: u32| !transactions.shape.has_lists && transactions.value(element).is_null();
    for (entry, mop, seen) in transactions.reads(&[Kind::Ok]) {
        let mut elements = transactions.elements_of(seen).iter().copied();
        let phantom = elements.find(|element| !writers.written[*element as usize] && !is_initial(*element));
        let Some(element) = phantom else { continue };
        let value = transactions.value(element);
        let fields = [("element", value.clone())];
        cases.add_read(Anomaly::PhantomRead, transactions, (entry, mop), &fields, |_| {
            format!("but no transaction wrote {}", format::value(value))
        });
    }
}

/// Adds the first read of a transaction that has what the transaction writes later.
fn future_read(transactions: &Transactions<'_>, entry: u32, cases: &mut AnomalyCases) {
    let mops = transactions.mops(entry);
    for (at, mop) in mops.iter().enumerate() {
        let Mop::Write { element, .. } = *mop else { continue };
        let has_element = |earlier: &&Mop| match earlier {
            Mop::Read { seen, .. } => transactions.elements_of(seen).contains(&element),
            Mop::Write { .. } => false,
        };
        if mops[..at].contains(mop) {
            continue;
        }
        let Some(read) = mops[..at].iter().find(has_element) else { continue };
        let value = transactions.value(element);
        let fields = [("element", value.clone())];
        cases.add_read(Anomaly::FutureRead, transactions, (entry, *read), &fields, |_| {
            format!("but it wrote {} only later", format::value(value))
        });
        return;
    }
}

/// Adds lost updates: several transactions read the same value of a key and then wrote to it, and succeeded.
fn lost_updates(transactions: &Transactions<'_>, cases: &mut AnomalyCases) {
    // By key, whether the result was null, and its elements.
    let mut by_read: HashMap<(u32, bool, &[u32]), Vec<u32>> = HashMap::new();
    let mut order = Vec::new();
    for (entry, _) in transactions.of_kind(Kind::Ok) {
        let mops = transactions.mops(entry);
        for (at, mop) in mops.iter().enumerate() {
            let Mop::Write { key, .. } = *mop else { continue };
            let is_read = |mop: &&Mop| matches!(mop, Mop::Read { .. });
            let mut earlier =
                mops[..at].iter().filter(|earlier| earlier.key() == key).skip_while(|mop| !is_read(mop));
            let Some(Mop::Read { seen, .. }) = earlier.next() else { continue };
            if !earlier.all(|mop| is_read(&mop)) {
                continue;
            }
            let read = (key, *seen == Seen::Null, transactions.elements_of(seen));
            let txns = by_read.entry(read).or_default();
            txns.push(entry);
            if txns.len() == 2 {
                order.push((read, *seen));
            }
        }
    }
    for (read, seen) in order {
        let txns = &by_read[&read];
        let (key, value) = (transactions.key(read.0), transactions.seen(seen));
        let field = || {
            Value::object([
                ("key", key.clone()),
                ("value", value.clone()),
                ("txns", txns.iter().map(|txn| transactions.index(*txn)).collect()),
            ])
        };
        let explain = |evidence: &mut Evidence| {
            let who: Vec<_> = txns.iter().map(|txn| describe(evidence, transactions, *txn)).collect();
            evidence.headline = Some(format!("lost update on key {}", format::value(key)));
            evidence.cycle = Some(cycle_of_lost_update(transactions, [txns[0], txns[1]], key, &value));

            format!(
                "{} {} read {} from key {} and then wrote to it, so that one write ignores another",
                format::list(&who, "and"),
                if who.len() == 2 { "both" } else { "all" },
                format::value(&value),
                format::value(key),
            )
        };
        cases.add(Anomaly::LostUpdate, field, explain);
    }
}

/// Returns the cycle of two transactions that read the same value of a key, and so each miss the other's write.
fn cycle_of_lost_update(transactions: &Transactions<'_>, txns: [u32; 2], key: &Value, read: &Value) -> Cycle {
    let (key, read) = (format::value(key), format::value(read));
    let step = |from: usize| {
        let [reader, writer] = [from, 1 - from].map(name_in_cycle);
        (rel::RW, format!("{reader} read {read} from key {key}, which lacks the write of {writer}"))
    };

    cycle_evidence(transactions, &txns, &[0, 1].map(step))
}

/// Adds replies that do not match their requests: they have another number of operations, other keys, or other writes.
///
/// Elle does not compare them (quirk Q-17).
pub(super) fn mismatches(transactions: &Transactions<'_>, cases: &mut AnomalyCases) {
    for (entry, of) in transactions.of_kind(Kind::Ok) {
        let (asked, done) = (transactions.mops(of.other), transactions.mops(entry));
        let fits = |(asked, done): (&Mop, &Mop)| match (*asked, *done) {
            (Mop::Read { key, .. }, Mop::Read { key: other, .. }) => key == other,
            (asked, done) => asked == done,
        };
        let Some(wrong) =
            (0..asked.len().max(done.len())).find(|at| !asked.get(*at).zip(done.get(*at)).is_some_and(fits))
        else {
            continue;
        };
        let at = |mops: &[Mop]| mops.get(wrong).map(|mop| transactions.mop(*mop));
        let field = || {
            Value::object([
                ("op", transactions.index(entry)),
                ("asked", at(asked).into()),
                ("answered", at(done).into()),
            ])
        };
        let explain = |evidence: &mut Evidence| {
            let text =
                |mop: Option<Value>| mop.map_or_else(|| "nothing".to_owned(), |mop| format::value(&mop));
            format!(
                "{} requested {} as operation {} of its transaction, and the reply has {}",
                describe(evidence, transactions, entry),
                text(at(asked)),
                wrong + 1,
                text(at(done)),
            )
        };
        cases.add(Anomaly::ResponseMismatch, field, explain);
    }
}
