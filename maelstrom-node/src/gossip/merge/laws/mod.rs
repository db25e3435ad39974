//! [`check_laws`], a property-based test for implementations of [`Merge`].
//!
//! `histories` makes sequences of deltas, and `law` judges one sequence.

mod histories;
mod law;

use std::{error, fmt};

use maelstrom::rand::{SeedableRng, rngs::ChaCha8Rng};

pub use self::law::Law;
use crate::gossip::{Edit, Merge};

const HISTORIES: u64 = 200;

/// Checks that a type obeys each [`Law`] of [`Merge`]. `edit` makes one random change.
///
/// The check runs 200 random histories. In each, three replicas with skewed clocks make changes, and restart
/// with an empty state. They receive some of each other's deltas, which may be reordered, duplicated or
/// compacted. The histories are the same in each call. Let `edit` choose from few keys and values, so that
/// changes conflict.
///
/// ```
/// use maelstrom::{
///     gossip::{Edit, OrSet, check_laws},
///     rand::RngExt,
/// };
///
/// check_laws(|mut set: Edit<'_, OrSet<u8>>, rng| {
///     let element = rng.random_range(0..3);
///     if rng.random() { set.insert(element) } else { set.remove(&element) };
/// })
/// .unwrap();
/// ```
///
/// The laws guarantee that replicas converge. They don't guarantee that the resulting state is the one that
/// you intended.
///
/// # Errors
///
/// The first broken law, with a minimal list of deltas that break it.
///
/// # Panics
///
/// If `edit` never applies a delta, since that would check nothing.
pub fn check_laws<T>(mut edit: impl FnMut(Edit<'_, T>, &mut ChaCha8Rng)) -> Result<(), BrokenLaw>
where
    T: Merge + PartialEq + fmt::Debug,
{
    let mut has_deltas = false;

    for seed in 0..HISTORIES {
        for deltas in histories::sequences(&mut edit, &mut ChaCha8Rng::seed_from_u64(seed)) {
            has_deltas |= !deltas.is_empty();

            for law in Law::ALL {
                if let Err(evidence) = law.check::<T>(&deltas) {
                    return Err(shrink::<T>(law, deltas, evidence));
                }
            }
        }
    }

    assert!(has_deltas, "the function given to `check_laws` has never applied a delta");
    Ok(())
}

/// The failure of [`check_laws`]. `Debug` shows the same text as `Display`, so that `unwrap` prints it.
#[derive(Clone)]
pub struct BrokenLaw {
    law: Law,
    deltas: Vec<String>,
    evidence: String,
}

impl BrokenLaw {
    /// Returns the law that was broken.
    pub fn law(&self) -> Law {
        self.law
    }

    /// Returns the deltas that break the law, as JSON, in the order in which they were merged into an empty
    /// state.
    pub fn deltas(&self) -> &[String] {
        &self.deltas
    }
}

impl fmt::Display for BrokenLaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "broken law: {}", self.law)?;
        for (number, delta) in (1..).zip(&self.deltas) {
            writeln!(f, "  delta {number}: {delta}")?;
        }
        f.write_str(&self.evidence)
    }
}

impl fmt::Debug for BrokenLaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl error::Error for BrokenLaw {}

/// Leaves out one delta after another, as long as the law is still broken.
fn shrink<T>(law: Law, mut deltas: Vec<T::Delta>, mut evidence: String) -> BrokenLaw
where
    T: Merge + PartialEq + fmt::Debug,
{
    let mut index = 0;
    while index < deltas.len() {
        let mut fewer = deltas.clone();
        fewer.remove(index);

        match law.check::<T>(&fewer) {
            Ok(()) => index += 1,
            Err(smaller) => (deltas, evidence, index) = (fewer, smaller, 0),
        }
    }

    let as_json = |delta| serde_json::to_string(delta).unwrap_or_else(|error| format!("<{error}>"));
    BrokenLaw { law, deltas: deltas.iter().map(as_json).collect(), evidence }
}

fn merged<T: Merge>(deltas: impl IntoIterator<Item = T::Delta>) -> T {
    let mut state = T::default();
    for delta in deltas {
        state.merge(delta);
    }
    state
}
