//! Runs one of fly.io's tests, and repeats it once if it leaves anything undecided.

use std::io;

use maelstrom_workbench::{Run, checker::Verdict};

use super::{
    definitions::Challenge,
    evaluation::{Assessment, Criterion},
    figures::{Figures, Record, checksum_of_program},
    first_reason,
    further_runs::{is_correct_with_extended_timeouts, plan_of},
    judgement::{Judgement, SecondChance, fell_behind, with_extended_timeouts},
    print_summary, timeouts,
};
use crate::{
    Status,
    arguments::Plan,
    test::{self, BRIEF, Outcome},
    warning_list::WarningList,
};

/// A run of one of fly.io's tests, and what it has shown.
pub(super) struct FirstRun {
    pub(super) outcome: Outcome,
    judgement: Judgement,
    pub(super) correctness: Assessment,
    /// The row that says why the first run has failed, if only its repetition has passed.
    pub(super) earlier_failure: Option<Assessment>,
    pub(super) criteria: Vec<Assessment>,
    pub(super) exceeded_timeouts: Vec<String>,
}

/// Makes the runs of a test, and prints a summary of each. `label` names its correctness.
pub(super) fn decide(
    challenge: &Challenge,
    plan: &Plan,
    label: &str,
    criteria: &[Criterion],
    warnings: &mut WarningList,
) -> io::Result<FirstRun> {
    let mut make = |plan: &Plan| FirstRun::make(challenge, plan, label, criteria, warnings);

    let first = make(plan)?;
    if !first.is_doubtful(plan) {
        return Ok(first);
    }

    // Figures are better measured without a long recovery, in which nodes go on sending.
    let needs_more_time = is_undecided(&first.correctness);
    let test = if needs_more_time { with_extended_timeouts(plan.test.clone()) } else { plan.test.clone() };
    let how = if needs_more_time { ", with more time for the nodes" } else { "" };
    println!("This run has not decided the test, so it is repeated{how}.\n");

    let mut repetition = plan_of(test, plan, 0);
    repetition.defers_report = plan.defers_report;
    Ok(first.decided_by(make(&repetition)?))
}

impl FirstRun {
    fn make(
        challenge: &Challenge,
        plan: &Plan,
        label: &str,
        criteria: &[Criterion],
        warnings: &mut WarningList,
    ) -> io::Result<Self> {
        let mut outcome = test::execute(plan, BRIEF)?;
        print_summary(challenge, plan, &mut outcome, warnings);

        let figures = Figures::of(&outcome.run);
        save(challenge, plan, &outcome, figures);

        let run = &outcome.run;
        let assess = |criterion: &Criterion| {
            let mut assessment = criterion.assess(&plan.test, &figures, &outcome);
            if fell_behind(run) {
                assessment.discount_lag();
            }
            assessment
        };
        let criteria = if matches!(outcome.status, Status::Judged(_)) { criteria } else { &[] };
        let judgement = if plan.test.simulate { Judgement::of(run) } else { Judgement::in_real_time(run) };

        Ok(Self {
            correctness: assess_correctness(label, plan, &outcome, judgement),
            earlier_failure: None,
            criteria: criteria.iter().map(assess).collect(),
            exceeded_timeouts: timeouts::exceeded(plan, run),
            judgement,
            outcome,
        })
    }

    /// Whether another run could change the result of the challenge. A simulation would have the same figures again.
    fn is_doubtful(&self, plan: &Plan) -> bool {
        let verdicts = [&self.correctness].into_iter().chain(&self.criteria).filter_map(|it| it.verdict);
        let may_differ = !plan.test.simulate || is_undecided(&self.correctness);

        matches!(self.outcome.status, Status::Judged(_))
            && Verdict::all(verdicts) == Verdict::Unknown
            && may_differ
    }

    /// Combines this run with its repetition. The repetition decides what this run has left undecided, and any mistake that it
    /// shows counts too.
    fn decided_by(self, mut second: Self) -> Self {
        if !matches!(second.outcome.status, Status::Judged(_)) {
            return second;
        }
        let needs_more_time = is_undecided(&self.correctness);

        for (criterion, first) in second.criteria.iter_mut().zip(&self.criteria) {
            let is_inflated = needs_more_time && criterion.verdict != Some(Verdict::Valid);
            if !is_undecided(first) || is_inflated {
                criterion.clone_from(first);
            }
        }

        match SecondChance::of(self.judgement, &[(second.judgement, &second.outcome.run)]) {
            SecondChance::Failed(_) => second.correctness.verdict = Some(Verdict::Invalid),
            _ if !needs_more_time && second.judgement == Judgement::Unknown => {
                return Self { criteria: second.criteria, ..self };
            }
            _ => {}
        }

        second.earlier_failure = earlier_failure(&self.outcome.run, &second.correctness);
        second
    }
}

/// Returns the row for a first run that has failed, if its repetition is correct. That is another run, which may have passed by luck.
fn earlier_failure(first: &Run, repetition: &Assessment) -> Option<Assessment> {
    if first.verdict() != Verdict::Invalid || repetition.verdict != Some(Verdict::Valid) {
        return None;
    }

    let reason = first_reason(first);
    Some(Assessment {
        label: "first run".to_owned(),
        value: "failed on a busy machine, so the repetition may have passed by luck".to_owned(),
        short: format!("fly.io's test failed on a busy machine, and only its repetition passed ({reason})"),
        verdict: None,
        remark: reason,
    })
}

fn is_undecided(assessment: &Assessment) -> bool {
    assessment.verdict == Some(Verdict::Unknown)
}

fn save(challenge: &Challenge, plan: &Plan, outcome: &Outcome, figures: Figures) {
    let is_compared_with = challenge.criteria.iter().any(|it| matches!(it, Criterion::ReportMessages));
    let record = Record {
        challenge: challenge.name.to_owned(),
        simulate: plan.test.simulate,
        program: is_compared_with.then(|| checksum_of_program(&plan.test)),
        is_valid: outcome.status == Status::Judged(Verdict::Valid),
        figures,
    };

    if let Err(error) = record.write(outcome.store.path()) {
        eprintln!("{}: the figures can't be saved ({error})", outcome.store.path().display());
    }
    crate::demo::mark_if_replaceable(outcome);
}

fn assess_correctness(label: &str, plan: &Plan, outcome: &Outcome, judgement: Judgement) -> Assessment {
    let explanation = first_reason(&outcome.run);
    let (verdict, remark) = match outcome.status {
        Status::Interrupted(_) => (Verdict::Unknown, "its test was interrupted".to_owned()),
        Status::Failed => (Verdict::Invalid, explanation),
        Status::Judged(_) if judgement == Judgement::Wrong => (Verdict::Invalid, explanation),
        Status::Judged(verdict) => (verdict, explanation),
    };
    let mut assessment = Assessment::of_correctness(label, verdict, remark);
    if outcome.status != Status::Judged(Verdict::Invalid) {
        return assessment;
    }

    if judgement.is_explained_by_load(&outcome.run) {
        assessment.discount_lag();
    }
    if judgement == Judgement::MaybeLate && is_correct_with_extended_timeouts(plan) {
        assessment.remark.push_str("; it was only late, since the run is correct with more time to recover");
    }
    assessment
}

#[cfg(test)]
mod tests {
    use maelstrom_workbench::checker::CheckResult;

    use super::*;

    #[test]
    fn the_last_line_names_a_failure_that_only_a_repetition_has_cleared() {
        let in_short = |first, second| {
            let result = CheckResult::new(first, [("lost", 7.into())]).explain(Some("7 is lost".to_owned()));
            let mut run = Run::default();
            run.check_results = vec![("workload".to_owned(), result)];

            earlier_failure(&run, &Assessment::of_correctness("correct", second, String::new()))
                .map(|it| it.in_short())
        };

        assert_eq!(
            in_short(Verdict::Invalid, Verdict::Valid).unwrap(),
            "fly.io's test failed on a busy machine, and only its repetition passed (7 is lost)"
        );
        assert_eq!(in_short(Verdict::Unknown, Verdict::Valid), None);
        assert_eq!(in_short(Verdict::Invalid, Verdict::Unknown), None);
    }
}
