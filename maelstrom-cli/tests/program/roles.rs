//! Clusters of several programs: roles, upgrades, lost disks, and nodes that join and leave.

use std::{collections::BTreeSet, fmt::Write, fs};

use expect_test::expect;
use serde_json::{Value, json};
use test_support::{
    sandbox,
    sandbox::{NODE, Outcome, Sandbox},
};

/// At its start a node logs its arguments, its peers and its data. Then it adds its program's name to these.
const REMEMBER: &str = r#"case $line in *'"init"'*)
    mkdir -p "$MAELSTROM_DATA"; touch "$MAELSTROM_DATA/starts"
    peers=${line#*'"node_ids":['}
    echo "${0##*/}($*) with ${peers%%]*} found [$(cat "$MAELSTROM_DATA/starts")]" | tr -d '"' >&2
    printf '%s;' "${0##*/}" >> "$MAELSTROM_DATA/starts" ;;
esac"#;

/// Has `right` and `wrong`, which support lock step, and `old`, `new` and `crashing`, which don't.
fn sandbox_with_programs() -> Sandbox {
    let sandbox = sandbox!();
    let name = |name: &str| fs::rename(sandbox.path().join("node"), sandbox.path().join(name)).unwrap();

    for (program, echo) in [("right", "$text"), ("wrong", "wrong")] {
        // In the model checker's requests the id is not the last field.
        sandbox.script(&NODE.replace("ECHO", echo).replace(r"%%\}*", r"%%[,\}]*"));
        name(program);
    }
    let crash = "echo 'KeyError: version' >&2; exit 1";
    for (program, before) in [("old", REMEMBER), ("new", REMEMBER), ("crashing", crash)] {
        sandbox.ordinary_node("$text", before);
        name(program);
    }
    sandbox
}

/// Runs a command line as a shell would split it.
fn run(sandbox: &Sandbox, line: &str) -> Outcome {
    let words = shlex::split(line).unwrap();
    sandbox::run(&mut sandbox.command(words.iter().map(String::as_str)), "")
}

#[track_caller]
fn run_to(status: i32, sandbox: &Sandbox, line: &str) -> Outcome {
    let outcome = run(sandbox, line);
    assert_eq!(outcome.status, status, "{line}\n{}{}", outcome.stdout, outcome.stderr);
    outcome
}

/// Writes `schedule.json`, with a step every 300 ms: a fault and its node, or an echo and its worker.
fn write_schedule(sandbox: &Sandbox, nodes: &[&str], workers: usize, steps: &[(&str, &str)]) {
    let steps = steps.iter().zip(1_u64..).map(|((what, who), number)| {
        let time = number * 300_000_000;
        match who.parse::<u64>() {
            Ok(worker) => json!({"time": time, "worker": worker, "f": what, "value": "hello"}),
            Err(_) => json!({"time": time, "fault": what, "value": who}),
        }
    });

    let schedule =
        json!({"seed": 1, "nodes": nodes, "concurrency": workers, "steps": steps.collect::<Vec<_>>()});
    fs::write(sandbox.path().join("schedule.json"), schedule.to_string()).unwrap();
}

/// Returns the clients of the latest run's echoes, each with its node.
fn links_of_echoes(sandbox: &Sandbox) -> BTreeSet<(String, String)> {
    let journal = sandbox.read("store/latest/journal.jsonl");
    let events = journal.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());

    let echoes = events.filter(|event| event["message"]["body"]["type"] == "echo");
    let name = |event: &Value, end: &str| event["message"][end].as_str().unwrap().to_owned();
    echoes.map(|event| (name(&event, "src"), name(&event, "dest"))).collect()
}

fn command_after<'o>(label: &str, outcome: &'o Outcome) -> &'o str {
    let rest = outcome.stdout.lines().find_map(|line| {
        line.strip_prefix(label).and_then(|rest| rest.trim_start().strip_prefix("maelstrom-workbench "))
    });
    rest.unwrap_or_else(|| panic!("no `{label}` in:\n{}", outcome.stdout))
}

#[test]
fn each_role_runs_its_program_with_its_arguments() {
    let sandbox = sandbox_with_programs();
    let roles = r#"--role 'coordinator:2=./new --mode=a "b c"'"#;
    let test = format!("test -w echo --bin ./old --node-count 1 {roles} --time-limit 1 --rate 20 -- x");
    let outcome = run_to(0, &sandbox, &test);

    let log = |node: &str| sandbox.read(&format!("store/latest/node-logs/{node}.log"));
    assert_eq!(log("n0"), "old(x) with n0,coordinator0,coordinator1 found []\n");
    assert_eq!(log("coordinator1"), "new(--mode=a b c) with n0,coordinator0,coordinator1 found []\n");
    assert!(links_of_echoes(&sandbox).iter().all(|(_, node)| node == "n0"));
    assert!(!outcome.stdout.contains("Maelstrom"), "{}", outcome.stdout);

    for file in ["run.json", "results.json"] {
        let stored: Value = serde_json::from_str(&sandbox.read(&format!("store/latest/{file}"))).unwrap();
        assert_eq!(stored["options"]["role"], json!([r#"coordinator:2=./new --mode=a "b c""#]));
    }
    assert!(run_to(0, &sandbox, "check store/latest").stdout.ends_with("still valid\n"));
}

#[test]
fn only_the_clients_of_nodes_that_serve_count() {
    let sandbox = sandbox_with_programs();
    let test =
        "test -w echo --simulate --time-limit 1 --rate 50 --seed 1 --role a:2=./right --role b:3=./right";

    for (options, expected) in [
        ("", "a0 a1"),
        ("--concurrency 3", "a0 a0 a1"),
        ("--clients-at b --concurrency 2n", "b0 b0 b1 b1 b2 b2"),
        ("--clients-at a,b", "a0 a1 b0 b1 b2"),
    ] {
        run_to(0, &sandbox, &format!("{test} {options}"));
        let mut nodes: Vec<String> = links_of_echoes(&sandbox).into_iter().map(|(_, node)| node).collect();
        nodes.sort();
        assert_eq!(nodes.join(" "), expected, "{options}");
    }
}

#[test]
fn a_fault_hits_only_the_role_that_it_is_aimed_at() {
    let sandbox = sandbox_with_programs();
    let faults = "--nemesis kill:store=1,partition:store=1 --kill-targets all --partition-targets all";
    let test =
        format!("test -w echo --simulate --bin ./right --node-count 1 --role store:2=./right {faults}");
    run_to(0, &sandbox, &format!("{test} --time-limit 5 --seed 1"));

    let schedule: Value = serde_json::from_str(&sandbox.read("store/latest/schedule.json")).unwrap();
    let values = |fault: &str| -> BTreeSet<String> {
        let steps = schedule["steps"].as_array().unwrap().iter().filter(|step| step["fault"] == fault);
        steps.map(|step| step["value"].get("isolated").unwrap_or(&step["value"]).to_string()).collect()
    };
    assert_eq!(values("kill"), [r#"["store0","store1"]"#.to_owned()].into());
    assert_eq!(
        values("start-partition"),
        [r#"{"n0":["store0","store1"],"store0":["n0"],"store1":["n0"]}"#.to_owned()].into()
    );
}

#[test]
fn an_upgrade_keeps_the_data_of_a_node_and_a_disk_loss_removes_it() {
    let sandbox = sandbox_with_programs();
    let test = "test -w echo --bin ./old --node-count 2 --upgrade-to './new 2' --schedule schedule.json";

    let mut logs = String::new();
    for (fault, change) in [("upgrade", "n0 was upgraded"), ("disk-loss", "n0 lost its disk")] {
        write_schedule(&sandbox, &["n0", "n1"], 2, &[(fault, "n0"), ("echo", "0")]);

        for command in [test, "explain"] {
            let output = run_to(0, &sandbox, command).stdout;
            assert!(output.contains(&format!("changes          {change} at ")), "{output}");
        }
        assert_eq!(sandbox.read("store/latest/data/n1/starts"), "old;");
        logs += &sandbox.read("store/latest/node-logs/n0.log");
    }

    expect![[r"
        old() with n0,n1 found []
        --- maelstrom-workbench: n0 restarts as ./new 2
        new(2) with n0,n1 found [old;]
        old() with n0,n1 found []
        --- maelstrom-workbench: n0 restarts without its data
        old() with n0,n1 found []
    "]]
    .assert_eq(&logs);
}

#[test]
fn a_spare_node_starts_when_it_joins() {
    let sandbox = sandbox_with_programs();
    let steps = [("leave", "n0"), ("join", "n2"), ("echo", "2")];
    write_schedule(&sandbox, &["n0", "n1", "n2", "n3"], 4, &steps);

    let test = "test -w echo --bin ./old --node-count 2 --spare-nodes 2 --schedule schedule.json";
    assert_eq!(run_to(0, &sandbox, test).stderr, "");

    assert_eq!(sandbox.read("store/latest/node-logs/n2.log"), "old() with n1,n2 found []\n");
    assert_eq!(sandbox.read("store/latest/node-logs/n3.log"), "");
}

#[test]
fn a_crash_names_the_program_and_ends_a_run_without_other_members() {
    let sandbox = sandbox_with_programs();
    write_schedule(&sandbox, &["n0", "n1"], 2, &[("upgrade", "n0"), ("echo", "0")]);

    let test = "test -w echo --bin ./old --node-count 1 --spare-nodes 1 --upgrade-to ./crashing";
    let summary = run_to(1, &sandbox, &format!("{test} --schedule schedule.json")).stdout;

    assert!(
        summary.contains("Node n0 (./crashing) crashed with exit status 1: KeyError: version"),
        "{summary}"
    );
    assert!(summary.contains("all nodes have crashed"), "{summary}");
}

#[test]
fn the_commands_of_a_failure_repeat_it_and_its_shrunk_run() {
    let sandbox = sandbox_with_programs();
    let cluster = "--role idle=./right --role 'store:2=./right -v' --clients-at store --spare-nodes store=1 \
                   --upgrade-to store=./wrong --ordered-links --nemesis upgrade=1,join=1";
    let outcome = run_to(1, &sandbox, &format!("test -w echo {cluster} --time-limit 4 --seed 1 --shrink"));

    let history = |folder: &str| sandbox.read(&format!("store/latest/{folder}history.jsonl"));
    let (whole, shrunk) = (history(""), history("shrunk/"));
    // An upgrade and an echo, with two entries each.
    assert_eq!(shrunk.lines().count(), 4, "{shrunk}");

    let command = &sandbox.shrunk_command();
    assert!(command.contains(" --only-nodes idle0,store"), "{command}");
    assert_eq!(run_to(1, &sandbox, command).stderr, "");
    assert_eq!(history(""), shrunk);

    run_to(1, &sandbox, command_after("reproduce", &outcome));
    assert_eq!(history(""), whole);
}

#[test]
fn the_run_that_a_search_finds_is_repeated_without_the_faults_that_it_left_out() {
    let sandbox = sandbox_with_programs();
    let cluster = "--bin ./wrong --node-count 1 --upgrade-to ./right --spare-nodes 1 --time-limit 1";
    let outcome =
        run_to(1, &sandbox, &format!("test -w echo {cluster} --find 3 --survives upgrade,join --seed 1"));
    let history = sandbox.read("store/latest/history.jsonl");

    let command = command_after("reproduce", &outcome);
    assert!(command.contains(" --nemesis join=never,upgrade=never "), "{command}");
    run_to(1, &sandbox, command);
    assert_eq!(sandbox.read("store/latest/history.jsonl"), history);
}

#[test]
fn the_model_checker_warns_of_flags_that_it_accepts_and_ignores() {
    let test = "test -w echo --bin ./right --node-count 1 --every-order operations=1";
    let outcome =
        run_to(0, &sandbox_with_programs(), &format!("{test} --latency-dist uniform --kill-targets all"));

    for flag in ["--latency-dist", "--kill-targets"] {
        assert!(outcome.stderr.contains(&format!("{flag} has no effect")), "{}", outcome.stderr);
    }
}

#[test]
fn the_model_checker_upgrades_a_role_and_its_command_replays_that() {
    let sandbox = sandbox_with_programs();
    let test =
        "test -w echo --role store=./right --role idle=./wrong --upgrade-to store=./wrong --ordered-links";

    run_to(0, &sandbox, &format!("{test} --every-order operations=1,upgrades=0"));
    let found = run_to(1, &sandbox, &format!("{test} --every-order operations=1"));
    let replayed = run_to(1, &sandbox, command_after("  reproduce:", &found));

    for outcome in [found, replayed] {
        assert!(outcome.stdout.contains("store0 is upgraded"), "{}", outcome.stdout);
    }
}

#[test]
fn a_sweep_runs_in_real_time_if_any_program_needs_it() {
    let sandbox = sandbox_with_programs();
    let sweep = "test -w echo --bin ./right --node-count 1 --time-limit 1 --rate 20 --seeds 0..1";

    assert_eq!(run_to(0, &sandbox, &format!("{sweep} --role store=./right")).stderr, "");
    let stderr = run_to(0, &sandbox, &format!("{sweep} --role store=./old")).stderr;
    assert!(stderr.starts_with("note: not all programs can be simulated"), "{stderr}");
}

#[test]
fn a_valid_run_without_the_change_that_was_asked_for_has_a_warning() {
    let sandbox = sandbox_with_programs();
    let test = "test -w echo --simulate --bin ./right --upgrade-to ./wrong --nemesis upgrade=1000 --seed 1";

    let summary = run_to(0, &sandbox, &format!("{test} --time-limit 1")).stdout;
    assert!(summary.contains("the fault 'upgrade=1000' had no effect"), "{summary}");
    assert_eq!(summary.matches("'upgrade").count(), 1, "{summary}");
}

#[test]
fn steps_of_a_schedule_that_do_not_fit_the_cluster_have_warnings() {
    let sandbox = sandbox_with_programs();
    let steps = [("upgrade", "n0"), ("disk-loss", "n1"), ("join", "n1"), ("join", "n1"), ("echo", "2")];
    write_schedule(&sandbox, &["n0", "n1", "store0"], 3, &steps);

    let cluster = "--bin ./right --node-count 1 --spare-nodes 1 --role store=./right";
    let outcome = run_to(0, &sandbox, &format!("test -w echo --simulate {cluster} --schedule schedule.json"));
    expect![[r#"
        warning: --schedule: schedule.json: line 1: step 1: 'upgrade' has no effect: n0 has no later version
        warning: --schedule: schedule.json: line 1: step 2: 'disk-loss' has no effect: n1 has not joined
        warning: --schedule: schedule.json: line 1: step 4: 'join' has no effect: n1 is a member already
        warning: --schedule: schedule.json: line 1: step 5: worker 2 belongs to store0, which has no clients then
    "#]].assert_eq(&outcome.stderr);
}

#[test]
fn mistakes_are_reported_before_a_run() {
    let sandbox = sandbox_with_programs();
    write_schedule(&sandbox, &["n1"], 1, &[]);

    let mut errors = String::new();
    for options in [
        "--role ./right",
        "--role store:0=./right",
        "--role store1=./right --clients-at store1",
        "--role c=./right",
        "--role n=./right",
        "--role store=./right --role store=./wrong",
        "--role store=",
        r#"--role 'store=./right "a'"#,
        "--role store:1000=./right",
        "--role store=./missing",
        "--role 'store=sh ./right'",
        "--role store=./old --simulate",
        "--role store=./right --clients-at stor",
        "--role store:900=./right --concurrency 1000",
        "--role store=./right --nemesis kill:stor",
        "--role store=./right --nemesis loss:store",
        "--role store=./right --nemesis kill:store,kill:store=1",
        "--role store=./right --maelstrom-compat",
        "--nemesis disk-loss --maelstrom-compat",
        "--nodes coordinator0 --maelstrom-compat",
        "--ordered-links --nemesis reorder",
        "--nemesis upgrade",
        "--nemesis join",
        "--find 1 --survives upgrade",
        "--upgrade-to ./right",
        "--upgrade-to ./right --nemesis downgrade",
        "--upgrade-to store=./right --nemesis upgrade",
        "--upgrade-to ./right --role a=./right --upgrade-to a=./wrong --nemesis upgrade:n",
        "--upgrade-to ./missing --nemesis upgrade",
        "--upgrade-to ./old --find 1 --survives upgrade",
        "--spare-nodes 2",
        "--spare-nodes store:2",
        "--spare-nodes 1 --spare-nodes n=1",
        "--spare-nodes 1 --nodes a,b",
        "--only-nodes n9 --schedule schedule.json",
    ] {
        let outcome = run(&sandbox, &format!("test -w echo --bin ./right {options}"));
        write!(errors, "{options} ({})\n  {}", outcome.status, outcome.stderr).unwrap();
    }
    errors += &run_to(254, &sandbox, "test --role store=./right --node-count 3").stderr;

    expect![[r#"
        --role ./right (254)
          --role: `./right` is not ROLE:N=PROGRAM, such as `store:3=./store`
        --role store:0=./right (254)
          --role: `0` is not a number of nodes from 1 to 1000
        --role store1=./right --clients-at store1 (254)
          --role: `store1` can't be a role: it ends in a digit, and its nodes get their numbers there
        --role c=./right (254)
          --role: `c` can't be a role: c0, c1, … are clients
        --role n=./right (254)
          --role: `n` is the role of nodes of --bin
        --role store=./right --role store=./wrong (254)
          --role: `store` is given twice; --upgrade-to adds a version
        --role store= (254)
          --role: the path of the program is missing
        --role 'store=./right "a' (254)
          --role: `./right "a` has an unclosed quote
        --role store:1000=./right (254)
          --role: there are more nodes than the limit of 1000
        --role store=./missing (255)
          --role ./missing: there is no such program
        --role 'store=sh ./right' (255)
          --role sh: there is no such program: name it by its path, as `PATH` is not searched
        --role store=./old --simulate (255)
          --simulate needs a program built on `maelstrom::run`, which ./old is not: leave the option out to test it with processes in real time
        --role store=./right --clients-at stor (254)
          --clients-at: there is no role `stor`; there are n, store
        --role store:900=./right --concurrency 1000 (254)
          --concurrency: 5 of 905 nodes can have no more than 555 clients
        --role store=./right --nemesis kill:stor (254)
          --nemesis: no node has the role `stor`; there are n, store
        --role store=./right --nemesis loss:store (254)
          --nemesis: the fault `loss:store` hits all links, and can't be aimed at a role; `partition`, `one-way` and `hold` can
        --role store=./right --nemesis kill:store,kill:store=1 (254)
          --nemesis: `kill:store` is given twice
        --role store=./right --maelstrom-compat (254)
          --role: Maelstrom has no such option, so it can't be used with --maelstrom-compat
        --nemesis disk-loss --maelstrom-compat (254)
          --nemesis: Maelstrom has no `disk-loss`, so it can't be used with --maelstrom-compat
        --nodes coordinator0 --maelstrom-compat (254)
          --nodes: `coordinator0` is not a valid node name: in Maelstrom every name that begins with `c` is that of a client
        --ordered-links --nemesis reorder (254)
          --nemesis: the fault `reorder` can't happen on ordered links; `hold` and `slow` delay messages in order
        --nemesis upgrade (254)
          --nemesis: the fault `upgrade` needs a second version of the node: add `--upgrade-to PROGRAM`, or `--upgrade-to ROLE=PROGRAM`
        --nemesis join (254)
          --nemesis: the fault `join` needs spare nodes: add `--spare-nodes N`, or `--spare-nodes ROLE=N`
        --find 1 --survives upgrade (254)
          --nemesis and --survives: the fault `upgrade` needs a second version of the node: add `--upgrade-to PROGRAM`, or `--upgrade-to ROLE=PROGRAM`
        --upgrade-to ./right (254)
          --upgrade-to: no node would become ./right: add `upgrade` to --nemesis
        --upgrade-to ./right --nemesis downgrade (254)
          --upgrade-to: no node would become ./right: add `upgrade` to --nemesis
        --upgrade-to store=./right --nemesis upgrade (254)
          --upgrade-to: there is no role `store`; there are n
        --upgrade-to ./right --role a=./right --upgrade-to a=./wrong --nemesis upgrade:n (254)
          --upgrade-to: no node would become ./wrong: add `upgrade:a` to --nemesis
        --upgrade-to ./missing --nemesis upgrade (255)
          --upgrade-to ./missing: there is no such program
        --upgrade-to ./old --find 1 --survives upgrade (255)
          --find needs a program built on `maelstrom::run`, which ./old is not: use `--seeds 0..20` instead to try many runs in real time
        --spare-nodes 2 (254)
          --spare-nodes: n6 would never join: add `join` to --nemesis
        --spare-nodes store:2 (254)
          --spare-nodes: `store:2` is not a number of nodes from 1 to 1000; for a role write `ROLE=N`
        --spare-nodes 1 --spare-nodes n=1 (254)
          --spare-nodes: it is given twice for the role `n`
        --spare-nodes 1 --nodes a,b (254)
          --spare-nodes: the nodes of --bin have several roles: write `ROLE=N`
        --only-nodes n9 --schedule schedule.json (254)
          --only-nodes: there is no node `n9`; there are n1, n2, n3, n4, n5
        --bin is missing: --node-count, --nodes and arguments of the node are for its nodes; a role has its own, as in `--role store:3='./store --sync'`
    "#]].assert_eq(&errors);
    assert!(!sandbox.path().join("store").exists());
}

#[test]
fn a_second_nemesis_replaces_the_first_with_a_warning() {
    let sandbox = sandbox_with_programs();
    let line = "test -w echo --bin ./right --simulate --time-limit 2 --nemesis kill --nemesis partition";
    let outcome = run(&sandbox, line);

    let warning =
        "only the last --nemesis counts, 'partition'; for all of them write '--nemesis kill,partition'";
    assert!(outcome.stdout.contains(warning), "{}", outcome.stdout);
}
