//! The step and memory budget of the searches, and how the objects of a history share it.

use crate::limits;

/// The steps and memory that a search may still use. There is no time limit, so that verdicts do not depend on the machine.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget {
    /// The remaining steps. A step is one attempt to linearize a call, or one comparison of two configurations.
    pub(super) steps: u64,
    /// The memory of configurations. It is free again when the search ends.
    pub(super) bytes: u64,
}

impl Default for Budget {
    /// Returns enough steps for a few seconds of searching, and 1 GiB, or less if memory is scarce.
    fn default() -> Self {
        Self { steps: 400_000_000, bytes: limits::of_search() as u64 }
    }
}

/// The error for a search that has used up its budget before it finished.
pub(super) struct Exhausted;

impl Budget {
    pub(super) fn spend(&mut self, steps: u64) {
        self.steps = self.steps.saturating_sub(steps);
    }

    /// Spends steps, and fails if none is left after them.
    pub(super) fn try_spend(&mut self, steps: u64) -> Result<(), Exhausted> {
        self.spend(steps);
        if self.steps == 0 { Err(Exhausted) } else { Ok(()) }
    }

    /// Runs `work` with at most `steps` of this budget, and spends what it has used.
    pub(super) fn lend<R>(&mut self, steps: u64, work: impl FnOnce(&mut Self) -> R) -> R {
        let lent = steps.min(self.steps);
        let mut part = Self { steps: lent, ..*self };

        let result = work(&mut part);
        self.spend(lent - part.steps);
        result
    }
}

/// The budget of a history, which its objects share.
#[derive(Clone, Copy, Debug)]
pub(super) struct SharedBudget {
    pub(super) total: Budget,
    /// The steps that an object may take, however many others there are.
    pub(super) per_object: u64,
    /// The steps that an object may take for each of its calls, so that no history gets an unknown verdict
    /// merely for being long.
    pub(super) per_call: u64,
    /// Whether the check is [quick](crate::checker::Options::quick).
    pub(super) is_quick: bool,
}

impl SharedBudget {
    /// Returns the budget of an object with `calls` calls, whose share is `share` steps.
    pub(super) fn of_object(self, share: u64, calls: usize) -> Budget {
        let calls = calls as u64;
        let mut steps = share.max(self.per_object).max(self.per_call * calls);

        if self.is_quick {
            // About ten replies of a model for each call.
            steps = steps.min(10_000 * calls.max(50));
        }
        Budget { steps, ..self.total }
    }
}

/// Divides steps among objects in rounds. An object that is decided pays for its steps, and the others divide the rest in
/// the next round, in which their searches begin again.
///
/// A search that is given up costs time only. That is bounded too: no round hands out more than the total, and the shares
/// grow geometrically.
pub(super) struct Rounds {
    left: u64,
    /// The share of the last round.
    share: u64,
}

impl Rounds {
    pub(super) fn new(steps: u64) -> Self {
        Self { left: steps, share: 0 }
    }

    /// Returns the share of each pending object in the next round, if one is worth running.
    pub(super) fn next_share(&mut self, pending: usize) -> Option<u64> {
        let full = self.left.checked_div(pending as u64)?.max(1);

        // A small share comes first. It decides the easy objects, before the hard ones spend much on a search that would
        // be repeated with what the easy ones leave.
        let small = full / 16;
        self.share = if pending > 1 && small > 2 * self.share {
            small
        } else if full > self.share + self.share / 4 {
            full
        } else {
            return None;
        };
        Some(self.share)
    }

    /// Deducts the steps that it took to decide an object.
    pub(super) fn pay(&mut self, steps: u64) {
        self.left = self.left.saturating_sub(steps);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many objects with these needs stay unknown, and the steps of all attempts.
    fn share(total: u64, mut needs: Vec<u64>) -> (usize, u64) {
        let mut rounds = Rounds::new(total);
        let mut taken = 0;

        while let Some(share) = rounds.next_share(needs.len()) {
            taken += needs.iter().map(|need| share.min(*need)).sum::<u64>();
            rounds.pay(needs.iter().filter(|need| **need <= share).sum());
            needs.retain(|need| *need > share);
        }
        (needs.len(), taken)
    }

    #[test]
    fn a_hard_object_gets_what_easy_ones_leave() {
        assert_eq!(share(1_000_000, vec![10, 999_990]), (0, 10 + 31_250 + 999_990));
        assert_eq!(share(1_000_000, [vec![10; 10_000], vec![900_000]].concat()).0, 0);
        assert_eq!(share(1_000_000, vec![100_000, 200_000, 650_000]).0, 0);
    }

    #[test]
    fn objects_that_are_too_hard_take_little_more_than_the_total() {
        assert_eq!(share(1_600_000, vec![u64::MAX]), (1, 1_600_000));
        assert_eq!(share(1_600_000, vec![u64::MAX; 10]), (10, 1_700_000));
    }
}
