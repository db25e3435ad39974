//! Compares the checker of `txn-rw-register` with a search through all orders of small histories, and with recorded
//! histories whose correct verdict is known.
//!
//! `.ci/soak` compares more of them.

use maelstrom_check::{
    Value, check,
    checker::{CheckResult, ConsistencyModels, Options, Verdict},
    history::{History, Kind, Operation, Process},
};
use test_support::random::Stream;

const KEYS: usize = 3;

/// The value of each key; 0 is null.
type State = [u64; KEYS];

/// An operation of a transaction. A read has its result.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Mop {
    Write { key: usize, value: u64 },
    Read { key: usize, found: u64 },
}

/// A transaction, with the times at which it began and ended. One that never ended is of kind `invoke`.
#[derive(Clone, Debug)]
struct Txn {
    process: u64,
    began: usize,
    ended: usize,
    kind: Kind,
    mops: Vec<Mop>,
}

impl Txn {
    fn is_over_before(&self, other: &Self) -> bool {
        self.kind == Kind::Ok && self.ended < other.began
    }

    /// Returns the state after it, if that explains its reads. The reads of an indeterminate transaction are unknown.
    fn apply(&self, mut state: State) -> Option<State> {
        for mop in &self.mops {
            match *mop {
                Mop::Write { key, value } => state[key] = value,
                Mop::Read { key, found } if self.kind == Kind::Ok && state[key] != found => return None,
                Mop::Read { .. } => {}
            }
        }
        Some(state)
    }

    fn writes(&self, key: usize) -> bool {
        self.mops.iter().any(|mop| matches!(mop, Mop::Write { key: other, .. } if *other == key))
    }
}

/// Whether the transactions are serializable. Indeterminate ones can be omitted.
fn is_serializable(left: &[&Txn], state: State, in_real_time: bool) -> bool {
    left.iter().all(|txn| txn.kind != Kind::Ok)
        || left.iter().enumerate().any(|(at, txn)| {
            if in_real_time && left.iter().any(|other| other.is_over_before(txn)) {
                return false;
            }
            let mut rest = left.to_vec();
            rest.remove(at);
            txn.apply(state).is_some_and(|state| is_serializable(&rest, state, in_real_time))
        })
}

/// A transaction that works on a snapshot, and the keys that others have written since.
#[derive(Clone)]
struct Running<'a> {
    txn: &'a Txn,
    after: State,
    overwritten: [bool; KEYS],
}

/// Whether the transactions satisfy snapshot isolation.
fn has_snapshots(left: &[&Txn], running: &[Running<'_>], state: State, in_real_time: bool) -> bool {
    if left.iter().copied().chain(running.iter().map(|running| running.txn)).all(|txn| txn.kind != Kind::Ok) {
        return true;
    }
    let starts = left.iter().enumerate().any(|(at, txn)| {
        let mut unfinished = left.iter().copied().chain(running.iter().map(|running| running.txn));
        if in_real_time && unfinished.any(|other| other.is_over_before(txn)) {
            return false;
        }
        let Some(after) = txn.apply(state) else { return false };
        let (mut rest, mut running) = (left.to_vec(), running.to_vec());
        rest.remove(at);
        running.push(Running { txn, after, overwritten: [false; KEYS] });
        has_snapshots(&rest, &running, state, in_real_time)
    });
    starts
        || running.iter().enumerate().any(|(at, committed)| {
            let written = [0, 1, 2].map(|key| committed.txn.writes(key));
            if (0..KEYS).any(|key| written[key] && committed.overwritten[key]) {
                return false;
            }
            let mut state = state;
            let mut running = running.to_vec();
            running.remove(at);
            for key in (0..KEYS).filter(|key| written[*key]) {
                state[key] = committed.after[key];
                for other in &mut running {
                    other.overwritten[key] = true;
                }
            }
            has_snapshots(left, &running, state, in_real_time)
        })
}

/// Draws transactions of concurrent clients on a store that is sometimes wrong.
fn draw(random: &mut Stream) -> Vec<Txn> {
    let count = 3 + random.index(4);
    let mut txns: Vec<Txn> = Vec::new();
    let mut running: Vec<usize> = Vec::new();
    let (mut free, mut next_process): (Vec<u64>, u64) = (vec![0, 1, 2], 3);
    let mut time = 0;
    while txns.len() < count || !running.is_empty() {
        time += 1;
        if txns.len() < count && !free.is_empty() && (running.is_empty() || random.coin()) {
            running.push(txns.len());
            let process = free.remove(random.index(free.len()));
            txns.push(Txn { process, began: time, ended: usize::MAX, kind: Kind::Invoke, mops: Vec::new() });
            continue;
        }
        let txn = &mut txns[running.remove(random.index(running.len()))];
        txn.kind = [
            Kind::Ok,
            Kind::Ok,
            Kind::Ok,
            Kind::Ok,
            Kind::Ok,
            Kind::Ok,
            Kind::Info,
            Kind::Invoke,
            Kind::Fail,
        ][random.index(9)];
        txn.ended = if txn.kind == Kind::Invoke { usize::MAX } else { time };
        free.push(if matches!(txn.kind, Kind::Ok | Kind::Fail) { txn.process } else { next_process });
        next_process += 1;
    }
    fill(&mut txns, random);
    txns
}

/// The mistake of a store, if it has one.
#[derive(Clone, Copy, PartialEq)]
enum Fault {
    None,
    /// Applies transactions at wrong times.
    IgnoresTime,
    /// Reads from snapshots, and overwrites concurrent writes.
    ReadsSnapshots,
    /// Some reads return a random value.
    Forgets,
}

/// Draws the operations, with the results of their reads in a serial store.
fn fill(txns: &mut [Txn], random: &mut Stream) {
    let fault = [Fault::None, Fault::IgnoresTime, Fault::ReadsSnapshots, Fault::Forgets][random.index(4)];
    let keys = 1 + random.index(KEYS);
    let mut last = [0; KEYS];
    let mut order: Vec<(usize, usize)> = Vec::new();
    for (at, txn) in txns.iter_mut().enumerate() {
        for _ in 0..=random.index(3) {
            let key = random.index(keys);
            txn.mops.push(if random.coin() {
                last[key] += 1;
                Mop::Write { key, value: last[key] }
            } else {
                Mop::Read { key, found: 0 }
            });
        }
        let is_elsewhere = fault == Fault::IgnoresTime && random.coin();
        let end = txn.ended.min(txn.began + 5);
        order.push((
            if is_elsewhere { random.index(15) } else { txn.began + random.index(end - txn.began) },
            at,
        ));
    }
    order.sort_unstable();
    let mut states = vec![[0; KEYS]];
    for (_, at) in order {
        let back = if fault == Fault::ReadsSnapshots { random.index(states.len().min(3)) } else { 0 };
        let (mut seen, mut state) = (states[states.len() - 1 - back], states[states.len() - 1]);
        for mop in &mut txns[at].mops {
            match mop {
                Mop::Write { key, value } => (seen[*key], state[*key]) = (*value, *value),
                Mop::Read { key, found } => {
                    let is_forgotten = fault == Fault::Forgets && random.below(5) == 0;
                    *found = if is_forgotten { random.below(last[*key] + 1) } else { seen[*key] };
                }
            }
        }
        if txns[at].kind != Kind::Fail {
            states.push(state);
        }
    }
}

fn history(txns: &[Txn]) -> History {
    let mut entries: Vec<(usize, Kind, &Txn)> = Vec::new();
    for txn in txns {
        entries.push((txn.began, Kind::Invoke, txn));
        if txn.kind != Kind::Invoke {
            entries.push((txn.ended, txn.kind, txn));
        }
    }
    entries.sort_by_key(|(time, ..)| *time);
    let entries = entries.into_iter().map(|(_, kind, txn)| {
        let mop = |mop: &Mop| match *mop {
            Mop::Write { key, value } => Value::List(vec!["w".into(), key.into(), value.into()]),
            Mop::Read { key, found } => {
                let found = (kind == Kind::Ok && found > 0).then_some(found);
                Value::List(vec!["r".into(), key.into(), found.into()])
            }
        };
        (txn.process, kind, txn.mops.iter().map(mop).collect())
    });
    history_of(entries)
}

fn history_of(entries: impl Iterator<Item = (u64, Kind, Value)>) -> History {
    let mut history = History::new();
    for (index, (process, kind, value)) in entries.enumerate() {
        let time = index as u64 * 1_000_000;
        history.push(Operation::new(index, time, Process::Client(process), kind, "txn", value)).unwrap();
    }
    history
}

fn judge(history: &History, models: &str) -> CheckResult {
    let models: ConsistencyModels = models.parse().unwrap();
    check("txn-rw-register", history, &Options::default().consistency_models(models)).unwrap()
}

#[test]
fn a_history_is_valid_if_and_only_if_an_order_explains_it() {
    let count = test_support::histories::count_or(1_000);
    let mut random = Stream::new(0, "registers");
    let mut invalid = [0; 4];
    for _ in 0..count {
        let txns = draw(&mut random);
        let history = history(&txns);
        let done: Vec<&Txn> = txns.iter().filter(|txn| txn.kind != Kind::Fail).collect();
        let truth = [
            ("strict-serializable", is_serializable(&done, [0; KEYS], true)),
            ("serializable", is_serializable(&done, [0; KEYS], false)),
            ("strong-snapshot-isolation", has_snapshots(&done, &[], [0; KEYS], true)),
            ("snapshot-isolation", has_snapshots(&done, &[], [0; KEYS], false)),
        ];
        for ((models, is_valid), invalid) in truth.into_iter().zip(&mut invalid) {
            let check_result = judge(&history, models);
            let expected = if is_valid { Verdict::Valid } else { Verdict::Invalid };
            assert_eq!(
                check_result.verdict(),
                expected,
                "{models}: {:?}\n{txns:#?}",
                check_result.explanation()
            );
            *invalid += u32::from(!is_valid);
        }
    }
    assert!(invalid.iter().all(|invalid| *invalid > count / 25), "{invalid:?}");
}

#[test]
fn verdicts_on_recorded_histories_are_correct() {
    let text = include_str!("../golden/txn-rw-register-truth.jsonl");
    let mut counts = [0; 2];
    for (number, line) in (1..).zip(text.lines()) {
        let (is_valid, entries): (bool, Vec<(u64, String, serde_json::Value)>) =
            serde_json::from_str(line).unwrap();
        let entries = entries
            .into_iter()
            .map(|(process, kind, value)| (process, Kind::from_name(&kind).unwrap(), value.into()));
        let check_result = judge(&history_of(entries), "strict-serializable");
        let expected = if is_valid { Verdict::Valid } else { Verdict::Invalid };
        assert_eq!(check_result.verdict(), expected, "line {number}: {:?}", check_result.explanation());
        counts[usize::from(is_valid)] += 1;
    }
    assert_eq!(counts, [250, 250]);
}
