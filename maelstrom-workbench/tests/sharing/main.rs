//! Protocols apart from their nodes: in simulations, and as descriptions.

#![allow(clippy::unwrap_used)]

mod descriptions;
mod indexes;
mod openapi;
mod openapi_forms;
mod openapi_names;
mod peers_only;
mod simulations;
