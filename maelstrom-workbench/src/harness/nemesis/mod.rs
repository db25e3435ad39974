//! Fault injection: the kinds of faults, when they happen, and which nodes they hit.
//!
//! Add a [`Nemesis`] to a test with [`Simulation::nemesis`](crate::Simulation::nemesis).
//! `docs/guide/faults.md` in the repository describes each fault.

mod fault;
mod fault_generator;
mod fitness;
mod link_faults;
mod message_fault;
mod node_event;
mod partition;
mod windows;

use std::{fmt, str::FromStr, time::Duration};

#[doc(hidden)]
pub use self::fitness::check_fitness;
pub use self::{
    fault::Fault,
    link_faults::{LinkFault, LinkFaultKind},
    message_fault::{Fate, MessageEvent, MessageFault},
    node_event::NodeEvent,
    partition::{BlockedLinks, PartitionKind, blocked_links},
    windows::{Effect, FaultWindows},
};
pub(crate) use self::{fault_generator::FaultGenerator, partition::isolation, windows::windows};
use crate::UnknownName;
pub use crate::base::layout::NodeChange;

/// The default mean time between the beginning of a fault and its end, and between that and the next beginning.
pub const INTERVAL: Duration = Duration::from_secs(10);

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum FaultKind {
    /// The network is partitioned, in one of Maelstrom's four ways.
    Partition,
    /// Links are blocked in one direction: all links from a node, all links to a node, or a single link.
    OneWay,
    /// Messages are held, and delivered when the fault ends: all from a node, all to a node, or those of a single link.
    Hold,
    /// Nodes are killed, and restarted with an `init` only. Messages in flight to them are lost.
    Kill,
    /// Nodes are paused, and resumed.
    Pause,
    /// Messages are lost, duplicated, reordered, or slow.
    Messages(LinkFaultKind),
    /// The wall clocks of nodes jump, and are corrected. In simulations only.
    Clock,
    /// Nodes are upgraded, downgraded, lose their disks, join or leave, one at a time.
    Node(NodeChange),
    /// Not a kind, but what [`Fault::of_node`] puts into a [`Fault::End`]: programs match all variants of `Fault`, so it
    /// can't get another.
    #[doc(hidden)]
    OfNode(NodeChange, usize),
    /// Not a kind either, but what [`Fault::of_message`] puts there.
    #[doc(hidden)]
    OfMessage(MessageFault),
}

impl FaultKind {
    /// The kinds that begin and end. [`all`](Self::all) also has the changes of nodes.
    pub const ALL: [Self; 10] = [
        Self::Partition,
        Self::OneWay,
        Self::Hold,
        Self::Kill,
        Self::Pause,
        Self::Messages(LinkFaultKind::Loss),
        Self::Messages(LinkFaultKind::Duplicate),
        Self::Messages(LinkFaultKind::Reorder),
        Self::Messages(LinkFaultKind::Slow),
        Self::Clock,
    ];

    /// Returns all kinds.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter().chain(NodeChange::ALL.iter().copied().map(Self::Node))
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::OneWay => "one-way",
            Self::Hold => "hold",
            Self::Kill => "kill",
            Self::Pause => "pause",
            Self::Messages(kind) => kind.name(),
            Self::OfMessage(fault) => fault.link_fault().name(),
            Self::Clock => "clock",
            Self::Node(change) | Self::OfNode(change, _) => change.name(),
        }
    }

    /// Describes it in a few words.
    pub fn about(self) -> &'static str {
        match self {
            Self::Partition => "partitions the network, in one of four ways",
            Self::OneWay => "blocks links in one direction",
            Self::Hold => "holds messages of a node or a link, and delivers them later",
            Self::Kill => "kills nodes, and restarts them without their memory",
            Self::Pause => "pauses nodes, and resumes them",
            Self::Messages(LinkFaultKind::Loss) => "loses messages",
            Self::Messages(LinkFaultKind::Duplicate) => "duplicates messages",
            Self::Messages(LinkFaultKind::Reorder) => "reorders messages",
            Self::Messages(LinkFaultKind::Slow) => "delays messages to ten times the usual latency",
            Self::OfMessage(fault) => Self::Messages(fault.link_fault()).about(),
            Self::Clock => "changes wall clocks (simulation only)",
            Self::Node(change) | Self::OfNode(change, _) => match change {
                NodeChange::Upgrade => "restarts nodes as their next version, one by one",
                NodeChange::Downgrade => "restarts upgraded nodes as their previous version",
                NodeChange::DiskLoss => "restarts a node with empty storage",
                NodeChange::Join => "starts spare nodes",
                NodeChange::Leave => "stops nodes for good, down to a majority",
            },
        }
    }
}

impl FromStr for FaultKind {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Self, UnknownName> {
        let found = Self::all().find(|kind| kind.name() == name);
        found.ok_or_else(|| UnknownName::new("fault", name, Self::all().map(Self::name)))
    }
}

/// The number of nodes that a fault hits at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Targets {
    /// One node.
    #[default]
    One,
    /// The largest minority: ⌊(n − 1) / 2⌋.
    Minority,
    /// The smallest majority: ⌊n / 2⌋ + 1.
    Majority,
    /// All nodes.
    All,
}

impl Targets {
    const NAMES: [(&'static str, Self); 4] =
        [("one", Self::One), ("minority", Self::Minority), ("majority", Self::Majority), ("all", Self::All)];

    /// Returns the number of nodes in a cluster of `n`.
    pub fn count(self, n: usize) -> usize {
        match self {
            Self::One => n.min(1),
            Self::Minority => n.saturating_sub(1) / 2,
            Self::Majority => (n / 2 + 1).min(n),
            Self::All => n,
        }
    }
}

impl fmt::Display for Targets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = Self::NAMES.iter().find(|(_, targets)| targets == self).map(|(name, _)| *name);
        f.write_str(name.expect("all have names"))
    }
}

impl FromStr for Targets {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Self, UnknownName> {
        let found = Self::NAMES.into_iter().find(|(known, _)| *known == name).map(|(_, targets)| targets);
        found.ok_or_else(|| UnknownName::new("set of targets", name, Self::NAMES.map(|(known, _)| known)))
    }
}

/// A recurring fault. It begins at the start of the main phase, and then ends and begins alternately, each time after a
/// random time of up to twice the interval. It also ends with the main phase.
///
/// A [change of a node](NodeChange) has no end. One happens after each such time, once all nodes have been up for the
/// time of [recovery](Self::recovery).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Nemesis {
    kind: FaultKind,
    interval: Option<Duration>,
    targets: Targets,
    probability: f64,
    services: bool,
    recovery: Duration,
    role: Option<&'static str>,
    /// The strategy of a search that decides when it happens. [`ClusterOptions`](crate::cluster::ClusterOptions) can't get
    /// a field for that.
    strategy: Option<&'static str>,
}

impl Nemesis {
    /// A fault of this kind with default options.
    pub fn new(kind: FaultKind) -> Self {
        Self {
            kind,
            interval: None,
            targets: Targets::One,
            probability: 0.2,
            services: false,
            recovery: Duration::from_secs(1),
            role: None,
            strategy: None,
        }
    }

    /// Partitions the network, like Maelstrom's `--nemesis partition`.
    pub fn partitions() -> Self {
        Self::new(FaultKind::Partition)
    }

    /// Blocks links in one direction.
    pub fn one_way_partitions() -> Self {
        Self::new(FaultKind::OneWay)
    }

    /// Holds the messages of a node or a link, and delivers them later. Other simulators call this clogging.
    pub fn holds() -> Self {
        Self::new(FaultKind::Hold)
    }

    /// Kills nodes, and restarts them.
    pub fn kills() -> Self {
        Self::new(FaultKind::Kill)
    }

    /// Pauses nodes, and resumes them.
    pub fn pauses() -> Self {
        Self::new(FaultKind::Pause)
    }

    /// Loses messages.
    pub fn loss() -> Self {
        Self::new(FaultKind::Messages(LinkFaultKind::Loss))
    }

    /// Duplicates messages.
    pub fn duplication() -> Self {
        Self::new(FaultKind::Messages(LinkFaultKind::Duplicate))
    }

    /// Reorders messages.
    pub fn reordering() -> Self {
        Self::new(FaultKind::Messages(LinkFaultKind::Reorder))
    }

    /// Slows down all links.
    pub fn slow_links() -> Self {
        Self::new(FaultKind::Messages(LinkFaultKind::Slow))
    }

    /// Changes the wall clocks of nodes, by up to some minutes in either direction. Their timers are not affected.
    pub fn wrong_clocks() -> Self {
        Self::new(FaultKind::Clock)
    }

    /// Upgrades nodes one by one, in random order: see [`Simulation::upgrade`](crate::Simulation::upgrade).
    pub fn upgrades() -> Self {
        Self::new(FaultKind::Node(NodeChange::Upgrade))
    }

    /// Rolls back nodes that were [upgraded](Self::upgrades).
    pub fn downgrades() -> Self {
        Self::new(FaultKind::Node(NodeChange::Downgrade))
    }

    /// Restarts one node at a time with empty storage.
    pub fn disk_losses() -> Self {
        Self::new(FaultKind::Node(NodeChange::DiskLoss))
    }

    /// Starts the [spare nodes](crate::Simulation::spare_nodes) one by one.
    pub fn joins() -> Self {
        Self::new(FaultKind::Node(NodeChange::Join))
    }

    /// Stops nodes for good and without notice, as long as each role keeps a majority of its first size.
    pub fn leaves() -> Self {
        Self::new(FaultKind::Node(NodeChange::Leave))
    }

    /// Aims it at the nodes of a [role](crate::Simulation::role). [`targets`](Self::targets) then counts among these,
    /// and a partition separates that many from all other nodes. Faults of all links can't be aimed.
    #[must_use]
    pub fn role(mut self, role: &'static str) -> Self {
        self.role = Some(role);
        self
    }

    /// The role that it is aimed at, if any.
    pub fn aimed_at(&self) -> Option<&'static str> {
        self.role
    }

    /// Sets the mean time between two steps. The default is ten seconds.
    #[must_use]
    pub fn interval(mut self, mean: Duration) -> Self {
        self.interval = Some(mean);
        self
    }

    /// Sets the interval if it was not set before.
    #[must_use]
    pub fn or_interval(mut self, mean: Duration) -> Self {
        self.interval.get_or_insert(mean);
        self
    }

    /// The mean time between two of its steps.
    #[doc(hidden)]
    pub fn mean_interval(&self) -> Duration {
        self.interval.unwrap_or(INTERVAL)
    }

    /// Sets the interval, unless a shorter one was set.
    pub(crate) fn interval_at_most(self, mean: Duration) -> Self {
        self.interval(self.interval.map_or(mean, |set| set.min(mean)))
    }

    /// Sets the number of nodes that are killed or paused, or whose clocks are changed. The default is one.
    #[must_use]
    pub fn targets(mut self, targets: Targets) -> Self {
        self.targets = targets;
        self
    }

    /// Sets the probability that a message is lost, duplicated or reordered, from 0 to 1. The default is 0.2.
    #[must_use]
    pub fn probability(mut self, probability: f64) -> Self {
        self.probability = probability;
        self
    }

    /// Also hits the messages between nodes and services. As in Maelstrom, partitions never affect services.
    #[must_use]
    pub fn with_services(mut self) -> Self {
        self.services = true;
        self
    }

    /// Sets how long all nodes are up before the next kill or change of a node, so that they can replicate what was
    /// lost. The default is a second.
    #[must_use]
    pub fn recovery(mut self, time: Duration) -> Self {
        self.recovery = time;
        self
    }

    /// The kind of fault.
    pub fn kind(&self) -> FaultKind {
        self.kind
    }

    /// Returns the time that it never exceeds.
    pub(crate) fn max_length(&self) -> Duration {
        self.mean_interval().saturating_mul(2)
    }

    /// Returns the number of nodes that it hits, of this many.
    pub(crate) fn target_count(&self, nodes: usize) -> usize {
        self.targets.count(nodes)
    }

    /// Returns the time from which it may take a node down. `all_up_since` is when the last one started, unless one is down.
    pub(crate) fn ready_at(&self, all_up_since: Option<Duration>) -> Option<Duration> {
        // Before the first kill there is nothing to recover from.
        all_up_since.map(|since| if since.is_zero() { since } else { since + self.recovery })
    }

    /// Leaves it to a strategy whether and when it happens.
    pub(crate) fn steered_by(self, strategy: &'static str) -> Self {
        Self { strategy: Some(strategy), ..self }
    }

    /// The strategy of a search that steers it, if it does not recur by itself.
    #[doc(hidden)]
    pub fn strategy(&self) -> Option<&'static str> {
        self.strategy
    }
}

/// The kind, the role and the interval, as on the command line: `kill=5`, `kill:store=5`.
impl fmt::Display for Nemesis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind.name())?;
        if let Some(role) = self.role {
            write!(f, ":{role}")?;
        }
        self.interval.map_or(Ok(()), |interval| write!(f, "={}", interval.as_secs_f64()))
    }
}

#[doc(hidden)]
#[deprecated(note = "use `BlockedLinks`")]
pub type Cuts = BlockedLinks;

#[doc(hidden)]
#[deprecated(note = "use `blocked_links`")]
pub fn cuts(kind: PartitionKind, nodes: usize, random: &mut crate::base::random::Stream) -> BlockedLinks {
    blocked_links(kind, nodes, random)
}
