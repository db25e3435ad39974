//! Saves and restores the contents of services, so that they persist from one run to the next.

use super::{Answer, Service, lin_kv::LinKv, lin_tso::LinTso, lww_kv::LwwKv, seq_kv::SeqKv};
use crate::{Value, harness::reply::type_of};

/// The last value that a service has acknowledged for a key. For `lin-tso` it is the last timestamp.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) service: String,
    pub(crate) key: Value,
    pub(crate) value: Value,
}

impl Entry {
    /// Returns what a request has written.
    pub(crate) fn written_by(request: &Value, service: &str, answer: &Answer) -> Option<Self> {
        // `seq-kv` can put a write into the past, where it has been overwritten.
        if answer.stale_since.is_some() || type_of(request) == Some("read") {
            return None;
        }

        let reply: Value = format!("{{{}}}", answer.reply.as_ref()?).parse().ok()?;
        let (key, value) = match type_of(&reply)? {
            "write_ok" => (request.get("key"), request.get("value")),
            "cas_ok" => (request.get("key"), request.get("to")),
            "ts_ok" => (None, reply.get("ts")),
            _ => return None,
        };

        let [key, value] = [key, value].map(|field| field.cloned().unwrap_or_default());
        Some(Self { service: service.to_owned(), key, value })
    }
}

/// Returns all services, in their usual order. No read of theirs is older than these entries.
pub(crate) fn restored(entries: Vec<Entry>) -> Vec<Box<dyn Service>> {
    let (mut lin, mut seq, mut lww) = (LinKv::new(false), SeqKv::new(false), LwwKv::new(false));
    let mut tso = LinTso::new(false);

    for Entry { service, key, value } in entries {
        if service == lin.name() {
            lin.values.insert(key, value);
        } else if service == seq.name() {
            seq.newest.insert(key, value);
        } else if service == lww.name() {
            lww.restore(&key, &value);
        } else if service == tso.name() {
            tso.next = value.as_i64().map_or(0, |last| last.unsigned_abs() + 1);
        }
    }
    vec![Box::new(lin), Box::new(seq), Box::new(lww), Box::new(tso)]
}
