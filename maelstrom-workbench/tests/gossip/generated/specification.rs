//! What the replicas must have after some changes. It knows neither deltas nor the types of `maelstrom::gossip`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// All that can be read of a replica.
pub(super) type Facts = BTreeSet<(Place, Value)>;

/// A value within the state. It stands for a type, such as `OrMap<u8, BTreeMap<u8, Counter>>`, and its keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Place {
    pub(super) path: Vec<Within>,
    pub(super) leaf: Leaf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Within {
    Struct,
    Map(u8),
    OrMap(u8),
    AwMap(u8),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Leaf {
    Set,
    OrSet,
    /// The keys of a map.
    Keys,
    Register,
    Max,
    Counter,
    /// A counter that only the new version's struct has.
    AddedCounter,
    /// A set that is a gossiped field of its own.
    AddedSet,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Value {
    /// Each write has its own.
    pub(super) number: i64,
    pub(super) mode: Mode,
    pub(super) port: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Mode {
    Plain,
    Canary,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Change {
    Write(Place, Value),
    /// Removes the element with this number from an `OrSet`, if the node sees it.
    RemoveElement(Place, i64),
    /// Removes the key of an `OrMap` or an `AwMap` with which the path ends. No other change is concurrent with it.
    RemoveKey(Vec<Within>),
}

/// The writes that are not removed, oldest first.
#[derive(Default)]
pub(super) struct Specification(BTreeMap<Place, Vec<Value>>);

impl Value {
    /// Returns a value that both versions can write.
    pub(super) fn plain(number: i64) -> Self {
        Self { number, mode: Mode::Plain, port: None }
    }
}

impl Change {
    pub(super) fn path(&self) -> &[Within] {
        match self {
            Self::Write(place, _) | Self::RemoveElement(place, _) => &place.path,
            Self::RemoveKey(path) => path,
        }
    }
}

impl Specification {
    pub(super) fn note(&mut self, change: Change) {
        match change {
            Change::Write(place, value) => self.0.entry(place).or_default().push(value),
            Change::RemoveElement(place, number) => {
                self.0.entry(place).or_default().retain(|value| value.number != number);
            }
            Change::RemoveKey(path) => self.0.retain(|place, _| !place.path.starts_with(&path)),
        }
    }

    pub(super) fn facts(&self) -> Facts {
        let mut facts = Facts::new();

        for (place, written) in &self.0 {
            let visible = match place.leaf {
                Leaf::Set | Leaf::OrSet | Leaf::Keys | Leaf::AddedSet => written.clone(),
                Leaf::Register => Vec::from_iter(written.last().cloned()),
                Leaf::Max => Vec::from_iter(written.iter().max().cloned()),
                Leaf::Counter | Leaf::AddedCounter => {
                    vec![Value::plain(written.iter().map(|it| it.number).sum())]
                }
            };
            facts.extend(visible.into_iter().map(|value| (place.clone(), value)));
        }
        facts
    }
}
