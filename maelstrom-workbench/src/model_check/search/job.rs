//! The search from one initial state: breadth first, with random walks in parallel once the state space grows
//! large.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    thread::{self, Scope},
};

use super::{
    Plan,
    bfs::Bfs,
    confirm::{confirm, trace_of},
    random_walk::WalkCount,
    walker::Walker,
};
use crate::{
    harness::record::{Diagnostic, DiagnosticKind},
    model_check::{
        FailingOrder, StateSpace, doubt, state_space::Counterexample, trace::Outcome, violation::Violation,
    },
};

/// The number of states that are searched before the first walk. Each further round doubles it.
const STATES_IN_FIRST_ROUND: usize = 50_000;
/// The number of searched states for which random walks get one step. Their steps are slower, and must not hold up a search that
/// may yet finish.
const STATES_PER_STEP: usize = 16;
/// The number of searched states for which walks get one step, once the search has reached its limit of
/// states.
const STATES_PER_LAST_STEP: usize = 4;

/// The search of one set of client scripts, shared by the breadth-first thread and the random-walk thread.
pub(super) struct Job<'p> {
    pub(super) plan: Plan<'p>,
    /// The job's position among the jobs of its pass, so that each job makes different random walks.
    pub(super) number: u64,
    /// The [scripts](crate::model_check::Setup::scripts) that the job's random walks use in turn: its own, and then the others
    /// whose search is not complete. Otherwise a search that can't finish would only ever try the first.
    pub(super) walked_scripts: Vec<usize>,
    pub(super) start_outcomes: Vec<Outcome>,
    pub(super) max_states: usize,
    /// The number of states at which the job stops. Unlike `max_states`, it does not affect the rounds before that.
    pub(super) cutoff: usize,
    /// The minimum number of random walks, or `None` if there are to be no walks at all.
    pub(super) min_walks: Option<u64>,
    pub(super) has_walk_failed: AtomicBool,
}

/// The result of a [`Job`].
#[derive(Default)]
pub(super) struct Findings {
    pub(super) states: usize,
    pub(super) depth: usize,
    pub(super) walked: WalkCount,
    pub(super) is_complete: bool,
    pub(super) failure: Option<FailingOrder>,
    pub(super) doubt: Option<Diagnostic>,
}

impl Job<'_> {
    /// Runs the job in a state space into which its scripts have been loaded.
    pub(super) fn run(&self, space: &mut StateSpace) -> Findings {
        space.rules.start_outcomes.clone_from(&self.start_outcomes);
        thread::scope(|scope| self.run_rounds(space, scope))
    }

    /// Searches and walks in rounds. Their sizes are counted in states and steps, so the result does not
    /// depend on which thread is faster.
    fn run_rounds<'s>(&'s self, space: &mut StateSpace, scope: &'s Scope<'s, '_>) -> Findings {
        let steps_before = space.servers.executed_steps();
        let initial = space.initial_state();

        // The warm-up may not have reached its end.
        if space.rules.warm_up.is_some() && space.must_stop() {
            return Findings { doubt: space.doubt_about_test(), ..Findings::default() };
        }

        let mut bfs = Bfs::new(space, initial);
        let mut walker: Option<Walker> = None;
        let mut findings = Findings::default();
        let mut states = STATES_IN_FIRST_ROUND;
        let mut has_last_walks = false;

        loop {
            let has_walk_failed = || self.has_walk_failed.load(Ordering::Relaxed);
            let counterexample =
                bfs.run(space, states.min(self.max_states).min(self.cutoff), &has_walk_failed);

            // A failing walk interrupts this round of the search at an arbitrary state, so the round is
            // discarded.
            if let Some(round) = walker.as_ref().map(Walker::finish_round) {
                findings.walked = round.walked;
                findings.doubt = findings.doubt.or(round.doubt);
                if round.failure.is_some() || has_walk_failed() {
                    return Findings { failure: round.failure, ..findings };
                }
            }
            findings.add(space, &mut bfs);

            if let Some(counterexample) = counterexample {
                findings.confirm(space, &counterexample, bfs.is_path_shortest);
                return findings;
            }

            let is_last_round = states >= self.max_states;
            let is_exhausted = is_last_round
                && findings.walked.walks >= self.min_walks.unwrap_or_default()
                && (walker.is_none() || has_last_walks);
            let has_reached_limit =
                findings.doubt.as_ref().is_some_and(|doubt| doubt.kind == DiagnosticKind::SearchLimit);
            let is_cut_off = states >= self.cutoff;
            if bfs.is_complete || is_exhausted || is_cut_off || has_reached_limit || space.must_stop() {
                return findings;
            }

            // Walks get as many steps as nodes have executed in the search, and a share for the steps that it has only looked up.
            if let Some(min_walks) = self.min_walks {
                let share = bfs.states() / if is_last_round { STATES_PER_LAST_STEP } else { STATES_PER_STEP };
                let steps = space.servers.executed_steps() - steps_before + share;
                has_last_walks = is_last_round;

                let walks = if is_last_round { min_walks } else { 0 };
                walker
                    .get_or_insert_with(|| Walker::spawn(scope, self, space.pruning.limits.clone()))
                    .begin_round(WalkCount { walks, steps });
            }
            states = states.saturating_mul(2);
        }
    }
}

impl Findings {
    fn add(&mut self, space: &mut StateSpace, bfs: &mut Bfs) {
        self.states = bfs.states();
        self.depth = bfs.depth;
        self.is_complete = bfs.is_complete;

        let trace = bfs.lacks_evidence.take().map(|choices| trace_of(space, &choices));
        let doubt = space.doubt_about_test().or_else(|| space.verdicts.doubt_about_evidence(trace.as_ref()));
        self.doubt = self.doubt.take().or(doubt);
    }

    /// Repeats the search's counterexample in an uncached run, and stores the failure. That run passes only if the search has
    /// merged states that differ.
    fn confirm(&mut self, space: &mut StateSpace, counterexample: &Counterexample, is_shortest: bool) {
        // Without the key of a call, the model's replies mean nothing.
        let is_about_history = matches!(counterexample.violation, Violation::History { .. });
        if is_about_history
            && self.doubt.as_ref().is_some_and(|doubt| doubt.kind == DiagnosticKind::MissingKey)
        {
            return;
        }

        self.failure = confirm(space, &counterexample.choices);
        if let Some(failure) = &mut self.failure {
            // A recovery that begins with messages still in flight may fail sooner.
            failure.is_shortest = is_shortest && failure.does_repeat && !space.has_recoveries();
            return;
        }

        let is_of_model = |doubt: &Diagnostic| doubt.kind == DiagnosticKind::UnfitModel;
        self.doubt =
            space.clients.histories.doubt().filter(is_of_model).or_else(|| Some(doubt::unconfirmed(None)));
    }
}
