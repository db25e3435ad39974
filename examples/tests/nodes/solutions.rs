//! Rules for the examples: solutions are short, and hardened versions explain their purpose.

use std::{collections::BTreeMap, fs, path::Path};

const MAX_LINES_OF_CODE: usize = 50;

/// Returns the source of each program in a directory below `src`, by name.
fn programs(directory: &str) -> BTreeMap<String, String> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("src").join(directory);
    let read = |path: &Path| {
        (path.file_stem().unwrap().to_str().unwrap().to_owned(), fs::read_to_string(path).unwrap())
    };
    let is_source = |entry: &fs::DirEntry| {
        let is_hidden = entry.file_name().to_string_lossy().starts_with('.');
        !is_hidden && entry.path().extension().is_some_and(|extension| extension == "rs")
    };

    let entries = fs::read_dir(directory).unwrap().map(Result::unwrap);
    entries.filter(is_source).map(|entry| read(&entry.path())).collect()
}

#[test]
fn each_challenge_has_one_solution() {
    let solutions = programs("bin");
    let challenges: Vec<_> = solutions.keys().map(|name| name.split('-').next().unwrap()).collect();
    let expected = ["1", "2", "3a", "3b", "3c", "3d", "3e", "4", "5a", "5b", "5c", "6a", "6b", "6c"];
    assert_eq!(challenges, expected);
}

#[test]
fn solutions_are_short_and_name_their_challenge() {
    for (name, text) in programs("bin") {
        let (challenge, _) = name.split_once('-').unwrap();
        assert!(text.starts_with(&format!("//! Gossip Glomers {challenge}, ")), "{name}");
        let (program, _tests) = text.split_once("#[cfg(test)]").unwrap();
        let is_code = |line: &&str| !line.trim().is_empty() && !line.trim_start().starts_with("//");
        let lines = program.lines().filter(is_code).count();
        assert!(lines <= MAX_LINES_OF_CODE, "{name} has {lines} lines of code");
    }
}

#[test]
fn hardened_versions_name_their_solution_additions_and_costs() {
    let solutions = programs("bin");
    for (name, text) in programs("hardened") {
        let (introduction, _) = text.split_once("\n//! - Costs: ").expect(&name);
        let (_, addition) = introduction.split_once("\n//! - Adds to `").expect(&name);
        let (solution, _) = addition.split_once('`').unwrap();
        assert!(solutions.contains_key(solution), "{name} adds to `{solution}`, which is not a solution");
    }
}

#[test]
fn each_program_is_in_the_soak() {
    let short_runs = include_str!("../solutions/short_runs.rs");
    for name in programs("bin").keys() {
        let (challenge, _) = name.split_once('-').unwrap();
        let test = format!("fn no_short_random_run_is_invalid_in_{challenge}()");
        assert!(short_runs.contains(&test), "{name} lacks the test that .ci/soak runs");
    }

    for (name, text) in ["hardened", "workloads"].into_iter().flat_map(programs) {
        assert!(
            text.contains("fn no_short_random_run_is_invalid()"),
            "{name} lacks the test that .ci/soak runs"
        );
    }
}
