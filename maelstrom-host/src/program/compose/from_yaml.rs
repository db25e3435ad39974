//! Reads the settings from the text of a Compose file, for a directory that has no `deployment.json`, or an outdated one.
//!
//! An operator may have edited the image, the user and the ports in that text.

use maelstrom::NodeId;

use super::{ComposeFile, Container, PROMETHEUS_PORT, text::FORMER_PORT};
use crate::program::ports::Ports;

/// Recovers the settings from the text of a Compose file. If the file was edited, it returns what it can find.
pub(super) fn parse(text: &str) -> ComposeFile {
    let setting = |start| between(text, start, "\"").unwrap_or_default().to_owned();

    ComposeFile {
        project: between(text, "#   COMPOSE_PROJECT_NAME=", "\n").map(str::to_owned),
        image: setting("\n  image: \""),
        user: setting("\n  user: \""),
        prometheus_port: parse_prometheus_port(text).unwrap_or(PROMETHEUS_PORT),
        containers: text.split("\n  \"").filter_map(parse_container).collect(),
        former_http_ports: text.lines().filter_map(parse_former_port).collect(),
        former_metrics_ports: Ports::new(),
    }
}

/// Whether `text` is exactly what `setup` writes for these settings, so that regenerating it loses nothing.
pub(super) fn is_text_of(file: &ComposeFile, text: &str) -> bool {
    let written = file.to_string();

    // A file without a project has no container for Prometheus.
    text == written || file.project.is_none() && text == written.replace(&file.prometheus(), "")
}

/// Parses one container of a Compose file. The text begins after the opening quote of the container's name.
fn parse_container(text: &str) -> Option<Container> {
    let (name, _) = text.split_once('"')?;
    let (_, metrics_port) = between(text, "MAELSTROM_METRICS: \"", "\"")?.rsplit_once(':')?;
    let http_port = between(text, "MAELSTROM_HTTP: \"127.0.0.1:", "\"")
        .or_else(|| between(text, "ports: [\"127.0.0.1:", ":8080"))?;

    Some(Container {
        id: between(text, "volumes: [\"./", ":/folder")?.into(),
        name: name.to_owned(),
        alias: between(text, "aliases: [\"", "\"").map(str::to_owned),
        http_port: http_port.parse().ok()?,
        metrics_port: metrics_port.parse().ok()?,
    })
}

fn parse_prometheus_port(text: &str) -> Option<u16> {
    let container = between(text, "\n  maelstrom-prometheus:\n", "\n\n")?;
    between(container, "127.0.0.1:", "\"")?.split(':').next()?.parse().ok()
}

fn parse_former_port(line: &str) -> Option<(NodeId, u16)> {
    let (id, port) = line.strip_prefix(FORMER_PORT)?.split_once('=')?;
    Some((id.into(), port.parse().ok()?))
}

/// Returns the text from the first `start` to the next `end`.
fn between<'t>(text: &'t str, start: &str, end: &str) -> Option<&'t str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
