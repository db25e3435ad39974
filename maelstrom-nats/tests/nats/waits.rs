//! Long polls through the typed client.

use std::{future::pending, time::Duration};

use futures_util::{FutureExt, future::join_all};
use maelstrom::{DurableMap, Handle};
use maelstrom_nats::Client;
use tokio::{
    join,
    task::unconstrained,
    time::{sleep, timeout},
};

use crate::{
    nodes,
    service::Service,
    support::{PATIENCE, Server, signal_process},
};

trials![
    waits_continue_after_a_failover_without_their_timeout,
    unfinished_calls_leave_room_for_another_function,
    soak_more_waits_than_a_client_runs_leave_room_for_its_write,
    soak_a_wait_of_30_s_ends_with_the_defaults,
    soak_a_wait_of_30_s_ends_after_a_late_crash,
];

const WAIT: Duration = Duration::from_secs(30);
const FOR_EVER: Duration = Duration::from_secs(3_600);
/// More calls of one function than a client runs at a time.
const MANY: u64 = 4_200;

#[derive(Default)]
pub(crate) struct Mailboxes {
    letters: DurableMap<u64, u64>,
}

#[maelstrom::node(atomic, durable(letters))]
impl Mailboxes {
    #[rpc]
    fn post(&mut self, count: u64) {
        for letter in 0..count {
            self.letters.insert(letter, letter);
        }
    }

    #[rpc(reply(letter))]
    async fn collect(node: &Handle<Self>, wait: Duration) -> Option<u64> {
        node.until(wait, |node| !node.letters.is_empty()).await;
        node.with(|node| node.letters.pop_first()).map(|(_, letter)| letter)
    }
}

async fn start(server: &Server) -> (Service, Client<Mailboxes>) {
    let mut service = Service::new(&server.url, &server.directory);
    service.variables.insert(nodes::VARIABLE, "mailboxes".to_owned());
    service.start_three();
    service.init().await;

    let client = Client::connect(service.options()).await.unwrap();
    (service, client)
}

async fn waits_continue_after_a_failover_without_their_timeout() {
    const WAITERS: u64 = 200;

    let server = Server::start("waits");
    let (mut service, client) = start(&server).await;

    let collect = |_| client.call(async |node| node.collect(FOR_EVER).timeout(FOR_EVER).await);
    let post = async {
        service.kill(&service.until_healthy().await);
        client.call(async |node| node.post(WAITERS).await).await.unwrap();
    };
    let (letters, ()) = join!(timeout(PATIENCE, join_all((0..WAITERS).map(collect))), post);

    let mut letters: Vec<_> = letters.unwrap().into_iter().filter_map(Result::unwrap).collect();
    letters.sort_unstable();
    assert_eq!(letters, (0..WAITERS).collect::<Vec<_>>());
}

async fn unfinished_calls_leave_room_for_another_function() {
    let server = Server::start("unfinished-calls");
    let (_service, client) = start(&server).await;

    for _ in 0..MANY {
        let call = client.call(async |_| pending::<maelstrom::Result<()>>().await);
        assert!(unconstrained(call).now_or_never().is_none());
    }

    let post = client.call(async |node| node.post(1).await);
    timeout(PATIENCE, post).await.unwrap().unwrap();
}

async fn soak_more_waits_than_a_client_runs_leave_room_for_its_write() {
    let server = Server::start("many-waits");
    let (_service, client) = start(&server).await;

    // One poll takes a place in the client. Tokio's budget would put that off for most calls.
    let collect = |_| client.call(async |node| node.collect(FOR_EVER).timeout(FOR_EVER).await);
    let mut waits: Vec<_> = (0..MANY).map(collect).map(Box::pin).collect();
    assert!(waits.iter_mut().all(|wait| unconstrained(wait).now_or_never().is_none()));

    let post = client.call(async |node| node.post(MANY).await);
    timeout(PATIENCE, post).await.unwrap().unwrap();

    let letters = timeout(PATIENCE, join_all(waits)).await.unwrap();
    assert!(letters.into_iter().all(|letter| letter.unwrap().is_some()));
}

async fn soak_a_wait_of_30_s_ends_with_the_defaults() {
    let server = Server::start("default-wait");
    let (_service, client) = start(&server).await;

    assert_eq!(client.call(async |node| node.collect(WAIT).await).await.unwrap(), None);
}

/// The host survives its node, and still has to know the request.
async fn soak_a_wait_of_30_s_ends_after_a_late_crash() {
    let server = Server::start("late-crash");
    let (service, client) = start(&server).await;

    let collect = client.call(async |node| node.collect(WAIT).timeout(FOR_EVER).await);
    let crash = async {
        sleep(WAIT / 2).await;
        signal_process(&service.hosts[&service.until_healthy().await].child(), "KILL");
    };

    let (letter, ()) = join!(timeout(2 * WAIT + PATIENCE, collect), crash);
    assert_eq!(letter.unwrap().unwrap(), None);
}
