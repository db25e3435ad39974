//! A second engine that makes the calls of a host's clients, so that they get the same timeouts and retries
//! as any other call.

use std::{
    rc::Rc,
    slice,
    time::{Duration, Instant},
};

use super::inbox::{Inbox, Permit};
use crate::{
    base::{error::Result, wire::NodeId},
    drivers::program::{print_log, random_seed, unix_time},
    engine::{Engine, EngineOptions, Output},
    node::{context::Context, participant::Participant},
    shared_state::{Runtime, tasks::BoxFuture},
    task,
};

/// A function that creates the task of a call to the hosted node. Only the function is `Send`, since typed
/// clients are not.
pub(super) type Job = Box<dyn FnOnce(Rc<Runtime>, NodeId, Permit) -> BoxFuture + Send>;

pub(super) struct Caller {
    pub(super) id: NodeId,
    node: NodeId,
    engine: Engine<Participant>,
    ctx: Context<Participant>,
    started: Instant,
}

impl Caller {
    pub(super) fn new(node: &NodeId, inbox: &Inbox) -> Result<Self> {
        // Nodes recognise a repeated request by its sender and id, so no other host or start may have this name.
        let seed = random_seed()?;
        let id = NodeId::from(format!("c{seed}"));

        let options = EngineOptions::new(seed).unix_epoch(unix_time()).waker(inbox.waker()).log(print_log);
        let (engine, ctx) = Participant::start(&id, slice::from_ref(node), options);
        Ok(Self { id, node: node.clone(), engine, ctx, started: Instant::now() })
    }

    pub(super) fn spawn(&self, job: Job, permit: Permit) {
        let runtime = self.ctx.runtime();
        task::queue(runtime, job(Rc::clone(runtime), self.node.clone(), permit));
    }

    pub(super) fn receive(&mut self, line: &str) {
        self.engine.receive_str(self.started.elapsed(), line);
    }

    /// Returns the time until the next [`step`](Self::step) is due.
    pub(super) fn timeout(&self) -> Option<Duration> {
        if self.engine.output_len() > 0 {
            return Some(Duration::ZERO);
        }
        self.engine.deadline().map(|deadline| deadline.saturating_sub(self.started.elapsed()))
    }

    /// Runs the calls, and takes their messages for the node.
    pub(super) fn step(&mut self, requests: &mut Output) {
        self.engine.advance(self.started.elapsed());
        self.engine.take_output(requests);
    }
}
