//! The stored runs, as data for the page that lists them.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
    time::Duration,
};

use maelstrom_workbench::{
    Value,
    format_version::Format,
    history::{History, Kind, Operation},
    results::is_running,
};
use serde::{Deserialize, Serialize, de::IgnoredAny};
use serde_json::Value as Json;

use super::{super::stored::verdict, live};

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
    let runs = folders(store).flat_map(|workload| folders(&workload));
    let runs: Vec<ListedRun> = runs.filter_map(|run| ListedRun::read(&run)).collect();
    serde_json::to_string(&runs).expect("names and numbers are JSON")
}

fn folders(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())).map(|entry| entry.path())
}

impl ListedRun {
    /// Reads a run. Returns `None` if it has not begun.
    fn read(run: &Path) -> Option<Self> {
        // Links could lead out of the store.
        let has = |name: &str| run.join(name).symlink_metadata().is_ok_and(|file| file.is_file());
        let open = |name: &str| File::open(run.join(name)).ok().filter(|_| has(name));
        let results = open("results.json");
        let is_over = results.is_some();
        let summary = io::read_to_string(results.or_else(|| open("run.json"))?).ok()?;
        let version = Format::Run.check_json(&summary);
        let summary: Summary = match version {
            Ok(()) => serde_json::from_str(&summary).unwrap_or_default(),
            Err(_) => Summary::default(),
        };

        let (verdict, (duration, latency)) = if version.is_err_and(|error| error.is_newer()) {
            ("newer".to_owned(), (0.0, Latency::new()))
        } else if is_over {
            (verdict(Some(&summary.is_valid)).to_string(), summary.charts.latency())
        } else {
            let verdict = if is_running(run) { "running" } else { "aborted" };
            (verdict.to_owned(), open("history.jsonl").and_then(progress).unwrap_or_default())
        };
        let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Some(Self {
            workload: name(run.parent()?),
            name: name(run),
            verdict,
            seed: summary.seed.to_string(),
            options: summary.options.unwrap_or_default(),
            duration,
            latency,
            // A run without results has a live report.
            files: FILES.into_iter().filter(|file| has(file) || !is_over && *file == live::REPORT).collect(),
        })
    }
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
    let successful = history.invocations().filter_map(|(invocation, completion)| {
        let completion = completion.filter(|completion| completion.kind == Kind::Ok)?;
        Some((invocation.time, ms(completion.time.saturating_sub(invocation.time))))
    });
    Some((ms(history.operations().last()?.time), successful.collect()))
}
