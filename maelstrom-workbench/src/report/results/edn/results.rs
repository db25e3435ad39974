//! `results.edn`: the results of Maelstrom's checkers, with its keys in its order, and with our verdicts.

use std::{cell::OnceCell, collections::BTreeMap};

use super::{
    form::Form,
    history::{BODY, ERROR, MICRO_OPERATION, Notation},
    layout::pretty,
    shape::{
        Field, Operations,
        Shape::{self, *},
        by_keyword, fields,
    },
};
use crate::{
    Value,
    harness::{checker::Verdict, record::Run},
    report::results::net,
};

/// The results of a run in EDN.
pub(in super::super) struct ResultsEdn {
    pub(in super::super) text: String,
    verdict: Verdict,
}

impl ResultsEdn {
    pub(in super::super) fn of_run(workload: &str, run: &Run) -> Self {
        let unpacked = &vec![OnceCell::new(); run.history.len()];
        let operations =
            Some(Operations { history: &run.history, notation: Notation::of(workload), unpacked });
        let checkers = checkers(workload, run);

        let results = checkers.iter().map(|(name, shape, result)| (*name, shape.form(result, operations)));
        Self::new(results, run.verdict())
    }

    /// The results of a run that could not be started.
    pub(in super::super) fn of_failure(error: &str) -> Self {
        Self::new([("error", Form::String(error))], Verdict::Unknown)
    }

    /// Returns what Maelstrom logs at the beginning and the end of a run. `check` takes its options from the command line.
    pub(in super::super) fn log(&self, command_line: Option<&str>) -> String {
        let beginning = command_line.map_or_default(|line| format!("Command line:\n{line}\n\n"));
        let closing_line = match self.verdict {
            Verdict::Valid => "Everything looks good! ヽ(‘ー`)ノ",
            Verdict::Unknown => "Errors occurred during analysis, but no anomalies found. ಠ~ಠ",
            Verdict::Invalid => "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻",
        };
        format!("{beginning}{}\n\n{closing_line}\n", self.text)
    }

    fn new<'v>(results: impl IntoIterator<Item = (&'v str, Form<'v>)>, verdict: Verdict) -> Self {
        let valid = Value::from(verdict);
        let mut entries: Vec<_> =
            results.into_iter().map(|(name, form)| (Form::Keyword(name), form)).collect();

        // Scripts find the verdict in the last line.
        entries.push((Form::Keyword("valid?"), Keyword.form(&valid, None)));
        Self { text: pretty(&Form::Map(entries)), verdict }
    }
}

const VALID: Field = ("valid?", Keyword);
/// The result of any other checker.
const ANY: Shape = fields(&[VALID]);

const PERF: Shape = fields(&[("latency-graph", ANY), ("rate-graph", ANY), VALID]);

const STATS: Shape = fields(&[
    VALID,
    ("count", Data),
    ("ok-count", Data),
    ("fail-count", Data),
    ("info-count", Data),
    ("by-f", by_keyword(&COUNTS)),
    ("witness", Operation),
]);
const COUNTS: Shape =
    fields(&[VALID, ("count", Data), ("ok-count", Data), ("fail-count", Data), ("info-count", Data)]);

const NET: Shape = fields(&[("all", TRAFFIC), ("clients", TRAFFIC), ("servers", TRAFFIC), VALID]);
const TRAFFIC: Shape =
    fields(&[("send-count", Data), ("recv-count", Data), ("msg-count", Data), ("msgs-per-op", Float32)]);

const PROBLEMS: Shape = fields(&[VALID, ("errors", List(&Data))]);

const ECHO: Shape = fields(&[VALID, ("errors", List(&Vector(&BODY)))]);

const UNIQUE_IDS: Shape = fields(&[
    VALID,
    ("attempted-count", Data),
    ("acknowledged-count", Data),
    ("duplicated-count", Data),
    ("duplicated", Pairs),
    ("range", Data),
]);

/// The shape of the result of the `set-full` checker. The order of the fields is Clojure's, which sorts a map of more than eight
/// keys by their hashes.
const SET_FULL: Shape = fields(&[
    ("worst-stale", List(&STALE_ELEMENT)),
    ("duplicated-count", Data),
    VALID,
    ("lost-count", Data),
    ("lost", List(&Data)),
    ("stable-count", Data),
    ("stale-count", Data),
    ("stale", List(&Data)),
    ("never-read-count", Data),
    ("stable-latencies", ByNumber(&Data)),
    ("attempt-count", Data),
    ("lost-latencies", ByNumber(&Data)),
    ("never-read", List(&Data)),
    ("duplicated", Data),
]);
const STALE_ELEMENT: Shape = fields(&[
    ("element", Data),
    ("outcome", Keyword),
    ("stable-latency", Data),
    ("lost-latency", Data),
    ("known", Operation),
    ("last-absent", Operation),
]);

const COUNTER: Shape =
    fields(&[VALID, ("errors", List(&Operation)), ("final-reads", List(&Data)), ("acceptable", List(&Data))]);

const LIN_KV: Shape = fields(&[VALID, ("results", ByNumber(&REGISTER)), ("failures", Data)]);
const REGISTER: Shape = fields(&[("linearizable", LINEARIZABLE), ("timeline", ANY), VALID]);
const LINEARIZABLE: Shape = fields(&[
    VALID,
    ("op", Operation),
    ("previous-ok", Operation),
    ("suspects", List(&Operation)),
    ("configs", List(&fields(&[("value", Data), ("next", List(&fields(&[("op", Operation)])))]))),
]);

const KAFKA: Shape = Fields {
    known: &[
        VALID,
        ("worst-realtime-lag", fields(&[("time", Data), ("process", Data), ("key", Data), ("lag", Data)])),
        ("bad-error-types", List(&Keyword)),
        ("error-types", List(&Keyword)),
        ("info-txn-causes", List(&ERROR)),
        ("inconsistent-offsets", fields(&[("count", Data), ("errs", List(&KAFKA_CONFLICT))])),
        ("unseen", fields(&[("time", Data), ("unseen", Data), ("messages", ByString(&List(&Data)))])),
    ],
    others: &fields(&[("count", Data), ("errs", List(&KAFKA_CASE))]),
};
const KAFKA_CONFLICT: Shape =
    fields(&[("key", Data), ("offset", Data), ("index", Data), ("values", Set(&Data))]);
const KAFKA_CASE: Shape = fields(&[
    ("key", Data),
    ("value", Data),
    ("values", Data),
    ("index", Data),
    ("max-read-index", Data),
    ("delta", Data),
    ("skipped", List(&Data)),
    ("writer", Operation),
    ("reader", Operation),
    ("max-read", Operation),
    ("op", Operation),
    ("ops", Vector(&Operation)),
]);

const TXN: Shape = fields(&[
    VALID,
    ("anomaly-types", List(&Keyword)),
    ("anomalies", by_keyword(&List(&TXN_CASE))),
    ("not", Set(&Keyword)),
    ("also-not", Set(&Keyword)),
]);
const TXN_CASE: Shape = fields(&[
    ("cycle", Vector(&Operation)),
    ("steps", List(&fields(&[("type", Keyword)]))),
    ("type", Keyword),
    ("op", Operation),
    ("mop", MICRO_OPERATION),
    ("writer", Operation),
    ("expected", Abridged(&Data)),
    ("duplicates", ByNumber(&Data)),
    ("key", Data),
    ("value", Data),
    ("values", Data),
    ("txns", Abridged(&Operation)),
    ("scc", Set(&Data)),
    ("sources", Vector(&Keyword)),
    ("anomaly-spec-type", Keyword),
]);

/// The fields of a checker's result.
type Members = BTreeMap<String, Value>;

/// Returns the name, the shape and the result of each checker.
fn checkers(workload: &str, run: &Run) -> Vec<(&'static str, &'static Shape, Value)> {
    let members = |name: &str| {
        let (_, check_result) = run.check_results.iter().find(|(checker, _)| checker == name)?;
        Some(check_result.result().clone())
    };
    let common = |name, shape| Some((name, shape, Value::Object(members(name)?)));

    // These two only draw, and are always valid. Without them every later line would have another number.
    let perf = Value::object([("latency-graph", valid()), ("rate-graph", valid()), ("valid?", true.into())]);
    let mut checkers = vec![("perf", &PERF, perf), ("timeline", &ANY, valid())];

    checkers.extend(common("exceptions", &ANY));
    checkers.extend(common("stats", &STATS));
    checkers.extend(common("availability", &ANY));
    checkers.push(("net", &NET, net(run)));

    if let Some(members) = members("workload") {
        let (shape, members) = of_workload(workload, members);
        checkers.push(("workload", shape, Value::Object(members)));
    }

    // Problems are listed like a checker's result. Without that, a run in which a node has crashed would be
    // invalid although every checker says valid.
    if !run.problems.is_empty() {
        let errors = run.problems.iter().map(|problem| problem.text.as_str()).collect();
        checkers.push(("problems", &PROBLEMS, Value::object([("valid?", false.into()), ("errors", errors)])));
    }
    checkers
}

fn valid() -> Value {
    Value::object([("valid?", true.into())])
}

/// Returns the shape of a workload's result, and its fields as Maelstrom nests them.
fn of_workload(workload: &str, members: Members) -> (&'static Shape, Members) {
    match workload {
        "echo" => (&ECHO, members),
        "unique-ids" => (&UNIQUE_IDS, members),
        "broadcast" | "g-set" => (&SET_FULL, without(members, "unexpected-count", &0.into())),
        "g-counter" | "pn-counter" => (&COUNTER, members),
        "kafka" => (&KAFKA, members),
        "lin-kv" => (&LIN_KV, by_register(members)),
        "txn-list-append" => {
            // Without anomalies Elle has only the verdict. Maelstrom adds the empty fields for registers.
            let members = without(by_anomaly(members), "anomalies", &Value::Null);
            (&TXN, without(members, "anomaly-types", &Value::List(Vec::new())))
        }
        "txn-rw-register" => (&TXN, by_anomaly(members)),
        _ => (&ANY, members),
    }
}

/// Removes the field `name` if it equals `nothing`, an empty value for which Maelstrom has no field.
fn without(mut members: Members, name: &str, nothing: &Value) -> Members {
    members.retain(|other, value| other != name || value != nothing);
    members
}

/// Gathers what is known about each key under `results`, as Jepsen's checker of independent keys does.
fn by_register(mut members: Members) -> Members {
    let verdicts = take(&mut members, "keys");
    let mut errors = take(&mut members, "errors");
    let mut counterexamples = take(&mut members, "counterexamples");

    let results = verdicts.into_iter().map(|(key, verdict)| {
        let mut linearizable = take(&mut counterexamples, &key);
        linearizable.insert("valid?".to_owned(), verdict.clone());
        linearizable.extend(errors.remove(&key).map(|error| ("error".to_owned(), error)));

        let result =
            [("linearizable", Value::Object(linearizable)), ("timeline", valid()), ("valid?", verdict)];
        (key, Value::object(result))
    });

    members.insert("results".to_owned(), Value::object(results));
    members
}

/// Gathers the cases of each anomaly under `anomalies`, as Elle does.
fn by_anomaly(mut members: Members) -> Members {
    // Elle has `true` for an anomaly without cases, such as an empty graph.
    let mut anomalies: Members =
        take(&mut members, "counts").into_keys().map(|name| (name, true.into())).collect();

    anomalies.extend(take(&mut members, "cases"));
    for (name, cases) in take(&mut members, "cycles") {
        let cases = cases.as_list().unwrap_or_default().iter();
        let cases = cases.map(|case| cycle(&name, case).unwrap_or_else(|| case.clone())).collect();
        anomalies.insert(name, cases);
    }

    let anomalies = if anomalies.is_empty() { Value::Null } else { Value::Object(anomalies) };
    members.insert("anomalies".to_owned(), anomalies);
    members
}

/// Returns a cycle as Elle has it, with its first transaction again at its end. `None` if the case names no cycle.
fn cycle(anomaly: &str, case: &Value) -> Option<Value> {
    let transactions = case.get("txns")?.as_list()?;
    let operations = transactions.iter().chain(transactions.first()).map(|it| it.get("op").cloned());

    Some(Value::object([
        ("cycle", operations.collect()),
        ("steps", case.get("steps")?.clone()),
        ("type", anomaly.into()),
    ]))
}

/// Removes a field that is an object, and returns its fields.
fn take(members: &mut Members, name: &str) -> Members {
    match members.remove(name) {
        Some(Value::Object(fields)) => fields,
        _ => Members::new(),
    }
}
