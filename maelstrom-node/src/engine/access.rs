//! The engine's getters and setters, which a driver calls between two steps. None of them runs a handler.

use std::{any::Any, fmt, time::Duration};

use super::any_engine::{AnyEngine, Phase};
use crate::{
    base::{error::Result, wire::NodeId},
    node::{definition::Node, durable::without_running_times},
    shared_state::payload_check::PayloadCheck,
};

impl AnyEngine {
    /// Refuses to send the node's payloads that have a reserved field or type.
    pub fn check_payloads(&mut self) {
        self.runtime().check_payloads(PayloadCheck { allows_replies: self.messages.has_fallback_anywhere() });
    }

    /// See [`Engine::set_unix_epoch`](super::Engine::set_unix_epoch).
    pub fn set_unix_epoch(&mut self, unix_epoch: Duration) {
        self.runtime().clock.unix_epoch.set(unix_epoch);
    }

    /// See [`Engine::reseed`](super::Engine::reseed).
    pub fn reseed(&mut self, seed: u64) {
        self.runtime().rng().replace(rand::SeedableRng::seed_from_u64(seed));
        if let Some(sandbox) = &mut self.environment.sandbox {
            sandbox.reseed(seed);
        }
    }

    /// See [`Engine::output_len`](super::Engine::output_len).
    pub fn output_len(&self) -> usize {
        self.runtime().output.borrow().bytes.len()
    }

    /// Returns the approximate size of the records in the output, in bytes.
    pub(crate) fn writes_len(&self) -> usize {
        self.runtime().store.writes_len()
    }

    /// Whether messages wait for the cluster to be up.
    pub fn holds_messages(&self) -> bool {
        self.runtime().startup.deadline().is_some()
    }

    /// See [`Engine::outcome`](super::Engine::outcome).
    pub fn outcome(&self) -> Option<&Result<()>> {
        let Phase::Stopped(outcome) = &self.phase else { return None };
        Some(outcome)
    }

    /// See [`Engine::id`](super::Engine::id).
    pub fn id(&self) -> Option<&NodeId> {
        self.runtime().id()
    }

    /// Returns the node, or `None` before `init` has been handled.
    pub fn node(&self) -> Option<&dyn Any> {
        Some(self.state.as_ref()?.node())
    }

    /// See [`Engine::debug_state`](super::Engine::debug_state).
    pub fn debug_state(&self) -> Option<String> {
        let state = self.state.as_ref()?.debug()?;
        Some(without_running_times(|| format!("{state:?}")))
    }

    pub(crate) fn state<N: Node>(&self) -> Option<&N::State> {
        Some(self.state.as_ref()?.state::<N>())
    }

    pub(crate) fn state_mut<N: Node>(&mut self) -> Option<&mut N::State> {
        self.probes.was_lent = true;
        self.runtime().waiters.note_change();
        Some(self.state.as_mut()?.state_mut::<N>())
    }
}

impl fmt::Debug for AnyEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("id", &self.id())
            .field("now", &self.runtime().now())
            .field("deadline", &self.deadline())
            .field("tasks", &self.executor.tasks.len())
            .field("calls", &self.runtime().calls.len())
            .field("sleepers", &self.runtime().sleepers.len())
            .field("outcome", &self.outcome())
            .finish_non_exhaustive()
    }
}
