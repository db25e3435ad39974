//! Extracts what a single run shows, without using the workbench's checkers.

use std::collections::BTreeSet;

use maelstrom_workbench::{
    Run, Scheduled, Step, Value,
    checker::Verdict,
    history::{History, Kind, Operation},
    nemesis::Fault,
    shrink::Shrunk,
};

/// Whether a client of `lin-kv` was told that a key does not exist, after a write to it was acknowledged.
pub(crate) fn has_lost_key(history: &History) -> bool {
    let key = |operation: &Operation| operation.value.as_list().map(|pair| pair[0].clone());
    let is_told_missing = |end: &Operation| {
        let name = end.error.as_ref().and_then(|error| error.as_list()?.first()?.as_str());
        name == Some("key-does-not-exist")
    };

    let mut refused = completed(history).filter(|(_, end)| is_told_missing(end));
    refused.any(|(asked, _)| {
        successes(history, "write").any(|write| key(write) == key(asked) && write.index < asked.index)
    })
}

/// Whether a final read of a set lacks an element that was acknowledged, although it is the last of all reads.
pub(crate) fn has_lost_element(history: &History) -> bool {
    let finals = completed(history).filter(|(start, end)| start.is_final && end.kind == Kind::Ok);
    let Some((_, read)) = finals.max_by_key(|(start, _)| start.index) else { return false };

    let elements: &[Value] = read.value.as_list().unwrap_or_default();
    successes(history, "add").chain(successes(history, "broadcast")).any(|add| !elements.contains(&add.value))
}

/// Whether a run passes without a warning, although it has operations and all of them have failed.
pub(crate) fn is_hollow_pass(run: &Run) -> bool {
    let kinds: Vec<Kind> = completed(&run.history).map(|(_, end)| end.kind).collect();
    let has_only_failures = !kinds.is_empty() && !kinds.contains(&Kind::Ok);

    has_only_failures && run.verdict() == Verdict::Valid && run.all_warnings().is_empty()
}

/// Returns, for each partition of a run, whether it blocks a link.
pub(crate) fn partitions(run: &Run) -> Vec<bool> {
    let blocks = |step: &Step| match &step.action {
        Scheduled::Fault(Fault::StartPartition { blocked, .. }) => Some(!blocked.is_empty()),
        _ => None,
    };
    run.schedule.steps.iter().filter_map(blocks).collect()
}

/// Returns the ways in which a run fails: the properties and the first words of other problems, or else the checkers.
pub(crate) fn failures(run: &Run) -> BTreeSet<String> {
    let problems = run.problems.iter().map(|problem| gist(&problem.text));
    let invalid = run.check_results.iter().filter(|(_, result)| result.verdict() == Verdict::Invalid);

    problems.chain(invalid.map(|(checker, _)| checker.clone())).collect()
}

/// Returns a reason that the description of a shrunk run gives, although the whole run did not fail for it.
pub(crate) fn new_reason(whole: &Run, shrunk: &Shrunk) -> Option<String> {
    let known = failures(whole);
    let description = shrunk.to_string();

    let problems = shrunk.run.problems.iter().filter(|problem| !known.contains(&gist(&problem.text)));
    let problems = problems.map(|problem| problem.text.as_str());

    let has_passed = |checker: &str| {
        whole.check_results.iter().any(|(name, result)| name == checker && result.verdict() == Verdict::Valid)
    };
    let checkers = shrunk.run.check_results.iter().filter(|(checker, _)| has_passed(checker));
    let findings = checkers.filter_map(|(_, result)| result.explanation());

    // A description names clients in its own way.
    let mut first_lines =
        problems.chain(findings).filter_map(|reason| reason.lines().next()?.split("` from c").next());
    first_lines.find(|reason| description.contains(reason)).map(str::to_owned)
}

/// Returns what is left of a problem without its node and its time.
fn gist(problem: &str) -> String {
    if problem.starts_with("the invariant") || problem.starts_with("the liveness property") {
        return problem.split('"').nth(1).unwrap_or(problem).to_owned();
    }

    let words = problem.split(' ').filter(|word| !word.contains(|letter: char| letter.is_ascii_digit()));
    words.take(2).collect::<Vec<_>>().join(" ")
}

fn completed(history: &History) -> impl Iterator<Item = (&Operation, &Operation)> {
    history.invocations().filter_map(|(start, end)| Some((start, end?)))
}

fn successes<'h>(history: &'h History, f: &'h str) -> impl Iterator<Item = &'h Operation> {
    completed(history).map(|(_, end)| end).filter(move |end| end.kind == Kind::Ok && end.f == f)
}
