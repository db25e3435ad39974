//! The guided tours in the step debugger.

use std::{
    env,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

use examples::raft::Paper;
use maelstrom::testing::{Value, json};
use test_support::{
    raft_bugs::{CountsReplicas, cluster_of_figure_8},
    webdriver::{Action, Browser, Driver, Key, Screen, on_lane},
};

const FIGURE_8: &str = include_str!("../../tours/figure_8.txt");
const COMMIT_RULE: &str = include_str!("../../tours/commit_rule.txt");

/// Serves a tour, if this process was started for that. Returns whether it was.
pub(crate) fn serve_if_asked() -> bool {
    match env::var("TOUR_UNDER_TEST").as_deref() {
        Ok("figure_8") => _ = cluster_of_figure_8::<CountsReplicas>().in_order(FIGURE_8),
        Ok("commit_rule") => _ = cluster_of_figure_8::<Paper>().in_order(COMMIT_RULE),
        _ => return false,
    }
    true
}

/// A child process that serves a tour, until this is dropped.
pub(crate) struct Opened(Child);

impl Drop for Opened {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Opens a tour, and returns the address of its page.
pub(crate) fn open(tour: &str) -> (Opened, String) {
    let mut command = Command::new(env::current_exe().unwrap());
    command
        .env("TOUR_UNDER_TEST", tour)
        .env("MAELSTROM_STEP", "1")
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = lines.find_map(|line| Some(line.strip_prefix("go on at ")?.to_owned())).unwrap();
    (Opened(child), address)
}

fn text_of(browser: &Browser<'_>, selector: &str) -> String {
    let text = browser.value(&format!("document.querySelector('{selector}')?.textContent ?? ''")).unwrap();
    text.as_str().unwrap().to_owned()
}

fn wait_for_steps(browser: &Browser<'_>, count: usize) {
    let steps = "document.querySelectorAll('#by-hand ol li').length";
    browser.wait_for(&format!("document.body?.dataset.ready === 'yes' && {steps} === {count}")).unwrap();
}

/// Makes the steps of an order of events, each by a click on what the page offers.
fn click_steps(browser: &Browser<'_>, order: &str) {
    for (number, line) in order.lines().filter(|line| !line.starts_with('#')).enumerate() {
        wait_for_steps(browser, number);
        let (addresses, body) = line.split_once(": ").unwrap_or_default();
        let words: Vec<&str> = line.split(' ').collect();
        if addresses.starts_with('c') {
            let (operation, fields) = body.split_once(' ').unwrap();
            let fields: Value = serde_json::from_str(fields).unwrap();
            let script = "const [operation, node, fields] = arguments;
                const [operations, nodes] = document.querySelectorAll('#by-hand select');
                operations.value = operation;
                operations.dispatchEvent(new Event('change'));
                nodes.value = node;
                for (const input of document.querySelectorAll('#by-hand form input')) {
                  input.value = JSON.stringify(fields[input.name]);
                }
                document.querySelector('#by-hand form button').click();";
            let (_, node) = addresses.split_once(" → ").unwrap();
            browser.run(script, &json!([operation, node, fields])).unwrap();
            continue;
        }
        let (subject, action) = match *words {
            ["a", "timer", "of", node, "fires"] => (node, "fire a timer"),
            [node, "is", "killed,", ..] => (node, "kill and restart"),
            _ => (line, "deliver"),
        };
        let script = "const [subject, action] = arguments;
            const item = [...document.querySelectorAll('#next-steps li')].find((it) => it.dataset.subject === subject);
            [...item.querySelectorAll('a')].find((it) => it.title === action).click();";
        browser.run(script, &json!([subject, action])).unwrap();
    }
    wait_for_steps(browser, order.lines().filter(|line| !line.starts_with('#')).count());
}

/// Follows a tour by keyboard, and returns the number of its steps.
fn follow_tour(browser: &Browser<'_>) -> usize {
    // The page unpacks its data after it has loaded, and has no links until then.
    browser.wait_for("document.body?.dataset.ready === 'yes'").unwrap();

    let mut steps = 0;
    while !text_of(browser, "#next").is_empty() {
        let before = text_of(browser, "#by-hand p");
        browser.act(&[Action::Press(Key::Enter)]).unwrap();
        let text = "document.querySelector('#by-hand p').textContent";
        let is_next = format!("document.body?.dataset.ready === 'yes' && {text} !== {}", json!(before));
        browser.wait_for(&is_next).unwrap();
        steps += 1;
    }
    steps
}

pub(crate) fn the_tours_end_as_their_texts_say(driver: &Driver) {
    let browser = driver.open().unwrap();
    browser.resize(800, 600).unwrap();
    let (_opened, address) = open("figure_8");
    browser.go(&address).unwrap();
    click_steps(&browser, FIGURE_8);
    assert_eq!(text_of(&browser, "#verdict"), "✕ invalid");

    // A seed continues from any point.
    browser.go(&format!("{address}&seed=1&steps=30")).unwrap();
    wait_for_steps(&browser, 30);

    // Following the guided tour, in twelve steps, gives the same verdict.
    browser.go(&address).unwrap();
    assert_eq!((follow_tour(&browser), &*text_of(&browser, "#verdict")), (12, "✕ invalid"));
    assert!(text_of(&browser, "#by-hand p").contains("There is no x"));

    let (_opened, address) = open("commit_rule");
    browser.go(&address).unwrap();
    assert_eq!((follow_tour(&browser), &*text_of(&browser, "#verdict")), (8, "✓ valid"));
    assert_eq!(browser.console().unwrap().len(), 0);
}

pub(crate) fn figure_8_shows_five_logs(driver: &Driver) {
    let screen = Screen::new(driver);
    let (_opened, address) = open("figure_8");
    screen.browser.go(&address).unwrap();
    screen.wait_until_drawn();
    follow_tour(&screen.browser);
    screen.wait_until_drawn();
    screen.keep("figure-8");

    // Each log has one entry, of this term.
    let column = screen.texts("#state-table thead th").iter().position(|name| name == "log").unwrap() + 2;
    let logs = screen.texts(&format!("#state-table tbody tr > :nth-child({column})"));
    assert_eq!(logs, ["1…", "1…", "2…", "2…", "2…"]);

    let labels = screen.legible_labels();
    assert!(on_lane(&labels, "n4").iter().any(|label| label.text == "leader, term 4"), "{labels:?}");

    // The headline names the step, and the steps so far are in view below all that can happen next.
    let steps = screen.texts("#by-hand ol li");
    let cause = &screen.texts("#cause")[0];
    assert!(
        steps.iter().zip(1..).any(|(step, number)| cause.contains(&format!("step {number} ({step})"))),
        "{cause}"
    );
    let is_in_view =
        "['#past h2', '#past li:last-child'].map((it) => document.querySelector(it).getBoundingClientRect())
        .every(({ top, bottom }) => top > 0 && bottom <= innerHeight)";
    assert_eq!(screen.browser.value(is_in_view).unwrap(), true);

    // What can happen next is listed by link, and the fields of messages are folded.
    let links = screen.texts("#next-steps h3");
    assert!(links.contains(&"n0 → n3".to_owned()) && links.ends_with(&["nodes".to_owned()]), "{links:?}");
    assert_eq!(
        screen.browser.value("document.getElementById('next-steps').innerText.includes('{')").unwrap(),
        false
    );
    assert!(screen.texts("#next-steps pre").iter().any(|fields| fields.contains("last_log_term")));

    screen.assert_legible_at_any_zoom();
}
