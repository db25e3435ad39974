//! State fingerprints for the model checker: hashes that identify a node's pending tasks, and request ids
//! that are derived from the requests' content.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    future::poll_fn,
    hash::{Hash, Hasher},
    rc::Rc,
    time::Duration,
};

use rand::{SeedableRng, rngs::ChaCha8Rng};
use ulid::Ulid;

use super::{
    observation::{Observation, StepUses},
    stable_hasher::{StableHasher, hash},
};
use crate::{base::wire::NodeId, shared_state::tasks::BoxFuture};

/// The hashes of everything that a node's future behaviour depends on, besides its state, its storage and its
/// timers.
#[derive(Default)]
pub(crate) struct Fingerprints {
    /// The seed of the engine, so that no two nodes draw the same.
    seed: u64,
    /// The *name* of the current step: a hash of everything that the step has read so far.
    pub(crate) step: Cell<u64>,
    /// The name of the current step when it began.
    first_name: Cell<u64>,
    /// The number of tasks that were created in the current step.
    created: Cell<u64>,
    /// The number of deferred replies that were created in the current step.
    replies: Cell<u64>,
    /// The hashes that identify pending tasks, and the results that finished tasks have left, by id.
    tasks: RefCell<BTreeMap<u64, u64>>,
    next_task: Cell<u64>,
    /// The ids of requests to which a reply can still arrive.
    requests: RefCell<BTreeSet<u64>>,
    are_replies_duplicated: bool,
    /// The number of ULIDs that the node has drawn. It decides what is drawn next, and so distinguishes states.
    ulids: Cell<u64>,
    /// The times that the node has read from its clock, in order.
    times: RefCell<Vec<Duration>>,
    pub(crate) observation: Observation,
}

/// A value that no `Debug` shows. It distinguishes states until it is dropped.
pub(crate) struct KeptValue {
    fingerprints: Rc<Fingerprints>,
    id: u64,
    /// A hash of everything that the value can depend on.
    pub(crate) name: u64,
}

impl Drop for KeptValue {
    fn drop(&mut self) {
        self.fingerprints.tasks.borrow_mut().remove(&self.id);
    }
}

impl Fingerprints {
    pub(crate) fn new(are_replies_duplicated: bool, seed: u64) -> Self {
        Self { seed, are_replies_duplicated, observation: Observation::new(seed), ..Self::default() }
    }

    pub(crate) fn begin_step(&self, name: u64) {
        self.step.set(name);
        self.first_name.set(name);
        self.created.set(0);
        self.replies.set(0);
    }

    /// Whether nothing was [mixed](Self::mix) into the current step, and it has no task.
    pub(crate) fn is_step_self_contained(&self) -> bool {
        self.step.get() == self.first_name.get() && self.created.get() == 0
    }

    /// Mixes a value that the node has read into the name (the running hash) of an observed step, and so into the names of the
    /// tasks that run in it. That hash starts from the step's input, the node's state and its storage.
    pub(crate) fn mix(&self, learnt: impl Hash) {
        if self.observation.is_active() {
            self.step.set(hash(&(self.step.get(), learnt)));
        }
    }

    /// Returns the random word of `bits` bits that the node gets in place of its generator's `word`, and mixes it into the step's
    /// hash.
    pub(crate) fn draw(&self, word: u64, bits: u32) -> u64 {
        let word = self.observation.draw(word, bits);
        self.mix(word);
        word
    }

    /// Returns the next ULID of an observed step.
    pub(crate) fn observed_ulid(&self, millis: u64) -> Ulid {
        let number = self.ulids.replace(self.ulids.get() + 1);
        let ulid = self.observation.ulid(millis, number);

        self.mix(ulid);
        ulid
    }

    /// Records that the node has read its monotonic clock or its wall clock.
    pub(crate) fn clock_read(&self, time: Duration) {
        let uses = &self.observation.uses;
        uses.set(StepUses { clock: true, ..uses.get() });
        self.mix(time);
    }

    pub(crate) fn hash_pending(&self, hasher: &mut impl Hasher) {
        let mut tasks: Vec<u64> = self.tasks.borrow().values().copied().collect();
        tasks.sort_unstable();
        (tasks, &*self.requests.borrow(), self.ulids.get()).hash(hasher);
    }

    /// Notes a reading of [`Context::now`](crate::Context::now).
    pub(crate) fn time_read(&self, now: Duration) {
        self.clock_read(now);
        if self.observation.is_active() {
            return;
        }

        let mut times = self.times.borrow_mut();
        if times.last() != Some(&now) {
            times.push(now);
        }
    }

    /// Returns the random generator for handling an input. Its seed includes the number of ULIDs so far, so the node never draws
    /// the same ULID twice.
    pub(crate) fn rng_for(&self, input: impl Hash) -> ChaCha8Rng {
        ChaCha8Rng::seed_from_u64(hash(&(self.seed, self.ulids.get(), input)))
    }

    /// Returns a hash of the `Debug` text of a node's state. Times that the node has read from its clock are hashed only by their
    /// order and their age.
    pub(crate) fn hash_state(&self, state: &str, now: Duration) -> u64 {
        let times = self.times.borrow();
        let mut read = Vec::new();
        let mut hasher = StableHasher::default();
        let mut rest = 0;
        for (end, _) in state.match_indices('s') {
            let word =
                state[..end].rsplit(|c: char| !c.is_alphanumeric() && c != '.').next().unwrap_or_default();
            if let Some(time) = parse_time(word).filter(|time| times.binary_search(time).is_ok()) {
                hasher.write(&state.as_bytes()[rest..end - word.len()]);
                rest = end;
                read.push(time);
            }
        }
        hasher.write(&state.as_bytes()[rest..]);
        let order: BTreeSet<Duration> = read.iter().copied().collect();
        for time in read {
            (micros_until(now, time), order.range(..time).count()).hash(&mut hasher);
        }
        hasher.finish()
    }

    /// Returns an id for a request. The id is derived from the request's content, and differs from the ids of all requests to
    /// which a reply can still arrive.
    pub(crate) fn request_id(&self, first: u64, to: &NodeId, payload: &str) -> u64 {
        let content = hash(&(first, to.as_str(), payload));
        let mut requests = self.requests.borrow_mut();
        // Any JSON library reads 52 bits exactly.
        let mut ids = (0_u64..).map(|count| hash(&(content, count)) >> 12);
        let id = ids.find(|id| requests.insert(*id)).expect("there are fewer requests than ids");
        // Two tasks that wait for each other's replies differ in nothing else.
        self.step.set(hash(&(self.step.get(), id)));
        id
    }

    /// Frees the id of a request to which a reply has arrived.
    pub(crate) fn replied(&self, id: u64) {
        if !self.are_replies_duplicated {
            self.requests.borrow_mut().remove(&id);
        }
    }

    /// Counts a new ULID, and returns its timestamp. The timestamp is derived from the count, since the clocks of equal states
    /// can differ.
    pub(crate) fn ulid_drawn(&self) -> Duration {
        self.ulids.set(self.ulids.get() + 1);
        Duration::from_millis(self.ulids.get())
    }

    /// Registers a new value that no `Debug` text shows, so that it counts towards the fingerprint. The value is identified by
    /// the step's hash so far, and by the `place` where it is kept.
    pub(crate) fn keep(self: &Rc<Self>, place: u64) -> KeptValue {
        let id = self.next_task.replace(self.next_task.get() + 1);
        let name = hash(&(place, self.step.get()));

        self.tasks.borrow_mut().insert(id, name);
        KeptValue { fingerprints: Rc::clone(self), id, name }
    }

    /// Returns a hash that identifies a new [`Reply`](crate::Reply). Unlike naming an event, this leaves the step's own hash
    /// unchanged.
    pub(crate) fn name_reply(&self) -> u64 {
        hash(&("reply", self.replies.replace(self.replies.get() + 1), self.step.get()))
    }

    /// Wraps a new task so that it counts towards the fingerprint, with a hash of the steps in which it is polled.
    pub(crate) fn observe(self: &Rc<Self>, mut task: BoxFuture) -> BoxFuture {
        let id = self.next_task.replace(self.next_task.get() + 1);
        // Tasks of one step differ by their number.
        let number = self.created.replace(self.created.get() + 1);
        self.tasks.borrow_mut().insert(id, hash(&(number, self.step.get())));
        let fingerprints = Rc::clone(self);
        Box::pin(async move {
            poll_fn(|context| {
                // The task can pass what it knows to the tasks that run after it, so its name becomes part of
                // the step's name.
                fingerprints.mix(fingerprints.tasks.borrow().get(&id));

                let before = fingerprints.step.get();
                let polled = task.as_mut().poll(context);
                if let Some(name) = fingerprints.tasks.borrow_mut().get_mut(&id) {
                    *name = hash(&(*name, before, fingerprints.step.get()));
                }
                polled
            })
            .await;
            fingerprints.tasks.borrow_mut().remove(&id);
        })
    }
}

/// Reads a time as `Debug` writes it, without the `s` at its end: `1.5m` for 1.5 ms.
fn parse_time(word: &str) -> Option<Duration> {
    let units = [('n', 1e-9), ('µ', 1e-6), ('m', 1e-3)];
    let of_unit = units.into_iter().find_map(|(unit, seconds)| Some((word.strip_suffix(unit)?, seconds)));
    let (number, seconds) = of_unit.unwrap_or((word, 1.0));
    let is_number = number.starts_with(|c: char| c.is_ascii_digit());
    Duration::try_from_secs_f64(is_number.then_some(number)?.parse::<f64>().ok()? * seconds).ok()
}

/// Returns a time in microseconds, so that a search can order steps by nanoseconds.
pub(crate) fn micros_until(due: Duration, now: Duration) -> u128 {
    (due.saturating_sub(now).as_nanos() + 500) / 1_000
}

/// Returns the time until a deadline, for fingerprints. It is rounded like [`micros_until`], unless it is so near that the next inputs
/// move the clock past it.
pub(crate) fn nanos_until(due: Duration, now: Duration) -> u128 {
    match micros_until(due, now) {
        0 => due.saturating_sub(now).as_nanos(),
        micros => 1_000 * micros,
    }
}
