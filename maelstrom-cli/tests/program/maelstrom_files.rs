//! The files and links that scripts written for Maelstrom read.

#![allow(clippy::needless_raw_string_hashes)] // `expect-test` writes them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    time::{Duration, SystemTime},
};

use expect_test::expect;
use maelstrom_workbench::{
    __private::rule,
    Run, Schedule, Value,
    checker::{Options, Verdict},
    history::History,
    results::Store,
    run_report::RunInfo,
};
use test_support::{sandbox, sandbox::Sandbox, server::Server};

const SIMULATE_ECHO: &str = "test -w echo --bin node --node-count 2 --time-limit 1 --simulate";

#[test]
fn the_results_of_a_broadcast_have_maelstroms_lines() {
    let sandbox = stored(
        "broadcast",
        r#"0 invoke broadcast 7
           0 ok broadcast 7
           1 invoke read null
           1 ok read []
           1 invoke read null
           1 ok read [7]"#,
    );

    let results = sandbox.read("store/latest/results.edn");
    expect![[r#"
        {:perf {:latency-graph {:valid? true},
                :rate-graph {:valid? true},
                :valid? true},
         :timeline {:valid? true},
         :exceptions {:valid? true},
         :stats {:valid? true,
                 :count 3,
                 :ok-count 3,
                 :fail-count 0,
                 :info-count 0,
                 :by-f {:broadcast {:valid? true,
                                    :count 1,
                                    :ok-count 1,
                                    :fail-count 0,
                                    :info-count 0},
                        :read {:valid? true,
                               :count 2,
                               :ok-count 2,
                               :fail-count 0,
                               :info-count 0}}},
         :availability {:valid? true, :ok-fraction 1.0},
         :net {:all {:send-count 20,
                     :recv-count 0,
                     :msg-count 20,
                     :msgs-per-op 6.6666665},
               :clients {:send-count 0, :recv-count 0, :msg-count 0},
               :servers {:send-count 20,
                         :recv-count 0,
                         :msg-count 20,
                         :msgs-per-op 6.6666665},
               :valid? true},
         :workload {:worst-stale ({:element 7,
                                   :outcome :stable,
                                   :stable-latency 10,
                                   :lost-latency nil,
                                   :known #jepsen.history.Op{:index 1,
                                                             :time 10000000,
                                                             :type :ok,
                                                             :process 0,
                                                             :f :broadcast,
                                                             :value 7},
                                   :last-absent #jepsen.history.Op{:index 2,
                                                                   :time 20000000,
                                                                   :type :invoke,
                                                                   :process 1,
                                                                   :f :read,
                                                                   :value nil}}),
                    :duplicated-count 0,
                    :valid? true,
                    :lost-count 0,
                    :lost (),
                    :stable-count 1,
                    :stale-count 1,
                    :stale (7),
                    :never-read-count 0,
                    :stable-latencies {0 10, 0.5 10, 0.95 10, 0.99 10, 1 10},
                    :attempt-count 1,
                    :never-read (),
                    :duplicated {}},
         :valid? true}
    "#]]
    .assert_eq(&results);
    assert_eq!(sandbox.read("store/latest/jepsen.log"), results + "\n\nEverything looks good! ヽ(‘ー`)ノ\n");
}

#[test]
fn registers_have_their_results_in_the_order_of_their_keys() {
    let sandbox = stored(
        "lin-kv",
        r#"0 invoke write [10,1]
           0 ok write [10,1]
           0 invoke write [9,1]
           0 ok write [9,1]
           0 invoke read [10,null]
           0 ok read [10,2]"#,
    );

    expect![[r#"
        …
         :workload {:valid? false,
                    :results {9 {:linearizable {:valid? true},
                                 :timeline {:valid? true},
                                 :valid? true},
                              10 {:linearizable {:valid? false,
                                                 :op #jepsen.history.Op{:index 5,
                                                                        :time 50000000,
                                                                        :type :ok,
                                                                        :process 0,
                                                                        :f :read,
                                                                        :value [10
                                                                                2]},
                                                 :previous-ok #jepsen.history.Op{:index 1,
                                                                                 :time 10000000,
                                                                                 :type :ok,
                                                                                 :process 0,
                                                                                 :f :write,
                                                                                 :value [10
                                                                                         1]},
                                                 :configs ({:value 1,
                                                            :next ({:op #jepsen.history.Op{:index 4,
                                                                                           :time 40000000,
                                                                                           :type :invoke,
                                                                                           :process 0,
                                                                                           :f :read,
                                                                                           :value [10
                                                                                                   nil]},
                                                                    :why "it has read 2, and the value is 1"})})},
                                  :timeline {:valid? true},
                                  :valid? false}},
                    :failures [10]},
         :valid? false}
    "#]].assert_eq(&from_workload(&sandbox));
}

#[test]
fn transactions_have_elles_anomalies() {
    let lines = |read: &str| {
        format!(
            r#"0 invoke txn [["append",9,1]]
               0 ok txn [["append",9,1]]
               0 invoke txn [["append",9,2],["r",9,null]]
               0 ok txn [["append",9,2],["r",9,{read}]]"#
        )
    };

    let valid = stored("txn-list-append", &lines("[1,2]"));
    assert_eq!(from_workload(&valid), "…\n :workload {:valid? true},\n :valid? true}\n");

    let valid = stored("txn-rw-register", "0 invoke txn [[\"w\",9,1]]\n0 ok txn [[\"w\",9,1]]");
    assert!(
        from_workload(&valid).contains(" :workload {:valid? true, :anomaly-types (), :anomalies nil},\n")
    );

    let invalid = stored("txn-list-append", &lines("[1]"));
    expect![[r#"
        …
         :workload {:valid? false,
                    :anomaly-types (:internal),
                    :anomalies {:internal ({:op #jepsen.history.Op{:index 3,
                                                                   :time 30000000,
                                                                   :type :ok,
                                                                   :process 0,
                                                                   :f :txn,
                                                                   :value [[:append
                                                                            9
                                                                            2]
                                                                           [:r
                                                                            9
                                                                            [1]]]},
                                            :mop [:r 9 [1]],
                                            :expected [... 2]})},
                    :not #{:read-atomic},
                    :also-not #{:causal-cerone
                                :parallel-snapshot-isolation
                                :prefix
                                :serializable
                                :snapshot-isolation
                                :strong-serializable
                                :strong-session-serializable
                                :strong-session-snapshot-isolation
                                :strong-snapshot-isolation
                                :update-atomic}},
         :valid? false}
    "#]]
    .assert_eq(&from_workload(&invalid));
}

#[test]
fn a_cycle_ends_with_its_first_transaction() {
    let sandbox = stored(
        "txn-list-append",
        r#"0 invoke txn [["append",1,1],["r",2,null]]
           1 invoke txn [["append",2,1],["r",1,null]]
           0 ok txn [["append",1,1],["r",2,[1]]]
           1 ok txn [["append",2,1],["r",1,[1]]]"#,
    );

    let results = read_form(&sandbox.read("store/latest/results.edn"));
    let cases = results.get("workload").unwrap().get("anomalies").unwrap().get("G1c").unwrap();
    let cycle = cases.as_list().unwrap()[0].get("cycle").unwrap().as_list().unwrap();
    let indices: Vec<_> =
        cycle.iter().map(|operation| operation.get("index").unwrap().as_i64().unwrap()).collect();

    assert!(indices == [2, 3, 2] || indices == [3, 2, 3], "{indices:?}");
    assert_eq!(from_workload(&sandbox).matches("{:type :wr,").count(), 2);
}

#[test]
fn duplicated_ids_are_a_map() {
    let sandbox = stored("unique-ids", &"0 invoke generate null\n0 ok generate [\"n0\",1]\n".repeat(2));

    expect![[r#"
        …
         :workload {:valid? false,
                    :attempted-count 2,
                    :acknowledged-count 2,
                    :duplicated-count 1,
                    :duplicated {["n0" 1] 2},
                    :range [["n0" 1] ["n0" 1]]},
         :valid? false}
    "#]]
    .assert_eq(&from_workload(&sandbox));
}

#[test]
fn a_history_has_keywords_where_maelstrom_has_them() {
    let sandbox = stored(
        "kafka",
        r#""nemesis" info start-partition "one"
           "nemesis" info start-partition ["isolated",{"n0":["n1"],"n1":["n0"]}]
           0 invoke assign ["a"],"seek-to-beginning?":true
           0 fail assign ["a"],"seek-to-beginning?":true,"error":"net-timeout"
           0 invoke send [["send","a",1]]
           0 info send [["send","a",1]],"error":["crash","out of memory"]
           "nemesis" info stop-partition null
           "nemesis" info stop-partition "network-healed"
           1 invoke poll [["poll"]],"final?":true
           1 ok poll [["poll",{"a":[[0,1]]}]],"final?":true
           1 invoke poll [["poll"]]
           1 fail poll [["poll"]],"error":["abort","two\nlines"]"#,
    );

    expect![[r#"
        {:index 0, :time 0, :type :info, :process :nemesis, :f :start-partition, :value :one}
        {:index 1, :time 10000000, :type :info, :process :nemesis, :f :start-partition, :value [:isolated {"n0" #{"n1"}, "n1" #{"n0"}}]}
        {:index 2, :time 20000000, :type :invoke, :process 0, :f :assign, :value ["a"], :seek-to-beginning? true}
        {:index 3, :time 30000000, :type :fail, :process 0, :f :assign, :value ["a"], :seek-to-beginning? true, :error :net-timeout}
        {:index 4, :time 40000000, :type :invoke, :process 0, :f :send, :value [[:send "a" 1]]}
        {:index 5, :time 50000000, :type :info, :process 0, :f :send, :value [[:send "a" 1]], :error [:crash "out of memory"]}
        {:index 6, :time 60000000, :type :info, :process :nemesis, :f :stop-partition, :value nil}
        {:index 7, :time 70000000, :type :info, :process :nemesis, :f :stop-partition, :value :network-healed}
        {:index 8, :time 80000000, :type :invoke, :process 1, :f :poll, :value [[:poll]], :final? true}
        {:index 9, :time 90000000, :type :ok, :process 1, :f :poll, :value [[:poll {"a" [[0 1]]}]], :final? true}
        {:index 10, :time 100000000, :type :invoke, :process 1, :f :poll, :value [[:poll]]}
        {:index 11, :time 110000000, :type :fail, :process 1, :f :poll, :value [[:poll]], :error [:abort "two\nlines"]}
    "#]].assert_eq(&sandbox.read("store/latest/history.edn"));
    expect![[r#"
        :nemesis | :info | :start-partition | :one
        :nemesis | :info | :start-partition | [:isolated {"n0" #{"n1"}, "n1" #{"n0"}}]
        0 | :invoke | :assign | ["a"]
        0 | :fail | :assign | ["a"] | :net-timeout
        0 | :invoke | :send | [[:send "a" 1]]
        0 | :info | :send | [[:send "a" 1]] | [:crash out of memory]
        :nemesis | :info | :stop-partition | nil
        :nemesis | :info | :stop-partition | :network-healed
        1 | :invoke | :poll | [[:poll]]
        1 | :ok | :poll | [[:poll {"a" [[0 1]]}]]
        1 | :invoke | :poll | [[:poll]]
        1 | :fail | :poll | [[:poll]] | [:abort "two\nlines"]
    "#]]
    .assert_eq(&sandbox.read("store/latest/history.txt").replace('\t', " | "));
}

#[test]
fn whatever_a_node_replies_is_read_back() {
    let body = r#"{"echo":["\"\\\n\r\t\b\f\u0000\u001b é😀 ;#_{",1e21,-1e-7,0.5,-0.0,18446744073709551616,{"":null}],"a b":1,"7":2}"#;
    let history = history(&format!("0 invoke echo \"x\"\n0 ok echo {body}"));

    let sandbox = sandbox!();
    store(&sandbox, "echo", &judged("echo", history.clone()));

    assert_eq!(read_history(&sandbox.read("store/latest/history.edn")), history);
}

/// Takes from the recorded histories one for each workload, verdict, and list of anomalies.
#[test]
fn every_workload_is_read_back_with_the_same_verdict() {
    let files = [
        "counters",
        "echo",
        "kafka",
        "lin-kv",
        "set-full",
        "txn-list-append",
        "txn-rw-register",
        "unique-ids",
    ];
    let mut runs = BTreeMap::new();
    for (workload, history) in files.into_iter().flat_map(recorded) {
        let run = judged(&workload, history);
        let (_, own) = &run.check_results[0];
        let anomaly = |name| own.result().get(name)?.as_list()?.first().cloned();

        let kind = (workload, run.verdict(), anomaly("anomaly-types"), anomaly("error-types"));
        runs.entry(kind).or_insert(run);
    }

    for ((workload, verdict, ..), run) in &runs {
        let sandbox = sandbox!();
        store(&sandbox, workload, run);

        assert_eq!(read_history(&sandbox.read("store/latest/history.edn")), run.history, "{workload}");
        let status = |file| sandbox.run(&format!("check -w {workload} store/latest/{file}")).status;
        assert_eq!(status("history.edn"), status("history.jsonl"), "{workload}");

        let results = read_form(&sandbox.read("store/latest/results.edn"));
        assert_eq!(results.get("valid?"), Some(&Value::from(*verdict)), "{workload}");
    }

    let with =
        |verdict| runs.keys().filter(|key| key.1 == verdict).map(|key| &key.0).collect::<BTreeSet<_>>().len();
    assert_eq!([with(Verdict::Valid), with(Verdict::Invalid)], [10, 10]);
}

#[test]
fn every_link_leads_to_the_files_of_the_last_run() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    assert_eq!(sandbox.run(SIMULATE_ECHO).status, 0);
    sandbox.node("something else");
    assert_eq!(sandbox.run(SIMULATE_ECHO).status, 1);

    for run in ["store/current", "store/latest", "store/echo/latest", "store/latest/shrunk"] {
        assert!(sandbox.read(&format!("{run}/results.edn")).ends_with("\n :valid? false}\n"), "{run}");
        assert!(sandbox.read(&format!("{run}/history.edn")).contains(r#":value {:echo "something else", "#));
    }
    assert_eq!(sandbox.read("store/current/node-logs/n1.log"), "");
    assert_eq!(sandbox.run("check -w echo store/current/history.edn").status, 1);

    let (_, listing) = Server::start(&sandbox).get("/runs.json");
    assert_eq!(listing.matches(r#""verdict""#).count(), 2, "{listing}");
}

#[test]
fn the_history_of_a_run_is_checked_with_its_options() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    assert_eq!(sandbox.run(&format!("{SIMULATE_ECHO} --availability total")).status, 0);

    // One more operation, which times out.
    let time_out = "{:process 9, :type :invoke, :f :echo, :value \"x\"}\n{:process 9, :type :info, :f :echo, :value \"x\"}\n";
    let history = sandbox.read("store/latest/history.edn") + time_out;
    for file in ["store/latest/history.edn", "copy.edn"] {
        fs::write(sandbox.path().join(file), &history).unwrap();
    }

    assert_eq!(sandbox.run("check store/latest/history.edn").status, 1);
    assert_eq!(sandbox.run("check -w echo copy.edn").status, 0);
}

#[test]
fn with_compat_the_results_are_printed_before_the_closing_line() {
    let sandbox = sandbox!();
    sandbox.node("$text");
    let output = sandbox.run(&format!("{SIMULATE_ECHO} --maelstrom-compat")).stdout;

    let results = sandbox.read("store/latest/results.edn");
    assert!(output.contains(&format!("\n{results}\nEverything looks good!")), "{output}");
    assert!(!sandbox.run(SIMULATE_ECHO).stdout.contains(":valid?"));
}

#[test]
fn a_node_that_crashes_is_a_problem_in_the_results() {
    let sandbox = sandbox!();
    sandbox.script("#!/bin/sh\nexit 3\n");
    sandbox.run("test -w echo --bin ./node --node-count 1 --time-limit 1");

    let results = read_form(&sandbox.read("store/latest/results.edn"));
    let problems = results.get("problems").unwrap();
    assert_eq!([results.get("valid?"), problems.get("valid?")], [Some(&false.into()); 2]);
    assert!(problems.to_string().contains("n0"), "{problems}");
}

#[test]
fn a_run_that_could_not_start_is_unknown() {
    let sandbox = sandbox!();
    let store = Store::create(&sandbox.path().join("store"), "echo", SystemTime::now()).unwrap();
    store.write_failure(&std::io::Error::other("no such program"), 0, Value::Null).unwrap();

    assert_eq!(sandbox.read("store/latest/results.edn"), "{:error \"no such program\", :valid? :unknown}\n");
    assert_eq!(sandbox.read("store/latest/history.edn"), "");
}

/// Returns a sandbox with a run of this [`history`].
fn stored(workload: &str, lines: &str) -> Sandbox {
    let sandbox = sandbox!();
    store(&sandbox, workload, &judged(workload, history(lines)));
    sandbox
}

/// Reads lines of process, type, function, and the value with any further fields as JSON. They are 10 ms apart.
fn history(lines: &str) -> History {
    let entry = |(index, line): (usize, &str)| {
        let [process, kind, f, value] = line.trim().splitn(4, ' ').collect::<Vec<_>>().try_into().unwrap();
        let time = index * 10_000_000;
        format!(
            r#"{{"index":{index},"time":{time},"process":{process},"type":"{kind}","f":"{f}","value":{value}}}"#
        )
    };
    read_history(&lines.lines().enumerate().map(entry).collect::<Vec<_>>().join("\n"))
}

/// Returns the workloads and histories of a file of Maelstrom's recorded verdicts.
fn recorded(file: &str) -> Vec<(String, History)> {
    let path = format!("{}/../maelstrom-check/tests/golden/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let case = |line: &str| {
        let case: Value = line.parse().unwrap();
        let entries = case.get("history").unwrap().as_list().unwrap().iter().map(Value::to_string);
        let workload = case.get("workload").unwrap().as_str().unwrap();
        (workload.to_owned(), read_history(&entries.collect::<Vec<_>>().join("\n")))
    };
    fs::read_to_string(path).unwrap().lines().map(case).collect()
}

fn judged(workload: &str, history: History) -> Run {
    let options = Options::default();
    let own = maelstrom_check::check(workload, &history, &options).unwrap();

    let nodes = vec!["n0".to_owned(), "n1".to_owned()];
    let schedule = Schedule { nodes, concurrency: 2, ..Schedule::default() };
    let mut run = Run::unjudged(history, schedule, Duration::ZERO);
    run.check_results = rule::judge_run(workload, own, &run.history, &options);
    run.servers.sent = 20;
    run
}

fn store(sandbox: &Sandbox, workload: &str, run: &Run) {
    let store = Store::create(&sandbox.path().join("store"), workload, SystemTime::now()).unwrap();
    fs::write(store.path().join("journal.jsonl"), "").unwrap();
    store.write(run, None, RunInfo::new(workload)).unwrap();
}

/// Returns the end of `results.edn`, from the workload's result on.
fn from_workload(sandbox: &Sandbox) -> String {
    let results = sandbox.read("store/latest/results.edn");

    // `expect` takes the indentation of the first line from all lines.
    format!("…\n{}", &results[results.find(" :workload").unwrap()..])
}

fn read_history(text: &str) -> History {
    History::read_json_or_edn(text.as_bytes()).unwrap()
}

/// Parses EDN, as the value of an operation. A record is read as its map.
fn read_form(text: &str) -> Value {
    let value = text.replace('\n', " ").replace("#jepsen.history.Op", "");
    let history =
        read_history(&format!("{{:index 0, :time 0, :process 0, :type :invoke, :f :f, :value {value}}}"));
    history.operations()[0].value.clone()
}
