//! Calls of the gateway and the typed client while their connection, their host or their service changes.

use std::time::Duration;

use maelstrom::{Durable, Error, ErrorCode, Handle, Result};
use tokio::{
    join,
    time::{sleep, timeout},
};

use crate::{
    any_client::Client,
    connection::Connection,
    curl::{curl, status_of},
    gateway::{Gateway, service_of},
    network::{Network, Transport},
    service::Service,
    support::{CONFIGURATION, Server, WAIT_TIMEOUT, until},
};

trials![
    polls_get_what_they_took_after_a_restart_of_nats,
    a_call_without_a_key_ends_after_a_restart_of_nats,
    the_gateway_does_not_retry_the_error_of_a_handler: both,
    a_follow_up_gets_a_reply_and_starts_nothing: both,
    clients_leave_a_server_without_hosts,
    clients_leave_a_server_in_lame_duck_mode,
    a_client_notices_that_its_service_is_replicated: both,
    an_idle_gateway_reports_an_outage_refuses_calls_and_recovers,
    a_gateway_that_may_not_probe_is_healthy,
    soak_polls_get_what_they_took_after_their_keys_allow_no_retry,
];

const FOR_EVER: Duration = Duration::from_secs(3_600);

#[derive(Default)]
pub(crate) struct Desk {
    total: Durable<u64>,
    is_open: Durable<bool>,
    refusals: u64,
}

#[maelstrom::node(atomic, durable(total, is_open), volatile(refusals))]
impl Desk {
    #[rpc(reply(total))]
    fn increment(&mut self) -> u64 {
        *self.total += 1;
        *self.total
    }

    #[rpc(reply(total))]
    fn total(&self) -> u64 {
        *self.total
    }

    /// Takes a ticket at once, and replies when the desk opens.
    #[rpc(reply(ticket))]
    async fn queue(node: &Handle<Self>) -> u64 {
        let ticket = node.with(Self::increment);

        node.until(FOR_EVER, |desk| *desk.is_open).await;
        ticket
    }

    #[rpc]
    fn open(&mut self) {
        *self.is_open = true;
    }

    #[rpc]
    fn refuse(&mut self) -> Result<()> {
        self.refusals += 1;
        Err(Error::temporarily_unavailable(self.refusals))
    }

    #[rpc]
    async fn refuse_slowly(node: &Handle<Self>) -> Result<()> {
        node.until(Duration::from_secs(4), |_| false).await;
        Err(Error::temporarily_unavailable("closed"))
    }
}

/// A member is alone, so that a busy machine causes no election.
async fn start(network: impl Into<Service>, node: &str) -> Service {
    let mut service = service_of(network, node);
    service.start("n1", "n1");

    if node == "desk" {
        service.operate(&["init"]).await.unwrap();
    }
    service.until_healthy().await;
    service
}

async fn until_healthz(gateway: &Gateway, status: u16) {
    until("/healthz changes", async || {
        (status_of(gateway.port, "/healthz", &[]).await == status).then_some(())
    })
    .await;
}

async fn polls_get_what_they_took_after_a_restart_of_nats() {
    restart_under_polls("desk", 4).await;
    restart_under_polls("bare-desk", 4).await;
}

async fn soak_polls_get_what_they_took_after_their_keys_allow_no_retry() {
    join!(restart_under_polls("desk", 65), restart_under_polls("bare-desk", 65));
}

async fn restart_under_polls(node: &str, seconds: u64) {
    let mut server = Server::start(&format!("restart-{node}-{seconds}"));
    let service = start(&server, node).await;
    let gateway = Gateway::start(&service).await;
    let client = Client::<Desk>::of(&service).await;

    let restart = async {
        gateway.until_total(3).await;
        sleep(Duration::from_secs(seconds)).await;

        server.restart();
        assert_eq!(gateway.post("/open", "").await.0, 200);
    };
    let (plain, keyed, typed, ()) = join!(
        gateway.post("/queue", ""),
        curl(gateway.port, "/queue", &["-d{}", "-HIdempotency-Key:a"]),
        timeout(
            WAIT_TIMEOUT,
            client.call(async |desk| desk.queue().timeout(FOR_EVER).at_most_once().retries(20).await)
        ),
        restart,
    );

    let response = |ticket| (200, format!("{{\"type\":\"queue_ok\",\"ticket\":{ticket}}}\n"));
    let mut responses = [plain, keyed, response(typed.unwrap().unwrap())];
    responses.sort();
    assert_eq!(responses, [1, 2, 3].map(response), "{node}");
}

async fn a_call_without_a_key_ends_after_a_restart_of_nats() {
    let mut server = Server::start("restart-without-key");
    let service = start(&server, "bare").await;
    let gateway = Gateway::start(&service).await;
    let client = service.client().await;

    let restart = async {
        gateway.until_total(2).await;
        server.restart();
    };
    let ((status, body), typed, ()) = join!(
        gateway.post("/increment_slowly", r#"{"millis":3600000}"#),
        timeout(
            WAIT_TIMEOUT,
            client.call(async |store| store.increment_slowly(3_600_000).timeout(FOR_EVER).await)
        ),
        restart,
    );

    assert!(status == 504 && body.contains("has lost its connection"), "{body}");
    assert_eq!(typed.unwrap().unwrap_err().code(), ErrorCode::Timeout);
}

async fn the_gateway_does_not_retry_the_error_of_a_handler(transport: Transport) {
    let refusal = |text| (503, format!("{{\"type\":\"error\",\"code\":11,\"text\":\"{text}\"}}\n"));

    for node in ["desk", "bare-desk"] {
        let network = Network::with_rare_pings(transport, &format!("refusing-{node}"));
        let service = start(&network, node).await;
        let gateway = Gateway::start(&service).await;

        assert_eq!(gateway.post("/refuse", "").await, refusal("1"));
        assert_eq!(gateway.post("/refuse_slowly", "").await, refusal("closed"));

        let client = Client::<Desk>::of(&service).await;
        let error =
            client.call(async |desk| desk.refuse().timeout(WAIT_TIMEOUT).retries(2).await).await.unwrap_err();
        assert!(error.text() == "4" && error.fields().is_empty(), "{error:?}");
    }
}

async fn a_follow_up_gets_a_reply_and_starts_nothing(transport: Transport) {
    const FOLLOW_UP: &str = r#"[{"follow_up": "a#7"}, {}]"#;

    let network = Network::with_rare_pings(transport, "follow-up");
    let service = start(&network, "bare-desk").await;
    let mut client = Connection::to_service(&service).await;

    assert_eq!(client.request("increment", FOLLOW_UP).await["code"], 10);
    assert_eq!(client.request("increment", r#"[["a", 7], {}]"#).await["total"], 1);
    assert_eq!(client.request("increment", FOLLOW_UP).await["total"], 1);
}

async fn clients_leave_a_server_without_hosts() {
    let (first, mut second) = (Server::start("lonely-first"), Server::start("lonely-second"));
    let mut service = start(&first, "desk").await;
    second.program = None;

    service.variables.insert("NATS_URL", format!("{},{}", first.url, second.url));
    let gateway = Gateway::start(&service).await;
    let client = Client::<Desk>::of(&service).await;

    second.restart();
    service.stop("n1").await;
    service.variables.insert("NATS_URL", second.url.clone());
    service.start("n1", "n1");

    assert_eq!(client.call(async |desk| desk.increment().await).await.unwrap(), 1);
    assert_eq!(gateway.field("/increment", "", "total").await, 2);
}

/// Each server has a service of its own, whose total tells where a client is.
async fn clients_leave_a_server_in_lame_duck_mode() {
    let patient = format!("{CONFIGURATION}lame_duck_grace_period: \"10m\"\nlame_duck_duration: \"20m\"\n");
    let first = Server::with_configuration("lame-first", &patient);
    let mut second = Server::start("lame-second");
    let mut service = start(&first, "bare-desk").await;
    second.program = None;

    service.variables.insert("NATS_URL", format!("{},{}", first.url, second.url));
    let gateway = Gateway::start(&service).await;
    let client = Client::<Desk>::of(&service).await;
    assert_eq!(gateway.field("/increment", "", "total").await, 1);

    second.restart();
    let _other = start(&second, "bare-desk").await;
    first.program.as_ref().unwrap().signal("USR2");

    gateway.until_total(0).await;
    until("it moves", async || {
        client.call(async |desk| desk.total().await).await.ok().filter(|total| *total == 0)
    })
    .await;
}

async fn a_client_notices_that_its_service_is_replicated(transport: Transport) {
    let network = Network::start(transport, "one-to-replicated");
    let mut service = start(&network, "bare").await;
    let client = service.client().await;

    service.stop("n1").await;
    std::fs::remove_dir_all(network.directory.join("n1")).unwrap();
    let mut service = service_of(&network, "replicated");
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    until("it serves", async || client.call(async |store| store.total().await).await.ok()).await;

    // The only attempt at a plain node would time out.
    assert_eq!(client.call(async |store| store.increment_slowly(6_000).await).await.unwrap(), 1);
}

async fn an_idle_gateway_reports_an_outage_refuses_calls_and_recovers() {
    let mut server = Server::start("old-password");
    let service = start(&server, "bare-desk").await;
    let gateway = Gateway::start(&service).await;

    let file = server.directory.join(format!("nats-{}.conf", server.url.rsplit(':').next().unwrap()));
    let gauge = async || {
        curl(gateway.metrics_port.unwrap(), "/metrics", &[]).await.1.lines().last().unwrap().to_owned()
    };

    until_healthz(&gateway, 200).await;
    assert_eq!(gauge().await, r#"maelstrom_gateway_healthy{service="maelstrom"} 1"#);

    std::fs::write(&file, CONFIGURATION.replace("$CLIENT_PASSWORD", "another")).unwrap();
    server.restart();
    gateway.until_logged(&service, "refuses the credentials").await;
    until_healthz(&gateway, 503).await;
    assert_eq!(gauge().await, r#"maelstrom_gateway_healthy{service="maelstrom"} 0"#);

    until("a call is refused without an attempt", async || {
        let (status, body) = gateway.post("/increment", "").await;

        assert_eq!(status, 503);
        body.contains(r#""text":"NATS refuses the credentials"#).then_some(())
    })
    .await;

    std::fs::write(&file, CONFIGURATION).unwrap();
    server.restart();
    until_healthz(&gateway, 200).await;
    gateway.until_logged(&service, "the outage has ended").await;
    assert_eq!(gateway.field("/increment", "", "total").await, 1);
}

async fn a_gateway_that_may_not_probe_is_healthy() {
    for publish in [r#"["hosts", "direct.*.increment"]"#, r#"["hosts", "request.increment"]"#] {
        let server = crate::permissions::server_with("no-probe", publish, "_INBOX.>");
        let mut service = start(&server, "bare-desk").await;
        let gateway = Gateway::start(&service).await;

        until_healthz(&gateway, 200).await;
        assert_eq!(gateway.field("/increment", "", "total").await, 1);

        service.stop("n1").await;
        until_healthz(&gateway, 503).await;
    }
}
