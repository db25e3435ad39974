//! What one peer has yet to get: deltas are cut into batches, and each batch is sent until it is acknowledged.
//!
//! The receiver merges batches in any order, and keeps no account of them. All of that is here, at the sender.

use std::rc::Rc;

use super::{
    Replica,
    log::{Log, Position, Snapshot},
    options::Options,
    packet::{Batch, Number},
    replicated::{Delta, Replicated, bytes_of},
};

/// A batch is sent again after this many rounds, of which the first may be short.
const ROUNDS_TO_RESEND: u8 = 3;
/// A peer is away after this many rounds without an acknowledgement. So one lost message does not suffice.
const ROUNDS_TO_AWAY: u8 = 5;

/// No new batch is cut while this many are unacknowledged, or as many bytes as this many full messages have.
/// A larger delta counts as one of these.
pub(super) const MAX_BATCHES: usize = 64;
const MAX_FULL_MESSAGES: usize = 4;

/// A state below this share of a message is cheaper to send than to ask about.
const SMALL_SHARE: usize = 256;

#[derive(Debug, Hash)]
pub(super) struct Outbox {
    cursor: Cursor,
    unacknowledged: Vec<Sent>,
    /// The rounds for which an acknowledgement has been due.
    waited: u8,
    /// Whether the peer has to get a new batch, even if there are no deltas.
    must_probe: bool,
}

/// Where the next batch begins.
#[derive(Debug, Hash)]
enum Cursor {
    /// That is not known until the peer has said what it has.
    Asking,
    /// At this delta of a snapshot.
    Snapshot(Rc<Snapshot>, usize),
    Log(Position),
}

#[derive(Debug, Hash)]
struct Sent {
    batch: Batch,
    /// The position that the peer has once it has all earlier batches.
    follows: Position,
    rounds_left: u8,
}

/// What batches are cut from.
pub(super) struct Source<'s> {
    pub(super) state: &'s dyn Replicated,
    pub(super) log: &'s Log,
    pub(super) options: &'s Options,
}

/// Hands out the numbers of a replica's batches.
#[derive(Debug, Default, Hash)]
pub(super) struct Numbers(Number);

impl Outbox {
    /// Returns the outbox for a peer of which nothing is known.
    pub(super) fn new(log: &Log, options: &Options) -> Self {
        let is_small = log.is_whole_within(options.message_bytes / SMALL_SHARE);
        let cursor = if is_small { Cursor::Log(0) } else { Cursor::Asking };

        Self { cursor, unacknowledged: Vec::new(), waited: 0, must_probe: !is_small }
    }

    /// Returns the position up to which the peer is known to have the state.
    pub(super) fn known(&self) -> Position {
        let in_flight = self.unacknowledged.iter().filter(|sent| !sent.is_probe());
        in_flight.map(|sent| sent.follows).fold(self.cursor.position(), Position::min)
    }

    pub(super) fn is_asking(&self) -> bool {
        matches!(self.cursor, Cursor::Asking)
    }

    pub(super) fn is_away(&self) -> bool {
        self.waited >= ROUNDS_TO_AWAY
    }

    /// Whether it has sent something, or is about to, that needs an acknowledgement.
    pub(super) fn is_waiting(&self) -> bool {
        self.must_probe || !self.unacknowledged.is_empty()
    }

    /// Returns the snapshot that it is sending.
    pub(super) fn snapshot(&self) -> Option<&Rc<Snapshot>> {
        match &self.cursor {
            Cursor::Snapshot(snapshot, _) => Some(snapshot),
            Cursor::Asking | Cursor::Log(_) => None,
        }
    }

    /// Goes on with the deltas since a position that the peer has.
    pub(super) fn resume_at(&mut self, position: Position) {
        self.cursor = Cursor::Log(position);
    }

    /// Goes on with the whole state.
    pub(super) fn resume_with(&mut self, snapshot: Rc<Snapshot>) {
        self.cursor = Cursor::Snapshot(snapshot, 0);
    }

    pub(super) fn probe(&mut self) {
        self.must_probe = true;
    }

    pub(super) fn acknowledge(&mut self, numbers: &[Number]) {
        let before = self.unacknowledged.len();
        self.unacknowledged.retain(|sent| !numbers.contains(&sent.batch.0));

        if self.unacknowledged.len() < before {
            self.waited = 0;
        }
    }

    pub(super) fn next_round(&mut self, log: &Log) {
        if self.unacknowledged.is_empty() {
            return;
        }

        self.waited = ROUNDS_TO_AWAY.min(self.waited + 1);
        for sent in &mut self.unacknowledged {
            sent.rounds_left = sent.rounds_left.saturating_sub(1);
        }

        if self.is_away() {
            self.must_probe |= !self.unacknowledged.iter().any(Sent::is_probe);

            // Otherwise each peer that is away could keep a snapshot of its own in memory.
            if self.snapshot().is_some_and(|snapshot| !log.covers(snapshot.position)) {
                self.cursor = Cursor::Asking;
            }
        }
    }

    /// Whether [`fill`](Self::fill) has something to do.
    pub(super) fn can_fill(&self, log: &Log, options: &Options) -> bool {
        let has_more = match self.cursor {
            Cursor::Asking => false,
            Cursor::Snapshot(..) => true,
            Cursor::Log(position) => position < log.head(),
        };
        let size = |sent: &Sent| bytes_of(&sent.batch.1).min(options.message_bytes);
        let bytes = || self.unacknowledged.iter().map(size).sum::<usize>();

        has_more
            && !self.is_away()
            && self.unacknowledged.len() < MAX_BATCHES
            && bytes() < MAX_FULL_MESSAGES * options.message_bytes
    }

    /// Cuts new batches, as far as there is room for them. Returns whether there were any.
    pub(super) fn fill(
        &mut self,
        source: &Source<'_>,
        peer: Option<&Replica>,
        numbers: &mut Numbers,
    ) -> bool {
        let before = self.unacknowledged.len();

        while self.can_fill(source.log, source.options) {
            let follows = self.cursor.position();
            let deltas = self.cursor.advance(source, peer);

            if !deltas.is_empty() {
                self.add(deltas, follows, numbers);
            }
            self.must_probe |= self.is_asking();
        }
        self.unacknowledged.len() > before
    }

    /// Returns the batches to send now. A peer that is away gets only a probe.
    pub(super) fn take_due(&mut self, numbers: &mut Numbers) -> Vec<Batch> {
        if self.must_probe {
            // The acknowledgement of an older probe would not show that the peer has seen the present header.
            self.unacknowledged.retain(|sent| !sent.is_probe());
            self.add(Vec::new(), 0, numbers);
        }

        let is_away = self.is_away();
        let is_due = |sent: &&mut Sent| sent.rounds_left == 0 && (sent.is_probe() || !is_away);
        let send = |sent: &mut Sent| {
            sent.rounds_left = ROUNDS_TO_RESEND;
            sent.batch.clone()
        };
        self.unacknowledged.iter_mut().filter(is_due).map(send).collect()
    }

    fn add(&mut self, deltas: Vec<Delta>, follows: Position, numbers: &mut Numbers) {
        numbers.0 += 1;
        self.unacknowledged.push(Sent { batch: (numbers.0, deltas), follows, rounds_left: 0 });
        self.must_probe = false;
    }
}

impl Cursor {
    /// Returns the position up to which all of the state is in batches.
    fn position(&self) -> Position {
        match self {
            Self::Log(position) => *position,
            Self::Asking | Self::Snapshot(..) => 0,
        }
    }

    /// Moves past the deltas of one message, and returns them.
    fn advance(&mut self, source: &Source<'_>, peer: Option<&Replica>) -> Vec<Delta> {
        let max_bytes = source.options.message_bytes;

        match self {
            Self::Snapshot(snapshot, next) => {
                let (deltas, count) = take(snapshot.deltas[*next..].iter().map(Some), max_bytes);
                *next += count;

                if *next == snapshot.deltas.len() {
                    *self = Self::Log(snapshot.position);
                }
                deltas
            }
            Self::Log(position) if source.log.covers(*position) => {
                // A delta does not go back to where it came from (Enes and others).
                let entries = source.log.since(*position);
                let unknown = entries.map(|entry| (!entry.is_from(peer)).then_some(&entry.delta));

                let (deltas, count) = take(unknown, max_bytes);
                *position += count as u64;
                joined(deltas, source.state)
            }
            Self::Log(_) | Self::Asking => {
                *self = Self::Asking;
                Vec::new()
            }
        }
    }
}

impl Sent {
    fn is_probe(&self) -> bool {
        self.batch.1.is_empty()
    }
}

/// Takes deltas up to a size, but at least one. Returns them, and how many items that has used.
fn take<'d>(items: impl Iterator<Item = Option<&'d Delta>>, max_bytes: usize) -> (Vec<Delta>, usize) {
    let mut deltas = Vec::new();
    let mut bytes = 0;
    let mut count = 0;

    for item in items {
        bytes += item.map_or(0, Delta::bytes);
        if bytes > max_bytes && !deltas.is_empty() {
            break;
        }

        deltas.extend(item.cloned());
        count += 1;
    }
    (deltas, count)
}

/// Of a hundred steps of a counter, only the last has to travel.
fn joined(deltas: Vec<Delta>, state: &dyn Replicated) -> Vec<Delta> {
    if deltas.len() < 2 {
        return deltas;
    }

    let joined = state.join(&deltas);
    if bytes_of(&joined) < bytes_of(&deltas) { joined } else { deltas }
}
