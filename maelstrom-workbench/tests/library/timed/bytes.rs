//! Tests of the count of bytes sent between nodes.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::Context;
use maelstrom_workbench::{Run, Simulation, journal::EventKind, nemesis::Nemesis, workload::Broadcast};
use serde_json::Value as Json;

#[derive(Debug, Default)]
struct Chatty {
    seen: RefCell<BTreeSet<u64>>,
}

#[maelstrom::node]
impl Chatty {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&self, message: u64) {
        self.seen.borrow_mut().insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> BTreeSet<u64> {
        self.seen.borrow().clone()
    }

    #[message]
    fn gossip(&self, seen: &BTreeSet<u64>) {
        self.seen.borrow_mut().extend(seen);
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&self.seen.borrow());
    }

    #[every(1s)]
    async fn note(&self, ctx: &Context<Self>) {
        let _ = ctx.lin_kv().write("ü", 1).await;
    }
}

fn simulation() -> Simulation<Chatty> {
    let faults = [Nemesis::loss(), Nemesis::duplication(), Nemesis::partitions()];
    let faults = faults.map(|fault| fault.interval(Duration::from_secs(1)));

    Simulation::new(Broadcast).nodes(3).time_limit(Duration::from_secs(4)).nemeses(faults)
}

/// Returns the messages and the bytes of each type, from messages that are written anew without their ids.
fn of_journals(runs: &[Run]) -> BTreeMap<String, (u64, u64)> {
    let mut types = BTreeMap::<_, (u64, u64)>::new();

    for event in runs.iter().flat_map(|run| &run.journal).filter(|event| event.kind == EventKind::Send) {
        let mut message: Json = serde_json::from_str(&event.line).unwrap();
        message.as_object_mut().unwrap().remove("id");

        if ["src", "dest"].iter().all(|end| !message[end].as_str().unwrap().starts_with('c')) {
            let counts = types.entry(message["body"]["type"].as_str().unwrap().to_owned()).or_default();
            *counts = (counts.0 + 1, counts.1 + message.to_string().len() as u64);
        }
    }
    types
}

#[test]
fn each_message_between_nodes_counts_once_with_the_length_of_its_line() {
    let report = simulation().seeds(0..3).journal().run();
    let bytes = report.bytes();

    let types = bytes.by_type().iter().map(|it| (it.name.clone(), (it.messages, it.bytes)));
    assert_eq!(types.collect::<BTreeMap<_, _>>(), of_journals(report.runs()));
    assert_eq!(
        bytes.by_type().iter().map(|it| &it.name).collect::<Vec<_>>(),
        ["gossip", "write", "write_ok"]
    );

    let messages: u64 = bytes.by_type().iter().map(|it| it.messages).sum();
    assert_eq!(messages, report.runs().iter().map(|run| run.servers.sent).sum::<u64>());
}

#[test]
fn a_report_needs_no_journal_for_the_bytes_that_a_run_has_with_one() {
    let report = simulation().seeds(7..8).run();
    assert_eq!(report.runs()[0].bytes().as_ref(), Some(report.bytes()));

    let run = simulation().journal().run_seed(7);
    assert_eq!(run.bytes().as_ref(), Some(report.bytes()));

    let operations = u32::try_from(run.history.invocations().count()).unwrap();
    let total = u32::try_from(report.bytes().total()).unwrap();
    assert_eq!(report.bytes().per_operation(), Some(f64::from(total) / f64::from(operations)));
}
