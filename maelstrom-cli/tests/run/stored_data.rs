//! Folders of `--data` that releases have stored, in `tests/compatibility/data`.

use std::process::Command;

use rustix::process::Signal;
use serde_json::{Value, json};
use test_support::{Trial, releases, sandbox::Sandbox};

use crate::{sandbox_with, start};

/// Each one waits for a leader, which a busy machine may take long to elect.
const MAX_ATTEMPTS: usize = 200;

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        stored_data_of_nodes_is_served,
        stored_data_of_services_is_served_and_its_ids_are_not_reused,
    ]
}

/// Returns a sandbox with a node, and in `data` a copy of what a run of this example has stored.
fn sandbox_with_data(node: &str, release: &str, example: &str) -> Sandbox {
    let sandbox = sandbox_with(node);
    let runs = releases::data(release).join("run");

    let copied =
        Command::new("cp").arg("-R").arg(runs.join(example)).arg(sandbox.path().join("data")).status();
    assert!(copied.unwrap().success());
    sandbox
}

fn stored_data_of_nodes_is_served() {
    for release in releases::with("run") {
        let sandbox = sandbox_with_data("lin-kv", release, "lin-kv");

        // The second start finds whatever the first has rewritten.
        for _ in 0..2 {
            let live = start(&sandbox, "--data data");

            for path in ["/n0/read", "/n1/read", "/n2/read"] {
                let mut responses = (0..MAX_ATTEMPTS).map(|_| live.post(path, r#"{"key":1}"#));
                let response = responses.find(|(status, _)| !matches!(status, 503 | 504));
                assert_eq!(response, Some((200, r#"{"type":"read_ok","value":42}"#.to_owned())));
            }
            live.stop(Signal::TERM);
        }
    }
}

fn stored_data_of_services_is_served_and_its_ids_are_not_reused() {
    for release in releases::with("run") {
        let sandbox = sandbox_with_data("puppet", release, "4-grow-only-counter");
        let read = json!({"to": "seq-kv", "body": {"type": "read", "key": "total"}}).to_string();

        for _ in 0..2 {
            let live = start(&sandbox, "--data data");
            let post = |path, body| live.post(path, body).1.parse::<Value>().unwrap();

            assert!(post("/n0/whoami", "")["id"].as_u64() >= Some(100_002));
            assert_eq!(post("/n0/relay", &read)["reply"]["value"], 42);
            live.stop(Signal::TERM);
        }
    }
}
