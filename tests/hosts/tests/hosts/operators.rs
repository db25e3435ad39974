//! Founding a service, watching it, and changing its members.

use std::{fs, process::Command};

use async_nats::{ConnectOptions, service};
use futures_util::StreamExt;
use serde_json::Value;

use crate::{
    network::{Network, Transport},
    nodes,
    service::{Service, THREE, increment, other_than},
    support::{OPERATOR_PASSWORD, Server, signal_process, until, until_logged},
};

trials![
    only_init_founds_a_cluster_and_only_once: both,
    status_names_who_lags_and_who_is_silent: both,
    status_never_succeeds_with_a_version_that_cannot_read_the_data: both,
    a_member_is_replaced_by_another_name: both,
    a_copy_of_a_directory_is_refused_until_it_is_emptied: both,
    two_services_share_a_server_without_hearing_each_other,
    two_clusters_under_one_name_take_no_requests: both,
    the_tools_of_nats_see_each_host_and_its_requests,
];

pub(crate) fn row<'s>(status: &'s Value, node: &str) -> &'s Value {
    status["nodes"].as_array().unwrap().iter().find(|row| row["node"] == node).unwrap_or(&Value::Null)
}

async fn only_init_founds_a_cluster_and_only_once(transport: Transport) {
    let network = Network::start(transport, "init");
    let mut service = Service::unfounded(&network);
    let client = service.client().await;

    let refusal = client
        .call(async |store| store.increment().timeout(std::time::Duration::from_secs(60)).retries(0).await);
    assert!(refusal.await.unwrap_err().text().contains("waits for its operator"));

    // The other hosts may still be starting.
    until("`status` names the next step", async || {
        service.operate(&["status"]).await.unwrap_err().contains("run `init`, or `restore`").then_some(())
    })
    .await;

    service.init().await;
    assert_eq!(increment(&client).await, 1);
    assert!(service.operate(&["init"]).await.unwrap_err().contains("already belongs to a cluster"));

    service.kill("n1");
    fs::remove_dir_all(service.directory.join("n1")).unwrap();
    service.start("n1", "n1,n2,n3");
    service.until_healthy().await;
    assert_eq!(increment(&client).await, 2);
}

async fn status_names_who_lags_and_who_is_silent(transport: Transport) {
    let network = Network::start(transport, "status");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;
    let follower = other_than(&service.until_healthy().await);

    let node = service.hosts[follower].child();
    signal_process(&node, "STOP");
    let is_stuck = |status: &Value| {
        row(status, follower)["role"] == "stuck" && row(status, follower)["takes_requests"] == false
    };
    service.until_status("it is stuck", is_stuck).await;

    service.kill(follower);
    for _ in 0..5 {
        increment(&client).await;
    }
    let status =
        service.until_status("it lags", |status| row(status, follower)["lag"].as_u64() >= Some(5)).await;
    let leader = row(&status, status["leader"].as_str().unwrap());

    assert_eq!(row(&status, follower)["role"], "no_answer");
    assert!(
        leader["data_bytes"].as_u64() > Some(0)
            && leader["disk_bytes"].as_u64() > leader["data_bytes"].as_u64()
    );

    let table = service.operate(&["status"]).await.unwrap_err();
    assert!(
        table.starts_with("NODE  ROLE") && table.contains(&format!("\n{follower}    no answer  -")),
        "{table}"
    );
    assert!(table.contains(&format!("problem: {follower} does not answer")), "{table}");
}

async fn status_never_succeeds_with_a_version_that_cannot_read_the_data(transport: Transport) {
    let network = Network::start(transport, "unfit");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    service.stop("n1").await;
    service.variables.insert(nodes::VARIABLE, "incompatible".to_owned());
    service.start("n1", "n1,n2,n3");

    let is_reported = |status: &Value| {
        assert_eq!(status["is_healthy"], false);
        status["problems"].to_string().contains("n1 can't start the service")
    };
    service.until_status("it is reported", is_reported).await;
    assert_eq!(increment(&client).await, 1);
}

async fn a_member_is_replaced_by_another_name(transport: Transport) {
    let network = Network::start(transport, "members");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;
    increment(&client).await;

    service.start("n4", "n2,n4");
    service.set_addresses("n1,n2,n3,n4");
    let is_idle = |node| {
        move |status: &Value| {
            row(status, node)["role"] == "not_a_member" && row(status, node)["takes_requests"] == false
        }
    };
    service.until_status("it waits", is_idle("n4")).await;

    assert_eq!(service.operate(&["add-member", "n4"]).await.unwrap(), "The members are n1, n2, n3, n4.\n");
    assert!(
        service.operate(&["remove-member", "n9"]).await.unwrap_err().contains("is not among the members")
    );
    assert_eq!(service.operate(&["remove-member", "n1"]).await.unwrap(), "The members are n2, n3, n4.\n");
    service.until_status("it takes no requests", |status| row(status, "n1")["takes_requests"] == false).await;

    service.kill("n1");
    service.kill("n2");
    assert_eq!(increment(&client).await, 2);
}

async fn a_copy_of_a_directory_is_refused_until_it_is_emptied(transport: Transport) {
    let network = Network::start(transport, "copy");
    let mut service = Service::founded(&network).await;
    let client = service.client().await;
    let shell = |script: &str| {
        assert!(
            Command::new("sh")
                .args(["-c", script])
                .current_dir(&network.directory)
                .status()
                .unwrap()
                .success()
        );
    };

    // Into a new directory, and over the files of the present one.
    for restoration in ["rm -r n1 && cp -a copy n1", "cp -a copy/. n1"] {
        service.stop("n1").await;
        shell("rm -rf copy n1.log && cp -a n1 copy");
        service.start("n1", "n1,n2,n3");
        service.until_healthy().await;
        increment(&client).await;

        service.stop("n1").await;
        shell(restoration);
        service.start("n1", "n1,n2,n3");
        service
            .until_status("it fails again", |status| row(status, "n1")["restarts"].as_u64() > Some(1))
            .await;
        assert!(
            until_logged(&service.log("n1"), "the data directory is a copy").await.contains("host.stamp")
        );

        service.stop("n1").await;
        shell("rm -r n1");
        service.start("n1", "n1,n2,n3");
        service.until_healthy().await;
    }

    // An operator vouches for a directory that was only moved.
    service.stop("n2").await;
    shell("mv n2 old && cp -a old n2 && rm n2/host.stamp");
    service.start("n2", "n1,n2,n3");
    service.until_healthy().await;
    assert_eq!(increment(&client).await, 3);
}

async fn two_services_share_a_server_without_hearing_each_other() {
    let server = Server::start("shared");
    let mut services = Vec::new();

    for name in [None, Some("request"), Some("node")] {
        let directory = server.directory.join(name.unwrap_or("unnamed"));
        fs::create_dir(&directory).unwrap();

        let mut service = Service::new(&server.url, &directory);
        service.variables.extend(name.map(|name| ("MAELSTROM_SERVICE", name.to_owned())));
        service.start("n1", "n1,n2");
        service.start("n2", "n1,n2");
        services.push(service);
    }

    for service in &services {
        service.operate(&["init"]).await.unwrap();
        let client = service.client().await;

        for total in 1..=10 {
            assert_eq!(increment(&client).await, total);
        }
    }

    let log = fs::read_to_string(services[0].log("n1")).unwrap();
    assert!(!log.contains("another"), "{log}");
}

async fn two_clusters_under_one_name_take_no_requests(transport: Transport) {
    let network = Network::start(transport, "rivals");
    let mut service = Service::from(&network);

    for id in ["n1", "n2"] {
        service.found_alone(id, &["init"]).await;
    }
    service.start_rivals(["n1", "n2"]).await;

    let is_idle = |status: &Value, id| {
        row(status, id)["role"] == "leader" && row(status, id)["takes_requests"] == false
    };
    let status =
        service.until_status("both wait", |status| is_idle(status, "n1") && is_idle(status, "n2")).await;
    assert!(status["problems"].to_string().contains("the hosts have the data of different clusters"));

    service.stop("n2").await;
    service.set_addresses("n1");
    service.until_healthy().await;
}

async fn the_tools_of_nats_see_each_host_and_its_requests() {
    let server = Server::start("micro");
    let mut service = Service::new(&server.url, &server.directory);
    service
        .variables
        .extend([("MAELSTROM_SERVICE", "shop".to_owned()), (nodes::VARIABLE, "bare".to_owned())]);
    service.start_three();
    service.until_healthy().await;
    assert!(service.operate(&["backup", "file"]).await.unwrap_err().contains("`Replicated`"));

    let client = service.client().await;
    increment(&client).await;
    client.call(async |store| store.cas(1, 2, 3).await).await.unwrap_err();

    let login = ConnectOptions::with_user_and_password("operator".to_owned(), OPERATOR_PASSWORD.to_owned());
    let nats = login.connect(&server.url).await.unwrap();
    let ask = async |subject: String, count: usize| {
        let inbox = nats.new_inbox();
        let answers = nats.subscribe(inbox.clone()).await.unwrap();

        nats.publish_with_reply(subject, inbox, "".into()).await.unwrap();
        let answers = answers.take(count).map(|answer| answer.payload).collect::<Vec<_>>();
        tokio::time::timeout(std::time::Duration::from_secs(60), answers).await.unwrap()
    };

    let pings: Vec<service::PingResponse> =
        ask("$SRV.PING".into(), 3).await.iter().map(|json| serde_json::from_slice(json).unwrap()).collect();
    let mut nodes: Vec<&str> = pings.iter().map(|ping| ping.metadata["node"].as_str()).collect();
    nodes.sort_unstable();
    assert_eq!(nodes, THREE);

    let info: service::Info =
        serde_json::from_slice(&ask(format!("$SRV.INFO.shop.{}", pings[2].id), 1).await[0]).unwrap();
    assert_eq!((&*info.id, &*info.endpoints[0].subject), (&*pings[2].id, "service.shop.request.>"));

    let stats = ask("$SRV.STATS.shop".into(), 3).await;
    let endpoints =
        stats.iter().flat_map(|json| serde_json::from_slice::<service::Stats>(json).unwrap().endpoints);
    assert_eq!(
        endpoints.fold((0, 0), |(requests, errors), it| (requests + it.requests, errors + it.errors)),
        (2, 1)
    );
}
