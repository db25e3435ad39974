//! The directories in `data/79932753/compaction`, which were saved during and after a compaction.

use std::process::Command;

use serde_json::json;

use super::{durable::Till, files::data};
use crate::r4a5c8abb::hosts::Hosts;

/// One directory has an unfinished copy beside its file. In the other, a batch follows the copied data before the seal.
#[test]
fn a_compaction_in_steps_has_kept_all_data() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut tar = Command::new("tar");
    tar.arg("-xzf").arg(data("compaction/data.tar.gz")).arg("-C").arg(folder.path());
    assert!(tar.status().unwrap().success());

    let item = |index: usize| {
        let value = 1_000_000_000_000_004_i64 + i64::from(index < 3);
        json!([[format!("i{index:02}"), 1], vec![value; 1200]])
    };
    let expected = json!([42, Vec::from_iter((0..40).map(item)), 1]);

    // The second start finds whatever the first has rewritten.
    for name in ["killed", "killed", "finished", "finished"] {
        let mut hosts = Hosts::<Till>::start(&["n0"], [("n0", folder.path().join(name))]);
        assert!(hosts.call("n0", json!({"type": "read"}))["state"] == expected, "{name}");
    }
}
