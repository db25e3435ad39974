//! The node that wrote a release's `data/COMMIT/durable`: durable fields, a renamed and a moved one, durable timers, a data version, and chosen, generated and numbered keys.
//! As `n0`, it answers `requests.jsonl` with each line of `expected.txt`. The keyed requests in it are repetitions, and do not run again.
//!
//! | Expected | Shows |
//! | --- | --- |
//! | `"total":40`, `"code":20` | the stored replies of two keys under `idempotency_ttl` |
//! | `"total":42` | the stored reply of a generated key, to which that does not apply |
//! | `"total":41` | the stored reply of a session's latest numbered key |
//! | `"code":13` | that a late copy of its earlier call is refused |
//! | `"state"` | the fields, which none of those requests has changed |
//! | `"version"` | the stored version, and the value that was converted once |
//! | `"timers"` | two timers that stay pending, and two overdue ones that fire, of which `after` needs the stored running time |
//!
//! Each release with such data includes this file as a module.

use std::{fs, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result};
use serde_json::{Value, json};

use super::files::{copy_of, data};
use crate::r4a5c8abb::hosts::Hosts;

const YEAR: Duration = Duration::from_secs(365 * 86_400);

pub(super) struct Till {
    total: Durable<u64>,
    items: DurableMap<(String, u8), Vec<i64>>,
    /// It was emptied, and must not get its first values again.
    samples: DurableMap<u8, u8>,
    /// Version 0 had `euros`.
    cents: Durable<u64>,
    alarms: DurableTimers<String>,
    rung: DurableMap<String, u8>,
    found_version: u32,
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
            found_version: 0,
            is_muted: false,
        }
    }
}

#[maelstrom::node(
    atomic,
    version = 2,
    idempotency_ttl = 24h,
    durable(total, items(rename = "stock"), samples, cents, alarms(on_due = ring), rung),
    volatile(found_version, is_muted)
)]
impl Till {
    #[loaded]
    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.found_version = ctx.stored_version();

        if self.found_version < 2 {
            *self.cents = 100 * ctx.storage().get::<u64>("euros")?.unwrap_or(0);
            ctx.storage().remove("euros");
        }
        Ok(())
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
        (self.found_version, *self.cents)
    }

    #[rpc(reply(state))]
    fn read(&self) -> Value {
        json!([*self.total, self.items.iter().collect::<Vec<_>>(), self.samples.len()])
    }
}

#[test]
fn fields_are_read_whole_and_keyed_requests_do_not_run_again() {
    let requests = fs::read_to_string(data("durable/requests.jsonl")).unwrap();
    let expected = fs::read_to_string(data("durable/expected.txt")).unwrap();
    let folder = copy_of("durable/storage");

    // In the order of the requests.
    let expected = [0, 1, 3, 2, 7, 4, 5, 6].map(|line| expected.lines().nth(line).unwrap());

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        let mut hosts = Hosts::<Till>::start(&["n0"], [("n0", folder.path().to_owned())]);

        // The host has sent `init`.
        for (request, member) in requests.lines().skip(1).zip(expected) {
            let reply = hosts.call("n0", request.parse::<Value>().unwrap()["body"].take());

            let (name, value) = member.split_once(':').unwrap();
            assert_eq!(reply[name.trim_matches('"')].to_string(), value, "{reply}");
        }
    }
}
