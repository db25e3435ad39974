//! [`Outbox`], the data that still has to be sent to one peer: new changes from the log, the deltas that a
//! repair has found, and reports.

use std::{
    collections::{BTreeSet, VecDeque},
    mem,
};

use maelstrom::NodeId;

use super::{
    piece::{Packer, Piece},
    window::{Lane, Load, Window},
};
use crate::gossip::{
    Replica,
    field::options::Options,
    repair::Repair,
    routing::roster::Roster,
    state::{
        State,
        log::{Log, Position},
    },
    wire::{Answer, Receipt},
};

/// The number of rounds between two checks of whether an undeliverable piece is still needed. Each check takes a pass over the
/// state.
const ROUNDS_TO_CHECK: u8 = 4;
/// The rounds after which an undeliverable piece is given up in any case. The peer may have got it from another node.
const ROUNDS_TO_GIVE_UP: u8 = 40;

#[derive(Hash)]
pub(crate) struct Outbox {
    pub(crate) window: Window,
    /// The log position up to which the state is queued or in flight. `None` until a repair begins.
    cursor: Option<Position>,
    /// The groups that the peer is not known to have merged, oldest first.
    unmerged: VecDeque<Span>,
    /// The pieces of the latest changes that are not in the window yet.
    changes: VecDeque<Piece>,
    /// The repair (set reconciliation) in progress, while it still has questions for the peer.
    repair: Option<Repair>,
    /// The pieces with the deltas that a repair has found the peer to lack, and that are not in the send window yet.
    missing: VecDeque<Piece>,
    /// The nodes whose latest membership report has not been put into a batch for this peer yet.
    pub(crate) unreported: BTreeSet<NodeId>,
    /// The rounds for which a piece has been undeliverable.
    blocked_rounds: u8,
    /// The size of the last undeliverable piece, which is kept so that the piece is logged only once.
    blocked_bytes: usize,
}

/// The log positions that a peer has before and after merging a group.
#[derive(Clone, Copy, Hash)]
struct Span {
    start: Position,
    end: Position,
}

impl Outbox {
    /// Returns the outbox for a peer whose state is unknown.
    pub(crate) fn new(log: &Log, roster: &Roster, options: &Options) -> Self {
        Self {
            window: Window::new(),
            cursor: log.is_whole_within(options.small_bytes()).then_some(0),
            unmerged: VecDeque::new(),
            changes: VecDeque::new(),
            repair: None,
            missing: VecDeque::new(),
            unreported: roster.reported().cloned().collect(),
            blocked_rounds: 0,
            blocked_bytes: 0,
        }
    }

    /// Returns the position up to which the peer is known to have merged the state.
    pub(crate) fn known(&self) -> Position {
        self.unmerged.front().map_or(self.collected(), |span| span.start)
    }

    /// Returns the log position up to which the state is queued or in flight.
    pub(crate) fn collected(&self) -> Position {
        self.cursor.unwrap_or(0)
    }

    pub(crate) fn owes_reports(&self) -> bool {
        !self.unreported.is_empty() || !self.window.is_empty(Lane::Reports)
    }

    /// Whether the outbox has no pending work, and so needs no further round.
    pub(crate) fn is_at_rest(&self) -> bool {
        !self.window.is_waiting() && !self.repair.as_ref().is_some_and(Repair::is_put_off)
    }

    /// Whether there is something to do in the next interval: a repair to begin, or changes or reports to send.
    pub(crate) fn has_news(&self, log: &Log, peer: Option<&Replica>) -> bool {
        self.needs_repair(log, peer) || self.uncollected_since(log).is_some() || self.can_report()
    }

    /// Queues the changes and membership reports since the last interval for sending.
    pub(crate) fn collect(
        &mut self,
        state: &State,
        roster: &Roster,
        peer: Option<&Replica>,
        packer: &mut Packer,
    ) {
        if let Some(start) = self.uncollected_since(&state.log) {
            let deltas = state.changes_since(start, peer);
            let end = state.log.head();
            self.cursor = Some(end);

            if !deltas.is_empty() {
                let after = self.unmerged.back().map_or(0, |span| span.end);
                self.changes = packer.pack(deltas, after, end);
                self.unmerged.push_back(Span { start, end });
            }
        }

        if self.can_report() {
            let reports = roster.reports(mem::take(&mut self.unreported));
            self.window.add(Load::Reports(reports), packer);
        }
    }

    /// Begins a repair if the log does not have all that the peer may lack.
    pub(crate) fn repair_if_needed(&mut self, state: &mut State, peer: Option<&Replica>, options: &Options) {
        if !self.needs_repair(&state.log, peer) {
            return;
        }

        let snapshot = state.snapshot();
        self.unmerged.push_back(Span { start: self.collected(), end: snapshot.position });
        self.cursor = Some(snapshot.position);
        self.repair = Some(Repair::new(snapshot, options.small_bytes()));
    }

    /// Moves questions and pieces into the send window, up to its capacity.
    pub(crate) fn fill(&mut self, packer: &mut Packer) {
        while self.window.has_capacity(Lane::Repair, packer.message_bytes)
            && let Some(load) = self.next_for_repair(packer)
        {
            self.window.add(load, packer);
        }

        while self.window.has_capacity(Lane::Changes, packer.message_bytes)
            && let Some(piece) = self.changes.pop_front()
        {
            self.window.add(Load::Changes(piece), packer);
        }
    }

    /// Handles a receipt, and the answer to a question. A question is acknowledged at once, with its answer,
    /// so no message acknowledges two.
    pub(crate) fn acknowledge(&mut self, receipt: &Receipt, answer: &Answer) {
        for &number in &receipt.acks {
            if let Some(Load::Question(slice, _)) = self.window.acknowledge(number, receipt.merged) {
                self.repair.as_mut().expect("its questions end with a repair").learn(slice, answer);
            }
        }

        loop {
            // First, since a needless piece would pass for a repair that is under way.
            self.window.drop_needless(self.known());

            let Some(&Span { end, .. }) = self.unmerged.front() else { break };
            let has_arrived = !self.is_on_its_way(end);

            if receipt.merged >= Some(end) {
                self.unmerged.pop_front();
            } else if has_arrived && !self.is_repairing() {
                // The peer has dropped pieces that it held, and no repair is about to make up for them.
                self.rewind();
            } else {
                break;
            }
        }
    }

    pub(crate) fn next_round(&mut self, log: &Log) {
        self.window.next_round();
        if let Some(repair) = &mut self.repair {
            repair.ask_again();
        }

        // Rewinding frees the snapshot. Otherwise each suspected peer could keep a snapshot of its own in
        // memory.
        if self.window.is_suspected() && self.covered_cursor(log).is_none() {
            self.rewind();
        }
    }

    /// Counts one more round for the undeliverable pieces, which block all later changes. Returns the size of a piece that has
    /// just become undeliverable.
    ///
    /// Once such a piece is outdated, all queued groups are replaced by a repair. Resending from the log would not suffice, since
    /// the change that has replaced the value may have come from this peer.
    pub(crate) fn unblock(&mut self, state: &mut State) -> Option<usize> {
        let largest = self.window.undeliverable().max_by_key(|piece| piece.bytes);
        let Some(piece) = largest.filter(|_| !self.window.is_suspected()) else {
            self.blocked_rounds = 0;
            return None;
        };

        let rounds = self.blocked_rounds;
        let bytes = piece.bytes;
        self.blocked_rounds += 1;

        if rounds.is_multiple_of(ROUNDS_TO_CHECK) && !state.has_all(&piece.deltas)
            || rounds == ROUNDS_TO_GIVE_UP
        {
            self.rewind();
            self.cursor = None;

            // The answer starts the repair.
            self.window.probe();
        }
        (mem::replace(&mut self.blocked_bytes, bytes) != bytes).then_some(bytes)
    }

    fn next_for_repair(&mut self, packer: &mut Packer) -> Option<Load> {
        if let Some((slice, question)) = self.repair.as_mut().and_then(Repair::next_question) {
            return Some(Load::Question(slice, question));
        }

        let has_all_answers = self.window.is_empty(Lane::Repair);
        if let Some(repair) = self.repair.take_if(|repair| has_all_answers && !repair.is_put_off()) {
            self.pack_missing(repair, packer);
        }
        self.missing.pop_front().map(Load::Missing)
    }

    fn pack_missing(&mut self, repair: Repair, packer: &mut Packer) {
        let end = repair.position();
        let deltas = repair.into_missing();

        // An empty group is needed only if later changes wait for it.
        if deltas.is_empty() && self.unmerged.back().is_some_and(|last| last.end == end) {
            self.unmerged.clear();
        } else {
            self.missing = packer.pack(deltas, 0, end);
        }
    }

    /// Whether the group that ends at the log position `end` has a piece that is yet to be created, sent or acknowledged.
    fn is_on_its_way(&self, end: Position) -> bool {
        let mut pieces = self.window.pieces().chain(self.changes.front()).chain(self.missing.front());

        pieces.any(|piece| piece.place.group.end == end)
            || self.repair.as_ref().is_some_and(|repair| repair.position() == end)
    }

    /// Discards all groups that the peer has not merged. The next interval sends their content again.
    fn rewind(&mut self) {
        self.cursor = Some(self.known()).filter(|known| *known > 0);
        self.unmerged.clear();

        self.window.clear(Lane::Changes);
        self.changes = VecDeque::new();

        self.window.clear(Lane::Repair);
        self.repair = None;
        self.missing = VecDeque::new();
    }

    /// Whether the peer needs a repair. A peer that has never been heard from may not exist, and is not worth
    /// a snapshot.
    fn needs_repair(&self, log: &Log, peer: Option<&Replica>) -> bool {
        peer.is_some() && self.covered_cursor(log).is_none() && !self.is_repairing()
    }

    fn is_repairing(&self) -> bool {
        self.repair.is_some() || !self.missing.is_empty() || !self.window.is_empty(Lane::Repair)
    }

    fn covered_cursor(&self, log: &Log) -> Option<Position> {
        self.cursor.filter(|cursor| log.covers(*cursor))
    }

    /// Returns the log position from which changes are due to be collected. While the link is slower than the
    /// changes, they stay in the log, since a larger collection has more superseded deltas to drop.
    fn uncollected_since(&self, log: &Log) -> Option<Position> {
        self.covered_cursor(log).filter(|cursor| self.changes.is_empty() && *cursor < log.head())
    }

    fn can_report(&self) -> bool {
        !self.unreported.is_empty() && self.window.is_empty(Lane::Reports)
    }
}
