//! Anomalies that are not cycles, of lists and of registers.

use std::collections::HashMap;

use super::{
    Anomaly, AnomalyCases, Mop, NONE, Seen, Transactions,
    cycles::explain::{cycle_evidence, name_in_cycle},
    describe,
    excerpt::END,
    internal::contradiction,
    rel,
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
    /// `focus` is the place of the element that is wrong.
    pub(super) fn add_read(
        &mut self,
        anomaly: Anomaly,
        transactions: &Transactions<'_>,
        (entry, mop, focus): (u32, Mop, usize),
        fields: &[(&'static str, Value)],
        why: impl FnOnce(&mut Evidence) -> String,
    ) {
        let field = || {
            let op = [("op", transactions.index(entry)), ("mop", transactions.mop(mop))];
            Value::object(op.into_iter().chain(fields.iter().cloned()))
        };
        let explain = |evidence: &mut Evidence| {
            let who = describe(evidence, transactions, entry);
            let seen = if let Mop::Read { seen, .. } = mop { seen } else { Seen::Null };
            let (value, key) =
                (transactions.show_read(seen, focus), format::value(transactions.key(mop.key())));
            format!("{who} read {value} from key {key}, {}", why(evidence))
        };
        self.add(anomaly, field, explain);
    }
}

/// Finds the anomalies that lists and registers have in common. `is_allowed` selects the elements whose dirty reads are not
/// anomalies.
pub(super) fn common_anomalies(
    transactions: &Transactions<'_>,
    writers: &Writers,
    is_allowed: impl Fn(u32) -> bool,
    cases: &mut AnomalyCases,
) {
    for (entry, _) in transactions.of_kind(Kind::Ok) {
        let mops = transactions.mops(entry);
        let is_repeated = |(at, mop): (usize, &Mop)| mops[..at].iter().any(|other| other.key() == mop.key());
        // A transaction can contradict itself only if it accesses a key twice.
        if !mops.iter().enumerate().any(is_repeated) {
            continue;
        }
        contradiction(transactions, entry, cases);
        // Elle does not detect future reads of registers.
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

/// Finds reads of elements whose transaction failed (G1a), or wrote to the key again later (G1b). Skips the elements that
/// `is_allowed` accepts.
fn dirty_reads(
    transactions: &Transactions<'_>,
    writers: &Writers,
    is_allowed: impl Fn(u32) -> bool,
    cases: &mut AnomalyCases,
) {
    for (entry, mop, seen) in transactions.reads(&[Kind::Ok]) {
        let elements = transactions.elements_of(seen);
        let mut add = |anomaly, place: usize, writer: u32, did: &str| {
            let value = transactions.value(elements[place]);
            let mut fields = vec![("writer", transactions.index(writer))];
            if transactions.shape.has_lists {
                fields.push(("element", value.clone()));
            }
            cases.add_read(anomaly, transactions, (entry, mop, place), &fields, |evidence| {
                let writer = describe(evidence, transactions, writer);
                format!("but the transaction that wrote {} {did}, that of {writer}", format::value(value))
            });
        };
        for (place, element) in elements.iter().copied().enumerate().filter(|(_, it)| !is_allowed(*it)) {
            let writer = writers.failed[element as usize];
            if writer != NONE {
                add(Anomaly::G1a, place, writer, "failed");
            }
        }
        if let Some(element) = elements.last().copied().filter(|element| !is_allowed(*element)) {
            let writer = writers.intermediate[element as usize];
            if writer != NONE && writer != entry {
                add(Anomaly::G1b, elements.len() - 1, writer, "wrote more to the key later");
            }
        }
    }
}

/// Adds reads of what no transaction wrote.
///
/// Elle fails on such an element in the longest list of a key, and treats such a value of a register as its initial value
/// (`Quirk::PhantomElements`).
fn phantoms(transactions: &Transactions<'_>, writers: &Writers, cases: &mut AnomalyCases) {
    let is_initial = |element: u32| !transactions.shape.has_lists && transactions.value(element).is_null();
    for (entry, mop, seen) in transactions.reads(&[Kind::Ok]) {
        let elements = transactions.elements_of(seen);
        let is_phantom = |element: &u32| !writers.written[*element as usize] && !is_initial(*element);
        let Some(place) = elements.iter().position(is_phantom) else { continue };
        let value = transactions.value(elements[place]);
        let fields = [("element", value.clone())];
        cases.add_read(Anomaly::PhantomRead, transactions, (entry, mop, place), &fields, |_| {
            format!("but no transaction wrote {}", format::value(value))
        });
    }
}

/// Reports the first read in a transaction that returns a value which the same transaction writes only later.
fn future_read(transactions: &Transactions<'_>, entry: u32, cases: &mut AnomalyCases) {
    let mops = transactions.mops(entry);
    for (at, mop) in mops.iter().enumerate() {
        let Mop::Write { element, .. } = *mop else { continue };
        let place_in = |earlier: &Mop| match earlier {
            Mop::Read { seen, .. } => transactions.elements_of(seen).iter().position(|it| *it == element),
            Mop::Write { .. } => None,
        };
        if mops[..at].contains(mop) {
            continue;
        }
        let Some((read, place)) = mops[..at].iter().find_map(|it| Some((*it, place_in(it)?))) else {
            continue;
        };
        let value = transactions.value(element);
        let fields = [("element", value.clone())];
        cases.add_read(Anomaly::FutureRead, transactions, (entry, read, place), &fields, |_| {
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
            // Two are a witness.
            let named = if transactions.history.is_of_file() { &txns[..2] } else { txns };
            let who: Vec<_> = named.iter().map(|txn| describe(evidence, transactions, *txn)).collect();
            let read = transactions.show_read(seen, END);
            evidence.headline = Some(format!("lost update on key {}", format::value(key)));
            evidence.cycle = Some(cycle_of_lost_update(transactions, [txns[0], txns[1]], key, &read));

            format!(
                "{} {} read {read} from key {} and then wrote to it, so that one write ignores another{}",
                format::list(&who, "and"),
                if who.len() == 2 { "both" } else { "all" },
                format::value(key),
                format::others(txns.len() - named.len(), "transaction", "did so too"),
            )
        };
        cases.add(Anomaly::LostUpdate, field, explain);
    }
}

/// Returns the cycle of two transactions that read the same value of a key, and so each miss the other's write.
fn cycle_of_lost_update(transactions: &Transactions<'_>, txns: [u32; 2], key: &Value, read: &str) -> Cycle {
    let key = format::value(key);
    let step = |from: usize| {
        let [reader, writer] = [from, 1 - from].map(name_in_cycle);
        (rel::RW, format!("{reader} read {read} from key {key}, which lacks the write of {writer}"))
    };

    cycle_evidence(transactions, &txns, &[0, 1].map(step))
}

/// Adds replies that do not match their requests: they have another number of operations, other keys, or other writes.
///
/// Elle does not compare them (`Quirk::UnmatchedReplies`).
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
