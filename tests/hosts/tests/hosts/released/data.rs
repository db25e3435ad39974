//! The directories of three members, and their backup, from each release.

use std::{
    fs::{self, File},
    io::Write,
    time::UNIX_EPOCH,
};

use serde_json::json;
use test_support::releases;

use super::{assert_has, deployment_over, released_file};
use crate::{
    any_client::JsonClient,
    network::Transport,
    service::{Service, THREE},
    support::until_logged,
};

trials![
    directories_are_served_in_place: both,
    a_copied_directory_is_served_once_its_stamp_is_removed: both,
    the_backup_is_restored: both,
    each_directory_yields_the_records_of_the_backup: both,
];

async fn directories_are_served_in_place(transport: Transport) {
    for release in releases_with_hosts() {
        let (_network, mut service) = deployment_over(transport, release, "in-place");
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
    for release in releases_with_hosts() {
        let (_network, mut service) = deployment_over(transport, release, "copied");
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
    for release in releases_with_hosts() {
        let (_network, mut service) = deployment_over(transport, release, "backup");
        service.start_three();

        service.operate(&["restore", released_file(release, "kv.backup").to_str().unwrap()]).await.unwrap();

        assert_whole(&service).await;
    }
}

async fn each_directory_yields_the_records_of_the_backup(transport: Transport) {
    for release in releases_with_hosts() {
        let (_network, service) = deployment_over(transport, release, "released-directories");
        let records = |backup: &str| backup.lines().filter(|line| line.starts_with('[')).collect::<String>();
        let expected = records(&fs::read_to_string(released_file(release, "kv.backup")).unwrap());

        for directory in THREE.map(|id| released_file(release, id)) {
            let backup = service.operate(&["backup", "-", "--directory", directory.to_str().unwrap()]).await;
            assert_eq!(records(&backup.unwrap()), expected);
        }
    }
}

fn releases_with_hosts() -> Vec<&'static str> {
    [releases::with("nats"), releases::with("host")].concat()
}

fn copy_directories(release: &str, service: &Service) {
    for id in THREE {
        let directory = service.directory.join(id);
        fs::create_dir(&directory).unwrap();

        for file in fs::read_dir(released_file(release, id)).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), directory.join(file.file_name())).unwrap();
        }
    }
}

pub(super) async fn assert_whole(service: &Service) {
    service.until_healthy().await;
    let client = JsonClient::of(service).await;

    assert_has(&client.until_ok(None, "read", json!({"key": 1})).await, json!({"value": 42}));

    // It would fail if it ran again.
    let repeated = client.until_ok(Some("order-17"), "cas", json!({"key": 1, "from": 41, "to": 42})).await;
    assert_has(&repeated, json!({"type": "cas_ok"}));
}
