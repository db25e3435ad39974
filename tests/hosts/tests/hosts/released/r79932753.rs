//! The command, variables, routes, metrics and alerts of `maelstrom-host` that are new in release 79932753.

use std::{env, fs, path::Path, process::Command};

use serde_json::Value;

use super::{NODE_VARIABLE, r084aa5e1::until_served, released_file};
use crate::support::{HOST_PROGRAM, Program, append_to, command, empty_directory, free_port, until};

pub(super) const RELEASE: &str = "79932753";

trials![
    a_member_takes_the_variables_of_an_image: direct,
    a_single_node_serves_its_checks_and_its_document: direct,
];

async fn a_member_takes_the_variables_of_an_image() {
    let directory = empty_directory("released-image");
    let [port, http, metrics] = [(); 3].map(|()| free_port());
    run(&directory, &format!("setup keys --service kv --valid-for 6months n1=127.0.0.1:{port}"));

    let mut host = host_of_node(&directory, "run keys/n1", http, metrics);
    let _host = Program::start(host.env("MAELSTROM_HOST_DATA", "volume/node"));
    until_served(metrics, "/livez", &[]).await;

    fs::copy(released_file(RELEASE, "kv.backup"), directory.join("backup")).unwrap();
    run(&directory, "--operator keys/operator restore backup");

    assert_routes(&directory, http, metrics).await;
    assert!(directory.join("volume/node/storage.wal").exists());

    for series in ["maelstrom_problems{", "maelstrom_trusted_authorities{"] {
        until(series, async || until_served(metrics, "/metrics", &[]).await.contains(series).then_some(()))
            .await;
    }

    let alerts = fs::read_to_string(directory.join("keys/operator/alerts.yml")).unwrap();
    let released = fs::read_to_string(released_file(RELEASE, "setup/alerts.yml")).unwrap();
    for alert in released.lines().filter(|line| line.contains("- alert:")) {
        assert!(alerts.contains(alert), "{alert}");
    }
}

async fn a_single_node_serves_its_checks_and_its_document() {
    let directory = empty_directory("released-single-checks");
    fs::create_dir(directory.join("single")).unwrap();
    for file in ["single/storage.wal", "single/host.identity"] {
        fs::copy(released_file(RELEASE, file), directory.join(file)).unwrap();
    }

    let [http, metrics] = [(); 2].map(|()| free_port());
    let _host = Program::start(&mut host_of_node(&directory, "single single", http, metrics));
    assert_routes(&directory, http, metrics).await;
}

async fn assert_routes(directory: &Path, http: u16, metrics: u16) {
    for port in [http, metrics] {
        for path in ["/livez", "/healthz", "/readyz"] {
            let mut probe = host(directory, &format!("probe http://127.0.0.1:{port}{path}"));
            until(path, async || probe.output().unwrap().status.success().then_some(())).await;
        }
    }

    let reply = until_served(http, "/read", &["--data", r#"{"key":1}"#]).await;
    assert_eq!(reply.parse::<Value>().unwrap()["value"], 42);

    // Generated clients have these names.
    let document: Value = until_served(http, "/openapi.json", &[]).await.parse().unwrap();
    let released: Value =
        fs::read_to_string(released_file(RELEASE, "openapi.json")).unwrap().parse().unwrap();

    for (path, operation) in released["paths"].as_object().unwrap() {
        assert_eq!(document["paths"][path]["post"]["operationId"], operation["post"]["operationId"]);
    }
    for name in released["components"]["schemas"].as_object().unwrap().keys() {
        assert!(document["components"]["schemas"][name].is_object(), "{name}");
    }
}

fn host_of_node(directory: &Path, line: &str, http: u16, metrics: u16) -> Command {
    let mut host = host(directory, line);

    host.arg(env::current_exe().unwrap()).env(NODE_VARIABLE, RELEASE);
    host.env("MAELSTROM_HTTP", format!("127.0.0.1:{http}")).env("MAELSTROM_METRICS", format!(":{metrics}"));
    host.stderr(append_to(&directory.join("log")));
    host
}

fn run(directory: &Path, line: &str) {
    let output = host(directory, line).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
}

fn host(directory: &Path, line: &str) -> Command {
    let mut command = command(HOST_PROGRAM);

    command.args(line.split(' ')).current_dir(directory);
    command
}
