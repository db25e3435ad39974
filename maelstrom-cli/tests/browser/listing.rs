//! The page of `serve` with all runs, and the reports that it links to.

use std::time::{Duration, SystemTime};

use maelstrom::Node;
use maelstrom_workbench::{
    Run, Simulation, Value,
    cluster::ClusterOptions,
    results::{RunHeader, Store},
    run_report::RunInfo,
    workload::{Broadcast, Echo},
};
use serde_json::json;
use test_support::{
    nodes::echo::{Echoer, Replies},
    sandbox,
    server::Server,
};

use crate::{
    fixtures::Gossip,
    page::complaints,
    webdriver::{Action, Driver, Key},
};

/// The name of an option, which is shown as text.
const HOSTILE: &str = "<img src=x onerror=alert(1)>";

fn short<N: Node>(simulation: Simulation<N>, seed: u64) -> Run {
    simulation.rate(10.0).time_limit(Duration::from_secs(2)).journal().run_seed(seed)
}

fn info(workload: &str, option: u64) -> RunInfo {
    let options = Value::object([(HOSTILE, option.into()), ("rate", 10.into())]);
    RunInfo { options, ..RunInfo::new(workload) }
}

pub(crate) fn runs_are_listed_filtered_sorted_and_opened(driver: &Driver) {
    let sandbox = sandbox!();
    let root = sandbox.path().join("store");
    let broadcast = |seed| (short(Simulation::<Gossip>::new(Broadcast), seed), "broadcast");
    let wrong_echo = Simulation::<Echoer>::new(Echo).config(|_| Replies::WithWrongText);
    let wrong = |seed| (short(wrong_echo.clone(), seed), "echo");
    for (run, workload) in [broadcast(10), wrong(9), broadcast(2)] {
        let store = Store::create(&root, workload, SystemTime::now()).unwrap();
        store.write(&run, None, info(workload, run.seed)).unwrap();
    }
    let two_hours_ago = SystemTime::now() - Duration::from_secs(7200);
    let running = Store::create(&root, "echo", two_hours_ago).unwrap();
    let header = RunHeader::new(&info("echo", 9), &ClusterOptions::new(["n0"]), &Echo);
    running.record(header).unwrap().finish().unwrap();

    let server = Server::start(&sandbox);
    let browser = driver.open().unwrap();
    browser.go(&format!("http://{}/", server.address)).unwrap();
    browser.wait_for("document.querySelector('.report')").unwrap();
    let column = |number: u32| {
        let cells = format!("[...document.querySelectorAll('tbody tr')].map((row) => row.cells[{number}]");
        browser.value(&format!("{cells}.textContent)")).unwrap()
    };
    let filter = |words: &str| {
        let script = "const filter = document.getElementById('filter');
            filter.value = arguments[0];
            filter.dispatchEvent(new Event('input'));
            return document.getElementById('count').textContent;";
        browser.run(script, &json!([words])).unwrap().as_str().unwrap().to_owned()
    };
    let sort =
        |number| browser.value(&format!("document.querySelectorAll('th button')[{number}].click()")).unwrap();

    // The run in progress comes first, and then the latest one. Options are shown if they differ.
    let option = |value| format!("broadcast seed {value} {HOSTILE} {value}");
    assert_eq!(column(1), json!(["echo seed 0", option(2), "echo seed 9", option(10)]));
    assert_eq!(column(0), json!(["… running", "✓ valid", "✕ invalid", "✓ valid"]));
    assert_eq!(column(4)[0], "2h ago");
    assert_eq!(browser.value("document.querySelectorAll('img').length").unwrap(), 0);
    // By number, not by letter.
    sort(2);
    assert_eq!(column(2), json!(["", "2 s", "12 s", "12 s"]));
    sort(2);
    assert_eq!(column(2), json!(["", "12 s", "12 s", "2 s"]));
    assert_eq!((filter("valid"), column(0)), ("2 of 4".to_owned(), json!(["✓ valid", "✓ valid"])));
    assert_eq!((filter("echo valid"), column(0)), ("0 of 4".to_owned(), json!([])));
    assert_eq!((filter("BROAD 10"), column(1)), ("1 of 4".to_owned(), json!([option(10)])));
    // The page notices what has changed.
    filter("aborted");
    drop(running);
    browser.wait_for("document.querySelector('.aborted')").unwrap();

    filter("");
    browser.value("document.getElementById('filter').blur()").unwrap();
    browser.act(&"/invalid".chars().map(|key| Action::Press(Key::Letter(key))).collect::<Vec<_>>()).unwrap();
    let down = "new KeyboardEvent('keydown', { key: 'ArrowDown', bubbles: true })";
    browser.value(&format!("document.activeElement.dispatchEvent({down})")).unwrap();
    browser.act(&[Action::Press(Key::Enter)]).unwrap();
    browser.wait_for("document.body && document.body.dataset.ready === 'yes'").unwrap();
    assert_eq!(browser.value("document.title").unwrap(), "invalid: echo");
    assert!(complaints(&browser).is_empty(), "{:?}", complaints(&browser));
}
