//! The evidence for each kind of node: what one version or role has served says nothing about another.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    base::layout::role_of,
    harness::{
        reply::{ErrorClass, ErrorReply},
        unreadable::version_name,
    },
    model_check::{
        Oracle, StateSpace,
        doubt::Doubt,
        ids::{MessageId, RosterId},
        messages::Message,
    },
};

/// The nodes of a role that run one version, and that have all joined or all not.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    role: String,
    version: usize,
    has_joined: bool,
}

/// The best that a group has done with a type of request in any trace.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Answer {
    Silent,
    /// With this indefinite error.
    Broken(String),
    /// With this definite error, which a node may well mean.
    Refused(String),
    Served,
}

/// The answers of a group, by the types of requests.
type Answers = BTreeMap<String, Answer>;

/// Returns why a complete search is not valid for some kind of node, or else warnings about it.
pub(crate) fn assess(space: &StateSpace) -> Result<Vec<String>, Doubt> {
    let layout = &space.setup.test.config.layout;
    if layout.versions.len() <= 1 && !layout.has_upgrades() && layout.spare_nodes.is_empty() {
        return Ok(Vec::new());
    }

    // A scenario may be about refusals, and a node that joins may have to be added first.
    let has_load = !matches!(space.setup.oracle, Oracle::Calls { has_load: false, .. });
    let groups = answers_of_groups(space);
    let mut warnings = Vec::new();

    for (group, answers) in &groups {
        let serves_nothing = answers.values().all(|answer| *answer != Answer::Served);

        for (kind, answer) in answers.iter().filter(|(_, answer)| **answer != Answer::Served) {
            let is_served_by_others = groups.iter().any(|(other, answers)| {
                let is_comparable = other.role == group.role && other.version <= group.version;
                is_comparable && answers.get(kind) == Some(&Answer::Served)
            });
            if !serves_nothing && !is_served_by_others {
                continue;
            }

            let text = format!("{} served no `{kind}` in any trace ({})", group.name(space), answer.error());
            let is_refusal = matches!(answer, Answer::Refused(_));
            if !is_refusal || serves_nothing && has_load && !group.has_joined {
                return Err(Doubt::UnservingNodes(format!(
                    "{text}. Is it broken, or does it need `timers`?"
                )));
            }
            warnings.push(text);
        }
    }
    Ok(warnings)
}

fn answers_of_groups(space: &StateSpace) -> BTreeMap<Group, Answers> {
    let messages = &space.messages;
    let mut groups: BTreeMap<Group, Answers> = BTreeMap::new();
    let mut add = |node: usize, version, request: MessageId, answer: Answer| {
        let kind = messages.get(request).label().kind.clone();
        let best =
            groups.entry(Group::new(space, node, version)).or_default().entry(kind).or_insert(Answer::Silent);
        *best = answer.max(best.clone());
    };

    // A node can pass a request on to another, which then replies.
    let mut passed_on = BTreeSet::new();
    for (node, table) in space.nodes.iter().enumerate() {
        for (reply, received) in table.replies(messages).collect::<BTreeSet<_>>() {
            let reply = messages.get(reply);
            match received {
                Some(received) => add(node, received.version, received.request, Answer::of(reply)),
                None => passed_on.extend([(&reply.label().dest, reply.in_reply_to)]),
            }
        }
    }

    for (node, table) in space.nodes.iter().enumerate() {
        for received in table.requests(messages).collect::<BTreeSet<_>>() {
            let request = messages.get(received.request);
            if !passed_on.contains(&(&request.label().src, request.msg_id)) {
                add(node, received.version, received.request, Answer::Silent);
            }
        }
    }
    groups
}

impl Group {
    fn new(space: &StateSpace, node: usize, version: usize) -> Self {
        let has_joined = !space.rosters.get(RosterId::INITIAL).is_founder(node);
        Self { role: role_of(&space.setup.nodes()[node]), version, has_joined }
    }

    fn name(&self, space: &StateSpace) -> String {
        let version = version_name(&space.setup.test.config.layout, &self.role, self.version);
        let name = if version.is_empty() { &self.role } else { version.as_str() };
        let joined = if self.has_joined { ", at a node that has joined," } else { "" };

        format!("`{name}`{joined}")
    }
}

impl Answer {
    fn of(reply: &Message) -> Self {
        let body = reply.body();
        let Some(error) = ErrorReply::of(&body) else { return Self::Served };

        match error.class() {
            ErrorClass::Result => Self::Served,
            ErrorClass::Definite => Self::Refused(error.to_recorded().to_string()),
            ErrorClass::Indefinite => Self::Broken(error.to_recorded().to_string()),
        }
    }

    fn error(&self) -> &str {
        match self {
            Self::Broken(error) | Self::Refused(error) => error,
            Self::Silent | Self::Served => "no reply",
        }
    }
}
