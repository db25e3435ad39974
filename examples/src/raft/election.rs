//! Elections (§5.2).

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId, Result, rand::RngExt};

use super::{
    ELECTION_TIMEOUT, Entry, Raft, RaftEvent, Rules, StateMachine, Term,
    state::{Leadership, Progress, Role},
};

impl<S: StateMachine, R: Rules> Raft<S, R> {
    /// Starts an election: increments the term, votes for this node, and requests votes from all others.
    pub(super) async fn campaign(&self, ctx: &Context<Self>) -> Result<()> {
        let (term, last_log_index, last_log_term) = {
            let state = &mut *self.state.borrow_mut();
            state.vote(&ctx.storage(), state.term + 1, Some(ctx.id().clone()))?;
            state.role = Role::Candidate { votes: BTreeSet::new() };
            (state.term, state.log.last_index(), state.log.last_term())
        };
        self.reset_election_timer(ctx);
        self.count_vote(ctx, ctx.id(), term)?;

        let mut votes = ctx.peers(ctx.others()).request_vote(term, last_log_index, last_log_term).replies();
        while let Some((voter, vote)) = votes.next().await {
            // A node that does not reply is asked again in the next term.
            let Ok((current_term, vote_granted)) = vote else { continue };

            self.observe(ctx, current_term)?;
            if vote_granted {
                self.count_vote(ctx, &voter, term)?;
            }
        }
        Ok(())
    }

    /// Counts a vote that was requested in the term `asked_in`. With a majority, this node becomes the leader.
    fn count_vote(&self, ctx: &Context<Self>, voter: &NodeId, asked_in: Term) -> Result<()> {
        let is_elected = {
            let state = &mut *self.state.borrow_mut();
            match &mut state.role {
                Role::Candidate { votes } if R::counts_vote(asked_in, state.term) => {
                    votes.insert(voter.clone());
                    votes.len() > ctx.node_ids().len() / 2
                }
                _ => false,
            }
        };
        if is_elected { self.lead(ctx) } else { Ok(()) }
    }

    fn lead(&self, ctx: &Context<Self>) -> Result<()> {
        {
            let state = &mut *self.state.borrow_mut();
            let next_index = state.log.last_index() + 1;
            // Entries of earlier terms are committed only together with one of this term. So a new leader appends an
            // entry without a command (§5.4.2, §8).
            if !R::commits(state.log.last_term(), state.term) {
                state.log.append(&ctx.storage(), Entry { term: state.term, request: None })?;
            }
            let progress = || Progress { next_index, match_index: 0, asked: None, confirmed: Duration::ZERO };
            state.role = Role::Leader(Leadership {
                followers: ctx.others().map(|follower| (follower.clone(), progress())).collect(),
                start: state.log.last_index(),
                reads: Vec::new(),
            });
            state.election.cancel();
            maelstrom::log!(ctx, "leads in term {}, from index {next_index} on", state.term);
        }
        self.heartbeat(ctx);
        self.advance();
        Ok(())
    }

    /// Becomes a follower if another node has a later term (§5.1).
    pub(super) fn observe(&self, ctx: &Context<Self>, term: Term) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        let led = matches!(state.role, Role::Leader(_));
        state.observe(&ctx.storage(), term)?;
        if led && !matches!(state.role, Role::Leader(_)) {
            state.election = election_timer(ctx);
        }
        Ok(())
    }

    /// Restarts the election timeout, after a message of the leader or a granted vote.
    pub(super) fn reset_election_timer(&self, ctx: &Context<Self>) {
        let state = &mut *self.state.borrow_mut();
        state.election.cancel();
        state.election = election_timer(ctx);
    }
}

/// Sets a random timeout, so that nodes rarely start elections at the same time (§5.2, §9.3).
pub(super) fn election_timer<S: StateMachine, R: Rules>(ctx: &Context<Raft<S, R>>) -> maelstrom::Timer {
    ctx.after(ctx.rng().random_range(ELECTION_TIMEOUT), RaftEvent::ElectionTimeout)
}
