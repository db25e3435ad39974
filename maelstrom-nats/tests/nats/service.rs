//! The hosts of a service, and its operator, through the program `maelstrom-nats`.

use std::{
    collections::BTreeMap,
    env,
    path::{Path, PathBuf},
    process::Command,
};

use maelstrom_nats::{Client, Options};
use serde_json::Value;
use tokio::time::timeout;

use crate::{
    nodes::{self, Store},
    support::{
        CLIENT_PASSWORD, NODE_PASSWORD, OPERATOR_PASSWORD, PATIENCE, PROGRAM, Program, Server, append_to,
        command, until,
    },
};

pub(crate) const THREE: [&str; 3] = ["n1", "n2", "n3"];

pub(crate) struct Service {
    pub(crate) directory: PathBuf,
    /// The variables of all its programs.
    pub(crate) variables: BTreeMap<&'static str, String>,
    pub(crate) hosts: BTreeMap<String, Program>,
    /// Whether each host runs in the network namespace of its name.
    pub(crate) has_machines: bool,
    /// The programs of the hosts and nodes that start from now on.
    pub(crate) host_program: PathBuf,
    pub(crate) node_program: PathBuf,
}

impl Service {
    pub(crate) fn new(url: &str, directory: &Path) -> Self {
        let variables = [("NATS_URL", url.to_owned()), (nodes::VARIABLE, "replicated".to_owned())].into();
        Self {
            directory: directory.to_owned(),
            variables,
            hosts: BTreeMap::new(),
            has_machines: false,
            host_program: PROGRAM.into(),
            node_program: env::current_exe().unwrap(),
        }
    }

    /// Returns three empty members.
    pub(crate) fn unfounded(server: &Server) -> Self {
        let mut service = Self::new(&server.url, &server.directory);

        service.start_three();
        service
    }

    pub(crate) async fn founded(server: &Server) -> Self {
        let service = Self::unfounded(server);

        service.init().await;
        service
    }

    pub(crate) async fn init(&self) {
        assert_eq!(self.operate(&["init"]).await.unwrap(), "The members are n1, n2, n3.\n");
        self.until_healthy().await;
    }

    pub(crate) fn start_three(&mut self) {
        for id in THREE {
            self.start(id, "n1,n2,n3");
        }
    }

    pub(crate) fn start(&mut self, id: &str, node_ids: &str) {
        let host = Program::start(&mut self.host(id, node_ids, id));
        self.hosts.insert(id.to_owned(), host);
    }

    /// `name` is that of its directory and its log.
    pub(crate) fn host(&self, id: &str, node_ids: &str, name: &str) -> Command {
        let program = self.host_program.to_str().unwrap();
        let mut host = command(if self.has_machines { "ip" } else { program });
        if self.has_machines {
            host.args(["netns", "exec", id, program]);
        }

        host.args(["host", id, node_ids]).arg(self.directory.join(name)).arg(&self.node_program);
        host.env("NATS_PASSWORD", NODE_PASSWORD).envs(&self.variables).stderr(append_to(&self.log(name)));
        host
    }

    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.directory.join(format!("{name}.log"))
    }

    /// Ends a host and its node as a power loss does, without a handover.
    pub(crate) fn kill(&mut self, id: &str) {
        let host = self.hosts.remove(id).unwrap();

        host.signal("STOP");
        crate::support::signal_process(&host.child(), "KILL");
    }

    pub(crate) async fn stop(&mut self, id: &str) {
        let mut host = self.hosts.remove(id).unwrap();

        host.signal("TERM");
        assert!(host.exit().await.success());
    }

    pub(crate) fn operator(&self, arguments: &[&str]) -> Command {
        let mut operator = command(PROGRAM);

        operator
            .args(arguments)
            .env("NATS_PASSWORD", OPERATOR_PASSWORD)
            .envs(&self.variables)
            .current_dir(&self.directory);
        operator
    }

    /// Returns the output of a command, or all that it has said if it fails.
    pub(crate) async fn operate(&self, arguments: &[&str]) -> Result<String, String> {
        let output = tokio::process::Command::from(self.operator(arguments)).kill_on_drop(true).output();
        let output = timeout(PATIENCE, output).await.expect("the command ends").unwrap();
        let [out, err] = [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());

        if output.status.success() { Ok(out) } else { Err(out + &err) }
    }

    /// Returns the status, once it is as wanted.
    pub(crate) async fn until_status(&self, what: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        until(what, async || {
            let (Ok(text) | Err(text)) = self.operate(&["status", "--json"]).await;
            text.parse().ok().filter(&is_wanted)
        })
        .await
    }

    /// Returns the leader, if it is replicated.
    pub(crate) async fn until_healthy(&self) -> String {
        let status = self.until_status("the service is healthy", |status| status["is_healthy"] == true).await;
        status["leader"].as_str().unwrap_or_default().to_owned()
    }

    pub(crate) fn options(&self) -> Options {
        let options = Options::new(&self.variables["NATS_URL"]).user("client", CLIENT_PASSWORD);
        self.variables.get("MAELSTROM_SERVICE").into_iter().fold(options, Options::service)
    }

    pub(crate) async fn client(&self) -> Client<Store> {
        Client::connect(self.options()).await.unwrap()
    }
}

pub(crate) async fn increment(client: &Client<Store>) -> u64 {
    client.call(async |store| store.increment().await).await.unwrap()
}

/// Returns one of `n1`, `n2` and `n3` that is not this one.
pub(crate) fn other_than(id: &str) -> &'static str {
    THREE.into_iter().find(|other| *other != id).unwrap()
}
