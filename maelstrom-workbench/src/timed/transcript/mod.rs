//! The transcript of a simulated run: a digest of each step, which is cheap enough for every run to have.

mod entry;

use std::{fmt, sync::Arc};

pub(crate) use self::entry::{Actor, Beginning, Description, Digest, Ending, EngineStep, Transcribed};
use super::feedback::Feedback;
use crate::harness::{handler_coverage::HandlerCoverage, record::Run};

/// The maximum number of steps that have a digest of their own, of 8 bytes. Later steps are hashed into the digest of the run's
/// end.
pub(crate) const MAX_STEPS: usize = 4_000_000;

/// The digests of a run's steps. The last is that of its end.
#[derive(Clone, Default)]
pub struct Transcript {
    digests: Arc<Vec<Digest>>,
    /// The handlers that have run and those that have not. It is empty unless the run belongs to a search.
    pub(crate) handlers: HandlerCoverage,
    pub(crate) feedback: Feedback,
}

/// Writes the transcript of a run in progress. In a rerun, it also compares each step with that of the first run.
#[derive(Debug, Default)]
pub struct Transcriber {
    digests: Vec<Digest>,
    /// The digest of all steps beyond [`MAX_STEPS`].
    rest: Digest,
    comparison: Option<Box<Comparison>>,
    /// The first step that differs, or else the last one that was asked for.
    found: Option<Box<Finding>>,
    is_stopped: bool,
    /// The coverage of the handlers, which only a run of a search collects. The code that starts the run's nodes fills it in.
    pub(crate) handlers: Option<HandlerCoverage>,
    pub(crate) feedback: Feedback,
}

#[derive(Debug)]
struct Comparison {
    first: Transcript,
    /// The index of the step after which the rerun stops at the latest. If it is set, the rerun also stops at the first
    /// difference.
    last: Option<usize>,
}

/// The description of one step of a rerun. All steps before it equal those of the first run.
#[derive(Clone, Debug)]
pub struct Finding {
    pub(crate) index: usize,
    pub(crate) digest: Digest,
    pub(crate) description: Description,
    /// Whether the first run has a different step at this index.
    pub(crate) differs: bool,
}

impl Transcript {
    pub(crate) fn digests(&self) -> &[Digest] {
        &self.digests
    }
}

impl Transcriber {
    /// Creates the transcriber for a run of a search, whose transcript also says which handlers did not run.
    pub fn for_search() -> Self {
        Self { handlers: Some(HandlerCoverage::default()), ..Self::default() }
    }

    /// Creates the transcriber for a rerun that goes on to its end, even if it differs from the `first` run.
    pub fn comparing(first: &Transcript) -> Self {
        let comparison = Comparison { first: first.clone(), last: None };
        Self { comparison: Some(Box::new(comparison)), ..Self::default() }
    }

    /// Creates the transcriber for a rerun that stops at its first difference, or else after the step with the index `last`.
    pub(crate) fn comparing_until(first: &Transcript, last: usize) -> Self {
        let comparison = Comparison { first: first.clone(), last: Some(last) };
        Self { comparison: Some(Box::new(comparison)), ..Self::default() }
    }

    /// Whether a step may have to be described, which takes the names of its handlers.
    pub(crate) fn is_comparing(&self) -> bool {
        self.comparison.is_some()
    }

    /// Whether the rest of the run is not needed.
    pub(crate) fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Ends the comparison, since from here on the rerun is meant to differ.
    pub(crate) fn stop_comparing(&mut self) {
        self.comparison = None;
    }

    #[inline]
    pub(crate) fn record(&mut self, step: &impl Transcribed) {
        let digest = step.digest();

        if self.digests.len() < MAX_STEPS {
            self.push(digest, step);
        } else {
            self.rest = self.rest.and(digest);
        }
    }

    /// Like [`Run::transcribe_end`], but if no step differs, it returns the last one that was asked for.
    pub(crate) fn finish_with_last(mut self, run: &Run) -> (Transcript, Option<Finding>) {
        let ending = Ending(run);
        self.push(ending.digest().and(self.rest), &ending);

        let transcript = Transcript {
            digests: Arc::new(self.digests),
            handlers: self.handlers.unwrap_or_default(),
            feedback: self.feedback,
        };
        (transcript, self.found.map(|found| *found))
    }

    /// Returns the first step that differs, of a rerun that was left before its end.
    pub(crate) fn difference(self) -> Option<Finding> {
        self.found.map(|found| *found).filter(|found| found.differs)
    }

    #[inline]
    fn push(&mut self, digest: Digest, step: &dyn Transcribed) {
        if self.comparison.is_some() {
            self.compare(digest, step);
        }
        self.digests.push(digest);
    }

    #[cold]
    fn compare(&mut self, digest: Digest, step: &dyn Transcribed) {
        let Some(Comparison { first, last }) = self.comparison.as_deref() else { return };
        let index = self.digests.len();
        let differs = first.digests.get(index) != Some(&digest);

        if differs || *last == Some(index) {
            self.found = Some(Box::new(Finding { index, digest, description: step.describe(), differs }));
            self.is_stopped = last.is_some();
            self.comparison = None;
        }
    }
}

impl Run {
    /// Adds the end of the run to its transcript. Returns the transcript, and for a rerun the first step that differs.
    #[doc(hidden)]
    pub fn transcribe_end(&self, transcriber: Transcriber) -> (Transcript, Option<Finding>) {
        let (transcript, found) = transcriber.finish_with_last(self);
        (transcript, found.filter(|found| found.differs))
    }
}

impl Finding {
    /// Whether this step is the end of the rerun, and the first run ended at the same index.
    pub fn is_end_of(&self, first: &Transcript) -> bool {
        self.description.is_end() && self.index + 1 == first.digests.len()
    }
}

impl fmt::Debug for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Transcript({} steps)", self.digests.len())
    }
}
