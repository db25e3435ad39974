//! Tests of the file through which a node reports its status to `run`.

use std::process::Command;

use serde_json::json;
use test_support::{Trial, sandbox};

use crate::sandbox_with;

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![maelstrom_status_names_a_file_whose_first_line_is_the_status]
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
