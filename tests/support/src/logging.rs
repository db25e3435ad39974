//! Tests of loggers. These are global to a process, so a test program runs itself in several roles.

use std::{env, io::Write, process::Command};

use crate::Trial;

/// Runs the tests, or in a child process plays its role.
pub fn run(play: fn(&str), trials: Vec<Trial>) {
    if let Some(role) = env::args().find_map(|argument| argument.strip_prefix("--role=").map(str::to_owned)) {
        return play(&role);
    }
    if env::var_os("RUST_LOG").is_some() {
        // The tests expect the default level.
        let mut again = Command::new(env::current_exe().unwrap());
        let status = again.args(env::args().skip(1)).env_remove("RUST_LOG").status().unwrap();
        std::process::exit(status.code().unwrap_or(1));
    }
    crate::run(trials);
}

/// Returns the lines that a child process writes to stderr, without their times.
pub fn stderr_of(role: &str, rust_log: &str, lines: &str) -> Vec<String> {
    let (stdin, mut input) = std::io::pipe().unwrap();
    input.write_all(lines.as_bytes()).unwrap();
    drop(input);

    let mut command = Command::new(env::current_exe().unwrap());
    command.arg(format!("--role={role}")).env("RUST_LOG", rust_log).env("RUST_BACKTRACE", "0");
    let output = command.stdin(stdin).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{stderr}");
    assert!(String::from_utf8(output.stdout).unwrap().lines().all(|line| line.contains("init_ok")));

    // The first line of a panic has the id of its thread.
    let lines = stderr.lines().filter(|line| !line.starts_with("thread '"));
    lines.map(|line| line.trim_start_matches(|c| "0123456789:. ".contains(c)).to_owned()).collect()
}
