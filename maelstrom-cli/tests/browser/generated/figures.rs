//! Compares the figures on a report page with the history and the journal of its run.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_workbench::{
    Run,
    history::Kind,
    journal::{Event, EventKind},
};
use serde_json::Value;
use test_support::webdriver::Screen;

use super::Seen;

pub(super) fn check(run: &Run, screen: &Screen<'_>) -> Seen {
    let mut seen = Seen::new();
    let panel = screen.texts("#inspector li");
    let sent: Vec<(&Event, Value)> = run
        .journal
        .iter()
        .filter(|event| event.kind == EventKind::Send)
        .map(|event| (event, serde_json::from_str(&event.line).unwrap()))
        .collect();

    let outcomes: Vec<Option<Kind>> =
        run.history.invocations().map(|(_, end)| end.map(|it| it.kind)).collect();
    assert!(panel.contains(&operations(&outcomes)), "{} is not in {panel:#?}", operations(&outcomes));
    seen.extend(outcomes.contains(&None).then_some("open operations"));

    let has_client =
        |message: &Value| ["src", "dest"].iter().any(|end| message[end].as_str().unwrap().starts_with('c'));
    let between_nodes = sent.iter().filter(|(_, message)| !has_client(message)).count();
    let expected = messages(sent.len(), between_nodes, outcomes.len());
    assert!(panel.contains(&expected), "{expected} is not in {panel:#?}");

    for line in panel.iter().filter(|line| line.contains(" did not succeed: ")) {
        let f = line.split(' ').nth(3).unwrap();
        let of_type = || run.history.invocations().filter(|(invocation, _)| invocation.f == f);
        let others = of_type().filter(|(_, end)| end.as_ref().is_none_or(|end| end.kind != Kind::Ok)).count();

        assert!(line.starts_with(&format!("{others} of {} {f} ", of_type().count())), "{line}");
        seen.insert("errors");
    }

    screen.run(
        "document.querySelector('[data-tab=messages]').click(); document.getElementById('whole').click();",
    );
    let tab = screen.texts("#tab-messages > p");
    assert!(
        tab[0].starts_with(&format!("{} messages in this time", sent.len())) && tab[1] == expected,
        "{tab:?}"
    );

    if run.history.invocations().any(|(invocation, _)| invocation.f == "broadcast") {
        check_propagation(run, screen, &panel);
        seen.insert("lost values");
    }
    seen
}

/// `1 operation of 5 successful, 1 failed, 3 still open`.
fn operations(outcomes: &[Option<Kind>]) -> String {
    let count = |outcome| outcomes.iter().filter(|it| **it == outcome).count();
    let ok = count(Some(Kind::Ok));
    let mut parts =
        vec![format!("{ok} operation{} of {} successful", if ok == 1 { "" } else { "s" }, outcomes.len())];

    for (outcome, word) in [(Some(Kind::Fail), "failed"), (Some(Kind::Info), "unknown"), (None, "still open")]
    {
        parts.extend((count(outcome) > 0).then(|| format!("{} {word}", count(outcome))));
    }
    parts.join(", ")
}

/// `28 messages, 9.50 between nodes for each operation`.
pub(super) fn messages(all: usize, between_nodes: usize, operations: usize) -> String {
    if between_nodes == 0 || operations == 0 {
        return format!("{all} message{}", if all == 1 { "" } else { "s" });
    }

    let [between_nodes, operations] =
        [between_nodes, operations].map(|it| f64::from(u32::try_from(it).unwrap()));
    format!("{all} messages, {:.2} between nodes for each operation", between_nodes / operations)
}

/// A node has a value once it has received a `broadcast` or a `gossip` with it.
fn check_propagation(run: &Run, screen: &Screen<'_>, panel: &[String]) {
    let mut holders: BTreeMap<u64, BTreeSet<String>> = BTreeMap::new();
    for event in &run.journal {
        let message: Value = serde_json::from_str(&event.line).unwrap();
        let Some(value) = message["body"]["message"].as_u64() else { continue };

        let receiver = message["dest"].as_str().unwrap().to_owned();
        holders.entry(value).or_default().extend((event.kind == EventKind::Receive).then_some(receiver));
    }

    let nodes = run.schedule.nodes.len();
    let with = |least: usize| holders.values().filter(|holders| holders.len() >= least).count();
    let reached = format!("{} of {} values reached all nodes", with(nodes), holders.len());
    assert!(panel.iter().any(|line| line.starts_with(&reached)), "{reached} is not in {panel:#?}");

    let cells = screen.texts("#propagation-figures td");
    assert_eq!(cells.len(), 15);
    for (row, percent) in cells.chunks(3).zip([0, 50, 95, 99, 100]) {
        let needed = (holders.len() * percent / 100 + 1).min(holders.len());
        let expected = [nodes.div_ceil(2), nodes].map(|least| with(least) < needed);
        assert_eq!([&row[1], &row[2]].map(|cell| cell == "not reached"), expected, "{row:?}");
    }
}
