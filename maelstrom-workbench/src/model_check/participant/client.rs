//! A client in the model checker: a future that calls nodes. The replies that it got identify its state.

use std::{rc::Rc, task::Poll, time::Duration};

use maelstrom::{
    NodeId,
    driver_api::{skip_backoffs, untyped},
    engine::{Engine, EngineOptions, Output},
    testing::Participant as Caller,
};

use super::{Failure, Participant, StepInput, StepReport};
use crate::{
    harness::{panics, reply::body_of, workload::Op},
    model_check::{
        hashing::Digest,
        scripts::{Script, ScriptFuture},
        trace::Outcome,
    },
    timed::backend::ScenarioError,
};

pub(crate) struct RunningClient {
    engine: Engine<Caller>,
    script: Script,
    /// The running script, or `None` when it has ended.
    future: Option<ScriptFuture>,
    /// The error that has ended the script.
    error: Option<Rc<ScenarioError>>,
    /// The number of requests that the client has sent, not counting one-way messages.
    requests: usize,
    replies: usize,
}

impl RunningClient {
    pub(crate) fn new(name: &str, nodes: &[String], script: Script, timeout: Duration) -> Self {
        let nodes: Vec<NodeId> = nodes.iter().map(|node| node.as_str().into()).collect();
        let options = EngineOptions::new(0).fingerprints(true).call_timeout(timeout);
        let (engine, ctx) = Caller::start(&name.into(), &nodes, options);

        Self { engine, future: Some(script.start(ctx)), script, error: None, requests: 0, replies: 0 }
    }

    /// Runs the script until it waits or ends.
    fn poll(&mut self) -> Result<(), Failure> {
        if let Some(mut future) = self.future.take() {
            match panics::catch(|| Caller::poll(future.as_mut())) {
                Ok(Poll::Pending) => self.future = Some(future),
                Ok(Poll::Ready(result)) => self.error = result.err().map(Rc::new),
                Err((location, message)) => {
                    return Err(Failure::ScriptPanicked { script: self.script.kind(), location, message });
                }
            }
        }
        self.error.clone().map_or(Ok(()), |error| Err(Failure::of_scenario(error)))
    }
}

impl Participant for RunningClient {
    fn step(
        &mut self,
        _: Digest,
        event: StepInput<'_>,
        _: Outcome,
        output: &mut Output,
    ) -> Result<(), Failure> {
        // A retry can arrive at any later time. After an error reply, what a pause waits for might never have happened.
        skip_backoffs(&self.engine, matches!(event, StepInput::Timeout(_)));

        if let StepInput::Message(line) | StepInput::Timeout(line) = event {
            self.replies += 1;
            self.engine.receive(Duration::ZERO, line.as_bytes());
        }

        let result = self.poll();
        self.engine.take_output(output);
        let bodies = output.messages().filter_map(|(_, line)| body_of(line));
        self.requests += bodies.filter(|body| body.get("msg_id").is_some()).count();

        if self.future.is_some() && self.replies >= self.requests {
            return Err(Failure::ScriptBlocked(self.script.kind()));
        }
        result
    }

    fn report(&self) -> StepReport {
        StepReport { uses: untyped(&self.engine).step_uses(), ..StepReport::default() }
    }

    fn is_finished(&self) -> bool {
        self.future.is_none() && self.error.is_none()
    }

    fn timer(&self) -> Option<Duration> {
        self.engine.deadline()
    }

    fn operation(&self) -> Option<&Op> {
        self.script.operation(self.requests.checked_sub(1)?)
    }
}
