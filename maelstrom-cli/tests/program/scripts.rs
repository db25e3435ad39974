//! Tests of node scripts as various editors and systems save them. In every mode, each runs as under
//! Maelstrom, or its defect is reported.

use std::fs;

use test_support::{
    sandbox,
    sandbox::{NODE, Sandbox},
};

const COMMANDS: [&str; 4] = [
    "test -w echo --bin node --node-count 1 --time-limit 1 --rate 20",
    "test -w echo --bin node --node-count 1 --time-limit 1 --rate 20 --simulate",
    "test -w echo --bin node --node-count 1 --time-limit 1 --rate 20 --seeds 0..2",
    "conformance --bin node --timeout 2",
];

fn with_script(bytes: &[u8]) -> Sandbox {
    let sandbox = sandbox!();
    sandbox.script("");
    fs::write(sandbox.path().join("node"), bytes).unwrap();
    sandbox
}

#[test]
fn the_shell_runs_a_script_that_does_not_begin_with_its_interpreter() {
    let node = NODE.replace("ECHO", "$text");

    for script in [node.replace("#!/bin/sh\n", ""), format!("\n{node}"), format!("\u{feff}{node}")] {
        for command in &COMMANDS[..3] {
            let outcome = with_script(script.as_bytes()).run(command);
            assert_eq!(outcome.status, 0, "{command}: {}{}", outcome.stdout, outcome.stderr);
        }
    }
}

#[test]
fn the_defect_of_a_script_that_does_not_start_is_named() {
    const PYTHON: &str = "#!/usr/bin/env python3\nprint(1)\n";
    let utf_16: Vec<u8> = format!("\u{feff}{PYTHON}").encode_utf16().flat_map(u16::to_le_bytes).collect();

    for (script, defect) in [
        (Vec::new(), "the file is empty"),
        ("print(1)\n".into(), "has no first line such as"),
        (format!("\n {PYTHON}").into(), "has blanks before its"),
        (format!("\u{feff}{PYTHON}").into(), "begins with a byte order mark"),
        (PYTHON.replace('\n', "\r\n").into(), "has Windows line endings"),
        (NODE.replace('\n', "\r\n").into(), "has Windows line endings"),
        (utf_16, "is saved as UTF-16"),
        ("#! /opt/none/ruby -w\n".into(), "/opt/none/ruby"),
    ] {
        for command in COMMANDS {
            let outcome = with_script(&script).run(command);
            let said = outcome.stdout + &outcome.stderr;

            assert!(outcome.status != 0 && said.contains(defect), "{command}, {defect}: {said}");
        }
    }
}

#[test]
fn a_second_init_ok_is_warned_about_whenever_it_comes() {
    let again = r#"case $line in *'"init"'*) answer "$line"; first=$reply; WHEN ;; *) LATER ;; esac"#;
    let repeat = r#"[ -n "$first" ] && printf '%s\n' "$first"; first="#;

    for (when, later) in [(repeat, ":"), (":", repeat)] {
        let sandbox = sandbox!();
        sandbox.ordinary_node("$text", &again.replace("WHEN", when).replace("LATER", later));

        let outcome = sandbox.run(COMMANDS[0]);
        assert_eq!(outcome.status, 0, "{}", outcome.stdout);
        assert!(outcome.stdout.contains("n0 answered its 'init' twice"), "{}", outcome.stdout);
    }
}
