//! Tests that the conformance checks report exactly the one defect that each test node has.
//!
//! This program runs itself as the nodes.

#![allow(clippy::unwrap_used)]

mod conformance_nodes;

use std::{
    env, fs,
    path::Path,
    process::{self, Command},
    time::{Duration, Instant},
};

use maelstrom_workbench::{
    conformance::{Conformance, Finding, Grade, Report},
    workload::{Broadcast, Echo, Workload},
};
use rustix::process::Pid;
use serde_json::value::RawValue;
use tempfile::NamedTempFile;
use test_support::{Trial, processes::assert_gone};

fn main() {
    let arguments: Vec<String> = env::args().collect();
    if arguments.get(1).is_some_and(|argument| argument == "--node") {
        return conformance_nodes::run(&arguments[2], arguments.get(3).map(String::as_str));
    }
    if arguments.get(1).is_some_and(|argument| argument == "--library") {
        return maelstrom::run::<Ours>().unwrap();
    }
    let mut trials = test_support::trials![
        a_correct_node_conforms,
        a_node_built_on_the_library_conforms,
        without_a_workload_the_handshake_is_checked,
        a_node_for_another_workload_is_reported,
        a_workload_that_sets_up_nodes_is_set_up,
        a_failed_handshake_ends_the_checks,
        child_processes_of_a_wrapper_are_killed,
        all_processes_are_killed,
        the_command_prints_a_line_for_each_behaviour,
        the_command_reports_invalid_arguments,
    ];
    trials.extend(DEFECTS.iter().map(|(defect, expected)| {
        Trial::test(format!("a node that {defect}"), || {
            finds(defect, expected);
            Ok(())
        })
    }));
    test_support::run_waiting(trials);
}

/// Defects, and the behaviours that the checks report for each: with a `?` if it is only a note, and a part of the
/// detail after a colon.
const DEFECTS: &[(&str, &[&str])] = &[
    ("requires fields", &[]),
    ("counts its replies", &[]),
    ("uses a service", &[]),
    ("ignores its name", &["init-reply: {", r#"own-name: "src":"n1""#]),
    ("sends messages before init_ok", &["early-send: hello"]),
    (
        "crashes on early messages",
        &["early-message: it ended with exit status 101; last on stderr: panicked:"],
    ),
    ("ignores requests", &["request: no reply within 2 s"]),
    ("replies to another client", &["reply-dest: the request came from c2"]),
    ("sends in_reply_to as a string", &[r#"in-reply-to: it is "1" instead of 1"#]),
    ("omits in_reply_to", &["in-reply-to: it is missing; the request's `msg_id` is 1"]),
    ("sends a numeric type", &["reply-body: its `type` is missing", "reply-fields: its type is 7"]),
    ("sends extra fields", &["reply-fields: it has the field `mood`"]),
    ("sends another type", &["reply-fields: echo_okay"]),
    ("does not support echo", &["reply-fields: is `echo` the right workload?"]),
    ("sends error codes as strings", &["reply-fields: no integer `code`"]),
    ("ignores unknown requests", &["unknown-type: no reply within 2 s"]),
    ("answers unknown requests with another code", &[r#"unknown-type: "code":13"#]),
    ("crashes on unknown requests", &["unknown-type: it ended with exit status 101"]),
    (
        "crashes on unknown messages",
        &["unknown-message: it does not answer afterwards: it ended with exit status 101"],
    ),
    ("answers messages without msg_id", &["unknown-message: it answers a message without `msg_id`"]),
    ("crashes on missing fields", &["missing-fields: it ended with exit status 101"]),
    ("answers missing fields with another code", &["missing-fields?: it answers with another error"]),
    ("crashes on replies", &["stray-reply: it does not answer afterwards"]),
    ("answers replies", &["stray-reply: it answers a reply"]),
    ("requires a key order", &["key-order: no reply within 2 s", "envelope-id"]),
    ("rejects unknown envelope fields", &["envelope-id: no reply within 2 s"]),
    ("rejects unknown body fields", &["more-in-body?: no reply within 2 s"]),
    ("rejects lines over 64 KiB", &["long-line: no reply within 2 s"]),
    ("supports only ASCII", &[r#"text: is returned as "? ?"#]),
    ("drops requests of one client", &["burst: 20 of 200 have no reply, such as `msg_id` "]),
    ("answers twice", &["burst: 20 have several replies, such as `msg_id` "]),
    ("reuses its msg_id", &["own-msg-ids?: 1 is used twice"]),
    ("sends msg_id as a string", &["reply-fields: its `msg_id` is", r#"own-msg-ids: "1" is not an integer"#]),
    ("prints to stdout", &["stdout: it wrote `starting up` to stdout, which carries messages only"]),
    ("sends extra envelope fields", &["envelope: `ttl` is none of `src`, `dest`, `body` and `id`"]),
    ("sends to an unknown node", &["early-send", r#"destinations: "dest":"n99""#]),
];

fn node(defect: &str) -> Conformance<'static> {
    // Long enough for a busy machine, and short enough for the tests.
    Conformance::new(env::current_exe().unwrap())
        .arguments(["--node", defect])
        .workload(&Echo)
        .timeout(Duration::from_secs(2))
}

fn deviations(report: &Report) -> Vec<&Finding> {
    let is_fine = |grade| matches!(grade, Grade::Ok | Grade::Untried);
    report.findings.iter().filter(|finding| !is_fine(finding.grade)).collect()
}

fn finds(defect: &str, expected: &[&str]) {
    let report = node(defect).run().unwrap();
    let found = deviations(&report);
    let names: Vec<_> = found
        .iter()
        .map(|finding| format!("{}{}", finding.name, if finding.grade == Grade::Note { "?" } else { "" }))
        .collect();
    let expected_names: Vec<_> =
        expected.iter().map(|expected| expected.split(": ").next().unwrap()).collect();
    assert_eq!(names, expected_names, "{found:#?}");
    for (finding, expected) in found.iter().zip(expected) {
        let detail = finding.detail.as_deref().unwrap();
        let words = expected.split_once(": ").map_or("", |(_, words)| words);
        assert!(detail.contains(words), "{}: {detail}", finding.name);
        assert!(finding.to_string().contains("Maelstrom: "), "{finding}");
    }
    assert_eq!(report.conforms(), expected_names.iter().all(|name| name.ends_with('?')));
}

fn a_correct_node_conforms() {
    let report = node("").timeout(Duration::from_secs(10)).run().unwrap();
    assert!(report.findings.iter().all(|finding| finding.grade == Grade::Ok), "{report:#?}");
    assert!(report.findings.len() >= 24, "{}", report.findings.len());
    report.assert_conforms();
}

/// Echo, and broadcast for one node, as the macro makes them.
#[derive(Default)]
struct Ours {
    seen: Vec<u64>,
}

#[maelstrom::node]
impl Ours {
    #[rpc(reply(echo))]
    fn echo(&self, echo: Box<RawValue>) -> Box<RawValue> {
        echo
    }

    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.push(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &[u64] {
        &self.seen
    }
}

fn a_node_built_on_the_library_conforms() {
    for workload in [&Echo as &dyn Workload, &Broadcast] {
        let ours = Conformance::new(env::current_exe().unwrap()).arguments(["--library"]);
        let report = ours.workload(workload).timeout(Duration::from_secs(10)).run().unwrap();
        assert!(report.findings.iter().all(|finding| finding.grade == Grade::Ok), "{report:#?}");
    }
}

fn without_a_workload_the_handshake_is_checked() {
    let report = Conformance::new(env::current_exe().unwrap()).arguments(["--node", ""]).run().unwrap();
    assert!(report.findings.iter().all(|finding| finding.grade == Grade::Ok), "{report:#?}");
    let has = |name| report.findings.iter().any(|finding| finding.name == name);
    assert!(has("handshake") && has("unknown-type") && has("burst") && !has("request") && !has("text"));
}

fn a_node_for_another_workload_is_reported() {
    let report = node("").workload(&Broadcast).run().unwrap();
    let found = deviations(&report);
    assert_eq!(found[0].name, "set-up");
    assert!(found[0].detail.as_deref().unwrap().contains(r#""code":10"#), "{:?}", found[0]);
    assert!(!report.conforms());
}

/// A broadcast that does no work before it is set up.
const BROADCAST: &str = r#"
while read -r line; do
    src=${line#*'"src":"'}; src=${src%%'"'*}
    id=${line##*'"msg_id":'}; id=${id%%[!0-9]*}
    case $line in
        *'"type":"init"'*) body='"type":"init_ok"' ;;
        *'"type":"topology"'*) is_set_up=yes body='"type":"topology_ok"' ;;
        *'"type":"broadcast","message"'*) body='"type":"broadcast_ok"' ;;
        *'"type":"read"'*) body='"type":"read_ok","messages":[]' ;;
        *) continue ;;
    esac
    case $is_set_up$body in
        yes*|*init*) echo '{"src":"n3","dest":"'"$src"'","body":{'"$body"',"in_reply_to":'"$id"'}}' ;;
    esac
done
"#;

fn a_workload_that_sets_up_nodes_is_set_up() {
    let workload = Broadcast;
    let conformance = Conformance::new("/bin/sh").arguments(["-c", BROADCAST]).workload(&workload);
    let report = conformance.timeout(Duration::from_secs(2)).run().unwrap();
    for name in ["set-up", "request", "reply-fields", "envelope-id"] {
        let finding = report.findings.iter().find(|finding| finding.name == name).unwrap();
        assert_eq!(finding.grade, Grade::Ok, "{finding:?}");
    }
}

fn a_failed_handshake_ends_the_checks() {
    for (defect, words) in [
        ("ignores init", "no reply within 2 s; it read its `init`, but wrote nothing: reply"),
        ("crashes on init", "it ended with exit status 101; last on stderr: panicked: crashes on init"),
        ("refuses init", "it answers {"),
        ("replies to another init", "its `in_reply_to` is 7"),
    ] {
        let began = Instant::now();
        let report = node(defect).run().unwrap();
        // Each of the 15 checks that follow would wait for 2 s.
        assert!(began.elapsed() < Duration::from_secs(30), "{:?}", began.elapsed());
        let found = deviations(&report);
        assert_eq!(found.iter().map(|finding| finding.name).collect::<Vec<_>>(), ["handshake"]);
        assert!(found[0].detail.as_deref().unwrap().contains(words), "{:?}", found[0]);
        assert!(report.count(Grade::Untried) >= 15);
    }
}

/// Reads the process ids in a file, waits until all of them have ended, and returns how many there were.
fn assert_all_gone(file: &Path) -> usize {
    let text = fs::read_to_string(file).unwrap();
    let pid = |line: &str| Pid::from_raw(line.trim().parse().unwrap()).unwrap();
    let processes: Vec<Pid> = text.lines().map(pid).collect();
    assert_gone(&processes);
    processes.len()
}

fn child_processes_of_a_wrapper_are_killed() {
    let pids = NamedTempFile::new().unwrap();
    let (own, file) = (env::current_exe().unwrap(), pids.path().to_str().unwrap());
    let script = r#"sleep 1000 & echo $! >> "$1"; echo $$ >> "$1"; "$0" --node "" "$1""#;
    let conformance = Conformance::new("/bin/sh").arguments(["-c", script, own.to_str().unwrap(), file]);
    let report = conformance.workload(&Echo).run().unwrap();
    assert!(report.conforms(), "{report:#?}");
    assert!(assert_all_gone(pids.path()) >= 6);
}

fn all_processes_are_killed() {
    let pids = NamedTempFile::new().unwrap();
    let report = node("ignores the end of input").arguments([pids.path().to_str().unwrap()]).run().unwrap();
    assert!(report.conforms());
    assert!(assert_all_gone(pids.path()) >= 3);
}

fn command(args: &[&str]) -> process::Output {
    let own = env::current_exe().unwrap();
    let args = args.iter().map(|arg| if *arg == "NODE" { own.to_str().unwrap() } else { arg });
    Command::new(env!("CARGO_BIN_EXE_maelstrom-workbench")).arg("conformance").args(args).output().unwrap()
}

fn the_command_prints_a_line_for_each_behaviour() {
    let output = command(&["--bin", "NODE", "--", "--node", ""]);
    assert_eq!(output.status.code(), Some(0));
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with("ok    handshake        answers 'init' with 'init_ok'\n"), "{text}");
    assert!(text.contains(" ok, 0 FAIL, 0 note\n"), "{text}");

    let output = command(&["--bin", "NODE", "--timeout", "2", "-w", "none", "--", "--node", "ignores init"]);
    assert_eq!(output.status.code(), Some(1));
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with("FAIL  handshake  "), "{text}");
    assert!(text.contains("\nnote  not tried, as the handshake fails: init-reply, "), "{text}");
}

fn the_command_reports_invalid_arguments() {
    let output = command(&["--bin", "NODE", "-w", "ecco", "--timeout", "-1"]);
    assert_eq!(output.status.code(), Some(254));
    let text = String::from_utf8(output.stderr).unwrap();
    let options: Vec<_> = text.lines().map(|line| line.split(':').next().unwrap()).collect();
    assert_eq!(options, ["--workload", "--timeout"]);
    let output = command(&["--bin", "no-such-node"]);
    assert_eq!(output.status.code(), Some(255));
    assert!(String::from_utf8(output.stderr).unwrap().starts_with("--bin no-such-node: "));
}
