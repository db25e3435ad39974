//! Steps of faults in their released forms.

use std::{
    collections::BTreeMap,
    str::FromStr,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use crate::{
    UnknownName,
    harness::nemesis::{
        self as inner, BlockedLinks, Fate, FaultStep, LinkFault, LinkFaultKind, Nemesis, NodeChange,
        PartitionKind,
    },
};

/// The beginning or the end of a fault. Nodes are given by their indices.
#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    /// Starts a partition.
    StartPartition {
        /// The kind of partition.
        kind: PartitionKind,
        /// The links that it blocks.
        blocked: BlockedLinks,
    },
    /// Blocks links in one direction.
    StartOneWay {
        /// The links.
        blocked: BlockedLinks,
    },
    /// Holds the messages of links.
    StartHold {
        /// The links.
        held: BlockedLinks,
    },
    /// Kills nodes.
    Kill {
        /// The nodes.
        nodes: Vec<usize>,
    },
    /// Pauses nodes.
    Pause {
        /// The nodes.
        nodes: Vec<usize>,
    },
    /// Starts a fault of all links.
    StartLinkFault(LinkFault),
    /// Sets wall clocks wrong.
    SetClocks {
        /// The nodes, each with the milliseconds by which its clock is fast.
        ahead_ms: Vec<(usize, i64)>,
    },
    /// Ends all faults of a kind: heals links, restarts killed nodes, resumes paused ones, or corrects clocks.
    End(FaultKind),
}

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
    /// A kind that has no variant of its own. Get it by its name, or from [`all`](Self::all).
    #[non_exhaustive]
    Newer(NewerFault),
}

/// A fault of one message between nodes, or between a node and a service.
///
/// It finds its message by link, kind and time. Unlike the message's id, these hardly change when other steps of a
/// schedule are removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub struct MessageFault {
    /// The sender.
    pub from: &'static str,
    /// The receiver.
    pub to: &'static str,
    /// The message's [kind](crate::journal::message_kind).
    pub kind: &'static str,
    /// The number of such messages that are passed over. It tells apart those of the same time.
    pub skip: u32,
    /// What happens to it.
    pub fate: Fate,
}

/// A kind of fault that is newer than [`Fault`]. In a [`Fault::End`] it can also stand for the beginning of such a fault, or for
/// the `latency`, the `end` or a `final-jump` of a schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NewerFault {
    kind: inner::FaultKind,
    /// The key of a beginning in [`KEPT`].
    beginning: Option<&'static str>,
    setting: Option<Setting>,
    /// The length of a jump of time.
    jump: Option<Duration>,
}

/// What a schedule has besides its steps. The released one has no field for it, so there it is a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Setting {
    Latency(Duration),
    /// The main phase lasts until the time of the step.
    End,
    FinalJump(Duration),
}

/// What the `Copy` types of this module refer to, each kept once for as long as the program runs: names, and the
/// beginnings of newer faults by their `Debug` texts.
static KEPT: Mutex<BTreeMap<&'static str, Option<inner::Fault>>> = Mutex::new(BTreeMap::new());

impl Fault {
    /// Returns the change of a node. Ask for it with [`node_change`](Self::node_change), before matching variants.
    pub fn of_node(change: NodeChange, node: usize) -> Self {
        Self::End(FaultKind::OfNode(change, node))
    }

    /// Returns the change and its node, if it is [one](Self::of_node).
    pub fn node_change(&self) -> Option<(NodeChange, usize)> {
        match self {
            Self::End(FaultKind::OfNode(change, node)) => Some((*change, *node)),
            _ => None,
        }
    }

    /// Returns the fault of a single message. Ask for it with [`message_fault`](Self::message_fault), before matching variants.
    pub fn of_message(fault: MessageFault) -> Self {
        Self::End(FaultKind::OfMessage(fault))
    }

    /// Returns the fault of a single message, if it is [one](Self::of_message).
    pub fn message_fault(&self) -> Option<MessageFault> {
        match self {
            Self::End(FaultKind::OfMessage(fault)) => Some(*fault),
            _ => None,
        }
    }

    /// To a program that asks for its kind, it is the end of a delay, which does nothing.
    pub(super) fn of_setting(setting: Setting) -> Self {
        let newer = NewerFault { setting: Some(setting), ..NewerFault::of(inner::FaultKind::Hold) };
        Self::End(FaultKind::Newer(newer))
    }

    pub(super) fn setting(&self) -> Option<Setting> {
        match self {
            Self::End(FaultKind::Newer(newer)) => newer.setting,
            _ => None,
        }
    }

    /// The kind of fault that this begins or ends.
    pub fn kind(&self) -> FaultKind {
        FaultStep::from(self.clone()).kind().into()
    }

    /// The name in histories, which is Jepsen's where it has the same fault.
    pub fn name(&self) -> &'static str {
        match self.setting() {
            Some(Setting::Latency(_)) => "latency",
            Some(Setting::End) => "end",
            Some(Setting::FinalJump(_)) => "final-jump",
            None => FaultStep::from(self.clone()).name(),
        }
    }
}

impl FaultKind {
    /// Ten kinds that begin and end. [`all`](Self::all) also has the others.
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
        inner::FaultKind::all().map(Self::from)
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        inner::FaultKind::from(self).name()
    }

    /// Describes it in a few words.
    pub fn about(self) -> &'static str {
        inner::FaultKind::from(self).names().about
    }
}

impl FromStr for FaultKind {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Self, UnknownName> {
        name.parse::<inner::FaultKind>().map(Self::from)
    }
}

impl NewerFault {
    fn of(kind: inner::FaultKind) -> Self {
        Self { kind, beginning: None, setting: None, jump: None }
    }
}

impl MessageFault {
    /// Creates the fault of the first message that fits.
    pub fn new(from: &str, to: &str, kind: &str, fate: Fate) -> Self {
        Self { from: keep(from), to: keep(to), kind: keep(kind), skip: 0, fate }
    }
}

impl Nemesis {
    /// A fault of this kind with default options.
    pub fn new(kind: FaultKind) -> Self {
        Self::of_kind(kind.into())
    }

    /// The kind of fault.
    pub fn kind(&self) -> FaultKind {
        self.kind.into()
    }
}

impl From<FaultStep> for Fault {
    #[allow(
        unreachable_patterns,
        clippy::match_wildcard_for_single_variants,
        reason = "newer faults need no change here"
    )]
    fn from(step: FaultStep) -> Self {
        match step {
            FaultStep::Begin(fault) => match fault {
                inner::Fault::Partition(kind, blocked) => Self::StartPartition { kind, blocked },
                inner::Fault::OneWay(blocked) => Self::StartOneWay { blocked },
                inner::Fault::Hold(held) => Self::StartHold { held },
                inner::Fault::Kill(nodes) => Self::Kill { nodes },
                inner::Fault::Pause(nodes) => Self::Pause { nodes },
                inner::Fault::Links(fault) => Self::StartLinkFault(fault),
                inner::Fault::Clocks(ahead_ms) => Self::SetClocks { ahead_ms },
                newer => beginning_of_newer(newer),
            },
            FaultStep::End(kind) => Self::End(kind.into()),
            FaultStep::Node(change, node) => Self::of_node(change, node),
            FaultStep::Message(fault) => Self::of_message((&fault).into()),
            FaultStep::TimeJump(length) => {
                let newer = NewerFault { jump: Some(length), ..NewerFault::of(inner::FaultKind::TimeJump) };
                Self::End(FaultKind::Newer(newer))
            }
        }
    }
}

impl From<Fault> for FaultStep {
    fn from(fault: Fault) -> Self {
        Self::Begin(match fault {
            Fault::StartPartition { kind, blocked } => inner::Fault::Partition(kind, blocked),
            Fault::StartOneWay { blocked } => inner::Fault::OneWay(blocked),
            Fault::StartHold { held } => inner::Fault::Hold(held),
            Fault::Kill { nodes } => inner::Fault::Kill(nodes),
            Fault::Pause { nodes } => inner::Fault::Pause(nodes),
            Fault::StartLinkFault(fault) => inner::Fault::Links(fault),
            Fault::SetClocks { ahead_ms } => inner::Fault::Clocks(ahead_ms),
            Fault::End(FaultKind::Newer(NewerFault { beginning: Some(key), .. })) => {
                kept()[key].clone().expect("it was kept with its key")
            }
            Fault::End(FaultKind::Newer(NewerFault { jump: Some(length), .. })) => {
                return Self::TimeJump(length);
            }
            Fault::End(FaultKind::OfNode(change, node)) => return Self::Node(change, node),
            Fault::End(FaultKind::OfMessage(fault)) => return Self::Message(fault.into()),
            Fault::End(kind) => return Self::End(kind.into()),
        })
    }
}

impl From<inner::FaultKind> for FaultKind {
    #[allow(
        unreachable_patterns,
        clippy::match_wildcard_for_single_variants,
        reason = "newer faults need no change here"
    )]
    fn from(kind: inner::FaultKind) -> Self {
        match kind {
            inner::FaultKind::Partition => Self::Partition,
            inner::FaultKind::OneWay => Self::OneWay,
            inner::FaultKind::Hold => Self::Hold,
            inner::FaultKind::Kill => Self::Kill,
            inner::FaultKind::Pause => Self::Pause,
            inner::FaultKind::Messages(kind) => Self::Messages(kind),
            inner::FaultKind::Clock => Self::Clock,
            inner::FaultKind::Node(change) => Self::Node(change),
            _ => Self::Newer(NewerFault::of(kind)),
        }
    }
}

impl From<FaultKind> for inner::FaultKind {
    fn from(kind: FaultKind) -> Self {
        match kind {
            FaultKind::Partition => Self::Partition,
            FaultKind::OneWay => Self::OneWay,
            FaultKind::Hold => Self::Hold,
            FaultKind::Kill => Self::Kill,
            FaultKind::Pause => Self::Pause,
            FaultKind::Messages(kind) => Self::Messages(kind),
            FaultKind::Clock => Self::Clock,
            FaultKind::Node(change) | FaultKind::OfNode(change, _) => Self::Node(change),
            FaultKind::OfMessage(fault) => FaultStep::Message(fault.into()).kind(),
            FaultKind::Newer(fault) => fault.kind,
        }
    }
}

impl From<&inner::MessageFault> for MessageFault {
    fn from(fault: &inner::MessageFault) -> Self {
        Self { skip: fault.skip, ..Self::new(&fault.from, &fault.to, &fault.kind, fault.fate) }
    }
}

impl From<MessageFault> for inner::MessageFault {
    fn from(fault: MessageFault) -> Self {
        Self { skip: fault.skip, ..Self::new(fault.from, fault.to, fault.kind, fault.fate) }
    }
}

fn beginning_of_newer(fault: inner::Fault) -> Fault {
    let key = keep(&format!("{fault:?}"));
    let newer = NewerFault { beginning: Some(key), ..NewerFault::of(fault.kind()) };

    kept().insert(key, Some(fault));
    Fault::End(FaultKind::Newer(newer))
}

fn keep(text: &str) -> &'static str {
    let mut kept = kept();
    if let Some((known, _)) = kept.get_key_value(text) {
        return known;
    }

    let new: &'static str = Box::leak(text.into());
    kept.insert(new, None);
    new
}

fn kept() -> MutexGuard<'static, BTreeMap<&'static str, Option<inner::Fault>>> {
    KEPT.lock().unwrap_or_else(PoisonError::into_inner)
}

#[expect(non_upper_case_globals, reason = "constants stand in for variants, also in patterns")]
impl Fault {
    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Partition)`")]
    pub const StopPartition: Self = Self::End(FaultKind::Partition);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::OneWay)`")]
    pub const StopOneWay: Self = Self::End(FaultKind::OneWay);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Kill)`")]
    pub const Start: Self = Self::End(FaultKind::Kill);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Pause)`")]
    pub const Resume: Self = Self::End(FaultKind::Pause);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End(FaultKind::Clock)`")]
    pub const ResetClocks: Self = Self::End(FaultKind::Clock);

    #[doc(hidden)]
    #[deprecated(note = "use `Fault::End`")]
    pub fn end_of(kind: FaultKind) -> Self {
        Self::End(kind)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{
        base::{
            layout::{Layout, Roster},
            random::Streams,
        },
        harness::nemesis::{FaultGenerator, Opening},
    };

    /// Steps of every kind, as runs draw them.
    fn drawn_steps() -> Vec<FaultStep> {
        let names: Vec<String> = (0..5).map(|node| format!("n{node}")).collect();
        let mut layout = Layout::default();
        layout.spare_nodes.insert("n4".to_owned());
        layout.versions.insert("n".to_owned(), vec!["Old".to_owned(), "New".to_owned()]);

        let mut roster = Roster::new(&names, &layout);
        roster.apply(NodeChange::Upgrade, 0);

        let mut steps = Vec::new();
        for kind in inner::FaultKind::all() {
            let mut generator = FaultGenerator::new(Nemesis::of_kind(kind), Opening::new(), Streams::new(1));
            steps.extend((0..20).map(|_| generator.next(Duration::ZERO, &roster).expect("it can happen")));
        }
        for fate in [
            Fate::Drop,
            Fate::Delay(Duration::from_millis(3)),
            Fate::Copy(Duration::from_secs(1)),
            Fate::Hold { latency: Duration::from_millis(4) },
        ] {
            steps.push(FaultStep::Message(inner::MessageFault {
                skip: 2,
                ..inner::MessageFault::new("n0", "n1", "vote", fate)
            }));
        }
        steps
    }

    #[test]
    fn every_step_is_the_same_after_its_released_form() {
        for step in drawn_steps() {
            assert_eq!(FaultStep::from(Fault::from(step.clone())), step);
        }
    }

    #[test]
    fn any_beginning_can_travel_as_a_newer_fault() {
        for step in drawn_steps() {
            let FaultStep::Begin(fault) = &step else { continue };
            let released = beginning_of_newer(fault.clone());

            assert_eq!(released, beginning_of_newer(fault.clone()));
            assert_eq!(released.name(), step.name());
            assert_eq!(FaultStep::from(released), step);
        }
    }
}
