//! The timers of `#[every]` and of `Context::after`.

mod journal;

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
    rc::{Rc, Weak},
    time::Duration,
};

use rand::RngExt;

use self::journal::{Change, Journal};
use crate::{
    base::error::Error,
    node::any_node::{AnyEvent, Event},
    shared_state::{
        Runtime,
        observed::{event_fields::hash_event, fingerprint::nanos_until},
    },
};

/// A recurring timer: an interval, a jitter, and the event it creates.
///
/// The first event comes one interval after `init`, and the others at multiples of the interval, so a slow
/// handler does not delay later events. After a long pause there is one event, not one for each missed
/// interval. The jitter delays each event by a random time, drawn from the node's generator; these delays do
/// not accumulate.
pub struct Every<E> {
    name: &'static str,
    interval: Duration,
    jitter: Duration,
    event: Box<dyn Fn() -> E>,
}

impl<E> Every<E> {
    /// Returns a timer with an interval greater than zero. `name` identifies the timer in error messages.
    pub fn new(name: &'static str, interval: Duration, event: impl Fn() -> E + 'static) -> Self {
        Self { name, interval, jitter: Duration::ZERO, event: Box::new(event) }
    }

    /// Delays each event by a random time below `jitter`.
    #[must_use]
    pub fn jitter(mut self, jitter: Duration) -> Self {
        self.jitter = jitter;
        self
    }
}

impl<E: 'static> Every<E> {
    pub(crate) fn map<F: 'static>(self, convert: impl Fn(E) -> F + 'static) -> Every<F> {
        let Self { name, interval, jitter, event } = self;
        Every { name, interval, jitter, event: Box::new(move || convert(event())) }
    }
}

impl Every<AnyEvent> {
    /// Hides the type of the timers' events.
    pub(crate) fn erase<E: Event>(timers: Vec<Every<E>>) -> Vec<Self> {
        // `collect` would take three times the code for each type of node.
        let mut erased = Vec::new();
        for timer in timers {
            erased.push(timer.map(|event| -> AnyEvent { Box::new(event) }));
        }
        erased
    }
}

impl<E> fmt::Debug for Every<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Every({}, {:?}, jitter {:?})", self.name, self.interval, self.jitter)
    }
}

/// A handle to a timer set with [`Context::after`](crate::Context::after). Dropping it does not cancel the timer.
///
/// ```
/// # use std::time::Duration;
/// # use maelstrom::{Context, Timer};
/// # #[derive(Default)]
/// # struct Member;
/// # #[maelstrom::node]
/// # impl Member {
/// #     #[event]
/// #     fn election(&mut self) {}
/// # }
/// fn postpone_election(ctx: &Context<Member>, timer: &mut Timer) {
///     let delay = Duration::from_millis(150);
///
///     // A timer that has fired or was cancelled can't be reset.
///     if !timer.reset(delay) {
///         *timer = ctx.after(delay, MemberEvent::Election);
///     }
/// }
/// ```
///
/// [`cancel`](Self::cancel) stops the timer, and [`is_pending`](Self::is_pending) tells whether its event is still to come.
pub struct Timer {
    /// The timer's current key in the queue.
    key: Cell<Key>,
    /// The key that the timer gets back if the transaction that last reset it is rolled back.
    key_before_reset: Cell<Option<Key>>,
    queue: Weak<Timers>,
}

impl Timer {
    /// Cancels the timer. Returns whether it was pending.
    pub fn cancel(&self) -> bool {
        self.queue.upgrade().is_some_and(|queue| queue.cancel(self.key_in(&queue)))
    }

    /// Changes the time of the event to `delay` from now. Returns whether the timer was pending: if not, nothing
    /// happens, and a new timer is needed.
    pub fn reset(&self, delay: Duration) -> bool {
        self.queue.upgrade().is_some_and(|queue| queue.reset(self, delay))
    }

    /// Returns whether the event is still to come.
    pub fn is_pending(&self) -> bool {
        self.queue.upgrade().is_some_and(|queue| queue.is_pending(self.key_in(&queue)))
    }

    fn key_in(&self, queue: &Timers) -> Key {
        let restored = self.key_before_reset.get().filter(|key| queue.pending.borrow().contains_key(key));
        restored.unwrap_or(self.key.get())
    }
}

/// Hashes the timer's position among the pending timers, so the hash changes over time. The impl exists for
/// the model checker, so that a node which holds a `Timer` can derive `Hash`.
impl Hash for Timer {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.queue.upgrade().and_then(|queue| queue.position(self.key_in(&queue))).hash(hasher);
    }
}

#[expect(clippy::missing_fields_in_debug, reason = "the position stands for both keys")]
impl fmt::Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let position = self.queue.upgrade().and_then(|queue| queue.position(self.key_in(&queue)));

        // For fingerprints, which have to distinguish the handles of two timers.
        if f.sign_minus() {
            return f.debug_tuple("Timer").field(&position).finish();
        }
        f.debug_struct("Timer").field("pending", &position.is_some()).finish()
    }
}

/// When a timer is due, and its id, by which timers for the same time are ordered.
type Key = (Duration, u64);

pub(crate) struct Timers {
    pending: RefCell<BTreeMap<Key, Pending>>,
    /// The zero-delay timers, in the order in which they were set. Some may no longer be pending.
    immediate: RefCell<Vec<Immediate>>,
    next_id: Cell<u64>,
    journal: Journal,
    pub(super) runtime: Rc<Runtime>,
}

/// A timer without a delay, whose event belongs to the current step.
#[derive(Clone, Copy)]
pub(crate) struct Immediate {
    pub(crate) key: Key,
    pub(crate) is_callback: bool,
}

/// When the event of a timer is due.
#[derive(Clone, Copy)]
pub(super) enum Due {
    After(Duration),
    /// In this step, even at the end of a long chain of events.
    AsCallback,
    /// Without a delay, but after the input that the driver already has.
    InNextStep,
}

enum Pending {
    Once {
        event: AnyEvent,
        /// Identifies the step that has set the timer, in the fingerprints (state hashes) of the model checker.
        origin: u64,
    },
    Recurring {
        timer: Every<AnyEvent>,
        /// The number of the timer, in the order of their handlers.
        index: usize,
        /// When the event is due, without jitter.
        tick: Duration,
    },
}

impl Timers {
    pub(crate) fn new(runtime: Rc<Runtime>) -> Self {
        Self {
            pending: RefCell::default(),
            immediate: RefCell::default(),
            next_id: Cell::new(0),
            journal: Journal::default(),
            runtime,
        }
    }

    /// Starts the recurring timers. Fails if an interval is zero.
    pub(crate) fn start(&self, timers: Vec<Every<AnyEvent>>) -> Result<(), Error> {
        if let Some(zero) = timers.iter().find(|timer| timer.interval.is_zero()) {
            return Err(Error::crash(format_args!("the interval of the timer `{}` is zero", zero.name)));
        }
        for (index, timer) in timers.into_iter().enumerate() {
            self.schedule_next(timer, index, self.runtime.now());
        }
        Ok(())
    }

    pub(crate) fn stop_recurring(&self) {
        self.pending.borrow_mut().retain(|_, pending| matches!(pending, Pending::Once { .. }));
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.pending.borrow().first_key_value().map(|((due, _), _)| *due)
    }

    pub(crate) fn next_id(&self) -> u64 {
        self.next_id.get()
    }

    /// Returns the next event that is due, of a timer with an id below `max_id`.
    pub(crate) fn pop_due(&self, max_id: u64) -> Option<AnyEvent> {
        self.pop(self.first_due(max_id)?)
    }

    /// Returns the latest deadline of a timer that does not recur.
    pub(crate) fn last_single_deadline(&self) -> Option<Duration> {
        let pending = self.pending.borrow();
        pending.iter().rfind(|(_, timer)| matches!(timer, Pending::Once { .. })).map(|((due, _), _)| *due)
    }

    #[inline]
    pub(crate) fn has_immediate(&self) -> bool {
        !self.immediate.borrow().is_empty()
    }

    /// Adds the callbacks that were just set to `known`, and removes those that have run.
    pub(crate) fn track_callbacks(&self, known: &mut Vec<Immediate>) {
        known.extend(self.immediate.borrow().iter().filter(|timer| timer.is_callback));
        known.retain(|callback| self.pending.borrow().contains_key(&callback.key));
        known.sort_by_key(|callback| callback.key);
        known.dedup_by_key(|callback| callback.key);
    }

    /// Returns the timers without a delay that were set since the last call. They stay pending.
    pub(crate) fn take_immediate(&self) -> Vec<Immediate> {
        self.immediate.take()
    }

    /// Returns the event of a timer, unless it has fired, or was cancelled or reset.
    pub(crate) fn pop(&self, key: Key) -> Option<AnyEvent> {
        let pending = self.pending.borrow_mut().remove(&key)?;
        match pending {
            Pending::Once { event, origin } => {
                // The tasks and events that its handler makes can keep its fields.
                if self.runtime.fingerprints().is_some() {
                    self.runtime.mix(hash_event(&event, origin));
                }
                Some(event)
            }
            Pending::Recurring { timer, index, tick } => {
                let event = (timer.event)();
                // Before the event is handled, because the handler may panic.
                self.schedule_next(timer, index, tick);
                Some(event)
            }
        }
    }

    /// Writes all pending timers, with the time until they fire.
    pub(crate) fn describe(&self, writer: &mut impl fmt::Write) -> fmt::Result {
        let now = self.runtime.now();

        for ((due, _), pending) in &*self.pending.borrow() {
            match pending {
                Pending::Once { event, .. } => write!(writer, "{} {event:?};", nanos_until(*due, now))?,
                Pending::Recurring { index, .. } => write!(writer, "{} {index};", nanos_until(*due, now))?,
            }
        }
        Ok(())
    }

    /// Returns the deadline and the id of each pending timer.
    pub(crate) fn keys(&self) -> Vec<Key> {
        self.pending.borrow().keys().copied().collect()
    }

    pub(crate) fn list_deadlines(&self, deadlines: &mut Vec<Duration>) {
        deadlines.extend(self.pending.borrow().keys().map(|(due, _)| *due));
    }

    /// Hashes all pending timers, with the time until they fire. Unlike [`describe`](Self::describe), it uses exact times.
    pub(crate) fn hash_pending(&self, now: Duration, hasher: &mut impl Hasher) {
        for ((due, _), pending) in &*self.pending.borrow() {
            due.saturating_sub(now).hash(hasher);

            match pending {
                Pending::Once { event, origin } => hash_event(event, *origin).hash(hasher),
                Pending::Recurring { index, tick, .. } => (index, due.saturating_sub(*tick)).hash(hasher),
            }
        }
    }

    pub(crate) fn clear(&self) {
        // Not dropped while borrowed: an event may set or cancel timers in its `Drop`.
        drop(self.pending.take());
    }

    fn first_due(&self, max_id: u64) -> Option<Key> {
        let now = self.runtime.now();
        self.pending.borrow().keys().take_while(|(due, _)| *due <= now).find(|(_, id)| *id < max_id).copied()
    }

    fn insert(&self, due: Duration, pending: Pending) -> Key {
        let key = (due, self.next_id.replace(self.next_id.get() + 1));
        self.pending.borrow_mut().insert(key, pending);
        key
    }

    fn schedule(&self, due: Due, pending: Pending) -> Key {
        let due = if let Due::After(delay) = due { Due::After(self.runtime.paced_delay(delay)) } else { due };
        let delay = if let Due::After(delay) = due { delay } else { Duration::ZERO };
        let key = self.insert(self.runtime.deadline_after(delay), pending);

        self.runtime.note_effect();
        if let Due::After(Duration::ZERO) | Due::AsCallback = due {
            self.immediate.borrow_mut().push(Immediate { key, is_callback: matches!(due, Due::AsCallback) });
        }
        key
    }

    fn remove(&self, key: Key) -> Option<Pending> {
        let removed = self.pending.borrow_mut().remove(&key);

        self.runtime.mix(removed.is_some());
        if removed.is_some() {
            self.runtime.note_effect();
            self.runtime.deadline_cancelled(key.0);
        }
        removed
    }

    /// Schedules the next event of a recurring timer, after that of `tick`.
    fn schedule_next(&self, timer: Every<AnyEvent>, index: usize, tick: Duration) {
        let Some(tick) = next_tick(tick, timer.interval, self.runtime.now()) else { return };
        let due = tick.saturating_add(draw_jitter(&self.runtime, timer.jitter));

        self.insert(due, Pending::Recurring { timer, index, tick });
    }

    pub(super) fn set(self: &Rc<Self>, due: Due, event: AnyEvent) -> Timer {
        let pending = Pending::Once { event, origin: self.runtime.name_event() };
        let key = self.schedule(due, pending);

        self.journal.note(Change::Set(key));
        Timer { key: Cell::new(key), key_before_reset: Cell::new(None), queue: Rc::downgrade(self) }
    }

    fn cancel(&self, key: Key) -> bool {
        let Some(pending) = self.remove(key) else { return false };

        self.journal.note(Change::Cancelled(key, pending));
        true
    }

    fn reset(&self, timer: &Timer, delay: Duration) -> bool {
        let from = timer.key_in(self);
        let Some(pending) = self.remove(from) else { return false };
        let to = self.schedule(Due::After(delay), pending);

        timer.key.set(to);
        if self.journal.began_after(from) {
            timer.key_before_reset.set(Some(from));
        }
        self.journal.note(Change::Reset { from, to });
        true
    }

    fn is_pending(&self, key: Key) -> bool {
        let is_pending = self.pending.borrow().contains_key(&key);
        self.runtime.mix(is_pending);
        is_pending
    }

    /// Returns the number of timers before a pending one.
    fn position(&self, key: Key) -> Option<usize> {
        self.pending.borrow().keys().position(|other| *other == key)
    }
}

/// Returns the first multiple of the interval after `tick` that is still to come, unless it is beyond all times.
fn next_tick(tick: Duration, interval: Duration, now: Duration) -> Option<Duration> {
    let since_last = now.saturating_sub(tick).as_nanos() % interval.as_nanos();
    let last =
        now.max(tick).saturating_sub(Duration::from_nanos(u64::try_from(since_last).unwrap_or_default()));

    last.checked_add(interval)
}

fn draw_jitter(runtime: &Runtime, max: Duration) -> Duration {
    match u64::try_from(max.as_nanos()).unwrap_or(u64::MAX) {
        0 => Duration::ZERO,
        max => {
            runtime.observed.has_drawn_jitter.set(true);
            Duration::from_nanos(runtime.rng().borrow_mut().random_range(0..max))
        }
    }
}
