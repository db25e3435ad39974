//! The commands, variables, files, metrics and alerts of `maelstrom-host` that are new in release d564fcce.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

#[path = "../../../../compatibility/nodes/depot.rs"]
pub(super) mod depot;

use std::{
    env,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
};

use serde_json::{Value, json};

use super::{NODE_VARIABLE, assert_has, r084aa5e1::until_served, rcd1ec5b1::Shell, released_file};
use crate::support::{Program, append_to, command, empty_directory, free_port, until, until_logged};

pub(super) const RELEASE: &str = "d564fcce";
/// The value of `NODE_VARIABLE` for the node that wrote `tables`.
pub(super) const DEPOT: &str = "d564fcce-depot";

/// The authority that the release's `drop-old-authorities` has dropped.
const DROPPED: &str = "authority 7c237c46f5c4abe4";

trials![
    the_export_is_imported_and_served: direct,
    the_backup_is_exported_under_the_same_names: direct,
    a_program_answers_the_requests_of_an_import: direct,
    a_member_has_the_figures_and_alerts_of_its_disk: direct,
    a_dropped_authority_stays_dropped: direct,
    a_compose_project_keeps_its_volumes_and_ports: direct,
];

async fn the_export_is_imported_and_served() {
    assert_imported_and_served(RELEASE).await;
}

pub(super) async fn assert_imported_and_served(release: &str) {
    let shell = Shell(empty_directory(&format!("released-{release}-import")));
    let program = env::current_exe().unwrap();

    let mut import = shell.command("import");
    import
        .arg(table_file(release, "export"))
        .args(["backup", "--program"])
        .arg(&program)
        .args(["--", "--quiet"]);
    let output = import.env(NODE_VARIABLE, DEPOT).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(read(shell.0.join("backup")), read(table_file(release, "depot.backup")));

    let [port, http] = [(); 2].map(|()| free_port());
    shell.run(&format!("setup keys n1=127.0.0.1:{port}"));

    let mut host = shell.command(&format!("run keys/n1 --data data --http 127.0.0.1:{http}"));
    let _host =
        Program::start(host.arg(program).env(NODE_VARIABLE, DEPOT).stderr(append_to(&shell.0.join("log"))));
    until_served(http, "/livez", &[]).await;
    shell.run("--operator keys/operator restore backup");

    let reply: Value = until_served(http, "/read", &["--data", "{}"]).await.parse().unwrap();
    assert_has(&reply, read(table_file(release, "expected.txt")).parse().unwrap());
}

async fn the_backup_is_exported_under_the_same_names() {
    assert_exported_under_the_same_names(RELEASE);
}

pub(super) fn assert_exported_under_the_same_names(release: &str) {
    let shell = Shell(empty_directory(&format!("released-{release}-export")));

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

/// The release's `import` asks a later program in this way.
async fn a_program_answers_the_requests_of_an_import() {
    let last_report = |request: &str| {
        let mut node = command(env::current_exe().unwrap().to_str().unwrap());
        node.env(NODE_VARIABLE, DEPOT).env("MAELSTROM_IMPORT", request).stdin(Stdio::null());

        let output = String::from_utf8(node.output().unwrap().stdout).unwrap();
        output.lines().last().unwrap().strip_prefix("$import ").unwrap().parse::<Value>().unwrap()
    };

    let program = last_report("describe")["program"].take();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let fields = program["fields"].as_array().unwrap().iter();
    let fields: Vec<_> = fields.map(|field| text(&field["part"]) + ":" + &text(&field["name"])).collect();

    assert_eq!(fields, [":stock", ":empty", ":old notes/é", ":expiries", ":last_id", "ledger:accounts"]);
    assert_eq!(program["versions"], json!({"": 1, "ledger": 0}));
    assert!(last_report("check")["started"]["written_bytes"].is_u64());
}

async fn a_member_has_the_figures_and_alerts_of_its_disk() {
    let shell = Shell(empty_directory("released-disk"));
    let [port, metrics] = [(); 2].map(|()| free_port());
    shell.run(&format!("setup keys --service kv n1=127.0.0.1:{port}"));

    let _host = shell.start(&format!("run keys/n1 --data data --metrics 127.0.0.1:{metrics}"));
    until_served(metrics, "/livez", &[]).await;

    fs::copy(released_file(RELEASE, "n2.backup"), shell.0.join("backup")).unwrap();
    shell.run("--operator keys/operator restore backup");

    for name in ["stored_bytes", "disk_free_bytes", "disk_spare_bytes", "compaction_failing"] {
        let series = format!("maelstrom_{name}{{");
        until(name, async || until_served(metrics, "/metrics", &[]).await.contains(&series).then_some(()))
            .await;
    }
    shell.assert_status_of(RELEASE).await;

    let alerts = read(shell.0.join("keys/operator/alerts.yml"));
    for alert in
        read(released_file(RELEASE, "setup/alerts.yml")).lines().filter(|line| line.contains("- alert:"))
    {
        assert!(alerts.contains(alert), "{alert}");
    }
}

async fn a_dropped_authority_stays_dropped() {
    let shell = Shell(empty_directory("released-dropped"));
    shell.write_folders_of(DROPPED, &format!("n1=127.0.0.1:{}\n", free_port()));

    fs::create_dir(shell.0.join("data")).unwrap();
    fs::copy(released_file(RELEASE, "n1/host.authorities"), shell.0.join("data/host.authorities")).unwrap();

    let mut host = shell.start("run keys/n1 --data data");
    assert_eq!(host.exit().await.code(), Some(1));
    until_logged(&shell.0.join("log"), DROPPED).await;
}

async fn a_compose_project_keeps_its_volumes_and_ports() {
    let shell = Shell(empty_directory("released-compose"));
    let released = |name: &str| read(released_file(RELEASE, &format!("setup/named/{name}")));

    shell.write_folders(&released("members"));
    fs::remove_dir_all(shell.0.join("keys/n1")).unwrap();
    for (name, place) in
        [("compose.yaml", "compose.yaml"), ("env", ".env"), ("targets.json", "operator/targets.json")]
    {
        fs::write(shell.0.join("keys").join(place), released(name)).unwrap();
    }

    shell.run("set-addresses keys n5=m5:7400 n3=m3:7400 n4=m4:7400 n1=m1:7400");

    let (settings, file) = (read(shell.0.join("keys/.env")), read(shell.0.join("keys/compose.yaml")));
    assert!(settings.lines().any(|line| line == "COMPOSE_PROJECT_NAME=kv-f495f0b6"), "{settings}");

    // The port of n1 was reserved for its return.
    for number in [1, 3, 4, 5] {
        let container = file.split(&format!("\n  \"n{number}\":\n")).nth(1).unwrap();
        let container = container.split("\n\n").next().unwrap();

        assert!(container.contains(&format!("127.0.0.1:808{number}:8080")), "{file}");
        assert!(container.contains(&format!("n{number}-data:/data")), "{file}");
    }
}

pub(super) fn table_file(release: &str, name: &str) -> PathBuf {
    released_file(release, "../tables").join(name)
}

pub(super) fn read(file: impl AsRef<Path>) -> String {
    fs::read_to_string(file).unwrap()
}
