//! Nodes in real processes. Test programs run themselves as the node under test.

#![allow(dead_code, unreachable_pub, clippy::unwrap_used)] // Each test uses a part of it.

use std::{
    env,
    io::{BufRead, BufReader, Read, Write},
    process::{Child, Command, ExitStatus, Stdio},
    sync::mpsc,
    thread,
    time::Duration,
};

use maelstrom::driver_api::SLOW_DISK_WORDS;

/// The time-out of a test that would otherwise hang.
pub const TIMEOUT: Duration = Duration::from_secs(200);

pub const INIT: &str = r#"{"id":0,"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1","n2"],"msg_id":1}}"#;

pub fn node(name: &str) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.env("NODE_UNDER_TEST", name).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// A running node and its output.
pub struct Running {
    pub child: Child,
    pub lines: mpsc::Receiver<String>,
}

impl Running {
    pub fn start(command: &mut Command) -> Self {
        let mut child = command.spawn().unwrap();
        let (sender, lines) = mpsc::channel();
        if let Some(stdout) = child.stdout.take() {
            thread::spawn(move || {
                for line in BufReader::new(stdout).lines() {
                    if sender.send(line.unwrap()).is_err() {
                        break;
                    }
                }
            });
        }
        Self { child, lines }
    }

    pub fn write(&mut self, line: &str) {
        let stdin = self.child.stdin.as_mut().unwrap();
        writeln!(stdin, "{line}").unwrap();
    }

    pub fn line(&self) -> String {
        self.lines.recv_timeout(TIMEOUT).expect("a line comes")
    }

    /// Ends the input. Returns the remaining lines, the status, and the output on stderr.
    pub fn finish(mut self) -> (Vec<String>, ExitStatus, String) {
        drop(self.child.stdin.take());
        let status = wait(&mut self.child);
        let mut stderr = String::new();
        self.child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
        (self.lines.iter().collect(), status, stderr)
    }
}

pub fn wait(child: &mut Child) -> ExitStatus {
    let deadline = std::time::Instant::now() + TIMEOUT;
    loop {
        if let Some(status) = child.try_wait().unwrap() {
            return status;
        }
        if std::time::Instant::now() > deadline {
            child.kill().unwrap();
            panic!("the node does not end");
        }
        thread::sleep(Duration::from_millis(2));
    }
}

/// Removes the warnings about a slow disk, which any test can get on a busy machine.
pub fn without_slow_disk(stderr: &str) -> String {
    stderr.split_inclusive('\n').filter(|line| !line.contains(SLOW_DISK_WORDS)).collect()
}
