//! Browser tests that drawings stay readable: large clusters, anomalies, the legend, and the table of states.

use std::{fs, sync::LazyLock};

use maelstrom_workbench::{
    __private::html::States,
    run_report::{ReportData, ReportPage, RunInfo},
};
use test_support::sandbox;

use crate::{
    fixtures,
    webdriver::{Action, Driver, Screen, on_lane},
};

fn screen_of<'d>(driver: &'d Driver, data: &LazyLock<ReportData>) -> Screen<'d> {
    Screen::of_diagram(driver, &ReportData::clone(data).page())
}

/// Opens the report that `check` writes for an invalid history.
fn checked<'d>(driver: &'d Driver, workload: &str, history: &str) -> Screen<'d> {
    let sandbox = sandbox!();
    fs::write(sandbox.path().join("history.edn"), history).unwrap();

    let outcome = sandbox.run(&format!("check -w {workload} history.edn --report report.html"));
    assert_eq!(outcome.status, 1, "{}", outcome.stderr);
    Screen::of_page(driver, &sandbox.read("report.html"))
}

fn texts_on(screen: &Screen<'_>, lane: &str) -> Vec<String> {
    on_lane(&screen.legible_labels(), lane).iter().map(|label| label.text.clone()).collect()
}

pub(crate) fn twenty_five_nodes_are_legible(driver: &Driver) {
    let page = ReportPage::new(&fixtures::gossip(25, 3), RunInfo::new("broadcast"));
    let screen = Screen::of_page(driver, &page.html());
    screen.keep("broadcast-25");

    let labels = screen.legible_labels();
    assert!((0..25).all(|node| labels.iter().any(|label| label.text == format!("n{node}"))), "{labels:?}");
    assert!(matches!(screen.arrows(), [0, (10_000..)]), "{:?}", screen.arrows());

    // Hundreds are in flight at any time, but few begin or end in a short one.
    screen.run("time.show(1.52e6, 1.54e6);");
    assert!(matches!(screen.arrows(), [1..300, (300..)]), "{:?}", screen.arrows());
    screen.assert_legible_at_any_zoom();
}

pub(crate) fn failures_are_legible(driver: &Driver) {
    for (name, data) in [("lost-value", &fixtures::SHRUNK), ("stale-cache", &fixtures::NOT_LINEARIZABLE)] {
        let screen = screen_of(driver, data);
        screen.keep(name);

        screen.legible_labels();
        screen.assert_legible_at_any_zoom();
    }
}

pub(crate) fn the_legend_hides_types_and_unfolds_the_set_up(driver: &Driver) {
    let screen = screen_of(driver, &fixtures::SHRUNK);
    let count = |kind: &str| fixtures::SHRUNK.messages.types.iter().find(|it| it.kind == kind).unwrap().sent;
    let click = |selector| {
        screen.browser.act(&[Action::Click(selector, (0, 0))]).unwrap();
        screen.wait_until_drawn();
        screen.arrows()[1]
    };

    let set_up = 2 * (count("init") + count("topology"));
    let folded = fixtures::SHRUNK.messages.total - set_up;
    assert_eq!(screen.arrows()[1], folded);
    assert_eq!(click("#set-up"), folded + set_up);
    assert_eq!(click("#set-up"), folded);

    // A type goes with its replies.
    let reads = "#legend [title*=read_ok]";
    assert_eq!(click(reads), folded - 2 * count("read"));
    assert_eq!(screen.texts("#legend [aria-pressed=false]"), ["read", "set-up"]);
    assert_eq!(click(reads), folded);
}

pub(crate) fn a_set_up_that_fails_is_not_folded_away(driver: &Driver) {
    let mut data = fixtures::SHRUNK.clone();
    // The first `init` is lost.
    data.messages.end[0] = 1;

    let screen = Screen::of_diagram(driver, &data.clone().page());
    assert_eq!(screen.arrows()[1], data.messages.total);
}

pub(crate) fn states_stand_side_by_side_with_their_differences(driver: &Driver) {
    let state = |term, log: &str, seen: &str| {
        format!(
            "Node {{ inner: RefCell {{ value: Inner {{ term: {term}, log: Log {{ entries: [{log}] }}, seen: {{{seen}}} }} }} }}"
        )
    };
    let [one, two] = [1, 2].map(|term| format!(r#"Entry {{ term: {term}, text: "a, ]" }}"#));
    let texts = vec![state(1, &one, "1, 2"), state(1, &format!("{one}, {one}"), "2, 1"), state(2, &two, "2")];

    let mut data = fixtures::VALID.clone();
    data.nodes.truncate(3);
    data.states =
        States { texts, steps: vec![(0, 0, -1, 0), (0, 1, -1, 1), (0, 2, -1, 0), (4_000_000, 2, -1, 2)] };
    let screen = Screen::of_page(driver, &data.page());
    let row = |node: usize, selector: &str| {
        screen.texts(&format!("#state-table tbody tr:nth-child({node}) {selector}"))
    };

    assert_eq!(screen.texts("#state-table thead th"), ["term", "log", "seen"]);
    let [first, second] = [1, 2].map(|term| format!(r#"{{term: {term}, text: "a, ]"}}"#));
    assert_eq!(row(2, "span"), ["1", &first, &first, "1", "2"]);
    assert_eq!(row(3, "span"), ["2", &second, "", "", "2"]);
    assert_eq!([1, 2, 3].map(|node| row(node, ".differs").len()), [0, 1, 2]);

    // The table follows the pointer to an earlier time.
    screen.browser.act(&[Action::Point("#diagram", (-200, 0))]).unwrap();
    assert_eq!(row(3, "span"), row(1, "span"));
}

/// Opens a report in which each node has one state, and returns the labels in each row of the table.
fn labels_of_states(driver: &Driver, texts: [String; 3]) -> [Vec<String>; 3] {
    let mut data = fixtures::VALID.clone();
    data.nodes.truncate(3);
    data.states = States { texts: texts.into(), steps: vec![(0, 0, -1, 0), (0, 1, -1, 1), (0, 2, -1, 2)] };

    let screen = Screen::of_page(driver, &data.page());
    [1, 2, 3].map(|node| screen.texts(&format!("#state-table tbody tr:nth-child({node}) span")))
}

pub(crate) fn long_logs_show_conflicts_before_what_a_node_lacks(driver: &Driver) {
    // Two nodes conflict at the index 12, and the third is far behind.
    let state = |length: usize, odd_term: usize| {
        let entry = |index| format!("Entry {{ term: {} }}", if index == 12 { odd_term } else { 1 });
        let map: Vec<_> = (0..length).map(|index| format!("{index}: {}", entry(index))).collect();
        let list: Vec<_> = (0..length).map(entry).collect();
        format!("Node {{ map: {{{}}}, list: [{}] }}", map.join(", "), list.join(", "))
    };

    let rows = labels_of_states(driver, [state(30, 2), state(29, 3), state(5, 1)]);

    assert_eq!(
        rows.map(|row| row.join("|")),
        [
            "12: 2|21: 1|22: 1|23: 1|24: 1|25: 1|26: 1|27: 1|28: 1|29: 1|+20|2|⋯|1|1|1|1|1|1|1|1|1|+20",
            "12: 3|21: 1|22: 1|23: 1|24: 1|25: 1|26: 1|27: 1|28: 1||+20|3|⋯|1|1|1|1|1|1|1|1||+20",
            "||||||||||+5||⋯||||||||||+5",
        ]
    );
}

pub(crate) fn labels_of_states_keep_what_differs(driver: &Driver) {
    let state = |value: u64| {
        let log = format!("{{32: Record {{ epoch: 4, value: {value} }}}}");
        format!(r#"Node {{ log: {log}, note: "all nodes begin with these words: {value}" }}"#)
    };

    let rows = labels_of_states(driver, [state(7), state(8), state(7)]);

    assert_eq!(rows[0], ["32: {epoch: 4, value: 7}", r#"…ords: 7""#]);
    assert_eq!(rows[1], ["32: {epoch: 4, value: 8}", r#"…ords: 8""#]);

    // Beside many entries, a label says that it leaves something out.
    let record = |value: u64| format!("Record {{ epoch: 4, value: {value} }}");
    let state = |value| format!("Node {{ log: [{}, {}, {}] }}", record(1), record(2), record(value));
    assert_eq!(labels_of_states(driver, [state(7), state(8), state(7)])[1], ["4…", "4…", "value: 8"]);
}

pub(crate) fn a_history_alone_shows_its_longest_legal_order(driver: &Driver) {
    let history = "{:process 0, :type :invoke, :f :write, :value 1}
        {:process 1, :type :invoke, :f :cas, :value [1 2]}
        {:process 1, :type :ok, :f :cas, :value [1 2]}
        {:process 0, :type :ok, :f :write, :value 1}
        {:process 3, :type :invoke, :f :write, :value 9}
        {:process 2, :type :invoke, :f :read, :value nil}
        {:process 2, :type :ok, :f :read, :value 1}";
    let screen = checked(driver, "lin-kv --initial-value null", history);
    screen.keep("legal-order");

    assert_eq!(screen.texts("#cause"), ["Stale read of the register"]);
    assert_eq!(texts_on(&screen, "state"), ["null", "1", "2"]);
    assert_eq!(texts_on(&screen, "process 2"), ["fits nowhere"]);
    let labels = screen.legible_labels();
    for operation in ["write 1", "cas 1 → 2", "write 9", "read 1"] {
        assert!(labels.iter().any(|label| label.text == operation), "{operation}: {labels:?}");
    }

    // The history has no times, so the story shows none.
    let story = screen.texts("#inspector").concat();
    assert!(story.contains("process 0: write 1 → ok") && !story.contains(" ms"), "{story}");

    screen.run("document.querySelector('[data-tab=diagram]').click();");
    assert!(screen.legible_labels().iter().any(|label| label.text.starts_with("line ")));
}

pub(crate) fn a_lost_update_is_a_cycle(driver: &Driver) {
    let history = "{:process 0, :type :invoke, :f :txn, :value [[:r 19 nil] [:w 19 1]]}
        {:process 1, :type :invoke, :f :txn, :value [[:r 19 nil] [:w 19 2]]}
        {:process 0, :type :ok, :f :txn, :value [[:r 19 nil] [:w 19 1]]}
        {:process 1, :type :ok, :f :txn, :value [[:r 19 nil] [:w 19 2]]}";
    let screen = checked(driver, "txn-rw-register", history);
    screen.keep("cycle");

    assert_eq!(screen.texts("#cause"), ["Lost update on key 19"]);
    let labels: Vec<String> = screen.legible_labels().into_iter().map(|label| label.text).collect();
    let first = [
        "T1: process 0, begun at line 1",
        "read key 19: null",
        "write 1 to key 19",
        "rw: anti-dependency",
        "T1 read null from key 19, which lacks the write of T2",
    ];
    assert_eq!((&labels[..5], labels.len()), (&first.map(String::from)[..], 10));
}
