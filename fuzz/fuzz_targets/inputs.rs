//! Reads a text as steps, as a schedule and as JSON. What is accepted has to survive writing and reading, and what is
//! refused needs a short error with a line of the text.

#![no_main]

use std::time::Duration;

use libfuzzer_sys::fuzz_target;
use maelstrom_workbench::{
    __private::{
        ScheduleReplay,
        input::{InputError, Json},
        rewrite_steps,
    },
    Schedule,
    cluster::Layout,
    workload::WORKLOADS,
};

/// In characters. An error quotes a few texts, in which a character may become an escape.
const MAX_ERROR: usize = 16_000;

fuzz_target!(|text: &str| {
    steps(text);
    schedule(text);

    if let Err(error) = Json::parse(text).and_then(Json::value) {
        check_error(&error, text);
    }
});

fn steps(text: &str) {
    let written = match rewrite_steps(text) {
        Ok(written) => written,
        Err(error) => return check_error(&error, text),
    };
    let again = rewrite_steps(&written).expect("written steps can be read");

    // The comments of a caption are joined anew.
    let is_step = |line: &&str| !line.starts_with('#');
    assert!(
        again.lines().filter(is_step).eq(written.lines().filter(is_step)),
        "{written:?} became {again:?}"
    );
}

fn schedule(text: &str) {
    let Ok(schedule) = text.parse::<Schedule>() else { return };
    assert_eq!(schedule.to_string().parse().as_ref(), Ok(&schedule));

    for workload in &WORKLOADS {
        let replay = ScheduleReplay {
            workload: workload.name,
            nodes: &schedule.nodes,
            concurrency: schedule.concurrency,
            time_limit: Duration::from_secs(1),
            is_simulated: true,
        };

        match Schedule::read_for(text, replay, &Layout::default()) {
            Ok((_, warnings)) => warnings.iter().for_each(|warning| check_error(warning, text)),
            Err(error) => check_error(&error, text),
        }
    }
}

fn check_error(error: &InputError, text: &str) {
    assert!((1..=text.split(['\n', '\r']).count()).contains(&error.line), "{error}");
    assert!(error.cause.chars().count() < MAX_ERROR, "{error}");
}
