//! Shrinks jumps of time to fewer and rounder ones, so that a shrunk run says "7 days passed" about a timer
//! of seven days.

use std::time::Duration;

use super::Shrinker;
use crate::harness::{
    nemesis::{Fault, TimeJump},
    schedule::{Schedule, Scheduled},
};

impl Shrinker<'_> {
    /// Reduces the final jumps of time: tries to merge them into one, and then removes those that the failure does not need.
    pub(super) fn reduce_final_jumps(&mut self) {
        let all = self.best.clone();
        let with = |jumps: &[Duration]| Schedule { final_jumps: jumps.to_vec(), ..all.clone() };

        if all.final_jumps.len() > 1 {
            self.try_schedule(with(&[all.final_jumps.iter().sum()]));
        }
        self.reduce(self.best.final_jumps.clone(), with);
    }

    pub(super) fn simplify_jumps(&mut self) {
        self.change_steps(with_jump_added_to_next);

        let lengths: Vec<Duration> = self.best.jumps().collect();
        for (number, length) in lengths.into_iter().enumerate() {
            self.round_jump(number, length);
        }
    }

    /// Gives a jump the shortest round length with which the run fails, by bisection.
    fn round_jump(&mut self, number: usize, length: Duration) {
        let round = TimeJump::ROUND_LENGTHS_S.map(Duration::from_secs);
        let mut untried = match round.binary_search(&length) {
            Ok(same) => 0..same,
            Err(longer) => 0..round.len().min(longer + 1),
        };

        // The longest comes first, so that a jump which can't be changed costs one run.
        let mut next = untried.end.saturating_sub(1);
        while !untried.is_empty() && !self.is_exhausted() {
            if self.try_schedule(with_length(&self.best, number, round[next])) || round[next] > length {
                untried.end = next;
            } else {
                untried.start = next + 1;
            }
            next = untried.start.midpoint(untried.end);
        }
    }
}

/// Returns the schedule with another length for the jump with this number.
fn with_length(schedule: &Schedule, number: usize, length: Duration) -> Schedule {
    let mut changed = schedule.clone();
    *lengths_from(&mut changed, 0).nth(number).expect("the schedule has that jump") = length;
    changed
}

/// Returns the schedule in which the jump of time at this step is merged into the next jump, if there are both.
fn with_jump_added_to_next(schedule: &Schedule, step: usize) -> Option<Schedule> {
    let Scheduled::Fault(Fault::TimeJump(length)) = schedule.steps.get(step)?.action else { return None };

    let mut merged = schedule.clone();
    merged.steps.remove(step);
    *lengths_from(&mut merged, step).next()? += length;
    Some(merged)
}

/// Returns the lengths of the jumps from a step on, with the final ones.
fn lengths_from(schedule: &mut Schedule, step: usize) -> impl Iterator<Item = &mut Duration> {
    let of_main_phase = schedule.steps[step..].iter_mut().filter_map(|step| match &mut step.action {
        Scheduled::Fault(Fault::TimeJump(length)) => Some(length),
        _ => None,
    });
    of_main_phase.chain(&mut schedule.final_jumps)
}
