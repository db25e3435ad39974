//! A NATS server on loopback, with Debian's `nats-server`, and hosts that connect to it.

#![allow(dead_code)] // Each test uses a part of it.

use std::{
    fs,
    net::TcpListener,
    path::{Path, PathBuf},
    process::{Child, Command},
};

use async_nats::ConnectOptions;

pub const CONFIGURATION: &str = include_str!("../../nats.conf");

// Without quotes, the server would take these for numbers.
pub const NODE_PASSWORD: &str = "1e5f00ab";
pub const CLIENT_PASSWORD: &str = "123456";
pub const OTHER_PASSWORD: &str = "654321";

/// Ends with the test.
pub struct Program(pub Child);

impl Program {
    pub fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A server with the configuration `nats.conf`.
pub struct Server {
    pub url: String,
    /// An empty directory for the files of the test.
    pub directory: PathBuf,
    _program: Program,
}

impl Server {
    pub fn start(test: &str) -> Self {
        Self::with_configuration(test, CONFIGURATION)
    }

    pub fn with_configuration(test: &str, configuration: &str) -> Self {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join("nats.conf"), configuration).unwrap();

        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let program = Program::start(
            Command::new("nats-server")
                .args(["--addr", "127.0.0.1", "--port", &port.to_string(), "--config"])
                .arg(directory.join("nats.conf"))
                .env("NODE_PASSWORD", format!("\"{NODE_PASSWORD}\""))
                .env("OTHER_PASSWORD", format!("\"{OTHER_PASSWORD}\""))
                .env("CLIENT_PASSWORD", format!("\"{CLIENT_PASSWORD}\"")),
        );
        Self { url: format!("nats://127.0.0.1:{port}"), directory, _program: program }
    }

    /// Returns the command of a host for one of the nodes `n1`, `n2` and `n3`.
    pub fn host(&self, id: &str, program: &Path) -> Command {
        self.host_among(id, "n1,n2,n3", program)
    }

    pub fn host_among(&self, id: &str, node_ids: &str, program: &Path) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_nats-host"));

        command.args([id, node_ids]).arg(self.directory.join(id)).arg(program);
        command.env("NATS_URL", &self.url).env("NATS_PASSWORD", NODE_PASSWORD);
        command
    }
}

pub fn client_options() -> ConnectOptions {
    ConnectOptions::with_user_and_password("client".to_owned(), CLIENT_PASSWORD.to_owned())
        .retry_on_initial_connect()
}
