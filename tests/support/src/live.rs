//! A running `maelstrom-workbench run` process, and an HTTP client for it.

use std::{
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::{Child, ChildStdout, Command, Stdio},
    time::Duration,
};

use rustix::process::{Pid, Signal, kill_process};

/// A cluster, whose workbench is killed when this is dropped.
pub struct Live {
    child: Child,
    output: BufReader<ChildStdout>,
    pub port: u16,
    /// The command that it has printed.
    pub suggestion: String,
}

/// A connection that stays open.
pub struct Connection(BufReader<TcpStream>);

impl Live {
    /// Starts a command, and waits until it serves.
    pub fn start(command: &mut Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        let mut live = Self { child, output, port: 0, suggestion: String::new() };

        live.read_until("http://127.0.0.1:");
        live.port = live.read_until("/").parse().unwrap();
        live.read_until("curl ");
        live.suggestion = live.read_until("\n");
        live
    }

    /// Returns what it prints before this text.
    pub fn read_until(&mut self, end: &str) -> String {
        let mut text = Vec::new();
        while !text.ends_with(end.as_bytes()) {
            let length = self.output.read_until(end.bytes().last().unwrap(), &mut text).unwrap();
            assert!(length > 0, "no `{end}` in {}", String::from_utf8_lossy(&text));
        }
        String::from_utf8_lossy(&text[..text.len() - end.len()]).into_owned()
    }

    pub fn press(&mut self, keys: &str) {
        self.child.stdin.as_mut().unwrap().write_all(keys.as_bytes()).unwrap();
    }

    pub fn connect(&self) -> Connection {
        let stream = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
        Connection(BufReader::new(stream))
    }

    pub fn post(&self, path: &str, body: &str) -> (u16, String) {
        self.connect().post(path, body)
    }

    /// Returns its resident memory in kB, on Linux.
    pub fn memory_kb(&self) -> Option<u64> {
        let status = fs::read(format!("/proc/{}/status", self.child.id())).ok()?;
        String::from_utf8_lossy(&status).split_once("VmRSS:")?.1.split_whitespace().next()?.parse().ok()
    }

    pub fn stop(self, signal: Signal) -> (Option<i32>, String) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
        self.wait()
    }

    /// Returns its exit status, and the rest of its output.
    pub fn wait(mut self) -> (Option<i32>, String) {
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap().code(), rest)
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Connection {
    pub fn post(&mut self, path: &str, body: &str) -> (u16, String) {
        let length = body.len();
        self.send(&format!(
            "POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n{body}"
        ))
        .response()
    }

    pub fn send(&mut self, text: &str) -> &mut Self {
        self.0.get_mut().write_all(text.as_bytes()).unwrap();
        self
    }

    /// Reads the status and the body of a response.
    pub fn response(&mut self) -> (u16, String) {
        let head: Vec<String> =
            (&mut self.0).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());

        let mut body = vec![0; length.unwrap_or(0)];
        self.0.read_exact(&mut body).unwrap();
        (head[0][9..12].parse().unwrap(), str::from_utf8(&body).unwrap().trim_end().to_owned())
    }
}
