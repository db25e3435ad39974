//! A node that is driven step by step: an engine in this process, or a program in lock step.

use std::{any::Any, io, rc::Rc, sync::Arc, time::Duration};

use maelstrom::{
    driver_api::{AnyEngine, RuntimeHashes, StateHash, StepUses},
    engine::Output,
    storage::Snapshot,
};
use rand::Rng;

use crate::base::{journal::message_type, random::Streams};

/// The Unix time at which every simulated run begins: 2024-01-01.
pub(crate) const SIMULATED_EPOCH: Duration = Duration::from_secs(1_704_067_200);

/// A deadline that is 584 years after a node's start, or later, never comes. Schedulers count nanoseconds in 64 bits.
pub(crate) const NEVER: Duration = Duration::from_nanos(u64::MAX);

/// Starts a node, at first or after a kill.
pub(crate) type StartNode = Rc<dyn Fn(NodeStart) -> io::Result<Box<dyn SimulatedNode>>>;

/// Returns the seed of a node's own random generator. It differs after each restart.
pub(crate) fn node_seed(seed: u64, name: &str, restarts: u32) -> u64 {
    let stream = if restarts == 0 { format!("node.{name}") } else { format!("node.{name}.{restarts}") };
    Streams::new(seed).stream(&stream).rng().next_u64()
}

/// A node that is driven step by step. Its time counts from its start, without jumps.
pub(crate) trait SimulatedNode {
    /// Performs a step.
    fn give(&mut self, now: Duration, input: &NodeInput) -> io::Result<()>;

    /// Moves the output of the last step to `output`.
    fn take_output(&mut self, output: &mut Output);

    /// The size of the messages in its output, in bytes.
    fn output_len(&self) -> usize;

    /// The time at which it has to run next, which is before [`NEVER`].
    fn deadline(&self) -> Option<Duration>;

    /// See [`AnyEngine::pending_timers`]. A program does not tell.
    fn pending_timers(&self) -> Vec<(Duration, u64)> {
        Vec::new()
    }

    /// See [`AnyEngine::work_deadline`]. A program does not tell.
    fn work_deadline(&self) -> Option<Duration> {
        self.deadline()
    }

    /// Returns its state, after its start, if it is in this process.
    fn state(&self) -> Option<&dyn Any> {
        None
    }

    /// Returns its engine, if it is in this process.
    fn into_engine(self: Box<Self>) -> Option<AnyEngine> {
        None
    }

    /// See [`AnyEngine::holds_messages`]. A program does not tell.
    fn holds_messages(&self) -> bool {
        false
    }

    /// Whether it keeps threads, of which this process has too many.
    fn is_short_of_threads(&self) -> bool {
        false
    }

    /// Returns its state as text, if it implements `Debug`.
    fn debug_state(&mut self) -> io::Result<Option<String>> {
        Ok(self.own_debug_state())
    }

    /// Like [`debug_state`](Self::debug_state), but only for a node in this process.
    fn own_debug_state(&self) -> Option<String> {
        None
    }

    /// See [`AnyEngine::status`]. A program tells it in a timed run for a report, and otherwise with its state.
    fn status(&self) -> Option<String>;

    /// See [`AnyEngine::begin_step`].
    fn begin_step(&mut self, name: u64) -> io::Result<()>;

    /// See [`AnyEngine::state_hash`].
    fn v1_state_hash(&mut self) -> Option<u64>;

    /// Whether it makes observed steps. A node of a timed run does not.
    fn is_observable(&self) -> bool;

    /// See [`AnyEngine::begin_observed_step`].
    fn begin_observed_step(&mut self, name: u64, outcome: u16) -> io::Result<()>;

    /// See [`AnyEngine::step_uses`].
    fn step_uses(&self) -> StepUses;

    /// Whether an observable node may have drawn the jitter of a timer or of a backoff since its start.
    fn may_have_jitter(&self) -> bool;

    /// Whether its step is known to have used only its input, the node's fields and its storage.
    fn is_step_self_contained(&self) -> bool {
        false
    }

    /// Whether it may have seen the name of a client, or the id of its request.
    fn may_know_clients(&self) -> bool {
        true
    }

    /// Whether its last hashes are known to have covered a `Debug` text without an omission.
    fn is_state_shown(&self) -> bool {
        false
    }

    /// Says that no time will pass for it, so that its hashes can leave out more.
    fn freeze_time(&self) {}

    /// Returns the ids of the requests whose replies it awaits, if they are known.
    fn awaited_replies(&self) -> Option<Vec<u64>> {
        None
    }

    /// Returns `None` unless it is observable and running.
    fn hashes(&mut self, now: Duration) -> Option<NodeHashes>;
}

impl SimulatedNode for AnyEngine {
    fn give(&mut self, now: Duration, input: &NodeInput) -> io::Result<()> {
        let now = now + self.jumped();

        match input {
            NodeInput::Message(line) => self.receive_str(now, line),
            NodeInput::Time => self.advance(now),
            NodeInput::Epoch(epoch) => self.set_unix_epoch(*epoch),
            NodeInput::Seed(seed) => self.reseed(*seed),
            NodeInput::Jump(length) => self.jump(*length),
        }
        Ok(())
    }

    fn take_output(&mut self, output: &mut Output) {
        self.take_output_of_step(output);
    }

    fn output_len(&self) -> usize {
        Self::output_len(self)
    }

    fn deadline(&self) -> Option<Duration> {
        Some(Self::deadline(self).filter(|deadline| *deadline < NEVER)?.saturating_sub(self.jumped()))
    }

    fn pending_timers(&self) -> Vec<(Duration, u64)> {
        Self::pending_timers(self)
    }

    fn work_deadline(&self) -> Option<Duration> {
        Some(Self::work_deadline(self).filter(|deadline| *deadline < NEVER)?.saturating_sub(self.jumped()))
    }

    fn state(&self) -> Option<&dyn Any> {
        self.node()
    }

    fn into_engine(self: Box<Self>) -> Option<AnyEngine> {
        Some(*self)
    }

    fn holds_messages(&self) -> bool {
        Self::holds_messages(self)
    }

    fn is_short_of_threads(&self) -> bool {
        Self::is_short_of_threads(self)
    }

    fn own_debug_state(&self) -> Option<String> {
        Self::debug_state(self)
    }

    fn status(&self) -> Option<String> {
        Self::status(self)
    }

    fn begin_step(&mut self, name: u64) -> io::Result<()> {
        Self::begin_step(self, name);
        Ok(())
    }

    fn v1_state_hash(&mut self) -> Option<u64> {
        self.state_hash()
    }

    fn is_observable(&self) -> bool {
        Self::is_observable(self)
    }

    fn begin_observed_step(&mut self, name: u64, outcome: u16) -> io::Result<()> {
        Self::begin_observed_step(self, name, outcome);
        Ok(())
    }

    fn step_uses(&self) -> StepUses {
        Self::step_uses(self)
    }

    fn may_have_jitter(&self) -> bool {
        Self::has_drawn_jitter(self)
    }

    fn is_step_self_contained(&self) -> bool {
        Self::is_step_self_contained(self)
    }

    fn may_know_clients(&self) -> bool {
        Self::may_know_clients(self)
    }

    fn is_state_shown(&self) -> bool {
        Self::is_state_shown(self)
    }

    fn freeze_time(&self) {
        Self::freeze_time(self);
    }

    fn awaited_replies(&self) -> Option<Vec<u64>> {
        Some(Self::awaited_replies(self))
    }

    fn hashes(&mut self, now: Duration) -> Option<NodeHashes> {
        let runtime = self.hash_runtime(now)?;
        Some(NodeHashes { state: self.hash_state(), runtime })
    }
}

/// The hashes by which the model checker recognises a node's state.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NodeHashes {
    pub(crate) state: StateHash,
    pub(crate) runtime: RuntimeHashes,
}

/// What a node is given in a step.
#[derive(Clone, Debug)]
pub(crate) enum NodeInput {
    Message(Arc<str>),
    /// Only the time, for the timers and tasks that are due.
    Time,
    /// Another wall clock: the Unix time at time zero.
    Epoch(Duration),
    /// Another seed for its random generator.
    Seed(u64),
    /// A jump of its clocks.
    Jump(Duration),
}

impl NodeInput {
    pub(crate) fn is_init(&self) -> bool {
        matches!(self, Self::Message(line) if message_type(line) == "init")
    }
}

/// The arguments for the start of a node.
#[derive(Clone, Debug)]
pub(crate) struct NodeStart {
    /// The node's index.
    pub(crate) node: usize,
    /// The version of its role, from 0.
    pub(crate) version: usize,
    pub(crate) restarts: u32,
    /// The time since the beginning of the run.
    pub(crate) started_at: Duration,
    /// The Unix time by the node's clock.
    pub(crate) epoch: Duration,
    pub(crate) has_time_jumped: bool,
    /// The contents of its storage.
    pub(crate) stored: Snapshot,
}

impl NodeStart {
    /// Returns the node's seed in an untimed cluster. It differs after a restart, and so do the ids of
    /// requests.
    pub(crate) fn untimed_seed(&self) -> u64 {
        u64::from(self.restarts + 1) << 32 | self.node as u64
    }

    pub(crate) fn first(node: usize) -> Self {
        Self {
            node,
            version: 0,
            restarts: 0,
            started_at: Duration::ZERO,
            epoch: SIMULATED_EPOCH,
            has_time_jumped: false,
            stored: Snapshot::default(),
        }
    }
}

/// A node since its last start: how it started, and all that it was given since then. So it can be made
/// again.
#[derive(Clone, Debug)]
pub(crate) struct NodePast {
    pub(crate) start: NodeStart,
    pub(crate) inputs: Vec<(Duration, NodeInput)>,
    /// The time by its own clock.
    pub(crate) now: Duration,
    /// Whether it was killed, and has not restarted.
    pub(crate) is_down: bool,
    pub(crate) jumped_while_down: Duration,
}

impl NodePast {
    pub(crate) fn new(start: NodeStart) -> Self {
        Self {
            start,
            inputs: Vec::new(),
            now: Duration::ZERO,
            is_down: false,
            jumped_while_down: Duration::ZERO,
        }
    }
}
