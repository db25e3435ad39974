//! How a test recognises a conversion that has not raised its version, and so would run at every start.
//!
//! That a start changes data proves nothing, since a node may count its starts. So the test makes *trial starts*, whose output it drops,
//! and looks for one of two signs:
//!
//! - The start changes a value in a way in which it would not if the data had a higher version than the program.
//! - The start moves a field, and the next start fails, or erases what the first has made.

use std::collections::BTreeSet;

use super::{catalog::StoredFields, conversion::is_blank, version::stored_versions};
use crate::{
    base::limits::shortened,
    shared_state::{
        observed::notice::Notice,
        output::{Failure, Output},
    },
    storage::{Json, Snapshot, Storage, Store, name_in_place},
};

/// Only the data of a trial has this part. It has the version that `stored_version` returns in each other part.
const PRETENDED: &str = "$pretended";

/// Starts the node on some data, always with the same seed and time. Returns `None` if the start fails or waits.
type Trial<'t> = &'t mut dyn FnMut(Snapshot) -> Option<Output>;

/// The part and the key of a stored value.
type Place<'s> = (&'s str, &'s str);

/// Returns the failure of a program whose start converts the data `before` without raising a version.
pub fn unversioned_conversion(before: &Snapshot, trial: Trial<'_>) -> Option<Failure> {
    let first = trial(before.clone()).filter(|output| output.notices.contains(&Notice::MayHaveConverted))?;
    let mut after = before.clone();
    after.apply(&first.writes);

    let sign = depends_on_version(before, &after, trial).or_else(|| moves_again(before, &after, trial))?;
    let text = format!(
        "{sign}. The conversion would run at every start: raise the `version` in `#[maelstrom::node(…)]`, and convert only if \
         `ctx.stored_version()` is below it"
    );
    Some(Failure::new("converting its stored data", text))
}

pub(super) fn pretended_version(storage: Storage<'_>, part: &str) -> Option<u32> {
    storage.part(PRETENDED).get(part).ok().flatten()
}

fn depends_on_version(before: &Snapshot, after: &Snapshot, trial: Trial<'_>) -> Option<String> {
    let changed = changed_places(before, after);
    changed.first()?;

    // A value that differs between these two has the version in it, or is not deterministic.
    let one = data_after(with_version(before, after, u32::MAX), trial)?;
    let other = data_after(with_version(before, after, u32::MAX - 1), trial)?;

    let place =
        changed.into_iter().find(|place| is_alike(&one, &other, *place) && !is_alike(&one, after, *place))?;
    Some(format!(
        "it changes {} because of the stored version, but does not raise that version",
        describe(place)
    ))
}

fn moves_again(before: &Snapshot, after: &Snapshot, trial: Trial<'_>) -> Option<String> {
    let moved_in = |data: &Snapshot| StoredFields::of(Storage::new(&Store::new(data.clone(), None))).moved;
    let field = (&moved_in(after) - &moved_in(before)).pop_first()?;

    // A raised version gets a second start, whose result the test judges.
    if !raised_parts(before, after).is_empty() {
        return None;
    }
    let Some(again) = data_after(after.clone(), trial) else {
        return Some(format!("it moves the field `{field}`, and its next start fails"));
    };

    // A flag may well say whether this start has converted.
    let is_erased = |place: &Place<'_>| {
        value_at(after, *place).is_some_and(|made| !is_empty(made) && made.as_str() != "true")
            && value_at(&again, *place).is_none_or(is_empty)
    };
    let place = changed_places(before, after).into_iter().find(is_erased)?;
    Some(format!("it moves the field `{field}`, and its next start erases {}", describe(place)))
}

/// Returns the data `before`, on which all parts see this version, unless the start has raised theirs.
fn with_version(before: &Snapshot, after: &Snapshot, version: u32) -> Snapshot {
    let raised = raised_parts(before, after);
    let store = Store::new(before.clone(), None);

    let parts = before.names_in_use().chain(after.names_in_use()).chain([""]);
    for part in parts.filter(|part| !raised.contains(*part)) {
        Storage::new(&store).part(PRETENDED).put(part, &version).expect("a number can be stored");
    }
    store.snapshot().clone()
}

fn raised_parts(before: &Snapshot, after: &Snapshot) -> BTreeSet<String> {
    let earlier = stored_versions(before);
    let raised =
        stored_versions(after).into_iter().filter(|(part, version)| earlier.get(part) != Some(version));

    raised.map(|(part, _)| part).collect()
}

fn data_after(mut data: Snapshot, trial: Trial<'_>) -> Option<Snapshot> {
    let output = trial(data.clone())?;

    data.apply(&output.writes);
    Some(data)
}

/// Leaves out the runtime's own parts, whose names begin with `$`.
fn changed_places<'s>(before: &'s Snapshot, after: &'s Snapshot) -> BTreeSet<Place<'s>> {
    let mut places = BTreeSet::new();

    for data in [before, after] {
        for part in data.names_in_use().filter(|part| !part.starts_with('$')) {
            let all = data.part(part).entries().map(|(key, _)| (part, key));
            places.extend(all.filter(|place| value_at(before, *place) != value_at(after, *place)));
        }
    }
    places
}

/// Ignores the order within the texts, which differs between two equal `HashSet`s.
fn is_alike(one: &Snapshot, other: &Snapshot, place: Place<'_>) -> bool {
    let items = |value: &Json| {
        let mut items: Vec<String> =
            value.as_str().split([',', '[', ']', '{', '}']).map(str::to_owned).collect();
        items.sort_unstable();
        items
    };

    value_at(one, place).map(items) == value_at(other, place).map(items)
}

fn value_at<'s>(data: &'s Snapshot, (part, key): Place<'_>) -> Option<&'s Json> {
    data.part(part).get(key)
}

fn is_empty(value: &Json) -> bool {
    value.read().is_ok_and(|value| is_blank(&value))
}

fn describe((part, key): Place<'_>) -> String {
    let key = shortened(&name_in_place(key));
    if part.is_empty() { format!("`{key}`") } else { format!("`{key}` of the part `{part}`") }
}
