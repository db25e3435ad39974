//! The hosts of a service, and its operator, through the program `maelstrom-nats` or `maelstrom-host`.

use std::{
    collections::BTreeMap,
    env, fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Command,
    rc::Rc,
};

use maelstrom_nats::Options;
use serde_json::Value;
use tokio::time::timeout;

use crate::{
    any_client::Client,
    folders::Folders,
    nodes::{self, Store},
    slow_link::Link,
    support::{
        CLIENT_PASSWORD, HOST_PROGRAM, NODE_PASSWORD, OPERATOR_PASSWORD, PROGRAM, Program, WAIT_TIMEOUT,
        after_shell, append_to, command, until, until_logged, write_script,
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
    /// The limit of open files of those hosts.
    pub(crate) max_files: Option<usize>,
    /// The metrics port of each host that serves metrics.
    pub(crate) metrics_ports: BTreeMap<&'static str, u16>,
    /// The hosts' folders. Only the direct transport has these.
    folders: Option<Rc<Folders>>,
}

impl Service {
    pub(crate) fn new(url: &str, directory: &Path) -> Self {
        let mut service = Self::without_transport(directory);

        service.variables.insert("NATS_URL", url.to_owned());
        service
    }

    pub(crate) fn direct(folders: Rc<Folders>, directory: &Path) -> Self {
        Self {
            host_program: HOST_PROGRAM.into(),
            folders: Some(folders),
            ..Self::without_transport(directory)
        }
    }

    fn without_transport(directory: &Path) -> Self {
        Self {
            directory: directory.to_owned(),
            variables: [(nodes::VARIABLE, "replicated".to_owned())].into(),
            hosts: BTreeMap::new(),
            has_machines: false,
            host_program: PROGRAM.into(),
            node_program: env::current_exe().unwrap(),
            max_files: None,
            metrics_ports: BTreeMap::new(),
            folders: None,
        }
    }

    /// Returns three empty members.
    pub(crate) fn unfounded(network: impl Into<Self>) -> Self {
        let mut service = network.into();

        service.start_three();
        service
    }

    pub(crate) async fn founded(network: impl Into<Self>) -> Self {
        let service = Self::unfounded(network);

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

    /// Creates a cluster of one member with this command, and stops it.
    pub(crate) async fn found_alone(&mut self, id: &str, command: &[&str]) {
        if self.folder("operator").is_some_and(|folder| folder.exists()) {
            self.set_addresses(id);
        }
        self.start(id, id);

        self.operate(command).await.unwrap();
        self.until_healthy().await;
        self.stop(id).await;
    }

    /// Starts the sole members of two clusters. Their nodes wait until each host knows the other, or the faster one would expel that.
    pub(crate) async fn start_rivals(&mut self, ids: [&str; 2]) {
        let wait = r#"until [ -e "$0.go" ]; do kill -0 $PPID || exit; sleep 0.1; done"#;
        let script = format!("{wait}; exec '{}'", self.node_program.display());
        self.node_program = write_script(&self.directory, &script);

        for id in ids {
            // Over NATS, hosts hear each other without being listed.
            let node_ids = if self.folders.is_some() { ids.join(",") } else { id.to_owned() };
            self.start(id, &node_ids);
        }
        for id in ids {
            until_logged(&self.log(id), "serves another cluster").await;
        }

        fs::write(self.node_program.with_extension("go"), "").unwrap();
    }

    /// `name` is that of its directory and its log.
    pub(crate) fn host(&self, id: &str, node_ids: &str, name: &str) -> Command {
        let program = self.host_program.to_str().unwrap();
        let mut host = command(if self.has_machines { "ip" } else { program });
        if self.has_machines {
            host.args(["netns", "exec", id, program]);
        }

        if let Some(folders) = &self.folders {
            folders.install(self.name(), id, node_ids, &self.copied_folder(name));
            host.arg("run").arg(self.copied_folder(name)).args(self.address_flags(folders, id)).arg("--data");
        } else {
            host.args(["host", id, node_ids]).env("NATS_PASSWORD", NODE_PASSWORD);
        }
        host.arg(self.directory.join(name)).arg(&self.node_program).envs(&self.variables);
        host.args(self.metrics_ports.get(id).map(|port| format!("--metrics=127.0.0.1:{port}")));

        if let Some(files) = self.max_files {
            host = after_shell(&format!("ulimit -n {files}"), &host);
        }
        host.stderr(append_to(&self.log(name)));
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
        let program = if self.folders.is_some() { HOST_PROGRAM } else { PROGRAM };
        let mut operator = command(program);

        match self.folder("operator") {
            Some(folder) => operator.envs(folder.exists().then_some(("MAELSTROM_OPERATOR", folder))),
            None => operator.env("NATS_PASSWORD", OPERATOR_PASSWORD),
        };
        operator.args(arguments).envs(&self.variables).current_dir(&self.directory);
        operator
    }

    /// Returns the output of a command, or all that it has said if it fails.
    pub(crate) async fn operate(&self, arguments: &[&str]) -> Result<String, String> {
        let output = tokio::process::Command::from(self.operator(arguments)).kill_on_drop(true).output();
        let output = timeout(WAIT_TIMEOUT, output).await.expect("the command ends").unwrap();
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

    pub(crate) fn nats_url(&self) -> Option<&str> {
        self.variables.get("NATS_URL").map(String::as_str)
    }

    pub(crate) fn options(&self) -> Options {
        let options = Options::new(&self.variables["NATS_URL"]).user("client", CLIENT_PASSWORD);
        self.variables.get("MAELSTROM_SERVICE").into_iter().fold(options, Options::service)
    }

    pub(crate) async fn client(&self) -> Client<Store> {
        Client::of(self).await
    }

    /// Puts the hosts that are new from now on behind a link. Over NATS, that also holds for clients and operators.
    pub(crate) fn slow_down(&mut self, link: Link) {
        match &self.folders {
            Some(folders) => folders.link.set(Some(link)),
            None => _ = self.variables.insert("NATS_URL", link.to(&self.variables["NATS_URL"])),
        }
    }
}

// Only the direct transport has folders and addresses. Over NATS, these do nothing.
impl Service {
    pub(crate) fn folder(&self, name: &str) -> Option<PathBuf> {
        Some(self.folders.as_ref()?.original(self.name(), name))
    }

    pub(crate) fn address(&self, id: &str) -> Option<SocketAddr> {
        Some(self.folders.as_ref()?.addresses(self.name(), id).own)
    }

    pub(crate) fn http_address(&self, id: &str) -> Option<SocketAddr> {
        Some(self.folders.as_ref()?.addresses(self.name(), id).http)
    }

    pub(crate) fn set_addresses(&self, node_ids: &str) {
        if let Some(folders) = &self.folders {
            self.change_folders("set-addresses", &folders.entries(self.name(), node_ids));
        }
    }

    /// Runs a command on the directory of `setup`, and copies the folders of the running hosts.
    pub(crate) fn change_folders(&self, command: &str, arguments: &[String]) {
        let Some(folders) = &self.folders else { return };
        folders.run(command, self.name(), arguments.iter().map(String::as_str));

        for id in self.hosts.keys() {
            folders.copy(self.name(), id, &self.copied_folder(id));
        }
    }

    fn name(&self) -> &str {
        self.variables.get("MAELSTROM_SERVICE").map_or("maelstrom", String::as_str)
    }

    pub(crate) fn copied_folder(&self, name: &str) -> PathBuf {
        self.directory.join(format!("{name}.folder"))
    }

    fn address_flags(&self, folders: &Folders, id: &str) -> Vec<String> {
        // A second host with this id stands for one on another machine.
        if self.hosts.contains_key(id) {
            return vec!["--http=127.0.0.1:0".to_owned(), "--listen=127.0.0.1:0".to_owned()];
        }

        let addresses = folders.addresses(self.name(), id);
        let listen = (addresses.own != addresses.listed).then(|| format!("--listen={}", addresses.own));
        listen.into_iter().chain([format!("--http={}", addresses.http)]).collect()
    }
}

pub(crate) async fn increment(client: &Client<Store>) -> u64 {
    client.call(async |store| store.increment().await).await.unwrap()
}

/// Returns one of `n1`, `n2` and `n3` that is not this one.
pub(crate) fn other_than(id: &str) -> &'static str {
    THREE.into_iter().find(|other| *other != id).unwrap()
}
