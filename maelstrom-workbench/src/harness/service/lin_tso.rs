//! `lin-tso`, a linearizable source of timestamps.

use std::time::Duration;

use super::{Answer, Service, unsupported::UnsupportedRequests};
use crate::{Value, base::random::Stream};

/// A linearizable source of timestamps. Each is greater by one than the previous one.
#[derive(Debug)]
pub(super) struct LinTso {
    pub(super) next: u64,
    unsupported: UnsupportedRequests,
}

impl LinTso {
    pub(super) fn new(compat: bool) -> Self {
        Self { next: 0, unsupported: UnsupportedRequests::new("lin-tso", "ts", compat) }
    }
}

impl Service for LinTso {
    fn name(&self) -> &'static str {
        "lin-tso"
    }

    fn handle(&mut self, _now: Duration, _src: &str, body: &Value, _random: &mut Stream) -> Answer {
        if body.get("type").and_then(Value::as_str) != Some("ts") {
            return self.unsupported.answer(body);
        }
        let ts = self.next;
        self.next += 1;
        Answer { reply: Some(format!(r#""type":"ts_ok","ts":{ts}"#)), ..Answer::default() }
    }
}
