//! One pass over all client scripts, with one rule for which states are merged.

use std::{rc::Rc, sync::atomic::AtomicBool};

use super::{
    Plan,
    job::{Findings, Job},
};
use crate::{
    harness::{
        properties::Reach,
        record::{Diagnostic, DiagnosticKind},
    },
    model_check::{
        Address, Exploration, Oracle, StateSpace,
        coverage::{Coverage, EnumeratedOperations, changes, versions},
        doubt,
        local_steps::Merging,
        reductions::Reductions,
        state_space::Limits,
        trace::{Origin, Outcome},
    },
};

pub(super) struct Pass<'p> {
    pub(super) plan: Plan<'p>,
    pub(super) space: StateSpace,
    pub(super) result: Exploration,
    /// The diagnostic for a client whose scenario has ended in no trace, if there is one.
    unfinished_client: Option<Diagnostic>,
    domain: EnumeratedOperations,
    /// The number of jobs in the pass, one for each initial state.
    jobs: usize,
}

impl<'p> Pass<'p> {
    /// Runs a pass over all client scripts, up to the first counterexample.
    pub(super) fn run(plan: Plan<'p>, merging: Merging, reductions: Reductions, limits: Limits) -> Self {
        let setup = Rc::new(plan.setup());
        let result = Exploration::of_search(setup.name(), setup.bounds);
        let space = StateSpace::for_search(setup, merging, reductions, limits);

        let mut pass = Self {
            plan,
            space,
            result,
            unfinished_client: None,
            domain: EnumeratedOperations::default(),
            jobs: 0,
        };
        pass.search_all_scripts();
        pass
    }

    /// Returns the pass's result, with its missing evidence, its warnings and its coverage.
    pub(super) fn into_result(self) -> Exploration {
        let Self { mut space, mut result, unfinished_client, domain, jobs, .. } = self;

        if result.failure.is_some() {
            result.doubt = result.doubt.filter(|doubt| doubt.kind.is_about_determinism());
            return result;
        }

        let bounds = space.setup.bounds;
        result.executed_steps = space.servers.executed_steps();
        result.has_read_clock = space.servers.has_observed(|node| node.has_read_clock);
        result.has_read_stopped_clock = bounds.timers > 0
            && !bounds.has_synchronized_clocks
            && space.servers.nodes.len() > 1
            && space.servers.has_observed(|node| node.has_read_stopped_clock);

        if result.is_complete {
            let reach = Reach {
                later_states: result.states.saturating_sub(jobs),
                depth: result.depth,
                lacks_judged_end: space.recovery.has_end_checks && !space.verdicts.has_judged_end,
            };
            result.doubt = result.doubt.or(space
                .verdicts
                .early_ends
                .doubt_about_traces(&reach)
                .map(|ended| doubt::ended_early(&ended)));

            result.unreached = space.properties.monitor.unreached().next().map(str::to_owned);

            match space.verdicts.evidence.assess(&space.setup) {
                Ok(warnings) => result.warnings.extend(warnings),
                Err(doubt) => result.doubt = result.doubt.or(Some(doubt)),
            }
            result.doubt = result.doubt.or(unfinished_client);

            match versions::assess(&space) {
                Ok(warnings) => result.warnings.extend(warnings),
                Err(doubt) => result.doubt = result.doubt.or(Some(doubt)),
            }
            result.warnings.extend(changes::impossible(&space));
        }

        result.doubt = result.doubt.or(space.verdicts.unanswered.doubt());

        // What keeps a test from its evidence is often an error within a node.
        let is_unknown = result.doubt.is_some() || result.unreached.is_some();
        result.warnings.extend(space.servers.take_warnings(is_unknown));
        result.warnings.extend(space.servers.noticed_warnings(result.is_complete));
        result.warnings.extend(space.verdicts.unanswered.warnings());
        result.warnings.extend(space.properties.hollow_warnings(&space.messages));
        result.bounds_of_changes = changes::bounds(&space.setup);

        let may_have_skipped = result.kind_of_doubt().is_some_and(DiagnosticKind::is_about_determinism);
        let is_exhaustive = result.is_complete && !may_have_skipped;
        let has_unverified_debug = result.unverified_debug.is_some();
        result.coverage =
            Some(Coverage::new(&space, result.scripts, has_unverified_debug, domain, is_exhaustive));
        result
    }

    fn search_all_scripts(&mut self) {
        let setup = Rc::clone(&self.space.setup);
        let is_sample = |origin| matches!(origin, Some(Origin::Sample(_)));

        let starts = self.space.start_outcome_counts();
        let starts_per_script = starts.iter().fold(1_usize, |all, count| all.saturating_mul((*count).into()));
        let jobs = setup.scripts.len().saturating_mul(starts_per_script);
        let has_walks = self.space.pruning.limits.has_walks;
        let mut complete = 0;
        let mut begun = 0;
        let mut incomplete_scripts = Vec::new();
        self.jobs = jobs;

        let scripts = &mut self.result.scripts;
        scripts.samples = setup.scripts.iter().filter(|scripts| is_sample(scripts.origin)).count();
        scripts.is_enumerated =
            setup.scripts.iter().any(|scripts| scripts.origin == Some(Origin::Enumerated));

        for (index, scripts) in setup.scripts.iter().enumerate() {
            self.space.load_scripts(scripts);
            let complete_before = complete;

            for start in 0..starts_per_script {
                // What one job leaves goes to the later ones, of which the enumeration is the last.
                let share = self.plan.bounds.states.saturating_sub(self.result.states) / (jobs - begun);

                let job = Job {
                    plan: self.plan,
                    number: begun as u64,
                    walked_scripts: (index..setup.scripts.len())
                        .chain(incomplete_scripts.iter().copied())
                        .collect(),
                    start_outcomes: outcomes_of_start(start, &starts),
                    max_states: share,
                    cutoff: self.states_until_cutoff(),
                    min_walks: has_walks.then(|| setup.bounds.walks.div_ceil(jobs as u64)),
                    has_walk_failed: AtomicBool::new(false),
                };

                let findings = job.run(&mut self.space);
                begun += 1;
                complete += usize::from(findings.is_complete);
                self.add(findings, jobs);

                if self.is_over() {
                    break;
                }
            }

            let is_complete = complete - complete_before == starts_per_script;
            incomplete_scripts.extend((!is_complete).then_some(index));
            self.add_evidence(is_sample(scripts.origin), is_complete);
            if self.is_over() {
                break;
            }
        }
        self.result.is_complete = complete == jobs;
    }

    fn add(&mut self, findings: Findings, jobs: usize) {
        let result = &mut self.result;
        result.states += findings.states;
        result.depth = result.depth.max(findings.depth);
        result.walks += findings.walked.walks;
        result.steps_of_walks += findings.walked.steps;

        let decisive = findings.doubt.clone().filter(|doubt| doubt.kind.is_about_determinism());
        result.doubt = decisive.or(result.doubt.take()).or(findings.doubt);

        result.failure = findings.failure;
        if let Some(failure) = &mut result.failure {
            // Another job may fail sooner.
            failure.is_shortest &= jobs == 1;
        }
    }

    /// Notes what the histories of the current scripts have shown.
    fn add_evidence(&mut self, is_sample: bool, is_complete: bool) {
        let space = &mut self.space;
        space.verdicts.add_scripts(&space.clients.histories);
        space.clients.domains().for_each(|domain| self.domain.add(domain));

        // The result of an incomplete search needs no evidence, and there may be no time left to collect it.
        if is_complete {
            space.verdicts.evidence.add_exchanges(&space.clients.histories, &space.messages);
        }

        self.result.scripts.begun_samples += usize::from(is_sample);
        self.result.scripts.complete_samples += usize::from(is_sample && is_complete);

        // A sampled script may ask for what can't be served. One trace in which a scenario ends is enough.
        if matches!(space.setup.oracle, Oracle::Calls { .. }) && !is_sample {
            self.unfinished_client = space.clients.histories.unfinished_client().map(|client| {
                doubt::unfinished_scenario(
                    space.messages.name(Address::Client(client)),
                    space.clients.histories.error_of(client).as_deref(),
                )
            });
        }
    }

    fn states_until_cutoff(&self) -> usize {
        self.plan.cutoff.map_or(usize::MAX, |cutoff| cutoff.saturating_sub(self.result.states))
    }

    fn is_over(&self) -> bool {
        self.result.failure.is_some()
            || self.states_until_cutoff() == 0
            || self.result.kind_of_doubt().is_some_and(DiagnosticKind::is_about_determinism)
            || self.result.kind_of_doubt() == Some(&DiagnosticKind::SearchLimit)
            || self.space.must_stop()
    }
}

/// Decodes `number` into one outcome for each node's start. `counts` has the number of outcomes of each node.
fn outcomes_of_start(mut number: usize, counts: &[u16]) -> Vec<Outcome> {
    let outcome = |count: &u16| {
        let digit = number % usize::from(*count);
        number /= usize::from(*count);
        Outcome(u16::try_from(digit).expect("it is below a `u16`"))
    };
    counts.iter().map(outcome).collect()
}
