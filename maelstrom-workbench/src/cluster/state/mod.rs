//! The parts of a cluster's state. None of them uses another one, or the cluster.

mod main_phase;
mod nodes;
mod observations;
mod pending_requests;
mod silence;

pub(super) use self::{
    main_phase::MainPhase,
    nodes::Nodes,
    observations::Observations,
    pending_requests::{PendingRequests, Requester},
    silence::{Request, Silence, Silent},
};
