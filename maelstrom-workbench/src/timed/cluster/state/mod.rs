//! The parts of a cluster's state. None of them uses another one, or the cluster.

mod main_phase;
mod nodes;
mod observations;
mod pending_requests;
mod recovery_clock;
mod silence;
mod strays;
mod volume;
mod workers;

pub(super) use self::{
    main_phase::MainPhase,
    nodes::{EarlyMessage, Nodes},
    observations::{FailingOperations, Observations},
    pending_requests::{PendingRequests, Requester, TimedOut},
    silence::{Request, Silence, Silent},
    strays::{Flaw, Stray, Strays},
    volume::{MAX_KEPT_BYTES, Volume},
};
