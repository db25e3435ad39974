//! Assertions on the further runs of a challenge in real time, which hold however busy the machine is.

use crate::sandbox::Outcome;

/// Asserts that challenge 1 has passed, and has made and judged each further run that it announced. `starts` is how often its
/// node has started as a process in real time.
///
/// The machine decides how many runs there are. Each has to be correct, even if it has fallen behind.
pub fn assert_all_made_and_correct(outcome: &Outcome, starts: usize) {
    let Outcome { status, stdout, .. } = outcome;
    assert_eq!(*status, 0, "{stdout}");

    // On a busy machine the node may answer its `init` late, and the last line then has a part more.
    let last_line = stdout.lines().last().unwrap();
    let late = last_line
        .split_inclusive(" · ")
        .find(|part| part.starts_with("not within Maelstrom's timeouts: n0 sent `init_ok`"));
    let test = if late.is_some() { "a test with longer timeouts" } else { "fly.io's test" };

    let planned = number_after(stdout, &format!("\n{test} has passed. Next: "));
    assert!(planned > 0, "{stdout}");
    assert_eq!(starts, 1 + planned, "{stdout}");

    let opening =
        format!("1: passed · 1 node, 10 s at rate 5 · correct · {}correct in ", late.unwrap_or_default());
    let correct = number_after(last_line, &opening);
    assert_eq!(correct, planned, "{stdout}");

    let (_, row) = stdout.rsplit_once(" further runs      ").unwrap();
    assert_eq!(
        row.split([':', '\n']).next().unwrap(),
        format!("{planned} of {planned} are correct, with latency")
    );
}

fn number_after(text: &str, opening: &str) -> usize {
    let (_, rest) = text.split_once(opening).unwrap_or_else(|| panic!("{opening:?} is not in {text}"));

    rest.split(' ').next().unwrap().parse().unwrap()
}
