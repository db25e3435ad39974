//! Pruning: cuts a search short by its reductions, such as that of [`inert`] messages, and by its limits.

pub(in crate::model_check) mod inert;

use super::{Clients, Servers};
use crate::model_check::{
    doubt::SearchLimit,
    reductions::{Reductions, Refutation},
    watch::Watch,
};

/// The reductions and the limits of a search, and whether one of them has ended it.
pub(in crate::model_check) struct Pruning {
    pub(crate) reductions: Reductions,
    refutation: Option<Refutation>,
    /// The number of executed steps that only served to [verify](Self::verify_inert) the reductions.
    verification_steps: usize,
    pub(crate) limits: Limits,
    /// The first limit that was [reached](Self::reach).
    pub(crate) reached_limit: Option<SearchLimit>,
}

/// The limits at which a search, its walks and its recoveries are abandoned. They then report no violation.
#[derive(Clone, Default)]
pub(in crate::model_check) struct Limits {
    /// The deadline and the progress, which only a search has.
    pub(crate) watch: Option<Watch>,
    /// The maximum of the [executed steps](Servers::executed_steps).
    pub(crate) steps: Option<usize>,
    /// Whether a search that grows large also makes random walks.
    pub(crate) has_walks: bool,
}

impl Pruning {
    pub(super) fn new(reductions: Reductions, limits: Limits) -> Self {
        Self { reductions, refutation: None, verification_steps: 0, limits, reached_limit: None }
    }

    /// Notes a limit that has kept a trace from being checked. That ends the search.
    pub(crate) fn reach(&mut self, limit: SearchLimit) {
        self.reached_limit.get_or_insert(limit);
    }

    /// Notes why a reduction does not apply. That ends the search.
    pub(super) fn refute(&mut self, refutation: Refutation) {
        self.refutation = Some(refutation);
    }

    pub(super) fn refutation(&self, servers: &Servers, clients: &Clients) -> Option<Refutation> {
        let histories = &clients.histories;
        if histories.has_anonymous_clients()
            && (servers.has_observed(|node| node.may_know_clients) || histories.may_model_know_clients())
        {
            return Some(Refutation::ClientsAreKnown);
        }

        // A slow start needs a recovery. Tests whose every trace has one never freeze time.
        if self.reductions.freezes_time && servers.has_observed(|node| node.has_started_slowly) {
            return Some(Refutation::TimeMatters);
        }
        self.refutation.clone()
    }

    pub(super) fn must_stop(&self, servers: &Servers, clients: &Clients) -> bool {
        // An uncached run does not rely on the tables, so it goes on when they turn out to be wrong.
        let is_search = self.limits.watch.is_some() && !servers.is_uncached();
        if is_search
            && (servers.needs_clocks()
                || servers.is_nondeterministic()
                || self.refutation(servers, clients).is_some())
        {
            return true;
        }

        if self.limits.steps.is_some_and(|steps| servers.executed_steps() >= steps) {
            return true;
        }
        self.limits.watch.as_ref().is_some_and(|watch| self.reached_limit.is_some() || watch.is_time_up())
    }
}
