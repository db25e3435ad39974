//! Tests that folders change while the service runs, and no call fails or counts twice.

use std::fs;

use crate::{
    service::{Service, list},
    support::{Host, assert_says, free_port, http, until},
    wire::STATUS_POLL,
};

trials![
    wrong_addresses_are_named_and_end_no_connection,
    offline_commands_need_no_valid_folder,
    a_new_authority_locks_out_the_old_keys,
    an_old_copy_of_the_keys_brings_back_no_authority,
    a_host_that_has_missed_all_rounds_learns_of_the_drop,
    expiry_is_announced_until_a_renewal,
    members_are_added_moved_and_removed,
    a_list_that_omits_a_voter_is_refused_until_that_voter_is_removed,
    a_damaged_folder_is_named_and_the_former_one_serves,
    a_second_host_with_one_folder_stops_and_does_no_harm,
];

const DAY_S: u64 = 86_400;

async fn a_new_authority_locks_out_the_old_keys() {
    let (service, hosts) = Service::replicated::<3>().await;
    service.copy("operator", "leaked");

    let step = async |command: &str| {
        service.shell.run(command).await;
        service.distribute(&hosts.each_ref()).await;
        service.until_healthy().await;
    };
    let rotation = async {
        step("add-authority shop").await;
        step("renew shop").await;

        let mut thief = service.connect("leaked", "operations").await.unwrap();
        assert!(thief.ask(STATUS_POLL, "", "").await.is_some());

        step("drop-old-authorities shop").await;
        thief.until_closed().await;
    };
    service.under_load(&hosts[0], rotation).await;

    hosts[0].until_logged("closed the connection of the operator").await;
    assert_says(&service.connect("leaked", "operations").await.unwrap_err(), "UnknownCA");
}

async fn an_old_copy_of_the_keys_brings_back_no_authority() {
    let (service, host) = Service::with_one_host(1, "durable").await;
    copy_keys(&service, "shop", "old");
    service.copy("operator", "leaked");

    for command in ["add-authority shop", "renew shop", "drop-old-authorities shop"] {
        service.shell.run(command).await;

        // A stored folder may list no dropped authorities, so the host has to go by the rounds that it sees.
        let file = service.path("shop/n1/authorities.pem");
        let text = fs::read_to_string(&file).unwrap();
        fs::write(file, &text[text.find("-----BEGIN").unwrap()..]).unwrap();

        service.distribute(&[&host]).await;
    }

    service.shell.run("renew old").await;
    copy_keys(&service, "old/n1", "n1");
    service.until_status(1, "it trusts the dropped `authority ").await;
    assert_says(&service.shell.attempt("-o old/operator status").await.1, "an old copy of the keys");
    assert_eq!(service.shell.attempt("-o leaked backup all.backup").await.0, 1);
    assert_says(&service.connect("leaked", "operations").await.unwrap_err(), "UnknownCA");

    host.stop().await;
    service.shell.start("run n1", "durable").expect_exit(1, "it trusts the dropped").await;

    // The way out if the latest keys are lost.
    fs::remove_dir_all(service.path("shop")).unwrap();
    service.shell.run(&format!("setup shop {}", list(&service.ports))).await;
    service.distribute(&[]).await;

    let _host = service.start("n1", "durable");
    service.until_healthy().await;
}

async fn a_host_that_has_missed_all_rounds_learns_of_the_drop() {
    let (service, host) = Service::with_one_host(1, "durable").await;
    copy_keys(&service, "shop", "old");

    for command in ["add-authority shop", "renew shop", "drop-old-authorities shop"] {
        service.shell.run(command).await;
    }

    // The files that a machine already has must be enough.
    service.distribute(&[&host]).await;
    host.stop().await;

    copy_keys(&service, "old/n1", "n1");
    service.shell.start("run n1", "durable").expect_exit(1, "it trusts the dropped").await;
}

async fn expiry_is_announced_until_a_renewal() {
    let (service, [host]) = Service::replicated().await;

    let renewals = async {
        for days in [10, 100] {
            service.shell.run(&format!("renew shop --valid-for {days}days")).await;
            service.distribute(&[&host]).await;

            for holder in ["n1", "client"] {
                until("the metric", async || {
                    remaining_s(&host, holder).await.filter(|s| s.div_ceil(DAY_S) == days)
                })
                .await;
            }

            let status = service.until_healthy().await;
            for holder in ["n1", "client", "operator"] {
                assert_eq!(status.contains(&format!("`{holder}` expires in")), days < 30, "{status}");
            }
        }
    };
    service.under_load(&host, renewals).await;
}

async fn members_are_added_moved_and_removed() {
    let (service, [n1, n2]) = Service::replicated().await;
    let shell = &service.shell;
    let set_addresses = async |ports: &[u16], hosts: &[&Host]| {
        shell.run(&format!("set-addresses shop {}", list(ports))).await;
        service.distribute(hosts).await;
    };

    let changes = async {
        let mut ports = [service.ports[0], service.ports[1], free_port()];
        set_addresses(&ports, &[&n1, &n2]).await;

        let n3 = service.start("n3", "replicated");
        assert_says(&shell.run("-o operator add-member n3").await, "n1, n2, n3");
        service.until_healthy().await;

        n3.stop().await;
        ports[2] = free_port();
        set_addresses(&ports, &[&n1, &n2]).await;

        let n3 = service.start("n3", "replicated");
        service.until_healthy().await;

        // From now on, each write needs n3.
        shell.run("-o operator remove-member n2").await;
        shell.run(&format!("set-addresses shop n1=127.0.0.1:{} n3=127.0.0.1:{}", ports[0], ports[2])).await;
        service.distribute(&[&n1]).await;

        n1.until_logged("do not list the member `n2`").await;
        n3
    };
    let n3 = service.under_load(&n1, changes).await;

    assert_eq!(n3.add(0).await, n1.add(0).await);
}

async fn a_list_that_omits_a_voter_is_refused_until_that_voter_is_removed() {
    let (service, [n1, n2, _n3]) = Service::replicated().await;

    let changes = async {
        for (listed, omitted) in [(1, "still vote (n2, n3)"), (2, "still vote (n3)")] {
            service.shell.run(&format!("set-addresses shop {}", list(&service.ports[..listed]))).await;
            service.copy("n1", "n1");

            n1.until_logged(omitted).await;
            service.until_status(1, omitted).await;
        }

        service.copy("n2", "n2");
        n2.until_logged("still vote (n3)").await;

        // The files that were just refused are accepted once n3 has left.
        service.shell.run("-o operator remove-member n3").await;
        for host in [&n1, &n2] {
            host.until_logged("the new files in").await;
        }
        service.until_healthy().await;
    };
    service.under_load(&n1, changes).await;
}

async fn wrong_addresses_are_named_and_end_no_connection() {
    let (service, hosts) = Service::replicated::<3>().await;
    let [first, second, third] = service.ports[..] else { unreachable!() };

    // No name server is asked for a name with an empty label.
    let unknown_names = format!("n1=127.0.0.1:{first} n2=no..name:1 n3=no..name:2");

    let slips = async {
        for (members, cause) in [
            (list(&[first, third, second]), "answers there"),
            (list(&[first, free_port(), free_port()]), "Connection refused"),
            (unknown_names, "the look-up of its name has failed"),
        ] {
            service.shell.run("renew shop").await;
            service.shell.run(&format!("set-addresses shop {members}")).await;
            service.distribute(&hosts.each_ref()).await;

            service.until_status(1, "only an earlier connection still works").await;
            service.until_status(1, cause).await;
            hosts[0].until_logged(cause).await;
        }

        service.shell.run(&format!("set-addresses shop {}", list(&service.ports))).await;
        service.distribute(&hosts.each_ref()).await;
        service.until_healthy().await;
    };
    service.under_load(&hosts[0], slips).await;
}

async fn offline_commands_need_no_valid_folder() {
    let (service, [host]) = Service::replicated().await;
    host.add(1).await;
    host.stop().await;

    service.shell.run("renew shop --valid-for 1s").await;
    service.distribute(&[]).await;
    service.until_status(1, "has expired").await;

    for folder in ["operator", "missing"] {
        service.shell.run(&format!("-o {folder} backup {folder}.backup --directory n1/data")).await;
        service.shell.run(&format!("-o {folder} restore --dry-run {folder}.backup")).await;
    }
}

async fn a_damaged_folder_is_named_and_the_former_one_serves() {
    let (service, [host]) = Service::replicated().await;
    let read = |name| fs::read(service.path(name)).unwrap();
    service.shell.run(&format!("setup twin --service shop {}", list(&service.ports))).await;

    let damages = [
        (
            "identity.pem",
            Some(read("n1/identity.pem")[..300].to_vec()),
            "identity.pem: reading its certificate",
        ),
        ("identity.pem", Some(read("client/identity.pem")), "it is now for the client"),
        ("identity.pem", Some(read("twin/n1/identity.pem")), "unknown authority"),
        ("authorities.pem", Some(Vec::new()), "authorities.pem: it has no certificate"),
        ("members", Some(b"n2=127.0.0.1:1".to_vec()), "does not list the member `n1`"),
        ("members", None, "No such file"),
    ];
    let damage = async {
        fs::remove_dir_all(service.path("client")).unwrap();

        for (file, contents, cause) in damages {
            let file = service.path("n1").join(file);
            contents.map_or_else(|| fs::remove_file(&file), |contents| fs::write(&file, contents)).unwrap();

            host.until_logged(cause).await;
            service.until_status(1, cause).await;
            service.copy("n1", "n1");
        }
        service.until_healthy().await;
    };
    service.under_load(&host, damage).await;
}

async fn a_second_host_with_one_folder_stops_and_does_no_harm() {
    let (service, hosts) = Service::replicated::<2>().await;

    let slips = async {
        service.start("n2", "replicated").expect_exit(75, "Address already in use").await;

        for data in ["n2/data", "elsewhere"] {
            let arguments = format!("run n2 --data {data} --listen 127.0.0.1:{}", free_port());
            service
                .shell
                .start(&arguments, "replicated")
                .expect_exit(1, "another host already runs n2")
                .await;
        }

        // A second host of n2 might not reach the first one, so its peers refuse it too.
        assert_says(&service.connect("n2", "lines").await.unwrap_err(), "another host runs n2");
        service.until_healthy().await;
    };
    service.under_load(&hosts[0], slips).await;
}

/// Like `rsync`, it removes no file.
fn copy_keys(service: &Service, from: &str, to: &str) {
    fs::create_dir_all(service.path(to)).unwrap();

    for entry in fs::read_dir(service.path(from)).unwrap().map(Result::unwrap) {
        let [from, to] = [from, to].map(|directory| format!("{directory}/{}", entry.file_name().display()));

        if entry.path().is_dir() {
            copy_keys(service, &from, &to);
        } else {
            fs::copy(entry.path(), service.path(&to)).unwrap();
        }
    }
}

async fn remaining_s(host: &Host, holder: &str) -> Option<u64> {
    let metrics = http(host.metrics, "GET /metrics", "").await.ok()?;
    let label = format!("holder=\"{holder}\"");

    let line = metrics
        .lines()
        .find(|line| line.contains("certificate_remaining_seconds") && line.contains(&label))?;
    line.rsplit(' ').next()?.parse().ok()
}
