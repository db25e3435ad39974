//! `maelstrom-nats gateway`, and the same gateway within each host of the direct transport.

use std::{
    cell::{Cell, RefCell},
    fs,
    time::Duration,
};

use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    join,
    net::TcpStream,
    time::{sleep, timeout},
};

use crate::{
    curl::{curl, status_of},
    last_disk::kill_and_wait,
    network::{Network, Transport},
    nodes,
    service::Service,
    support::{
        CLIENT_PASSWORD, PROGRAM, Program, Server, WAIT_TIMEOUT, append_to, command, free_port,
        signal_process, until, until_logged, write_script,
    },
};

trials![
    increments_count_once_while_leaders_are_killed: both,
    increments_count_once_while_a_single_node_is_killed: both,
    bodies_statuses_and_keys_are_those_of_run: both,
    an_error_keeps_its_numbers: both,
    an_unknown_field_is_refused_and_leaves_its_key_unused: both,
    the_node_refuses_a_field_that_the_gateway_has_let_pass: both,
    only_the_log_has_the_text_of_a_crash: both,
    only_types_and_own_pages_pass: both,
    the_openapi_document_describes_the_service: both,
    the_openapi_document_follows_the_running_program: both,
    a_start_that_has_failed_for_another_reason_does_not_cost_the_document: both,
    it_waits_for_nats_and_its_service_but_not_for_a_wrong_password,
    it_names_a_missing_init_and_serves_afterwards: both,
    polls_leave_room_for_their_write_and_free_it_when_they_disconnect: both,
    surplus_connections_and_slow_bodies_are_refused: both,
    a_stopping_gateway_answers_its_open_requests: both,
    soak_a_poll_of_70_s_outlasts_a_late_failover: both,
];

/// A gateway's limit of open files, and what that leaves.
const FILES: usize = 96;
const CONNECTIONS: usize = 32;
const LONG_POLL: &str = r#"{"wait":{"secs":3600,"nanos":0}}"#;

pub(crate) struct Gateway {
    pub(crate) port: u16,
    /// The name of its log.
    name: String,
    /// A gateway within a host has neither of these.
    pub(crate) metrics_port: Option<u16>,
    program: Option<Program>,
}

impl Gateway {
    fn spawn(service: &Service, password: &str) -> Self {
        let (port, metrics_port) = (free_port(), free_port());
        let mut shell = command("sh");

        shell.args(["-c", &format!("ulimit -n {FILES}; exec \"$0\" gateway --listen 127.0.0.1:{port} --metrics 127.0.0.1:{metrics_port}"), PROGRAM]);
        shell
            .env("NATS_PASSWORD", password)
            .envs(&service.variables)
            .stderr(append_to(&service.log(&port.to_string())));
        Self {
            port,
            name: port.to_string(),
            metrics_port: Some(metrics_port),
            program: Some(Program::start(&mut shell)),
        }
    }

    pub(crate) async fn start(service: &Service) -> Self {
        Self::start_at(service, "n1").await
    }

    async fn start_another(service: &Service) -> Self {
        Self::start_at(service, service.hosts.keys().next_back().unwrap()).await
    }

    async fn start_at(service: &Service, id: &str) -> Self {
        let gateway = Self::of_host(service, id);

        gateway.until_logged(service, "found the service").await;
        gateway
    }

    /// Returns the gateway within this host, or starts one over NATS.
    pub(crate) fn of_host(service: &Service, id: &str) -> Self {
        match service.http_address(id) {
            Some(address) => {
                Self { port: address.port(), name: id.to_owned(), metrics_port: None, program: None }
            }
            None => Self::spawn(service, CLIENT_PASSWORD),
        }
    }

    pub(crate) async fn until_logged(&self, service: &Service, text: &str) {
        until_logged(&service.log(&self.name), text).await;
    }

    pub(crate) async fn post(&self, path: &str, body: &str) -> (u16, String) {
        curl(self.port, path, &["--data", body]).await
    }

    /// Returns a field of a successful reply.
    pub(crate) async fn field(&self, path: &str, body: &str, name: &str) -> Value {
        let (status, reply) = self.post(path, body).await;

        assert_eq!(status, 200, "{reply}");
        reply.parse::<Value>().unwrap()[name].take()
    }

    pub(crate) async fn until_total(&self, total: u64) {
        until("the increment arrives", async || {
            (self.field("/total", "", "total").await == total).then_some(())
        })
        .await;
    }
}

/// Returns all that a caller learns of a crash.
pub(crate) fn crash() -> (u16, String) {
    let text = "the request has failed, and may have taken effect; the service's log has the cause";
    (500, format!("{{\"type\":\"error\",\"code\":13,\"text\":\"{text}\"}}\n"))
}

pub(crate) fn service_of(network: impl Into<Service>, node: &str) -> Service {
    let mut service = network.into();

    service.variables.insert(nodes::VARIABLE, node.to_owned());
    service
}

/// Starts one node if its name begins with `bare`, and otherwise three members.
async fn start(network: impl Into<Service>, node: &str) -> (Service, Gateway) {
    let mut service = service_of(network, node);
    // A host leaves half of them to its gateway.
    service.max_files = Some(2 * FILES);

    if node.starts_with("bare") {
        service.start("n1", "n1");
    } else {
        service.start_three();
        service.init().await;
    }

    let gateway = Gateway::start(&service).await;
    (service, gateway)
}

/// Kills the leader, and returns its id. A single node is restarted at once, since no other can take over.
async fn kill_serving_node(service: &mut Service) -> Option<String> {
    let leader = service.until_healthy().await;

    // A gateway would end with its host, so only the node is killed, and the host restarts it.
    if service.http_address("n1").is_some() {
        let host = service.hosts.get(&leader).unwrap_or(&service.hosts["n1"]);
        signal_process(&host.child(), "KILL");
        return None;
    }

    if service.hosts.len() > 1 {
        service.kill(&leader);
        return Some(leader);
    }

    service.kill("n1");
    service.start("n1", "n1");
    None
}

async fn increments_count_once_while_leaders_are_killed(transport: Transport) {
    count_through_kills(transport, "replicated").await;
}

async fn increments_count_once_while_a_single_node_is_killed(transport: Transport) {
    count_through_kills(transport, "bare-desk").await;
}

async fn count_through_kills(transport: Transport, node: &str) {
    let network = Network::start(transport, &format!("gateway-failover-{node}"));
    let (mut service, first) = start(&network, node).await;
    let second = Gateway::start_another(&service).await;
    let (totals, is_over) = (RefCell::new(Vec::new()), Cell::new(false));

    let increment = async |gateway: &Gateway| {
        while !is_over.get() {
            let total = gateway.field("/increment", "", "total").await;
            totals.borrow_mut().push(total.as_u64().unwrap());
        }
    };
    let kill = async {
        for _ in 0..3 {
            let killed = kill_serving_node(&mut service).await;

            let goal = totals.borrow().len() + 30;
            until("increments go on", async || (totals.borrow().len() > goal).then_some(())).await;

            if let Some(leader) = killed {
                service.start(&leader, "n1,n2,n3");
            }
        }
        is_over.set(true);
    };
    join!(join_all([&first, &first, &second, &second].map(&increment)), kill);

    let mut totals = totals.take();
    totals.sort_unstable();

    let last = first.field("/total", "", "total").await.as_u64().unwrap();
    assert_eq!(totals, (1..=last).collect::<Vec<_>>());
}

async fn bodies_statuses_and_keys_are_those_of_run(transport: Transport) {
    for node in ["bare", "replicated"] {
        let network = Network::start(transport, &format!("gateway-{node}"));

        // An election would lose the one-way message, and end the slow handler.
        let mut service = Service::from(&network);
        service.variables.insert("MAELSTROM_ELECTION_TIMEOUT", "7s".to_owned());

        let (service, gateway) = start(service, node).await;
        let other = Gateway::start_another(&service).await;

        let wide = u128::MAX.to_string();
        for (path, body, status, text) in [
            ("/swap_wide", &*format!("{{\"value\":\n{wide}}}"), 200, r#"{"type":"swap_wide_ok","former":0}"#),
            ("/swap%5Fwide", r#"{"value":1}"#, 200, &wide),
            (
                "/cas",
                r#"{"key":1,"from":2,"to":3}"#,
                409,
                r#""code":22,"detail":{"actual":null},"text":"it differs"}"#,
            ),
            ("/read", "{}", 400, "`key` is missing"),
            ("/read", "[1,{}]", 400, "JSON object"),
            ("/total", r#"{"Type":"increment"}"#, 400, "leave `Type` out"),
            ("/audit", "", 403, "only for peers"),
            ("/init", "", 403, "can't send `init`"),
            ("/a.b/c", "", 501, "a.b/c"),
        ] {
            let response = gateway.post(path, body).await;
            assert!(response.0 == status && response.1.contains(text), "{node}{path}: {response:?}");
        }

        let keyed = ["--data", "", "--header", "Idempotency-Key: \"order-17\""];
        for port in [gateway.port, other.port] {
            assert_eq!(
                curl(port, "/increment", &keyed).await.1.trim(),
                r#"{"type":"increment_ok","total":1}"#
            );
        }
        assert_eq!(status_of(gateway.port, "/total", &keyed).await, 400);
        assert_eq!(status_of(gateway.port, "/increment_silently", &keyed).await, 400);

        until("it is sent", async || (gateway.post("/increment_silently", "").await.0 == 202).then_some(()))
            .await;
        gateway.until_total(2).await;

        // A member gets two retries meanwhile.
        assert_eq!(gateway.field("/increment_slowly", r#"{"millis":7000}"#, "total").await, 3);
    }
}

async fn an_error_keeps_its_numbers(transport: Transport) {
    const ERROR: &str =
        r#"{"type":"error","code":1000,"detail":[123456789012345678901234567890,0.10],"text":"no"}"#;

    let network = Network::start(transport, "gateway-numbers");
    let mut service = Service::from(&network);
    service.node_program = network.script(&format!(
        r#"read -r init; echo '{{"dest":"host","body":{{"type":"init_ok","in_reply_to":1}}}}'
        exec sed -u 's/^{{"src":\("[^"]*"\).*/{{"dest":\1,"body":{ERROR}}}/'"#
    ));
    service.start("n1", "n1");

    assert_eq!(Gateway::start(&service).await.post("/pay", "").await, (422, format!("{ERROR}\n")));
}

async fn an_unknown_field_is_refused_and_leaves_its_key_unused(transport: Transport) {
    let refusal = |text: &str| (400, format!("{{\"type\":\"error\",\"code\":12,\"text\":\"{text}\"}}\n"));

    for node in ["bare", "replicated"] {
        let network = Network::start(transport, &format!("gateway-fields-{node}"));
        let (_service, gateway) = start(&network, node).await;
        let with_key =
            async |body| curl(gateway.port, "/increment_slowly", &["-d", body, "-HIdempotency-Key:k"]).await;

        let misspelt = r#"{"millis":0,"milis":5}"#;
        let expected =
            refusal("`increment_slowly`: unknown field `milis`, the nearest known one is `millis`");
        assert_eq!(gateway.post("/increment_slowly", misspelt).await, expected);
        assert_eq!(with_key(misspelt).await, expected);

        let expected = refusal("`increment_silently`: unknown field `by`, there are no fields");
        assert_eq!(gateway.post("/increment_silently", r#"{"by":2}"#).await, expected);

        let expected = "{\"type\":\"increment_slowly_ok\",\"total\":1}\n";
        assert_eq!(with_key(r#"{"millis":0}"#).await, (200, expected.to_owned()));
    }
}

/// That happens when a retry reaches a leader with an older program.
async fn the_node_refuses_a_field_that_the_gateway_has_let_pass(transport: Transport) {
    let network = Network::start(transport, "gateway-undeclared-fields");
    let mut service = service_of(&network, "bare");

    let script = format!(r#"'{}' | sed -u 's/"$fields"/"hidden"/'"#, service.node_program.display());
    service.node_program = network.script(&script);
    service.start("n1", "n1");

    let gateway = Gateway::start(&service).await;
    assert_eq!(gateway.field("/increment", r#"{"by":2}"#, "total").await, 1);

    let (status, text) =
        curl(gateway.port, "/increment", &["-d", r#"{"by":2}"#, "-HIdempotency-Key:k"]).await;
    let refusal =
        r#"{"type":"error","code":12,"text":"`increment`: unknown field `by`, there are no fields"}"#;
    assert_eq!((status, text.trim_end()), (400, refusal));
}

async fn only_the_log_has_the_text_of_a_crash(transport: Transport) {
    for node in ["bare-buggy", "buggy"] {
        let network = Network::start(transport, &format!("gateway-crash-{node}"));
        let (service, gateway) = start(&network, node).await;

        // The second attempt gets the stored reply.
        for _ in 0..2 {
            let arguments = ["--data", r#"{"bug":"Panic"}"#, "--header", "Idempotency-Key: k"];
            assert_eq!(curl(gateway.port, "/strike", &arguments).await, crash(), "{node}");
        }

        until("the gateway logs both", async || {
            let log = fs::read_to_string(service.log(&gateway.name)).unwrap();
            let lines = log.lines().filter(|line| line.contains("a request for /strike has failed"));

            (lines.filter(|line| line.contains("a planted panic")).count() == 2).then_some(())
        })
        .await;
    }
}

async fn the_openapi_document_describes_the_service(transport: Transport) {
    let network = Network::start(transport, "gateway-openapi");
    let (_service, gateway) = start(&network, "replicated").await;

    let (status, text) = curl(gateway.port, "/openapi.json", &[]).await;
    assert_eq!(status, 200, "{text}");
    assert_eq!(text.parse::<Value>().unwrap(), maelstrom::describe::<nodes::Store>().openapi());

    let header = format!("-HPadding:{}", "a".repeat(20_000));
    assert_eq!(curl(gateway.port, "/increment", &["-d{}", &header]).await, (431, String::new()));
    assert!(text.contains(r#""431":{"description":"The headers are too large."}"#), "{text}");
}

async fn the_openapi_document_follows_the_running_program(transport: Transport) {
    let network = Network::start(transport, "gateway-no-openapi");
    let (mut service, gateway) = start(&network, "bare").await;
    assert_eq!(status_of(gateway.port, "/openapi.json", &[]).await, 200);

    // A program on another runtime does not know the request for its document.
    let script = format!("sed -u s/wants_openapi/unknown/ | '{}'", service.node_program.display());
    kill_and_wait(&mut service, "n1").await;
    service.node_program = write_script(&service.directory, &script);
    service.start("n1", "n1");

    let text = until("the document is gone", async || {
        TcpStream::connect(("127.0.0.1", gateway.port)).await.ok()?;

        let (status, text) = curl(gateway.port, "/openapi.json", &[]).await;
        (status == 404).then_some(text)
    });
    assert!(text.await.contains("the running program has no OpenAPI document"));
}

async fn a_start_that_has_failed_for_another_reason_does_not_cost_the_document(transport: Transport) {
    let network = Network::start(transport, "gateway-crashing-schema");
    let mut service = service_of(&network, "bare");

    let script = format!(
        r#"read -r init
case $init in *wants_openapi_on_request*) ;; *) kill -KILL $$ ;; esac
{{ printf '%s\n' "$init"; cat; }} | '{}'"#,
        service.node_program.display()
    );
    service.node_program = network.script(&script);
    service.start("n1", "n1");

    let gateway = Gateway::start(&service).await;
    service.until_healthy().await;

    let (status, text) = curl(gateway.port, "/openapi.json", &[]).await;
    assert_eq!(status, 200, "{text}");
    assert_eq!(text.parse::<Value>().unwrap(), maelstrom::describe::<nodes::Store>().openapi());
}

async fn only_types_and_own_pages_pass(transport: Transport) {
    let network = Network::start(transport, "gateway-refusals");
    let (_service, gateway) = start(&network, "bare").await;

    for (status, paths) in [
        (400, &["/*", "/%3E", "/a%20b", "/a%0D%0Ab", "/a%00", "/.a", "/../hosts", "/total?a=1"][..]),
        (400, &[&format!("/{}", "a".repeat(5_000))]),
        (403, &["/$once", "/%24service", "/$replicated.status"]),
        (404, &["/", "/%ff", "/%2"]),
        (501, &["/operator.status", "/%2524once"]),
    ] {
        for path in paths {
            assert_eq!(gateway.post(path, "").await.0, status, "{path}");
        }
    }

    for (path, methods) in
        [("/increment", "POST"), ("/healthz", "GET, HEAD, POST"), ("/openapi.json", "GET, HEAD, POST")]
    {
        let (status, response) = curl(gateway.port, path, &["-XPUT", "--include"]).await;
        assert!(status == 405 && response.contains(&format!("allow: {methods}\r\n")), "{response}");
    }

    for (status, header) in [
        (200, "Sec-Fetch-Site:none"),
        (200, "Sec-Fetch-Site:same-origin"),
        (403, "Sec-Fetch-Site:cross-site"),
        (403, "Origin:https://other.example"),
        (403, "Origin:http://shop"),
    ] {
        let headers = ["-HHost:shop", "-H", header];
        assert_eq!(status_of(gateway.port, "/openapi.json", &headers).await, status, "{header}");
    }
    assert_eq!(status_of(gateway.port, "/openapi.json", &["-HHost:"]).await, 400);

    let metrics = gateway.metrics_port.map(|port| (port, "/metrics", 403));
    for (port, path, status) in
        [(gateway.port, "/openapi.json", 403), (gateway.port, "/livez", 200)].into_iter().chain(metrics)
    {
        assert_eq!(status_of(port, path, &["-HHost:rebound.example"]).await, status, "{path}");
    }

    for (status, host, origin, site) in [
        (200, "shop.example", "", ""),
        (200, "shop.example", "https://shop.example", "same-origin"),
        (200, "localhost:3000", "http://localhost:3000", "same-origin"),
        (403, "localhost:8080", "http://localhost:3000", "same-site"),
        (403, "localhost", "https://other.example", "cross-site"),
        (403, "localhost", "https://other.example", ""),
        (403, "localhost", "null", ""),
        (403, "rebound.example", "http://rebound.example", ""),
        (403, "rebound.example", "http://rebound.example", "same-origin"),
    ] {
        // curl leaves out a header without a value.
        let [host, origin, site] =
            [format!("-HHost:{host}"), format!("-HOrigin:{origin}"), format!("-HSec-Fetch-Site:{site}")];
        assert_eq!(
            status_of(gateway.port, "/increment", &["-d{}", &host, &origin, &site]).await,
            status,
            "{origin}"
        );
    }
    assert_eq!(gateway.field("/total", "", "total").await, 3);

    let file = network.directory.join("body");
    for (bytes, status) in [(1 << 20, 200), ((1 << 20) + 1, 413)] {
        fs::write(&file, " ".repeat(bytes)).unwrap();

        for header in ["-HExpect:", "-HTransfer-Encoding:chunked"] {
            assert_eq!(
                status_of(gateway.port, "/total", &[&format!("-d@{}", file.display()), header]).await,
                status
            );
        }
    }
}

async fn it_waits_for_nats_and_its_service_but_not_for_a_wrong_password() {
    let mut server = Server::start("gateway-early");
    let mut service = service_of(&server, "bare");
    assert!(!Gateway::spawn(&service, "wrong").program.unwrap().exit().await.success());

    server.program = None;
    let gateway = Gateway::spawn(&service, CLIENT_PASSWORD);
    gateway.until_logged(&service, "can't connect to NATS").await;
    assert_eq!(gateway.post("/increment", "").await.0, 503);

    server.restart();
    service.start("n1", "n1");
    gateway.until_logged(&service, "found the service").await;
    assert_eq!(gateway.field("/increment", "", "total").await, 1);
}

async fn it_names_a_missing_init_and_serves_afterwards(transport: Transport) {
    let mut network = Network::start(transport, "gateway-before-init");
    let mut service = service_of(&network, "replicated");

    if transport == Transport::Nats {
        network.stop_any_server();
        let error = service.operate(&["init"]).await.unwrap_err();
        assert!(error.contains("waiting: no NATS server has answered yet"), "{error}");
        assert!(error.contains("can't connect to NATS at 127.0.0.1:"), "{error}");

        network.restart_any_server();
    }

    service.start_three();
    let gateway = Gateway::of_host(&service, "n1");
    gateway.until_logged(&service, "has no cluster yet").await;

    let (status, body) = gateway.post("/increment", "").await;
    assert!(status == 503 && body.contains("has no cluster yet"), "{status} {body}");

    service.init().await;
    gateway.until_logged(&service, "found the service").await;
    assert_eq!(gateway.field("/increment", "", "total").await, 1);
}

async fn polls_leave_room_for_their_write_and_free_it_when_they_disconnect(transport: Transport) {
    fill_with_polls(transport, "mailboxes").await;
    fill_with_polls(transport, "bare-mailboxes").await;
}

async fn fill_with_polls(transport: Transport, node: &str) {
    let network = Network::start(transport, &format!("gateway-polls-{node}"));
    let (mut service, gateway) = start(&network, node).await;

    let fill = async || {
        let mut polls: FuturesUnordered<_> =
            (0..=CONNECTIONS / 2).map(|_| gateway.post("/collect", LONG_POLL)).collect();

        assert_eq!(polls.next().await.unwrap().0, 503);
        polls
    };

    let polls = fill().await;
    kill_serving_node(&mut service).await;
    assert_eq!(gateway.post("/post", &format!(r#"{{"count":{}}}"#, polls.len())).await.0, 200);
    assert_eq!(polls.map(|(status, _)| status).collect::<Vec<_>>().await, [200; CONNECTIONS / 2]);

    drop(fill().await);
    let glance = LONG_POLL.replace("3600", "0");
    let freed =
        until("there is room", async || (gateway.post("/collect", &glance).await.0 == 200).then_some(()));

    timeout(WAIT_TIMEOUT / 2, freed).await.expect("the calls end long before their timeout");
}

async fn surplus_connections_and_slow_bodies_are_refused(transport: Transport) {
    let network = Network::start(transport, "gateway-slow");
    let (_service, gateway) = start(&network, "bare").await;

    let mut idle = Vec::new();
    for _ in 0..CONNECTIONS {
        idle.push(TcpStream::connect(("127.0.0.1", gateway.port)).await.unwrap());
    }
    assert_eq!(gateway.post("/increment", "").await.0, 503);
    assert_eq!(status_of(gateway.port, "/healthz", &[]).await, 503);
    until("the busy gateway is alive", async || {
        (status_of(gateway.port, "/livez", &[]).await == 200).then_some(())
    })
    .await;

    idle.truncate(1);
    idle[0]
        .write_all(b"POST /increment HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\n{}")
        .await
        .unwrap();

    let mut response = String::new();
    timeout(WAIT_TIMEOUT, idle[0].read_to_string(&mut response)).await.unwrap().unwrap();

    assert!(response.starts_with("HTTP/1.1 408"), "{response}");
    assert_eq!(gateway.field("/total", "", "total").await, 0);
}

async fn a_stopping_gateway_answers_its_open_requests(transport: Transport) {
    let network = Network::start(transport, "gateway-stop");
    let (mut service, mut gateway) = start(&network, "bare").await;
    let mut program = gateway.program.take().or_else(|| service.hosts.remove("n1")).unwrap();

    let stop = async {
        gateway.until_total(2).await;
        program.signal("TERM");
    };

    // A stopping host gives up its requests too. With a key, the gateway retries after that, and so has to answer by itself.
    let slow = r#"{"millis":3600000}"#;
    let with_key = ["--data", slow, "--header", "Idempotency-Key: slow"];
    let (plain, (status, body), ()) = join!(
        gateway.post("/increment_slowly", slow),
        curl(gateway.port, "/increment_slowly", &with_key),
        stop
    );

    assert_eq!(plain.0, 504, "{}", plain.1);
    assert!(status == 504 && body.contains("the gateway has stopped"), "{body}");
    assert!(program.exit().await.success());
}

async fn soak_a_poll_of_70_s_outlasts_a_late_failover(transport: Transport) {
    join!(
        poll_through_late_kill(transport, "mailboxes"),
        poll_through_late_kill(transport, "bare-mailboxes")
    );
}

async fn poll_through_late_kill(transport: Transport, node: &str) {
    let network = Network::start(transport, &format!("gateway-long-poll-{node}"));
    let (mut service, gateway) = start(&network, node).await;

    let post = async {
        sleep(Duration::from_secs(35)).await;
        kill_serving_node(&mut service).await;

        sleep(Duration::from_secs(35)).await;
        assert_eq!(gateway.post("/post", r#"{"count":1}"#).await.0, 200);
    };
    assert_eq!(join!(gateway.field("/collect", LONG_POLL, "letter"), post).0, 0);
}
