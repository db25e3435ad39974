//! The commands, flags, variables, routes, subjects and files that are new in release 084aa5e1.

#[path = "../../../../compatibility/nodes/store.rs"]
pub(super) mod store;

use std::fs::{self, File};

use serde_json::{Value, json};

use super::{assert_has, assert_types, connect, data::assert_whole, deployment_of, released_file, request};
use crate::{
    curl::{curl, status_of},
    service::Service,
    support::{
        CLIENT_PASSWORD, OPERATOR_PASSWORD, Program, Server, append_to, free_port, until, until_logged,
    },
};

pub(super) const RELEASE: &str = "084aa5e1";

trials![
    the_backup_of_a_member_is_checked_restored_from_stdin_and_taken_again,
    an_identity_refuses_another_service,
    a_key_travels_on_the_subject_of_its_type,
    an_operator_gets_the_new_fields_and_operations,
    flags_and_variables_reach_the_node,
    a_host_without_its_program_exits_with_75,
    the_gateway_keeps_its_statuses,
    metrics_keep_their_names_and_labels,
];

async fn the_backup_of_a_member_is_checked_restored_from_stdin_and_taken_again() {
    let (_server, mut service) = deployment_of(RELEASE, "member-backup");
    let file = released_file(RELEASE, "n2.backup");
    service.start("n1", "n1");
    service.operate(&["restore", file.to_str().unwrap(), "--dry-run"]).await.unwrap();

    let restored = service.operator(&["restore", "-"]).stdin(File::open(file).unwrap()).output().unwrap();
    assert!(restored.status.success(), "{restored:?}");
    assert_whole(&service).await;

    let backup = service.operate(&["backup", "-", "--member", "n1"]).await.unwrap();
    assert!(backup.contains(r#"["put","$map/\"values\"/1",42]"#), "{backup}");
}

async fn an_identity_refuses_another_service() {
    let (_server, service) = deployment_of(RELEASE, "identity");
    fs::create_dir(service.directory.join("n1")).unwrap();
    for file in ["n1/storage.wal", "n1/host.identity"] {
        fs::copy(released_file(RELEASE, file), service.directory.join(file)).unwrap();
    }

    let mut host = Program::start(service.host("n1", "n1,n2,n3", "n1").args(["--service", "shop"]));

    assert_eq!(host.exit().await.code(), Some(1));
    until_logged(&service.log("n1"), "host.identity").await;
}

async fn a_key_travels_on_the_subject_of_its_type() {
    let (server, _service) = restored_member("keys").await;
    let client = connect(&server, "client", CLIENT_PASSWORD).await;
    let status = request(&client, "hosts", "").await;
    assert_has(&status, json!({"has_cluster": true}));

    // Each would fail if it ran again. The first key is in the backup.
    for payload in
        [r#"["order-17",{"key":1,"from":41,"to":42}]"#, r#"[["f3a9",12],{"key":1,"from":42,"to":43}]"#]
    {
        for subject in ["request.cas", &format!("direct.{}.cas", status["host"].as_str().unwrap())] {
            assert_has(&request(&client, subject, payload).await, json!({"type": "cas_ok"}));
        }
    }
}

async fn an_operator_gets_the_new_fields_and_operations() {
    let (server, service) = restored_member("operator").await;
    let operator = connect(&server, "operator", OPERATOR_PASSWORD).await;

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    let row = &status["nodes"][0];
    assert_types(&status, &["notes"], Value::is_array);
    assert_types(row, &["election_timeout_ms"], Value::is_u64);
    assert_types(row, &["program"], Value::is_string);
    assert_has(row, json!({"recovery": null, "program_version": 0, "data_version": 0}));

    let report = request(&operator, "operator.status", "").await;
    assert_has(&report, json!({"has_lost_directory": false}));
    assert_types(&report["claim"], &["is_verified", "has_served"], Value::is_boolean);
    assert_has(&report["claim"]["cluster"], json!({"origin": 1_798_772_948_156_u64, "is_restored": true}));

    assert_has(&request(&operator, "operator.check_data.n1", "{}").await, json!({"is_fit": true}));
    assert_has(&request(&operator, "operator.begin_local_backup.n1", "{}").await, json!({"chunks": 1}));
}

async fn flags_and_variables_reach_the_node() {
    let script = r#"read -r init; echo "$init as $NATS_USER" >&2; cat >/dev/null"#;

    for (flags, election_ms, startup_ms) in
        [("", 2_000, 3_000), ("--election-timeout 4s --startup-wait 5s", 4_000, 5_000)]
    {
        let (_server, mut service) = deployment_of(RELEASE, &format!("times-{election_ms}"));
        service.node_program = "/bin/sh".into();

        let mut host = service.host("n1", "n1", "n1");
        host.args(flags.split_whitespace()).args(["--", "-c", script]);
        host.env("MAELSTROM_ELECTION_TIMEOUT", "2s").env("MAELSTROM_STARTUP_WAIT", "3s");
        host.env("MAELSTROM_NODE_NATS_USER", "ada");
        let _host = Program::start(&mut host);

        let log = until_logged(&service.log("n1"), " as ada").await;
        assert!(log.contains(&format!(r#""election_timeout_ms":{election_ms}"#)), "{log}");
        assert!(log.contains(&format!(r#""startup_wait_ms":{startup_ms}"#)), "{log}");
    }
}

async fn a_host_without_its_program_exits_with_75() {
    let (_server, mut service) = deployment_of(RELEASE, "no-program");
    service.node_program = service.directory.join("missing");

    let mut host = Program::start(&mut service.host("n1", "n1", "n1"));

    assert_eq!(host.exit().await.code(), Some(75));
}

async fn the_gateway_keeps_its_statuses() {
    let (_server, service) = restored_member("gateway").await;
    let port = free_port();
    let mut gateway = service.operator(&["gateway", "--listen", &format!("127.0.0.1:{port}")]);
    gateway.env("NATS_PASSWORD", CLIENT_PASSWORD).stderr(append_to(&service.log("gateway")));
    let _gateway = Program::start(&mut gateway);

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

async fn metrics_keep_their_names_and_labels() {
    let (server, service) = deployment_of(RELEASE, "metrics");
    let port = free_port();
    let _host =
        Program::start(service.host("n1", "n1", "n1").args(["--metrics", &format!("127.0.0.1:{port}")]));
    service.operate(&["init"]).await.unwrap();
    until_served(port, "/healthz", &[]).await;

    let client = connect(&server, "client", CLIENT_PASSWORD).await;
    request(&client, "request.read", r#"{"key":1}"#).await;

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

/// A single member stays the leader, also on a busy machine.
async fn restored_member(test: &str) -> (Server, Service) {
    let (server, mut service) = deployment_of(RELEASE, test);
    service.start("n1", "n1");

    service.operate(&["restore", released_file(RELEASE, "kv.backup").to_str().unwrap()]).await.unwrap();
    service.until_healthy().await;
    (server, service)
}

/// Returns the body of the first response with the status 200.
pub(super) async fn until_served(port: u16, path: &str, arguments: &[&str]) -> String {
    until(&format!("{path} is served"), async || {
        let (status, body) = curl(port, path, arguments).await;
        (status == 200).then_some(body)
    })
    .await
}
