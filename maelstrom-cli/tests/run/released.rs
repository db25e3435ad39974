//! The routes, the variables and the folders of `--data` of earlier releases.

use std::process::Command;

use rustix::process::Signal;
use serde_json::{Value, json};
use test_support::{
    Trial, releases,
    sandbox::{self, Sandbox},
};

use crate::{assert_has, overview, sandbox_with, start};

/// Each one waits for a leader, which a busy machine may take long to elect.
const MAX_ATTEMPTS: usize = 200;

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        released_data_of_nodes_is_served,
        released_data_of_services_is_served_and_its_ids_are_not_reused,
        maelstrom_status_names_a_file_whose_first_line_is_the_status,
        released_routes_keep_their_statuses,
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

fn released_data_of_nodes_is_served() {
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

fn released_data_of_services_is_served_and_its_ids_are_not_reused() {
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

fn maelstrom_status_names_a_file_whose_first_line_is_the_status() {
    let sandbox = sandbox_with("labelled");
    let mut node = Command::new("sh");
    node.arg("node").current_dir(sandbox.path()).env("MAELSTROM_STATUS", "status");

    let init = json!({"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]});
    let label = json!({"type": "label", "msg_id": 2, "label": "ready"});
    let lines = [init, label].map(|body| json!({"src": "c1", "dest": "n0", "body": body}).to_string() + "\n");
    sandbox::run(&mut node, &lines.concat());

    assert_eq!(sandbox.read("status").lines().next(), Some("ready"));
}

fn released_routes_keep_their_statuses() {
    let sandbox = sandbox_with("register");
    let live = start(&sandbox, "");
    assert_has(&overview(&live), "n2");

    for (path, body, status) in [
        ("/n0/put", r#"{"value":1}"#, 200),
        ("/put", r#"{"value":1}"#, 200),
        ("/n0/forget", "{}", 202),
        ("/n0/put", "{}", 400),
        ("/n0/vote", "{}", 403),
        ("/n9/get", "{}", 404),
        ("/n0/unknown", "{}", 501),
    ] {
        assert_eq!(live.post(path, body).0, status, "{path}");
    }

    let request = "GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n";
    assert_eq!(live.connect().send(request).response().0, 200);
}
