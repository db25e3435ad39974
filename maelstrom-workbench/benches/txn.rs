//! Measures the checkers of transactions: `cargo bench -p maelstrom-workbench --bench txn`.

use std::{
    collections::{BTreeMap, VecDeque},
    hint::black_box,
    time::{Duration, Instant},
};

use maelstrom_workbench::{
    Value, check,
    checker::{ConsistencyModels, Options, Verdict},
    history::{History, Kind, Operation, Process},
    random::{Stream, Streams},
    workload::{Generator, GeneratorContext, TxnListAppend, TxnRwRegister, Workload},
};
use test_support::measure::full_or_tiny;

/// Number of concurrent clients.
const CLIENTS: usize = 10;

const CONTEXT: GeneratorContext =
    GeneratorContext { worker: 0, process: 0, nodes: 1, concurrency: CLIENTS, compat: false };

/// A serial store. Some reads return an overwritten value.
struct Store {
    has_lists: bool,
    values: BTreeMap<String, Value>,
    /// Overwritten values, the latest at the end.
    older: VecDeque<(String, Value)>,
    /// One read in this many is stale; none if it is 0.
    stale: u64,
}

impl Store {
    fn new(has_lists: bool, stale: u64) -> Self {
        Self { has_lists, values: BTreeMap::new(), older: VecDeque::new(), stale }
    }

    fn txn(&mut self, txn: &Value, random: &mut Stream) -> Value {
        txn.as_list().into_iter().flatten().map(|operation| self.operation(operation, random)).collect()
    }

    fn operation(&mut self, operation: &Value, random: &mut Stream) -> Value {
        let Some([f, key, value]) = operation.as_list() else { return Value::Null };
        let name = key.to_string();
        if f.as_str() == Some("r") {
            let is_stale = self.stale > 0 && random.below(self.stale) == 0;
            let old = self.older.iter().find(|(key, _)| is_stale && *key == name).map(|(_, value)| value);
            let value = old.or_else(|| self.values.get(&name)).cloned();
            return Value::List(vec![f.clone(), key.clone(), value.unwrap_or_default()]);
        }
        let old = self.values.remove(&name).unwrap_or_default();
        let new = match &old {
            _ if !self.has_lists => value.clone(),
            Value::List(list) => list.iter().chain([value]).cloned().collect(),
            _ => Value::List(vec![value.clone()]),
        };
        self.older.push_back((name.clone(), old));
        if self.older.len() > 100 {
            self.older.pop_front();
        }
        self.values.insert(name, new);
        operation.clone()
    }
}

/// A transaction in flight.
struct Open {
    /// The step at which it is executed.
    moment: usize,
    txn: Value,
}

/// Returns a history of this many transactions by ten concurrent clients. Each is executed at some time between its
/// invocation and its completion.
fn history(mut generator: Box<dyn Generator>, mut store: Store, count: usize) -> History {
    let mut random = Streams::new(0).stream("txn");
    let mut history = History::new();
    let mut push = |process: usize, kind, value: Value| {
        let index = history.len();
        let operation = Operation::new(
            index,
            index as u64 * 1_000_000,
            Process::Client(process as u64),
            kind,
            "txn",
            value,
        );
        history.push(operation).expect("the history is in order");
    };
    let mut open: [Option<Open>; CLIENTS] = Default::default();
    for turn in 0..count + CLIENTS {
        let due = open.iter_mut().flatten().filter(|open| open.moment == turn);
        due.for_each(|open| open.txn = store.txn(&open.txn, &mut random));
        let client = turn % CLIENTS;
        if let Some(open) = open[client].take() {
            push(client, Kind::Ok, open.txn);
        }
        if turn < count {
            let txn = generator.next(&mut random, &CONTEXT, Duration::ZERO).value;
            push(client, Kind::Invoke, txn.clone());
            open[client] = Some(Open { moment: turn + 1 + random.index(CLIENTS), txn });
        }
    }
    history
}

fn measure(workload: &dyn Workload, models: &str, count: usize, stale: u64) {
    let has_lists = workload.name() == "txn-list-append";
    let history = history(workload.generator(), Store::new(has_lists, stale), count);
    let models: ConsistencyModels = models.parse().expect("there are such models");
    let options = Options::default().consistency_models(models);
    let start = Instant::now();
    let check_result = black_box(check(workload.name(), black_box(&history), &options));
    let took = start.elapsed();
    let check_result = check_result.expect("the workload exists");
    let expected = if stale == 0 { Verdict::Valid } else { Verdict::Invalid };
    assert_eq!(check_result.verdict(), expected, "{:?}", check_result.explanation());
    let what = if stale == 0 { "valid".to_owned() } else { format!("one of {stale} reads is stale") };
    let models = models.names().join(", ");
    println!("{:<16} {models:<20} {count:>9} transactions, {what:<30} {took:>10.2?}", workload.name());
}

fn main() {
    let workloads: [&dyn Workload; 2] = [&TxnListAppend::default(), &TxnRwRegister::default()];
    for workload in workloads {
        for count in full_or_tiny(vec![10_000, 100_000, 1_000_000], vec![1_000]) {
            measure(workload, "strict-serializable", count, 0);
        }
        for models in ["strict-serializable", "serializable", "snapshot-isolation"] {
            for stale in full_or_tiny(vec![0, 10_000, 100], vec![0, 100]) {
                measure(workload, models, full_or_tiny(100_000, 5_000), stale);
            }
        }
    }
}
