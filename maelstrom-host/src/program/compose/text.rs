//! Writes the Compose file, and reads it back.
//!
//! A file counts as edited unless it equals what is written here. So after a change of this text, the former text must still be recognized.

use std::fmt;

use maelstrom::NodeId;

use super::{ComposeFile, Container};
use crate::direct::members::Address;

/// A file without this first line is the operator's own.
const HEADER: &str =
    "# `maelstrom-host set-addresses` rewrites this file. Put your changes into compose.override.yaml.";
const FORMER_PORT: &str = "# Reserved for a former member: ";

impl ComposeFile {
    /// Returns `None` for an operator's own file. Of an edited one, it returns what it can find.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let body = text.strip_prefix(HEADER)?;
        let setting = |start| between(body, start, "\"").unwrap_or_default().to_owned();

        let containers: Vec<_> = body.split("\n  \"").filter_map(Container::parse).collect();
        let project = containers.first().and_then(|first| {
            between(body, "{ name: \"", &format!("_{}-data\"", first.name)).map(str::to_owned)
        });

        let mut file = Self {
            project,
            image: setting("\n  image: \""),
            user: setting("\n  user: \""),
            containers,
            former_ports: body.lines().filter_map(parse_former_port).collect(),
            is_edited: false,
        };

        // An earlier release wrote no container for Prometheus.
        let written = file.to_string();
        let is_of_earlier_release = file.project.is_none() && text == written.replace(&file.prometheus(), "");

        file.is_edited = text != written && !is_of_earlier_release;
        Some(file)
    }

    fn has_own_network(&self) -> bool {
        self.containers.iter().all(|container| container.alias.is_some())
    }

    /// It gets only the files that it needs, and not the operator's key. Its name leaves `prometheus` to an operator's own service.
    fn prometheus(&self) -> String {
        let (address, ports) = if self.has_own_network() {
            (":9090", "    ports: [\"127.0.0.1:9090:9090\"]\n")
        } else {
            ("127.0.0.1:9090", "")
        };

        format!(
            r#"  # docker compose up --detach maelstrom-prometheus
  maelstrom-prometheus:
    <<: *common
    profiles: [prometheus]
    image: prom/prometheus
    command:
      - "--config.file=/config/prometheus.yml"
      - "--storage.tsdb.path=/tmp/prometheus"
      - "--web.listen-address={address}"
{ports}    volumes:
      - "./operator/prometheus.yml:/config/prometheus.yml:ro"
      - "./operator/alerts.yml:/config/alerts.yml:ro"
      - "./operator/targets.json:/config/targets.json:ro"
    restart: unless-stopped

"#
        )
    }
}

impl fmt::Display for ComposeFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { project, image, user, containers, .. } = self;

        write!(
            f,
            r#"{HEADER}
# The image is built from the Dockerfile of `new --replicated`.

x-common: &common
  image: "{image}"
  # Only this user can read the credentials.
  user: "{user}"
{network}
services:
{prometheus}{members}  # docker compose run --rm operator status
  operator:
    <<: *common
    profiles: [operator]
    environment:
      MAELSTROM_OPERATOR: /folder
    volumes: ["./operator:/folder:ro"]

{former_ports}# `docker compose down --volumes` deletes all data.
volumes:
"#,
            network = if self.has_own_network() { "" } else { "  network_mode: host\n" },
            members = containers.iter().map(Container::to_string).collect::<String>(),
            prometheus = self.prometheus(),
            former_ports = self.former_ports.iter().map(former_port).collect::<String>(),
        )?;

        // With their whole names, the volumes stay the same even if the project's name gets lost or is overridden.
        containers.iter().try_for_each(|Container { name, .. }| match project {
            Some(project) => writeln!(f, r#"  "{name}-data": {{ name: "{project}_{name}-data" }}"#),
            None => writeln!(f, r#"  "{name}-data":"#),
        })
    }
}

impl Container {
    /// The text begins after the opening quote of its name.
    fn parse(text: &str) -> Option<Self> {
        let (name, _) = text.split_once('"')?;
        let (host, port) = between(text, "MAELSTROM_METRICS: \"", "\"")?.rsplit_once(':')?;
        let mut metrics =
            Address { host: host.trim_matches(['[', ']']).to_owned(), port: port.parse().ok()? };

        // No command writes that, so it has to show as an edit.
        if metrics.loopback().is_some() {
            metrics.host.clear();
        }

        let http_port = between(text, "MAELSTROM_HTTP: \"127.0.0.1:", "\"")
            .or_else(|| between(text, "ports: [\"127.0.0.1:", ":8080"))?;

        Some(Self {
            id: between(text, "volumes: [\"./", ":/folder")?.into(),
            name: name.to_owned(),
            alias: between(text, "aliases: [\"", "\"").map(str::to_owned),
            http_port: http_port.parse().ok()?,
            metrics,
        })
    }
}

impl fmt::Display for Container {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, name, alias, http_port, metrics } = self;

        let published = format!("127.0.0.1:{http_port}");
        let http = if alias.is_some() { ":8080" } else { &published };
        let network = alias.as_ref().map_or_else(String::new, |alias| {
            format!(
                "    networks: {{ default: {{ aliases: [\"{alias}\"] }} }}\n    ports: [\"{published}:8080\"]\n"
            )
        });
        let probed_host = if metrics.host.is_empty() { "127.0.0.1" } else { "" };

        // Docker can't choose by the exit status, and `on-failure` would not start a member after a reboot.
        write!(
            f,
            r#"  "{name}":
    <<: *common
    environment:
      MAELSTROM_HTTP: "{http}"
      MAELSTROM_METRICS: "{metrics}"
{network}    volumes: ["./{id}:/folder:ro", "{name}-data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, maelstrom-host, probe, "http://{probed_host}{metrics}/healthz"]
      interval: 10s

"#
        )
    }
}

fn former_port((id, port): (&NodeId, &u16)) -> String {
    format!("{FORMER_PORT}{id}={port}\n\n")
}

fn parse_former_port(line: &str) -> Option<(NodeId, u16)> {
    let (id, port) = line.strip_prefix(FORMER_PORT)?.split_once('=')?;
    Some((id.into(), port.parse().ok()?))
}

/// Returns the text from the first `start` to the next `end`.
fn between<'t>(text: &'t str, start: &str, end: &str) -> Option<&'t str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
