//! etcd through its JSON API. Only its limit for the size of a transaction is raised.

use std::path::PathBuf;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use crate::{
    ENTRIES_PER_WRITE, Entry, MEMBERS, System,
    processes::{post, until},
    support::{Program, append_to, command, empty_directory, free_port},
    time_write, write_padding,
};

pub(crate) struct Cluster {
    directory: PathBuf,
    client_ports: [u16; 3],
    peer_ports: [u16; 3],
}

impl Cluster {
    pub(crate) fn new() -> Self {
        let ports = || MEMBERS.map(|_| free_port());
        Self { directory: empty_directory("large"), client_ports: ports(), peer_ports: ports() }
    }

    fn status(&self, member: usize) -> Option<Value> {
        post(self.client_ports[member], "/v3/maintenance/status", &json!({}))?.parse().ok()
    }
}

impl System for Cluster {
    fn start(&self, member: usize) -> Program {
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let peers = MEMBERS.map(|member| format!("m{member}={}", url(self.peer_ports[member])));
        let [for_clients, for_peers] = [self.client_ports[member], self.peer_ports[member]].map(url);

        let mut etcd = command("etcd");
        etcd.args(["--name", &format!("m{member}"), "--initial-cluster", &peers.join(",")]);
        etcd.args(["--listen-client-urls", &for_clients, "--advertise-client-urls", &for_clients]);
        etcd.args(["--listen-peer-urls", &for_peers, "--initial-advertise-peer-urls", &for_peers]);
        etcd.args(["--max-txn-ops", &ENTRIES_PER_WRITE.to_string()]);
        Program::start(etcd.current_dir(&self.directory).stderr(append_to(&self.directory.join("log"))))
    }

    fn process(&self, member: &Program) -> String {
        member.0.id().to_string()
    }

    fn leader(&self) -> Option<(usize, u64)> {
        MEMBERS.into_iter().find_map(|member| {
            let status =
                self.status(member).filter(|status| status["leader"] == status["header"]["member_id"])?;
            Some((member, status["raftTerm"].as_str()?.parse().unwrap()))
        })
    }

    fn put(&self, member: usize, entries: &[Entry]) -> Option<()> {
        let encode = |text: &str| BASE64_STANDARD.encode(text);
        let put = |(key, value): &Entry| json!({"requestPut": {"key": encode(key), "value": encode(value)}});
        let puts: Vec<Value> = entries.iter().map(put).collect();

        // A write for a dead leader would wait for a timeout of 7 s, which is no outage.
        let leader = self.status(member)?["leader"].take();
        MEMBERS
            .into_iter()
            .filter_map(|other| self.status(other))
            .find(|status| status["header"]["member_id"] == leader)?;

        post(self.client_ports[member], "/v3/kv/txn", &json!({"success": puts})).map(drop)
    }

    fn compact(&self, leader: usize) {
        for _ in 0..100 {
            write_padding(self, leader);
        }

        let revision = until(|| self.status(leader))["header"]["revision"].take();
        post(
            self.client_ports[leader],
            "/v3/kv/compaction",
            &json!({"revision": revision, "physical": true}),
        )
        .unwrap();
    }

    fn back_up(&self, leader: usize) {
        post(self.client_ports[leader], "/v3/maintenance/snapshot", &json!({})).unwrap();
    }

    /// Restarts the member with its old disk, since etcd does not take a member back without one.
    fn rejoin(&self, member: usize) -> Program {
        let etcd = self.start(member);

        time_write(self, member);
        etcd
    }
}
