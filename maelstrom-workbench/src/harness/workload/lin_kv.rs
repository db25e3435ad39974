//! The lin-kv workload.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::checker::{self, CheckResult, Options};

use super::{Domain, Generator, GeneratorContext, Op, RequestBody, Workload, fields, fields_without_maps};
use crate::{
    Difference, Quirk, Value,
    base::{history::History, random::Stream},
    harness::network::Latency,
};

/// Clients read, write, and compare-and-set the values of a few keys.
///
/// It needs the feature `lin-kv`, which is on by default.
///
/// Clients work in groups, with two clients per node in each group, and each group on one key at a time. Half of the
/// operations are reads; of the others, one third are writes. An operation with an indeterminate outcome may take
/// effect at any later time, which makes checking expensive, so a group takes a new key once it has had too many of
/// them.
///
/// In Maelstrom, clients have fixed roles: one per node reads, and all others write,
/// so that a node may never have two writers of a key; the number of clients must be a multiple of the group's
/// size (`Quirk::GroupsOfClients`); and with more than ten nodes no key ever has an operation (`Quirk::KeysOfManyNodes`).
#[derive(Clone, Copy, Debug, Default)]
pub struct LinKv;

impl Workload for LinKv {
    fn name(&self) -> &'static str {
        "lin-kv"
    }

    fn generator(&self) -> Box<dyn Generator> {
        let mut groups = Groups::default();
        Box::new(move |random: &mut Stream, context: &GeneratorContext| groups.next(random, context))
    }

    /// Returns operations on one key and two values. The values are interchangeable until one is used.
    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        let op = |f, value: Value| Op::new(f, vec![0.into(), value]);
        let mut operations =
            vec![op("write", 1.into()), op("read", Value::Null), op("cas", vec![1, 2].into())];

        if earlier.iter().any(|op| op.f != "read") {
            operations.extend([op("write", 2.into()), op("cas", vec![2, 1].into())]);
        }
        Some(Domain::part(operations))
    }

    fn request(&self, op: &Op) -> RequestBody {
        let (key, value) = pair(&op.value);
        let body = RequestBody::new().with("key", key);
        match &*op.f {
            "read" => body.with("type", "read"),
            "write" => body.with("value", value).with("type", "write"),
            _ => {
                let (from, to) = pair(value);
                body.with("from", from).with("to", to).with("type", "cas")
            }
        }
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        let field = |name| request.get(name).cloned();
        let key = field("key")?;

        match request.get("type")?.as_str()? {
            "read" => Some(Op::new("read", vec![key, Value::Null])),
            "write" => Some(Op::new("write", vec![key, field("value")?])),
            "cas" => Some(Op::new("cas", vec![key, vec![field("from")?, field("to")?].into()])),
            _ => None,
        }
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        match &*op.f {
            "read" => {
                let [value] = fields_without_maps(reply, "read_ok", ["value"])?;
                Ok(Value::List(vec![pair(&op.value).0.clone(), value.clone()]))
            }
            "write" => fields(reply, "write_ok", []).map(|[]| op.value.clone()),
            _ => fields(reply, "cas_ok", []).map(|[]| op.value.clone()),
        }
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_lin_kv(history, options)
    }

    /// Ten times the mean latency, but at least a second.
    fn timeout(&self, latency: &Latency) -> Duration {
        (10 * latency.mean).max(Duration::from_secs(1))
    }

    fn is_idempotent(&self, f: &str) -> bool {
        f == "read"
    }

    fn has_optional_operations(&self) -> bool {
        true
    }

    fn has_reusable_clients(&self) -> bool {
        true
    }

    /// Rounds the number of clients up to a whole number of groups.
    fn clients(&self, nodes: usize, requested: usize) -> usize {
        requested.next_multiple_of(group_size(nodes))
    }

    fn maelstrom_would(&self, nodes: usize, requested: usize, actual: usize) -> Vec<Difference> {
        let mut differences = Vec::new();
        let size = group_size(nodes);
        if self.clients(nodes, requested) != requested {
            let actual =
                if actual == requested { String::new() } else { format!("; here {actual} are used") };
            let text = format!("abort: {requested} clients are not a multiple of {size}{actual}");
            differences.push(Difference { quirk: Quirk::GroupsOfClients, text });
        }
        if nodes > 10 {
            let text = format!("hang: it does not allow the {size} clients per key that {nodes} nodes need");
            differences.push(Difference { quirk: Quirk::KeysOfManyNodes, text });
        }
        differences
    }
}

/// The number of clients that work on a key: two per node.
fn group_size(nodes: usize) -> usize {
    2 * nodes.max(1)
}

/// Returns both elements of a pair, or nulls, since a schedule can contain any value.
fn pair(value: &Value) -> (&Value, &Value) {
    match value.as_list() {
        Some([first, second]) => (first, second),
        _ => (&Value::Null, &Value::Null),
    }
}

/// Groups of clients with the key that each works on.
#[derive(Default)]
struct Groups {
    groups: BTreeMap<usize, Group>,
    next_key: u64,
}

struct Group {
    key: u64,
    /// The number of processes that have used the key.
    processes: usize,
    /// The process of each worker at its last operation.
    current: BTreeMap<usize, u64>,
}

impl Groups {
    fn next(&mut self, random: &mut Stream, context: &GeneratorContext) -> Op {
        let size = group_size(context.nodes);
        if self.groups.is_empty() {
            // Each group gets its first key before any group gets a second one.
            for group in 0..context.concurrency.div_ceil(size) {
                self.groups
                    .insert(group, Group { key: self.next_key, processes: size, current: BTreeMap::new() });
                self.next_key += 1;
            }
        }
        let group = self.groups.get_mut(&(context.worker / size)).expect("there is a group for every worker");
        let before = group.current.insert(context.worker, context.process);
        if before.is_some_and(|before| before != context.process) {
            group.processes += 1;
        }
        if group.processes > max_processes(size) {
            (group.key, group.processes) = (self.next_key, size);
            self.next_key += 1;
        }
        let is_read = if context.compat { context.worker < context.nodes } else { random.coin() };
        let of_key = |value: Value| Value::List(vec![group.key.into(), value]);
        if is_read {
            Op::new("read", of_key(Value::Null))
        } else if random.below(3) == 0 {
            Op::new("write", of_key(random.below(5).into()))
        } else {
            Op::new("cas", of_key(vec![random.below(5), random.below(5)].into()))
        }
    }
}

/// The maximum number of processes for a key. Maelstrom's is 20, which is too small for a group of eleven nodes.
fn max_processes(size: usize) -> usize {
    (size + 10).max(20)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::base::random::Streams;

    #[test]
    fn it_is_reported_where_maelstrom_would_not_start() {
        let would = |nodes, requested, actual| -> Vec<String> {
            LinKv.maelstrom_would(nodes, requested, actual).iter().map(ToString::to_string).collect()
        };
        assert_eq!(would(3, 6, 6), [""; 0]);
        assert_eq!(
            would(3, 3, 6),
            ["abort: 3 clients are not a multiple of 6; here 6 are used (quirk Q-14)"]
        );
        assert_eq!(would(3, 3, 3), ["abort: 3 clients are not a multiple of 6 (quirk Q-14)"]);
        let hang = "hang: it does not allow the 22 clients per key that 11 nodes need (quirk Q-16)";
        assert_eq!(would(11, 22, 22), [hang]);
    }

    #[test]
    fn every_client_reads_and_writes_but_with_compat_the_first_ones_only_read() {
        for (compat, readers, writers) in [(false, 0..8, 0..8), (true, 0..2, 2..8)] {
            let mut generator = LinKv.generator();
            let mut random = Streams::new(0).stream("operations");
            let (mut reading, mut writing, mut keys) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
            for worker in (0..8).cycle().take(80) {
                let process = worker as u64;
                let context = GeneratorContext { worker, process, nodes: 2, concurrency: 8, compat };
                let op = generator.next(&mut random, &context, Duration::ZERO);
                keys.insert((worker / 4, pair(&op.value).0.to_string()));
                if op.f == "read" { &mut reading } else { &mut writing }.insert(worker);
            }
            assert!(reading.into_iter().eq(readers) && writing.into_iter().eq(writers));
            assert_eq!(keys.into_iter().collect::<Vec<_>>(), [(0, "0".to_owned()), (1, "1".to_owned())]);
        }
    }

    #[test]
    fn a_new_key_replaces_one_with_too_many_processes_with_any_number_of_nodes() {
        for nodes in [1, 5, 11, 30] {
            let mut generator = LinKv.generator();
            let mut random = Streams::new(0).stream("operations");
            let concurrency = 2 * nodes;
            let keys: Vec<_> = (0..100_u64)
                .map(|incarnation| {
                    let process = incarnation * concurrency as u64;
                    let context = GeneratorContext { worker: 0, process, nodes, concurrency, compat: false };
                    pair(&generator.next(&mut random, &context, Duration::ZERO).value).0.to_string()
                })
                .collect();
            let first = keys.iter().take_while(|key| *key == "0").count();
            assert_eq!(first, max_processes(concurrency) - concurrency + 1, "{nodes} nodes");
            assert_eq!(keys[first], "1");
        }
    }
}
