//! `serve`: the page with all runs, and the files that it links to.

use std::{
    fs::{self, File},
    io::{Read, Write},
    net::TcpStream,
    os::unix::fs::symlink,
    process::{Child, Stdio},
    thread,
};

use crate::example_run::{HISTORY, RESULTS, run_file, sandbox_with_run};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use maelstrom_workbench::run_report::ReportData;
use miniz_oxide::inflate::decompress_to_vec;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use test_support::{sandbox, sandbox::Sandbox, server::Server};

/// Returns the data of the list.
fn runs(server: &Server) -> Value {
    let (status, answer) = server.get("/runs.json");
    assert_eq!(status, 200, "{answer}");
    serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
}

#[test]
fn stored_runs_are_listed_with_their_files() {
    let sandbox = sandbox_with_run();
    let charts = r#""seed": 18446744073709551615, "charts": {"bucket-ms": 100.0,
        "latency-ms": {"read": {"0.5": [[0, 1.5]], "1": [[0, 2.5], [2, 3.5]]}}, "rate-per-s": {"read": {"ok": [10.0, 0.0, 10.0]}}}"#;
    fs::write(run_file(&sandbox, "results.json"), RESULTS.replace(r#""seed": 3"#, charts)).unwrap();
    fs::write(run_file(&sandbox, "report.html"), "of the shrunk run").unwrap();
    fs::write(run_file(&sandbox, "report-whole.html"), "of the whole run").unwrap();
    let server = Server::start(&sandbox);
    let expected = json!([{
        "workload": "broadcast", "name": "20240229T000000.000Z", "verdict": "valid", "seed": "18446744073709551615",
        "options": {"workload": "broadcast", "nodes": ["n0", "n1"], "concurrency": 2, "simulate": true},
        "duration": 300.0, "latency": [[0, 2.5], [2, 3.5]],
        "files": ["report.html", "report-whole.html", "results.json", "history.jsonl", "journal.jsonl"],
    }]);
    assert_eq!(runs(&server), expected);
    let (status, history) = server.get("/broadcast/20240229T000000%2E000Z/history.jsonl");
    assert_eq!(status, 200);
    assert!(history.contains("text/plain") && history.ends_with(HISTORY), "{history}");
    assert_eq!(server.get("/latest/history.jsonl").0, 200);
}

#[test]
fn one_run_is_served_by_its_name() {
    let sandbox = sandbox_with_run();
    fs::write(run_file(&sandbox, "report.html"), "its report").unwrap();
    let server = Server::start_with(&sandbox, "broadcast/20240229T000000.000Z");

    assert!(server.get("/").1.ends_with("its report"));
    assert_eq!([server.get("/results.json").0, server.get("/runs.json").0], [200, 404]);
}

#[test]
fn a_valid_run_of_the_demo_gets_its_report_on_demand() {
    let sandbox = sandbox!();
    let test = |echo: &str, variables: &[(&str, &str)]| {
        sandbox.node(echo);
        let mut test =
            sandbox.command("test -w echo --bin ./node --simulate --time-limit 3 --seed 1".split(' '));
        test.envs(variables.iter().copied()).output().unwrap();
        sandbox.path().join("store/latest/report.html").exists()
    };
    let in_demo = [("WORKBENCH_DEMO", "1")];

    assert!(test("wrong", &in_demo), "a failure has its report at once");
    assert!(test("$text", &[]));
    let written = unpack(&sandbox.read("store/latest/report.html"));
    assert!(!test("$text", &in_demo));

    let server = Server::start(&sandbox);
    assert_eq!(unpack(&server.get("/latest/report.html").1), written);
    for run in runs(&server).as_array().unwrap() {
        assert!(run["files"][0] == "report.html" && run["duration"].as_f64() > Some(0.0), "{run}");
    }

    let journal = sandbox.path().join("store/latest/journal.jsonl");
    fs::rename(&journal, sandbox.path().join("outside")).unwrap();
    symlink(sandbox.path().join("outside"), journal).unwrap();
    assert_eq!(server.get("/latest/report.html").0, 404);
}

#[test]
fn the_report_of_a_file_says_what_its_verdict_assumes() {
    let sandbox = sandbox!();
    fs::write(
        sandbox.path().join("history.txt"),
        "0 :invoke :write 0\n0 :ok :write 0\n0 :invoke :read nil\n0 :ok :read 0\n",
    )
    .unwrap();

    let warnings = unpack(&Server::start_with(&sandbox, "history.txt").get("/").1).warnings;
    assert!(warnings[0].starts_with("assumed: the workload is "), "{warnings:?}");
}

#[test]
fn files_outside_the_store_are_not_served() {
    let sandbox = sandbox_with_run();
    let secret = sandbox.path().join("secret");
    fs::write(&secret, "not to be served").unwrap();
    let run = sandbox.path().join("store/broadcast/20240229T000000.000Z");
    symlink(&secret, run.join("report.html")).unwrap();
    symlink(sandbox.path(), sandbox.path().join("store/outside")).unwrap();
    let server = Server::start(&sandbox);
    let absolute = format!("/{}", secret.display());
    let encoded = format!("/%2f{}", secret.display());
    for path in [
        "/../secret",
        "/broadcast/../../secret",
        "/%2e%2e/secret",
        "/%2e%2e%2fsecret",
        "/broadcast/%2E%2E/%2e%2e/secret",
        "/broadcast/..%5c..%5csecret",
        "/%252e%252e/secret",
        "/%",
        "/%zz",
        "/%00",
        "/outside/secret",
        "/broadcast/20240229T000000.000Z/report.html",
        "/broadcast",
        &absolute,
        &encoded,
    ] {
        let (status, answer) = server.get(path);
        assert_eq!(status, 404, "{path}: {answer}");
        assert!(!answer.contains("not to be served"), "{path}: {answer}");
    }
    assert!(!runs(&server).to_string().contains("report.html"), "a link out of the store is listed");
}

#[test]
fn only_requests_from_its_own_pages_are_answered() {
    let sandbox = sandbox_with_run();
    let server = Server::start(&sandbox);
    assert!(server.address.starts_with("127.0.0.1:"), "{}", server.address);
    let status = |method: &str, headers: &str| {
        server.request(&format!("{method} /latest/results.json HTTP/1.1\r\n{headers}\r\n\r\n")).0
    };
    let host = format!("Host: {}", server.address);
    for own in [
        &host,
        "Host: localhost",
        &format!("{host}\r\nSec-Fetch-Site: none"),
        &format!("{host}\r\nSec-Fetch-Site: same-origin\r\nOrigin: http://{}", server.address),
    ] {
        assert_eq!(status("GET", own), 200, "{own}");
    }
    for foreign in [
        "Host: elsewhere.example",
        &format!("{host}\r\nOrigin: http://elsewhere.example"),
        &format!("{host}\r\nOrigin: null"),
        &format!("{host}\r\nSec-Fetch-Site: cross-site"),
        // Another port of this machine.
        &format!("{host}\r\nSec-Fetch-Site: same-site"),
    ] {
        assert_eq!(status("GET", foreign), 403, "{foreign}");
    }
    assert_eq!(status("DELETE", &host), 405);
    assert!(run_file(&sandbox, "results.json").exists());
}

#[test]
fn clients_that_do_not_read_delay_no_others() {
    let sandbox = sandbox_with_run();
    // More than the buffers of a connection hold.
    File::create(run_file(&sandbox, "big")).unwrap().set_len(1 << 30).unwrap();
    let server = Server::start(&sandbox);
    let stuck: Vec<TcpStream> = (0..200)
        .map(|_| {
            let mut stream = TcpStream::connect(&server.address).unwrap();
            write!(stream, "GET /latest/big HTTP/1.1\r\nHost: {}\r\n\r\n", server.address).unwrap();
            // The response has begun, and can't be completed.
            stream.read_exact(&mut [0]).unwrap();
            stream
        })
        .collect();
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                assert_eq!(server.get("/").0, 200);
                assert_eq!(server.get("/latest/history.jsonl").0, 200);
            });
        }
    });
    drop(stuck);
}

/// Starts a long test of an echo node.
fn start_test(sandbox: &Sandbox) -> Child {
    sandbox.node("$text");
    let args = "test -w echo --bin node --node-count 2 --rate 100 --time-limit 3600";
    sandbox.command(args.split(' ')).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
}

/// Waits until the report of the latest run shows an operation and its messages. Returns its data.
fn live(server: &Server) -> ReportData {
    loop {
        let (status, answer) = server.get("/echo/latest/report.html");
        let data = (status == 200).then(|| unpack(&answer));
        let is_shown = |data: &ReportData| {
            data.operations.iter().any(|operation| operation.completed.is_some())
                && data.messages.words.iter().any(|word| word == "echo_ok")
        };
        if let Some(data) = data.filter(is_shown) {
            return data;
        }
        thread::yield_now();
    }
}

/// Returns the data of a page.
fn unpack(page: &str) -> ReportData {
    let (_, rest) = page.split_once("<script id=\"data\" type=\"application/octet-stream\">").unwrap();
    let (data, _) = rest.split_once("</script>").unwrap();
    let json = decompress_to_vec(&STANDARD.decode(data).unwrap()).unwrap();
    serde_json::from_slice(&json).unwrap()
}

#[test]
fn a_run_in_progress_is_listed_and_has_a_report() {
    let sandbox = sandbox!();
    fs::create_dir(sandbox.path().join("store")).unwrap();
    let server = Server::start(&sandbox);
    let mut run = start_test(&sandbox);
    let data = live(&server);
    assert_eq!(data.verdict, "running");
    assert_eq!((data.nodes.len(), data.concurrency, data.info.is_simulated), (2, 2, false));
    // Each request belongs to an operation in the data.
    let requests = data.messages.kind.iter().zip(&data.messages.operation);
    let requests = requests.filter(|(kind, _)| data.messages.words[**kind] == "echo");
    assert!(requests.clone().count() > 0);
    for (_, operation) in requests {
        let index = usize::try_from(*operation).unwrap();
        assert!(data.operations.iter().any(|operation| operation.index == index), "{index}");
    }
    let listed = &runs(&server)[0];
    assert_eq!((&listed["verdict"], &listed["options"]["rate"]), (&json!("running"), &json!(100.0)));
    assert_eq!(listed["files"][0], "report.html");
    assert!(
        listed["duration"].as_f64() > Some(0.0) && listed["latency"][0][1].as_f64() > Some(0.0),
        "{listed}"
    );
    let shown = sandbox.run("explain");
    assert_eq!(shown.status, 2, "{}", shown.stderr);
    assert!(
        shown.stdout.contains("the run is still running") && shown.stdout.contains("echo: "),
        "{}",
        shown.stdout
    );
    assert_eq!(sandbox.run("check").status, 255);

    kill_process(Pid::from_child(&run), Signal::TERM).unwrap();
    assert_eq!(run.wait().unwrap().code(), Some(128 + 15));
    let (status, report) = server.get("/echo/latest/report.html");
    assert_eq!((status, &*unpack(&report).verdict), (200, "valid"));
    assert!(unpack(&report).operations.len() >= data.operations.len());
    assert_eq!(runs(&server)[0]["verdict"], "valid");
}

#[test]
fn a_killed_run_can_be_explained_and_checked() {
    let sandbox = sandbox!();
    fs::create_dir(sandbox.path().join("store")).unwrap();
    let server = Server::start(&sandbox);
    let mut run = start_test(&sandbox);
    live(&server);
    run.kill().unwrap();
    run.wait().unwrap();
    assert_eq!(runs(&server)[0]["verdict"], "aborted");
    let data = live(&server);
    assert!(data.verdict == "unknown" && data.explanations[0].contains("aborted"), "{:?}", data.explanations);
    assert!(sandbox.run("explain").stdout.contains("the run was aborted"));
    assert!(sandbox.run("explain 0").stdout.contains("c4 -> n0"), "{}", sandbox.run("explain 0").stdout);
    let outcome = sandbox.run("check");
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    assert!(outcome.stdout.ends_with("valid, as far as the run went\n"), "{}", outcome.stdout);
    assert_eq!(sandbox.results().get("interrupted"), Some(&true.into()), "the next check must know this");
    assert!(sandbox.run("explain").stdout.contains("valid (2 nodes, processes, seed "));
}
