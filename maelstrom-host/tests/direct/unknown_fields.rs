//! Fields that a program does not know: in its stored data, where `status` names them, and in requests over HTTP.

use maelstrom::DurableMap;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    service::Service,
    support::{Host, Shell, assert_says, http, http_with_headers, until},
};

trials![
    status_stops_an_upgrade_at_the_first_member_that_has_unwritable_entries,
    a_plain_node_reports_unwritable_entries_until_they_are_removed,
    a_misspelt_nested_field_gets_400_with_and_without_a_key,
];

const PROBLEM: &str = "can't change 2 entries of `accounts`, because its program does not know `value.fax`";

#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Account {
    cents: u64,
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct FaxedAccount {
    cents: u64,
    fax: String,
}

#[derive(Default)]
pub(crate) struct Bank<A> {
    accounts: DurableMap<u64, A>,
}

#[maelstrom::node(atomic, durable(accounts))]
impl<A: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static> Bank<A> {
    /// Opens the account with this number.
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> usize {
        self.accounts.entry(delta).or_default();
        self.accounts.len()
    }

    #[rpc]
    fn close_all(&mut self) {
        self.accounts.clear();
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Command {
    Order { count: Option<u64> },
}

/// A node that is not atomic, so that a request gets no key unless its caller gives one.
#[derive(Default)]
pub(crate) struct Shop;

#[maelstrom::node]
impl Shop {
    #[rpc]
    fn batch(_commands: Vec<Command>) {}

    #[rpc]
    fn command(#[field(flatten)] _command: Command) {}
}

async fn until_ready(host: &Host) {
    until("the host is ready", async || http(host.metrics, "GET /readyz", "").await.ok()).await;
}

async fn status_stops_an_upgrade_at_the_first_member_that_has_unwritable_entries() {
    let (service, [first, second, _third]) = Service::replicating::<3>("replicated-faxed-bank").await;
    assert_eq!([second.add(1).await, second.add(2).await], [1, 2]);

    first.stop().await;
    let upgraded = service.start("n1", "replicated-bank");
    let status = service.until_status(1, &format!("problem: n1 {PROBLEM}. After an upgrade,")).await;
    assert_says(&status, "After a rollback,");
    until_ready(&upgraded).await;
    assert_eq!(upgraded.add(1).await, 2);

    upgraded.stop().await;
    let _rolled_back = service.start("n1", "replicated-faxed-bank");
    service.until_healthy().await;
}

async fn a_plain_node_reports_unwritable_entries_until_they_are_removed() {
    let (service, old) = Service::with_one_host(1, "faxed-bank").await;
    old.until_healthy().await;
    assert_eq!([old.add(1).await, old.add(2).await], [1, 2]);
    old.stop().await;

    let new = service.start("n1", "bank");
    service.until_status(1, &format!("problem: n1 {PROBLEM}")).await;
    until_ready(&new).await;

    http(new.http, "POST /close_all", "{}").await.unwrap();
    service.until_healthy().await;
}

async fn a_misspelt_nested_field_gets_400_with_and_without_a_key() {
    for (path, body, expected) in [
        ("batch", r#"{"commands":[{"kind":"Order","NAME":5}]}"#, "commands[].cuont"),
        ("command", r#"{"kind":"Order","NAME":5,"other":null}"#, "cuont"),
    ] {
        let shell = Shell::new();
        let host = shell.start("single data", "shop");
        host.until_healthy().await;

        for headers in ["", "Idempotency-Key: k\r\n"] {
            let post = async |name| {
                http_with_headers(host.http, &format!("POST /{path}"), headers, &body.replace("NAME", name))
                    .await
            };

            let refusal = post("cuont").await.unwrap_err();
            assert_says(&refusal, "400");
            assert_says(&refusal, &format!("unknown field `{expected}`, the nearest known one is `count`"));
            post("count").await.unwrap();
        }
    }
}
