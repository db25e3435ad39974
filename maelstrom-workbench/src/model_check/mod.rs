//! Every order: all runs of a small cluster within some bounds, with the node that becomes the program.
//!
//! A node is a deterministic function of its inputs. So a *local step*, from a node's state with an input to its next state
//! and what it sends, is executed once, and remembered (`local_steps`). The state of the whole cluster is then a few small
//! numbers: those of the nodes' states, of the messages in flight, and of the clients' history (`state_space`). A search
//! only looks up numbers, and engines run only for new local steps.
//!
//! Equal local states are recognised by a fingerprint of the node's state and of all else that decides what it does next.

mod audit;
mod beginning;
mod bounds;
mod by_hand;
mod client;
mod clients;
mod draw;
mod explore;
mod hashing;
mod labels;
mod local_steps;
mod messages;
mod node;
mod page;
mod participant;
mod properties;
mod recording;
mod result;
mod search;
mod services;
mod shorten;
mod specification;
mod state_space;
mod verdicts;
mod walks;

pub(crate) use self::{
    beginning::Beginning,
    client::{Script, idle},
    draw::Draw,
    explore::{Scripts, Setup, explore},
    node::StartNode,
    page::{command_by_hand, is_by_hand, lines_of, write_to_terminal},
    properties::{Property, When},
    specification::Specification,
};
pub use self::{
    bounds::Bounds,
    by_hand::ByHand,
    result::{Exploration, FailingOrder},
};
