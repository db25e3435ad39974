//! Tests of the interactive prompt, and of a node that is started by hand. `script` provides the terminal.

use std::process::{Command, Stdio};

use base64::{Engine, engine::general_purpose::STANDARD};
use miniz_oxide::inflate::decompress_to_vec;
use serde_json::{Value, json};
use test_support::{
    Trial,
    live::Live,
    sandbox::{Sandbox, run},
};

use crate::{RUN, assert_has, overview, sandbox_with};

pub(crate) fn trials() -> Vec<Trial> {
    test_support::trials![
        the_prompt_sends_requests_and_causes_faults,
        the_prompt_and_the_overview_show_statuses_and_the_partition,
        every_crash_is_shown_and_drawn_until_its_restart,
        a_restart_without_the_program_leaves_the_other_nodes_serving,
        the_keyboard_ends_a_run_with_its_report,
        only_on_a_terminal_a_node_says_what_it_waits_for,
    ]
}

fn on_terminal(sandbox: &Sandbox, line: &str) -> Command {
    let mut command = Command::new("script");
    command.args(["-qefc", &format!("exec {line}"), "/dev/null"]).current_dir(sandbox.path());
    command.env("NO_COLOR", "1").env("SHELL", "/bin/sh").stdin(Stdio::piped());
    command
}

fn at_prompt(sandbox: &Sandbox) -> Live {
    let command = format!("'{}' {RUN}", env!("CARGO_BIN_EXE_maelstrom-workbench"));
    let mut live = Live::start(&mut on_terminal(sandbox, &command));

    live.read_until("\n> ");
    live
}

fn enter(live: &mut Live, command: &str) -> String {
    live.press(&format!("{command}\n"));
    live.read_until("\n> ")
}

fn report_data(sandbox: &Sandbox) -> Value {
    let page = sandbox.read("store/latest/report.html");
    let (_, rest) = page.split_once(r#"<script id="data" type="application/octet-stream">"#).unwrap();
    let (data, _) = rest.split_once("</script>").unwrap();

    serde_json::from_slice(&decompress_to_vec(&STANDARD.decode(data).unwrap()).unwrap()).unwrap()
}

fn the_prompt_sends_requests_and_causes_faults() {
    let sandbox = sandbox_with("puppet");
    let mut live = at_prompt(&sandbox);

    for (line, answer) in [
        ("partition n0", "cut n0 off"),
        (r#"n0 greet {"to": "n1"}"#, "_ok"),
        (r#"n2 greet {"to": "n1"}"#, "_ok"),
        ("n1 count", r#""greetings":1"#),
        ("heal", "healed"),
        (r#"n0 greet{"to": "n1"}"#, "_ok"),
        ("n1 count", r#""greetings":2"#),
        ("kill n1, n2", "killed n1, n2"),
        ("restart n1", "restarted n1"),
        ("n1 count", r#""greetings":0"#),
        ("n2 count", "n2 is down"),
        ("n0 crash", "ended before it replied"),
        ("restart", "restarted n0, n2"),
        ("restart n0", "restarted n0"),
        ("n0 count", "count_ok"),
        ("status", "n2 is up"),
        ("restart", "no node is down"),
        ("kill", "name one or more"),
        ("kill n0 n7", "there is no node"),
        ("partition n0 n1 n2", "one side only"),
        ("kil n0", "is no command"),
        ("n0", "the type is missing"),
        ("n0 mirror {", "not valid JSON"),
        ("help", "end the partition"),
    ] {
        assert_has(&enter(&mut live, line), answer);
    }

    live.press("quit\n");
    assert_eq!(live.wait().0, Some(0));
    assert_has(&sandbox.read("store/latest/history.jsonl"), "start-partition");
}

fn the_prompt_and_the_overview_show_statuses_and_the_partition() {
    let sandbox = sandbox_with("labelled");
    let mut live = at_prompt(&sandbox);

    for (line, status, partition) in [
        (r#"n1 label {"label": "ééééé"}"#, Some("ééééé"), None),
        (r#"n1 label {"label": "leader"}"#, Some("leader"), None),
        ("partition n0", Some("leader"), Some("n0 off from n1, n2")),
        ("partition n0 n1", Some("leader"), Some("n2 off from n0, n1")),
        ("heal", Some("leader"), None),
        ("restart n1", None, None),
    ] {
        enter(&mut live, line);

        for list in [enter(&mut live, "status"), overview(&live)] {
            let after =
                |beginning: &str| list.lines().find_map(|line| line.trim_end().strip_prefix(beginning));

            let process = after("n1 is up, as process ").unwrap();
            assert_eq!(process.split_once(": ").map(|(_, status)| status), status, "{line}");
            assert_eq!(after("a partition cuts "), partition, "{line}");
        }
    }
}

fn every_crash_is_shown_and_drawn_until_its_restart() {
    let sandbox = sandbox_with("puppet");
    let mut live = at_prompt(&sandbox);
    let crash = |live: &mut Live, node: &str, line: u32| {
        assert_eq!(live.post(&format!("/{node}/crash"), &json!({"line": line}).to_string()).0, 502);
        assert_has(&live.read_until(&format!("{node}.log")), &format!("at line {line}"));
    };

    crash(&mut live, "n0", 10);
    crash(&mut live, "n1", 20);
    enter(&mut live, "restart n0");
    crash(&mut live, "n0", 30);
    assert_has(&overview(&live), "n1 is down: it has crashed");

    live.press("quit\n");
    live.wait();

    let data = report_data(&sandbox);
    let faults = data["faults"].as_array().unwrap().iter();
    let windows: Vec<_> =
        faults.map(|fault| (fault["what"].as_str().unwrap(), fault["end"].is_number())).collect();
    assert_eq!(
        windows,
        [
            ("n0 crashed and stayed down", true),
            ("n1 crashed and stayed down", false),
            ("n0 crashed and stayed down", false)
        ]
    );
    assert_eq!(data["story"].as_array().unwrap().len(), 3);
}

fn a_restart_without_the_program_leaves_the_other_nodes_serving() {
    let sandbox = sandbox_with("puppet");
    let mut live = at_prompt(&sandbox);

    for (from, to, status) in [("node", "moved", 503), ("moved", "node", 200)] {
        std::fs::rename(sandbox.path().join(from), sandbox.path().join(to)).unwrap();
        live.press("restart n0\n");

        assert_eq!(live.read_until("\n> ").contains("restarted n0"), status == 200);
        assert_eq!(live.post("/n0/count", "").0, status);
        assert_eq!(live.post("/n1/count", "").0, 200);
    }
}

fn the_keyboard_ends_a_run_with_its_report() {
    for (key, expected) in [("\x03", 130), ("\x04", 0)] {
        let sandbox = sandbox_with("puppet");
        let mut live = at_prompt(&sandbox);

        live.press(key);
        let (status, summary) = live.wait();
        assert_eq!(status, Some(expected));
        assert_has(&summary, "report.html");
    }
}

fn only_on_a_terminal_a_node_says_what_it_waits_for() {
    let sandbox = sandbox_with("register");

    run(&mut on_terminal(&sandbox, "./node 2>hint"), "\x04");
    assert_has(&sandbox.read("hint"), "cargo workbench run --bin /");

    run(&mut on_terminal(&sandbox, "./node 2>hint </dev/null"), "");
    assert_eq!(sandbox.read("hint"), "");
}
