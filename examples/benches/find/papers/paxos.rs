//! Multi-Paxos: L. Lamport, "Paxos Made Simple", 2001, section 3. Every node is a proposer, an acceptor and a learner.
//!
//! A proposer does not know what its node's acceptor has promised to others, until that refuses a proposal.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, Error, NodeId, Result, Ulid, oneshot, rand::RngExt};

use super::{majority, place_of};
use crate::reported::store::{Client, Command, Store, no_leader};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    /// A candidate counts a promise that was made for one of its earlier ballots.
    CountsOldPromises,
    /// A leader counts the acceptance of what it has proposed for the slot in an earlier ballot.
    CountsOldAcceptances,
    /// An acceptor that has missed the `prepare` accepts a value, and does not raise its promise.
    AcceptsWithoutPromising,
    /// A new leader proposes the value that it has accepted itself, though another has a higher ballot.
    PrefersOwnValues,
    /// A promise is only stored with the next accepted value.
    ForgetsPromises,
    /// Accepted values are stored without their ballots.
    ForgetsBallots,
    /// A new leader moves later values into a slot for which it has found none.
    ClosesGaps,
    /// A candidate counts promises, and not acceptors.
    CountsTwice,
}

/// A round, and the place of its proposer among the nodes.
type Ballot = (u64, usize);
type Slot = usize;
/// A client's command, or nothing in a gap.
type Value = Option<(Ulid, Command)>;
type Ctx = Context<Paxos>;

pub(crate) struct Paxos {
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    mistake: Option<Mistake>,
    promised: Ballot,
    accepted: BTreeMap<Slot, (Ballot, Value)>,
    chosen: BTreeMap<Slot, Value>,
    /// The first slot that the store lacks.
    applied: Slot,
    store: Store,
    /// The ballot of its last campaign.
    ballot: Ballot,
    role: Role,
    election: Duration,
    clients: BTreeMap<Ulid, Client>,
}

#[derive(Default)]
enum Role {
    #[default]
    Follower,
    Candidate {
        acceptors: Vec<NodeId>,
        found: BTreeMap<Slot, (Ballot, Value)>,
    },
    Leader {
        next: Slot,
        /// The proposals that are not chosen yet, with those who have accepted them.
        open: BTreeMap<Slot, (Value, Vec<NodeId>)>,
    },
}

#[maelstrom::node]
impl Paxos {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let mut state = State { mistake, ..State::default() };
        state.promised = ctx.storage().get("promised")?.unwrap_or_default();
        state.postpone_election(ctx);

        for (slot, ballot, value) in ctx.storage().entries(..)? {
            let ballot = if state.makes(Mistake::ForgetsBallots) { Ballot::default() } else { ballot };
            state.accepted.insert(slot, (ballot, value));
        }
        Ok(Self { state: RefCell::new(state) })
    }

    #[status]
    fn status(&self) -> String {
        let state = self.state.borrow();
        let (round, proposer) = state.ballot;
        let role = match state.role {
            Role::Follower => "follower".to_owned(),
            Role::Candidate { .. } => format!("candidate, ballot {round}.{proposer}"),
            Role::Leader { .. } => format!("leader, ballot {round}.{proposer}"),
        };

        let (round, proposer) = state.promised;
        let (accepted, applied) = (state.accepted.len(), state.applied);
        format!("{role}, promised {round}.{proposer}, accepted {accepted}, applied {applied}")
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        self.serve(ctx, Command::Read { key }).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.serve(ctx, Command::Write { key, value }).await.map(drop)
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.serve(ctx, Command::Cas { key, from, to }).await.map(drop)
    }

    async fn serve(&self, ctx: &Context<Self>, command: Command) -> Result<u64> {
        let (client, answer) = oneshot::channel();
        self.state.borrow_mut().request(ctx, command, client)?;
        answer.await.map_err(|_| Error::timeout("another node leads"))?
    }

    /// Phase 1a, for all slots from `first` on.
    #[message]
    fn prepare(&self, ctx: &Context<Self>, ballot: Ballot, first: Slot) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if ballot < state.promised {
            return Ok(());
        }

        state.promised = ballot;
        state.postpone_election(ctx);
        if !state.makes(Mistake::ForgetsPromises) {
            ctx.storage().put("promised", &ballot)?;
        }

        let accepted: Vec<_> = state.accepted.range(first..).map(|(slot, vote)| (*slot, *vote)).collect();
        ctx.peer(ctx.sender()).promise(ballot, accepted);
        Ok(())
    }

    /// Phase 1b.
    #[message]
    fn promise(
        &self,
        ctx: &Context<Self>,
        ballot: Ballot,
        accepted: Vec<(Slot, (Ballot, Value))>,
    ) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        let is_current = ballot == state.ballot || state.makes(Mistake::CountsOldPromises);
        let (counts_twice, prefers_own) =
            (state.makes(Mistake::CountsTwice), state.makes(Mistake::PrefersOwnValues));

        let Role::Candidate { acceptors, found } = &mut state.role else { return Ok(()) };
        if !is_current || acceptors.contains(ctx.sender()) && !counts_twice {
            return Ok(());
        }

        acceptors.push(ctx.sender().clone());
        for (slot, vote) in accepted {
            let highest = found.entry(slot).or_insert(vote);
            if vote.0 > highest.0 && !prefers_own {
                *highest = vote;
            }
        }

        if acceptors.len() < majority(ctx) {
            return Ok(());
        }
        let found = std::mem::take(found);
        state.lead(ctx, &found)
    }

    /// Phase 2a.
    #[message]
    fn accept(&self, ctx: &Context<Self>, ballot: Ballot, slot: Slot, value: Value) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if ballot < state.promised {
            return Ok(());
        }

        if !state.makes(Mistake::AcceptsWithoutPromising) {
            state.promised = ballot;
        }
        state.follow(ctx);
        state.accept(ctx, ballot, slot, value)?;
        ctx.peer(ctx.sender()).accepted(ballot, slot);
        Ok(())
    }

    /// Phase 2b.
    #[message]
    fn accepted(&self, ctx: &Context<Self>, ballot: Ballot, slot: Slot) {
        let state = &mut *self.state.borrow_mut();
        let is_current = ballot == state.ballot || state.makes(Mistake::CountsOldAcceptances);

        let Role::Leader { open, .. } = &mut state.role else { return };
        let Some((value, acceptors)) = open.get_mut(&slot) else { return };
        if !is_current || acceptors.contains(ctx.sender()) {
            return;
        }

        acceptors.push(ctx.sender().clone());
        if acceptors.len() >= majority(ctx) {
            let value = *value;
            open.remove(&slot);
            state.learn(slot, value);
        }
    }

    /// The leader is alive, and knows the values of all slots before `applied`.
    #[message]
    fn heartbeat(&self, ctx: &Context<Self>, ballot: Ballot, applied: Slot) {
        let state = &mut *self.state.borrow_mut();
        if ballot < state.promised {
            return;
        }

        state.follow(ctx);
        if state.applied < applied {
            ctx.peer(ctx.sender()).catch_up(state.applied);
        }
    }

    #[message]
    fn catch_up(&self, ctx: &Context<Self>, first: Slot) {
        let state = self.state.borrow();
        let values: Vec<_> = state.chosen.range(first..).map(|(slot, value)| (*slot, *value)).collect();
        ctx.peer(ctx.sender()).chosen(values);
    }

    #[message]
    fn chosen(&self, values: Vec<(Slot, Value)>) {
        let state = &mut *self.state.borrow_mut();
        for (slot, value) in values {
            state.learn(slot, value);
        }
    }

    #[every(100ms)]
    fn tick(&self, ctx: &Context<Self>) -> Result<()> {
        let state = &mut *self.state.borrow_mut();

        if let Role::Leader { open, .. } = &state.role {
            ctx.peers(ctx.others()).heartbeat(state.ballot, state.applied);
            for (slot, (value, _)) in open.iter().take(4) {
                ctx.peers(ctx.others()).accept(state.ballot, *slot, *value);
            }
        } else if ctx.now() >= state.election {
            state.campaign(ctx)?;
        }
        Ok(())
    }
}

impl State {
    fn makes(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn postpone_election(&mut self, ctx: &Ctx) {
        self.election = ctx.now() + Duration::from_millis(ctx.rng().random_range(300..600));
    }

    fn follow(&mut self, ctx: &Ctx) {
        self.role = Role::Follower;
        self.clients.clear();
        self.postpone_election(ctx);
    }

    fn campaign(&mut self, ctx: &Ctx) -> Result<()> {
        let place = place_of(ctx.id(), ctx.node_ids()).expect("a node is in its cluster");
        self.follow(ctx);
        self.ballot = (self.promised.0 + 1, place);
        self.promised = self.ballot;
        ctx.storage().put("promised", &self.promised)?;

        let found = self.accepted.range(self.applied..).map(|(slot, vote)| (*slot, *vote)).collect();
        self.role = Role::Candidate { acceptors: vec![ctx.id().clone()], found };
        ctx.peers(ctx.others()).prepare(self.ballot, self.applied);
        Ok(())
    }

    /// Proposes again what may have been chosen, and fills the gaps in between.
    fn lead(&mut self, ctx: &Ctx, found: &BTreeMap<Slot, (Ballot, Value)>) -> Result<()> {
        self.role = Role::Leader { next: self.applied, open: BTreeMap::new() };

        let end = found.last_key_value().map_or(0, |(slot, _)| slot + 1);
        for slot in self.applied..end {
            match found.get(&slot) {
                Some((_, value)) => self.propose(ctx, *value)?,
                None if self.makes(Mistake::ClosesGaps) => {}
                None => self.propose(ctx, None)?,
            }
        }
        Ok(())
    }

    fn request(&mut self, ctx: &Ctx, command: Command, client: Client) -> Result<()> {
        if !matches!(self.role, Role::Leader { .. }) {
            return Err(no_leader());
        }

        let id = ctx.ulid();
        self.clients.insert(id, client);
        self.propose(ctx, Some((id, command)))
    }

    fn propose(&mut self, ctx: &Ctx, value: Value) -> Result<()> {
        let Role::Leader { next, open } = &mut self.role else { return Ok(()) };
        let slot = *next;
        *next += 1;
        open.insert(slot, (value, vec![ctx.id().clone()]));

        ctx.peers(ctx.others()).accept(self.ballot, slot, value);
        if self.ballot < self.promised {
            self.follow(ctx);
            return Ok(());
        }
        self.accept(ctx, self.ballot, slot, value)
    }

    fn accept(&mut self, ctx: &Ctx, ballot: Ballot, slot: Slot, value: Value) -> Result<()> {
        self.accepted.insert(slot, (ballot, value));
        ctx.storage().append(&(slot, ballot, value))?;
        ctx.storage().put("promised", &self.promised)
    }

    fn learn(&mut self, slot: Slot, value: Value) {
        self.chosen.entry(slot).or_insert(value);

        while let Some(value) = self.chosen.get(&self.applied) {
            self.applied += 1;
            let Some((id, command)) = value else { continue };

            let answer = self.store.apply(*command);
            if let Some(client) = self.clients.remove(id) {
                let _ = client.send(answer);
            }
        }
    }
}
