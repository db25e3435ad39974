//! Checks that a test's faults are possible in its cluster. With an impossible fault, a test would pass
//! without having tested anything.

use std::{collections::BTreeSet, fmt};

use super::{FaultKind, LinkFaultKind, Nemesis, NodeChange};
use crate::base::{
    input::listed,
    layout::{Layout, Roster, role_of},
};

/// Why the roles or faults of a test are impossible in its cluster.
#[derive(Clone, Debug)]
pub enum Unfit {
    /// The test names a role that no node has. The fields are that role, and the roles that the nodes do
    /// have.
    UnknownRole(String, Vec<String>),
    /// This fault can't happen.
    Fault(Nemesis, Lack),
}

/// What a cluster lacks for a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lack {
    /// The fault is aimed at a role, but hits all links.
    Aim,
    /// The fault is aimed at a role, but hits all nodes.
    AimAtNodes,
    /// Links on which messages can overtake each other.
    UnorderedLinks,
    /// A second version of the node.
    Version,
    /// Nodes that can join.
    SpareNodes,
    /// Nodes that can leave.
    Members,
}

/// Checks that a cluster has the roles that its layout and its faults name, and that each fault can happen in it.
///
/// # Errors
/// The first thing that does not fit.
pub fn check_fitness(nodes: &[String], layout: &Layout, nemeses: &[Nemesis]) -> Result<(), Unfit> {
    let roles: BTreeSet<String> = nodes.iter().map(|node| role_of(node)).collect();
    let aimed = nemeses.iter().filter_map(|nemesis| -> Option<&str> { nemesis.role });
    let mut named = layout.client_roles.iter().map(String::as_str).chain(aimed);

    if let Some(unknown) = named.find(|role| !roles.contains(*role)) {
        return Err(Unfit::UnknownRole(unknown.to_owned(), roles.into_iter().collect()));
    }

    let roster = Roster::new(nodes, layout);
    for nemesis in nemeses {
        if let Some(lack) = lack_of(nemesis, &roster, layout, nemeses) {
            // An interval has nothing to do with it.
            return Err(Unfit::Fault(Nemesis { interval: None, ..*nemesis }, lack));
        }
    }
    Ok(())
}

/// Returns why a fault can't happen.
fn lack_of(nemesis: &Nemesis, roster: &Roster, layout: &Layout, all: &[Nemesis]) -> Option<Lack> {
    let has_candidates = |change| !roster.candidates(change, nemesis.role).is_empty();
    let has = |change| all.iter().any(|other| other.kind == FaultKind::Node(change));

    match nemesis.kind {
        FaultKind::Messages(_) if nemesis.role.is_some() => Some(Lack::Aim),
        FaultKind::TimeJump if nemesis.role.is_some() => Some(Lack::AimAtNodes),
        FaultKind::Messages(LinkFaultKind::Reorder) if layout.ordered_links => Some(Lack::UnorderedLinks),
        FaultKind::Node(NodeChange::Upgrade | NodeChange::Downgrade)
            if !has_candidates(NodeChange::Upgrade) =>
        {
            Some(Lack::Version)
        }
        FaultKind::Node(NodeChange::Join) if !has_candidates(NodeChange::Join) => Some(Lack::SpareNodes),
        FaultKind::Node(NodeChange::Leave)
            if !has_candidates(NodeChange::Leave) && !has(NodeChange::Join) =>
        {
            Some(Lack::Members)
        }
        _ => None,
    }
}

impl fmt::Display for Unfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownRole(role, known) => {
                write!(f, "no node has the role `{role}`; there are {}", listed(known))
            }
            Self::Fault(fault, lack) => write!(f, "the fault `{fault}` {lack}"),
        }
    }
}

impl fmt::Display for Lack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Aim => {
                "hits all links, and can't be aimed at a role; `partition`, `one-way` and `hold` can"
            }
            Self::AimAtNodes => "hits all nodes, and can't be aimed at a role; `pause` and `clock` can",
            Self::UnorderedLinks => {
                "can't happen on ordered links; `hold` and `slow` delay messages in order"
            }
            Self::Version => "needs a second version of the node",
            Self::SpareNodes => "needs spare nodes",
            Self::Members => {
                "needs three nodes of a role, or nodes that join: it keeps a majority of each role"
            }
        })
    }
}
