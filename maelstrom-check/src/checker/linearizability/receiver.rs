//! Sequential specifications that also get the one-way messages of clients.

use super::{
    answer::Answer,
    model::{self, Reply, Request, State, StateMachine},
};
use crate::{
    Value,
    checker::{CheckError, CheckResult, Options},
    history::History,
};

/// A state machine with handlers for one-way messages.
pub trait Receiver: StateMachine {
    /// Handles a message in a state, as [`reply`](StateMachine::reply) does a request. Returns whether it has a handler for it.
    ///
    /// # Errors
    /// If that handler fails.
    fn receive(&mut self, state: State, message: Request<'_>) -> Result<bool, CheckError>;

    /// Like [`reply`](StateMachine::reply), with the data of an error.
    ///
    /// # Errors
    /// If the specification does not cover the request.
    fn answer(&mut self, state: State, request: Request<'_>) -> Result<Answer, CheckError> {
        Ok(match self.reply(state, request)? {
            Ok(data) => Answer { error: None, data },
            Err(name) => Answer { error: Some(name), data: Value::Null },
        })
    }

    /// Sets the client from which the next messages come. If it is `None`, a machine that needs the sender returns an error.
    fn set_sender(&mut self, _sender: Option<&str>) {}
}

/// Starts a machine in its first state.
pub(super) type Start<'s> = &'s (dyn Fn() -> Box<dyn Receiver> + Sync);

/// A state machine that treats each message as a request.
pub(super) struct RequestsOnly(pub(super) Box<dyn StateMachine>);

/// Like [`model::check_state_machine`]. A one-way message may have happened at any time after it was sent.
pub fn check_receiver(
    history: &History,
    start: fn() -> Box<dyn Receiver>,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    model::check(history, &start, independent_by, options)
}

impl StateMachine for RequestsOnly {
    fn reply(&mut self, state: State, request: Request<'_>) -> Result<Reply, CheckError> {
        self.0.reply(state, request)
    }

    fn next_state(&mut self) -> State {
        self.0.next_state()
    }

    fn describe(&self, state: State) -> Value {
        self.0.describe(state)
    }
}

impl Receiver for RequestsOnly {
    fn receive(&mut self, state: State, message: Request<'_>) -> Result<bool, CheckError> {
        self.reply(state, message).map(|_| true)
    }
}
