//! [`Law`], the algebraic laws of a CRDT, and their checks on a sequence of deltas.

use std::fmt::{self, Debug};

use super::merged;
use crate::gossip::{Merge, merge::delta::write_delta};

/// A property that gossip requires of every implementation of [`Merge`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Law {
    /// Merging the same deltas in the same order gives equal states.
    Determinism,
    /// A delta is unchanged by a round trip through JSON.
    Json,
    /// Merging a delta again changes nothing.
    Idempotence,
    /// The order of deltas does not matter.
    Commutativity,
    /// [`Merge::merge`] returns whether the state has changed.
    Change,
    /// Merging the [`Merge::deltas`] of a state into an empty state rebuilds it.
    Rebuilding,
}

/// The result of checking one law. The error describes what happened instead.
type Verdict = Result<(), String>;

impl Law {
    /// All laws, in the order in which they are checked. The check of each law assumes those before it.
    pub(super) const ALL: [Self; 6] = [
        Self::Determinism,
        Self::Json,
        Self::Idempotence,
        Self::Commutativity,
        Self::Change,
        Self::Rebuilding,
    ];

    pub(super) fn check<T: Merge + PartialEq + Debug>(self, deltas: &[T::Delta]) -> Verdict {
        let state: T = merged(deltas.iter().cloned());

        match self {
            Self::Determinism => same(&state, "a second time", &merged(deltas.iter().cloned())),
            Self::Json => check_json(&state, deltas),
            Self::Idempotence => check_idempotence(&state, deltas),
            Self::Commutativity => check_commutativity(&state, deltas),
            Self::Change => check_change::<T>(deltas),
            Self::Rebuilding => same(&state, "rebuilt from its `deltas()`", &merged(state.deltas())),
        }
    }
}

impl fmt::Display for Law {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Determinism => "the same deltas in the same order give equal states",
            Self::Json => "a delta is the same after it was written as JSON and read again",
            Self::Idempotence => "merging a delta again changes nothing",
            Self::Commutativity => "the order of deltas does not matter",
            Self::Change => "`merge` returns whether the state has changed",
            Self::Rebuilding => "the `deltas()` of a state rebuild it",
        })
    }
}

fn check_json<T: Merge + PartialEq + Debug>(state: &T, deltas: &[T::Delta]) -> Verdict {
    let mut received = T::default();

    for (number, delta) in (1..).zip(deltas) {
        let json = write_delta(delta).map_err(|error| format!("delta {number} can't be written: {error}"))?;
        let read = serde_json::from_str(json.get())
            .map_err(|error| format!("delta {number} can't be read: {error}"))?;
        received.merge(read);
    }
    same(state, "after JSON", &received)
}

fn check_idempotence<T: Merge + PartialEq + Debug>(state: &T, deltas: &[T::Delta]) -> Verdict {
    // Each follows itself at once. What a later repetition changes is a matter of order.
    let twice = deltas.iter().flat_map(|delta| [delta.clone(), delta.clone()]);
    same(state, "with each delta merged twice", &merged(twice))
}

fn check_commutativity<T: Merge + PartialEq + Debug>(state: &T, deltas: &[T::Delta]) -> Verdict {
    same(state, "in reverse order", &merged(deltas.iter().rev().cloned()))?;

    let rotated = deltas.iter().skip(1).chain(deltas.first());
    same(state, "with the first delta last", &merged(rotated.cloned()))
}

fn check_change<T: Merge + PartialEq + Debug>(deltas: &[T::Delta]) -> Verdict {
    // `T` need not be `Clone`, so a second state follows one step behind.
    let (mut before, mut after) = (T::default(), T::default());

    // The second round is of duplicates.
    for (number, delta) in (1..).zip(deltas).chain((1..).zip(deltas)) {
        let has_changed = after.merge(delta.clone());
        if has_changed == (before == after) {
            return Err(format!(
                "merging delta {number} returned {has_changed}\nthe state before: {before:?}\nthe state after: {after:?}"
            ));
        }
        before.merge(delta.clone());
    }
    Ok(())
}

fn same<T: PartialEq + Debug>(state: &T, how: &str, other: &T) -> Verdict {
    if state == other { Ok(()) } else { Err(format!("the state: {state:?}\n{how}: {other:?}")) }
}
