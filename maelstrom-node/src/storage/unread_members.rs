//! Finds the members of a stored text that its type does not read. An import warns of them, and a change must not erase them.
//!
//! A member is *unread* if the type does not write it, and decodes to the same value whatever that member holds. This is found by
//! trying. Watching the deserializer would not do, since serde takes in all members for `flatten` and for tagged or untagged enums.

use std::{
    cell::Cell,
    cmp::Reverse,
    collections::{BTreeMap, VecDeque},
    ops::Range,
    panic::{self, AssertUnwindSafe},
};

use serde::{Serialize, de::DeserializeOwned};

use super::{field_records::has_same_bytes, members::for_each_member};
use crate::base::wire::write_json;

/// The values that are tried in a member. Nearly each type refuses the first, before any code of a user sees it.
const PROBES: [&str; 2] = [r#"[{"?":[[]]}]"#, r#""?probe?""#];
/// Each trial decodes the whole text, so a text gets only as many as take about this many bytes,
const MAX_TRIED_BYTES: usize = 16 << 20;
/// but at least so many.
const MIN_TRIALS: usize = 32;

thread_local! {
    static IS_IN_TRIAL: Cell<bool> = const { Cell::new(false) };
}

pub(super) struct UnreadMember {
    pub(super) path: String,
    /// A member that the type writes and the text lacks, and whose name differs only in case or punctuation.
    pub(super) meant: Option<String>,
}

/// A member that the type does not write, at least not as often as the text has it.
struct Candidate {
    path: String,
    span: Range<usize>,
}

#[derive(PartialEq)]
enum Trial {
    Refused,
    Different,
    Same,
}

/// A user's `Deserialize` may panic at a probe. That says nothing about the data, so it is not printed.
pub(crate) fn hide_panics_of_trials() {
    let hook = panic::take_hook();

    panic::set_hook(Box::new(move |panic| {
        if !IS_IN_TRIAL.get() {
            hook(panic);
        }
    }));
}

/// Returns each unread path once. `value` was decoded from `given`, and is written as `own`.
#[cold]
pub(super) fn unread_members<T>(root: &str, given: &str, own: &str, value: &T) -> Vec<UnreadMember>
where
    T: Serialize + DeserializeOwned + PartialEq,
{
    find(root, given, own, &|text| {
        let Ok(other) = serde_json::from_str::<T>(text) else { return Trial::Refused };
        let mut written = Vec::new();

        let is_same = other == *value
            && write_json(&mut written, &other).is_ok()
            && has_same_bytes(&String::from_utf8_lossy(&written), own);
        if is_same { Trial::Same } else { Trial::Different }
    })
}

fn find(root: &str, given: &str, own: &str, decode: &dyn Fn(&str) -> Trial) -> Vec<UnreadMember> {
    let surplus = surplus_by_path(root, given, own);
    let groups = candidates(root, given, &surplus);
    if groups.is_empty() {
        return Vec::new();
    }

    let mut unread = try_groups(given, &groups, decode);
    unread.sort_unstable_by_key(|member| member.span.start);

    // What is within an unread member need not be named.
    let mut paths = Vec::new();
    let mut end = 0;
    for member in unread {
        if member.span.start >= end {
            end = member.span.end;
            paths.push(&member.path);
        }
    }
    paths.sort_unstable();
    paths.dedup();

    let lacking = surplus.iter().filter(|(_, count)| **count < 0);
    let lacking: BTreeMap<String, &String> = lacking.map(|(path, _)| (folded(path), path)).collect();
    let describe = |path: &String| UnreadMember {
        path: path.clone(),
        meant: lacking.get(&folded(path)).map(|meant| (*meant).clone()),
    };
    paths.into_iter().map(describe).collect()
}

/// Returns how much more often the given text has each path than the type's own text.
fn surplus_by_path(root: &str, given: &str, own: &str) -> BTreeMap<String, isize> {
    let mut surplus = BTreeMap::new();

    for (text, step) in [(given, 1), (own, -1)] {
        for_each_member(root, text, &mut |member| match surplus.get_mut(member.path) {
            Some(count) => *count += step,
            None => _ = surplus.insert(member.path.to_owned(), step),
        });
    }
    surplus
}

/// Returns the candidates of each name and depth, the largest group first. One trial is often enough for a group.
fn candidates(root: &str, given: &str, surplus: &BTreeMap<String, isize>) -> Vec<Vec<Candidate>> {
    let mut groups = BTreeMap::<_, Vec<Candidate>>::new();

    // A `null` holds no data, and tools add it for the members that only other rows have.
    for_each_member(root, given, &mut |member| {
        if surplus[member.path] > 0 && member.value != "null" {
            let name = member.path.rsplit('.').next().unwrap_or_default().to_owned();
            let candidate = Candidate { path: member.path.to_owned(), span: member.span };

            groups.entry((member.depth, name)).or_default().push(candidate);
        }
    });

    let mut groups: Vec<_> = groups.into_values().collect();
    groups.sort_by_key(|group| Reverse(group.len()));
    groups
}

/// Returns the unread candidates. A group of which some are read is tried again in halves.
fn try_groups<'c>(
    given: &str,
    groups: &'c [Vec<Candidate>],
    decode: &dyn Fn(&str) -> Trial,
) -> Vec<&'c Candidate> {
    let decode = |text: &str| {
        IS_IN_TRIAL.set(true);
        let trial = panic::catch_unwind(AssertUnwindSafe(|| decode(text)));

        IS_IN_TRIAL.set(false);
        trial.unwrap_or(Trial::Refused)
    };

    // A default may be random, or the time. Then only a refusal shows that a member is read.
    let is_repeatable = decode(given) == Trial::Same;
    let has_no_effect = |group: &[Candidate], probe: &str| match decode(&replaced(given, group, probe)) {
        Trial::Refused => false,
        Trial::Different => !is_repeatable,
        Trial::Same => true,
    };

    let mut waiting: VecDeque<&[Candidate]> = groups.iter().map(Vec::as_slice).collect();
    let mut unread = Vec::new();

    for _ in 0..MIN_TRIALS.max(MAX_TRIED_BYTES / given.len()) {
        let Some(group) = waiting.pop_front() else { break };

        if PROBES.iter().all(|probe| has_no_effect(group, probe)) {
            unread.extend(group);
        } else if group.len() > 1 {
            let (first, second) = group.split_at(group.len() / 2);
            waiting.extend([first, second]);
        }
    }
    unread
}

/// The members of a group have one depth, so they are in order and do not overlap.
fn replaced(given: &str, group: &[Candidate], probe: &str) -> String {
    let mut text = String::with_capacity(given.len());
    let mut position = 0;

    for Candidate { span, .. } in group {
        text.push_str(&given[position..span.start]);
        text.push_str(probe);
        position = span.end;
    }
    text + &given[position..]
}

/// Returns the same text for `zipCode`, `zip_code` and `ZIP code`.
fn folded(path: &str) -> String {
    path.chars().filter(|letter| !matches!(letter, '_' | '-' | ' ')).flat_map(char::to_lowercase).collect()
}
