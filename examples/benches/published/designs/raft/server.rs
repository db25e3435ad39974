//! A Raft server, without a state machine. The bug is in `may_reconfigure`.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Durable, DurableMap, Error, Later, NodeId, Reply, Timer, rand::RngExt};
use serde::{Deserialize, Serialize};

use super::Variant;

const MIN_ELECTION_TIMEOUT_MS: u64 = 300;
const MAX_ELECTION_TIMEOUT_MS: u64 = 600;
const MIN_MEMBERS: usize = 3;

pub(super) type Term = u64;
/// A position in the log. The first is 1.
pub(super) type Index = u64;
pub(super) type Members = BTreeSet<NodeId>;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Command {
    Noop,
    Write(u64),
    Config(Members),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Entry {
    term: Term,
    command: Command,
}

#[derive(Debug, Default, Hash)]
enum Role {
    #[default]
    Follower,
    Candidate {
        votes: Members,
    },
    Leader {
        next: BTreeMap<NodeId, Index>,
        matched: BTreeMap<NodeId, Index>,
    },
}

#[derive(Debug, Default, Hash)]
pub(crate) struct Raft {
    variant: Variant,
    /// When a leader's `append` last arrived.
    last_append: Option<Duration>,
    pub(super) term: Durable<Term>,
    voted: Durable<Option<NodeId>>,
    log: DurableMap<Index, Entry>,
    pub(super) commit: Index,
    role: Role,
    election: Option<Timer>,
    /// The clients of the entries that are not committed yet.
    waiting: BTreeMap<Index, Reply<()>>,
}

#[maelstrom::node(not_atomic, durable(term, voted, log))]
impl Raft {
    #[init]
    fn new(ctx: &Context<Self>, variant: Variant) -> Self {
        let mut raft = Self { variant, ..Self::default() };
        raft.reset_election(ctx);
        raft
    }

    #[status]
    fn status(&self) -> String {
        let role = match self.role {
            Role::Follower => "follower",
            Role::Candidate { .. } => "candidate",
            Role::Leader { .. } => "leader",
        };
        format!("{role}, term {}", *self.term)
    }

    #[rpc]
    pub(super) fn write(&mut self, ctx: &Context<Self>, value: u64) -> Later<()> {
        self.propose(ctx, Command::Write(value))
    }

    /// Adds the server, or removes it if it is a member.
    #[rpc]
    pub(super) fn toggle(&mut self, ctx: &Context<Self>, server: NodeId) -> Later<()> {
        let (config_index, mut members) = self.config(ctx);
        if !members.remove(&server) {
            members.insert(server);
        }

        if !self.may_reconfigure(config_index) || members.len() < MIN_MEMBERS {
            return refuse(ctx, "no change now");
        }
        self.propose(ctx, Command::Config(members))
    }

    /// Starts an election.
    #[event]
    fn timeout(&mut self, ctx: &Context<Self>) {
        self.reset_election(ctx);

        // Until its removal is committed, the cluster may still need this server as its leader.
        let (config_index, members) = self.config(ctx);
        let is_removed = !members.contains(ctx.id()) && config_index <= self.commit;
        if self.is_leader() || is_removed {
            return;
        }

        *self.term += 1;
        *self.voted = Some(ctx.id().clone());
        self.role = Role::Candidate { votes: [ctx.id().clone()].into() };

        let voters = members.iter().filter(|id| *id != ctx.id());
        ctx.peers(voters).request_vote(*self.term, self.last());
    }

    #[message]
    fn request_vote(&mut self, ctx: &Context<Self>, term: Term, last: (Term, Index)) {
        // Section 4.2.3: otherwise a removed server could disrupt the others.
        if self.has_live_leader(ctx) {
            return;
        }
        self.observe(term);

        let is_free = self.voted.as_ref().is_none_or(|id| id == ctx.sender());
        if term == *self.term && last >= self.last() && is_free {
            *self.voted = Some(ctx.sender().clone());
            self.reset_election(ctx);
            ctx.peer(ctx.sender()).vote(term);
        }
    }

    #[message]
    fn vote(&mut self, ctx: &Context<Self>, term: Term) {
        let (_, members) = self.config(ctx);
        let Role::Candidate { votes } = &mut self.role else { return };
        if term != *self.term {
            return;
        }

        let is_new = votes.insert(ctx.sender().clone());
        if is_new && 2 * votes.intersection(&members).count() > members.len() {
            self.lead(ctx);
        }
    }

    /// Sends each member the entries that it lacks. This is also the heartbeat.
    #[every(100ms)]
    fn replicate(&self, ctx: &Context<Self>) {
        let Role::Leader { next, .. } = &self.role else { return };
        let (_, members) = self.config(ctx);

        for id in members.iter().filter(|id| *id != ctx.id()) {
            let previous = next[id] - 1;
            let entries = self.log.range(next[id]..).map(|(_, entry)| entry.clone()).collect();
            ctx.peer(id).append(*self.term, (self.term_at(previous), previous), entries, self.commit);
        }
    }

    /// Raft's `AppendEntries`.
    #[message]
    fn append(
        &mut self,
        ctx: &Context<Self>,
        term: Term,
        previous: (Term, Index),
        entries: Vec<Entry>,
        commit: Index,
    ) {
        self.observe(term);
        if term == *self.term {
            self.role = Role::Follower;
            self.last_append = Some(ctx.now());
            self.reset_election(ctx);
        }

        let (previous_term, previous_index) = previous;
        if term < *self.term || self.term_at(previous_index) != previous_term {
            ctx.peer(ctx.sender()).appended(*self.term, false, self.commit);
            return;
        }

        let end = previous_index + entries.len() as Index;
        for (index, entry) in (previous_index + 1..).zip(entries) {
            if self.term_at(index) != entry.term {
                self.log.remove_where(|other, _| *other >= index);
                self.log.insert(index, entry);
            }
        }

        self.commit = self.commit.max(commit.min(end));
        ctx.peer(ctx.sender()).appended(term, true, end);
    }

    /// The reply to `append`. The leader goes on after `index`: the last match, or after a failure the sender's commit index.
    #[message]
    fn appended(&mut self, ctx: &Context<Self>, term: Term, success: bool, index: Index) {
        self.observe(term);
        let last_index = self.last_index();
        let Role::Leader { next, matched } = &mut self.role else { return };
        if term != *self.term {
            return;
        }

        next.insert(ctx.sender().clone(), index.min(last_index) + 1);
        if success {
            let known = matched.entry(ctx.sender().clone()).or_default();
            *known = index.max(*known);
            self.advance_commit(ctx);
        }
    }
}

impl Raft {
    pub(super) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    pub(super) fn has_committed_in_term(&self) -> bool {
        self.term_at(self.commit) == *self.term
    }

    /// Returns the term of an entry, or 0 if there is none.
    /// Whether the log has a configuration that the server does not know to be committed.
    pub(super) fn has_pending_config(&self) -> bool {
        self.log.range(self.commit + 1..).any(|(_, entry)| matches!(entry.command, Command::Config(_)))
    }

    pub(super) fn term_at(&self, index: Index) -> Term {
        self.log.get(&index).map_or(0, |entry| entry.term)
    }

    pub(super) fn last_index(&self) -> Index {
        self.log.len() as Index
    }

    /// Returns whether a new configuration may follow the one at `config_index`.
    fn may_reconfigure(&self, config_index: Index) -> bool {
        let is_committed = config_index <= self.commit;

        match self.variant {
            // BUG: an earlier leader may have appended a configuration that this log lacks, and may yet commit it.
            Variant::Flawed => is_committed,
            Variant::Fixed => is_committed && self.has_committed_in_term(),
        }
    }

    fn lead(&mut self, ctx: &Context<Self>) {
        let next = ctx.others().map(|id| (id.clone(), self.last_index() + 1)).collect();
        self.role = Role::Leader { next, matched: BTreeMap::new() };
        self.push(ctx, Command::Noop);
    }

    fn propose(&mut self, ctx: &Context<Self>, command: Command) -> Later<()> {
        if !self.is_leader() {
            return refuse(ctx, "not the leader");
        }

        let (reply, later) = ctx.later();
        self.push(ctx, command);
        self.waiting.insert(self.last_index(), reply);
        later
    }

    fn push(&mut self, ctx: &Context<Self>, command: Command) {
        self.log.insert(self.last_index() + 1, Entry { term: *self.term, command });
        self.replicate(ctx);
    }

    /// Commits up to the last entry that a majority of the members has, if that is of this term.
    fn advance_commit(&mut self, ctx: &Context<Self>) {
        let Role::Leader { matched, .. } = &self.role else { return };
        let (config_index, members) = self.config(ctx);

        let end_of =
            |id| if id == ctx.id() { self.last_index() } else { matched.get(id).copied().unwrap_or(0) };
        let mut ends: Vec<Index> = members.iter().map(end_of).collect();
        ends.sort_unstable();

        let replicated = ends[(ends.len() - 1) / 2];
        if replicated <= self.commit || self.term_at(replicated) != *self.term {
            return;
        }

        for (_, reply) in self.waiting.extract_if(self.commit + 1..=replicated, |_, _| true) {
            reply.send(());
        }
        self.commit = replicated;

        // Section 4.2.2: a leader that removes itself stays until that is committed.
        if config_index <= self.commit && !members.contains(ctx.id()) {
            self.step_down();
        }
    }

    fn observe(&mut self, term: Term) {
        if term > *self.term {
            *self.term = term;
            *self.voted = None;
            self.step_down();
        }
    }

    fn step_down(&mut self) {
        self.role = Role::Follower;
        self.waiting.clear();
    }

    fn reset_election(&mut self, ctx: &Context<Self>) {
        let timeout_ms = ctx.rng().random_range(MIN_ELECTION_TIMEOUT_MS..MAX_ELECTION_TIMEOUT_MS);
        let timer = ctx.after(Duration::from_millis(timeout_ms), RaftEvent::Timeout);

        if let Some(old) = self.election.replace(timer) {
            old.cancel();
        }
    }

    fn has_live_leader(&self, ctx: &Context<Self>) -> bool {
        let is_recent = |time| ctx.now() < time + Duration::from_millis(MIN_ELECTION_TIMEOUT_MS);
        self.is_leader() || self.last_append.is_some_and(is_recent)
    }

    /// Returns the latest configuration in the log, committed or not, with its index. At first all servers are members.
    fn config(&self, ctx: &Context<Self>) -> (Index, Members) {
        let all = || (0, ctx.node_ids().iter().cloned().collect());
        self.latest_config().map_or_else(all, |(index, members)| (index, members.clone()))
    }

    pub(super) fn latest_config(&self) -> Option<(Index, &Members)> {
        self.log.iter().rev().find_map(|(index, entry)| match &entry.command {
            Command::Config(members) => Some((*index, members)),
            _ => None,
        })
    }

    /// Returns the term and the index of the last entry, by which logs are compared.
    fn last(&self) -> (Term, Index) {
        (self.term_at(self.last_index()), self.last_index())
    }
}

fn refuse(ctx: &Context<Raft>, reason: &str) -> Later<()> {
    let (reply, later) = ctx.later();
    reply.fail(Error::temporarily_unavailable(reason));
    later
}
