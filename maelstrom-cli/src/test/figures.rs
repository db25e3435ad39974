//! Figures of a run that several commands print.

use maelstrom_workbench::{
    __private::{html::latencies, quantile},
    Run, Value,
    history::History,
};

pub(crate) fn checker_field<'r>(run: &'r Run, checker: &str, name: &str) -> Option<&'r Value> {
    run.check_results.iter().find(|(known, _)| known == checker)?.1.result().get(name)
}

/// Returns how long this fraction of the values took, at most, until they were stable on all nodes.
pub(crate) fn stable_latency_ms(run: &Run, quantile: &str) -> Option<f64> {
    checker_field(run, "workload", "stable-latencies")?.get(quantile).and_then(number)
}

/// Returns a percentile of the latencies of successful operations.
#[expect(clippy::cast_precision_loss, reason = "runs are far shorter than 2^52 ns")]
pub(crate) fn operation_latency_ms(history: &History, percent: usize) -> Option<f64> {
    let mut latencies: Vec<u64> = latencies(history).into_values().flatten().collect();
    latencies.sort_unstable();
    quantile(&latencies, percent).map(|ns| ns as f64 / 1e6)
}

pub(crate) fn number(value: &Value) -> Option<f64> {
    value.to_string().parse().ok()
}
