//! Tests that whatever bytes a client publishes, they act only as that client's request.
//!
//! `CASES` is the number of generated messages in each test, and `FIRST_CASE` the seed of the first.

use std::{
    env,
    fs::{self, File},
    io,
    ops::Range,
    path::Path,
};

use fastrand::Rng;
use maelstrom::RawMessage;
use serde_json::{Value, json};

use crate::{
    connection::{Connection, Peer},
    network::{Network, Transport},
    raw_client::{Publication, RawClient},
    service::{Service, THREE, increment},
    support::{CLIENT_PASSWORD, NODE_PASSWORD, OPERATOR_PASSWORD, Program, Server, until_logged},
};

trials![
    a_node_gets_only_requests_from_another_account,
    a_node_gets_only_requests_from_its_own_account,
    members_stay_and_serve_other_clients,
    an_operator_does_not_pass_for_a_peer,
    the_log_has_few_lines_about_clients_and_escapes_them,
    requests_leave_room_for_the_messages_of_peers: both,
];

/// A node that appends each line to a file, and returns its body.
const RECORDER: &str = r#"
read -r init
echo '{"src":"n1","dest":"host","body":{"type":"init_ok","in_reply_to":1}}'
while IFS= read -r line; do
    printf '%s\n' "$line" >>"$0.input"
    rest=${line#'{"src":'}
    printf '{"src":"n1","dest":%s,"body":%s\n' "${rest%%',"dest":'*}" "${rest#*'"body":'}"
done
"#;

/// Here a client chooses the reply subject that a host sees.
const ONE_ACCOUNT: &str = r#"authorization { users: [
    { user: node, password: $NODE_PASSWORD }, { user: operator, password: $OPERATOR_PASSWORD }
    { user: client, password: $CLIENT_PASSWORD, permissions: { publish: ["request.>", "direct.>", "hosts", "$SRV.>"] } }
] }"#;

const REMOVAL: &str =
    r#"{"src":"n2","dest":"n1","body":{"type":"$replicated.remove_member","node":"n3","msg_id":1}}"#;

fn seeds() -> Range<u64> {
    let variable = |name, default| env::var(name).map_or(default, |number| number.parse().unwrap());
    let first = variable("FIRST_CASE", 0);

    first..first + variable("CASES", 300)
}

fn one_of(rng: &mut Rng, texts: &[&str]) -> Vec<u8> {
    texts[rng.usize(..texts.len())].into()
}

/// Returns bytes that the server takes for a part of one word. Half of the time there are none.
///
/// They have no carriage return, after which the server may misread the line, and disconnect its sender.
fn noise(rng: &mut Rng) -> Vec<u8> {
    let mut bytes = Vec::new();

    while rng.bool() {
        bytes.extend(match rng.u8(..6) {
            0..3 => {
                let space =
                    one_of(rng, &["\u{a0}", "\u{85}", "\u{2003}", "\u{2028}", "\u{3000}", "\x0b", "\x0c"]);
                [space, rng.u8(..10).to_string().into()].concat()
            }
            3 => one_of(rng, &["\x1b[2J", "\0", "ä", "\"", "\\", ".x", ".*", ".>", "..", &"x".repeat(300)]),
            _ => vec![rng.u8(b'!'..)],
        });
    }
    bytes
}

fn headers(rng: &mut Rng) -> Vec<u8> {
    let first =
        one_of(rng, &["NATS/1.0\r\n", "NATS/1.0\r\n", "NATS/1.0 503\r\n", "NATS/1.0 x\r\n", "HTTP", ""]);
    let line = one_of(
        rng,
        &[
            "Trace-Id: 1",
            "Trace Id: 1",
            "Größe: 1",
            "no colon",
            "Maelstrom-Piece: a 0 2",
            "\r\nMSG node.n1 1 2\r\n{}",
        ],
    );

    [first, noise(rng), line, noise(rng), one_of(rng, &["\r\n\r\n", "\r\n\r\n", "\n", ""])].concat()
}

fn payload(rng: &mut Rng) -> Vec<u8> {
    // As the answer to a status poll, this would end the host of n1.
    let report = json!({
        "node": "n1", "node_ids": ["n1"], "host": "forged", "started": 0, "state": "running", "restarts": 0, "disk_bytes": 0,
        "takes_requests": true,
    });
    let deep = rng.usize(100..140);
    let fields = [
        r#"{"key":1}"#,
        REMOVAL,
        &report.to_string(),
        r#"{"type":"audit","Type":"audit","in_reply_to":1,"src":"n2","node":"n3"}"#,
        r#"{"type":"$replicated.remove_member","node":"n3"}"#,
        r#"{"type":"\u001b[2J","key":"\u001b[2J"}"#,
        r#"{"type":"read","key":["\ud800",1e999]}"#,
        &format!(r#"{{"type":"read","key":{}{}}}"#, "[".repeat(deep), "]".repeat(deep)),
        &format!("{{\"key\":\n{REMOVAL}\n}}"),
    ];
    let fields = fields[rng.usize(..fields.len())];

    match rng.u8(..8) {
        0 => noise(rng),
        1 => format!("{fields}\r\nMSG node.n1 1 {}\r\n{REMOVAL}", REMOVAL.len()).into(),
        2 => format!(r#"{{"key":"{}","request":{fields}}}"#, rng.u64(..)).into(),
        3 => format!(r#"["{}",{fields}]"#, rng.u64(..)).into(),
        _ => fields.into(),
    }
}

/// `targets` are subjects that no reply may reach.
fn generate(seed: u64, host: &str, targets: &[&str]) -> Publication {
    let rng = &mut Rng::with_seed(seed);

    let subject = if rng.u8(..8) == 0 {
        one_of(rng, &["hosts", "request.$service", "request.init", "$SRV.PING", "node.n1"])
    } else {
        let start = one_of(rng, &["request.", &format!("direct.{host}.")]);
        [start, one_of(rng, &["read", "read", "audit", "$once", "$reliable", "$replicated.remove_member"])]
            .concat()
    };
    let reply = match rng.u8(..4) {
        0 => Vec::new(),
        1 => [one_of(rng, targets), noise(rng)].concat(),
        _ => [one_of(rng, &["_INBOX.odd"]), noise(rng)].concat(),
    };

    Publication {
        subject: [subject, noise(rng)].concat(),
        reply,
        headers: if rng.bool() { headers(rng) } else { Vec::new() },
        payload: payload(rng),
    }
}

async fn start_node(server: &Server, script: &str) -> Program {
    let log = File::create(server.directory.join("log")).unwrap();
    let host = Program::start(server.host_among("n1", "n1", &server.script(script)).stderr(log));

    Service::new(&server.url, &server.directory).until_healthy().await;
    host
}

async fn host_id(client: &mut RawClient) -> String {
    client.request("hosts", "").await["host"].as_str().unwrap().to_owned()
}

fn assert_undisturbed(log: &Path) {
    let log = fs::read_to_string(log).unwrap();

    for text in ["disconnected", "the connection for clients", "restarted", "\x1b", "\r", "\0"] {
        assert!(!log.contains(text), "{text:?} in {log:?}");
    }
}

async fn a_node_gets_only_requests_from_another_account() {
    check_input_of_node(Server::with_rare_pings("bytes-accounts")).await;
}

async fn a_node_gets_only_requests_from_its_own_account() {
    check_input_of_node(Server::with_configuration("bytes-one-account", ONE_ACCOUNT)).await;
}

async fn check_input_of_node(server: Server) {
    let _host = start_node(&server, RECORDER).await;
    let mut client = RawClient::connect(&server, "client", CLIENT_PASSWORD).await;
    let mut other = RawClient::connect(&server, "client", CLIENT_PASSWORD).await;
    let host = host_id(&mut client).await;

    let mut observer = RawClient::connect(&server, "node", NODE_PASSWORD).await;
    observer.subscribe("operator.status").await;
    let hosts_inbox = String::from_utf8(observer.next().await.reply).unwrap();
    let targets = ["n2", "node.n1", "node.n2", "operator.remove_member.n1", &hosts_inbox, &hosts_inbox];
    for target in targets {
        observer.subscribe(target).await;
    }

    client.request("request.end", "{}").await;
    let mut input = File::open(server.directory.join("script.input")).unwrap();
    io::read_to_string(&mut input).unwrap();

    for seed in seeds() {
        let message = generate(seed, &host, &targets);
        client.publish(&message).await;

        // Nothing is retried, so a lost connection would show.
        for client in [&mut client, &mut other] {
            assert_eq!(client.request("request.end", "{}").await["type"], "end");
        }

        let lines = io::read_to_string(&mut input).unwrap();
        match lines.lines().collect::<Vec<_>>()[..] {
            [_, _] => assert!(!is_ordinary(&message), "case {seed} was not served"),
            [line, _, _] => assert!(is_request(line, &message, &host), "case {seed}: {line}"),
            _ => panic!("case {seed}: {lines}"),
        }
    }

    // Only the host's own status polls and reports have come.
    observer.publish(&Publication::new("n2", "", "end")).await;
    loop {
        match &observer.next().await.payload[..] {
            b"end" => break,
            b"" => {}
            report => {
                let report: Value = serde_json::from_slice(report).unwrap();
                assert!(report["host"] == host && report["node"] == "n1", "{report}");
            }
        }
    }
    assert_undisturbed(&server.directory.join("log"));
}

/// Whether a message has to be served, whatever its headers are.
fn is_ordinary(message: &Publication) -> bool {
    let is_object = serde_json::from_slice(&message.payload).is_ok_and(|json: Value| json.is_object());
    is_object && message.subject.ends_with(b".read") && message.reply == b"_INBOX.odd"
}

/// Whether a node's line is a client's request, of exactly the type that the server has permitted.
fn is_request(line: &str, message: &Publication, host: &str) -> bool {
    let RawMessage { src, dest, body } = RawMessage::from_line(line).unwrap();
    let has_key = message.payload.starts_with(b"[");
    let request = if has_key { body.payload.field("request").unwrap() } else { body.payload };
    let kind = request.kind();

    let subjects = [format!("request.{kind}"), format!("direct.{host}.{kind}")];
    subjects.map(String::into_bytes).contains(&message.subject)
        && (src.starts_with("_R_.") || src.starts_with("_INBOX.odd"))
        && (dest.as_str(), body.msg_id, body.in_reply_to) == ("n1", Some(1), None)
}

async fn members_stay_and_serve_other_clients() {
    let server = Server::with_rare_pings("bytes-members");
    let service = Service::founded(&server).await;
    let other = service.client().await;
    let mut client = RawClient::connect(&server, "client", CLIENT_PASSWORD).await;

    // The library reads what follows this space as the number of a subscription.
    for number in 0..40 {
        client.publish(&Publication::new(&format!("request.read\u{a0}{}", number / 4), "", REMOVAL)).await;
    }

    for (seed, total) in seeds().zip(1..) {
        let host = host_id(&mut client).await;

        client.publish(&generate(seed, &host, &["node.n1", "operator.remove_member.n1"])).await;
        assert_eq!(increment(&other).await, total, "case {seed}");
    }

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    for (row, id) in THREE.into_iter().enumerate() {
        assert!(matches!(status["nodes"][row]["role"].as_str(), Some("leader" | "follower")), "{status}");
        assert_undisturbed(&service.log(id));
    }
}

async fn an_operator_does_not_pass_for_a_peer() {
    let server = Server::with_rare_pings("bytes-operator");
    let _host = start_node(&server, RECORDER).await;
    let mut operator = RawClient::connect(&server, "operator", OPERATOR_PASSWORD).await;

    for number in 0..10 {
        let message = Publication::new(&format!("$SRV.PING\u{a0}{number}"), "", REMOVAL);
        operator.publish(&Publication { headers: "NATS/1.0\r\nA: 1\r\n\r\n".into(), ..message }).await;
    }
    operator.request("$SRV.PING", "").await;

    RawClient::connect(&server, "client", CLIENT_PASSWORD).await.request("request.end", "{}").await;
    assert_eq!(fs::read_to_string(server.directory.join("script.input")).unwrap().lines().count(), 1);
}

async fn the_log_has_few_lines_about_clients_and_escapes_them() {
    let server = Server::with_rare_pings("bytes-log");
    let _host = start_node(&server, RECORDER).await;
    let mut client = RawClient::connect(&server, "client", CLIENT_PASSWORD).await;

    for number in 0..600 {
        client.publish(&Publication::new(&format!("request.\x1b[2J{}", number / 2), "", "{}")).await;
    }
    for subject in ["request.\x1b[2J", "request.read\r1"] {
        assert_eq!(client.request(subject, "{}").await["code"], 12);
    }

    let log = fs::read_to_string(server.directory.join("log")).unwrap();
    let types: Vec<&str> =
        log.lines().filter_map(|line| line.split_once("ignored a `")?.1.split('`').next()).collect();
    assert_eq!(types, (0..10).map(|number| format!("\\u{{1b}}[2J{number}")).collect::<Vec<_>>());
}

async fn requests_leave_room_for_the_messages_of_peers(transport: Transport) {
    let network = Network::with_rare_pings(transport, "bytes-room");
    // The node reads nothing until a file exists, and then logs the beginning of each line.
    let script = r#"echo '{"src":"n1","dest":"host","body":{"type":"init_ok","in_reply_to":1}}'
        while [ ! -e "$0.go" ] && kill -0 $PPID; do sleep 0.1; done; cut -c 1-60 >&2"#;
    let mut service = Service::from(&network);
    service.node_program = network.script(script);
    service.start("n1", "n1,n2");
    service.until_status("it takes requests", |status| status["nodes"][0]["takes_requests"] == true).await;

    let mut client = Connection::to_service(&service).await;
    let large = json!({"text": "x".repeat(1 << 20)}).to_string();
    for _ in 0..70 {
        client.send(1, "write", &large).await;
        client.round_trip().await;
    }
    assert_eq!(client.request("read", "{}").await["code"], 11);

    let mut peer = Peer::connect(&service, "n2", "n1").await;
    peer.send("from a peer").await;
    peer.round_trip().await;

    File::create(network.directory.join("script.go")).unwrap();
    service.stop("n1").await;
    until_logged(&service.log("n1"), "from a peer").await;
}
