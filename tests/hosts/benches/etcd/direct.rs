//! Three members under `maelstrom-host`, and the typed client. All their connections have mutual TLS.

use std::env;

use maelstrom_host::Client;
use serde_json::{Value, json};

use crate::{
    Operation, System, hosts,
    json_api::ServesJson,
    store::{self, NODE_VARIABLE, Store},
    support::{HOST_PROGRAM, Program, append_to, command, empty_directory, free_port},
};

pub(crate) struct Cluster {
    client: Client<Store>,
    http_port: u16,
    hosts: Vec<Program>,
}

impl Cluster {
    pub(crate) async fn start() -> Self {
        let directory = empty_directory("benchmark");
        let path = |name: &str| format!("{}/{name}", directory.display());
        let address = |port: u16| format!("127.0.0.1:{port}");

        let ports = [(); 3].map(|()| (free_port(), free_port()));
        let members = (0..3).map(|member| format!("n{member}={}", address(ports[member].0)));
        let setup = command(HOST_PROGRAM).args(["setup", &path("store")]).args(members).output().unwrap();
        assert!(setup.status.success(), "{setup:?}");

        let host = |member: usize| {
            let (own, http) = ports[member];
            let mut host = command(HOST_PROGRAM);

            host.args(["run", &path(&format!("store/n{member}"))]).arg(env::current_exe().unwrap());
            host.args(["--listen", &address(own), "--http", &address(http)]).env(NODE_VARIABLE, "1");
            Program::start(host.stderr(append_to(&directory.join("log"))))
        };
        let hosts = (0..3).map(host).collect();

        let leader = hosts::init(HOST_PROGRAM, &[("MAELSTROM_OPERATOR", &path("store/operator"))]).await;
        let client = Client::connect(path("store/client")).await.unwrap();
        Self { client, http_port: ports[leader].1, hosts }
    }
}

impl System for Cluster {
    fn name(&self) -> String {
        "maelstrom-host".to_owned()
    }

    fn processes(&self) -> Vec<String> {
        hosts::processes(&self.hosts)
    }

    async fn call(&self, operation: Operation, key: String, value: String) {
        self.client.call(async move |client| store::call(client, operation, key, value).await).await.unwrap();
    }
}

impl ServesJson for Cluster {
    fn http_port(&self) -> u16 {
        self.http_port
    }

    fn request(operation: Operation, key: String, value: String) -> (&'static str, Value) {
        match operation {
            Operation::Write => ("/put", json!({"key": key, "value": value})),
            Operation::Read => ("/get", json!({"key": key})),
        }
    }
}
