//! Golden-file tests with [`Simulation::assert_recorded`]: when the file is read, compared and written.

use std::{
    env, fs, io,
    path::{self, Path},
    process,
};

use maelstrom::Node;

use super::{
    Simulation, TestDefinition,
    node_handlers::NodeHandlers,
    report::{Origin, Report, Searched},
};
use crate::{
    base::{
        input::read_regular,
        terminal::{harmless, warn_visibly},
    },
    fuzzing::{Fuzzer, GoldenFile, Interruption, Subject},
    harness::derived::Outcomes,
    timed::search::Coverage,
};

const VARIABLE: &str = "MAELSTROM_RECORD";
const MAX_MIB: u64 = 64;
/// The budget of the search for call sequences: it gets as many steps as the fuzzing phase after this many runs.
const RUNS: u64 = 400;

/// Why a golden file is not written.
enum Refusal {
    Text(String),
    Failure(Box<Report>),
}

impl<N: Node> Simulation<N> {
    /// Fails if the node's replies or writes differ from a file that an earlier run of this test has recorded.
    ///
    /// ```no_run
    /// use maelstrom::DurableMap;
    /// use maelstrom_workbench::Simulation;
    ///
    /// #[derive(Default)]
    /// struct Shop { stock: DurableMap<String, u8> }
    ///
    /// #[maelstrom::node(atomic, durable(stock))]
    /// impl Shop {
    ///     #[rpc(reply(left))]
    ///     fn restock(&mut self, item: String, count: u8) -> u8 {
    ///         let left = self.stock.entry(item).or_default();
    ///         *left = left.saturating_add(count);
    ///         *left
    ///     }
    /// }
    ///
    /// Simulation::<Shop>::derived().assert_recorded("tests/shop.record");
    /// ```
    ///
    #[doc = include_str!("../../docs/recorded.md")]
    #[doc(alias("snapshot test", "golden file"))]
    #[track_caller]
    pub fn assert_recorded(&self, path: impl AsRef<Path>) {
        self.test.assert_recorded(path.as_ref());
    }
}

impl TestDefinition {
    #[track_caller]
    fn assert_recorded(&self, path: &Path) {
        if let Some(obstacle) = self.obstacle_to_direct_calls() {
            panic!(
                "`assert_recorded` can't take a test with {obstacle}: use `Simulation::derived()` on a single node, without `Replicated`"
            );
        }
        self.check_setup();

        let records = is_recording();
        let mut file = read(path, records);
        let before = file.to_string();
        let (name, shown) = (self.workload().name(), path.display());

        let mut warnings = Vec::new();
        let evidence = self.new_evidence();
        let (outcome, lack) = self.with_subject(evidence.as_ref(), &NodeHandlers::default(), |subject| {
            warnings.extend(file.keep_to_assumptions(subject));

            let outcome = if records {
                self.record(&mut file, subject, &mut warnings).map(|()| None)
            } else {
                Ok(file.difference(subject))
            };
            (outcome, file.lack(subject))
        });

        assert!(
            records || !file.is_empty(),
            "no series of {shown} keeps to the test's assumptions: run the test with `{VARIABLE}=1` to record others"
        );
        match outcome {
            Ok(None) => {}
            Ok(Some(difference)) => panic!(
                "{name} differs from {shown} in {}\n\nIf the change is intended, run the test with `{VARIABLE}=1`, and commit the file",
                harmless(&difference)
            ),
            Err(Refusal::Text(text)) => panic!("{shown} was not written, since {}", harmless(&text)),
            Err(Refusal::Failure(report)) => {
                report.assert_valid();
                unreachable!("its run is invalid");
            }
        }

        let text = file.to_string();
        if records
            && text != before
            && let Err(error) = write(path, &text)
        {
            panic!("{shown} can't be written: {error}");
        }
        if let Some(lack) = lack {
            let remedy = if records {
                "if it can't read any argument, add `.values(…)`; if its outcome is random, test it in another way, and add `.allow_untested(…)`".to_owned()
            } else {
                format!("run the test with `{VARIABLE}=1` to add some")
            };
            warnings.push(format!("{lack}: {remedy}"));
        }
        for warning in warnings {
            warn_visibly(&format!("in the {name} record"), &format!("{shown} {}", harmless(&warning)));
        }
    }

    /// Accepts the node's behaviour in the file's call sequences, and searches for new sequences for the
    /// handlers that have no success there, or whose calls were dropped.
    fn record(
        &self,
        file: &mut GoldenFile,
        subject: &Subject<'_>,
        warnings: &mut Vec<String>,
    ) -> Result<(), Refusal> {
        let dropped = file.drop_unreadable(subject).map_err(Refusal::Text)?;
        warnings.extend(dropped.warning());
        file.accept(subject).map_err(Refusal::Text)?;

        let mut handlers = file.handlers_without_success(subject);
        handlers.extend(dropped.handlers);
        if handlers.is_empty() {
            return Ok(());
        }

        let mut search = Fuzzer::new(subject, self.seeds.start);
        match search.run(self.guided_steps(RUNS), &|| false, &mut Outcomes::default()) {
            Ok(()) => warnings.extend(file.add_sequences(subject, &search, &handlers)),
            Err(Interruption::Message(receiver)) => {
                return Err(Refusal::Text(format!(
                    "the node sends a message to {receiver}, but a golden file covers only a single node"
                )));
            }
            Err(Interruption::Failure(failing)) => {
                let searched = Searched { runs: 0, coverage: Coverage::default(), origin: Origin::Recording };
                let report = self.report_of(&failing, subject, searched).map(Box::new);
                return Err(report.map_or(Refusal::Text(failing.text), Refusal::Failure));
            }
        }

        if file.is_empty() {
            return Err(Refusal::Text(
                "no series of calls gives the same replies and writes with each seed".to_owned(),
            ));
        }

        warnings.extend(file.lack_of_success(subject).map(|lack| {
            format!(
                "{lack}, so the test misses changes there: add `.values(…)` with arguments that succeed, or write such a series, or add `.allow_untested(…)`"
            )
        }));
        Ok(())
    }
}

#[track_caller]
fn is_recording() -> bool {
    let value = env::var_os(VARIABLE).unwrap_or_default();

    match value.to_str() {
        Some("" | "0") => false,
        Some("1") => true,
        _ => panic!(
            "`{VARIABLE}` is `{}`: set it to `1` to record, or leave it out to compare",
            value.display()
        ),
    }
}

/// Reads a golden file, and panics if it can't be read. Such a file is never replaced, since a person may have written its calls.
#[track_caller]
fn read(path: &Path, records: bool) -> GoldenFile {
    let advice =
        format!("run the test with `{VARIABLE}=1` to record it, and then review and commit the file");

    let text = match read_regular(path, MAX_MIB) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let whole = path::absolute(path).unwrap_or(path.into());
            assert!(records, "there is no record {}: {advice}", whole.display());
            String::new()
        }
        Err(error) => panic!("the record can't be read: {error}"),
    };

    match GoldenFile::parse(&text) {
        Ok(_) if records && text.trim().is_empty() => GoldenFile::default(),
        Ok(file) if records || !file.is_empty() => file,
        Ok(_) => panic!("the record {} has no calls: {advice}", path.display()),
        Err(error) => panic!("the record {} can't be read: {}", path.display(), harmless(&error.to_string())),
    }
}

/// Replaces the file atomically, so that a full disk leaves the old golden file intact.
fn write(path: &Path, text: &str) -> io::Result<()> {
    let path = fs::canonicalize(path).or_else(|_| path::absolute(path))?;
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }

    let mut copy = path.clone().into_os_string();
    copy.push(format!(".{}.new", process::id()));
    let written = fs::write(&copy, text).and_then(|()| fs::rename(&copy, &path));
    written.inspect_err(|_| _ = fs::remove_file(&copy))
}
