//! A bounded, explicit-state model checker. It runs the real node code through every interleaving of
//! messages, timers and faults within [`Bounds`], breadth first, and returns a counterexample if a check
//! fails.
//!
//! A node is a deterministic function of its inputs. So each *local step*, from a node's state and an input
//! to its next state and the messages it sends, is executed once and then looked up. Equal local states are
//! recognised by a fingerprint. A state of the whole cluster is only a few ids.
//!
//! From the bottom up. A module imports only from those that are named before it:
//!
//! | module | job |
//! | --- | --- |
//! | [`ids`], [`hashing`], [`trace`] | ids, digests, and a trace as text |
//! | [`bounds`], [`watch`] | the bounds, the deadline and the progress of a search |
//! | [`messages`], [`prefix`] | the table of messages, and those that a timed run has left |
//! | [`reductions`] | which states a search leaves out, and why that is sound |
//! | [`scripts`], [`examples`], [`domain`] | the operations of clients |
//! | [`doubt`] | why a search without a counterexample proves nothing |
//! | [`specification`], [`setup`] | what is checked: the model, nodes, clients and properties |
//! | [`participant`], [`sessions`] | nodes, services and clients as functions of their inputs |
//! | [`violation`], [`state`], [`recording`] | what can be wrong, a state and its actions, and a path as a `Run` |
//! | [`local_steps`], [`histories`] | tables that give ids to local states and histories |
//! | [`state_space`] | the transitions between the cluster's states, and the checks in each |
//! | [`commentary`] | what the text of a counterexample says besides its steps |
//! | [`coverage`], [`result`] | what a search has covered, and its verdict |
//! | [`mod@replay`], [`debugger`] | follow a [`Trace`](crate::trace::Trace), or a person's steps |
//! | [`search`] | breadth-first search, random walks, shrinking, and the audit of merged states |
//!
//! This is a scheduler. The rules that it shares with timed runs are in [`harness`](crate::harness).

mod bounds;
mod commentary;
mod coverage;
pub(crate) mod debugger;
mod domain;
mod doubt;
mod examples;
mod hashing;
mod histories;
mod ids;
mod local_steps;
mod messages;
mod participant;
mod prefix;
mod recording;
mod reductions;
mod replay;
mod result;
mod scripts;
mod search;
mod sessions;
mod setup;
mod specification;
mod state;
mod state_space;
pub(crate) mod trace;
mod violation;
mod watch;

pub use self::{
    bounds::{Bounds, like_stateright, with_only_free_clocks},
    result::{Exploration, FailingOrder},
};
pub(crate) use self::{
    hashing::Digest,
    ids::{Address, NodeIndex},
    recording::TraceRecording,
    replay::replay,
    scripts::{Script, Scripts},
    search::{Plan, check, check_briefly},
    setup::{HashState, Oracle, Setup, TestSpec},
    specification::Specification,
    state::{Action, Choice, State, Transition},
    state_space::{ImpossibleStep, RequestError, StateSpace},
};
