//! Figures of a test, kept in its directory for comparison with later tests.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use maelstrom_workbench::{__private::format_version::Format, Run};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{arguments::Test, test::figures};

/// The file with the figures in a run's directory.
const FILE: &str = "challenge.json";

/// The figures that the criteria are about, as far as they could be measured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Figures {
    /// Messages between nodes per operation.
    pub(super) messages_per_op: Option<f64>,
    /// Median time until a value was stable on all nodes.
    pub(super) median_latency_ms: Option<f64>,
    /// Maximum time until a value was stable on all nodes.
    pub(super) maximum_latency_ms: Option<f64>,
    /// Median latency of successful operations.
    pub(super) operation_latency_ms: Option<f64>,
}

/// The contents of the file.
#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) challenge: String,
    pub(super) simulate: bool,
    /// The [checksum](checksum_of_program) of the program, if a later challenge may compare with this run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) program: Option<u32>,
    #[serde(rename = "valid?")]
    pub(super) is_valid: bool,
    /// Deserialized separately, because `flatten` can't read a float if `serde_json` has the feature `arbitrary_precision`.
    #[serde(flatten, skip_deserializing)]
    pub(super) figures: Figures,
}

impl Figures {
    pub(super) fn of(run: &Run) -> Self {
        Self {
            messages_per_op: run.messages_per_operation(),
            median_latency_ms: figures::stable_latency_ms(run, "0.5"),
            maximum_latency_ms: figures::stable_latency_ms(run, "1"),
            operation_latency_ms: figures::operation_latency_ms(&run.history, 50),
        }
    }

    /// Returns the figures of another program's latest correct run for a challenge, and its directory. Simulations are compared
    /// with simulations only, and processes with processes, since their messages take different times.
    pub(super) fn latest(test: &Test, challenge: &str) -> Option<(Self, PathBuf)> {
        let own = Some(checksum_of_program(test));

        let directories = fs::read_dir(test.store.join(&test.options.checks.workload)).ok()?;
        let mut directories: Vec<PathBuf> =
            directories.filter_map(|entry| Some(entry.ok()?.path())).collect();
        // The others are named by their start; `latest` links to one of them.
        directories.retain(|directory| !directory.is_symlink());
        directories.sort();
        directories.into_iter().rev().find_map(|directory| {
            let file = directory.join(FILE);
            let json = fs::read_to_string(&file).ok()?;
            if let Err(error) = Format::Run.check_json(&json) {
                eprintln!("warning: {} is left out of the comparison: {error}", file.display());
                return None;
            }

            let record: Record = serde_json::from_str(&json).ok()?;
            let is_comparable =
                record.challenge == challenge && record.simulate == test.simulate && record.is_valid;
            let figures = serde_json::from_str(&json).ok()?;
            (is_comparable && record.program != own).then_some((figures, directory))
        })
    }
}

impl Record {
    pub(super) fn write(&self, directory: &Path) -> io::Result<()> {
        fs::write(directory.join(FILE), serde_json::to_string_pretty(&Format::Run.versioned(self))? + "\n")
    }
}

/// Returns a checksum of the program's contents, which distinguishes versions of a solution that was edited
/// in place. An argument may name a script.
pub(super) fn checksum_of_program(test: &Test) -> u32 {
    let mut checksum = crc32fast::Hasher::new();
    let words = test.options.bin.iter().map(PathBuf::as_path).chain(test.node_args.iter().map(Path::new));

    for word in words {
        let contents = word.is_file().then(|| fs::read(word).ok()).flatten();

        checksum.update(contents.as_deref().unwrap_or(word.as_os_str().as_encoded_bytes()));
        checksum.update(&[0]);
    }
    checksum.finalize()
}

/// Returns the number of requests to a service, from the results of a run.
pub(super) fn requests_to(service: &str, directory: &Path) -> io::Result<u64> {
    let results: Value = serde_json::from_slice(&fs::read(directory.join("results.json"))?)?;
    let by_sender = results["messages"]["by-pair"].as_object().into_iter().flat_map(Map::values);
    Ok(by_sender.filter_map(|by_receiver| by_receiver[service].as_u64()).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_correct_run_of_the_same_kind_is_compared_with() {
        let store = tempfile::tempdir().unwrap();
        let figures = |messages| Figures {
            messages_per_op: Some(messages),
            operation_latency_ms: Some(2.0),
            ..Figures::default()
        };
        for (name, messages, challenge, simulate, is_valid) in [
            ("20260101T000000.000Z", 1.0, "5b", false, true),
            ("20260102T000000.000Z", 2.0, "5b", false, true),
            ("20260103T000000.000Z", 3.0, "5b", false, false),
            ("20260104T000000.000Z", 4.0, "5b", true, true),
            ("20260105T000000.000Z", 5.0, "5c", false, true),
        ] {
            let directory = store.path().join("kafka").join(name);
            fs::create_dir_all(&directory).unwrap();
            let challenge = challenge.to_owned();
            let record = Record { challenge, simulate, program: None, is_valid, figures: figures(messages) };
            record.write(&directory).unwrap();
        }
        let latest = |challenge, simulate| {
            let mut test = Test::parse("-w kafka");
            (test.store, test.simulate) = (store.path().to_owned(), simulate);
            Figures::latest(&test, challenge)
        };
        let (found, directory) = latest("5b", false).unwrap();
        assert_eq!(found, figures(2.0));
        assert!(directory.ends_with("kafka/20260102T000000.000Z"), "{}", directory.display());
        assert_eq!(latest("5b", true).unwrap().0, figures(4.0));
        assert_eq!(latest("5a", false), None);

        let file = directory.join(FILE);
        let newer = fs::read_to_string(&file).unwrap().replace(r#"version": 1"#, r#"version": 2"#);
        fs::write(file, newer).unwrap();
        assert_eq!(latest("5b", false).unwrap().0, figures(1.0));
    }

    #[test]
    fn a_program_is_not_compared_with_itself_wherever_it_lies() {
        let folder = tempfile::tempdir().unwrap();
        let test = |file: &str, text: &str, arguments: &[&str]| {
            let script = folder.path().join(file);
            fs::write(&script, text).unwrap();

            let mut test = Test::parse("-w kafka --bin python3");
            test.store = folder.path().to_owned();
            test.node_args =
                [script.to_str().unwrap()].iter().chain(arguments).map(ToString::to_string).collect();
            test
        };

        let run = folder.path().join("kafka/20260101T000000.000Z");
        let (challenge, program) = ("5b".to_owned(), Some(checksum_of_program(&test("log.py", "one", &[]))));
        fs::create_dir_all(&run).unwrap();
        Record { challenge, simulate: false, program, is_valid: true, figures: Figures::default() }
            .write(&run)
            .unwrap();

        let is_compared = |test| Figures::latest(&test, "5b").is_some();
        assert!(!is_compared(test("log.py", "one", &[])));
        assert!(!is_compared(test("copy.py", "one", &[])));
        assert!(is_compared(test("log.py", "one", &["fast"])));
        assert!(is_compared(test("log.py", "two", &[])));
    }

    #[test]
    fn stored_figures_without_a_version_are_read_whole() {
        let mut test = Test::parse("-w broadcast --simulate");
        test.store = test_support::releases::data("bb78a97").join("challenge");

        let figures = Figures {
            messages_per_op: Some(3.458_333_333_333_333_5),
            median_latency_ms: Some(0.0),
            maximum_latency_ms: Some(0.0),
            operation_latency_ms: Some(0.828_677),
        };
        let run = test.store.join("broadcast/20270105T213711.473Z");
        assert_eq!(Figures::latest(&test, "3b"), Some((figures, run)));
    }

    #[test]
    fn stored_figures_are_read_whole() {
        for (release, workload, challenge, run, messages, latency) in [
            ("4d3c36ea", "echo", "1", "20270104T133148.827Z", 0.0, 0.921_007),
            ("4d3c36ea", "kafka", "5b", "20270104T133243.678Z", 6.379_011_155_488_225, 3.113_262),
            ("2f4e7614", "kafka", "5b", "20270104T201540.746Z", 5.663_562_281_722_934, 2.981_149),
        ] {
            let store = test_support::releases::data(release).join("challenge");
            let mut test = Test::parse(&format!("-w {workload} --simulate"));
            test.store.clone_from(&store);

            let figures = Figures {
                messages_per_op: Some(messages),
                operation_latency_ms: Some(latency),
                ..Figures::default()
            };
            assert_eq!(Figures::latest(&test, challenge), Some((figures, store.join(workload).join(run))));
        }
    }
}
