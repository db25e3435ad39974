//! A persistent monotonic clock: the total time for which a node has run, across restarts. No wall clock
//! affects it.
//!
//! Each incarnation continues from the time that the previous one stored. Time that was not stored is lost,
//! so this clock never runs ahead.

use std::{
    cell::{Cell, OnceCell},
    time::Duration,
};

use super::UPKEEP_INTERVAL;
use crate::{
    shared_state::Runtime,
    storage::{Snapshot, Storage, Store},
};

/// The part of the storage that has the time.
pub(in crate::node::durable) const CLOCK: &str = "$clock";
const NANOS: &str = "nanos";

/// The first interval at which the running time is stored. The intervals then double up to `MAX_INTERVAL`. A
/// node that runs for less than this could hardly sync a write.
const MIN_INTERVAL: Duration = Duration::from_millis(1);
const MAX_INTERVAL: Duration = UPKEEP_INTERVAL;
/// A change of the timers stores the time too, but not more often than this.
const INTERVAL_FOR_CHANGES: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct RunningTime {
    /// The reference point for converting between the engine's time and the running time. It is set when the node has started, or
    /// earlier if its start sets a timer.
    origin: OnceCell<Origin>,
    /// The time from the origin to the last write.
    stored_age: Cell<Duration>,
}

/// One moment, as read from both the engine's clock and the running time.
#[derive(Clone, Copy)]
struct Origin {
    running: Duration,
    engine: Duration,
}

impl RunningTime {
    /// Starts the clock, unless it is already running.
    pub(super) fn start(&self, runtime: &Runtime) {
        self.origin(runtime);
    }

    /// Returns the running time at a time of the engine.
    pub(super) fn at(&self, runtime: &Runtime, engine_time: Duration) -> Duration {
        let origin = self.origin(runtime);
        origin.running.saturating_add(engine_time.saturating_sub(origin.engine))
    }

    /// Returns the stored running time, from which the node would continue after a restart.
    pub(super) fn stored(&self, runtime: &Runtime) -> Duration {
        self.origin(runtime).running + self.stored_age.get()
    }

    /// Returns the engine's time of the next regular write.
    pub(super) fn next_write(&self, runtime: &Runtime) -> Duration {
        let age = self.stored_age.get();
        self.origin(runtime).engine + age + age.clamp(MIN_INTERVAL, MAX_INTERVAL)
    }

    /// Whether the interval of regular writes has stopped growing.
    pub(super) fn is_steady(&self) -> bool {
        self.stored_age.get() >= MAX_INTERVAL
    }

    /// Stores the running time, if a write is due. A change of the timers makes it due sooner: a new timer counts from now, so an
    /// outdated stored time would add to its delay after a restart.
    pub(super) fn save(&self, runtime: &Runtime, have_timers_changed: bool) {
        let age = runtime.now().saturating_sub(self.origin(runtime).engine);
        let unstored = age.saturating_sub(self.stored_age.get());

        // In the model checker, regular writes would multiply the states, and use up the bound on timers.
        let is_due = if runtime.fingerprints().is_some() {
            have_timers_changed && !unstored.is_zero()
        } else {
            have_timers_changed && unstored >= INTERVAL_FOR_CHANGES
                || runtime.now() >= self.next_write(runtime)
        };

        if is_due {
            self.stored_age.set(age);

            let nanos = self.stored(runtime).as_nanos();
            runtime.storage().part(CLOCK).put(NANOS, &nanos).expect("a number can be stored");
        }
    }

    /// Writes the current running time to a copy of the storage, so that a start from there loses none.
    pub(super) fn write_to(&self, runtime: &Runtime, data: &mut Snapshot) {
        let store = Store::default();
        let nanos = self.at(runtime, runtime.now()).as_nanos();

        Storage::new(&store).part(CLOCK).put(NANOS, &nanos).expect("a number can be stored");
        data.apply(&store.take_writes());
    }

    fn origin(&self, runtime: &Runtime) -> Origin {
        *self
            .origin
            .get_or_init(|| Origin { running: read_running_time(&runtime.store), engine: runtime.now() })
    }
}

/// Returns the running time from which a start on this data goes on.
pub(in crate::node::durable) fn read_running_time(store: &Store) -> Duration {
    // An unreadable time is logged. Timers are late then, which is safe.
    let nanos = Storage::new(store).part(CLOCK).get(NANOS).ok().flatten();
    Duration::from_nanos(nanos.unwrap_or_default())
}
