//! Naive rules without identities and claims, which the generated histories have to refute.

use std::time::Duration;

use maelstrom_admin::Status;

use crate::rules::{
    Decision, Neighbours, Refusal,
    report::{NodeState, Report},
};

pub(super) fn decide(own: &Report, neighbours: &Neighbours, now: Duration) -> Result<Decision, Refusal> {
    let replaces = |one: &Status, other: &Status| one.is_restored && one.generation > other.generation;
    let rank = |report: &Report| (report.state == NodeState::Unstarted, report.started, report.host.clone());
    let mut has_rival = false;

    for other in neighbours.all() {
        match own.in_cluster().zip(other.in_cluster()) {
            Some((mine, theirs)) if replaces(theirs, mine) => return Err(Refusal::Replaced),
            Some((mine, theirs)) if replaces(mine, theirs) => continue,
            Some((mine, theirs)) => has_rival |= theirs.has_leader && theirs.cluster != mine.cluster,
            None => {}
        }

        if own.node == other.node && rank(own) > rank(other) {
            return Err(Refusal::SameId);
        }
    }

    let is_useful = own.is_plain() || own.has_leader() || !neighbours.has_any_a_leader(now);
    Ok(Decision {
        may_start: now >= Duration::from_millis(300),
        takes_requests: own.state == NodeState::Running && is_useful && !has_rival,
        ..Decision::default()
    })
}
