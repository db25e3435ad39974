//! The broadcast workload.

use maelstrom_check::checker::{CheckResult, Options, check_set_full};

use super::{
    Domain, Generator, Op, RequestBody, Workload, fields,
    g_set::{list, take_list},
    generator::{add_or_read, count_up},
};
use crate::{Value, base::history::History, harness::network::topology::Topology};

/// Clients broadcast the numbers 0, 1, 2, … and read which have arrived. In the end all nodes must have all of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Broadcast;

impl Workload for Broadcast {
    fn name(&self) -> &'static str {
        "broadcast"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(add_or_read("broadcast", count_up()))
    }

    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        Some(Domain::of_set("broadcast", earlier))
    }

    fn request(&self, op: &Op) -> RequestBody {
        match &*op.f {
            "read" => RequestBody::new().with("type", "read"),
            _ => RequestBody::new().with("type", "broadcast").with("message", &op.value),
        }
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        match request.get("type")?.as_str()? {
            "read" => Some(Op::new("read", Value::Null)),
            "broadcast" => Some(Op::new("broadcast", request.get("message")?.clone())),
            _ => None,
        }
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        match &*op.f {
            "read" => list(reply, "messages").cloned(),
            _ => fields(reply, "broadcast_ok", []).map(|[]| op.value.clone()),
        }
    }

    fn take_response(&self, op: &Op, reply: &mut Value) -> Result<Value, String> {
        if op.f == "read" { take_list(reply, "messages") } else { self.response(op, reply) }
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        check_set_full("broadcast", history, options)
    }

    fn set_up(&self, nodes: &[String], topology: Topology) -> Option<(RequestBody, &'static str)> {
        let body = RequestBody::new().with("type", "topology").with("topology", topology.to_json(nodes));
        Some((body, "topology_ok"))
    }

    fn final_op(&self) -> Option<Op> {
        Some(Op::new("read", Value::Null).as_final())
    }

    fn is_idempotent(&self, f: &str) -> bool {
        f == "read"
    }
}
