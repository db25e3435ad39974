//! Narrows down the longest prefix of the successful calls that is linearizable, by sweeps of growing effort.

use super::{
    Budget, Exhausted, Problem,
    moves::Excess,
    sweep::{Sweep, Trail},
    window::Window,
};

/// The number of calls beyond the point where a sweep was stuck for which the next attempt keeps its larger width. The calls that
/// made that point hard are often still in flight.
const RUN_OUT: usize = 16;

/// The width of the one sweep that seeks a refutation in the rest of the history.
const WIDTH_AHEAD: usize = 4;

/// The effort level of an attempt. Each level restarts from twice as far back, and keeps twice as many configurations.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) struct Effort(pub(super) u32);

impl Effort {
    /// The lowest effort at which a refutation is tried. Most points where a sweep is stuck need no more effort than this.
    const REFUTING: Self = Self(3);
    /// The lowest effort at which the search also tries to refute a later call, which may be easier.
    const LOOKING_AHEAD: Self = Self(5);

    fn width(self) -> usize {
        2_usize.saturating_pow(self.0)
    }

    /// Returns the earlier prefix from which an attempt to reach `prefix` restarts.
    fn start(self, prefix: usize) -> usize {
        prefix.saturating_sub(self.width().saturating_mul(8))
    }
}

/// The lower and the upper bound on the longest linearizable prefix, with the state of the search that tightens them.
pub(super) struct Bounds<'p> {
    pub(super) sweep: Sweep<'p>,
    /// The longest trail of the sweeps that drop excess configurations. Its prefix is linearizable.
    pub(super) found: Trail,
    /// The trail of the sweeps that merge excess configurations. A prefix that it can't reach is not linearizable.
    pub(super) relaxed: Trail,
    /// A call that is not linearizable with those before it.
    pub(super) refuted: Option<usize>,
    /// The effort of the next attempt.
    effort: Effort,
    has_looked_ahead: bool,
}

impl<'p> Bounds<'p> {
    /// Creates the initial bounds. Returns `None` if too many calls overlap for a sweep.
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

    /// Makes one attempt to linearize a longer prefix. If that fails and the effort is high enough, tries to prove that none
    /// exists.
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

    /// Rewinds the `found` trail to a prefix before `stuck`, and extends it again towards `goal` with the given effort.
    pub(super) fn attempt(&mut self, stuck: usize, goal: usize, effort: Effort) -> Result<Trail, Exhausted> {
        let mut attempt = self.found.rewound(effort.start(stuck));

        self.sweep.extend(&mut attempt, goal, effort.width())?;
        Ok(attempt)
    }

    /// Extends the `relaxed` trail to the prefix `goal`. If it ends earlier, records the call at which it ends as refuted.
    pub(super) fn relax(&mut self, goal: usize, effort: Effort) -> Result<(), Exhausted> {
        let start = effort.start(goal);

        self.sweep.extend(&mut self.relaxed, start, 1)?;
        self.relaxed = self.relaxed.rewound(start);
        self.sweep.extend(&mut self.relaxed, goal, effort.width())?;

        self.refute_unless(self.relaxed.last.prefix, goal);
        Ok(())
    }

    /// Records the call at `reached` as refuted if a relaxed trail ended there, before its `goal`.
    fn refute_unless(&mut self, reached: usize, goal: usize) {
        if reached < goal {
            self.refuted = Some(self.refuted.map_or(reached, |refuted| refuted.min(reached)));
        }
    }

    fn end(&self) -> usize {
        self.sweep.window.problem.calls.ok.len()
    }
}
