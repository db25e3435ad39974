//! The commands of `docs/tutorial.md`, in a crate beside the clone.

use std::{fmt::Write as _, fs, io, process::Command, time::Duration};

use serde_json::Value;
use test_support::{
    measure::children_cpu,
    project::{self, Project},
};

/// The tutorial's tests are short, so the fastest of this many runs counts.
const RUNS_OF_TESTS: usize = 10;

/// The number of node types over which the cost of one is averaged.
const NODE_TYPES: u32 = 40;

/// Follows the tutorial, and returns the CPU time of its commands.
pub(crate) fn follow(clone: &Project) -> io::Result<Duration> {
    let page = fs::read_to_string(clone.directory.join("docs/tutorial.md"))?;
    let blocks: Vec<&str> = page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect();
    let [node, tests, with_gossip] = blocks[..] else { panic!("the tutorial has other steps now") };

    let package = package_of(clone);
    let write = |source: &str| fs::write(package.directory.join("src/main.rs"), source);
    let challenge = |arguments: &[&str]| {
        package.cargo(&[&["workbench", "challenge", "--bin", "target/debug/gossip"], arguments].concat())
    };

    let (cpu, ()) = children_cpu(|| {
        clone.cargo(&["workbench", "new", "../gossip"])?;
        project::run(
            package.command(&["run"]).stdin(fs::File::open(package.directory.join("messages.jsonl"))?),
        )?;
        challenge(&["1"])?;

        write(&[node, tests].concat())?;
        package.cargo(&["test"])?;

        write(&[&without_repair(node), tests].concat())?;
        let broken = package.command(&["test"]).output()?;
        assert!(String::from_utf8_lossy(&broken.stdout).contains("0 passed; 2 failed"), "{broken:?}");

        let with_gossip = [node, with_gossip, tests].concat().replace("<Broadcast>", "<Converging>");
        write(&with_gossip.replace("super::Broadcast", "super::Converging"))?;
        package.cargo(&["test"])?;
        package.cargo(&["build"])?;
        challenge(&["3e", "--simulate"])?;

        write(&[node, tests].concat())
    })?;
    Ok(cpu)
}

/// Returns the crate that [`follow`] creates.
fn package_of(clone: &Project) -> Project {
    Project::at(&clone.directory.with_file_name("gossip"))
}

fn without_repair(node: &str) -> String {
    let (before, rest) = node.split_once("    /// Makes up for lost gossip.").expect("the node has `repair`");
    let (_, after) = rest.split_once("\n\n").expect("another method follows");

    [before, after].concat()
}

/// Returns the CPU time of the tutorial's tests, without cargo's.
pub(crate) fn time_of_tests(clone: &Project) -> io::Result<Duration> {
    let package = package_of(clone);
    let messages = package.cargo(&["test", "--no-run", "--message-format=json"])?;
    let program = messages
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .find_map(|message| message["executable"].as_str().map(str::to_owned))
        .expect("the package has a test program");

    let mut fastest = Duration::MAX;
    for _ in 0..RUNS_OF_TESTS {
        let (cpu, _) = children_cpu(|| project::run(Command::new(&program).current_dir(&package.directory)))?;
        fastest = fastest.min(cpu);
    }
    Ok(fastest)
}

/// Returns what one more echo node with a simulation adds to the build of a test program.
pub(crate) fn one_more_node_type(clone: &Project) -> io::Result<Duration> {
    let package = package_of(clone);
    let tests = package.directory.join("tests");
    fs::create_dir(&tests)?;

    let build = |name: &str, types: u32| {
        fs::write(tests.join(format!("{name}.rs")), echo_nodes(types))?;
        package.cpu(&["test", "--no-run", "--test", name])
    };
    // The first also builds the package's own program.
    build("first", 1)?;
    let one = build("one", 1)?;
    let many = build("many", 1 + NODE_TYPES)?;

    fs::remove_dir_all(&tests)?;
    Ok(many.saturating_sub(one) / NODE_TYPES)
}

fn echo_nodes(types: u32) -> String {
    let mut source = "use maelstrom_workbench::{Simulation, workload};\n".to_owned();

    for number in 0..types {
        let _ = write!(
            source,
            "
            #[derive(Debug, Default)]
            struct Echo{number};

            #[maelstrom::node]
            impl Echo{number} {{
                #[rpc(reply(echo))]
                fn echo(&self, echo: String) -> String {{ echo }}
            }}

            #[test]
            fn echo_{number}() {{ Simulation::<Echo{number}>::new(workload::Echo).run().assert_valid(); }}
            "
        );
    }
    source
}
