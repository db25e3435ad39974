//! The service of `node.rs`, built with some commit, under the working tree's `maelstrom-host`.

use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::PathBuf,
    process::{Output, Stdio},
};

use serde_json::{Value, json};

use crate::{
    Entry, MEMBERS, System,
    processes::{post, until},
    support::{HOST_PROGRAM, Program, append_to, command, empty_directory, free_port},
    write_padding,
};

pub(crate) struct Cluster {
    directory: PathBuf,
    node: String,
    http_ports: [u16; 3],
}

impl Cluster {
    pub(crate) fn new(commit: &str, profile: &str) -> Self {
        let mut build = command(concat!(env!("CARGO_MANIFEST_DIR"), "/benches/build"));
        let output = build.args(["large", commit, profile]).stderr(Stdio::inherit()).output().unwrap();
        assert!(output.status.success());

        let cluster = Self {
            directory: empty_directory("large"),
            node: String::from_utf8(output.stdout).unwrap().trim().to_owned(),
            http_ports: MEMBERS.map(|_| free_port()),
        };

        let members = MEMBERS.map(|member| format!("n{member}=127.0.0.1:{}", free_port()));
        cluster.succeed(&["setup", "store", &members[0], &members[1], &members[2]]);
        cluster
    }

    fn operate(&self, arguments: &[&str]) -> Output {
        let mut operator = command(HOST_PROGRAM);

        operator.current_dir(&self.directory).env("MAELSTROM_OPERATOR", "store/operator");
        operator.args(arguments).output().unwrap()
    }

    fn succeed(&self, arguments: &[&str]) {
        let output = self.operate(arguments);
        assert!(output.status.success(), "{output:?}");
    }

    fn data(&self, member: usize) -> PathBuf {
        self.directory.join(format!("data{member}"))
    }
}

impl System for Cluster {
    fn start(&self, member: usize) -> Program {
        let mut host = command(HOST_PROGRAM);

        host.args(["run", &format!("store/n{member}"), &self.node, "--data"]).arg(self.data(member));
        host.args(["--http", &format!("127.0.0.1:{}", self.http_ports[member])]);
        Program::start(host.current_dir(&self.directory).stderr(append_to(&self.directory.join("log"))))
    }

    fn init(&self) {
        self.succeed(&["init"]);
    }

    fn process(&self, member: &Program) -> String {
        member.child()
    }

    fn leader(&self) -> Option<(usize, u64)> {
        let status: Value = serde_json::from_slice(&self.operate(&["status", "--json"]).stdout).ok()?;
        let leader: usize = status["leader"].as_str()?[1..].parse().unwrap();

        Some((leader, status["nodes"][leader]["term"].as_u64()?))
    }

    fn put(&self, member: usize, entries: &[Entry]) -> Option<()> {
        post(self.http_ports[member], "/put", &json!({"entries": entries})).map(drop)
    }

    fn compact(&self, leader: usize) {
        let inode = |member| fs::metadata(self.data(member).join("storage.wal")).unwrap().ino();
        let mut old_files = MEMBERS.map(|member| (member, inode(member))).to_vec();

        while !old_files.is_empty() {
            write_padding(self, leader);
            old_files.retain(|(member, old)| inode(*member) == *old);
        }
    }

    fn back_up(&self, _: usize) {
        self.succeed(&["backup", "backup"]);
    }

    /// Restarts the member with an empty disk.
    fn rejoin(&self, member: usize) -> Program {
        fs::remove_dir_all(self.data(member)).unwrap();
        let host = self.start(member);

        until(|| self.operate(&["status"]).status.success().then_some(()));
        host
    }
}
