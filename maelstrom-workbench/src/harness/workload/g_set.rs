//! The g-set workload.

use maelstrom_check::checker::{CheckResult, Options, check_set_full};

use super::{
    Domain, Generator, Op, RequestBody, Workload, fields, fields_without_maps,
    generator::{add_or_read, count_up},
    take_field,
};
use crate::{Value, base::history::History};

/// Clients add the numbers 0, 1, 2, … to a grow-only set, and read it.
#[derive(Clone, Copy, Debug, Default)]
pub struct GSet;

impl Workload for GSet {
    fn name(&self) -> &'static str {
        "g-set"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(add_or_read("add", count_up()))
    }

    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        Some(Domain::of_set("add", earlier))
    }

    fn request(&self, op: &Op) -> RequestBody {
        match &*op.f {
            "read" => RequestBody::new().with("type", "read"),
            _ => RequestBody::new().with("element", &op.value).with("type", "add"),
        }
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        match request.get("type")?.as_str()? {
            "read" => Some(Op::new("read", Value::Null)),
            "add" => Some(Op::new("add", request.get("element")?.clone())),
            _ => None,
        }
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        match &*op.f {
            "read" => list(reply, "value").cloned(),
            _ => fields(reply, "add_ok", []).map(|[]| op.value.clone()),
        }
    }

    fn take_response(&self, op: &Op, reply: &mut Value) -> Result<Value, String> {
        if op.f == "read" { take_list(reply, "value") } else { self.response(op, reply) }
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        check_set_full("add", history, options)
    }

    fn final_op(&self) -> Option<Op> {
        Some(Op::new("read", Value::Null).as_final())
    }

    fn has_definite_errors(&self) -> bool {
        false
    }
}

/// Returns the list `name` of a `read_ok`. Like Maelstrom, accepts null for an empty list.
pub(super) fn list<'r>(reply: &'r Value, name: &str) -> Result<&'r Value, String> {
    let [list] = fields_without_maps(reply, "read_ok", [name])?;
    if list.as_list().is_some() || list.is_null() {
        Ok(list)
    } else {
        Err(format!("its `{name}` is not a list"))
    }
}

/// Like [`list`], but moves the list out of the reply.
pub(super) fn take_list(reply: &mut Value, name: &str) -> Result<Value, String> {
    list(reply, name)?;
    Ok(take_field(reply, name))
}
