//! A compact Raft, in which the node that a client asks answers a write when it applies it.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Error, NodeId, Result, Ulid, oneshot, rand::RngExt};
use serde::{Deserialize, Serialize};

use super::store::{Command, Store, no_leader};

const REQUEST_TIMEOUT: Duration = Duration::from_millis(800);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    /// A follower clears its vote when it learns who leads, and so can elect a second leader in the same term.
    ///
    /// Zeebe: <https://github.com/camunda/camunda/issues/5356>
    ClearsVote,
    /// A follower takes over the leader's commit index also for entries beyond those that the request has checked, and so
    /// applies entries of a deposed leader.
    ///
    /// Copycat: <https://github.com/atomix/copycat/issues/265>
    CommitsUnchecked,
    /// A new leader commits no empty entry, and so answers reads from an old commit index, though a majority confirms it.
    ///
    /// Redis-Raft: <https://github.com/RedisLabs/redisraft/pull/22>
    SkipsNoOp,
    /// A write fails with "no leader", and is committed nevertheless. The report shows only that. Here the cause is that a
    /// node gives this definite error to the writes that are open when its term ends.
    ///
    /// Redis-Raft: <https://github.com/RedisLabs/redisraft/issues/23>
    DeniesOpenWrites,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    term: u64,
    request: Option<(Ulid, Command)>,
}

#[derive(Default)]
enum Role {
    #[default]
    Follower,
    Candidate(BTreeSet<NodeId>),
    Leader(BTreeMap<NodeId, Progress>),
}

/// What a leader knows of a follower's log, in numbers of entries.
struct Progress {
    sent: usize,
    matched: usize,
    /// Requests are empty until one has shown where the logs agree.
    is_probing: bool,
}

pub(crate) struct Raft(RefCell<State>);

type Ctx = Context<Raft>;

#[maelstrom::node]
impl Raft {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let (term, vote) = ctx.storage().get("vote")?.unwrap_or_default();
        let mut state = State { mistake, term, vote, log: ctx.storage().entries(..)?, ..State::default() };
        state.postpone_election(ctx);
        Ok(Self(RefCell::new(state)))
    }

    #[status]
    fn status(&self) -> String {
        let state = self.0.borrow();
        let role = match state.role {
            Role::Follower => "follower",
            Role::Candidate(_) => "candidate",
            Role::Leader(_) => "leader",
        };

        format!("{role}, term {}, log {}, commit {}", state.term, state.log.len(), state.applied)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        let leader = self.0.borrow().leader.clone().ok_or_else(no_leader)?;
        if leader == *ctx.id() {
            return self.read_as_leader(ctx, key).await;
        }
        ctx.peer(leader).read_as_leader(key).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.change(ctx, Command::Write { key, value }).await
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.change(ctx, Command::Cas { key, from, to }).await
    }

    async fn change(&self, ctx: &Context<Self>, command: Command) -> Result<()> {
        let leader = self.0.borrow().leader.clone().ok_or_else(no_leader)?;
        let id = ctx.ulid();
        let (sender, answer) = oneshot::channel();
        self.0.borrow_mut().open_writes.insert(id, sender);

        if leader == *ctx.id() {
            self.propose(ctx, id, command)?;
        } else {
            ctx.peer(leader).propose(id, command);
        }

        let answer = async { answer.await.unwrap_or_else(|_| Err(Error::timeout("the term has ended"))) };
        ctx.within(REQUEST_TIMEOUT, answer).await.map(drop)
    }

    #[rpc(reply(value))]
    async fn read_as_leader(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        let (term, answer) = {
            let state = &mut *self.0.borrow_mut();
            let is_current = state.term_at(state.applied) == Some(state.term);
            if !state.leads() || !(is_current || state.makes(Mistake::SkipsNoOp)) {
                return Err(no_leader());
            }
            (state.term, state.store.apply(Command::Read { key }))
        };

        let mut terms = ctx.peers(ctx.others()).current_term().replies();
        let mut confirmations = 1;
        while confirmations <= ctx.node_ids().len() / 2 {
            let (_, reply) = terms.next().await.ok_or_else(no_leader)?;
            confirmations += usize::from(reply.is_ok_and(|theirs| theirs == term));
        }
        answer
    }

    #[rpc(reply(term))]
    fn current_term(&self) -> u64 {
        self.0.borrow().term
    }

    #[message]
    fn propose(&self, ctx: &Context<Self>, id: Ulid, command: Command) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        let is_known = state.log.iter().filter_map(|entry| entry.request).any(|(known, _)| known == id);

        if state.leads() && !is_known {
            state.push(ctx, Entry { term: state.term, request: Some((id, command)) })?;
            state.send_to_all(ctx);
        }
        Ok(())
    }

    #[every(100ms)]
    fn heartbeat(&self, ctx: &Context<Self>) {
        self.0.borrow_mut().send_to_all(ctx);
    }

    #[every(20ms)]
    fn campaign(&self, ctx: &Context<Self>) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        if state.leads() || ctx.now() < state.election {
            return Ok(());
        }

        state.observe(ctx, state.term + 1)?;
        state.set_vote(ctx, Some(ctx.id().clone()))?;
        state.role = Role::Candidate(BTreeSet::from([ctx.id().clone()]));
        state.postpone_election(ctx);
        ctx.peers(ctx.others()).request_vote(state.term, state.last());
        Ok(())
    }

    #[message]
    fn request_vote(&self, ctx: &Context<Self>, term: u64, last: (u64, usize)) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        state.observe(ctx, term)?;

        if term == state.term && state.vote.is_none() && last >= state.last() {
            state.set_vote(ctx, Some(ctx.sender().clone()))?;
            state.postpone_election(ctx);
            ctx.peer(ctx.sender()).vote(term);
        }
        Ok(())
    }

    #[message]
    fn vote(&self, ctx: &Context<Self>, term: u64) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        let Role::Candidate(votes) = &mut state.role else { return Ok(()) };

        if term == state.term {
            votes.insert(ctx.sender().clone());
        }
        if votes.len() > ctx.node_ids().len() / 2 { state.lead(ctx) } else { Ok(()) }
    }

    /// `previous` is the term and the index of the entry before `entries`.
    #[message]
    fn append(
        &self,
        ctx: &Context<Self>,
        term: u64,
        previous: (u64, usize),
        entries: Vec<Entry>,
        commit: usize,
    ) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        state.observe(ctx, term)?;
        if term < state.term {
            ctx.peer(ctx.sender()).appended(state.term, false, 0);
            return Ok(());
        }
        state.follow(ctx)?;

        let (previous_term, mut checked) = previous;
        if state.term_at(checked) != Some(previous_term) {
            ctx.peer(ctx.sender()).appended(term, false, state.applied.min(checked - 1));
            return Ok(());
        }

        for entry in entries {
            if state.term_at(checked + 1) != Some(entry.term) {
                state.log.truncate(checked);
                ctx.storage().truncate(checked as u64);
                state.push(ctx, entry)?;
            }
            checked += 1;
        }

        let limit = if state.makes(Mistake::CommitsUnchecked) { state.log.len() } else { checked };
        state.apply_up_to(commit.min(limit));
        ctx.peer(ctx.sender()).appended(term, true, checked);
        Ok(())
    }

    /// The logs agree up to `index`, or else the leader should probe there.
    #[message]
    fn appended(&self, ctx: &Context<Self>, term: u64, agrees: bool, index: usize) -> Result<()> {
        let state = &mut *self.0.borrow_mut();
        state.observe(ctx, term)?;

        let Role::Leader(followers) = &mut state.role else { return Ok(()) };
        let progress = followers.get_mut(ctx.sender());
        let Some(progress) = progress.filter(|_| term == state.term) else { return Ok(()) };

        if agrees {
            progress.matched = progress.matched.max(index);
        }
        if !agrees || progress.is_probing {
            progress.sent = index.max(progress.matched);
            progress.is_probing = !agrees;
            state.send(ctx, ctx.sender());
        }
        state.commit(ctx);
        Ok(())
    }
}

#[derive(Default)]
struct State {
    mistake: Option<Mistake>,
    term: u64,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    role: Role,
    leader: Option<NodeId>,
    election: Duration,
    /// The number of applied entries. This is also the commit index, since entries are applied at once.
    applied: usize,
    store: Store,
    open_writes: BTreeMap<Ulid, oneshot::Sender<Result<u64>>>,
}

impl State {
    fn makes(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn leads(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// The first entry has the index 1.
    fn term_at(&self, index: usize) -> Option<u64> {
        index.checked_sub(1).map_or(Some(0), |offset| self.log.get(offset).map(|entry| entry.term))
    }

    fn last(&self) -> (u64, usize) {
        (self.log.last().map_or(0, |entry| entry.term), self.log.len())
    }

    fn push(&mut self, ctx: &Ctx, entry: Entry) -> Result<()> {
        ctx.storage().append(&entry)?;
        self.log.push(entry);
        Ok(())
    }

    fn set_vote(&mut self, ctx: &Ctx, vote: Option<NodeId>) -> Result<()> {
        self.vote = vote;
        ctx.storage().put("vote", &(self.term, &self.vote))
    }

    fn postpone_election(&mut self, ctx: &Ctx) {
        self.election = ctx.now() + Duration::from_millis(ctx.rng().random_range(300..600));
    }

    /// Enters a term, if it is a later one.
    fn observe(&mut self, ctx: &Ctx, term: u64) -> Result<()> {
        if term <= self.term {
            return Ok(());
        }

        for sender in std::mem::take(&mut self.open_writes).into_values() {
            if self.makes(Mistake::DeniesOpenWrites) {
                let _ = sender.send(Err(no_leader()));
            }
        }
        if self.leads() {
            self.postpone_election(ctx);
        }

        self.term = term;
        self.role = Role::Follower;
        self.leader = None;
        self.set_vote(ctx, None)
    }

    fn follow(&mut self, ctx: &Ctx) -> Result<()> {
        if self.makes(Mistake::ClearsVote) && self.leader.is_none() {
            self.set_vote(ctx, None)?;
        }

        self.role = Role::Follower;
        self.leader = Some(ctx.sender().clone());
        self.postpone_election(ctx);
        Ok(())
    }

    fn lead(&mut self, ctx: &Ctx) -> Result<()> {
        let progress = || Progress { sent: self.log.len(), matched: 0, is_probing: true };
        self.role = Role::Leader(ctx.others().map(|node| (node.clone(), progress())).collect());
        self.leader = Some(ctx.id().clone());

        if !self.makes(Mistake::SkipsNoOp) {
            self.push(ctx, Entry { term: self.term, request: None })?;
        }
        self.send_to_all(ctx);
        Ok(())
    }

    fn send_to_all(&mut self, ctx: &Ctx) {
        for follower in ctx.others() {
            self.send(ctx, follower);
        }
    }

    fn send(&mut self, ctx: &Ctx, follower: &NodeId) {
        let Role::Leader(followers) = &mut self.role else { return };
        let Some(progress) = followers.get_mut(follower) else { return };

        let start = progress.sent.min(self.log.len());
        let entries = if progress.is_probing { Vec::new() } else { self.log[start..].to_vec() };
        progress.sent = start + entries.len();

        let previous = (self.term_at(start).unwrap_or_default(), start);
        ctx.peer(follower).append(self.term, previous, entries, self.applied);
    }

    fn commit(&mut self, ctx: &Ctx) {
        let Role::Leader(followers) = &self.role else { return };
        let mut lengths: Vec<usize> = followers.values().map(|progress| progress.matched).collect();
        lengths.push(self.log.len());
        lengths.sort_unstable();

        let on_majority = lengths[(lengths.len() - 1) / 2];
        if on_majority > self.applied && self.term_at(on_majority) == Some(self.term) {
            self.apply_up_to(on_majority);
            self.send_to_all(ctx);
        }
    }

    fn apply_up_to(&mut self, index: usize) {
        let entries = self.log.iter().take(index).skip(self.applied);
        for (id, command) in entries.filter_map(|entry| entry.request) {
            let answer = self.store.apply(command);
            if let Some(sender) = self.open_writes.remove(&id) {
                let _ = sender.send(answer);
            }
        }
        self.applied = self.applied.max(index);
    }
}
