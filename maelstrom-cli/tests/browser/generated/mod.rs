//! Each row of the table of changes and each line of the story is true of generated failures, and so are their figures. The step debugger
//! of each failure leads to that failure.
//!
//! What is true is read from the journal and the states of the run, and not from the data of its page.

mod debugger;
mod failures;
mod figures;
mod other_nodes;
mod record;
mod story;
mod table;

use std::{collections::BTreeSet, thread};

use maelstrom_workbench::{
    __private::html::StoryStep,
    Run,
    run_report::{ReportPage, RunInfo},
};
use test_support::{
    soak::some_seeds,
    webdriver::{Driver, Screen},
};

use self::{failures::Failure, record::Record};

/// The sorts of rows and lines that were checked. Without them, a test could pass by finding none.
type Seen = BTreeSet<&'static str>;

pub(crate) fn deep_whole_runs_are_told_truly(driver: &Driver) {
    let sorts = "fold, reply, status, late, restart, start, stopped, left out, \
        operation line, status line, message line, fault line, partition, received nothing, held, killed, paused, clock, \
        passed, dropped, duplicated, reordered, delayed, upgraded, downgraded, disk, join, left, \
        open operations, errors, timed run";
    check(driver, [0, 1, 4], failures::whole_runs, sorts, check_steps);
}

pub(crate) fn deep_shrunk_runs_are_told_truly(driver: &Driver) {
    let sorts = "reply, stopped, in flight, failing step, drop line, copy line, arrival line, absence line, hold line, \
        body, stopped line, followed steps";
    check(driver, some_seeds(8), failures::shrunk_runs, sorts, check_steps);
}

pub(crate) fn traces_are_told_truly(driver: &Driver) {
    let sorts = "reply, status, restart, start, stopped, killed, disk, upgraded, join, left, recovery, failing step, \
        message line, timer line, fault line, recovery line, followed steps";
    check(driver, [0], |_| failures::traces(), sorts, check_steps);
}

pub(crate) fn lost_values_stale_reads_and_panics_are_counted_and_followed(driver: &Driver) {
    check(driver, some_seeds(4), other_nodes::failures, "lost values, followed steps", |_, _, _, _| {
        Seen::new()
    });
}

/// Runs the test of a failure in the process that [`debugger::check`] has started. Its thread names the folder of its report.
pub(crate) fn debug(seed: u64, name: String) {
    let test = thread::Builder::new().name(name.clone()).spawn(move || {
        let timed = failures::whole_runs(seed).chain(failures::shrunk_runs(seed));
        let mut all = timed.chain(failures::traces()).chain(other_nodes::failures(seed));

        (all.find(|failure| failure.name == name).unwrap().assert_valid)();
    });
    test.unwrap().join().unwrap();
}

fn check<F: Iterator<Item = Failure>>(
    driver: &Driver,
    seeds: impl IntoIterator<Item = u64>,
    failures: impl Fn(u64) -> F,
    sorts: &str,
    check_more: impl Fn(&Failure, &Run, &[StoryStep], &Screen<'_>) -> Seen,
) {
    let screen = Screen::new(driver);
    let mut seen = Seen::new();

    for (seed, failure) in seeds.into_iter().flat_map(|seed| failures(seed).map(move |it| (seed, it))) {
        println!("{}", failure.name);
        let run = (failure.run)();
        let page = ReportPage::new(&run, RunInfo::new("generated"));
        let story = page.data().story.clone();

        screen.browser.go_to_page(&page.html()).unwrap();
        screen.wait_until_drawn();
        seen.extend(check_more(&failure, &run, &story, &screen));
        seen.extend(figures::check(&run, &screen));
        seen.extend(debugger::check(&failure, seed, &screen));
    }

    let unseen: Vec<_> = sorts.split(", ").filter(|sort| !seen.contains(sort)).collect();
    assert!(unseen.is_empty(), "no failure had {unseen:?}");
}

/// Checks the story and the table of changes of a failure of the node in [`failures`].
fn check_steps(failure: &Failure, run: &Run, story: &[StoryStep], screen: &Screen<'_>) -> Seen {
    let record = Record::of(run);
    let mut seen = story::check(&record, story, failure.telling);
    seen.extend(table::check(&record, screen));

    screen.run("document.getElementById('fold').click();");
    seen.extend(table::check(&record, screen));
    table::check_counts_of_types(&record, screen);
    seen
}
