//! Measures how long polls lagged behind the ends of the logs.

use std::collections::{BTreeSet, HashMap};

use super::operations::{Action, Operations};
use crate::{
    Value,
    history::{Kind, Process},
};

/// The greatest known offset of a key over time: each new one with the time when it was first seen.
type Known = Vec<(i64, u64)>;

/// Returns the greatest lag of any key in any successful poll, in s: for how long there had been messages that its process
/// had not seen when the poll began.
pub(super) fn worst(operations: &Operations<'_>) -> Value {
    let known = known(operations);
    let entries = operations.history.operations();
    let mut views: HashMap<Process, View> = HashMap::new();
    let mut worst: Option<(u64, u64, Process, usize)> = None;
    for completion in operations.completions.iter().filter(|it| it.kind == Kind::Ok) {
        let view = views.entry(completion.process).or_default();
        match &completion.action {
            Action::Assign(assigned) => view.assign(assigned, &known),
            Action::Poll(polled) => {
                for &(key, ref pairs) in polled {
                    let offset = pairs.iter().filter_map(|pair| pair.offset).max().unwrap_or(-1);
                    view.polled(key, offset, &known[key]);
                }
                let Some(invoked) = operations.history.other_half(completion.position) else { continue };
                let time = entries[invoked].time;
                if let Some((expired, key)) = view.most_behind() {
                    let lag = time.saturating_sub(expired);
                    if worst.is_none_or(|(least, ..)| lag > least) {
                        worst = Some((lag, time, completion.process, key));
                    }
                }
            }
            Action::Send { .. } => {}
        }
    }
    let seconds = |ns: u64| -> Value {
        #[expect(clippy::cast_precision_loss, reason = "as in Maelstrom")]
        let ns = ns as f64;
        (ns / 1e9).into()
    };
    let Some((lag, time, process, key)) = worst else {
        return Value::object([("time", 0.0.into()), ("lag", 0.0.into())]);
    };
    let process = match process {
        Process::Client(number) => number.into(),
        Process::Nemesis => Value::Null,
    };
    let key = Value::from(&*operations.keys[key].name);
    Value::object([("time", seconds(time)), ("process", process), ("key", key), ("lag", seconds(lag))])
}

fn known(operations: &Operations<'_>) -> Vec<Known> {
    let mut known: Vec<Known> = vec![Vec::new(); operations.keys.len()];
    let entries = operations.history.operations();
    for completion in operations.completions.iter().filter(|it| it.kind != Kind::Fail) {
        let time = entries[completion.position].time;
        let mut note = |key: usize, offset: Option<i64>| {
            if let Some(offset) = offset
                && known[key].last().is_none_or(|(last, _)| *last < offset)
            {
                known[key].push((offset, time));
            }
        };
        match &completion.action {
            Action::Send { id, offset } => note(id.key, *offset),
            Action::Poll(polled) => {
                for &(key, ref pairs) in polled {
                    note(key, pairs.iter().filter_map(|pair| pair.offset).max());
                }
            }
            Action::Assign(_) => {}
        }
    }
    known
}

/// The offsets that a process has seen.
#[derive(Debug, Default)]
struct View {
    /// For each assigned key: the greatest offset seen, the time when a greater one became known, and a rank that breaks ties.
    keys: HashMap<usize, (i64, u64, usize)>,
    /// The keys as `(time, rank, key)`, with the values in `keys`, so that the key that lags most comes first.
    by_time: BTreeSet<(u64, usize, usize)>,
}

impl View {
    fn assign(&mut self, keys: &[usize], known: &[Known]) {
        let before = std::mem::take(self);
        for key in keys {
            let offset = before.keys.get(key).map_or(-1, |(offset, ..)| *offset);
            self.polled(*key, offset, &known[*key]);
        }
    }

    fn polled(&mut self, key: usize, offset: i64, known: &Known) {
        let before = self.keys.get(&key).copied();
        if before.is_some_and(|(seen, ..)| seen >= offset) {
            return;
        }
        if let Some((_, expired, rank)) = before {
            self.by_time.remove(&(expired, rank, key));
        }
        let rank = before.map_or(self.keys.len(), |(.., rank)| rank);
        let later = known.partition_point(|(known, _)| *known <= offset);
        let expired = known.get(later).map_or(u64::MAX, |(_, time)| *time);
        self.keys.insert(key, (offset, expired, rank));
        self.by_time.insert((expired, rank, key));
    }

    /// Returns the key that lags most, and since when.
    fn most_behind(&self) -> Option<(u64, usize)> {
        self.by_time.first().map(|(expired, _, key)| (*expired, *key))
    }
}
