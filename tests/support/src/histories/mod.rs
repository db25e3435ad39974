//! Short notations for histories and results.

pub mod contended;
pub mod golden;
pub mod registers;

use maelstrom_check::{
    Value, check,
    checker::{CheckResult, Options},
    history::{History, Kind, Operation, Process},
};

/// Returns the number of random histories to check: `HISTORIES`, if it is set. Prints it for `.ci/soak`.
pub fn count_or(default: u32) -> u32 {
    let count =
        std::env::var("HISTORIES").map_or(default, |count| count.parse().expect("HISTORIES is a number"));
    println!("checking {count} histories");
    count
}

/// Parses a history of lines such as `0 invoke add 5`: process, kind, function, value as JSON (null if there is none).
/// `read!` is a read of the final phase. Operations are 10 ms apart, the first at 0.
pub fn history(lines: &str) -> History {
    let mut history = History::new();
    for line in lines.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let mut words = line.splitn(4, ' ');
        let mut word = || words.next();
        let process = match word().unwrap() {
            "nemesis" => Process::Nemesis,
            number => Process::Client(number.parse().unwrap()),
        };
        let kind = Kind::from_name(word().unwrap()).unwrap();
        let f = word().unwrap();
        let value = word().map_or(Value::Null, |value| value.parse().unwrap());
        let index = history.len();
        let time = u64::try_from(index).unwrap() * 10_000_000;
        let mut operation = Operation::new(index, time, process, kind, f.trim_end_matches('!'), value);
        operation.is_final = f.ends_with('!');
        history.push(operation).unwrap();
    }
    history
}

/// Judges a history made of such lines.
pub fn judge(workload: &str, lines: &str) -> CheckResult {
    check(workload, &history(lines), &Options::default()).unwrap()
}

/// Judges a history as Maelstrom does.
pub fn judge_compat(workload: &str, lines: &str) -> CheckResult {
    check(workload, &history(lines), &Options::default().compat(true)).unwrap()
}

/// Fails unless every process that an explanation names has done one of the operations of the evidence.
pub fn assert_evidence_is_complete(history: &History, check_result: &CheckResult) {
    let text = check_result.explanation().unwrap_or_default();
    let named = text.split("process ").skip(1).filter_map(|rest| {
        let end = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
        rest[..end].parse().ok().map(Process::Client)
    });
    let operations = &check_result.evidence().operations;
    let process = |index: &usize| history.operations()[history.position(*index).unwrap()].process;
    let known: Vec<Process> = operations.iter().map(process).collect();
    for process in named {
        assert!(known.contains(&process), "{process} is not in the evidence {operations:?} of: {text}");
    }
}

pub fn warnings(check_result: &CheckResult) -> Vec<String> {
    check_result.warnings().iter().map(ToString::to_string).collect()
}

pub fn maelstrom_would(check_result: &CheckResult) -> Vec<String> {
    check_result.maelstrom_would().iter().map(ToString::to_string).collect()
}
