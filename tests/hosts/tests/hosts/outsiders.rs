//! Calls to nodes that are not in a host's list, and the worker that connects two services.

use std::time::Duration;

use maelstrom::{Context, DurableMap, ErrorCode, Handle, Result};
use tokio::select;

use crate::{
    any_client::Client,
    network::{Network, Transport},
    nodes,
    service::Service,
    support::{WAIT_TIMEOUT, until, until_logged},
};

trials![
    a_call_to_an_outsider_is_refused_with_its_name: both,
    an_unlisted_node_is_reached_and_is_no_outsider_while_it_is_down: both,
    a_worker_connects_two_services: both,
];

#[derive(Default)]
pub(crate) struct Shop {
    unpaid: DurableMap<u64, u64>,
}

#[maelstrom::node(atomic, durable(unpaid))]
impl Shop {
    #[rpc]
    async fn relay(ctx: &Context<Self>, to: String, bytes: usize, wait: Duration) -> Result<()> {
        ctx.peer(to).take("x".repeat(bytes)).at_most_once().timeout(wait).retries(2).await
    }

    #[rpc]
    fn take(&mut self, text: String) {
        drop(text);
    }

    #[rpc]
    fn buy(&mut self, order: u64, cents: u64) {
        self.unpaid.insert(order, cents);
    }

    #[rpc(reply(order))]
    async fn next_unpaid(node: &Handle<Self>) -> Option<(u64, u64)> {
        node.until(Duration::from_secs(30), |shop| !shop.unpaid.is_empty()).await;
        node.with(|shop| shop.unpaid.first_key_value().map(|(order, cents)| (*order, *cents)))
    }

    #[rpc]
    fn mark_paid(&mut self, order: u64) {
        self.unpaid.remove(&order);
    }
}

#[derive(Default)]
pub(crate) struct Bank {
    charges: DurableMap<u64, u64>,
}

#[maelstrom::node(atomic, durable(charges))]
impl Bank {
    #[rpc]
    fn charge(&mut self, order: u64, cents: u64) {
        self.charges.insert(order, cents);
    }

    #[rpc(reply(cents))]
    fn total(&self) -> u64 {
        self.charges.values().sum()
    }
}

/// Starts one host of a service that has the name of its program.
async fn start(network: &Network, program: &str, id: &str) -> Service {
    let mut service = Service::from(network);
    service.variables.extend([nodes::VARIABLE, "MAELSTROM_SERVICE"].map(|name| (name, program.to_owned())));
    service.start(id, id);

    if program == "shop" {
        service.operate(&["init"]).await.unwrap();
    }
    service.until_healthy().await;
    service
}

async fn relay(shop: &Client<Shop>, to: &'static str, bytes: usize, wait: Duration) -> Result<()> {
    shop.call(async move |shop| shop.relay(to.into(), bytes, wait).timeout(WAIT_TIMEOUT).await).await
}

async fn work(shop: &Client<Shop>, bank: &Client<Bank>) -> Result<()> {
    loop {
        let poll = shop.call(async |shop| shop.next_unpaid().timeout(Duration::from_secs(40)).await);
        let Some((order, cents)) = poll.await? else { continue };

        bank.call(async move |bank| bank.charge(order, cents).await).await?;
        shop.call(async move |shop| shop.mark_paid(order).await).await?;
    }
}

async fn a_call_to_an_outsider_is_refused_with_its_name(transport: Transport) {
    let network = Network::start(transport, "outsiders");
    let _bank = start(&network, "bank", "bank0").await;

    for (program, id) in [("bare-shop", "n1"), ("shop", "n2")] {
        let service = start(&network, program, id).await;
        let shop = Client::of(&service).await;

        for (to, bytes) in
            [("bank0", 0), ("bank0", 200_000), ("lin-kv", 0), ("n9", 0), ("a.b", 0), ("a *", 0)]
        {
            let error = relay(&shop, to, bytes, WAIT_TIMEOUT).await.unwrap_err();
            assert!(
                error.code() == ErrorCode::NodeNotFound && error.text().contains(to),
                "{program}: {error}"
            );
        }
    }
}

async fn an_unlisted_node_is_reached_and_is_no_outsider_while_it_is_down(transport: Transport) {
    let network = Network::start(transport, "unlisted");
    let mut service = start(&network, "bare-shop", "n1").await;
    service.start("n2", "n2,n1");
    service.start("n3", "n3,n1");
    for id in ["n2", "n3"] {
        until_logged(&service.log(id), "started").await;
    }
    service.set_addresses("n1,n2,n3");
    service.until_healthy().await;

    // The other two do not list each other.
    service.stop("n1").await;
    let shop = Client::of(&service).await;
    for to in ["n2", "n3"].repeat(5) {
        relay(&shop, to, 0, WAIT_TIMEOUT).await.unwrap();
    }

    service.stop("n3").await;
    let shop = Client::of(&service).await;
    for to in ["n1", "n3"] {
        let error = relay(&shop, to, 0, Duration::from_millis(100)).await.unwrap_err();
        assert_eq!(error.code(), ErrorCode::Timeout, "{error}");
    }
}

async fn a_worker_connects_two_services(transport: Transport) {
    let network = Network::start(transport, "worker");
    let services = [start(&network, "shop", "n1").await, start(&network, "bank", "bank0").await];
    let shop = Client::<Shop>::of(&services[0]).await;
    let bank = Client::<Bank>::of(&services[1]).await;

    for order in 1..=3 {
        shop.call(async move |shop| shop.buy(order, 100).await).await.unwrap();
    }

    let paid = until("all orders are paid", async || {
        bank.call(async |bank| bank.total().await).await.ok().filter(|cents| *cents == 300)
    });
    select! {
        outcome = work(&shop, &bank) => panic!("{outcome:?}"),
        _ = paid => {}
    }
}
