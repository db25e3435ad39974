//! Protocols apart from their nodes: in simulations, and as descriptions.

#![allow(clippy::unwrap_used)]

mod descriptions;
mod indexes;
mod openapi;
mod peers_only;
mod simulations;
