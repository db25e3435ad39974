//! A report opens with all steps of its story in view, or with the end of a long one.

use std::{fmt::Write as _, fs};

use maelstrom_workbench::{
    __private::html::{StoryStep, StoryTarget},
    run_report::ReportData,
};
use serde_json::json;
use test_support::sandbox;

use crate::{
    fixtures,
    logs::crashed_run,
    page::Page,
    webdriver::{Action, Driver, Key, Screen},
};

/// A desktop, two laptops and a phone.
const SIZES: [(u32, u32); 4] = [(1920, 1080), (1366, 768), (1024, 640), (375, 700)];

/// Returns the number of steps, and those whose time, operation or message is out of view, or ends in a fold.
const HIDDEN_STEPS: &str = "return (async () => {
    const { operationAt, report } = await import('viewer/report.js');
    const { messages } = await import('viewer/messages.js');
    const { time } = await import('viewer/time.js');
    const timesOf = ({ kind, id }) => {
        const [operation, k] = [kind === 'operation' && operationAt(id), kind === 'message' ? messages.at(id) : -1];
        if (operation) return [operation.invoked, operation.completed ?? operation.invoked];
        return k < 0 ? [] : [messages.all.sent[k], messages.arrival(k)];
    };
    const isHidden = (at) => at < time.start || at > time.end || time.foldOf(at, at);
    return [report.story.length, report.story.filter((step) => [step.time, ...timesOf(step.target)].some(isHidden))];
})();";

/// Replaces the story by one of up to nine steps, in bursts at any distance. Some targets are not in the report.
const ANY_STORY: &str = "return (async () => {
    const { report } = await import('viewer/report.js');
    let state = arguments[0] * 7919 + 1;
    const below = (count) => (state = (state * 48271) % 2147483647) % count;
    const { messages, operations, nodes } = report;
    let at = 0;
    const step = () => {
        at = [at, Math.min(at + 10 ** below(7), report.end), below(report.end)][below(3)];
        const operation = operations.findLast(({ invoked }) => invoked <= at) ?? operations[0];
        const k = Math.max(messages.sent.findLastIndex((sent) => sent <= at), messages.sent.findIndex((sent) => sent >= 0));
        return [
            { time: operation.invoked, target: { kind: 'operation', id: operation.index } },
            { time: messages.sent[k], target: { kind: 'message', id: messages.id[k] } },
            { time: at, target: { kind: 'node', id: nodes[below(nodes.length)] } },
            { time: at, target: { kind: 'run' } },
            { time: at, target: { kind: ['message', 'operation', 'node'][below(3)], id: 1e9 } },
        ][below(5)];
    };
    const steps = Array.from({ length: 1 + below(9) }, () => ({ text: 'a step', ...step() }));
    report.story = steps.sort((a, b) => a.time - b.time);
    document.getElementById('failure').click();
})();";

/// Fails unless the diagram has the time and the number of each step, and no text covers another.
fn assert_in_view(screen: &Screen<'_>, name: &str) {
    let found = screen.browser.run(HIDDEN_STEPS, &json!([])).unwrap();
    assert_eq!(found[1], json!([]), "{name}");
    assert_ne!(found[0], 0, "{name} has no story");

    let labels = screen.legible_labels();
    for number in 1..=found[0].as_u64().unwrap() {
        assert!(
            labels.iter().any(|label| label.text == number.to_string()),
            "{name}: no {number} in {labels:?}"
        );
    }
}

fn assert_opens_in_view(driver: &Driver, name: &str, html: &str) {
    let screen = Screen::of_diagram(driver, html);
    screen.keep(&format!("story-{name}"));

    for (width, height) in SIZES {
        screen.browser.resize(width, height).unwrap();
        screen.wait_until_drawn();
        assert_in_view(&screen, &format!("{name} at {width} × {height}"));
    }
}

pub(crate) fn simulated_failures_open_with_all_steps_in_view(driver: &Driver) {
    for (name, data) in [
        ("lost-value", &fixtures::LOST_VALUE),
        ("early-ack", &fixtures::EARLY_ACK),
        ("shrunk", &fixtures::SHRUNK),
        ("cycle", &fixtures::TXN_CYCLE),
        ("stale-cache", &fixtures::NOT_LINEARIZABLE),
    ] {
        assert_opens_in_view(driver, name, &(*data).clone().page());
    }
}

pub(crate) fn failures_of_programs_and_histories_open_with_all_steps_in_view(driver: &Driver) {
    let sandbox = crashed_run();
    assert_opens_in_view(driver, "crash", &sandbox.read("store/latest/report.html"));

    let sandbox = sandbox!();
    sandbox.node("wrong");
    assert_eq!(sandbox.run("test -w echo --bin node --node-count 1 --every-order").status, 1);
    assert_opens_in_view(driver, "trace", &sandbox.read("store/latest/report.html"));

    // The value is added before more operations than a report has.
    let mut history = String::new();
    let reads = (0..21_000).map(|_| ("read", "nil", "[7]"));
    for (f, asked, got) in [("add", "7", "7")].into_iter().chain(reads).chain([("read", "nil", "[]")]) {
        writeln!(history, "{{:process 0, :type :invoke, :f :{f}, :value {asked}}}").unwrap();
        writeln!(history, "{{:process 0, :type :ok, :f :{f}, :value {got}}}").unwrap();
    }
    fs::write(sandbox.path().join("history.edn"), history).unwrap();
    assert_eq!(sandbox.run("check -w g-set history.edn --report report.html").status, 1);

    let html = sandbox.read("report.html");
    assert_opens_in_view(driver, "history", &html);
    let labels = Screen::of_page(driver, &html).legible_labels();
    for name in ["add 7 → ok", "read → []"] {
        assert!(labels.iter().any(|label| label.text == name), "{name}: {labels:?}");
    }
}

pub(crate) fn any_story_is_in_view(driver: &Driver) {
    let screen = Screen::of_page(driver, &fixtures::LOST_VALUE.clone().page());

    for (seed, (width, height)) in (0..60).zip(SIZES.into_iter().cycle()) {
        screen.browser.resize(width, height).unwrap();
        screen.browser.run(ANY_STORY, &json!([seed])).unwrap();
        screen.wait_until_drawn();
        assert_in_view(&screen, &format!("story {seed}"));
    }
}

/// Returns a report whose story has a step in each of its first 20 seconds.
fn with_long_story() -> ReportData {
    let step = |second: i64| StoryStep {
        time: second * 1_000_000,
        text: format!("fault {second}"),
        target: StoryTarget::Node("n0".to_owned()),
    };

    let mut data = fixtures::LOST_VALUE.clone();
    data.story = (1..=20).map(step).collect();
    data
}

fn numbered_steps(page: &Page<'_>) -> Vec<String> {
    page.get("[...document.querySelectorAll('.story .link')].map((it) => it.textContent)")
}

pub(crate) fn a_long_story_opens_at_its_end(driver: &Driver) {
    let data = with_long_story();
    let page = Page::open(driver, &data);
    let view = || page.get::<[i64; 3]>("[time.start, time.end, time.folds.length].map(Math.round)");

    let last: Vec<_> = (12..=20).map(|second| format!("fault {second}")).collect();
    assert_eq!(numbered_steps(&page), last);
    assert_eq!(view(), [11_040_000, 20_960_000, 0]);

    page.click("#whole");
    assert!(page.get::<bool>("time.start === time.first && time.end === time.last"));
    page.click("#failure");
    assert_eq!(view(), [11_040_000, 20_960_000, 0]);

    assert_eq!(page.get::<String>("by('earlier').firstChild.textContent"), "11 other steps");
    page.click("#earlier summary");
    page.click("#earlier .link");
    assert_eq!(page.get::<i64>("selection.item.time"), 1_000_000);
}

pub(crate) fn a_long_story_keeps_its_early_evidence(driver: &Driver) {
    let mut data = with_long_story();
    data.story[0].target = StoryTarget::Operation(data.evidence[0]);
    let page = Page::open(driver, &data);

    assert_eq!(numbered_steps(&page)[..2], ["fault 1", "fault 12"]);
    assert!(page.span().meets(1_000_000, 1_000_000), "{:?}", page.span());
}

pub(crate) fn a_fold_is_in_the_diagram_only_and_opens_when_zoomed_into(driver: &Driver) {
    // The partitions would divide the fold.
    let mut data = fixtures::LOST_VALUE.clone();
    data.story.retain(|step| step.target != StoryTarget::Run);

    let page = Page::open(driver, &data);
    let folds = || page.get::<usize>("time.shownFolds.length");

    // The value is lost within milliseconds, and missed half a minute later. Both have names.
    let labels: Vec<String> = page.labels().into_iter().map(|label| label.text).collect();
    for start in ["broadcast 0 → ok", "gossip", "⋯ 29.9 s ⋯", "read → ["] {
        assert!(labels.iter().any(|label| label.starts_with(start)), "{start}: {labels:?}");
    }
    let is_inverse =
        "[0, 2e4, 1e7, 2.99e7, time.last].every((us) => Math.abs(time.at(time.place(us)) - us) < 1)";
    assert!(page.get::<bool>(is_inverse));

    page.open_tab("latency");
    assert_eq!(folds(), 0);
    page.open_tab("diagram");
    page.press("#diagram", Key::Right);
    page.go(&page.view());
    assert_eq!(folds(), 1);

    page.click("#whole");
    assert_eq!(folds(), 0);
    page.click("#failure");
    let middle: i32 = page.get(
        "Math.round(LEFT - by('diagram').clientWidth / 2 + (by('diagram').clientWidth - LEFT - RIGHT)
            * (time.place(15e6) - time.place(time.start)) / (time.place(time.end) - time.place(time.start)))",
    );
    page.act(Action::Wheel("#diagram", (middle, 0), -1200));
    assert!(folds() == 0 && page.span().meets(15_000_000, 15_000_000), "{:?}", page.span());
}
