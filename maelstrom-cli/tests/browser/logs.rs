//! Reports show the ends of the logs of nodes, and link the files.

use std::{fs, path::Path};

use serde_json::json;
use test_support::{sandbox, sandbox::Sandbox, server::Server};

use crate::webdriver::{Action, Driver, Screen};

/// What a node logs last. It is shown as text.
const LAST_WORDS: &str = "<img src=x onerror=alert(1)> is the end";

/// Whether the last line of the log in the panel can be read without scrolling.
const IS_END_IN_VIEW: &str = "[document.querySelector('#inspector .log')].map((log) =>
    log.firstChild.getBoundingClientRect().bottom <= Math.min(log.getBoundingClientRect().bottom, innerHeight))[0]";

/// Puts some steps of several lines before the failure, in place of the steps that the run happened to have.
const WITH_STEPS: &str = "return (async () => {
    const { report } = await import('viewer/report.js');
    const { inspect } = await import('viewer/inspector.js');
    const failure = report.story.at(-1);
    const step = { ...failure, text: 'a long step '.repeat(12) };
    report.story = [...Array(arguments[0]).fill(step), failure];
    inspect();
})();";

/// Stores a run in real time, in which `n:1` logs much and crashes, `n0` logs a little, and `n2` nothing.
pub(crate) fn crashed_run() -> Sandbox {
    let sandbox = sandbox!();
    let before = format!(
        r#"case $line in
            *'"dest":"n0"'*) echo 'n0 is fine' >&2 ;;
            *'"dest":"n:1"'*'"type":"echo"'*) seq 10000 >&2; printf '\033[31m%s\033[0m\n' '{LAST_WORDS}' >&2; exit 3 ;;
        esac"#
    );
    sandbox.ordinary_node("$text", &before);

    // The client's wait keeps the run going until the crash, also on a busy machine.
    let args =
        "test -w echo --bin node --nodes n0,n:1,n2 --rate 50 --time-limit 1 --client-timeout 10 --seed 0";
    let outcome = sandbox.run(args);
    assert_eq!(outcome.status, 1, "{}{}", outcome.stdout, outcome.stderr);
    sandbox
}

fn open<'d>(driver: &'d Driver, address: &str) -> Screen<'d> {
    let screen = Screen::new(driver);
    screen.browser.go(address).unwrap();
    screen.wait_until_drawn();
    screen
}

fn open_file<'d>(driver: &'d Driver, sandbox: &Sandbox, report: &str) -> Screen<'d> {
    open(driver, &format!("file://{}", sandbox.path().join(report).display()))
}

/// Returns the texts of the links in the tab of logs. Fails if one leads to no file.
fn links_to_files(screen: &Screen<'_>) -> Vec<String> {
    let paths = "[...document.querySelectorAll('#tab-logs a')].map((it) => decodeURIComponent(it.pathname))";
    for path in screen.browser.value(paths).unwrap().as_array().unwrap() {
        assert!(Path::new(path.as_str().unwrap()).is_file(), "{path}");
    }
    screen.texts("#tab-logs a")
}

fn assert_shows_last_words(screen: &Screen<'_>, selector: &str) {
    let ends = screen.texts(&format!("{selector} .log"));
    assert!(ends.iter().any(|end| end.ends_with(&format!("\n10000\n{LAST_WORDS}"))), "{ends:?}");
    assert_eq!(screen.texts("img"), [""; 0]);
}

pub(crate) fn a_crashed_node_shows_the_end_of_its_log_and_links_all_of_it(driver: &Driver) {
    let sandbox = crashed_run();
    let screen = open_file(driver, &sandbox, "store/latest/report.html");
    screen.keep("crash");

    assert_shows_last_words(&screen, "#inspector");
    assert_eq!(screen.browser.value(IS_END_IN_VIEW).unwrap(), true);

    screen.browser.act(&[Action::Click("[data-tab=logs]", (0, 0))]).unwrap();
    screen.keep("logs");
    assert_eq!(links_to_files(&screen), ["node-logs/n:1.log", "node-logs/n0.log"]);
    assert_eq!(screen.texts("#log-files > p"), ["n2 has logged nothing"]);

    screen.browser.act(&[Action::Type("/is fine")]).unwrap();
    assert!(screen.texts("#inspector li").contains(&"n0: n0 is fine".to_owned()));

    let server = Server::start(&sandbox);
    let online = open(driver, &format!("http://{}/echo/latest/report.html", server.address));
    online.browser.act(&[Action::Click("#inspector a", (0, 0))]).unwrap();
    online.browser.wait_for("location.pathname.endsWith('.log')").unwrap();
    assert!(online.texts("body")[0].starts_with("1\n2\n3\n"));

    // The browser has asked for an icon, which no text file has.
    online.browser.go("about:blank").unwrap();
    online.browser.console().unwrap();
}

pub(crate) fn no_story_pushes_the_end_of_a_log_out_of_view(driver: &Driver) {
    let sandbox = crashed_run();
    let screen = open_file(driver, &sandbox, "store/latest/report.html");

    for (width, height) in [(1920, 1080), (1366, 768), (1024, 640)] {
        screen.browser.resize(width, height).unwrap();

        for steps in [0, 4, 11, 40] {
            screen.browser.run(WITH_STEPS, &json!([steps])).unwrap();
            screen.wait_until_drawn();

            let case = format!("{steps} steps at {width} × {height}");
            assert_eq!(screen.texts(".story li").len(), steps + 1, "{case}");
            assert_eq!(screen.browser.value(IS_END_IN_VIEW).unwrap(), true, "{case}");
        }
    }
}

pub(crate) fn a_report_that_is_made_again_links_only_logs_below_it(driver: &Driver) {
    let sandbox = crashed_run();
    // In a link, this name must not be taken for a scheme.
    let run = sandbox.path().join("run:1");
    fs::rename(sandbox.path().join("store/latest").canonicalize().unwrap(), &run).unwrap();
    let checked = |what: &str, report: &str| {
        let outcome = sandbox.run(&format!("check {what} --report {report}"));
        assert!(outcome.stderr.contains("report: "), "{}", outcome.stderr);
        open_file(driver, &sandbox, report)
    };

    let above = checked("run:1", "again.html");
    assert_shows_last_words(&above, "#inspector");
    assert_eq!(links_to_files(&above), ["run:1/node-logs/n:1.log", "run:1/node-logs/n0.log"]);
    drop(above);

    let beside = checked("run:1", "store/again.html");
    assert_shows_last_words(&beside, "#inspector");
    assert_eq!(beside.texts("a"), [""; 0]);
    drop(beside);

    // What is left is a folder of Maelstrom.
    for own in ["results.json", "run.json", "history.jsonl", "journal.jsonl", "schedule.json"] {
        fs::remove_file(run.join(own)).unwrap();
    }
    for what in ["run:1", "run:1/history.edn"] {
        let of_maelstrom = checked(&format!("-w echo {what}"), "run:1/again.html");
        assert_shows_last_words(&of_maelstrom, "#tab-logs");
        assert_eq!(links_to_files(&of_maelstrom), ["node-logs/n0.log", "node-logs/n:1.log"]);
    }

    fs::remove_dir_all(run.join("node-logs")).unwrap();
    assert_eq!(checked("-w echo run:1", "run:1/again.html").texts("a, #for-logs:not([hidden])"), [""; 0]);
}

pub(crate) fn shrunk_and_aborted_runs_link_their_own_logs(driver: &Driver) {
    let sandbox = sandbox!();
    sandbox.ordinary_node("wrong", "echo 'a line' >&2");
    let outcome = sandbox.run("test -w echo --bin node --node-count 1 --rate 50 --time-limit 1 --shrink");
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);

    for (report, log) in
        [("report.html", "shrunk/node-logs/n0.log"), ("report-whole.html", "node-logs/n0.log")]
    {
        assert_eq!(links_to_files(&open_file(driver, &sandbox, &format!("store/latest/{report}"))), [log]);
    }

    for last in ["results.json", "report.html"] {
        fs::remove_file(sandbox.path().join("store/latest").join(last)).unwrap();
    }
    let server = Server::start(&sandbox);
    let aborted = open(driver, &format!("http://{}/echo/latest/report.html", server.address));
    assert_eq!(aborted.texts("#tab-logs a"), ["node-logs/n0.log"]);
    assert!(aborted.texts("#tab-logs .log")[0].starts_with("a line\n"));
}
