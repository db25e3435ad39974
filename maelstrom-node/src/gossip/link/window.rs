//! [`Window`], the send window of a link: the batches that the peer has not acknowledged. It retransmits
//! them, and detects when the peer is suspected to be down.

use std::mem;

use super::piece::{Packer, Piece};
use crate::gossip::{
    repair::snapshot::Slice,
    state::log::Position,
    wire::{Content, Number, Question, Reports},
};

/// The number of rounds after which an unacknowledged batch is sent again. The first of these rounds may be short.
const ROUNDS_TO_RESEND: u8 = 3;
/// The number of rounds without an acknowledgement after which a peer is suspected. It is large enough that one lost message does
/// not cause a suspicion.
const ROUNDS_TO_SUSPECT: u8 = 5;

/// A piece is sent again at once when this many pieces of later groups have arrived before it, as in TCP's fast retransmit.
pub(crate) const OVERTAKES_TO_RESEND: usize = 2;
/// The maximum number of fast retransmissions of a piece, which limits the cost of one that never arrives.
const MAX_FAST_RESENDS: u8 = 3;
/// An overdue piece is undeliverable after this many rounds in which later batches have arrived, and all of them were smaller.
const ROUNDS_TO_UNDELIVERABLE: u8 = 5;

/// The maximum number of batches in a lane. A lane is also full when it has as many bytes as this many full messages. A delta
/// that is larger than a message counts as one full message.
pub(crate) const MAX_BATCHES: usize = 64;
pub(crate) const MAX_FULL_MESSAGES: usize = 4;

#[derive(Hash)]
pub(crate) struct Window {
    unacknowledged: Vec<Sent>,
    /// The number of rounds for which the window has been waiting for an acknowledgement.
    waited: u8,
    /// The number of rounds without an acknowledgement after which the peer is suspected. It grows on a slow
    /// link, where the peer would otherwise be reported as down again and again.
    pub(crate) timeout_rounds: u8,
    /// Whether the peer has to get a new batch, even if there is nothing to send.
    must_probe: bool,
}

/// What a batch carries.
#[derive(Hash)]
pub(crate) enum Load {
    Probe,
    Changes(Piece),
    Question(Slice, Question),
    Missing(Piece),
    Reports(Reports),
}

/// A class of batches with its own capacity in the window. So new changes are sent during a repair, and the
/// log does not overflow again meanwhile.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Lane {
    Probes,
    Changes,
    Repair,
    Reports,
}

#[derive(Hash)]
struct Sent {
    number: Number,
    load: Load,
    rounds_left: u8,
    is_overdue: bool,
    /// The number of the latest batch at the time of this batch's last fast retransmission, or else this
    /// batch's own number.
    latest_before: Number,
    /// The number of pieces of later groups that were sent after `latest_before`, and that wait at the peer for this batch.
    overtakes: usize,
    fast_resends: u8,
    /// Whether a later, smaller batch was acknowledged in this round, while this one was overdue.
    is_passed_over: bool,
    /// The number of rounds in which `is_passed_over` was set, counted since a batch at least as large as this one last arrived.
    rounds_passed_over: u8,
}

impl Window {
    pub(crate) fn new() -> Self {
        Self { unacknowledged: Vec::new(), waited: 0, timeout_rounds: ROUNDS_TO_SUSPECT, must_probe: false }
    }

    pub(crate) fn is_suspected(&self) -> bool {
        self.waited >= self.timeout_rounds
    }

    /// Whether the window has sent, or is about to send, something that needs an acknowledgement.
    pub(crate) fn is_waiting(&self) -> bool {
        self.must_probe || !self.unacknowledged.is_empty()
    }

    /// Whether a batch has timed out.
    pub(crate) fn is_overdue(&self) -> bool {
        self.unacknowledged.iter().any(|sent| sent.is_overdue)
    }

    /// Returns the pieces that seem to be too large for the transport.
    pub(crate) fn undeliverable(&self) -> impl Iterator<Item = &Piece> {
        self.unacknowledged
            .iter()
            .filter(|sent| sent.rounds_passed_over >= ROUNDS_TO_UNDELIVERABLE)
            .filter_map(|sent| sent.load.piece())
    }

    fn loads(&self, lane: Lane) -> impl Iterator<Item = &Load> {
        self.unacknowledged.iter().map(|sent| &sent.load).filter(move |load| load.lane() == lane)
    }

    pub(crate) fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.unacknowledged.iter().filter_map(|sent| sent.load.piece())
    }

    pub(crate) fn is_empty(&self, lane: Lane) -> bool {
        self.loads(lane).next().is_none()
    }

    pub(crate) fn has_capacity(&self, lane: Lane, message_bytes: usize) -> bool {
        let sizes = self.loads(lane).map(|load| load.bytes().min(message_bytes));

        !self.is_suspected()
            && self.loads(lane).count() < MAX_BATCHES
            && sizes.sum::<usize>() < MAX_FULL_MESSAGES * message_bytes
    }

    pub(crate) fn add(&mut self, load: Load, packer: &mut Packer) {
        let number = packer.next_number();
        self.unacknowledged.push(Sent::new(number, load));
        self.must_probe = false;
    }

    pub(crate) fn clear(&mut self, lane: Lane) {
        self.unacknowledged.retain(|sent| sent.load.lane() != lane);
    }

    /// Drops the overdue pieces that the peer no longer needs. A repair may have replaced one that never arrives.
    pub(crate) fn drop_needless(&mut self, known: Position) {
        self.unacknowledged.retain(|sent| !sent.is_overdue || sent.end().is_none_or(|end| known < end));
    }

    pub(crate) fn probe(&mut self) {
        self.must_probe = true;
    }

    /// Adds a probe to the window if one was requested, and no other batch has been added since.
    pub(crate) fn add_probe(&mut self, packer: &mut Packer) {
        if self.must_probe {
            // The acknowledgement of an older probe would not show that the peer has seen the current header.
            self.clear(Lane::Probes);
            self.add(Load::Probe, packer);
        }
    }

    /// Removes the acknowledged batch with this number, and returns what it has carried. Returns `None` if it was acknowledged
    /// before.
    pub(crate) fn acknowledge(&mut self, number: Number, merged: Option<Position>) -> Option<Load> {
        let index = self.unacknowledged.iter().position(|sent| sent.number == number)?;
        let sent = self.unacknowledged.remove(index);

        if !sent.is_overdue {
            self.timeout_rounds = ROUNDS_TO_SUSPECT;
        } else if self.is_suspected() {
            self.timeout_rounds = self.timeout_rounds.saturating_mul(2);
        }

        for other in &mut self.unacknowledged {
            other.note_arrival_of(&sent, merged);
        }

        self.waited = 0;
        Some(sent.load)
    }

    pub(crate) fn next_round(&mut self) {
        if self.unacknowledged.is_empty() {
            return;
        }

        self.waited = self.timeout_rounds.min(self.waited.saturating_add(1));

        // If a piece that was sent twice has no answer, a probe shows whether smaller messages arrive.
        let misses_piece = self.unacknowledged.iter().any(|sent| sent.is_overdue && sent.load.bytes() > 0);
        self.must_probe |= (misses_piece || self.is_suspected()) && self.is_empty(Lane::Probes);

        for sent in &mut self.unacknowledged {
            sent.rounds_left = sent.rounds_left.saturating_sub(1);
            sent.is_overdue |= sent.rounds_left == 0;

            if mem::take(&mut sent.is_passed_over) {
                sent.rounds_passed_over = sent.rounds_passed_over.saturating_add(1);
            }
        }
    }

    /// Returns the batches to send now. A suspected peer gets only a probe.
    pub(crate) fn take_due(&mut self) -> Vec<Content> {
        let is_suspected = self.is_suspected();
        let Some(latest) = self.unacknowledged.last().map(|sent| sent.number) else { return Vec::new() };
        let mut due = Vec::new();

        for sent in &mut self.unacknowledged {
            if sent.rounds_left == 0 && (sent.load.lane() == Lane::Probes || !is_suspected) {
                sent.rounds_left = ROUNDS_TO_RESEND;
                due.push(sent.content());
            } else if sent.overtakes >= OVERTAKES_TO_RESEND && sent.fast_resends < MAX_FAST_RESENDS {
                sent.fast_resends += 1;
                sent.overtakes = 0;
                sent.latest_before = latest;
                due.push(sent.content());
            }
        }
        due
    }
}

impl Load {
    fn piece(&self) -> Option<&Piece> {
        match self {
            Self::Changes(piece) | Self::Missing(piece) => Some(piece),
            Self::Probe | Self::Question(..) | Self::Reports(_) => None,
        }
    }

    /// Returns the size of the batch's deltas, in bytes.
    fn bytes(&self) -> usize {
        self.piece().map_or(0, |piece| piece.bytes)
    }

    fn lane(&self) -> Lane {
        match self {
            Self::Probe => Lane::Probes,
            Self::Changes(_) => Lane::Changes,
            Self::Question(..) | Self::Missing(_) => Lane::Repair,
            Self::Reports(_) => Lane::Reports,
        }
    }
}

impl Sent {
    fn new(number: Number, load: Load) -> Self {
        Self {
            number,
            load,
            rounds_left: 0,
            is_overdue: false,
            latest_before: number,
            overtakes: 0,
            fast_resends: 0,
            is_passed_over: false,
            rounds_passed_over: 0,
        }
    }

    /// Notes that the peer has acknowledged another batch, and has merged the state up to `merged`.
    fn note_arrival_of(&mut self, other: &Self, merged: Option<Position>) {
        let Some(end) = self.end().filter(|end| merged < Some(*end)) else { return };

        // The pieces of one group leave together, so any jitter reorders them.
        if other.number > self.latest_before && other.end() > Some(end) {
            self.overtakes += 1;
        }

        if other.load.bytes() >= self.load.bytes() {
            self.rounds_passed_over = 0;
        } else {
            self.is_passed_over |= self.is_overdue && other.number > self.number;
        }
    }

    /// Returns the end position of the batch's group.
    fn end(&self) -> Option<Position> {
        self.load.piece().map(|piece| piece.place.group.end)
    }

    fn content(&self) -> Content {
        let probe = Content::probe(self.number);

        match &self.load {
            Load::Probe => probe,
            Load::Question(_, question) => Content { question: Some(*question), ..probe },
            Load::Reports(reports) => Content { reports: reports.clone(), ..probe },
            Load::Changes(piece) | Load::Missing(piece) => piece.to_content(self.number),
        }
    }
}
