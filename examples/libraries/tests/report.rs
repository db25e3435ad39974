//! The report of the stale read in `raft` 0.7.0, in a real browser. Without one the test is ignored.

#![allow(clippy::unwrap_used)]

#[path = "../examples/stale-read/cluster.rs"]
mod cluster;

use libraries::raft_kv::Reads;
use maelstrom_workbench::run_report::{ReportPage, RunInfo};
use test_support::webdriver::{self, Driver, Screen, on_lane};

fn main() {
    webdriver::run(&[("the_first_screen_explains_the_stale_read", the_first_screen_explains_the_stale_read)]);
}

fn the_first_screen_explains_the_stale_read(driver: &Driver) {
    let shrunk =
        cluster::cluster(Reads::ReadIndex).journal().find(600).shrink().expect("the search finds a failure");
    let info = RunInfo { shrunk: Some(shrunk.reduction), ..RunInfo::new("lin-kv") };
    let screen = Screen::of_diagram(driver, &ReportPage::new(&shrunk.run, info).html());
    screen.keep("stale-read");

    let labels = screen.legible_labels();
    assert_eq!(screen.texts("#cause"), ["Stale read of key 0"]);
    for late in ["copy of raft/MsgReadIndex, ", "copy of raft/MsgHeartbeatResponse, "] {
        assert!(labels.iter().any(|label| label.text.starts_with(late)), "{late}: {labels:?}");
    }

    // The deposed leader still takes itself for one.
    let last_status = |node| on_lane(&labels, node).into_iter().rfind(|label| label.text.contains("term"));
    let statuses = ["n0", "n1", "n2"].into_iter().filter_map(last_status);
    let mut leaders: Vec<&str> =
        statuses.map(|label| &*label.text).filter(|it| it.starts_with("leader")).collect();
    leaders.sort_unstable();
    assert_eq!(leaders, ["leader, term 2", "leader, term 3"], "{labels:?}");

    screen.assert_legible_at_any_zoom();
    screen.run("document.querySelector('[data-tab=anomaly]').click();");
    screen.keep("stale-read-order");
    assert!(screen.legible_labels().iter().any(|label| label.text == "fits nowhere"));
}
