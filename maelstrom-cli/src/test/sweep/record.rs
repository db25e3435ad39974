//! The result of a run of a sweep, as a line of JSON.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, ErrorKind, Write},
    path::{Path, PathBuf},
};

use maelstrom_workbench::{
    __private::{
        format_version::Format,
        input::{InputError, Json, Members, excerpt, in_file, meant, numbered_lines, printable, read_file},
    },
    MessageBytes, Run,
    checker::Verdict,
    workload::WORKLOADS,
};
use serde::{Deserialize, Serialize};

use super::size::MAX_RUNS;
use crate::{
    arguments::Plan,
    output,
    test::figures::{checker_field, number, operation_latency_ms, stable_latency_ms},
    warning_list,
};

/// The size of a file, in MiB: about a kilobyte for each run.
const MAX_FILE_MIB: u64 = 1024;

const FIGURES: [&str; 7] = [
    "availability",
    "messages-per-op",
    "bytes-per-op",
    "stable-median",
    "stable-max",
    "operation-median",
    "operation-max",
];
const WHOLE_NUMBERS: [&str; 3] = ["nodes", "latency", "seed"];
const TEXTS: [&str; 3] = ["workload", "verdict", "again"];
const OTHER_MEMBERS: [&str; 10] = [
    "bytes-by-type",
    "warnings",
    "warnings-by-kind",
    "format-version",
    "rate",
    "explanation",
    "place",
    "real-time",
    "stored",
    "not-repeated",
];

/// The file of `--output`, if there is one.
pub(super) struct Output(Option<(PathBuf, File)>);

/// The figures of a run, with times in ms. Those that do not apply to the workload are missing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Record {
    pub(super) workload: String,
    pub(super) nodes: usize,
    /// Operations per second.
    pub(super) rate: f64,
    /// The mean latency of messages.
    pub(super) latency: u64,
    pub(super) seed: u64,
    /// `valid`, `unknown` or `invalid`.
    verdict: String,
    pub(super) availability: Option<f64>,
    pub(super) messages_per_op: Option<f64>,
    /// The bytes of messages per operation. A sweep file may lack this field.
    pub(super) bytes_per_op: Option<f64>,
    /// The bytes of each message type in the whole run.
    #[serde(default)]
    pub(super) bytes_by_type: BTreeMap<String, u64>,
    pub(super) stable_median: Option<f64>,
    pub(super) stable_max: Option<f64>,
    pub(super) operation_median: Option<f64>,
    pub(super) operation_max: Option<f64>,
    pub(super) explanation: Option<String>,
    /// All warnings, if the run is valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<String>,
    /// The warnings that matter even if only one run has them, whatever its verdict.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) warnings_by_kind: BTreeMap<String, String>,
    /// The command that reproduces it.
    pub(super) again: String,
    /// The position of the run in its sweep. A sweep file may lack this field.
    pub(super) place: Option<Place>,
    /// Whether its nodes were processes in real time, so that `again` need not give the same run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) real_time: bool,
    /// How a rerun of it differed, if one did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) not_repeated: Option<String>,
    /// The folder of a run that is not valid, and that `again` need not give.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stored: Option<String>,
}

/// The place of a run in its sweep, by which a table finds missing shards.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Place {
    /// The options that distinguish the sweep from others in the same file.
    pub(super) sweep: String,
    /// The number of the run, from 1.
    pub(super) run: usize,
    /// The number of runs in all shards.
    pub(super) runs: usize,
}

impl Record {
    pub(super) fn of(run: &Run, plan: &Plan, again: String, place: Place) -> Self {
        let bytes = run.bytes();
        let types = bytes.iter().flat_map(MessageBytes::by_type);

        Self {
            workload: plan.workload.name().to_owned(),
            nodes: plan.cluster.nodes.len(),
            rate: plan.cluster.rate,
            latency: u64::try_from(plan.cluster.latency.mean.as_millis()).unwrap_or(u64::MAX),
            seed: run.seed,
            verdict: run.verdict().to_string(),
            availability: checker_field(run, "availability", "ok-fraction").and_then(number),
            messages_per_op: run.messages_per_operation(),
            bytes_per_op: bytes.as_ref().and_then(MessageBytes::per_operation),
            bytes_by_type: types.map(|of_type| (of_type.name.clone(), of_type.bytes)).collect(),
            stable_median: stable_latency_ms(run, "0.5"),
            stable_max: stable_latency_ms(run, "1"),
            operation_median: operation_latency_ms(&run.history, 50),
            operation_max: operation_latency_ms(&run.history, 100),
            explanation: run.explanations().into_iter().next(),
            warnings: if run.verdict() == Verdict::Valid { run.all_warnings() } else { Vec::new() },
            warnings_by_kind: warning_list::by_kind(run),
            again,
            place: Some(place),
            real_time: !plan.test.simulate,
            not_repeated: None,
            stored: None,
        }
    }

    /// Returns the part of the bytes per operation that messages of a type have.
    #[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
    pub(super) fn bytes_per_op_of(&self, name: &str) -> Option<f64> {
        let total: f64 = self.bytes_by_type.values().map(|bytes| *bytes as f64).sum();
        let share = self.bytes_by_type.get(name).map_or(0.0, |bytes| *bytes as f64 / total.max(1.0));

        Some(self.bytes_per_op? * share)
    }

    pub(super) fn verdict(&self) -> Verdict {
        let known =
            [Verdict::Valid, Verdict::Invalid].into_iter().find(|known| known.to_string() == self.verdict);
        known.unwrap_or(Verdict::Unknown)
    }
}

impl Output {
    pub(super) fn create(path: Option<&Path>) -> io::Result<Self> {
        let create =
            |path: &Path| Ok((path.to_owned(), File::create(path).map_err(|error| in_output(path, &error))?));
        path.map(create).transpose().map(Self)
    }

    /// Writes a line. Also fails if nobody reads the program's output any more, which ends the sweep.
    pub(super) fn write(&self, record: &Record) -> io::Result<()> {
        let Some((path, file)) = &self.0 else { return output::ensure_open() };
        let line = serde_json::to_string(&Format::Sweep.versioned(record))? + "\n";

        output::unless_closed({ file }.write_all(line.as_bytes())).map_err(|error| in_output(path, &error))
    }
}

/// Reads one file, or several joined. The error begins with the path.
pub(super) fn read(file: &Path) -> io::Result<Vec<Record>> {
    let text = read_file(file, MAX_FILE_MIB)?;
    let invalid = |line, cause| in_file(file, ErrorKind::InvalidData, InputError { line, cause });

    let lines = || {
        let lines = numbered_lines(&text).map(|(number, line)| (number, line.trim()));
        lines.filter(|(_, line)| !line.is_empty())
    };
    if let Some((line, _)) = lines().nth(MAX_RUNS) {
        return Err(invalid(line, format!("there are more runs than the limit of {MAX_RUNS}")));
    }

    lines().map(|(number, line)| parse(line).map_err(|error| invalid(number, error.cause))).collect()
}

fn parse(line: &str) -> Result<Record, InputError> {
    if line.starts_with('[') || line == "{" {
        let cause = "expected the JSON object of one run in each line; `jq -c` writes that".to_owned();
        return Err(InputError { line: 1, cause });
    }

    let json = Json::parse(line)?;
    Format::Sweep.check_json(line).map_err(|error| json.error(error))?;

    // The errors of `serde` don't name the field, and it would treat a misspelt field as missing.
    let members = json.members()?;
    check_members(&members)?;
    let record: Record = json.decode("the line", "the result of a run")?;

    if record.verdict().to_string() != record.verdict {
        return Err(members.required("verdict")?.unexpected("verdict", "valid, invalid or unknown"));
    }

    // A name that is not known at all may be one of a later release.
    let workload = excerpt(&record.workload);
    if let Some(meant) =
        meant(&workload, WORKLOADS.iter().map(|known| known.name)).filter(|it| *it != workload)
    {
        return Err(json.error(format_args!("there is no workload `{workload}`; did you mean `{meant}`?")));
    }

    // The table prints these.
    Ok(Record {
        workload,
        again: printable(&record.again),
        warnings: record.warnings.iter().map(|warning| printable(warning)).collect(),
        warnings_by_kind: record
            .warnings_by_kind
            .into_iter()
            .map(|(kind, text)| (kind, printable(&text)))
            .collect(),
        stored: record.stored.as_deref().map(printable),
        ..record
    })
}

fn check_members(members: &Members<'_>) -> Result<(), InputError> {
    members.unknown(&[&WHOLE_NUMBERS[..], &TEXTS, &FIGURES, &OTHER_MEMBERS].concat())?;

    for name in WHOLE_NUMBERS {
        members.required(name)?.decode::<u64>(name, "a whole number")?;
    }
    for name in TEXTS {
        members.required(name)?.decode::<String>(name, "a string")?;
    }

    check_figure("rate", members.required("rate")?)?;
    for name in FIGURES {
        members.get(name).map_or(Ok(()), |figure| check_figure(name, figure))?;
    }
    if let Some(types) = members.get("bytes-by-type") {
        types.decode::<BTreeMap<String, u64>>(
            "bytes-by-type",
            "an object with a whole number for each type",
        )?;
    }
    members.get("place").map_or(Ok(()), check_place)
}

fn check_figure(name: &str, figure: Json<'_>) -> Result<(), InputError> {
    let (max, expected) =
        if name == "availability" { (1.0, "a number from 0 to 1") } else { (f64::MAX, "a number from 0") };

    let number: f64 = figure.decode(name, expected)?;
    if (0.0..=max).contains(&number) { Ok(()) } else { Err(figure.unexpected(name, expected)) }
}

fn check_place(place: Json<'_>) -> Result<(), InputError> {
    let Place { run, runs, .. } =
        place.decode("place", "an object with `sweep`, `run` and `runs`, once each")?;

    if (1..=runs).contains(&run) {
        return Ok(());
    }
    Err(place.error(format_args!("`place.run` is {run}; expected 1 to {runs}")))
}

fn in_output(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("--output {}: {error}", path.display()))
}
