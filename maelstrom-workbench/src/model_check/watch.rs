//! The deadline and the progress of a model check.

use std::{
    cell::Cell,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use crate::{
    base::{clock::AwakeInstant, deadline::Deadline, progress::ProgressLines, signals::is_interrupted},
    harness::checker::format::count,
};

/// The default time budget of a search.
const BUDGET: Duration = Duration::from_secs(60);
/// The divisor that gives the share of a search's time which is reserved for smaller bounds, in case the search can't finish.
/// With the default budget, this reserve is additional.
const RESERVE_DIVISOR: u32 = 10;

/// The deadline and the progress counters of a search. Each of its state spaces has a clone, and whichever thread is working
/// prints the progress of all.
#[derive(Clone)]
pub(crate) struct Watch {
    deadline: Option<Deadline>,
    /// The end of the limit that the user has set.
    end_of_limit: Option<Deadline>,
    /// The time before which no progress line is due, so that no lock is needed.
    quiet_until: Cell<AwakeInstant>,
    counters: Arc<SearchCounters>,
}

struct SearchCounters {
    lines: Mutex<ProgressLines>,
    /// The number of states in all passes together.
    states: AtomicUsize,
    walks: AtomicUsize,
}

impl Watch {
    /// Creates the watch for a search, with the time limit that the user has set, if any.
    pub(super) fn new(start: AwakeInstant, limit: Option<Duration>) -> Self {
        let end_of_limit = limit.map(Deadline::set_by_user);
        let own_part = limit.map(|limit| limit.saturating_sub(limit / RESERVE_DIVISOR));
        let deadline = own_part.map_or_else(|| Deadline::by_default(BUDGET), Deadline::set_by_user);

        let lines = Mutex::new(ProgressLines::new(start));
        let counters = Arc::new(SearchCounters { lines, states: 0.into(), walks: 0.into() });

        Self { deadline: Some(deadline), end_of_limit, quiet_until: Cell::new(start), counters }
    }

    /// Creates the watch for a search that may be followed by another one, and so gets only a small part of the time.
    pub(super) fn briefly(start: AwakeInstant, limit: Option<Duration>) -> Self {
        Self::new(start, limit.map(|limit| limit / RESERVE_DIVISOR)).in_reserve()
    }

    /// Returns the watch with the reserved time, for what follows a search that could not finish.
    pub(super) fn in_reserve(self) -> Self {
        let deadline = self.end_of_limit.unwrap_or_else(|| Deadline::by_default(BUDGET / RESERVE_DIVISOR));
        Self { deadline: Some(deadline), ..self }
    }

    pub(super) fn add_states(&self, states: usize) {
        self.counters.states.fetch_add(states, Relaxed);
    }

    pub(super) fn add_walk(&self) {
        self.counters.walks.fetch_add(1, Relaxed);
    }

    /// Whether the deadline has passed or a signal has come. Shows the progress, if that is due.
    pub(super) fn is_time_up(&self) -> bool {
        let now = AwakeInstant::now();
        if now >= self.quiet_until.get() {
            self.show_progress();
        }

        self.deadline.is_some_and(|deadline| deadline.is_past(now)) || is_interrupted()
    }

    #[cold]
    fn show_progress(&self) {
        let mut lines = self.counters.lines.lock().unwrap_or_else(PoisonError::into_inner);

        lines.show(&|| self.counters.describe());
        self.quiet_until.set(lines.due());
    }
}

impl SearchCounters {
    fn describe(&self) -> String {
        let (states, walks) = (self.states.load(Relaxed), self.walks.load(Relaxed));
        format!("{} and {} so far", count(states, "state"), count(walks, "random walk"))
    }
}
