//! One end of the link between two nodes: what this end knows of the other, and what it owes it.

use super::{
    Replica,
    log::{Log, Position},
    options::Options,
    outbox::Outbox,
    packet::{Header, Number, Tie},
    peers::Presence,
};

/// A peer that has to be watched is probed after this many rounds without a message.
const QUIET_ROUNDS: u8 = 3;
const MAX_MARKS: usize = 32;

#[derive(Debug, Hash)]
pub(super) struct Link {
    /// The replica at the other end, once it was heard. All below but `mine` is about that replica only.
    pub(super) peer: Option<Replica>,
    pub(super) outbox: Outbox,
    /// The batches that have arrived since the last message to the peer.
    pub(super) acks: Vec<Number>,
    mine: Tie,
    theirs: Tie,
    /// The latest position of the peer, and the one up to which this replica has its state.
    head: Position,
    known: Position,
    marks: Vec<Mark>,
    is_busy: bool,
    quiet_rounds: u8,
}

/// The peer's state at `theirs` includes this replica's at `mine`.
///
/// So a third replica that has the first also has the second, and a detour to it needs only the deltas since then.
#[derive(Debug, Hash)]
struct Mark {
    theirs: Position,
    mine: Position,
}

impl Link {
    pub(super) fn new(mine: Tie, log: &Log, options: &Options) -> Self {
        Self {
            peer: None,
            outbox: Outbox::new(log, options),
            acks: Vec::new(),
            mine,
            theirs: Tie::Guest,
            head: 0,
            known: 0,
            marks: Vec::new(),
            is_busy: false,
            quiet_rounds: 0,
        }
    }

    pub(super) fn tie(&self) -> Tie {
        self.mine
    }

    /// Changes why this end has the link, and tells the other end.
    pub(super) fn set_tie(&mut self, tie: Tie) {
        if self.mine != tie {
            self.mine = tie;
            self.outbox.probe();
        }
    }

    pub(super) fn presence(&self) -> Presence {
        match self.peer {
            _ if self.outbox.is_away() => Presence::Away,
            Some(_) => Presence::Present,
            None => Presence::Unknown,
        }
    }

    /// Begins again if a message comes from another replica than the last. That one has none of what the last acknowledged.
    ///
    /// A late message of an earlier replica causes this too. Then the answer to the probe comes from the living one.
    pub(super) fn meet(&mut self, sender: &Replica, log: &Log, options: &Options) {
        if self.peer.as_ref().is_some_and(|peer| peer != sender) {
            *self = Self::new(self.mine, log, options);
            self.outbox.probe();
        }
        self.peer = Some(sender.clone());
    }

    /// Takes in what a message says about the link. `my_life` is that of this replica.
    pub(super) fn hear(&mut self, header: &Header, acks: &[Number], my_life: u64) {
        self.theirs = header.tie;
        self.quiet_rounds = 0;

        // A message that was overtaken says nothing about the peer's later deltas.
        if header.head >= self.head {
            self.head = header.head;
            self.is_busy = header.is_busy;
        }

        if header.your_life == Some(my_life) {
            self.known = self.known.max(header.known);
            self.outbox.acknowledge(acks);
        }
        self.mark();
    }

    pub(super) fn header(&self, me: &Replica, log: &Log, is_busy: bool) -> Header {
        Header {
            life: me.life(),
            your_life: self.peer.as_ref().map(Replica::life),
            head: log.head(),
            known: self.outbox.known(),
            tie: self.mine,
            is_busy,
            asks: self.outbox.is_asking(),
        }
    }

    pub(super) fn next_round(&mut self, log: &Log) {
        self.outbox.next_round(log);

        if self.is_watched() && !self.outbox.is_waiting() {
            self.quiet_rounds += 1;
        }
        if self.quiet_rounds >= QUIET_ROUNDS {
            self.quiet_rounds = 0;
            self.outbox.probe();
        }
    }

    /// Whether it needs no further round.
    pub(super) fn is_at_rest(&self) -> bool {
        self.acks.is_empty() && !self.outbox.is_waiting() && !self.is_watched()
    }

    /// Whether neither end wants it. The other end of a detour comes back by itself.
    pub(super) fn is_unwanted(&self) -> bool {
        let is_given_up = match self.theirs {
            Tie::Neighbour => false,
            Tie::Detour => self.outbox.is_away(),
            Tie::Guest => self.peer.is_some() || self.outbox.is_away(),
        };
        self.mine == Tie::Guest && is_given_up
    }

    /// Whether the peer may lack deltas.
    pub(super) fn is_behind(&self, log: &Log) -> bool {
        self.outbox.known() < log.head()
    }

    /// Returns the peer's line in a summary.
    pub(super) fn summary(&self) -> Option<(Replica, Position)> {
        self.peer.clone().zip(Some(self.known).filter(|known| *known > 0))
    }

    /// Returns the position of this replica that the peer's state at `theirs` includes.
    pub(super) fn included_in(&self, theirs: Position) -> Position {
        self.marks.iter().rfind(|mark| mark.theirs <= theirs).map_or(0, |mark| mark.mine)
    }

    /// Whether silence could hide something that this end has to act on.
    fn is_watched(&self) -> bool {
        // Only a neighbour greets after a restart.
        let may_be_forgotten = self.mine != Tie::Guest && self.theirs != Tie::Neighbour;
        // If a busy peer fails, it is up to its neighbours to pass the deltas on.
        may_be_forgotten || self.is_busy || self.outbox.is_asking()
    }

    fn mark(&mut self) {
        let mine = self.outbox.known();
        if mine <= self.included_in(self.head) {
            return;
        }

        self.marks.pop_if(|last| last.theirs == self.head);
        self.marks.push(Mark { theirs: self.head, mine });

        if self.marks.len() > MAX_MARKS {
            self.drop_a_mark(mine);
        }
    }

    /// Drops the mark whose gap is the smallest for its age. Then a detour repeats only a small share of what it has to carry.
    fn drop_a_mark(&mut self, latest: Position) {
        let cost = |index: &usize| {
            let gap = self.marks[index + 1].mine - self.marks[index - 1].mine;
            let age = latest - self.marks[index + 1].mine;

            (u128::from(gap) << u64::BITS) / (u128::from(age) + 1)
        };

        let cheapest = (1..self.marks.len() - 1).min_by_key(cost).expect("there are many");
        self.marks.remove(cheapest);
    }
}
