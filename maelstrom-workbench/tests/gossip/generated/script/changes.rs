//! Draws writes and removals.

use std::{array, collections::BTreeMap};

use test_support::random::Stream;

use super::{
    super::{
        case::{Addition, Case, Trouble, one_of, some_of},
        change::{Change, DEPTH, Leaf, Mode, Place, Removal, Value, Version, Within},
        receipts::{Receipt, Receipts},
        step::Step,
    },
    ROUNDS, Script,
};

/// The most writes of one handler.
const MAX_WRITES: usize = 3;
/// Leaves receipts for one more handler, and for the two changes that the trouble of each round may depend on.
const ENOUGH_CHANGES: usize = Receipts::CAPACITY - (MAX_WRITES + 1) - 2 * ROUNDS;

impl Script<'_> {
    pub(super) fn change_some(&mut self) {
        for _ in 0..self.random.below(5) {
            let node = self.member();
            self.change(node);

            if self.case.is_contended {
                self.steps.push(Step::Proceed(self.random.index(8)));
            } else {
                self.pause();
            }
        }
    }

    /// Lets one handler write to some places, and perhaps remove something.
    pub(super) fn change(&mut self, node: usize) {
        if self.next_receipt >= ENOUGH_CHANGES {
            return;
        }

        let additions = match self.versions[node] {
            Version::Old => Vec::new(),
            Version::New => some_of(&mut self.random, &self.case.additions),
        };
        if additions.contains(&Addition::GossipedField) {
            self.steps.push(Step::Add(node, self.next_receipt));
        }

        // Each place is written once, so that what a write replaces was shown before the handler.
        let count = if self.random.below(6) == 0 { MAX_WRITES } else { 1 };
        let writes: BTreeMap<_, _> = (0..count).map(|_| self.draw_write(&additions)).collect();
        let mut changes: Vec<_> =
            writes.into_iter().map(|(place, value)| Change::Write(place, value)).collect();

        if self.has(Trouble::Removals) && self.random.below(6) == 0 {
            changes.extend(self.draw_removal().map(Change::Remove));
        }
        self.push_changes(node, changes);
    }

    pub(super) fn remove(&mut self) {
        let node = self.member();
        let Some(removal) = self.draw_removal() else { return };

        self.maybe_settle();
        self.push_changes(node, vec![Change::Remove(removal)]);
        self.maybe_settle();
    }

    /// Makes a small change that all versions can read.
    pub(super) fn mark(&mut self, node: usize) -> Receipt {
        let place = Place { path: [Within::Struct; DEPTH], leaf: Leaf::Set };
        let value = Value::plain(self.new_number(place));

        self.push_changes(node, vec![Change::Write(place, value)]);
        self.next_receipt - 1
    }

    fn push_changes(&mut self, node: usize, changes: Vec<Change>) {
        let first = self.next_receipt;

        self.next_receipt += changes.len();
        self.steps.push(Step::Change { node, first, changes });
    }

    fn draw_write(&mut self, additions: &[Addition]) -> (Place, Value) {
        let mut place = one_of(&mut self.random, &self.places);
        if additions.contains(&Addition::MergeField) {
            place.leaf = Leaf::AddedCounter;
        }

        let is_repeated = place.leaf.has_elements() && self.random.coin();
        let number = self.earlier_number(place).filter(|_| is_repeated);
        let mut value = Value::plain(number.unwrap_or_else(|| self.new_number(place)));

        if !place.leaf.is_numeric() && additions.contains(&Addition::OptionField) {
            value.port = Some(80);
        }
        if !place.leaf.is_numeric() && additions.contains(&Addition::Variant) {
            value.mode = Mode::Canary;
        }
        (place, value)
    }

    fn draw_removal(&mut self) -> Option<Removal> {
        let place = one_of(&mut self.random, &self.places);
        let clears = self.random.below(3) == 0;
        let mut removals = Vec::new();

        for (depth, within) in place.path.iter().enumerate() {
            if matches!(within, Within::OrMap(_) | Within::AwMap(_)) {
                let path = place.path[..=depth].to_vec();
                removals.push(if clears { Removal::AllKeys(path) } else { Removal::Key(path) });
            }
        }

        if let (Leaf::OrSet, Some(number)) = (place.leaf, self.earlier_number(place)) {
            removals.push(if clears { Removal::AllElements(place) } else { Removal::Element(place, number) });
        }
        (!removals.is_empty()).then(|| one_of(&mut self.random, &removals))
    }

    /// Draws a number of any rank, which its last digits make unique.
    fn new_number(&mut self, place: Place) -> i64 {
        let number = (1 + self.random.index(99)) * 1_000 + self.written.len();
        let number = number.try_into().expect("it is small");

        self.written.push((place, number));
        number
    }

    fn earlier_number(&mut self, place: Place) -> Option<i64> {
        let at_place = self.written.iter().filter(|(other, _)| *other == place);
        let numbers: Vec<_> = at_place.map(|(_, number)| *number).collect();

        (!numbers.is_empty()).then(|| one_of(&mut self.random, &numbers))
    }
}

pub(super) fn draw_places(case: &Case, random: &mut Stream) -> Vec<Place> {
    use self::Within::*;

    if case.is_contended {
        return vec![draw_place(random, &[OrMap(0), AwMap(0)])];
    }

    let containers = [Struct, Map(0), Map(1), OrMap(0), OrMap(1), AwMap(0), AwMap(1)];
    (0..=random.index(6)).map(|_| draw_place(random, &containers)).collect()
}

fn draw_place(random: &mut Stream, containers: &[Within]) -> Place {
    use self::Leaf::*;

    // Leaf types whose writes replace earlier ones are listed twice, so that they are drawn more often.
    let leaves = [Set, OrSet, OrSet, Keys, Register, Register, Tags, Max, Counter];

    Place { path: array::from_fn(|_| one_of(random, containers)), leaf: one_of(random, &leaves) }
}
