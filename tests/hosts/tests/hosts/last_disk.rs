//! Recovery from one disk.

use std::{
    collections::BTreeMap,
    fs,
    io::Write,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use crate::{
    any_client::JsonClient,
    backups::header_of,
    network::{Network, Transport},
    nodes,
    service::{Service, THREE, increment, other_than},
    support::{append_to, until},
};

trials![
    the_most_advanced_survivor_is_named_and_has_every_write: both,
    a_directory_is_read_without_a_server_and_left_as_it_is: both,
    a_member_outlives_its_deleted_directory: both,
    what_has_no_data_is_refused: both,
    a_bare_node_becomes_three_members_with_its_timers_keys_and_version: both,
    undelivered_reliable_messages_are_refused: both,
];

async fn the_most_advanced_survivor_is_named_and_has_every_write(transport: Transport) {
    let network = Network::start(transport, "survivor");
    let mut service = Service::founded(&network).await;
    let survivor = leave_one_disk(&mut service).await;

    service.start_three();
    until("the survivor is named", async || {
        let said = service.operate(&["backup", "file"]).await.unwrap_err();

        assert!(said.contains("--member") && said.contains("--directory"), "{said}");
        said.contains(&format!("answers is {survivor}")).then_some(())
    })
    .await;

    let said = service.operate(&["backup", "file", "--member", other_than(survivor)]).await.unwrap_err();
    assert!(said.contains("no data"), "{said}");
    service.operate(&["backup", "file", "--member", survivor]).await.unwrap();

    restore_on_three(&mut service).await;
    assert_eq!(increment(&service.client().await).await, 6);
}

async fn a_directory_is_read_without_a_server_and_left_as_it_is(transport: Transport) {
    let mut network = Network::start(transport, "stopped-directory");
    let mut service = Service::founded(&network).await;
    let lineage = header_of(&service.operate(&["backup", "-"]).await.unwrap());
    let survivor = leave_one_disk(&mut service).await;
    network.stop_any_server();

    let directory = service.directory.join(survivor);
    write!(append_to(&directory.join("storage.wal")), "0badc0de 99 500 [[").unwrap();
    fs::write(directory.join("storage.wal.new"), "the rest of a compaction").unwrap();
    let before = files_of(&directory);

    let inside = format!("{survivor}/file");
    assert!(
        service.operate(&["backup", &inside, "--directory", survivor]).await.unwrap_err().contains("outside")
    );
    service.operate(&["backup", "file", "--directory", survivor]).await.unwrap();
    assert_eq!(files_of(&directory), before);

    let header = header_of(&fs::read_to_string(service.directory.join("file")).unwrap());
    assert_eq!([&header["generation"], &header["origin"]], [&lineage["generation"]; 2]);

    network.restart_any_server();
    restore_on_three(&mut service).await;
    assert_eq!(increment(&service.client().await).await, 6);
}

async fn a_member_outlives_its_deleted_directory(transport: Transport) {
    let network = Network::start(transport, "deleted-last-directory");
    let mut service = Service::from(&network);
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();
    increment(&service.client().await).await;

    fs::remove_dir_all(service.directory.join("n1")).unwrap();

    let backup = service.operate(&["backup", "-", "--member", "n1"]).await.unwrap();
    assert!(backup.contains(r#"["put","total",1]"#), "{backup}");
}

async fn what_has_no_data_is_refused(transport: Transport) {
    let network = Network::start(transport, "no-data");
    let mut service = Service::from(&network);
    let refusal = async |service: &Service, option, value| {
        service.operate(&["backup", "file", option, value]).await.unwrap_err()
    };

    service.start("n1", "n1");
    until("it refuses", async || refusal(&service, "--member", "n1").await.contains("no data").then_some(()))
        .await;
    assert!(refusal(&service, "--member", "n7").await.contains("does not answer"));
    assert!(refusal(&service, "--directory", "n1").await.contains("is running"));

    service.stop("n1").await;
    for directory in ["n1", "missing"] {
        assert!(refusal(&service, "--directory", directory).await.contains("no data"));
    }

    fs::create_dir_all(service.directory.join("folder/data")).unwrap();
    assert!(refusal(&service, "--directory", "folder").await.contains("did you mean folder/data?"));

    assert!(["file", "missing"].iter().all(|name| !service.directory.join(name).exists()));
}

async fn a_bare_node_becomes_three_members_with_its_timers_keys_and_version(transport: Transport) {
    let network = Network::start(transport, "bare-to-three");
    let mut service = Service::from(&network);
    let increment = async |service: &Service, key| {
        JsonClient::of(service).await.until_ok(Some(key), "increment", json!({})).await["total"].take()
    };

    service.variables.insert(nodes::VARIABLE, "bare-converted".to_owned());
    service.start("n1", "n1");
    assert_eq!(increment(&service, "first").await, 1);
    request(&service, "set_alarm", json!({"key": 0})).await;
    assert!(service.operate(&["backup", "file"]).await.unwrap_err().contains("--directory"));

    service.stop("n1").await;
    service.operate(&["backup", "file", "--directory", "n1"]).await.unwrap();

    service.variables.insert(nodes::VARIABLE, "replicated".to_owned());
    service.start("n2", "n2");
    let said = service.operate(&["restore", "file"]).await.unwrap_err();
    assert!(said.contains("nothing was changed: the backup needs a program of version 1"), "{said}");

    service.variables.insert(nodes::VARIABLE, "converted".to_owned());
    restore_on_three(&mut service).await;
    assert_eq!([increment(&service, "second").await, increment(&service, "first").await], [2, 1]);

    let rings = async || request(&service, "read", json!({"key": 0})).await["value"].as_u64();
    let before = rings().await;
    until("the alarm rings", async || (rings().await > before).then_some(())).await;

    let header = header_of(&service.operate(&["backup", "-"]).await.unwrap());
    assert_eq!(header["origin"], header["generation"]);
}

async fn undelivered_reliable_messages_are_refused(transport: Transport) {
    let network = Network::start(transport, "undelivered");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "courier".to_owned());

    service.start("n1", "n1,n2");
    request(&service, "post", json!({})).await;
    kill_and_wait(&mut service, "n1").await;

    let said = service.operate(&["backup", "file", "--directory", "n1"]).await.unwrap_err();
    assert!(said.contains("reliable messages for n2"), "{said}");
}

/// Counts to 5, kills all members, and returns the follower whose disk is left.
async fn leave_one_disk(service: &mut Service) -> &'static str {
    let leader = service.until_healthy().await;
    let absent = other_than(&leader);
    let survivor = THREE.into_iter().find(|id| ![absent, &leader].contains(id)).unwrap();

    // With one member down, each acknowledged write has reached both others.
    kill_and_wait(service, absent).await;
    let client = service.client().await;
    for _ in 0..5 {
        increment(&client).await;
    }

    for id in [survivor, &leader] {
        kill_and_wait(service, id).await;
    }
    for id in [absent, &leader] {
        fs::remove_dir_all(service.directory.join(id)).unwrap();
    }
    survivor
}

/// Returns once the node has let go of its directory.
pub(crate) async fn kill_and_wait(service: &mut Service, id: &str) {
    service.kill(id);

    let directory = fs::File::open(service.directory.join(id)).unwrap();
    until("the node has ended", async || directory.try_lock().ok()).await;
    directory.unlock().unwrap();
}

async fn restore_on_three(service: &mut Service) {
    for id in THREE {
        if service.hosts.contains_key(id) {
            service.stop(id).await;
        }

        let directory = service.directory.join(id);
        if directory.exists() {
            fs::rename(&directory, directory.with_extension("old")).unwrap();
        }
    }

    service.start_three();
    service.operate(&["restore", "file"]).await.unwrap();
}

/// Repeats a request until it succeeds.
async fn request(service: &Service, kind: &str, fields: Value) -> Value {
    JsonClient::of(service).await.until_ok(None, kind, fields).await
}

fn files_of(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}
