//! Browser tests of the table of state changes, which the report of a failure shows first.

use maelstrom_workbench::{
    __private::html::States,
    Simulation,
    run_report::{ReportData, RunInfo},
};
use serde_json::json;

use crate::{
    fixtures,
    page::Page,
    reading::{assert_contrast, assert_fits},
    webdriver::{Driver, Key, Screen},
};

/// Changes one part of generated values, and returns the cases in which the differences or the abridged values do not show that.
const WRONG_DIFFERENCES: &str = r#"return (async () => {
    const { differences } = await import('viewer/differences.js');
    const { abridged, shownValues } = await import('viewer/shown_values.js');
    let state = 1;
    const below = (count) => (state = (state * 48271) % 2147483647) % count;
    const value = (depth, hasMark) => {
        if (!depth) return hasMark ? 'MARK' : ['7', '"a, ]: {"', 'None', "'}'"][below(4)];
        const count = 1 + below(12), marked = hasMark ? below(count) : -1;
        const items = Array.from({ length: count }, (_, k) => value(below(depth), k === marked));
        return [
            `Name { ${items.map((item, k) => `f${k}: ${item}`).join(', ')} }`,
            `{${items.map((item, k) => `(${k}, "x"): ${item}`).join(', ')}}`,
            `[${items.join(', ')}]`,
            `Some((${items.join(', ')}))`,
            `RefCell { value: [${items.join(', ')}] }`,
        ][below(5)];
    };
    const pairs = [
        ['1001', '2002'], ['Put { k: 1 }', 'Del { k: 1 }'], ['None', 'Some(None)'], ['1.0001s', '1.0009s'],
        ['"Some(f)"', '"f"'], ['Clock {n0:1}', 'Clock {n0:2}'], ['Raft { term=1 }', 'Raft { term=2 }'],
    ];
    return Array.from({ length: 700 }, () => value(4, true)).filter((text, k) => {
        const both = pairs[k % pairs.length].map((it) => text.replace('MARK', it));
        const found = differences(...both).map(shownValues);
        if (!found.length || found.some(([before, after]) => before === after)) return true;

        // A third node has another value altogether.
        const [first, second] = both.map((it) => abridged(it, [...both, value(3, false)], 200));
        if (first === second) return true;

        const isJustThat = found.length === 1 && found[0][0].includes('1001') && found[0][1].includes('2002') && found[0][1].length <= 40;
        return k % pairs.length === 0 && !isJustThat;
    });
})();"#;

pub(crate) fn texts(page: &Page<'_>, selector: &str) -> Vec<String> {
    page.get(&format!("[...document.querySelectorAll('#changes {selector}')].map((it) => it.textContent)"))
}

/// Returns a failing run in which each of these nodes goes through the same states, one each millisecond.
pub(crate) fn with_states(nodes: usize, texts: Vec<String>) -> ReportData {
    let of_node = |node| (0..texts.len()).zip(0..).map(move |(text, ms)| (ms * 1_000, node, -1, text));
    let mut steps: Vec<_> = (0..nodes).flat_map(of_node).collect();
    steps.sort_unstable();

    let mut data = fixtures::SHRUNK.clone();
    data.nodes = (0..nodes).map(|node| format!("n{node}")).collect();
    data.states = States { texts, steps };
    data
}

pub(crate) fn a_failure_opens_on_the_wrong_decision(driver: &Driver) {
    let screen = Screen::of_page(driver, &fixtures::SHRUNK.clone().page());
    screen.browser.resize(1280, 460).unwrap();
    screen.keep("changes");
    assert_eq!(screen.texts("[role=tab][aria-selected=true]"), ["Changes"]);

    // One acknowledgement ends the retries for all nodes, and the gossip to another node never arrives.
    let steps = screen.texts("#changes .step");
    let is_wrong =
        |step: &String| step.contains("→ ack ") && step.contains("unacknowledged[") && step.contains(": − {");
    assert!(steps.iter().any(is_wrong), "{steps:?}");
    assert!(screen.texts("#changes .stopped")[0].starts_with("✕ partitioned: "));
    assert!(!screen.texts("#changes .fault").is_empty());

    let failing = screen.texts("#changes .failing");
    assert!(matches!(&failing[..], [read] if read.contains("↩ read_ok")), "{failing:?}");
    assert_eq!(screen.texts("#changes thead th"), fixtures::SHRUNK.nodes);
}

pub(crate) fn a_run_without_states_has_no_table(driver: &Driver) {
    let data = ReportData::clone(&fixtures::LOST_VALUE);
    let page = Page::open_as_it_is(driver, &data);

    assert_eq!(page.get::<String>("selection.tab"), "diagram");
    assert!(!page.tabs().contains(&"changes".to_owned()));
}

pub(crate) fn each_row_leads_to_the_diagram_and_back(driver: &Driver) {
    let page = Page::open_as_it_is(driver, &fixtures::SHRUNK);
    let count = texts(&page, "button").len();
    assert!(count > 5);

    for position in 0..count {
        page.run("by('changes').querySelectorAll('button')[arguments[0]].click();", &json!([position]));
        assert!(page.get::<bool>("selection.item !== null && !by('tab-diagram').hidden"), "{position}");

        page.run("history.back();", &json!([]));
        page.wait_for("selection.tab === 'changes'");
    }

    page.press("#changes .failing", Key::Up);
    assert!(page.get::<bool>("document.activeElement.matches('#changes button:not(.failing)')"));
    assert_eq!(texts(&page, r#"[tabindex="0"]"#).len(), 1);

    page.press(r#"#changes [tabindex="0"]"#, Key::Enter);
    assert_eq!(page.get::<String>("selection.tab"), "diagram");
}

pub(crate) fn nothing_is_hidden_without_a_note(driver: &Driver) {
    let page = Page::open_as_it_is(driver, &fixtures::SHRUNK);
    let node = &page.data.nodes[0];
    let hidden = [("seen", ".change", "seen: "), ("ack", ".step", "→ ack "), (node, "thead th", node)];
    let has = |selector, text: &str| texts(&page, selector).iter().any(|it| it.contains(text));

    for (name, selector, text) in hidden {
        assert!(has(selector, text), "{name}");

        let hide = "[...by('switches').querySelectorAll('label')].find((it) => it.textContent.trim() === arguments[0]).click();";
        page.run(hide, &json!([name]));
        assert!(!has(selector, text), "{name}");
    }

    // The address keeps them hidden.
    page.go(&page.view());
    assert!(page.text_of("changes-note").contains(&format!("Hidden: seen, {node}, ack.")));
}

pub(crate) fn a_change_within_a_large_value_shows_only_that_entry(driver: &Driver) {
    let state = |held: u64, seen: &str| {
        let account =
            |key| format!("{key}: Account {{ balance: 9, held: {} }}", if key == 70 { held } else { 0 });
        let accounts: Vec<_> = (0..100).map(account).collect();
        format!(
            r#"Bank {{ accounts: {{{}}}, seen: {{{seen}}}, note: "<b>{held}</b>" }}"#,
            accounts.join(", ")
        )
    };

    // A hash set may list its items in any order.
    let data = with_states(3, vec![state(0, "1, 2"), state(0, "2, 1"), state(4, "2, 1")]);
    let page = Page::open_as_it_is(driver, &data);

    let changes = texts(&page, "tbody td:nth-child(2) .change");
    assert_eq!(changes, ["accounts[70].held: 0 → 4", r#"note: "<b>0</b>" → "<b>4</b>""#]);
    assert_eq!(page.browser.run(WRONG_DIFFERENCES, &json!([])).unwrap(), json!([]));
}

pub(crate) fn variants_queues_and_undone_changes_are_shown(driver: &Driver) {
    let queue = |from: u64| format!("Node {{ queue: {:?} }}", (from..from + 20).collect::<Vec<_>>());
    let votes = (0..=24).map(|step| format!("Node {{ vote: {} }}", ["None", "Some(1)"][step % 2]));

    let cases = [
        (vec!["Follower { term: 1 }".into(), "Leader { term: 1 }".into()], vec!["Follower → Leader"]),
        (vec![queue(100), queue(101)], vec!["queue[0]: − 100", "queue[19]: + 120"]),
        (votes.collect(), vec!["changed, and changed back: vote"]),
    ];
    for (states, expected) in cases {
        let data = ReportData { faults: Vec::new(), ..with_states(3, states) };
        let page = Page::open_as_it_is(driver, &data);

        assert_eq!(texts(&page, "tbody td:nth-child(2) .step .line:not(:first-child)"), expected);
    }
}

pub(crate) fn a_last_state_has_its_variants(driver: &Driver) {
    let next: Vec<_> = (100..150).collect();
    let states = ["Follower".to_owned(), format!("Leader {{ next: {next:?} }}")];

    let data = with_states(3, states.map(|state| format!("Raft {{ state: {state} }}")).into());
    let page = Page::open_as_it_is(driver, &data);
    assert_eq!(texts(&page, "tfoot td:nth-child(2) .final")[0], "state: Leader");
}

pub(crate) fn states_that_end_early_are_not_called_the_last(driver: &Driver) {
    let title = "tfoot tr:last-child th";
    let whole = Page::open_as_it_is(driver, &fixtures::SHRUNK);
    assert_eq!(texts(&whole, title), ["at the end"]);
    assert!(!whole.text_of("changes-note").contains("No states"));

    let data = with_states(3, vec!["Node { term: 1 }".into(), "Node { term: 2 }".into()]);
    let page = Page::open_as_it_is(driver, &data);
    assert_eq!(texts(&page, title), ["at 1.00 ms"]);
    assert!(page.text_of("changes-note").contains("No states were recorded after 1.00 ms."));
}

pub(crate) fn a_long_run_of_ten_nodes_is_folded_and_opens_at_its_end(driver: &Driver) {
    let ticks = (0..=500).map(|ticks| format!("Node {{ ticks: {ticks} }}"));
    let data = ReportData { faults: Vec::new(), ..with_states(10, ticks.collect()) };
    let page = Page::open_as_it_is(driver, &data);

    let folded = texts(&page, "tbody td:nth-child(11) .step");
    assert!(
        matches!(&folded[..], [it] if it.starts_with("500 × a timer") && it.ends_with("0 → 500")),
        "{folded:?}"
    );
    assert_contrast(&page);

    page.click("#fold");
    assert!(texts(&page, ".link")[0].ends_with(" earlier rows"));
    assert_eq!(texts(&page, "tbody td:nth-child(11) .change").last().unwrap(), "ticks: 499 → 500");

    let data = with_states(10, (0..200).map(|key| format!("Node {{ map: {{{key}: 0}} }}")).collect());
    let page = Page::open_as_it_is(driver, &data);
    let is_in_view =
        "document.querySelector('#changes .failure').getBoundingClientRect().bottom <= innerHeight";
    assert!(page.get::<bool>(&format!("by('changes').scrollTop > 0 && {is_in_view}")));

    page.browser.resize(375, 700).unwrap();
    page.settle();
    assert_fits(&page);
}

#[derive(Debug)]
#[expect(dead_code, reason = "only `Debug` reads it")]
enum Command {
    Install { shard: u64 },
    Discard { reason: u64 },
}

#[derive(Debug)]
struct Replica {
    log: Vec<Option<Command>>,
    applied: u64,
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new() -> Self {
        Self { log: (0..2_000).map(|shard| Some(Command::Install { shard })).collect(), applied: 0 }
    }

    #[rpc]
    fn discard(&mut self) {
        self.log.push(Some(Command::Discard { reason: 9 }));
        self.applied += 1;
    }
}

pub(crate) fn a_change_after_a_long_log_is_shown_with_its_variant(driver: &Driver) {
    let test = Simulation::<Replica>::without_model().nodes(4).load(|replica, _| replica.discard().into());
    let test = test.always("short", |nodes| nodes.iter().all(|node| node.applied < 2)).journal();
    let data = ReportData::new(&test.shrink(0).unwrap().run, RunInfo::new("log"));
    assert!(data.states.texts.iter().all(|text| text.len() < 1_000));

    let page = Page::open_as_it_is(driver, &data);
    assert_eq!(texts(&page, ".failing .change"), ["log[2001]: + Discard {reason: 9}", "applied: 1 → 2"]);
    assert!(texts(&page, ".final").iter().any(|line| line.contains("Install {") && line.contains("… 199")));
    assert!(page.get::<bool>("by('inspector').innerText.includes('What led to it')"));
}

pub(crate) fn a_fold_does_not_take_the_changes_of_hidden_steps(driver: &Driver) {
    let mut data = with_states(1, Vec::new());
    let messages = &data.messages;
    let ack = messages.kind.iter().position(|kind| messages.words[*kind] == "ack").unwrap();
    let ack = i64::try_from(messages.id[ack]).unwrap();

    // Only the step in the middle receives a message, and only that changes `acks`.
    let state = |step: i64| format!("Node {{ ticks: {step}, acks: {} }}", u8::from(step >= 20));
    data.faults.clear();
    data.states.texts = (0..40).map(state).collect();
    data.states.steps =
        (0..40).zip(0..).map(|(ms, text)| (ms * 1_000, 0, if ms == 20 { ack } else { -1 }, text)).collect();

    let page = Page::open_as_it_is(driver, &data);
    page.go("#from=0&to=1&tab=changes&hide=ack");
    assert_eq!(texts(&page, "tbody .change"), ["ticks: 0 → 19", "ticks: 20 → 39"]);
}

pub(crate) fn rows_have_their_own_times_and_phases(driver: &Driver) {
    let mut data = with_states(2, vec!["Node { term: 1 }".into(), "Node { term: 2 }".into()]);
    data.faults.clear();
    data.states.steps[3].0 = 3_000;
    data.recovery = Some(4_000);
    let page = Page::open_as_it_is(driver, &data);

    let cells = texts(&page, "tbody button");
    assert_eq!(cells[..2], ["a timerterm: 1 → 2", "a timer at 3.00 msterm: 1 → 2"]);
    assert!(cells[2].starts_with("the recovery begins"), "{cells:?}");
    assert!(!page.text_of("changes-note").contains("without a change"));
}
