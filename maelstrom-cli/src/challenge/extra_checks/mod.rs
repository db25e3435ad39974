//! Checks for mistakes that Maelstrom's checkers can't see. They leave the verdict of each run as it is.
//!
//! `settled.rs` makes a run that ends with reads at all nodes. `transactions.rs` and `commits.rs` look at histories.

mod commits;
mod settled;
mod transactions;

use std::{collections::BTreeSet, io, time::Duration};

use maelstrom_check::__private::has_remote_read;
use maelstrom_workbench::{
    checker::Verdict,
    history::{History, Kind, Operation},
};

use super::evaluation::Assessment;
use crate::arguments::Plan;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExtraCheck {
    /// A warning: a transaction has to read its own writes.
    OwnWrites,
    /// A criterion: writes reach another node. Also a warning: the copies become equal.
    Replication,
    /// A warning: each node lists the offsets that were committed at another.
    SharedCommits,
}

/// What the checks have found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) criteria: Vec<Assessment>,
    pub(super) warnings: Vec<Warning>,
    /// The signal that has interrupted a run.
    pub(super) signal: Option<i32>,
}

#[derive(Debug, PartialEq)]
pub(super) struct Warning {
    pub(super) text: String,
    /// The operations that show it, one in each line.
    pub(super) operations: Vec<String>,
}

const REPLICATED: &str = "replicated";

impl ExtraCheck {
    /// Returns the name of its criterion, if it has one.
    pub(super) fn describe(self) -> Option<String> {
        (self == Self::Replication).then(|| REPLICATED.to_owned())
    }
}

impl Findings {
    /// Checks a solution that has passed fly.io's tests with these histories. `plan` is one of those tests.
    pub(super) fn of(checks: &[ExtraCheck], plan: &Plan, histories: &[&History]) -> io::Result<Self> {
        let mut findings = Self::default();

        for check in checks {
            let outcome = match check {
                ExtraCheck::OwnWrites => {
                    findings
                        .warnings
                        .extend(histories.iter().find_map(|it| transactions::unread_own_write(it)));
                    Ok(())
                }
                ExtraCheck::Replication => findings.check_replication(plan, histories),
                ExtraCheck::SharedCommits => findings.check_commits(plan),
            };

            match outcome {
                Ok(()) => {}
                Err(settled::Unfinished::Signal(signal)) => {
                    return Ok(Self { signal: Some(signal), ..findings });
                }
                Err(settled::Unfinished::Error(error)) => return Err(error),
            }
        }
        Ok(findings)
    }

    fn check_replication(&mut self, plan: &Plan, histories: &[&History]) -> Result<(), settled::Unfinished> {
        let run = |quiet| settled::run(plan, transactions::LOAD, quiet, transactions::final_reads);
        let mut quiet = settled::usual_quiet(plan);
        let mut history = run(quiet)?;
        let mut is_replicated = histories.iter().chain([&&history]).any(|it| has_remote_read(it));

        // A slow solution must not miss the criterion.
        if !is_replicated && quiet < settled::LONG_QUIET {
            quiet = settled::LONG_QUIET;
            history = run(quiet)?;
            is_replicated = has_remote_read(&history);
        }
        let difference = transactions::different_copies(&history, quiet);

        let readers: BTreeSet<_> = successes(&history)
            .filter(|read| read.is_final)
            .map(|read| history.node_of(read.process))
            .collect();

        let (verdict, remark) = match (is_replicated, readers.len() > 1) {
            (true, _) => (Verdict::Valid, ""),
            (false, true) => (Verdict::Invalid, "no node ever read what was written at another node"),
            (false, false) => (Verdict::Unknown, "the reads that would show it did not succeed"),
        };
        self.criteria.push(Assessment::of_correctness(REPLICATED, verdict, remark.to_owned()));
        self.warnings.extend(difference);
        Ok(())
    }

    fn check_commits(&mut self, plan: &Plan) -> Result<(), settled::Unfinished> {
        let quiet = settled::usual_quiet(plan);
        let history = settled::run(plan, commits::LOAD, quiet, commits::final_listings)?;

        self.warnings.extend(commits::unlisted_commit(&history, quiet));
        Ok(())
    }
}

/// Returns the completions of the operations that have succeeded.
fn successes(history: &History) -> impl Iterator<Item = &Operation> {
    history.client_operations().map(|(_, entry)| entry).filter(|entry| entry.kind == Kind::Ok)
}

/// Returns a line for an operation, such as `0.012 s  process 3 (at n1): read 7`.
fn tell(history: &History, completion: &Operation, what: &str) -> String {
    let seconds = Duration::from_nanos(completion.time).as_secs_f64();
    format!("{seconds:7.3} s  {}: {what}", history.describe_process(completion.process))
}
