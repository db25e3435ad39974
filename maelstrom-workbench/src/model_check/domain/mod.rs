//! The operations among which clients choose: those that a workload lists, or a few of those that a load draws.
//!
//! A load is a function of its random draws. The [`survey`] runs it to find each *shape* of call that it makes, and
//! [`selection`] picks a few calls of each shape. Both vary its draws through [`load`].

mod load;
mod selection;
mod survey;

use std::rc::Rc;

use self::load::Load;
use super::{
    Oracle,
    hashing::{Digest, FastMap},
};
use crate::harness::workload::{Domain, Op, Workload};

/// The domains that have been needed, by what they depend on.
#[derive(Default)]
pub(super) struct Domains(FastMap<Digest, Rc<Domain>>);

/// The operations that clients have invoked so far.
#[derive(Clone, Copy)]
pub(super) enum Earlier<'o> {
    /// A load has no state, so only their number counts.
    Calls(usize),
    Operations(&'o [&'o Op]),
}

impl Domains {
    /// Returns the domain of the first operation, or `None` if operations can only be sampled.
    pub(super) fn first(&mut self, workload: &dyn Workload, oracle: Oracle) -> Option<Rc<Domain>> {
        let earlier =
            if let Oracle::Calls { .. } = oracle { Earlier::Calls(0) } else { Earlier::Operations(&[]) };
        Some(self.after(workload, earlier).1).filter(|domain| !domain.operations.is_empty())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Domain> {
        self.0.values().map(|domain| &**domain)
    }

    /// Returns a domain, and a hash that stands for it.
    pub(super) fn after(&mut self, workload: &dyn Workload, earlier: Earlier<'_>) -> (Digest, Rc<Domain>) {
        let key = match earlier {
            Earlier::Calls(count) => Digest::of(count),
            Earlier::Operations(ops) => {
                Digest::of(ops.iter().map(|op| (&op.f, &op.value)).collect::<Vec<_>>())
            }
        };

        let domain = self.0.entry(key).or_insert_with(|| {
            Rc::new(match earlier {
                Earlier::Calls(count) => of_load(workload, count),
                Earlier::Operations(ops) => of_workload(workload, ops),
            })
        });
        (key, Rc::clone(domain))
    }
}

fn of_workload(workload: &dyn Workload, earlier: &[&Op]) -> Domain {
    let owned: Vec<Op> = earlier.iter().copied().cloned().collect();
    workload.domain(&owned).unwrap_or_else(|| Domain::part([]))
}

/// Only unique ids differ with the `position` of a call in its trace.
fn of_load(workload: &dyn Workload, position: usize) -> Domain {
    let mut load = Load::new(workload, position);
    let survey = survey::survey(&mut load);

    selection::select(&mut load, &survey)
}
