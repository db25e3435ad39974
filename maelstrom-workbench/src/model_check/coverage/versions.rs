//! Collects evidence for each version and role separately, since the requests that one has served say nothing
//! about another.

use std::collections::BTreeSet;

use maelstrom_check::__private::{Asked, Outcome, Tally};

use crate::{
    base::layout::role_of,
    harness::{
        detectors::unreadable::version_name,
        record::{Diagnostic, DiagnosticKind},
    },
    model_check::{Oracle, StateSpace, ids::RosterId},
};

/// The nodes of a role that run the same version. Nodes that joined later form a separate group from the initial members.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    role: String,
    version: usize,
    has_joined: bool,
}

/// Returns why a complete search is not valid for some kind of node, or else warnings about it.
pub(crate) fn assess(space: &StateSpace) -> Result<Vec<String>, Diagnostic> {
    let layout = &space.setup.test.config.layout;
    if layout.versions.len() <= 1 && !layout.has_upgrades() && layout.spare_nodes.is_empty() {
        return Ok(Vec::new());
    }

    // A scenario may be about refusals, and a node that joins may have to be added first.
    let has_load = !matches!(space.setup.oracle, Oracle::Calls { has_load: false, .. });
    let tally = tally_requests(space);
    let answers = tally.by(|asked| Some((Group::new(space, asked)?, &asked.f)));
    let (served, unserved): (Vec<_>, Vec<_>) = answers.iter().partition(|(_, outcomes)| outcomes.is_served());

    let mut warnings = Vec::new();
    for ((group, f), outcomes) in unserved {
        let serves_nothing = served.iter().all(|((other, _), _)| other != group);
        let is_served_by_others = served.iter().any(|((other, its_f), _)| {
            its_f == f && other.role == group.role && other.version <= group.version
        });
        if !serves_nothing && !is_served_by_others {
            continue;
        }

        // A node may well mean a definite error.
        let text =
            format!("{} served no `{f}` in any trace ({})", group.name(space), outcomes.describe_error());
        if outcomes.best < Outcome::DefiniteError || serves_nothing && has_load && !group.has_joined {
            return Err(Diagnostic::new(
                DiagnosticKind::NeverServed,
                format!("{text}. Is it broken, or does it need `timers`?"),
            ));
        }
        warnings.push(text);
    }
    Ok(warnings)
}

/// Counts the requests that nodes have got in any step, also those of other nodes.
fn tally_requests(space: &StateSpace) -> Tally {
    let messages = &space.messages;
    let mut exchanges = BTreeSet::new();

    // A node can pass a request on to another, which then replies.
    let mut passed_on = BTreeSet::new();
    for (reply, received) in space.servers.nodes.iter().flat_map(|table| table.replies(messages)) {
        match received {
            Some(received) => exchanges.insert((received, Some(reply))),
            None => passed_on.insert((&messages.get(reply).label().dest, messages.get(reply).in_reply_to)),
        };
    }

    for received in space.servers.nodes.iter().flat_map(|table| table.requests(messages)) {
        let request = messages.get(received.request);
        if !passed_on.contains(&(&request.label().src, request.msg_id)) {
            exchanges.insert((received, None));
        }
    }

    let mut tally = Tally::default();
    for (received, reply) in exchanges {
        let request = messages.get(received.request);
        let node = Some((&request.label().dest).into());
        let asked = Asked { f: request.function().into(), node, version: received.version, is_final: false };
        tally.add(asked, &messages.outcome(reply));
    }
    tally
}

impl Group {
    fn new(space: &StateSpace, asked: &Asked) -> Option<Self> {
        let name = asked.node.as_deref()?;
        let node = space.setup.nodes().iter().position(|node| node == name)?;
        let has_joined = !space.servers.rosters.get(RosterId::INITIAL).is_founder(node);

        Some(Self { role: role_of(name), version: asked.version, has_joined })
    }

    fn name(&self, space: &StateSpace) -> String {
        let version = version_name(&space.setup.test.config.layout, &self.role, self.version);
        let name = if version.is_empty() { &self.role } else { version.as_str() };
        let joined = if self.has_joined { ", at a node that has joined," } else { "" };

        format!("`{name}`{joined}")
    }
}
