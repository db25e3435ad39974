//! Stored runs.

pub(super) mod results;

use std::{
    ffi::OsStr,
    fs::File,
    io::{self, BufReader, ErrorKind},
    path::{Path, PathBuf},
};

use maelstrom_workbench::{
    __private::{
        format_version::Format,
        input::{open_regular, read_regular},
        results::{is_running, member, stored_run},
    },
    Reason, Run, Schedule, Value,
    checker::Verdict,
    history::History,
    run_report::{ReportData, RunInfo},
};

use self::results::{MAX_CLIENTS, MAX_FILE_MIB};
use super::summary::at;

const JOURNAL: &str = "journal.jsonl";
const HISTORY_CUT_OFF: &str = "the last line of the history was cut off, and is ignored";

/// Returns the folder of a run: the path from here, or else the path below the store.
pub(super) fn folder(run: &Path, store: &Path) -> Result<PathBuf, String> {
    let is_run =
        |folder: &PathBuf| ["results.json", "run.json"].iter().any(|name| folder.join(name).exists());
    let places = [run.to_owned(), store.join(run)];

    places.iter().find(|place| is_run(place)).cloned().ok_or_else(|| {
        match places.iter().find(|place| place.is_file() || place.join("history.edn").exists()) {
            Some(place) => format!(
                "{0}: this is not a run of the workbench; for a history, use `check {0}`",
                place.display()
            ),
            None => format!("{}: no such run, neither here nor in {}", run.display(), store.display()),
        }
    })
}

/// Returns the folders of all runs in a store, without links such as `latest`.
pub(super) fn all(store: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fn folders(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
        let entries = path.read_dir().into_iter().flatten().flatten();
        entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())).map(|entry| entry.path())
    }

    folders(store).flat_map(|workload| folders(&workload))
}

/// Refuses the folder of a run that a newer release has written.
pub(super) fn check_version(folder: &Path) -> Result<(), String> {
    for name in ["results.json", "run.json"] {
        let file = folder.join(name);
        // Either may be missing. Whoever needs its content reports why it can't be read.
        let Ok(text) = read_regular(&file, MAX_FILE_MIB) else { continue };
        Format::Run.check_json(&text).map_err(|error| format!("{}: {error}", file.display()))?;
    }
    Ok(())
}

/// The state of a run without results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unfinished {
    Running,
    Aborted,
}

pub(super) struct Stored {
    pub(super) folder: PathBuf,
    /// `results.json`, or `run.json` if there are no results yet.
    pub(super) results: Value,
    /// The run as it was before it was checked.
    pub(super) run: Run,
    is_history_cut_off: bool,
    pub(super) unfinished: Option<Unfinished>,
}

impl Stored {
    pub(super) fn read(folder: &Path) -> Result<Self, String> {
        // Links are resolved, as `latest` may be another run tomorrow.
        let folder = folder.canonicalize().map_err(|error| format!("{}: {error}", folder.display()))?;
        check_version(&folder)?;

        let named = |name: &str, error: &dyn ToString| {
            format!("{}: {}", folder.join(name).display(), error.to_string())
        };

        let (results, unfinished) = match results::read(&folder.join("results.json")) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let state = if is_running(&folder) { Unfinished::Running } else { Unfinished::Aborted };
                (results::read(&folder.join("run.json")), Some(state))
            }
            results => (results, None),
        };
        let results = results.map_err(|error| error.to_string())?;

        let history = open_regular(&folder.join("history.jsonl")).map_err(|error| error.to_string())?;
        let (history, is_history_cut_off) = History::read_whole_lines(BufReader::new(history))
            .map_err(|error| named("history.jsonl", &error))?;

        let schedule = match read_regular(&folder.join("schedule.json"), MAX_FILE_MIB) {
            Ok(text) => text.parse::<Schedule>().map_err(|error| named("schedule.json", &error))?,
            Err(error) if error.kind() == ErrorKind::NotFound => schedule_of(&results),
            Err(error) => return Err(error.to_string()),
        };
        if schedule.concurrency > MAX_CLIENTS {
            return Err(named(
                "schedule.json",
                &format!("`concurrency` is more than the limit of {MAX_CLIENTS}"),
            ));
        }

        let run = stored_run(&results, history, schedule);
        Ok(Self { folder, results, run, is_history_cut_off, unfinished })
    }

    /// Returns the data of the run's report, with the messages of an operation if its index is given. `None` if there is no
    /// journal.
    pub(super) fn report_data(&self, operation: Option<usize>) -> Result<Option<ReportData>, String> {
        let Some(journal) = self.journal()? else { return Ok(None) };

        let data = match operation {
            Some(index) => ReportData::read_operation(&self.run, RunInfo::default(), index, journal),
            None => ReportData::read(&self.run, RunInfo::default(), journal),
        };
        data.map(Some).map_err(|error| self.in_journal(&error))
    }

    /// Opens the journal, if there is one.
    pub(super) fn journal(&self) -> Result<Option<BufReader<File>>, String> {
        match open_regular(&self.folder.join(JOURNAL)) {
            Ok(file) => Ok(Some(BufReader::with_capacity(1 << 16, file))),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Describes an error in reading the journal.
    pub(super) fn in_journal(&self, error: &io::Error) -> String {
        format!("{}: {error}", self.folder.join(JOURNAL).display())
    }

    /// Returns the workload's name, from the options or else from the folder's path.
    pub(super) fn workload(&self) -> String {
        let of_path = || self.folder.parent()?.file_name().and_then(OsStr::to_str);
        let name = self.option("workload").and_then(Value::as_str).or_else(of_path);
        name.unwrap_or_default().to_owned()
    }

    pub(super) fn option(&self, name: &str) -> Option<&Value> {
        at(&self.results, &["options", name]).filter(|value| !value.is_null())
    }

    /// Returns the command that repeats the run, which only `run.json` has.
    pub(super) fn reproduce(&self) -> Option<String> {
        member(&results::read(&self.folder.join("run.json")).ok()?, "reproduce")
    }

    pub(super) fn verdict(&self) -> Verdict {
        verdict(self.results.get("valid?"))
    }

    pub(super) fn reasons(&self) -> Vec<Reason> {
        // A run that could not be started has a text only.
        let texts = || self.texts("explanation").into_iter().map(Reason::Finding).collect();
        let reasons = member(&self.results, "reasons").unwrap_or_else(texts);

        let has_kinds = self.results.get("reason-kinds").is_some();
        if has_kinds { reasons } else { self.run.read_back_reasons(reasons) }
    }

    /// Returns the smaller run that fails in the same way, if there is one.
    pub(super) fn smaller(&self) -> Result<Option<Self>, String> {
        let folder = self.folder.join("shrunk");
        folder.join("results.json").is_file().then(|| Self::read(&folder)).transpose()
    }

    /// Returns the warnings of the results, and that the history was cut off, if it was.
    pub(super) fn warnings(&self) -> Vec<String> {
        self.texts("warnings").into_iter().chain(self.cut_off().map(str::to_owned)).collect()
    }

    /// Returns the warning that the history was cut off, if it was.
    pub(super) fn cut_off(&self) -> Option<&'static str> {
        // The last line of a running run is being written.
        (self.is_history_cut_off && self.unfinished != Some(Unfinished::Running)).then_some(HISTORY_CUT_OFF)
    }

    pub(super) fn texts(&self, name: &str) -> Vec<String> {
        member(&self.results, name).unwrap_or_default()
    }
}

/// Returns the verdict for `valid?` in `results.json`.
pub(super) fn verdict(is_valid: Option<&Value>) -> Verdict {
    match is_valid {
        Some(Value::Bool(true)) => Verdict::Valid,
        Some(Value::Bool(false)) => Verdict::Invalid,
        _ => Verdict::Unknown,
    }
}

/// Returns the nodes and clients of a run without a schedule: one without results, or one that could not be started.
fn schedule_of(results: &Value) -> Schedule {
    let options = results.get("options").unwrap_or(&Value::Null);
    Schedule {
        seed: member(results, "seed").unwrap_or_default(),
        nodes: member(results, "nodes").or_else(|| member(options, "nodes")).unwrap_or_default(),
        concurrency: member(results, "concurrency")
            .or_else(|| member(options, "concurrency"))
            .unwrap_or_default(),
        ..Schedule::default()
    }
}
