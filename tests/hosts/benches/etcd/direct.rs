//! Three members under `maelstrom-host`, and the typed client. All their connections have mutual TLS.

use futures_util::future::LocalBoxFuture;
use serde_json::{Value, json};

use crate::{
    System,
    disk::empty_directory,
    hosts, json_api,
    load::{Access, Figures, Load, Operation},
    programs::{Syncs, output},
    support::{Program, append_to, command, free_port},
};

pub(crate) struct Cluster {
    /// A build of `node.rs`, which also has the typed client.
    node: String,
    client_credentials: String,
    http_port: u16,
    hosts: Vec<Program>,
}

impl Cluster {
    pub(crate) async fn start(node: &str, syncs: Syncs) -> Self {
        let host_program = format!("{node}-host");
        let directory = empty_directory(node.rsplit('/').next().unwrap());
        let path = |name: &str| format!("{}/{name}", directory.display());
        let address = |port: u16| format!("127.0.0.1:{port}");

        let ports = [(); 3].map(|()| (free_port(), free_port()));
        let members = (0..3).map(|member| format!("n{member}={}", address(ports[member].0)));
        let setup = command(&host_program).args(["setup", &path("store")]).args(members).output().unwrap();
        assert!(setup.status.success(), "{setup:?}");

        let host = |member: usize| {
            let (own, http) = ports[member];
            let mut host = syncs.command(&host_program);

            host.args(["run", &path(&format!("store/n{member}"))]).arg(node);
            host.args(["--listen", &address(own), "--http", &address(http)]);
            Program::start(host.stderr(append_to(&directory.join("log"))))
        };
        let hosts = (0..3).map(host).collect();

        let leader = hosts::init(&host_program, &[("MAELSTROM_OPERATOR", &path("store/operator"))]).await;
        Self {
            node: node.to_owned(),
            client_credentials: path("store/client"),
            http_port: ports[leader].1,
            hosts,
        }
    }
}

impl System for Cluster {
    fn processes(&self) -> Vec<String> {
        hosts::processes(&self.hosts)
    }

    fn measure(&self, load: Load) -> LocalBoxFuture<'_, Option<Figures>> {
        Box::pin(async move {
            if load.access == Access::Http {
                return Some(json_api::measure(self.http_port, request, load).await);
            }

            let figures = output(&self.node, &[&self.client_credentials, &json!(load).to_string()]);
            Some(serde_json::from_str(&figures).unwrap())
        })
    }
}

fn request(operation: Operation, key: String, value: String) -> (&'static str, Value) {
    match operation {
        Operation::Write => ("/put", json!({"key": key, "value": value})),
        Operation::Read => ("/get", json!({"key": key})),
    }
}
