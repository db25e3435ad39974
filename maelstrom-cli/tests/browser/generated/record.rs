//! The journal and the states of a run, in the terms in which its report speaks of them. Times are in µs by the history's clock.

use std::{collections::BTreeMap, ops::RangeInclusive, time::Duration};

use maelstrom_workbench::{
    Run,
    history::Process,
    journal::{Cause, Event, EventKind},
};
use serde_json::Value;

use super::failures::status_at;

/// The times that a text may stand for.
pub(super) type Times = RangeInclusive<i64>;

pub(super) struct Record<'r> {
    pub(super) run: &'r Run,
    pub(super) messages: BTreeMap<u64, Message>,
    /// In the order of the run's states.
    pub(super) steps: Vec<Step>,
}

#[derive(Debug)]
pub(super) struct Message {
    pub(super) src: String,
    pub(super) dest: String,
    pub(super) kind: String,
    /// Without its type and its ids.
    pub(super) fields: serde_json::Map<String, Value>,
    msg_id: Option<Value>,
    pub(super) in_reply_to: Option<Value>,
    pub(super) sent: i64,
    pub(super) cause: Option<Cause>,
    /// What became of it and of its copies.
    pub(super) ends: Vec<(EventKind, i64)>,
}

#[derive(Debug)]
pub(super) struct Step {
    pub(super) time: i64,
    pub(super) node: String,
    pub(super) cause: Cause,
    /// The position of its node's step before.
    pub(super) previous: Option<usize>,
    pub(super) fields: Vec<(String, u64)>,
}

impl<'r> Record<'r> {
    pub(super) fn of(run: &'r Run) -> Self {
        let mut record = Self { run, messages: BTreeMap::new(), steps: Vec::new() };

        for event in &run.journal {
            let time = record.time(event.time);
            let message = record.messages.entry(event.id).or_insert_with(|| Message::of(event, time));
            message.ends.extend((event.kind != EventKind::Send).then_some((event.kind, time)));
        }

        let mut last = BTreeMap::new();
        for (position, state) in run.states.iter().enumerate() {
            let fields = state.text.split_once(" { ").unwrap().1.trim_end_matches(" }").split(", ");
            let fields = fields.map(|field| field.split_once(": ").unwrap());

            record.steps.push(Step {
                time: record.time(state.time),
                node: run.schedule.nodes[state.node].clone(),
                cause: state.cause,
                previous: last.insert(state.node, position),
                fields: fields.map(|(name, value)| (name.to_owned(), value.parse().unwrap())).collect(),
            });
        }
        record
    }

    pub(super) fn time(&self, since_beginning: Duration) -> i64 {
        let [time, start] =
            [since_beginning, self.run.history_start].map(|it| i64::try_from(it.as_nanos()).unwrap());
        (time - start).div_euclid(1_000)
    }

    pub(super) fn message_of(&self, step: &Step) -> Option<&Message> {
        let Cause::Message(id) = step.cause else { return None };
        Some(&self.messages[&id])
    }

    pub(super) fn steps_of<'s>(&'s self, node: &'s str) -> impl DoubleEndedIterator<Item = &'s Step> {
        self.steps.iter().filter(move |step| step.node == node)
    }

    pub(super) fn reply_to(&self, request: u64) -> Option<&Message> {
        let request = &self.messages[&request];
        let mut later = self.messages.values().filter(|it| it.sent >= request.sent);

        later.find(|it| it.src == request.dest && it.dest == request.src && it.in_reply_to == request.msg_id)
    }

    /// Whether a node has started anew. Only a trace does that without a message, and without counting a tick.
    pub(super) fn is_start(&self, step: &Step) -> bool {
        match self.message_of(step) {
            Some(message) => message.is_of_set_up() && message.sent > 0,
            None => {
                step.time > 0
                    && step.field("ticks") == 0
                    && self.has_fault(&(step.time..=step.time), &["kill", "grade", "disk", "join"])
            }
        }
    }

    pub(super) fn has_new_status(&self, step: &Step) -> bool {
        step.previous.is_some_and(|at| self.steps[at].status() != step.status())
    }

    /// Returns the fields that differ between the states before one step and after another, as `count: 1 → 2`.
    pub(super) fn changes(&self, first: &Step, last: &Step) -> Vec<String> {
        let before = first.previous.iter().flat_map(|at| &self.steps[*at].fields);
        let changed = before.zip(&last.fields).filter(|(before, after)| before != after);

        changed.map(|((name, before), (_, after))| format!("{name}: {before} → {after}")).collect()
    }

    /// Whether the history has a step of the nemesis then, whose name has one of these words.
    pub(super) fn has_fault(&self, times: &Times, words: &[&str]) -> bool {
        self.run.history.operations().iter().any(|entry| {
            let is_then = times.contains(&i64::try_from(entry.time / 1_000).unwrap());
            entry.process == Process::Nemesis && is_then && words.iter().any(|word| entry.f.contains(word))
        })
    }

    /// Asserts that the history has the beginning or the end of a fault that this text describes. Returns the word by which
    /// it was recognised.
    pub(super) fn assert_fault(&self, times: &Times, text: &str) -> &'static str {
        const NAMES: [(&str, &[&str]); 20] = [
            ("partition", &["partition", "one-way"]),
            ("received nothing", &["partition", "one-way"]),
            ("held", &["hold"]),
            ("killed", &["kill"]),
            ("restarted", &["start"]),
            ("paused", &["pause"]),
            ("resumed", &["resume"]),
            ("clock", &["clock"]),
            ("passed", &["jump"]),
            ("dropped", &["loss"]),
            ("duplicated", &["duplicat"]),
            ("a copy", &["copy"]),
            ("reordered", &["reorder"]),
            ("delayed", &["slow"]),
            ("upgraded", &["upgrade"]),
            ("downgraded", &["downgrade"]),
            ("disk", &["disk"]),
            ("join", &["join"]),
            ("left", &["leave"]),
            ("leaves", &["leave"]),
        ];

        let (word, names) =
            NAMES.iter().find(|(word, _)| text.contains(word)).unwrap_or_else(|| panic!("unknown: {text}"));
        assert!(self.has_fault(times, names), "{text} at {times:?}");
        word
    }
}

impl Message {
    fn of(event: &Event, sent: i64) -> Self {
        let line: Value = serde_json::from_str(&event.line).unwrap();
        let text = |value: &Value| value.as_str().unwrap().to_owned();

        let mut fields = line["body"].as_object().unwrap().clone();
        let kind = text(&fields.remove("type").unwrap());
        let [msg_id, in_reply_to] = ["msg_id", "in_reply_to"].map(|name| fields.remove(name));

        Self {
            src: text(&line["src"]),
            dest: text(&line["dest"]),
            kind,
            fields,
            msg_id,
            in_reply_to,
            sent,
            cause: event.cause,
            ends: Vec::new(),
        }
    }

    pub(super) fn has_end(&self, kind: EventKind, times: &Times) -> bool {
        self.ends.iter().any(|(end, time)| *end == kind && times.contains(time))
    }

    pub(super) fn arrival(&self) -> Option<i64> {
        self.ends.iter().find(|(end, _)| *end == EventKind::Receive).map(|(_, time)| *time)
    }

    pub(super) fn is_of_set_up(&self) -> bool {
        self.kind.starts_with("init")
    }
}

impl Step {
    pub(super) fn field(&self, name: &str) -> u64 {
        self.fields.iter().find(|(own, _)| own == name).unwrap().1
    }

    pub(super) fn status(&self) -> String {
        status_at(self.field("count"))
    }
}

/// Reads a time that was rounded: `1.28 ms`, `10.091 s`.
pub(super) fn rounded(text: &str) -> Times {
    let (time, unit) = with_last_unit(text);
    time - unit / 2..=time + unit / 2
}

/// Reads a length of time. Milliseconds are rounded down.
pub(super) fn length(text: &str) -> Times {
    let (time, unit) = with_last_unit(text);
    if text.ends_with(" ms") { time - 1..=time + unit } else { rounded(text) }
}

/// Returns a time, and what its last digit stands for.
fn with_last_unit(text: &str) -> (i64, i64) {
    let (number, name) = text.trim().split_once(' ').unwrap_or_else(|| panic!("no time: {text}"));
    let decimals = number.split_once('.').map_or(0, |(_, decimals)| decimals.len());

    let unit = if name == "s" { 1_000_000 } else { 1_000 } / 10_i64.pow(decimals.try_into().unwrap());
    (number.replace('.', "").parse::<i64>().unwrap() * unit, unit)
}
