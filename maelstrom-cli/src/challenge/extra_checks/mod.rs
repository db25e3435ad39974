//! Checks for mistakes that Maelstrom's checkers can't see. They leave the verdict of each run as it is.
//!
//! `settled.rs` makes a run that ends with reads at all nodes. The other files look at histories.

mod commits;
mod invented_commits;
mod settled;
mod transactions;

use std::{collections::BTreeSet, io, time::Duration};

use maelstrom_check::__private::has_remote_read;
use maelstrom_workbench::{
    Run,
    checker::Verdict,
    history::{History, Kind, Operation},
};

use super::{evaluation::Assessment, judgement::fell_behind_near_final_reads};
use crate::arguments::Plan;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExtraCheck {
    /// A warning: a transaction has to read its own writes.
    OwnWrites,
    /// A criterion: writes are kept, and reach another node. Also a warning: the copies become equal.
    Replication,
    /// A criterion that is shown only if it is missed: no node lists an offset beyond what clients have committed.
    InventedCommits,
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
                ExtraCheck::InventedCommits => {
                    let invented = histories.iter().find_map(|it| invented_commits::first(it));
                    let miss =
                        |remark| Assessment::of_correctness("committed offsets", Verdict::Invalid, remark);

                    findings.criteria.extend(invented.map(miss));
                    Ok(())
                }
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
        let has_replicated = histories.iter().any(|it| has_remote_read(it));
        let assess =
            |run: &Run, quiet| assess_replication(run, plan.cluster.nodes.len(), quiet, has_replicated);

        let mut quiet = settled::usual_quiet(plan);
        let mut last = run(quiet)?;

        // A slow solution must not miss the criterion.
        if assess(&last, quiet).verdict != Some(Verdict::Valid) && quiet < settled::LONG_QUIET {
            quiet = settled::LONG_QUIET;
            last = run(quiet)?;
        }

        self.criteria.push(assess(&last, quiet));
        self.warnings.extend(transactions::different_copies(&last.history, quiet));
        Ok(())
    }

    fn check_commits(&mut self, plan: &Plan) -> Result<(), settled::Unfinished> {
        let quiet = settled::usual_quiet(plan);
        let history = settled::run(plan, commits::LOAD, quiet, commits::final_listings)?.history;

        self.warnings.extend(commits::unlisted_commit(&history, quiet));
        Ok(())
    }
}

/// Assesses a settled run of this many nodes. `has_replicated` says whether a write has reached another node in an earlier run.
fn assess_replication(run: &Run, nodes: usize, quiet: Duration, has_replicated: bool) -> Assessment {
    let history = &run.history;
    let final_reads = successes(history).filter(|read| read.is_final);
    let readers: BTreeSet<_> = final_reads.map(|read| history.node_of(read.process)).collect();

    let (verdict, remark) = if let Some(loss) = transactions::lost_writes(history, nodes, quiet) {
        (Verdict::Invalid, loss)
    } else if has_replicated || has_remote_read(history) {
        (Verdict::Valid, String::new())
    } else if readers.len() > 1 {
        (Verdict::Invalid, "no node ever read what was written at another node".to_owned())
    } else {
        (Verdict::Unknown, "the reads that would show it did not succeed".to_owned())
    };

    let mut assessment = Assessment::of_correctness(REPLICATED, verdict, remark);
    if fell_behind_near_final_reads(run) {
        assessment.discount_lag();
    }
    assessment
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

#[cfg(test)]
mod tests;
