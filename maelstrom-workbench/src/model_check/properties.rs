//! Properties of the states of all nodes, in each state of a cluster.

use std::{any::Any, sync::Arc};

use super::hashing::NumberMap;
use crate::panics;

/// When a property has to hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum When {
    /// After each step.
    Always,
    /// At the end of each run.
    Eventually,
    /// After some step of some run.
    Sometimes,
}

/// Whether a property holds in these states.
type Holds = Arc<dyn Fn(&[&dyn Any]) -> bool + Send + Sync>;

/// A property of the states of all nodes that are up.
#[derive(Clone)]
pub(crate) struct Property {
    pub(crate) when: When,
    pub(crate) name: Arc<str>,
    pub(crate) holds: Holds,
}

pub(super) struct Properties {
    all: Vec<Property>,
    /// What is wrong in some states of nodes, by their hash.
    known: NumberMap<u64, Option<Box<str>>>,
    /// Whether each property has held in some state.
    reached: Vec<bool>,
}

impl Properties {
    pub(super) fn new(all: Vec<Property>) -> Self {
        Self { reached: vec![false; all.len()], all, known: NumberMap::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns what is wrong in the states of nodes with this hash, if anything is. `states` is called for new ones.
    pub(super) fn check_once<'s>(
        &mut self,
        hash: u64,
        states: impl FnOnce() -> Vec<&'s dyn Any>,
    ) -> Option<Box<str>> {
        if let Some(known) = self.known.get(&hash) {
            return known.clone();
        }
        let wrong = self.check(&states());
        self.known.insert(hash, wrong.clone());
        wrong
    }

    /// Returns what is wrong in these states, if anything is.
    pub(super) fn check(&mut self, states: &[&dyn Any]) -> Option<Box<str>> {
        for (Property { when, name, holds }, reached) in self.all.iter().zip(&mut self.reached) {
            match panics::catch(|| holds(states)) {
                Ok(true) => *reached = true,
                Ok(false) if *when == When::Always => {
                    return Some(format!("\"{name}\" always has to hold, but does not after that").into());
                }
                Ok(false) => {}
                Err((location, message)) => {
                    return Some(format!("\"{name}\" panicked at {location}: {message}").into());
                }
            }
        }
        None
    }

    pub(super) fn has_eventually(&self) -> bool {
        self.all.iter().any(|property| property.when == When::Eventually)
    }

    /// Returns a property that has to hold eventually, and does not in these states.
    pub(super) fn missing(&self, states: &[&dyn Any]) -> Option<Arc<str>> {
        let mut eventually = self.all.iter().filter(|property| property.when == When::Eventually);
        let holds = |property: &&Property| panics::catch(|| (property.holds)(states)) == Ok(true);
        eventually.find(|property| !holds(property)).map(|property| Arc::clone(&property.name))
    }

    /// Returns a property that had to hold in some state, and held in none.
    pub(super) fn unreached(&self) -> Option<&str> {
        let mut all = self.all.iter().zip(&self.reached);
        let (property, _) = all.find(|(property, reached)| property.when == When::Sometimes && !**reached)?;
        Some(&property.name)
    }
}
