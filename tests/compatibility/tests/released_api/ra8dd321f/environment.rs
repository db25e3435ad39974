//! The environment variable that only a node with an intercepted clock shows.

use std::{
    env,
    io::Write,
    process::{Command, Stdio},
    time::Instant,
};

const THIS_TEST: &str = "ra8dd321f::environment::maelstrom_lockstep_started_sets_the_monotonic_clock";

const COMMANDS: &str = "start 1 0\nreceive 0 \
    {\"src\":\"c0\",\"dest\":\"n0\",\"body\":{\"type\":\"init\",\"msg_id\":1,\"node_id\":\"n0\",\"node_ids\":[\"n0\"]}}\n\
    state\n";

#[derive(Debug)]
pub struct Clock(Instant);

#[maelstrom::node]
impl Clock {
    #[init]
    fn new() -> Self {
        Self(Instant::now())
    }

    #[message]
    fn ping(&self) {}
}

/// Runs this test's program as the node, and returns its state.
fn state_if_started_at(nanos: &str) -> String {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([THIS_TEST, "--exact"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.env("MAELSTROM_LOCKSTEP", "1").env("MAELSTROM_LOCKSTEP_STARTED", nanos);

    let mut node = command.spawn().unwrap();
    node.stdin.take().unwrap().write_all(COMMANDS.as_bytes()).unwrap();

    let answers = String::from_utf8(node.wait_with_output().unwrap().stdout).unwrap();
    answers.lines().find(|line| line.starts_with("state ")).expect(&answers).to_owned()
}

#[test]
fn maelstrom_lockstep_started_sets_the_monotonic_clock() {
    if env::var_os("MAELSTROM_LOCKSTEP").is_some() {
        return maelstrom_deterministic::run::<Clock>().unwrap();
    }

    let at_first = state_if_started_at("0");

    assert_eq!(state_if_started_at("0"), at_first);
    assert_ne!(state_if_started_at("5000000000"), at_first);
}
