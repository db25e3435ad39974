//! Commands, flags, environment variables, and the output of `status --json`.

use serde_json::{Value, json};

use super::{assert_has, assert_types, deployment};
use crate::{
    service::THREE,
    support::{NODE_PASSWORD, OPERATOR_PASSWORD, PROGRAM, Program, command, until, until_logged},
};

trials![
    status_keeps_its_json_through_each_command,
    flags_override_their_variables,
    flags_and_variables_name_the_files_of_credentials,
    a_host_passes_on_arguments_and_the_directory,
];

async fn status_keeps_its_json_through_each_command() {
    let (_server, mut service) = deployment("status");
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

    service.start("n4", "n1,n4");
    for command in [["remove-member", "n3"], ["add-member", "n4"], ["backup", "kv.backup"]] {
        until(&format!("{command:?} succeeds"), async || service.operate(&command).await.ok()).await;
    }

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    assert_eq!(status["nodes"][2]["node"], "n4");
    assert!(service.directory.join("kv.backup").exists());
}

async fn flags_override_their_variables() {
    let (server, mut service) = deployment("flags");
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
    let (_server, mut service) = deployment("files");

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

async fn a_host_passes_on_arguments_and_the_directory() {
    let (server, _) = deployment("arguments");
    let script = r#"mkdir -p "$MAELSTROM_DATA"; echo "$0 $1" >"$MAELSTROM_DATA/arguments"; cat >/dev/null"#;

    let mut host = command(PROGRAM);
    host.args(["host", "--server", &server.url, "--password", NODE_PASSWORD, "n1", "n1,n2", "data"]);
    host.args(["/bin/sh", "--", "-c", script, "--user", "ada"]).current_dir(&server.directory);
    let _host = Program::start(&mut host);

    until_logged(&server.directory.join("data/arguments"), "--user ada\n").await;
}

fn roles(status: &Value) -> Vec<&str> {
    status["nodes"].as_array().unwrap().iter().map(|row| row["role"].as_str().unwrap()).collect()
}
