//! A host's `--metrics`.

use std::{collections::BTreeMap, fs};

use serde_json::json;

use crate::{
    any_client::JsonClient,
    curl::{curl, status_of},
    network::{Network, Transport},
    nodes,
    service::{Service, THREE, increment, other_than},
    support::{Program, free_port, signal_process, until},
};

trials![
    members_show_their_roles_requests_and_failovers: both,
    a_plain_node_shows_its_types_syncs_and_restarts: both,
];

/// Starts a host, and returns the port of its metrics.
pub(crate) fn start(service: &mut Service, id: &str, node_ids: &str) -> u16 {
    let port = free_port();
    let host = Program::start(service.host(id, node_ids, id).arg(format!("--metrics=127.0.0.1:{port}")));

    service.hosts.insert(id.to_owned(), host);
    port
}

/// Returns the sum of the series of a metric that have this text in their labels.
pub(crate) async fn sum(port: u16, name: &str, label: &str) -> u64 {
    let (_, text) = curl(port, "/metrics", &[]).await;
    let series =
        text.lines().filter(|line| line.starts_with(&format!("maelstrom_{name}{{")) && line.contains(label));

    series.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum()
}

/// Returns the port of a host on which such a sum is above 0.
async fn until_positive(ports: &[u16], name: &str, label: &str) -> u16 {
    until(&format!("{name} is positive for {label:?}"), async || {
        for port in ports {
            if sum(*port, name, label).await > 0 {
                return Some(*port);
            }
        }
        None
    })
    .await
}

pub(crate) async fn until_health(port: u16, status: u16) {
    until("its health changes", async || (status_of(port, "/healthz", &[]).await == status).then_some(()))
        .await;
}

async fn members_show_their_roles_requests_and_failovers(transport: Transport) {
    let network = Network::start(transport, "metrics");
    let mut service = Service::from(&network);
    let port_of = BTreeMap::from(THREE.map(|id| (id, start(&mut service, id, "n1,n2,n3"))));
    let ports = THREE.map(|id| port_of[id]);

    until_health(ports[0], 503).await;
    service.init().await;
    for port in ports {
        until_health(port, 200).await;
    }

    let client = service.client().await;
    let leader = service.until_healthy().await;
    service.kill(&leader);

    increment(&client).await;
    client.call(async |store| store.cas(1, 2, 3).await).await.unwrap_err();

    for name in ["term", "leader_changes_total", "data_bytes", "disk_bytes", "sync_duration_seconds_count"] {
        until_positive(&ports, name, "").await;
    }
    until_positive(&ports, "role", r#"role="leader""#).await;
    until_positive(&ports, "follower_lag_entries", &format!(r#"follower="{leader}""#)).await;
    until_positive(&ports, "request_duration_seconds_count", r#"type="increment""#).await;
    let port = until_positive(&ports, "request_errors_total", r#"code="22",type="cas""#).await;

    // `.ci/run` gives this file to `promtool`.
    fs::write(network.directory.join("scrape.txt"), curl(port, "/metrics", &[]).await.1).unwrap();

    service.kill(other_than(&leader));
    until_health(port_of[service.hosts.keys().next().unwrap().as_str()], 503).await;
}

async fn a_plain_node_shows_its_types_syncs_and_restarts(transport: Transport) {
    let network = Network::start(transport, "plain-metrics");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());

    let port = start(&mut service, "n1", "n1");
    until_health(port, 200).await;
    let client = service.client().await;

    let other = JsonClient::of(&service).await;
    for number in 0..300 {
        other.request(&format!("junk{number}"), json!({})).await;
    }

    increment(&client).await;
    client.call(async |store| store.cas(1, 2, 3).at_most_once().await).await.unwrap_err();

    for (label, count) in [("junk", 0), ("$other", 300), ("\"increment\"", 1), ("\"cas\"", 1)] {
        assert_eq!(sum(port, "requests_total", label).await, count, "{label}");
    }
    until_positive(&[port], "sync_duration_seconds_count", "").await;

    signal_process(&service.hosts["n1"].child(), "KILL");
    until_positive(&[port], "restarts_total", "").await;
}
