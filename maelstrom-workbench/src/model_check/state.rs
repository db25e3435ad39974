//! A state of the whole cluster, and the choices that lead from one to the next.

use std::hash::{Hash, Hasher};

use crate::{
    base::layout::NodeChange,
    model_check::{
        Bounds,
        ids::{
            Address, DelaysId, HistoryId, LocalStateId, MessageId, NodeIndex, PastId, RosterId, StrandedId,
        },
        messages::Messages,
        participant::Shown,
        trace::{Label, Outcome, TraceStep},
        violation::Violation,
    },
};

#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct State {
    pub(crate) history: HistoryId,
    pub(crate) budget: Budget,
    pub(crate) roster: RosterId,
    pub(crate) stranded: StrandedId,
    pub(crate) services: LocalStateId,
    pub(crate) past: PastId,
    pub(crate) delays: DelaysId,
    pub(crate) nodes: Vec<LocalStateId>,
    /// The messages in flight, in the order in which they were sent, unless the network has normalized the state.
    pub(crate) in_flight: Vec<MessageId>,
}

/// What is left of the [`Bounds`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Budget {
    pub(super) timers: Allowance,
    pub(super) kills: Allowance,
    pub(super) losses: Allowance,
    pub(super) duplicates: Allowance,
    /// Whether a timer has fired, or there was a fault or a node change. An unlimited allowance does not show this.
    pub(super) is_disturbed: bool,
}

/// How often something can still happen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Allowance(u8);

/// An action, with one of its outcomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Choice {
    pub(crate) action: Action,
    pub(crate) outcome: Outcome,
}

/// What can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Deliver(MessageId),
    /// Deliver a message, and leave it in flight.
    Duplicate(MessageId),
    Lose(MessageId),
    /// Fire the timers of a node until one has a visible effect.
    Timer(NodeIndex),
    NextTimer(NodeIndex),
    /// Kill a node, and restart it.
    Kill(NodeIndex),
    Change(NodeChange, NodeIndex),
    /// Send and deliver a request that is in no script: an enumerated one, a person's, or a final one.
    Request(MessageId),
    /// The client of this request stops waiting for the reply.
    TimeOut(MessageId),
    /// Deliver a message or a request, and kill its receiver after the step's writes are stored, but before its messages are
    /// sent.
    DeliverAndKill(MessageId),
    /// Fire the timers of a node, and kill it after the step's writes are stored, but before its messages are sent.
    TimerAndKill(NodeIndex),
}

/// A choice that was made, with all that a trace and a report say about it.
pub(crate) struct Transition {
    pub(crate) choice: Choice,
    pub(crate) step: TraceStep,
    pub(crate) sent: Vec<MessageId>,
    /// The messages that were lost because their receiver had stopped.
    pub(crate) dropped: Vec<MessageId>,
    /// The state and status of the acting node after the step.
    pub(crate) shown: Shown,
    /// The other nodes after the step, if all share one clock. Their timers may have fired, too.
    pub(crate) others: Vec<(NodeIndex, Shown)>,
    /// The violation in the state after the step, if any.
    pub(crate) violation: Option<Violation>,
}

impl State {
    /// Becomes a copy of another state, without allocating.
    #[inline]
    pub(crate) fn copy_from(&mut self, other: &Self) {
        self.history = other.history;
        self.budget = other.budget;
        self.roster = other.roster;
        self.stranded = other.stranded;
        self.services = other.services;
        self.past = other.past;
        self.delays = other.delays;

        self.nodes.clear();
        self.nodes.extend_from_slice(&other.nodes);
        self.in_flight.clear();
        self.in_flight.extend_from_slice(&other.in_flight);
    }

    #[inline]
    pub(super) fn remove(&mut self, message: MessageId) {
        let position = self.in_flight.iter().position(|other| *other == message);
        self.in_flight.remove(position.expect("it is in flight"));
    }
}

impl From<Bounds> for Budget {
    fn from(bounds: Bounds) -> Self {
        Self {
            timers: Allowance(bounds.timers),
            kills: Allowance(bounds.kills),
            losses: Allowance(bounds.losses),
            duplicates: Allowance(bounds.duplicates),
            is_disturbed: false,
        }
    }
}

/// Hashes the budget as a single `u64`, since each state of a search is hashed.
impl Hash for Budget {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self { timers, kills, losses, duplicates, is_disturbed } = *self;
        let bytes = [timers.0, kills.0, losses.0, duplicates.0, is_disturbed.into(), 0, 0, 0];
        hasher.write_u64(u64::from_le_bytes(bytes));
    }
}

impl Budget {
    pub(super) fn spend(&mut self, allowance: fn(&mut Self) -> &mut Allowance) {
        allowance(self).spend();
        self.is_disturbed = true;
    }
}

impl Allowance {
    pub(super) fn new(bound: u8) -> Self {
        Self(bound)
    }

    #[inline]
    pub(super) fn is_left(self) -> bool {
        self.0 > 0
    }

    pub(super) fn spend(&mut self) {
        if self.0 != Bounds::UNLIMITED {
            self.0 -= 1;
        }
    }
}

impl From<Action> for Choice {
    fn from(action: Action) -> Self {
        Self { action, outcome: Outcome::FIRST }
    }
}

impl Action {
    pub(crate) fn message(self) -> Option<MessageId> {
        match self {
            Self::Deliver(id)
            | Self::Duplicate(id)
            | Self::Lose(id)
            | Self::Request(id)
            | Self::TimeOut(id)
            | Self::DeliverAndKill(id) => Some(id),
            Self::Timer(_)
            | Self::NextTimer(_)
            | Self::Kill(_)
            | Self::Change(..)
            | Self::TimerAndKill(_) => None,
        }
    }

    /// Returns the label by which traces name this action's message.
    pub(crate) fn label(self, messages: &Messages) -> Option<&Label> {
        Some(messages.get(self.message()?).label())
    }

    /// Whether this action is a minor variant of another: a single timer, or a kill within a step. Variants come last among the
    /// actions of a state.
    pub(crate) fn is_variant(self) -> bool {
        matches!(self, Self::NextTimer(_)) || self.kills_in_step()
    }

    pub(crate) fn kills_in_step(self) -> bool {
        matches!(self, Self::DeliverAndKill(_) | Self::TimerAndKill(_))
    }

    /// Returns the participant that makes a step.
    pub(crate) fn actor(self, messages: &Messages) -> Option<Address> {
        match self {
            Self::Deliver(id) | Self::Duplicate(id) | Self::Request(id) | Self::DeliverAndKill(id) => {
                Some(messages.get(id).dest)
            }
            Self::TimeOut(request) => Some(messages.get(request).src),
            Self::Timer(node)
            | Self::NextTimer(node)
            | Self::Kill(node)
            | Self::Change(_, node)
            | Self::TimerAndKill(node) => Some(Address::Node(node)),
            Self::Lose(_) => None,
        }
    }
}
