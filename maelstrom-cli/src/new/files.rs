//! The files of a new crate.

use std::{fs, io, path::Path};

use maelstrom_workbench::workload::WorkloadEntry;

use super::{launcher::Launcher, template};
use crate::origin::Origin;

pub(super) fn write(
    directory: &Path,
    name: &str,
    workload: &WorkloadEntry,
    origin: &Origin,
    launcher: &Launcher,
) -> io::Result<()> {
    fs::create_dir_all(directory.join("src"))?;
    fs::write(directory.join("Cargo.toml"), manifest(name, workload.name, origin))?;
    fs::write(directory.join(".gitignore"), "/target\n/store\n")?;
    fs::write(directory.join("messages.jsonl"), template::messages(workload.node_template))?;
    fs::write(directory.join("src/main.rs"), workload.node_template)?;

    if let Launcher::Alias { clone, profile } = launcher {
        fs::create_dir_all(directory.join(".cargo"))?;
        fs::write(directory.join(".cargo/config.toml"), config(clone, profile))?;
    }
    if let Origin::Clone(clone) = origin {
        // The same versions of dependencies are already downloaded.
        fs::copy(clone.join("Cargo.lock"), directory.join("Cargo.lock"))?;
    }
    Ok(())
}

fn manifest(name: &str, workload: &str, origin: &Origin) -> String {
    format!(
        r#"[package]
name = "{name}"
version = "0.1.0"
edition = "2024"

[dependencies]
maelstrom = {{ {node} }}
serde = {{ version = "1", features = ["derive"] }}

# Tests build sooner without the features that they don't use: the workloads "kafka", "lin-kv" and "txn", and
# "programs", which runs other programs as nodes. Add one when you need it.
[dev-dependencies]
maelstrom-workbench = {{ {workbench}, default-features = false, features = [{feature}] }}

# Not part of a workspace in a directory above, whose profiles would replace these.
[workspace]

[profile.dev]
debug = "line-tables-only"
lto = "off"

# You don't edit these, and so they build sooner and take less space.
[profile.dev.package."*"]
debug = false
incremental = false

# Otherwise simulations take ten times as long.
[profile.dev.package]
maelstrom.opt-level = 1
maelstrom-check.opt-level = 1
maelstrom-workbench.opt-level = 1
serde_json.opt-level = 1
memchr.opt-level = 1
miniz_oxide.opt-level = 1
rand.opt-level = 1
chacha20.opt-level = 1
foldhash.opt-level = 1
siphasher.opt-level = 1
itoa.opt-level = 1
smol_str.opt-level = 1

# The settings with which the library's benchmarks are measured.
[profile.release]
codegen-units = 1
lto = "thin"
"#,
        node = source(origin, "maelstrom-node"),
        workbench = source(origin, "maelstrom-workbench"),
        feature = feature_of(workload).map(toml_string).unwrap_or_default(),
    )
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

fn config(clone: &Path, profile: &str) -> String {
    let manifest = clone.join("Cargo.toml").to_string_lossy().into_owned();
    let words = ["run", "--profile", profile, "--manifest-path", &manifest, "-p", "maelstrom-cli", "--"];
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
        let manifest = manifest("node", "echo", &registry());

        let version = format!("version = \"{}\"", env!("CARGO_PKG_VERSION"));
        let runtime = format!("\nmaelstrom = {{ package = \"free-name\", {version} }}\n");
        assert!(manifest.contains(&runtime), "{manifest}");
        assert!(manifest.contains(&format!("\nmaelstrom-workbench = {{ {version}, ")), "{manifest}");
    }

    #[test]
    fn a_program_from_git_depends_on_its_own_commit() {
        let origin = Origin::Git { url: "https://example.org/m".to_owned(), revision: "abc123".to_owned() };
        let manifest = manifest("node", "echo", &origin);

        assert_source(&manifest, r#"git = "https://example.org/m", rev = "abc123""#);
    }

    #[test]
    fn the_workbench_has_only_the_feature_of_the_workload() {
        for (workload, features) in
            [("echo", "[]"), ("kafka", r#"["kafka"]"#), ("txn-rw-register", r#"["txn"]"#)]
        {
            let manifest = manifest("node", workload, &registry());

            assert!(
                manifest.contains(&format!("default-features = false, features = {features} }}\n")),
                "{manifest}"
            );
        }
    }

    #[test]
    fn the_alias_is_a_string_unless_the_path_has_blanks() {
        let alias =
            |clone: &str| config(Path::new(clone), "quick").lines().last().unwrap_or_default().to_owned();
        let string = r#"workbench = "run --profile quick --manifest-path /a/Cargo.toml -p maelstrom-cli --""#;
        assert_eq!(alias("/a"), string);
        assert!(alias("/a b").contains(r#""--manifest-path","/a b/Cargo.toml","-p""#));
    }
}
