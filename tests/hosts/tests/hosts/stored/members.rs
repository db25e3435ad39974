//! The directories of three members and of a single node, and their backups.

use std::{
    fs::{self, File},
    io::Write,
    time::UNIX_EPOCH,
};

use serde_json::json;

use super::{DIRECT, OVER_NATS, SERVICE, read, sample};
use crate::{
    any_client::JsonClient,
    curl::{status_of, until_served},
    json::assert_has,
    network::{Network, Transport},
    nodes,
    service::{Service, THREE},
    shell::Shell,
    support::{Program, empty_directory, free_port, until_logged},
};

trials![
    directories_are_served_in_place: both,
    a_copied_directory_is_served_once_its_stamp_is_removed: both,
    the_backup_is_restored: both,
    each_directory_yields_the_records_of_the_backup: both,
    the_backup_of_a_member_is_checked_restored_from_stdin_and_taken_again: both,
    an_identity_refuses_another_service: both,
    the_directory_of_a_single_node_is_served: direct,
];

async fn directories_are_served_in_place(transport: Transport) {
    for release in releases() {
        let (_network, mut service) = deployment(transport, release, "in-place");
        copy_directories(release, &service);

        // A stamp can't be copied, so it is written as the release did.
        for id in THREE {
            let mut stamp = File::create(service.directory.join(id).join("host.stamp")).unwrap();
            let created = stamp.metadata().unwrap().created().unwrap();
            writeln!(stamp, "{}", created.duration_since(UNIX_EPOCH).unwrap().as_nanos()).unwrap();
        }

        // The second start finds whatever the first has rewritten.
        for _ in 0..2 {
            service.start_three();
            assert_whole(&service).await;

            for id in THREE {
                service.stop(id).await;
            }
        }
    }
}

async fn a_copied_directory_is_served_once_its_stamp_is_removed(transport: Transport) {
    for release in releases() {
        let (_network, mut service) = deployment(transport, release, "copied");
        copy_directories(release, &service);

        for id in THREE {
            service.start(id, "n1,n2,n3");
            until_logged(&service.log(id), "host.stamp").await;
            service.stop(id).await;

            fs::remove_file(service.directory.join(id).join("host.stamp")).unwrap();
        }

        service.start_three();
        assert_whole(&service).await;
    }
}

async fn the_backup_is_restored(transport: Transport) {
    for release in releases() {
        let (_network, mut service) = deployment(transport, release, "backup");
        service.start_three();

        service.operate(&["restore", sample(release, "kv.backup").to_str().unwrap()]).await.unwrap();

        assert_whole(&service).await;
    }
}

async fn each_directory_yields_the_records_of_the_backup(transport: Transport) {
    for release in releases() {
        let (_network, service) = deployment(transport, release, "directories");
        let records = |backup: &str| backup.lines().filter(|line| line.starts_with('[')).collect::<String>();
        let expected = records(&fs::read_to_string(sample(release, "kv.backup")).unwrap());

        for directory in THREE.map(|id| sample(release, id)) {
            let backup = service.operate(&["backup", "-", "--directory", directory.to_str().unwrap()]).await;
            assert_eq!(records(&backup.unwrap()), expected);
        }
    }
}

async fn the_backup_of_a_member_is_checked_restored_from_stdin_and_taken_again(transport: Transport) {
    let (_network, mut service) = deployment(transport, "084aa5e1", "member-backup");
    let file = sample("084aa5e1", "n2.backup");
    service.start("n1", "n1");
    service.operate(&["restore", file.to_str().unwrap(), "--dry-run"]).await.unwrap();

    let restored = service.operator(&["restore", "-"]).stdin(File::open(file).unwrap()).output().unwrap();
    assert!(restored.status.success(), "{restored:?}");
    assert_whole(&service).await;

    let backup = service.operate(&["backup", "-", "--member", "n1"]).await.unwrap();
    assert!(backup.contains(r#"["put","$map/\"values\"/1",42]"#), "{backup}");
}

async fn an_identity_refuses_another_service(transport: Transport) {
    let (_network, mut service) = deployment(transport, "084aa5e1", "identity");
    copy_directories("084aa5e1", &service);
    fs::remove_file(service.directory.join("n1/host.stamp")).unwrap();
    service.variables.insert("MAELSTROM_SERVICE", "shop".to_owned());

    let mut host = Program::start(&mut service.host("n1", "n1,n2,n3", "n1"));

    assert_eq!(host.exit().await.code(), Some(1));
    until_logged(&service.log("n1"), "host.identity").await;
}

async fn the_directory_of_a_single_node_is_served() {
    for release in DIRECT {
        let shell = Shell(empty_directory("stored-single"));
        fs::create_dir(shell.0.join("single")).unwrap();
        for file in ["single/storage.wal", "single/host.identity"] {
            fs::copy(sample(release, file), shell.0.join(file)).unwrap();
        }

        let http = free_port();
        let _host = shell.start(&format!("single single --http 127.0.0.1:{http}"));
        assert_served(http).await;
    }
}

/// Checks the value and the idempotency key of a sample, over HTTP.
pub(super) async fn assert_served(port: u16) {
    until_served(port, "/", &[]).await;
    until_served(port, "/healthz", &[]).await;

    let reply = until_served(port, "/read", &["--data", r#"{"key":1}"#]).await;
    assert_has(&reply.parse().unwrap(), json!({"type": "read_ok", "value": 42}));

    let cas = r#"{"key":1,"from":41,"to":42}"#;
    assert_eq!(status_of(port, "/cas", &["--data", cas, "--header", "Idempotency-Key: order-17"]).await, 200);
    assert_eq!(status_of(port, "/cas", &["--data", cas]).await, 409);
}

fn releases() -> impl Iterator<Item = &'static str> {
    OVER_NATS.into_iter().chain(DIRECT)
}

/// Returns a service of the sample's node, without hosts. A NATS server has the configuration that came with the sample.
fn deployment(transport: Transport, release: &str, test: &str) -> (Network, Service) {
    let configuration = read(sample(release, "nats.conf"));
    let network = Network::with_configuration(transport, &format!("stored-{release}-{test}"), &configuration);

    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "kv".to_owned());

    if DIRECT.contains(&release) {
        service.variables.insert("MAELSTROM_SERVICE", SERVICE.to_owned());
    }
    (network, service)
}

fn copy_directories(release: &str, service: &Service) {
    for id in THREE {
        let directory = service.directory.join(id);
        fs::create_dir(&directory).unwrap();

        for file in fs::read_dir(sample(release, id)).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), directory.join(file.file_name())).unwrap();
        }
    }
}

async fn assert_whole(service: &Service) {
    service.until_healthy().await;
    let client = JsonClient::of(service).await;

    assert_has(&client.until_ok(None, "read", json!({"key": 1})).await, json!({"value": 42}));

    // The `cas` would fail if it ran again, so its success shows that the stored reply was used.
    let repeated = client.until_ok(Some("order-17"), "cas", json!({"key": 1, "from": 41, "to": 42})).await;
    assert_has(&repeated, json!({"type": "cas_ok"}));
}
