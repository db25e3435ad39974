//! Whether faults fit a cluster. One that can't happen would let a test pass that has tested nothing.

use std::collections::BTreeSet;

use super::{FaultKind, LinkFaultKind, Nemesis, NodeChange};
use crate::base::{
    input::listed,
    layout::{Layout, Roster, role_of},
};

/// Checks that a cluster has the roles that its layout and its faults name, and that each fault can happen in it.
///
/// # Errors
/// The first thing that does not fit.
pub fn check_fitness(nodes: &[String], layout: &Layout, nemeses: &[Nemesis]) -> Result<(), String> {
    let roles: BTreeSet<String> = nodes.iter().map(|node| role_of(node)).collect();
    let aimed = nemeses.iter().filter_map(|nemesis| -> Option<&str> { nemesis.role });
    let mut named = layout.client_roles.iter().map(String::as_str).chain(aimed);

    if let Some(unknown) = named.find(|role| !roles.contains(*role)) {
        let roles: Vec<String> = roles.into_iter().collect();
        return Err(format!("no node has the role `{unknown}`; there are {}", listed(&roles)));
    }

    let roster = Roster::new(nodes, layout);
    for nemesis in nemeses {
        if let Some(lack) = lack_of(nemesis, &roster, layout, nemeses) {
            // An interval has nothing to do with it.
            return Err(format!("the fault `{}` {lack}", Nemesis { interval: None, ..*nemesis }));
        }
    }
    Ok(())
}

/// Returns why a fault can't happen.
fn lack_of(nemesis: &Nemesis, roster: &Roster, layout: &Layout, all: &[Nemesis]) -> Option<&'static str> {
    let has_candidates = |change| !roster.candidates(change, nemesis.role).is_empty();
    let has = |change| all.iter().any(|other| other.kind == FaultKind::Node(change));

    match nemesis.kind {
        FaultKind::Messages(_) if nemesis.role.is_some() => {
            Some("hits all links, and can't be aimed at a role; `partition`, `one-way` and `hold` can")
        }
        FaultKind::Messages(LinkFaultKind::Reorder) if layout.ordered_links => {
            Some("can't happen on ordered links; `hold` and `slow` delay messages in order")
        }
        FaultKind::Node(NodeChange::Upgrade | NodeChange::Downgrade)
            if !has_candidates(NodeChange::Upgrade) =>
        {
            Some("needs a second version of the node")
        }
        FaultKind::Node(NodeChange::Join) if !has_candidates(NodeChange::Join) => Some("needs spare nodes"),
        FaultKind::Node(NodeChange::Leave)
            if !has_candidates(NodeChange::Leave) && !has(NodeChange::Join) =>
        {
            Some("needs three nodes of a role, or nodes that join: it keeps a majority of each role")
        }
        _ => None,
    }
}
