//! A search in a crate with the profiles of an installed `new`: the profile `search` against the default one.

use std::{fs, io, path::Path, time::Duration};

use maelstrom_workbench::__private::SEARCH_PROFILE;
use test_support::project::{Project, median_cpu};

use crate::print_row;

const PROFILES: &str = include_str!("../../../maelstrom-cli/src/new/profiles.toml");
const RAFT: &str = "examples/benches/published/designs/raft";
const EDITED: &str = "fn vote(&mut self, ctx: &Context<Self>, term: Term) {";
const EDITS: usize = 3;
const ROUNDS: usize = 9;

/// Raft with changes of its members. The test of an overflow shows that a profile has kept the checks of the crate.
const LIBRARY: &str = r#"
    #![cfg(test)]
    #![allow(dead_code)]

    mod raft;

    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
    enum Variant { Flawed, #[default] Fixed }

    #[test]
    fn search() {
        raft::cluster(Variant::Fixed).find(16).assert_valid();
    }

    #[test]
    fn seeds() {
        raft::cluster(Variant::Fixed).seeds(0..64).run().assert_valid();
    }

    #[test]
    #[should_panic = "overflow"]
    fn overflow() {
        std::hint::black_box(std::hint::black_box(u8::MAX) + 1);
    }
"#;

struct Times {
    first_build: Duration,
    edit: Duration,
    search: Duration,
}

/// With a `baseline`, it also compares with that commit, both under the profile `search`.
pub(crate) fn measure(clone: &Project, baseline: Option<&Project>, scratch: &Path) -> io::Result<()> {
    let raft = clone.directory.join(RAFT);
    let project = create(clone, &raft, &scratch.join("searched"))?;

    let (default, search) = (times(&project, "test")?, times(&project, "search")?);
    print_row(
        "first build of the profile `search`, against the default",
        search.first_build,
        default.first_build,
    );
    print_row("an edit of the node", search.edit, default.edit);
    print_row("Raft's `find(16)`", search.search, default.search);

    let Some(baseline) = baseline else { return Ok(()) };
    let earlier = create(baseline, &raft, &scratch.join("searched-by-baseline"))?;
    cpu_of_tests(&earlier, "search", "--no-run")?;

    // A search may make other runs in each commit, but a seed makes the same.
    for (test, name) in [
        ("search", "Raft's `find(16)`, against the baseline"),
        ("seeds", "64 seeds of Raft, against the baseline"),
    ] {
        let mut costs = [Vec::new(), Vec::new()];

        // The two take turns, because the machine's speed changes.
        for _ in 0..ROUNDS {
            for (project, costs) in [&project, &earlier].into_iter().zip(&mut costs) {
                costs.push(cpu_of_tests(project, "search", test)?);
            }
        }
        print_row(name, median_cpu(&costs[0]), median_cpu(&costs[1]));
    }
    Ok(())
}

/// Creates a crate with the files in `raft`, which depends on the libraries of `clone`.
fn create(clone: &Project, raft: &Path, directory: &Path) -> io::Result<Project> {
    let path = |folder: &str| serde_json::Value::from(clone.directory.join(folder).to_string_lossy());
    let (node, workbench) = (path("maelstrom-node"), path("maelstrom-workbench"));
    let manifest = format!(
        r#"
        [workspace]
        [package]
        name = "searched"
        edition = "2024"
        [dependencies]
        maelstrom = {{ path = {node} }}
        serde = {{ version = "1", features = ["derive"] }}
        [dev-dependencies]
        maelstrom-workbench = {{ path = {workbench}, default-features = false }}
        {SEARCH_PROFILE}
        {PROFILES}"#
    );

    let lock = clone.directory.join("Cargo.lock");
    let project = Project::create(directory, &manifest, ("src/lib.rs", LIBRARY), &lock)?;

    let copy = project.directory.join("src/raft");
    fs::create_dir(&copy)?;
    for file in fs::read_dir(raft)? {
        let file = file?;
        fs::copy(file.path(), copy.join(file.file_name()))?;
    }
    Ok(project)
}

fn cpu_of_tests(project: &Project, profile: &str, argument: &str) -> io::Result<Duration> {
    project.cpu(&["test", "--lib", "--profile", profile, argument])
}

fn times(project: &Project, profile: &str) -> io::Result<Times> {
    let test = |argument| cpu_of_tests(project, profile, argument);
    let first_build = test("--no-run")?;
    test("overflow")?;

    // Each edit changes the body of a handler.
    let node = project.directory.join("src/raft/server.rs");
    let source = fs::read_to_string(&node)?;
    let mut edits = Vec::new();

    for edit in 0..EDITS {
        assert!(source.contains(EDITED), "the node has no line `{EDITED}`");
        fs::write(&node, source.replace(EDITED, &format!("{EDITED} std::hint::black_box({edit});")))?;
        edits.push(test("--no-run")?);
    }
    Ok(Times { first_build, edit: median_cpu(&edits), search: test("search")? })
}
