//! Each row of the table of changes and each line of the story is true of generated failures, and the counts add up.
//!
//! What is true is read from the journal and the states of the run, and not from the data of its page.

mod failures;
mod record;
mod story;
mod table;

use std::collections::BTreeSet;

use maelstrom_workbench::run_report::{ReportPage, RunInfo};
use test_support::{
    soak::some_seeds,
    webdriver::{Driver, Screen},
};

use self::{failures::Failure, record::Record};

/// The sorts of rows and lines that were checked. Without them, a test could pass by finding none.
type Seen = BTreeSet<&'static str>;

pub(crate) fn whole_runs_are_told_truly(driver: &Driver) {
    let sorts = "fold, reply, status, late, restart, start, stopped, left out, \
        operation line, status line, message line, fault line, partition, received nothing, held, killed, paused, clock, \
        passed, dropped, duplicated, reordered, delayed, upgraded, downgraded, disk, join, left";
    check(driver, [0, 1, 4].into_iter().flat_map(failures::whole_runs), sorts);
}

pub(crate) fn shrunk_runs_are_told_truly(driver: &Driver) {
    let sorts = "reply, stopped, in flight, failing step, drop line, copy line, arrival line, absence line, hold line";
    check(driver, some_seeds(8).flat_map(failures::shrunk_runs), sorts);
}

pub(crate) fn traces_are_told_truly(driver: &Driver) {
    let sorts = "reply, status, restart, start, stopped, killed, disk, upgraded, join, left, recovery, failing step, \
        message line, timer line, fault line, recovery line";
    check(driver, failures::traces(), sorts);
}

fn check(driver: &Driver, failures: impl Iterator<Item = Failure>, sorts: &str) {
    let screen = Screen::new(driver);
    let mut seen = Seen::new();

    for Failure { name, run, telling } in failures {
        println!("{name}");
        let page = ReportPage::new(&run, RunInfo::new("tally"));
        let record = Record::of(&run);

        seen.extend(story::check(&record, &page.data().story, telling));

        screen.browser.go_to_page(&page.html()).unwrap();
        screen.wait_until_drawn();
        seen.extend(table::check(&record, &screen));

        screen.run("document.getElementById('fold').click();");
        seen.extend(table::check(&record, &screen));
        table::check_counts_of_types(&record, &screen);
    }

    let unseen: Vec<_> = sorts.split(", ").filter(|sort| !seen.contains(sort)).collect();
    assert!(unseen.is_empty(), "no failure had {unseen:?}");
}
