//! Deadlines for a search or a diagnosis: a limit that the user sets is in real time, and a default limit is
//! in CPU time.
//!
//! So a busy machine takes longer for the same result.
//!
//! Work is measured in CPU time, by the clocks in the runtime's `own_time`. Real time is read from `AwakeInstant`, which leaves
//! out the time in which the program was suspended.

use std::time::Duration;

use maelstrom::driver_api::own_time::WorkTime;

use super::{clock::AwakeInstant, speed::SLOWDOWN};

/// A deadline, in real time or in CPU work. Another thread can use it once that thread has [caught up](WorkTime::catch_up).
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    /// The earliest real time at which the deadline can pass. Work takes at least as much real time, so the work clock, which is
    /// slow to read, is not needed before then.
    real_time: AwakeInstant,
    work: Option<WorkTime>,
}

impl Deadline {
    /// Returns the end of a limit that the user has set.
    pub fn set_by_user(limit: Duration) -> Self {
        // A clock can't add every duration.
        const CENTURY: Duration = Duration::from_secs(100 * 365 * 86_400);

        Self { real_time: AwakeInstant::now() + limit.min(CENTURY), work: None }
    }

    /// Returns the end of a default budget: the work that an optimised build does in this CPU time.
    pub(crate) fn by_default(budget: Duration) -> Self {
        Self::after_work(budget * SLOWDOWN)
    }

    /// Returns the deadline at which `1 / parts` of the remaining time is used up.
    pub(crate) fn of_part(self, parts: u32) -> Self {
        match self.work {
            Some(work) => Self::after_work(work.remaining() / parts),
            None => Self::set_by_user(self.real_time.remaining() / parts),
        }
    }

    /// Runs a task without charging its work to a default budget. A limit that the user has set is not extended.
    pub(crate) fn exempt<T>(&mut self, task: impl FnOnce() -> T) -> T {
        let Some(work) = self.work else { return task() };

        let left = work.remaining();
        let result = task();
        *self = Self::after_work(left);
        result
    }

    /// Whether the deadline has passed. `now` must be a fresh reading of the clock.
    pub(crate) fn is_past(self, now: AwakeInstant) -> bool {
        now >= self.real_time && self.work.is_none_or(|work| work.remaining().is_zero())
    }

    fn after_work(time: Duration) -> Self {
        Self { real_time: AwakeInstant::now() + time, work: Some(WorkTime::now() + time) }
    }
}

#[cfg(test)]
mod tests {
    use maelstrom::driver_api::own_time::Helper;

    use super::*;

    const HOUR: Duration = Duration::from_secs(3_600);

    fn much_later() -> AwakeInstant {
        AwakeInstant::now() + 100 * HOUR
    }

    #[test]
    fn real_time_ends_only_a_limit_of_the_user() {
        for parts in [1, 3] {
            assert!(Deadline::set_by_user(HOUR).of_part(parts).is_past(much_later()));
            assert!(!Deadline::by_default(HOUR).of_part(parts).is_past(much_later()));
        }
    }

    #[test]
    fn an_exempt_task_leaves_a_default_budget_as_it_was() {
        let (mut deadline, helper) = (Deadline::by_default(HOUR), Helper::default());

        deadline.exempt(|| helper.charge(2 * HOUR * SLOWDOWN));
        assert!(!deadline.is_past(much_later()));
    }

    #[test]
    fn work_ends_a_default_budget_and_first_its_part() {
        let (whole, helper) = (Deadline::by_default(2 * HOUR), Helper::default());
        let part = whole.of_part(3);

        helper.charge(HOUR * SLOWDOWN);
        assert!(part.is_past(much_later()) && !whole.is_past(much_later()));

        helper.charge(2 * HOUR * SLOWDOWN);
        assert!(whole.is_past(much_later()));
    }
}
