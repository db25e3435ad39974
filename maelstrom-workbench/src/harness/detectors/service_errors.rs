//! Collects the errors with which services have answered. If a node retries for ever, they would not show
//! otherwise.

use std::collections::BTreeMap;

use crate::Value;

/// The number of requests that a service needs before its errors get a warning. Fewer requests may all come before a key is first
/// written.
const MIN_REQUESTS: u64 = 20;

/// The requests and the errors of each service.
#[derive(Debug, Default)]
pub(crate) struct Refusals(BTreeMap<&'static str, Answers>);

#[derive(Debug, Default)]
struct Answers {
    requests: u64,
    /// The number of errors with each code, and the text of the first.
    errors: BTreeMap<i64, (u64, String)>,
}

impl Refusals {
    /// Takes the [fields of a reply](crate::harness::service::Answer::reply).
    pub(crate) fn add(&mut self, service: &'static str, reply: &str) {
        let answers = self.0.entry(service).or_default();
        answers.requests += 1;

        // Parsing each reply would slow a simulation down.
        let error = reply.starts_with(r#""type":"error""#).then(|| format!("{{{reply}}}").parse::<Value>());
        let Some(Ok(error)) = error else { return };
        let Some(code) = error.get("code").and_then(Value::as_i64) else { return };

        let text = || error.get("text").and_then(Value::as_str).unwrap_or_default().to_owned();
        answers.errors.entry(code).or_insert_with(|| (0, text())).0 += 1;
    }

    /// Returns a sentence for each service that has answered most requests with one error.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.0.iter().filter_map(|(service, Answers { requests, errors })| {
            let (code, (count, text)) = errors.iter().find(|(_, (count, _))| 2 * count > *requests)?;

            (*requests >= MIN_REQUESTS).then(|| {
                format!("{service} has refused {count} of {requests} requests with error {code}: {text}")
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_named_if_most_requests_get_it() {
        let warnings = |errors, successes| {
            let mut refusals = Refusals::default();
            (0..errors).for_each(|_| refusals.add("seq-kv", r#""type":"error","code":20,"text":"no key""#));
            (0..successes).for_each(|_| refusals.add("seq-kv", r#""type":"read_ok","value":1"#));
            refusals.warnings().collect::<Vec<_>>()
        };

        assert_eq!(warnings(11, 10), ["seq-kv has refused 11 of 21 requests with error 20: no key"]);
        assert!(warnings(10, 10).is_empty() && warnings(19, 0).is_empty());
    }
}
