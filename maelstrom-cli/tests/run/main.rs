//! Tests of the command `run`. This test binary also acts as the node under test.

#![allow(clippy::unwrap_used)]

mod http;
mod lifetime;
mod mistakes;
mod nodes;
mod schemas;
mod status_file;
mod stored_data;
mod terminal;

use std::{env, fs::File, process::Stdio};

use test_support::{live::Live, sandbox::Sandbox};

fn main() {
    match env::args().nth(1).as_deref() {
        Some("--puppet") => return nodes::puppet(),
        Some("--register") => return maelstrom::run::<nodes::Register>().unwrap(),
        Some("--labelled") => return maelstrom::run::<nodes::Labelled>().unwrap(),
        Some("--kitchen") => return schemas::run_node(),
        Some("--lin-kv") => return maelstrom::run::<examples::lin_kv::KvNode>().unwrap(),
        _ => test_support::processes::heed_keyboard(),
    }

    // The `script` of other systems has other options.
    let on_terminal =
        terminal::trials().into_iter().map(|trial| trial.with_ignored_flag(!cfg!(target_os = "linux")));
    let trials = on_terminal
        .chain(http::trials())
        .chain(lifetime::trials())
        .chain(mistakes::trials())
        .chain(status_file::trials())
        .chain(stored_data::trials())
        .chain(schemas::trials());
    test_support::run_waiting(trials.collect());
}

/// Returns a sandbox whose `node` is the `puppet`, the `register`, the `labelled` one, the `kitchen` or the example `lin-kv`.
fn sandbox_with(node: &str) -> Sandbox {
    let sandbox = test_support::sandbox!();
    sandbox.script(&format!("#!/bin/sh\nexec '{}' --{node}\n", env::current_exe().unwrap().display()));
    sandbox
}

const RUN: &str = "run --bin node --port 0 --client-timeout 100";

/// All that a caller learns of a crash.
const CRASH: &str = r#"{"type":"error","code":13,"text":"the request has failed, and may have taken effect; the service's log has the cause"}"#;

fn start(sandbox: &Sandbox, options: &str) -> Live {
    start_with_stderr(sandbox, options, Stdio::null())
}

/// Starts `run` with its stderr redirected to the file `log`.
fn start_with_log(sandbox: &Sandbox, options: &str) -> Live {
    start_with_stderr(sandbox, options, File::create(sandbox.path().join("log")).unwrap().into())
}

fn start_with_stderr(sandbox: &Sandbox, options: &str, stderr: Stdio) -> Live {
    let mut command = sandbox.command(RUN.split(' ').chain(options.split_whitespace()));
    Live::start(command.stdin(Stdio::null()).stderr(stderr))
}

fn overview(live: &Live) -> String {
    live.connect().send("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n").response().1
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no `{part}` in {text:.2000}");
}
