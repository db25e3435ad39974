//! Instrumentation that observes nodes from the inside, in the enumeration and in timed runs. It never
//! affects what they do.
//!
//! An engine shows only its next deadline, so the interpreter reports each timer here. The time is passed as a function,
//! so that the model checker sees no reading of a clock that the protocol does not make.

use std::{
    cell::{Cell, RefCell},
    sync::{Arc, Mutex},
    time::Duration,
};

use crate::differential::{
    coverage::{Feature, Features},
    protocol::{Grains, grains},
};

/// What the nodes of a cluster have reported.
#[derive(Clone, Copy, Default)]
pub(crate) struct Findings {
    pub(crate) features: Features,
    /// How often a node has started, at first or after a kill.
    pub(crate) starts: usize,
    pub(crate) fired_timers: usize,
    /// How often a node has replaced the stamp in its field by one that differs at most in a scheduler's noise.
    pub(crate) fine_changes: usize,
    /// Whether timers with different delays were due at the same time. Their order is not specified.
    pub(crate) has_tie: bool,
    /// Whether a node has noticed time that the model checker does not model, in which a clock moves without a timer.
    pub(crate) has_unmodelled_time: bool,
}

#[derive(Clone, Default)]
pub(crate) struct SharedFindings(Arc<Mutex<Findings>>);

/// The witness of one node since its start.
pub(crate) struct Witness {
    /// `None` in the model checker.
    findings: Option<SharedFindings>,
    /// The time by a clock that moves only when a timer fires.
    modelled_now: Cell<Grains>,
    /// In the order in which they were set.
    pending: RefCell<Vec<PendingTimer>>,
    next_id: Cell<TimerId>,
}

pub(crate) type TimerId = u64;

struct PendingTimer {
    id: TimerId,
    delay: Grains,
    due: Grains,
    modelled_due: Grains,
    /// Whether it is found by its delay. An id in its event would keep states apart that could be merged.
    is_event: bool,
}

impl SharedFindings {
    pub(crate) fn get(&self) -> Findings {
        *self.0.lock().expect("no update panics")
    }

    pub(crate) fn note(&self, feature: Feature) {
        self.update(|findings| findings.features.insert(feature));
    }

    fn update(&self, change: impl FnOnce(&mut Findings)) {
        change(&mut self.0.lock().expect("no update panics"));
    }
}

impl Witness {
    pub(crate) fn new(findings: Option<SharedFindings>) -> Self {
        if let Some(findings) = &findings {
            findings.update(|findings| findings.starts += 1);
        }

        Self { findings, modelled_now: Cell::new(0), pending: RefCell::default(), next_id: Cell::new(0) }
    }

    pub(crate) fn is_watching(&self) -> bool {
        self.findings.is_some()
    }

    pub(crate) fn note(&self, feature: Feature) {
        self.update(|findings| findings.features.insert(feature));
    }

    pub(crate) fn clock_read(&self, now: Grains) {
        self.note(Feature::ClockReading);
        self.update(|findings| findings.has_unmodelled_time |= now != self.modelled_now.get());
    }

    /// The timers that resend a message are the runtime's, so a timed run can't tell how many have fired.
    pub(crate) fn reliably_sent(&self) {
        self.note(Feature::ReliableMessage);
        self.update(|findings| findings.has_unmodelled_time = true);
    }

    /// So are those of gossip, and durable ones.
    pub(crate) fn runtime_timer_used(&self) {
        self.update(|findings| findings.has_unmodelled_time = true);
    }

    pub(crate) fn stamp_replaced(&self, old: Duration, new: Duration) {
        let is_reading = !(old.is_zero() && new.is_zero());
        self.update(|findings| {
            findings.fine_changes += usize::from(is_reading && grains(old) == grains(new));
        });
    }

    /// Reports a timer whose end is reported with the returned id.
    pub(crate) fn timer_set(&self, now: impl Fn() -> Duration, delay: Grains) -> TimerId {
        self.add_timer(now, delay, false)
    }

    /// Reports a one-shot or recurring timer, whose end is reported with [`event_fired`](Self::event_fired).
    pub(crate) fn event_set(&self, now: impl Fn() -> Duration, delay: Grains) {
        self.add_timer(now, delay, true);
    }

    pub(crate) fn event_fired(&self, delay: Grains) {
        let is_same_kind = |timer: &&PendingTimer| timer.is_event && timer.delay == delay;
        let oldest = self.pending.borrow().iter().find(is_same_kind).map(|timer| timer.id);
        if let Some(id) = oldest {
            self.timer_fired(id);
        }
    }

    pub(crate) fn timer_fired(&self, id: TimerId) {
        let pending = self.pending.borrow();
        let Some(fired) = pending.iter().find(|timer| timer.id == id) else { return };
        let is_overtaking =
            pending.iter().any(|other| (other.modelled_due, other.id) < (fired.modelled_due, id));
        self.modelled_now.set(fired.modelled_due);
        drop(pending);

        self.timer_cancelled(id);
        self.update(|findings| {
            findings.fired_timers += 1;
            findings.has_unmodelled_time |= is_overtaking;
        });
    }

    pub(crate) fn timer_cancelled(&self, id: TimerId) {
        self.pending.borrow_mut().retain(|timer| timer.id != id);
    }

    fn add_timer(&self, now: impl Fn() -> Duration, delay: Grains, is_event: bool) -> TimerId {
        let id = self.next_id.get();
        if !self.is_watching() {
            return id;
        }
        self.next_id.set(id + 1);

        // A timer without a delay fires within the current step in the model checker, but in a step of its
        // own in a timed run.
        if delay == 0 {
            self.note(Feature::ZeroDelay);
            self.update(|findings| findings.has_unmodelled_time = true);
            return id;
        }

        let due = grains(now()) + delay;
        let mut pending = self.pending.borrow_mut();
        let has_tie = pending.iter().any(|other| other.due == due && other.delay != delay);
        self.update(|findings| findings.has_tie |= has_tie);

        pending.push(PendingTimer {
            id,
            delay,
            due,
            modelled_due: self.modelled_now.get() + delay,
            is_event,
        });
        id
    }

    fn update(&self, change: impl FnOnce(&mut Findings)) {
        if let Some(findings) = &self.findings {
            findings.update(change);
        }
    }
}
