//! The data and pages of reports.

mod message_kinds;
mod propagation;
mod report;
mod report_steps;
mod statuses;
