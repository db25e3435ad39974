//! Raft: a log that is replicated on a majority of nodes, and a state machine that all of them run on it.
//!
//! Read this code next to D. Ongaro and J. Ousterhout, *In Search of an Understandable Consensus Algorithm (Extended
//! Version)*, 2014. Sections and figures refer to that paper. Figure 2 is its summary: the state is in `state`, and
//! `election` and `replication` each have one of the two RPCs, with its timer and its rules for servers. `log` has the log
//! matching of §5.3, `clients` the interaction with clients (§8), and `rules` five rules that are easy to get wrong.
//!
//! **Persistence.** Term, vote and log are in `ctx.storage()`. Messages are sent only after the data that their handler
//! has stored is durable. So a crash cannot revoke a vote or an acknowledged entry, and a leader may count itself
//! immediately.
//!
//! **Forwarding.** Any node accepts a client's request, and forwards it to the leader. Each request has an id, so that
//! it can be retried and the network may duplicate it: the command is still executed only once (§8).
//!
//! **Batching.** A follower receives as many missing entries as fit in one message (`sizes`), and the next ones after it
//! has replied. So a higher load makes each command cheaper: with five nodes and a latency of 10 ms, a command takes 2.7
//! messages between nodes at 300 commands per second, and 1.7 at 5,000, of which 1.6 are for forwarding. Reads are
//! batched in the same way: they wait for a reply to a request that was sent after they arrived.
//!
//! **Not implemented.** The log is never compacted (§7), and a restarted node applies all of it again. The cluster's
//! members do not change (§6): all of `node_ids` vote, whatever their role, and none may lose its disk. A node refuses to start
//! with other `node_ids` than those of its data; data from a release that did not store them takes those of its next start. A new
//! version of the state machine applies old commands by its new rules, and an old version drops the fields that it does not know. So
//! this Raft is for learning. For a service, use `maelstrom-replicated`.

mod clients;
mod election;
mod log;
mod machine;
mod members;
mod migration;
mod replication;
mod rules;
mod sizes;
mod state;
#[cfg(test)]
mod tests;

use std::{fmt, marker::PhantomData, ops::Range, time::Duration};

use maelstrom::{Context, Handle, Result};

use self::{
    election::election_timer,
    state::{Role, State},
};
pub use self::{
    log::{Entry, Request},
    machine::StateMachine,
    migration::migrate_to_part,
    rules::{Paper, Rules},
};

/// A term, from 1.
pub type Term = u64;
/// An index of the log, from 1. 0 is before the first entry.
pub type Index = usize;

/// How long a follower waits for the leader before it starts an election: longer than an election takes (§5.6), but
/// short for clients.
const ELECTION_TIMEOUT: Range<Duration> = Duration::from_millis(300)..Duration::from_millis(600);
/// The interval of a leader's heartbeats: so short that losing a few does not cause an election.
const HEARTBEAT: Duration = Duration::from_millis(50);
/// Clients wait for five seconds.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(5);

/// A node of the cluster, with its copy of the state machine. It is a part of the node that handles the clients' requests,
/// and [`run`](Self::run)s their commands. `R` is for tests, which break its rules.
pub struct Raft<S: StateMachine, R = Paper> {
    state: State<S>,
    /// Whether a task that sends new entries is scheduled.
    flushes: bool,
    rules: PhantomData<fn() -> R>,
}

#[maelstrom::node(peers_only, handlers(election, replication))]
impl<S: StateMachine, R: Rules> Raft<S, R> {
    /// Every node starts as a follower (§5.2), with its stored state.
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        members::check(&ctx.storage(), ctx.node_ids())?;

        let state = State::restore::<R>(&ctx.storage(), election_timer(ctx))?;
        Ok(Self { state, flushes: false, rules: PhantomData })
    }

    /// Executes a command that another node has forwarded. If this node is not the leader, or no longer, returns error
    /// 11, and the command is not executed.
    #[rpc(reply(answer))]
    async fn execute(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        request: Request<S::Command>,
    ) -> Result<S::Answer> {
        let is_read_only = S::is_read_only(&request.command);
        let answer = if is_read_only {
            Self::read(node, ctx, request.command).await
        } else {
            Self::propose(node, ctx, request).await
        };
        sizes::check_answer(answer, is_read_only)
    }

    #[status]
    fn role_and_term(&self) -> String {
        let role = match self.state.role {
            Role::Follower { .. } => "follower",
            Role::Candidate { .. } => "candidate",
            Role::Leader(_) => "leader",
        };
        format!("{role}, term {}", self.state.term)
    }
}

/// What properties in tests see of a node.
#[derive(Clone, Debug)]
pub struct Status<C> {
    /// The node's current term.
    pub term: Term,
    /// Whether it is the leader in this term.
    pub leads: bool,
    /// The log.
    pub log: Vec<Entry<C>>,
    /// The number of entries that the node knows to be committed.
    pub committed: usize,
}

impl<S: StateMachine, R> Raft<S, R> {
    /// Returns the state of the node, for properties in tests.
    pub fn status(&self) -> Status<S::Command> {
        let state = &self.state;
        Status {
            term: state.term,
            leads: matches!(state.role, Role::Leader(_)),
            log: state.log.after(0).to_vec(),
            committed: state.commit_index,
        }
    }
}

/// All of its state, so that a search of every order of events knows which states are equal.
impl<S: StateMachine, R> fmt::Debug for Raft<S, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { state, flushes, .. } = self;
        f.debug_struct("Raft").field("state", state).field("flushes", flushes).finish()
    }
}
