//! The propagation of values in reports, by messages and reads.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Result};
use maelstrom_workbench::{
    __private::html::{PropagatedValue, Propagation},
    Run, Simulation,
    journal::EventKind,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::{Broadcast, Echo, GSet},
};
use serde_json::Value as Json;

use test_support::{
    fixtures::{LOST_VALUE_RUN, SendsOnce},
    nodes::echo::{Echoer, Replies},
};

/// Broadcasts all its values periodically, with a counter whose numbers look like values.
#[derive(Default)]
struct Gossips {
    seen: BTreeSet<u64>,
    round: u64,
}

#[maelstrom::node]
impl Gossips {
    #[rpc]
    fn add(&mut self, element: u64) {
        self.seen.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[every(100ms)]
    fn gossip(&mut self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).merge(self.seen.clone(), self.round);
        self.round += 1;
    }

    #[message]
    fn merge(&mut self, seen: BTreeSet<u64>, round: u64) {
        assert!(round < 10_000);
        self.seen.extend(seen);
    }
}

/// Stores all values in a service.
#[derive(Default)]
struct Stores;

#[maelstrom::node]
impl Stores {
    #[rpc]
    async fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        let with = move |all: BTreeSet<u64>| all.into_iter().chain([element]).collect();
        ctx.lin_kv().update("all", BTreeSet::new(), with).await.map(drop)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<BTreeSet<u64>> {
        ctx.lin_kv().read_or("all", BTreeSet::new()).await
    }
}

fn propagation(run: &Run, workload: &str) -> Propagation {
    ReportData::new(run, RunInfo::new(workload)).propagation.unwrap()
}

/// Returns when each node received a message with a value first, in µs by the history's clock, and which. `has` searches the
/// body of a message.
fn received(run: &Run, value: i64, has: impl Fn(&Json, i64) -> bool) -> BTreeMap<String, (i64, i64)> {
    let mut first = BTreeMap::new();
    for event in run.journal.iter().filter(|event| event.kind == EventKind::Receive) {
        let message: Json = serde_json::from_str(&event.line).unwrap();
        if has(&message["body"], value) {
            let time = event.time.saturating_sub(run.history_start).as_micros();
            let told = (i64::try_from(time).unwrap(), i64::try_from(event.id).unwrap());
            first.entry(message["dest"].as_str().unwrap().to_owned()).or_insert(told);
        }
    }
    first
}

/// Returns the same from a report.
fn reached(propagation: &Propagation, value: &PropagatedValue) -> BTreeMap<String, (i64, i64)> {
    value
        .reached
        .iter()
        .map(|(place, time, id)| (propagation.participants[*place].clone(), (*time, *id)))
        .collect()
}

fn has_element(list: &Json, value: i64) -> bool {
    list.as_array().is_some_and(|list| list.iter().any(|it| it.as_i64() == Some(value)))
}

#[test]
fn a_value_reaches_a_node_by_the_first_message_with_it() {
    let run = Simulation::<SendsOnce>::new(Broadcast)
        .latency(Duration::from_millis(20))
        .rate(20.0)
        .time_limit(Duration::from_secs(5))
        .journal()
        .run_seed(0);
    let propagation = propagation(&run, "broadcast");
    assert_eq!(propagation.values.len(), propagation.total);
    assert!(propagation.total > 20 && propagation.incomplete == 0 && propagation.trace.is_none());
    for value in &propagation.values {
        let has = |body: &Json, value| body["message"].as_i64() == Some(value);
        assert_eq!(reached(&propagation, value), received(&run, value.value, has), "{value:?}");
        assert!(value.reached.is_sorted_by_key(|(_, time, _)| *time) && value.reached.len() == 5);
        assert!(value.reached[0].1 >= value.added);
    }
}

#[test]
fn all_messages_with_a_value_are_known_whatever_their_outcome() {
    let run = Simulation::<Gossips>::new(GSet)
        .nodes(3)
        .latency(Duration::from_millis(5))
        .rate(10.0)
        .time_limit(Duration::from_secs(3))
        .nemesis(Nemesis::loss().probability(0.5).interval(Duration::from_secs(1)))
        .journal()
        .run_seed(0);
    let propagation = propagation(&run, "g-set");
    let mut lost = 0;
    for value in &propagation.values {
        let ends = run.journal.iter().filter(|event| event.kind != EventKind::Send);
        let carried = ends.filter(|event| {
            let message: Json = serde_json::from_str(&event.line).unwrap();
            let body = &message["body"];
            has_element(&body["seen"], value.value) || body["element"].as_i64() == Some(value.value)
        });
        // Only the first 60 are kept.
        let carried = carried.take(60).map(|event| (i64::try_from(event.id).unwrap(), event.kind));
        let is_first = |id: i64| value.reached.iter().any(|(_, _, first)| *first == id);
        let expected: BTreeMap<i64, EventKind> = carried.filter(|(id, _)| !is_first(*id)).collect();
        assert_eq!(value.carried, expected.keys().copied().collect::<Vec<_>>(), "{value:?}");
        lost += expected.values().filter(|kind| **kind == EventKind::Lost).count();
    }
    assert!(lost > 0);
}

/// The counter has had the number of each value before any node received that value.
#[test]
fn a_counter_is_not_taken_for_a_value() {
    let run = Simulation::<Gossips>::new(GSet)
        .nodes(4)
        .latency(Duration::from_millis(5))
        .rate(20.0)
        .time_limit(Duration::from_secs(5))
        .journal()
        .run_seed(0);
    let propagation = propagation(&run, "g-set");
    let has =
        |body: &Json, value| has_element(&body["seen"], value) || body["element"].as_i64() == Some(value);
    assert!(propagation.total > 20);
    for value in &propagation.values {
        let mut reached = reached(&propagation, value);
        reached.retain(|place, _| place.starts_with('n'));
        let mut received = received(&run, value.value, has);
        received.retain(|place, _| place.starts_with('n'));
        assert_eq!(reached, received, "{value:?}");
    }
}

#[test]
fn values_propagate_through_a_service() {
    let run = Simulation::<Stores>::new(GSet)
        .nodes(3)
        .rate(10.0)
        .time_limit(Duration::from_secs(5))
        .journal()
        .run_seed(0);
    let propagation = propagation(&run, "g-set");
    let service = propagation.participants.iter().position(|place| place == "lin-kv").unwrap();
    for value in &propagation.values {
        let places: Vec<usize> = value.reached.iter().map(|(place, ..)| *place).collect();
        // First the node that was asked, then the service, then others as they read it.
        assert_eq!(places[1], service, "{value:?}");
        assert!(value.reached.len() > 2, "{value:?}");
    }
}

fn losing() -> &'static Run {
    let run = &*LOST_VALUE_RUN;
    assert!(run.explanations()[0].contains("was missing from the final read"), "{:?}", run.explanations());
    run
}

#[test]
fn a_lost_value_has_the_messages_that_did_not_arrive() {
    let run = losing();
    let data = ReportData::new(run, RunInfo::new("broadcast"));
    let propagation = data.propagation.as_ref().unwrap();
    let lost = propagation.trace.as_ref().unwrap();
    let value = &propagation.values[lost.value];
    assert!(data.explanations[0].starts_with(&format!("value {}, ", value.value)), "{:?}", data.explanations);
    assert_eq!(value.operation, data.evidence[0]);
    let untold: BTreeSet<usize> =
        (0..5).filter(|node| !value.reached.iter().any(|(place, ..)| place == node)).collect();
    let stopped: BTreeSet<usize> = lost.stopped.iter().map(|(_, place)| *place).collect();
    assert!(!untold.is_empty() && stopped == untold, "{stopped:?}, {untold:?}");
    for (id, place) in &lost.stopped {
        let k = data.messages.id.iter().position(|own| i64::try_from(*own).ok() == Some(*id)).unwrap();
        assert_eq!(data.messages.words[data.messages.dest[k]], propagation.participants[*place]);
        assert_eq!(data.messages.end[k], 2, "it was partitioned");
        assert_eq!(data.messages.words[data.messages.text[k]], format!("message: {}", value.value));
    }
}

#[test]
fn the_read_that_shows_a_loss_has_its_missing_values() {
    let run = losing();
    let data = ReportData::new(run, RunInfo::new("broadcast"));
    let [shortfall] = &data.missing_values[..] else { panic!("{:?}", data.missing_values) };
    assert_eq!(Some(&shortfall.operation), data.evidence.last());
    let (read, end) = run.history.invocations().find(|(read, _)| read.index == shortfall.operation).unwrap();
    let read_values: BTreeSet<i64> = end
        .unwrap()
        .value
        .as_list()
        .unwrap()
        .iter()
        .map(|value| value.to_string().parse().unwrap())
        .collect();
    let before: BTreeSet<i64> = run
        .history
        .invocations()
        .filter(|(add, end)| add.f == "broadcast" && end.is_some_and(|end| end.index < read.index))
        .map(|(add, _)| add.value.to_string().parse().unwrap())
        .collect();
    let missing: Vec<i64> = before.difference(&read_values).copied().collect();
    assert_eq!((shortfall.acknowledged, shortfall.count), (before.len(), missing.len()));
    assert_eq!(shortfall.values, missing[..missing.len().min(200)]);
    assert!(missing.len() > 10);
}

#[test]
fn without_a_journal_reads_show_which_nodes_had_a_value() {
    let mut run = losing().clone();
    run.journal.clear();
    let propagation = propagation(&run, "broadcast");
    let known: Vec<_> = propagation.values.iter().flat_map(|value| &value.reached).collect();
    assert!(!known.is_empty() && known.iter().all(|(_, _, id)| *id == -1));
}

#[test]
fn results_have_the_same_figures() {
    let data = ReportData::new(losing(), RunInfo::new("broadcast"));
    let propagation = data.propagation.as_ref().unwrap();
    let took = |value: &PropagatedValue, count: usize| {
        value.reached.get(count - 1).map(|(_, time, _)| time - value.added)
    };
    let mut all: Vec<i64> = propagation.values.iter().filter_map(|value| took(value, 5)).collect();
    all.sort_unstable();
    // A value that never reached all nodes is slower than any other.
    let quantiles = [(0.0, 0), (0.5, 50), (0.95, 95), (0.99, 99)];
    let reached = quantiles
        .iter()
        .filter_map(|(part, percent)| Some((*part, *all.get(propagation.total * percent / 100)?)));
    assert_eq!(propagation.all, reached.collect::<Vec<_>>());
    assert!(propagation.incomplete > 0);
    assert_eq!(propagation.incomplete, propagation.total - all.len());
    let figures: Json = serde_json::from_str(&data.figures().to_string()).unwrap();
    assert_eq!(figures["spread"]["incomplete"], propagation.incomplete);
    let least = Duration::from_micros(all[0].unsigned_abs()).as_secs_f64() * 1e3;
    let in_ms = figures["spread"]["all"]["0"].as_f64().unwrap();
    assert!((least - in_ms).abs() < 1e-6, "{in_ms} ms, not {least} ms");
    assert_eq!(figures["spread"]["all"]["1"], Json::Null);
    expect![[r#"
        251 of 499 values reached all nodes; half of all values did so within 25 ms
        median 0 ms, 95 % 17 ms, 99 % 18 ms, max 18 ms, without 248 lost values"#]]
    .assert_eq(
        &[&data.totals.propagation, &data.totals.stable_latencies].map(|it| it.clone().unwrap()).join("\n"),
    );
    assert_eq!(figures["messages"]["total"], data.messages.total);
    let counts = |name: &str| -> u64 {
        figures["messages"][name].as_object().unwrap().values().map(|count| count.as_u64().unwrap()).sum()
    };
    assert_eq!(counts("by-end"), data.messages.total);
    assert_eq!(figures["messages"]["by-type"]["gossip"]["sent"], data.messages.types[0].sent);
    let (half, reached) =
        (propagation.values.iter().filter_map(|value| took(value, 3)).count(), propagation.total);
    let told = ["values", "below-half"].map(|name| figures["spread"][name].as_u64().unwrap());
    assert_eq!(told, [reached, reached - half].map(|count| count as u64));
    assert_eq!(figures["messages"]["by-pair"]["n0"]["n1"], figures["messages"]["by-pair"]["n0"]["n2"]);
    assert_eq!(figures["charts"]["rate-per-s"]["broadcast"].as_object().unwrap().len(), 1);
    assert!(figures["charts"]["latency-ms"]["read"]["0.5"].as_array().unwrap().len() > 5);
}

#[test]
fn a_run_without_values_has_no_propagation() {
    let run = Simulation::<Echoer>::new(Echo).config(|_| Replies::AtOnce).journal().run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("echo"));
    assert_eq!(data.propagation, None);
    assert!(!data.figures().to_string().contains("spread"));
}
