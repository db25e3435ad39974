//! A client: a future that calls nodes. The replies that it got identify its state.

use std::{task::Poll, time::Duration};

use maelstrom::{
    NodeId,
    engine::{Engine, EngineOptions, Output},
    testing::Participant as Caller,
};

use super::{Failure, Participant, StepInput, StepReport};
use crate::{
    harness::{panics, workload::Op},
    model_check::{
        hashing::Digest,
        scripts::{Script, ScriptFuture},
        trace::Outcome,
    },
};

pub(crate) struct RunningClient {
    engine: Engine<Caller>,
    script: Script,
    /// `None` when the script has ended.
    future: Option<ScriptFuture>,
    requests: usize,
    replies: usize,
}

impl RunningClient {
    pub(crate) fn new(name: &str, nodes: &[String], script: Script) -> Self {
        let nodes: Vec<NodeId> = nodes.iter().map(|node| node.as_str().into()).collect();
        let options = EngineOptions::new(0).fingerprints(true);
        let (engine, ctx) = Caller::start(&name.into(), &nodes, options);

        Self { engine, future: Some(script.start(ctx)), script, requests: 0, replies: 0 }
    }

    /// Runs the script until it waits or ends.
    fn poll(&mut self) -> Result<(), Failure> {
        let Some(mut future) = self.future.take() else { return Ok(()) };

        match panics::catch(|| Caller::poll(future.as_mut())) {
            Ok(Poll::Pending) => {
                self.future = Some(future);
                Ok(())
            }
            Ok(Poll::Ready(result)) => result.map_err(Failure::ScenarioFailed),
            Err((location, message)) => Err(Failure::ScenarioPanicked { location, message }),
        }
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
        if let StepInput::Message(line) = event {
            self.replies += 1;
            self.engine.receive(Duration::ZERO, line.as_bytes());
        }

        let result = self.poll();
        self.engine.take_output(output);
        self.requests += output.messages().count();

        if self.future.is_some() && self.replies >= self.requests {
            return Err(Failure::ScenarioBlocked);
        }
        result
    }

    fn report(&self) -> StepReport {
        StepReport { uses: self.engine.step_uses(), ..StepReport::default() }
    }

    fn is_finished(&self) -> bool {
        self.future.is_none()
    }

    fn operation(&self) -> Option<&Op> {
        self.script.operation(self.requests.checked_sub(1)?)
    }
}
