//! Backups, and the clusters that are restored from them.

use std::{cell::Cell, fmt::Write, fs, net::SocketAddr, os::unix::process::ExitStatusExt, process::Stdio};

use futures_util::future::select_all;
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, copy},
    net::{TcpListener, TcpStream},
};

use crate::{
    network::{Network, Transport},
    operators::row,
    service::{Service, THREE, increment},
    support::{CONFIGURATION, Program, append_to, until, until_logged},
};

trials![
    a_backup_under_load_is_restored_whole_and_old_members_stop: both,
    a_restoration_overwrites_nothing_and_takes_no_damaged_file: both,
    an_interrupted_restoration_serves_nothing_until_it_is_repeated: both,
    a_backup_of_version_1_is_restored: both,
    a_restored_cluster_does_not_replace_a_later_one: both,
    a_piped_backup_continues_its_line_only_under_its_own_name: both,
    a_repeated_restoration_changes_nothing_and_says_so: both,
    a_dry_run_checks_a_file_without_a_server: both,
];

async fn a_backup_under_load_is_restored_whole_and_old_members_stop(transport: Transport) {
    // The large record needs pieces: between members, in the backup, and in the restoration.
    let network = Network::with_configuration(transport, "backup", &CONFIGURATION.replace("8MB", "100KB"));
    let mut service = Service::founded(&network).await;
    let client = service.client().await;

    client.call(async |store| store.swap_wide(u128::MAX).await).await.unwrap();
    client.call(async |store| store.fill(0, 700_000).await).await.unwrap();

    // Any one moment has a register that is the total, or one behind.
    let (acknowledged, is_over) = (Cell::new(0), Cell::new(false));
    let load = async {
        while !is_over.get() {
            let total = increment(&client).await;
            client.call(async move |store| store.write(0, total).await).await.unwrap();
            acknowledged.set(total);
        }
    };
    let backup = async {
        let before =
            until("the load runs", async || Some(acknowledged.get()).filter(|total| *total > 3)).await;

        service.operate(&["backup", "shop.backup"]).await.unwrap();
        is_over.set(true);
        before
    };
    let ((), before) = tokio::join!(load, backup);

    let text = fs::read_to_string(service.directory.join("shop.backup")).unwrap();
    assert!(text.contains(&format!("\n[\"put\",\"wide\",{}]\n", u128::MAX)));
    assert!(service.operate(&["backup", "shop.backup"]).await.unwrap_err().contains("replaces no file"));

    for id in THREE {
        service.kill(id);
    }
    for id in ["n1", "n4", "n5"] {
        let host = Program::start(&mut service.host(id, "n1,n4,n5", &format!("new-{id}")));
        service.hosts.insert(id.to_owned(), host);
    }
    assert!(
        service
            .operate(&["restore", "shop.backup"])
            .await
            .unwrap()
            .ends_with("The members are n1, n4, n5.\n")
    );
    service.until_healthy().await;

    // Two of them would be a majority of the old cluster.
    for id in THREE {
        assert!(!Program::start(&mut service.host(id, "n1,n2,n3", id)).exit().await.success());
        until_logged(&service.log(id), "was restored").await;
    }

    let total = increment(&client).await - 1;
    let register = client.call(async |store| store.read(0).await).await.unwrap().unwrap();
    assert!(register >= before && (register..=register + 1).contains(&total), "{before} {register} {total}");
    assert_eq!(client.call(async |store| store.filled().await).await.unwrap(), 700_000);
    assert_eq!(client.call(async |store| store.swap_wide(0).await).await.unwrap(), u128::MAX);

    // The old members n2 and n3 still refuse to start when they can't reach the new cluster.
    service.hosts.clear();
    for id in ["n2", "n3"] {
        assert!(!Program::start(&mut service.host(id, "n1,n2,n3", id)).exit().await.success());
    }
}

async fn a_restoration_overwrites_nothing_and_takes_no_damaged_file(transport: Transport) {
    let network = Network::start(transport, "refusals");
    let service = Service::unfounded(&network);
    let backup = include_str!("version-1.backup");

    for (text, reason) in [
        (backup.replace("41", "42"), "is damaged"),
        (backup[..backup.rfind('{').unwrap()].to_owned(), "is cut off"),
        (String::new(), "is not a backup"),
    ] {
        fs::write(service.directory.join("bad"), text).unwrap();
        assert!(service.operate(&["restore", "bad"]).await.unwrap_err().contains(reason));
    }

    service.init().await;
    let client = service.client().await;
    increment(&client).await;

    fs::write(service.directory.join("good"), backup).unwrap();
    assert!(service.operate(&["restore", "good"]).await.unwrap_err().contains("nothing was changed"));
    assert_eq!(increment(&client).await, 2);
}

async fn an_interrupted_restoration_serves_nothing_until_it_is_repeated(transport: Transport) {
    const RECORDS: usize = 60;

    let network = Network::start(transport, "interrupted");
    let mut service = Service::unfounded(&network);
    let mut text = format!("{}\n", include_str!("version-1.backup").lines().next().unwrap());
    for key in 0..RECORDS {
        writeln!(text, r#"["put","$map/\"texts\"/{key}","{}"]"#, "x".repeat(100_000)).unwrap();
    }
    let checksum = format!("{:08x}", crc32fast::hash(text.as_bytes()));
    writeln!(text, r#"{{"records":{RECORDS},"crc32":"{checksum}"}}"#).unwrap();
    fs::write(service.directory.join("large"), &text).unwrap();

    kill_restore_after(text.len() as u64 / 2, "large", &service).await;

    let is_incomplete = |status: &Value| {
        status["problems"][0].as_str().is_some_and(|problem| problem.contains("only partly restored"))
    };
    let status = service.until_status("it is incomplete", is_incomplete).await;
    assert_eq!(status["is_healthy"], false);

    let client = service.client().await;
    let early = client
        .call(async |store| store.filled().timeout(std::time::Duration::from_secs(60)).retries(0).await);
    assert!(early.await.unwrap_err().text().contains("being restored"));

    fs::write(service.directory.join("other"), include_str!("version-1.backup")).unwrap();
    assert!(service.operate(&["restore", "other"]).await.unwrap_err().contains("another backup"));

    // After a loss of power, the hosts answer before their nodes do.
    for id in THREE {
        service.kill(id);
    }
    service.node_program = network.script(&format!("sleep 3; exec '{}'", service.node_program.display()));
    service.start_three();

    service.operate(&["restore", "large"]).await.unwrap();
    assert_eq!(client.call(async |store| store.filled().await).await.unwrap(), RECORDS * 100_000);
}

/// Kills a `restore` once it has sent this much to one address. It connects through relays that pass on no more, so it can't finish first.
async fn kill_restore_after(bytes: u64, file: &str, service: &Service) {
    let mut restore = service.operator(&["restore", file]);
    let mut relays = Vec::new();

    let mut entrance_to = async |target: SocketAddr| {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let entrance = listener.local_addr().unwrap();

        relays.push(Box::pin(relay(listener, target, bytes)));
        entrance
    };

    if let Some(url) = service.nats_url() {
        let entrance = entrance_to(url.trim_start_matches("nats://").parse().unwrap()).await;
        restore.env("NATS_URL", format!("nats://{entrance}"));
    } else {
        let (original, folder) = (service.folder("operator").unwrap(), service.copied_folder("operator"));
        fs::create_dir(&folder).unwrap();
        for name in ["identity.pem", "authorities.pem"] {
            fs::copy(original.join(name), folder.join(name)).unwrap();
        }

        let mut members = String::new();
        for id in THREE {
            writeln!(members, "{id}={}", entrance_to(service.address(id).unwrap()).await).unwrap();
        }
        fs::write(folder.join("members"), members).unwrap();
        restore.env("MAELSTROM_OPERATOR", folder);
    }

    let mut restore = Program::start(restore.stderr(append_to(&service.log("restore"))));
    tokio::select! {
        _ = select_all(relays) => {}
        status = restore.exit() => panic!("`restore` has ended by itself, with {status}"),
    }

    restore.signal("KILL");
    assert_eq!(restore.exit().await.signal(), Some(9));
}

/// Returns once it has passed on this much to the target.
async fn relay(listener: TcpListener, target: SocketAddr, mut bytes: u64) {
    // On a busy machine, the command may connect again.
    while bytes > 0 {
        let (from_command, mut to_command) = listener.accept().await.unwrap().0.into_split();
        let Ok(stream) = TcpStream::connect(target).await else { continue };
        let (mut from_target, mut to_target) = stream.into_split();
        let mut from_command = from_command.take(bytes);

        tokio::select! {
            _ = copy(&mut from_command, &mut to_target) => {}
            _ = copy(&mut from_target, &mut to_command) => {}
        }
        bytes = from_command.limit();
    }
}

async fn a_backup_of_version_1_is_restored(transport: Transport) {
    let network = Network::start(transport, "version-1");
    let service = Service::unfounded(&network);
    fs::write(service.directory.join("backup"), include_str!("version-1.backup")).unwrap();

    service.operate(&["restore", "backup"]).await.unwrap();
    let client = service.client().await;
    assert_eq!(increment(&client).await, 42);
    assert_eq!(client.call(async |store| store.read(1).await).await.unwrap(), Some(7));
}

async fn a_restored_cluster_does_not_replace_a_later_one(transport: Transport) {
    let network = Network::start(transport, "later");
    let mut service = Service::from(&network);
    fs::write(service.directory.join("backup"), include_str!("version-1.backup")).unwrap();

    for (id, founding) in [("n1", &["restore", "backup"][..]), ("n2", &["init"])] {
        service.found_alone(id, founding).await;
    }

    service.start_rivals(["n1", "n2"]).await;
    service
        .until_status("both lead", |status| ["n1", "n2"].iter().all(|id| row(status, id)["role"] == "leader"))
        .await;

    service.stop("n1").await;
    assert_eq!(increment(&service.client().await).await, 1);
}

async fn a_piped_backup_continues_its_line_only_under_its_own_name(transport: Transport) {
    let network = Network::start(transport, "piped");
    let start = |name: &str, directory| {
        let mut service = Service::from(&network);
        service.variables.insert("MAELSTROM_SERVICE", name.to_owned());
        service.hosts.insert("n1".to_owned(), Program::start(&mut service.host("n1", "n1", directory)));
        service
    };

    let mut first = start("shop", "first");
    first.operate(&["init"]).await.unwrap();
    increment(&first.client().await).await;
    let backup = first.operate(&["backup", "-"]).await.unwrap();
    first.stop("n1").await;

    for name in ["shop", "drill"] {
        let service = start(name, name);
        let mut command = tokio::process::Command::from(service.operator(&["restore", "-"]));
        let mut restore =
            command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        restore.stdin.take().unwrap().write_all(backup.as_bytes()).await.unwrap();

        let output = restore.wait_with_output().await.unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success() && said.contains("`shop`, taken at"), "{said}");
        assert_eq!(said.contains("another service"), name != "shop");
        assert_eq!(increment(&service.client().await).await, 2);

        let next = service.operate(&["backup", "-"]).await.unwrap();
        let ancestor = if name == "shop" { &backup } else { &next };
        assert_eq!(header_of(&next)["origin"], header_of(ancestor)["generation"]);
    }
}

async fn a_repeated_restoration_changes_nothing_and_says_so(transport: Transport) {
    let network = Network::start(transport, "repeated-restore");
    let service = Service::unfounded(&network);
    fs::write(service.directory.join("same"), include_str!("version-1.backup")).unwrap();
    service.operate(&["restore", "same"]).await.unwrap();
    service.until_healthy().await;

    let client = service.client().await;
    assert_eq!(increment(&client).await, 42);
    service.operate(&["backup", "other"]).await.unwrap();

    for (file, reason) in [("same", "already been restored"), ("other", "already belongs")] {
        let said = service.operate(&["restore", file]).await.unwrap_err();
        assert!(said.contains(reason) && said.contains("nothing was changed"), "{said}");
    }
    assert_eq!(increment(&client).await, 43);
}

async fn a_dry_run_checks_a_file_without_a_server(transport: Transport) {
    let mut network = Network::start(transport, "dry-run");
    network.stop_any_server();
    let service = Service::from(&network);
    let backup = include_str!("version-1.backup");

    fs::write(service.directory.join("good"), backup).unwrap();
    let said = service.operate(&["restore", "good", "--dry-run"]).await.unwrap();
    assert!(said.contains("`maelstrom`, taken at 2026-12-30T18:00:00Z"), "{said}");

    fs::write(service.directory.join("bad"), backup.replace("41", "42")).unwrap();
    assert!(service.operate(&["restore", "bad", "--dry-run"]).await.unwrap_err().contains("is damaged"));
}

pub(crate) fn header_of(backup: &str) -> Value {
    backup.lines().next().unwrap().parse().unwrap()
}
