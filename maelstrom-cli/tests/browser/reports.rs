//! Browser tests of what a report shows when it is opened and in each tab, depending on its data.

use maelstrom_workbench::{
    __private::html::{StoryStep, StoryTarget},
    run_report::{ReportData, ReportPage},
    shrink::Reduction,
};

use crate::{
    expected::{self, us},
    fixtures,
    page::Page,
    reading::{assert_contrast, assert_fits},
    webdriver::{Driver, Screen},
};

/// The number of rows in a table.
const MAX_ROWS: usize = 500;

pub(crate) fn a_valid_run(driver: &Driver) {
    let page = Page::open(driver, &fixtures::VALID);
    assert_eq!(page.text_of("verdict"), "✓ valid");
    assert_eq!(page.get::<usize>("document.querySelectorAll('.story li').length"), 0);
    assert!(page.get::<bool>("by('failure').hidden"), "there is no failure to go to");
    assert_shows_everything(&page);
}

pub(crate) fn a_lost_value(driver: &Driver) {
    assert_shows_failure(driver, &fixtures::LOST_VALUE);
}

pub(crate) fn a_shrunk_run(driver: &Driver) {
    let page = assert_shows_failure(driver, &fixtures::SHRUNK);
    let Reduction { left, original, .. } = page.data.info.shrunk.unwrap();
    let reduction = format!("shrunk to {} of {} operations", left.operations, original.operations);
    assert!(page.text_of("run").contains(&reduction), "{} without {reduction}", page.text_of("run"));
    page.go("");
    assert!(page.text_of("inspector").contains(&page.data.turning_point), "{}", page.text_of("inspector"));
    // The report of the whole run is beside this one.
    std::fs::write(page.sandbox.path().join("report.whole.html"), fixtures::EARLY_ACK.clone().page())
        .unwrap();
    page.click("#run a");
    page.browser
        .wait_for("!document.querySelector('#run a') && document.body.dataset.ready === 'yes'")
        .unwrap();
    assert_eq!(page.get::<usize>("report.operations.length"), fixtures::EARLY_ACK.operations.len());
}

pub(crate) fn a_cycle_of_transactions(driver: &Driver) {
    let page = assert_shows_failure(driver, &fixtures::TXN_CYCLE);
    let edges = &page.data.cycle.as_ref().unwrap().edges;
    assert!(edges.len() > 1);
    page.go("");
    assert_eq!(page.get::<String>("selection.tab"), "anomaly");

    let mut lines: Vec<String> = page.labels().into_iter().map(|label| label.text).collect();
    // A text with a halo is there twice.
    lines.dedup();
    for edge in edges {
        let count = edges.iter().filter(|other| other.kind == edge.kind).count();
        assert_eq!(lines.iter().filter(|line| line.starts_with(&format!("{}: ", edge.kind))).count(), count);
        assert!(lines.join(" ").contains(&edge.why), "{lines:?} without {}", edge.why);
    }
}

pub(crate) fn a_register_that_is_not_linearizable(driver: &Driver) {
    let page = assert_shows_failure(driver, &fixtures::NOT_LINEARIZABLE);
    let suspects = &page.data.linearization_failure.as_ref().unwrap().suspects;
    assert!(suspects.len() > 1);
    page.go("");
    for suspect in suspects {
        let operation = expected::operation(page.data, suspect.index);
        let (node, call) = (&page.data.nodes[operation.node], format!("{} {}", operation.f, operation.value));

        // The operation appears in the list of suspects, or as a step of the story.
        let names = [format!("{node}: {call}"), format!("(at {node}): {call}")];
        let shown = page.text_of("inspector");
        assert!(names.iter().any(|name| shown.contains(name)), "{names:?} in {shown}");
    }
}

/// Checks the view in which the report of a failing run opens: the failure is visible, and its steps are marked.
fn assert_shows_failure<'p>(driver: &'p Driver, data: &'p ReportData) -> Page<'p> {
    let page = Page::open(driver, data);
    assert_eq!(page.text_of("verdict"), "✕ invalid");
    assert_eq!(page.text_of("cause"), data.headline);
    let steps: Vec<String> =
        page.get("[...document.querySelectorAll('.story .link')].map((it) => it.textContent)");
    assert!(!steps.is_empty());
    assert_eq!(steps, data.story.iter().map(|step| expected::shown(&step.text)).collect::<Vec<_>>());
    page.open_tab("diagram");
    let (labels, span) = (page.labels(), page.span());
    let [left, width] = page.get("[LEFT, by('diagram').clientWidth]");
    let lane = |name: &str| {
        let label = labels.iter().find(|label| label.text == name && label.anchor == "end");
        label.unwrap_or_else(|| panic!("there is no lane for {name}")).y
    };
    let mut marks = 0;
    for (step, number) in data.story.iter().zip(1..) {
        assert!(span.meets(step.time, step.time), "{span:?} without {step:?}");
        if step.target == StoryTarget::Run {
            continue;
        }
        let number = number.to_string();
        let mark = labels.iter().find(|label| label.text == number && label.anchor == "middle").unwrap();
        let lanes = lanes_of(data, step).map(|name| lane(&name));
        let (top, bottom) = (lanes[0].min(lanes[1]), lanes[0].max(lanes[1]));
        assert!((top - 1.0..=bottom + 1.0).contains(&mark.y), "{mark:?} of {step:?} is not within {lanes:?}");
        assert!((left - 5.0..width).contains(&mark.x), "{mark:?} of {step:?} is not visible");
        marks += 1;
    }
    assert!(marks > 0, "no step is marked");
    assert_shows_everything(&page);
    page
}

/// Returns the lanes between which a step is marked.
fn lanes_of(data: &ReportData, step: &StoryStep) -> [String; 2] {
    match &step.target {
        StoryTarget::Operation(index) => {
            let client = expected::client(expected::operation(data, *index));
            [client.clone(), client]
        }
        StoryTarget::Message(id) => {
            let k = data.messages.id.binary_search(id).unwrap();
            [&data.messages.src, &data.messages.dest].map(|column| data.messages.words[column[k]].clone())
        }
        StoryTarget::Node(node) => [node.clone(), node.clone()],
        StoryTarget::Run => unreachable!("the whole run has no lane"),
    }
}

/// Goes through all tabs: each has everything that the data have, can be read in light and dark, and fits on a phone.
fn assert_shows_everything(page: &Page<'_>) {
    let data = page.data;
    page.open_tab("diagram");
    page.click("#set-up");
    page.click("#whole");
    let span = page.span();
    assert!(span.start <= us(*data.messages.sent.first().unwrap()).min(0.0) && span.end >= us(data.end));
    let rows =
        |tab: &str| page.get::<usize>(&format!("document.querySelector('#tab-{tab} tbody').rows.length"));
    let operations = data.operations.len();
    for tab in page.tabs() {
        page.open_tab(&tab);
        match &*tab {
            "changes" => assert!(rows(&tab) > 0),
            "diagram" => assert_eq!(page.marks(&tab), data.messages.len()),
            "anomaly" => assert_eq!(page.marks(&tab), data.cycle.as_ref().unwrap().transactions.len()),
            "latency" => assert_eq!(page.marks(&tab), operations),
            "throughput" => assert_eq!(page.marks(&tab), data.charts.rate.len()),
            "propagation" => assert_eq!(page.marks(&tab), data.propagation.as_ref().unwrap().values.len()),
            "operations" => assert_eq!(rows(&tab), operations.min(MAX_ROWS)),
            "messages" => assert_eq!(rows(&tab), data.messages.len().min(MAX_ROWS)),
            "logs" => assert_eq!(rows(&tab), data.logs.len().min(MAX_ROWS)),
            "results" => {
                let text = page.text_of("tab-results");
                let all = data.explanations.iter().chain(&data.warnings).chain(&data.errors);
                all.chain(data.faults.iter().map(|fault| &fault.what))
                    .for_each(|it| assert!(text.contains(&expected::shown(it)), "{it}"));
            }
            other => panic!("the tab {other} is not tested"),
        }
        assert_contrast(page);
        page.browser.resize(375, 700).unwrap();
        page.settle();
        assert_fits(page);
        page.browser.resize(1280, 800).unwrap();
    }
    assert_eq!(page.get::<bool>("by('for-propagation').hidden"), data.propagation.is_none());
    assert_eq!(page.get::<bool>("by('for-logs').hidden"), data.logs.is_empty());
}

pub(crate) fn a_run_that_was_shrunk_from_another_seed_says_so(driver: &Driver) {
    let mut run = fixtures::LOST_VALUE_RUN.clone();
    run.is_of_other_run = true;

    let screen = Screen::of_page(driver, &ReportPage::new(&run, fixtures::SHRUNK.info.clone()).html());
    assert!(screen.texts("#run")[0].contains("; shrunk from another run, which fails like the original run"));
}
