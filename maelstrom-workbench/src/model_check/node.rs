//! A node of an exploration, with a clock and a disk of its own.

use std::{any::Any, io, rc::Rc, sync::Arc, time::Duration};

use maelstrom::engine::Output;

use super::{
    hashing::hash,
    participant::{Fingerprint, Input, Participant},
};
use crate::{
    harness::node::{NodeInput, NodePast, NodeStart, SimulatedNode},
    workload::RequestBody,
};

/// The maximum number of timers, or of tasks that continue at once, in one step.
const MAX_CONTINUATIONS: u8 = 100;

pub(crate) type StartNode = Rc<dyn Fn(NodeStart) -> io::Result<Box<dyn SimulatedNode>>>;

pub(crate) struct RunningNode {
    names: Rc<[String]>,
    /// See [`Setup::set_up`](super::Setup::set_up).
    set_up: Option<RequestBody>,
    create: StartNode,
    /// Its next start, with what it has stored until now.
    next: NodeStart,
    /// What happened to the node before it takes part.
    past: Option<Rc<NodePast>>,
    /// `None` before its start, and after it has failed.
    node: Option<Box<dyn SimulatedNode>>,
    /// The node's own clock. It moves by 1 ns with each input, so that no two have the same time.
    now: Duration,
    timers_fired: u8,
    failure: Option<String>,
}

impl RunningNode {
    /// Returns a node that has to be started.
    pub(crate) fn new(
        index: usize,
        names: Rc<[String]>,
        set_up: Option<RequestBody>,
        create: StartNode,
        past: Option<Rc<NodePast>>,
    ) -> Self {
        let next = NodeStart::first(index);
        Self {
            names,
            set_up,
            create,
            next,
            past,
            node: None,
            now: Duration::ZERO,
            timers_fired: 0,
            failure: None,
        }
    }

    /// Starts the node. One that runs already is killed.
    fn start(&mut self) -> io::Result<()> {
        self.node = None;
        let set_up = self.set_up.take();
        if let Some(past) = self.past.take() {
            return self.repeat(&past);
        }
        self.now = Duration::ZERO;
        let start = self.next.clone();
        self.next.restarts += 1;
        let mut node = (self.create)(start)?;
        let name = &self.names[self.next.node];
        let init = RequestBody::new()
            .with("type", "init")
            .with("msg_id", 1)
            .with("node_id", name)
            .with("node_ids", &*self.names);
        for body in [init].into_iter().chain(set_up.map(|body| body.with("msg_id", 2))) {
            let line = format!(r#"{{"src":"init","dest":"{name}","body":{body}}}"#);
            node.give(self.now, &NodeInput::Message(line.into()))?;
        }
        self.node = Some(node);
        Ok(())
    }

    /// Starts the node, and gives it what it was given in a timed run. What it sends is known.
    fn repeat(&mut self, past: &NodePast) -> io::Result<()> {
        (self.next.restarts, self.next.stored) = (past.start.restarts + 1, past.start.stored.clone());
        let (mut node, mut output) = ((self.create)(past.start.clone())?, Output::default());
        for (now, input) in &past.inputs {
            node.give(*now, input)?;
            node.take_output(&mut output);
            self.next.stored.apply(&output.writes);
        }
        self.now = past.now;
        self.node = Some(node).filter(|_| !past.is_down);
        Ok(())
    }

    fn perform(&mut self, name: u64, input: Input<'_>) -> io::Result<()> {
        self.now += Duration::from_nanos(1);
        if let Input::Start = input {
            self.start()?;
        }
        let Some(node) = &mut self.node else { return Ok(()) };
        if !matches!(input, Input::Start) {
            node.begin_step(name)?;
        }
        let (max_timers, until_effect) = match input {
            Input::Start | Input::Message(_) => (0, false),
            Input::Timer => (MAX_CONTINUATIONS, true),
            Input::Timers(count) => (count, false),
        };
        if let Input::Message(line) = input {
            node.give(self.now, &NodeInput::Message(Arc::clone(line)))?;
        }
        let state = if until_effect { node.debug_state()? } else { None };
        while self.timers_fired < max_timers
            && let Some(deadline) = node.deadline()
        {
            self.now = self.now.max(deadline);
            node.give(self.now, &NodeInput::Time)?;
            self.timers_fired += 1;
            // A recurring timer that does nothing is not worth a step.
            if until_effect && (node.output_len() > 0 || state.is_none() || node.debug_state()? != state) {
                break;
            }
        }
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
    fn step(&mut self, name: u64, input: Input<'_>, output: &mut Output) {
        self.timers_fired = 0;
        output.clear();
        if let Err(error) = self.perform(name, input) {
            (self.failure, self.node) = (Some(error.to_string()), None);
        }
        if let Some(node) = &mut self.node {
            node.take_output(output);
        }
        self.next.stored.apply(&output.writes);
        if let Some((_, error)) =
            output.messages().find(|(dest, line)| *dest == "init" && line.contains(r#""type":"error""#))
        {
            self.failure =
                Some(format!("{} refused to be set up: {}", self.names[self.next.node], error.trim_end()));
        }
    }

    fn draws_by_name(&self, input: Input<'_>) -> bool {
        matches!(input, Input::Timer | Input::Timers(_))
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        let (state, fingerprint) = self.node.as_mut()?.fingerprint()?;
        let all = hash((fingerprint, self.next.restarts, self.next.node));
        Some(Fingerprint { all, state })
    }

    fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    fn timers_fired(&self) -> u8 {
        self.timers_fired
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
