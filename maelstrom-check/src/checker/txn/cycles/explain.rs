//! Explains cycles of transactions.

use super::shorten::{Link, shorten};
use crate::{
    Value,
    checker::{
        Cycle, Edge, Evidence, Transaction, format,
        txn::{Anomaly, AnomalyCases, Dependencies, Transactions, describe, rel},
    },
    history::Moment,
};

/// How many transactions of a component are listed.
const MAX_LISTED: usize = 32;

/// The relation by which a transaction of a cycle comes before the next, and the reason in words.
pub(in super::super) type Step = (u8, String);

/// Adds a cycle of a dependency graph.
pub(super) fn add_cycle(
    dependencies: &Dependencies<'_>,
    anomaly: Anomaly,
    cycle: &[u32],
    cases: &mut AnomalyCases,
) {
    if cases.count_only(anomaly) {
        return;
    }

    let link = |(entry, next): (&u32, &u32)| Link {
        entry: *entry,
        label: dependencies.label(dependencies.graph.relations(*entry, *next)),
    };
    let mut links: Vec<Link> = cycle.iter().zip(cycle.iter().cycle().skip(1)).map(link).collect();
    if !dependencies.transactions.compat {
        links = shorten(&dependencies.transactions, links);
    }
    add_links(dependencies, anomaly, &links, cases);
}

/// Adds a cycle, given the relation by which each of its transactions comes before the next.
pub(super) fn add_links(
    dependencies: &Dependencies<'_>,
    anomaly: Anomaly,
    links: &[Link],
    cases: &mut AnomalyCases,
) {
    let cycle: Vec<u32> = links.iter().map(|link| link.entry).collect();

    let step = |place: usize| {
        let to = (place + 1) % cycle.len();
        let [first, second] = [place, to].map(|place| cycle[place]);
        let label = links[place].label;
        let names = [place, to].map(name_in_cycle);
        let names = [&*names[0], &*names[1]];
        let why = if label & (rel::PROCESS | rel::REALTIME) != 0 {
            explain_time(&dependencies.transactions, first, second, label, names)
        } else {
            dependencies.why(first, second, label, names).unwrap_or_else(|| elle_name(label).to_owned())
        };
        (label, why)
    };
    let steps: Vec<Step> = (0..cycle.len()).map(step).collect();
    add_steps(&dependencies.transactions, anomaly, &cycle, (&steps, &[]), cases);
}

/// Adds a cycle of transactions, given the steps from each to the next, and the indices of other transactions that they name.
pub(in super::super) fn add_steps(
    transactions: &Transactions<'_>,
    anomaly: Anomaly,
    cycle: &[u32],
    (steps, others): (&[Step], &[usize]),
    cases: &mut AnomalyCases,
) {
    let evidence = cycle_evidence(transactions, cycle, steps);
    let field = || field(transactions, cycle, &evidence);
    let explain = |all: &mut Evidence| {
        let names = (0..cycle.len()).map(name_in_cycle).zip(cycle);
        let names: Vec<_> = names
            .map(|(name, entry)| format!("{name} is that of {}", describe(all, transactions, *entry)))
            .collect();
        all.operations.extend(others);
        all.cycle = Some(evidence.clone());
        let name = |place: usize| &evidence.transactions[place].name;
        let edge =
            |edge: &Edge| format!("{} came before {}, as {}", name(edge.from), name(edge.to), edge.why);
        format!(
            "{} form a cycle; {}: {}",
            format::count(names.len(), "transaction"),
            format::list(&names, "and"),
            evidence.edges.iter().map(edge).collect::<Vec<_>>().join("; ")
        )
    };

    if transactions.history.is_of_file() {
        cases.forget_cycle_longer_than(cycle.len(), anomaly);
    }
    cases.add(anomaly, field, explain);
}

/// Records that a strongly connected component contains a cycle, without naming the cycle.
pub(super) fn add_existence(
    dependencies: &Dependencies<'_>,
    anomaly: Anomaly,
    component: &[u32],
    cases: &mut AnomalyCases,
) {
    let transactions = &dependencies.transactions;
    let field = || {
        let indices = component.iter().take(MAX_LISTED).map(|entry| transactions.index(*entry));
        Value::object([("scc-size", component.len().into()), ("scc", indices.collect::<Value>())])
    };
    let explain = |evidence: &mut Evidence| {
        format!(
            "among {} there is a cycle that {} rules out; one of them is that of {}",
            format::count(component.len(), "transaction"),
            anomaly.model(),
            describe(evidence, transactions, component[0]),
        )
    };
    cases.add(anomaly, field, explain);
}

/// Records that the search for a kind of cycle reached its limit.
pub(super) fn add_timeout(sought: Anomaly, component: &[u32], cases: &mut AnomalyCases) {
    let field = || {
        Value::object([
            ("anomaly-spec-type", Value::from(sought.name())),
            ("scc-size", component.len().into()),
        ])
    };
    let explain = |_: &mut Evidence| {
        let count = format::count(component.len(), "transaction");
        format!("the search for a cycle of {sought} among {count} reached its limit")
    };
    cases.add(Anomaly::CycleSearchTimeout, field, explain);
}

/// Returns why a transaction comes before another in time, given their names.
pub(in super::super) fn explain_time(
    transactions: &Transactions<'_>,
    first: u32,
    second: u32,
    label: u8,
    [one, other]: [&str; 2],
) -> String {
    if label == rel::PROCESS {
        return format!("{} did it first", transactions.process(first));
    }

    match [first, transactions.began(second)].map(|entry| transactions.moment(entry)) {
        [Moment::Nanoseconds(ended), Moment::Nanoseconds(began)] if ended < began => {
            format!("{one} was over {} before {other} began", format::time(began - ended))
        }
        _ => format!("{one} was over when {other} began"),
    }
}

/// Returns the name of the transaction at a place in a cycle.
pub(in super::super) fn name_in_cycle(place: usize) -> String {
    format!("T{}", place + 1)
}

/// Returns a cycle as evidence.
pub(in super::super) fn cycle_evidence(
    transactions: &Transactions<'_>,
    cycle: &[u32],
    steps: &[Step],
) -> Cycle {
    let transaction = |(place, entry): (usize, &u32)| Transaction {
        name: name_in_cycle(place),
        index: transactions.operation(*entry).index,
        process: transactions.entry(*entry).process,
    };
    let edge = |(from, (label, why)): (usize, &Step)| Edge {
        from,
        to: (from + 1) % cycle.len(),
        kind: elle_name(*label).to_owned(),
        why: why.clone(),
    };
    Cycle {
        transactions: cycle.iter().enumerate().map(transaction).collect(),
        edges: steps.iter().enumerate().map(edge).collect(),
    }
}

/// Returns a cycle as a field of the result.
fn field(transactions: &Transactions<'_>, entries: &[u32], cycle: &Cycle) -> Value {
    let txns = cycle.transactions.iter().zip(entries).map(|(transaction, entry)| {
        Value::object([
            ("name", Value::from(&*transaction.name)),
            ("op", transaction.index.into()),
            ("process", transaction.process.into()),
            ("txn", transactions.operation(*entry).value.clone()),
        ])
    });
    let name = |place: usize| Value::from(&*cycle.transactions[place].name);
    let steps = cycle.edges.iter().map(|edge| {
        Value::object([
            ("from", name(edge.from)),
            ("to", name(edge.to)),
            ("type", Value::from(&*edge.kind)),
            ("why", Value::from(&*edge.why)),
        ])
    });
    Value::object([("txns", txns.collect::<Value>()), ("steps", steps.collect())])
}

/// Returns Elle's name of a relation.
fn elle_name(label: u8) -> &'static str {
    match label {
        rel::WW => "ww",
        rel::WR => "wr",
        rel::RW => "rw",
        rel::PROCESS => "process",
        _ => "realtime",
    }
}
