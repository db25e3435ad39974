//! Elections (§5.2).

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId, Result, rand::RngExt};

use super::{
    ELECTION_TIMEOUT, Entry, Index, Raft, RaftEvent, Rules, StateMachine, Term,
    state::{Leadership, Progress, Role},
};

#[maelstrom::handlers]
impl<S: StateMachine, R: Rules> Raft<S, R> {
    /// `RequestVote` (figure 2). The sender is the candidate. A node votes once per term, and only for a candidate
    /// whose log is up to date (§5.4.1).
    #[rpc(reply(term, vote_granted))]
    fn request_vote(
        &mut self,
        ctx: &Context<Self>,
        term: Term,
        last_log_index: Index,
        last_log_term: Term,
    ) -> Result<(Term, bool)> {
        self.observe(ctx, term)?;

        let is_free = self.state.voted_for.as_ref().is_none_or(|candidate| candidate == ctx.sender());
        let is_up_to_date = self.state.log.lets_lead(last_log_index, last_log_term);
        let vote_granted = term == self.state.term && is_free && is_up_to_date;

        if vote_granted {
            self.state.vote(ctx, term, Some(ctx.sender().clone()))?;
            self.reset_election_timer(ctx);
        }
        Ok((self.state.term, vote_granted))
    }

    /// Starts an election: votes for this node in a new term, and requests votes from all others.
    #[event]
    fn election_timeout(&mut self, ctx: &Context<Self>) -> Result<()> {
        let term = self.state.term + 1;
        let (last_log_index, last_log_term) = (self.state.log.last_index(), self.state.log.last_term());

        self.state.vote(ctx, term, Some(ctx.id().clone()))?;
        self.state.role = Role::Candidate { votes: BTreeSet::new() };
        self.reset_election_timer(ctx);
        self.count_vote(ctx, ctx.id(), term)?;

        let votes = ctx.peers(ctx.others()).request_vote(term, last_log_index, last_log_term);
        votes.on_reply(move |raft, ctx, vote| {
            // A node that does not reply is asked again in the next term.
            let Ok((current_term, vote_granted)) = vote else { return Ok(()) };

            raft.observe(ctx, current_term)?;
            if vote_granted {
                raft.count_vote(ctx, ctx.sender(), term)?;
            }
            Ok(())
        });
        Ok(())
    }

    /// Counts a vote that was requested in the term `asked_in`. With a majority, this node becomes the leader.
    fn count_vote(&mut self, ctx: &Context<Self>, voter: &NodeId, asked_in: Term) -> Result<()> {
        let Role::Candidate { votes } = &mut self.state.role else { return Ok(()) };
        if !R::counts_vote(asked_in, self.state.term) {
            return Ok(());
        }

        votes.insert(voter.clone());
        if votes.len() > ctx.node_ids().len() / 2 {
            self.become_leader(ctx)?;
        }
        Ok(())
    }

    fn become_leader(&mut self, ctx: &Context<Self>) -> Result<()> {
        let term = self.state.term;
        let next_index = self.state.log.last_index() + 1;

        // Entries of earlier terms are committed only together with one of this term. So a new leader appends an
        // entry without a command (§5.4.2, §8).
        if !R::commits(self.state.log.last_term(), term) {
            self.state.log.append(&ctx.storage(), Entry { term, request: None })?;
        }

        let progress = Progress { next_index, match_index: 0, asked: None, confirmed: Duration::ZERO };
        self.state.role = Role::Leader(Leadership {
            followers: ctx.others().map(|follower| (follower.clone(), progress.clone())).collect(),
            start: self.state.log.last_index(),
            reads: Vec::new(),
        });
        self.state.election.cancel();
        maelstrom::log!(ctx, "leads in term {term}, from index {next_index} on");

        self.heartbeat(ctx);
        self.advance(ctx);
        Ok(())
    }

    /// Becomes a follower if another node has a later term (§5.1).
    pub(super) fn observe(&mut self, ctx: &Context<Self>, term: Term) -> Result<()> {
        if term <= self.state.term {
            return Ok(());
        }

        let was_leader = matches!(self.state.role, Role::Leader(_));
        self.state.role = Role::Follower { leader: None };
        self.state.vote(ctx, term, None)?;

        // A leader has no election timer running.
        if was_leader {
            self.state.election = election_timer(ctx);
        }
        Ok(())
    }

    /// Restarts the election timeout, after a message of the leader or a granted vote.
    pub(super) fn reset_election_timer(&mut self, ctx: &Context<Self>) {
        self.state.election.cancel();
        self.state.election = election_timer(ctx);
    }
}

/// Sets a random timeout, so that nodes rarely start elections at the same time (§5.2, §9.3).
pub(super) fn election_timer<S: StateMachine, R: Rules>(ctx: &Context<Raft<S, R>>) -> maelstrom::Timer {
    ctx.after(ctx.rng().random_range(ELECTION_TIMEOUT), RaftEvent::ElectionTimeout)
}
