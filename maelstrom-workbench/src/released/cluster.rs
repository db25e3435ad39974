//! The options of a test of programs, and some parts of a [`Run`].
//!
//! A test with a [`Simulation`](crate::Simulation) rarely needs this module.

use std::{collections::BTreeSet, fmt, time::Duration};

#[doc(hidden)]
pub use super::run::Run;
pub use super::{options::ClusterOptions, run::Problem};
pub use crate::{
    base::layout::{Layout, role_of},
    harness::{record::Traffic, recovery::FINAL_PHASE_LIMIT},
    timed::config::RunLimits,
};
use crate::{
    base::{history::History, journal::Trigger},
    harness::{
        checker::Options,
        record::{ProblemKind, RunRecord},
        recovery::RECOVERY_TIME,
        workload::Workload,
    },
    timed::{
        cluster::{self as inner, BackendAction, Disk},
        config::RunConfig,
    },
};
#[doc(hidden)]
pub use crate::{
    harness::{
        observer::RunObserver,
        possible_cause::{PossibleCause, StaleAnswer},
        record::NodeState,
    },
    timed::{cluster::Delivery, config::clients},
};

/// An instruction to the backend of the nodes, which are given by their indices.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub enum Action {
    /// Deliver a message.
    Deliver(Delivery),
    /// Kill a node. The messages that it has already written are sent; those that it has not read are lost.
    Kill(usize),
    /// Restart a killed node, without its memory, or start one that joins.
    Start(usize),
    /// Pause a node. Deliveries wait until it is resumed.
    Pause(usize),
    /// Resume a paused node.
    Resume(usize),
    /// Set the wall clock of a node.
    Clock {
        /// The node.
        node: usize,
        /// By how many milliseconds the clock is fast.
        ahead_ms: i64,
    },
}

/// A run in progress, without its nodes: its phases, clients and faults on top of the network.
///
/// It is a state machine. A backend passes in the time and what nodes have sent. It gets back [`Action`]s for its nodes, and the
/// time of the next call.
#[doc(hidden)]
pub struct Cluster<'w> {
    inner: inner::Cluster<'w>,
    problems: Vec<Problem>,
    /// The nodes that were told to start without their disks, and whose backends have not asked yet.
    lost_disks: BTreeSet<usize>,
}

impl<'w> Cluster<'w> {
    /// Creates a run, which [`start`](Self::start) begins.
    pub fn new(options: ClusterOptions, workload: &'w dyn Workload) -> Self {
        Self::with_layout(options, Layout::default(), workload)
    }

    /// Like [`new`](Self::new), for nodes that are not all alike.
    pub fn with_layout(options: ClusterOptions, layout: Layout, workload: &'w dyn Workload) -> Self {
        let inner = inner::Cluster::new(RunConfig { layout, ..options.into() }, workload);

        let mut cluster = Self { inner, problems: Vec::new(), lost_disks: BTreeSet::new() };
        cluster.copy_problems();
        cluster
    }

    /// Begins the run.
    pub fn start(&mut self) {
        self.inner.start();
        self.copy_problems();
    }

    /// Returns the time at which [`advance`](Self::advance) has to be called next; `None` when the run is over.
    pub fn deadline(&self) -> Option<Duration> {
        self.inner.deadline()
    }

    /// Advances the run to the time `now`. Actions for nodes are appended to `actions`, to be performed in this order.
    #[allow(clippy::match_wildcard_for_single_variants, reason = "newer faults need no change here")]
    pub fn advance(&mut self, now: Duration, actions: &mut Vec<Action>) {
        let mut due = Vec::new();

        self.inner.advance(now, &mut due);
        self.copy_problems();

        for action in due {
            actions.push(match action {
                BackendAction::Deliver(delivery) => Action::Deliver(delivery),
                BackendAction::Kill(node) => Action::Kill(node),
                BackendAction::Start { node, disk, .. } => {
                    self.lost_disks.extend((disk == Disk::Lost).then_some(node));
                    Action::Start(node)
                }
                BackendAction::Pause(node) => Action::Pause(node),
                BackendAction::Resume(node) => Action::Resume(node),
                BackendAction::Clock { node, ahead_ms } => Action::Clock { node, ahead_ms },
                BackendAction::Completed(_) => continue,
                // A backend that was written for these actions can't cause a newer fault.
                newer => {
                    self.inner
                        .recording
                        .remark(format!("this host can't perform {newer:?}, so that fault had no effect"));
                    continue;
                }
            });
        }
    }

    /// Sends a message of a node. `line` is the whole message, `dest` its receiver, and `trigger` the reason for it, if
    /// known.
    pub fn sent(&mut self, now: Duration, node: usize, dest: &str, line: &str, trigger: Option<Trigger>) {
        self.inner.sent(now, node, dest, line, trigger);
        self.copy_problems();
    }

    /// Reports a message whose `src` is not the node that has sent it. Returns whether the `src` exists, or did.
    pub fn spoofed_source(&mut self, node: usize, src: &str) -> bool {
        self.inner.spoofed_source(node, src)
    }

    /// What the cluster is made of.
    pub fn layout(&self) -> &Layout {
        &self.inner.config.layout
    }

    /// Whether a node is to run from the beginning. A backend starts the others at their first [`Action::Start`].
    pub fn is_founder(&self, node: usize) -> bool {
        self.inner.roster().is_founder(node)
    }

    /// The version that a node has, from 0. A backend asks at each [`Action::Start`].
    pub fn version_of(&self, node: usize) -> usize {
        self.inner.roster().version(node)
    }

    /// Whether a node has lost its disk since the last call. A backend asks at each [`Action::Start`].
    pub fn take_disk_loss(&mut self, node: usize) -> bool {
        self.lost_disks.remove(&node)
    }

    /// Whether the run is over.
    pub fn is_done(&self) -> bool {
        self.inner.is_done()
    }

    /// Whether the run was aborted, or is not over yet.
    pub fn is_interrupted(&self) -> bool {
        self.inner.is_interrupted()
    }

    /// Whether all nodes have completed their handshakes and the workload's set-up.
    pub fn has_begun(&self) -> bool {
        self.inner.has_begun()
    }

    /// Whether the run was aborted before the first operation, since a node did not start.
    pub fn set_up_failed(&self) -> bool {
        self.inner.run().set_up_failed
    }

    /// Reports a problem that the run can't continue after, and aborts it.
    pub fn give_up(&mut self, text: String) {
        self.inner.give_up(ProblemKind::read_back(&text), text);
        self.copy_problems();
    }

    /// Reports a problem, which makes the run invalid.
    pub fn problem(&mut self, text: String) {
        self.inner.recording.problem(ProblemKind::read_back(&text), text);
        self.copy_problems();
    }

    /// Reports a warning, which does not change the verdict.
    pub fn warn(&mut self, text: String) {
        self.inner.recording.remark(text);
    }

    /// The history so far.
    pub fn history(&self) -> &History {
        &self.inner.run().history
    }

    /// The problems so far.
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }

    #[doc(hidden)]
    #[deprecated(note = "use `spoofed_source`")]
    pub fn forged(&mut self, node: usize, src: &str) -> bool {
        self.spoofed_source(node, src)
    }

    fn copy_problems(&mut self) {
        let new = &self.inner.run().problems[self.problems.len()..];
        self.problems.extend(new.iter().cloned().map(Problem::from));
    }
}

impl Run {
    /// Checks a run that has ended, whichever backend its nodes had.
    #[doc(hidden)]
    pub fn judge(cluster: Cluster<'_>, options: &Options) -> Self {
        RunRecord::judge(cluster.inner, options).into()
    }
}

impl fmt::Debug for Cluster<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.fmt(f)
    }
}

#[doc(hidden)]
#[deprecated(note = "use `RunLimits`")]
pub type Budget = RunLimits;

#[doc(hidden)]
#[deprecated(note = "use `FINAL_PHASE_LIMIT`")]
pub const FINALE: Duration = FINAL_PHASE_LIMIT;

#[doc(hidden)]
#[deprecated(note = "see `Simulation::recovery_time`")]
pub const RECOVERY: Duration = RECOVERY_TIME;
