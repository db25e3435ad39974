//! The directories of three members, and their backup.

use std::{
    fs::{self, File},
    io::Write,
    time::UNIX_EPOCH,
};

use serde_json::json;

use super::{assert_has, connect, deployment, released_file, request};
use crate::{
    service::{Service, THREE},
    support::{CLIENT_PASSWORD, Server, until_logged},
};

trials![
    directories_are_served_in_place,
    a_copied_directory_is_served_once_its_stamp_is_removed,
    the_backup_is_restored,
    each_directory_yields_the_records_of_the_backup,
];

async fn directories_are_served_in_place() {
    let (server, mut service) = deployment("in-place");
    copy_directories(&service, &["storage.wal"]);

    // A stamp can't be copied, so it is written as the release did.
    for id in THREE {
        let mut stamp = File::create_new(service.directory.join(id).join("host.stamp")).unwrap();
        let created = stamp.metadata().unwrap().created().unwrap();
        writeln!(stamp, "{}", created.duration_since(UNIX_EPOCH).unwrap().as_nanos()).unwrap();
    }

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        service.start_three();
        assert_whole(&server, &service).await;

        for id in THREE {
            service.stop(id).await;
        }
    }
}

async fn a_copied_directory_is_served_once_its_stamp_is_removed() {
    let (server, mut service) = deployment("copied");
    copy_directories(&service, &["storage.wal", "host.stamp"]);

    for id in THREE {
        service.start(id, "n1,n2,n3");
        until_logged(&service.log(id), "host.stamp").await;
        service.stop(id).await;

        fs::remove_file(service.directory.join(id).join("host.stamp")).unwrap();
    }

    service.start_three();
    assert_whole(&server, &service).await;
}

async fn the_backup_is_restored() {
    let (server, mut service) = deployment("backup");
    service.start_three();

    service.operate(&["restore", released_file("kv.backup").to_str().unwrap()]).await.unwrap();

    assert_whole(&server, &service).await;
}

async fn each_directory_yields_the_records_of_the_backup() {
    let (_server, service) = deployment("released-directories");
    let records = |backup: &str| backup.lines().filter(|line| line.starts_with('[')).collect::<String>();
    let expected = records(&fs::read_to_string(released_file("kv.backup")).unwrap());

    for directory in THREE.map(released_file) {
        let backup = service.operate(&["backup", "-", "--directory", directory.to_str().unwrap()]).await;
        assert_eq!(records(&backup.unwrap()), expected);
    }
}

fn copy_directories(service: &Service, files: &[&str]) {
    for id in THREE {
        let directory = service.directory.join(id);
        fs::create_dir(&directory).unwrap();

        for file in files {
            fs::copy(released_file(id).join(file), directory.join(file)).unwrap();
        }
    }
}

async fn assert_whole(server: &Server, service: &Service) {
    service.until_healthy().await;
    let client = connect(server, "client", CLIENT_PASSWORD).await;

    assert_has(&request(&client, "request.read", r#"{"key":1}"#).await, json!({"value": 42}));

    // It would fail if it ran again.
    let repeated = r#"{"key":"order-17","request":{"type":"cas","key":1,"from":41,"to":42}}"#;
    assert_has(&request(&client, "request.$once", repeated).await, json!({"type": "cas_ok"}));
}
