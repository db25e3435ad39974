//! Renders a call sequence as lines of text: each step, with its replies and its writes.
//!
//! They leave out what a harmless edit changes: the order of fields and of writes, the texts of errors, the names of events, the
//! values of random draws, and the time at which a timer was set.

use std::{collections::BTreeMap, ops::Range};

use maelstrom::ErrorCode;

use super::{
    notation::{write_duration, write_value},
    random_values::{Names, ValueCounts, is_field_name},
};
use crate::{
    Value,
    base::random::hash,
    fuzzing::{
        Stop, Subject,
        driver::{Effects, Reply},
        sequence::{Step, replay},
        writes::Write,
    },
    harness::derived::forms::mix,
};

/// The lines of one step and its effects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Block {
    pub(super) step: String,
    /// The reply that has come within the step.
    pub(super) reply: Option<String>,
    pub(super) details: Vec<String>,
    /// Whether the file leaves the details out, since an earlier sequence begins in the same way.
    pub(super) is_abridged: bool,
}

/// Ends the line of an abridged block.
pub(super) const ELLIPSIS: &str = " …";

/// The blocks of a sequence, with the number of seeds that give them.
pub(super) struct Renderings(BTreeMap<Vec<Block>, usize>);

/// A reply or a write, with its actual values, before random ones are replaced by placeholders.
struct Item {
    kind: Kind,
    /// A hash of the step and of the call or the stored field, which identifies the item across replays.
    place: u64,
    key: Value,
    value: Value,
}

enum Kind {
    Reply { call: u64 },
    Error { call: u64, name: String },
    Write { field: String, has_key: bool, change: Change },
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Removed,
    /// The value at this path is new.
    Set(String),
    Due,
}

impl Block {
    pub(super) fn new(step: &Step) -> Self {
        let step = match step {
            Step::Start => "restart".to_owned(),
            Step::Wait(length) => format!("wait {}", write_duration(*length)),
            Step::Call(call) => match write_value(&call.fields).as_str() {
                "{}" => format!("{} {}", call.number, call.kind),
                fields => format!("{} {} {fields}", call.number, call.kind),
            },
        };
        Self { step, reply: None, details: Vec::new(), is_abridged: false }
    }

    pub(super) fn abridged(&self) -> Self {
        Self { details: Vec::new(), is_abridged: true, ..self.clone() }
    }

    pub(super) fn has_details(&self) -> bool {
        self.is_abridged || !self.details.is_empty()
    }

    /// Whether the node's `actual` block equals this recorded one, ignoring the details that an abridged block leaves out.
    pub(super) fn matches(&self, actual: &Self) -> bool {
        if self.is_abridged { *self == actual.abridged() } else { self == actual }
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        let mut first =
            self.reply.as_ref().map_or_else(|| self.step.clone(), |it| format!("{} → {it}", self.step));
        if self.is_abridged {
            first.push_str(ELLIPSIS);
        }
        [first].into_iter().chain(self.details.iter().map(|detail| format!("    {detail}")))
    }
}

impl Renderings {
    pub(super) fn of(subject: &Subject<'_>, steps: &[Step], seeds: Range<u64>) -> Self {
        let replays: Vec<Vec<Effects>> = seeds.map(|seed| replay(subject, seed, steps)).collect();
        let of_replay = |all: &Vec<Effects>| (0..).zip(all).map(|(index, it)| items_of(index, it)).collect();
        let items: Vec<Vec<Vec<Item>>> = replays.iter().map(of_replay).collect();

        let mut value_counts = ValueCounts::default();
        for of_steps in &items {
            let all = of_steps.iter().flatten();
            value_counts
                .add(all.flat_map(|item| [(item.place_of_key(), &item.key), (item.place, &item.value)]));
        }

        let mut counts = BTreeMap::new();
        for (replay, items) in replays.iter().zip(items) {
            let mut names = Names::new(&value_counts);
            let steps = steps.iter().zip(replay).zip(items);
            let mut blocks: Vec<Block> =
                steps.map(|((step, effects), items)| block(step, effects, items, &mut names)).collect();

            // The first start only writes the first values, unless it fails.
            if replay[0].stop.is_none() {
                blocks.remove(0);
            }
            *counts.entry(blocks).or_default() += 1;
        }
        Self(counts)
    }

    /// Returns the unabridged blocks of a replay that matches the `recorded` blocks, if there is one.
    pub(super) fn matching(&self, recorded: &[Block]) -> Option<&[Block]> {
        self.all().find(|actual| {
            actual.len() == recorded.len() && recorded.iter().zip(*actual).all(|(old, new)| old.matches(new))
        })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &[Block]> {
        self.0.keys().map(Vec::as_slice)
    }

    pub(super) fn into_commonest(self) -> Option<Vec<Block>> {
        self.0.into_iter().max_by_key(|(_, count)| *count).map(|(blocks, _)| blocks)
    }

    /// Returns the blocks, if each seed gives the same.
    pub(super) fn into_only(self) -> Option<Vec<Block>> {
        if self.0.len() == 1 { self.into_commonest() } else { None }
    }
}

impl Item {
    fn place_of_key(&self) -> u64 {
        mix([self.place, 0])
    }
}

fn items_of(step: u64, effects: &Effects) -> Vec<Item> {
    let replies = effects.replies.iter().map(|reply| item_of_reply(step, reply));
    replies.chain(effects.writes.iter().flat_map(|write| items_of_write(step, write))).collect()
}

fn item_of_reply(step: u64, Reply { call, result }: &Reply) -> Item {
    let call = call.number;

    let (kind, value) = match result {
        Ok(fields) => (Kind::Reply { call }, fields.clone()),
        Err(error) => {
            let name = match ErrorCode::from(error.get("code").and_then(Value::as_i64).unwrap_or_default()) {
                ErrorCode::Other(number) => number.to_string(),
                code => code.name().to_owned(),
            };

            let mut fields = if let Value::Object(fields) = error { fields.clone() } else { BTreeMap::new() };
            fields.retain(|name, _| name != "code" && name != "text");
            (Kind::Error { call, name }, if fields.is_empty() { Value::Null } else { Value::Object(fields) })
        }
    };
    Item { kind, place: mix([step, call]), key: Value::Null, value }
}

fn items_of_write(step: u64, write: &Write) -> Vec<Item> {
    let mut changes = Vec::new();
    match (&write.old, &write.new, write.due_in) {
        (_, _, Some(time)) => changes.push((Change::Due, write_duration(time).into())),
        (_, None, _) => changes.push((Change::Removed, Value::Null)),
        (old, Some(new), _) => add_changes(String::new(), old.as_ref(), new, &mut changes),
    }

    let item = |(change, value)| {
        let path = if let Change::Set(path) = &change { hash(path.as_bytes()) } else { 0 };
        let kind = Kind::Write { field: write.field.clone(), has_key: write.key.is_some(), change };
        let place = mix([step, hash(write.field.as_bytes()), path]);

        Item { kind, place, key: write.key.clone().unwrap_or_default(), value }
    };
    changes.into_iter().map(item).collect()
}

/// Adds the changes from `old` to `new`. For a struct that existed before, adds only the fields that have changed.
fn add_changes(path: String, old: Option<&Value>, new: &Value, changes: &mut Vec<(Change, Value)>) {
    match (old, new) {
        (Some(Value::Object(old)), Value::Object(new))
            if old.keys().eq(new.keys()) && new.keys().all(|key| is_field_name(key)) =>
        {
            for ((name, old), new) in old.iter().zip(new.values()).filter(|((_, old), new)| old != new) {
                add_changes(format!("{path}.{name}"), Some(old), new, changes);
            }
        }
        _ => changes.push((Change::Set(path), new.clone())),
    }
}

fn block(step: &Step, effects: &Effects, items: Vec<Item>, names: &mut Names<'_>) -> Block {
    let mut block = Block::new(step);
    let mut writes = Vec::new();

    for Item { kind, place, key, value } in items {
        let (call, error) = match kind {
            Kind::Reply { call } => (call, None),
            Kind::Error { call, name } => (call, Some(format!("error {name}"))),
            Kind::Write { field, has_key, change } => {
                let (of_key, of_value) = (names.preview(mix([place, 0]), &key), names.preview(place, &value));
                writes.push(((field, has_key, of_key, change, of_value), place, key, value));
                continue;
            }
        };

        // A reply without `reply(…)` may have its value in `$value`.
        let value = names.replace(place, &value, &call.to_string(), true);
        let fields = (!value.is_null()).then(|| write_value(value.get("$value").unwrap_or(&value)));
        let text = match (error, fields) {
            (Some(error), Some(fields)) => format!("{error} {fields}"),
            (error, fields) => error.or(fields).unwrap_or_else(|| "ok".to_owned()),
        };
        match step {
            Step::Call(own) if own.number == call => block.reply = Some(text),
            _ => block.details.push(format!("{call} → {text}")),
        }
    }

    writes.sort_by(|one, other| one.0.cmp(&other.0));
    for ((field, has_key, _, change, _), place, key, value) in writes {
        let origin = format!("random in {field}");
        let key = write_value(&names.replace(mix([place, 0]), &key, &origin, false));
        let target = if has_key { format!("{field}[{key}]") } else { field };

        block.details.push(match change {
            Change::Removed => format!("{target} removed"),
            Change::Set(path) => {
                format!("{target}{path} = {}", write_value(&names.replace(place, &value, &origin, false)))
            }
            Change::Due if names.preview(place, &value) != value => format!("{target} due in <random>"),
            Change::Due => format!("{target} due in {}", value.as_str().unwrap_or_default()),
        });
    }

    block.details.extend(effects.stop.as_ref().map(|stop| match stop {
        Stop::Failure { text, .. } => text.replace('\n', " "),
        Stop::Message(receiver) => format!("a message to {receiver}, which a golden file can't contain"),
        Stop::Assumption(name) => format!("the assumption \"{name}\" does not hold"),
    }));
    block
}
