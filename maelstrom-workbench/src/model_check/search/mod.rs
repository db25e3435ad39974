//! Runs a model check, from its setup to its result.
//!
//! A [`pass`] gives each set of client scripts a [`job`]: a [breadth-first search](bfs), and if that grows
//! large, [random walks](random_walk), of which a failing one is [shrunk](shrink). The first pass merges as many
//! states as it can. If that turns out to be too many, in the pass or in its [`audit`], another one merges fewer.
//! A search that is too large goes on with [`smaller_bounds`], and one with free clocks may go on with [`one_clock`].

mod audit;
mod bfs;
mod confirm;
mod frontier;
mod job;
mod one_clock;
mod pass;
mod random_walk;
mod shrink;
mod smaller_bounds;
mod walker;

use self::{audit::audit, confirm::fails_in_replay, pass::Pass};
use super::{
    Bounds, Exploration, Setup,
    local_steps::{HiddenState, Merging},
    reductions::{Reductions, Refutation},
    state_space::Limits,
    watch::Watch,
};
use crate::{
    base::{clock::AwakeInstant, speed::suggest_faster_build},
    harness::{panics, record::DiagnosticKind},
    model_check::{doubt, trace::Origin},
};

/// The inputs of a search: how to create its setup, its client scripts and its bounds.
#[derive(Clone, Copy)]
pub(crate) struct Plan<'p> {
    /// Creates a setup with scripts of these origins. Nodes can't be sent between threads, so each thread needs
    /// its own.
    pub(crate) create_setup: &'p (dyn Fn(Bounds, &[Origin]) -> Setup + Sync),
    pub(crate) origins: &'p [Origin],
    pub(crate) bounds: Bounds,
    /// The number of states after which the search is cut off. Unlike the bound on states, it is not divided among the scripts,
    /// so the search is a prefix of the same search without a cutoff.
    pub(crate) cutoff: Option<usize>,
}

/// What a pass has wrongly assumed to be irrelevant, so that the search has to be repeated.
enum Difference {
    Clocks,
    /// A node distinguishes requests by their ids.
    RequestIds,
    HiddenState,
    Reduction(Refutation),
}

/// Searches for a counterexample.
pub(crate) fn check(plan: Plan<'_>) -> Exploration {
    let start = AwakeInstant::now();
    let watch = Watch::new(start, plan.bounds.time);

    let mut result = search(plan, &watch);
    if result.is_too_large() {
        result = smaller_bounds::add(result, plan, &watch.clone().in_reserve());
    }
    result = one_clock::add(result, plan, watch);
    result.time = start.elapsed();

    suggest_faster_build();
    result
}

/// Like [`check`], in a tenth of the time and without smaller bounds.
pub(crate) fn check_briefly(plan: Plan<'_>) -> Exploration {
    let start = AwakeInstant::now();
    let mut result = search(plan, &Watch::briefly(start, plan.bounds.time));

    // No further search follows a pass, so its search with one clock must not be cut short.
    if result.is_complete && result.failure.is_none() {
        result = one_clock::add(result, plan, Watch::new(start, plan.bounds.time));
    }
    result.time = start.elapsed();
    result
}

fn search(plan: Plan<'_>, watch: &Watch) -> Exploration {
    search_within(plan, &Limits { watch: Some(watch.clone()), steps: None, has_walks: true })
}

/// Repeats the search, with less merging or fewer reductions each time, until no assumption of a pass turns out to be wrong.
fn search_within(mut plan: Plan<'_>, limits: &Limits) -> Exploration {
    // Each further pass gives up one assumption for good, so there are only a few.
    let mut merging = Merging::IgnoringClocks;
    let mut reductions = Reductions::within(plan.bounds);

    let mut witness = None;
    let mut pass = panics::without_messages(|| {
        loop {
            let pass = Pass::run(plan, merging, reductions.clone(), limits.clone());
            let was_time_frozen = pass.space.pruning.reductions.freezes_time;
            witness = witness_despite_refutation(&pass).or(witness.take());

            match verify(pass) {
                Ok(pass) => return pass,
                Err(Difference::Clocks) => {
                    merging = Merging::WithClocks;
                    reductions.withdraw(Refutation::TimeMatters);
                }
                Err(Difference::RequestIds) => plan.bounds.may_reuse_ids = false,
                // A new timer comes after those that were set before, so their order can show after all.
                Err(Difference::HiddenState) if was_time_frozen => {
                    reductions.withdraw(Refutation::TimeMatters);
                }
                Err(Difference::HiddenState) => merging = Merging::Never,
                Err(Difference::Reduction(refutation)) => reductions.withdraw(refutation),
            }
        }
    });

    pass.result.hint = hint(&pass, merging);
    witness.filter(|_| pass.result.failure.is_none()).unwrap_or_else(|| pass.into_result())
}

/// Returns the result of a pass that has found a counterexample although one of its reductions was refuted. A shorter
/// counterexample may exist, but the next pass may not get as far.
fn witness_despite_refutation(pass: &Pass<'_>) -> Option<Exploration> {
    pass.space.refutation()?;
    let mut result = pass.result.clone();

    result.failure.as_mut().filter(|failure| fails_in_replay(pass.plan, failure))?.is_shortest = false;
    result.doubt = None;
    Some(result)
}

impl Plan<'_> {
    fn setup(self) -> Setup {
        (self.create_setup)(self.bounds, self.origins)
    }
}

/// Checks what a pass has assumed. Returns the pass, or a better one, unless the search has to begin again.
fn verify(mut pass: Pass<'_>) -> Result<Pass<'_>, Difference> {
    // Nothing that was merged bears on a counterexample, except for the claim that none is shorter.
    let relies_on_merging = pass.result.failure.as_ref().is_none_or(|failure| failure.is_shortest);

    if relies_on_merging && let Some(refutation) = pass.space.refutation() {
        return Err(Difference::Reduction(refutation));
    }
    if relies_on_merging && pass.space.servers.merging != Merging::Never {
        if pass.space.servers.needs_clocks() {
            return Err(Difference::Clocks);
        }
        if pass.result.kind_of_doubt() == Some(&DiagnosticKind::Unconfirmed) {
            return Err(Difference::HiddenState);
        }
        pass = audit(pass).map_err(|HiddenState| Difference::HiddenState)?;
    }

    if let Some(failure) = &pass.result.failure {
        if !fails_in_replay(pass.plan, failure) {
            // A replay never uses an id again, so the node may have failed only because the search did.
            if !pass.plan.bounds.has_unique_ids() {
                return Err(Difference::RequestIds);
            }

            // A wrong history is a witness all the same. An assertion may have seen what earlier runs left.
            pass.result.doubt = Some(doubt::unconfirmed(Some(&failure.reason)));
            pass.result.failure.take_if(|failure| !failure.run.problems.is_empty());
        }
        return Ok(pass);
    }

    let space = &mut pass.space;
    space.servers.repeat_last_paths(&space.messages);

    // A node that diverges is called nondeterministic only once merged states are ruled out as the cause.
    match space.servers.nodes.iter().position(|table| table.observed.has_diverged) {
        Some(_) if space.servers.merging != Merging::Never => return Err(Difference::HiddenState),
        Some(node) => {
            pass.result.doubt = Some(doubt::nondeterministic(&space.setup.nodes()[node]));
        }
        None => {}
    }
    Ok(pass)
}

/// Explains why some states could not be merged, if so, and how the user can reduce the number of states.
fn hint(pass: &Pass<'_>, merging: Merging) -> Option<String> {
    let setup = &pass.space.setup;
    let all_types = setup.node_types();
    let has_one_type = all_types.len() <= 1;

    let hidden_types = pass.space.servers.nodes.iter().zip(setup.nodes()).filter_map(|(table, node)| {
        setup.test.config.layout.version_name(node, table.observed.hidden_version?)
    });

    let reason = if pass.result.kind_of_doubt().is_some_and(DiagnosticKind::is_about_determinism) {
        return None;
    } else if merging == Merging::Never {
        let node = setup.describe_types(&all_types, " or ");
        format!("no states were merged, since {node} has states that look equal and behave differently")
    } else if pass.space.servers.has_observed(|node| node.hidden_version.is_some()) {
        let node = setup.describe_types(&hidden_types.collect(), " or ");
        format!(
            "states were kept apart where {node} has no `Debug`, or that omits something, as for a `Mutex`"
        )
    } else {
        return None;
    };

    let method = if has_one_type { "fingerprint" } else { "fingerprint_of" };
    Some(format!(
        "{reason}. With an exact fingerprint there are fewer: implement `Hash`, or use `Simulation::{method}`"
    ))
}
