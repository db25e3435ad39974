//! The Compose file in the directory of `setup`, with a container for each member and one for an operator's commands.

use std::net::IpAddr;

use maelstrom::NodeId;
use rustix::process::{getegid, geteuid};

use super::templates::METRICS_PORT;
use crate::direct::members::{Address, Members};

pub(super) const FILE: &str = "compose.yaml";
/// A file without this first line is the operator's own.
pub(super) const HEADER: &str =
    "# `maelstrom-host set-addresses` rewrites this file. Put your changes into compose.override.yaml.";
const FIRST_HTTP_PORT: u16 = 8081;

pub(super) fn text(service: &str, members: &Members) -> String {
    // Docker can give a container a name, but not a machine's address, or the name of another container.
    let has_own_name = |(id, address): &(NodeId, Address)| {
        let is_name = address.loopback().is_none()
            && !address.host.contains(':')
            && address.host.parse::<IpAddr>().is_err();
        is_name && members.position_on_machine(id) == 0
    };
    let has_own_network = members.entries().iter().all(has_own_name);

    let mut containers = Vec::new();
    let mut volumes = Vec::new();
    for ((id, address), http_port) in members.entries().iter().zip(FIRST_HTTP_PORT..) {
        let metrics_port = METRICS_PORT + members.position_on_machine(id);

        containers.push(member(id, has_own_network.then_some(&address.host), http_port, metrics_port));
        volumes.push(format!("  \"{id}-data\":\n"));
    }

    format!(
        r#"{HEADER}
# The image is built from the Dockerfile of `new --replicated`.

x-common: &common
  image: "{image}"
  # Only this user can read the credentials.
  user: "{user}:{group}"
{network}
services:
{containers}  # docker compose run --rm operator status
  operator:
    <<: *common
    profiles: [operator]
    environment:
      MAELSTROM_OPERATOR: /folder
    volumes: ["./operator:/folder:ro"]

# `docker compose down --volumes` deletes all data.
volumes:
{volumes}"#,
        image = service.to_ascii_lowercase(),
        user = geteuid().as_raw(),
        group = getegid().as_raw(),
        network = if has_own_network { "" } else { "  network_mode: host\n" },
        containers = containers.concat(),
        volumes = volumes.concat(),
    )
}

/// `name` is its name in Compose's network, unless it uses the machine's network.
fn member(id: &str, name: Option<&String>, http_port: u16, metrics_port: u16) -> String {
    let published = format!("127.0.0.1:{http_port}");
    let http = if name.is_some() { ":8080" } else { &published };
    let network = name.map_or_else(String::new, |name| {
        format!(
            "    networks: {{ default: {{ aliases: [\"{name}\"] }} }}\n    ports: [\"{published}:8080\"]\n"
        )
    });

    format!(
        r#"  "{id}":
    <<: *common
    environment:
      MAELSTROM_HTTP: "{http}"
      MAELSTROM_METRICS: ":{metrics_port}"
{network}    volumes: ["./{id}:/folder:ro", "{id}-data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, maelstrom-host, probe, "http://127.0.0.1:{metrics_port}/healthz"]
      interval: 10s

"#
    )
}
