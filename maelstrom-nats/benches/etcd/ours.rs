//! Three members with their hosts and NATS servers, and the typed client.

use std::{env, time::Duration};

use maelstrom::{DurableMap, Result};
use maelstrom_nats::{Client, Options};
use maelstrom_replicated::Replicated;

use crate::{
    Operation, System, VALUE_BYTES,
    support::{
        CLIENT_PASSWORD, CONFIGURATION, NODE_PASSWORD, OPERATOR_PASSWORD, PROGRAM, Program, Server,
        append_to, command, empty_directory, free_port, until,
    },
};

pub(crate) const NODE_VARIABLE: &str = "BENCHMARK_NODE";
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Store {
    values: DurableMap<String, String>,
}

#[maelstrom::node(atomic, durable(values))]
impl Store {
    #[rpc]
    fn put(&mut self, key: String, value: String) {
        self.values.insert(key, value);
    }

    #[rpc(reply(value))]
    fn get(&self, key: String) -> Option<String> {
        self.values.get(&key).cloned()
    }
}

/// The client of an atomic node gives even its reads a key, and that of a protocol can leave it out.
#[maelstrom::protocol]
trait Reader {
    #[rpc(reply(value))]
    fn get(&self, key: String) -> Option<String>;
}

pub(crate) fn run_node() -> Result<()> {
    maelstrom::run::<Replicated<Store>>()
}

pub(crate) struct Cluster {
    client: Client<Store>,
    reader: Client<dyn Reader>,
    pub(crate) has_keys: bool,
    hosts: Vec<Program>,
    servers: Vec<Server>,
}

impl Cluster {
    /// With three servers, each host has its own, as on three machines. The client uses the leader's, as etcd's does.
    pub(crate) async fn start(servers: usize, has_keys: bool) -> Self {
        let directory = empty_directory("benchmark");
        let ports: Vec<u16> = (0..servers).map(|_| free_port()).collect();
        let routes =
            ports.iter().map(|port| format!("\"nats://127.0.0.1:{port}\"")).collect::<Vec<_>>().join(", ");

        let server = |port: &u16| {
            let cluster =
                format!("cluster {{ name: bench, listen: \"127.0.0.1:{port}\", routes: [{routes}] }}");
            Server::in_directory(directory.clone(), &format!("{CONFIGURATION}\n{cluster}"))
        };
        let servers: Vec<Server> = ports.iter().map(server).collect();
        let url = |member: usize| &servers[member % servers.len()].url;

        let host = |member: usize| {
            let id = format!("n{member}");
            let mut host = command(PROGRAM);

            host.args(["host", &id, "n0,n1,n2"]).arg(directory.join(&id)).arg(env::current_exe().unwrap());
            host.env("NATS_URL", url(member)).env("NATS_PASSWORD", NODE_PASSWORD).env(NODE_VARIABLE, "1");
            Program::start(host.stderr(append_to(&directory.join("log"))))
        };
        let hosts = (0..3).map(host).collect();

        let operate = |arguments: &[&str]| {
            let output = command(PROGRAM)
                .args(arguments)
                .env("NATS_URL", url(0))
                .env("NATS_PASSWORD", OPERATOR_PASSWORD)
                .output();
            output.ok().filter(|output| output.status.success())
        };
        operate(&["init"]).unwrap();

        let status = until("the service is healthy", async || operate(&["status", "--json"])).await;
        let status: serde_json::Value = serde_json::from_slice(&status.stdout).unwrap();
        let leader = status["leader"].as_str().unwrap()[1..].parse().unwrap();

        let options = Options::new(url(leader)).user("client", CLIENT_PASSWORD);
        let client = Client::connect(options.clone()).await.unwrap();
        let reader = Client::connect(options).await.unwrap();
        Self { client, reader, has_keys, hosts, servers }
    }
}

impl System for Cluster {
    fn name(&self) -> String {
        format!(
            "ours, {} NATS, {}",
            self.servers.len(),
            if self.has_keys { "default client" } else { "without keys" }
        )
    }

    fn processes(&self) -> Vec<String> {
        let programs = self.hosts.iter().chain(self.servers.iter().flat_map(|server| &server.program));
        programs
            .map(|program| program.0.id().to_string())
            .chain(self.hosts.iter().map(Program::child))
            .collect()
    }

    async fn call(&self, operation: Operation, key: String, value: String) {
        let has_keys = self.has_keys;
        let check_value = |value: Option<String>| assert_eq!(value.unwrap().len(), VALUE_BYTES);

        if operation == Operation::Read && !has_keys {
            return check_value(
                self.reader.call(async |store| store.get(key).read_only().await).await.unwrap(),
            );
        }

        let call = self.client.call(async move |store| match operation {
            Operation::Write if has_keys => store.put(key, value).await,
            // Like a request of etcd, it has no key and no retry.
            Operation::Write => store.put(key, value).read_only().retries(0).timeout(PATIENCE).await,
            Operation::Read => store.get(key).await.map(check_value),
        });
        call.await.unwrap();
    }
}
