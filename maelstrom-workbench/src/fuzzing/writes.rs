//! Extracts the changes that a step has made to the node's own stored data. The runtime's records, such as
//! its clock and its idempotency keys, are left out.

use std::time::Duration;

use maelstrom::storage::{Batch, Json, Record, Snapshot};

use crate::Value;

/// The change of a stored value, or of one entry of a stored map.
pub(super) struct Write {
    /// The name of the stored field, prefixed with the names of the parts that contain it: `ledger.accounts`.
    pub(super) field: String,
    pub(super) key: Option<Value>,
    pub(super) old: Option<Value>,
    pub(super) new: Option<Value>,
    /// The time until the new value is due, if that is the deadline of a timer.
    pub(super) due_in: Option<Duration>,
}

/// The current time on the two clocks that durable timers use.
#[derive(Clone, Copy)]
pub(super) struct Clocks {
    pub(super) running: Duration,
    pub(super) unix: Duration,
}

impl Write {
    pub(super) fn is_of_timer(&self) -> bool {
        self.old.iter().chain(&self.new).any(|value| deadline(value).is_some())
    }
}

/// Returns the running time with which a node starts from this disk.
pub(super) fn running_time(disk: &Snapshot) -> Duration {
    let nanos = disk.part("$clock").get("nanos").and_then(|json| json.read().ok());
    Duration::from_nanos(nanos.unwrap_or_default())
}

/// Adds the records of a batch to `writes`. The batch must not have been applied to `disk` yet. Several writes of one value are
/// merged.
pub(super) fn add(batch: &Batch, disk: &Snapshot, clocks: Clocks, writes: &mut Vec<Write>) {
    for record in batch.records() {
        let (part, record) = match record {
            Record::Part { name, record } => (&**name, &**record),
            own => ("", own),
        };
        if part.split('/').any(|name| name.starts_with('$')) {
            continue;
        }

        let Some(mut write) = read(record, disk.part(part)) else { continue };
        if !part.is_empty() {
            write.field = format!("{}.{}", part.replace('/', "."), write.field);
        }
        write.due_in =
            write.new.as_ref().and_then(deadline).map(|(is_unix, time)| {
                time.saturating_sub(if is_unix { clocks.unix } else { clocks.running })
            });

        let is_append = matches!(record, Record::Append { .. });

        // Writes are compared in the order of their keys, and the order of a log's entries counts.
        let earlier_appends = writes.iter().filter(|it| is_append && it.field == write.field).count() as u64;
        if earlier_appends > 0 {
            write.key = Some(earlier_appends.into());
        }

        match writes.iter_mut().find(|it| !is_append && it.field == write.field && it.key == write.key) {
            Some(earlier) => (earlier.new, earlier.due_in) = (write.new, write.due_in),
            None => writes.push(write),
        }
    }
}

fn read(record: &Record, stored: &Snapshot) -> Option<Write> {
    let parse = |json: &Json| json.as_str().parse::<Value>().unwrap_or_default();
    let of_log =
        |field: &str, new| Write { field: field.to_owned(), key: None, old: None, new, due_in: None };

    let (place, new) = match record {
        Record::Put { key, value } => (key, Some(parse(value))),
        Record::Remove { key } => (key, None),
        Record::Append { entry } => return Some(of_log("log.next", Some(parse(entry)))),
        Record::Truncate { len } => return Some(of_log("log.end", Some((*len).into()))),
        Record::DropPrefix { first_index } => return Some(of_log("log.start", Some((*first_index).into()))),
        _ => return None,
    };

    let (field, key) = match place.strip_prefix("$map/") {
        Some(entry) => {
            let mut names = serde_json::Deserializer::from_str(entry).into_iter::<String>();
            let name = names.next()?.ok()?;
            (name, Some(entry[names.byte_offset()..].strip_prefix('/')?.parse().ok()?))
        }
        None => (place.to_string(), None),
    };
    Some(Write { field, key, old: stored.get(place).map(parse), new, due_in: None })
}

/// Parses a stored timer deadline. Returns whether it uses the Unix clock, and its time.
fn deadline(value: &Value) -> Option<(bool, Duration)> {
    let [clock, nanos] = value.as_list()? else { return None };
    let time = Duration::from_nanos(nanos.as_integer()?.as_i128()?.try_into().ok()?);

    clock.as_str().filter(|clock| matches!(*clock, "running" | "unix")).map(|clock| (clock == "unix", time))
}
