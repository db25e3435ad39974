//! The node that wrote the samples `durable` with a data version: durable fields, a renamed and a moved one, durable timers, a data version, and chosen, generated and numbered keys.
//! As `n0`, it answers `requests.jsonl` with each line of `expected.txt`. The keyed requests in it are repetitions, and do not run again.
//!
//! | Expected | Shows |
//! | --- | --- |
//! | `"total":40`, `"code":20` | the stored replies of two chosen keys |
//! | `"total":42` | the stored reply of a generated key, to which `idempotency_ttl` does not apply |
//! | `"total":41` | the stored reply of a session's latest numbered key |
//! | `"code":13` | that a late copy of its earlier call is refused |
//! | `"state"` | the fields, which none of those requests has changed |
//! | `"version"` | the stored version, and the value that was converted once |
//! | `"timers"` | two timers that stay pending, and two overdue ones that fire, of which `after` needs the stored running time |

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Node, Result, storage::Storage};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{hosts::Hosts, samples};

const YEAR: Duration = Duration::from_secs(365 * 86_400);

pub(crate) struct Till {
    total: Durable<u64>,
    items: DurableMap<(String, u8), Vec<i64>>,
    /// This map was emptied, and must not get its first values again.
    samples: DurableMap<u8, u8>,
    /// Version 0 had `euros`.
    cents: Durable<u64>,
    alarms: DurableTimers<String>,
    rung: DurableMap<String, u8>,
    /// Keeps due timers pending until the next start.
    is_muted: bool,
}

impl Default for Till {
    fn default() -> Self {
        Self {
            total: 0.into(),
            items: DurableMap::new(),
            samples: [(1, 1)].into(),
            cents: 0.into(),
            alarms: DurableTimers::new(),
            rung: DurableMap::new(),
            is_muted: false,
        }
    }
}

#[maelstrom::node(
    atomic,
    version = 2,
    convert(1 = Self::convert, 2 = Self::convert),
    idempotency_ttl = 24h,
    durable(total, items(rename = "stock"), samples, cents, alarms(on_due = ring), rung),
    volatile(is_muted)
)]
impl Till {
    /// The stored data has version 2, so it must not be converted again.
    fn convert(_: Storage<'_>) -> Result<()> {
        Err(Error::abort("the stored version was not read"))
    }

    #[rpc]
    fn put(&mut self, item: String, values: Vec<i64>) {
        self.items.insert((item, 1), values);
    }

    #[rpc]
    fn remove(&mut self, item: String) -> Result<()> {
        self.items.remove(&(item, 1)).ok_or_else(|| Error::key_does_not_exist("no such item"))?;
        self.samples.clear();
        Ok(())
    }

    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.total += delta;
        *self.total
    }

    #[rpc]
    fn set_alarms(&mut self, ctx: &Context<Self>) {
        self.is_muted = true;

        self.alarms.after(ctx, "after".into(), Duration::from_secs(3));
        self.alarms.at("at".into(), 30 * YEAR);
        self.alarms.after(ctx, "far after".into(), YEAR);
        self.alarms.at("far at".into(), 300 * YEAR);
    }

    #[event]
    fn ring(&mut self, name: String) -> Result<()> {
        if self.is_muted {
            return Err(Error::precondition_failed("the alarms are muted"));
        }

        *self.rung.entry(name).or_default() += 1;
        Ok(())
    }

    #[rpc(reply(timers))]
    async fn timers(node: &Handle<Self>) -> Value {
        node.until(Duration::from_millis(500), |till| till.rung.len() >= 2).await;

        node.with(|till| {
            let pending: Vec<_> = ["after", "at", "far after", "far at"]
                .into_iter()
                .filter(|name| till.alarms.is_pending(*name))
                .collect();
            json!([pending, till.rung.iter().collect::<Vec<_>>()])
        })
    }

    #[rpc(reply(version))]
    fn version(&self) -> (u32, u64) {
        (2, *self.cents)
    }

    #[rpc(reply(state))]
    fn read(&self) -> Value {
        json!([*self.total, self.items.iter().collect::<Vec<_>>(), self.samples.len()])
    }
}

#[test]
fn keys_without_a_time_and_all_fields_are_read_whole() {
    assert_opens_whole::<Till>("084aa5e1", &[0, 1, 3, 2, 4, 5, 6]);
}

#[test]
fn keys_with_a_time_and_generated_keys_are_read_whole() {
    assert_opens_whole::<Till>("cd1ec5b1", &[0, 1, 3, 2, 7, 4, 5, 6]);
}

/// `lines` has, for each request, the index of its line in `expected.txt`.
pub(crate) fn assert_opens_whole<N: Node<Config = ()>>(release: &str, lines: &[usize]) {
    assert_replies::<N>(release, lines);
    assert_a_stored_key_refuses_another_request::<N>(release);
    assert_new_writes_add_to_the_stored_ones::<N>(release);
}

fn assert_replies<N: Node<Config = ()>>(release: &str, lines: &[usize]) {
    let requests = samples::read(release, "durable/requests.jsonl");
    let expected = samples::read(release, "durable/expected.txt");
    let folder = samples::copy(release, "durable/storage");

    // The host sends `init`.
    let requests: Vec<_> = requests.lines().skip(1).collect();
    assert_eq!(requests.len(), lines.len());

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        let mut hosts = start::<N>(&folder);

        for (request, line) in requests.iter().zip(lines) {
            let reply = hosts.call("n0", request.parse::<Value>().unwrap()["body"].take());

            let (name, value) = expected.lines().nth(*line).unwrap().split_once(':').unwrap();
            assert_eq!(reply[name.trim_matches('"')].to_string(), value, "{reply}");
        }
    }
}

fn assert_a_stored_key_refuses_another_request<N: Node<Config = ()>>(release: &str) {
    let folder = samples::copy(release, "durable/storage");

    assert_eq!(start::<N>(&folder).call("n0", add_one("order-17"))["code"], 12);
}

fn assert_new_writes_add_to_the_stored_ones<N: Node<Config = ()>>(release: &str) {
    let expected = json!([43, [[["new", 1], [5]], [["té", 1], [-1, 9_007_199_254_740_993_i64]]], 0]);
    let folder = samples::copy(release, "durable/storage");

    start::<N>(&folder).call("n0", json!({"type": "put", "item": "new", "values": [5]}));
    for _ in 0..2 {
        assert_eq!(start::<N>(&folder).call("n0", add_one("order-19"))["total"], 43);
    }

    assert_eq!(start::<N>(&folder).call("n0", json!({"type": "read"}))["state"], expected);
}

fn add_one(key: &str) -> Value {
    json!({"type": "$once", "key": key, "request": {"type": "add", "delta": 1}})
}

fn start<N: Node<Config = ()>>(storage: &TempDir) -> Hosts<N> {
    Hosts::start(&["n0"], [("n0", storage.path().to_owned())])
}
