//! Tests of how a host limits and supervises its node.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use serde_json::{Value, json};

use crate::{
    connection::Connection,
    network::{Network, Transport},
    service::Service,
    slow_link::Link,
    support::{
        CLIENT_PASSWORD, NODE_PASSWORD, Program, Server, after_shell, append_to, until, until_logged,
        write_script,
    },
};

trials![
    a_node_is_restarted_whoever_keeps_its_pipes: both,
    the_children_of_a_node_end_with_it: both,
    a_host_reaps_children_that_it_has_not_started: both,
    the_output_that_waits_for_the_network_is_bounded,
    one_way_messages_take_no_room_and_still_get_their_errors: both,
    a_request_that_comes_while_the_node_stops_is_refused: both,
    a_message_that_reaches_no_client_is_logged: both,
    a_node_gets_only_a_login_that_is_meant_for_it,
    only_a_new_directory_is_made_private: both,
    variables_may_have_blanks_and_carriage_returns,
    the_help_names_variables_without_their_values,
];

const ACCEPT_INIT: &str =
    r#"read -r init; echo '{"src":"n1","dest":"host","body":{"type":"init_ok","in_reply_to":1}}'"#;
/// A command that ends with the host.
const IDLE: &str = r#"sh -c "while kill -0 $PPID 2>/dev/null; do sleep 1; done""#;

/// Returns a service whose node is a shell script, and the path of the log of `n1`.
fn scripted(network: impl Into<Service>, script: &str) -> (Service, PathBuf) {
    let mut service = network.into();
    service.node_program = write_script(&service.directory, &format!("{ACCEPT_INIT}\n{script}"));

    let log = service.log("n1");
    (service, log)
}

/// Waits for a line with this label, and returns what follows it.
async fn logged_value(log: &Path, label: &str) -> String {
    until_logged(log, label).await.split_once(label).unwrap().1.lines().next().unwrap().to_owned()
}

/// Returns the letter that `ps` has for a process, unless it has been reaped.
fn state_of(process: &str) -> Option<u8> {
    Command::new("ps").args(["-o", "state=", "-p", process]).output().unwrap().stdout.first().copied()
}

async fn a_node_is_restarted_whoever_keeps_its_pipes(transport: Transport) {
    for child in [IDLE, &format!("setsid {IDLE}"), "setsid yes"] {
        let network = Network::start(transport, "kept-pipes");
        let (mut service, log) = scripted(&network, &format!("{child} &\nexit 3"));

        service.start("n1", "n1");
        until_logged(&log, "ended (exit status: 3)").await;
    }
}

async fn the_children_of_a_node_end_with_it(transport: Transport) {
    let network = Network::start(transport, "children");
    let (mut service, log) = scripted(&network, &format!("{IDLE} &\necho child=$! >&2"));
    service.start("n1", "n1");

    let child = logged_value(&log, "child=").await;
    until("the child ends", async || matches!(state_of(&child), None | Some(b'Z')).then_some(())).await;
}

async fn a_host_reaps_children_that_it_has_not_started(transport: Transport) {
    let network = Network::start(transport, "orphans");
    let (service, log) = scripted(&network, "cat >/dev/null");
    let host = service.host("n1", "n1", "n1");

    // The host takes over the shell's child, as the first process of a container takes over an orphan.
    let mut shell = after_shell("sleep 2 & echo child=$! >&2", &host);
    let _host = Program::start(shell.stderr(append_to(&log)));

    let child = logged_value(&log, "child=").await;
    until("the child is reaped", async || state_of(&child).is_none().then_some(())).await;
    service.until_healthy().await;
}

async fn the_output_that_waits_for_the_network_is_bounded() {
    for (receiver, limit) in [("n2", "200 MiB of messages wait"), ("_INBOX.a", "128 MiB of replies wait")] {
        let server = Server::with_rare_pings("output");
        let script = format!(
            r#"printf '{{"src":"n1","dest":"{receiver}","body":"%1000000s"}}\n' >"$0.line"
            while cat "$0.line"; do :; done"#
        );
        let (mut service, log) = scripted(&server, &script);

        let link = Link { bytes_per_s: 2_000_000, delay: Duration::ZERO };
        service.slow_down(link);
        service.start("n1", "n1,n2");
        until_logged(&log, limit).await;
    }
}

async fn one_way_messages_take_no_room_and_still_get_their_errors(transport: Transport) {
    let network = Network::with_rare_pings(transport, "one-way");
    let mut service = Service::from(&network);
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    service.until_healthy().await;

    let mut client = Connection::to_service(&service).await;

    // Together they exceed both the number and the size of the requests that a member holds.
    let fields = json!({"padding": "x".repeat(3_400)}).to_string();
    for sent in (500..=10_500).step_by(500) {
        for _ in 0..500 {
            client.send(1, "increment_silently", &fields).await;
        }

        // No error comes before this reply, as one would if a held message had been dropped to free capacity.
        client.send(2, "total", "").await;
        let (number, reply) = client.next().await;
        assert_eq!((number, &reply.parse::<Value>().unwrap()["total"]), (2, &json!(sent)), "{reply}");
    }

    client.send(1, "increment_silently", "[[], {}]").await;
    let (number, error) = client.next().await;
    assert_eq!((number, &error.parse::<Value>().unwrap()["code"]), (1, &json!(12)), "{error}");
}

async fn a_request_that_comes_while_the_node_stops_is_refused(transport: Transport) {
    let network = Network::with_rare_pings(transport, "last-requests");
    // The node suspends its host, so that the request can't come too late.
    let (mut service, _) = scripted(&network, "cat >/dev/null; kill -s STOP $PPID");
    service.start("n1", "n1");
    service.until_healthy().await;

    let mut client = Connection::to_host(&service, "n1").await;

    let host = &service.hosts["n1"];
    host.signal("TERM");
    until("it is suspended", async || state_of(&host.0.id().to_string()).filter(|state| *state == b'T'))
        .await;

    client.send(1, "read", "").await;
    client.flush().await;
    host.signal("CONT");

    let reply: Value = client.next().await.1.parse().unwrap();
    assert_eq!(reply["code"], 11);
}

async fn a_message_that_reaches_no_client_is_logged(transport: Transport) {
    let network = Network::with_rare_pings(transport, "reaching-no-client");
    let script = r#"read -r line; rest=${line#'{"src":'}; client=${rest%%,*}
        printf '{"src":"n1","dest":%s,"body":{"type":"news"}}\n' "$client" '"c1"'
        read -r line
        printf '{"src":"n1","dest":%s,"body":{"type":"news"}}\n' "$client"; cat >/dev/null"#;
    let (mut service, log) = scripted(&network, script);
    service.start("n1", "n1");
    service.until_healthy().await;

    let mut client = Connection::to_service(&service).await;
    client.request("watch", "").await;
    assert!(!until_logged(&log, "`c1` is neither a running node").await.contains("to a client"));

    client.send(1, "write", "").await;
    until_logged(&log, "a message to a client is probably dropped").await;
}

async fn a_node_gets_only_a_login_that_is_meant_for_it() {
    for (own, expected) in [(None, ""), (Some(CLIENT_PASSWORD), CLIENT_PASSWORD)] {
        let server = Server::start("secrets");
        let (service, log) = scripted(&server, r#"echo "login=$NATS_URL;$NATS_USER;$NATS_PASSWORD" >&2"#);
        let address = server.url.replace("nats://", "");

        let mut host = service.host("n1", "n1", "n1");
        host.env("NATS_URL", format!("nats://node:a@b@{address},token@{address}")).env("NATS_USER", "node");
        host.envs(own.map(|password| ("MAELSTROM_NODE_NATS_PASSWORD", password)));
        let _host = Program::start(&mut host);

        assert_eq!(logged_value(&log, "login=").await, format!("nats://{address},{address};;{expected}"));
    }
}

async fn only_a_new_directory_is_made_private(transport: Transport) {
    let network = Network::start(transport, "modes");
    let (mut service, _) = scripted(&network, "echo running >&2; cat >/dev/null");

    fs::create_dir(network.directory.join("n2")).unwrap();
    fs::set_permissions(network.directory.join("n2"), PermissionsExt::from_mode(0o750)).unwrap();

    for (id, mode) in [("n1", 0o700), ("n2", 0o750)] {
        service.start(id, "n1,n2");
        until_logged(&service.log(id), "Z node: running").await;

        assert_eq!(fs::metadata(network.directory.join(id)).unwrap().permissions().mode() & 0o777, mode);
    }
}

async fn variables_may_have_blanks_and_carriage_returns() {
    let server = Server::start("variables");
    let (mut service, log) = scripted(&server, "cat >/dev/null");
    service.variables.insert("MAELSTROM_SERVICE", "shop".to_owned());

    let _host = Program::start(service.host("n1\r", " n1,\r", "n1").envs([
        ("NATS_URL", format!(" {},\r", server.url).as_str()),
        ("NATS_USER", "node \r"),
        ("NATS_PASSWORD", &format!("{NODE_PASSWORD}\r")),
        ("NATS_CA", "\r"),
        ("NATS_CREDS", ""),
        ("NATS_CONTEXT", "production"),
        ("MAELSTROM_SERVICE", " shop\r"),
        ("MAELSTROM_STARTUP_WAIT", "3s\r"),
    ]));

    service.until_healthy().await;
    until_logged(&log, "warning: `NATS_CONTEXT` is ignored").await;
}

async fn the_help_names_variables_without_their_values() {
    let server = Server::start("help");
    let mut service = Service::new(&server.url.replace("//", "//hunter2@"), &server.directory);
    service.variables.extend(["NATS_USER", "NATS_PASSWORD"].map(|name| (name, "hunter2".to_owned())));

    for arguments in [&["--help"][..], &["host", "-h"], &["help", "status"]] {
        let help = service.operate(arguments).await.unwrap();
        assert!(help.contains("[env: NATS_PASSWORD]") && !help.contains("hunter2"), "{help}");
    }
}
