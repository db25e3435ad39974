//! The unique-ids workload.

use maelstrom_check::checker::{self, CheckResult, Options};

use super::{Domain, Generator, GeneratorContext, Op, RequestBody, Workload, fields};
use crate::{
    Value,
    base::{history::History, random::Stream},
};

/// Clients request ids, which must all differ.
#[derive(Clone, Copy, Debug, Default)]
pub struct UniqueIds;

impl Workload for UniqueIds {
    fn name(&self) -> &'static str {
        "unique-ids"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(|_: &mut Stream, _: &GeneratorContext| Op::new("generate", Value::Null))
    }

    fn domain(&self, _earlier: &[Op]) -> Option<Domain> {
        Some(Domain::whole([Op::new("generate", Value::Null)]))
    }

    fn request(&self, _op: &Op) -> RequestBody {
        RequestBody::new().with("type", "generate")
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        match request.get("type")?.as_str()? {
            "generate" => Some(Op::new("generate", Value::Null)),
            _ => None,
        }
    }

    fn response(&self, _op: &Op, reply: &Value) -> Result<Value, String> {
        fields(reply, "generate_ok", ["id"]).map(|[id]| id.clone())
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_unique_ids(history, options)
    }

    fn has_reusable_clients(&self) -> bool {
        true
    }
}
