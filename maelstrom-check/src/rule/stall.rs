//! Detects runs that end with nothing but timeouts, as after a deadlock.
//!
//! The share of failed requests does not show that, because clients that wait send few.

use std::collections::BTreeMap;

use super::{MIN_SILENT_REQUESTS, is_undisturbed};
use crate::{
    Quirk,
    checker::{Options, Warning},
    history::{History, Kind, requests::sent_requests},
};

/// The minimum number of timeouts at the end that count as a stall, if there was no timeout before.
const MIN_TIMEOUTS: usize = 2;

/// A group of operations, selected by node and function. `None` matches all, so wider groups sort first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Group<'h> {
    node: Option<&'h str>,
    f: Option<&'h str>,
}

/// The timeouts of a group, before and after its last answer.
#[derive(Default)]
struct Timeouts {
    has_answer: bool,
    before: usize,
    after: usize,
}

/// Returns a warning if a history has no faults, and operations that were answered at first only time out in the end: all of
/// them, or those of a function or a node.
pub fn stall(history: &History, options: &Options) -> Option<Warning> {
    let entries = || history.outline().client_operations().map(|(_, entry)| entry);
    let is_timeout = |error: Option<&str>| matches!(error, Some("net-timeout" | "timeout"));
    if !is_undisturbed(history, options) || !entries().any(|entry| is_timeout(entry.error_name())) {
        return None;
    }

    let mut groups: BTreeMap<Group<'_>, Timeouts> = BTreeMap::new();
    for end in entries().filter(|entry| entry.kind != Kind::Invoke && sent_requests(entry).next().is_some()) {
        for node in [None].into_iter().chain(history.node_of(end.process).map(Some)) {
            for f in [None, Some(&*end.f)] {
                groups.entry(Group { node, f }).or_default().add(is_timeout(end.error_name()));
            }
        }
    }

    let (Group { node, f }, timeouts) =
        groups.into_iter().find(|(_, timeouts)| timeouts.is_stall(options))?;
    let of_function = f.map_or_default(|f| format!(" `{f}`"));
    let at_node = node.map_or_default(|node| format!(" at {node}"));

    let text = format!(
        "the last {}{of_function} operations{at_node} all timed out, though the history has no faults: look for a deadlock, \
         or a handler that never replies",
        timeouts.after
    );
    Some(Warning::new(Quirk::UncountedRequests, text, 1))
}

impl Timeouts {
    fn add(&mut self, is_timeout: bool) {
        if is_timeout {
            self.after += 1;
        } else {
            *self = Self { has_answer: true, before: self.before + self.after, after: 0 };
        }
    }

    /// Whether the timeouts at the end indicate a stall. More are needed if there were earlier timeouts, or if a scenario may
    /// want them. A group without any answer is not a stall, and is reported as missing evidence instead.
    fn is_stall(&self, options: &Options) -> bool {
        let is_unusual = !options.may_fail && self.after >= MIN_TIMEOUTS + self.before;
        self.has_answer && (is_unusual || self.after >= MIN_SILENT_REQUESTS)
    }
}
