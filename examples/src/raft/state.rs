//! The state of a node (figure 2).

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Error, NodeId, Result, Timer, Ulid, oneshot, storage::Storage};

use super::{Index, Raft, Request, Rules, StateMachine, Term, log::Log, machine, members};

/// The key of term and vote in the storage. They share one, because they change together.
pub(super) const VOTE: &str = "vote";

type AnswerSender<S> = oneshot::Sender<Result<<S as StateMachine>::Answer>>;

#[derive(Debug)]
pub(super) struct State<S: StateMachine> {
    // Persistent, like the log: stored before any reply is sent.
    pub(super) term: Term,
    pub(super) voted_for: Option<NodeId>,
    pub(super) log: Log<S::Command>,

    // Volatile. A restarted node applies the log to a new state machine.
    pub(super) commit_index: Index,
    pub(super) last_applied: Index,
    pub(super) machine: S,
    /// The answer to each request, for duplicates (§8). It is part of the replicated state.
    pub(super) answers: BTreeMap<Ulid, Result<S::Answer>>,
    pub(super) role: Role<S>,
    /// Starts an election when it expires.
    pub(super) election: Timer,
    /// Requests that wait for the entry with this index.
    pub(super) proposals: BTreeMap<Index, Proposal<S>>,
}

#[derive(Debug)]
pub(super) enum Role<S: StateMachine> {
    Follower { leader: Option<NodeId> },
    Candidate { votes: BTreeSet<NodeId> },
    Leader(Leadership<S>),
}

/// The state of a leader. When the role changes it is dropped, which fails the pending reads.
#[derive(Debug)]
pub(super) struct Leadership<S: StateMachine> {
    pub(super) followers: BTreeMap<NodeId, Progress>,
    /// The last index at the election. When it is committed, this leader knows all committed entries.
    pub(super) start: Index,
    /// In order of arrival.
    pub(super) reads: Vec<Read<S>>,
}

#[derive(Clone, Debug)]
pub(super) struct Progress {
    /// The next entry to send, and the last one that the follower is known to have.
    pub(super) next_index: Index,
    pub(super) match_index: Index,
    /// When the last request without a reply was sent.
    pub(super) asked: Option<Duration>,
    /// When the last request with a reply was sent. At that time the follower had no other leader.
    pub(super) confirmed: Duration,
}

#[derive(Debug)]
pub(super) struct Proposal<S: StateMachine> {
    pub(super) term: Term,
    pub(super) answer: AnswerSender<S>,
}

#[derive(Debug)]
pub(super) struct Read<S: StateMachine> {
    pub(super) command: S::Command,
    /// The index that must be applied before.
    pub(super) index: Index,
    /// When the command arrived, which a majority must then confirm. `None` if no confirmation is needed.
    pub(super) came: Option<Duration>,
    pub(super) answer: AnswerSender<S>,
}

impl<S: StateMachine> State<S> {
    pub(super) fn restore<R: Rules>(storage: &Storage<'_>, election: Timer) -> Result<Self> {
        let vote = if R::remembers_vote() { storage.get(VOTE)? } else { None };
        let (term, voted_for) = vote.unwrap_or_default();
        Ok(Self {
            term,
            voted_for,
            log: Log::restore(storage)?,
            commit_index: 0,
            last_applied: 0,
            machine: S::default(),
            answers: BTreeMap::new(),
            role: Role::Follower { leader: None },
            election,
            proposals: BTreeMap::new(),
        })
    }

    pub(super) fn vote<R: Rules>(
        &mut self,
        ctx: &Context<Raft<S, R>>,
        term: Term,
        candidate: Option<NodeId>,
    ) -> Result<()> {
        // A term is the first thing that a node stores.
        members::remember(&ctx.storage(), ctx.node_ids())?;

        (self.term, self.voted_for) = (term, candidate);
        ctx.storage().put(VOTE, &(self.term, &self.voted_for))
    }

    /// Applies newly committed entries (§5.3), and replies to the requests that wait for them.
    pub(super) fn commit<R: Rules>(&mut self, ctx: &Context<Raft<S, R>>, index: Index) {
        self.commit_index = self.commit_index.max(index);
        let unapplied = self.commit_index - self.last_applied;
        for entry in self.log.after(self.last_applied).iter().take(unapplied) {
            self.last_applied += 1;
            let answer = entry.request.as_ref().map(|Request { id, command }| {
                self.answers.entry(*id).or_insert_with(|| machine::answer(&mut self.machine, ctx, command))
            });
            let Some(proposal) = self.proposals.remove(&self.last_applied) else { continue };
            // If the entry is from another term, the request was not executed here, and its index is taken.
            let answer = answer.filter(|_| entry.term == proposal.term);
            // The client may have given up.
            let _ = proposal.answer.send(answer.cloned().unwrap_or_else(|| Err(not_leader())));
        }
    }

    /// Replies to the reads that a majority has confirmed, and whose index is applied.
    pub(super) fn answer_reads<R: Rules>(&mut self, ctx: &Context<Raft<S, R>>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let confirmed = leadership.confirmed();
        let last_applied = self.last_applied;
        let is_due = |read: &mut Read<S>| read.came <= Some(confirmed) && read.index <= last_applied;
        for read in leadership.reads.extract_if(.., is_due) {
            let _ = read.answer.send(machine::answer(&mut self.machine, ctx, &read.command));
        }
    }
}

impl<S: StateMachine> Leadership<S> {
    /// Returns the last index that a majority has; that of this node is `last_index`.
    pub(super) fn replicated(&self, last_index: Index) -> Index {
        self.of_majority(last_index, |follower| follower.match_index)
    }

    /// Returns until when a majority had no other leader, or the maximum if this node alone is a majority.
    fn confirmed(&self) -> Duration {
        self.of_majority(Duration::MAX, |follower| follower.confirmed)
    }

    /// Returns the greatest value that a majority has reached.
    fn of_majority<T: Ord>(&self, own: T, of: impl Fn(&Progress) -> T) -> T {
        let mut values: Vec<T> = self.followers.values().map(of).chain([own]).collect();
        values.sort_unstable();
        let minority = (values.len() - 1) / 2;
        values.swap_remove(minority)
    }
}

/// Returns the error of a node that is not the leader.
pub(super) fn not_leader() -> Error {
    Error::temporarily_unavailable("this node is not the leader")
}
