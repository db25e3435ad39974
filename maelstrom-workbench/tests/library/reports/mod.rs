//! The data and pages of reports.

mod message_kinds;
mod propagation;
pub(crate) mod report;
mod report_steps;
mod shrunk_runs;
mod statuses;
mod stored_kinds;
