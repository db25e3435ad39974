//! Tests that command lines and store directories made for Maelstrom also work with the workbench.

use std::{
    fs,
    io::{BufRead, BufReader},
    process::Stdio,
};

use serde_json::{Value, json};
use test_support::{sandbox, server::Server};

use crate::example_run::{HISTORY, RESULTS, sandbox_with_run};

#[test]
fn a_mistyped_option_is_warned_about_at_the_start_and_beside_the_verdict() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let warning =
        "'–-nemesis' is passed to the node, and is no option: it has an en dash (U+2013); type '--nemesis'";

    for (mode, label) in [("--simulate", "\nwarnings         "), ("--seeds 0..1", "\nwarning: ")] {
        let test = format!("test -w echo --bin ./node --node-count 1 --time-limit 1 {mode}");

        let mistyped = sandbox.run(&format!("{test} –-nemesis partition"));
        assert_eq!(mistyped.status, 0);
        assert!(mistyped.stderr.starts_with(&format!("warning: {warning}")), "{}", mistyped.stderr);
        assert_eq!(mistyped.stdout.matches(warning).count(), 1);
        assert!(mistyped.stdout.contains(&format!("{label}{warning}")), "{}", mistyped.stdout);

        let meant = sandbox.run(&format!("{test} -- –-nemesis partition"));
        assert!(!(meant.stdout + &meant.stderr).contains("is no option"));
    }
}

#[test]
fn an_error_names_the_pasted_character_that_caused_it() {
    let sandbox = sandbox!();

    for (arguments, note) in [
        ("challenge 1 –-simulate", "`–-simulate` has an en dash (U+2013)"),
        ("conformance --bin “node”", "`“node”` has a typographic quote (U+201C)"),
        ("test --rate 5\u{a0}--simulate", r"`5\u{a0}--simulate` has a non-breaking space (U+00A0)"),
    ] {
        let errors = sandbox::run(&mut sandbox.command(arguments.split(' ')), "").stderr;
        assert!(errors.ends_with(&format!("\nnote: {note}; type it again\n")), "{errors}");
    }
}

#[test]
fn serve_takes_the_options_of_jepsen() {
    let sandbox = sandbox_with_run();

    for arguments in ["serve -p 0", "serve -b 127.0.0.1 -p 0", "serve --host localhost --port=0"] {
        let mut server = sandbox.command(arguments.split(' ')).stdout(Stdio::piped()).spawn().unwrap();
        let line = BufReader::new(server.stdout.take().unwrap()).lines().next();
        server.kill().unwrap();
        server.wait().unwrap();

        assert!(line.unwrap().unwrap().starts_with("http://127.0.0.1:"), "{arguments}");
    }
}

#[test]
fn runs_of_maelstrom_are_listed_and_served() {
    let sandbox = sandbox!();
    for (run, file, content) in [
        ("1", "results.edn", "{:stats {:valid? true},\n :valid? false}\n"),
        ("1", "rate.png", ""),
        ("2", "results.edn", "{:stats {:valid? false},\n :valid? true}\r\n"),
        ("3", "results.edn", "{:stats {:valid? true}}"),
        ("4", "jepsen.log", ""),
        ("5", "test.jepsen", ""),
    ] {
        let folder = sandbox.path().join("store/echo").join(run);
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(file), content).unwrap();
    }
    let server = Server::start(&sandbox);

    let mut runs: Vec<Value> =
        serde_json::from_str(server.get("/runs.json").1.split_once("\r\n\r\n").unwrap().1).unwrap();
    runs.sort_by_key(|run| run["name"].to_string());
    let listed: Vec<Value> = runs.iter().map(|run| json!([run["verdict"], run["files"]])).collect();

    let expected = json!([
        ["invalid", ["results.edn", "rate.png"]],
        ["valid", ["results.edn"]],
        ["unknown", ["results.edn"]],
        ["aborted", ["jepsen.log"]],
    ]);
    assert_eq!(json!(listed), expected);
    assert!(server.get("/echo/1/rate.png").1.contains("Content-Type: image/png"));
}

#[test]
fn analyze_takes_an_index_or_a_path() {
    let sandbox = sandbox_with_run();

    // This run is the later one, although its workload sorts first. Its read returns the value.
    let later = sandbox.path().join("store/a/20250101T000000.000Z");
    fs::create_dir_all(&later).unwrap();
    fs::write(later.join("results.json"), RESULTS).unwrap();
    fs::write(later.join("history.jsonl"), HISTORY.replace("[]}", "[8]}")).unwrap();

    let is_later = |test: &str| {
        let outcome = sandbox.run(&format!("analyze {test}"));
        assert!(outcome.status < 254, "{test}: {}", outcome.stderr);
        outcome.stdout == sandbox.run("check a/20250101T000000.000Z").stdout
    };
    sandbox.run("check a/20250101T000000.000Z");

    let tests = ["-t -1", "--test 1", "-t store/a/20250101T000000.000Z/results.json", "-t -2", "-t 0"];
    assert_eq!(tests.map(is_later), [true, true, true, false, false]);
    assert!(sandbox.run("analyze -t -3").stderr.ends_with("--test -3: store has 2 runs\n"));
}
