//! `check` with the files and folders of other programs, and with files that are too large.

use std::{fs, os::unix::fs::symlink};

use expect_test::expect;
use maelstrom_check::{HistoryFile, checker::CheckResult};
use maelstrom_workbench::{__private::html::HistoryOrigin, run_report::ReportPage};
use test_support::{sandbox, sandbox::Sandbox, server::Server};

/// A write skew, which is not serializable.
const SKEW: &str = "
{:process 0, :type :invoke, :f :txn, :value [[:r 1 nil] [:append 2 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r 2 nil] [:append 1 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r 1 nil] [:append 2 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r 2 nil] [:append 1 1]]}
";

const RUN: &str = "store/txn-list-append/20240101T000000.000Z";

fn sandbox_with_run_of_maelstrom() -> Sandbox {
    let sandbox = sandbox!();
    let run = sandbox.path().join(RUN);

    fs::create_dir_all(&run).unwrap();
    fs::write(run.join("history.edn"), SKEW).unwrap();
    symlink(&run, sandbox.path().join("store/latest")).unwrap();
    sandbox
}

#[test]
fn a_run_of_maelstrom_is_checked_with_the_workload_of_its_folder() {
    let sandbox = sandbox_with_run_of_maelstrom();

    for what in ["", "latest", "store/latest", RUN, "store/latest/history.edn"] {
        let outcome = sandbox.run(&format!("check {what}"));
        assert_eq!(outcome.status, 1, "{what}: {}", outcome.stderr);
        assert!(outcome.stderr.starts_with("G2-item: "), "{}", outcome.stderr);
    }
    assert_eq!(sandbox.run("check -w lin-kv").status, 2);
    assert_eq!(fs::read_dir(sandbox.path().join(RUN)).unwrap().count(), 1, "nothing is written there");
}

#[test]
fn a_run_of_maelstrom_is_checked_with_the_models_of_its_log_unless_others_are_given() {
    let sandbox = sandbox_with_run_of_maelstrom();
    let log = "INFO\t[jepsen test runner] jepsen.core: Command line:\n\
               lein run test --bin \"my node\" --consistency-models read-committed\n";
    fs::write(sandbox.path().join(RUN).join("jepsen.log"), log).unwrap();

    assert_eq!(sandbox.run("check").status, 0);
    assert_eq!(sandbox.run("check --consistency-models strict-serializable").status, 1);
}

#[test]
fn a_folder_that_was_moved_needs_its_workload_unless_its_operations_show_it() {
    let sandbox = sandbox_with_run_of_maelstrom();
    fs::rename(sandbox.path().join(RUN), sandbox.path().join("moved")).unwrap();

    assert!(sandbox.run("check moved").stderr.contains("assumed: the workload is txn-list-append"));

    fs::write(sandbox.path().join("moved/history.edn"), "0 :invoke :add 1\n0 :ok :add 1\n").unwrap();
    let outcome = sandbox.run("check moved");
    assert_eq!(outcome.stderr, "moved: the folder does not say which workload was run; name it with -w\n");
    assert_eq!(sandbox.run("check -w g-set moved").status, 2);
}

#[test]
fn an_error_in_a_folder_names_its_file_and_line() {
    let sandbox = sandbox_with_run_of_maelstrom();
    fs::write(sandbox.path().join(RUN).join("history.edn"), SKEW.replace(":process 1", ":proces 1")).unwrap();

    let outcome = sandbox.run("check latest");
    assert_eq!(outcome.status, 255);
    assert_eq!(
        outcome.stderr,
        "store/latest/history.edn: line 3: there is no field `proces`; did you mean `process`?\n"
    );
}

#[test]
fn a_register_starts_as_null_unless_its_first_value_is_given() {
    let sandbox = sandbox!();
    let history = "0 :invoke :read nil\n0 :ok :read 0\n0 :invoke :write 1\n0 :ok :write 1\n";

    let assumed = sandbox.run_with("check -", history);
    assert_eq!(assumed.status, 2);
    assert!(assumed.stderr.contains("if a register starts as null"), "{}", assumed.stderr);

    let given = sandbox.run_with("check -w lin-kv --initial-value 0 -", history);
    assert_eq!((given.status, given.stderr.as_str()), (0, ""));
}

#[test]
fn a_bank_is_checked_with_the_setup_that_is_given() {
    let sandbox = sandbox!();
    let history = "0 :invoke :read nil\n0 :ok :read {0 1, 1 9}\n\
                   0 :invoke :transfer {:from 0, :to 1, :amount 2}\n0 :ok :transfer {:from 0, :to 1, :amount 2}\n\
                   0 :invoke :read nil\n0 :ok :read {0 -1, 1 11}\n";
    fs::write(sandbox.path().join("bank.txt"), history).unwrap();

    for (options, status, text) in [
        ("", 2, "assumed: the workload is bank"),
        ("-w bank --negative-balances allowed --accounts 0,1", 0, "assumed: the total is 10"),
        ("-w bank --negative-balances forbidden", 1, "a balance of -1"),
        ("-w bank --total 100", 1, "but the bank has 100"),
        ("-w bank --total ten", 254, "--total: `ten` is not a whole number"),
        ("--initial-value 0", 254, "--initial-value: it is for lin-kv, but the workload is bank"),
    ] {
        let outcome = sandbox.run(&format!("check bank.txt {options}"));
        assert_eq!(outcome.status, status, "{options}: {}", outcome.stderr);
        assert!(outcome.stderr.contains(text), "{options}: {}", outcome.stderr);
    }
}

#[test]
fn a_queue_has_to_return_its_elements_when_it_is_drained() {
    let sandbox = sandbox!();
    let status = |drained: &str| {
        let history =
            format!("0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke :drain nil\n0 :ok :drain {drained}\n");
        sandbox.run_with("check -w queue -", &history).status
    };

    assert_eq!([status("[1]"), status("[]")], [0, 1]);
}

#[test]
fn a_history_that_fits_several_workloads_lists_them() {
    let outcome = sandbox!().run_with("check -", "0 :invoke :add 1\n0 :ok :add 1\n");

    assert_eq!(outcome.status, 2);
    assert!(
        outcome.stderr.contains("g-counter, g-set or pn-counter; name one with -w"),
        "{}",
        outcome.stderr
    );
}

#[test]
fn explain_and_serve_take_whatever_check_takes() {
    let sandbox = sandbox_with_run_of_maelstrom();
    fs::write(sandbox.path().join("skew.edn"), SKEW).unwrap();

    for what in ["latest", RUN, "store/latest/history.edn", "skew.edn", "skew.edn -w txn-list-append"] {
        for (models, status, verdict) in [("serializable", 1, "invalid"), ("read-committed", 0, "valid")] {
            let args = format!("{what} --consistency-models {models}");
            assert_eq!(sandbox.run(&format!("check {args} --report report.html")).status, status);

            let explained = sandbox.run(&format!("explain {args}"));
            assert_eq!(explained.status, status, "{args}: {}", explained.stderr);
            assert!(explained.stdout.starts_with(&format!("txn-list-append  {verdict}\n")), "{args}");

            let server = Server::start_with(&sandbox, &args);
            assert!(server.get("/").1.ends_with(&sandbox.read("report.html")), "{args}");
            assert_eq!(server.get("/skew.edn").0, 404, "the neighbours of a file are not served");
        }
    }
    assert_eq!(sandbox.run_with("explain -", SKEW).status, 1);
}

#[test]
fn the_list_of_runs_has_a_report_for_a_run_of_maelstrom() {
    let sandbox = sandbox_with_run_of_maelstrom();
    let server = Server::start(&sandbox);
    let report = "/txn-list-append/20240101T000000.000Z/report.html";

    assert!(server.get("/runs.json").1.contains(r#""files":["report.html","history.edn"]"#));
    let (status, page) = server.get(report);
    assert!(status == 200 && page.contains("<!doctype html>"), "{status}");

    fs::write(sandbox.path().join(RUN).join("history.edn"), "{:proces 1}").unwrap();
    let (status, error) = server.get(report);
    assert!(status == 500 && error.contains("history.edn: line 1: "), "{error}");
    assert!(!error.contains(sandbox.path().to_str().unwrap()), "{error}");
}

#[test]
fn an_operation_of_a_file_is_explained_by_the_number_that_explanations_give_it() {
    let sandbox = sandbox!();
    let explain = |history: &str, operation: &str| {
        let outcome = sandbox.run_with(&format!("explain - {operation}"), history);
        outcome.stdout + &outcome.stderr + "\n"
    };

    let in_one_line = format!("[{}]", SKEW.replace('\n', " "));
    let said = [(SKEW, ""), (SKEW, "4"), (&in_one_line, "4"), (SKEW, "1"), (SKEW, "2s")];
    expect![[r#"
        txn-list-append  invalid
        because          G2-item: 2 transactions form a cycle; T1 is that of process 0 from line 2 to line 4 and T2 is that of process 1 from line 3 to line 5: T1 came before T2, as T1 read key 1 as null, without the 1 that T2 appended next; T2 came before T1, as T2 read key 2 as null, without the 1 that T1 appended next; checked against the consistency model strict-serializable
        assumed          the workload is txn-list-append, by the history's operations; -w names another
                         the consistency model is strict-serializable; --consistency-models names another
        history          2 operations: ok 2, failed 0, indeterminate 0

        operation        line 4, of process 0
        invoked          invoke txn [["r",1,null],["append",2,1]] at line 2
        completed        ok txn [["r",1,null],["append",2,1]] at line 4
        concurrent       line 3 (txn of process 1)

        operation        entry 4, of process 1
        invoked          invoke txn [["r",2,null],["append",1,1]] at entry 2
        completed        ok txn [["r",2,null],["append",1,1]] at entry 4
        concurrent       entry 1 (txn of process 0)

        no entry has the number 1; they go from line 2 to line 5

        the clock of a file may have any unit: name the operation by its line

    "#]].assert_eq(&said.map(|(history, operation)| explain(history, operation)).concat());
}

#[test]
fn list_describes_the_workloads_of_files() {
    for (workload, operation) in [("bank", "transfer {"), ("queue", "drain nil")] {
        assert!(sandbox!().run(&format!("list {workload}")).stdout.contains(operation));
    }
}

#[test]
fn a_report_has_the_faults_of_its_file_from_line_to_line() {
    for (actions, expected) in [
        ("start start stop stop stop stop start", &[(1, Some(4)), (7, None)][..]),
        ("kill start-partition start stop-partition start", &[(1, Some(3)), (2, Some(4))]),
        ("pause stop-node resume start-node resume", &[(1, Some(3)), (2, Some(4))]),
        ("bump-clock corrupt corrupt reset-clock", &[(1, Some(4)), (2, Some(3))]),
    ] {
        let lines: Vec<_> = actions.split(' ').map(|f| format!(":nemesis :info :{f} nil")).collect();
        let file = HistoryFile::read(lines.join("\n").as_bytes()).unwrap();

        let (history, unit) = file.timeline();
        let origin = HistoryOrigin { name: String::new(), unit };
        let page = ReportPage::of_history(history, "lin-kv", CheckResult::failed("it is empty"), origin);

        let faults = page.data().faults.iter().map(|it| (it.start / 1000, it.end.map(|end| end / 1000)));
        assert_eq!(faults.collect::<Vec<_>>(), expected, "{actions}");
    }
}

/// Only Linux enforces `ulimit -v`.
#[cfg(target_os = "linux")]
mod with_little_memory {
    use std::process::Command;

    use test_support::sandbox::{Outcome, run};

    /// Checks what a shell command prints, with the address space limited to `megabytes`.
    fn check(megabytes: usize, workload: &str, source: &str) -> Outcome {
        let script = format!(
            "({source}) | (ulimit -c 0; ulimit -v {}; \"$0\" check -w {workload} -)",
            megabytes * 1024
        );
        run(Command::new("sh").args(["-c", &script, env!("CARGO_BIN_EXE_maelstrom-workbench")]), "")
    }

    fn assert_refused(outcome: &Outcome, cause: &str) {
        assert_eq!(outcome.status, 255, "{}", outcome.stderr);
        assert!(outcome.stderr.contains("-: line ") && outcome.stderr.contains(cause), "{}", outcome.stderr);
    }

    #[test]
    fn an_endless_line_is_refused_also_in_gzip() {
        assert_refused(&check(400, "lin-kv", "cat /dev/zero"), "binary");
        assert_refused(&check(400, "lin-kv", "tr '\\0' x < /dev/zero | gzip -1"), "within 64 MB");
    }

    #[test]
    fn endless_entries_and_values_are_refused() {
        for source in [
            r#"yes '{"process":"nemesis","type":"info","f":"x"}'"#,
            "printf '0 :invoke :write '; head -c 12000000 /dev/zero | tr '\\0' x",
            "printf '{:value ['; yes '{:a 1}'",
            r#"printf '{"value":['; yes '{"a":1},' | head -n 300000; echo '1]}'"#,
        ] {
            assert_refused(&check(120, "lin-kv", source), "needs more than 40 MB of memory");
        }
    }

    #[test]
    fn a_vector_on_one_line_may_be_longer_than_any_entry_and_than_the_memory() {
        let entry = |kind| format!(r#"{{"process":0,"type":"{kind}","f":"write","value":1}}"#);
        let (invoke, ok) = (entry("invoke"), entry("ok"));
        let source = format!(
            "printf '['; for i in $(seq 70); do printf '{invoke},{ok},%1000000s' ''; done; printf '{invoke},{ok}]'"
        );

        let outcome = check(64, "lin-kv", &source);
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    }

    #[test]
    #[ignore = "run by `cargo deep-tests`"]
    fn deep_a_history_that_only_just_fits_aborts_no_checker() {
        let list = (100..500).map(|n| format!("&{n}")).collect::<Vec<_>>().join(" ");

        // Each `&` becomes the number of the operation.
        for (workload, count, call, result, status) in [
            ("bank", 2_400, "read nil", "read [LIST]", 1),
            ("g-set", 2_400, "read nil", "read [LIST -&]", 1),
            ("queue", 2_400, "drain nil", "drain [LIST]", 2),
            ("kafka", 1_200, "assign [LIST]", "assign [LIST]", 2),
            ("echo", 2_200, "echo [LIST]", "echo {}", 2),
            ("txn-list-append", 2_200, "txn [[:r & nil]]", "txn [[:r & [LIST]]]", 2),
            ("g-counter", 45_000, "add [& 1]", "add [& 1]", 2),
            ("lin-kv", 45_000, "read [& nil]", "read [& 1]", 2),
        ] {
            let source = format!("seq {count} | sed 's/.*/0 :invoke :{call}\\n0 :ok :{result}/'");

            let outcome = check(100, workload, &source.replace("LIST", &list));
            assert_eq!(outcome.status, status, "{workload}: {}", outcome.stderr);
            assert_eq!(outcome.stderr.contains("MB of memory"), status == 2, "{workload}");
        }
    }

    #[test]
    fn transactions_with_too_many_dependencies_are_unknown() {
        // Each of the second 3,000 begins after each of the first has ended.
        let all = |kind| format!("seq 3000 | sed 's/$/ :{kind} :txn []/'");
        let source = [all("invoke"), all("ok"), all("invoke"), all("ok")].join("; ");

        let outcome = check(120, "txn-list-append", &source);
        assert_eq!(outcome.status, 2, "{}", outcome.stderr);
        assert!(outcome.stderr.contains("more dependencies than fit into memory"), "{}", outcome.stderr);
    }
}
