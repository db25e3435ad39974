//! Answers NATS's [service API](https://docs.nats.io/using-nats/developer/services), for tools such as `nats micro`.
//!
//! The library's own server counts only the replies that it sends itself, and leaves the body out of an error. Its subscription
//! also can't pause, as ours does while the node can't serve.

use std::time::{Duration, UNIX_EPOCH};

use maelstrom::Error;
use maelstrom_host::__private::{Report, Totals};
use serde_json::{Value, json};

use super::mailboxes::QUEUE_GROUP;
use crate::subjects::Subjects;

pub(super) const SUBJECTS: &str = "$SRV.>";
/// The maximum length of an error's text in a header. The body has the whole text.
const MAX_HEADER_CHARS: usize = 200;

/// Returns the answer to a request of the NATS service API, or `None` unless the subject addresses this host.
pub(super) fn answer(
    subject: &str,
    subjects: &Subjects,
    report: &Report,
    requests: &Totals,
) -> Option<Value> {
    let mut words = subject.split('.').skip(1);
    let verb = words.next()?;
    let is_for_this_host = words.next().is_none_or(|name| name == subjects.service())
        && words.next().is_none_or(|id| id == report.host);

    let mut answer = json!({
        "type": format!("io.nats.micro.v1.{}_response", verb.to_lowercase()),
        "name": subjects.service(),
        "id": report.host,
        "version": env!("CARGO_PKG_VERSION"),
        "metadata": {"node": report.node},
    });
    let mut endpoint =
        json!({"name": "request", "subject": subjects.request(">"), "queue_group": QUEUE_GROUP});

    match verb {
        "PING" => {}
        "INFO" => {
            endpoint["metadata"] = json!({});
            answer["description"] = format!("the host of the node {}", report.node).into();
            answer["endpoints"] = json!([endpoint]);
        }
        "STATS" => {
            let nanos = u64::try_from(requests.processing_time.as_nanos()).unwrap_or(u64::MAX);
            // Truncate the error's text, since it may quote a request of any size.
            let last_error = requests
                .last_error
                .as_ref()
                .map(|error| format!("{}:{:.1000}", error.code().number(), error.text()));
            let started = UNIX_EPOCH + Duration::from_millis(report.started);

            endpoint["num_requests"] = requests.count.into();
            endpoint["num_errors"] = requests.errors.into();
            endpoint["last_error"] = last_error.unwrap_or_default().into();
            endpoint["processing_time"] = nanos.into();
            endpoint["average_processing_time"] = (nanos / requests.count.max(1)).into();
            endpoint["data"] = json!(report);

            answer["started"] = humantime::format_rfc3339_millis(started).to_string().into();
            answer["endpoints"] = json!([endpoint]);
        }
        _ => return None,
    }
    is_for_this_host.then_some(answer)
}

/// Returns the headers by which NATS's tools know an error. The text may quote a client, and some libraries accept only ASCII.
pub(super) fn error_headers(error: &Error) -> String {
    let printable = |letter: char| if matches!(letter, ' '..='~') { letter } else { '?' };
    let text: String = error.text().trim().chars().take(MAX_HEADER_CHARS).map(printable).collect();
    // Tools treat an empty header as a success.
    let text = if text.is_empty() { "error" } else { &text };
    let code = error.code().number();

    format!("NATS/1.0\r\nNats-Service-Error: {text}\r\nNats-Service-Error-Code: {code}\r\n\r\n")
}
