//! One end of the link between two nodes: what this end knows of the other, and what it owes it.

pub(crate) mod outbox;
pub(crate) mod window;

use self::outbox::Outbox;
use crate::gossip::{
    Replica,
    state::log::{Log, Position},
    wire::{Answer, Header, Number, Tie, Transfer},
};

/// A peer that has to be watched is probed after this many rounds without a message.
const QUIET_ROUNDS: u8 = 3;

#[derive(Hash)]
pub(crate) struct Link {
    /// The replica at the other end, once it was heard. All below but `mine` is about that replica only.
    pub(crate) peer: Option<Replica>,
    pub(crate) outbox: Outbox,
    /// The batches that have arrived since the last message to the peer.
    pub(crate) acks: Vec<Number>,
    /// Whether the peer has acknowledged anything, so that the link has worked both ways.
    pub(crate) is_confirmed: bool,
    /// How much of the peer's state has arrived here.
    pub(crate) received: Transfer,
    /// The positions at which the transfer to the peer is [`Transfer::Own`] and [`Transfer::Complete`].
    own_at: Position,
    complete_at: Option<Position>,
    mine: Tie,
    theirs: Tie,
    /// The latest position of the peer.
    head: Position,
    /// The first position of a peer of an earlier release, which does not say when its transfer is complete.
    first_head: Option<Position>,
    needs_watching: bool,
    quiet_rounds: u8,
}

/// All that routing needs to know of a link.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Status {
    /// The peer has acknowledged nothing for a while.
    Away,
    /// It works both ways, and is no part of the graph. So it can serve as a detour.
    Spare {
        is_wanted: bool,
    },
    Ordinary,
}

impl Link {
    pub(crate) fn new(outbox: Outbox) -> Self {
        Self {
            peer: None,
            outbox,
            acks: Vec::new(),
            is_confirmed: false,
            received: Transfer::Partial,
            own_at: 0,
            complete_at: None,
            mine: Tie::Guest,
            theirs: Tie::Guest,
            head: 0,
            first_head: None,
            needs_watching: false,
            quiet_rounds: 0,
        }
    }

    pub(crate) fn tie(&self) -> Tie {
        self.mine
    }

    /// Changes why this end has the link, and tells the other end.
    pub(crate) fn set_tie(&mut self, tie: Tie) {
        if self.mine != tie {
            self.mine = tie;
            self.outbox.window.probe();
        }
    }

    pub(crate) fn status(&self) -> Status {
        if self.is_away() {
            Status::Away
        } else if self.is_confirmed && self.mine != Tie::Neighbour {
            Status::Spare { is_wanted: self.is_in_use() }
        } else {
            Status::Ordinary
        }
    }

    pub(crate) fn is_away(&self) -> bool {
        self.outbox.window.is_away()
    }

    /// Whether deltas flow on it: one end wants it, and the peer is not away.
    pub(crate) fn is_in_use(&self) -> bool {
        (self.mine != Tie::Guest || self.theirs != Tie::Guest) && !self.is_away()
    }

    /// Whether it can be dropped. The other end of an extra link comes back by itself.
    pub(crate) fn is_unwanted(&self) -> bool {
        let is_given_up = match self.theirs {
            Tie::Neighbour => false,
            Tie::Extra => self.is_away(),
            Tie::Guest => self.peer.is_some() || self.is_away(),
        };
        self.mine == Tie::Guest && is_given_up
    }

    /// Begins again if a message comes from another replica than the last. That one may lack what the last acknowledged.
    ///
    /// A late message of an earlier replica causes this too. Then the answer to the probe comes from the living one.
    pub(crate) fn meet(&mut self, sender: &Replica, log: &Log, new_outbox: impl FnOnce() -> Outbox) {
        if self.peer.as_ref().is_some_and(|peer| peer != sender) {
            *self = Self { mine: self.mine, ..Self::new(new_outbox()) };
            self.outbox.window.probe();
        }

        if self.peer.replace(sender.clone()).is_none() {
            self.own_at = log.head();
        }
    }

    /// Takes in what a message says about the link. `my_life` is that of this replica.
    pub(crate) fn hear(&mut self, header: &Header, acks: &[Number], answer: Option<&Answer>, my_life: u64) {
        self.theirs = header.tie;
        self.quiet_rounds = 0;

        // A message that was overtaken says nothing about the peer's later deltas.
        if header.head >= self.head {
            self.head = header.head;
            self.needs_watching = header.needs_watching;
        }

        if header.your_life == Some(my_life) {
            let transfer = header.transfer.unwrap_or_else(|| self.transfer_by_position(header));

            self.received = self.received.max(transfer);
            self.is_confirmed |= !acks.is_empty();
            self.outbox.acknowledge(acks, answer);
        }
    }

    /// Returns how much of the state the peer has. `has_all_others` tells whether the other peers have sent theirs.
    pub(crate) fn transferred(&mut self, log: &Log, has_all_others: bool) -> Transfer {
        if has_all_others && self.peer.is_some() {
            self.complete_at.get_or_insert(log.head());
        }

        let known = self.outbox.known();
        if self.complete_at.is_some_and(|position| position <= known) {
            Transfer::Complete
        } else if self.own_at <= known {
            Transfer::Own
        } else {
            Transfer::Partial
        }
    }

    pub(crate) fn next_round(&mut self, log: &Log, is_caught_up: bool) {
        self.outbox.next_round(log);
        if self.outbox.window.is_waiting() {
            return;
        }

        self.quiet_rounds += u8::from(self.is_watched());

        // Only an answer tells that a transfer is over.
        if self.quiet_rounds >= QUIET_ROUNDS || !is_caught_up && self.awaits(Transfer::Complete) {
            self.quiet_rounds = 0;
            self.outbox.window.probe();
        }
    }

    /// Whether the peer is yet to send this much of its state.
    pub(crate) fn awaits(&self, transfer: Transfer) -> bool {
        self.is_in_use() && self.received < transfer
    }

    /// Whether it needs no further round.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.acks.is_empty() && !self.outbox.window.is_waiting() && !self.is_watched()
    }

    /// Whether deltas are on their way to the peer.
    pub(crate) fn is_behind(&self, log: &Log) -> bool {
        self.is_in_use() && self.outbox.known() < log.head()
    }

    /// Whether silence could hide something that this end has to act on.
    fn is_watched(&self) -> bool {
        // Only a neighbour greets after a restart.
        let may_be_forgotten = self.mine == Tie::Neighbour && self.theirs != Tie::Neighbour;
        may_be_forgotten || self.needs_watching
    }

    fn transfer_by_position(&mut self, header: &Header) -> Transfer {
        let first_head = *self.first_head.get_or_insert(header.head);
        if header.known >= first_head { Transfer::Complete } else { Transfer::Partial }
    }
}
