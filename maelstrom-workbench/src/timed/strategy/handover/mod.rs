//! Strategies that force one leader change after another, and inject faults during each.
//!
//! Only a bare majority is connected. A *handover* takes its leader away, the *victim*, and lets the previous victim return. So
//! each majority has to learn from a single node what the last one has done, and every message of that change counts. Faults hit
//! these messages, which are told from the routine as [news](super::news).
//!
//! That faults should be drawn for the rounds of a protocol, and not for times, is from C. Drăgoi et al., "Testing Consensus
//! Implementations Using Communication Closure", 2020. Here the rounds are guessed from the traffic.

mod gap;
mod retired;
mod style;
mod turn;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_check::__private::CompactSort;

use self::{
    gap::Gap,
    style::{LinkDisruption, Party, Style, Victims},
    turn::Turn,
};
pub(crate) use self::{
    retired::{LOST_MESSAGE, MIXED, RIVALS},
    style::{AMNESIA, GAPS, LATE_MESSAGE, LONE_WRITES},
};
use super::{
    Conditions, Controls, Offer, Stimulus, Strategy, Test,
    controls::DOWNTIME,
    news::{News, ObservedMessage},
};
use crate::{
    base::random::Stream,
    harness::nemesis::{FaultKind, Targets},
};

/// The maximum time for which a node is isolated, even if no leader change ends the isolation.
const MAX_CUT: Duration = Duration::from_secs(20);
/// How long a completed turn waits for the isolated node, whose messages are held back, to send them again.
const MAX_RETRY: Duration = Duration::from_millis(700);
/// The time after a leader change within which an arriving message counts as one that was held back before the change.
const RELEASE: Duration = Duration::from_micros(1);

struct Handover {
    style: Style,
    /// The maximum time between two leader changes. It varies between runs, since protocols differ in their timeouts.
    max_turn_length: Duration,
    sent: News,
    arrived: News,
    last_sent: Option<ObservedMessage>,
    /// The node of the majority that has made the last broadcast of this turn.
    leader: Option<usize>,
    victim: Option<usize>,
    is_victim_held: bool,
    /// The nodes outside the majority: the victim, and in a large cluster some others.
    away: Vec<usize>,
    /// The nodes that have had an operation.
    called: BTreeSet<usize>,
    /// The time at which each node's last isolation ended.
    last_away: BTreeMap<usize, Duration>,
    /// A running estimate of the number of non-routine messages (news) that a leader change takes.
    span: u32,
    turn: Turn,
}

impl Strategy for Handover {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        if self.style.strategy != MIXED {
            return test.for_picking(self.style.strategy);
        }

        // Together with its own pauses, random ones would hit too many nodes.
        let mut conditions = test.for_reacting(MIXED, random);
        conditions.nemeses.retain(|fault| fault.kind != FaultKind::Pause);
        conditions
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        let now = controls.now();

        match event {
            Stimulus::Start => {
                self.draw_bystanders(None, controls);
                self.cut(None, controls);
                self.begin(Turn::first(), controls);
            }
            Stimulus::Alarm if now >= self.turn.deadline => self.hand_over(controls),
            Stimulus::Message { node, peer, line } => {
                self.send(ObservedMessage::new(now, node, peer, line), controls);
            }
            Stimulus::Arrival { node, peer, line } => {
                self.arrive(ObservedMessage::new(now, node, peer, line), controls);
            }
            Stimulus::Success { node, is_write } => self.serve(node, is_write, controls),
            Stimulus::Denial { node } => self.serve(node, false, controls),
            Stimulus::Alarm | Stimulus::Request { .. } | Stimulus::Sync { .. } => {}
        }
    }

    fn admits(&mut self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        // Until its first request a node may hold its messages back, which would add to the delay that a test allows.
        if self.called.insert(offer.node) {
            true
        } else if self.victim == Some(offer.node) {
            self.turn.admits_at_victim(offer)
        } else if self.away.contains(&offer.node) {
            self.style.has_minority && controls.chance(0.2)
        } else if self.turn.gap.is_some() {
            self.admits_for_gap(offer, controls)
        } else {
            self.turn.admits(offer, &self.style, self.leader, controls)
        }
    }
}

impl Handover {
    fn new(style: Style, random: &mut Stream) -> Self {
        Self {
            style,
            max_turn_length: Duration::from_millis(random.one_of(&[1_500, 3_000, 6_000])),
            sent: News::default(),
            arrived: News::default(),
            last_sent: None,
            leader: None,
            victim: None,
            is_victim_held: false,
            away: Vec::new(),
            called: BTreeSet::new(),
            last_away: BTreeMap::new(),
            span: 5,
            turn: Turn::default(),
        }
    }

    fn send(&mut self, message: ObservedMessage, controls: &mut Controls<'_>) {
        let ObservedMessage { node, peer, .. } = message;
        let is_broadcast =
            self.last_sent.replace(message).is_some_and(|last| last.is_broadcast_with(&message));
        if is_broadcast && !self.away.contains(&node) {
            self.leader = Some(node);
        }

        if !self.sent.add(message, controls) {
            return;
        }
        if self.style.copies && !is_broadcast && controls.random().coin() {
            self.repeat_replies(&message, controls);
        }

        let is_in_majority = !self.away.contains(&node) && !self.away.contains(&peer);
        if self.turn.awaits_retry && self.victim == Some(node) {
            self.hand_over(controls);
        } else if is_in_majority && self.turn.take_disruption() {
            let round_trip = controls.round_trip();

            match self.style.disruption {
                Some(LinkDisruption::Drop) => controls.block_link([node, peer], round_trip * 3 / 4),
                Some(LinkDisruption::Hold(round_trips)) => {
                    controls.hold_link([node, peer], round_trips * round_trip);
                }
                None => {}
            }
        }
    }

    /// Delivers copies of old replies to the sender of `message`: the non-routine messages that it received just after it had
    /// sent the same type of message at some earlier time.
    fn repeat_replies(&self, message: &ObservedMessage, controls: &mut Controls<'_>) {
        let times = self.sent.earlier_times(message);
        if times.is_empty() {
            return;
        }

        let asked = controls.random().one_of(&times);
        let answered = asked..asked + 2 * controls.round_trip();
        for reply in self.arrived.at(message.node).filter(|reply| answered.contains(&reply.time)) {
            controls.copy_arrival(message.node, reply.time);
        }
    }

    fn arrive(&mut self, message: ObservedMessage, controls: &mut Controls<'_>) {
        if !self.arrived.add(message, controls) {
            return;
        }
        if self.style.copies && controls.random().coin() {
            controls.copy_arrival(message.node, message.time);
        }

        let is_of_turn = message.time > self.turn.start + RELEASE && !self.away.contains(&message.node);
        if is_of_turn && self.turn.add_news() {
            self.hand_over(controls);
        }
    }

    fn serve(&mut self, node: usize, is_write: bool, controls: &mut Controls<'_>) {
        if self.away.contains(&node) {
            return;
        }
        if self.turn.results == 0 && !self.turn.is_interrupted() && self.victim.is_some() {
            self.span = (self.span + self.turn.news).div_ceil(2).clamp(3, 12);
        }
        if !self.turn.add_result(is_write) {
            return;
        }

        // Then the replies to the victim's last attempt arrive ahead of those to its next.
        if self.is_victim_held && controls.chance(0.7) {
            self.turn.awaits_retry = true;
            self.end_turn_within(controls.scaled(MAX_RETRY), controls);
        } else if self.style.leaves_gaps && controls.random().coin() {
            self.leader = Some(node);
            self.turn.gap = Some(Gap::AwaitsWrite);
            self.end_turn_within(controls.scaled(MAX_RETRY), controls);
        } else {
            self.hand_over(controls);
        }
    }

    fn admits_for_gap(&mut self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        let Some(gap) = self.turn.gap.as_mut().filter(|_| self.leader == Some(offer.node)) else {
            return false;
        };
        let is_admitted = gap.admits(offer, controls);

        if is_admitted && matches!(gap, Gap::Made) {
            self.end_turn_within(controls.round_trip() * 5 / 4, controls);
        }
        is_admitted
    }

    /// Delivers copies of all non-routine messages that a node has received in this turn, so that it may fall back to an earlier
    /// state.
    fn repeat_news(&self, node: usize, controls: &mut Controls<'_>) {
        for news in self.arrived.at(node).filter(|news| news.time > self.turn.start) {
            controls.copy_arrival(node, news.time);
        }
    }

    fn hand_over(&mut self, controls: &mut Controls<'_>) {
        let majority = self.rank_majority(controls);
        let victim = majority.first().copied().filter(|_| !controls.chance(self.style.reunions));
        let returner = self.victim.take();

        controls.heal();
        if let Some(restart) = self.style.restart.filter(|it| it.interrupts == self.turn.is_interrupted()) {
            let node = match restart.of {
                Party::Victim => majority.first().copied(),
                Party::Witness => majority.get(1).copied(),
                Party::Returner => returner,
            };
            controls.kill(node.as_slice(), DOWNTIME);
        }

        // Once the victim is away, nobody can correct the witness.
        if self.style.copies
            && let Some(witness) = majority.get(1)
            && controls.random().coin()
        {
            self.repeat_news(*witness, controls);
        }

        self.away.retain(|node| Some(*node) != returner);
        if controls.chance(self.style.shifts) {
            self.draw_bystanders(victim, controls);
        }
        self.cut(victim, controls);

        let turn = self.turn.next(&self.style, self.span, controls);
        self.begin(turn, controls);
    }

    /// Returns the nodes of the connected majority, beginning with the one to isolate next.
    fn rank_majority(&mut self, controls: &mut Controls<'_>) -> Vec<usize> {
        let leader = self.leader.take().unwrap_or_else(|| controls.busiest());
        self.last_away.extend(self.away.iter().map(|node| (*node, controls.now())));

        let mut majority = controls.members();
        majority.retain(|node| !self.away.contains(node));
        controls.random().shuffle(&mut majority);

        match self.style.victims {
            Victims::Leaders(probability) => {
                let takes_leader = controls.chance(probability);
                majority.compact_sort_by_key(|node| (*node == leader) != takes_leader);
            }
            Victims::InRotation => majority.compact_sort_by_key(|node| self.last_away.get(node).copied()),
        }
        majority
    }

    /// Draws the nodes that are isolated together with the `victim`, so that only a bare majority is left.
    fn draw_bystanders(&mut self, victim: Option<usize>, controls: &mut Controls<'_>) {
        self.away = controls.members();
        let count = Targets::Minority.count(self.away.len()).saturating_sub(1);

        self.away.retain(|node| Some(*node) != victim);
        controls.random().shuffle(&mut self.away);
        self.away.truncate(count);
    }

    /// Isolates the `victim` and the bystanders, as far as the nodes tolerate it.
    fn cut(&mut self, victim: Option<usize>, controls: &mut Controls<'_>) {
        let wanted = controls.random().one_of(self.style.cuts);
        let kinds = [wanted, FaultKind::Partition, FaultKind::Hold];
        let bystanders = std::mem::take(&mut self.away);
        let max_cut = controls.scaled(MAX_CUT);

        let minority = [victim.as_slice(), &bystanders].concat();
        if self.style.has_minority
            && minority.len() > 1
            && let Some(kind) = kinds.into_iter().find(|kind| controls.separate(&minority, *kind, max_cut))
        {
            self.victim = victim;
            self.is_victim_held = victim.is_some() && kind == FaultKind::Hold;
            self.away = minority;
            return;
        }

        let mut take_away = |node, kinds: &[FaultKind]| {
            kinds.iter().copied().find(|kind| controls.take_away(node, *kind, max_cut))
        };

        let kind = victim.and_then(|victim| take_away(victim, &kinds));
        self.victim = victim.filter(|_| kind.is_some());
        self.is_victim_held = kind == Some(FaultKind::Hold);

        self.away = bystanders;
        self.away.retain(|node| take_away(*node, &kinds[1..]).is_some());
        self.away.extend(self.victim);
    }

    fn begin(&mut self, turn: Turn, controls: &mut Controls<'_>) {
        self.turn = turn;
        self.turn.start = controls.now();
        self.end_turn_within(controls.scaled(self.max_turn_length), controls);
    }

    fn end_turn_within(&mut self, wait: Duration, controls: &mut Controls<'_>) {
        self.turn.deadline = controls.now() + wait;
        controls.set_alarm_after(wait);
    }
}
