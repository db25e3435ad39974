//! Test helpers for commands, hosts, ports and HTTP.

use std::{
    env, fs,
    path::Path,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tempfile::{NamedTempFile, TempDir};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    process::{Child, Command},
    time::sleep,
};

use crate::nodes;
pub(crate) use crate::ports::free_port;

pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(90);

/// The working directory of a test's commands.
pub(crate) struct Shell(TempDir);

/// A host process, which is killed when this value is dropped.
pub(crate) struct Host {
    child: Child,
    log: NamedTempFile,
    pub(crate) http: u16,
    pub(crate) metrics: u16,
}

impl Shell {
    pub(crate) fn new() -> Self {
        Self(TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap())
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns the exit status and all output.
    pub(crate) async fn attempt(&self, arguments: &str) -> (i32, String) {
        let output = self.command(arguments).output().await.unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    pub(crate) async fn run(&self, arguments: &str) -> String {
        let (status, output) = self.attempt(arguments).await;

        assert_eq!(status, 0, "{arguments}: {output}");
        output
    }

    pub(crate) fn start(&self, arguments: &str, node: &str) -> Host {
        self.start_at(arguments, node, free_port(), free_port())
    }

    pub(crate) fn start_at(&self, arguments: &str, node: &str, http: u16, metrics: u16) -> Host {
        self.spawn(&format!("{arguments} --http 127.0.0.1:{http}"), node, http, metrics)
    }

    pub(crate) fn start_without_http(&self, arguments: &str, node: &str) -> Host {
        self.spawn(arguments, node, 0, free_port())
    }

    fn spawn(&self, arguments: &str, node: &str, http: u16, metrics: u16) -> Host {
        let log = NamedTempFile::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut command = self.command(&format!("{arguments} --metrics 127.0.0.1:{metrics}"));

        command.arg(env::current_exe().unwrap()).env(nodes::VARIABLE, node).stderr(log.reopen().unwrap());
        Host { child: command.spawn().unwrap(), log, http, metrics }
    }

    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_maelstrom-host"));

        command
            .args(arguments.split(' '))
            .current_dir(self.path())
            .env_remove("MAELSTROM_OPERATOR")
            .kill_on_drop(true);
        command
    }
}

impl Host {
    pub(crate) fn log(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap()).into_owned()
    }

    pub(crate) async fn until_logged(&self, text: &str) {
        until(text, async || self.log().contains(text).then_some(())).await;
    }

    pub(crate) async fn until_healthy(&self) {
        until("health", async || http(self.http, "GET /healthz", "").await.ok()).await;
    }

    /// Returns the total.
    pub(crate) async fn add(&self, delta: u64) -> u64 {
        let reply = http(self.http, "POST /add", &format!(r#"{{"delta":{delta}}}"#)).await.unwrap();
        reply.parse::<Value>().unwrap()["total"].as_u64().unwrap()
    }

    pub(crate) async fn stop(mut self) {
        let id = Pid::from_raw(self.child.id().unwrap().try_into().unwrap()).unwrap();

        kill_process(id, Signal::TERM).unwrap();
        assert_eq!(self.exit_status().await, Some(0));
    }

    pub(crate) async fn expect_exit(mut self, status: i32, cause: &str) {
        assert_eq!(self.exit_status().await, Some(status), "{cause}");
        assert_says(&self.log(), cause);
    }

    async fn exit_status(&mut self) -> Option<i32> {
        until("the exit", async || self.child.try_wait().unwrap()).await.code()
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("The log of a host:\n{}", self.log());
        }
    }
}

/// Returns the body after status 200, and otherwise what has happened.
pub(crate) async fn http(port: u16, request: &str, body: &str) -> Result<String, String> {
    http_with_headers(port, request, "", body).await
}

/// Each header ends with its line break.
pub(crate) async fn http_with_headers(
    port: u16,
    request: &str,
    headers: &str,
    body: &str,
) -> Result<String, String> {
    let request = format!("{request} HTTP/1.0\r\n{headers}content-length: {}\r\n\r\n{body}", body.len());
    let mut response = String::new();

    let exchange = async {
        let mut socket = TcpStream::connect(("127.0.0.1", port)).await?;
        socket.write_all(request.as_bytes()).await?;
        socket.read_to_string(&mut response).await
    };
    exchange.await.map_err(|error| error.to_string())?;

    match response.split_once("\r\n\r\n") {
        Some((head, body)) if head.contains(" 200 OK") => Ok(body.to_owned()),
        _ => Err(response),
    }
}

/// Repeats a check until it returns something.
pub(crate) async fn until<T>(what: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let began = Instant::now();

    loop {
        if let Some(value) = check().await {
            return value;
        }

        assert!(began.elapsed() < WAIT_TIMEOUT, "waited in vain for: {what}");
        sleep(Duration::from_millis(250)).await;
    }
}

#[track_caller]
pub(crate) fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in: {text}");
}
