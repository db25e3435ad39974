//! [`Bounds`] of a model check.

use std::time::Duration;

use crate::{
    base::layout::{NodeChange, role_of},
    harness::nemesis::{FaultKind, LinkFaultKind, Nemesis},
    model_check::trace::{Outcome, Settings, WarmUp},
};

/// The number of kinds of [`NodeChange`].
pub(super) const CHANGES: usize = NodeChange::ALL.len();

/// The bounds of a model check. By default, messages are delivered in every order, and a trace can have one of each fault
/// that the test declares: a [kill](Self::kills), a [lost](Self::losses) message for partitions or loss, a
/// [duplicate](Self::duplicates), a [lost disk](Self::disk_losses) and a [leave](Self::leaves). If these faults wait for a
/// [recovery](crate::nemesis::Nemesis::recovery), a trace takes only one node down. Once you set any of these five bounds, as with
/// `kills(0)`, the others are 0. One [upgrade](Self::upgrades) and one [join](Self::joins) stay, if the test has versions or spare nodes.
///
/// Each bound applies to a whole trace. With `timers(2)`, for example, up to two timers fire, at any node
/// and any time. Each bound multiplies the number of states, so begin with small numbers.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Bounds {
    pub(crate) timers: u8,
    pub(super) kills: u8,
    pub(super) losses: u8,
    /// Whether a message from a node to itself can be lost.
    pub(super) has_local_losses: bool,
    pub(super) duplicates: u8,
    /// The bound for each [`NodeChange`], if it was set.
    pub(super) changes: [Option<u8>; CHANGES],
    pub(super) faults_at: Option<&'static str>,
    pub(super) faults: FaultBounds,
    /// Whether upgrades and other node changes must follow the rules of
    /// [`Roster::candidates`](crate::layout::Roster::candidates).
    pub(super) has_careful_operator: bool,
    pub(super) outcomes: u16,
    /// The length of the warm-up.
    pub(super) after: Duration,
    pub(crate) operations: usize,
    pub(super) concurrency: usize,
    pub(super) clients: ClientPlacement,
    pub(super) has_synchronized_clocks: bool,
    /// Whether a search with independent clocks is followed by a search with synchronized clocks, if a node has read its clock.
    pub(super) adds_one_clock: bool,
    /// Whether a node may use the id of an answered request again, so that more states are equal.
    pub(super) may_reuse_ids: bool,
    pub(super) has_reductions: bool,
    /// Whether the search looks for all deadlocks: ends of traces at which a client still waits.
    pub(super) seeks_deadlocks: bool,
    pub(super) states: usize,
    pub(super) walks: u64,
    /// The time limit of the search, if the user has set one.
    pub(super) time: Option<Duration>,
}

/// Where the bounds of faults come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultBounds {
    Unset,
    /// The user has set the bound of at least one fault.
    Named,
    /// The bounds are derived from the faults that the test declares, which also determine their targets.
    Declared {
        /// Whether a kill, a lost disk or a leave excludes any other node change in the same trace, since a trace has no time to
        /// recover.
        has_single_outage: bool,
    },
}

/// Whether the messages of clients take time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientPlacement {
    /// An operation begins when its request arrives, and ends when the reply is sent.
    Local,
    /// An operation begins when its request is sent, and ends when the reply arrives.
    Remote,
}

/// Lets a search visit the same states as Stateright, which never delivers a message which its receiver ignores, and so misses
/// a deadlock after a lost wake-up.
pub fn like_stateright(bounds: Bounds) -> Bounds {
    Bounds { seeks_deadlocks: false, ..bounds.without_reductions() }
}

/// Skips the second search with synchronized clocks, for a comparison with an oracle whose nodes have only independent clocks.
pub fn with_only_free_clocks(bounds: Bounds) -> Bounds {
    Bounds { adds_one_clock: false, ..bounds }
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            timers: 0,
            kills: 0,
            losses: 0,
            duplicates: 0,
            changes: [None; CHANGES],
            faults_at: None,
            faults: FaultBounds::Unset,
            has_careful_operator: true,
            outcomes: 1,
            after: Duration::ZERO,
            operations: 3,
            concurrency: 2,
            clients: ClientPlacement::Local,
            has_synchronized_clocks: false,
            adds_one_clock: true,
            may_reuse_ids: true,
            has_reductions: true,
            seeks_deadlocks: true,
            states: 100_000_000,
            walks: 0,
            has_local_losses: true,
            time: None,
        }
    }
}

impl Bounds {
    /// The value of a bound that is never used up.
    pub(super) const UNLIMITED: u8 = u8::MAX;

    pub(super) const MAX_CONCURRENCY: usize = 7;

    /// Allows any number of timers, faults and operations.
    pub(crate) fn without_limits(self) -> Self {
        Self {
            timers: Self::UNLIMITED,
            kills: Self::UNLIMITED,
            losses: Self::UNLIMITED,
            duplicates: Self::UNLIMITED,
            changes: [Some(Self::UNLIMITED); CHANGES],
            has_careful_operator: false,
            outcomes: Outcome::MAX_COUNT,
            operations: usize::MAX,
            concurrency: Self::MAX_CONCURRENCY,
            ..self
        }
    }

    /// Returns the bounds within which a trace with these settings is followed.
    pub(crate) fn for_trace(settings: &Settings) -> Self {
        let clients =
            if settings.has_remote_clients { ClientPlacement::Remote } else { ClientPlacement::Local };
        let has_synchronized_clocks = settings.has_synchronized_clocks;

        Self { clients, has_synchronized_clocks, ..Self::default().without_limits() }
    }

    /// Whether nodes must never reuse a request id. That is needed with duplicates, which can cause a second reply to an old
    /// request.
    pub(crate) fn has_unique_ids(self) -> bool {
        self.duplicates > 0 || !self.may_reuse_ids
    }

    /// Returns how often a node change can happen in a trace. Upgrades and joins default to 1, since a test that declares
    /// versions or spare nodes is meant to test them.
    pub(super) fn of_change(self, change: NodeChange) -> u8 {
        let default = matches!(change, NodeChange::Upgrade | NodeChange::Join).into();
        self.changes[change as usize].unwrap_or(default)
    }

    /// Whether the test has set a bound above 0 for a change.
    pub(super) fn asks_for(self, change: NodeChange) -> bool {
        self.changes[change as usize].is_some_and(|bound| bound > 0)
    }

    /// Allows only the changes that the test asks for.
    pub(super) fn without_default_changes(self) -> Self {
        Self { changes: self.changes.map(|bound| bound.or(Some(0))), ..self }
    }

    fn with_change(mut self, change: NodeChange, bound: u8) -> Self {
        self.changes[change as usize] = Some(bound);

        // Whoever bounds an upgrade or a join says nothing about failures.
        if matches!(change, NodeChange::DiskLoss | NodeChange::Leave) {
            self.faults = FaultBounds::Named;
        }
        self
    }

    /// Allows one of each declared fault, unless the user has set the bound of any fault. Node changes are not added if the test
    /// has an administration script for them, since a search does not run that script.
    pub(crate) fn with_declared_faults(
        mut self,
        faults: &[Nemesis],
        nodes: &[String],
        has_administration: bool,
    ) -> Self {
        if self.faults != FaultBounds::Unset {
            return self;
        }

        let changes_nodes = |fault: &&Nemesis| matches!(fault.kind, FaultKind::Kill | FaultKind::Node(_));
        let has_single_outage =
            faults.iter().filter(changes_nodes).any(|fault| !fault.time_to_recover().is_zero());

        for fault in faults {
            let is_target = |node: &&String| fault.aimed_at().is_none_or(|role| role_of(node) == role);

            match fault.kind {
                FaultKind::Kill if fault.target_count(nodes.iter().filter(is_target).count()) > 0 => {
                    self.kills = 1;
                }
                FaultKind::Partition | FaultKind::OneWay | FaultKind::Messages(LinkFaultKind::Loss) => {
                    self.losses = 1;
                }
                FaultKind::Messages(LinkFaultKind::Duplicate) => self.duplicates = 1,
                FaultKind::Node(change) if !has_administration => {
                    self.changes[change as usize].get_or_insert(1);
                }
                _ => {}
            }
        }

        // No partition separates a node from itself.
        self.has_local_losses &= self.losses == 0
            || faults.iter().any(|fault| fault.kind == FaultKind::Messages(LinkFaultKind::Loss));
        Self { faults: FaultBounds::Declared { has_single_outage }, ..self }
    }

    pub(crate) fn names_faults(self) -> bool {
        self.faults == FaultBounds::Named
    }

    pub(super) fn has_single_outage(self) -> bool {
        self.faults == FaultBounds::Declared { has_single_outage: true }
    }

    /// Begins the search after the nodes have run for some time, so that its few timers and steps are not spent
    /// on an election, for example. Scenarios, loads and workloads begin then.
    ///
    /// In this warm-up there are no faults, messages arrive at once, timers fire when they are due, and invariants
    /// are checked. It is one run: the first [seed](crate::Simulation::seeds) decides what nodes draw in it.
    ///
    /// The time is rounded up to milliseconds, and is at most ten minutes. Keep it short, since the search
    /// repeats it whenever it rebuilds a node.
    ///
    /// The seed also decides which node leads, so a scenario that names nodes can pass with one seed and fail with
    /// another. A load or a workload calls all nodes alike.
    #[must_use]
    #[doc(alias = "prefix", alias = "warm_up")]
    pub fn after(self, time: Duration) -> Self {
        let millis = u64::try_from(time.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX);
        Self { after: Duration::from_millis(millis).min(WarmUp::MAX_TIME), ..self }
    }

    /// Sets how many timers can fire. Timers that neither send something nor change what `Debug` shows are
    /// tried both one by one, and as part of the next timer.
    #[must_use]
    pub fn timers(self, timers: u8) -> Self {
        Self { timers, ..self }
    }

    /// Sets how many times a node can be killed. It restarts immediately, with its storage. Messages to it may be
    /// lost, calls to it may time out, and the messages of a step may never leave although its writes are on the disk.
    ///
    /// These losses and timeouts do not count against [`losses`](Self::losses) or [`timers`](Self::timers). Upgrades,
    /// downgrades and lost disks also restart a node, and can also lose the messages to it.
    ///
    /// After each start, a node must answer `init` within 10 s. A node that is still starting at the end of a trace
    /// gets that time, regardless of `timers`.
    #[must_use]
    pub fn kills(self, kills: u8) -> Self {
        Self { kills, faults: FaultBounds::Named, ..self }
    }

    /// Sets how many times a node can restart as its [next version](crate::Simulation::upgrade), with its storage.
    /// The default is 1, as for [`joins`](Self::joins). At most two versions of a role run at a time.
    #[must_use]
    pub fn upgrades(self, upgrades: u8) -> Self {
        self.with_change(NodeChange::Upgrade, upgrades)
    }

    /// Sets how many times a node that was upgraded can restart as its previous version, with its storage.
    #[must_use]
    pub fn downgrades(self, downgrades: u8) -> Self {
        self.with_change(NodeChange::Downgrade, downgrades)
    }

    /// Sets how many times a node can restart with empty storage.
    #[must_use]
    pub fn disk_losses(self, disk_losses: u8) -> Self {
        self.with_change(NodeChange::DiskLoss, disk_losses)
    }

    /// Sets how many [spare nodes](crate::Simulation::spare_nodes) can join. The default is 1, or 0 beside a
    /// workload's [scenario](crate::Simulation::scenario), which a search does not run.
    #[must_use]
    pub fn joins(self, joins: u8) -> Self {
        self.with_change(NodeChange::Join, joins)
    }

    /// Sets how many nodes can stop for good. Each role keeps a majority of its first size.
    #[must_use]
    pub fn leaves(self, leaves: u8) -> Self {
        self.with_change(NodeChange::Leave, leaves)
    }

    /// Aims [kills](Self::kills), [disk losses](Self::disk_losses) and [leaves](Self::leaves) at the nodes of one
    /// [role](crate::Simulation::role). By default they hit any node.
    #[must_use]
    #[doc(alias = "role")]
    pub fn faults_at(self, role: &'static str) -> Self {
        Self { faults_at: Some(role), ..self }
    }

    /// Sets how many messages between nodes can be lost.
    #[must_use]
    pub fn losses(self, losses: u8) -> Self {
        Self { losses, faults: FaultBounds::Named, ..self }
    }

    /// Lets [`losses`](Self::losses) spare the messages that a node sends to itself, as a partition does.
    #[must_use]
    pub fn without_local_losses(self) -> Self {
        Self { has_local_losses: false, ..self }
    }

    /// Sets how many messages between nodes can be delivered twice.
    #[must_use]
    pub fn duplicates(self, duplicates: u8) -> Self {
        Self { duplicates, faults: FaultBounds::Named, ..self }
    }

    /// Sets how many outcomes are tried for each step in which a node draws from
    /// [`ctx.rng()`](maelstrom::Context::rng). The default and the minimum is 1.
    ///
    /// They are spread evenly over the first draw of the step: two are both sides of a coin, and four are all
    /// values of `random_range(0..3)` or `random_range(0..4)`.
    ///
    /// A trace marks all but the first outcome, as in `(outcome 2)`. `ctx.ulid()` counts as a draw, and the ULIDs of
    /// one millisecond are in random order. A scenario's own random numbers and the jitter of timers and backoffs have
    /// only one outcome, and the result lists them as sampled.
    #[must_use]
    pub fn outcomes(self, outcomes: u8) -> Self {
        Self { outcomes: outcomes.max(1).into(), ..self }
    }

    /// Sets how many enumerated [operations](Self::operations) can wait for a reply at the same time, from 1
    /// to 7. The default is 2.
    #[must_use]
    pub fn concurrency(self, concurrency: usize) -> Self {
        Self { concurrency: concurrency.clamp(1, Self::MAX_CONCURRENCY), ..self }
    }

    /// Gives all nodes one clock, for protocols that rely on it, such as leases. When a timer fires, the same
    /// time passes at every node, and the timers that become due there fire in the same step.
    ///
    /// By default a node's clock advances only with its own timers, so clocks can drift apart without bound. If a node reads its clock
    /// when it handles a message, a second search with one clock follows, since time may never pass at that node. It gets as much work as the first.
    ///
    /// Between timers a clock stands still, apart from a nanosecond after each step that reads it. A restart takes a
    /// millisecond, so the wall clock never goes back.
    #[must_use]
    pub fn synchronized_clocks(self) -> Self {
        Self { has_synchronized_clocks: true, ..self }
    }

    /// Sets how many operations of the [load](crate::Simulation::load) or workload clients perform at most.
    /// The default is 3. Fewer are tried before.
    #[must_use]
    pub fn operations(self, operations: usize) -> Self {
        Self { operations, ..self }
    }

    /// Makes the messages of clients steps of their own. By default an operation begins when its request
    /// arrives, and ends when the reply is sent. That finds the same errors with fewer states: other runs
    /// differ only in that operations take longer, which makes more orders of them legal. It has no effect
    /// with one of Maelstrom's workloads.
    #[must_use]
    pub fn remote_clients(self) -> Self {
        Self { clients: ClientPlacement::Remote, ..self }
    }

    /// Turns off partial-order reduction, symmetry reduction and the abstractions of histories, time and liveness, to
    /// cross-check a pass. The search visits more states, so it may need smaller bounds. If both searches are complete,
    /// different verdicts are a bug in the model checker.
    ///
    /// Nodes with equal [fingerprints](crate::Simulation::fingerprint) still count as one state, and steps that change
    /// nothing are still skipped.
    #[must_use]
    pub fn without_reductions(self) -> Self {
        Self { has_reductions: false, ..self }
    }

    /// Sets how many states are searched at most. The default is 100 million.
    #[must_use]
    pub fn states(self, states: usize) -> Self {
        Self { states, ..self }
    }

    /// Sets how many random walks are made at least, within the [time](Self::time), if there are more than
    /// the [states](Self::states) that are searched. By default, walks end with the search. With a load, each
    /// sample of client scripts has an equal part of the states, and the walks take the samples in turn.
    ///
    /// For example, `Bounds::default().timers(25).states(1_000).walks(10_000)` relies almost entirely on walks, which
    /// can reach bugs of twenty steps and more.
    #[must_use]
    pub fn walks(self, walks: u64) -> Self {
        Self { walks, ..self }
    }

    /// Sets how long to search at most, by the wall clock. A counterexample that was found in time is still confirmed.
    ///
    /// By default a search has 60 s of CPU time, or 240 s in a build without optimisation, so a busy machine only
    /// delays its result.
    ///
    /// A search that can't finish spends the last tenth of this time on smaller bounds, and names those that it has
    /// covered. The default gets that tenth in addition.
    #[must_use]
    pub fn time(self, time: Duration) -> Self {
        Self { time: Some(time), ..self }
    }
}
