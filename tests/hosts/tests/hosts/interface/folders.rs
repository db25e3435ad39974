//! Tests of the interface that only `maelstrom-host` has: the commands for folders, the files that they write, and the
//! variables and checks of an image.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

use std::{fs, mem::discriminant, os::unix::fs::PermissionsExt, process::Command};

use serde_json::Value;

use crate::{
    curl::{curl, until_served},
    shell::Shell,
    stored::{read, sample},
    support::{Program, empty_directory, free_port, until},
};

trials![
    each_command_for_folders_keeps_its_arguments_and_files: direct,
    a_member_has_the_figures_and_alerts_of_its_disk: direct,
    a_member_takes_the_variables_of_an_image: direct,
    a_single_node_serves_its_checks_and_its_document: direct,
];

async fn each_command_for_folders_keeps_its_arguments_and_files() {
    let shell = Shell(empty_directory("interface-setup"));

    for line in [
        "setup keys --service kv --valid-for 2years n1=127.0.0.1:24901",
        "set-addresses keys --valid-for 90days n1=127.0.0.1:24901 n2=127.0.0.1:24902 n3=127.0.0.1:24903",
        "issue keys client billing --valid-for 1year",
        "issue keys operator backups",
        "add-authority keys",
        "renew keys --valid-for 6m",
        "drop-old-authorities keys",
    ] {
        shell.run(line);
    }

    let members = fs::read(sample("cd1ec5b1", "setup/members")).unwrap();
    let of_operator = &["prometheus.yml", "alerts.yml", "targets.json"][..];

    for (folder, further) in [
        ("operator", of_operator),
        ("backups", of_operator),
        ("n3", &["kv.service"]),
        ("client", &[]),
        ("billing", &[]),
        ("authority", &[]),
    ] {
        let folder = shell.0.join("keys").join(folder);
        let mode = |file| folder.join(file).metadata().unwrap().permissions().mode() & 0o777;

        assert_eq!(mode("."), 0o700);
        assert_eq!(fs::read(folder.join("members")).unwrap(), members);
        for file in ["identity.pem", "authorities.pem"].iter().chain(further) {
            assert_eq!(mode(file), 0o600, "{file}");
        }
    }

    assert_alerts(&shell, "cd1ec5b1");
}

async fn a_member_has_the_figures_and_alerts_of_its_disk() {
    let shell = Shell(empty_directory("interface-disk"));
    let [port, metrics] = [(); 2].map(|()| free_port());
    shell.run(&format!("setup keys --service kv n1=127.0.0.1:{port}"));

    let _host = shell.start(&format!("run keys/n1 --data data --metrics 127.0.0.1:{metrics}"));
    until_served(metrics, "/livez", &[]).await;

    fs::copy(sample("d564fcce", "n2.backup"), shell.0.join("backup")).unwrap();
    shell.run("--operator keys/operator restore backup");

    for name in ["stored_bytes", "disk_free_bytes", "disk_spare_bytes", "compaction_failing"] {
        let series = format!("maelstrom_{name}{{");
        until(name, async || until_served(metrics, "/metrics", &[]).await.contains(&series).then_some(()))
            .await;
    }
    assert_status(&shell, "d564fcce").await;

    assert_alerts(&shell, "d564fcce");
}

async fn a_member_takes_the_variables_of_an_image() {
    let shell = Shell(empty_directory("interface-image"));
    let [port, http, metrics] = [(); 3].map(|()| free_port());
    shell.run(&format!("setup keys --service kv --valid-for 6months n1=127.0.0.1:{port}"));

    let mut host = host_of_node(&shell, "run keys/n1", http, metrics);
    let _host = Program::start(host.env("MAELSTROM_HOST_DATA", "volume/node"));
    until_served(metrics, "/livez", &[]).await;

    fs::copy(sample("79932753", "kv.backup"), shell.0.join("backup")).unwrap();
    shell.run("--operator keys/operator restore backup");

    assert_routes(&shell, http, metrics).await;
    assert!(shell.0.join("volume/node/storage.wal").exists());

    for series in ["maelstrom_problems{", "maelstrom_trusted_authorities{"] {
        until(series, async || until_served(metrics, "/metrics", &[]).await.contains(series).then_some(()))
            .await;
    }

    assert_alerts(&shell, "79932753");
}

async fn a_single_node_serves_its_checks_and_its_document() {
    let shell = Shell(empty_directory("interface-single-checks"));
    fs::create_dir(shell.0.join("single")).unwrap();
    for file in ["single/storage.wal", "single/host.identity"] {
        fs::copy(sample("79932753", file), shell.0.join(file)).unwrap();
    }

    let [http, metrics] = [(); 2].map(|()| free_port());
    let _host = Program::start(&mut host_of_node(&shell, "single single", http, metrics));
    assert_routes(&shell, http, metrics).await;
}

async fn assert_routes(shell: &Shell, http: u16, metrics: u16) {
    for port in [http, metrics] {
        for path in ["/livez", "/healthz", "/readyz"] {
            let mut probe = shell.command(&format!("probe http://127.0.0.1:{port}{path}"));
            until(path, async || probe.output().unwrap().status.success().then_some(())).await;
        }
    }

    let reply = until_served(http, "/read", &["--data", r#"{"key":1}"#]).await;
    assert_eq!(reply.parse::<Value>().unwrap()["value"], 42);

    // Generated clients have these names.
    let document: Value = until_served(http, "/openapi.json", &[]).await.parse().unwrap();
    let stored: Value = fs::read_to_string(sample("79932753", "openapi.json")).unwrap().parse().unwrap();

    for (path, operation) in stored["paths"].as_object().unwrap() {
        assert_eq!(document["paths"][path]["post"]["operationId"], operation["post"]["operationId"]);
    }
    for name in stored["components"]["schemas"].as_object().unwrap().keys() {
        assert!(document["components"]["schemas"][name].is_object(), "{name}");
    }
}

pub(crate) async fn assert_metrics(port: u16) {
    until_served(port, "/healthz", &[]).await;

    for series in [
        "healthy{",
        r#"certificate_remaining_seconds{holder="n1""#,
        r#"role{role="leader""#,
        "term{",
        "lag_entries{",
        "leader_changes_total{",
        "restarts_total{",
        "data_bytes{",
        "disk_bytes{",
        "sync_duration_seconds_bucket{",
        r#"requests_total{type="read""#,
        r#"request_errors_total{code="22""#,
        r#"request_duration_seconds_bucket{type="read""#,
    ] {
        let parts = [&format!("maelstrom_{series}"), r#"service="kv""#, r#"node="n1""#];
        let is_wanted = |line: &str| parts.iter().all(|part| line.contains(part));

        until(series, async || curl(port, "/metrics", &[]).await.1.lines().any(is_wanted).then_some(()))
            .await;
    }
}

/// Checks that `status --json` has each field of the sample, with its type.
pub(crate) async fn assert_status(shell: &Shell, release: &str) {
    let output = until("the service is healthy", async || {
        let output = shell.command("status --json").env("MAELSTROM_OPERATOR", "keys/operator").output();
        output.ok().filter(|output| output.status.success())
    });
    let status: Value = serde_json::from_slice(&output.await.stdout).unwrap();
    let stored: Value = fs::read_to_string(sample(release, "status.json")).unwrap().parse().unwrap();

    for (now, then) in [(&status, &stored), (&status["nodes"][0], &stored["nodes"][0])] {
        for (name, value) in then.as_object().unwrap() {
            assert_eq!(now.get(name).map(discriminant), Some(discriminant(value)), "{name}");
        }
    }
}

/// Checks that `setup` has written each alert of the sample.
fn assert_alerts(shell: &Shell, release: &str) {
    let alerts = read(shell.0.join("keys/operator/alerts.yml"));

    for alert in read(sample(release, "setup/alerts.yml")).lines().filter(|line| line.contains("- alert:")) {
        assert!(alerts.contains(alert), "{alert}");
    }
}

fn host_of_node(shell: &Shell, line: &str, http: u16, metrics: u16) -> Command {
    let mut host = shell.host(line);

    host.env("MAELSTROM_HTTP", format!("127.0.0.1:{http}")).env("MAELSTROM_METRICS", format!(":{metrics}"));
    host
}
