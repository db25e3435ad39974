//! `lin-kv`, a linearizable key-value store.

use std::{collections::BTreeMap, time::Duration};

use super::{
    Answer, Service,
    kv::{KNOWN, Request},
    unsupported::UnsupportedRequests,
};
use crate::{Value, base::random::Stream};

/// A linearizable store with a single copy of the data.
#[derive(Debug)]
pub(super) struct LinKv {
    pub(super) values: BTreeMap<Value, Value>,
    unsupported: UnsupportedRequests,
}

impl LinKv {
    pub(super) fn new(compat: bool) -> Self {
        Self { values: BTreeMap::new(), unsupported: UnsupportedRequests::new("lin-kv", KNOWN, compat) }
    }
}

impl Service for LinKv {
    fn name(&self) -> &'static str {
        "lin-kv"
    }

    fn handle(&mut self, _now: Duration, _src: &str, body: &Value, _random: &mut Stream) -> Answer {
        let Some(request) = Request::read(body) else { return self.unsupported.answer(body) };
        let current = self.values.get(request.key);
        let reply = request.reply(current);
        if let Some(value) = request.writes(current) {
            self.values.insert(request.key.clone(), value.clone());
        }
        Answer { reply: Some(reply), ..Answer::default() }
    }
}
