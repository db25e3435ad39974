//! Three members with their hosts and NATS servers, and the typed client.

use futures_util::future::LocalBoxFuture;
use maelstrom_nats::{Client, Options};

use crate::{
    System,
    disk::empty_directory,
    hosts,
    load::{Access, Figures, Load},
    store::{self, Store},
    support::{
        CLIENT_PASSWORD, CONFIGURATION, NODE_PASSWORD, OPERATOR_PASSWORD, PROGRAM, Program, Server,
        append_to, command, free_port,
    },
};

pub(crate) struct Cluster {
    client: Client<Store>,
    hosts: Vec<Program>,
    servers: Vec<Server>,
}

impl Cluster {
    /// Each host has its own server, as on three machines. The client uses the leader's, as etcd's does.
    pub(crate) async fn start(node: &str) -> Self {
        let directory = empty_directory("nats");
        let ports: Vec<u16> = (0..3).map(|_| free_port()).collect();
        let routes =
            ports.iter().map(|port| format!("\"nats://127.0.0.1:{port}\"")).collect::<Vec<_>>().join(", ");

        let server = |port: &u16| {
            let cluster =
                format!("cluster {{ name: bench, listen: \"127.0.0.1:{port}\", routes: [{routes}] }}");
            Server::in_directory(directory.clone(), &format!("{CONFIGURATION}\n{cluster}"))
        };
        let servers: Vec<Server> = ports.iter().map(server).collect();
        let url = |member: usize| &servers[member].url;

        let host = |member: usize| {
            let id = format!("n{member}");
            let mut host = command(PROGRAM);

            host.args(["host", &id, "n0,n1,n2"]).arg(directory.join(&id)).arg(node);
            host.env("NATS_URL", url(member)).env("NATS_PASSWORD", NODE_PASSWORD);
            Program::start(host.stderr(append_to(&directory.join("log"))))
        };
        let hosts = (0..3).map(host).collect();

        let leader =
            hosts::init(PROGRAM, &[("NATS_URL", url(0)), ("NATS_PASSWORD", OPERATOR_PASSWORD)]).await;

        let client =
            Client::connect(Options::new(url(leader)).user("client", CLIENT_PASSWORD)).await.unwrap();
        Self { client, hosts, servers }
    }
}

impl System for Cluster {
    fn processes(&self) -> Vec<String> {
        let servers = self.servers.iter().flat_map(|server| &server.program);
        servers.map(|server| server.0.id().to_string()).chain(hosts::processes(&self.hosts)).collect()
    }

    fn measure(&self, load: Load) -> LocalBoxFuture<'_, Option<Figures>> {
        Box::pin(async move {
            if load.access != Access::SharedClient {
                return None;
            }

            let figures = load.measure(std::slice::from_ref(&self.client), async |client, key, value| {
                client
                    .call(async move |store| store::call(store, load.operation, key, value).await)
                    .await
                    .unwrap();
            });
            Some(figures.await)
        })
    }
}
