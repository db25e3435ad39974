//! The state of one end of a gossip link: what this node knows of the peer, and what it still has to send.
//!
//! | From | When | To |
//! | --- | --- | --- |
//! | no link | routing wants it, or a message arrives | *new*: the peer is unknown, and gets only what the log has |
//! | new | a message names the peer's incarnation | *met*: a repair can begin |
//! | met | the peer acknowledges a batch | *confirmed*: the link has worked both ways |
//! | any | an acknowledgement is overdue for some rounds | *suspected*: the peer gets only probes, until it acknowledges one |
//! | any | batches keep timing out, or the peer keeps restarting | *stalled*: changes flow, but routing finds another way until they arrive |
//! | any | a message names another incarnation | met, with an empty inbox and outbox |
//! | any | neither end has a [`LinkRole`] that needs it | no link |

mod inbox;
pub(crate) mod outbox;
pub(crate) mod piece;
mod stall_detector;
pub(crate) mod window;

use self::{inbox::Inbox, outbox::Outbox, stall_detector::StallDetector};
use crate::gossip::{
    Replica,
    state::log::{Log, Position},
    wire::{
        Packet,
        header::{LinkRole, Reach},
    },
};

/// A peer that has to be watched is probed after this many rounds without a message.
const QUIET_ROUNDS: u8 = 3;

#[derive(Hash)]
pub(crate) struct Link {
    /// The replica at the other end, once a message from it has arrived. All fields below, except `mine` and `setbacks`, describe
    /// only that replica.
    pub(crate) peer: Option<Replica>,
    pub(crate) outbox: Outbox,
    pub(crate) inbox: Inbox,
    /// Whether the peer has acknowledged anything, so that the link has worked both ways.
    pub(crate) is_confirmed: bool,
    /// The reach of the states that this node has received from the peer.
    pub(crate) received: Reach,
    /// The reach of the states that the peer has received from this node.
    delivered: Reach,
    /// The next value of `delivered`, and the log position that the peer has to reach for it to take effect.
    promised: Option<(Reach, Position)>,
    mine: LinkRole,
    theirs: LinkRole,
    /// The latest known position of the peer's log.
    head: Position,
    /// Padding for the link's hash, always 0. Saved traces with steps of version 2 derive their random numbers from that hash,
    /// which includes this word.
    hash_padding: isize,
    needs_watching: bool,
    quiet_rounds: u8,
    setbacks: Option<StallDetector>,
}

/// The state of a link, as far as routing needs it.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Status {
    /// The peer has acknowledged nothing for a while.
    Suspected,
    /// The peer answers, but changes do not get through.
    Stalled,
    /// The link works in both directions, and is not part of the topology. So it can serve as a detour.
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
            inbox: Inbox::default(),
            is_confirmed: false,
            received: Reach::Nobody,
            delivered: Reach::Nobody,
            promised: None,
            mine: LinkRole::Guest,
            theirs: LinkRole::Guest,
            head: 0,
            hash_padding: 0,
            needs_watching: false,
            quiet_rounds: 0,
            setbacks: None,
        }
    }

    pub(crate) fn role(&self) -> LinkRole {
        self.mine
    }

    /// Changes this end's reason for having the link, and tells the other end.
    pub(crate) fn set_role(&mut self, role: LinkRole) {
        if self.mine != role {
            self.mine = role;
            self.outbox.window.probe();
        }
    }

    pub(crate) fn status(&self) -> Status {
        if self.is_suspected() {
            Status::Suspected
        } else if self.setbacks.is_some_and(StallDetector::is_stalled) {
            Status::Stalled
        } else if self.is_confirmed && self.mine != LinkRole::Neighbour {
            Status::Spare { is_wanted: self.is_in_use() }
        } else {
            Status::Ordinary
        }
    }

    pub(crate) fn is_suspected(&self) -> bool {
        self.outbox.window.is_suspected()
    }

    /// Whether routing has to find another way.
    pub(crate) fn is_broken(&self) -> bool {
        matches!(self.status(), Status::Suspected | Status::Stalled)
    }

    /// Whether all changes are sent over this link: at least one end wants that, and the peer is not
    /// suspected.
    pub(crate) fn is_in_use(&self) -> bool {
        self.is_route() && !self.is_suspected()
    }

    /// Whether the changes that handlers wait for are sent over this link, so that the peer can count as one of the awaited
    /// replicas.
    pub(crate) fn takes_awaited_changes(&self) -> bool {
        self.is_in_use() || self.mine == LinkRole::Standby && !self.is_suspected()
    }

    /// Whether this link still has to send the state at a position that a handler waits for.
    pub(crate) fn holds_up(&self, awaited: Position) -> bool {
        self.takes_awaited_changes() && self.outbox.collected() < awaited
    }

    /// Whether the link is only on standby, and so would not notice that its peer has failed.
    pub(crate) fn is_idle(&self) -> bool {
        !self.is_in_use() && self.outbox.is_at_rest() && !self.is_unwanted()
    }

    /// Whether the link has something to send in the next interval, provided that changes are sent over it.
    pub(crate) fn has_news(&self, log: &Log) -> bool {
        self.outbox.has_news(log, self.peer.as_ref())
    }

    /// Whether the link can be dropped. If the other end still wants it, that end opens it again.
    pub(crate) fn is_unwanted(&self) -> bool {
        let is_given_up = match self.theirs {
            LinkRole::Neighbour => false,
            LinkRole::Detour | LinkRole::Standby => self.is_suspected(),
            LinkRole::Guest => self.peer.is_some() || self.is_suspected(),
        };
        self.mine == LinkRole::Guest && is_given_up
    }

    /// Resets the link if a message comes from another incarnation of the peer, which may lack what the
    /// previous one acknowledged.
    ///
    /// A late message from an earlier incarnation causes a reset too. The answer to the next probe then comes
    /// from the running one.
    pub(crate) fn meet(&mut self, sender: &Replica, log: &Log, new_outbox: impl FnOnce() -> Outbox) {
        if let Some(former) = self.peer.take_if(|peer| peer != sender) {
            let mut setbacks = self.setbacks.unwrap_or(StallDetector::new(log.head()));
            setbacks.note_restart(former.incarnation(), sender.incarnation());

            *self = Self { mine: self.mine, setbacks: Some(setbacks), ..Self::new(new_outbox()) };
            self.outbox.window.probe();
        }

        self.peer = Some(sender.clone());
    }

    /// Updates the link from the header of a message.
    pub(crate) fn hear(&mut self, packet: &Packet, my_incarnation: u64) {
        let Packet { header, receipt, .. } = packet;
        self.theirs = header.role;
        self.quiet_rounds = 0;

        // A message that was overtaken says nothing about the peer's later deltas.
        if header.head >= self.head {
            self.head = header.head;
            self.needs_watching = header.needs_watching;
        }

        if header.your_incarnation == Some(my_incarnation) {
            self.received = self.received.max(header.reach);

            if !receipt.acks.is_empty() {
                self.is_confirmed = true;
                self.outbox.acknowledge(receipt, packet.answer());
            }
        }
        self.clear_past_setbacks();
    }

    /// Updates and returns the set of nodes whose states the peer has received from this replica. `offered` is the set of nodes
    /// whose states this replica has now.
    pub(crate) fn delivered(&mut self, log: &Log, offered: Reach) -> Reach {
        // Without the reports, the peer may not know of all members that it has to wait for.
        if self.peer.is_none() || self.outbox.owes_reports() {
            return self.delivered;
        }

        let known = self.outbox.known();
        if let Some((reach, _)) = self.promised.take_if(|(_, position)| *position <= known) {
            self.delivered = reach;
        }

        if self.delivered < offered && self.promised.is_none() {
            if log.head() <= known {
                self.delivered = offered;
            } else {
                self.promised = Some((offered, log.head()));
            }
        }
        self.delivered
    }

    /// Advances the link by one round. `needed` is the reach that this replica has to receive in order to
    /// catch up.
    pub(crate) fn next_round(&mut self, log: &Log, needed: Reach) {
        self.outbox.next_round(log);

        if self.outbox.window.is_overdue() {
            self.setbacks
                .get_or_insert(StallDetector::new(log.head()))
                .note_overdue_round(self.outbox.window.timeout_rounds);
        }
        self.clear_past_setbacks();

        if self.outbox.window.is_waiting() {
            return;
        }

        self.quiet_rounds += u8::from(self.is_watched());

        // Only an answer tells whose states have arrived.
        if self.quiet_rounds >= QUIET_ROUNDS || self.awaits(needed) {
            self.quiet_rounds = 0;
            self.outbox.window.probe();
        }
    }

    /// Whether the link is in use, and the peer has not yet sent the states of all nodes within `reach`.
    pub(crate) fn awaits(&self, reach: Reach) -> bool {
        self.is_in_use() && self.received < reach
    }

    /// Whether the link has no pending work, and so needs no further round.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.inbox.acks.is_empty() && self.outbox.is_at_rest() && !self.is_watched()
    }

    /// Whether deltas are on their way to the peer.
    pub(crate) fn is_behind(&self, log: &Log) -> bool {
        self.is_in_use() && self.outbox.known() < log.head()
    }

    /// Whether at least one end wants all changes to be sent over this link.
    fn is_route(&self) -> bool {
        self.mine.is_route() || self.theirs.is_route()
    }

    fn clear_past_setbacks(&mut self) {
        let is_route = self.is_route();
        let has_relayed = self.received == Reach::All;

        self.setbacks.take_if(|setbacks| !is_route || setbacks.are_over(self.outbox.known(), has_relayed));
    }

    /// Whether this end has to probe a silent peer, because it would have to react to the peer's failure.
    fn is_watched(&self) -> bool {
        // Only a neighbour greets after a restart.
        let may_be_forgotten = self.mine == LinkRole::Neighbour && self.theirs != LinkRole::Neighbour;
        may_be_forgotten || self.needs_watching || self.status() == Status::Stalled
    }
}
