//! What hosts and operators conclude from the reports of all hosts. Nothing here does input or output, or reads a clock, so `tests` can
//! run generated histories of an operator's slips.
//!
//! | File | Question |
//! | --- | --- |
//! | `clusters.rs` | Which of several clusters under one name is the service? |
//! | `admission.rs` | May this host run, and take requests? `neighbours.rs` has what it knows of the others. |
//! | `reports.rs` | Who leads, and may a cluster be created or a node be added? |
//! | `serving.rs` | Would a client of this host be served? |
//! | `network.rs` | Can the members reach each other, and for how long do their certificates last? |
//! | `health.rs` | Would the service survive the loss of a member? `findings.rs` has the answers' texts. |

mod admission;
mod clusters;
pub(crate) mod crashes;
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

#[cfg(feature = "cli")]
pub(crate) use self::reports::ID_RULE;
pub(crate) use self::{
    admission::{Admission, Contents, Decision, Refusal},
    health::{Checks, Health},
    neighbours::{Neighbours, STATUS_POLL_INTERVAL},
    network::{problems_of_operator, require_links},
    reports::{HOW_TO_START_OVER, Reports},
    serving::{check_health, check_readiness},
};
