//! The HTML report of a run.
//!
//! | module | job |
//! | --- | --- |
//! | `data`, `evidence`, `figures` | what a report has, the operations that it centres on, and its figures for `results.json` |
//! | `operations`, `charts`, `steps` | what clients and nodes did |
//! | `totals` | the figures of the whole run, which the terminal shows too |
//! | `table` | the events of the table of changes |
//! | `long_states` | what stays of states that are too long for a page |
//! | `messages`, `sample`, `causality`, `propagation` | the messages that fit, and what caused them |
//! | `headline`, `story`, `clues` | the failure in one line, and the steps that led to it |
//! | `recorded_faults` | the faults in the history of a file |
//! | `log_files` | the ends of the logs of nodes |
//! | `labels`, `menu` | short names and kinds, so that the viewer has to read no sentence |
//! | `page`, `scripts` | all that in one file, with the modules of `viewer` |

mod body;
mod causality;
mod charts;
mod clues;
mod compact_json;
mod data;
mod evidence;
mod figures;
mod headline;
mod labels;
mod log_files;
mod long_states;
pub(crate) mod menu;
mod message_rows;
mod messages;
mod operations;
mod page;
mod propagation;
mod recorded_faults;
mod sample;
mod scripts;
mod steps;
mod story;
mod table;
mod text;
mod totals;
mod untagged_requests;

pub(crate) use charts::latency_quantiles;
pub use data::{ReportData, RunInfo};
pub(crate) use figures::history_figure;
pub use page::ReportPage;
pub(crate) use page::with_link_to_shrunk;
use text::escape_html;

pub use self::{
    charts::{Charts, Quantile, Rate, latencies},
    data::{Controls, FaultWindow, StoppedMessages},
    evidence::MissingValues,
    log_files::LogFiles,
    message_rows::{Delivery, MessageRow},
    messages::{Messages, TypeCounts},
    operations::{MAX_OPERATIONS, Operation},
    page::{HistoryOrigin, MAX_PAGE_SIZE, runs_page, with_assumptions},
    propagation::{PropagatedValue, Propagation, ValueTrace},
    sample::MAX_MESSAGES,
    steps::{LogEntry, States},
    story::{StoryStep, StoryTarget},
    totals::{OutcomeCounts, Totals, describe_stable_latencies},
};

use std::{ops::Range, time::Duration};

use crate::base::history::nanos::nanos;

/// Converts a time since the beginning of a run to µs by the history's clock.
fn history_time(time: Duration, history_start: Duration) -> i64 {
    let [time, start] = [time, history_start].map(|time| i64::try_from(nanos(time)).unwrap_or(i64::MAX));
    time.saturating_sub(start).div_euclid(1_000)
}

/// Returns a range of at most `max` of `count` indices around `at`. Most of the range lies before `at`, because earlier events
/// explain most.
fn window(at: usize, count: usize, max: usize) -> Range<usize> {
    let start = at.saturating_sub(max / 4 * 3).min(count.saturating_sub(max));
    start..count.min(start + max)
}

fn micros(ns: u64) -> i64 {
    i64::try_from(ns / 1_000).unwrap_or(i64::MAX)
}
