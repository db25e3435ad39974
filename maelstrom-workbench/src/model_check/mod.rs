//! A bounded, explicit-state model checker. It runs the real node code through every interleaving of
//! messages, timers and faults within [`Bounds`], breadth first, and returns a counterexample if a check
//! fails.
//!
//! A node is a deterministic function of its inputs. So each *local step*, from a node's state and an input
//! to its next state and the messages it sends, is executed once and then looked up. Equal local states are
//! recognised by a fingerprint. A state of the whole cluster is only a few ids.
//!
//! From the bottom up:
//!
//! | module | job |
//! | --- | --- |
//! | [`setup`], [`scripts`], [`domain`], [`prefix`] | what is checked: nodes, clients, properties and bounds |
//! | [`participant`], [`sessions`] | nodes, services and clients as functions of their inputs |
//! | [`messages`], [`local_steps`], [`histories`] | tables that give ids to messages, local states and histories |
//! | [`state_space`] | the cluster's states, their transitions, and the checks in each |
//! | [`search`] | breadth-first search, random walks, shrinking, and the audit of merged states |
//! | [`reductions`] | which states a search leaves out |
//! | [`watch`] | the deadline and the progress of a search |
//! | [`mod@replay`] | follows a [`Trace`](crate::trace::Trace) |
//! | [`recording`], [`result`], [`coverage`] | a path as a `Run`, the verdict, and what it covers |
//!
//! This is a scheduler. The rules that it shares with timed runs are in [`harness`](crate::harness).

mod bounds;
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
mod state_space;
pub(crate) mod trace;
mod violation;
mod watch;

pub use self::{
    bounds::{Bounds, like_stateright, without_reductions},
    result::{Exploration, FailingOrder},
};
pub(crate) use self::{
    hashing::Digest,
    histories::Specification,
    ids::{Address, NodeIndex},
    recording::Recording,
    replay::replay,
    scripts::{Script, Scripts},
    search::{Plan, check},
    setup::{HashState, Oracle, Setup, TestSpec},
    state_space::{Action, Choice, ImpossibleStep, RequestError, State, StateSpace, Transition},
};
