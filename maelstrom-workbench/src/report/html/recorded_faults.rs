//! The faults that the nemesis of a file has recorded.
//!
//! Each test names them as it likes, so this goes by Jepsen's habits. An action that follows none is drawn for as long as it took.

use std::collections::BTreeMap;

use super::{FaultWindow, micros, text};
use crate::base::history::{History, Kind, Operation, Process};

/// The length in bytes to which the report truncates the name and the value of a nemesis action.
const MAX_TEXT: usize = 200;

/// The verbs that end faults, each with the verbs that begin those faults. In an action such as `stop-partition`, the subject
/// follows the verb.
const ENDINGS: [(&str, &[&str]); 7] = [
    ("stop", &["start", "partition", "isolate"]),
    ("start", &["kill", "crash", "stop"]),
    ("restart", &["kill", "crash", "stop"]),
    ("resume", &["pause"]),
    ("reset", &["bump", "strobe"]),
    ("heal", &["start", "partition", "isolate"]),
    ("recover", &["start", "partition", "isolate", "kill", "crash", "pause"]),
];

/// Returns the faults in the order in which they began.
pub(super) fn windows(history: &History) -> Vec<FaultWindow> {
    let mut faults: Vec<FaultWindow> = Vec::new();
    // The places of the faults that have not ended, by verb and subject.
    let mut open: BTreeMap<&str, BTreeMap<&str, Vec<usize>>> = BTreeMap::new();

    let actions = actions(history);
    let has_stop = actions.iter().any(|(action, _)| action.f == "stop");
    let has_kill = actions.iter().any(|(action, _)| action.f == "kill");

    for (invocation, completion) in actions {
        let (verb, subject) = invocation.f.split_once(['-', '_']).unwrap_or((&invocation.f, ""));
        let undone = ENDINGS.iter().find(|(ending, _)| *ending == verb).map(|(_, verbs)| *verbs);

        let mut ended = Vec::new();
        for (begun, by_subject) in
            open.iter_mut().filter(|(begun, _)| undone.is_some_and(|it| it.contains(begun)))
        {
            if subject.is_empty() || subject == *begun {
                ended.extend(std::mem::take(by_subject).into_values().flatten());
            } else {
                ended.extend(by_subject.remove(subject).unwrap_or_default());
            }
        }
        for place in &ended {
            faults[*place].end = Some(micros(completion.time));
        }

        // Tests also heal what is not broken.
        let is_fault = match (verb, subject) {
            ("start", "") => has_stop || !has_kill,
            ("start", subject) => !is_process(subject),
            ("stop", subject) => is_process(subject),
            _ => undone.is_none() || verb == "restart",
        };
        if !ended.is_empty() || !is_fault {
            continue;
        }

        let lasts = ENDINGS.iter().any(|(_, verbs)| verbs.contains(&verb));
        if lasts {
            open.entry(verb).or_default().entry(subject).or_default().push(faults.len());
        }
        faults.push(FaultWindow {
            what: describe(invocation, completion),
            node: None,
            start: micros(invocation.time),
            end: (!lasts).then_some(micros(completion.time)),
            stops: None,
        });
    }
    faults
}

/// Whether the subject of an action is something that should be running, such as a node, so that stopping it begins a fault.
fn is_process(subject: &str) -> bool {
    ["node", "server", "master", "db"].iter().any(|name| subject.ends_with(name))
}

/// Returns the first and the last entry of each action that has not failed. Jepsen records two, other programs one.
fn actions(history: &History) -> Vec<(&Operation, &Operation)> {
    let entries = history.outline().operations().iter();
    let mut entries = entries.filter(|entry| entry.process == Process::Nemesis).peekable();
    let mut actions = Vec::new();

    while let Some(first) = entries.next() {
        let last = entries.next_if(|next| next.f == first.f).unwrap_or(first);
        actions.extend((last.kind != Kind::Fail).then_some((first, last)));
    }
    actions
}

fn describe(invocation: &Operation, completion: &Operation) -> String {
    let name = text::cut(&invocation.f, MAX_TEXT);

    match [&completion.value, &invocation.value].into_iter().find(|value| !value.is_null()) {
        Some(value) => format!("{name} {}", text::cut_json(value, MAX_TEXT)),
        None => name,
    }
}
