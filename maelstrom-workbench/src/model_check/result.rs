//! The result of an exploration, and how a test fails with it.

use std::{fmt, fs, io, path::PathBuf, time::Duration};

use super::{
    Bounds,
    page::{command_by_hand, test_of_file},
};
use crate::{
    Run,
    checker::{Verdict, format::count},
    format_version::{Format, VersionError},
    results::Store,
    run_report::RunInfo,
};

/// The result of a search: whether the cluster is right in every order of events within the [`Bounds`].
#[derive(Clone, Debug, Default)]
pub struct Exploration {
    name: String,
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
    /// An order of events that fails, if one was found.
    pub failure: Option<FailingOrder>,
    /// A property that held in no state, although it has to hold [sometimes](crate::Simulation::sometimes).
    pub unreached: Option<String>,
    pub(super) bounds: Bounds,
    /// The number of draws of operations that were searched completely, and of all, if operations were drawn.
    pub(super) draws: Option<[usize; 2]>,
    /// Whether only one order was made.
    pub(super) is_replay: bool,
    /// The number of merged states that were checked, if a search ended.
    pub(super) audited: Option<usize>,
    /// The type of the nodes, if it does not implement `Debug`.
    pub(super) lacks_debug: Option<String>,
    /// Why the result can't be trusted, if it can't.
    pub(super) warning: Option<String>,
}

/// An order of events that fails.
#[derive(Clone, Debug)]
pub struct FailingOrder {
    /// The events, one line each, after a title if operations were drawn. [`Simulation::in_order`](crate::Simulation::in_order) repeats them.
    pub steps: Vec<String>,
    /// What is wrong at the end.
    pub reason: String,
    /// Whether no order of fewer steps fails.
    pub is_shortest: bool,
    /// The same as a run, with a step in each millisecond.
    pub run: Run,
    has_title: bool,
}

impl FailingOrder {
    pub(super) fn new(title: Option<String>, steps: Vec<String>, is_shortest: bool, run: Run) -> Self {
        let reason = match run.problems.first() {
            Some(problem) => problem.text.clone(),
            None => run.explanations().into_iter().next().unwrap_or_default(),
        };
        Self {
            has_title: title.is_some(),
            steps: title.into_iter().chain(steps).collect(),
            reason,
            is_shortest,
            run,
        }
    }

    /// Writes its lines to `steps.txt` in the directory of a run, and returns the path.
    ///
    /// # Errors
    /// If the file can't be written.
    pub fn write_steps(&self, store: &Store) -> io::Result<PathBuf> {
        let path = store.path().join("steps.txt");
        fs::write(&path, Format::Steps.comment() + &self.steps.join("\n") + "\n").map(|()| path)
    }
}

impl Exploration {
    pub(super) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    /// Returns the result of replaying a trace whose version is not supported.
    pub(crate) fn unsupported(name: &str, error: &VersionError) -> Self {
        Self { is_replay: true, warning: Some(error.to_string()), ..Self::new(name) }
    }

    /// Returns the verdict. It is unknown if the search is incomplete or can't be trusted, or if an order can't be repeated.
    pub fn verdict(&self) -> Verdict {
        if self.failure.is_some() || self.unreached.is_some() {
            Verdict::Invalid
        } else if self.warning.is_none() && (self.is_complete || self.is_replay) {
            Verdict::Valid
        } else {
            Verdict::Unknown
        }
    }

    /// Panics unless every order of events within the bounds is valid.
    ///
    /// # Panics
    /// With the failing order, what reproduces it, and the path of its report, which is a [stored run](crate::results). Or, if
    /// there were more states than the bounds allow, with how far the search got: then use smaller bounds or scripts, or be content
    /// with [`assert_not_found`](Self::assert_not_found).
    #[track_caller]
    pub fn assert_valid(&self) {
        self.assert_not_found();
        let hint = if self.is_complete { "" } else { "\n  `assert_not_found` accepts an incomplete search" };
        assert!(self.verdict() == Verdict::Valid, "{self}{hint}");
    }

    /// Panics if an order of events has failed, or if the result can't be trusted. The search may be incomplete.
    ///
    /// # Panics
    /// Like [`assert_valid`](Self::assert_valid).
    #[track_caller]
    pub fn assert_not_found(&self) {
        let Some(failure) = &self.failure else {
            assert!(self.warning.is_none(), "{self}");
            return;
        };
        assert!(!failure.steps.is_empty(), "{self}");
        let stored = self.store(failure).unwrap_or_else(|error| format!("the run can't be stored ({error})"));
        let by_hand = command_by_hand().map(|command| format!("{command}\n  ")).unwrap_or_default();
        panic!("{self}\n  {by_hand}{stored}");
    }

    /// Stores a failing order and its run. Returns the lines that say where they are.
    fn store(&self, failure: &FailingOrder) -> io::Result<String> {
        let store = Store::of_test(&format!("{}-in-order", self.name))?;
        let steps = failure.write_steps(&store)?;
        let reproduce = Some("`.in_order(…)` with the lines of `steps.txt`".to_owned());
        store.write(&failure.run, None, RunInfo { reproduce, ..RunInfo::new(&self.name) })?;
        let test = test_of_file(&steps).trim_end().replace('\n', "\n    ");
        Ok(format!(
            "reproduce with this test (to keep it, copy the file):\n    {test}\n  report: {}",
            store.report().display()
        ))
    }
}

impl fmt::Display for Exploration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, depth, audited, .. } = self;
        let (steps, states) = (count(*depth, "step"), count(self.states, "state"));
        let Bounds { timers, kills, losses, duplicates, operations, .. } = self.bounds;
        let draws = |all| format!("{all} draws of up to {}", count(operations, "operation"));
        let is_untrusted = self.warning.is_some();
        if let Some(FailingOrder { steps, reason, is_shortest, has_title, .. }) = &self.failure {
            let (title, steps) = steps.split_at(usize::from(*has_title));
            let shortest = if *is_shortest { ", and in no shorter one" } else { "" };
            writeln!(f, "the {name} test fails in this order of {}{shortest}:", count(steps.len(), "step"))?;
            title.iter().try_for_each(|title| writeln!(f, "   0. {title}"))?;
            for (number, step) in steps.iter().enumerate() {
                writeln!(f, "{:>4}. {step}", number + 1)?;
            }
            write!(f, "  so {reason}")?;
        } else if self.is_replay && is_untrusted {
            write!(f, "the {name} test can't be repeated in this order after {steps}")?;
        } else if self.is_replay {
            write!(f, "the {name} test is valid in this order of {steps}")?;
        } else if is_untrusted {
            write!(f, "undecided: the {name} test did not fail, but the search can't be trusted")?;
        } else if let Some(property) = &self.unreached {
            write!(f, "\"{property}\" sometimes has to hold, but did not in any of {states}")?;
        } else if self.is_complete {
            let draws = self.draws.map(|[_, all]| format!(", for {}", draws(all))).unwrap_or_default();
            write!(
                f,
                "the {name} test is valid in every order within these bounds: timers={timers}, kills={kills}, losses={losses}, \
                 duplicates={duplicates}{draws} (up to {steps})"
            )?;
        } else {
            let tried = match self.draws {
                Some([complete, all]) => format!("{complete} of {} are complete", draws(all)),
                None => format!("all of up to {} were", count(depth.saturating_sub(1), "step")),
            };
            write!(
                f,
                "undecided: the {name} test did not fail, but there are more orders than could be tried: {tried}. Use smaller \
                 bounds, or more time"
            )?;
        }
        if let Some(warning) = &self.warning {
            write!(f, "\n  {warning}")?;
        }
        if self.is_replay {
            return Ok(());
        }
        write!(f, "\n  {states} {} searched", if self.states == 1 { "was" } else { "were" })?;
        // A failure reads the same in each run.
        if self.failure.is_none() {
            write!(f, " in {:.1} s", self.time.as_secs_f64())?;
        }
        if self.walks > 0 {
            write!(f, ", and {} random walks made, of {} steps in all", self.walks, self.steps_of_walks)?;
        }
        match (&self.lacks_debug, audited) {
            (Some(node), _) => write!(
                f,
                "; with `#[derive(Debug)]` for {node} there are fewer, as equal ones are recognised"
            ),
            (None, Some(audited)) if !is_untrusted => {
                write!(f, "; {audited} that were merged were compared, and behave equally")
            }
            (None, _) => Ok(()),
        }
    }
}
