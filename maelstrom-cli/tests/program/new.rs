//! `new`, the nodes that it writes, and the nodes of the README.

#![allow(clippy::unwrap_used, dead_code)]
// `expect-test` writes them.
#![allow(clippy::needless_raw_string_hashes)]

// The templates, for clippy and with their own tests.
#[path = "../../../maelstrom-workbench/node_templates/broadcast.rs"]
mod broadcast;
#[path = "../../../maelstrom-workbench/node_templates/echo.rs"]
mod echo;
#[path = "../../../maelstrom-workbench/node_templates/g-counter.rs"]
mod g_counter;
#[path = "../../../maelstrom-workbench/node_templates/g-set.rs"]
mod g_set;
#[path = "../../../maelstrom-workbench/node_templates/kafka.rs"]
mod kafka;
#[path = "../../../maelstrom-workbench/node_templates/lin-kv.rs"]
mod lin_kv;
#[path = "../../../maelstrom-workbench/node_templates/pn-counter.rs"]
mod pn_counter;
#[path = "../../../maelstrom-workbench/node_templates/txn-list-append.rs"]
mod txn_list_append;
#[path = "../../../maelstrom-workbench/node_templates/txn-rw-register.rs"]
mod txn_rw_register;
#[path = "../../../maelstrom-workbench/node_templates/unique-ids.rs"]
mod unique_ids;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};

use expect_test::{Expect, expect};
use maelstrom_workbench::{Value, workload::WORKLOADS};
use test_support::sandbox;

/// Returns the names of all workloads.
fn workloads() -> impl Iterator<Item = &'static str> {
    WORKLOADS.iter().map(|workload| workload.name)
}

#[test]
fn the_next_commands_are_printed() {
    let clone = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let check = |args: &str, expected: Expect| {
        let output = sandbox!().run(args).stdout;
        expected.assert_eq(&output.replace(&format!("at {}", clone.display()), "at CLONE"));
    };
    check(
        "new nodes/log --workload kafka",
        expect![[r#"
            Created the crate `log`, a node for the workload `kafka`. Go there:

              cd nodes/log

            Send it the requests in messages.jsonl, and see the replies:

              cargo run < messages.jsonl

            Test it as Maelstrom does, with processes:

              cargo build && cargo workbench challenge 5a --bin target/debug/log

            Run its tests, which simulate a cluster:

              cargo test

            The crate depends by path on the clone at CLONE, so it builds only on this machine.
            To share it, replace each `path` in its Cargo.toml with the repository's `git` URL and a `rev`.
        "#]],
    );
    check(
        "new store -w lin-kv",
        expect![[r#"
            Created the crate `store`, a node for the workload `lin-kv`. Go there:

              cd store

            Send it the requests in messages.jsonl, and see the replies:

              cargo run < messages.jsonl

            Test it as Maelstrom does, with processes:

              cargo build && cargo workbench test -w lin-kv --node-count 1 --time-limit 10 --bin target/debug/store

            Run its tests, which simulate a cluster:

              cargo test

            The crate depends by path on the clone at CLONE, so it builds only on this machine.
            To share it, replace each `path` in its Cargo.toml with the repository's `git` URL and a `rev`.
        "#]],
    );
}

#[test]
fn all_invalid_arguments_are_reported() {
    let sandbox = sandbox!();
    fs::create_dir_all(sandbox.path().join("used/fn")).unwrap();
    fs::write(sandbox.path().join("used/fn/notes"), "").unwrap();
    let check = |args: &str, expected: Expect| {
        let outcome = sandbox.run(args);
        assert_eq!((outcome.status, outcome.stdout.as_str()), (254, ""));
        expected.assert_eq(&outcome.stderr);
    };
    check(
        "new used/fn -w ecco",
        expect![[r#"
            --workload: there is no workload `ecco`; there are broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, txn-list-append, txn-rw-register, unique-ids
            `fn` is reserved by Rust, cargo or a dependency; choose another name
            used/fn exists and is not an empty directory; choose another path
        "#]],
    );
    check(
        "new 1st",
        expect![[r#"
            `1st` is not a valid crate name: use letters, digits, `-` and `_`, and begin with a letter
        "#]],
    );
    check(
        "new a.b",
        expect![[r#"
            `a.b` is not a valid crate name: use letters, digits, `-` and `_`, and begin with a letter
        "#]],
    );
    check(
        "new maelstrom",
        expect![[r#"
            `maelstrom` is reserved by Rust, cargo or a dependency; choose another name
        "#]],
    );
    check(
        "new /",
        expect![[r#"
            `/` has no name for a crate; add a directory to the path
            / exists and is not an empty directory; choose another path
        "#]],
    );
    check(
        "list ecco",
        expect![[r#"
        there is no workload `ecco`; there are broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, txn-list-append, txn-rw-register, unique-ids
    "#]],
    );
}

#[test]
fn names_that_cargo_refuses_are_refused() {
    let sandbox = sandbox!();
    for name in [
        "1st", "test", "fn", "async", "dyn", "try", "gen", "a.b", "a b", "deps", "build", "node", "my_node",
        "n-1", "_n", "Node",
    ] {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["new", "--vcs", "none", name]).current_dir(sandbox.path());
        let by_cargo = sandbox::run(&mut cargo, "");
        let path = format!("ours/{name}");
        let ours = sandbox::run(&mut sandbox.command(["new", &path]), "");
        assert_eq!(ours.status == 0, by_cargo.status == 0, "{name}: {}{}", ours.stderr, by_cargo.stderr);
    }
}

#[test]
fn a_new_crate_has_the_release_profile_of_the_benchmarks() {
    let sandbox = sandbox!();
    assert_eq!(sandbox.run("new node").status, 0);
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../Cargo.toml");
    let repository = fs::read_to_string(repository).unwrap();

    let settings = |manifest: &str| {
        let (_, rest) = manifest.split_once("\n[profile.release]\n").unwrap();
        rest.split("\n\n").next().unwrap().trim_end().to_owned()
    };
    assert_eq!(settings(&sandbox.read("node/Cargo.toml")), settings(&repository));
    assert!(!repository.contains("[profile.bench"), "benchmarks have to measure what users get");
}

/// The programs that `new` makes for each workload, and those of the README, built as one new crate.
static PROGRAMS: LazyLock<PathBuf> = LazyLock::new(|| {
    let sandbox = sandbox!();
    assert_eq!(sandbox.run("new new-node").status, 0);
    let directory = sandbox.path().join("new-node");
    fs::create_dir(directory.join("src/bin")).unwrap();
    let write = |name: &str, source: &str| {
        fs::write(directory.join(format!("src/bin/{name}.rs")), source).unwrap();
    };
    for workload in workloads() {
        assert_eq!(sandbox.run(&format!("new {workload} -w {workload}")).status, 0);
        write(&format!("new-{workload}"), &sandbox.read(&format!("{workload}/src/main.rs")));
    }
    for node in readme_nodes() {
        write(&node.program, &node.source);
    }
    // Some dependencies are already built there, for these tests.
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "--offline"]).env("CARGO_TARGET_DIR", target).current_dir(directory);
    // These programs are built once, and nobody debugs them.
    cargo.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "0");
    let built = sandbox::run(&mut cargo, "");
    assert!(built.status == 0 && !built.stderr.contains("warning"), "{}", built.stderr);
    target.join("debug")
});

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_the_node_for_each_workload_passes_and_its_comments_have_the_wire_format() {
    let sandbox = sandbox!();
    for workload in workloads() {
        assert_eq!(sandbox.run(&format!("new {workload} -w {workload}")).status, 0);
        let program = PROGRAMS.join(format!("new-{workload}"));
        let run = sandbox.run(&format!(
            "test -w {workload} --bin {} --node-count 1 --concurrency 4n --time-limit 20 --rate 50 --simulate --seed 0",
            program.display()
        ));
        assert_eq!(run.status, 0, "{workload}: {}{}", run.stdout, run.stderr);

        let described = sandbox.run(&format!("list {workload}")).stdout;
        let examples = described.lines().filter_map(|line| line.strip_prefix(r#"    {"type""#));
        let examples: Vec<Value> =
            examples.map(|rest| format!(r#"{{"type"{rest}"#).parse().unwrap()).collect();
        let journal = sandbox.read("store/latest/journal.jsonl");
        let sent = journal.lines().map(|line| body(line.parse::<Value>().unwrap().get("message").unwrap()));
        let is_of_workload = |body: &Value| {
            let kind = body.get("type").and_then(Value::as_str).unwrap();
            !["init", "init_ok", "error"].contains(&kind)
        };
        let sent: BTreeSet<_> = sent.filter(is_of_workload).map(|body| fields(&body)).collect();
        assert_eq!(examples.iter().map(fields).collect::<BTreeSet<_>>(), sent, "{workload}");

        let requests = sandbox.read(&format!("{workload}/messages.jsonl"));
        let replies = sandbox::run(&mut Command::new(program), &requests).stdout;
        let replies = replies.lines().skip(1).map(|line| body(&line.parse().unwrap()));
        let documented = examples.chunks(2).map(|example| example[1].clone());
        // Ids differ each time.
        if workload != "unique-ids" {
            assert_eq!(replies.collect::<Vec<_>>(), documented.collect::<Vec<_>>(), "{workload}");
        }
    }
}

/// Returns the body of a message without its ids.
fn body(message: &Value) -> Value {
    let Some(Value::Object(mut body)) = message.get("body").cloned() else { panic!("{message}") };
    body.retain(|name, _| name != "msg_id" && name != "in_reply_to");
    Value::Object(body)
}

/// Returns the type of a body, and the kind of value of each other field.
fn fields(body: &Value) -> BTreeMap<String, String> {
    let Value::Object(fields) = body else { panic!("{body}") };
    let kind = |name: &str, value: &Value| match value {
        Value::String(kind) if name == "type" => kind.clone(),
        Value::Null => "null".to_owned(),
        Value::Bool(_) => "boolean".to_owned(),
        Value::Integer(_) => "integer".to_owned(),
        Value::Float(_) => "float".to_owned(),
        Value::String(_) => "string".to_owned(),
        Value::List(_) => "list".to_owned(),
        Value::Object(_) => "object".to_owned(),
    };
    fields.iter().map(|(name, value)| (name.clone(), kind(name, value))).collect()
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_each_complete_node_of_the_readme_passes_the_test_above_it() {
    let nodes = readme_nodes();
    assert!(!nodes.is_empty());
    for node in nodes {
        let run = sandbox!().run(&format!("{} --bin {}", node.test, PROGRAMS.join(&node.program).display()));
        assert_eq!(run.status, 0, "{}: {}{}", node.program, run.stdout, run.stderr);
    }
}

/// A complete program in the README.
struct ReadmeNode {
    /// `readme-` and the number of its first line.
    program: String,
    /// The arguments of the workbench in the comment above it.
    test: String,
    source: String,
}

fn readme_nodes() -> Vec<ReadmeNode> {
    let readme = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../README.md")).unwrap();
    let lines: Vec<&str> = readme.lines().collect();
    let mut nodes = Vec::new();
    for (index, _) in lines.iter().enumerate().filter(|(_, line)| line.starts_with("```rust")) {
        let source = lines[index + 1..].iter().take_while(|line| **line != "```");
        let source: String = source.flat_map(|line| [line, "\n"]).collect();
        if !source.contains("fn main()") {
            continue;
        }
        let (line, above) = (index + 1, lines[index - 1]);
        let test = above.strip_prefix("<!-- cargo workbench ").and_then(|rest| rest.strip_suffix(" -->"));
        let Some(test) = test else {
            panic!(
                "README.md:{line}: add the test of this node above it, for example \
                 `<!-- cargo workbench challenge 3a --simulate -->`"
            )
        };
        nodes.push(ReadmeNode { program: format!("readme-{line}"), test: test.to_owned(), source });
    }
    nodes
}
