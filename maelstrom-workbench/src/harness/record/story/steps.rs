//! Formats the steps of a story as lines. If there are too many, it keeps the last ones, and prefers those
//! that had an effect.

use maelstrom_check::__private::CompactSort;

use super::{
    entry::{self, Entry, StoryTarget},
    statuses::Statuses,
};
use crate::harness::checker::format;

/// The maximum time between steps, in ns, at which they count as one event, such as a kill and its restart.
const SAME_TIME: u64 = 2_000_000;
/// However long a story is, it keeps this many operations, and this many steps of faults.
const MIN_OPERATIONS: usize = 4;
const MIN_FAULTS: usize = 6;
/// The maximum number of faults of single messages that a story lists.
const MAX_MESSAGE_FAULTS: usize = 8;

pub(super) struct ToldStep {
    /// In ns by the history's clock.
    pub(super) time: u64,
    /// The step's position in the history.
    pub(super) position: usize,
    pub(super) kind: StepKind,
    pub(super) text: String,
    pub(super) target: StoryTarget,
}

/// The kinds of operations are ordered by how informative they are.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StepKind {
    /// An operation that has surely had no effect.
    Refused,
    Operation,
    /// An operation that shows the failure, or that a node was serving when it failed.
    Blamed,
    MessageFault,
    Fault,
}

/// The steps that are told, in the order of time, and the numbers of the others.
pub(super) struct Steps {
    pub(super) told: Vec<ToldStep>,
    /// The messages that lasting faults have hit. They are listed only if every detail fits.
    pub(super) hit_messages: Vec<Entry>,
    pub(super) further_operations: usize,
    pub(super) further_faults: usize,
}

/// How many lines the steps may take.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    /// Each change of a status has its own time.
    Full,
    /// The changes between two steps share a line, and so do the faults of one moment.
    Joined,
}

impl StepKind {
    fn is_fault(self) -> bool {
        matches!(self, Self::MessageFault | Self::Fault)
    }
}

impl Steps {
    /// Returns their number, with those that are not told.
    pub(super) fn length(&self) -> usize {
        self.told.len() + self.further_operations + self.further_faults
    }

    /// Returns a line for each step, and for the changes of statuses between them. If some are left out, the first line counts them.
    pub(super) fn into_lines(mut self, statuses: &Statuses<'_>, max_lines: usize) -> Vec<String> {
        let whole = self.lines(statuses, Detail::Full);
        if whole.len() <= max_lines && self.count(|kind| kind == StepKind::MessageFault) <= MAX_MESSAGE_FAULTS
        {
            return whole;
        }

        while self.count(|kind| kind == StepKind::MessageFault) > MAX_MESSAGE_FAULTS {
            self.leave_out_first(|kind| kind == StepKind::MessageFault);
        }
        loop {
            let lines = self.lines(statuses, Detail::Joined);
            if lines.len() <= max_lines || !self.leave_out_one() {
                return lines;
            }
        }
    }

    /// Removes one of the least informative steps. Returns whether there was a step that the story can do without.
    fn leave_out_one(&mut self) -> bool {
        let has_spare_operations = self.count(|kind| !kind.is_fault()) > MIN_OPERATIONS;
        let has_spare_faults = self.count(StepKind::is_fault) > MIN_FAULTS;
        let is_spare = |kind: StepKind| match kind {
            StepKind::Refused | StepKind::Blamed => false,
            StepKind::Operation => has_spare_operations,
            StepKind::MessageFault | StepKind::Fault => has_spare_faults,
        };

        self.leave_out_first(|kind| kind == StepKind::Refused)
            || self.leave_out_first(is_spare)
            || has_spare_operations && self.leave_out_first(|kind| kind == StepKind::Blamed)
    }

    fn leave_out_first(&mut self, is_spare: impl Fn(StepKind) -> bool) -> bool {
        let Some(position) = self.told.iter().position(|step| is_spare(step.kind)) else { return false };

        if self.told.remove(position).kind.is_fault() {
            self.further_faults += 1;
        } else {
            self.further_operations += 1;
        }
        true
    }

    fn count(&self, is_counted: impl Fn(StepKind) -> bool) -> usize {
        self.told.iter().filter(|step| is_counted(step.kind)).count()
    }

    fn lines(&self, statuses: &Statuses<'_>, detail: Detail) -> Vec<String> {
        let entries = self.entries(statuses, detail);
        self.omission().into_iter().chain(entry::lines(&entries)).collect()
    }

    pub(super) fn entries(&self, statuses: &Statuses<'_>, detail: Detail) -> Vec<Entry> {
        let is_joined = detail == Detail::Joined;
        let has_omission = self.length() > self.told.len();
        let mut describer = statuses.describer(is_joined);
        let mut entries: Vec<Entry> = Vec::new();
        let mut previous: Option<&ToldStep> = None;

        for step in &self.told {
            let since = previous.map_or(0, |previous| previous.time);
            let is_same_event = previous.is_some() && step.time <= since + SAME_TIME;
            let follows_fault = previous.is_some_and(|previous| previous.kind.is_fault());

            if !is_same_event {
                // The statuses with which nodes begin come before a step at the very beginning.
                let changes = describer.tell(step.time.max(1), previous.is_none() && has_omission);
                entries.extend(changes);
            }
            match entries.last_mut() {
                Some(last) if is_joined && is_same_event && follows_fault && step.kind.is_fault() => {
                    last.text.extend(["; ", &step.text]);
                }
                _ => entries.push(Entry::new(step.time, step.text.clone(), step.target.clone())),
            }
            previous = Some(step);
        }

        entries.extend(describer.tell(u64::MAX, false));
        if !is_joined {
            entries.extend_from_slice(&self.hit_messages);
        }

        // A change within one event was told after it.
        entries.compact_sort_by_key(|entry| entry.time);
        entries
    }

    /// Says what the list lacks, if anything.
    fn omission(&self) -> Option<String> {
        let counts = [(self.further_operations, "more operation"), (self.further_faults, "more fault event")];
        let lacking = counts.into_iter().filter(|(count, _)| *count > 0);
        let lacking: Vec<String> = lacking.map(|(count, noun)| format::count(count, noun)).collect();

        (!lacking.is_empty()).then(|| format!("(the report has {})", lacking.join(" and ")))
    }
}
