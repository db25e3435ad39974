//! The operations among which clients choose: those that a workload lists, or a few of those that a load draws.
//!
//! A load is a function of its random draws. The [`survey`] runs it to find each *shape* of call that it makes, and
//! [`selection`] picks a few calls of each shape. Both vary its draws through [`load`].

mod load;
mod selection;
mod survey;

use std::{
    fmt,
    rc::Rc,
    sync::{Mutex, PoisonError},
};

use self::{load::Load, survey::Survey};
use super::hashing::{Digest, FastMap};
use crate::harness::workload::{Domain, Op, Workload};

/// A cache of domains (the operations among which clients choose), keyed by a hash of the earlier operations on which they
/// depend.
#[derive(Default)]
pub(super) struct Domains(FastMap<Digest, Rc<Domain>>);

/// The domains of a load. They take thousands of its runs, so all passes and threads of a model check share them.
#[derive(Default)]
pub(crate) struct LoadDomains(Mutex<Surveyed>);

#[derive(Default)]
struct Surveyed {
    last_survey: Option<Survey>,
    by_position: FastMap<usize, Domain>,
}

/// The operations that clients have invoked so far.
#[derive(Clone, Copy)]
pub(super) enum Earlier<'o> {
    /// The number of earlier calls of a load. A load has no state, so nothing else matters.
    Calls(usize),
    Operations(&'o [&'o Op]),
}

impl Domains {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Domain> {
        self.0.values().map(|domain| &**domain)
    }

    /// Returns the operations among which clients choose after the `earlier` ones, and a hash that identifies this domain.
    pub(super) fn after(
        &mut self,
        workload: &dyn Workload,
        of_load: &LoadDomains,
        earlier: Earlier<'_>,
    ) -> (Digest, Rc<Domain>) {
        let key = match earlier {
            Earlier::Calls(count) => Digest::of(count),
            Earlier::Operations(ops) => {
                Digest::of(ops.iter().map(|op| (&op.f, &op.value)).collect::<Vec<_>>())
            }
        };

        let domain = self.0.entry(key).or_insert_with(|| {
            Rc::new(match earlier {
                Earlier::Calls(count) => of_load.at(workload, count),
                Earlier::Operations(ops) => of_workload(workload, ops),
            })
        });
        (key, Rc::clone(domain))
    }
}

impl LoadDomains {
    /// Returns the load's domain for the call at `position` in a trace. The domains of different positions differ only in unique
    /// ids.
    fn at(&self, workload: &dyn Workload, position: usize) -> Domain {
        let mut surveyed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Surveyed { last_survey, by_position } = &mut *surveyed;

        let domain = by_position.entry(position).or_insert_with(|| {
            let mut load = Load::new(workload, position);
            last_survey.take_if(|survey| !survey.holds_for(&mut load));

            let survey = last_survey.get_or_insert_with(|| survey::survey(&mut load));
            selection::select(&mut load, survey)
        });
        domain.clone()
    }
}

impl fmt::Debug for LoadDomains {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LoadDomains").finish_non_exhaustive()
    }
}

fn of_workload(workload: &dyn Workload, earlier: &[&Op]) -> Domain {
    let owned: Vec<Op> = earlier.iter().copied().cloned().collect();
    workload.domain(&owned).unwrap_or_else(|| Domain::part([]))
}
