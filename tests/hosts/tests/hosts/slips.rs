//! Tests of operator mistakes, and of the remedies that `status` and the hosts suggest. The library's `rules::tests`
//! generates more, without processes.

use std::{fs, path::Path};

use maelstrom::{Context, Durable, Result};
use maelstrom_replicated::Replicated;
use serde_json::{Value, json};

use crate::{
    network::{Network, Transport},
    nodes,
    operators::row,
    service::{Service, THREE, increment, other_than},
    support::{Program, signal_process, until_logged},
};

trials![
    a_directory_refuses_another_service_and_id_until_it_is_renamed: both,
    a_host_of_a_drill_is_refused_and_the_service_goes_on: both,
    a_wrong_program_fails_status_until_it_is_exchanged: both,
    a_sole_member_writes_nothing_with_a_wrong_program_but_may_move_its_fields: both,
    status_notices_data_that_a_running_member_can_no_longer_read: both,
    deleted_directories_take_no_writes_and_their_data_can_be_saved: both,
    the_deleted_storage_of_a_plain_node_can_be_saved: both,
    ids_of_different_forms_are_refused_with_the_rule: both,
    hosts_that_a_stray_member_has_recruited_can_start_over: both,
    a_member_that_was_removed_in_its_absence_can_be_added_again: both,
    a_change_without_a_majority_says_why_it_waits_and_ends: both,
];

pub(crate) fn run_node(name: &str) -> Result<()> {
    match name {
        "narrow" => maelstrom::run::<Replicated<Narrow>>(),
        "tally" => maelstrom::run::<Replicated<Tally<false>>>(),
        "moving tally" => maelstrom::run::<Replicated<Tally<true>>>(),
        "stateless" => maelstrom::run::<Replicated<Stateless>>(),
        _ => panic!("there is no node `{name}`"),
    }
}

/// A version of `Store` that can read only small values.
#[derive(Default)]
struct Narrow {
    total: Durable<u64>,
    wide: Durable<u8>,
}

#[maelstrom::node(not_atomic, durable(total, wide))]
impl Narrow {
    #[rpc]
    fn increment() {}
}

/// A node that shares a request type with `Store`, but no durable field.
#[derive(Default)]
struct Tally<const MOVES: bool> {
    count: Durable<u64>,
}

#[maelstrom::node(not_atomic, version = 1, durable(count))]
impl<const MOVES: bool> Tally<MOVES> {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let mut node = Self::default();

        if MOVES && let Some(total) = ctx.storage().get("total")? {
            *node.count = total;
            ctx.storage().remove("total");
            ctx.storage().remove("wide");
        }
        Ok(node)
    }

    #[rpc(reply(total))]
    fn increment(&mut self) -> u64 {
        *self.count += 1;
        *self.count
    }
}

/// A node without durable fields, which starts on any stored data.
#[derive(Default)]
struct Stateless;

#[maelstrom::node]
impl Stateless {
    #[rpc]
    fn ping() {}
}

async fn until_problem(service: &Service, text: &str) -> Value {
    service.until_status(text, |status| status["problems"].to_string().contains(text)).await
}

async fn assert_refused(service: &Service, id: &str, node_ids: &str, directory: &str, reason: &str) {
    assert_eq!(Program::start(&mut service.host(id, node_ids, directory)).exit().await.code(), Some(1));
    until_logged(&service.log(directory), reason).await;
}

fn start_as(service: &mut Service, id: &str, node_ids: &str, node: &str) {
    service.variables.insert(nodes::VARIABLE, node.to_owned());
    service.start(id, node_ids);
}

/// Returns a service whose one member has counted to 1.
async fn sole_member(network: &Network) -> Service {
    let mut service = Service::from(network);

    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    increment(&service.client().await).await;
    until_adopted(&service, "n1").await;
    service
}

async fn until_adopted(service: &Service, id: &str) {
    until_logged(&service.directory.join(id).join("host.identity"), id).await;
}

async fn a_directory_refuses_another_service_and_id_until_it_is_renamed(transport: Transport) {
    // Under `nohup`, the host would otherwise inherit that the signal is ignored.
    let _hangups = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::hangup()).unwrap();

    let network = Network::start(transport, "slip-identity");
    let mut service = sole_member(&network).await;

    service.hosts["n1"].signal("HUP");
    assert!(service.hosts.remove("n1").unwrap().exit().await.success());

    assert_refused(&service, "n2", "n2", "n1", "belongs to n1").await;
    service.variables.insert("MAELSTROM_SERVICE", "shop".to_owned());
    assert_refused(&service, "n1", "n1", "n1", "belongs to the service without a name").await;

    fs::remove_file(service.directory.join("n1/host.identity")).unwrap();
    service.start("n1", "n1");
    assert_eq!(increment(&service.client().await).await, 2);
    until_logged(&service.directory.join("n1/host.identity"), r#""service":"shop""#).await;

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    assert!(status["notes"].to_string().contains("fewer than three members"), "{status}");
}

async fn a_host_of_a_drill_is_refused_and_the_service_goes_on(transport: Transport) {
    let network = Network::start(transport, "slip-drill");
    let service = Service::founded(&network).await;
    let client = service.client().await;
    service.operate(&["backup", "file"]).await.unwrap();
    increment(&client).await;

    let mut drill = Service::from(&network);
    drill.variables.insert("MAELSTROM_SERVICE", "drill".to_owned());
    drill.start("d1", "d1");
    drill.operate(&["restore", "file"]).await.unwrap();
    until_adopted(&drill, "d1").await;
    drill.stop("d1").await;

    // Over NATS, hosts hear each other without being listed.
    let node_ids = if transport == Transport::Nats { "d1" } else { "d1,n1,n2,n3" };
    assert_refused(&service, "d1", node_ids, "d1", "`--service drill`").await;

    // A stored directory may have no identity.
    fs::remove_file(service.directory.join("d1/host.identity")).unwrap();
    assert_refused(&service, "d1", node_ids, "d1", "so d1 does not run").await;

    service.until_healthy().await;
    assert_eq!(increment(&client).await, 2);
}

async fn a_wrong_program_fails_status_until_it_is_exchanged(transport: Transport) {
    let network = Network::start(transport, "slip-program");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;
    let directory = service.directory.join("n3");
    service.stop("n3").await;

    service.variables.insert(nodes::VARIABLE, "stateless".to_owned());
    assert_refused(&service, "n3", "n1,n2,n3", "n3", "is the program of another service").await;

    for (node, problem) in [
        ("mailboxes", "n3 runs the program of another service"),
        ("tally", "n3 can't start the service"),
        ("bare", "n3 has crashed"),
    ] {
        start_as(&mut service, "n3", "n1,n2,n3", node);
        until_problem(&service, problem).await;
        service.stop("n3").await;
    }

    fs::remove_dir_all(&directory).unwrap();
    start_as(&mut service, "n3", "n1,n2,n3", "bare");
    until_problem(&service, "n3 is not replicated").await;
    service.until_status("it is idle", |status| row(status, "n3")["takes_requests"] == false).await;
    assert_eq!(increment(&client).await, 1);

    service.stop("n3").await;
    fs::rename(&directory, directory.with_extension("aside")).unwrap();
    start_as(&mut service, "n3", "n1,n2,n3", "replicated");

    let status = service.until_status("it is healthy", |status| status["is_healthy"] == true).await;
    let shown = ["program", "program_version", "data_version"].map(|field| &row(&status, "n3")[field]);
    assert_eq!(json!(shown), json!(["Store", 0, 0]));
}

async fn a_sole_member_writes_nothing_with_a_wrong_program_but_may_move_its_fields(transport: Transport) {
    let network = Network::start(transport, "slip-sole");
    let mut service = sole_member(&network).await;

    // The second start would find any field that the first has added.
    for _ in 0..2 {
        service.stop("n1").await;
        start_as(&mut service, "n1", "n1", "tally");
        until_problem(&service, "n1 can't start the service").await;
    }
    until_logged(&service.log("n1"), "abandons the stored data of the field").await;
    until_problem(&service, "restart the hosts with the right program").await;

    service.stop("n1").await;
    start_as(&mut service, "n1", "n1", "replicated");
    service.until_healthy().await;

    service.stop("n1").await;
    start_as(&mut service, "n1", "n1", "moving tally");
    assert_eq!(increment(&service.client().await).await, 2);
}

async fn status_notices_data_that_a_running_member_can_no_longer_read(transport: Transport) {
    let network = Network::start(transport, "slip-unreadable");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    // On a busy machine, the narrow member may win an election, and then fail the write.
    let follower = other_than(&service.until_healthy().await);
    loop {
        service.stop(follower).await;
        start_as(&mut service, follower, "n1,n2,n3", "narrow");
        service.until_healthy().await;

        if client.call(async |store| store.swap_wide(256).await).await.is_ok() {
            break;
        }
    }
    until_problem(&service, &format!("{follower} can't start the service on the present data")).await;

    client.call(async |store| store.swap_wide(255).await).await.unwrap();
    service.until_healthy().await;
}

async fn deleted_directories_take_no_writes_and_their_data_can_be_saved(transport: Transport) {
    let network = Network::start(transport, "slip-deleted");
    let mut service = Service::founded(&network).await;
    let path = |name: &str| network.directory.join(name);
    increment(&service.client().await).await;

    fs::rename(path("n1"), path("moved")).unwrap();
    until_problem(&service, "n1 has lost its directory").await;
    fs::rename(path("moved"), path("n1")).unwrap();
    let leader = service.until_healthy().await;

    fs::remove_file(path("n1/storage.wal")).unwrap();
    fs::rename(path("n2"), path("moved")).unwrap();
    // As `rsync` replaces a file.
    fs::copy(path("n3/storage.wal"), path("copy")).unwrap();
    fs::rename(path("copy"), path("n3/storage.wal")).unwrap();
    until_problem(&service, "n3 has lost its directory").await;
    until_problem(&service, &format!("`backup FILE --member {leader}`")).await;
    service
        .until_status("all are idle", |status| {
            THREE.iter().all(|id| row(status, id)["takes_requests"] == false)
        })
        .await;
    service.operate(&["backup", "file", "--member", &leader]).await.unwrap();

    for id in THREE {
        service.stop(id).await;
    }
    fs::rename(path("n3"), path("aside")).unwrap();
    service.start_three();
    service.operate(&["restore", "file"]).await.unwrap();
    assert_eq!(increment(&service.client().await).await, 2);
}

async fn the_deleted_storage_of_a_plain_node_can_be_saved(transport: Transport) {
    let network = Network::start(transport, "slip-deleted-plain");
    let mut service = Service::from(&network);
    let storage = network.directory.join("n1/storage.wal");
    start_as(&mut service, "n1", "n1", "bare");
    service.until_healthy().await;
    increment(&service.client().await).await;
    until_adopted(&service, "n1").await;

    fs::remove_file(&storage).unwrap();
    until_problem(&service, "/proc/PID/fd").await;

    let node = service.hosts["n1"].child();
    let is_storage =
        |link: &Path| link.read_link().is_ok_and(|file| file.to_string_lossy().contains("storage.wal"));
    let mut links = fs::read_dir(format!("/proc/{node}/fd")).unwrap().map(|link| link.unwrap().path());
    let saved = fs::read(links.find(|link| is_storage(link)).unwrap()).unwrap();

    // A node that starts empty must not pass for the one that had the data.
    signal_process(&node, "KILL");
    let has_restarted =
        |status: &Value| row(status, "n1")["restarts"] == 1 && row(status, "n1")["role"] == "running";
    let status = service.until_status("it runs again", has_restarted).await;
    assert!(status["problems"].to_string().contains("has lost its directory"), "{status}");

    service.stop("n1").await;
    fs::write(&storage, saved).unwrap();
    service.start("n1", "n1");
    service.until_healthy().await;
    assert_eq!(increment(&service.client().await).await, 2);
}

async fn hosts_that_a_stray_member_has_recruited_can_start_over(transport: Transport) {
    let network = Network::start(transport, "slip-recruited");
    let mut service = Service::founded(&network).await;
    let move_aside =
        |id: &str, name| fs::rename(network.directory.join(id), network.directory.join(name)).unwrap();
    for id in THREE {
        service.stop(id).await;
    }

    move_aside("n1", "first");
    service.start("n1", "n1,n2");
    service.start("n2", "n1,n2");
    until_adopted(&service, "n1").await;
    service.stop("n2").await;
    until_problem(&service, "none has its data").await;

    service.stop("n1").await;
    move_aside("n1", "second");
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
}

async fn ids_of_different_forms_are_refused_with_the_rule(transport: Transport) {
    for (number, ids) in ["east1,west1", "east1,east2,west1,west2", "a.example,b.example"].iter().enumerate()
    {
        let network = Network::start(transport, &format!("slip-ids-{number}"));
        let mut service = Service::from(&network);
        for id in ids.split(',') {
            service.start(id, ids);
        }

        let error = service.operate(&["init"]).await.unwrap_err();
        assert!(error.contains("may differ only in a number at their end"), "{error}");
    }
}

async fn a_member_that_was_removed_in_its_absence_can_be_added_again(transport: Transport) {
    let network = Network::start(transport, "slip-removed");
    let mut service = Service::founded(&network).await;

    service.stop("n3").await;
    service.operate(&["remove-member", "n3"]).await.unwrap();
    service.start("n3", "n1,n2,n3");
    service
        .until_status("it is shown", |status| {
            status["is_healthy"] == true && row(status, "n3")["role"] == "not_a_member"
        })
        .await;

    for _ in 0..2 {
        assert_eq!(service.operate(&["add-member", "n3"]).await.unwrap(), "The members are n1, n2, n3.\n");
    }
    service.until_healthy().await;
}

async fn a_change_without_a_majority_says_why_it_waits_and_ends(transport: Transport) {
    let network = Network::start(transport, "slip-minority");
    let mut service = Service::founded(&network).await;

    service.kill("n2");
    service.kill("n3");
    until_problem(&service, "no leader runs the service: bring back a majority").await;

    let said = service.operate(&["remove-member", "n3"]).await.unwrap_err();
    assert!(
        said.contains("waiting: the service has no leader")
            && said.contains("error: the service has no leader"),
        "{said}"
    );

    service.start("n2", "n1,n2,n3");
    service.start("n3", "n1,n2,n3");
    service.until_healthy().await;
}
