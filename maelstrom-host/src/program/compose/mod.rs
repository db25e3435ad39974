//! The Compose file in the directory of `setup`, with containers for the members, for an operator's commands and for Prometheus.
//!
//! No command may change which volume a member has, since the member would start without its data. So only `setup` creates the file
//! and names its project, and only an operator changes that name. `set-addresses` rewrites the file unless that would lose an edit.

mod from_yaml;
mod stored;
mod text;

use std::{
    net::IpAddr,
    path::{Path, PathBuf},
};

use maelstrom::NodeId;
use rustix::process::{getegid, geteuid};
use serde::{Deserialize, Serialize};

pub(super) use self::stored::{Edit, Stored};
use super::ports::{self, Ports};
use crate::direct::members::{Address, Members};

pub(super) const FILE: &str = "compose.yaml";
/// The file with the settings from which [`FILE`] is generated.
pub(super) const DATA_FILE: &str = "deployment.json";
/// The file that sets the Compose project's name, since Compose 1 refuses a `name` in the Compose file
/// itself.
pub(super) const ENVIRONMENT_FILE: &str = ".env";
/// A variable that only [`ENVIRONMENT_FILE`] sets. The Compose file requires it, in order to detect that that file is missing.
/// `COMPOSE_PROJECT_NAME` can't serve, since Compose 2 gives it a value even without the file.
const REQUIRED_VARIABLE: &str = "DOT_ENV_FILE";
const PROMETHEUS_PORT: u16 = 9090;
/// The other names that a Compose file can have. Compose reads only one file among these and [`FILE`].
const OTHER_FILES: [&str; 3] = ["compose.yml", "docker-compose.yaml", "docker-compose.yml"];

/// The settings of the file. Operators edit these fields in [`DATA_FILE`].
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ComposeFile {
    /// The Compose project's name, which is the prefix of the volume names. If a stored file has none,
    /// Compose uses the directory's name.
    project: Option<String>,
    image: String,
    user: String,
    prometheus_port: u16,
    containers: Vec<Container>,
    /// The ports of the members that are no longer listed.
    former_http_ports: Ports,
    former_metrics_ports: Ports,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Container {
    id: NodeId,
    /// The name of the Compose service.
    name: String,
    /// The container's host name in Compose's network. `None` if it uses the machine's network.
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
            former_http_ports: Ports::new(),
            former_metrics_ports: Ports::new(),
        }
    }

    pub(super) fn project(&self) -> Option<&str> {
        self.project.as_deref()
    }

    /// Takes the project's name from [`ENVIRONMENT_FILE`], so that the copy of that file in a comment of the Compose file refers
    /// to the volumes that are in use.
    pub(super) fn follow_environment(&mut self, directory: &Path) {
        // A file without a project works without that file, and has no such comment.
        if let Some(project) = &mut self.project
            && let Some(in_use) = stored::project_in_use(directory)
        {
            *project = in_use;
        }
    }

    /// Returns the text of [`ENVIRONMENT_FILE`].
    pub(super) fn environment(&self) -> String {
        let lines = |project| format!("COMPOSE_PROJECT_NAME={project}\n{REQUIRED_VARIABLE}=present\n");
        self.project.as_ref().map_or_default(lines)
    }

    /// Returns the metrics port of each member, including removed members.
    pub(super) fn metrics_ports(&self) -> Ports {
        let present = self.containers.iter().map(|container| (container.id.clone(), container.metrics_port));
        self.former_metrics_ports.clone().into_iter().chain(present).collect()
    }

    pub(super) fn set_members(&mut self, members: &Members, metrics_ports: &Ports) {
        let has_own_network = can_have_own_network(members);

        let mut avoided = vec![self.prometheus_port];
        if !has_own_network {
            avoided.extend(metrics_ports.values());
        }

        let mut http_ports = self.http_ports();
        let highest = self.containers.iter().map(|container| container.http_port).max();
        ports::add_for_http(&mut http_ports, members, has_own_network, highest, &avoided);

        self.former_metrics_ports = self.metrics_ports();
        self.former_metrics_ports.retain(|id, _| members.address_of(id).is_none());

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
        self.former_http_ports = http_ports;
    }

    /// Returns the HTTP port of each member, including removed members.
    fn http_ports(&self) -> Ports {
        let present = self.containers.iter().map(|container| (container.id.clone(), container.http_port));
        self.former_http_ports.clone().into_iter().chain(present).collect()
    }
}

/// Returns the operator's own Compose files in a directory.
pub(super) fn other_files(directory: &Path) -> impl Iterator<Item = PathBuf> {
    OTHER_FILES.iter().map(|name| directory.join(name)).filter(|path| path.exists())
}

/// Whether the containers can have a Compose network of their own. If not, they use the machine's network.
pub(super) fn can_have_own_network(members: &Members) -> bool {
    members.addresses().all(|address| is_name_of_container(address, members))
}

/// Whether the host part of an address can be a container's name. Docker can't give a container a machine's address, or the name
/// of another container.
fn is_name_of_container(address: &Address, members: &Members) -> bool {
    let is_name = address.loopback().is_none()
        && !address.host.contains(':')
        && address.host.parse::<IpAddr>().is_err();

    is_name && members.addresses().filter(|other| other.host == address.host).count() == 1
}

/// Replaces each non-ASCII character by `u` and its code in hex. Compose refuses such characters in the name of a service or a
/// volume.
fn ascii_name(name: &str) -> String {
    let spell =
        |letter: char| if letter.is_ascii() { letter.into() } else { format!("u{:04x}", u32::from(letter)) };
    name.chars().map(spell).collect()
}
