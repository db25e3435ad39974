//! Generates the title of a call sequence, such as `pay after hand_in`. It is a comment, so a person may
//! reword it.

use std::collections::{BTreeMap, BTreeSet};

use super::{choice::SEED, file::CallSequence, random_values::is_field_name};
use crate::{
    Value,
    fuzzing::{
        Subject,
        sequence::{Step, replay},
        writes::Write,
    },
};

/// The maximum number of handlers or changes that a title names.
const MAX_NAMES: usize = 3;

/// Gives a unique title to each sequence without a comment, from the index `first` on.
pub(super) fn add(subject: &Subject<'_>, all: &mut [CallSequence], first: usize) {
    let mut taken: BTreeSet<String> = all.iter().filter_map(|it| it.comments.first().cloned()).collect();
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for sequence in &*all {
        *counts.entry(topic(sequence)).or_default() += 1;
    }

    for sequence in all[first..].iter_mut().filter(|sequence| sequence.comments.is_empty()) {
        let topic = topic(sequence);
        let plain = match (counts[&topic] > 1).then(|| outcome(subject, sequence)).flatten() {
            Some(outcome) => format!("# {topic}: {outcome}"),
            None => format!("# {topic}"),
        };

        let mut title = plain.clone();
        for number in 2.. {
            if taken.insert(title.clone()) {
                break;
            }
            title = format!("{plain} ({number})");
        }
        sequence.comments.push(title);
    }
}

/// Names the step that a sequence leads up to, and the last write, wait or restart before it.
pub(super) fn topic(sequence: &CallSequence) -> String {
    let name = |index: usize| match &sequence.steps[index + 1] {
        Step::Call(call) => call.kind.as_str(),
        _ => sequence.blocks[index].step.as_str(),
    };
    let Some(main) = main_block(sequence) else {
        let kinds: BTreeSet<&str> = sequence.calls().collect();
        return first_names(kinds.into_iter().map(str::to_owned).collect());
    };

    match (0..main).rfind(|index| is_change(sequence, *index)) {
        Some(before) => format!("{} after {}", name(main), name(before)),
        None => name(main).to_owned(),
    }
}

/// Returns the index of the block that a sequence leads up to, unless nothing changes in it.
fn main_block(sequence: &CallSequence) -> Option<usize> {
    let last = (0..sequence.blocks.len()).rfind(|index| is_change(sequence, *index))?;

    // A wait without writes is there for the call after it.
    Some(if sequence.blocks[last].has_details() { last } else { sequence.blocks.len() - 1 })
}

fn is_change(sequence: &CallSequence, block: usize) -> bool {
    !matches!(sequence.steps[block + 1], Step::Call(_)) || sequence.blocks[block].has_details()
}

/// Describes what a sequence's main step writes, to distinguish the titles of sequences with the same topic.
fn outcome(subject: &Subject<'_>, sequence: &CallSequence) -> Option<String> {
    let effects = replay(subject, SEED, &sequence.steps);
    let writes = &effects.get(main_block(sequence)? + 1)?.writes;

    let changes: BTreeSet<String> = writes.iter().flat_map(changes_of).collect();
    (!changes.is_empty()).then(|| first_names(changes.into_iter().collect()))
}

fn changes_of(Write { field, key, old, new, .. }: &Write) -> Vec<String> {
    match (old, new) {
        (Some(Value::Object(old)), Some(Value::Object(new)))
            if old.keys().eq(new.keys()) && new.keys().all(|it| is_field_name(it)) =>
        {
            let changed = new.iter().filter(|(name, value)| old.get(*name) != Some(*value));
            changed.map(|(name, _)| format!("sets {name}")).collect()
        }
        (None, _) if key.is_some() => vec![format!("adds to {field}")],
        (_, None) => vec![format!("removes from {field}")],
        _ => vec![format!("sets {field}")],
    }
}

fn first_names(mut names: Vec<String>) -> String {
    names.truncate(MAX_NAMES);
    names.join(", ")
}
