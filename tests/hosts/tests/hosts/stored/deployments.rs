//! The settings of a Compose deployment: in `compose.yaml` alone, and in `deployment.json`.

#![allow(clippy::unused_async, reason = "`trials!` takes only async tests")]

use std::fs;

use serde_json::Value;

use super::{
    credentials::{AUTHORITY, write_folders},
    read, sample,
};
use crate::{json::assert_has, shell::Shell, support::empty_directory};

/// The sample that has a `deployment.json`.
const RELEASE: &str = "4d3c36ea";

trials![
    a_compose_project_keeps_its_volumes_and_ports: direct,
    a_deployment_keeps_all_its_settings: direct,
    an_edit_of_a_deployment_is_applied: direct,
];

async fn a_compose_project_keeps_its_volumes_and_ports() {
    let shell = Shell(empty_directory("stored-compose"));
    let stored = |name: &str| read(sample("d564fcce", &format!("setup/named/{name}")));

    write_folders(&shell, AUTHORITY, &stored("members"));
    fs::remove_dir_all(shell.0.join("keys/n1")).unwrap();
    for (name, place) in
        [("compose.yaml", "compose.yaml"), ("env", ".env"), ("targets.json", "operator/targets.json")]
    {
        fs::write(shell.0.join("keys").join(place), stored(name)).unwrap();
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

async fn a_deployment_keeps_all_its_settings() {
    for folder in ["setup", "setup/named"] {
        let file = compose_file_after_set_addresses(folder, "deployment.json");
        let stored = read(sample(RELEASE, folder).join("compose.yaml"));

        // The file may have further lines, and other comments.
        for line in stored.lines().filter(|line| !line.trim_start().starts_with('#')) {
            assert!(file.lines().any(|it| it == line), "`{line}` is missing from:\n{file}");
        }
    }
}

/// These values are not in the stored `compose.yaml`, from which the others could also have been read.
async fn an_edit_of_a_deployment_is_applied() {
    let file = compose_file_after_set_addresses("setup/named", "edited-deployment.json");

    for setting in [r#"image: "kv:2""#, r#"ports: ["127.0.0.1:9190:9090"]"#] {
        assert!(file.contains(setting), "{file}");
    }
}

/// Runs `set-addresses` on a folder's files with the same members, and checks that it keeps each setting.
fn compose_file_after_set_addresses(folder: &str, settings: &str) -> String {
    let shell = Shell(empty_directory(&format!("stored-{}-{settings}", folder.replace('/', "-"))));
    let (stored, keys) = (sample(RELEASE, folder), shell.0.join("keys"));

    let members = read(stored.join("members")).trim_end().replace('\n', " ");
    shell.run(&format!("setup keys --service kv {members}"));

    for (name, place) in [("compose.yaml", "compose.yaml"), (settings, "deployment.json"), ("env", ".env")] {
        fs::write(keys.join(place), read(stored.join(name))).unwrap();
    }
    shell.run(&format!("set-addresses keys {members}"));

    let [now, then] = [keys.join("deployment.json"), stored.join(settings)]
        .map(|file| read(file).parse::<Value>().unwrap()["compose"].take());
    assert_has(&now, then);
    assert_eq!(read(keys.join(".env")), read(stored.join("env")));

    read(keys.join("compose.yaml"))
}
