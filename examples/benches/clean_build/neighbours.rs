//! Clean builds of an echo node beside other libraries' echo servers, each as a crate of its own and with the same profile.

use std::{io, path::Path, time::Duration};

use test_support::project::{Project, median_cpu};

use crate::print_row;

/// Each with its name, its dependencies and its source.
const NEIGHBOURS: [(&str, &str, &str); 3] = [
    (
        "echo by hand",
        r#"serde = { version = "1", features = ["derive"] }
           serde_json = "1""#,
        include_str!("minimal_echo.rs"),
    ),
    (
        "tarpc",
        r#"futures = "0.3"
           tarpc = { version = "0.38", features = ["serde-transport-json", "tcp"] }
           tokio = { version = "1", features = ["macros", "rt"] }"#,
        include_str!("tarpc_echo.rs"),
    ),
    (
        "maelstrom-node",
        r#"async-trait = "0.1"
           maelstrom-node = "0.1.6"
           serde_json = "1""#,
        include_str!("maelstrom_node_echo.rs"),
    ),
];

/// Cargo only warns of the packages in the second profile that a crate does not have.
const PROFILES: [(&str, &str); 2] = [
    ("default profile", ""),
    ("profile of `new`", include_str!("../../../maelstrom-cli/src/new/profiles.toml")),
];

pub(crate) fn measure(clone: &Project, scratch: &Path, rounds: usize) -> io::Result<()> {
    let runtime = format!("maelstrom.path = '{}'", clone.directory.join("maelstrom-node").display());
    let own = ("node", &*runtime, include_str!("../../src/bin/1-echo.rs"));

    for (profile_name, profile) in PROFILES {
        let create = |(name, dependencies, source): (&str, &str, &str)| {
            let manifest = format!(
                "[workspace]\n[package]\nname = 'echo'\nedition = '2024'\n[dependencies]\n{dependencies}\n{profile}"
            );
            let lock = clone.directory.join("Cargo.lock");
            Project::create(&scratch.join(name), &manifest, ("src/main.rs", source), &lock)
        };
        let projects = [own].into_iter().chain(NEIGHBOURS).map(create).collect::<io::Result<Vec<_>>>()?;

        let mut costs = vec![Vec::<Duration>::new(); projects.len()];
        for _ in 0..rounds {
            for (project, costs) in projects.iter().zip(&mut costs) {
                project.clean()?;
                costs.push(project.cpu(&["build"])?);
            }
        }

        for ((name, ..), of_neighbour) in NEIGHBOURS.iter().zip(&costs[1..]) {
            let name = format!("node, {profile_name}, against {name}");
            print_row(&name, median_cpu(&costs[0]), median_cpu(of_neighbour));
        }
    }
    Ok(())
}
