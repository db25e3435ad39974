//! Tests of durable fields in real processes: this program runs itself as the node under test.

#![allow(clippy::unwrap_used)]

mod process;

use std::{env, io::Write, path::Path};

use maelstrom::{
    Durable, DurableMap, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use process::{INIT, Running, node};
use serde_json::{Value, json};

/// The number of entries that the node keeps.
const WINDOW: u64 = 20;

fn main() -> Result<()> {
    if env::var_os("NODE_UNDER_TEST").is_some() {
        return maelstrom::run::<Ledger>();
    }

    test_support::run(test_support::trials![
        kills_lose_and_double_nothing,
        a_change_that_cannot_be_stored_is_refused_and_not_compacted_into_the_file,
    ]);
}

#[derive(Default)]
struct Ledger {
    count: Durable<u64>,
    /// The last numbers, with padding, so that the file is rewritten often.
    recent: DurableMap<u64, String>,
    ratio: Durable<f64>,
}

#[maelstrom::node(not_atomic, durable(count, recent, ratio))]
impl Ledger {
    #[rpc]
    fn add(&mut self, number: u64, padding: usize) {
        *self.count += 1;
        self.recent.insert(number, "x".repeat(padding));
        self.recent.remove(&number.saturating_sub(WINDOW));
    }

    #[rpc]
    fn spoil(&mut self) {
        self.recent.clear();
        *self.ratio = f64::NAN;
    }

    #[rpc(reply(count, recent))]
    fn look(&self) -> (u64, Vec<u64>) {
        (*self.count, self.recent.keys().copied().collect())
    }
}

fn request(mut body: Value) -> String {
    body["msg_id"] = 1.into();
    json!({"src": "c1", "dest": "n1", "body": body}).to_string()
}

fn add(number: u64, padding: usize) -> String {
    request(json!({"type": "add", "number": number, "padding": padding}))
}

/// Starts the node, checks that its fields agree, and returns its count.
fn start(directory: &Path) -> (Running, u64) {
    let mut running = Running::start(node("ledger").env("MAELSTROM_DATA", directory));
    running.write(INIT);
    running.write(&request(json!({"type": "look"})));
    assert!(running.line().contains("init_ok"));

    let found = serde_json::from_str::<Value>(&running.line()).unwrap()["body"].take();
    let count = found["count"].as_u64().unwrap();
    assert_eq!(found["recent"], json!((count.saturating_sub(WINDOW) + 1..=count).collect::<Vec<_>>()));
    (running, count)
}

fn kills_lose_and_double_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut possible = 0..=0;

    for _ in 0..200 {
        let (mut running, count) = start(directory.path());
        assert!(possible.contains(&count), "{count} is not in {possible:?}");

        let mut acknowledged = count;
        let sent = count + rng.random_range(1..40);
        for number in count + 1..=sent {
            running.write(&add(number, 2_000));

            if rng.random_bool(0.3) {
                assert!(running.line().contains("add_ok"));
                acknowledged += 1;
            }
        }

        running.child.kill().unwrap();
        let (late_replies, ..) = running.finish();
        possible = acknowledged + late_replies.len() as u64..=sent;
    }
    assert!(*possible.start() > 500);
}

fn a_change_that_cannot_be_stored_is_refused_and_not_compacted_into_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let (mut running, _) = start(directory.path());
    running.write(&add(1, 8 << 20));
    running.line();

    // In one batch. Without the entries, most of the file would be outdated.
    let batch = format!("{}\n{}\n", add(2, 0), request(json!({"type": "spoil"})));
    running.child.stdin.as_mut().unwrap().write_all(batch.as_bytes()).unwrap();
    let (replies, status, stderr) = running.finish();

    assert!(replies[0].contains("add_ok") && replies[1].contains(r#""code":13"#), "{replies:?}");
    assert_eq!(status.code(), Some(1));
    assert!(stderr.contains("storing the durable fields: `ratio`"), "{stderr}");

    let (running, count) = start(directory.path());
    assert_eq!(count, 2);
    running.finish();
}
