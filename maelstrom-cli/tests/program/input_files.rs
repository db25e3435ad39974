//! Files with mistakes get an error with the file, the line and the cause, and no verdict.

use std::fs;

use expect_test::expect;
use test_support::{sandbox, sandbox::Sandbox, server::Server};

use crate::example_run::{HISTORY, JOURNAL, RESULTS, run_file, sandbox_with_run};

const TEST: &str = "test -w echo --bin ./node --time-limit 1";
const RUN: &str =
    r#"{"workload":"echo","nodes":1,"rate":1,"latency":0,"seed":0,"verdict":"valid","again":""}"#;

/// Runs a command for each content of the file `input`, and returns the errors.
fn errors(sandbox: &Sandbox, arguments: &str, contents: &[impl AsRef<[u8]>]) -> String {
    let error = |content| {
        fs::write(sandbox.path().join("input"), content).unwrap();
        let outcome = sandbox.run(arguments);

        assert_eq!(outcome.stdout, "");
        format!("{} {}", outcome.status, outcome.stderr)
    };
    contents.iter().map(error).collect()
}

fn utf_16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn a_nodes_file_is_read_as_editors_save_it() {
    let sandbox = sandbox!();
    sandbox.node("$text");

    for content in [b"\xef\xbb\xbfa\r\n\r\n b\xc2\xa0\r\n".to_vec(), b"a\rb".to_vec(), utf_16("a\r\nb\r\n")] {
        fs::write(sandbox.path().join("input"), content).unwrap();

        assert_eq!(sandbox.run(&format!("{TEST} --simulate --nodes-file input")).status, 0);
        assert_eq!(sandbox.results().get("options").unwrap().get("nodes"), Some(&vec!["a", "b"].into()));
    }
}

#[test]
fn a_history_is_checked_as_powershell_saves_it() {
    let sandbox = sandbox!();
    let history = "0 :invoke :write \"ü\"\n0 :ok :write \"ü\"\n1 :invoke :read nil\n1 :ok :read \"ö\"\n";
    let expected = sandbox.run_with("check -w lin-kv -", history);
    assert!(expected.status == 1 && expected.stdout.contains('ö'), "{}", expected.stdout);

    let saved = sandbox.path().join("history.txt");
    fs::write(&saved, utf_16(&history.replace('\n', "\r\n"))).unwrap();
    assert_eq!(sandbox.run("check -w lin-kv history.txt").status, 1);

    let piped = sandbox
        .command(["check", "-w", "lin-kv", "-"])
        .stdin(fs::File::open(saved).unwrap())
        .output()
        .unwrap();
    assert_eq!(String::from_utf8(piped.stdout).unwrap(), expected.stdout);
}

#[test]
fn mistakes_in_a_nodes_file() {
    let contents: [&[u8]; 7] =
        [b"", b"3\n", b"a\nb\na", b"a\nb,d", b"a\r\nc1", b"\x1b[1ma\x1b[0m", b"a\nK\xf6ln"];

    expect![[r#"
        254 --nodes-file: input: it is empty; expected the name of a node in each line
        254 --nodes-file: input: line 1: `3` is the name of one node; did you mean `--node-count 3`?
        254 --nodes-file: input: line 3: two nodes are named a
        254 --nodes-file: input: line 2: `b,d` is not a valid node name: use letters, digits, `-`, `_`, `.` and `:`
        254 --nodes-file: input: line 2: `c1` is not a valid node name: c0, c1, … are clients
        254 --nodes-file: input: line 1: `\u{1b}[1ma\u{1b}[0m` is not a valid node name: it has a colour code of a terminal
        254 --nodes-file: input: line 2: this is not UTF-8; save the file in that encoding
    "#]].assert_eq(&errors(&sandbox!(), &format!("{TEST} --nodes-file input"), &contents));
}

#[test]
fn mistakes_in_steps() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let contents = [
        "# A tour.\r\nn0 dies",
        "\nc0 -> n7: echo {\"echo\": \"a\"}",
        "c0 -> n0: echo {\"echo\": \"a\", \"key\": 1}",
    ];

    let replayed = errors(&sandbox, "test -w echo --bin ./node --in-order input", &contents);
    let opened = errors(&sandbox, "step -w echo --bin ./node --steps input", &contents);

    assert_eq!(replayed, opened);
    expect![[r#"
        255 input: line 2: `n0 dies` is no step; steps look like `n0 -> n1: TYPE {FIELDS}`, `n0 -> n1: TYPE is lost`, `a timer of n0 fires` and `n0 is killed, and restarts`
        255 input: line 2: this is not possible then: c0 → n7: echo {"echo":"a"} (there is no node `n7`; there are n0, n1, n2)
        255 input: line 1: this is not possible then: c0 → n0: echo {"echo":"a","key":1} (the workload's request has no field `key`)
    "#]].assert_eq(&replayed);
}

#[test]
fn a_schedule_is_checked_before_a_node_starts() {
    let sandbox = sandbox!();
    let schedule = |step: &str| {
        format!("{{\"seed\": 1, \"nodes\": [\"n0\"], \"concurrency\": 1, \"steps\": [\n{step}]}}")
    };
    let contents = [schedule(r#"{"time": 0, "worker": 0, "f": "broadcast", "value": 1}"#)];

    expect![[r#"
        254 --schedule: input: line 2: step 1: the echo workload has no operation `broadcast`; it has echo
    "#]]
    .assert_eq(&errors(&sandbox, &format!("{TEST} --node-count 1 --schedule input"), &contents));
    assert!(!sandbox.path().join("store").exists());
}

#[test]
fn mistakes_in_a_sweep() {
    let contents = [
        RUN.replace("\"again\"", "\"verdict\":\"invalid\",\"again\""),
        RUN.replace("verdict", "verdikt"),
        RUN.replace("\"again\"", "\"availabilty\":1,\"again\""),
        RUN.replace("\"again\"", "\"availability\":98,\"again\""),
        RUN.replace("echo", "ecco"),
        RUN.replace("\"rate\":1", "\"rate\":-1"),
        RUN[..40].to_owned(),
        RUN.repeat(2),
    ];
    let contents = contents.map(|line| format!("{RUN}\r\n{line}\r\n"));

    expect![[r#"
        255 input: line 2: `verdict` is given twice
        255 input: line 2: unknown field `verdikt`; did you mean `verdict`?
        255 input: line 2: unknown field `availabilty`; did you mean `availability`?
        255 input: line 2: `availability` is 98; expected a number from 0 to 1
        255 input: line 2: there is no workload `ecco`; did you mean `echo`?
        255 input: line 2: `rate` is -1; expected a number from 0
        255 input: line 2: the JSON ends too early: it is cut off, or lacks a closing bracket or quote
        255 input: line 2: trailing characters, at `{"workload":"echo","nodes":1,"rate":1,"latency":0,"seed":0,"verdict":"valid","again":""}`
    "#]].assert_eq(&errors(&sandbox!(), "test --table input", &contents));
}

#[test]
fn a_sweep_may_have_members_of_a_later_release() {
    let sandbox = sandbox!();
    fs::write(sandbox.path().join("input"), utf_16(&RUN.replace("\"again\"", "\"cpu-time\":1,\"again\"")))
        .unwrap();

    assert_eq!(sandbox.run("test --table input").status, 0);
}

#[test]
fn mistakes_in_stored_results() {
    let sandbox = sandbox_with_run();
    let folder = run_file(&sandbox, "").canonicalize().unwrap().display().to_string();

    let errors = [
        (r#""valid?": true,"#, r#""valid?": "true","#),
        (r#""valid?": true,"#, r#""valid": true,"#),
        (r#""valid?": true,"#, r#""valid?": true, "valid?": false,"#),
        (r#""problems": []"#, r#""problems": ["n0 crashed"]"#),
        (r#""concurrency": 2"#, r#""concurrency": 2000000000000"#),
        (r#""concurrency": 2"#, r#""concurrency": 2,,"#),
    ]
    .map(|(right, wrong)| {
        fs::write(run_file(&sandbox, "results.json"), RESULTS.replacen(right, wrong, 1)).unwrap();
        let outcome = sandbox.run("explain");
        format!("{} {}", outcome.status, outcome.stderr.replace(&folder, "RUN"))
    });
    expect![[r#"
        255 RUN/results.json: line 1: `valid?` is "true"; expected true, false or "unknown"
        255 RUN/results.json: line 1: unknown field `valid`; did you mean `valid?`?
        255 RUN/results.json: line 1: `valid?` is given twice
        255 RUN/results.json: line 1: `problems` is ["n0 crashed"]; expected a list of objects with `time` and `text`
        255 RUN/results.json: line 7: `concurrency` is 2000000000000; expected a whole number up to 1000000
        255 RUN/results.json: line 7: key must be a string, at `,, "simulate": true}}`
    "#]].assert_eq(&errors.concat());
}

#[test]
fn a_stored_run_opens_with_byte_order_marks_and_the_greatest_time() {
    let sandbox = sandbox_with_run();
    fs::write(run_file(&sandbox, "results.json"), format!("\u{feff}{RESULTS}")).unwrap();
    fs::write(run_file(&sandbox, "journal.jsonl"), format!("\u{feff}{JOURNAL}")).unwrap();
    fs::write(
        run_file(&sandbox, "history.jsonl"),
        utf_16(&HISTORY.replace("910000000", &u64::MAX.to_string())),
    )
    .unwrap();

    let outcome = sandbox.run("explain");
    assert_eq!((outcome.status, &*outcome.stderr), (0, ""));
}

#[test]
fn a_live_report_names_the_mistake_in_its_file() {
    let sandbox = sandbox_with_run();
    fs::remove_file(run_file(&sandbox, "results.json")).unwrap();
    fs::write(run_file(&sandbox, "run.json"), "{\n\"seed\": -1}").unwrap();

    let (status, page) = Server::start(&sandbox).get("/latest/report.html");
    assert_eq!(status, 500);
    assert!(
        page.ends_with(
            "\n/broadcast/20240229T000000.000Z/run.json: line 2: `seed` is -1; expected a whole number"
        ),
        "{page}"
    );
}

#[test]
fn an_output_that_cannot_be_written_is_named() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    let args = "test -w echo --bin ./node --node-count 1 --time-limit 1 --seeds 0..1 --output node/sweep";
    assert_eq!(sandbox.run(args).stderr, "--output node/sweep: Not a directory (os error 20)\n");
}
