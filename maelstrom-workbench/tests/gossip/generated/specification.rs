//! What a replica must show, given the changes that it has. It knows neither deltas nor the types of `maelstrom::gossip`.

use std::collections::BTreeSet;

use super::{
    change::{Leaf, Place, Value, Version, View, Within},
    failure::{Checked, Rule},
    history::{History, Write},
    receipts::Receipts,
};

/// One place of one replica.
struct Reading<'h> {
    place: Place,
    version: Version,
    receipts: Receipts,
    /// The writes of the place that the replica has received.
    writes: Vec<&'h Write>,
    shown: Vec<Value>,
    shown_before: Vec<Value>,
}

/// A write that the replica can read.
struct Candidate<'h> {
    write: &'h Write,
    /// As this version reads it.
    value: Value,
    fate: Fate,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fate {
    Counts,
    /// Gossip promises neither outcome. Replicas of the new version still have to agree.
    MayCount,
    Removed,
}

/// Checks what a replica shows after a step.
pub(super) fn check(history: &History, version: Version, before: &View, view: &View) -> Checked {
    for receipt in view.receipts.without(before.receipts).iter() {
        let missing = history.prerequisites(receipt).without(view.receipts);
        if !missing.is_empty() {
            return Rule::ChangesAreWhole.broken(format!("has change {receipt} without {missing:?}"));
        }
    }

    let mut checked_facts = 0;
    for (&place, writes) in &history.writes {
        let reading = Reading {
            place,
            version,
            receipts: view.receipts,
            writes: writes.iter().filter(|write| view.receipts.contains(write.receipt)).collect(),
            shown: view.values_at(place),
            shown_before: before.values_at(place),
        };

        reading.check(history)?;
        checked_facts += reading.shown.len();
    }

    if checked_facts < view.facts.len() {
        return Rule::ChangesAreWhole.broken(format!("shows a place that nobody wrote: {:?}", view.facts));
    }
    Ok(())
}

/// Whether a write of the old version replaces a value that has a field which this version does not know.
pub(super) fn replaces_partial_value(history: &History, view: &View, place: Place, value: Value) -> bool {
    let Some(shown) = view.values_at(place).pop() else { return false };

    let is_replaced = place.leaf == Leaf::Register || place.leaf == Leaf::Max && value > shown;
    let original = history.writes[&place].iter().find(|write| write.value.number == shown.number);

    is_replaced && original.is_some_and(|write| write.value.port.is_some())
}

impl Reading<'_> {
    fn check(&self, history: &History) -> Checked {
        let candidates = self.candidates();
        if self.is_explained_by(&candidates) {
            return Ok(());
        }

        let Self { place, version, shown, shown_before, .. } = self;
        let fates: Vec<_> = candidates.iter().map(|it| (it.write.receipt, it.write.value, it.fate)).collect();
        let text = format!(
            "({version:?}) shows {shown:?} after {shown_before:?} at {place:?}, but has the writes {fates:?}"
        );

        self.blame(history, candidates).broken(text)
    }

    fn candidates(&self) -> Vec<Candidate<'_>> {
        let mut candidates = Vec::new();

        for write in &self.writes {
            if let Some(value) = self.version.read(self.place.leaf, write.value) {
                candidates.push(Candidate { write, value, fate: self.fate(write) });
            }
        }
        candidates
    }

    fn fate(&self, write: &Write) -> Fate {
        if write.is_undone(self.receipts) {
            return if self.may_have_stand_in() { Fate::MayCount } else { Fate::Removed };
        }

        let is_in_doubt = write.threatened_by.overlaps(self.receipts)
            || self.may_end_with_successor(write)
            || self.was_no_record(write)
            || self.may_be_skipped(write);
        if is_in_doubt { Fate::MayCount } else { Fate::Counts }
    }

    /// A value that was beaten already is no update of a `Max`, so it need not outlast the removal of the better one.
    fn was_no_record(&self, write: &Write) -> bool {
        let was_present = |other: &Write| write.seen.contains(other.receipt) && !other.is_undone(write.seen);

        self.place.leaf == Leaf::Max
            && self.writes.iter().any(|other| was_present(other) && other.beats(write))
    }

    /// A peer need not pass on a value that is replaced. But an old version that has shown the value keeps it.
    fn may_be_skipped(&self, write: &Write) -> bool {
        let is_kept = self.was_shown(write) && !self.may_split_overwrites();

        !is_kept && self.unreadable_successors(write).next().is_some()
    }

    /// If a concurrent removal ends only the entry that has the new value, the old one is gone too.
    fn may_end_with_successor(&self, write: &Write) -> bool {
        let ends_it = |other: &&Write| other.threatened_by.overlaps(self.receipts) && other.replaces(write);

        self.may_split_overwrites() && self.writes.iter().any(ends_it)
    }

    /// Whether a write and the one that it replaces can be in different entries of an `OrMap`, which does not show.
    fn may_split_overwrites(&self) -> bool {
        matches!(self.place.path, [Within::OrMap(_), Within::AwMap(_)])
    }

    /// In an `AwMap`, an old version can't tell an overwrite from a removal and a new write. So it may show a removed value in
    /// place of one that it can't read.
    fn may_have_stand_in(&self) -> bool {
        let is_in_aw_map = self.place.path.iter().any(|within| matches!(within, Within::AwMap(_)));

        is_in_aw_map && self.unreadable_writes().next().is_some()
    }

    fn was_shown(&self, write: &Write) -> bool {
        self.shown_before.iter().any(|value| value.number == write.value.number)
    }

    fn unreadable_successors(&self, write: &Write) -> impl Iterator<Item = &Write> {
        self.unreadable_writes().filter(|other| other.beats(write))
    }

    fn unreadable_writes(&self) -> impl Iterator<Item = &Write> {
        let is_replaceable = matches!(self.place.leaf, Leaf::Register | Leaf::Max);
        let rivals = if is_replaceable && self.version == Version::Old { &self.writes[..] } else { &[] };

        rivals.iter().copied().filter(|other| {
            let is_readable = self.version.read(self.place.leaf, other.value).is_some();
            !is_readable && !other.is_undone(self.receipts)
        })
    }

    fn is_explained_by(&self, candidates: &[Candidate<'_>]) -> bool {
        if matches!(self.place.leaf, Leaf::Counter | Leaf::AddedCounter) {
            let sum = self.shown.first().map_or(0, |sum| sum.number);
            return possible_sums(candidates).contains(&sum);
        }

        let remaining = candidates.iter().filter(|it| it.fate != Fate::Removed);
        let (visible, hidden): (Vec<_>, Vec<_>) = remaining.partition(|it| self.shown.contains(&it.value));

        let is_written = |value: &Value| visible.iter().any(|it| it.value == *value);
        let is_beaten = |write: &Write| visible.iter().any(|it| it.write.beats(write));

        self.shown.iter().all(is_written)
            && hidden.iter().all(|it| it.fate == Fate::MayCount || is_beaten(it.write))
    }

    /// Returns the rule that a wrong value most likely breaks.
    fn blame(&self, history: &History, mut candidates: Vec<Candidate<'_>>) -> Rule {
        for candidate in &mut candidates {
            if candidate.write.is_undone(self.receipts.intersection(history.by_old_nodes)) {
                candidate.fate = Fate::MayCount;
            }
        }

        if self.is_explained_by(&candidates) {
            Rule::RemovalsCoverAll
        } else if self.receipts.overlaps(history.after_restoring) {
            Rule::OldDisksAreSafe
        } else {
            Rule::ChangesAreWhole
        }
    }
}

fn possible_sums(candidates: &[Candidate<'_>]) -> BTreeSet<i64> {
    let amounts = |fate| candidates.iter().filter(move |it| it.fate == fate).map(|it| it.value.number);
    let mut sums = BTreeSet::from([amounts(Fate::Counts).sum()]);

    for amount in amounts(Fate::MayCount) {
        sums = sums.iter().flat_map(|sum| [*sum, sum + amount]).collect();
    }
    sums
}
