//! The scheduler of durable timers: computes when the timers of a node and its parts are due, and which fires
//! next.
//!
//! Timers fire in *rounds*. A round has all timers that are due when it begins, and each fires at most once in it. So whatever time an
//! event sets its timer for, it starves no other.

use std::{
    any::Any,
    cell::{Cell, Ref, RefCell},
    collections::VecDeque,
    hash::{Hash, Hasher},
    time::Duration,
};

use super::{
    Clock, Deadline, TimerField,
    field::{Retry, TimerKey},
    running_time::RunningTime,
};
use crate::{
    node::{
        any_node::AnyEvent,
        durable::{Registry, registry::part_and_key},
    },
    shared_state::Runtime,
    storage::{Json, Snapshot},
};

/// The interval at which a node with pending durable timers stores its running time, and reads the wall clock. The wall clock has
/// to be polled, since no driver reports when it is adjusted.
pub(crate) const UPKEEP_INTERVAL: Duration = Duration::from_secs(10);
/// The number of times that the retry pause of a failed event doubles, beginning at one second.
const MAX_DOUBLINGS: u32 = 6;

/// The engine's cached view of the durable timers, for use between two steps, when it can't borrow their
/// fields.
#[derive(Default)]
pub(crate) struct Schedule {
    /// The indices of the group and the slot of each field with timers.
    fields: RefCell<Vec<FieldId>>,
    running_time: RunningTime,
    first_by_clock: Cell<[Option<Deadline>; 2]>,
    /// The timers of the current round that have not fired yet. They may have been cancelled or rescheduled since the round
    /// began.
    round: RefCell<Round>,
    /// Whether timers have been due ever since the last round began.
    is_catching_up: Cell<bool>,
    /// The deadline and the retry of every timer. It is filled only if the engine computes fingerprints for the model checker.
    listed: RefCell<Vec<(Deadline, Option<Retry>)>>,
}

pub(crate) type FieldId = (usize, usize);
type Round = VecDeque<(FieldId, Box<dyn TimerKey>)>;

/// A timer whose event is about to run.
pub(crate) struct DueTimer {
    pub(crate) field: FieldId,
    key: Box<dyn TimerKey>,
    stored: Deadline,
    failures: u32,
}

impl Schedule {
    /// See [`RunningTime::write_to`].
    pub(crate) fn write_running_time(&self, runtime: &Runtime, data: &mut Snapshot) {
        if self.has_fields() {
            self.running_time.write_to(runtime, data);
        }
    }

    pub(in crate::node::durable) fn add_field(&self, field: FieldId) {
        self.fields.borrow_mut().push(field);
    }

    pub(crate) fn fields(&self) -> Ref<'_, Vec<FieldId>> {
        self.fields.borrow()
    }

    #[inline]
    pub(crate) fn has_fields(&self) -> bool {
        !self.fields.borrow().is_empty()
    }

    /// Returns the engine's time at which the next timer is due, the running time has to be stored, or the wall clock has to be
    /// read, whichever comes first.
    pub(crate) fn deadline(&self, runtime: &Runtime) -> Option<Duration> {
        let next = |first: Deadline| {
            let due = self.engine_time(runtime, first).max(self.earliest_round(runtime));

            match first.clock {
                _ if runtime.fingerprints().is_some() => due,
                Clock::Running => due.min(self.running_time.next_write(runtime)),
                Clock::Wall => due.min(runtime.now().saturating_add(UPKEEP_INTERVAL)),
            }
        };
        self.first_by_clock.get().into_iter().flatten().map(next).min()
    }

    /// Like [`deadline`](Self::deadline), but ignores the periodic wake-ups at each [`UPKEEP_INTERVAL`].
    pub(crate) fn work_deadline(&self, runtime: &Runtime) -> Option<Duration> {
        let [running, wall] = self.first_by_clock.get();
        if running.is_some() && !self.running_time.is_steady() {
            return self.deadline(runtime);
        }

        running.into_iter().chain(wall).map(|first| self.engine_time(runtime, first)).min()
    }

    pub(crate) fn list_deadlines(&self, runtime: &Runtime, deadlines: &mut Vec<Duration>) {
        for (stored, retry) in &*self.listed.borrow() {
            deadlines.push(self.engine_time(runtime, retry.map_or(*stored, |retry| retry.deadline)));
        }
    }

    /// Hashes the time that remains for each timer, both now and as it would be after a restart. The timers' keys are left out,
    /// since the hash of the node's state covers them.
    pub(crate) fn hash_pending(&self, runtime: &Runtime, now: Duration, hasher: &mut impl Hasher) {
        let left = |deadline| self.engine_time(runtime, deadline).saturating_sub(now);

        for &(stored, retry) in &*self.listed.borrow() {
            let after_restart = || match stored.clock {
                Clock::Running => stored.time().saturating_sub(self.running_time.stored(runtime)),
                Clock::Wall => stored.time(),
            };

            (!stored.is_never()).then(|| (left(stored), after_restart())).hash(hasher);
            retry.map(|retry| (left(retry.deadline), retry.failures)).hash(hasher);
        }
    }

    /// Hashes the timers that a step has left of its round. Usually there are none, and it adds nothing.
    pub(crate) fn hash_round(&self, hasher: &mut impl Hasher) {
        for (field, key) in &*self.round.borrow() {
            (field, key.json().as_ref().map(Json::as_str)).hash(hasher);
        }
    }

    /// Returns the deadline of a timer that is set now, in place of another.
    pub(super) fn deadline_after(
        &self,
        runtime: &Runtime,
        delay: Duration,
        replaced: Option<Deadline>,
    ) -> Deadline {
        runtime.mix("durable timer");
        if let Some(replaced) = replaced {
            runtime.deadline_cancelled(self.engine_time(runtime, replaced));
        }

        Deadline::new(Clock::Running, self.running_time.at(runtime, runtime.deadline_after(delay)))
    }

    /// Returns the earliest engine time at which a timer may fire. That is now, unless overdue timers are catching up after a
    /// jump of time, in which case there is a pause between rounds.
    fn earliest_round(&self, runtime: &Runtime) -> Duration {
        let is_paced = self.is_catching_up.get() && self.round.borrow().is_empty();
        if is_paced { runtime.now() + runtime.catch_up_pause() } else { runtime.now() }
    }

    fn is_due(&self, runtime: &Runtime, deadline: Deadline) -> bool {
        !deadline.is_never() && self.engine_time(runtime, deadline) <= runtime.now()
    }

    /// Returns the engine's time of a deadline, or now if that has passed.
    fn engine_time(&self, runtime: &Runtime, deadline: Deadline) -> Duration {
        let reading = match deadline.clock {
            Clock::Running => self.running_time.at(runtime, runtime.now()),
            Clock::Wall => runtime.unix_time(),
        };
        runtime.now().saturating_add(deadline.time().saturating_sub(reading))
    }
}

impl Registry {
    /// Recomputes the cached deadlines from the timer fields, after they have been saved at the end of a step. Also stores the
    /// running time if a timer needs that. `first_record` is the number of the step's first storage record.
    pub(crate) fn update_schedule(&self, runtime: &Runtime, node: &mut dyn Any, first_record: u64) {
        let schedule = &self.schedule;
        let mut first_by_clock = [None; 2];
        let mut listed = Vec::new();

        for field in &*schedule.fields.borrow() {
            self.with_timers(*field, node, |timers| {
                for (first, clock) in first_by_clock.iter_mut().zip(Clock::BOTH) {
                    *first =
                        timers.first_deadline(clock).into_iter().chain(*first).min_by_key(|due| due.nanos);
                }

                if runtime.fingerprints().is_some() {
                    listed.extend(timers.list());
                }
            });
        }

        let [running, wall] = first_by_clock;
        let [_, earlier_wall] = schedule.first_by_clock.replace(first_by_clock);
        schedule.listed.replace(listed);

        let has_changed = self.has_written_timers(runtime, first_record);
        schedule.running_time.start(runtime);
        if running.is_some() {
            schedule.running_time.save(runtime, has_changed);
        }

        // The time that is left depends on the clock. While one such timer is pending, its hash covers that.
        if let (Some(fingerprints), Some(_)) = (runtime.fingerprints(), wall)
            && (has_changed || earlier_wall.is_none())
        {
            fingerprints.clock_read(runtime.unix_time());
        }
    }

    /// Returns the timer that fires next with its event, if any is due.
    pub(crate) fn due_timer(&self, runtime: &Runtime, node: &mut dyn Any) -> Option<(DueTimer, AnyEvent)> {
        self.next_of_round(runtime, node).or_else(|| {
            self.begin_round(runtime, node);
            self.next_of_round(runtime, node)
        })
    }

    fn next_of_round(&self, runtime: &Runtime, node: &mut dyn Any) -> Option<(DueTimer, AnyEvent)> {
        loop {
            let (field, key) = self.schedule.round.borrow_mut().pop_front()?;
            let read =
                |timers: &mut dyn TimerField| timers.stored_deadline(&*key).zip(timers.next_attempt(&*key));

            if let Some((stored, Retry { deadline, failures })) =
                self.with_timers(field, node, read).flatten()
                && self.schedule.is_due(runtime, deadline)
            {
                let event = self.groups.borrow()[field.0].due_event(field.1, key.duplicate());
                return Some((DueTimer { field, key, stored, failures }, event));
            }
        }
    }

    fn begin_round(&self, runtime: &Runtime, node: &mut dyn Any) {
        if self.schedule.earliest_round(runtime) > runtime.now() {
            return;
        }

        let [running, mut wall] = Clock::BOTH.map(|clock| self.due_by(clock, runtime, node));
        let mut round = Round::new();

        // The times of two clocks can't be compared, so they take turns.
        for timer in running {
            round.push_back(timer);
            round.extend(wall.pop_front());
        }
        round.append(&mut wall);

        if self.schedule.is_catching_up.replace(!round.is_empty()) {
            runtime.count_catch_ups(round.len());
        }
        self.schedule.round.replace(round);
    }

    /// Returns the timers of a clock that are due, ordered by their times, fields and keys.
    fn due_by(&self, clock: Clock, runtime: &Runtime, node: &mut dyn Any) -> Round {
        let is_due = |deadline| self.schedule.is_due(runtime, deadline);
        let mut due = Vec::new();

        for &field in &*self.schedule.fields.borrow() {
            let of_field = self.with_timers(field, node, |timers| timers.due(clock, &is_due));
            due.extend(of_field.into_iter().flatten().map(|(deadline, key)| (deadline.nanos, field, key)));
        }

        due.sort_by_key(|(nanos, ..)| *nanos);
        due.into_iter().map(|(_, field, key)| (field, key)).collect()
    }

    /// Whether a field has a timer that will ever be due.
    pub(crate) fn has_pending_timer(&self, field: FieldId, node: &mut dyn Any) -> bool {
        let first = self.with_timers(field, node, |timers| {
            Clock::BOTH.into_iter().find_map(|clock| timers.first_deadline(clock))
        });
        first.flatten().is_some()
    }

    /// See [`TimerField::retried`].
    pub(crate) fn retried_timers(
        &self,
        field: FieldId,
        node: &mut dyn Any,
        max_keys: usize,
    ) -> (usize, Vec<Json>) {
        self.with_timers(field, node, |timers| timers.retried(max_keys)).unwrap_or_default()
    }

    /// Returns the event of one of a field's timers.
    pub(crate) fn any_event(&self, field: FieldId, node: &mut dyn Any) -> Option<AnyEvent> {
        let key = self.with_timers(field, node, |timers| timers.first_key())??;
        Some(self.groups.borrow()[field.0].due_event(field.1, key))
    }

    pub(crate) fn has_written_timers(&self, runtime: &Runtime, first_record: u64) -> bool {
        let (groups, records) = (self.groups.borrow(), runtime.store.records_from(first_record));
        let slot_of = |(part, key)| groups.iter().find_map(|group| group.slot_of(part, key));

        records.iter().filter_map(part_and_key).filter_map(slot_of).any(|slot| slot.listed.on_due.is_some())
    }

    /// Passes the timers of a field to `work`. Returns `None` if the field is borrowed, which is reported
    /// when the field is saved.
    fn with_timers<R>(
        &self,
        (group, slot): FieldId,
        node: &mut dyn Any,
        mut work: impl FnMut(&mut dyn TimerField) -> R,
    ) -> Option<R> {
        let groups = self.groups.borrow();
        groups.get(group)?.with_field(slot, node, |field| field.as_timers().map(&mut work))?
    }
}

impl DueTimer {
    pub(crate) fn key_text(&self) -> String {
        self.key.json().map_or_default(|json| json.as_str().to_owned())
    }

    /// Whether the timer's event has failed, and the timer was neither cancelled nor replaced since.
    pub(crate) fn is_retried(&self, registry: &Registry, node: &mut dyn Any) -> bool {
        let attempt = registry.with_timers(self.field, node, |timers| timers.next_attempt(&*self.key));
        attempt.flatten().is_some_and(|attempt| attempt.failures > 0)
    }

    pub(crate) fn remove(&self, registry: &Registry, node: &mut dyn Any) {
        registry.with_timers(self.field, node, |timers| timers.remove(&*self.key));
    }

    /// Undoes the removal of the timer, unless its event has set it again. Returns whether it has done so.
    pub(crate) fn put_back(&self, registry: &Registry, node: &mut dyn Any) -> bool {
        registry.with_timers(self.field, node, |timers| timers.put_back(&*self.key, self.stored))
            == Some(true)
    }

    /// Lets the timer fire again after a pause, since its removal was undone.
    pub(crate) fn postpone(&self, registry: &Registry, runtime: &Runtime, node: &mut dyn Any) {
        let pause = Duration::from_secs(1 << self.failures);
        let deadline = registry.schedule.deadline_after(runtime, pause, None);
        let retry = Retry { deadline, failures: (self.failures + 1).min(MAX_DOUBLINGS) };
        let is_atomic = runtime.transactions.are_enabled.get();

        registry.with_timers(self.field, node, |timers| timers.postpone(&*self.key, retry, is_atomic));
    }
}
