//! The result of a model check, whose counterexample has a released run.

use std::{fmt, io, path::PathBuf, time::Duration};

use super::run::Run;
use crate::{harness::checker::Verdict, model_check as inner, report::results::Store};

/// The result of a model check within some [`Bounds`](crate::Bounds), or of the replay of one trace.
#[derive(Clone, Debug, Default)]
#[doc(alias = "ModelCheck")]
pub struct Exploration {
    /// The number of different states that were found.
    pub states: usize,
    /// The number of steps on the shortest path to the last of them.
    pub depth: usize,
    /// The number of random walks, which go deeper than the search.
    pub walks: u64,
    /// The number of steps in all walks.
    pub steps_of_walks: usize,
    /// How long the search took, by the wall clock.
    pub time: Duration,
    /// Whether these are all states within the bounds.
    pub is_complete: bool,
    /// The counterexample, if one was found.
    pub failure: Option<FailingOrder>,
    /// A property that held in no state, although it has to hold [sometimes](crate::Simulation::sometimes).
    pub unreached: Option<String>,
    /// All the rest. Its counterexample has moved to `failure`.
    inner: inner::Exploration,
}

/// A counterexample: a trace that fails.
#[derive(Clone, Debug)]
#[doc(alias = "Counterexample", alias = "Trace")]
pub struct FailingOrder {
    /// The steps, one line each, after any lines that say how the clients and the cluster were set up.
    /// [`Simulation::in_order`](crate::Simulation::in_order) replays them.
    pub steps: Vec<String>,
    /// What is wrong at the end.
    pub reason: String,
    /// Whether it is certain that no trace of fewer steps fails within the bounds. It never is with sampled
    /// client scripts, final reads or liveness properties, nor after a random walk.
    pub is_shortest: bool,
    /// The same as a run, with a step in each millisecond.
    pub run: Run,
    /// Whether the trace passes if all nodes [share one clock](crate::Bounds::synchronized_clocks).
    pub needs_clock_drift: bool,
    inner: inner::FailingOrder,
}

impl Exploration {
    /// Returns the line and the cause, if a trace was not replayed because its text is wrong.
    #[doc(hidden)]
    pub fn mistake(&self) -> Option<&str> {
        self.inner.mistake()
    }

    /// Returns the verdict. It is unknown if the search is incomplete or lacks evidence, or if a trace can't
    /// be replayed.
    pub fn verdict(&self) -> Verdict {
        self.to_inner().verdict()
    }

    /// Panics unless every trace within the bounds is valid.
    ///
    /// # Panics
    /// With the counterexample, what reproduces it, and the path of its report, which is a [stored
    /// run](crate::results). Or, if there were more states than the bounds allow, with how far the search
    /// got: then use smaller bounds or scripts, or be content with
    /// [`assert_not_found`](Self::assert_not_found).
    #[track_caller]
    pub fn assert_valid(&self) {
        self.to_inner().assert_valid();
    }

    /// Panics if there is a counterexample, or if the result can't be trusted. The search may be incomplete.
    ///
    /// # Panics
    /// Like [`assert_valid`](Self::assert_valid).
    #[track_caller]
    pub fn assert_not_found(&self) {
        self.to_inner().assert_not_found();
    }

    /// A program may have changed the public fields.
    fn to_inner(&self) -> inner::Exploration {
        let mut inner = self.inner.clone();

        inner.states = self.states;
        inner.depth = self.depth;
        inner.walks = self.walks;
        inner.steps_of_walks = self.steps_of_walks;
        inner.time = self.time;
        inner.is_complete = self.is_complete;
        inner.failure = self.failure.as_ref().map(FailingOrder::to_inner);
        inner.unreached.clone_from(&self.unreached);
        inner
    }
}

impl FailingOrder {
    /// Writes its lines to `steps.txt` in the directory of a run, and returns the path.
    ///
    /// # Errors
    /// If the file can't be written.
    pub fn write_steps(&self, store: &Store) -> io::Result<PathBuf> {
        self.to_inner().write_steps(store)
    }

    fn to_inner(&self) -> inner::FailingOrder {
        let mut inner = self.inner.clone();

        inner.steps.clone_from(&self.steps);
        inner.reason.clone_from(&self.reason);
        inner.is_shortest = self.is_shortest;
        inner.needs_clock_drift = self.needs_clock_drift;
        inner
    }
}

impl From<inner::Exploration> for Exploration {
    fn from(mut inner: inner::Exploration) -> Self {
        Self {
            states: inner.states,
            depth: inner.depth,
            walks: inner.walks,
            steps_of_walks: inner.steps_of_walks,
            time: inner.time,
            is_complete: inner.is_complete,
            failure: inner.failure.take().map(FailingOrder::from),
            unreached: inner.unreached.clone(),
            inner,
        }
    }
}

impl From<inner::FailingOrder> for FailingOrder {
    fn from(inner: inner::FailingOrder) -> Self {
        Self {
            steps: inner.steps.clone(),
            reason: inner.reason.clone(),
            is_shortest: inner.is_shortest,
            run: inner.run.clone().into(),
            needs_clock_drift: inner.needs_clock_drift,
            inner,
        }
    }
}

impl fmt::Display for Exploration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_inner().fmt(f)
    }
}
