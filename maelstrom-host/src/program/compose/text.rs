//! Generates the text of the Compose file.
//!
//! By this text, [`from_yaml`](super::from_yaml) recognizes the stored files that have no `deployment.json`. So give that
//! module a copy before the first change.

use std::fmt;

use maelstrom::NodeId;

use super::{ComposeFile, Container, REQUIRED_VARIABLE};

/// The first line of a generated Compose file. A file without it is the operator's own.
pub(super) const HEADER: &str =
    "# `maelstrom-host set-addresses` rewrites this file. Put your changes into compose.override.yaml.";
pub(super) const FORMER_PORT: &str = "# Reserved for a former member: ";

impl ComposeFile {
    fn has_own_network(&self) -> bool {
        self.containers.iter().all(|container| container.alias.is_some())
    }

    /// Returns the YAML that makes Compose fail if `.env` is missing. Without the project's name from that file, Compose would
    /// silently use volumes named after the directory. A fixed name for a volume would prevent that too, but then `down --volumes`
    /// in another project would delete it.
    fn environment_check(&self) -> String {
        if self.project.is_none() {
            return String::new();
        }
        let lines: String = self.environment().lines().flat_map(|line| ["  #   ", line, "\n"]).collect();

        format!(
            r#"  # The names of the volumes depend on the file .env, which must have these lines:
{lines}  labels: {{ maelstrom.env-file: "${{{REQUIRED_VARIABLE}:?restore the file .env from the comment in compose.yaml}}" }}
"#
        )
    }

    /// Returns the Compose service for Prometheus. The container gets only the files that it needs, and not
    /// the operator's key. The service is not called `prometheus`, so that an operator can use that name.
    pub(super) fn prometheus(&self) -> String {
        let published = format!("127.0.0.1:{}", self.prometheus_port);
        let (address, ports) = if self.has_own_network() {
            (":9090", format!("    ports: [\"{published}:9090\"]\n"))
        } else {
            (published.as_str(), String::new())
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
        let Self { image, user, containers, .. } = self;

        write!(
            f,
            r#"{HEADER}
# The image is built from the Dockerfile of `new --replicated`.

x-common: &common
  image: "{image}"
  # Only this user can read the credentials.
  user: "{user}"
{environment_check}{network}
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
            environment_check = self.environment_check(),
            network = if self.has_own_network() { "" } else { "  network_mode: host\n" },
            members = containers.iter().map(Container::to_string).collect::<String>(),
            prometheus = self.prometheus(),
            former_ports = self.former_http_ports.iter().map(former_port).collect::<String>(),
        )?;

        containers.iter().try_for_each(|Container { name, .. }| writeln!(f, r#"  "{name}-data":"#))
    }
}

impl fmt::Display for Container {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, name, alias, http_port, metrics_port } = self;

        let published = format!("127.0.0.1:{http_port}");
        let http = if alias.is_some() { ":8080" } else { &published };
        let network = alias.as_ref().map_or_else(String::new, |alias| {
            format!(
                "    networks: {{ default: {{ aliases: [\"{alias}\"] }} }}\n    ports: [\"{published}:8080\"]\n"
            )
        });

        // Docker can't choose by the exit status, and `on-failure` would not start a member after a reboot.
        write!(
            f,
            r#"  "{name}":
    <<: *common
    environment:
      MAELSTROM_HTTP: "{http}"
      MAELSTROM_METRICS: ":{metrics_port}"
{network}    volumes: ["./{id}:/folder:ro", "{name}-data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, maelstrom-host, probe, "http://127.0.0.1:{metrics_port}/healthz"]
      interval: 10s

"#
        )
    }
}

fn former_port((id, port): (&NodeId, &u16)) -> String {
    format!("{FORMER_PORT}{id}={port}\n\n")
}
