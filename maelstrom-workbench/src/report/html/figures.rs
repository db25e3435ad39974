//! The figures of a report, for `results.json`.

use std::collections::BTreeMap;

use super::{Charts, Delivery, Messages, Propagation, ReportData, TypeCounts, charts::charts};
use crate::{Value, harness::record::Run};

impl ReportData {
    /// Returns the figures:
    ///
    /// - `messages` by type, by sender and receiver, and by outcome. Each type has the number of messages that were `sent`,
    ///   those of each outcome, and in a simulation those sent `by-timers`.
    /// - `charts`: latency and throughput over time.
    /// - `spread`, where clients add integers: the times in ms, by quantile, until `half` of the nodes and until `all` nodes
    ///   had a value; the number of `values`, and of those that never reached half of the nodes (`below-half`) or some node
    ///   (`incomplete`). The quantiles are of all values, so one is missing if too few values got that far.
    pub fn figures(&self) -> Value {
        let propagation = self.propagation.as_ref().map(|it| ("spread", propagation_figures(it)));
        let messages = message_figures(&self.messages, self.info.is_simulated);
        let own = [("messages", messages), ("charts", chart_figures(&self.charts))];
        Value::object(own.into_iter().chain(propagation))
    }
}

/// Returns the figure of the charts, which is the only figure that needs no journal.
pub(crate) fn history_figure(run: &Run) -> (String, Value) {
    ("charts".to_owned(), chart_figures(&charts(run)))
}

fn message_figures(messages: &Messages, is_simulated: bool) -> Value {
    let of_type = |of: &TypeCounts| {
        let ends =
            Delivery::ENDED.map(Delivery::name).into_iter().zip(of.ends).filter(|(_, count)| *count > 0);
        let timers = is_simulated.then_some(("by-timers", of.by_timers));
        let counts = ends.chain(timers).chain([("sent", of.sent)]);
        Value::object(counts.map(|(name, count)| (name, count.into())))
    };
    let mut pairs: BTreeMap<&str, BTreeMap<String, Value>> = BTreeMap::new();
    for (src, dest, count) in &messages.pairs {
        pairs.entry(src).or_default().insert(dest.clone(), (*count).into());
    }
    Value::object([
        ("total", messages.total.into()),
        ("by-type", Value::object(messages.types.iter().map(|of| (of.kind.clone(), of_type(of))))),
        ("by-pair", Value::object(pairs.into_iter().map(|(src, counts)| (src, Value::Object(counts))))),
        ("by-end", Value::object(messages.ends.iter().map(|(end, count)| (end.clone(), (*count).into())))),
    ])
}

fn chart_figures(charts: &Charts) -> Value {
    let mut latency: BTreeMap<&str, Vec<(String, Value)>> = BTreeMap::new();
    for line in &charts.latency {
        let point = |(bucket, us): &(u64, i64)| Value::List(vec![(*bucket).into(), ms(*us)]);
        let points = line.points.iter().map(point).collect();
        latency.entry(&line.f).or_default().push((line.quantile.to_string(), points));
    }
    let mut rate: BTreeMap<&str, Vec<(String, Value)>> = BTreeMap::new();
    for line in &charts.rate {
        rate.entry(&line.f).or_default().push((line.outcome.clone(), line.per_s.clone().into()));
    }
    let nested = |lines: BTreeMap<&str, Vec<(String, Value)>>| {
        Value::object(lines.into_iter().map(|(f, lines)| (f, Value::object(lines))))
    };
    Value::object([
        ("bucket-ms", ms(charts.bucket)),
        ("latency-ms", nested(latency)),
        ("rate-per-s", nested(rate)),
    ])
}

fn propagation_figures(propagation: &Propagation) -> Value {
    let quantiles = |took: &[(f64, i64)]| {
        Value::object(took.iter().map(|(quantile, us)| (quantile.to_string(), ms(*us))))
    };
    Value::object([
        ("half", quantiles(&propagation.half)),
        ("all", quantiles(&propagation.all)),
        ("values", propagation.tracked.into()),
        ("below-half", propagation.below_half.into()),
        ("incomplete", propagation.incomplete.into()),
    ])
}

#[expect(clippy::cast_precision_loss, reason = "times are far below 2^52 µs")]
fn ms(us: i64) -> Value {
    Value::Float(us as f64 / 1e3)
}
