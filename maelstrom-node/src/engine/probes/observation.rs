//! The model checker's interface to an engine: begins an [observed
//! step](crate::shared_state::observed::observation), and hashes the node's state after it.

use std::{
    fmt::{self, Write},
    hash::{Hash, Hasher},
    time::Duration,
};

use rand::{SeedableRng, rngs::ChaCha8Rng};

use crate::{
    engine::{Engine, any_engine::AnyEngine},
    node::{definition::Node, durable::without_running_times},
    shared_state::observed::{
        debug_text::{has_omission, hash_text},
        observation::StepUses,
        stable_hasher::{StableHasher, hash},
    },
};

/// The hash of a node's own fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateHash {
    /// A hash from the node's `Hash` implementation.
    Exact(u64),
    /// A hash of the node's `Debug` text, which may not cover all of its state.
    Shown(u64),
    /// No hash: the node does not implement `Debug`, or its `Debug` text indicates an omission.
    Hidden,
}

/// The hashes of the state that the engine keeps for a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuntimeHashes {
    /// The hash of the storage.
    pub storage: u64,
    /// The hash of timers, waiting tasks, reliable links, waiting retries, the ids of requests and the random
    /// generator, but not the clock.
    pub pending: u64,
}

/// Sets whether the calls of an engine with fingerprints retry without a pause.
pub fn skip_backoffs<N: Node>(engine: &Engine<N>, skips: bool) {
    engine.any.runtime().observed.skips_backoffs.set(skips && engine.any.is_observable());
}

/// For the model checker. These methods need [`EngineOptions::fingerprints`](crate::engine::EngineOptions::fingerprints).
impl AnyEngine {
    /// Whether the node has drawn the jitter of a timer or of a backoff since its start.
    pub fn has_drawn_jitter(&self) -> bool {
        self.is_observable() && self.runtime().observed.has_drawn_jitter.get()
    }

    /// Whether the engine has fingerprints.
    pub fn is_observable(&self) -> bool {
        self.runtime().fingerprints().is_some()
    }

    /// Begins a step that the model checker observes. `name` is a hash of the step's input, and of the node's state and storage
    /// before the step. Each value of `outcome` gives the node different random numbers.
    pub fn begin_observed_step(&mut self, name: u64, outcome: u16) {
        let Some(fingerprints) = self.runtime().fingerprints() else { return };
        fingerprints.begin_step(name);

        let observation = &fingerprints.observation;
        let seed = observation.begin_step(outcome);
        self.runtime().rng().replace(ChaCha8Rng::seed_from_u64(seed));

        let mut deadlines = observation.earlier_deadlines.borrow_mut();
        deadlines.clear();
        self.timers().list_deadlines(&mut deadlines);
        self.runtime().sleepers.list_deadlines(&mut deadlines);
        self.runtime().links.list_deadlines(&mut deadlines);
        self.shared.whole.durable.schedule.list_deadlines(self.runtime(), &mut deadlines);
        drop(deadlines);

        self.begin_sandboxed_step(seed);
    }

    /// Returns what the node has used since the step began.
    pub fn step_uses(&self) -> StepUses {
        let fingerprints = self.runtime().fingerprints();
        fingerprints.map_or_default(|fingerprints| fingerprints.observation.uses.get())
    }

    /// Whether the step has used only its input, the node's fields and its storage: no task, timer, clock, link or key.
    pub fn is_step_self_contained(&self) -> bool {
        let fingerprints = self.runtime().fingerprints();
        self.environment.sandbox.is_none()
            && fingerprints.is_some_and(|fingerprints| fingerprints.is_step_self_contained())
    }

    /// Returns the ids of the requests whose replies the node awaits. It ignores any other reply.
    pub fn awaited_replies(&self) -> Vec<u64> {
        self.runtime().calls.ids()
    }

    /// Returns the deadline of each timer and each sleep, with an id that is never reused. Equal states list them in the same
    /// order.
    pub fn pending_timers(&self) -> Vec<(Duration, u64)> {
        let timers = self.timers().keys().into_iter().map(|(due, id)| (due, 2 * id));
        let sleeps = self.runtime().sleepers.keys().into_iter().map(|(due, id)| (due, 2 * id + 1));
        timers.chain(sleeps).collect()
    }

    /// Whether a handler may have seen the name of a client, or the id of its request.
    pub fn may_know_clients(&self) -> bool {
        self.runtime().observed.may_know_clients.get()
    }

    /// Says that no time will pass, so that the order in which tasks would wake is left out of hashes.
    pub fn freeze_time(&self) {
        self.runtime().observed.is_time_frozen.set(true);
    }

    /// Hashes the node's own fields.
    pub fn hash_state(&self) -> StateHash {
        let Some(state) = &self.state else { return StateHash::Hidden };

        let mut hasher = StableHasher::default();
        let is_exact = state.hash(&mut hasher);

        // A `Hash` that was written for another purpose may omit what `Debug` shows. The flag `-` asks the
        // handles of this crate for what they refer to.
        let mut text = String::new();
        let is_shown =
            state.debug().is_some_and(|state| without_running_times(|| write!(text, "{state:-?}")).is_ok());
        hash_text(&text, &mut hasher);

        let is_shown = is_shown && !has_omission(&text);
        self.runtime().observed.is_state_shown.set(is_shown && self.environment.sandbox.is_none());

        if is_exact {
            StateHash::Exact(hasher.finish())
        } else if is_shown {
            StateHash::Shown(hasher.finish())
        } else {
            StateHash::Hidden
        }
    }

    /// Whether the last [hash of the fields](Self::hash_state) was computed from a `Debug` text that omits nothing. The text of
    /// an intercepted node always omits something: the order of its hash maps.
    pub fn is_state_shown(&self) -> bool {
        self.is_observable() && self.runtime().observed.is_state_shown.get()
    }

    /// Hashes all state other than the node's own fields, with the times of timers counted from `now`.
    /// Returns `None` unless the node is running.
    pub fn hash_runtime(&self, now: Duration) -> Option<RuntimeHashes> {
        self.state.as_ref()?;
        let runtime = self.runtime();
        let fingerprints = runtime.fingerprints()?;

        let mut hasher = StableHasher::default();
        self.timers().hash_pending(now, &mut hasher);
        if runtime.observed.is_time_frozen.get() {
            runtime.sleepers.hash_unordered(now, &mut hasher);
        } else {
            runtime.sleepers.hash_pending(now, &mut hasher);
        }
        runtime.links.hash_pending(now, &mut hasher);
        runtime.keys.hash_pending(&mut hasher);
        runtime.open_requests.hash_pending(&mut hasher);
        runtime.waiters.hash_pending(&mut hasher);
        self.shared.whole.durable.schedule.hash_pending(runtime, now, &mut hasher);
        self.shared.whole.durable.schedule.hash_round(&mut hasher);
        fingerprints.hash_pending(&mut hasher);
        if let Some(refusals) = self.shared.whole.refusals() {
            refusals.hash_pending(&mut hasher);
        }
        fingerprints.observation.drawing_steps.get().hash(&mut hasher);
        self.environment.sandbox.iter().for_each(|sandbox| sandbox.hidden.hash(&mut hasher));

        let stored = runtime.store.snapshot();
        let storage = if stored.is_empty() {
            0
        } else if self.shared.whole.durable.is_mirrored() {
            // The hash of the state covers the durable fields, whose equal values can have different texts.
            hash(&self.shared.whole.durable.other_data(&stored).records())
        } else {
            hash(&format!("{stored:?}"))
        };
        Some(RuntimeHashes { storage, pending: hasher.finish() })
    }
}

/// The hashing methods for version 1 of the model checker's steps, in which a message determines the random numbers that are
/// drawn while it is handled.
impl AnyEngine {
    /// See [`Engine::fingerprint`](crate::engine::Engine::fingerprint).
    pub fn fingerprint(&self, state: u64) -> Option<u64> {
        let (runtime, fingerprints) = (self.runtime(), self.runtime().fingerprints()?);
        let mut hasher = HashWriter::default();
        state.hash(&mut hasher.0);
        self.timers().describe(&mut hasher).ok()?;
        runtime.sleepers.describe(runtime.now(), &mut hasher).ok()?;
        write!(hasher, "{:?}", runtime.store.snapshot()).ok()?;
        runtime.links.hash_pending(runtime.now(), &mut hasher.0);
        runtime.keys.hash_pending(&mut hasher.0);
        runtime.open_requests.hash_pending(&mut hasher.0);
        runtime.waiters.hash_pending(&mut hasher.0);
        self.shared.whole.durable.schedule.hash_pending(runtime, runtime.now(), &mut hasher.0);
        self.shared.whole.durable.schedule.hash_round(&mut hasher.0);
        fingerprints.hash_pending(&mut hasher.0);
        Some(hasher.0.finish())
    }

    /// See [`Engine::state_hash`](crate::engine::Engine::state_hash).
    pub fn state_hash(&self) -> Option<u64> {
        let fingerprints = self.runtime().fingerprints()?;
        Some(fingerprints.hash_state(&self.debug_state()?, self.runtime().now()))
    }

    /// See [`Engine::begin_step`](crate::engine::Engine::begin_step).
    pub fn begin_step(&mut self, name: u64) {
        self.begin_sandboxed_step(name);
        if let Some(fingerprints) = self.runtime().fingerprints() {
            fingerprints.begin_step(name);
            fingerprints.observation.end();
            *self.runtime().rng().borrow_mut() = fingerprints.rng_for(name);
        }
    }
}

/// Hashes text as it is formatted.
#[derive(Default)]
struct HashWriter(StableHasher);

impl Write for HashWriter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.write(text.as_bytes());
        Ok(())
    }
}
