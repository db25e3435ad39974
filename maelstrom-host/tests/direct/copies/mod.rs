//! Tests of the copy of the data that is kept before a migration, in embedded nodes and under hosts.

#[cfg(target_os = "linux")]
pub(crate) mod file_calls;
#[cfg(target_os = "linux")]
mod programs;
pub(crate) mod tills;

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use maelstrom::{
    driver_api::wrapper,
    host::{Host as Embedded, HostOptions},
};
use serde_json::{Value, json};

use self::tills::{Broken, Cents, Euros, NewShop, OldShop, records_of};
use crate::{
    service::Service,
    support::{Shell, assert_says, http, until},
};

trials![
    only_a_conversion_that_succeeds_leaves_a_copy,
    no_copy_is_replaced_when_other_data_is_converted,
    a_conversion_of_a_part_leaves_a_copy,
    a_single_node_goes_back_to_its_copy,
    a_replicated_service_is_restored_from_the_copy_of_any_member,
    a_member_converts_nothing_until_it_can_make_its_copy,
    a_restoration_is_no_conversion,
];

const FIRST: &str = "before-conversion-1";
const DRAFT: &str = "before-conversion.new";

/// Starts an embedded node, adds to its total, and returns that.
macro_rules! add {
    ($node:ty, $data:expr, $delta:expr) => {{
        let host = Embedded::<$node>::start(HostOptions::new("n1", $data)).unwrap();
        host.client().call(async move |till| till.add($delta).await).await.unwrap()
    }};
}

fn records_in(directory: &Path) -> String {
    wrapper::read_directory(directory).unwrap().snapshot.to_batch().to_string()
}

fn names_of_copies(data: &Path) -> Vec<String> {
    wrapper::kept_copies(data).into_iter().map(|copy| copy.name).collect()
}

fn mode_of(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o777
}

async fn only_a_conversion_that_succeeds_leaves_a_copy() {
    let shell = Shell::new();
    let [data, new] = ["data", "new"].map(|name| shell.path().join(name));

    assert_eq!(add!(Cents, &new, 5), 5);
    assert_eq!(names_of_copies(&new), [""; 0]);

    assert_eq!(add!(Euros, &data, 7), 7);
    assert!(Embedded::<Broken>::start(HostOptions::new("n1", &data)).is_err());
    assert_eq!(names_of_copies(&data), [""; 0]);

    assert_eq!(add!(Cents, &data, 1), 701);
    assert_eq!(add!(Cents, &data, 1), 702);
    assert_eq!(names_of_copies(&data), [FIRST]);

    let copy = data.join(FIRST);
    assert_eq!(records_in(&copy), records_of(7));
    assert_eq!([mode_of(&copy), mode_of(&copy.join("storage.wal"))], [0o700, 0o600]);
}

async fn no_copy_is_replaced_when_other_data_is_converted() {
    let shell = Shell::new();
    let data = shell.path();

    for euros in [7, 3, 3] {
        assert_eq!(add!(Euros, data, euros), euros);
        assert_eq!(add!(Cents, data, 0), 100 * euros);
        fs::remove_file(data.join("storage.wal")).unwrap();
    }

    let copies: Vec<String> = names_of_copies(data).iter().map(|name| records_in(&data.join(name))).collect();
    assert_eq!(copies, [records_of(7), records_of(3)]);
}

async fn a_conversion_of_a_part_leaves_a_copy() {
    let shell = Shell::new();
    let data = shell.path();

    Embedded::<OldShop>::start(HostOptions::new("n1", data)).unwrap().stop().unwrap();
    let before = records_in(data);

    Embedded::<NewShop>::start(HostOptions::new("n1", data)).unwrap().stop().unwrap();
    assert_ne!(records_in(data), before);
    assert_eq!(records_in(&data.join(FIRST)), before);
}

async fn a_single_node_goes_back_to_its_copy() {
    let shell = Shell::new();
    let add = async |node, delta| {
        let host = shell.start("single data", node);
        host.until_healthy().await;

        let total = host.add(delta).await;
        host.stop().await;
        total
    };

    assert_eq!(add("euros", 7).await, 7);
    assert_eq!(add("cents", 1).await, 701);
    assert_says(&shell.run("backup - --directory data/before-conversion-1").await, r#"["put","euros",7]"#);

    fs::rename(shell.path().join("data"), shell.path().join("converted")).unwrap();
    fs::rename(shell.path().join("converted").join(FIRST), shell.path().join("data")).unwrap();
    assert_eq!(add("euros", 1).await, 8);
}

async fn a_replicated_service_is_restored_from_the_copy_of_any_member() {
    const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];

    let (service, old) = Service::replicating::<3>("replicated-euros").await;
    assert_eq!(old[0].add(7).await, 7);

    let mut new = Vec::new();
    for (member, host) in MEMBERS.into_iter().zip(old) {
        host.stop().await;
        new.push(service.start(member, "replicated-cents"));
        service.until_healthy().await;
    }
    assert_eq!(new[0].add(1).await, 701);

    let backup_of = async |member| {
        service.until_status(0, &format!("note: {member} keeps unconverted data in `{FIRST}` (")).await;
        records_in(&service.path(member).join("data").join(FIRST))
    };
    let records = backup_of("n1").await;
    assert_says(&records, r#"["put","euros",7]"#);
    assert_eq!([&backup_of("n2").await, &backup_of("n3").await], [&records; 2]);

    let status: Value = service.shell.run("-o operator status --json").await.parse().unwrap();
    let length = service.path("n3/data").join(FIRST).join("storage.wal").metadata().unwrap().len();
    let copies = &status["nodes"][2]["copies"];
    assert_eq!(*copies, json!([{"name": FIRST, "bytes": length, "time": copies[0]["time"]}]));

    // A restored cluster replaces the previous one only if it has the same origin.
    let header = async |source| -> Value {
        let backup = service.shell.run(&format!("-o operator backup -{source}")).await;
        backup.lines().next().unwrap().parse().unwrap()
    };
    let mut of_copy = header(" --directory n2/data/before-conversion-1").await;
    let of_service = header("").await;
    of_copy["time"] = of_service["time"].clone();
    assert_eq!(of_copy, of_service);

    for (member, host) in MEMBERS.into_iter().zip(new) {
        host.stop().await;
        fs::rename(service.path(member).join("data"), service.path(&format!("converted-{member}"))).unwrap();
    }
    fs::rename(service.path("converted-n2").join(FIRST), service.path("fetched")).unwrap();

    let restored = MEMBERS.map(|member| service.start(member, "replicated-euros"));
    for host in &restored {
        host.until_logged("started n").await;
    }
    service.shell.run("-o operator restore fetched").await;
    restored[0].until_healthy().await;

    assert_eq!(restored[0].add(1).await, 8);
    assert_eq!(names_of_copies(&service.path("n1/data")), [""; 0]);
}

async fn a_member_converts_nothing_until_it_can_make_its_copy() {
    let (service, [old]) = Service::replicating("replicated-euros").await;
    let data = service.path("n1/data");
    assert_eq!(old.add(7).await, 7);
    old.stop().await;

    let broken = service.start("n1", "replicated-broken");
    let has_tried_thrice = || broken.log().matches("the conversion has a bug").count() >= 3;
    until("three attempts", async || has_tried_thrice().then_some(())).await;
    broken.stop().await;
    assert_eq!(names_of_copies(&data), [""; 0]);

    // No directory can be made where this file is.
    fs::write(data.join(DRAFT), "").unwrap();
    let refused = service.start("n1", "replicated-cents");
    refused.until_logged("the data is unchanged, since its conversion needs a copy").await;
    refused.stop().await;

    let old = service.start("n1", "replicated-euros");
    old.until_healthy().await;
    assert_eq!(old.add(1).await, 8);
    old.stop().await;

    let new = service.start("n1", "replicated-cents");
    new.until_logged("the data is unchanged, since its conversion needs a copy").await;
    fs::remove_file(data.join(DRAFT)).unwrap();
    new.until_healthy().await;

    assert_eq!(new.add(1).await, 801);
    assert_eq!(names_of_copies(&data), [FIRST]);
    assert_says(&records_in(&data.join(FIRST)), r#"["put","euros",8]"#);
}

/// The version comes in a later chunk than the first data.
async fn a_restoration_is_no_conversion() {
    let (service, [host]) = Service::replicating("replicated-cents").await;
    let data = service.path("n1/data");

    assert_eq!(host.add(7).await, 7);
    http(host.http, "POST /pad", "{}").await.unwrap();
    service.shell.run("-o operator backup file").await;
    host.stop().await;
    fs::remove_dir_all(&data).unwrap();

    let host = service.start("n1", "replicated-cents");
    host.until_logged("started n").await;
    service.shell.run("-o operator restore file").await;
    host.until_healthy().await;

    assert_eq!(host.add(0).await, 7);
    host.stop().await;
    assert_eq!(names_of_copies(&data), [""; 0]);
}
