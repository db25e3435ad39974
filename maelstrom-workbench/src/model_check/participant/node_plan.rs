//! How a node is started, and which messages it may send.

use std::{cell::RefCell, collections::BTreeMap, rc::Rc, sync::Arc};

use super::{Failure, unreadable::SenderVersions};
use crate::{
    base::{journal::message_kind, layout::Roster},
    harness::{
        handshake::{self, HandshakeError, INIT_MSG_ID, SetUp, Stage},
        node::NodeInput,
        reply::body_of,
        services::Services,
    },
    model_check::{NodeIndex, Setup},
};

/// The name of the client that sends the handshake. It is not a participant, so the handshake takes no steps.
const HANDSHAKE_CLIENT: &str = "init";

/// How to start one node. A search starts it again for most new steps, so its handshake is prepared once.
pub(crate) struct NodePlan {
    pub(super) setup: Rc<Setup>,
    pub(super) index: NodeIndex,
    /// The names of all nodes and services.
    servers: Vec<String>,
    /// The node's `init` request, or `None` if it is not a member before the first step.
    pub(super) init: Option<Arc<str>>,
    pub(super) version: usize,
    /// Whether no timer will fire.
    pub(super) is_time_frozen: bool,
    set_up: Option<SetUpMessage>,
    accepted_replies: RefCell<BTreeMap<String, Stage>>,
    /// The version of the node that last sent each message. All nodes share this table.
    pub(super) sender_versions: Rc<SenderVersions>,
}

struct SetUpMessage {
    input: NodeInput,
    stage: Stage,
}

/// Returns the `init` of a member.
pub(crate) fn init_of(node: NodeIndex, names: &[String], roster: &Roster) -> String {
    handshake::init_line_of(HANDSHAKE_CLIENT, node.index(), names, roster)
}

impl NodePlan {
    pub(crate) fn new(
        setup: Rc<Setup>,
        index: NodeIndex,
        sender_versions: Rc<SenderVersions>,
        is_time_frozen: bool,
    ) -> Self {
        let nodes = setup.nodes();
        let name = &nodes[index.index()];

        let roster = setup.roster();
        let init = roster.is_member(index.index()).then(|| init_of(index, nodes, &roster).into());
        let version = roster.version(index.index());

        let with_clients: Vec<String> =
            setup.test.nodes_with_clients().iter().map(|node| nodes[node.index()].clone()).collect();
        let set_up = SetUp::of(setup.workload(), &with_clients, setup.test.config.topology);
        let set_up = set_up.filter(|_| with_clients.contains(name)).map(|set_up| {
            let input = NodeInput::Message(set_up.line(HANDSHAKE_CLIENT, name).into());
            SetUpMessage { input, stage: set_up.stage }
        });

        let mut servers = nodes.to_vec();
        for service in Services::new(setup.test.config.compat).names() {
            servers.push(service.to_owned());
        }

        Self {
            setup,
            index,
            servers,
            init,
            version,
            is_time_frozen,
            set_up,
            accepted_replies: RefCell::default(),
            sender_versions,
        }
    }

    pub(super) fn name(&self) -> &str {
        &self.setup.nodes()[self.index.index()]
    }

    /// Returns the workload's set-up request that follows `init` on the node's first start, if there is one.
    pub(super) fn set_up(&self) -> Option<&NodeInput> {
        self.set_up.as_ref().map(|set_up| &set_up.input)
    }

    /// Returns the parts of the handshake that the node has to answer after a start.
    pub(super) fn stages(&self, is_first: bool) -> Vec<Stage> {
        let set_up = self.set_up.as_ref().filter(|_| is_first).map(|set_up| set_up.stage);
        [Stage::Init].into_iter().chain(set_up).collect()
    }

    /// Checks the destination of a message that the node sends, or its content if it is a handshake reply. Returns the part of
    /// the handshake that it answers, if any.
    pub(super) fn check_message(&self, dest: &str, line: &str) -> Result<Option<Stage>, Failure> {
        if dest == HANDSHAKE_CLIENT {
            self.check_handshake_reply(line).map_err(Failure::Handshake)
        } else {
            self.check_destination(dest, line).map(|()| None)
        }
    }

    fn check_destination(&self, dest: &str, line: &str) -> Result<(), Failure> {
        // Any client's name is accepted. A replay has more clients than its search had, and the clients of the simulation
        // from which the search began may be gone.
        let is_client = dest.strip_prefix('c').is_some_and(|number| number.parse::<u64>().is_ok());
        if is_client || self.servers.iter().any(|server| server == dest) {
            return Ok(());
        }

        Err(Failure::UnknownDestination {
            node: self.name().to_owned(),
            dest: dest.to_owned(),
            message: message_kind(line).into_owned(),
        })
    }

    fn check_handshake_reply(&self, line: &str) -> Result<Option<Stage>, HandshakeError> {
        if let Some(stage) = self.accepted_replies.borrow().get(line) {
            return Ok(Some(*stage));
        }

        let body = body_of(line).unwrap_or_default();
        let Some(request) = body.get("in_reply_to") else { return Ok(None) };
        let stage = match &self.set_up {
            Some(set_up) if *request != INIT_MSG_ID.into() => set_up.stage,
            _ => Stage::Init,
        };
        stage.check(self.name(), Some(body))?;

        self.accepted_replies.borrow_mut().insert(line.to_owned(), stage);
        Ok(Some(stage))
    }
}
