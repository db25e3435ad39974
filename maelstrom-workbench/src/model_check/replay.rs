//! Replaying a trace.

use super::{
    Address, Bounds, Exploration, FailingOrder, ImpossibleStep, Setup, State, StateSpace, TraceRecording,
    commentary::Commentary, recording::missing_in_replay, state_space::RecoveryLog,
};
use crate::{
    base::input::Writes,
    harness::{checker::Verdict, panics},
    model_check::{
        doubt,
        trace::{Trace, TraceStep, Version},
    },
};

pub(crate) struct Replayed {
    pub(crate) result: Exploration,
    /// The bounds and the version with which the trace has this result.
    pub(crate) bounds: Bounds,
    pub(crate) version: Version,
    /// Whether a node drew random numbers or asked a service, which depends on the version.
    has_choices: bool,
}

/// Follows a trace up to its first violation, or to its end and through the recovery.
///
/// Version 1 did not record whether nodes used the ids of requests again, which seeded the receivers' random
/// numbers. So such a trace is tried both ways, and one without a version as either version.
pub(crate) fn replay(setup: &dyn Fn(Bounds) -> Setup, trace: &Trace) -> Replayed {
    let bounds = Bounds::for_trace(&trace.settings);
    let attempt =
        |bounds, version| panics::without_messages(|| Replay::new(setup(bounds), trace, version).run(trace));

    let mut best = attempt(bounds, trace.version.unwrap_or(Version::V2));
    let others = match trace.version {
        Some(Version::V2) => &[][..],
        Some(Version::V1) => &[bounds.duplicates(0)],
        // Version 1 had none.
        None if trace.settings.warm_up.is_some() => &[],
        None => &[bounds, bounds.duplicates(0)],
    };

    for &bounds in others {
        let is_settled = best.result.failure.is_some() || best.result.doubt.is_none() && !best.has_choices;
        if is_settled {
            break;
        }

        let other = attempt(bounds, Version::V1);
        if other.result.failure.is_some() || other.result.depth > best.result.depth {
            best = other;
        }
    }
    best
}

struct Replay {
    space: StateSpace,
    state: State,
    recording: TraceRecording,
    /// The steps that were made.
    steps: Vec<TraceStep>,
    commentary: Commentary,
}

impl Replay {
    fn new(setup: Setup, trace: &Trace, version: Version) -> Self {
        let mut space = StateSpace::for_stepping(setup);
        space.rules.start_as(trace, version);

        let state = space.initial_state();
        let recording = space.begin_recording(&state);
        let commentary = Commentary::new(&space, &recording);

        Self { space, state, recording, steps: Vec::new(), commentary }
    }

    fn run(mut self, trace: &Trace) -> Replayed {
        let mut result = Exploration::of_replay(self.space.setup.name());

        result.doubt = match self.follow(trace) {
            Ok(()) if self.space.clients.histories.blocked_script.is_some() => {
                self.space.clients.histories.blocked_script.map(doubt::blocked_script)
            }
            Ok(()) if self.space.pruning.reached_limit.is_some() => {
                self.space.pruning.reached_limit.as_ref().map(doubt::limit)
            }
            Ok(()) => {
                let verdicts = &self.space.verdicts;
                verdicts
                    .early_ends
                    .describe("trace")
                    .map(|ended| doubt::ended_early(&ended))
                    .or(verdicts.doubt_about_evidence(None))
            }
            Err(at) if at.is_mistake() => return self.refused(at),
            Err(at) => {
                Some(doubt::impossible_step(&at.to_string(), &self.space.possible_events(&self.state)))
            }
        };
        result.depth = self.steps.len();

        let Self { mut space, state, recording, steps, commentary } = self;

        let mut run = if result.doubt.is_none() {
            space.ended_run(recording, &state)
        } else if space.is_ruled_out(&state) {
            recording.into_interrupted_run(&space.setup)
        } else {
            space.checked_run(recording, &state)
        };
        if run.verdict() == Verdict::Invalid {
            run.remark(space.servers.take_warnings(true));
            result.failure =
                Some(FailingOrder::new(&Trace { steps, ..space.empty_trace() }, commentary, run));
        } else if result.doubt.is_none() {
            let reason = missing_in_replay(&space.setup, &run, result.depth);
            let untimed = space.properties.monitor.lacking_time().map(doubt::timed_property);
            result.doubt = untimed.or(reason.map(|reason| doubt::missing_evidence(reason, None)));
        }

        result.warnings = space.servers.take_warnings(false);
        if result.failure.is_none() {
            result.warnings.extend(space.servers.noticed_warnings(false));
            result.warnings.extend(space.verdicts.unanswered.warnings());
            result.warnings.extend(space.properties.hollow_warnings(&space.messages));
            result.warnings.extend(space.clients.histories.uncompared_errors());
        }

        let has_choices = space.rules.version == Version::V1
            || space.servers.has_observed(|node| node.has_drawn)
            || space.messages.iter().any(|message| message.dest == Address::Services);
        Replayed { result, bounds: space.setup.bounds, version: space.rules.version, has_choices }
    }

    fn refused(self, at: ImpossibleStep) -> Replayed {
        let Self { space, steps, .. } = self;
        let mut result = Exploration::unsupported(space.setup.name(), at);
        result.depth = steps.len();

        Replayed { result, bounds: space.setup.bounds, version: space.rules.version, has_choices: true }
    }

    fn follow(&mut self, trace: &Trace) -> Result<(), ImpossibleStep> {
        let Self { space, state, recording, steps, commentary } = self;

        space.check_start(trace)?;
        if let Err(violation) = space.check(state) {
            recording.add_violation(&violation);
            return Ok(());
        }

        if space.is_ruled_out(state) {
            return Ok(());
        }

        let mut writes = Writes::default();
        for position in 0..trace.steps.len() {
            let choice = space.resolve(state, trace, position)?;
            let transition = space.take(state, choice);
            space
                .clients
                .check_request(&transition, &mut writes, &space.messages)
                .map_err(|error| ImpossibleStep::invalid_request(trace, position, error))?;

            if space.is_ruled_out(state) {
                return Ok(());
            }

            commentary.add_step(space, recording, &transition);
            steps.push(transition.step);
            if transition.violation.is_some() {
                return Ok(());
            }
        }

        let mut log = RecoveryLog::default();
        if let Err(violation) = space.check_end_of_replay(state, &mut log) {
            commentary.add_failure(space, recording, &log, &violation);
        }
        Ok(())
    }
}
