//! A model check from its setup to its result.
//!
//! Each set of client scripts gets a [breadth-first search](bfs). If that grows large, a second thread makes
//! [random walks](random_walk), and [shrinks](shrink) one that fails. At the end comes the [`audit`].

mod audit;
mod bfs;
mod frontier;
mod random_walk;
mod shrink;
mod walker;

use std::{
    rc::Rc,
    sync::atomic::{AtomicBool, Ordering},
    thread::{self, Scope},
    time::Instant,
};

use self::{bfs::Bfs, random_walk::WalkCount, walker::Walker};
use super::{
    Exploration, FailingOrder, Oracle, Recording, Setup, StateSpace, coverage::Coverage, doubt::Doubt,
    result::SampleCount, state_space::Counterexample, violation::Violation,
};
use crate::{harness::panics, trace::Trace};

/// The number of states that are searched before the first walk. Each further round doubles it.
const STATES_IN_FIRST_ROUND: usize = 50_000;
/// The audit may exceed the time limit by one part in this many, so that an incomplete search has one too.
const AUDIT_TIME_DIVISOR: u32 = 10;

/// Creates the setup. Nodes can't be sent between threads, so each thread needs its own.
type CreateSetup<'s> = &'s (dyn Fn() -> Setup + Sync);

/// The search of one set of scripts, as both threads see it.
struct Job<'s> {
    create_setup: CreateSetup<'s>,
    /// An index into [`Setup::scripts`].
    scripts: usize,
    max_states: usize,
    min_walks: u64,
    deadline: Instant,
    has_walk_failed: AtomicBool,
}

/// The result of a [`Job`].
#[derive(Default)]
struct Findings {
    states: usize,
    depth: usize,
    walked: WalkCount,
    is_complete: bool,
    failure: Option<FailingOrder>,
    doubt: Option<Doubt>,
}

/// Searches for a counterexample within the setup's bounds.
pub(crate) fn check(create_setup: CreateSetup<'_>) -> Exploration {
    let start = Instant::now();
    let setup = Rc::new(create_setup());
    let deadline = start + setup.bounds.time;
    let jobs = setup.scripts.len();

    let mut space = StateSpace::for_search(Rc::clone(&setup));
    space.deadline = Some(deadline);

    let mut result = Exploration::of_search(setup.name(), setup.bounds);
    let mut samples = SampleCount { complete: 0, begun: 0, all: jobs };
    let mut has_walk_failed = false;

    for (index, scripts) in setup.scripts.iter().enumerate() {
        let job = Job {
            create_setup,
            scripts: index,
            max_states: setup.bounds.states / jobs,
            min_walks: setup.bounds.walks.div_ceil(jobs as u64),
            deadline,
            has_walk_failed: AtomicBool::new(false),
        };

        space.load_scripts(scripts);
        let findings = panics::without_messages(|| thread::scope(|scope| job.run(&mut space, scope)));
        if let Oracle::Calls { .. } = setup.oracle {
            space.verdicts.add_calls(&space.histories, &space.messages);
        }

        has_walk_failed = job.has_walk_failed.into_inner();
        samples.begun += 1;
        samples.complete += usize::from(findings.is_complete);
        findings.add_to(&mut result);

        if result.failure.is_some() || Instant::now() >= deadline {
            break;
        }
    }

    result.is_complete = samples.complete == jobs;
    result.samples = space.origin.map(|_| samples);

    // A failing walk has merged no states.
    if !has_walk_failed {
        add_audit(&mut space, &mut result, deadline + setup.bounds.time / AUDIT_TIME_DIVISOR);
    }
    assess(&space, &mut result);

    result.time = start.elapsed();
    result
}

impl Job<'_> {
    /// Searches and walks in rounds. Their sizes are counted in states and steps, so the result does not
    /// depend on which thread is faster.
    fn run<'s>(&'s self, space: &mut StateSpace, scope: &'s Scope<'s, '_>) -> Findings {
        let steps_before = space.executed_steps();
        let mut bfs = Bfs::new(space.initial_state());
        let mut walker: Option<Walker> = None;
        let mut findings = Findings::default();
        let mut states = STATES_IN_FIRST_ROUND;

        loop {
            let counterexample = bfs.run(space, states.min(self.max_states), &|| self.should_stop());

            // A failing walk interrupts this round of the search at an arbitrary state, so the round is
            // discarded.
            if let Some(round) = walker.as_ref().map(Walker::finish_round) {
                findings.walked = round.walked;
                findings.doubt = findings.doubt.or(round.doubt);
                if round.failure.is_some() {
                    return Findings { failure: round.failure, ..findings };
                }
            }

            findings.states = bfs.states();
            findings.depth = bfs.depth;
            findings.is_complete = bfs.is_complete;
            findings.doubt = findings.doubt.or_else(|| space.histories.doubt());

            if let Some(counterexample) = counterexample {
                findings.confirm(space, &counterexample);
                return findings;
            }

            let is_last_round = states >= self.max_states;
            let is_exhausted = is_last_round && findings.walked.walks >= self.min_walks;
            if bfs.is_complete || is_exhausted || Instant::now() >= self.deadline {
                return findings;
            }

            // Walks get as many steps as nodes have executed in the search. That is little where a few local
            // states make up all states of the cluster, which is where the search can reach its end.
            let steps = space.executed_steps() - steps_before;
            let walks = if is_last_round { self.min_walks } else { 0 };
            walker.get_or_insert_with(|| Walker::spawn(scope, self)).begin_round(WalkCount { walks, steps });
            states *= 2;
        }
    }

    fn should_stop(&self) -> bool {
        self.has_walk_failed.load(Ordering::Relaxed) || Instant::now() >= self.deadline
    }
}

impl Findings {
    /// Repeats the search's counterexample in a live run. It passes only if states were merged that differ.
    fn confirm(&mut self, space: &mut StateSpace, counterexample: &Counterexample) {
        // Without the key of a call, the model's replies mean nothing.
        let is_about_history = matches!(counterexample.violation, Violation::History { .. });
        if is_about_history && matches!(self.doubt, Some(Doubt::MissingKey { .. })) {
            return;
        }

        // A counterexample that was found in time is worth one more run.
        let deadline = space.deadline.take();
        let confirmed = shrink::rerun(space, &counterexample.choices);
        space.deadline = deadline;

        let Some(confirmed) = confirmed else {
            self.doubt = Some(Doubt::Unconfirmed { node_type: space.setup.node_type.clone() });
            return;
        };

        let mut failure = record(space, &confirmed);
        // Other scripts may fail sooner, and so may a recovery that begins with messages still in flight.
        failure.is_shortest = space.origin.is_none() && !space.has_end_checks();
        self.failure = Some(failure);
    }

    fn add_to(self, result: &mut Exploration) {
        result.states += self.states;
        result.depth = result.depth.max(self.depth);
        result.walks += self.walked.walks;
        result.steps_of_walks += self.walked.steps;
        result.doubt = result.doubt.take().or(self.doubt);
        result.failure = self.failure;
    }
}

fn add_audit(space: &mut StateSpace, result: &mut Exploration, deadline: Instant) {
    match panics::without_messages(|| audit::compare_merged_states(space, deadline)) {
        Ok(Some(compared)) => result.audited = Some(compared),
        Ok(None) => result.is_complete = false,
        Err(doubt) => result.doubt = result.doubt.take().or(Some(doubt)),
    }
}

/// Adds to a result how far it can be trusted.
fn assess(space: &StateSpace, result: &mut Exploration) {
    if result.states > 1 && !space.nodes[0].observed.has_fingerprints {
        result.lacks_debug = Some(space.setup.node_type.clone());
    }

    if let Some(failure) = &mut result.failure {
        // A wrong merge can hide a shorter one.
        failure.is_shortest &= result.audited.is_some();
        return;
    }

    if result.is_complete {
        result.unreached = space.monitor.unreached().next().map(str::to_owned);
        result.doubt = result.doubt.take().or_else(|| space.verdicts.doubt(space.setup.oracle));
    }
    result.coverage = Some(Coverage::of(space, result));
}

/// Runs a counterexample once more, to write down its trace, its history and its journal.
fn record(space: &mut StateSpace, counterexample: &Counterexample) -> FailingOrder {
    space.live(|space, mut state| {
        let mut recording = Recording::new(space, &state);
        let mut trace = Trace::new(space.origin, Vec::new());

        for &choice in &counterexample.choices {
            let transition = space.take(&mut state, choice);
            recording.add_transition(space, &transition);
            trace.steps.push(transition.step);
        }
        recording.add_violation(space, &counterexample.violation);

        FailingOrder::new(&trace, recording.into_checked_run(&space.setup))
    })
}
