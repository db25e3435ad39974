//! A shell that runs in its own Linux namespaces, so that all ports are free and its processes end with it, even after a panic.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    path::PathBuf,
    process::{Child, Command, Stdio},
};

use crate::page::root;

pub(super) struct Shell {
    process: Child,
    /// The file for the stdout of the latest command.
    output: PathBuf,
}

pub(super) struct Outcome {
    pub(super) failed: bool,
    pub(super) stdout: String,
}

impl Shell {
    /// Starts in the root of the repository.
    pub(super) fn start(output: PathBuf) -> Self {
        let process = Command::new("timeout")
            .args(["--foreground", "--signal", "KILL", "2h"])
            .args(["unshare", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"])
            .arg("bash")
            .current_dir(root())
            .env("OUTPUT", &output)
            .env("CARGO_NET_OFFLINE", "true")
            .env("no_proxy", "*")
            .env_remove("CARGO_TARGET_DIR")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("this test needs Linux");

        let mut shell = Self { process, output };
        assert!(!shell.run("ip link set lo up").failed, "this test needs the program `ip`");
        shell
    }

    pub(super) fn run(&mut self, command: &str) -> Outcome {
        println!("$ {command}");
        let input = self.process.stdin.as_mut().unwrap();
        writeln!(input, "{{ {command}\n}} </dev/null >\"$OUTPUT\"; echo $?").unwrap();

        let mut status = String::new();
        BufReader::new(self.process.stdout.as_mut().unwrap()).read_line(&mut status).unwrap();
        assert!(
            !status.is_empty(),
            "the shell has ended: it has no right to make namespaces, or no time left"
        );

        let stdout = fs::read_to_string(&self.output).unwrap();
        print!("{stdout}");
        Outcome { failed: status != "0\n", stdout }
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        // This closes the shell's input first, so it exits.
        let _ = self.process.wait();
    }
}
