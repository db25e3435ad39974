//! Narrows down the longest prefix of the successful calls that is linearizable, by sweeps of growing effort.

use super::{
    Budget, Exhausted, Problem,
    moves::Excess,
    sweep::{Sweep, Trail},
    window::Window,
};

/// How far beyond the place where it was stuck a sweep keeps its width. What was hard there is often still in flight.
const RUN_OUT: usize = 16;

/// The width of the one sweep that seeks a refutation in the rest of the history.
const WIDTH_AHEAD: usize = 4;

/// How hard an attempt tries. Each level goes back twice as far, with twice the configurations.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) struct Effort(pub(super) u32);

impl Effort {
    /// Most places where a sweep is stuck need no more than this, so no refutation is tried before.
    const REFUTING: Self = Self(3);
    /// From here on it is worth seeking a refutation of a later call, which may be easier.
    const LOOKING_AHEAD: Self = Self(5);

    fn width(self) -> usize {
        2_usize.saturating_pow(self.0)
    }

    /// Returns where an attempt to get to a prefix begins.
    fn start(self, prefix: usize) -> usize {
        prefix.saturating_sub(self.width().saturating_mul(8))
    }
}

/// What is known of the longest prefix.
pub(super) struct Bounds<'p> {
    pub(super) sweep: Sweep<'p>,
    /// The longest trail that has dropped configurations. Its prefix is linearizable.
    pub(super) found: Trail,
    /// A trail that has merged them.
    pub(super) relaxed: Trail,
    /// A call that is not linearizable with those before it.
    pub(super) refuted: Option<usize>,
    /// The effort of the next attempt.
    effort: Effort,
    has_looked_ahead: bool,
}

impl<'p> Bounds<'p> {
    /// Returns `None` if too many calls overlap for a sweep.
    pub(super) fn new(problem: Problem<'p>, refuted: Option<usize>, budget: Budget) -> Option<Self> {
        let window = Window::new(problem)?;

        Some(Self {
            found: Trail::new(&window, Excess::Drop),
            relaxed: Trail::new(&window, Excess::Merge),
            sweep: Sweep { window, budget, explored: 0 },
            refuted,
            effort: Effort(0),
            has_looked_ahead: false,
        })
    }

    /// Returns whether all calls are linearizable.
    pub(super) fn decide(&mut self) -> Result<bool, Exhausted> {
        while self.refuted.is_none() {
            if self.found.last.prefix == self.end() {
                return Ok(true);
            }
            self.tighten()?;
        }
        Ok(false)
    }

    /// Makes one attempt to get further than before, and if it fails, one to show that none can.
    pub(super) fn tighten(&mut self) -> Result<(), Exhausted> {
        let (stuck, end, effort) = (self.found.last.prefix, self.end(), self.effort);
        self.effort.0 += 1;

        let attempt = self.attempt(stuck, end.min(stuck + RUN_OUT), effort)?;
        if attempt.last.prefix > stuck {
            self.found = attempt;
            self.effort = Effort(1);
            return self.sweep.extend(&mut self.found, end, 1);
        }

        if effort >= Effort::REFUTING {
            self.relax(stuck + 1, effort)?;
        }

        if effort >= Effort::LOOKING_AHEAD && self.refuted.is_none() && !self.has_looked_ahead {
            self.has_looked_ahead = true;
            let mut ahead = self.relaxed.clone();
            self.sweep.extend(&mut ahead, end, WIDTH_AHEAD)?;
            self.refute_unless(ahead.last.prefix, end);
        }
        Ok(())
    }

    /// Returns a trail that leaves the one that was found before `stuck`, and goes up to `goal` if it can.
    pub(super) fn attempt(&mut self, stuck: usize, goal: usize, effort: Effort) -> Result<Trail, Exhausted> {
        let mut attempt = self.found.rewound(effort.start(stuck));

        self.sweep.extend(&mut attempt, goal, effort.width())?;
        Ok(attempt)
    }

    /// Takes the relaxed trail to a prefix, or else refutes the call at which it ends.
    pub(super) fn relax(&mut self, goal: usize, effort: Effort) -> Result<(), Exhausted> {
        let start = effort.start(goal);

        self.sweep.extend(&mut self.relaxed, start, 1)?;
        self.relaxed = self.relaxed.rewound(start);
        self.sweep.extend(&mut self.relaxed, goal, effort.width())?;

        self.refute_unless(self.relaxed.last.prefix, goal);
        Ok(())
    }

    /// Records where a relaxed trail has ended, unless that is its goal.
    fn refute_unless(&mut self, reached: usize, goal: usize) {
        if reached < goal {
            self.refuted = Some(self.refuted.map_or(reached, |refuted| refuted.min(reached)));
        }
    }

    fn end(&self) -> usize {
        self.sweep.window.problem.calls.ok.len()
    }
}
