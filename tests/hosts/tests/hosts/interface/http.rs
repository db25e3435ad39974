//! The statuses of the gateway, and the names of the metrics.

use serde_json::json;

use super::{kv_service, restored_member};
use crate::{
    any_client::JsonClient,
    curl::{curl, status_of, until_served},
    gateway::Gateway,
    json::assert_has,
    network::{Network, Transport},
    support::{free_port, until},
};

trials![
    the_gateway_keeps_its_statuses: both,
    metrics_keep_their_names_and_labels: both,
];

async fn the_gateway_keeps_its_statuses(transport: Transport) {
    let network = Network::start(transport, "interface-gateway");
    let service = restored_member(&network).await;
    let gateway = Gateway::of_host(&service, "n1");
    let port = gateway.port;

    let reply = until_served(port, "/read", &["--data", r#"{"key":1}"#]).await;
    assert_has(&reply.parse().unwrap(), json!({"type": "read_ok", "value": 42}));

    let cas = r#"{"key":1,"from":41,"to":42}"#;
    assert_eq!(status_of(port, "/cas", &["--data", cas, "--header", "Idempotency-Key: order-17"]).await, 200);

    for (path, body, status) in [
        ("/read", "{}", 400),
        ("/$once", "{}", 403),
        ("/read", r#"{"key":2}"#, 404),
        ("/cas", cas, 409),
        ("/unknown", "{}", 501),
    ] {
        assert_eq!(status_of(port, path, &["--data", body]).await, status, "{path} {body}");
    }
}

async fn metrics_keep_their_names_and_labels(transport: Transport) {
    let network = Network::start(transport, "interface-metrics");
    let mut service = kv_service(&network);
    let port = free_port();
    service.metrics_ports.insert("n1", port);
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    until_served(port, "/healthz", &[]).await;

    let client = JsonClient::of(&service).await;
    until("a read is served", async || {
        (client.request("read", json!({"key": 1})).await["code"] == 20).then_some(())
    })
    .await;

    for (name, label) in [
        ("healthy", r#"service="maelstrom""#),
        ("role", r#"role="leader""#),
        ("term", r#"node="n1""#),
        ("lag_entries", ""),
        ("leader_changes_total", ""),
        ("restarts_total", ""),
        ("data_bytes", ""),
        ("disk_bytes", ""),
        ("sync_duration_seconds_bucket", ""),
        ("requests_total", r#"type="read""#),
        ("request_errors_total", r#"code="20""#),
        ("request_duration_seconds_bucket", r#"type="read""#),
    ] {
        let is_wanted = |line: &str| line.starts_with(&format!("maelstrom_{name}{{")) && line.contains(label);

        until(&format!("{name} has a series with {label:?}"), async || {
            curl(port, "/metrics", &[]).await.1.lines().any(is_wanted).then_some(())
        })
        .await;
    }
}
