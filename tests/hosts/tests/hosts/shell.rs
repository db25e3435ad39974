//! The commands of `maelstrom-host`, as an operator types them.

use std::{env, path::PathBuf, process::Command};

use crate::{
    nodes,
    support::{HOST_PROGRAM, Program, append_to, command},
};

/// The working directory of a test's commands.
pub(crate) struct Shell(pub(crate) PathBuf);

impl Shell {
    pub(crate) fn command(&self, line: &str) -> Command {
        let mut command = command(HOST_PROGRAM);

        command.args(line.split(' ')).current_dir(&self.0);
        command
    }

    pub(crate) fn run(&self, line: &str) {
        let output = self.command(line).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }

    /// Returns the command of a host whose node can read the stored samples.
    pub(crate) fn host(&self, line: &str) -> Command {
        let mut host = self.command(line);

        host.arg(env::current_exe().unwrap()).args(["--", "--quiet"]).env(nodes::VARIABLE, "kv");
        host.stderr(append_to(&self.0.join("log")));
        host
    }

    pub(crate) fn start(&self, line: &str) -> Program {
        Program::start(&mut self.host(line))
    }
}
