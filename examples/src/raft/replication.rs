//! Log replication (§5.3) and commitment (§5.4.2).

use std::time::Duration;

use maelstrom::{Context, NodeId, Result};

use super::{
    ELECTION_TIMEOUT, Entry, HEARTBEAT, Index, Raft, Rules, StateMachine, Term,
    state::{Progress, Role},
};

/// The term, whether it succeeded, and the index from which the follower needs entries.
type AppendEntriesOk = (Term, bool, Index);

#[maelstrom::handlers]
impl<S: StateMachine, R: Rules> Raft<S, R> {
    /// `AppendEntries` (figure 2). The sender is the leader. The reply also contains the index from which this node
    /// needs entries (end of §5.3).
    #[rpc(reply(term, success, next_index))]
    fn append_entries(
        &mut self,
        ctx: &Context<Self>,
        term: Term,
        prev_log_index: Index,
        prev_log_term: Term,
        entries: &[Entry<S::Command>],
        leader_commit: Index,
    ) -> Result<(Term, bool, Index)> {
        self.observe(ctx, term)?;
        if term < self.state.term {
            return Ok((self.state.term, false, prev_log_index + 1));
        }

        // Even a candidate becomes a follower of the leader of its term (§5.2).
        self.state.role = Role::Follower { leader: Some(ctx.sender().clone()) };
        self.reset_election_timer(ctx);

        if let Some(next_index) = self.state.log.conflict(prev_log_index, prev_log_term) {
            return Ok((term, false, next_index));
        }

        self.state.log.merge::<R>(&ctx.storage(), prev_log_index, entries)?;
        let last_new = prev_log_index + entries.len();
        self.state.commit(ctx, leader_commit.min(last_new));
        Ok((term, true, last_new + 1))
    }

    /// Sends heartbeats to followers without a recent request, so that they do not start elections (§5.2).
    #[every(HEARTBEAT)]
    pub(super) fn heartbeat(&mut self, ctx: &Context<Self>) {
        let long_ago = ctx.now().saturating_sub(HEARTBEAT);
        self.replicate_to(ctx, |follower| follower.asked.is_none_or(|asked| asked <= long_ago));
    }

    /// Sends a request to every follower for which `needs_one` holds.
    fn replicate_to(&mut self, ctx: &Context<Self>, needs_one: impl Fn(&Progress) -> bool) {
        let Role::Leader(leadership) = &self.state.role else { return };
        let needy = leadership.followers.iter().filter(|(_, progress)| needs_one(progress));

        for follower in needy.map(|(follower, _)| follower.clone()).collect::<Vec<_>>() {
            self.replicate(ctx, &follower);
        }
    }

    /// Sends a follower the entries that it needs, and repeats that after each reply until it has all entries. Entries that are
    /// appended in the meantime are sent together in the next request.
    fn replicate(&mut self, ctx: &Context<Self>, follower: &NodeId) {
        let Role::Leader(leadership) = &mut self.state.role else { return };
        let Some(progress) = leadership.followers.get_mut(follower) else { return };

        let term = self.state.term;
        let began = ctx.now();
        progress.asked = Some(began);

        let prev_log_index = progress.next_index - 1;
        let Some(prev_log_term) = self.state.log.term(prev_log_index) else { return };
        let is_responsive = began < progress.confirmed + ELECTION_TIMEOUT.end;
        let entries = self.state.log.batch_after(prev_log_index, is_responsive);

        let peer = ctx.peer(follower);
        let call = peer.append_entries(term, prev_log_index, prev_log_term, entries, self.state.commit_index);

        call.on_reply(move |raft, ctx, reply| {
            // After a lost message, the next heartbeat sends the entries again.
            let Ok(reply) = reply else { return Ok(()) };

            raft.observe(ctx, reply.0)?;
            if raft.take_reply(ctx, ctx.sender(), term, began, reply) {
                raft.replicate(ctx, ctx.sender());
            }
            Ok(())
        });
    }

    /// Handles the reply of a follower, if this node is still the leader of that term. Returns whether to send another
    /// request: no other is in flight, and the follower still needs entries.
    fn take_reply(
        &mut self,
        ctx: &Context<Self>,
        follower: &NodeId,
        term: Term,
        began: Duration,
        reply: AppendEntriesOk,
    ) -> bool {
        let Role::Leader(leadership) = &mut self.state.role else { return false };
        let Some(progress) = leadership.followers.get_mut(follower).filter(|_| term == self.state.term)
        else {
            return false;
        };

        let (_, success, next_index) = reply;
        progress.confirmed = progress.confirmed.max(began);
        if success {
            // Replies may be reordered, but a follower never loses a confirmed entry.
            progress.match_index = progress.match_index.max(next_index - 1);
            progress.next_index = progress.match_index + 1;
        } else {
            progress.next_index = next_index.min(progress.next_index).max(progress.match_index + 1);
        }

        let is_last = progress.asked == Some(began);
        if is_last {
            progress.asked = None;
        }

        self.advance(ctx);
        is_last && self.lacks_something(follower)
    }

    fn lacks_something(&self, follower: &NodeId) -> bool {
        let Role::Leader(leadership) = &self.state.role else { return false };
        let Some(progress) = leadership.followers.get(follower) else { return false };
        let is_asked = leadership.reads.iter().any(|read| read.came > Some(progress.confirmed));
        is_asked || progress.match_index < self.state.log.last_index()
    }

    /// Commits entries that a majority has (§5.3, §5.4.2), and replies to reads.
    pub(super) fn advance(&mut self, ctx: &Context<Self>) {
        let Role::Leader(leadership) = &self.state.role else { return };
        let replicated = leadership.replicated(self.state.log.last_index());
        // All entries before a committed one are committed.
        if self.state.log.term(replicated).is_some_and(|entry| R::commits(entry, self.state.term)) {
            self.state.commit(ctx, replicated);
        }
        self.state.answer_reads(ctx);
    }

    /// Sends new entries to all followers that have no request in flight; the others receive them next. Entries
    /// appended at the same time are sent together.
    pub(super) fn flush(&mut self, ctx: &Context<Self>) {
        if self.flushes {
            return;
        }

        self.flushes = true;
        ctx.spawn(async |node, ctx| {
            ctx.sleep(Duration::ZERO).await;
            node.with(|raft| {
                raft.flushes = false;
                raft.advance(&ctx);
                raft.replicate_to(&ctx, |follower| follower.asked.is_none());
            });
            Ok(())
        });
    }
}
