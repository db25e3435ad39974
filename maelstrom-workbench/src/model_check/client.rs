//! A client of an exploration: a future that calls nodes.

use std::{pin::Pin, rc::Rc, task::Poll, time::Duration};

use maelstrom::{
    Context, NodeId,
    engine::{Engine, EngineOptions, Output},
    testing::Participant as Caller,
};

use super::participant::{Fingerprint, Input, Participant};
use crate::panics;

/// What a client does.
pub(crate) type Script = Rc<dyn Fn(Context<Caller>) -> ClientFuture>;

/// Returns a client without operations of its own.
pub(crate) fn idle() -> Script {
    Rc::new(|_| Box::pin(async { Ok(()) }))
}

/// It ends with the reason of a failure.
type ClientFuture = Pin<Box<dyn Future<Output = Result<(), String>>>>;

/// A client that runs. It is named by the replies that it got.
pub(super) struct RunningClient {
    engine: Engine<Caller>,
    work: Option<ClientFuture>,
    failure: Option<String>,
    /// The number of requests without a reply.
    pending: usize,
}

impl RunningClient {
    /// Returns a client that has to be started.
    pub(super) fn new(name: &str, nodes: &[String], script: &Script) -> Self {
        let nodes: Vec<NodeId> = nodes.iter().map(|node| node.as_str().into()).collect();
        let options = EngineOptions::new(0).fingerprints(true);
        let (engine, ctx) = Caller::start(&name.into(), &nodes, options);
        Self { engine, work: Some(script(ctx)), failure: None, pending: 0 }
    }
}

impl Participant for RunningClient {
    fn step(&mut self, _: u64, input: Input<'_>, output: &mut Output) {
        if let Input::Message(line) = input {
            self.pending = self.pending.saturating_sub(1);
            self.engine.receive(Duration::ZERO, line.as_bytes());
        }
        if let Some(work) = &mut self.work {
            let ended = match panics::catch(|| Caller::poll(work.as_mut())) {
                Ok(Poll::Pending) => None,
                Ok(Poll::Ready(result)) => Some(result),
                Err((location, message)) => {
                    Some(Err(format!("the scenario panicked at {location}: {message}")))
                }
            };
            if ended.is_some() {
                self.work = None;
            }
            self.failure = ended.and_then(Result::err);
        }
        self.engine.take_output(output);
        self.pending += output.messages().count();
        if self.work.is_some() && self.pending == 0 {
            let text = "the scenario waits for something else than a reply, so it can't be searched: remove `sleep` and faults. Time is up \
                        to the search, and `Bounds` allow timers, kills and losses";
            self.failure = Some(text.to_owned());
        }
    }

    fn fingerprint(&mut self) -> Option<Fingerprint> {
        None
    }

    fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }
}
