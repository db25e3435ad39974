//! The report of a real protocol stays readable.

use std::time::Duration;

use examples::lin_kv::KvNode;
use maelstrom_workbench::{
    Simulation,
    nemesis::Nemesis,
    run_report::{ReportPage, RunInfo},
    workload::LinKv,
};
use test_support::webdriver::{Driver, Screen};

pub(crate) fn a_long_run_of_raft_shows_who_leads(driver: &Driver) {
    let faults = [Nemesis::partitions(), Nemesis::kills()];
    let run = Simulation::<KvNode>::new(LinKv)
        .rate(30.0)
        .latency(Duration::from_millis(10))
        .time_limit(Duration::from_secs(20))
        .nemeses(faults.map(|fault| fault.interval(Duration::from_secs(4))))
        .journal()
        .run_seed(3);
    let screen = Screen::of_page(driver, &ReportPage::new(&run, RunInfo::new("lin-kv")).html());
    screen.keep("raft");

    // From afar, thousands of messages are bands.
    let labels = screen.legible_labels();
    let [arrows, in_view] = screen.arrows();
    assert!(in_view > 3_000 && arrows < 40, "{arrows} of {in_view}");
    assert!(labels.iter().filter(|label| label.text.starts_with("leader, term ")).count() > 1, "{labels:?}");
    assert!(labels.iter().all(|label| !label.text.contains("append_entries")), "{labels:?}");

    // From near, all messages are, and they have names.
    screen.run("time.show(1e6, 1.04e6);");
    let [arrows, in_view] = screen.arrows();
    assert_eq!(arrows, in_view);
    assert!(screen.legible_labels().iter().any(|label| label.text.starts_with("append_entries")));

    screen.assert_legible_at_any_zoom();
}
