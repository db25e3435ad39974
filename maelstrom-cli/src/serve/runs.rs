//! The stored runs, as data for the page that lists them.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Read, Seek, SeekFrom},
    path::Path,
    time::Duration,
};

use maelstrom_workbench::{
    __private::{format_version::Format, input::read_regular, results::is_running},
    Value,
    history::{History, Kind, Operation},
};
use serde::{Deserialize, Serialize, de::IgnoredAny};
use serde_json::Value as Json;

use super::{live, maelstrom, wait_for_turn};
use crate::stored::{self, results::MAX_FILE_MIB, verdict};

/// The files that are linked, if a run has them.
const FILES: [&str; 6] =
    [live::REPORT, "report-whole.html", "results.json", "history.jsonl", "schedule.json", "journal.jsonl"];

/// The part of the history of a run without results that is read, in bytes from its end.
const MAX_HISTORY: i64 = 1 << 20;

/// Times in any unit, and latencies in ms. The greatest latency at a time has to be among them.
type Latency = Vec<(u64, f64)>;

/// A run, as `viewer/runs.js` expects it.
#[derive(Serialize)]
struct ListedRun {
    workload: String,
    name: String,
    verdict: String,
    /// As text, since numbers in JavaScript have 53 bits.
    seed: String,
    options: BTreeMap<String, Json>,
    /// In ms.
    duration: f64,
    latency: Latency,
    files: Vec<&'static str>,
}

/// What is shown of `results.json` or `run.json`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Summary {
    #[serde(rename = "valid?")]
    is_valid: Value,
    seed: u64,
    options: Option<BTreeMap<String, Json>>,
    charts: Charts,
    #[serde(rename = "report-on-demand")]
    is_report_deferred: bool,
}

/// Latency and throughput over time, by function, and then by quantile or outcome.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Charts {
    bucket_ms: f64,
    latency_ms: BTreeMap<String, BTreeMap<String, Latency>>,
    rate_per_s: BTreeMap<String, BTreeMap<String, Vec<IgnoredAny>>>,
}

/// Returns the runs as JSON, without links such as `latest`.
pub(super) fn json(store: &Path) -> String {
    let _turn = wait_for_turn();
    let runs: Vec<ListedRun> = stored::all(store).filter_map(|run| ListedRun::read(&run)).collect();
    serde_json::to_string(&runs).expect("names and numbers are JSON")
}

impl ListedRun {
    /// Reads a run. Returns `None` if it has not begun.
    fn read(run: &Path) -> Option<Self> {
        let has = |name: &str| has_file(run, name);
        let open = |name: &str| has(name).then(|| File::open(run.join(name)).ok())?;

        let Some(name) = ["results.json", "run.json"].into_iter().find(|name| has(name)) else {
            return Self::of_maelstrom(run);
        };
        let is_over = name == "results.json";

        // A run that can't be read is still listed, with links to its files.
        let summary = read_regular(&run.join(name), MAX_FILE_MIB).unwrap_or_default();
        let version = Format::Run.check_json(&summary);
        let summary: Summary = match version {
            Ok(()) => serde_json::from_str(&summary).unwrap_or_default(),
            Err(_) => Summary::default(),
        };

        let generates_report = !is_over || summary.is_report_deferred;
        let (verdict, (duration, latency)) = if version.is_err_and(|error| error.is_newer()) {
            ("newer".to_owned(), (0.0, Latency::new()))
        } else if is_over {
            (verdict(Some(&summary.is_valid)).to_string(), summary.charts.latency())
        } else {
            let verdict = if is_running(run) { "running" } else { "aborted" };
            (verdict.to_owned(), open("history.jsonl").and_then(progress).unwrap_or_default())
        };
        Some(Self {
            workload: name_of(run.parent()?),
            name: name_of(run),
            verdict,
            seed: summary.seed.to_string(),
            options: summary.options.unwrap_or_default(),
            duration,
            latency,
            files: FILES
                .into_iter()
                .filter(|file| has(file) || generates_report && *file == live::REPORT)
                .collect(),
        })
    }

    fn of_maelstrom(run: &Path) -> Option<Self> {
        let mut files: Vec<&str> = maelstrom::FILES.into_iter().filter(|file| has_file(run, file)).collect();

        // Maelstrom locks nothing, so a run that is still running looks aborted.
        let verdict = match *files.first()? {
            maelstrom::RESULTS => {
                File::open(run.join(maelstrom::RESULTS)).map_or("unknown", maelstrom::verdict)
            }
            _ => "aborted",
        };
        if files.contains(&maelstrom::HISTORY) {
            files.insert(0, live::REPORT);
        }

        Some(Self {
            workload: name_of(run.parent()?),
            name: name_of(run),
            verdict: verdict.to_owned(),
            seed: String::new(),
            options: BTreeMap::from([("by".to_owned(), "Maelstrom".into())]),
            duration: 0.0,
            latency: Latency::new(),
            files,
        })
    }
}

/// Whether a run has a regular file with this name. Symbolic links don't count, since they could lead out of the store.
fn has_file(run: &Path, name: &str) -> bool {
    run.join(name).symlink_metadata().is_ok_and(|file| file.is_file())
}

fn name_of(folder: &Path) -> String {
    folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

impl Charts {
    /// Returns the duration of the run in ms, and the latencies.
    fn latency(mut self) -> (f64, Latency) {
        let buckets = self.rate_per_s.values().flat_map(BTreeMap::values).next();
        let duration = buckets.into_iter().flatten().map(|_| self.bucket_ms).sum();
        // The greatest latency is the quantile 1.
        let greatest = self.latency_ms.values_mut().filter_map(|quantiles| quantiles.remove("1"));
        (duration, greatest.flatten().collect())
    }
}

/// Returns the duration and the latencies of a run without results, from the end of its history.
fn progress(mut file: File) -> Option<(f64, Latency)> {
    // A shorter file is read from the beginning.
    let _ = file.seek(SeekFrom::End(-MAX_HISTORY));
    let mut text = Vec::new();
    file.read_to_end(&mut text).ok()?;
    let mut history = History::new();
    for line in String::from_utf8_lossy(&text).lines() {
        // The first line and the last one may be cut off, and some invocations are not in this part.
        let _ = line.parse().ok().and_then(|line| history.push(Operation::from_json(line).ok()?).ok());
    }
    let ms = |ns| Duration::from_nanos(ns).as_secs_f64() * 1e3;
    let successful = history.outline().invocations().filter_map(|(invocation, completion)| {
        let completion = completion.filter(|completion| completion.kind == Kind::Ok)?;
        Some((invocation.time, ms(completion.time.saturating_sub(invocation.time))))
    });
    Some((ms(history.last()?.time), successful.collect()))
}
