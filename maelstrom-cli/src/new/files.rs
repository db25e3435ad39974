//! The files of a new crate.

use std::{fs, io, path::Path};

use maelstrom_workbench::{__private::SEARCH_PROFILE, workload::WorkloadEntry};

use super::template;
use crate::{invocation::Invocation, origin::Origin};

// `cargo workbench` is built with both.
const PROFILES: &str = include_str!("profiles.toml");
const FOR_REAL_TIME: &str = include_str!("real_time.toml");

const REPLICATED_NODE: &str = include_str!("../../templates/replicated.rs");
const DOCKERFILE: &str = include_str!("../../templates/Dockerfile");
/// The profile settings for openraft. They continue the last table of [`PROFILES`].
const FOR_OPENRAFT: &str = "openraft.debug-assertions = false\nvalidit.debug-assertions = false\n";
const RELEASE_PROFILE: &str = "[profile.release]\n";
const OVERFLOW_CHECKS: &str =
    "# An overflow fails its request, instead of storing a wrong number.\noverflow-checks = true\n";

/// The features and the optimisation of a new crate's libraries.
#[derive(Clone, Copy)]
pub(super) enum Libraries {
    /// Only what its workload needs, which compiles soonest.
    Minimal,
    /// The features and the optimisation with which this program was built, so that the crate can reuse that
    /// build.
    OfProgram,
}

/// What a new crate starts from.
#[derive(Clone, Copy)]
pub(super) enum Template {
    Workload(&'static WorkloadEntry),
    Replicated,
}

/// All that a new crate can have, with each folder after its files.
const ENTRIES: [&str; 10] = [
    "Cargo.toml",
    "Cargo.lock",
    ".gitignore",
    "Dockerfile",
    ".dockerignore",
    "messages.jsonl",
    "src/main.rs",
    "src",
    ".cargo/config.toml",
    ".cargo",
];

/// A crate to be written.
pub(super) struct Files<'c> {
    pub(super) directory: &'c Path,
    pub(super) name: &'c str,
    pub(super) template: Template,
    pub(super) origin: &'c Origin,
    pub(super) invocation: &'c Invocation,
}

impl Files<'_> {
    /// Writes a member of a workspace, whose root has the profiles and the lock file.
    pub(super) fn write_member(&self) -> io::Result<()> {
        let Self { directory, name, template, origin, invocation } = *self;

        fs::create_dir_all(directory.join("src"))?;
        fs::write(directory.join("Cargo.toml"), package(name, template, origin, Libraries::Minimal))?;
        fs::write(directory.join(".gitignore"), "/target\n/store\n/data\n/hosts\n/tables\n*.backup\n")?;
        match template {
            Template::Workload(workload) => {
                fs::write(directory.join("messages.jsonl"), template::messages(workload.node_template))?;
                fs::write(directory.join("src/main.rs"), workload.node_template)?;
            }
            Template::Replicated => {
                fs::write(directory.join("src/main.rs"), REPLICATED_NODE)?;
                fs::write(directory.join("Dockerfile"), dockerfile(name, origin))?;
                fs::write(directory.join(".dockerignore"), "*\n!target/image/bin\n")?;
            }
        }

        if let Invocation::Alias(clone) = invocation {
            fs::create_dir_all(directory.join(".cargo"))?;
            fs::write(directory.join(".cargo/config.toml"), config(clone, name))?;
        }
        Ok(())
    }

    /// Turns that member into a workspace of its own.
    pub(super) fn make_standalone(&self, libraries: Libraries) -> io::Result<()> {
        let Self { directory, name, template, origin, .. } = *self;
        fs::write(directory.join("Cargo.toml"), manifest(name, template, origin, libraries))?;

        if let Origin::Clone(clone) = origin {
            // Reuse the clone's lock file, since those versions of the dependencies are already downloaded.
            fs::copy(clone.join("Cargo.lock"), directory.join("Cargo.lock"))?;
        }
        Ok(())
    }

    /// Removes what was written. The directory had none of it before.
    pub(super) fn remove(&self) {
        for entry in ENTRIES {
            let path = self.directory.join(entry);
            let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir(&path));
        }
    }
}

fn manifest(name: &str, template: Template, origin: &Origin, libraries: Libraries) -> String {
    let mut profiles = profiles(origin, libraries);
    if let Template::Replicated = template {
        profiles =
            profiles.replace(RELEASE_PROFILE, &[RELEASE_PROFILE, OVERFLOW_CHECKS].concat()) + FOR_OPENRAFT;
    }

    format!(
        "{package}
# Not part of a workspace in a directory above, whose profiles would replace these.
[workspace]

{SEARCH_PROFILE}
{profiles}",
        package = package(name, template, origin, libraries),
    )
}

fn package(name: &str, template: Template, origin: &Origin, libraries: Libraries) -> String {
    let (features, of_service) = match template {
        Template::Replicated => (
            r#", features = ["schemars"]"#,
            format!(
                "maelstrom-replicated = {{ {} }}\nschemars = \"1\"\n",
                source(origin, "maelstrom-replicated")
            ),
        ),
        Template::Workload(_) => ("", String::new()),
    };

    format!(
        r#"[package]
name = "{name}"
version = "0.1.0"
edition = "2024"

[dependencies]
maelstrom = {{ {node}{features} }}
{of_service}serde = {{ version = "1", features = ["derive"] }}

{dev_dependencies}"#,
        node = source(origin, "maelstrom"),
        dev_dependencies = dev_dependencies(template, origin, libraries),
    )
}

fn dockerfile(name: &str, origin: &Origin) -> String {
    let host = match origin {
        Origin::Clone(clone) => {
            format!("--path {}", toml_string(&clone.join("maelstrom-host").to_string_lossy()))
        }
        Origin::Git { url, revision } => format!("--git {url} --rev {revision} maelstrom-host"),
        Origin::Registry { prefix } => format!("{prefix}-host@{}", env!("CARGO_PKG_VERSION")),
    };
    DOCKERFILE.replace("{name}", name).replace("{image}", &name.to_lowercase()).replace("{host}", &host)
}

fn profiles(origin: &Origin, libraries: Libraries) -> String {
    match (libraries, origin) {
        (Libraries::OfProgram, _) => [PROFILES, FOR_REAL_TIME].concat(),
        // A profile names a dependency by its package, not by its key.
        (_, Origin::Registry { prefix }) => PROFILES.replace("\nmaelstrom", &format!("\n{prefix}")),
        _ => PROFILES.to_owned(),
    }
}

fn dev_dependencies(template: Template, origin: &Origin, libraries: Libraries) -> String {
    let workbench = source(origin, "maelstrom-workbench");

    match libraries {
        Libraries::Minimal => format!(
            r#"# Tests build sooner without the features that they don't use: the workloads "kafka", "lin-kv" and "txn", and
# "programs", which runs other programs as nodes. Add one when you need it.
[dev-dependencies]
maelstrom-workbench = {{ {workbench}, default-features = false, features = [{feature}] }}
"#,
            feature = feature_of(template).map_or_default(toml_string),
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

/// Returns the keys of a dependency on the package that has this name in the repository.
fn source(origin: &Origin, package: &str) -> String {
    match origin {
        Origin::Clone(clone) => {
            let directory = if package == "maelstrom" { "maelstrom-node" } else { package };
            format!("path = {}", toml_string(&clone.join(directory).to_string_lossy()))
        }
        Origin::Git { url, revision } => {
            format!("git = {}, rev = {}", toml_string(url), toml_string(revision))
        }
        Origin::Registry { prefix } => {
            let published = package.replacen("maelstrom", prefix, 1);
            format!(
                "package = {}, version = {}",
                toml_string(&published),
                toml_string(env!("CARGO_PKG_VERSION"))
            )
        }
    }
}

/// Returns the feature of the workbench that a workload needs, if it needs one.
fn feature_of(template: Template) -> Option<&'static str> {
    let Template::Workload(workload) = template else { return None };

    match workload.name {
        "kafka" | "lin-kv" => Some(workload.name),
        "txn-list-append" | "txn-rw-register" => Some("txn"),
        _ => None,
    }
}

fn config(clone: &Path, name: &str) -> String {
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

    // A string replaces an alias in a directory above, such as the clone's own, while an array clashes with it. But cargo
    // splits a string at blanks, so such a path goes into an array with a name of its own.
    let aliases = if manifest.contains(char::is_whitespace) {
        let words = serde_json::Value::from(words.as_slice());
        format!("workbench = \"workbench-for-{name}\"\nworkbench-for-{name} = {words}")
    } else {
        format!("workbench = {}", toml_string(&words.join(" ")))
    };
    format!("# Tests nodes: see `cargo workbench --help`.\n[alias]\n{aliases}\n")
}

/// Returns the text as a TOML string, which has the same escapes as JSON.
fn toml_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    fn assert_source(manifest: &str, source: &str) {
        assert!(manifest.contains(&format!("\nmaelstrom = {{ {source} }}\n")), "{manifest}");
        assert!(manifest.contains(&format!("\nmaelstrom-workbench = {{ {source}, ")), "{manifest}");
    }

    fn of(workload: &str) -> Template {
        Template::Workload(maelstrom_workbench::workload::find(workload).unwrap())
    }

    #[test]
    fn only_a_replicated_service_depends_on_that_crate() {
        let [service, node] = [Template::Replicated, of("echo")]
            .map(|it| manifest("node", it, &registry(), Libraries::Minimal));

        assert!(service.contains("\nmaelstrom-replicated = { "), "{service}");
        assert!(
            !node.contains("replicated") && !node.contains("openraft") && !node.contains("schemars"),
            "{node}"
        );
    }

    #[test]
    fn a_service_checks_overflows_in_release_builds() {
        let manifest = manifest("node", Template::Replicated, &registry(), Libraries::Minimal);
        let release = manifest.split("\n[").find(|table| table.starts_with("profile.release]")).unwrap();

        assert!(release.contains("\noverflow-checks = true\n"), "{manifest}");
    }

    #[test]
    fn an_image_runs_its_crate_under_a_host_of_the_same_commit() {
        let origin = Origin::Git { url: "https://example.org/m".to_owned(), revision: "abc123".to_owned() };
        let text = dockerfile("Till", &origin);

        for part in
            ["--git https://example.org/m --rev abc123 maelstrom-host", "--tag till .", "/usr/local/bin/Till"]
        {
            assert!(text.contains(part), "{text}");
        }
    }

    fn registry() -> Origin {
        Origin::Registry { prefix: "free-name".to_owned() }
    }

    #[test]
    fn a_program_from_the_registry_depends_on_its_own_version_and_the_published_name() {
        let manifest = manifest("node", Template::Replicated, &registry(), Libraries::Minimal);
        let version = env!("CARGO_PKG_VERSION");

        for suffix in ["", "-replicated", "-workbench"] {
            let dependency =
                format!("\nmaelstrom{suffix} = {{ package = \"free-name{suffix}\", version = \"{version}\"");
            assert!(manifest.contains(&dependency), "{manifest}");
        }

        let (_, profiles) = manifest.split_once("[profile.dev.package]").unwrap();
        for package in ["\nfree-name.", "\nfree-name-check ", "\nfree-name-workbench "] {
            assert!(profiles.contains(package), "{profiles}");
        }
        assert!(!profiles.contains("maelstrom"), "{profiles}");

        let dockerfile = dockerfile("node", &registry());
        assert!(dockerfile.contains(&format!(" free-name-host@{version}\n")), "{dockerfile}");
    }

    #[test]
    fn a_program_from_git_depends_on_its_own_commit() {
        let origin = Origin::Git { url: "https://example.org/m".to_owned(), revision: "abc123".to_owned() };
        let manifest = manifest("node", of("echo"), &origin, Libraries::Minimal);

        assert_source(&manifest, r#"git = "https://example.org/m", rev = "abc123""#);
    }

    #[test]
    fn the_workbench_has_only_the_feature_of_the_workload() {
        for (workload, features) in
            [("echo", "[]"), ("kafka", r#"["kafka"]"#), ("txn-rw-register", r#"["txn"]"#)]
        {
            let manifest = manifest("node", of(workload), &registry(), Libraries::Minimal);

            assert!(
                manifest.contains(&format!("default-features = false, features = {features} }}\n")),
                "{manifest}"
            );
        }
    }

    #[test]
    fn the_alias_reaches_the_clone_from_within_it_even_if_its_path_has_blanks() {
        for folder in ["projects", "My Projects"] {
            let root = tempfile::tempdir().unwrap();
            let clone = root.path().join(folder);
            let write = |path: &str, text: &str| {
                fs::create_dir_all(clone.join(path).parent().unwrap()).unwrap();
                fs::write(clone.join(path), text).unwrap();
            };

            write("Cargo.toml", "package.name = 'workbench-launcher'\nprofile.quick.inherits = 'dev'");
            write("src/main.rs", r#"fn main() { print!("{:?}", std::env::args().nth(1)) }"#);
            write(".cargo/config.toml", "alias.workbench = 'version'");
            write("outer/.cargo/config.toml", &config(&clone, "outer"));
            write("outer/inner/.cargo/config.toml", &config(&clone, "inner"));

            let mut cargo = Command::new(env!("CARGO"));
            cargo.args(["workbench", "list"]).env("CARGO_TARGET_DIR", clone.join("target"));
            let output = cargo.current_dir(clone.join("outer/inner")).output().unwrap();
            assert_eq!(output.stdout, br#"Some("list")"#, "{output:?}");
        }
    }
}
