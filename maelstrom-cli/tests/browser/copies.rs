//! Browser tests of how the diagram shows late duplicates of messages.

use std::time::Duration;

use maelstrom_workbench::{
    Simulation,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};
use test_support::{fixtures::SendsOnce, webdriver::Driver};

use crate::page::Page;

const SCHEDULE: &str = r#"{"seed": 0, "nodes": ["n0", "n1"], "concurrency": 2, "steps": [
    {"time": 1000000000, "worker": 0, "f": "broadcast", "value": 0},
    {"time": 5000000000, "fault": "copy-message", "value": {"from": "n0", "to": "n1", "type": "gossip", "age": 0}}
]}"#;

pub(crate) fn a_late_copy_has_an_arrow_with_its_age(driver: &Driver) {
    let simulation = Simulation::<SendsOnce>::new(Broadcast).nodes(2).latency(Duration::from_millis(100));
    let run = simulation.journal().schedule(SCHEDULE.parse().unwrap()).run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("broadcast"));

    let page = Page::open(driver, &data);
    page.open_tab("diagram");
    page.run("time.show(0, 8e6)", &serde_json::json!([]));
    page.settle();

    let labels: Vec<String> = page.labels().into_iter().map(|label| label.text).collect();
    assert!(labels.contains(&"copy of gossip, 3.9 s late".to_owned()), "{labels:?}");
}
