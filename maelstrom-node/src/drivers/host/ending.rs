//! [`Ending`], which tells any number of watchers how a hosted node has ended.

use std::{
    mem,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use futures_channel::oneshot;

use crate::base::error::Result;

#[derive(Clone, Default)]
pub(super) struct Ending(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    outcome: Option<Result<()>>,
    watchers: Vec<oneshot::Sender<Result<()>>>,
}

impl Ending {
    pub(super) fn watch(&self) -> oneshot::Receiver<Result<()>> {
        let (watcher, receiver) = oneshot::channel();
        let mut state = self.lock();

        if let Some(outcome) = &state.outcome {
            let _ = watcher.send(outcome.clone());
        } else {
            // A `select!` in a loop watches anew in each round.
            state.watchers.retain(|watcher| !watcher.is_canceled());
            state.watchers.push(watcher);
        }
        receiver
    }

    pub(super) fn announce(&self, outcome: &Result<()>) {
        let ended = State { outcome: Some(outcome.clone()), watchers: Vec::new() };
        let running = mem::replace(&mut *self.lock(), ended);

        for watcher in running.watchers {
            let _ = watcher.send(outcome.clone());
        }
    }

    /// Ignores poisoning: no code of the user runs under the lock.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
