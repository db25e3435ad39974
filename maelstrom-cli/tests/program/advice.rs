//! Tests that the program gives advice only where it applies.

use std::fs;

use test_support::{sandbox, sandbox::Sandbox};

/// Commands that are followed by advice, each with an option that it names. `wrong` runs in lock step, and `node` does not.
const ADVISED: &[(&str, &str)] = &[
    ("--rate 1", "--rate"),
    ("demo --rate 1", "--bin"),
    ("analyze --availability total", "--availability"),
    ("challenge", "--bin"),
    ("challenge 1", "--bin"),
    ("test node", "--bin"),
    ("test --joins", "--spare-nodes"),
    ("test --bin node --nemesis upgrade", "--upgrade-to"),
    ("test --bin node --upgrade-to node", "--nemesis"),
    ("test --bin node --nodes 3", "--node-count"),
    ("test --bin node --nemesis clock", "--simulate"),
    ("test --bin node --find 1", "--seeds"),
    ("test --bin node --every-order", "--nemesis"),
    ("test --bin node --in-order steps.txt", "--schedule"),
    ("step --bin node", "--shrink"),
    ("test -w echo --bin wrong --time-limit 1 --seed 1 --simulate", "--shrink"),
    ("test -w echo --bin wrong --time-limit 1 --seed 1 --find 1", "--diagnosis-time"),
    ("challenge 1 --bin wrong --seed 1 --simulate", "--seed"),
    ("check -w bank bank.txt", "--total"),
    ("explain -w bank bank.txt", "--total"),
    ("check -w lin-kv register.txt", "--initial-value"),
    ("explain -w lin-kv register.txt", "--initial-value"),
];

/// The commands that advice can send a user to.
const COMMANDS: [&str; 3] = ["test", "check", "challenge"];

/// Returns all that a command prints, if no diagnosis has any time.
fn output(sandbox: &Sandbox, command: &str) -> String {
    let outcome = sandbox::run(sandbox.command(command.split(' ')).env("MAELSTROM_DIAGNOSIS_TIME", "0"), "");
    outcome.stdout + &outcome.stderr
}

/// Returns the options in a text, each with the command that is quoted with it, or else with the one that was `run`.
fn suggested_options<'t>(text: &'t str, run: &'t str) -> Vec<(&'t str, &'t str)> {
    let mut options = Vec::new();

    // What is unexpected is the user's own.
    let lines = text.lines().map(|line| line.split_once("' found").map_or(line, |(_, advice)| advice));
    for quote in lines.flat_map(|line| line.split(['`', '\''])) {
        let words: Vec<&str> = quote.split([' ', ',', ':', ';']).collect();
        let named = words.windows(2).find(|pair| COMMANDS.contains(&pair[0]) && pair[1].starts_with('-'));
        let command = named.map_or(run, |pair| pair[0]);

        options.extend(words.iter().filter(|word| word.starts_with("--")).map(|option| (command, *option)));
    }
    options
}

#[test]
fn each_suggested_option_is_one_of_the_command_that_it_is_suggested_for() {
    let sandbox = sandbox!();
    sandbox.node("wrong");
    fs::rename(sandbox.path().join("node"), sandbox.path().join("wrong")).unwrap();
    sandbox.ordinary_node("$text", "case $line in '{'*) ;; *) exit 1 ;; esac");
    fs::write(sandbox.path().join("bank.txt"), "0 :invoke :read nil\n0 :ok :read {0 5}\n").unwrap();
    fs::write(sandbox.path().join("register.txt"), "0 :invoke :read nil\n0 :ok :read 0\n").unwrap();

    for (line, expected) in ADVISED {
        let text = output(&sandbox, line);
        let options = suggested_options(&text, line.split(' ').next().unwrap());
        assert!(options.iter().any(|(_, option)| option == expected), "{line}: {text}");

        for (command, option) in options {
            let help = sandbox.run(&format!("{command} --help")).stdout;
            let mut entries = help.lines().map(str::trim).filter(|entry| entry.starts_with('-'));

            let is_listed = entries.any(|entry| entry.split(' ').any(|word| word == option));
            assert!(is_listed, "`{line}` suggests `{command} {option}`: {text}");
        }
    }
}

#[test]
fn no_command_is_suggested_for_an_option_that_it_lacks_too() {
    for line in ["--zzz", "demo --zzz", "analyze --simulate"] {
        let text = output(&sandbox!(), line);
        assert!(text.contains("unexpected argument") && !text.contains("did you mean"), "{text}");
    }
}

#[test]
fn shrinking_is_not_suggested_where_it_would_change_nothing() {
    let sandbox = sandbox!();
    sandbox.node("wrong");

    for mode in ["--find 1", "--shrink --search-time 0"] {
        let text = output(&sandbox, &format!("test -w echo --bin node --time-limit 1 --seed 1 {mode}"));
        assert!(text.contains("no smaller run was found that fails in the same way\n"), "{text}");
    }
}

#[test]
fn the_log_of_a_crashed_node_is_shown_without_a_guess() {
    for log in ["No handler for topology, after init_ok", "key not found"] {
        let sandbox = sandbox!();
        sandbox.script(&format!("#!/bin/sh\necho '{log}' >&2\nexit 1\n"));

        let text = output(&sandbox, "test -w echo --bin node --node-count 1");
        let after_headline = text.lines().skip_while(|line| !line.contains("crashed with")).nth(1);
        assert_eq!(after_headline.map(str::trim), Some("last on stderr:"), "{text}");
    }
}

#[test]
fn maelstroms_verdict_is_told_of_a_history_and_not_of_a_log() {
    let explain = |history| sandbox!().run_with("explain -w echo -", history).stdout;

    let of_log = explain("INFO jepsen.util - 0 :invoke :echo 1\n");
    assert!(of_log.contains("unknown") && !of_log.contains("Maelstrom"), "{of_log}");

    let of_history = explain("{:process 0, :type :invoke, :f :echo, :value 1}");
    assert!(of_history.contains("\nMaelstrom would  say valid: "), "{of_history}");
}

#[test]
fn a_long_error_keeps_the_cause_at_its_end() {
    let error = format!("{}the cause", "many words, ".repeat(1_000));
    let history = format!("0 :invoke :echo 1\n0 :info :echo 1 {error}\n");

    for command in ["explain -w echo -", "explain -w echo - 2"] {
        let text = sandbox!().run_with(command, &history).stdout;
        assert!(text.contains("the cause") && text.len() < error.len(), "{text}");
    }
}
