//! Random histories of one register.

use maelstrom_check::{
    Value,
    history::{History, Kind, Operation, Process},
};

use crate::random::Stream;

/// An operation: its positions, what it does, and its outcome.
#[derive(Clone, Debug)]
pub struct Op {
    pub invoked: usize,
    pub completed: usize,
    pub f: &'static str,
    /// What is read, written, or expected.
    pub a: Value,
    /// What a cas writes.
    pub b: Value,
    pub kind: Kind,
}

/// Draws one of few values, so that operations conflict.
pub fn draw(random: &mut Stream) -> Value {
    match random.below(4) {
        0 => Value::Null,
        value => value.into(),
    }
}

/// Draws up to `most` operations on one key, either of a correct register or with random values.
pub fn ops(random: &mut Stream, most: u64) -> Vec<Op> {
    let mut waiting: Vec<(Op, bool)> = Vec::new();
    let mut done = Vec::new();
    let (mut register, mut position) = (Value::Null, 0);
    let (is_right, count) = (random.coin(), 1 + random.below(most));
    let mut begun = 0;
    while begun < count || !waiting.is_empty() {
        position += 1;
        if begun < count && (waiting.is_empty() || random.coin()) {
            begun += 1;
            let f = ["read", "write", "cas"][usize::try_from(random.below(3)).unwrap()];
            let (a, b) = (draw(random), draw(random));
            let op = Op { invoked: position, completed: usize::MAX, f, a, b, kind: Kind::Info };
            waiting.push((op, false));
            continue;
        }
        let at = usize::try_from(random.below(waiting.len() as u64)).unwrap();
        let (op, is_placed) = &mut waiting[at];
        if is_right && !*is_placed {
            *is_placed = true;
            op.kind = Kind::Ok;
            match op.f {
                "read" => op.a = register.clone(),
                "write" => register = op.a.clone(),
                _ if op.a == register => register = op.b.clone(),
                _ => op.kind = Kind::Fail,
            }
            if random.coin() {
                continue;
            }
        }
        let (mut op, _) = waiting.remove(at);
        if op.kind != Kind::Fail {
            op.kind = match random.below(6) {
                0 => Kind::Info,
                1 if !is_right => Kind::Fail,
                _ => Kind::Ok,
            };
        }
        op.completed = position;
        done.push(op);
    }
    done
}

/// Makes a history of operations, each with its own process.
pub fn history(
    ops: &[Op],
    process: impl Fn(u64) -> u64,
    value: impl Fn(&Value) -> Value,
    time: u64,
) -> History {
    let mut entries: Vec<(usize, u64, Kind, &Op)> = Vec::new();
    for (number, op) in (0..).zip(ops) {
        entries.push((op.invoked, number, Kind::Invoke, op));
        entries.push((op.completed, number, op.kind, op));
    }
    entries.sort_by_key(|entry| entry.0);
    let mut history = History::new();
    for (position, number, kind, op) in entries {
        let content = match op.f {
            "read" if kind == Kind::Ok => value(&op.a),
            "read" => Value::Null,
            "write" => value(&op.a),
            _ => Value::List(vec![value(&op.a), value(&op.b)]),
        };
        let content = Value::List(vec![0.into(), content]);
        let (index, time) = (history.len(), time * position as u64);
        let process = Process::Client(process(number));
        history.push(Operation::new(index, time, process, kind, op.f, content)).unwrap();
    }
    history
}

/// Returns a history of up to `most` operations on one key.
pub fn random_history(random: &mut Stream, most: u64) -> History {
    plain(&ops(random, most))
}

pub fn plain(ops: &[Op]) -> History {
    history(ops, |process| process, Clone::clone, 10)
}
