//! Two versions of a state that has each kind of leaf within each two containers. A case draws a type by using only that
//! piece, so that few types are compiled.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::gossip::{AwMap, Counter, Edit, GrowCounter, Max, Merge, OrMap, OrSet, Register};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::specification::{Change, Facts, Leaf, Mode, Place, Value, Within};

pub(super) const DEPTH: usize = 2;

pub(super) type OldState = Containers<Containers<OldRecord>>;
pub(super) type NewState = Containers<Containers<NewRecord>>;

/// A piece of the state.
pub(super) trait Piece: Merge {
    /// Makes a change, whose `path` from here on is given.
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change);

    /// Adds what can be read of this piece, to which `path` leads.
    fn list(&self, path: &[Within], facts: &mut Facts);
}

/// A version of [`Value`].
trait Element: Ord + Clone + Serialize + DeserializeOwned + From<Value> + Into<Value> + 'static {}

#[derive(Default, Merge)]
pub(super) struct Containers<P: Merge> {
    field: P,
    map: BTreeMap<u8, P>,
    or_map: OrMap<u8, P>,
    aw_map: AwMap<u8, P>,
}

#[derive(Default, Merge)]
pub(super) struct OldRecord {
    leaves: Leaves<OldValue>,
}

#[derive(Default, Merge)]
pub(super) struct NewRecord {
    leaves: Leaves<Value>,
    added: Counter,
}

#[derive(Merge)]
pub(super) struct Leaves<V> {
    elements: BTreeSet<V>,
    or_set: OrSet<V>,
    keys: BTreeMap<V, GrowCounter>,
    register: Register<V>,
    greatest: Max<V>,
    counter: Counter,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct OldValue {
    number: i64,
    mode: OldMode,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum OldMode {
    Plain,
}

impl<P: Piece> Piece for Containers<P> {
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change) {
        if let ([Within::OrMap(key)], Change::RemoveKey(_)) = (path, change) {
            edit.or_map().remove(key);
            return;
        }
        if let ([Within::AwMap(key)], Change::RemoveKey(_)) = (path, change) {
            edit.aw_map().remove(key);
            return;
        }

        let inner = match path[0] {
            Within::Struct => edit.field(),
            Within::Map(key) => edit.map().entry(key),
            Within::OrMap(key) => edit.or_map().entry(key),
            Within::AwMap(key) => edit.aw_map().entry(key),
        };
        P::change(inner, &path[1..], change);
    }

    fn list(&self, path: &[Within], facts: &mut Facts) {
        let of_map = self.map.iter().map(|(key, piece)| (Within::Map(*key), piece));
        let of_or_map = self.or_map.iter().map(|(key, piece)| (Within::OrMap(*key), piece));
        let of_aw_map = self.aw_map.iter().map(|(key, piece)| (Within::AwMap(*key), piece));

        for (within, piece) in of_map.chain(of_or_map).chain(of_aw_map).chain([(Within::Struct, &self.field)])
        {
            piece.list(&[path, &[within]].concat(), facts);
        }
    }
}

impl Piece for OldRecord {
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change) {
        Leaves::change(edit.leaves(), path, change);
    }

    fn list(&self, path: &[Within], facts: &mut Facts) {
        self.leaves.list(path, facts);
    }
}

impl Piece for NewRecord {
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change) {
        match change {
            Change::Write(Place { leaf: Leaf::AddedCounter, .. }, value) => edit.added().add(value.number),
            _ => Leaves::change(edit.leaves(), path, change),
        }
    }

    fn list(&self, path: &[Within], facts: &mut Facts) {
        self.leaves.list(path, facts);
        list_counter(&self.added, path, Leaf::AddedCounter, facts);
    }
}

impl<V: Element> Piece for Leaves<V> {
    fn change(edit: Edit<'_, Self>, _: &[Within], change: &Change) {
        match change {
            Change::Write(place, value) => write(edit, place.leaf, value.clone()),
            Change::RemoveElement(_, number) => {
                let mut set = edit.or_set();
                let elements: Vec<V> = set.get().into_iter().flat_map(OrSet::iter).cloned().collect();

                for element in elements.iter().filter(|element| V::clone(element).into().number == *number) {
                    set.remove(element);
                }
            }
            Change::RemoveKey(_) => unreachable!("its path ends at a container"),
        }
    }

    fn list(&self, path: &[Within], facts: &mut Facts) {
        let mut add = |leaf, values: Vec<&V>| {
            let place = Place { path: path.to_vec(), leaf };
            facts.extend(values.into_iter().map(|value| (place.clone(), value.clone().into())));
        };

        add(Leaf::Set, self.elements.iter().collect());
        add(Leaf::OrSet, self.or_set.iter().collect());
        add(Leaf::Keys, self.keys.keys().collect());
        add(Leaf::Register, Vec::from_iter(self.register.get()));
        add(Leaf::Max, Vec::from_iter(self.greatest.get()));
        list_counter(&self.counter, path, Leaf::Counter, facts);
    }
}

impl<V> Default for Leaves<V> {
    fn default() -> Self {
        let (elements, or_set, keys, register, greatest, counter) = Default::default();
        Self { elements, or_set, keys, register, greatest, counter }
    }
}

impl Element for Value {}

impl Element for OldValue {}

impl From<Value> for OldValue {
    fn from(value: Value) -> Self {
        assert_eq!((value.mode, value.port), (Mode::Plain, None), "only the new version can write this");
        Self { number: value.number, mode: OldMode::Plain }
    }
}

impl From<OldValue> for Value {
    fn from(value: OldValue) -> Self {
        Self::plain(value.number)
    }
}

fn write<V: Element>(edit: Edit<'_, Leaves<V>>, leaf: Leaf, value: Value) {
    match leaf {
        Leaf::Set => _ = edit.elements().insert(value.into()),
        Leaf::OrSet => _ = edit.or_set().insert(value.into()),
        Leaf::Keys => edit.keys().entry(value.into()).add(1),
        Leaf::Register => edit.register().set(value.into()),
        Leaf::Max => _ = edit.greatest().record(value.into()),
        Leaf::Counter => edit.counter().add(value.number),
        Leaf::AddedCounter | Leaf::AddedSet => unreachable!("only the new version can write this"),
    }
}

fn list_counter(counter: &Counter, path: &[Within], leaf: Leaf, facts: &mut Facts) {
    // All amounts are positive.
    if counter.value() != 0 {
        facts.insert((Place { path: path.to_vec(), leaf }, Value::plain(counter.value())));
    }
}
