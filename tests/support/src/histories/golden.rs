//! Recorded histories with the results of Maelstrom's checkers, and how ours differ.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_check::{
    Quirk, Value,
    checker::{CheckResult, Verdict},
    history::{History, Operation},
};

/// The fields of an object.
pub type Fields = BTreeMap<String, Value>;

pub fn object(value: Value) -> Fields {
    let Value::Object(fields) = value else { panic!("{value} is not an object") };
    fields
}

/// Returns the cases of a file, one on each line.
pub fn cases(file: &str) -> Vec<Case> {
    let path = format!("{}/../../maelstrom-check/tests/golden/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    text.lines().map(|line| Case(object(line.parse().unwrap()))).collect()
}

/// A case as it was recorded.
pub struct Case(Fields);

impl Case {
    /// Removes and returns a field, if there is one.
    pub fn get(&mut self, name: &str) -> Option<Value> {
        self.0.remove(name)
    }

    pub fn field(&mut self, name: &str) -> Value {
        self.get(name).unwrap_or_else(|| panic!("a case has `{name}`"))
    }

    pub fn text(&mut self, name: &str) -> String {
        self.field(name).as_str().unwrap().to_owned()
    }

    pub fn history(&mut self) -> History {
        let mut history = History::new();
        for operation in self.field("history").as_list().unwrap() {
            history.push(Operation::from_json(operation.clone()).unwrap()).unwrap();
        }
        history
    }
}

/// Returns the names of the fields that differ.
pub fn differing(ours: &Fields, theirs: &Fields) -> Vec<String> {
    let names: BTreeSet<&String> = ours.keys().chain(theirs.keys()).collect();
    let differs = |name: &&String| ours.get(*name) != theirs.get(*name);
    names.into_iter().filter(differs).cloned().collect()
}

/// A difference from Maelstrom: file, quirk, Maelstrom's verdict, ours, and in how many cases.
pub type Difference = (&'static str, Quirk, Verdict, Verdict, usize);

/// Counts verdicts that differ.
#[derive(Default)]
pub struct Tally(BTreeMap<(&'static str, Quirk, Verdict, Verdict), usize>);

impl Tally {
    /// Counts a result. Returns Maelstrom's verdict, if it differs.
    pub fn count(&mut self, file: &'static str, name: &str, ours: &CheckResult) -> Option<Verdict> {
        match ours.maelstrom_would() {
            [] => None,
            [divergence] => {
                let key = (file, divergence.quirk, divergence.verdict, ours.verdict());
                *self.0.entry(key).or_default() += 1;
                Some(divergence.verdict)
            }
            several => panic!("{name}: {several:?}"),
        }
    }

    pub fn assert_eq(self, expected: &[Difference]) {
        let found =
            self.0.into_iter().map(|((file, quirk, theirs, ours), count)| (file, quirk, theirs, ours, count));
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
