//! The files of a new crate.

use std::{fs, io, path::Path};

use maelstrom_workbench::workload::WorkloadEntry;

use super::template;
use crate::{invocation::Invocation, origin::Origin};

// `cargo workbench` is built with both.
const PROFILES: &str = include_str!("profiles.toml");
const FOR_REAL_TIME: &str = include_str!("real_time.toml");

/// The features and the optimisation of a new crate's libraries.
#[derive(Clone, Copy)]
pub(super) enum Libraries {
    /// Only what its workload needs, which compiles soonest.
    Minimal,
    /// Those with which this program was built, so that the crate can reuse that build.
    OfProgram,
}

pub(super) fn write(
    directory: &Path,
    name: &str,
    workload: &WorkloadEntry,
    origin: &Origin,
    invocation: &Invocation,
    libraries: Libraries,
) -> io::Result<()> {
    fs::create_dir_all(directory.join("src"))?;
    fs::write(directory.join("Cargo.toml"), manifest(name, workload.name, origin, libraries))?;
    fs::write(directory.join(".gitignore"), "/target\n/store\n")?;
    fs::write(directory.join("messages.jsonl"), template::messages(workload.node_template))?;
    fs::write(directory.join("src/main.rs"), workload.node_template)?;

    if let Invocation::Alias(clone) = invocation {
        fs::create_dir_all(directory.join(".cargo"))?;
        fs::write(directory.join(".cargo/config.toml"), config(clone))?;
    }
    if let Origin::Clone(clone) = origin {
        // The same versions of dependencies are already downloaded.
        fs::copy(clone.join("Cargo.lock"), directory.join("Cargo.lock"))?;
    }
    Ok(())
}

fn manifest(name: &str, workload: &str, origin: &Origin, libraries: Libraries) -> String {
    format!(
        r#"[package]
name = "{name}"
version = "0.1.0"
edition = "2024"

[dependencies]
maelstrom = {{ {node} }}
serde = {{ version = "1", features = ["derive"] }}

{dev_dependencies}
# Not part of a workspace in a directory above, whose profiles would replace these.
[workspace]

{profiles}"#,
        profiles = profiles(origin, libraries),
        node = source(origin, "maelstrom-node"),
        dev_dependencies = dev_dependencies(workload, origin, libraries),
    )
}

fn profiles(origin: &Origin, libraries: Libraries) -> String {
    match (libraries, origin) {
        (Libraries::OfProgram, _) => [PROFILES, FOR_REAL_TIME].concat(),
        // A profile names the runtime by its package.
        (_, Origin::Registry { runtime }) => PROFILES.replace("\nmaelstrom.", &format!("\n{runtime}.")),
        _ => PROFILES.to_owned(),
    }
}

fn dev_dependencies(workload: &str, origin: &Origin, libraries: Libraries) -> String {
    let workbench = source(origin, "maelstrom-workbench");

    match libraries {
        Libraries::Minimal => format!(
            r#"# Tests build sooner without the features that they don't use: the workloads "kafka", "lin-kv" and "txn", and
# "programs", which runs other programs as nodes. Add one when you need it.
[dev-dependencies]
maelstrom-workbench = {{ {workbench}, default-features = false, features = [{feature}] }}
"#,
            feature = feature_of(workload).map(toml_string).unwrap_or_default(),
        ),
        Libraries::OfProgram => format!(
            r#"# These have the features of `cargo workbench`, so that its build is reused.
[dev-dependencies]
maelstrom-workbench = {{ {workbench} }}
maelstrom-check = {{ {check}, default-features = false, features = ["edn"] }}
"#,
            check = source(origin, "maelstrom-check"),
        ),
    }
}

/// Returns the keys of a dependency on the package in this directory of the repository.
fn source(origin: &Origin, directory: &str) -> String {
    match origin {
        Origin::Clone(clone) => format!("path = {}", toml_string(&clone.join(directory).to_string_lossy())),
        Origin::Git { url, revision } => {
            format!("git = {}, rev = {}", toml_string(url), toml_string(revision))
        }
        Origin::Registry { runtime } if directory == "maelstrom-node" => {
            format!(
                "package = {}, version = {}",
                toml_string(runtime),
                toml_string(env!("CARGO_PKG_VERSION"))
            )
        }
        Origin::Registry { .. } => format!("version = {}", toml_string(env!("CARGO_PKG_VERSION"))),
    }
}

/// Returns the feature of the workbench that a workload needs, if it needs one.
fn feature_of(workload: &str) -> Option<&str> {
    match workload {
        "kafka" | "lin-kv" => Some(workload),
        "txn-list-append" | "txn-rw-register" => Some("txn"),
        _ => None,
    }
}

fn config(clone: &Path) -> String {
    let manifest = clone.join("Cargo.toml").to_string_lossy().into_owned();
    let words = [
        "run",
        "--quiet",
        "--profile",
        "quick",
        "--manifest-path",
        &manifest,
        "-p",
        "workbench-launcher",
        "--",
    ];
    // A string replaces an alias in a directory above, such as the clone's own; an array would be appended to it. But
    // cargo splits a string at blanks.
    let alias = if manifest.contains(char::is_whitespace) {
        serde_json::Value::from(words.as_slice())
    } else {
        serde_json::Value::from(words.join(" "))
    };
    format!("# Tests nodes: see `cargo workbench --help`.\n[alias]\nworkbench = {alias}\n")
}

/// Returns the text as a TOML string, which has the same escapes as JSON.
fn toml_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_source(manifest: &str, source: &str) {
        assert!(manifest.contains(&format!("\nmaelstrom = {{ {source} }}\n")), "{manifest}");
        assert!(manifest.contains(&format!("\nmaelstrom-workbench = {{ {source}, ")), "{manifest}");
    }

    fn registry() -> Origin {
        Origin::Registry { runtime: "free-name".to_owned() }
    }

    #[test]
    fn a_program_from_the_registry_depends_on_its_own_version_and_the_published_name() {
        let manifest = manifest("node", "echo", &registry(), Libraries::Minimal);

        let version = format!("version = \"{}\"", env!("CARGO_PKG_VERSION"));
        let runtime = format!("\nmaelstrom = {{ package = \"free-name\", {version} }}\n");
        assert!(manifest.contains(&runtime), "{manifest}");
        assert!(manifest.contains(&format!("\nmaelstrom-workbench = {{ {version}, ")), "{manifest}");
        assert!(manifest.contains("\nfree-name.debug-assertions"), "{manifest}");
    }

    #[test]
    fn a_program_from_git_depends_on_its_own_commit() {
        let origin = Origin::Git { url: "https://example.org/m".to_owned(), revision: "abc123".to_owned() };
        let manifest = manifest("node", "echo", &origin, Libraries::Minimal);

        assert_source(&manifest, r#"git = "https://example.org/m", rev = "abc123""#);
    }

    #[test]
    fn the_workbench_has_only_the_feature_of_the_workload() {
        for (workload, features) in
            [("echo", "[]"), ("kafka", r#"["kafka"]"#), ("txn-rw-register", r#"["txn"]"#)]
        {
            let manifest = manifest("node", workload, &registry(), Libraries::Minimal);

            assert!(
                manifest.contains(&format!("default-features = false, features = {features} }}\n")),
                "{manifest}"
            );
        }
    }

    #[test]
    fn the_alias_is_a_string_unless_the_path_has_blanks() {
        let alias = |clone: &str| config(Path::new(clone)).lines().last().unwrap_or_default().to_owned();
        let string = r#"workbench = "run --quiet --profile quick --manifest-path /a/Cargo.toml -p workbench-launcher --""#;
        assert_eq!(alias("/a"), string);
        assert!(alias("/a b").contains(r#""--manifest-path","/a b/Cargo.toml","-p""#));
    }
}
