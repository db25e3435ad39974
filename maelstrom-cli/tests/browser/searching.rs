//! Browser tests of the search in a report: what it finds, and that its results and the reader's position are
//! kept.

use std::collections::BTreeMap;

use maelstrom_workbench::{
    Simulation,
    run_report::{ReportData, RunInfo},
};
use serde_json::json;

use crate::{
    changes::{texts, with_states},
    fixtures,
    page::Page,
    table_controls::counting,
    webdriver::{Action, Driver, Key},
};

fn search(page: &Page<'_>, text: &str) {
    page.act(Action::Press(Key::Escape));
    page.run("document.activeElement.blur();", &json!([]));
    page.act(Action::Type(&format!("/{text}")));
}

/// Returns the steps among the results, without their times.
fn found_steps(page: &Page<'_>) -> Vec<String> {
    page.get(
        "[...by('inspector').querySelectorAll('h2')].filter((it) => / steps?$/.test(it.textContent))
            .flatMap((it) => [...it.nextElementSibling.querySelectorAll('.link')])
            .map((it) => it.textContent.split(' ms ')[1])",
    )
}

fn reload(page: &Page<'_>) {
    page.browser.reload().unwrap();
    page.browser.wait_for("document.body.dataset.ready === 'yes'").unwrap();
    page.settle();
}

pub(crate) fn a_number_is_found_only_whole_and_where_it_is_shown(driver: &Driver) {
    let states = [
        "Node { offset: 1, due: 1.000000001s, peer: \"n1\" }",
        "Node { offset: 471, due: 1.000000001s, peer: \"n1\" }",
        "Node { offset: 4710, due: 1.000000001s, peer: \"n1\" }",
        "Node { offset: 1471, due: 2.123000471s, peer: \"n471\" }",
        "Node { offset: 2, due: 3.471s, peer: \"n1\" }",
        "Node { offset: 2, due: 471ms, peer: \"n1\" }",
    ];
    let data = with_states(1, states.map(str::to_owned).into());
    let page = Page::open_as_it_is(driver, &data);

    search(&page, "471");
    assert_eq!(
        found_steps(&page),
        ["n0: offset: 1 → 471", "n0: offset: 471 → 4710", "n0: due: 3.471s → 471ms"]
    );
    assert_eq!(texts(&page, "tbody mark"), ["471"; 3]);

    search(&page, "2.123000471");
    assert_eq!(found_steps(&page), [""; 0]);
    search(&page, "2.123S");
    assert_eq!(found_steps(&page), ["n0: due: 1.000s → 2.123s", "n0: due: 2.123s → 3.471s"]);
}

/// Compares the pattern of a number with a split of generated texts into words and numbers.
pub(crate) fn any_number_is_found_only_whole(driver: &Driver) {
    let script = r"(await (async () => {
        const { matches, queryOf } = await import('viewer/query.js');
        let state = 1;
        const below = (count) => (state = (state * 48271) % 2147483647) % count;
        const number = () => String(below(130));
        const token = () => [number(), `${number()}.${number()}`, `n${number()}`][below(3)];

        const cases = Array.from({ length: 3000 }, () => {
            const [tokens, wanted] = [Array.from({ length: 12 }, token), number()];
            const text = tokens.map((it) => it + [', ', ': ', ']', '. ', 'ms ', '..', '-'][below(7)]).join('');
            return { text, wanted, has: tokens.includes(wanted) };
        });
        const wrong = cases.filter(({ text, wanted, has }) => matches(text, queryOf(wanted)) !== has);
        return [wrong.map(JSON.stringify), cases.filter(({ has }) => has).length];
    })())";

    let (wrong, with_number): (Vec<String>, usize) =
        Page::open_as_it_is(driver, &fixtures::SHRUNK).get(script);
    assert!(wrong.is_empty() && with_number > 50, "{with_number} {wrong:?}");
}

pub(crate) fn results_survive_back_a_tab_and_a_reload_and_follow_what_is_hidden(driver: &Driver) {
    let data = counting();
    let page = Page::open_as_it_is(driver, &data);
    let of_n1 = ["n1: ticks: 122 → 123", "n1: ticks: 123 → 124"];
    let all = ["n0: ticks: 122 → 123", of_n1[0], "n0: ticks: 123 → 124", of_n1[1]];

    search(&page, "123");
    assert_eq!(found_steps(&page), all);
    page.open_tab("operations");
    assert_eq!(found_steps(&page), all);

    page.click("#tab-operations .link");
    assert!(page.text_of("inspector").starts_with("✕ back to the results"));
    page.run("history.back();", &json!([]));
    page.wait_for("selection.item === null");
    assert_eq!(found_steps(&page), all);

    // The address has each of these changes at once.
    page.open_tab("changes");
    let switch = "[...by('switches').querySelectorAll('label')].find((it) => it.textContent === arguments[0]).click();";
    page.run("by('fold').click();", &json!([]));
    page.run(switch, &json!([" n0"]));
    assert_eq!(found_steps(&page), of_n1);

    reload(&page);
    assert_eq!(found_steps(&page), of_n1);
    assert_eq!(
        page.get::<(String, bool)>("[by('search').value, by('fold').checked]"),
        ("123".to_owned(), false)
    );

    page.run(switch, &json!([" ticks"]));
    assert_eq!(found_steps(&page), [""; 0]);
}

pub(crate) fn a_reload_keeps_the_place_in_the_table(driver: &Driver) {
    let data = counting();
    let page = Page::open_as_it_is(driver, &data);
    let in_middle = "((box) => document.elementFromPoint(box.left + 150, box.top + 200).closest('tr').textContent)(by('changes').getBoundingClientRect())";

    let scroll = "const hasEnded = new Promise((done) => by('changes').addEventListener('scrollend', done));
        by('changes').scrollTop = 500;
        await hasEnded;";
    let at_failure: String = page.get(in_middle);
    page.run(scroll, &json!([]));
    let row: String = page.get(in_middle);
    assert_ne!(row, at_failure);

    reload(&page);
    assert_eq!(page.get::<String>(in_middle), row);
}

/// A node whose state has more than 10,000 bytes.
#[derive(Debug)]
struct Stock {
    items: BTreeMap<u64, u64>,
    sold: u64,
}

impl Default for Stock {
    fn default() -> Self {
        Self { items: (10_000..12_000).map(|item| (item, 7)).collect(), sold: 0 }
    }
}

#[maelstrom::node]
impl Stock {
    #[rpc]
    fn sell(&mut self) {
        self.items.insert(11_000 + self.sold, 471 + 4_239 * self.sold);
        self.sold += 1;
    }
}

pub(crate) fn a_change_within_a_large_state_is_found(driver: &Driver) {
    assert!(format!("{:?}", Stock::default()).len() > 10_000);
    let test = Simulation::<Stock>::without_model().nodes(1).load(|stock, _| stock.sell().into());
    let test = test.always("few sales", |nodes| nodes[0].sold < 2).journal();

    let data = ReportData::new(&test.shrink(0).unwrap().run, RunInfo::new("stock"));
    let page = Page::open_as_it_is(driver, &data);
    assert_eq!(texts(&page, ".failing .change"), ["items[11001]: 7 → 4710", "sold: 1 → 2"]);
    assert!(page.text_of("changes-note").contains("Long collections are abridged"));

    search(&page, "471");
    assert_eq!(found_steps(&page), ["n0: items[11000]: 7 → 471"]);
}

pub(crate) fn the_anomaly_tab_keeps_the_results_and_its_cycle(driver: &Driver) {
    let page = Page::open_as_it_is(driver, &fixtures::TXN_CYCLE);
    let transactions = page.data.cycle.as_ref().unwrap().transactions.len();
    page.open_tab("diagram");
    search(&page, "append");
    let results = page.text_of("inspector");
    assert!(results.starts_with("“append”") && results.contains("Operations"), "{results}");

    page.open_tab("anomaly");
    reload(&page);
    assert_eq!(
        (page.get::<String>("selection.tab"), page.marks("anomaly")),
        ("anomaly".to_owned(), transactions)
    );
    assert_eq!(page.text_of("inspector"), results);
}
