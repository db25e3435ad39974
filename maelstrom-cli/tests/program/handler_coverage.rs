//! Tests that `test --find` names the handlers that never ran, if the program reports its handlers.

use test_support::{
    sandbox,
    sandbox::{NODE, Outcome},
};

const TEST: &str = "test -w echo --bin node --node-count 2 --time-limit 1 --seed 1";

/// Tests a node that also runs this script before the end of each response.
fn test(options: &str, script: &str) -> Outcome {
    let sandbox = sandbox!();
    let step = format!("{script}\necho 'ready -'");

    sandbox.script(&NODE.replace("ECHO", "$text").replace("echo 'ready -'", &step));
    sandbox.run(&format!("{TEST} {options}"))
}

/// Returns a script that answers `unrun` to `start`, and with a shorter list at n1 after an echo.
fn telling(at_start: &str, after_echo: &str) -> String {
    format!(
        r#"[ -n "$MAELSTROM_LOCKSTEP_HANDLERS" ] && case $line in
            start*) printf 'unrun %s\n' '{at_start}' ;;
            *'"dest":"n1"'*'"echo"'*) printf 'unrun %s\n' '{after_echo}' ;;
        esac"#
    )
}

#[test]
fn a_search_names_what_no_process_has_run() {
    let script = telling(r#"[["","echo"],["","undo"],["log","trim"]]"#, r#"[["","undo"],["log","trim"]]"#);
    let Outcome { status, stdout, stderr } = test("--find 2", &script);

    assert_eq!(status, 0, "{stderr}");
    assert!(stdout.contains("\n  handlers of 'node' that never ran: 'undo' and 'log.trim'\n"), "{stdout}");
}

#[test]
fn the_handlers_of_a_program_that_does_not_tell_are_not_known() {
    let Outcome { status, stdout, stderr } = test("--find 2", "");

    assert_eq!(status, 0, "{stderr}");
    assert!(stdout.contains("\n  the handlers of 'node' are not known\n"), "{stdout}");
}

#[test]
fn only_a_search_asks_for_them() {
    let script = r#"[ -n "$MAELSTROM_LOCKSTEP_HANDLERS" ] && exit 3"#;

    assert_eq!(test("--simulate", script).status, 0);
    assert_ne!(test("--find 1", script).status, 0);
}

#[test]
fn a_name_can_not_control_the_terminal() {
    let list = r#"[["","\u001b[2J\u0007a"]]"#;

    assert!(test("--find 1", &telling(list, list)).stdout.contains("never ran: '\u{fffd}a'\n"));
}

#[test]
fn an_answer_that_is_no_list_is_refused() {
    let Outcome { status, stderr, .. } = test("--find 1", &telling("7", "7"));

    assert_eq!(status, 255);
    assert!(stderr.contains("invalid answer `unrun 7`"), "{stderr}");
}
