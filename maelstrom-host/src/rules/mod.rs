//! The decision rules that hosts and operators apply to the reports of all hosts. No rule does I/O or reads a
//! clock, so `tests` can run generated histories of an operator's mistakes. `report.rs`, `identity.rs` and
//! `failing_timers.rs` have the facts that the rules use.
//!
//! | File | Question |
//! | --- | --- |
//! | `clusters.rs` | Which of several clusters under one name is the service? |
//! | `admission.rs` | May this host run, and take requests? `neighbours.rs` has what it knows of the others. |
//! | `reports.rs` | Who leads, and may a cluster be created or a node be added? |
//! | `serving.rs` | Would a client of this host be served? |
//! | `network.rs` | Can the members reach each other, and for how long do their certificates last? |
//! | `trust.rs` | Has each host followed a change of the authority? |
//! | `crashes.rs` | Which request or timer is to blame for a crash? |
//! | `disk.rs` | Has a node's disk enough space for its storage? |
//! | `copies.rs` | Which data from before a migration does a node keep? |
//! | `health.rs` | Would the service survive the loss of a member? `findings.rs` has the answers' texts. |

mod admission;
mod clusters;
pub(crate) mod copies;
pub(crate) mod crashes;
pub(crate) mod disk;
pub(crate) mod failing_timers;
mod findings;
mod health;
pub(crate) mod identity;
mod neighbours;
mod network;
pub(crate) mod report;
mod reports;
mod serving;
#[cfg(test)]
mod tests;
mod trust;

pub(crate) use self::{
    admission::{Admission, Contents, Decision, Refusal},
    health::{Checks, Health, OperatorView},
    neighbours::{Neighbours, STATUS_POLL_INTERVAL},
    network::require_links,
    reports::{HOW_TO_START_OVER, Reports},
    serving::{check_health, check_serving},
    trust::Trust,
};
#[cfg(feature = "cli")]
pub(crate) use self::{network::EXPIRY_WARNING_S, reports::ID_RULE};
