//! A workload in an untimed cluster: its operations as scripts of clients, and its checker for orders of events.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use serde::de::IgnoredAny;

use crate::{
    Run, Value,
    checker::Options,
    cluster::{ClusterOptions, Problem},
    history::{History, Kind, Operation, Process, declared_fields},
    model_check::{Bounds, Draw, Script, Scripts, Setup, StartNode, idle},
    random::Streams,
    workload::{GeneratorContext, Op, RequestBody, Workload},
};

/// The number of operations that are drawn for examples of all types.
const EXAMPLES: usize = 100;
/// All operations are drawn for one client, so that they have the same keys.
const CONTEXT: GeneratorContext =
    GeneratorContext { worker: 0, process: 0, nodes: 1, concurrency: 1, compat: false };

/// The requests of a client, each with its node.
type Requests = Vec<(usize, RequestBody)>;

/// A test with a workload, without its nodes.
#[derive(Debug)]
pub(super) struct Orders {
    pub(super) workload: Arc<dyn Workload + Send + Sync>,
    pub(super) options: ClusterOptions,
    pub(super) checks: Options,
}

impl Orders {
    /// Returns why it can't be searched, if it can't.
    pub(super) fn check(&self, bounds: Bounds) -> Result<(), String> {
        let reason = if self.workload.session().is_some() {
            "its operations have several requests. Use a test with `Simulation::model`"
        } else if !examples(&*self.workload).all(|op| is_recognised(&*self.workload, &op)) {
            "its operations can't be told from their requests. Use a test with `Simulation::model`"
        } else if bounds.operations == 0 {
            "the bounds allow no operations"
        } else {
            return Ok(());
        };
        Err(format!("the {} workload can't be searched in every order: {reason}", self.workload.name()))
    }

    /// Returns the cluster whose clients perform the operations of these draws. Without any, a person begins operations.
    pub(super) fn setup(&self, create: StartNode, mut bounds: Bounds, draws: &[Draw]) -> Setup {
        let (workload, checks) = (Arc::clone(&self.workload), self.checks);
        bounds.clients_are_remote = false;
        let mut setup = Setup::new(workload.name(), &self.options, create, bounds);
        setup.set_up = workload.set_up(&self.options.nodes, self.options.topology).map(|(body, _)| body);
        setup.requests = requests(&*workload);
        if draws.is_empty() {
            setup.judge = Rc::new(move |run, timed| drop(judge_order(&*workload, &checks, run, timed)));
            return setup;
        }
        let mut known = BTreeSet::new();
        let all = draws.iter().map(|draw| (draw, self.draw(*draw)));
        let different =
            all.filter(|(_, clients)| known.insert(clients.iter().cloned().collect::<BTreeSet<_>>()));
        let scripts = |(draw, clients): (&Draw, Vec<Requests>)| Scripts {
            // The last one is for final operations, if all others wait for a reply.
            clients: clients.into_iter().map(script).chain([idle()]).collect(),
            title: Some(draw.title()),
        };
        setup.scripts = different.map(scripts).collect();
        setup.final_request = workload.final_op().map(|op| workload.request(&op));
        setup.judge = Rc::new(move |run, _| judge_drawn(&*workload, checks, run));
        setup.judges_all = true;
        setup
    }

    /// Returns the requests of each client.
    fn draw(&self, draw: Draw) -> Vec<Requests> {
        let (mut generator, mut random) = (self.workload.generator(), draw.stream(0));
        let mut request =
            |node| (node, self.workload.request(&generator.next(&mut random, &CONTEXT, Duration::ZERO)));
        let clients = draw.nodes_of_clients(self.options.nodes.len()).into_iter();
        clients.map(|nodes| nodes.into_iter().map(&mut request).collect()).collect()
    }
}

/// Returns a client that sends requests, each after the reply to the one before.
fn script(requests: Requests) -> Script {
    Rc::new(move |ctx| {
        let requests = requests.clone();
        Box::pin(async move {
            for (node, body) in requests {
                // The checker reads the reply.
                let _ = ctx.rpc::<IgnoredAny, _>(&ctx.node_ids()[node], &body.to_map()).await;
            }
            Ok(())
        })
    })
}

/// Returns an example of each request that clients of a workload send.
pub(super) fn requests(workload: &dyn Workload) -> Vec<String> {
    let requests: BTreeMap<_, _> =
        examples(workload).map(|op| (op.f.to_string(), workload.request(&op).to_string())).collect();
    requests.into_values().collect()
}

fn examples(workload: &dyn Workload) -> impl Iterator<Item = Op> {
    let (mut generator, mut random) = (workload.generator(), Streams::new(0).stream("requests"));
    (0..EXAMPLES).map(move |_| generator.next(&mut random, &CONTEXT, Duration::ZERO))
}

/// Whether the checker gets this operation for its request.
fn is_recognised(workload: &dyn Workload, op: &Op) -> bool {
    let fields = declared_fields(workload.request(op).to_string().parse().unwrap_or_default());
    operation_of(workload, &op.f, &fields).as_ref() == Some(op)
}

/// Checks an order of events. The first `timed` entries of its history are from a timed run. Returns the first malformed reply.
fn judge_order(workload: &dyn Workload, checks: &Options, run: &mut Run, timed: usize) -> Option<String> {
    let (history, malformed) = with_values_of(workload, &run.history, timed);
    run.history = history.with_nodes_of_clients(run.schedule.nodes_of_workers());
    run.check_results = vec![("workload".to_owned(), workload.check(&run.history, checks))];
    malformed
}

/// Checks an order of drawn operations. It can end at any step, so only final operations have to succeed, and to see all values.
fn judge_drawn(workload: &dyn Workload, checks: Options, run: &mut Run) {
    let malformed = judge_order(workload, &checks.interrupted(true), run, 0);
    let mut finals = run.history.invocations().filter(|(invocation, _)| invocation.is_final);
    let failed = finals.find(|(_, completion)| completion.is_none_or(|it| it.kind != Kind::Ok));
    let failed = failed.map(|(Operation { f, process, .. }, completion)| {
        let error =
            completion.and_then(|it| it.error.as_ref()).map_or("no reply".to_owned(), Value::to_string);
        format!("the final `{f}` of {} failed: {error}", run.history.describe_process(*process))
    });
    drop(finals);
    run.problems.extend(malformed.or(failed).map(|text| Problem { time: run.duration, text }));
}

/// Returns a history in which operations have the values of the workload, in place of the fields of their messages. The first `timed`
/// entries have them already. Also describes the first malformed reply.
fn with_values_of(workload: &dyn Workload, history: &History, timed: usize) -> (History, Option<String>) {
    let mut malformed = None;
    let (mut result, mut open) = (History::default(), BTreeMap::<Process, Op>::new());
    for (index, operation) in history.operations().iter().enumerate() {
        let begun = open.remove(&operation.process);
        let Operation { f, value, is_final, .. } = operation;
        let value = match (operation.kind, begun) {
            (Kind::Invoke, _) => {
                let op = if index < timed {
                    Some(Op { f: Cow::Owned(f.to_string()), value: value.clone(), is_final: *is_final })
                } else {
                    operation_of(workload, f, value)
                };
                open.extend(op.clone().map(|op| (operation.process, op)));
                op.map(|op| op.value)
            }
            _ if index < timed => None,
            (Kind::Ok, Some(op)) => {
                let response = workload.response(&op, &body(&format!("{f}_ok"), value));
                let error = response.as_ref().err();
                malformed =
                    malformed.or(error.map(|error| format!("a reply to `{f}` is malformed: {error}")));
                response.ok()
            }
            (_, begun) => begun.map(|op| op.value),
        };
        let value = value.unwrap_or_else(|| operation.value.clone());
        result.push(Operation { value, ..operation.clone() }).expect("the order is the same");
    }
    (result, malformed)
}

/// Returns the operation whose request has these fields: its value is one of a few shapes.
fn operation_of(workload: &dyn Workload, f: &str, value: &Value) -> Option<Op> {
    let fields: Vec<&Value> = match value {
        Value::Object(fields) => fields.values().collect(),
        _ => Vec::new(),
    };
    let list = |values: [&Value; 2]| Value::List(values.into_iter().cloned().collect());
    let shapes = match *fields {
        [] => vec![Value::Null],
        [one] => vec![one.clone(), list([one, &Value::Null])],
        [a, b] => vec![list([a, b]), list([b, a])],
        [a, b, c] => [[a, b, c], [a, c, b], [b, a, c], [b, c, a], [c, a, b], [c, b, a]]
            .map(|[key, from, to]| list([key, &list([from, to])]))
            .into(),
        _ => Vec::new(),
    };
    let request = body(f, value);
    let operation = |value| Op { f: Cow::Owned(f.to_string()), value, is_final: false };
    let has_request =
        |op: &Op| workload.request(op).to_string().parse().is_ok_and(|body: Value| body == request);
    shapes.into_iter().map(operation).find(has_request)
}

fn body(kind: &str, fields: &Value) -> Value {
    let mut fields = match fields {
        Value::Object(fields) => fields.clone(),
        _ => BTreeMap::default(),
    };
    fields.insert("type".to_owned(), kind.into());
    Value::Object(fields)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::{TxnOptions, WORKLOADS};

    #[test]
    fn operations_of_all_workloads_but_kafka_are_told_from_their_requests() {
        for entry in &WORKLOADS {
            let workload = entry.create(TxnOptions::default());
            let are_recognised = examples(&*workload).all(|op| is_recognised(&*workload, &op));
            assert_eq!(are_recognised, entry.name != "kafka", "{}", entry.name);
        }
    }
}
