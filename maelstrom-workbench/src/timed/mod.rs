//! The timed scheduler: one run that a seed draws, and its event loop in virtual time.
//!
//! | module | job |
//! | --- | --- |
//! | [`config`] | all that decides a run, besides its nodes and its workload |
//! | [`cluster`] | a run without its nodes: phases, clients, and faults on top of the network |
//! | [`backend`] | the event loop of a simulation, which steps nodes and their disks |
//! | [`transcript`] | a digest of each step, by which reruns are compared |
//! | [`feedback`] | the timers and the rare moments of a run, which guide a search |
//! | [`control`] | reruns that tell whether a failure is due to the load |
//! | [`strategy`] | ways to choose the load and the faults of a run, a file for each |
//! | [`search`] | randomized search: the order of its runs, and what they have covered |
//!
//! Nothing in `cluster`, or in the code that it uses, does any input or output or reads a clock. So one `Cluster` serves both
//! virtual and real time.

pub(crate) mod backend;
pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod control;
pub(crate) mod feedback;
pub(crate) mod search;
pub(crate) mod strategy;
pub(crate) mod transcript;
