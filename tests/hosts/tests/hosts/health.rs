//! Tests that `status`, `/healthz` and `$probe` fail while clients are not served, and that hosts repair what they can.

use std::{fs, time::Duration};

use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::{
    any_client::JsonClient,
    connection::Connection,
    metrics::{start, sum, until_health},
    network::{Network, Transport},
    nodes,
    raw_client::{Publication, RawClient},
    service::{Service, THREE, increment},
    slow_link::Link,
    support::{
        CLIENT_PASSWORD, CONFIGURATION, Server, WAIT_TIMEOUT, client_options, empty_directory, free_port,
        signal_process, until, until_logged,
    },
};

trials![
    each_wrong_permission_shows_until_it_is_corrected,
    probes_leave_no_trace_and_need_no_further_permission: both,
    a_node_that_hangs_or_keeps_crashing_shows_until_it_is_steady: both,
    a_host_leaves_a_server_without_routes_and_reports_missing_ones,
    a_silent_server_does_not_count_against_the_others,
    no_request_is_lost_or_doubled_when_a_host_leaves_a_lame_duck,
    a_host_learns_a_reloaded_max_payload,
];

const ONLY_RESPONSES: &str = r#"publish: ["node.>", "operator.>", "_INBOX.>"], allow_responses: true"#;

fn with_node_permissions(permissions: &str) -> String {
    CONFIGURATION.replace("$NODE_PASSWORD }", &format!("$NODE_PASSWORD, permissions: {{ {permissions} }} }}"))
}

fn with_routes(own: u16, others: &[u16]) -> String {
    let routes: Vec<String> = others.iter().map(|port| format!("nats://127.0.0.1:{port}")).collect();
    format!("{CONFIGURATION}\ncluster {{ name: test, listen: \"127.0.0.1:{own}\", routes: {routes:?} }}\n")
}

/// Returns a service of one durable node, and the port of its metrics.
async fn single(network: impl Into<Service>) -> (Service, u16) {
    let mut service = network.into();
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());

    let port = start(&mut service, "n1", "n1");
    until_health(port, 200).await;
    (service, port)
}

async fn until_found(service: &Service, list: &str, text: &str) {
    service.until_status(text, |status| status[list].to_string().contains(text)).await;
}

async fn request(server: &Server, subject: &str) -> Value {
    RawClient::connect(server, "client", CLIENT_PASSWORD).await.request(subject, "").await
}

async fn each_wrong_permission_shows_until_it_is_corrected() {
    let server = Server::start("wrong-permissions");
    let (service, port) = single(&server).await;

    let faults = [
        (r#"subscribe: { deny: "request.>" }"#, "subscribe to `request.>`", false),
        (r#"subscribe: { deny: "direct.>" }"#, "subscribe to `direct.", false),
        (r#"subscribe: { deny: "hosts" }"#, "subscribe to `hosts`", false),
        (r#"publish: { deny: "_R_.>" }"#, "publish replies", false),
        (r#"publish: ["node.>", "operator.>", "_INBOX.>"]"#, "publish replies", true),
    ];
    for ((permissions, problem, needs_client), total) in faults.into_iter().zip(1..) {
        server.reload(&with_node_permissions(permissions));

        until("it is unhealthy", async || {
            if needs_client {
                let mut client = RawClient::connect(&server, "client", CLIENT_PASSWORD).await;
                client.publish(&Publication::new("request.total", "_INBOX.lost", "")).await;
                client.flush().await;
            }
            (sum(port, "healthy", "").await == 0).then_some(())
        })
        .await;
        until_health(port, 503).await;
        until_found(&service, "problems", problem).await;

        server.reload(CONFIGURATION);
        service.until_healthy().await;
        until_health(port, 200).await;

        assert_eq!(increment(&service.client().await).await, total);
        assert_eq!(request(&server, "request.total").await["total"], total);
    }

    server.reload(&with_node_permissions(r#"subscribe: { deny: ">" }"#));
    until_health(port, 503).await;
    server.reload(CONFIGURATION);
    service.until_healthy().await;
}

async fn probes_leave_no_trace_and_need_no_further_permission(transport: Transport) {
    let network =
        Network::with_configuration(transport, "quiet-probes", &with_node_permissions(ONLY_RESPONSES));
    let mut service = Service::from(&network);
    let ports = THREE.map(|id| start(&mut service, id, "n1,n2,n3"));
    service.init().await;

    let data = async || {
        let backup = service.operate(&["backup", "-"]).await.unwrap();
        backup.lines().filter(|line| line.starts_with('[')).collect::<String>()
    };
    let before = data().await;

    // By then, a probe that never succeeds would show.
    sleep(Duration::from_secs(8)).await;
    service.until_healthy().await;
    until("a client's probe succeeds", async || {
        (Connection::to_host(&service, "n1").await.request("$probe", "").await["type"] == "$probe_ok")
            .then_some(())
    })
    .await;

    assert_eq!(data().await, before);
    for (id, port) in THREE.into_iter().zip(ports) {
        let log = fs::read_to_string(service.log(id)).unwrap();

        assert!(!["$probe", "$once", "does not let"].iter().any(|text| log.contains(text)), "{log}");
        assert_eq!(sum(port, "requests_total", "").await, 0);
    }
    assert_eq!(increment(&service.client().await).await, 1);
}

async fn a_node_that_hangs_or_keeps_crashing_shows_until_it_is_steady(transport: Transport) {
    let network = Network::start(transport, "unsteady");
    let (service, port) = single(&network).await;
    let signal = |name| signal_process(&service.hosts["n1"].child(), name);

    for restarts in 1..=3 {
        signal("KILL");
        until("it restarts", async || (sum(port, "restarts_total", "").await == restarts).then_some(()))
            .await;
        until_health(port, 200).await;
    }
    until_found(&service, "problems", "n1 keeps crashing").await;

    signal("STOP");
    until_logged(&service.log("n1"), "does not serve its clients").await;
    until_health(port, 503).await;
    until_found(&service, "problems", "requests get no reply").await;
    assert_eq!(Connection::to_service(&service).await.request("$probe", "").await["code"], 11);

    signal("CONT");
    service.until_healthy().await;
}

async fn a_host_leaves_a_server_without_routes_and_reports_missing_ones() {
    let directory = empty_directory("lost-routes");
    let ports = [free_port(), free_port()];
    let lonely = Server::in_directory(directory.clone(), CONFIGURATION);
    let mut others = ports.map(|port| Server::in_directory(directory.clone(), &with_routes(port, &ports)));
    for server in &mut others {
        server.program = None;
    }

    let (service, port) = single(Service::new(
        &format!("{},{},{}", lonely.url, others[0].url, others[1].url),
        &lonely.directory,
    ))
    .await;
    until_found(&service, "problems", "n1 can use only 1 of 3 NATS servers").await;
    until("the gauge has them", async || (sum(port, "nats_servers", "down").await == 2).then_some(())).await;

    others.iter_mut().for_each(Server::restart);
    until_logged(&service.log("n1"), "leaving a server").await;
    until_found(
        &service,
        "notes",
        &lonely.url.replace("nats://", "2 of 3 NATS servers: check the routes of "),
    )
    .await;

    // The connection for clients follows that of the members.
    let client = JsonClient::of(&Service::from(&others[0])).await;
    assert_eq!(client.until_ok(None, "total", json!({})).await["total"], 0);

    // The operator begins at any of the three.
    for _ in 0..6 {
        let (Ok(said) | Err(said)) = service.operate(&["status"]).await;
        assert!(said.starts_with("NODE"), "{said}");
    }
}

async fn a_silent_server_does_not_count_against_the_others() {
    let directory = empty_directory("silent-server-of-three");
    let ports = [free_port(), free_port(), free_port()];
    let servers = ports.map(|port| Server::in_directory(directory.clone(), &with_routes(port, &ports)));
    let (service, _) =
        single(Service::new(&servers.each_ref().map(|server| &*server.url).join(","), &servers[0].directory))
            .await;

    servers[2].program.as_ref().unwrap().signal("STOP");
    let named = servers[2].url.trim_start_matches("nats://");

    service
        .until_status("it is only a note", |status| {
            let notes = status["notes"].to_string();
            status["is_healthy"] == true && notes.contains(named) && !notes.contains("routes")
        })
        .await;
}

async fn no_request_is_lost_or_doubled_when_a_host_leaves_a_lame_duck() {
    const REQUESTS: u64 = 600;

    let directory = empty_directory("lame-duck-load");
    let ports = [free_port(), free_port()];
    let [first, second] = ports.map(|port| {
        let times = r#"lame_duck_grace_period: "1h", lame_duck_duration: "2h""#;
        Server::in_directory(
            directory.clone(),
            &(with_routes(port, &ports).replace("\"1s\"", "\"1h\"") + times),
        )
    });

    let link = Link { bytes_per_s: 10_000_000, delay: Duration::from_millis(20) };
    let (mut service, _) = single(Service::new(&link.to(&first.url), &first.directory)).await;
    service.variables.insert("NATS_URL", second.url.clone());
    service.until_healthy().await;

    let client = client_options().request_timeout(Some(WAIT_TIMEOUT)).connect(&first.url).await.unwrap();
    let requests = (0..REQUESTS).map(async |number| {
        sleep(Duration::from_millis(5 * number)).await;
        if number == 50 {
            first.program.as_ref().unwrap().signal("USR2");
        }
        client.request("request.increment", "".into()).await.unwrap();
    });

    join_all(requests).await;
    assert_eq!(increment(&service.client().await).await, REQUESTS + 1);
}

async fn a_host_learns_a_reloaded_max_payload() {
    let server = Server::start("reloaded-payload");
    let (service, _) = single(&server).await;
    service.client().await.call(async |store| store.fill(1, 200_000).await).await.unwrap();

    let client =
        client_options().request_timeout(Some(Duration::from_secs(2))).connect(&server.url).await.unwrap();
    for (limit, expected) in [("100000", "max_payload is 100000"), ("8MB", "text_ok")] {
        server.reload(&CONFIGURATION.replace("8MB", limit));

        until(expected, async || {
            let reply = client.request("request.text", r#"{"key":1}"#.into()).await.ok()?;
            String::from_utf8_lossy(&reply.payload).contains(expected).then_some(())
        })
        .await;
    }
}
