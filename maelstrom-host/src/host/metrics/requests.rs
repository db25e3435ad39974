//! Metrics of requests, errors and latency, by message type.
//!
//! Clients choose types, so only the node can make one a label: by declaring it, or by answering it without an error.

use std::{borrow::Cow, collections::HashMap, time::Duration};

use maelstrom::{ErrorCode, driver_api::once::KEYED};
use prometheus::{Histogram, HistogramVec, IntCounter, IntCounterVec, Opts, Registry};
use serde::Deserialize;

use super::{durations, register};
use crate::host::lines::Typed;

/// The label for all message types that have no label of their own.
const OTHER: &str = "$other";
/// The maximum number of undeclared message types that get a label of their own. A node with a fallback handler may accept any
/// type.
const MAX_UNDECLARED_TYPES: usize = 100;
const MAX_UNDECLARED_TYPE_BYTES: usize = 64;
const MAX_STANDARD_CODE: i64 = 30;

pub(in crate::host) struct RequestMetrics {
    counts: IntCounterVec,
    errors: IntCounterVec,
    durations: HistogramVec,
    by_type: HashMap<Box<str>, Series>,
    undeclared_types: usize,
}

struct Series {
    count: IntCounter,
    /// The histogram of request durations. `None` for a one-way message.
    durations: Option<Histogram>,
}

impl RequestMetrics {
    pub(super) fn new(registry: &Registry) -> Self {
        let counts =
            Opts::new("requests_total", "Answered requests, retries included, and one-way messages.");
        let errors = Opts::new("request_errors_total", "Requests that were answered with an error.");
        let durations = durations("request_duration_seconds", "Time from a request's arrival to its reply.");

        let mut metrics = Self {
            counts: register(registry, IntCounterVec::new(counts, &["type"])),
            // The library tells series apart by their joined labels, and a type may end with a digit.
            errors: register(registry, IntCounterVec::new(errors, &["code", "type"])),
            durations: register(registry, HistogramVec::new(durations, &["type"])),
            by_type: HashMap::new(),
            undeclared_types: 0,
        };
        metrics.add_type(OTHER, false);
        metrics
    }

    pub(in crate::host) fn add_type(&mut self, kind: &str, is_one_way: bool) {
        let count = self.counts.with_label_values(&[kind]);
        let durations = (!is_one_way).then(|| self.durations.with_label_values(&[kind]));

        // `rate` would miss the first errors of a series that begins with them.
        for code in (0..=MAX_STANDARD_CODE).map(ErrorCode::from) {
            self.errors.with_label_values(&[label_of(code).as_str(), kind]);
        }

        self.by_type.insert(kind.into(), Series { count, durations });
    }

    /// Records the arrival of a request. Returns the type to pass to [`end`](Self::end), or `None` if no reply is expected.
    pub(in crate::host) fn begin(&self, kind: &str, payload: &[u8]) -> Option<Box<str>> {
        let kind = if kind == KEYED { inner_type(payload).unwrap_or(OTHER.into()) } else { kind.into() };

        match self.by_type.get(&*kind) {
            Some(Series { count, durations: None }) => {
                count.inc();
                None
            }
            None if kind.len() > MAX_UNDECLARED_TYPE_BYTES || kind.contains(char::is_control) => {
                Some(OTHER.into())
            }
            _ => Some(kind.into()),
        }
    }

    pub(in crate::host) fn end(&mut self, kind: &str, time: Duration, error: Option<ErrorCode>) {
        if error.is_none() && self.undeclared_types < MAX_UNDECLARED_TYPES && !self.by_type.contains_key(kind)
        {
            self.undeclared_types += 1;
            self.add_type(kind, false);
        }

        let (kind, series) = match self.by_type.get(kind) {
            Some(series) => (kind, series),
            None => (OTHER, &self.by_type[OTHER]),
        };

        series.count.inc();
        if let Some(durations) = &series.durations {
            durations.observe(time.as_secs_f64());
        }

        if let Some(code) = error {
            self.errors.with_label_values(&[label_of(code).as_str(), kind]).inc();
        }
    }
}

fn label_of(code: ErrorCode) -> String {
    match code {
        // A handler may take its code from the request.
        ErrorCode::Other(_) => "other".to_owned(),
        _ => code.number().to_string(),
    }
}

fn inner_type(payload: &[u8]) -> Option<Cow<'_, str>> {
    #[derive(Deserialize)]
    struct Keyed<'p> {
        #[serde(borrow)]
        request: Typed<'p>,
    }

    Some(serde_json::from_slice::<Keyed<'_>>(payload).ok()?.request.kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn made_up_types_and_codes_are_bounded_and_crowd_out_no_real_type() {
        let registry = Registry::new();
        let mut metrics = RequestMetrics::new(&registry);
        metrics.add_type("declared", false);

        let mut request = |kind: &str, error| {
            let payload = format!(r#"{{"key":["a",1],"request":{{"type":"{kind}"}}}}"#);
            let kind = metrics.begin(KEYED, payload.as_bytes()).expect("it is not one-way");

            metrics.end(&kind, Duration::ZERO, error);
        };

        for number in 1_000..2_000 {
            request(&format!("refused{number}"), Some(ErrorCode::from(number)));
        }
        request("undeclared", None);

        for number in 0..1_000 {
            request(&format!("accepted{number}"), None);
        }
        request("declared", None);

        for kind in ["declared", "undeclared"] {
            assert_eq!(metrics.counts.with_label_values(&[kind]).get(), 1);
        }

        let sizes: Vec<_> = registry.gather().iter().map(|family| family.get_metric().len()).collect();
        assert_eq!(sizes, [1, 12, 1].map(|per_type| per_type * (MAX_UNDECLARED_TYPES + 2)));
    }
}
