//! The rules that must hold in every generated test case.

/// A promise of the workbench.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    /// The right protocol is not invalid with any seed.
    RightWithSeeds,
    /// Nor in a search with `find`.
    RightInSearch,
    /// Nor in the model checker.
    RightInEveryOrder,
    /// Nor with `explore`, which takes further freedoms.
    RightWhenExplored,
    /// Nor on the schedule of a shrunk run of the wrong one.
    RightWhenShrunk,
    /// No schedule goes beyond what the test declares.
    WithinDeclared,
    /// The model checker finds what a timed run within its bounds shows, or says that it did not look.
    ModelCheckerFinds,
    /// A run whose history shows the mistake is invalid.
    EvidenceCounts,
    /// A partition blocks a link, and a run in which nothing has succeeded does not pass without a word.
    NoHollowPass,
    /// The schedule or the trace of a failure replays it.
    FailureReplays,
    /// A failure is shrunk, and the shrunk run gives only its reasons.
    SameReasons,
    /// A test that fails still does with one more property.
    NoPropertyHidesAnother,
    /// A property that always holds changes no verdict.
    TruePropertyChangesNothing,
    /// The workbench does not panic.
    NoPanic,
}

/// A broken rule.
pub(crate) struct Disagreement {
    pub(crate) rule: Rule,
    /// One line.
    pub(crate) summary: String,
    pub(crate) details: String,
}
