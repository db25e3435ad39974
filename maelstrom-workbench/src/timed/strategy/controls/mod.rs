//! The controls by which a strategy acts on a run. This is the only place that keeps a strategy within what
//! the nodes tolerate.

mod lasting;

use std::{
    collections::{BTreeMap, VecDeque, btree_map::OccupiedEntry},
    time::Duration,
};

use maelstrom_check::__private::CompactSort;

use self::lasting::Lasting;
use super::Surroundings;
use crate::{
    base::random::Stream,
    harness::{
        nemesis::{Fate, Fault, FaultKind, MessageFault, Nemesis, PartitionKind, Targets, isolation},
        network::Address,
        tolerance::Tolerance,
    },
};

/// The delay between an event and the fault that reacts to it. At the same instant, a replay of the schedule could order them
/// differently.
const INSTANT: Duration = Duration::from_nanos(1);
/// How long a crashed node is down. It is so short that its peers don't notice.
pub(super) const DOWNTIME: Duration = Duration::from_millis(1);
/// The number of recent messages, per node, that are counted to find the busiest node.
const RECENT_MESSAGES: usize = 4;

/// The faults that a strategy has caused and planned.
pub(super) struct State {
    pub(super) tolerance: Tolerance,
    pub(super) random: Stream,
    /// The planned actions, by their times, and then in the order in which they were planned.
    orders: BTreeMap<(Duration, u64), Order>,
    order_count: u64,
    /// The time of the last step of the main phase.
    end: Duration,
    cut: Option<Cut>,
    lasting: Lasting,
    /// The nodes that are isolated along with each node that is cut off, so that only a bare majority is left.
    bystanders: Vec<usize>,
    /// The senders of the last messages between nodes.
    senders: VecDeque<usize>,
    /// The time of the last kill.
    killed_at: Option<Duration>,
    /// The message delay for which kills wait, if they wait for any: see [`Steering`](super::Steering).
    pub(super) awaited_lateness: Option<Duration>,
}

/// A node that is isolated from all others.
struct Cut {
    node: usize,
    /// The node that is cut off, and the bystanders that are isolated with it.
    isolated: Vec<usize>,
    /// The fault that isolates the nodes: a partition, or a hold, which delays their messages.
    kind: FaultKind,
    until: Duration,
}

/// An action that a strategy has planned for a later time.
pub(super) enum Order {
    Alarm,
    Fault(Fault),
    /// The end of the cut, unless another has replaced it.
    Heal,
    /// A step towards the [lasting] faults that are wanted.
    Adjust,
    /// The end of the main phase, and of the cut.
    End,
}

impl State {
    pub(super) fn new(tolerance: Tolerance, time_limit: Duration, random: Stream) -> Self {
        let end = time_limit.saturating_sub(INSTANT);
        let mut orders = BTreeMap::new();
        orders.insert((end, u64::MAX), Order::End);

        Self {
            tolerance,
            random,
            orders,
            order_count: 0,
            end,
            cut: None,
            lasting: Lasting::default(),
            bystanders: Vec::new(),
            senders: VecDeque::new(),
            killed_at: None,
            awaited_lateness: None,
        }
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.orders.first_key_value().map(|((time, _), _)| *time)
    }

    pub(super) fn take_order(&mut self, now: Duration) -> Option<Order> {
        self.orders.first_entry().filter(|first| first.key().0 <= now).map(OccupiedEntry::remove)
    }

    pub(super) fn victim(&self) -> Option<usize> {
        self.cut.as_ref().map(|cut| cut.node)
    }
}

/// The interface through which a strategy acts on a run. Faults that the nodes do not tolerate are left out or cut short.
pub(crate) struct Controls<'c> {
    state: &'c mut State,
    run: Surroundings<'c>,
}

impl<'c> Controls<'c> {
    pub(super) fn new(state: &'c mut State, run: Surroundings<'c>) -> Self {
        Self { state, run }
    }

    /// The time since the main phase began.
    pub(super) fn now(&self) -> Duration {
        self.run.now
    }

    /// Converts a duration at time scale 1 to the scale of the run.
    pub(super) fn scaled(&self, length: Duration) -> Duration {
        length * self.run.time_scale
    }

    pub(super) fn random(&mut self) -> &mut Stream {
        &mut self.state.random
    }

    /// Draws `true` with this probability.
    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.state.random.fraction() < probability
    }

    pub(super) fn members(&self) -> Vec<usize> {
        self.run.roster.members().collect()
    }

    /// The node that is cut off, if one is.
    pub(super) fn victim(&self) -> Option<usize> {
        self.state.victim()
    }

    fn is_cut_off(&self, node: usize) -> bool {
        self.state.cut.as_ref().is_some_and(|cut| cut.isolated.contains(&node))
    }

    /// Returns the node that has sent most of the recent messages while it was not cut off. That is the leader, if there is one.
    pub(super) fn busiest(&mut self) -> usize {
        let mut counts = vec![0_usize; self.run.roster.len()];
        for sender in &self.state.senders {
            counts[*sender] += 1;
        }

        let mut nodes = self.members();
        self.state.random.shuffle(&mut nodes);
        nodes.into_iter().max_by_key(|node| counts[*node]).unwrap_or_default()
    }

    /// Asks for [`Stimulus::Alarm`](super::Stimulus::Alarm) after a random time of less than this.
    pub(super) fn set_alarm(&mut self, max_wait: Duration) {
        let wait = self.state.random.uniform(max_wait);
        self.set_alarm_after(wait);
    }

    /// Asks for [`Stimulus::Alarm`](super::Stimulus::Alarm) after this time.
    pub(super) fn set_alarm_after(&mut self, wait: Duration) {
        self.order(INSTANT + wait, Order::Alarm);
    }

    /// The time that a message and its reply take on average.
    pub(super) fn round_trip(&self) -> Duration {
        2 * (self.run.latency.mean + self.run.latency.hop)
    }

    /// Chooses a fixed set of nodes that every later cut isolates too, so that only a bare majority stays connected. Then every
    /// node of that majority is needed, and a large cluster has as little slack as one of three nodes.
    pub(super) fn leave_bare_majority(&mut self) {
        let mut nodes = self.members();
        self.state.random.shuffle(&mut nodes);

        nodes.truncate(Targets::Minority.count(nodes.len()).saturating_sub(1));
        self.state.bystanders = nodes;
    }

    /// Isolates a node from all others for a random time of less than `max_length`, also from the messages in flight, and ends
    /// the previous isolation. `kind` is a partition or a hold; a hold is used if the nodes tolerate no partitions. Returns
    /// whether the node was newly cut off.
    pub(super) fn cut(&mut self, node: usize, max_length: Duration, kind: FaultKind) -> bool {
        let Surroundings { now, roster, .. } = self.run;
        let allowed = |kind| self.state.tolerance.at(kind, node, roster).copied();
        let fault = allowed(kind).or_else(|| allowed(FaultKind::Hold));
        let Some(fault) = fault.filter(|_| self.victim() != Some(node)) else { return false };

        // The previous cut ends an instant before this one begins, so what it has held arrives in between.
        if let Some(previous) = self.state.cut.take() {
            self.order(INSTANT, Order::Fault(Fault::End(previous.kind)));
        }

        let mut isolated = vec![node];
        if fault.aimed_at().is_none() {
            isolated.extend(self.state.bystanders.iter().filter(|other| **other != node));
        }

        let links = isolation(&isolated, roster.len());
        let shape = if isolated.len() == 1 { PartitionKind::One } else { PartitionKind::Majority };
        let start = match fault.kind {
            FaultKind::Partition => Fault::StartPartition { kind: shape, blocked: links },
            _ => Fault::StartHold { held: links },
        };
        self.order(2 * INSTANT, Order::Fault(start));

        let length = 3 * INSTANT + self.state.random.uniform(max_length.min(fault.max_length()));
        self.order(length, Order::Heal);
        self.state.cut = Some(Cut { node, isolated, kind: fault.kind, until: now + length });
        true
    }

    /// Kills as many of these nodes as may be killed at once, the first ones first, and restarts them at once. Does nothing
    /// while the cluster recovers from a restart.
    pub(super) fn crash(&mut self, nodes: &[usize]) {
        let now = self.run.now;
        let is_planned = self.state.killed_at.is_some_and(|at| now <= at + DOWNTIME);
        let is_too_late = now + DOWNTIME >= self.state.end;
        let Some((_, nodes)) = self.killable(nodes).filter(|_| !is_planned && !is_too_late) else { return };

        self.state.killed_at = Some(now + 2 * INSTANT);
        self.order(2 * INSTANT, Order::Fault(Fault::Kill { nodes }));
        self.order(DOWNTIME, Order::Fault(Fault::End(FaultKind::Kill)));
    }

    /// Returns the first of these nodes that may be killed together now, if any may, with the fault that allows it.
    fn killable(&self, nodes: &[usize]) -> Option<(Nemesis, Vec<usize>)> {
        let Surroundings { now, roster, all_up_since, .. } = self.run;
        let kills = *nodes.iter().find_map(|node| self.state.tolerance.at(FaultKind::Kill, *node, roster))?;
        kills.ready_at(all_up_since).filter(|ready| *ready <= now)?;

        let is_aimed_at = |node: &usize| roster.is_member(*node) && roster.has_role(*node, kills.aimed_at());
        let limit = self.max_targets(&kills);
        let mut nodes: Vec<usize> = nodes.iter().copied().filter(is_aimed_at).take(limit).collect();
        nodes.compact_sort();

        (!nodes.is_empty()).then_some((kills, nodes))
    }

    /// Returns the number of nodes that a fault may hit at once.
    fn max_targets(&self, fault: &Nemesis) -> usize {
        let roster = self.run.roster;
        fault.target_count(roster.members().filter(|node| roster.has_role(*node, fault.aimed_at())).count())
    }

    /// Returns the messages from other nodes that may be delivered to a node again now, oldest first, as pairs of an index in its
    /// inbox and a sender.
    pub(super) fn inbox(&self, node: usize) -> Vec<(usize, usize)> {
        let Surroundings { now, start, roster, inboxes, .. } = self.run;
        let (Some(inboxes), Some(max_age)) = (inboxes, self.state.tolerance.max_age_of_copies(node, roster))
        else {
            return Vec::new();
        };

        let oldest = (start + now).saturating_sub(max_age);
        let messages = inboxes.of(Address(node)).iter().map(|received| &received.message).enumerate();
        let usable = messages.filter(|(_, message)| message.at > oldest && message.src.0 < roster.len());
        usable.map(|(place, message)| (place, message.src.0)).collect()
    }

    /// Delivers a copy of the message that a node received from another node at this time.
    pub(super) fn copy_arrival(&mut self, node: usize, time: Duration) {
        let Some(inboxes) = self.run.inboxes else { return };
        let at = self.run.start + time;

        let inbox = inboxes.of(Address(node));
        let place = inbox.partition_point(|received| received.message.at < at);
        let is_from_node = |src: Address| src.0 < self.run.roster.len();

        if inbox.get(place).is_some_and(|found| found.message.at == at && is_from_node(found.message.src)) {
            self.copy(node, place, INSTANT);
        }
    }

    /// Delivers a copy of the message at this index of a node's [inbox](Self::inbox) after a wait, even if the node is cut off.
    pub(super) fn copy(&mut self, node: usize, place: usize, wait: Duration) {
        let Surroundings { now, start, names, roster, inboxes, .. } = self.run;
        let Some(inboxes) = inboxes else { return };
        let received = &inboxes.of(Address(node))[place];

        // The message gets older during the wait.
        let wait = wait.max(INSTANT);
        let age = (start + now + wait).saturating_sub(received.message.at);
        if self.state.tolerance.max_age_of_copies(node, roster).is_none_or(|max_age| age > max_age) {
            return;
        }

        let fate = Fate::Copy(age);
        let mut fault =
            MessageFault::new(&names[received.message.src.0], &names[node], received.kind(), fate);
        fault.skip = inboxes.skip_of(Address(node), place);
        self.order(wait, Order::Fault(Fault::Message(fault)));
    }

    /// Returns a fate that delays a message by a random time of less than `max_lateness`, and within the main phase. If kills
    /// wait for a certain delay, that replaces `max_lateness`. Other messages overtake the delayed one only if the nodes tolerate
    /// that.
    pub(super) fn make_late(&mut self, link: [usize; 2], max_lateness: Duration) -> Option<Fate> {
        let Surroundings { now, all_up_since, roster, .. } = self.run;
        let tolerance = &self.state.tolerance;

        let is_recovering = |calm| all_up_since.is_none_or(|since| !since.is_zero() && now < since + calm);
        let rest = self.state.end.saturating_sub(now);
        // A hold would add to the lateness.
        let is_holding = self.state.lasting.holds(link);
        if rest.is_zero() || is_holding || tolerance.pause_of_late_messages().is_some_and(is_recovering) {
            return None;
        }

        let max_lateness = self.state.awaited_lateness.unwrap_or(max_lateness);
        let longest = tolerance.max_lateness(link, roster)?.min(max_lateness).min(rest);
        let may_overtake = tolerance.has_reordering() || tolerance.adds_overtaking;

        let latency = self.round_trip() / 2 + self.state.random.uniform(longest);
        Some(if may_overtake { Fate::Delay(latency) } else { Fate::Hold { latency } })
    }

    pub(super) fn count_message(&mut self, sender: usize) {
        if self.is_cut_off(sender) {
            return;
        }

        self.state.senders.push_back(sender);
        if self.state.senders.len() > RECENT_MESSAGES * self.run.roster.len() {
            self.state.senders.pop_front();
        }
    }

    /// Performs a planned action that is due, and returns the fault step that it causes, if any.
    pub(super) fn carry_out(&mut self, order: Order) -> Option<Fault> {
        let now = self.run.now;

        match order {
            Order::Alarm => None,
            Order::Fault(fault) => Some(fault),
            Order::Heal => self.state.cut.take_if(|cut| cut.until <= now).map(|cut| Fault::End(cut.kind)),
            Order::Adjust => {
                self.state.lasting.next_step(now).inspect(|_| self.order(INSTANT, Order::Adjust))
            }
            Order::End => self.state.cut.take().map(|cut| Fault::End(cut.kind)),
        }
    }

    /// Plans an action for after `wait`, unless that is after the end of the main phase.
    fn order(&mut self, wait: Duration, order: Order) {
        let time = self.run.now + wait;

        if time < self.state.end {
            self.state.order_count += 1;
            self.state.orders.insert((time, self.state.order_count), order);
        }
    }
}
