//! Histories of transactions with the verdicts of Maelstrom's own checkers. `tests/golden/README.md` says where they are
//! from.

use std::collections::BTreeSet;

use maelstrom_check::{
    Quirk, Value, check,
    checker::{CheckResult, ConsistencyModels, Options, Verdict},
    history::History,
};
use test_support::histories::{
    assert_evidence_is_complete,
    golden::{self, Difference, Fields, Tally, differing, object},
};

struct Case {
    name: String,
    workload: String,
    history: History,
    /// The expected result for each list of models.
    expected: Vec<(String, Fields)>,
}

impl Case {
    fn check(&self, models: &str, compat: bool) -> CheckResult {
        let models: ConsistencyModels = models.replace("[,]", " , ").parse().unwrap();
        let options = Options::default().compat(compat).consistency_models(models);
        check(&self.workload, &self.history, &options).unwrap()
    }
}

fn cases(file: &str) -> Vec<Case> {
    golden::cases(file).into_iter().map(case).collect()
}

fn case(mut case: golden::Case) -> Case {
    let options = case.field("options");
    let models = options.get("consistency-models").unwrap().as_list().unwrap();
    let models: Vec<_> = models.iter().map(|model| model.as_str().unwrap()).collect();
    let mut expected = vec![(models.join(" , "), object(case.field("expected")))];
    for (models, result) in case.get("expected-by-model").map_or_default(object) {
        expected.push((models.replace(',', " , "), object(result)));
    }
    Case { name: case.text("name"), workload: case.text("workload"), history: case.history(), expected }
}

/// Removes nondeterministic fields from a result. If Maelstrom's checker failed, only the verdict is kept.
fn determined(fields: &Fields) -> Fields {
    let mut fields = fields.clone();
    if fields.contains_key("error") {
        fields.retain(|name, _| name == "valid?");
    }
    fields.remove("cycles");
    if let Some(Value::Object(cases)) = fields.get_mut("cases") {
        for cases in cases.values_mut() {
            if let Value::List(list) = cases {
                list.sort();
            }
        }
    }
    fields
}

fn differences(check_result: &CheckResult, expected: &Fields) -> Vec<String> {
    differing(&determined(check_result.result()), &determined(expected))
}

const FILES: [(&str, usize); 2] = [("txn-list-append", 85), ("txn-rw-register", 63)];

#[test]
fn with_compat_every_field_is_that_of_maelstrom() {
    let mut failures = Vec::new();
    for (file, count) in FILES {
        let cases = cases(file);
        assert_eq!(cases.len(), count, "{file}");
        for case in cases {
            for (models, expected) in &case.expected {
                let check_result = case.check(models, true);
                assert_eq!(check_result.maelstrom_would(), [], "{}", case.name);
                for name in differences(&check_result, expected) {
                    let (ours, theirs) = (check_result.result().get(&name), expected.get(&name));
                    failures.push(format!("{} ({models}): {name} is {ours:?}, not {theirs:?}", case.name));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{} differences\n{}", failures.len(), failures.join("\n"));
}

/// The differences from Maelstrom without compat: file, quirk, Maelstrom's verdict, ours, and in how many cases.
const DIFFERENCES: [Difference; 10] = [
    ("txn-list-append", Quirk::UnmatchedReplies, Verdict::Valid, Verdict::Invalid, 10),
    ("txn-list-append", Quirk::PhantomElements, Verdict::Valid, Verdict::Invalid, 1),
    ("txn-list-append", Quirk::PhantomElements, Verdict::Unknown, Verdict::Valid, 8),
    ("txn-list-append", Quirk::PhantomElements, Verdict::Unknown, Verdict::Invalid, 18),
    ("txn-rw-register", Quirk::ListsOfModels, Verdict::Unknown, Verdict::Valid, 1),
    ("txn-rw-register", Quirk::UnmatchedReplies, Verdict::Valid, Verdict::Invalid, 10),
    ("txn-rw-register", Quirk::OpenWrites, Verdict::Valid, Verdict::Invalid, 4),
    ("txn-rw-register", Quirk::EmptyTransactionGraph, Verdict::Invalid, Verdict::Valid, 92),
    ("txn-rw-register", Quirk::BlindWithinTransactions, Verdict::Valid, Verdict::Invalid, 16),
    ("txn-rw-register", Quirk::OrdersOfVersions, Verdict::Valid, Verdict::Invalid, 2),
];

#[test]
fn without_compat_every_difference_is_known() {
    let mut found = Tally::default();
    for (file, _) in FILES {
        for case in cases(file) {
            for (models, expected) in &case.expected {
                let ours = case.check(models, false);
                let theirs = found.count(file, &case.name, &ours);
                assert_ne!(theirs, Some(ours.verdict()), "{} ({models})", case.name);
                let theirs = Value::from(theirs.unwrap_or(ours.verdict()));
                assert_eq!(theirs, expected["valid?"], "{} ({models})", case.name);
            }
        }
    }
    found.assert_eq(&DIFFERENCES);
}

/// Returns the reasons of all edges of all cycles.
fn reasons(check_result: &CheckResult) -> Vec<String> {
    let mut reasons = Vec::new();
    let cycles = check_result.result().get("cycles").cloned().map_or_default(object);
    for cycle in cycles.values().flat_map(|cycles| cycles.as_list().unwrap()) {
        for step in cycle.get("steps").and_then(Value::as_list).unwrap_or_default() {
            reasons.push(step.get("why").and_then(Value::as_str).unwrap().to_owned());
        }
    }
    reasons
}

#[test]
fn every_edge_of_a_cycle_has_a_reason() {
    let mut all = BTreeSet::new();
    for case in FILES.into_iter().flat_map(|(file, _)| cases(file)) {
        for (models, _) in &case.expected {
            for reason in [false, true].into_iter().flat_map(|compat| reasons(&case.check(models, compat))) {
                // An edge without a reason has the name of its relation.
                assert!(reason.contains(" T") || reason.starts_with("process "), "{}: {reason}", case.name);
                all.insert(reason.split(' ').skip(1).take(2).map(str::to_owned).collect::<Vec<_>>());
            }
        }
    }
    assert!(all.len() > 5, "{all:?}");
}

#[test]
fn every_verdict_but_valid_is_explained_by_evidence() {
    for case in FILES.into_iter().flat_map(|(file, _)| cases(file)) {
        for (models, _) in &case.expected {
            for check_result in [case.check(models, false), case.check(models, true)] {
                let is_valid = check_result.verdict() == Verdict::Valid;
                assert_eq!(check_result.explanation().is_none(), is_valid, "{}", case.name);
                assert_evidence_is_complete(&case.history, &check_result);
            }
        }
    }
}
