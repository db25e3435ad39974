//! Histories with the verdicts of Maelstrom's own checkers. `tests/golden/README.md` says where they are from.

use maelstrom_check::{
    HistoryFile, Quirk, Value, check,
    checker::{CheckResult, Options, RequiredAvailability, Verdict},
    history::History,
};
use test_support::histories::{
    assert_evidence_is_complete,
    golden::{self, Difference, Fields, Tally, differing, object},
};

struct Case {
    name: String,
    workload: String,
    options: Options,
    history: History,
    expected: Fields,
}

impl Case {
    fn check(&self, compat: bool) -> CheckResult {
        check(&self.workload, &self.history, &self.options.compat(compat)).unwrap()
    }
}

fn cases(file: &str) -> Vec<Case> {
    golden::cases(file).into_iter().map(case).collect()
}

fn case(mut case: golden::Case) -> Case {
    let availability = object(case.field("options")).remove("availability").map(|value| match &value {
        Value::String(total) => total.parse().unwrap(),
        number => number.to_string().parse::<RequiredAvailability>().unwrap(),
    });
    Case {
        name: case.text("name"),
        workload: case.text("workload"),
        options: Options::default().availability(availability),
        history: case.history(),
        expected: object(case.field("expected")),
    }
}

/// Returns how a result differs from the expected one. If Maelstrom's checker failed, only the verdict counts.
fn differences(check_result: &CheckResult, case: &Case) -> Vec<String> {
    if case.workload == "kafka" && !case.expected.contains_key("error") {
        let [result, expected] =
            [crate::kafka_results::recorded(check_result.result()), case.expected.clone()];
        return names_of_differences(
            &crate::kafka_results::determined(result),
            &crate::kafka_results::determined(expected),
            case,
        );
    }
    names_of_differences(check_result.result(), &case.expected, case)
}

fn names_of_differences(result: &Fields, expected: &Fields, case: &Case) -> Vec<String> {
    let has_thrown = expected.contains_key("error");
    // The recorded results do not have Maelstrom's counterexamples.
    let is_compared = |name: &str| if has_thrown { name == "valid?" } else { name != "counterexamples" };
    let compared = |fields: &Fields| {
        let mut fields = fields.clone();
        fields.retain(|name, _| is_compared(name));
        // Maelstrom lists the errors of echoes in the order of a hash table.
        if let (Some(Value::List(errors)), "echo") = (fields.get_mut("errors"), &*case.workload) {
            errors.sort();
        }
        fields
    };
    differing(&compared(result), &compared(expected))
}

/// The files with their numbers of cases.
const FILES: [(&str, usize); 7] = [
    ("set-full", 101),
    ("unique-ids", 31),
    ("echo", 21),
    ("counters", 78),
    ("stats-availability", 77),
    ("lin-kv", 86),
    ("kafka", 87),
];

/// The differences from Maelstrom without compat: file, quirk, Maelstrom's verdict, ours, and in how many cases.
const DIFFERENCES: [Difference; 13] = [
    ("counters", Quirk::UncheckedCounterReads, Verdict::Valid, Verdict::Unknown, 11),
    ("counters", Quirk::OpenAdds, Verdict::Invalid, Verdict::Valid, 4),
    ("kafka", Quirk::FailingKafkaChecker, Verdict::Unknown, Verdict::Invalid, 7),
    ("kafka", Quirk::EmptyTransactionGraph, Verdict::Invalid, Verdict::Unknown, 4),
    ("kafka", Quirk::SeenLast, Verdict::Invalid, Verdict::Valid, 1),
    ("kafka", Quirk::UnansweredPolls, Verdict::Invalid, Verdict::Unknown, 1),
    ("lin-kv", Quirk::NullReads, Verdict::Valid, Verdict::Invalid, 2),
    ("lin-kv", Quirk::UncheckedRefusals, Verdict::Invalid, Verdict::Invalid, 3),
    ("set-full", Quirk::BlindSetChecker, Verdict::Valid, Verdict::Invalid, 12),
    ("set-full", Quirk::BlindSetChecker, Verdict::Unknown, Verdict::Invalid, 2),
    ("set-full", Quirk::OneFinalRead, Verdict::Valid, Verdict::Invalid, 3),
    ("stats-availability", Quirk::SinglePrecisionAvailability, Verdict::Invalid, Verdict::Valid, 3),
    ("unique-ids", Quirk::IncomparableIds, Verdict::Unknown, Verdict::Valid, 3),
];

#[test]
fn with_compat_every_field_is_that_of_maelstrom() {
    let mut failures = Vec::new();
    for (file, count) in FILES {
        let cases = cases(file);
        assert_eq!(cases.len(), count, "{file}");
        for case in cases {
            let check_result = case.check(true);
            assert_eq!(check_result.maelstrom_would(), [], "{}", case.name);
            for name in differences(&check_result, &case) {
                let (ours, theirs) = (check_result.result().get(&name), case.expected.get(&name));
                failures.push(format!("{}: {name} is {ours:?}, not {theirs:?}", case.name));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn with_compat_a_file_also_has_to_pass_stats_and_availability() {
    let mut failed_by_others = 0;

    let of_workloads = FILES.into_iter().filter(|(file, _)| *file != "stats-availability");
    for case in of_workloads.flat_map(|(file, _)| cases(file)) {
        let mut text = Vec::new();
        case.history.write(&mut text).unwrap();
        let error = case.expected.get("error").and_then(Value::as_str).unwrap_or_default();

        for availability in [None, Some(RequiredAvailability::Total)] {
            let options = case.options.compat(true).availability(availability);
            let fails = |name| check(name, &case.history, &options).unwrap().verdict() == Verdict::Invalid;

            let mut expected = case.expected["valid?"].clone();
            if (fails("stats") || fails("availability")) && !error.contains("AssertionError") {
                failed_by_others += usize::from(expected == true.into());
                expected = false.into();
            }

            let result = HistoryFile::read(&text[..]).unwrap().check(&case.workload, &options).unwrap();
            assert_eq!(result.result()["valid?"], expected, "{}", case.name);
        }
    }
    assert!(failed_by_others > 20, "{failed_by_others}");
}

#[test]
fn without_compat_every_difference_is_known() {
    let mut found = Tally::default();
    for (file, _) in FILES {
        for case in cases(file) {
            let (compat, ours) = (case.check(true), case.check(false));
            let mut names = differences(&ours, &case);
            // All final reads count here, and adds without a completion.
            names.retain(|name| match file {
                "set-full" => !["lost", "stable", "stale", "unexpected", "worst"]
                    .iter()
                    .any(|word| name.starts_with(word)),
                "counters" => !["acceptable", "errors"].contains(&&**name),
                _ => true,
            });
            let Some(theirs) = found.count(file, &case.name, &ours) else {
                assert_eq!(names, [""; 0], "{}", case.name);
                continue;
            };
            // Which keys of a store are valid follows the verdict, and so do the types of errors.
            let follows = |name: &String| match file {
                "lin-kv" => ["failures", "keys"].contains(&&**name),
                "kafka" => ["error-types", "bad-error-types", "unseen"].contains(&&**name),
                _ => false,
            };
            let names: Vec<_> = names.into_iter().filter(|name| !follows(name)).collect();
            // Another key may be invalid to Maelstrom, too.
            assert_eq!(names == ["valid?"], theirs != ours.verdict(), "{}: {names:?}", case.name);
            assert!(names.len() <= 1, "{}: {names:?}", case.name);
            assert_eq!(theirs, compat.verdict(), "{}", case.name);
        }
    }
    found.assert_eq(&DIFFERENCES);
}

#[test]
fn every_verdict_but_valid_is_explained_by_evidence() {
    for (file, _) in FILES {
        for case in cases(file) {
            for check_result in [case.check(false), case.check(true)] {
                let is_valid = check_result.verdict() == Verdict::Valid;
                assert_eq!(check_result.explanation().is_none(), is_valid, "{}", case.name);
                assert_evidence_is_complete(&case.history, &check_result);
            }
        }
    }
}

#[test]
fn histories_are_written_as_they_were_read() {
    for (file, _) in FILES {
        for case in cases(file) {
            let mut written = Vec::new();
            case.history.write(&mut written).unwrap();
            let read = History::read(written.as_slice()).unwrap();
            assert_eq!(read.operations(), case.history.operations(), "{}", case.name);
        }
    }
}
