//! Tests of protocols that are declared separately from their nodes: in simulations, and as descriptions.

mod descriptions;
mod indexes;
mod modules;
mod openapi;
mod openapi_forms;
mod openapi_names;
mod peers_only;
mod simulations;
