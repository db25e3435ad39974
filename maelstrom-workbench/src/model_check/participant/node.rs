//! A node with a clock and a disk of its own.

use std::{any::Any, cell::RefCell, collections::BTreeSet, io, rc::Rc, sync::Arc, time::Duration};

use maelstrom::engine::Output;

use super::{Event, Failure, Fingerprint, Firing, Participant};
use crate::{
    harness::{
        handshake::{self, HandshakeError, INIT_MSG_ID, SetUp, Stage},
        node::{NodeInput, NodePast, NodeStart, SimulatedNode},
        reply::{body_of, type_of},
        services::Services,
    },
    model_check::{
        NodeIndex, Setup,
        hashing::{Digest, PinnedHash},
    },
};

/// The maximum number of timers, or of tasks that continue at once, in one step.
const MAX_CONTINUATIONS: u8 = 100;
/// The sender of the handshake. It is no participant, so the handshake takes no steps.
const HANDSHAKE_CLIENT: &str = "init";
/// The time that passes with each step, so that no two have the same.
const TICK: Duration = Duration::from_nanos(1);

/// How to start one node. A search starts it again for most new steps, so its handshake is prepared once.
pub(crate) struct NodePlan {
    setup: Rc<Setup>,
    index: NodeIndex,
    /// The names of all nodes and services.
    servers: Vec<String>,
    init: NodeInput,
    set_up: Option<SetUpMessage>,
    accepted_replies: RefCell<BTreeSet<String>>,
}

struct SetUpMessage {
    input: NodeInput,
    stage: Stage,
}

pub(crate) struct RunningNode {
    plan: Rc<NodePlan>,
    /// Its next start, with what it has stored until now.
    next_start: NodeStart,
    /// `None` before its start, and while it is down.
    node: Option<Box<dyn SimulatedNode>>,
    now: Duration,
    /// The sum of its waits. It distinguishes states, or merging would turn the clock back.
    waited: Duration,
    timers_fired: u8,
    idle_time: Duration,
}

impl NodePlan {
    pub(crate) fn new(setup: Rc<Setup>, index: NodeIndex) -> Self {
        let nodes = setup.nodes();
        let name = &nodes[index.index()];

        let init = NodeInput::Message(handshake::init_line(HANDSHAKE_CLIENT, name, nodes).into());
        let set_up = SetUp::of(setup.workload(), nodes, setup.test.options.topology).map(|set_up| {
            let input = NodeInput::Message(set_up.line(HANDSHAKE_CLIENT, name).into());
            SetUpMessage { input, stage: set_up.stage }
        });

        let mut servers = nodes.to_vec();
        for service in Services::new(setup.test.options.compat).names() {
            servers.push(service.to_owned());
        }

        Self { setup, index, servers, init, set_up, accepted_replies: RefCell::default() }
    }

    fn check_destination(&self, dest: &str, line: &str) -> Result<(), Failure> {
        // Any client counts: a replay has more of them than its search, and those of a prefix may be gone.
        let is_client = dest.strip_prefix('c').is_some_and(|number| number.parse::<u64>().is_ok());
        if is_client || self.servers.iter().any(|server| server == dest) {
            return Ok(());
        }

        let body = body_of(line).unwrap_or_default();
        Err(Failure::UnknownDestination {
            node: self.setup.nodes()[self.index.index()].clone(),
            dest: dest.to_owned(),
            message: type_of(&body).unwrap_or_default().to_owned(),
        })
    }

    fn check_handshake_reply(&self, line: &str) -> Result<(), HandshakeError> {
        if self.accepted_replies.borrow().contains(line) {
            return Ok(());
        }

        let body = body_of(line).unwrap_or_default();
        let Some(request) = body.get("in_reply_to") else { return Ok(()) };
        let stage = match &self.set_up {
            Some(set_up) if *request != INIT_MSG_ID.into() => set_up.stage,
            _ => Stage::Init,
        };
        stage.check(&self.setup.nodes()[self.index.index()], Some(body))?;

        self.accepted_replies.borrow_mut().insert(line.to_owned());
        Ok(())
    }
}

impl RunningNode {
    pub(crate) fn new(plan: Rc<NodePlan>) -> Self {
        let next_start = NodeStart::first(plan.index.index());
        Self {
            plan,
            next_start,
            node: None,
            now: Duration::ZERO,
            waited: Duration::ZERO,
            timers_fired: 0,
            idle_time: Duration::ZERO,
        }
    }

    fn handle(&mut self, seed: PinnedHash, event: Event<'_>) -> io::Result<()> {
        self.now += TICK;

        match (event, &mut self.node) {
            (Event::Start, _) => self.start()?,
            (Event::Message(line), Some(node)) => {
                node.begin_step(seed.0)?;
                node.give(self.now, &NodeInput::Message(Arc::clone(line)))?;
            }
            (Event::Timers(firing), Some(node)) => {
                node.begin_step(seed.0)?;
                let first = node.deadline().unwrap_or(self.now);
                self.timers_fired = fire_timers(&mut **node, &mut self.now, firing)?;

                if self.timers_fired == MAX_CONTINUATIONS && node.output_len() == 0 {
                    self.idle_time = self.now.saturating_sub(first);
                }
            }
            (Event::Wait(time), Some(node)) => {
                self.now += time;
                self.waited += time;
                node.give(self.now, &NodeInput::Time)?;
            }
            (_, None) => {}
        }

        self.continue_tasks()
    }

    /// Starts the node. One that runs already is killed.
    fn start(&mut self) -> io::Result<()> {
        self.node = None;

        let plan = Rc::clone(&self.plan);
        let is_first = self.next_start.restarts == 0;
        if is_first && let Some(prefix) = &plan.setup.prefix {
            return self.resume(&prefix.nodes[plan.index.index()]);
        }

        let start = self.next_start.clone();
        self.next_start.restarts += 1;
        self.now = Duration::ZERO;

        let mut node = (plan.setup.start_node)(start)?;
        node.give(self.now, &plan.init)?;
        if is_first && let Some(set_up) = &plan.set_up {
            node.give(self.now, &set_up.input)?;
        }

        self.node = Some(node);
        Ok(())
    }

    /// Starts the node, and repeats its inputs of a timed run. The messages that it sent then are known.
    fn resume(&mut self, past: &NodePast) -> io::Result<()> {
        self.next_start.restarts = past.start.restarts + 1;
        self.next_start.stored = past.start.stored.clone();

        let mut node = (self.plan.setup.start_node)(past.start.clone())?;
        let mut output = Output::default();
        for (now, input) in &past.inputs {
            node.give(*now, input)?;
            node.take_output(&mut output);
            self.next_start.stored.apply(&output.writes);
        }

        self.now = past.now;
        self.node = (!past.is_down).then_some(node);
        Ok(())
    }

    /// Runs what is due without any time passing.
    fn continue_tasks(&mut self) -> io::Result<()> {
        let Some(node) = &mut self.node else { return Ok(()) };

        for _ in 0..MAX_CONTINUATIONS {
            if node.deadline().is_none_or(|deadline| deadline > self.now) {
                break;
            }
            node.give(self.now, &NodeInput::Time)?;
        }
        Ok(())
    }
}

impl Participant for RunningNode {
    fn step(&mut self, seed: PinnedHash, event: Event<'_>, output: &mut Output) -> Result<(), Failure> {
        self.timers_fired = 0;
        self.idle_time = Duration::ZERO;
        output.clear();

        if let Err(error) = self.handle(seed, event) {
            self.node = None;
            return Err(Failure::Process(error));
        }

        if let Some(node) = &mut self.node {
            node.take_output(output);
        }
        self.next_start.stored.apply(&output.writes);

        for (dest, line) in output.messages() {
            if dest == HANDSHAKE_CLIENT {
                self.plan.check_handshake_reply(line).map_err(Failure::Handshake)?;
            } else {
                self.plan.check_destination(dest, line)?;
            }
        }
        Ok(())
    }

    /// While it handles a message, the engine draws from that message.
    fn draws_from_seed(&self, event: Event<'_>) -> bool {
        matches!(event, Event::Timers(_))
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        let hashes = self.node.as_mut()?.fingerprint()?;
        let identity = Digest::of((hashes.engine, self.next_start.restarts, self.waited));
        Some(Fingerprint { identity, fields: PinnedHash(hashes.state) })
    }

    fn timers_fired(&self) -> u8 {
        self.timers_fired
    }

    fn idle_time(&self) -> Duration {
        self.idle_time
    }

    fn timer(&self) -> Option<Duration> {
        self.node.as_ref()?.deadline().map(|deadline| deadline.saturating_sub(self.now))
    }

    fn state(&self) -> Option<&dyn Any> {
        self.node.as_ref()?.state()
    }

    fn debug_state(&mut self) -> Option<String> {
        self.node.as_mut()?.debug_state().ok()?
    }
}

/// Advances a node's clock from timer to timer. Returns how many fired.
fn fire_timers(node: &mut dyn SimulatedNode, now: &mut Duration, firing: Firing) -> io::Result<u8> {
    let before = match firing {
        Firing::UntilEffect => node.debug_state()?,
        Firing::Exactly(0) => return Ok(0),
        Firing::Exactly(_) => None,
    };

    let mut fired = 0;
    while let Some(deadline) = node.deadline() {
        *now = deadline.max(*now);
        node.give(*now, &NodeInput::Time)?;
        fired += 1;

        let is_done = match firing {
            Firing::Exactly(count) => fired == count,
            // Without `Debug`, any timer may have had an effect.
            Firing::UntilEffect => node.output_len() > 0 || before.is_none() || node.debug_state()? != before,
        };
        if is_done || fired == MAX_CONTINUATIONS {
            break;
        }
    }
    Ok(fired)
}
