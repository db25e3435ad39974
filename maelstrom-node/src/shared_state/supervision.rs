//! Tells `maelstrom-host` which request or timer is running, so that the host can identify the cause if the
//! process crashes.
//!
//! An activity lasts until the next begins or its step ends, so it covers callbacks and the saving of fields. A task belongs to the
//! activity that has started it. Without a [`Supervisor`], there are no activities.
//!
//! Each note is a system call, so the requests of a batch write over each other's. Whatever else runs next has to [clear](Supervision::clear) it.

use std::{cell::RefCell, rc::Rc};

/// The interface through which a driver records the activity of the engines in its process.
pub(crate) trait Supervisor {
    /// Keeps the JSON of an activity where it outlives the process.
    fn note_activity(&self, json: &[u8]);

    /// Clears the recorded activity. Cheap if no activity is recorded.
    fn clear_activity(&self);

    fn note_failing_timers(&self, json: &[u8]);

    fn note_unwritable(&self, json: &[u8]);

    fn note_storage(&self, json: &[u8]);

    /// Whether this work has crashed an earlier process, and must not run.
    fn is_quarantined(&self, work: Work<'_>) -> bool;

    /// Whether this process has started a short time ago, with something in quarantine.
    fn has_crashed_lately(&self) -> bool;
}

/// A request with its type and idempotency key, or a durable timer with its event and key.
#[derive(Clone, Copy)]
pub(crate) struct Work<'w> {
    pub(crate) kind: &'static str,
    pub(crate) name: &'w str,
    pub(crate) key: Option<&'w str>,
}

/// A [`Work`] and its sender, as a line of JSON.
#[derive(Clone)]
pub(crate) struct Activity(Rc<Vec<u8>>);

#[derive(Default)]
pub(crate) struct Supervision {
    pub(crate) supervisor: Option<Rc<dyn Supervisor>>,
    current: RefCell<Option<Activity>>,
}

impl<'w> Work<'w> {
    pub(crate) const REQUEST: &'static str = "request";

    pub(crate) fn request(name: &'w str, key: Option<&'w str>) -> Self {
        Self { kind: Self::REQUEST, name, key }
    }

    pub(crate) fn timer(event: &'w str, key: &'w str) -> Self {
        Self { kind: "timer", name: event, key: Some(key) }
    }
}

impl Supervision {
    #[inline]
    pub(crate) fn is_on(&self) -> bool {
        self.supervisor.is_some()
    }

    pub(crate) fn is_quarantined(&self, work: Work<'_>) -> bool {
        self.supervisor.as_ref().is_some_and(|supervisor| supervisor.is_quarantined(work))
    }

    #[inline(never)]
    pub(crate) fn begin(&self, Work { kind, name, key }: Work<'_>, sender: Option<&str>) {
        let mut line = serde_json::to_vec(&((kind, name, key), sender)).expect("texts can be serialized");
        line.push(b'\n');

        self.switch_to(Some(Activity(Rc::new(line))));
    }

    #[inline]
    pub(crate) fn end_step(&self) {
        self.current.take();
    }

    /// Notes that no request or timer runs in this process.
    #[inline]
    pub(crate) fn clear(&self) {
        if self.is_on() {
            self.switch_to(None);
        }
    }

    #[inline]
    pub(crate) fn current(&self) -> Option<Activity> {
        self.current.borrow().clone()
    }

    /// Runs `part` as a continuation of `activity`, and then restores the activity that was current before, if any.
    #[inline]
    pub(crate) fn resume<R>(&self, activity: Option<&Activity>, part: impl FnOnce() -> R) -> R {
        let interrupted = if self.is_on() { self.switch_to(activity.cloned()) } else { None };
        let result = part();

        if interrupted.is_some() {
            self.switch_to(interrupted);
        }
        result
    }

    /// Makes `next` the current activity, and returns the previous one.
    #[inline(never)]
    fn switch_to(&self, next: Option<Activity>) -> Option<Activity> {
        let address = |activity: &Activity| Rc::as_ptr(&activity.0);
        let is_same = self.current.borrow().as_ref().map(address) == next.as_ref().map(address);

        match (&self.supervisor, &next) {
            (Some(supervisor), Some(activity)) if !is_same => supervisor.note_activity(&activity.0),
            (Some(supervisor), None) => supervisor.clear_activity(),
            _ => {}
        }
        self.current.replace(next)
    }
}
