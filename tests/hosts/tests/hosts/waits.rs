//! Long polls through the typed client.

use std::{future::pending, time::Duration};

use futures_util::{FutureExt, future::join_all};
use maelstrom::{DurableMap, Handle};
use tokio::{
    join,
    task::unconstrained,
    time::{sleep, timeout},
};

use crate::{
    any_client::Client,
    network::{Network, Transport},
    nodes,
    service::Service,
    support::{WAIT_TIMEOUT, signal_process},
};

trials![
    waits_continue_after_a_failover_without_their_timeout: both,
    unfinished_calls_leave_room_for_another_function: both,
    soak_more_waits_than_a_client_runs_leave_room_for_its_write: both,
    soak_a_wait_of_30_s_ends_with_the_defaults: both,
    soak_a_wait_of_30_s_ends_after_a_late_crash: both,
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

async fn start(network: &Network) -> (Service, Client<Mailboxes>) {
    let mut service = Service::from(network);
    service.variables.insert(nodes::VARIABLE, "mailboxes".to_owned());
    service.start_three();
    service.init().await;

    let client = Client::of(&service).await;
    (service, client)
}

async fn waits_continue_after_a_failover_without_their_timeout(transport: Transport) {
    const WAITERS: u64 = 200;

    let network = Network::start(transport, "waits");
    let (mut service, client) = start(&network).await;

    let collect = |_| client.call(async |node| node.collect(FOR_EVER).timeout(FOR_EVER).await);
    let post = async {
        service.kill(&service.until_healthy().await);
        client.call(async |node| node.post(WAITERS).await).await.unwrap();
    };
    let (letters, ()) = join!(timeout(WAIT_TIMEOUT, join_all((0..WAITERS).map(collect))), post);

    let mut letters: Vec<_> = letters.unwrap().into_iter().filter_map(Result::unwrap).collect();
    letters.sort_unstable();
    assert_eq!(letters, (0..WAITERS).collect::<Vec<_>>());
}

async fn unfinished_calls_leave_room_for_another_function(transport: Transport) {
    let network = Network::start(transport, "unfinished-calls");
    let (_service, client) = start(&network).await;

    for _ in 0..MANY {
        let call = client.call(async |_| pending::<maelstrom::Result<()>>().await);
        assert!(unconstrained(call).now_or_never().is_none());
    }

    let post = client.call(async |node| node.post(1).await);
    timeout(WAIT_TIMEOUT, post).await.unwrap().unwrap();
}

async fn soak_more_waits_than_a_client_runs_leave_room_for_its_write(transport: Transport) {
    let network = Network::start(transport, "many-waits");
    let (_service, client) = start(&network).await;

    // One poll takes a place in the client. Tokio's budget would put that off for most calls.
    let collect = |_| client.call(async |node| node.collect(FOR_EVER).timeout(FOR_EVER).await);
    let mut waits: Vec<_> = (0..MANY).map(collect).map(Box::pin).collect();
    assert!(waits.iter_mut().all(|wait| unconstrained(wait).now_or_never().is_none()));

    let post = client.call(async |node| node.post(MANY).await);
    timeout(WAIT_TIMEOUT, post).await.unwrap().unwrap();

    let letters = timeout(WAIT_TIMEOUT, join_all(waits)).await.unwrap();
    assert!(letters.into_iter().all(|letter| letter.unwrap().is_some()));
}

async fn soak_a_wait_of_30_s_ends_with_the_defaults(transport: Transport) {
    let network = Network::start(transport, "default-wait");
    let (_service, client) = start(&network).await;

    assert_eq!(client.call(async |node| node.collect(WAIT).await).await.unwrap(), None);
}

/// The host survives its node, and still has to know the request.
async fn soak_a_wait_of_30_s_ends_after_a_late_crash(transport: Transport) {
    let network = Network::start(transport, "late-crash");
    let (service, client) = start(&network).await;

    let collect = client.call(async |node| node.collect(WAIT).timeout(FOR_EVER).await);
    let crash = async {
        sleep(WAIT / 2).await;
        signal_process(&service.hosts[&service.until_healthy().await].child(), "KILL");
    };

    let (letter, ()) = join!(timeout(2 * WAIT + WAIT_TIMEOUT, collect), crash);
    assert_eq!(letter.unwrap().unwrap(), None);
}
