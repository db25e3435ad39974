//! A NATS server on loopback, and programs that connect to it.

#[path = "../../../../maelstrom-host/tests/direct/ports.rs"]
mod ports;

use std::{
    env,
    fs::{self, File},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus},
    thread,
    time::{Duration, Instant},
};

use async_nats::ConnectOptions;
use maelstrom_nats::Options;
use tokio::time::sleep;

pub(crate) use self::ports::free_port;

pub(crate) const CONFIGURATION: &str = include_str!("../../../../maelstrom-nats/nats.conf");
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_tested-maelstrom-nats");
pub(crate) const HOST_PROGRAM: &str = env!("CARGO_BIN_EXE_tested-maelstrom-host");

// Without quotes, the server would take these for numbers.
pub(crate) const NODE_PASSWORD: &str = "1e5f00ab";
pub(crate) const CLIENT_PASSWORD: &str = "123456";
pub(crate) const OTHER_PASSWORD: &str = "654321";
pub(crate) const OPERATOR_PASSWORD: &str = "7e7e7e";

/// The timeout for anything that a test waits for. Only a failing test waits this long.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

/// Ends with the test.
pub(crate) struct Program(pub(crate) Child);

impl Program {
    pub(crate) fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    pub(crate) fn signal(&self, signal: &str) {
        signal_process(&self.0.id().to_string(), signal);
    }

    /// Returns the id of a host's node.
    pub(crate) fn child(&self) -> String {
        let children = Command::new("pgrep").args(["-P", &self.0.id().to_string()]).output().unwrap();
        String::from_utf8(children.stdout).unwrap().trim().to_owned()
    }

    pub(crate) async fn exit(&mut self) -> ExitStatus {
        until("the program ends", async || self.0.try_wait().unwrap()).await
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A server, by default with the configuration `nats.conf`.
pub(crate) struct Server {
    pub(crate) url: String,
    /// An empty directory for the files of the test.
    pub(crate) directory: PathBuf,
    port: u16,
    pub(crate) program: Option<Program>,
}

impl Server {
    pub(crate) fn start(test: &str) -> Self {
        Self::with_configuration(test, CONFIGURATION)
    }

    /// Returns a server that does not notice a silent host, because it pings only once an hour.
    pub(crate) fn with_rare_pings(test: &str) -> Self {
        Self::with_configuration(test, &rare_pings())
    }

    pub(crate) fn with_configuration(test: &str, configuration: &str) -> Self {
        Self::in_directory(empty_directory(test), configuration)
    }

    pub(crate) fn in_directory(directory: PathBuf, configuration: &str) -> Self {
        let port = free_port();
        fs::write(directory.join(format!("nats-{port}.conf")), configuration).unwrap();

        let mut server = Self { url: format!("nats://127.0.0.1:{port}"), directory, port, program: None };
        server.restart();
        server
    }

    /// Returns once it listens.
    pub(crate) fn restart(&mut self) {
        let mut command = Command::new("nats-server");
        command
            .args(["--addr", "127.0.0.1", "--port", &self.port.to_string(), "--config"])
            .arg(self.file("conf"));

        self.program = None;
        let mut program = Program::start(with_passwords(&mut command).stderr(append_to(&self.file("log"))));

        while TcpStream::connect(("127.0.0.1", self.port)).is_err() {
            assert_eq!(
                program.0.try_wait().unwrap(),
                None,
                "{}",
                fs::read_to_string(self.file("log")).unwrap()
            );
            thread::sleep(Duration::from_millis(10));
        }
        self.program = Some(program);
    }

    /// Returns once it is done, because a reload refuses each client that is in the middle of its login.
    pub(crate) fn reload(&self, configuration: &str) {
        let log = || fs::read_to_string(self.file("log")).unwrap();
        let reloads = || log().matches("Reloaded server configuration").count();
        let (before, began) = (reloads(), Instant::now());

        fs::write(self.file("conf"), configuration).unwrap();
        self.program.as_ref().unwrap().signal("HUP");

        while reloads() == before {
            assert!(began.elapsed() < WAIT_TIMEOUT, "{}", log());
            thread::sleep(Duration::from_millis(10));
        }
    }

    fn file(&self, extension: &str) -> PathBuf {
        self.directory.join(format!("nats-{}.{extension}", self.port))
    }

    pub(crate) fn host_among(&self, id: &str, node_ids: &str, program: &Path) -> Command {
        let mut command = command(PROGRAM);

        command.args(["host", id, node_ids]).arg(self.directory.join(id)).arg(program);
        command.env("NATS_URL", &self.url).env("NATS_PASSWORD", NODE_PASSWORD);
        command
    }

    pub(crate) fn script(&self, text: &str) -> PathBuf {
        write_script(&self.directory, text)
    }

    pub(crate) fn client_options(&self) -> Options {
        Options::new(&self.url).user("client", CLIENT_PASSWORD)
    }
}

pub(crate) fn rare_pings() -> String {
    CONFIGURATION.replace("\"1s\"", "\"1h\"")
}

/// Writes a node that is a shell script.
pub(crate) fn write_script(directory: &Path, text: &str) -> PathBuf {
    let path = directory.join("script");

    // A file that is open for writing can't run, and a process that another test is starting would inherit it from this one.
    let write = r#"printf '#!/bin/sh\n%s\n' "$1" >"$0" && chmod 755 "$0""#;
    assert!(Command::new("sh").args(["-c", write]).arg(&path).arg(text).status().unwrap().success());

    path
}

pub(crate) fn client_options() -> ConnectOptions {
    ConnectOptions::with_user_and_password("client".to_owned(), CLIENT_PASSWORD.to_owned())
}

/// Returns a command that has none of the variables of whoever runs the tests.
pub(crate) fn command(program: &str) -> Command {
    let mut command = Command::new(program);

    for (name, _) in
        env::vars().filter(|(name, _)| name.starts_with("NATS_") || name.starts_with("MAELSTROM_"))
    {
        command.env_remove(name);
    }
    command
}

/// Returns a command that runs a line of the shell, and then becomes this program.
pub(crate) fn after_shell(line: &str, program: &Command) -> Command {
    let mut shell = command("sh");

    shell
        .args(["-c", &format!(r#"{line}; exec "$0" "$@""#)])
        .arg(program.get_program())
        .args(program.get_args());
    shell.envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell
}

pub(crate) fn with_passwords(server: &mut Command) -> &mut Command {
    let passwords = [
        ("NODE_PASSWORD", NODE_PASSWORD),
        ("CLIENT_PASSWORD", CLIENT_PASSWORD),
        ("OTHER_PASSWORD", OTHER_PASSWORD),
        ("OPERATOR_PASSWORD", OPERATOR_PASSWORD),
    ];
    server.envs(passwords.map(|(name, password)| (name, format!("\"{password}\""))))
}

pub(crate) fn signal_process(id: &str, signal: &str) {
    assert!(Command::new("sh").args(["-c", &format!("kill -s {signal} {id}")]).status().unwrap().success());
}

pub(crate) fn empty_directory(test: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);

    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    directory
}

pub(crate) fn append_to(path: &Path) -> File {
    File::options().create(true).append(true).open(path).unwrap()
}

/// Repeats a check until it returns something.
pub(crate) async fn until<T>(what: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let began = Instant::now();

    loop {
        if let Some(value) = check().await {
            return value;
        }

        assert!(began.elapsed() < WAIT_TIMEOUT, "it never happens that {what}");

        // Many checks start a process.
        sleep((began.elapsed() / 8).clamp(Duration::from_millis(50), Duration::from_millis(250))).await;
    }
}

/// Returns the whole file, once it has this text.
pub(crate) async fn until_logged(log: &Path, text: &str) -> String {
    let what = format!("{} has {text:?}", log.display());
    until(&what, async || fs::read_to_string(log).ok().filter(|log| log.contains(text))).await
}
