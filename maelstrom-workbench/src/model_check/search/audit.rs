//! Audits merged states: checks that states with equal fingerprints also behave equally.
//!
//! Nothing tells whether a node's `Debug` shows all of it. So a search that has relied on it is repeated
//! without merging, which settles the matter if it ends soon. Otherwise every merge is
//! [probed](crate::model_check::local_steps::Probes), and random walks check the properties on real nodes. These can
//! find a counterexample, but prove nothing, so the verdict is then at best unknown.
//!
//! States are merged by their `Debug` text despite this risk, because many nodes can't derive `Hash`: `Cell` and
//! `RefCell` do not implement it. Without merging, a search of such nodes would reach far fewer states.

use std::rc::Rc;

use super::{
    Plan,
    confirm::confirm,
    pass::Pass,
    random_walk::{RandomWalks, WalkCount},
};
use crate::base::layout::role_of;
use crate::model_check::{
    FailingOrder, StateSpace,
    coverage::Audit,
    local_steps::{HiddenState, Merging, Probes},
    state_space::Limits,
};

/// The number of states that the search without merging may find for each step that it may execute.
const STATES_PER_STEP: usize = 10;
/// The divisor of the audit's budget of steps if fingerprints are exact. Such fingerprints are still probed for what they can't
/// cover, such as channels between tasks.
const EXACT_DIVISOR: usize = 30;

/// Audits the merged states of a pass. Returns the pass with the audit's evidence, or a pass without merging that replaces it.
pub(super) fn audit(mut pass: Pass<'_>) -> Result<Pass<'_>, HiddenState> {
    if pass.space.servers.nodes.iter().all(|table| table.merges() == 0) {
        return Ok(pass);
    }

    // The costly audit is for a verdict that rests on `Debug`. An undecided search claims nothing that it could refute.
    let is_exact = !pass.space.servers.has_observed(|node| node.has_inexact_merges);
    let is_decided = pass.result.is_complete || pass.result.failure.is_some();
    let is_thorough = is_decided && !is_exact;

    // A search that is cut off claims nothing at all, or else is audited like the one without a cutoff.
    if pass.plan.cutoff.is_some() && !is_decided {
        return Ok(pass);
    }
    pass.space.pruning.limits.steps = None;

    if is_thorough && let Some(unmerged) = repeat_unmerged(&pass) {
        return Ok(unmerged);
    }

    let steps = pass.space.setup.audit_steps / if is_exact { EXACT_DIVISOR } else { 1 };
    let merges = probe(&mut pass.space, steps, is_thorough)?;

    if is_thorough && pass.result.failure.is_none() {
        pass.result.failure = walk(&mut pass.space, steps);
        pass.result.doubt = pass
            .result
            .doubt
            .or(pass.space.doubt_about_test())
            .or(pass.space.verdicts.doubt_about_evidence(None));
    }

    if pass.space.must_stop() {
        pass.result.is_complete = false;
        pass.result.failure.iter_mut().for_each(|failure| failure.is_shortest = false);
    } else {
        pass.result.audit = Some(Audit::Probed { merges });
        pass.result.unverified_debug = (!is_exact).then(|| types_merged_by_debug(&pass.space));
    }
    Ok(pass)
}

/// Names the versions of each role whose states were merged by their `Debug` output.
fn types_merged_by_debug(space: &StateSpace) -> String {
    let nodes = space.setup.nodes().iter().zip(&space.servers.nodes);
    let roles = nodes.filter(|(_, table)| table.observed.has_inexact_merges).map(|(name, _)| role_of(name));
    let types = roles.filter_map(|role| space.setup.test.config.layout.versions.get(&role)).flatten();

    space.setup.describe_types(&types.map(String::as_str).collect(), " and ")
}

/// Repeats a search without merging states. Returns the new pass if it reaches a verdict within the audit's budget.
fn repeat_unmerged<'p>(merged: &Pass<'p>) -> Option<Pass<'p>> {
    let steps = merged.space.setup.audit_steps;
    let plan =
        Plan { bounds: merged.plan.bounds.states(steps * STATES_PER_STEP), cutoff: None, ..merged.plan };
    let reductions = merged.space.pruning.reductions.clone();
    let mut unmerged = Pass::run(
        plan,
        Merging::Never,
        reductions,
        Limits { steps: Some(steps), has_walks: false, ..merged.space.pruning.limits.clone() },
    );

    let is_refuted = unmerged.space.refutation().is_some();
    let is_confirmed = unmerged.result.is_complete && !is_refuted && merged.result.failure.is_none();

    match &mut unmerged.result.failure {
        Some(failure) => failure.is_shortest &= !is_refuted,
        None if is_confirmed => {}
        None => return None,
    }

    // The number that grows with the bounds is the one to compare.
    unmerged.result.audit = Some(Audit::Unmerged { states: unmerged.result.states });
    unmerged.result.states = merged.result.states;
    Some(unmerged)
}

/// Probes merged states for about `steps` steps, and if `is_thorough` until all merges were tested. Returns the number of tested
/// merges.
fn probe(space: &mut StateSpace, steps: usize, is_thorough: bool) -> Result<usize, HiddenState> {
    let steps_per_node = steps / space.servers.nodes.len();
    let mut taken = 0;

    for node in 0..space.servers.nodes.len() {
        if space.servers.nodes[node].merges() == 0 || space.must_stop() {
            continue;
        }

        let mut probes = Probes::of(&space.servers.nodes[node]);
        let enough = space.servers.nodes[node].observed.steps + steps_per_node;

        while (space.servers.nodes[node].observed.steps < enough || is_thorough && probes.untaken() > 0)
            && !space.must_stop()
        {
            probes.make(&mut space.servers.nodes[node], &mut space.messages)?;
        }
        taken += space.servers.nodes[node].merges() - probes.untaken();
    }

    if space.servers.has_observed(|node| node.has_diverged) { Err(HiddenState) } else { Ok(taken) }
}

/// Makes random walks for about `steps` steps, the longest scripts first, and returns a counterexample if one fails. Walks see
/// hidden state that only a property reads.
fn walk(space: &mut StateSpace, steps: usize) -> Option<FailingOrder> {
    const WALKS_PER_TURN: u64 = 10;

    let setup = Rc::clone(&space.setup);
    let enough = space.servers.executed_steps() + steps;
    let mut walks = RandomWalks::new(setup.test.config.seed);

    for scripts in setup.scripts.iter().rev().cycle() {
        space.load_scripts(scripts);

        for _ in 0..WALKS_PER_TURN {
            if space.servers.executed_steps() >= enough || space.must_stop() {
                return None;
            }
            if let Some(found) = walks.run(space, WalkCount { walks: walks.made.walks + 1, steps: 0 }) {
                return confirm(space, &found.choices);
            }
        }
    }
    None
}
