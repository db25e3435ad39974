//! Finds the problems that `status` reports about the links and certificates of hosts that connect to each
//! other.

use std::collections::BTreeMap;

use maelstrom::{Error, NodeId, Result};

use super::{
    Reports,
    findings::{Note, Problem},
};

/// The remaining validity, in seconds, below which a certificate is reported as expiring. The Prometheus alert has the same
/// threshold.
pub(crate) const EXPIRY_WARNING_S: u64 = 30 * 86_400;
const OPERATOR: &str = "this command";

/// Returns the problems with links and credentials. A member that can't reach another might not be able to lead. All members that
/// report the same failure share one problem.
pub(super) fn problems(
    reports: &Reports,
    of_operator: Option<&BTreeMap<NodeId, Option<String>>>,
) -> Vec<Problem> {
    let expected = reports.expected();
    let mut unreachable = BTreeMap::<String, Vec<&str>>::new();
    let mut problems = Vec::new();

    for report in reports.0.iter().filter(|report| expected.contains(&report.node)) {
        let Some(network) = &report.network else { continue };

        for peer in expected.iter().filter(|peer| **peer != report.node) {
            if let Some(failure) = failure_of(&network.links, peer) {
                unreachable.entry(failure).or_default().push(&report.node);
            }
        }
        if let Some(failure) = network.folder_failure.clone() {
            problems.push(Problem::WrongFolder { node: report.node.clone(), failure });
        }
    }

    // The operator's links only explain the reports that are missing.
    let silent = expected.iter().filter(|name| reports.of(name).is_none());
    for failure in silent.filter_map(|name| failure_of(of_operator?, name)) {
        unreachable.entry(failure).or_default().push(OPERATOR);
    }

    problems.extend(
        unreachable.into_iter().map(|(failure, hosts)| Problem::Unreachable { who: joined(&hosts), failure }),
    );
    problems
}

/// Returns a list such as "n1, n2 and n3".
fn joined(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// Fails unless the operator and all members that answer reach a node. With a vote, it would otherwise weaken the majority.
pub(crate) fn require_links(
    reports: &Reports,
    of_operator: Option<&BTreeMap<NodeId, Option<String>>>,
    node: &NodeId,
) -> Result<()> {
    let expected = reports.expected();
    let others = reports.0.iter().filter(|report| report.node != *node && expected.contains(&report.node));
    let of_members =
        others.filter_map(|report| Some((report.node.as_str(), &report.network.as_ref()?.links)));

    for (who, links) in of_operator.map(|links| (OPERATOR, links)).into_iter().chain(of_members) {
        if let Some(failure) = failure_of(links, node) {
            return Err(Error::temporarily_unavailable(Problem::Unreachable {
                who: who.to_owned(),
                failure,
            }));
        }
    }
    Ok(())
}

pub(super) fn notes(reports: &Reports) -> impl Iterator<Item = Note> {
    let mut expiring = BTreeMap::new();
    let certificates =
        reports.0.iter().flat_map(|report| &report.network).flat_map(|network| &network.certificates);

    for (holder, remaining_s) in certificates.filter(|(_, remaining_s)| **remaining_s < EXPIRY_WARNING_S) {
        let least = expiring.entry(holder.clone()).or_insert(u64::MAX);
        *least = (*least).min(*remaining_s);
    }
    expiring.into_iter().map(|(holder, remaining_s)| Note::Expiring { holder, remaining_s })
}

/// Returns why the link to `member` is missing or down, if it is. The text begins with the member's name.
fn failure_of(links: &BTreeMap<NodeId, Option<String>>, member: &NodeId) -> Option<String> {
    let unlisted = || {
        Some(format!(
            "{member}: the credentials lack its address: run `set-addresses`, and copy the credentials again"
        ))
    };
    links.get(member).map_or_else(unlisted, Clone::clone)
}
