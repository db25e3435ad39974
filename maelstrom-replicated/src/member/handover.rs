//! Leadership transfer: a leader finds a [better member](crate::succession), and hands over to it.
//!
//! 1. While it has a reason, the leader asks all voters for their programs. Each suitable voter [measures](super::measuring) how fast
//!    it would commit, which also shows that it reaches a majority. The first to finish is the *successor*.
//! 2. A slow leader measures itself in the same way, and stays unless it is much slower several times in a row.
//! 3. The leader stretches the timeouts of all members, so that the successor has time to win. It pauses the service until the
//!    successor has the whole log, and asks Raft for the transfer.
//!
//! A leader that stops gets no more answers, so it chooses by what it knows. After a failed transfer, there is an ordinary election.

use std::{cmp::Reverse, future::pending, pin::pin, rc::Rc, time::Duration};

use maelstrom::{
    Result,
    future::{Either, select},
};

use super::Member;
use crate::{
    link::Peer,
    slowdown::factor_for,
    succession::{Reason, tolerated_time},
    timing::{
        COSTLY_CHECK_INTERVAL, ELECTION_TIME, ELECTION_TIMEOUT, POLL_INTERVAL, REVIEW_INTERVAL, RPC_TIMEOUT,
    },
};

/// The number of speed comparisons that a leader must lose in a row to count as slow.
const COMPARISONS: u32 = 3;
/// Each comparison pauses the service for about one commit, so comparisons are at least the time of this many commits apart.
const COMPARISON_SPACING: u32 = 10;

struct Successor {
    peer: Peer,
    commit_time: Duration,
}

impl Member {
    /// Hands the leadership over whenever another member would be a better leader. Runs for as long as this
    /// member leads.
    pub(super) async fn manage_leadership(self: &Rc<Self>) {
        loop {
            if let Some(reason) = self.reason_to_hand_over() {
                let search = pin!(self.choose_successor(reason));

                if let Either::Left((successor, _)) = select(search, pin!(self.end_of(reason))).await {
                    self.hand_over(&successor, reason).await;
                }
            }
            self.node.sleep(REVIEW_INTERVAL).await;
        }
    }

    pub(super) async fn hand_over_before_stop(&self) {
        let succession = self.succession();
        let candidates = self.other_voters().into_iter().filter_map(|peer| {
            // This leader may not have heard of a follower's program yet.
            let program = self.known(peer.id).map(|known| known.program);
            let is_allowed =
                program.as_ref().is_none_or(|program| succession.allows(Reason::Stopping, program));
            let is_newer = program.is_some_and(|program| succession.is_newer(&program));

            let rank =
                (Reverse(self.raft.matched(peer.id)?), is_newer, self.link.answers(peer.id).append_time);
            (is_allowed && self.link.is_answering(peer.id)).then_some((rank, peer))
        });

        if let Some((_, peer)) = candidates.min() {
            self.transfer(&peer, Reason::Stopping).await;
        }
    }

    fn reason_to_hand_over(&self) -> Option<Reason> {
        // A snapshot would slow down the next leader too, and begin again.
        let is_slow = self.clock.slowdown.borrow().has_need(self.node.now())
            && !self.clock.is_recent(self.replica.last_chunk_sent.get(), RPC_TIMEOUT);

        if self.is_restoring() {
            None
        } else if self.is_unfit() {
            Some(Reason::Unfit)
        } else if self.instance.borrow().is_none() && self.would_convert() {
            Some(Reason::NewerProgram)
        } else {
            is_slow.then_some(Reason::Slow)
        }
    }

    async fn end_of(&self, reason: Reason) {
        while self.reason_to_hand_over() == Some(reason) {
            self.node.sleep(REVIEW_INTERVAL).await;
        }
    }

    /// Chooses the member to hand over to. Waits until there is a suitable one.
    async fn choose_successor(self: &Rc<Self>, reason: Reason) -> Successor {
        if reason != Reason::Slow {
            return self.fastest_suitable_voter(reason, 0).await;
        }

        let mut losses = 0;
        loop {
            let bytes = self.largest_batch.get().min(self.replica.limits.message_bytes);
            let successor = self.fastest_suitable_voter(reason, bytes).await;

            if self.commits_within(tolerated_time(successor.commit_time), bytes).await {
                losses = 0;
                self.largest_batch.set(0);
            } else {
                losses += 1;
            }

            if losses == COMPARISONS {
                return successor;
            }

            // Pause even after this leader has lost a comparison, so that one burst of slowness can't decide
            // all comparisons.
            let spacing = successor.commit_time.saturating_mul(COMPARISON_SPACING);
            self.node.sleep(spacing.max(COSTLY_CHECK_INTERVAL)).await;
        }
    }

    /// Returns the suitable voter that first finishes measuring a commit of this many bytes.
    async fn fastest_suitable_voter(self: &Rc<Self>, reason: Reason, bytes: usize) -> Successor {
        let began = self.node.now();
        let goal = Some(self.applied_index());

        loop {
            let mut measured = Vec::new();

            for peer in self.other_voters() {
                self.ask_for_program(peer.clone());

                let Some(known) = self.known(peer.id).filter(|known| known.heard_at >= began) else {
                    continue;
                };
                if !self.succession().allows(reason, &known.program) || self.raft.matched(peer.id) < goal {
                    continue;
                }

                match known.measured_since(began).and_then(|measurement| measurement.commit_time) {
                    Some(time) => measured.push((time, peer)),
                    None => self.ask_for_measurement(peer, bytes),
                }
            }

            if let Some((commit_time, peer)) = measured.into_iter().min() {
                return Successor { peer, commit_time };
            }
            self.node.sleep(self.clock.stretch(POLL_INTERVAL).min(REVIEW_INTERVAL)).await;
        }
    }

    /// Transfers the leadership to the successor. Returns only if the successor has not become ready.
    async fn hand_over(self: &Rc<Self>, Successor { peer, commit_time }: &Successor, reason: Reason) {
        // The successor may have a sync under way before the one for its election. Its own announcement then replaces this factor.
        let factor = factor_for(commit_time.saturating_mul(2), ELECTION_TIMEOUT.start);
        self.clock.slowdown.borrow_mut().hear(self.link.id, factor, self.node.now());

        let _paused = self.pause.begin();
        let timeout = self.clock.stretch(ELECTION_TIME);
        if self.node.within(timeout, self.prepare_transfer(peer)).await.is_err() {
            return;
        }

        if reason == Reason::Slow {
            self.spawn(async |member| {
                member.raft.led_term_leaves(member.raft.led_term()).await;
                member.clock.slowdown.borrow_mut().forget_needs();
            });
        }

        // Raft ends this term, even if the transfer fails.
        self.transfer(peer, reason).await;
        pending::<()>().await;
    }

    /// Waits until the successor has the whole log, and knows the current timeouts as a majority does.
    async fn prepare_transfer(&self, successor: &Peer) -> Result<()> {
        let announced = Some(self.node.now());

        // One late round trip must not cost all comparisons again.
        while self.raft.confirm_leadership().await.is_err() {
            self.node.sleep(POLL_INTERVAL).await;
        }

        let last = self.raft.progress().await?.last.map(|last| last.index);
        while self.raft.matched(successor.id) < last
            || self.link.answers(successor.id).counted_request < announced
        {
            self.node.sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    async fn transfer(&self, successor: &Peer, reason: Reason) {
        self.node.log(format_args!("hands the leadership to {}, because {reason}", successor.name));
        self.raft.hand_over(successor.id).await.ok();
    }
}
