//! Replaying a trace.

use super::{
    Bounds, Exploration, FailingOrder, ImpossibleStep, Recording, Setup, State, StateSpace, doubt::Doubt,
};
use crate::{
    checker::Verdict,
    harness::panics,
    trace::{Step, Trace},
};

pub(crate) struct Replayed {
    pub(crate) result: Exploration,
    /// The bounds under which the trace has this result.
    pub(crate) bounds: Bounds,
}

/// Follows a trace up to its first violation, or to its end and through the recovery.
///
/// Where no message can be duplicated, nodes use the ids of requests again, and those seed the receivers'
/// random numbers. A trace does not record its bounds, so it is tried both ways.
pub(crate) fn replay(setup: &dyn Fn(Bounds) -> Setup, bounds: Bounds, trace: &Trace) -> Replayed {
    let attempt = |bounds| {
        let result = panics::without_messages(|| Replay::new(setup(bounds)).run(trace));
        Replayed { result, bounds }
    };

    let with_duplicates = attempt(bounds.without_limits());
    if with_duplicates.result.failure.is_some() {
        return with_duplicates;
    }

    let without = attempt(bounds.without_limits().duplicates(0));
    let fits_better = without.result.failure.is_some() || without.result.depth > with_duplicates.result.depth;
    if fits_better { without } else { with_duplicates }
}

struct Replay {
    space: StateSpace,
    state: State,
    recording: Recording,
    /// The steps that were made.
    steps: Vec<Step>,
}

impl Replay {
    fn new(setup: Setup) -> Self {
        let mut space = StateSpace::for_stepping(setup);
        let state = space.initial_state();
        let recording = Recording::new(&space, &state);

        Self { space, state, recording, steps: Vec::new() }
    }

    fn run(mut self, trace: &Trace) -> Exploration {
        let mut result = Exploration::of_replay(self.space.setup.name());

        if let Err(at) = self.follow(trace) {
            result.doubt = Some(Doubt::Diverged { at, possible: self.space.possible_steps(&self.state) });
        }
        result.depth = self.steps.len();

        let run = self.recording.into_checked_run_at(&mut self.space, &self.state);
        if run.verdict() == Verdict::Invalid {
            result.failure = Some(FailingOrder::new(&Trace::new(self.space.origin, self.steps), run));
        }
        result
    }

    fn follow(&mut self, trace: &Trace) -> Result<(), ImpossibleStep> {
        let Self { space, state, recording, steps } = self;

        space.check_origin(trace)?;
        if let Err(violation) = space.check(state) {
            recording.add_violation(space, &violation);
            return Ok(());
        }

        for step in &trace.steps {
            let choice = space.resolve(state, step)?;
            let transition = space.take(state, choice);

            recording.add_transition(space, &transition);
            steps.push(transition.step);
            if transition.violation.is_some() {
                return Ok(());
            }
        }

        if let Err(violation) = space.check_end(state) {
            recording.add_violation(space, &violation);
        }
        Ok(())
    }
}
