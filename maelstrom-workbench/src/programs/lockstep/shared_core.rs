//! Pins a run's thread and its programs to one CPU core.
//!
//! Only one of them works at a time, yet the system wakes each on an idle core, if there is one. The interrupt for that
//! costs more than most steps. Only Linux lets a process choose; elsewhere, and wherever it refuses, nothing is moved.

use std::{
    cell::Cell,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use rustix::process::Pid;

/// The time after which the system chooses the core again, since another program may be using this one.
const ASSIGNMENT_LENGTH: Duration = Duration::from_millis(100);

/// The CPU cores that the runs of this process use, with one entry for each run.
static OCCUPIED: Mutex<Vec<usize>> = Mutex::new(Vec::new());

/// The core of the run on this thread. When it is dropped, the thread may use all of its cores again.
pub(in crate::programs) struct SharedCore {
    allowed: Vec<usize>,
    assignment: Cell<Option<CoreAssignment>>,
}

#[derive(Clone, Copy)]
struct CoreAssignment {
    core: usize,
    until: Instant,
}

impl SharedCore {
    /// Creates the core assignment of a run. Returns `None` unless the thread may use more than one core.
    pub(super) fn new() -> Option<Self> {
        let allowed = system::allowed_cores();
        (allowed.len() > 1).then(|| Self { allowed, assignment: Cell::new(None) })
    }

    /// Pins the main thread of a program to the run's core before a step. `place` records the core to which it is pinned.
    pub(super) fn bring(&self, program: Pid, place: &mut Option<usize>, now: Instant) {
        let assignment = self.assignment.get().unwrap_or_else(|| self.settle(now));

        if place.replace(assignment.core) != Some(assignment.core) {
            system::restrict(Some(program), &[assignment.core]);
        }
        // The system then wakes this thread for the answer on whichever core is free.
        if now >= assignment.until {
            self.leave();
        }
    }

    /// Lets this thread use all of its cores until the next step. Programs that it starts meanwhile inherit them.
    pub(super) fn leave(&self) {
        let Some(assignment) = self.assignment.take() else { return };
        system::restrict(None, &self.allowed);

        let mut occupied = OCCUPIED.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = occupied.iter().position(|core| *core == assignment.core) {
            occupied.swap_remove(index);
        }
    }

    fn settle(&self, now: Instant) -> CoreAssignment {
        let core = {
            let mut occupied = OCCUPIED.lock().unwrap_or_else(PoisonError::into_inner);
            let core = least_occupied(&self.allowed, &occupied, system::current_core());
            occupied.push(core);
            core
        };
        system::restrict(None, &[core]);

        let assignment = CoreAssignment { core, until: now + ASSIGNMENT_LENGTH };
        self.assignment.set(Some(assignment));
        assignment
    }
}

impl Drop for SharedCore {
    fn drop(&mut self) {
        self.leave();
    }
}

/// Returns the current core, unless another has fewer runs.
fn least_occupied(allowed: &[usize], occupied: &[usize], current: usize) -> usize {
    let runs_on = |core: usize| occupied.iter().filter(|other| **other == core).count();
    allowed.iter().copied().min_by_key(|core| (runs_on(*core), *core != current)).unwrap_or(current)
}

#[cfg(target_os = "linux")]
mod system {
    pub(super) use rustix::thread::sched_getcpu as current_core;
    use rustix::{
        process::Pid,
        thread::{CpuSet, sched_getaffinity, sched_setaffinity},
    };

    pub(super) fn allowed_cores() -> Vec<usize> {
        let Ok(set) = sched_getaffinity(None) else { return Vec::new() };
        (0..CpuSet::MAX_CPU).filter(|core| set.is_set(*core)).collect()
    }

    /// Restricts the main thread of a process, or with `None` this thread, to these cores.
    pub(super) fn restrict(process: Option<Pid>, cores: &[usize]) {
        let mut set = CpuSet::new();
        for core in cores {
            set.set(*core);
        }

        // A refusal only costs time, and a program that has ended is reported by its step.
        let _ = sched_setaffinity(process, &set);
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    pub(super) fn current_core() -> usize {
        0
    }

    pub(super) fn allowed_cores() -> Vec<usize> {
        Vec::new()
    }

    pub(super) fn restrict(_: Option<rustix::process::Pid>, _: &[usize]) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_stays_where_it_is_unless_another_core_has_fewer_runs() {
        assert_eq!(least_occupied(&[2, 3, 5], &[], 3), 3);
        assert_eq!(least_occupied(&[2, 3, 5], &[3, 2], 3), 5);
        assert_eq!(least_occupied(&[2, 3, 5], &[5, 3, 2], 3), 3);
        assert_eq!(least_occupied(&[2, 3], &[2], 7), 3);
    }
}
