//! [`Outbox`], what one peer has yet to get: new changes from the log, what a repair finds, and reports.

use std::{
    collections::{BTreeSet, VecDeque},
    mem,
};

use maelstrom::NodeId;

use super::window::{Lane, Load, Numbers, Window};
use crate::gossip::{
    Replica,
    field::options::Options,
    merge::delta::{Delta, take_batch},
    repair::Repair,
    routing::roster::Roster,
    state::{
        State,
        log::{Log, Position},
    },
    wire::{Answer, Number},
};

#[derive(Hash)]
pub(crate) struct Outbox {
    pub(crate) window: Window,
    /// The position up to which the state is on its way. `None` until a repair begins.
    cursor: Option<Position>,
    /// The changes between the position `follows` and the cursor that are in no batch yet.
    changes: VecDeque<Delta>,
    follows: Position,
    repair: Option<Repair>,
    /// The position of the last repair that was finished.
    repaired: Position,
    /// The nodes whose latest report is in no batch yet.
    pub(crate) unreported: BTreeSet<NodeId>,
}

impl Outbox {
    /// Returns the outbox for a peer of which nothing is known.
    pub(crate) fn new(log: &Log, roster: &Roster, options: &Options) -> Self {
        Self {
            window: Window::new(),
            cursor: log.is_whole_within(options.small_bytes()).then_some(0),
            changes: VecDeque::new(),
            follows: 0,
            repair: None,
            repaired: 0,
            unreported: roster.reported().cloned().collect(),
        }
    }

    /// Returns the position up to which the peer is known to have the state.
    pub(crate) fn known(&self) -> Position {
        match (self.cursor, self.window.loads(Lane::Changes).next()) {
            _ if self.repair.is_some() => self.repaired,
            (None, _) => self.repaired,
            (_, Some(Load::Changes { follows, .. })) => *follows,
            _ if !self.changes.is_empty() => self.follows,
            (Some(cursor), _) => cursor,
        }
    }

    pub(crate) fn owes_reports(&self) -> bool {
        !self.unreported.is_empty() || !self.window.is_empty(Lane::Reports)
    }

    /// Whether the next interval has something to do.
    pub(crate) fn has_news(&self, log: &Log, peer: Option<&Replica>) -> bool {
        self.needs_repair(log, peer) || self.uncollected_since(log).is_some() || self.can_report()
    }

    /// Takes the changes and reports since the last interval.
    pub(crate) fn collect(
        &mut self,
        state: &State,
        roster: &Roster,
        peer: Option<&Replica>,
        numbers: &mut Numbers,
    ) {
        if let Some(cursor) = self.uncollected_since(&state.log) {
            // A delta does not go back to where it came from (Enes and others).
            let entries = state.log.since(cursor).filter(|entry| !entry.is_from(peer));

            self.changes = state.store.join(entries).into();
            self.follows = cursor;
            self.cursor = Some(state.log.head());
        }

        if self.can_report() {
            let reports = roster.reports(mem::take(&mut self.unreported));
            self.window.add(Load::Reports(reports), numbers);
        }
    }

    /// Begins a repair if the log does not have all that the peer may lack.
    pub(crate) fn repair_if_needed(&mut self, state: &mut State, peer: Option<&Replica>, options: &Options) {
        if !self.needs_repair(&state.log, peer) {
            return;
        }

        let snapshot = state.snapshot();
        self.cursor = Some(snapshot.position);
        self.repair = Some(Repair::new(snapshot, options.small_bytes()));
    }

    /// Cuts batches, as far as there is room for them.
    pub(crate) fn fill(&mut self, message_bytes: usize, numbers: &mut Numbers) {
        while !self.changes.is_empty() && self.window.has_room(Lane::Changes, message_bytes) {
            let deltas = take_batch(&mut self.changes, message_bytes);
            self.window.add(Load::Changes { deltas, follows: self.follows }, numbers);
        }

        let Some(repair) = &mut self.repair else { return };
        while self.window.has_room(Lane::Repair, message_bytes) {
            let load = match repair.unasked.pop() {
                Some(slice) => Load::Question(slice.clone(), repair.snapshot.question(slice)),
                None if self.window.questions().next().is_some() || repair.is_done() => break,
                None => Load::Missing(take_batch(repair.missing(), message_bytes)),
            };
            self.window.add(load, numbers);
        }
        self.end_finished_repair();
    }

    /// A question is acknowledged at once, with its answer. So no message acknowledges two.
    pub(crate) fn acknowledge(&mut self, numbers: &[Number], answer: Option<&Answer>) {
        for &number in numbers {
            if let Some(Load::Question(slice, _)) = self.window.acknowledge(number) {
                self.repair.as_mut().expect("its questions end with a repair").learn(slice, answer);
            }
        }
        self.end_finished_repair();
    }

    pub(crate) fn next_round(&mut self, log: &Log) {
        self.window.next_round();

        // Otherwise each peer that is away could keep a snapshot of its own in memory.
        if self.window.is_away() && self.covered_cursor(log).is_none() {
            self.window.clear(Lane::Repair);
            self.repair = None;
            self.changes = VecDeque::new();
            self.cursor = None;
        }
    }

    /// Returns all that the peer may lack, for a node that stops and can't wait for answers.
    pub(crate) fn take_pending(&mut self, state: &mut State, peer: Option<&Replica>) -> VecDeque<Delta> {
        if self.cursor.is_some_and(|cursor| !state.log.covers(cursor)) {
            return state.store.compact().into();
        }

        let mut pending = mem::take(&mut self.changes);
        let in_flight = self.window.loads(Lane::Changes).chain(self.window.loads(Lane::Repair));
        pending.extend(in_flight.flat_map(Load::deltas).cloned());

        let entries = state.log.since(self.cursor.unwrap_or(state.log.start()));
        pending.extend(state.store.join(entries.filter(|it| !it.is_from(peer))));

        if let Some(repair) = &mut self.repair {
            for slice in self.window.questions().chain(mem::take(&mut repair.unasked)) {
                repair.send_whole(slice);
            }
            pending.append(repair.missing());
        }
        pending
    }

    /// A peer that was never heard may not exist, and is not worth a snapshot.
    fn needs_repair(&self, log: &Log, peer: Option<&Replica>) -> bool {
        peer.is_some() && self.repair.is_none() && self.covered_cursor(log).is_none()
    }

    fn covered_cursor(&self, log: &Log) -> Option<Position> {
        self.cursor.filter(|cursor| log.covers(*cursor))
    }

    /// While the link is slower than the changes, they stay in the log. The more are collected at once, the more are superseded.
    fn uncollected_since(&self, log: &Log) -> Option<Position> {
        self.covered_cursor(log).filter(|cursor| self.changes.is_empty() && *cursor < log.head())
    }

    fn can_report(&self) -> bool {
        !self.unreported.is_empty() && self.window.is_empty(Lane::Reports)
    }

    fn end_finished_repair(&mut self) {
        let is_acknowledged = self.window.is_empty(Lane::Repair);

        if let Some(repair) = self.repair.take_if(|repair| is_acknowledged && repair.is_done()) {
            self.repaired = repair.snapshot.position;
        }
    }
}
