//! An example of a stored run, for use in tests.

use std::{fs, os::unix::fs::symlink, path::PathBuf};

use test_support::{sandbox, sandbox::Sandbox};

/// Value 7 is acknowledged by n0, which is partitioned from n1, and missing from a read at n1.
pub(crate) const HISTORY: &str = r#"{"index":0,"time":100000000,"process":"nemesis","type":"info","f":"start-partition","value":"one"}
{"index":1,"time":100000000,"process":"nemesis","type":"info","f":"start-partition","value":["isolated",{"n1":["n0"]}]}
{"index":2,"time":200000000,"process":0,"type":"invoke","f":"broadcast","value":7}
{"index":3,"time":210000000,"process":0,"type":"ok","f":"broadcast","value":7}
{"index":4,"time":900000000,"process":1,"type":"invoke","f":"read","value":null}
{"index":5,"time":910000000,"process":1,"type":"ok","f":"read","value":[]}
"#;

pub(crate) const RESULTS: &str = r#"{"valid?": true, "seed": 3, "explanation": [], "problems": [], "warnings": ["old"],
 "maelstrom-would": ["stop listening to n1 (Q-05)", "say valid: that was long ago (Q-19)"],
 "during-run": {"maelstrom-would": [{"quirk": "late-reply", "text": "stop listening to n1"}], "warnings": []},
 "history-start": 5000000,
 "stats": {"ok-count": 2, "fail-count": 0, "info-count": 0}, "availability": {"ok-fraction": 1.0},
 "workload": {"valid?": true}, "net": {"servers": {"msgs-per-op": 0.5}, "all": {"msgs-per-op": 2.5}},
 "options": {"workload": "broadcast", "nodes": ["n0", "n1"], "concurrency": 2, "simulate": true}}"#;

/// The journal starts 5 ms before the history.
pub(crate) const JOURNAL: &str = r#"{"time":0,"type":"send","message":{"id":0,"src":"c0","dest":"n0","body":{"type":"init"}}}
{"time":205000000,"type":"send","cause":{"operation":2},"message":{"id":4,"src":"c4","dest":"n0","body":{"type":"broadcast","message":7,"msg_id":1}}}
{"time":206000000,"type":"recv","message":{"id":4,"src":"c4","dest":"n0","body":{"type":"broadcast","message":7,"msg_id":1}}}
{"time":206000000,"type":"send","cause":4,"message":{"id":5,"src":"n0","dest":"n1","body":{"type":"gossip"}}}
{"time":206000000,"type":"send","cause":4,"message":{"id":6,"src":"n0","dest":"c4","body":{"type":"broadcast_ok","in_reply_to":1}}}
{"time":207000000,"type":"partitioned","message":{"id":5,"src":"n0","dest":"n1","body":{"type":"gossip"}}}
{"time":208000000,"type":"send","cause":"timer","message":{"id":7,"src":"n0","dest":"n1","body":{"type":"unrelated"}}}
{"time":215000000,"type":"recv","message":{"id":6,"src":"n0","dest":"c4","body":{"type":"broadcast_ok","in_reply_to":1}}}
{"time":905000000,"type":"send","cause":{"operation":4},"message":{"id":8,"src":"c5","dest":"n1","body":{"type":"read","msg_id":1}}}
"#;

/// Returns a sandbox with the stored run.
pub(crate) fn sandbox_with_run() -> Sandbox {
    let sandbox = sandbox!();
    let run = sandbox.path().join("store/broadcast/20240229T000000.000Z");
    fs::create_dir_all(&run).unwrap();
    for (name, text) in [("history.jsonl", HISTORY), ("results.json", RESULTS), ("journal.jsonl", JOURNAL)] {
        fs::write(run.join(name), text).unwrap();
    }
    symlink("broadcast/20240229T000000.000Z", sandbox.path().join("store/latest")).unwrap();
    sandbox
}

/// Returns the path of a file of the run.
pub(crate) fn run_file(sandbox: &Sandbox, name: &str) -> PathBuf {
    sandbox.path().join("store/latest").join(name)
}
