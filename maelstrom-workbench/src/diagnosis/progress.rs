//! The time budget of a diagnosis, and its progress output.

use std::{
    env,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use crate::{
    base::{
        clock::AwakeInstant,
        deadline::Deadline,
        progress::with_ticker,
        signals::is_interrupted,
        terminal::{current_test, write_to_terminal},
    },
    harness::{checker::format::count, record::Diagnostic},
    report::findings::Size,
};

/// The default budget of a diagnosis.
const BUDGET: Duration = Duration::from_secs(10);
/// The environment variable that replaces the default budget by a limit in real time, in seconds.
const VARIABLE: &str = "MAELSTROM_DIAGNOSIS_TIME";

/// The time until the verdict is shown. A diagnosis that is over by then shows it itself, with the explanation.
const FIRST_WAIT: Duration = Duration::from_secs(1);
/// The bounds of the wait between two progress lines. Within them, each wait is as long as the diagnosis has taken so far.
const MIN_WAIT: Duration = Duration::from_secs(2);
const MAX_WAIT: Duration = Duration::from_secs(30);

/// What a diagnosis is doing, and until when.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    deadline: Mutex<Option<Deadline>>,
    stage: Mutex<Stage>,
    has_refused_run: AtomicBool,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Stage {
    #[default]
    Repeating,
    TurningPoint,
    Storing,
    /// With the size of the smallest run so far.
    Shrinking(Option<Size>),
}

impl Progress {
    pub(super) fn until(deadline: Option<Deadline>) -> Self {
        Self { deadline: Mutex::new(deadline), ..Self::default() }
    }

    /// Whether no further search may begin a run.
    pub(super) fn is_time_up(&self) -> bool {
        let is_up = is_past(*self.deadline());
        self.has_refused_run.fetch_or(is_up, Relaxed);
        is_up
    }

    /// Whether a search has wanted another run when the time was up.
    pub(super) fn is_cut_short(&self) -> bool {
        self.has_refused_run.load(Relaxed)
    }

    /// Returns the deadline of a stage that may use `1 / parts` of the remaining time.
    pub(super) fn deadline_of_part(&self, parts: u32) -> Option<Deadline> {
        self.deadline().map(|deadline| deadline.of_part(parts))
    }

    /// Calls `write` to store the whole run, without charging its time to the default budget. For a long run, storing would
    /// otherwise leave no time for shrinking.
    pub(super) fn store<T>(&self, write: impl FnOnce() -> T) -> T {
        self.enter(Stage::Storing);

        match &mut *self.deadline() {
            Some(deadline) => deadline.exempt(write),
            None => write(),
        }
    }

    pub(super) fn enter(&self, stage: Stage) {
        *self.stage.lock().unwrap_or_else(PoisonError::into_inner) = stage;
    }

    pub(super) fn shrunk_to(&self, size: Size) {
        self.enter(Stage::Shrinking(Some(size)));
    }

    /// Does the work. If that takes a while, shows the `verdict` and its `problem` at once, and then a line now and then.
    pub(super) fn show_during<T>(
        &self,
        verdict: &str,
        problem: Option<&Diagnostic>,
        work: impl FnOnce() -> T,
    ) -> T {
        let start = AwakeInstant::now();
        let test = current_test().map_or_default(|name| format!(" `{name}`"));
        let cause = problem.and_then(|problem| problem.text.lines().next());
        let cause = cause.map_or_default(|line| format!("\n  {line}"));
        let mut first_line = Some(format!("{verdict}; diagnosing{test}{cause}"));

        with_ticker(
            FIRST_WAIT,
            || {
                let elapsed = start.elapsed();
                let line = first_line.take().unwrap_or_else(|| {
                    format!("diagnosing{test} for {} s: {}", elapsed.as_secs(), self.describe())
                });

                write_to_terminal(&line);
                elapsed.clamp(MIN_WAIT, MAX_WAIT)
            },
            work,
        )
    }

    fn deadline(&self) -> MutexGuard<'_, Option<Deadline>> {
        self.deadline.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn describe(&self) -> String {
        match *self.stage.lock().unwrap_or_else(PoisonError::into_inner) {
            Stage::Repeating => "checking that the run repeats".to_owned(),
            Stage::TurningPoint => "looking for the turning point".to_owned(),
            Stage::Storing => "writing the report".to_owned(),
            Stage::Shrinking(None) => "shrinking".to_owned(),
            // The number of faults would mislead: shrinking first splits a fault of all links into many faults of single messages.
            Stage::Shrinking(Some(Size { operations, .. })) => {
                format!("shrunk to {} so far", count(operations, "operation"))
            }
        }
    }
}

/// Returns the deadline of a diagnosis that begins now, if the test sets no time.
pub fn default_diagnosis_deadline() -> Deadline {
    limit_of_environment().map_or_else(|| Deadline::by_default(BUDGET), Deadline::set_by_user)
}

fn limit_of_environment() -> Option<Duration> {
    let text = env::var_os(VARIABLE).filter(|text| !text.is_empty())?;

    if let Some(seconds) = text.to_str().and_then(|text| text.parse().ok()) {
        return Some(Duration::from_secs(seconds));
    }

    // The failure that is being diagnosed matters more than this mistake.
    let text = text.display();
    write_to_terminal(&format!(
        "warning: {VARIABLE} is ignored, as `{text}` is not a whole number of seconds"
    ));
    None
}

/// Whether the deadline has passed, or a signal has interrupted the process.
pub(super) fn is_past(deadline: Option<Deadline>) -> bool {
    is_interrupted() || deadline.is_some_and(|deadline| deadline.is_past(AwakeInstant::now()))
}
