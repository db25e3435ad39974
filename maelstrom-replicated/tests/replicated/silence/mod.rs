//! Tests that mistakes which no client sees are still reported, in bare nodes, in parts and in replicated services.

mod timers;
mod upgrades;
mod waits;

use std::{env, process::Command, time::Duration};

const SECOND: Duration = Duration::from_secs(1);
const CHILD_VARIABLE: &str = "MAELSTROM_TEST_IS_CHILD";

/// Repeats the calling test in a process whose output cargo captures, and returns what shows there. That process only does `work`.
fn shown_by_cargo(work: impl FnOnce()) -> Option<String> {
    if env::var_os(CHILD_VARIABLE).is_some() {
        work();
        return None;
    }

    let output = Command::new(env::current_exe().unwrap())
        .args(["--exact", std::thread::current().name().unwrap()])
        .env(CHILD_VARIABLE, "1")
        .env_remove("RUST_TEST_NOCAPTURE")
        .output()
        .unwrap();
    Some(String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}
