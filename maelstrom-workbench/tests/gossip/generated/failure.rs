//! [`Failure`]: the first rule that a case breaks. Later ones would mostly follow from it.

pub(super) type Checked<T = ()> = Result<T, Failure>;

pub(super) struct Failure {
    pub(super) rule: Rule,
    pub(super) text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rule {
    /// The changes of a handler arrive together, and after all that their writer had.
    ChangesAreWhole,
    /// A replica keeps what it has, and with `durable` also over a restart.
    NothingIsLost,

    /// A removal covers all that its replica has received, also what its version can't read.
    RemovalsCoverAll,

    /// What a node writes after the restoring of a backup counts, and harms nothing else.
    OldDisksAreSafe,

    /// A node that says that it has caught up has what was settled.
    CaughtUpIsTrue,
    /// Sides that have forgotten each other find back together.
    SidesReunite,
    /// Replicas with the same changes are `==`.
    SameChangesAreEqual,

    /// In a calm time, all members catch up and get the same changes.
    ReplicasConverge,
    /// A change gets around a cut link or a stopped node in time.
    ChangesAreFresh,
    /// Members with the same changes send each other nothing.
    TrafficStops,
    /// A node starts, answers and does not panic.
    NodesRun,
}

impl Failure {
    /// Names the node that the text is about.
    pub(super) fn of(self, node: usize) -> Self {
        Self { text: format!("n{node} {}", self.text), ..self }
    }
}

impl Rule {
    pub(super) fn broken<T>(self, text: String) -> Checked<T> {
        Err(Failure { rule: self, text })
    }
}
