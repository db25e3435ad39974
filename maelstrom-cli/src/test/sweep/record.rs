//! The result of a run of a sweep, as a line of JSON.

use maelstrom_workbench::{Run, checker::Verdict, format_version::Format};
use serde::{Deserialize, Serialize};

use crate::{
    arguments::Plan,
    test::figures::{checker_field, number, operation_latency_ms, stable_latency_ms},
};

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
    pub(super) stable_median: Option<f64>,
    pub(super) stable_max: Option<f64>,
    pub(super) operation_median: Option<f64>,
    pub(super) operation_max: Option<f64>,
    pub(super) explanation: Option<String>,
    /// The command that reproduces it.
    pub(super) again: String,
    /// Files of earlier releases have none.
    pub(super) place: Option<Place>,
    /// Whether its nodes were processes in real time, so that `again` need not give the same run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) real_time: bool,
    /// The folder of a run in real time that is not valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stored: Option<String>,
}

/// The place of a run in its sweep, by which a table finds missing shards.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Place {
    /// The options that tell the sweep from others in the same file.
    pub(super) sweep: String,
    /// The number of the run, from 1.
    pub(super) run: usize,
    /// The number of runs in all shards.
    pub(super) runs: usize,
}

impl Record {
    pub(super) fn of(run: &Run, plan: &Plan, again: String, place: Place) -> Self {
        Self {
            workload: plan.workload.name().to_owned(),
            nodes: plan.cluster.nodes.len(),
            rate: plan.cluster.rate,
            latency: u64::try_from(plan.cluster.latency.mean.as_millis()).unwrap_or(u64::MAX),
            seed: run.seed,
            verdict: run.verdict().to_string(),
            availability: checker_field(run, "availability", "ok-fraction").and_then(number),
            messages_per_op: run.messages_per_operation(),
            stable_median: stable_latency_ms(run, "0.5"),
            stable_max: stable_latency_ms(run, "1"),
            operation_median: operation_latency_ms(&run.history, 50),
            operation_max: operation_latency_ms(&run.history, 100),
            explanation: run.explanations().into_iter().next(),
            again,
            place: Some(place),
            real_time: !plan.test.simulate,
            stored: None,
        }
    }

    pub(super) fn verdict(&self) -> Verdict {
        let known =
            [Verdict::Valid, Verdict::Invalid].into_iter().find(|known| known.to_string() == self.verdict);
        known.unwrap_or(Verdict::Unknown)
    }
}

/// Parses the lines of one file, or of several joined.
pub(super) fn read(text: &str) -> Result<Vec<Record>, String> {
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    lines.map(|(k, line)| parse(line).map_err(|error| format!("line {}: {error}", k + 1))).collect()
}

fn parse(line: &str) -> Result<Record, Box<dyn std::error::Error>> {
    // Each of the joined files may begin with a byte order mark.
    let line = line.trim_start_matches('\u{feff}');
    Format::Sweep.check_json(line)?;

    let record: Record = serde_json::from_str(line)?;
    if record.verdict().to_string() != record.verdict {
        return Err(format!("`verdict` is {:?}; expected valid, invalid or unknown", record.verdict).into());
    }
    if let Some(Place { run, runs, .. }) = record.place
        && !(1..=runs).contains(&run)
    {
        return Err(format!("`place.run` is {run}; expected 1 to {runs}").into());
    }
    Ok(record)
}
