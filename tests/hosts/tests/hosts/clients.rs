//! The typed client.

use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use maelstrom::{CallError, ErrorCode};
use maelstrom_nats::Options;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional},
    net::{TcpListener, TcpStream},
    time::sleep,
};

use crate::{
    any_client::Client,
    connection::Connection,
    network::{Network, Transport},
    nodes::{self, Counter, Differs, Store},
    service::{Service, THREE, increment, other_than},
    support::{CLIENT_PASSWORD, Program, Server, signal_process, until, until_logged},
};

trials![
    it_has_the_methods_and_errors_of_a_node_or_a_protocol: both,
    no_call_fails_or_runs_twice_while_leaders_are_killed: both,
    a_retry_waits_for_a_slow_handler: both,
    a_request_that_a_stalled_member_has_held_never_runs: both,
    a_request_that_a_stalled_host_has_held_never_runs: both,
    it_avoids_a_silent_host_that_the_server_has_not_noticed: both,
    without_a_majority_it_gets_a_definite_error: both,
    it_repeats_nothing_at_nodes_that_are_not_replicated: both,
    it_sends_nothing_later_that_it_has_given_up: both,
    a_failure_to_connect_names_its_cause,
    a_login_that_meets_a_reload_is_repeated,
];

async fn it_has_the_methods_and_errors_of_a_node_or_a_protocol(transport: Transport) {
    let network = Network::start(transport, "typed");
    let service = Service::founded(&network).await;
    let client = service.client().await;

    client.call(async |store| store.write(1, 7).await).await.unwrap();
    let refused = client.call(async |store| store.cas(1, 8, 9).await).await;
    assert!(matches!(refused, Err(CallError::Handler(Differs { actual: Some(7) }))));

    let counter = Client::<dyn Counter>::of(&service).await;
    let spawned = tokio::spawn(async move { counter.call(async |counter| counter.increment().await).await });
    assert_eq!(spawned.await.unwrap().unwrap(), 1);

    let panicked = client
        .call(async |_| -> maelstrom::Result<()> { std::panic::resume_unwind(Box::new("on purpose")) })
        .await;
    assert_eq!(panicked.unwrap_err().code(), ErrorCode::Crash);

    // The program may end right after a one-way message.
    let send = client.call(async |store| -> maelstrom::Result<()> {
        store.increment_silently();
        Ok(())
    });
    send.await.unwrap();
    drop(client);

    let client = service.client().await;
    until("it arrives", async || {
        (client.call(async |store| store.total().await).await.unwrap() == 2).then_some(())
    })
    .await;
}

async fn no_call_fails_or_runs_twice_while_leaders_are_killed(transport: Transport) {
    let network = Network::start(transport, "failover");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;
    let is_over = std::cell::Cell::new(false);

    let count = async || {
        let mut totals = Vec::new();
        while !is_over.get() {
            totals.push(increment(&client).await);
        }
        totals
    };
    let faults = async {
        for _ in 0..3 {
            let leader = service.until_healthy().await;

            service.kill(&leader);
            service
                .until_status("another leads", |status| {
                    status["leader"].as_str().is_some_and(|new| new != leader)
                })
                .await;
            service.start(&leader, "n1,n2,n3");
        }
        is_over.set(true);
    };

    let mut totals = tokio::join!(join_all((0..8).map(|_| count())), faults).0.concat();
    totals.sort_unstable();
    assert!(totals.len() > 8 && totals.iter().copied().eq(1..=totals.len() as u64));
    assert_eq!(increment(&client).await, totals.len() as u64 + 1);
}

async fn a_retry_waits_for_a_slow_handler(transport: Transport) {
    let network = Network::start(transport, "slow");
    let mut service = Service::from(&network);
    // Alone, so that a busy machine causes no election.
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    let client = service.client().await;

    assert_eq!(client.call(async |store| store.increment_slowly(2_500).await).await.unwrap(), 1);
    assert_eq!(increment(&client).await, 2);
}

async fn a_request_that_a_stalled_member_has_held_never_runs(transport: Transport) {
    hold_a_request(transport, "stalled-member", Program::child).await;
}

async fn a_request_that_a_stalled_host_has_held_never_runs(transport: Transport) {
    hold_a_request(transport, "stalled-host", |host| host.0.id().to_string()).await;
}

/// Stops a process of the leader, with a request on its way through it. That stands for an attempt whose key has expired.
async fn hold_a_request(transport: Transport, test: &str, process: fn(&Program) -> String) {
    let network = Network::with_rare_pings(transport, test);
    let service = Service::founded(&network).await;
    let leader = service.until_healthy().await;

    let mut client = Connection::to_host(&service, &leader).await;

    let process = process(&service.hosts[&leader]);
    signal_process(&process, "STOP");
    client.send(1, "increment", "{}").await;
    client.flush().await;

    // A stalled node has been killed by now.
    sleep(Duration::from_secs(21)).await;
    service.hosts[&leader].signal("CONT");
    until_logged(&service.log(&leader), "has stalled").await;

    service.until_healthy().await;
    assert_eq!(increment(&service.client().await).await, 1);
}

async fn it_avoids_a_silent_host_that_the_server_has_not_noticed(transport: Transport) {
    let network = Network::with_rare_pings(transport, "silent");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());
    service.start_three();
    service.until_healthy().await;

    service.hosts["n1"].signal("STOP");
    let client = service.client().await;

    // A third of the calls to the queue group would fail. One may still go there, if a busy machine lets all statuses expire.
    let all_succeed = async || {
        let calls = client.call(async |store| try_join_all((0..50).map(|_| store.total())).await);
        calls.await.ok()
    };
    assert_eq!(until("50 calls succeed at once", all_succeed).await, [0; 50]);

    let all_succeed_after_a_pause = async || {
        sleep(Duration::from_secs(1)).await;
        all_succeed().await
    };
    assert_eq!(until("an idle client avoids it too", all_succeed_after_a_pause).await, [0; 50]);
}

async fn without_a_majority_it_gets_a_definite_error(transport: Transport) {
    let network = Network::start(transport, "minority");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    let leader = service.until_healthy().await;
    service.kill(&leader);
    service.kill(other_than(&leader));
    service
        .until_status("nobody leads", |status| {
            status["problems"][0].to_string().contains("no leader runs the service")
        })
        .await;

    // The survivor may still pass a request on to its former leader, and then can't know the outcome.
    until("the survivor has noticed", async || {
        let read = client.call(async |store| store.total().timeout(Duration::from_secs(60)).retries(0).await);
        read.await.unwrap_err().is_definite().then_some(())
    })
    .await;

    let patient =
        client.call(async |store| store.increment().timeout(Duration::from_secs(60)).retries(1).await);
    assert_eq!(patient.await.unwrap_err().code(), ErrorCode::TemporarilyUnavailable);

    service.start(&leader, "n1,n2,n3");
    assert_eq!(increment(&client).await, 1);
}

async fn it_repeats_nothing_at_nodes_that_are_not_replicated(transport: Transport) {
    let network = Network::start(transport, "bare");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());
    service.start("n1", "n1,n2");
    let client = service.client().await;

    let impatient =
        client.call(async |store| store.increment_slowly(60_000).timeout(Duration::from_millis(100)).await);
    assert!(!impatient.await.unwrap_err().is_definite());
    assert_eq!(increment(&client).await, 2);

    // A call with an idempotency key is refused, since its retry could reach n2, which would not know the key.
    let keyed = async || client.call(async |store| store.increment().idempotency_key("order").await).await;
    assert_eq!(keyed().await.unwrap_err().code(), ErrorCode::NotSupported);

    service.stop("n1").await;
    service.start("n1", "n1");
    service.until_healthy().await;
    assert_eq!([keyed().await.unwrap(), keyed().await.unwrap()], [3, 3]);
}

async fn it_sends_nothing_later_that_it_has_given_up(transport: Transport) {
    let mut network = Network::start(transport, "outage");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    // Without a server, the outage is that of all hosts.
    network.stop_any_server();
    if transport == Transport::Direct {
        for id in THREE {
            service.stop(id).await;
        }
    }

    until("it notices", async || {
        client
            .call(async |store| store.total().retries(0).await)
            .await
            .unwrap_err()
            .is_definite()
            .then_some(())
    })
    .await;

    // This outlasts the attempts of a connection, so client and hosts have to open new ones.
    let error = client.call(async |store| store.increment().await).await.unwrap_err();
    assert_eq!(error.code(), ErrorCode::TemporarilyUnavailable);

    network.restart_any_server();
    if transport == Transport::Direct {
        service.start_three();
    }

    service.until_healthy().await;
    assert_eq!(increment(&client).await, 1);
}

async fn a_failure_to_connect_names_its_cause() {
    let mut server = Server::start("connect");
    let error = async |options| {
        maelstrom_nats::Client::<Store>::connect(options).await.unwrap_err().text().to_owned()
    };

    assert!(
        error(Options::new(&server.url).user("client", "wrong")).await.contains("refuses the credentials")
    );
    assert!(error(server.client_options().service("a.b")).await.contains("can't be the name of a service"));
    assert!(error(server.client_options().ca("/none")).await.contains("reading /none"));
    assert!(
        error(Options::new(format!("{},http://secret@", server.url)))
            .await
            .starts_with("the URL of NATS server 2")
    );
    assert!(error(server.client_options().service("shop")).await.contains("no host of the service `shop`"));

    // Stopped, and not ended, so that the port stays ours.
    server.program.as_mut().unwrap().signal("STOP");
    assert!(error(server.client_options()).await.contains("can't connect to NATS"));
}

/// A real reload rarely meets a login, so a proxy refuses the first one as the server would.
async fn a_login_that_meets_a_reload_is_repeated() {
    let server = Server::start("refused-once");
    let _service = Service::founded(&server).await;

    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options =
        Options::new(format!("nats://{}", proxy.local_addr().unwrap())).user("client", CLIENT_PASSWORD);
    let address = server.url.trim_start_matches("nats://").to_owned();

    tokio::spawn(async move {
        let (mut first, _) = proxy.accept().await.unwrap();
        first.write_all(b"INFO {}\r\n").await.unwrap();
        first.read_u8().await.unwrap();
        first.write_all(b"-ERR 'Authorization Violation'\r\n").await.unwrap();

        let (mut second, _) = proxy.accept().await.unwrap();
        let mut upstream = TcpStream::connect(address).await.unwrap();
        copy_bidirectional(&mut second, &mut upstream).await
    });

    let client = maelstrom_nats::Client::<Store>::connect(options).await.unwrap();
    assert_eq!(client.call(async |store| store.total().await).await.unwrap(), 0);
}
