//! `test --find` with a strategy that reacts to the run.

use test_support::{sandbox, sandbox::NODE};

/// Tells its peer of each echo. It garbles its replies once it gets such a message again that is not among its last three.
const FORGETFUL: &str = r#"
    case $line in
        *'"type":"told"'*)
            told=${line##*\"about\":}
            case $older in *"<$told>"*) garbled=! ;; esac
            case "<$one><$two><$three>" in *"<$told>"*) ;; *) older="$older<$three>" three=$two two=$one one=$told ;; esac
            echo 'ready -'
            continue ;;
        *'"type":"echo"'*)
            case $line in *'"dest":"n0"'*) me=n0 peer=n1 ;; *) me=n1 peer=n0 ;; esac
            count=$((count + 1))
            printf 'send 2 %s {"src":"%s","dest":"%s","body":{"type":"told","about":%s}}\n' $peer $me $peer $count ;;
    esac
    case $line in receive*)"#;

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_the_run_of_a_strategy_is_repeated_by_a_short_search_and_shrunk_to_its_copy() {
    assert_repeated("--seed 1 --strategy late-copies", "late-copies");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_short_run_is_repeated_by_its_command() {
    // From most other seeds, a full run finds the failure first.
    assert_repeated("--seed 134", "stragglers");
}

/// Searches with these options, and expects this strategy to find the failure.
fn assert_repeated(options: &str, strategy: &str) {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("case $line in receive*)", FORGETFUL).replace("ECHO", "$text$garbled"));

    let test = "test -w echo --bin node --node-count 2 --time-limit 4 --survives duplicate --find 90";
    let found = sandbox.run(&format!("{test} {options}"));
    assert_eq!(found.status, 1, "{}{}", found.stdout, found.stderr);
    assert_eq!(found.stdout.matches("a copy of 'told' from ").count(), 1, "{}", found.stdout);

    let history = |folder: &str| sandbox.read(&format!("store/latest/{folder}history.jsonl"));
    let (whole, shrunk) = (history(""), history("shrunk/"));
    assert_eq!(shrunk.matches("copy-message").count(), 2, "one fault has two entries: {shrunk}");

    let command = |label: &str| {
        let mut rows = found.stdout.lines().filter_map(|line| line.strip_prefix(label));
        rows.find_map(|row| row.trim().strip_prefix("maelstrom-workbench ")).unwrap()
    };
    assert_eq!(sandbox.run(&sandbox.shrunk_command()).status, 1);
    assert_eq!(history(""), shrunk);

    assert!(
        command("reproduce").contains(&format!(" --survives duplicate --strategy {strategy} --find 1 ")),
        "{}",
        found.stdout
    );
    assert_eq!(sandbox.run(command("reproduce")).status, 1);
    assert_eq!(history(""), whole);
}

#[test]
fn a_search_without_delays_makes_no_late_copies() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("case $line in receive*)", FORGETFUL).replace("ECHO", "$text$garbled"));

    let test = "test -w echo --bin node --node-count 2 --time-limit 4 --seed 1 --survives duplicate";
    let searched = sandbox.run(&format!("{test} --max-delay 0 --find 6"));

    assert_eq!(searched.status, 0, "{}{}", searched.stdout, searched.stderr);
    assert!(searched.stdout.contains("runs by strategy: 2 plain, 4 swarm\n"), "{}", searched.stdout);
}

#[test]
fn a_shrunk_schedule_replays_with_the_options_of_the_whole_run() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("ECHO", "wrong"));

    let test = "test -w echo --bin node --simulate --time-limit 2";
    assert_eq!(sandbox.run(&format!("{test} --node-count 3 --concurrency 2n --seed 1")).status, 1);

    let shrunk = sandbox.read("store/latest/shrunk/history.jsonl");
    std::fs::write(sandbox.path().join("shrunk.json"), sandbox.read("store/latest/shrunk/schedule.json"))
        .unwrap();

    for nodes in ["--node-count 3 --concurrency 2n", "--diagnosis-time 0"] {
        let replay = sandbox.run(&format!("{test} {nodes} --schedule shrunk.json"));

        assert!(replay.stdout.contains("(1 node, simulated"), "{}{}", replay.stdout, replay.stderr);
        assert_eq!(sandbox.read("store/latest/history.jsonl"), shrunk);
    }
    assert!(!sandbox.path().join("store/latest/shrunk").exists(), "the diagnosis was off");
}

#[test]
fn a_slow_diagnosis_shows_the_verdict_first_and_ends_in_time() {
    let sandbox = sandbox!();
    sandbox.script(&NODE.replace("ECHO", "wrong").replace("while read", "sleep 1.2\nwhile read"));

    let test = "test -w echo --bin node --simulate --node-count 1 --time-limit 2 --seed 1";
    let output = sandbox.command(test.split(' ')).env("MAELSTROM_DIAGNOSIS_TIME", "1").output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());

    // On a busy machine, the run itself may take long enough for a line.
    let first = stderr.lines().find(|line| !line.ends_with(" messages/s"));
    assert_eq!(first, Some("the echo test is invalid with seed 1; diagnosing"), "{stderr}");
    assert!(stdout.contains("it ran out of time; '--diagnosis-time' gives it more"), "{stdout}");
}
