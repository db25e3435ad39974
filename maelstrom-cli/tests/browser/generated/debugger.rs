//! The step debugger of a failure: where it opens, and where the test's run leads from there.

use std::{
    env,
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};

use serde::Deserialize;
use serde_json::json;
use test_support::webdriver::Screen;

use super::{Seen, failures::Failure, figures};
use crate::{page::with_imports, steps::Steps};

/// What a page of the debugger has.
#[derive(Debug, Deserialize)]
struct Shown {
    verdict: String,
    /// The headline and the explanations.
    cause: String,
    panel: Vec<String>,
    earlier: Vec<String>,
    steps: usize,
    operations: usize,
    faults: usize,
    messages: usize,
    between_nodes: usize,
    is_timed_run: bool,
}

const SHOWN: &str =
    "const texts = (selector) => [...document.querySelectorAll(selector)].map((it) => it.textContent);
    const sum = (pairs) => pairs.reduce((sum, [, , count]) => sum + count, 0);
    return {
        verdict: by('verdict').textContent,
        cause: [report.headline, ...report.explanations].join(' '),
        panel: texts('#inspector li'),
        earlier: texts('#earlier-steps li'),
        steps: report.menu.path.length,
        operations: report.operations.length,
        faults: report.faults.length,
        messages: sum(report.messages.pairs),
        between_nodes: sum(report.messages.pairs.filter((pair) => !pair.includes('clients'))),
        is_timed_run: location.search.includes('timed'),
    };";

/// Opens the debugger in a child process, as a user does, and follows the test's run.
pub(super) fn check(failure: &Failure, seed: u64, screen: &Screen<'_>) -> Seen {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--debug", &seed.to_string(), &failure.name]).env("MAELSTROM_STEP", "1");
    let mut child = Steps(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap());

    let mut lines = BufReader::new(child.0.stderr.as_mut().unwrap()).lines().map(Result::unwrap);
    let address = lines.find_map(|line| Some(line.strip_prefix("go on at ")?.to_owned())).unwrap();

    let first = open(screen, &address);
    assert_eq!(first.verdict, "no failure yet");

    // A trace has no earlier steps. Its own are those so far.
    if failure.telling.is_some() {
        let operations = first.earlier.iter().filter(|step| step.contains("(at n")).count();
        let faults = first.earlier.iter().filter(|step| !step.contains(" → ")).count();
        assert!(operations == first.operations.min(20) && (faults > 0) == (first.faults > 0), "{first:#?}");
    }

    let link = screen.browser.value("document.querySelector('#follow a:last-child').href").unwrap();
    let last = open(screen, link.as_str().unwrap());
    assert!(last.verdict == "✕ invalid" && last.cause.contains(failure.words), "{last:#?}");
    assert_eq!(last.is_timed_run, failure.needs_time, "{last:#?}");

    // The last step that a shrunk run needs is near its failure.
    assert!(last.steps <= first.steps + 12, "{first:#?} {last:#?}");
    Seen::from([if last.is_timed_run { "timed run" } else { "followed steps" }])
}

/// Opens a page, and checks that its rate, which the schedulers count, agrees with its journal.
fn open(screen: &Screen<'_>, address: &str) -> Shown {
    screen.browser.go(address).unwrap();
    screen.browser.wait_for("document.body?.dataset.ready === 'yes'").unwrap();
    let shown: Shown =
        serde_json::from_value(screen.browser.run(&with_imports(SHOWN), &json!([])).unwrap()).unwrap();

    let expected = figures::messages(shown.messages, shown.between_nodes, shown.operations);
    assert!(shown.panel.contains(&expected), "{expected} is not in {shown:#?}");
    shown
}
