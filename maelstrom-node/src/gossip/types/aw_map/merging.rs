//! Merges deltas into an [`AwMap`].
//!
//! A removed write stays in its leaf as a *stand-in* while that leaf has a sealed update, which may have replaced it. Otherwise a key
//! that was only overwritten would vanish at a version that can't read the new value.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::RawJson;
use serde::{Serialize, de::DeserializeOwned};

use super::{
    AwMap, Leaf,
    delta::{Additions, AwMapDelta, Outline, Update},
};
use crate::gossip::{
    Merge,
    types::{
        dots::{Dot, DotRange},
        foreign::{Foreign, parse, read_entry},
        nesting::{self, Claim, Effect, Nested, Nesting, Path, hide_in, supersedes},
        sealed::{Sealed, Verbatim},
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
            return self.dots.keep(delta.sealed) || has_removed || has_undone;
        };

        self.put(path, update);
        true
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        let undone = self.undone.iter().map(|(dot, additions)| AwMapDelta::undoing(dot, *additions));
        let updates = self.updates().map(|update| AwMapDelta::new(Some(update.clone()), Vec::new()));
        let sealed = self.dots.sealed.all().map(AwMapDelta::sealed);
        let removals = self.dots.removed().map(|range| AwMapDelta::new(None, vec![range]));

        // In this order, a key that was overwritten is never missing in between, and a removed one never there.
        undone.chain(updates).chain(sealed).chain(removals)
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
        let removed = self.ended_by(&delta.removed);
        let (ended, leaves): (BTreeSet<_>, BTreeSet<_>) =
            removed.iter().map(|(dot, path)| (dot, path)).chain(spent).unzip();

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
        let is_updated = delta.update.as_ref().is_some_and(|update| self.dots.holds(&update.dot));
        if is_updated || delta.undone.as_ref().is_some_and(|(dot, _)| self.dots.holds(dot)) {
            return Claim::Whole;
        }

        let removed: Vec<_> = self.dots.held_in(&delta.removed).map(DotRange::of).collect();
        if removed.is_empty() { Claim::None } else { Claim::Part(AwMapDelta::new(None, removed)) }
    }

    fn read_foreign(json: RawJson<'_>) -> Foreign<Self::Delta> {
        let Some(Outline { key, dot, delta, .. }) = Outline::read(json) else { return Foreign::opaque() };
        let foreign = read_entry::<K, V>(key, delta);

        // An update that can be read in part stays a write to its leaf, so that it can become a stand-in.
        let sealed = match parse::<Self::Delta>(json).and_then(|delta| delta.update) {
            Some(update) => {
                AwMapDelta::new(Some(Update { original: Some(Verbatim::new(json)), ..update }), Vec::new())
            }
            None => AwMapDelta::sealed(Sealed::boxed(Some(foreign.path.clone()), dot, json)),
        };
        foreign.sealed_as(Some(sealed))
    }

    fn overwritten(&self, delta: &Self::Delta) -> Vec<u64> {
        delta.updated().map_or_else(Vec::new, |(key, delta)| nesting::overwritten(self.get(key), delta))
    }

    fn fields() -> Vec<String> {
        nesting::fields::<V>()
    }
}

impl<K: Ord + Clone + Serialize, V: Merge> AwMap<K, V> {
    /// Returns the path of an update, and the update to keep under its dot, without the additions that are already undone.
    /// Returns `None` if the update changes nothing.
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
        let in_effect = self.leaves.get(path).and_then(|leaf| leaf.get(place_in(leaf, dot).ok()?));
        in_effect.or_else(|| self.spent.get(&(dot.clone(), path.clone())))
    }

    fn undone_of(&self, dot: &Dot) -> Additions {
        self.undone.get(dot).copied().unwrap_or_default()
    }

    /// Returns the updates under a dot, with their paths, as they are after `additions` have been undone.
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

            let leaf = self.leaves.entry(path).or_insert_with(|| Leaf::with_capacity(1));
            let (Ok(place) | Err(place)) = place_in(leaf, &update.dot);
            leaf.insert(place, update);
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

        let ended = self.ended_by(&ranges);
        let has_changed = self.dots.remove(ranges, |_, _| {});

        let mut changed_leaves = BTreeMap::new();
        for (dot, path) in ended {
            if let Some(update) = self.take(&path, &dot) {
                changed_leaves.insert(path, update);
            }
        }

        for (path, update) in changed_leaves {
            self.show_anew(&path, &update);
        }
        has_changed
    }

    /// Returns the dot and the path of each update that is dropped when these ranges of dots are removed. That includes
    /// stand-ins: removed writes that were kept because their leaf has a sealed update.
    fn ended_by(&self, ranges: &[DotRange]) -> BTreeSet<(Dot, Path)> {
        let removed: BTreeSet<&Dot> = self.dots.held_in(ranges).collect();
        let is_removed = |dot: &Dot| removed.contains(dot) || self.dots.is_removed(dot);

        let sealed =
            ranges.iter().flat_map(|range| self.dots.sealed.within(range)).flat_map(|(_, path)| path);
        let paths: BTreeSet<&Path> = self.dots.live_in(ranges).map(|(_, path)| path).chain(sealed).collect();
        let mut ended: BTreeSet<_> =
            self.dots.live_in(ranges).map(|(dot, path)| (dot.clone(), path.clone())).collect();

        for path in paths.into_iter().filter(|path| self.dots.sealed.at(path).next().is_some()) {
            let Some(leaf) = self.leaves.get(path) else { continue };
            let stays_sealed = self.dots.sealed.at(path).any(|(dot, _)| !is_removed(dot));

            for update in leaf.iter().filter(|update| is_removed(&update.dot)) {
                let name = (update.dot.clone(), path.clone());

                if stays_sealed && Self::can_stand_in(update, leaf) {
                    ended.remove(&name);
                } else {
                    ended.insert(name);
                }
            }
        }
        ended
    }

    /// Whether a removed update may stay in its leaf in place of a sealed one: it is a write that no other write supersedes.
    /// Among equal writes, only the one with the greatest dot qualifies.
    fn can_stand_in(update: &Update<K, V::Delta>, leaf: &Leaf<K, V::Delta>) -> bool {
        let hides = |other: &Update<K, V::Delta>| {
            supersedes::<V>(&other.delta, update.delta.clone())
                && (other.dot > update.dot || !supersedes::<V>(&update.delta, other.delta.clone()))
        };
        update.tally.is_none() && !leaf.iter().any(hides)
    }

    /// Forgets an update. Returns it if it was in effect.
    fn take(&mut self, path: &Path, dot: &Dot) -> Option<Update<K, V::Delta>> {
        self.spent.remove(&(dot.clone(), path.clone()));

        let leaf = self.leaves.get_mut(path)?;
        let update = leaf.remove(place_in(leaf, dot).ok()?);

        // An overwritten leaf has had two updates for a moment.
        leaf.shrink_to_fit();
        if leaf.is_empty() {
            self.leaves.remove(path);
        }
        Some(update)
    }

    /// Rebuilds the view of a leaf that has lost an update from the updates that remain, since a merge can't
    /// be undone.
    fn show_anew(&mut self, path: &Path, lost: &Update<K, V::Delta>) {
        let kept =
            (1..path.len()).take_while(|&length| self.updates_at(&path[..length]).next().is_some()).count();
        hide_in(&mut self.values, &lost.key, &lost.delta, kept);

        for update in self.leaves.get(path).into_iter().flatten() {
            show(&mut self.values, update);
        }
    }
}

fn show<K: Ord + Clone, V: Merge>(values: &mut BTreeMap<K, V>, update: &Update<K, V::Delta>) {
    nesting::show(values.entry(update.key.clone()).or_default(), update.delta.clone(), update.amount());
}

fn place_in<K, D>(leaf: &Leaf<K, D>, dot: &Dot) -> Result<usize, usize> {
    leaf.binary_search_by(|update| update.dot.cmp(dot))
}
