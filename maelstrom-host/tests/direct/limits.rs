//! Tests of resource limits: whatever one caller sends, or fails to send or read, it disturbs no other caller.

use std::{
    io,
    iter::repeat_with,
    sync::atomic::{AtomicU64, Ordering},
    thread,
    time::{Duration, Instant},
};

use fastrand::Rng;
use futures_util::future::{join_all, try_join_all};
use maelstrom_host::Client;
use serde_json::json;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    select,
    time::sleep,
    try_join,
};

use crate::{
    nodes::{Counter, LONG_BYTES},
    service::Service,
    support::{Host, WAIT_TIMEOUT, assert_says, http, until},
    wire::{DISCOVERY, HELLO, LINE, OPERATION, RELAY, REQUEST, STATUS_POLL, Wire, frame},
};

trials![
    a_follower_reports_an_outage_while_its_leader_loads,
    a_burst_of_replies_reaches_all_who_read,
    generated_bytes_at_each_port_disturb_no_other_caller,
    idle_sockets_are_closed_and_keep_nobody_out,
    surplus_connections_keep_no_other_holder_out,
    an_oversized_frame_is_refused_by_its_length,
    unfinished_requests_and_unread_replies_share_one_limit,
    a_client_that_does_not_read_loses_its_connection,
    both_sides_notice_silence,
    a_client_does_not_fall_silent_during_a_burst_of_calls,
    a_long_line_is_not_overtaken_and_holds_up_nothing_else,
];

async fn generated_bytes_at_each_port_disturb_no_other_caller() {
    let (service, [host]) = Service::replicated().await;
    let mut rng = Rng::with_seed(1);

    let before_tls: [(u16, &[u8]); 3] = [
        (service.ports[0], b"\x16\x03\x01\x00\x2f\x01\x00\x00\x2b\x03\x03 thirty-two bytes of randomness \0\0\x02\x13\x01\x01\0\0\0"),
        (host.http, b"POST /any HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n"),
        (host.metrics, b"GET /metrics HTTP/1.1\r\nhost: a\r\ncontent-length: 0\r\n\r\n"),
    ];
    let hello = frame(HELLO, 1, "", br#"{"purpose":"requests","run":""}"#);
    let line = r#"{"src":"n1","dest":"n1","body":{"type":"$replicated.vote","version":1,"content":{}}}"#;
    let after_hello = [
        ("client", "requests", REQUEST, "any", r#"["key",{"a":[1,"b"]}]"#, DISCOVERY),
        ("operator", "operations", OPERATION, "read_backup", r#"{"backup":1}"#, STATUS_POLL),
        ("n1", "lines", LINE, "", line, STATUS_POLL),
        ("n1", "lines", RELAY, "_INBOX.1.1", "{}", STATUS_POLL),
    ];

    let noise = async {
        for _ in 0..40 {
            for (port, sample) in before_tls.repeat(4) {
                let mut socket = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
                socket.write_all(&mutate(sample, &mut rng)).await.ok();
            }
            service.secure(Some("client")).await.write(&mutate(&hello, &mut rng)).await;

            for (folder, purpose, kind, name, payload, question) in after_hello {
                let mut wire = service.connect(folder, purpose).await.unwrap();

                for id in 0..10 {
                    wire.write(&frame(kind, id, name, &mutate(payload.as_bytes(), &mut rng))).await;
                }
                assert!(wire.ask(question, "", "").await.is_some());

                wire.write(&mutate(&frame(kind, 0, name, payload.as_bytes()), &mut rng)).await;
            }
        }
    };
    service.under_load(&host, noise).await;

    service.until_healthy().await;
    until("metrics", async || http(host.metrics, "GET /metrics", "").await.ok()).await;
    assert!(!host.log().contains("panicked") && !host.log().contains("is restarted"));
}

async fn idle_sockets_are_closed_and_keep_nobody_out() {
    let (service, host) = Service::with_one_host(2, "witness").await;

    // All at once, or the first ones could time out before there are too many.
    let idle =
        try_join_all((0..600).map(|_| TcpStream::connect(("127.0.0.1", service.ports[0])))).await.unwrap();
    let mut without_hello = service.secure(Some("client")).await;

    host.until_logged("too many handshakes").await;
    assert_all_are_served(&service).await;

    without_hello.until_closed().await;
    for mut socket in idle {
        assert!(socket.read_u8().await.is_err());
    }
}

async fn surplus_connections_keep_no_other_holder_out() {
    let (service, host) = Service::with_one_host(3, "witness").await;
    service.shell.run("issue shop client greedy").await;
    service.shell.run("issue shop operator eager").await;

    let mut open = Vec::new();
    for (folder, purpose, limit) in
        [("shop/n3", "lines", 32), ("shop/eager", "operations", 32), ("shop/greedy", "requests", 1_024)]
    {
        let mut accepted = Vec::new();
        let mut refusals = Vec::new();

        // A thousand handshakes can take minutes on a busy machine, so their number is limited and not their time.
        while !refusals.iter().any(|refusal: &String| refusal.contains(&format!("all {limit} connections"))) {
            let attempts = accepted.len() + refusals.len();
            assert!(attempts < 2 * limit + 1_000, "{} are accepted: {:?}", accepted.len(), refusals.last());

            for outcome in join_all((0..20).map(|_| service.connect(folder, purpose))).await {
                outcome.map_or_else(|refusal| refusals.push(refusal), |wire| accepted.push(wire));
            }
        }

        // On a busy machine, a connection may have gone idle and freed its slot for another.
        let question = if purpose == "requests" { DISCOVERY } else { STATUS_POLL };
        let answers = join_all(accepted.iter_mut().map(|wire| wire.ask(question, "", ""))).await;
        let served = answers.iter().flatten().count();

        assert!((served..=accepted.len()).contains(&limit), "{served} of {} are served", accepted.len());
        open.push(accepted);
    }

    assert_all_are_served(&service).await;

    // A connection is evicted only while all slots are taken, so the greedy client refills those that have gone idle.
    for attempt in 0.. {
        if host.log().contains("closed the connection of the client `greedy`") {
            break;
        }
        assert!(attempt < 200, "no connection of the greedy client was evicted");

        let refills = join_all((0..20).map(|_| service.connect("shop/greedy", "requests"))).await;
        open.push(refills.into_iter().flatten().collect());
        open.push(vec![service.connect("client", "requests").await.unwrap()]);
    }
}

async fn an_oversized_frame_is_refused_by_its_length() {
    let (service, host) = Service::with_one_host(2, "witness").await;

    for (folder, purpose, limit) in
        [("client", "requests", 8_u32), ("shop/n2", "lines", 64), ("operator", "operations", 64)]
    {
        let mut wire = service.connect(folder, purpose).await.unwrap();

        wire.write(&((limit << 20) + 1_000).to_be_bytes()).await;
        wire.until_closed().await;
        host.until_logged(&format!("it has sent a frame of over {} KiB", limit << 10)).await;
    }

    service.secure(Some("client")).await.write(&5_000_u32.to_be_bytes()).await;
    host.until_logged("it has sent a frame of over 4 KiB").await;

    // The node has handled the request, so the error is indefinite.
    let mut wire = service.connect("client", "requests").await.unwrap();
    let reply = wire.ask(REQUEST, "text", r#"{"bytes":9000000}"#).await.unwrap();

    assert_eq!(reply["code"], 13);
    assert_says(&reply.to_string(), "the limit is 8 MiB");
}

async fn unfinished_requests_and_unread_replies_share_one_limit() {
    let (service, host) = Service::with_one_host(2, "witness").await;
    let mut bystander = service.connect("client", "requests").await.unwrap();

    // These connections' pings count as further bytes of the unfinished request, so none of them looks idle.
    let request = frame(REQUEST, 0, "any", &vec![0; 8 << 20]);
    let mut open = Vec::new();

    for _ in 0..31 {
        let wire = service.connect("client", "requests").await.unwrap();
        wire.write(&request[..request.len() - 100_000]).await;
        open.push(wire);
    }

    service.shell.run("issue shop client deaf").await;
    let deaf = service.connect("shop/deaf", "requests").await.unwrap();
    for id in 0..4 {
        deaf.send(REQUEST, id, "text", r#"{"bytes":7000000}"#).await;
    }

    host.until_logged("the client `deaf` at 127.0.0.1: clients have over 256 MiB").await;
    assert_eq!(bystander.ask(REQUEST, "text", r#"{"bytes":100000}"#).await.unwrap()["type"], "text_ok");
    assert_all_are_served(&service).await;
}

async fn a_burst_of_replies_reaches_all_who_read() {
    let (service, host) = Service::with_one_host(1, "witness").await;

    for (count, bytes) in [(1_000, 50_000), (100, 1_000_000)] {
        let request = json!({"bytes": bytes, "count": count}).to_string();

        let replies =
            try_join_all((0..count).map(|_| http(host.http, "POST /gather", &request))).await.unwrap();
        assert!(replies.iter().all(|reply| reply.len() > bytes));

        let mut wire = service.connect("client", "requests").await.unwrap();
        for id in 0..count {
            wire.send(REQUEST, id, "gather", &request).await;
        }

        // The replies pile up meanwhile.
        sleep(Duration::from_secs(2)).await;
        for id in 0..count {
            assert_eq!(wire.reply_to(id).await.unwrap()["type"], "text_ok");
        }
    }
}

async fn a_client_that_does_not_read_loses_its_connection() {
    let (service, host) = Service::with_one_host(2, "witness").await;
    service.shell.run("issue shop client deaf").await;
    let is_connected =
        async || Some(http(host.metrics, "GET /metrics", "").await.ok()?.contains(r#""deaf""#));

    let deaf = service.connect("shop/deaf", "requests").await.unwrap();
    until("the connection", async || is_connected().await?.then_some(())).await;

    deaf.send(REQUEST, 0, "text", r#"{"bytes":8000000}"#).await;
    assert_all_are_served(&service).await;

    until("its end", async || (!is_connected().await?).then_some(())).await;
}

async fn both_sides_notice_silence() {
    let (service, host) = Service::with_one_host(2, "witness").await;
    let listener = TcpListener::bind(("127.0.0.1", service.ports[1])).await.unwrap();
    let mut idle = service.connect("client", "requests").await.unwrap();

    let mut silent = [
        service.connect("client", "requests").await.unwrap(),
        service.connect("shop/n2", "lines").await.unwrap(),
        Wire::accept_lines(&listener, &service.path("shop/n2")).await,
        Wire::accept_lines(&listener, &service.path("shop/n2")).await,
    ];
    silent.iter_mut().for_each(Wire::fall_silent);
    silent[0].write(&frame(REQUEST, 0, "any", b"{}")[..9]).await;

    join_all(silent.iter_mut().map(Wire::until_closed)).await;
    host.until_logged("it has fallen silent").await;
    assert!(idle.ask(DISCOVERY, "", "").await.is_some());
    Wire::accept_lines(&listener, &service.path("shop/n2")).await;
}

async fn a_client_does_not_fall_silent_during_a_burst_of_calls() {
    static STARTED: AtomicU64 = AtomicU64::new(0);

    let (service, host) = Service::with_one_host(1, "durable").await;
    let client = Client::<Counter>::connect(service.path("client")).await.unwrap();

    // Together they occupy the client's thread for 8 s. None is retried.
    let began = Instant::now();
    let calls = (0..2_000).map(|_| {
        client.call(async move |counter| {
            let end = Duration::from_millis(4 * STARTED.fetch_add(1, Ordering::Relaxed));
            thread::sleep(end.saturating_sub(began.elapsed()));

            counter.add(1).timeout(WAIT_TIMEOUT).await
        })
    });

    try_join_all(calls).await.unwrap();
    assert_eq!(host.add(0).await, 2_000);
}

async fn a_long_line_is_not_overtaken_and_holds_up_nothing_else() {
    let service = Service::new(3).await;
    let n2 = TcpListener::bind(("127.0.0.1", service.ports[1])).await.unwrap();
    let n3 = TcpListener::bind(("127.0.0.1", service.ports[2])).await.unwrap();
    let host = service.start("n1", "talker");

    let accept = async |listener, folder| {
        let folder = service.path(folder);
        [Wire::accept_lines(listener, &folder).await, Wire::accept_lines(listener, &folder).await]
    };

    // This node never tells its status, so its host starts all over after a while.
    let [first, second] = until("all lines", async || {
        let (mut to_n2, mut to_n3) = (accept(&n2, "shop/n2").await, accept(&n3, "shop/n3").await);
        host.until_logged("started n1").await;

        let wire = service.connect("shop/n2", "lines").await.ok()?;
        wire.send(LINE, 0, "", r#"{"src":"n2","dest":"n1","body":{"type":"talk"}}"#).await;

        // The long line is still unread.
        let ((link, first), _) = try_join!(next_line(&mut to_n2), next_line(&mut to_n3)).ok()?;
        while to_n2[1 - link].next().await.ok()?.0.kind != STATUS_POLL {}

        to_n2[link].read(first).await.ok()?;
        Some([first, to_n2[link].until_line().await.ok()?])
    })
    .await;

    assert!(first > LONG_BYTES && second < 100, "{first}, {second}");
}

/// Returns the position of the link on which a line begins, and that line's length.
async fn next_line([one, other]: &mut [Wire; 2]) -> io::Result<(usize, usize)> {
    select! {
        bytes = one.until_line() => Ok((0, bytes?)),
        bytes = other.until_line() => Ok((1, bytes?)),
    }
}

async fn assert_all_are_served(service: &Service) {
    for (folder, purpose, kind) in [
        ("client", "requests", REQUEST),
        ("shop/n2", "lines", STATUS_POLL),
        ("operator", "operations", STATUS_POLL),
    ] {
        let mut wire = service.connect(folder, purpose).await.unwrap();
        assert_ne!(wire.ask(kind, "text", r#"{"bytes":1}"#).await.unwrap()["type"], "error");
    }
}

fn mutate(sample: &[u8], rng: &mut Rng) -> Vec<u8> {
    let mut bytes = sample.to_vec();

    for _ in 0..rng.usize(1..4) {
        let start = rng.usize(..=bytes.len());
        let end = bytes.len().min(start + rng.choice([0, 1, 1, 4, 1_000]).unwrap());
        let length = rng.choice([0, 1, end - start, end - start, 2_000]).unwrap();
        let only = rng.choice(*b"\0\xff\n[\"\\9").filter(|_| rng.bool());

        bytes.splice(start..end, repeat_with(|| only.unwrap_or_else(|| rng.u8(..))).take(length));
    }
    bytes
}

async fn a_follower_reports_an_outage_while_its_leader_loads() {
    let (service, hosts) = Service::replicating::<3>("slow-loader").await;
    let mut hosts = Vec::from(hosts);
    hosts[0].add(50_000).await;

    let log = hosts[0].log();
    let leader: usize = log
        .lines()
        .rfind(|line| line.contains("the leader of term"))
        .unwrap()
        .rsplit('n')
        .next()
        .unwrap()
        .parse()
        .unwrap();
    std::fs::write(service.path("slow"), "").unwrap();
    hosts.remove(leader - 1).stop().await;

    let has_noticed = |host: &&Host| host.log().contains("wait while it loads the data");
    let follower = until("a follower notices the load", async || hosts.iter().find(has_noticed)).await;
    follower.until_logged("an outage has begun").await;

    std::fs::remove_file(service.path("slow")).unwrap();
    follower.until_logged("the outage has ended, after at least").await;
    assert_eq!(follower.add(0).await, 50_000);
}
