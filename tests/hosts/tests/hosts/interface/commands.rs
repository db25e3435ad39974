//! Commands, flags, environment variables, and the output of `status --json`.

use std::{env, process::Stdio};

use serde_json::{Value, json};

use super::kv_service;
use crate::{
    json::{assert_has, assert_types},
    network::{Network, Transport},
    nodes,
    service::THREE,
    support::{NODE_PASSWORD, OPERATOR_PASSWORD, Program, Server, command, until, until_logged},
};

trials![
    status_keeps_its_json_through_each_command: both,
    flags_override_their_variables,
    flags_and_variables_name_the_files_of_credentials,
    a_host_passes_on_arguments_and_the_directory: both,
    flags_and_variables_reach_the_node: both,
    a_program_answers_the_requests_of_an_import: direct,
];

async fn status_keeps_its_json_through_each_command(transport: Transport) {
    let network = Network::start(transport, "interface-status");
    let mut service = kv_service(&network);
    service.start_three();

    let status = service.until_status("all are new", |status| roles(status) == ["new"; 3]).await;
    assert_has(&status, json!({"is_healthy": false, "leader": null}));

    service.operate(&["init"]).await.unwrap();
    let status = until("it exits with 0", async || service.operate(&["status", "--json"]).await.ok()).await;
    let status: Value = status.parse().unwrap();
    assert_has(&status, json!({"is_healthy": true, "problems": []}));

    for (index, id) in THREE.into_iter().enumerate() {
        let row = &status["nodes"][index];
        let role = if status["leader"] == id { "leader" } else { "follower" };

        assert_has(row, json!({"node": id, "role": role, "takes_requests": true}));
        assert_types(row, &["term", "lag", "data_bytes", "disk_bytes", "restarts"], Value::is_u64);
    }

    service.stop("n3").await;
    let status = service.until_status("it has three rows", |status| roles(status).len() == 3).await;
    let row = &status["nodes"][2];
    assert_has(row, json!({"node": "n3", "role": "no_answer", "takes_requests": false}));
    assert_types(row, &["term", "data_bytes", "disk_bytes", "restarts"], Value::is_null);
    assert!(status["problems"][0].is_string(), "{status}");
    assert_eq!(service.operator(&["status", "--json"]).output().unwrap().status.code(), Some(1));

    service.set_addresses("n1,n2,n3,n4");
    service.start("n4", "n1,n2,n4");
    for command in [["remove-member", "n3"], ["add-member", "n4"], ["backup", "kv.backup"]] {
        until(&format!("{command:?} succeeds"), async || service.operate(&command).await.ok()).await;
    }

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    assert_eq!(status["nodes"][2]["node"], "n4");
    assert!(service.directory.join("kv.backup").exists());
}

async fn flags_override_their_variables() {
    let server = Server::start("interface-flags");
    let mut service = kv_service(&server);
    service.variables.insert("MAELSTROM_SERVICE", "shop".to_owned());
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();

    let succeeds = async |arguments: &[&str], variables: &[(&str, &str)]| {
        let mut operator = service.operator(arguments);
        operator.envs(variables.iter().copied());

        let what = format!("{operator:?} succeeds");
        until(&what, async || operator.output().unwrap().status.success().then_some(())).await;
    };

    succeeds(&["status"], &[("NATS_USER", "node"), ("NATS_PASSWORD", NODE_PASSWORD)]).await;

    for (flag, value, variable) in [
        ("--server", server.url.as_str(), "NATS_URL"),
        ("-s", server.url.as_str(), "NATS_URL"),
        ("--service", "shop", "MAELSTROM_SERVICE"),
        ("--user", "operator", "NATS_USER"),
        ("--password", OPERATOR_PASSWORD, "NATS_PASSWORD"),
    ] {
        succeeds(&[flag, value, "status"], &[(variable, "[invalid")]).await;
        succeeds(&["status", flag, value], &[(variable, "[invalid")]).await;
    }

    for flag in ["--help", "-h", "--version", "-V"] {
        succeeds(&[flag], &[]).await;
    }
}

async fn flags_and_variables_name_the_files_of_credentials() {
    let server = Server::start("interface-files");
    let mut service = kv_service(&server);

    for (flag, variable) in [
        ("--creds", "NATS_CREDS"),
        ("--tlsca", "NATS_CA"),
        ("--tlscert", "NATS_CERT"),
        ("--tlskey", "NATS_KEY"),
    ] {
        service.variables.insert(variable, "missing-first".to_owned());

        let error = service.operate(&["status"]).await.unwrap_err();
        assert!(error.contains("missing-first"), "{variable}: {error}");

        let error = service.operate(&["status", flag, "missing-second"]).await.unwrap_err();
        assert!(error.contains("missing-second"), "{flag}: {error}");

        service.variables.remove(variable);
    }
}

async fn a_host_passes_on_arguments_and_the_directory(transport: Transport) {
    let network = Network::start(transport, "interface-arguments");
    let script = r#"mkdir -p "$MAELSTROM_DATA"; echo "$0 $1" >"$MAELSTROM_DATA/arguments"; cat >/dev/null"#;

    // The path of the data is relative to the host's working directory.
    let mut service = kv_service(&network);
    service.node_program = "/bin/sh".into();
    let data = network.directory.join("data");
    let usual = service.host("n1", "n1,n2", "data");

    let mut host = command(usual.get_program().to_str().unwrap());
    host.args(usual.get_args().map(|argument| if argument == data { "data".as_ref() } else { argument }));
    host.envs(usual.get_envs().filter_map(|(name, value)| Some((name, value?))));
    host.args(["--", "-c", script, "--user", "ada"]).current_dir(&network.directory);
    let _host = Program::start(&mut host);

    until_logged(&data.join("arguments"), "--user ada\n").await;
}

async fn flags_and_variables_reach_the_node(transport: Transport) {
    let script = r#"read -r init; echo "$init as $NATS_USER" >&2; cat >/dev/null"#;

    for (flags, election_ms, startup_ms) in
        [("", 2_000, 3_000), ("--election-timeout 4s --startup-wait 5s", 4_000, 5_000)]
    {
        let network = Network::start(transport, &format!("interface-times-{election_ms}"));
        let mut service = kv_service(&network);
        service.node_program = "/bin/sh".into();

        let mut host = service.host("n1", "n1", "n1");
        host.args(flags.split_whitespace()).args(["--", "-c", script]);
        host.env("MAELSTROM_ELECTION_TIMEOUT", "2s").env("MAELSTROM_STARTUP_WAIT", "3s");
        host.env("MAELSTROM_NODE_NATS_USER", "ada");
        let _host = Program::start(&mut host);

        let log = until_logged(&service.log("n1"), "} as ").await;
        assert!(transport == Transport::Direct || log.contains(" as ada"), "{log}");
        assert!(log.contains(&format!(r#""election_timeout_ms":{election_ms}"#)), "{log}");
        assert!(log.contains(&format!(r#""startup_wait_ms":{startup_ms}"#)), "{log}");
    }
}

/// The `import` of the last release asks a program in this way.
async fn a_program_answers_the_requests_of_an_import() {
    let last_report = |request: &str| {
        let mut node = command(env::current_exe().unwrap().to_str().unwrap());
        node.env(nodes::VARIABLE, "depot").env("MAELSTROM_IMPORT", request).stdin(Stdio::null());

        let output = String::from_utf8(node.output().unwrap().stdout).unwrap();
        output.lines().last().unwrap().strip_prefix("$import ").unwrap().parse::<Value>().unwrap()
    };

    let program = last_report("describe")["program"].take();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let fields = program["fields"].as_array().unwrap().iter();
    let fields: Vec<_> = fields.map(|field| text(&field["part"]) + ":" + &text(&field["name"])).collect();

    assert_eq!(fields, [":stock", ":empty", ":old notes/é", ":expiries", ":last_id", "ledger:accounts"]);
    assert_eq!(program["versions"], json!({"": 1, "ledger": 0}));
    assert!(last_report("check")["started"]["written_bytes"].is_u64());
}

fn roles(status: &Value) -> Vec<&str> {
    status["nodes"].as_array().unwrap().iter().map(|row| row["role"].as_str().unwrap()).collect()
}
