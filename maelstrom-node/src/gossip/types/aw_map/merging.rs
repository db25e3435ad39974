//! How an [`AwMap`] merges a delta.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Serialize, de::DeserializeOwned};

use super::{
    AwMap, Leaf,
    delta::{Additions, AwMapDelta, Update},
};
use crate::gossip::{
    Merge,
    types::{
        dots::{Dot, DotRange},
        nesting::{self, Claim, Effect, Nested, Nesting, Path, hide_in},
    },
};

impl<K, V> Merge for AwMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = AwMapDelta<K, V::Delta>;

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, delta: Self::Delta) -> bool {
        let has_removed = self.merge_removal(delta.removed);
        let has_undone = delta.undone.is_some_and(|(dot, additions)| self.merge_undoing(dot, additions));
        let Some((path, update)) = delta.update.and_then(|update| self.news_in(&update)) else {
            return has_removed || has_undone;
        };

        self.put(path, update);
        true
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        let undone = self.undone.iter().map(|(dot, additions)| AwMapDelta::undoing(dot, *additions));
        let updates = self.updates().map(|update| AwMapDelta::new(Some(update.clone()), Vec::new()));
        let removals = self.dots.removed().map(|range| AwMapDelta::new(None, vec![range]));

        // In this order, a key that was overwritten is never missing in between, and a removed one never there.
        undone.chain(updates).chain(removals)
    }

    fn annotate(&self, delta: &mut Self::Delta) {
        let news = delta.update.as_ref().and_then(|update| self.news_in(update));
        let reduced: Vec<_> =
            delta.undone.iter().flat_map(|(dot, additions)| self.reduced_by(dot, *additions)).collect();
        let spent = news
            .iter()
            .chain(&reduced)
            .filter(|(_, update)| update.is_spent())
            .map(|(path, update)| (&update.dot, path));
        let written = news.as_ref().filter(|(_, update)| !update.is_spent()).map(|(path, _)| path);
        let (ended, leaves): (BTreeSet<_>, BTreeSet<_>) =
            self.dots.live_in(&delta.removed).chain(spent).unzip();

        // Returns one of the updates at a path, if none will be left.
        let lost_at = |path: &[String]| {
            let is_written = written.is_some_and(|written| written.starts_with(path));
            let is_lost = !is_written && self.updates_at(path).all(|update| ended.contains(&update.dot));
            self.updates_at(path)
                .next()
                .filter(|_| is_lost)
                .map(|update| (update.key.clone(), update.delta.clone()))
        };

        let keys: BTreeSet<_> = leaves.iter().map(|path| &path[..1]).collect();
        delta.removed_keys = keys.into_iter().filter_map(lost_at).map(|(key, _)| key).collect();
        delta.removed_keys.sort();
        delta.removed_within = leaves.into_iter().filter_map(|path| lost_at(path)).collect();

        // Additions that were removed before they arrive are no update.
        if let Some(update) = &mut delta.update
            && let Some(tally) = &mut update.tally
        {
            tally.removed = self.undone_of(&update.dot);
        }

        if let Some(update) = &mut delta.update
            && let Some(value) = self.get(&update.key)
        {
            value.annotate(&mut update.delta);
        }
    }
}

impl<K, V> Nested for AwMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = <Self as Merge>::Delta;

    fn effect(delta: &Self::Delta) -> Effect {
        match &delta.update {
            Some(update) => nesting::effect::<V>(&update.delta).under(&update.key),
            None => delta.removed_path.clone().map_or(Effect::None, Effect::Remove),
        }
    }

    fn show(&mut self, delta: Self::Delta, amount: i128) -> bool {
        delta.update.is_some_and(|update| nesting::show(&mut self.values, (update.key, update.delta), amount))
    }

    fn hide(&mut self, delta: &Self::Delta, kept: usize) {
        if let Some(update) = &delta.update {
            hide_in(&mut self.values, &update.key, &update.delta, kept);
        }
    }

    fn claim(&self, delta: &mut Self::Delta) -> Claim<Self::Delta> {
        let is_updated = delta.update.as_ref().is_some_and(|update| self.dots.is_live(&update.dot));
        if is_updated || delta.undone.as_ref().is_some_and(|(dot, _)| self.dots.is_live(dot)) {
            return Claim::Whole;
        }

        let removed: Vec<_> = self.dots.live_in(&delta.removed).map(|(dot, _)| DotRange::of(dot)).collect();
        if removed.is_empty() { Claim::None } else { Claim::Part(AwMapDelta::new(None, removed)) }
    }
}

impl<K: Ord + Clone + Serialize, V: Merge> AwMap<K, V> {
    /// Returns the path of an update and what its dot will stand for, unless it changes nothing.
    fn news_in(&self, update: &Update<K, V::Delta>) -> Option<(Path, Update<K, V::Delta>)> {
        if self.dots.is_removed(&update.dot) {
            return None;
        }
        let (Effect::Write(path) | Effect::Add(path, _)) =
            nesting::effect::<V>(&update.delta).under(&update.key)
        else {
            return None;
        };

        let is_new = self.known(&path, &update.dot).is_none_or(|known| update.is_later_than(known));
        is_new.then(|| (path, update.without(self.undone_of(&update.dot))))
    }

    fn known(&self, path: &Path, dot: &Dot) -> Option<&Update<K, V::Delta>> {
        let in_effect = self.leaves.get(path).and_then(|leaf| leaf.get(dot));
        in_effect.or_else(|| self.spent.get(&(dot.clone(), path.clone())))
    }

    fn undone_of(&self, dot: &Dot) -> Additions {
        self.undone.get(dot).copied().unwrap_or_default()
    }

    /// Returns what a dot stands for once some of its additions are undone.
    fn reduced_by(&self, dot: &Dot, additions: Additions) -> Vec<(Path, Update<K, V::Delta>)> {
        let ranges = [DotRange::of(dot)];
        let paths = self.dots.live_in(&ranges).map(|(_, path)| path);
        paths.filter_map(|path| Some((path.clone(), self.known(path, dot)?.without(additions)))).collect()
    }

    fn put(&mut self, path: Path, update: Update<K, V::Delta>) {
        if let Some(earlier) = self.take(&path, &update.dot) {
            self.show_anew(&path, &earlier);
        }

        self.dots.insert(&update.dot, &path);
        if update.is_spent() {
            self.spent.insert((update.dot.clone(), path), update);
        } else {
            show(&mut self.values, &update);
            self.leaves.entry(path).or_default().insert(update.dot.clone(), update);
        }
    }

    fn merge_undoing(&mut self, dot: Dot, additions: Additions) -> bool {
        if self.dots.is_removed(&dot) || additions <= self.undone_of(&dot) {
            return false;
        }

        for (path, update) in self.reduced_by(&dot, additions) {
            self.put(path, update);
        }
        self.undone.insert(dot, additions);
        true
    }

    fn merge_removal(&mut self, ranges: Vec<DotRange>) -> bool {
        for range in &ranges {
            range.remove_from(&mut self.undone);
        }

        let mut ended = Vec::new();
        let has_changed = self.dots.remove(ranges, |dot, path| ended.push((path, dot)));

        let mut changed_leaves = BTreeMap::new();
        for (path, dot) in ended {
            if let Some(update) = self.take(&path, &dot) {
                changed_leaves.insert(path, update);
            }
        }

        for (path, update) in changed_leaves {
            self.show_anew(&path, &update);
        }
        has_changed
    }

    /// Forgets an update. Returns it if it was in effect.
    fn take(&mut self, path: &Path, dot: &Dot) -> Option<Update<K, V::Delta>> {
        self.spent.remove(&(dot.clone(), path.clone()));

        let leaf = self.leaves.get_mut(path)?;
        let update = leaf.remove(dot);
        if leaf.is_empty() {
            self.leaves.remove(path);
        }
        update
    }

    /// A merge can't be undone, so a leaf that has lost an update is made anew of those that remain.
    fn show_anew(&mut self, path: &Path, lost: &Update<K, V::Delta>) {
        let kept =
            (1..path.len()).take_while(|&length| self.updates_at(&path[..length]).next().is_some()).count();
        hide_in(&mut self.values, &lost.key, &lost.delta, kept);

        for update in self.leaves.get(path).into_iter().flat_map(Leaf::values) {
            show(&mut self.values, update);
        }
    }
}

fn show<K: Ord + Clone, V: Merge>(values: &mut BTreeMap<K, V>, update: &Update<K, V::Delta>) {
    nesting::show(values.entry(update.key.clone()).or_default(), update.delta.clone(), update.amount());
}
