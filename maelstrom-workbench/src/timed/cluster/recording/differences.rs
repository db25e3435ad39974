//! Finds the options of a run with which Maelstrom would behave differently.

use crate::{
    Difference, Quirk,
    base::layout::Roster,
    harness::{
        network::{Distribution, Latency},
        workload::Workload,
    },
    timed::config::ClusterOptions,
};

pub(super) fn in_concurrency(
    requested: usize,
    config: &ClusterOptions,
    roster: &Roster,
    workload: &dyn Workload,
) -> Vec<Difference> {
    let nodes = config.nodes.len();

    // Maelstrom has no idle workers, so its rules for their number don't apply.
    if !(0..nodes).all(|node| roster.has_clients(node)) {
        return Vec::new();
    }
    workload.maelstrom_would(nodes, requested, config.concurrency)
}

pub(super) fn in_latency(Latency { mean, distribution, .. }: Latency) -> Option<Difference> {
    if !mean.is_zero() {
        let ms = mean.as_millis();
        let text = format!(
            "deliver the messages of each receiver one after the other, so that latencies may be up to {ms} ms \
             shorter, and time-outs may come earlier"
        );
        Some(Difference { quirk: Quirk::OneMessageAtATime, text })
    } else if distribution != Distribution::Constant {
        let text = "stop at once: all latency distributions but the constant one need a mean above zero";
        Some(Difference { quirk: Quirk::WholeMilliseconds, text: text.to_owned() })
    } else {
        None
    }
}
