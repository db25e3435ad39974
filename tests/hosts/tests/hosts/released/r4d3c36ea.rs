//! The files of `maelstrom-host` that are new in release 4d3c36ea: `deployment.json`, and an export that counts its rows.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

use std::{env, fs};

use serde_json::Value;

use super::{
    NODE_VARIABLE, assert_has,
    rcd1ec5b1::Shell,
    rd564fcce::{DEPOT, assert_exported_under_the_same_names, assert_imported_and_served, read, table_file},
    released_file,
};
use crate::support::empty_directory;

pub(super) const RELEASE: &str = "4d3c36ea";

trials![
    the_export_is_imported_and_served: direct,
    the_backup_is_exported_under_the_same_names: direct,
    an_import_compares_with_the_exported_rows: direct,
    a_deployment_keeps_all_its_settings: direct,
    an_edit_of_a_deployment_is_applied: direct,
];

async fn the_export_is_imported_and_served() {
    assert_imported_and_served(RELEASE).await;
}

async fn the_backup_is_exported_under_the_same_names() {
    assert_exported_under_the_same_names(RELEASE);
}

async fn an_import_compares_with_the_exported_rows() {
    let shell = Shell(empty_directory("released-rows"));
    let tables = shell.0.join("tables");

    fs::create_dir(&tables).unwrap();
    for file in fs::read_dir(table_file(RELEASE, "export")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), tables.join(file.file_name())).unwrap();
    }

    let timers = tables.join("expiries.jsonl");
    fs::write(&timers, read(&timers).split_inclusive('\n').next().unwrap()).unwrap();

    let mut import = shell.command("import tables backup --program");
    import.arg(env::current_exe().unwrap()).args(["--", "--quiet"]).env(NODE_VARIABLE, DEPOT);

    let output = import.output().unwrap();
    assert!(
        output.status.success() && format!("{output:?}").contains("(rows: 1, exported: 2)"),
        "{output:?}"
    );
}

async fn a_deployment_keeps_all_its_settings() {
    for folder in ["setup", "setup/named"] {
        let file = compose_file_after_set_addresses(folder, "deployment.json");
        let released = read(released_file(RELEASE, folder).join("compose.yaml"));

        // A later release may add lines, and reword the comments.
        for line in released.lines().filter(|line| !line.trim_start().starts_with('#')) {
            assert!(file.lines().any(|it| it == line), "`{line}` is missing from:\n{file}");
        }
    }
}

/// These values are not in the released `compose.yaml`, from which the others could also have been read.
async fn an_edit_of_a_deployment_is_applied() {
    let file = compose_file_after_set_addresses("setup/named", "edited-deployment.json");

    for setting in [r#"image: "kv:2""#, r#"ports: ["127.0.0.1:9190:9090"]"#] {
        assert!(file.contains(setting), "{file}");
    }
}

/// Runs `set-addresses` on a folder's files with the same members, and checks that it keeps each setting.
fn compose_file_after_set_addresses(folder: &str, settings: &str) -> String {
    let shell = Shell(empty_directory(&format!("released-{}-{settings}", folder.replace('/', "-"))));
    let (released, keys) = (released_file(RELEASE, folder), shell.0.join("keys"));

    let members = read(released.join("members")).trim_end().replace('\n', " ");
    shell.run(&format!("setup keys --service kv {members}"));

    for (name, place) in [("compose.yaml", "compose.yaml"), (settings, "deployment.json"), ("env", ".env")] {
        fs::write(keys.join(place), read(released.join(name))).unwrap();
    }
    shell.run(&format!("set-addresses keys {members}"));

    let [now, then] = [keys.join("deployment.json"), released.join(settings)]
        .map(|file| read(file).parse::<Value>().unwrap()["compose"].take());
    assert_has(&now, then);
    assert_eq!(read(keys.join(".env")), read(released.join("env")));

    read(keys.join("compose.yaml"))
}
