//! Exports, with and without the counts of their rows, and the backups that they were made of.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

use std::{
    env,
    fs::{self, File},
    path::PathBuf,
};

use serde_json::Value;
use test_support::releases;

use super::read;
use crate::{
    curl::until_served,
    json::assert_has,
    nodes,
    shell::Shell,
    support::{Program, append_to, empty_directory, free_port},
};

const WITHOUT_COUNTS: &str = "d564fcce";
const WITH_COUNTS: &str = "4d3c36ea";

trials![
    an_export_is_imported_and_served: direct,
    a_backup_is_exported_under_the_same_names: direct,
    an_import_compares_with_the_exported_rows: direct,
];

async fn an_export_is_imported_and_served() {
    for release in [WITHOUT_COUNTS, WITH_COUNTS] {
        assert_imported_and_served(release).await;
    }
}

async fn a_backup_is_exported_under_the_same_names() {
    for release in [WITHOUT_COUNTS, WITH_COUNTS] {
        assert_exported_under_the_same_names(release);
    }
}

async fn an_import_compares_with_the_exported_rows() {
    let shell = Shell(empty_directory("stored-rows"));
    let tables = shell.0.join("tables");

    fs::create_dir(&tables).unwrap();
    for file in fs::read_dir(table_file(WITH_COUNTS, "export")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), tables.join(file.file_name())).unwrap();
    }

    let timers = tables.join("expiries.jsonl");
    fs::write(&timers, read(&timers).split_inclusive('\n').next().unwrap()).unwrap();

    let mut import = shell.command("import tables backup --program");
    import.arg(env::current_exe().unwrap()).args(["--", "--quiet"]).env(nodes::VARIABLE, "depot");

    let output = import.output().unwrap();
    assert!(
        output.status.success() && format!("{output:?}").contains("(rows: 1, exported: 2)"),
        "{output:?}"
    );
}

async fn assert_imported_and_served(release: &str) {
    let shell = Shell(empty_directory(&format!("stored-{release}-import")));
    let program = env::current_exe().unwrap();

    let mut import = shell.command("import");
    import
        .arg(table_file(release, "export"))
        .args(["backup", "--program"])
        .arg(&program)
        .args(["--", "--quiet"]);
    let output = import.env(nodes::VARIABLE, "depot").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(read(shell.0.join("backup")), read(table_file(release, "depot.backup")));

    let [port, http] = [(); 2].map(|()| free_port());
    shell.run(&format!("setup keys n1=127.0.0.1:{port}"));

    let mut host = shell.command(&format!("run keys/n1 --data data --http 127.0.0.1:{http}"));
    let _host = Program::start(
        host.arg(program).env(nodes::VARIABLE, "depot").stderr(append_to(&shell.0.join("log"))),
    );
    until_served(http, "/livez", &[]).await;
    shell.run("--operator keys/operator restore backup");

    let reply: Value = until_served(http, "/read", &["--data", "{}"]).await.parse().unwrap();
    assert_has(&reply, read(table_file(release, "expected.txt")).parse().unwrap());
}

fn assert_exported_under_the_same_names(release: &str) {
    let shell = Shell(empty_directory(&format!("stored-{release}-export")));

    let mut export = shell.command("export - tables");
    let output = export.stdin(File::open(table_file(release, "depot.backup")).unwrap()).output().unwrap();
    assert!(output.status.success(), "{output:?}");

    // Users' queries read these files. The manifest may gain members.
    for name in fs::read_dir(table_file(release, "export")).unwrap().map(|file| file.unwrap().file_name()) {
        if name != "runtime.records" {
            assert_eq!(
                read(shell.0.join("tables").join(&name)),
                read(table_file(release, "export").join(&name))
            );
        }
    }
}

fn table_file(release: &str, name: &str) -> PathBuf {
    releases::data(release).join("tables").join(name)
}
