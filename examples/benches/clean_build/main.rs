//! Benchmarks the CPU time of builds from a fresh clone, relative to a baseline in the same run.
//!
//! `cargo bench -p examples --bench clean_build [-- PART… --commit HEAD --baseline COMMIT --rounds 1]`
//!
//! | Part | Measures | Relative to |
//! | --- | --- | --- |
//! | `tutorial` | all commands of the tutorial, and then compiling one more node type | the baseline commit |
//! | `demo` | `cargo workbench demo`, to its last verdict | the baseline commit |
//! | `new` | the first `cargo test` in a crate made by `new`, with nothing to reuse | a crate with one turmoil test |
//! | `search` | the first build, an edit and a search with the profile `search` | the default profile of an installed `new` |
//! | `search` | with `--baseline`, that search and 64 seeds | the baseline commit, with the same profile |
//! | `workspace` | `cargo test --workspace`, and all tests | the baseline commit |
//! | `workspace` | `cargo quick-tests` | `cargo workbench demo` |
//! | `node` | an echo node and the workbench | an echo node written by hand |
//! | `neighbours` | an echo node, with cargo's default profile and with the profile that `new` writes | the same by hand, with `tarpc`, and with the crate `maelstrom-node` |
//!
//! Without a name it measures all parts. `--rounds` repeats the builds of the last two and of `new`. Downloads are not measured. As a
//! test, it only checks that the number of crates is within its limit.

mod neighbours;
mod new_crate;
mod node;
mod search;
mod tutorial;

use std::{env, fs, io, time::Duration};

use test_support::{measure, project::Project};

const PARTS: [&str; 7] = ["tutorial", "demo", "new", "search", "workspace", "node", "neighbours"];

/// The last release whose first build was optimised.
const BASELINE: &str = "895d0435";

const TESTS: [&str; 4] = ["test", "--workspace", "--locked", "--no-fail-fast"];

/// Something of the baseline commit, and the same of the measured one.
struct Pair<T> {
    baseline: T,
    current: T,
}

impl<T> Pair<T> {
    fn measure<R>(&self, work: impl Fn(&T) -> io::Result<R>) -> io::Result<Pair<R>> {
        Ok(Pair { baseline: work(&self.baseline)?, current: work(&self.current)? })
    }
}

fn main() -> io::Result<()> {
    let checkout = Project::checkout();
    node::check_crates(&checkout)?;
    if measure::is_smoke_run() {
        return Ok(());
    }

    // The directory holds gigabytes, and is also removed after a failure.
    let directory = tempfile::tempdir()?;
    let scratch = directory.path();
    let commit = |option, default: &str| measure::text_option(option).unwrap_or_else(|| default.to_owned());
    let clones = Pair {
        baseline: checkout.clone_commit(&commit("--baseline", BASELINE), &scratch.join("baseline/clone"))?,
        current: checkout.clone_commit(&commit("--commit", "HEAD"), &scratch.join("current/clone"))?,
    };
    let rounds = measure::option("--rounds", 1).max(1);

    println!("\nCPU is the user and system time of cargo with all its children.\n");
    println!("| {:58} | ratio | {:>9} | {:>9} |", "", "CPU", "baseline");
    println!("| {:58} | ---:  | {:>9} | {:>9} |", "---", "---:", "---:");

    if is_selected("tutorial") || is_selected("demo") {
        with_program(&clones)?;
    }
    if is_selected("new") {
        new_crate::measure(&clones.current, scratch, rounds)?;
    }
    if is_selected("search") {
        // Raft does not compile with the default baseline.
        let baseline = measure::text_option("--baseline").map(|_| &clones.baseline);
        search::measure(&clones.current, baseline, scratch)?;
    }
    if is_selected("workspace") {
        workspace(&clones)?;
    }
    if is_selected("node") {
        node::measure(&clones.current, scratch, rounds)?;
    }
    if is_selected("neighbours") {
        neighbours::measure(&clones.current, scratch, rounds)?;
    }
    Ok(())
}

/// Measures what begins with a build of the program. That build is made once, and counted for each.
fn with_program(clones: &Pair<Project>) -> io::Result<()> {
    let program = clones.measure(|clone| clone.cpu(&["workbench", "--version"]))?;
    let print_with_program = |name, rest: Pair<Duration>| {
        print_row(name, program.current + rest.current, program.baseline + rest.baseline);
    };

    if is_selected("tutorial") {
        print_with_program("the whole tutorial, from the clone", clones.measure(tutorial::follow)?);

        let tests = clones.measure(tutorial::time_of_tests)?;
        print_row("running the tutorial's tests, once built", tests.current, tests.baseline);

        let node_type = clones.measure(tutorial::one_more_node_type)?;
        print_row("compiling one more node type", node_type.current, node_type.baseline);
    }
    if is_selected("demo") {
        print_with_program(
            "`demo`, from the clone",
            clones.measure(|clone| clone.cpu(&["workbench", "demo"]))?,
        );
    }
    Ok(())
}

fn workspace(clones: &Pair<Project>) -> io::Result<()> {
    clones.current.clean()?;
    let quick = clones.current.cpu(&["quick-tests"])?;

    clones.current.clean()?;
    print_row("`cargo quick-tests`, against `demo`", quick, clones.current.cpu(&["workbench", "demo"])?);

    clones.measure(Project::clean)?;
    let first = clones.measure(|clone| cpu_of_tests(clone, &TESTS))?;
    print_row("`cargo test --workspace`", first.current, first.baseline);

    let deep = clones.measure(|clone| {
        let has_deep_tests =
            fs::read_to_string(clone.directory.join(".cargo/config.toml"))?.contains("deep-tests");
        if has_deep_tests { cpu_of_tests(clone, &["deep-tests"]) } else { Ok(Duration::ZERO) }
    })?;
    print_row("all tests of the workspace", first.current + deep.current, first.baseline + deep.baseline);
    Ok(())
}

/// Names the tests that fail, and goes on, since some of the baseline's fail on a busy machine.
fn cpu_of_tests(clone: &Project, arguments: &[&str]) -> io::Result<Duration> {
    let (cpu, output) = measure::children_cpu(|| clone.command(arguments).output())?;
    let stdout = String::from_utf8_lossy(&output.stdout);

    let failures: Vec<&str> = stdout.lines().filter(|line| line.ends_with("... FAILED")).collect();
    assert!(output.status.success() || !failures.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));

    for failure in failures {
        eprintln!("in {}: {failure}", clone.directory.display());
    }
    Ok(cpu)
}

fn print_row(name: &str, cpu: Duration, baseline: Duration) {
    let ratio = cpu.div_duration_f64(baseline);
    println!("| {name:58} | {ratio:5.2} | {:7.2} s | {:7.2} s |", cpu.as_secs_f64(), baseline.as_secs_f64());
}

fn is_selected(part: &str) -> bool {
    let named: Vec<String> = env::args().filter(|argument| PARTS.contains(&argument.as_str())).collect();
    named.is_empty() || named.iter().any(|name| name == part)
}
