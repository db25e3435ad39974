//! What hosts and operators conclude from the reports of all hosts. Nothing here does input or output, or reads a clock, so `tests` can
//! run generated histories of an operator's slips.
//!
//! | File | Question |
//! | --- | --- |
//! | `clusters.rs` | Which of several clusters under one name is the service? |
//! | `admission.rs` | May this host run, and take requests? `neighbours.rs` has what it knows of the others. |
//! | `roll.rs` | Who leads, and may a cluster be created or a node be added? |
//! | `serving.rs` | Would a client of this host be served? |
//! | `network.rs` | Can the members reach each other, and for how long do their certificates last? |
//! | `health.rs` | Would the service survive the loss of a member? `findings.rs` has the answers' texts. |

mod admission;
mod clusters;
mod findings;
mod health;
mod neighbours;
mod network;
mod roll;
mod serving;
#[cfg(test)]
mod tests;

#[cfg(feature = "cli")]
pub(crate) use self::roll::ID_RULE;
pub(crate) use self::{
    admission::{Admission, Contents, Decision, Refusal},
    health::{Checks, Health},
    neighbours::{Neighbours, ROLL_CALL_INTERVAL},
    network::{problems_of_operator, require_links},
    roll::{HOW_TO_START_OVER, Roll},
    serving::{check_health, check_readiness},
};
