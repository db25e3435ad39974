//! Operations in a node's own types.

use std::sync::Arc;

use maelstrom_check::checker::{CheckResult, Options, Verdict};

use super::{Generator, GeneratorContext, Op, RequestBody, Workload};
use crate::{
    Value,
    base::{
        history::{History, declared_fields},
        random::Stream,
    },
};

/// A function that checks a history, given the field by which operations are independent.
pub(crate) type CheckModel = fn(&History, Option<&str>, &Options) -> CheckResult;

/// The workload of a protocol that is tested in the types of its node. An operation is a request: `f` is its type, and the
/// values are the fields of the request and of the reply.
#[derive(Clone)]
pub(crate) struct Typed {
    /// The name of the node's type.
    pub(crate) name: &'static str,
    pub(crate) model: Option<CheckModel>,
    pub(crate) independent_by: Option<String>,
    /// Creates a generator of operations, if not only scenarios have some.
    pub(crate) load: Option<Arc<dyn Fn() -> Box<dyn Generator> + Send + Sync>>,
}

impl Workload for Typed {
    fn name(&self) -> &'static str {
        self.name
    }

    fn generator(&self) -> Box<dyn Generator> {
        match &self.load {
            Some(load) => load(),
            None => Box::new(|_: &mut Stream, _: &GeneratorContext| unreachable!("the rate is zero")),
        }
    }

    fn request(&self, op: &Op) -> RequestBody {
        let body = RequestBody::new().with("type", &op.f);
        let Value::Object(fields) = &op.value else { return body };
        fields.iter().fold(body, |body, (name, value)| body.with(name, value))
    }

    fn response(&self, _: &Op, reply: &Value) -> Result<Value, String> {
        Ok(declared_fields(reply.clone()))
    }

    fn has_optional_operations(&self) -> bool {
        true
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        match self.model {
            Some(check) => check(history, self.independent_by.as_deref(), options),
            None => CheckResult::new(Verdict::Valid, [("model", Value::Null)]),
        }
    }
}
