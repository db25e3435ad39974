//! The protocols of `test_support::protocols`, as actors of Stateright.

use std::collections::{BTreeMap, BTreeSet};
use std::{borrow::Cow, fmt::Debug, hash::Hash};

use stateright::actor::register::{RegisterActor, RegisterMsg, RegisterMsg::*};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, majority, model_peers};
use stateright::semantics::{LinearizabilityTester, register::Register};
use stateright::{Checker, Expectation, Model};

/// Returns the number of states of a register with clients that put a value at one server, and get it from the next one.
pub(crate) fn states<A, M>(servers: usize, clients: usize, server: fn(Vec<Id>) -> A) -> usize
where
    A: Actor<Msg = RegisterMsg<u64, char, M>, Timer = (), Random = (), Storage = ()> + Send + Sync + 'static,
    A::State: Send + Sync,
    M: Clone + Debug + Ord + Hash + Send + Sync + 'static,
{
    ActorModel::new((), LinearizabilityTester::new(Register(char::default())))
        .actors((0..servers).map(|index| RegisterActor::Server(server(model_peers(index, servers)))))
        .actors((0..clients).map(|_| RegisterActor::Client { put_count: 1, server_count: servers }))
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "linearizable", |_, state| {
            state.history.serialized_history().is_some()
        })
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
        .checker()
        .spawn_bfs()
        .join()
        .unique_state_count()
}

type Ballot = (u32, Id);
/// A request, its sender and its value.
type Proposal = (u64, Id, char);
type Accepted = Option<(Ballot, Proposal)>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum PaxosMessage {
    Prepare(Ballot),
    Prepared(Ballot, Accepted),
    Accept(Ballot, Proposal),
    AcceptOk(Ballot),
    Decide(Ballot, Proposal),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct PaxosState {
    ballot: Ballot,
    proposal: Option<Proposal>,
    prepares: BTreeMap<Id, Accepted>,
    accepts: BTreeSet<Id>,
    accepted: Accepted,
    is_decided: bool,
}

/// Single-decree Paxos, with the ids of the other servers.
pub(crate) struct Paxos(pub(crate) Vec<Id>);

impl Actor for Paxos {
    type Msg = RegisterMsg<u64, char, PaxosMessage>;
    type State = PaxosState;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> PaxosState {
        PaxosState::default()
    }

    // Stateright takes a state for changed once `to_mut` was called.
    fn on_msg(&self, id: Id, state: &mut Cow<'_, Self::State>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        use PaxosMessage::{Accept, AcceptOk, Decide, Prepare, Prepared};
        let majority = majority(self.0.len() + 1);
        match msg {
            Get(request) if state.is_decided => {
                out.send(src, GetOk(request, state.accepted.expect("it was decided").1.2));
            }
            _ if state.is_decided => {}
            Put(request, value) if state.proposal.is_none() => {
                let state = state.to_mut();
                state.proposal = Some((request, src, value));
                state.ballot = (state.ballot.0 + 1, id);
                state.prepares = BTreeMap::from([(id, state.accepted)]);
                state.accepts.clear();
                out.broadcast(&self.0, &Internal(Prepare(state.ballot)));
            }
            Internal(Prepare(ballot)) if state.ballot < ballot => {
                out.send(src, Internal(Prepared(ballot, state.accepted)));
                state.to_mut().ballot = ballot;
            }
            Internal(Prepared(ballot, accepted)) if state.ballot == ballot => {
                let state = state.to_mut();
                state.prepares.insert(src, accepted);
                if state.prepares.len() == majority {
                    let latest = state.prepares.values().max().copied().flatten();
                    let proposal = latest.map(|latest| latest.1).or(state.proposal).expect("a proposal");
                    state.proposal = Some(proposal);
                    state.accepted = Some((ballot, proposal));
                    state.accepts.insert(id);
                    out.broadcast(&self.0, &Internal(Accept(ballot, proposal)));
                }
            }
            Internal(Accept(ballot, proposal)) if state.ballot <= ballot => {
                let state = state.to_mut();
                (state.ballot, state.accepted) = (ballot, Some((ballot, proposal)));
                out.send(src, Internal(AcceptOk(ballot)));
            }
            Internal(AcceptOk(ballot)) if state.ballot == ballot => {
                let state = state.to_mut();
                state.accepts.insert(src);
                if state.accepts.len() == majority {
                    state.is_decided = true;
                    let proposal = state.proposal.expect("a proposal");
                    out.broadcast(&self.0, &Internal(Decide(ballot, proposal)));
                    out.send(proposal.1, PutOk(proposal.0));
                }
            }
            Internal(Decide(ballot, proposal)) => {
                let state = state.to_mut();
                (state.ballot, state.accepted, state.is_decided) = (ballot, Some((ballot, proposal)), true);
            }
            _ => {}
        }
    }
}

/// A write's number, the server that gave it, and the value.
type Stored = (u64, Id, char);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum AbdMessage {
    Query(u64),
    Queried(u64, Stored),
    Record(u64, Stored),
    Recorded(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Operation {
    request: (u64, Id),
    /// What is written, and then what was read.
    value: Option<char>,
    replies: BTreeMap<Id, Stored>,
    acks: BTreeSet<Id>,
}

/// A register by Attiya, Bar-Noy and Dolev, with the ids of the other servers.
pub(crate) struct Abd(pub(crate) Vec<Id>);

impl Actor for Abd {
    type Msg = RegisterMsg<u64, char, AbdMessage>;
    type State = (Stored, Option<Operation>);
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, _: &mut Out<Self>) -> Self::State {
        ((0, id, char::default()), None)
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Self::State>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        let majority = majority(self.0.len() + 1);
        let is_current = |number, is_recorded| {
            let operation = state.1.as_ref();
            operation.is_some_and(|it| it.request.0 == number && it.acks.is_empty() != is_recorded)
        };
        match msg {
            Put(number, _) | Get(number) if state.1.is_none() => {
                let value = if let Put(_, value) = msg { Some(value) } else { None };
                let replies = BTreeMap::from([(id, state.0)]);
                let operation = Operation { request: (number, src), value, replies, acks: BTreeSet::new() };
                state.to_mut().1 = Some(operation);
                out.broadcast(&self.0, &Internal(AbdMessage::Query(number)));
            }
            Internal(AbdMessage::Query(number)) => {
                out.send(src, Internal(AbdMessage::Queried(number, state.0)))
            }
            Internal(AbdMessage::Queried(number, reply)) if is_current(number, false) => {
                let (stored, Some(operation)) = state.to_mut() else { return };
                operation.replies.insert(src, reply);
                if operation.replies.len() == majority {
                    let latest = std::mem::take(&mut operation.replies).into_values().max().expect("its own");
                    let written = operation.value.map(|value| (latest.0 + 1, id, value));
                    operation.value = written.is_none().then_some(latest.2);
                    operation.acks.insert(id);
                    let record = written.unwrap_or(latest);
                    *stored = record.max(*stored);
                    out.broadcast(&self.0, &Internal(AbdMessage::Record(number, record)));
                }
            }
            Internal(AbdMessage::Record(number, record)) => {
                out.send(src, Internal(AbdMessage::Recorded(number)));
                if record > state.0 {
                    state.to_mut().0 = record;
                }
            }
            Internal(AbdMessage::Recorded(number)) if is_current(number, true) => {
                let (_, Some(operation)) = state.to_mut() else { return };
                operation.acks.insert(src);
                if operation.acks.len() == majority {
                    let reply = operation.value.map_or(PutOk(number), |value| GetOk(number, value));
                    out.send(operation.request.1, reply);
                    state.to_mut().1 = None;
                }
            }
            _ => {}
        }
    }
}
