//! Observed steps, by which the model checker controls and sees all that a node's future depends on.
//!
//! That is its state, its storage, its timers, its waiting tasks, its random generator and its clock. Futures
//! can't be compared, so a task is named by all that it can have read: see [`Fingerprints::mix`].
//!
//! [`Fingerprints::mix`]: super::fingerprint::Fingerprints::mix
//!
//! Whatever a handler can learn besides its input, its state and its storage must be reported to this module. Otherwise the
//! model checker would take two tasks that differ for the same task.

use std::{
    cell::{Cell, RefCell},
    fmt::Write as _,
    hash::{Hash, Hasher},
    time::Duration,
};

use rand::{SeedableRng, rngs::ChaCha8Rng};
use ulid::Ulid;

use super::{
    debug_text::{has_omission, hash_text},
    stable_hasher::{StableHasher, hash},
};
use crate::{
    engine::{Engine, any_engine::AnyEngine},
    node::Node,
};

/// The time between two timers that were set in different steps for the same time. It leaves room for a
/// host's ticks between readings of the clock.
const TIMER_SPACING: Duration = Duration::from_micros(1);
/// Timers that are this near count as set for the same time.
const SAME_TIME: Duration = Duration::from_micros(100);

/// What a node has used in a step besides its input.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepUses {
    /// Whether it has read a clock.
    pub clock: bool,
    /// Whether it has drawn a ULID, or from [`Context::rng`](crate::Context::rng).
    pub rng: bool,
}

/// The hash of a node's own fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateHash {
    /// The node implements `Hash`.
    Exact(u64),
    /// It covers what `Debug` shows, which need not be all.
    Shown(u64),
    /// The node does not implement `Debug`, or that says that it omits something.
    Hidden,
}

/// The hashes of what the engine keeps for a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuntimeHashes {
    /// Covers the storage.
    pub storage: u64,
    /// Covers timers, waiting tasks, reliable links, waiting retries, the ids of requests and the random generator, but not the clock.
    pub pending: u64,
}

/// The model checker's control of a node's random numbers and timers.
#[derive(Default)]
pub(crate) struct Observation {
    seed: u64,
    /// `None` unless the current step is observed.
    outcome: Cell<Option<u16>>,
    pub(super) uses: Cell<StepUses>,
    /// The number of steps that have drawn. It seeds the next draws, so they never repeat earlier ones.
    drawing_steps: Cell<u64>,
    is_step_counted: Cell<bool>,
    /// The deadlines of timers and sleeping tasks at the beginning of the step.
    earlier_deadlines: RefCell<Vec<Duration>>,
    /// Whether any step has drawn the jitter of a timer or of a backoff, for which outcomes are not tried.
    pub(in crate::engine) has_drawn_jitter: Cell<bool>,
    pub(in crate::engine) skips_backoffs: Cell<bool>,
    is_time_frozen: Cell<bool>,
    is_state_shown: Cell<bool>,
}

impl Observation {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    pub(crate) fn is_active(&self) -> bool {
        self.outcome.get().is_some()
    }

    pub(super) fn end(&self) {
        self.outcome.set(None);
    }

    /// Returns the word that the node gets in place of one of `bits` bits from its generator.
    ///
    /// The first words of a step's outcomes are spread evenly, in their high and in their low bits. So two
    /// outcomes are both sides of a coin, and 2ⁿ outcomes all values of a range of up to 2ⁿ.
    pub(super) fn draw(&self, word: u64, bits: u32) -> u64 {
        self.uses.set(StepUses { rng: true, ..self.uses.get() });
        if !self.is_active() || self.is_step_counted.replace(true) {
            return word;
        }

        let step = self.drawing_steps.replace(self.drawing_steps.get() + 1);
        self.spread(hash(&(self.seed, step)), bits)
    }

    /// Returns the node's ULID with this number. It does not depend on other draws, so more states are equal.
    pub(super) fn ulid(&self, millis: u64, number: u64) -> Ulid {
        const FURTHER_BITS: u32 = 80 - u64::BITS;

        self.uses.set(StepUses { rng: true, ..self.uses.get() });
        let word = self.spread(hash(&(self.seed, "ulid", number)), u64::BITS);
        Ulid::from_parts(millis, u128::from(word) << FURTHER_BITS ^ u128::from(word))
    }

    /// Returns the step's outcome of a random word.
    fn spread(&self, word: u64, bits: u32) -> u64 {
        let outcome = u64::from(self.outcome.get().unwrap_or_default());
        (word ^ outcome.reverse_bits()) >> (u64::BITS - bits) ^ outcome
    }

    /// Moves a deadline behind those of earlier steps for the same time. The clock stands still between
    /// steps, but a real one would not, and a message could arrive between these timers.
    pub(in crate::engine) fn separate(&self, deadline: Duration) -> Duration {
        let same_time = deadline.saturating_sub(TIMER_SPACING)..deadline.saturating_add(SAME_TIME);
        let earlier = self.earlier_deadlines.borrow();
        let last = earlier.iter().filter(|earlier| same_time.contains(earlier)).max();

        last.map_or(deadline, |last| last.saturating_add(TIMER_SPACING))
    }

    /// Notes that a timer was cancelled. One that replaces it then has the same time, and the same fingerprint.
    pub(in crate::engine) fn cancel(&self, deadline: Duration) {
        let mut earlier = self.earlier_deadlines.borrow_mut();
        if let Some(position) = earlier.iter().position(|earlier| *earlier == deadline) {
            earlier.swap_remove(position);
        }
    }
}

/// Sets whether the calls of an engine with fingerprints retry without a pause.
pub fn skip_backoffs<N: Node>(engine: &Engine<N>, skips: bool) {
    if let Some(fingerprints) = engine.any.runtime().fingerprints() {
        fingerprints.observation.skips_backoffs.set(skips);
    }
}

/// For the model checker. These methods need [`EngineOptions::fingerprints`](crate::engine::EngineOptions::fingerprints).
impl AnyEngine {
    /// Whether the node has drawn the jitter of a timer or of a backoff since its start.
    pub fn has_drawn_jitter(&self) -> bool {
        let fingerprints = self.runtime().fingerprints();
        fingerprints.is_some_and(|fingerprints| fingerprints.observation.has_drawn_jitter.get())
    }

    /// Whether the engine has fingerprints.
    pub fn is_observable(&self) -> bool {
        self.runtime().fingerprints().is_some()
    }

    /// Begins a step. `name` is a hash of its input, and of the node's state and storage before it. Each
    /// `outcome` has other random numbers.
    pub fn begin_observed_step(&mut self, name: u64, outcome: u16) {
        let Some(fingerprints) = self.runtime().fingerprints() else { return };
        fingerprints.begin_step(name);

        let observation = &fingerprints.observation;
        observation.outcome.set(Some(outcome));
        observation.uses.take();
        observation.is_step_counted.set(false);

        let seed = hash(&(observation.seed, observation.drawing_steps.get(), outcome));
        self.runtime().rng().replace(ChaCha8Rng::seed_from_u64(seed));

        let mut deadlines = observation.earlier_deadlines.borrow_mut();
        deadlines.clear();
        self.timers.list_deadlines(&mut deadlines);
        self.runtime().sleepers.list_deadlines(&mut deadlines);
        self.runtime().links.list_deadlines(&mut deadlines);
        self.runtime().durable.schedule.list_deadlines(self.runtime(), &mut deadlines);
        drop(deadlines);

        self.begin_sandboxed_step(seed);
    }

    /// Returns what the node has used since the step began.
    pub fn step_uses(&self) -> StepUses {
        let fingerprints = self.runtime().fingerprints();
        fingerprints.map(|fingerprints| fingerprints.observation.uses.get()).unwrap_or_default()
    }

    /// Whether the step has used only its input, the node's fields and its storage: no task, timer, clock, link or key.
    pub fn is_step_self_contained(&self) -> bool {
        let fingerprints = self.runtime().fingerprints();
        self.sandbox.is_none()
            && fingerprints.is_some_and(|fingerprints| fingerprints.is_step_self_contained())
    }

    /// Returns the ids of the requests whose replies the node awaits. It ignores any other reply.
    pub fn awaited_replies(&self) -> Vec<u64> {
        self.runtime().calls.ids()
    }

    /// Whether a handler may have seen the name of a client, or the id of its request.
    pub fn may_know_clients(&self) -> bool {
        self.runtime().may_know_clients.get()
    }

    /// Says that no time will pass, so that the order in which tasks would wake is left out of hashes.
    pub fn freeze_time(&self) {
        if let Some(fingerprints) = self.runtime().fingerprints() {
            fingerprints.observation.is_time_frozen.set(true);
        }
    }

    /// Hashes the node's own fields.
    pub fn hash_state(&self) -> StateHash {
        let Some(state) = &self.state else { return StateHash::Hidden };

        let mut hasher = StableHasher::default();
        let is_exact = state.hash(&mut hasher);

        // A `Hash` that was written for another purpose may omit what `Debug` shows. The flag `-` asks the
        // handles of this crate for what they refer to.
        let mut text = String::new();
        let is_shown = state.debug().is_some_and(|state| write!(text, "{state:-?}").is_ok());
        hash_text(&text, &mut hasher);

        let is_shown = is_shown && !has_omission(&text);
        if let Some(fingerprints) = self.runtime().fingerprints() {
            fingerprints.observation.is_state_shown.set(is_shown && self.sandbox.is_none());
        }

        if is_exact {
            StateHash::Exact(hasher.finish())
        } else if is_shown {
            StateHash::Shown(hasher.finish())
        } else {
            StateHash::Hidden
        }
    }

    /// Whether the last [hash of the fields](Self::hash_state) has covered a `Debug` text without an omission. That of an
    /// intercepted node has one: the order of its hash maps.
    pub fn is_state_shown(&self) -> bool {
        self.runtime()
            .fingerprints()
            .is_some_and(|fingerprints| fingerprints.observation.is_state_shown.get())
    }

    /// Hashes all else, with the times of timers counted from `now`. `None` unless the node is running.
    pub fn hash_runtime(&self, now: Duration) -> Option<RuntimeHashes> {
        self.state.as_ref()?;
        let runtime = self.runtime();
        let fingerprints = runtime.fingerprints()?;

        let mut hasher = StableHasher::default();
        self.timers.hash_pending(now, &mut hasher);
        if fingerprints.observation.is_time_frozen.get() {
            runtime.sleepers.hash_unordered(now, &mut hasher);
        } else {
            runtime.sleepers.hash_pending(now, &mut hasher);
        }
        runtime.links.hash_pending(now, &mut hasher);
        runtime.keys.hash_pending(&mut hasher);
        runtime.waiters.hash_pending(&mut hasher);
        runtime.durable.schedule.hash_pending(runtime, now, &mut hasher);
        fingerprints.hash_pending(&mut hasher);
        fingerprints.observation.drawing_steps.get().hash(&mut hasher);
        self.sandbox.iter().for_each(|sandbox| sandbox.hidden.hash(&mut hasher));

        let stored = runtime.store.snapshot();
        let storage = if stored.is_empty() {
            0
        } else if runtime.durable.is_mirrored() {
            // The hash of the state covers the durable fields, whose equal values can have different texts.
            hash(&runtime.durable.other_data(&stored).records())
        } else {
            hash(&format!("{stored:?}"))
        };
        Some(RuntimeHashes { storage, pending: hasher.finish() })
    }
}
