//! Two versions of a state that has each kind of leaf within each two containers. A case draws a type by using only that
//! piece, so that few types are compiled.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::gossip::{AwMap, Counter, Edit, GrowCounter, Max, Merge, OrMap, OrSet, Register};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{
    change::{Change, Facts, Leaf, Mode, Place, Removal, Value, Within},
    tags::Tags,
};

pub(super) type OldState = Containers<Containers<OldRecord>>;
pub(super) type NewState = Containers<Containers<NewRecord>>;

/// A piece of the state.
pub(super) trait Piece: Merge {
    /// Makes a change, whose `path` from here on is given.
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change);

    /// Adds what can be read of this piece, to which `path` leads.
    fn list(&self, path: &mut Vec<Within>, facts: &mut Facts);
}

/// A version of [`Value`].
trait Element: Ord + Clone + Serialize + DeserializeOwned + From<Value> + Into<Value> + 'static {}

#[derive(Default, PartialEq, Merge)]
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

#[derive(Default, PartialEq, Merge)]
pub(super) struct NewRecord {
    leaves: Leaves<Value>,
    added: Counter,
}

#[derive(PartialEq, Merge)]
pub(super) struct Leaves<V> {
    elements: BTreeSet<V>,
    or_set: OrSet<V>,
    keys: BTreeMap<V, GrowCounter>,
    register: Register<V>,
    tags: Register<Tags>,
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
        match (path, change) {
            ([Within::OrMap(key)], Change::Remove(Removal::Key(_))) => _ = edit.or_map().remove(key),
            ([Within::AwMap(key)], Change::Remove(Removal::Key(_))) => _ = edit.aw_map().remove(key),
            ([Within::OrMap(_)], Change::Remove(Removal::AllKeys(_))) => edit.or_map().clear(),
            ([Within::AwMap(_)], Change::Remove(Removal::AllKeys(_))) => edit.aw_map().clear(),
            _ => P::change(narrow(edit, path[0]), &path[1..], change),
        }
    }

    fn list(&self, path: &mut Vec<Within>, facts: &mut Facts) {
        let mut list = |within, piece: &P| {
            path.push(within);
            piece.list(path, facts);
            path.pop();
        };

        list(Within::Struct, &self.field);
        for (key, piece) in &self.map {
            list(Within::Map(*key), piece);
        }
        for (key, piece) in self.or_map.iter() {
            list(Within::OrMap(*key), piece);
        }
        for (key, piece) in self.aw_map.iter() {
            list(Within::AwMap(*key), piece);
        }
    }
}

impl Piece for OldRecord {
    fn change(edit: Edit<'_, Self>, path: &[Within], change: &Change) {
        Leaves::change(edit.leaves(), path, change);
    }

    fn list(&self, path: &mut Vec<Within>, facts: &mut Facts) {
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

    fn list(&self, path: &mut Vec<Within>, facts: &mut Facts) {
        self.leaves.list(path, facts);
        list_counter(&self.added, path, Leaf::AddedCounter, facts);
    }
}

impl<V: Element> Piece for Leaves<V> {
    fn change(edit: Edit<'_, Self>, _: &[Within], change: &Change) {
        match change {
            Change::Write(place, value) => write(edit, place.leaf, *value),
            Change::Remove(Removal::Element(_, number)) => {
                let mut set = edit.or_set();
                let elements: Vec<V> = set.get().into_iter().flat_map(OrSet::iter).cloned().collect();

                for element in elements.iter().filter(|element| V::clone(element).into().number == *number) {
                    set.remove(element);
                }
            }
            Change::Remove(Removal::AllElements(_)) => edit.or_set().clear(),
            Change::Remove(Removal::Key(_) | Removal::AllKeys(_)) => {
                unreachable!("its path ends at a container")
            }
        }
    }

    fn list(&self, path: &mut Vec<Within>, facts: &mut Facts) {
        list_values(&self.elements, path, Leaf::Set, facts);
        list_values(self.or_set.iter(), path, Leaf::OrSet, facts);
        list_values(self.keys.keys(), path, Leaf::Keys, facts);
        list_values(self.register.get(), path, Leaf::Register, facts);
        list_values(self.greatest.get(), path, Leaf::Max, facts);
        list_counter(&self.counter, path, Leaf::Counter, facts);

        if let Some(least) = self.tags.get().and_then(|tags| tags.iter().min()) {
            list_values([&Value::plain(*least)], path, Leaf::Tags, facts);
        }
    }
}

impl<V> Default for Leaves<V> {
    fn default() -> Self {
        let (elements, or_set, keys, register, tags, greatest, counter) = Default::default();
        Self { elements, or_set, keys, register, tags, greatest, counter }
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

fn narrow<P: Merge>(edit: Edit<'_, Containers<P>>, within: Within) -> Edit<'_, P> {
    match within {
        Within::Struct => edit.field(),
        Within::Map(key) => edit.map().entry(key),
        Within::OrMap(key) => edit.or_map().entry(key),
        Within::AwMap(key) => edit.aw_map().entry(key),
    }
}

fn write<V: Element>(edit: Edit<'_, Leaves<V>>, leaf: Leaf, value: Value) {
    match leaf {
        Leaf::Set => _ = edit.elements().insert(value.into()),
        Leaf::OrSet => _ = edit.or_set().insert(value.into()),
        Leaf::Keys => edit.keys().entry(value.into()).add(1),
        Leaf::Register => edit.register().set(value.into()),
        Leaf::Tags => edit.tags().set((value.number..).take(3).collect()),
        Leaf::Max => _ = edit.greatest().record(value.into()),
        Leaf::Counter => edit.counter().add(value.number),
        Leaf::AddedCounter => unreachable!("only the new version can write this"),
    }
}

fn list_counter(counter: &Counter, path: &[Within], leaf: Leaf, facts: &mut Facts) {
    // All amounts are positive.
    if counter.value() != 0 {
        list_values([&Value::plain(counter.value())], path, leaf, facts);
    }
}

fn list_values<'v, V: Element>(
    values: impl IntoIterator<Item = &'v V>,
    path: &[Within],
    leaf: Leaf,
    facts: &mut Facts,
) {
    for value in values {
        let path = path.try_into().expect("all leaves have the same depth");
        facts.push((Place { path, leaf }, value.clone().into()));
    }
}
