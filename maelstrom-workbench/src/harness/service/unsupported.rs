//! Requests that a service does not support.

use maelstrom_check::__private::format::truncated;

use super::{Answer, kv};
use crate::{Quirk, Value};

/// The length of a quoted type, in characters.
const MAX_TYPE: usize = 40;

/// Answers requests that a service does not support.
///
/// Maelstrom's services throw an exception, which is logged, and do not reply (`Quirk::SilentServices`). Here the reply is
/// error 10, as Maelstrom's protocol defines.
#[derive(Debug)]
pub(super) struct UnsupportedRequests {
    service: &'static str,
    /// The supported types, as a list for the error text.
    known: &'static str,
    compat: bool,
    /// The difference from Maelstrom. It names only the first unsupported type, since a node may generate any number of
    /// them.
    would: Option<String>,
}

impl UnsupportedRequests {
    pub(super) fn new(service: &'static str, known: &'static str, compat: bool) -> Self {
        Self { service, known, compat, would: None }
    }

    pub(super) fn answer(&mut self, body: &Value) -> Answer {
        if self.compat {
            return Answer::default();
        }
        let (service, known) = (self.service, self.known);
        let kind = match body.get("type") {
            None | Some(Value::Null) => "without a type".to_owned(),
            Some(Value::String(kind)) => format!("of type `{}`", truncated(kind, MAX_TYPE)),
            Some(other) => format!("of type `{}`", truncated(&other.to_string(), MAX_TYPE)),
        };
        let would =
            self.would.get_or_insert_with(|| format!("stay silent about a request {kind} to {service}"));
        let text = format!("{service} does not support requests {kind}; it supports {known}");
        let would = Some((Quirk::SilentServices, would.clone()));
        Answer { reply: Some(kv::error(10, text)), would, stale_since: None }
    }
}
