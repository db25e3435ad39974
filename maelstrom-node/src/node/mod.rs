//! The programming model: the `Node` trait, and the API that handlers use. The code that `#[maelstrom::node]`
//! generates is written against this layer.
//!
//! This layer may use `base`, `storage`, `delivery`, `shared_state` and `task`. It does not run a node: `engine` does.
//!
//! | Module | Job |
//! | --- | --- |
//! | [`definition`] | the trait `Node`, which the macro implements |
//! | [`context`] | `Context`, with which a handler sends messages, sets timers and spawns tasks |
//! | [`client`] | requests to other nodes and to Maelstrom's services |
//! | [`durable`] | fields that survive a restart, and their indexes |
//! | [`atomic`] | handlers that take effect completely or not at all |
//! | [`part`], [`protocol`] | a node within another node, and a set of messages that several nodes can handle |
//! | [`checks`] | invariants, and what else a test checks after each handler |
//! | [`description`] | a node's messages as data, for `describe`, derived tests and OpenAPI |
//! | [`advice`] | how to fix a handler that can't read its message |
//! | [`event_name`] | the name of an event's handler, for warnings, notices and hosts |
//! | [`any_node`], [`participant`] | a node without its type, and typed calls to such a node |
//!
//! These modules import each other, because their types are defined by each other. A `Node` has handlers that take a `Context`,
//! and a `Context` returns the node's client. A part is itself a node, and a transaction undoes the durable fields of all parts.

mod advice;
pub(crate) mod any_node;
pub(crate) mod atomic;
pub(crate) mod checks;
pub(crate) mod client;
pub(crate) mod context;
pub(crate) mod definition;
pub(crate) mod description;
pub(crate) mod durable;
pub(crate) mod event_name;
pub(crate) mod part;
pub(crate) mod participant;
pub(crate) mod protocol;
pub(crate) mod unknown_methods;
