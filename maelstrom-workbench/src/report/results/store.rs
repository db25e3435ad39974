//! The folder of a run: `store/<workload>/<time>/`.
//!
//! The program holds a lock on the folder during the run, by which other programs can tell that the run has not ended.

use std::{
    collections::BTreeMap,
    env,
    fmt::Write as _,
    fs::{self, File, TryLockError},
    io::{self, BufReader, BufWriter, Write},
    panic,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use super::{
    PrettyJson, RunHeader,
    edn::{self, ResultsEdn},
    results, to_value, version_member,
};
#[cfg(all(unix, feature = "programs"))]
use super::{Recorder, recorder::Files};
#[cfg(all(unix, feature = "programs"))]
use crate::base::terminal::write_to_terminal;
use crate::{
    Value,
    base::{
        cargo,
        history::{History, nanos::nanos},
        journal,
    },
    harness::{
        checker::Verdict,
        record::{Diagnostic, DiagnosticKind, Run},
    },
    report::html::{LogFiles, ReportData, ReportPage, RunInfo, history_figure, with_link_to_shrunk},
};

/// The name of the subfolder that keeps the first run when a rerun is shown in its place.
pub(crate) const FIRST_RUN: &str = "first-run";
const HEADER: &str = "run.json";
const HISTORY: &str = "history.jsonl";
const JOURNAL: &str = "journal.jsonl";
const REPORT: &str = "report.html";
const SCHEDULE: &str = "schedule.json";
const SHRUNK: &str = "shrunk";
const WHOLE_REPORT: &str = "report-whole.html";

/// Only [`Store::create`] makes a store for scripts. Without it, this constant lets the compiler leave out the EDN writer.
const HAS_FILES_FOR_SCRIPTS: bool = cfg!(all(unix, feature = "programs"));

/// The folder of one run. `store/latest`, `store/current` and `store/<workload>/latest` point to it from the beginning, so
/// that its files can be read while it runs.
#[derive(Clone, Debug)]
pub struct Store {
    folder: PathBuf,
    /// The report's path, relative to the folder.
    report: &'static str,
    /// Whether it gets the files that scripts written for Maelstrom read. No script looks into the folder of a failing test.
    is_for_scripts: bool,
    /// Locked until this is dropped or the program ends, however it does. So others know that the run is still running.
    _lock: Option<Arc<File>>,
}

/// Whether a run is still running: the program that made its folder still has it locked.
pub fn is_running(folder: &Path) -> bool {
    let Ok(folder) = File::open(folder) else { return false };
    matches!(folder.try_lock_shared(), Err(TryLockError::WouldBlock))
}

impl Store {
    /// Creates the folder of a run that begins now, below `root`, which is usually called `store`.
    ///
    /// It needs the feature `programs`, which is on by default.
    ///
    /// # Errors
    /// If a folder can't be created. A link that can't be made only causes a warning.
    #[cfg(all(unix, feature = "programs"))]
    pub fn create(root: &Path, workload: &str, now: SystemTime) -> io::Result<Self> {
        let parent = root.join(workload);
        fs::create_dir_all(&parent)?;
        let mut time = now;
        let name = loop {
            let name = timestamp(time)?;
            match fs::create_dir(parent.join(&name)) {
                Ok(()) => break name,
                // Another run began in the same millisecond.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    time += Duration::from_millis(1);
                }
                Err(error) => return Err(error),
            }
        };
        let folder = parent.join(&name);
        // A file system without locks only hides that it is running.
        let lock = File::open(&folder).and_then(|file| file.lock().map(|()| Arc::new(file))).ok();
        let store = Self { _lock: lock, ..Self::uncreated(folder) };
        fs::create_dir(store.node_logs())?;

        let from_root = Path::new(workload).join(&name);
        let links = [
            (root.join("latest"), &*from_root),
            (root.join("current"), &*from_root),
            (parent.join("latest"), Path::new(&name)),
        ];
        // Some file systems have no links, and a copy of a store may have folders in their place.
        let failed = links.iter().filter_map(|(at, target)| {
            link(at, target).err().map(|error| format!("{} ({error})", at.display()))
        });

        let failed: Vec<String> = failed.collect();
        if !failed.is_empty() {
            let failed = failed.join(", ");
            write_to_terminal(&format!("warning: no link to this run can be made at {failed}"));
        }
        Ok(store)
    }

    /// Stands in for a folder that could not be created. All writes to it fail.
    #[cfg(all(unix, feature = "programs"))]
    pub(crate) fn uncreated(folder: PathBuf) -> Self {
        Self { folder, report: REPORT, is_for_scripts: true, _lock: None }
    }

    /// Creates the folder for the run of a failing test, in `tmp` of cargo's target directory. A test that fails again
    /// replaces it. `name` distinguishes the runs of a test.
    pub(crate) fn of_test(name: &str) -> io::Result<Self> {
        let folder = Self::folder_of_test(name);
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        let store = Self { folder, report: REPORT, is_for_scripts: false, _lock: None };
        fs::create_dir_all(store.node_logs())?;
        Ok(store)
    }

    /// Creates a new folder for the steps that a person makes in the run of a test.
    pub(crate) fn folder_for_steps(name: &str) -> io::Result<PathBuf> {
        let mut folders = (1..).map(|number| Self::folder_of_test(&format!("{name}-by-hand-{number}")));
        let folder = folders.find(|folder| !folder.exists()).expect("there are fewer");
        fs::create_dir_all(&folder).map(|()| folder)
    }

    fn folder_of_test(name: &str) -> PathBuf {
        let program = env::current_exe().unwrap_or_default();
        let package = env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
        let reports = cargo::temporary_directory(&program, package.as_deref()).join("maelstrom-reports");

        let thread = thread::current();
        let test = thread.name().unwrap_or("test");
        reports.join(format!("{}-{}", file_name(test), file_name(name)))
    }

    /// Creates the folder `shrunk` in this one, for a smaller run that fails in the same way. Its report replaces that of this
    /// run, which moves to the path that is returned.
    ///
    /// # Errors
    /// If the folder can't be created, or the report of this run can't be copied.
    pub fn shrunk(&self) -> io::Result<(Self, String)> {
        let store = Self { folder: self.folder.join(SHRUNK), report: "../report.html", _lock: None, ..*self };
        fs::create_dir_all(store.node_logs())?;
        let whole = fs::read_to_string(self.report())?;
        fs::write(self.folder.join(WHOLE_REPORT), with_link_to_shrunk(&whole, REPORT))?;
        Ok((store, WHOLE_REPORT.to_owned()))
    }

    /// Creates the subfolder for the first run, which has no journal, in this folder of a rerun.
    pub(crate) fn first_run(&self) -> io::Result<Self> {
        let store = Self { folder: self.folder.join(FIRST_RUN), _lock: None, ..*self };
        fs::create_dir_all(store.node_logs())?;
        store.clear_journal()?;
        Ok(store)
    }

    /// Replaces the journal with an empty one, for a run that has none. The folder may still hold the journal of another run.
    pub(crate) fn clear_journal(&self) -> io::Result<()> {
        self.replace(JOURNAL, |_| Ok(()))
    }

    /// Removes the command that reproduces the run from `run.json`, if there is that file.
    pub(crate) fn remove_reproduce(&self) -> io::Result<()> {
        let text = match fs::read_to_string(self.folder.join(HEADER)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            text => text?,
        };

        let header: RunHeader = text.parse().map_err(io::Error::other)?;
        self.write_value(HEADER, &RunHeader { reproduce: None, ..header }.to_value())
    }

    /// The path of the schedule of the [shrunk](Self::shrunk) run.
    #[doc(hidden)]
    pub fn shrunk_schedule(&self) -> PathBuf {
        self.folder.join(SHRUNK).join(SCHEDULE)
    }

    /// The folder.
    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// The folder for the storage of processes; each node has a folder in it.
    pub fn data(&self) -> PathBuf {
        self.folder.join("data")
    }

    /// The folder for what nodes write to stderr: `<node>.log`.
    pub fn node_logs(&self) -> PathBuf {
        self.folder.join("node-logs")
    }

    /// Writes `run.json`, and returns an observer that writes `history.jsonl` and `journal.jsonl`.
    ///
    /// # Errors
    /// If a file can't be written, or the recorder's thread can't be started. Later failures are returned by
    /// [`Recorder::finish`].
    #[cfg(all(unix, feature = "programs"))]
    pub fn record(&self, mut header: RunHeader) -> io::Result<Recorder> {
        let create = |name: &str| File::create(self.folder.join(name));
        let store = Self { folder: self.folder.clone(), _lock: None, ..*self };
        store.write_value(HEADER, &header.to_value())?;
        Recorder::new(Files {
            history: Box::new(create(HISTORY)?),
            journal: Box::new(create(JOURNAL)?),
            history_start: Box::new(move |time| {
                header.history_start = Some(nanos(time));
                store.write_value(HEADER, &header.to_value())
            }),
        })
    }

    /// Writes all files of a run but `history.jsonl`.
    fn write_beside_history(&self, run: &Run, interrupted: Option<i32>, info: RunInfo) -> io::Result<()> {
        let (workload, history) = (info.workload.clone(), &run.history);
        let command_line = info.reproduce.clone();

        thread::scope(|scope| {
            // A long history takes a while, in which the other files are written.
            let histories = thread::Builder::new()
                .spawn_scoped(scope, || self.write_maelstrom_history(&workload, history))?;

            self.write_records(run)?;
            let mut results = results(run, interrupted, &info);
            let data = self.report_data(run, info);
            if let (Value::Object(members), Ok(Value::Object(figures))) =
                (&mut results, data.as_ref().map(ReportData::figures))
            {
                members.extend(figures);
            }

            let for_scripts =
                histories.join().unwrap_or_else(|panic| panic::resume_unwind(panic)).and_then(|()| {
                    self.write_maelstrom_results(command_line.as_deref(), || {
                        ResultsEdn::of_run(&workload, run)
                    })
                });

            // Without its journal, or without Maelstrom's files, the run still has a verdict.
            self.write_value("results.json", &results)?;
            let page =
                LogFiles::read(&self.node_logs(), &self.report()).add_to(ReportPage::of(run, data?)).html();
            self.replace(self.report, |file| file.write_all(page.as_bytes()))?;
            for_scripts
        })
    }

    /// Writes what happened in a run: its schedule, journal and logs.
    fn write_records(&self, run: &Run) -> io::Result<()> {
        self.replace(SCHEDULE, |file| run.schedule.write(file))?;
        // An order of events can fail before its first message.
        let has_no_clients = run.history.outline().invocations().next().is_none();
        if !run.journal.is_empty() || has_no_clients && !self.folder.join(JOURNAL).exists() {
            self.replace(JOURNAL, |file| journal::write(&run.journal, file))?;
        }
        self.write_logs(run)
    }

    fn write_maelstrom_history(&self, workload: &str, history: &History) -> io::Result<()> {
        if !HAS_FILES_FOR_SCRIPTS || !self.is_for_scripts {
            return Ok(());
        }

        self.replace("history.edn", |as_edn| {
            self.replace("history.txt", |as_text| edn::write_history(workload, history, as_edn, as_text))
        })
    }

    fn write_maelstrom_results(
        &self,
        command_line: Option<&str>,
        results: impl FnOnce() -> ResultsEdn,
    ) -> io::Result<()> {
        if !HAS_FILES_FOR_SCRIPTS || !self.is_for_scripts {
            return Ok(());
        }

        let results = results();
        self.replace("results.edn", |file| file.write_all(results.text.as_bytes()))?;
        self.replace("jepsen.log", |file| file.write_all(results.log(command_line).as_bytes()))
    }

    fn report_data(&self, run: &Run, info: RunInfo) -> io::Result<ReportData> {
        let journal = BufReader::with_capacity(1 << 16, File::open(self.folder.join(JOURNAL))?);
        ReportData::read(run, info, journal)
    }

    /// The path of the report.
    pub fn report(&self) -> PathBuf {
        self.folder.join(self.report)
    }

    /// Writes the results and an empty history for a run that could not be started.
    ///
    /// # Errors
    /// If a file can't be written.
    pub fn write_failure(&self, error: &io::Error, seed: u64, options: Value) -> io::Result<()> {
        let problem = Diagnostic::new(DiagnosticKind::Machine, error.to_string());
        let results = Value::object([
            version_member(),
            ("valid?", Verdict::Unknown.into()),
            ("explanation", vec![problem.text.clone()].into()),
            ("problems", to_value(&[problem])),
            ("seed", seed.into()),
            ("options", options),
        ]);
        self.replace(HISTORY, |file| History::new().write(file))?;
        self.write_maelstrom_history("", &History::new())?;
        self.write_maelstrom_results(None, || ResultsEdn::of_failure(&error.to_string()))?;
        self.write_value("results.json", &results)
    }

    fn write_value(&self, name: &str, value: &Value) -> io::Result<()> {
        self.replace(name, |file| writeln!(file, "{}", PrettyJson(value)))
    }

    /// Replaces a file in one step: readers see the old content or the new one.
    fn replace(
        &self,
        name: &str,
        write: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
    ) -> io::Result<()> {
        let new = format!("{name}.new");
        let mut file = BufWriter::with_capacity(1 << 16, File::create(self.folder.join(&new))?);

        // Half a file would only keep a full disk full.
        write(&mut file)
            .and_then(|()| file.flush())
            .inspect_err(|_| drop(fs::remove_file(self.folder.join(&new))))?;
        fs::rename(self.folder.join(new), self.folder.join(name))
    }

    fn write_logs(&self, run: &Run) -> io::Result<()> {
        let mut logs: BTreeMap<&str, String> = BTreeMap::new();
        for line in &run.logs {
            if let Some(node) = &line.node {
                logs.entry(node).or_default().extend([&*line.to_string(), "\n"]);
            }
        }

        let path = |node: &str| self.node_logs().join(format!("{node}.log"));
        for (node, log) in logs {
            fs::write(path(node), log)?;
        }

        // As in Maelstrom, a node that has logged nothing has an empty log. A process has written its own.
        for node in run.schedule.nodes.iter().filter(|_| self.is_for_scripts) {
            File::options().append(true).create(true).open(path(node))?;
        }
        Ok(())
    }
}

impl Store {
    /// Writes `history.jsonl`, `schedule.json` and `results.json`, and `journal.jsonl` and the logs if the run has them. Then
    /// it writes `report.html` with the messages of `journal.jsonl`, which has to be complete. `interrupted` is for the
    /// [`results`].
    ///
    /// It also writes Maelstrom's `results.edn`, `jepsen.log`, `history.edn` and `history.txt`, all before `results.json`.
    ///
    /// # Errors
    /// If a file can't be written, or `journal.jsonl` can't be read. Without a readable journal there is still
    /// `results.json`, but no report.
    pub fn write(&self, run: &Run, interrupted: Option<i32>, info: RunInfo) -> io::Result<()> {
        self.replace(HISTORY, |file| run.history.write(file))?;
        self.write_beside_history(run, interrupted, info)
    }

    /// Like [`write`](Self::write), if the history was [recorded](Self::record) here without an error.
    ///
    /// # Errors
    /// Like `write`.
    #[doc(hidden)]
    pub fn write_recorded(&self, run: &Run, interrupted: Option<i32>, info: RunInfo) -> io::Result<()> {
        self.write_beside_history(run, interrupted, info)
    }

    /// Like [`write_recorded`](Self::write_recorded), without what takes long and can be made later from the history and the
    /// journal: the report with its figures of messages, and Maelstrom's files.
    ///
    /// # Errors
    /// If a file can't be written.
    #[doc(hidden)]
    pub fn write_without_report(&self, run: &Run, info: &RunInfo) -> io::Result<()> {
        self.write_records(run)?;

        let mut results = results(run, None, info);
        if let Value::Object(members) = &mut results {
            members.extend([history_figure(run), ("report-on-demand".to_owned(), true.into())]);
        }
        self.write_value("results.json", &results)
    }
}

/// Makes a name safe as a file name: cuts it to 100 characters, and replaces special characters with `-`.
fn file_name(name: &str) -> String {
    let name = name.chars().take(100);
    name.map(|c| if c.is_alphanumeric() || "-_".contains(c) { c } else { '-' }).collect()
}

/// Replaces a link in one step.
#[cfg(unix)]
fn link(at: &Path, target: &Path) -> io::Result<()> {
    let new = at.with_extension(format!("new-{}", std::process::id()));
    // One may be left from a program that was killed.
    let _ = fs::remove_file(&new);
    std::os::unix::fs::symlink(target, &new)?;
    fs::rename(&new, at).inspect_err(|_| drop(fs::remove_file(&new)))
}

/// Formats a time in the basic format of ISO 8601, as Maelstrom names its runs: `20240229T235959.042Z`.
fn timestamp(time: SystemTime) -> io::Result<String> {
    let mut text = String::new();
    write!(text, "{}", humantime::format_rfc3339_millis(time.max(UNIX_EPOCH)))
        .map_err(|_| io::Error::other("the system's clock is past the year 9999"))?;

    Ok(text.replace(['-', ':'], ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp(ms: u64) -> String {
        timestamp(UNIX_EPOCH + Duration::from_millis(ms)).unwrap()
    }

    #[test]
    fn the_folder_of_a_failing_test_has_no_files_for_scripts() {
        let store = Store::of_test("no-scripts").unwrap();
        store.write_failure(&io::Error::other("no program"), 0, Value::Null).unwrap();

        let has = |name| store.path().join(name).exists();
        assert_eq!(["results.json", "results.edn", "history.edn"].map(has), [true, false, false]);
    }

    #[test]
    fn a_wrong_clock_causes_no_panic() {
        assert_eq!(timestamp(UNIX_EPOCH - Duration::from_secs(1)).unwrap(), stamp(0));
        assert!(timestamp(UNIX_EPOCH + Duration::from_secs(1 << 40)).is_err());
    }

    #[test]
    fn stamps_are_in_utc_with_leap_days() {
        assert_eq!(stamp(0), "19700101T000000.000Z");
        assert_eq!(stamp(1_709_251_199_042), "20240229T235959.042Z");
        assert_eq!(stamp(1_709_251_200_000), "20240301T000000.000Z");
        assert_eq!(stamp(4_107_542_399_999), "21000228T235959.999Z");
        assert_eq!(stamp(4_107_542_400_000), "21000301T000000.000Z");
    }
}
