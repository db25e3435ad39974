//! The Compose file in the directory of `setup`, with containers for the members, for an operator's commands and for Prometheus.
//!
//! No command may change which volume a member has, since the member would start without its data. So only `setup` creates the file
//! and names its project. `set-addresses` rewrites the file only if it can reproduce the present text, and so loses no edit.

mod text;

use std::{
    net::IpAddr,
    path::{Path, PathBuf},
};

use maelstrom::NodeId;
use rustix::process::{getegid, geteuid};

use super::ports::{self, Ports};
use crate::direct::{
    folder::read_text,
    members::{Address, Members},
};

pub(super) const FILE: &str = "compose.yaml";
/// It names the project, since Compose 1 refuses a `name` in the file itself.
pub(super) const ENVIRONMENT_FILE: &str = ".env";
/// Only [`ENVIRONMENT_FILE`] sets it, so the Compose file requires it. Compose 2 gives `COMPOSE_PROJECT_NAME` a value even without that file.
const REQUIRED_VARIABLE: &str = "DOT_ENV_FILE";
const PROMETHEUS_PORT: u16 = 9090;
/// Compose reads only one file of these names and [`FILE`].
const OTHER_FILES: [&str; 3] = ["compose.yml", "docker-compose.yaml", "docker-compose.yml"];

pub(super) struct ComposeFile {
    /// It begins the names of the volumes. A file of an earlier release has none, and Compose takes the directory's name.
    project: Option<String>,
    image: String,
    user: String,
    prometheus_port: u16,
    containers: Vec<Container>,
    /// The ports for HTTP of the members that are no longer listed.
    former_ports: Ports,
    /// Whether writing these fields would lose an operator's edit.
    pub(super) is_edited: bool,
}

struct Container {
    id: NodeId,
    /// The name of the Compose service.
    name: String,
    /// Its name in Compose's network, unless it uses the machine's network.
    alias: Option<String>,
    http_port: u16,
    metrics_port: u16,
}

impl ComposeFile {
    /// Returns a file without members, whose project no other deployment has.
    pub(super) fn new(service: &str) -> Self {
        let image = service.to_ascii_lowercase();
        let project = format!("{image}-{:08x}", rand::random::<u32>());

        Self {
            project: Some(project.trim_start_matches(['-', '_']).to_owned()),
            image,
            user: format!("{}:{}", geteuid().as_raw(), getegid().as_raw()),
            prometheus_port: PROMETHEUS_PORT,
            containers: Vec::new(),
            former_ports: Ports::new(),
            is_edited: false,
        }
    }

    /// Returns `None` if the directory has no such file, or the file is the operator's own.
    pub(super) fn read(directory: &Path) -> Option<Self> {
        Self::parse(&read_text(&directory.join(FILE)).ok()?)
    }

    /// Returns the text of [`ENVIRONMENT_FILE`].
    pub(super) fn environment(&self) -> String {
        let lines = |project| format!("COMPOSE_PROJECT_NAME={project}\n{REQUIRED_VARIABLE}=present\n");
        self.project.as_ref().map(lines).unwrap_or_default()
    }

    pub(super) fn metrics_ports(&self) -> Ports {
        self.containers.iter().map(|container| (container.id.clone(), container.metrics_port)).collect()
    }

    pub(super) fn set_members(&mut self, members: &Members, metrics_ports: &Ports) {
        let has_own_network = can_have_own_network(members);

        let mut http_ports = self.former_ports.clone();
        http_ports
            .extend(self.containers.iter().map(|container| (container.id.clone(), container.http_port)));
        ports::add_for_http(&mut http_ports, members, has_own_network);

        let container = |(id, address): &(NodeId, Address)| {
            let former = self.containers.iter().find(|container| container.id == *id);

            Container {
                id: id.clone(),
                name: ascii_name(former.map_or(id.as_str(), |former| &former.name)),
                alias: has_own_network.then(|| address.host.clone()),
                http_port: http_ports[id],
                metrics_port: metrics_ports[id],
            }
        };
        self.containers = members.entries().iter().map(container).collect();

        http_ports.retain(|id, _| members.address_of(id).is_none());
        self.former_ports = http_ports;
    }
}

/// Returns the operator's own Compose files in a directory.
pub(super) fn other_files(directory: &Path) -> impl Iterator<Item = PathBuf> {
    OTHER_FILES.iter().map(|name| directory.join(name)).filter(|path| path.exists())
}

/// Otherwise the containers use the machine's network.
pub(super) fn can_have_own_network(members: &Members) -> bool {
    members.addresses().all(|address| is_name_of_container(address, members))
}

/// Docker can give a container a name, but not a machine's address, or the name of another container.
fn is_name_of_container(address: &Address, members: &Members) -> bool {
    let is_name = address.loopback().is_none()
        && !address.host.contains(':')
        && address.host.parse::<IpAddr>().is_err();

    is_name && members.addresses().filter(|other| other.host == address.host).count() == 1
}

/// Compose refuses other letters in the name of a service or a volume.
fn ascii_name(name: &str) -> String {
    let spell =
        |letter: char| if letter.is_ascii() { letter.into() } else { format!("u{:04x}", u32::from(letter)) };
    name.chars().map(spell).collect()
}
