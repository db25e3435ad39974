//! Operations that use a node's own Rust types, rather than those of a Maelstrom workload.

use std::sync::Arc;

use maelstrom_check::checker::{CheckResult, Options, Verdict};

use crate::{
    Value,
    base::{
        history::{History, Operation, declared_fields},
        random::Stream,
    },
    harness::{
        checker::{ModelReplay, StartModel, check_with},
        detectors::one_way::OneWayEffects,
        workload::{Generator, GeneratorContext, Op, RequestBody, Workload},
    },
};

/// Why a test proves nothing whose model has got no operation.
pub(crate) const IDLE_MODEL: &str = "all operations are outside the model, so it has checked nothing";

/// The workload of a protocol that is tested in the types of its node. An operation is a request: `f` is its type, and the
/// values are the fields of the request and of the reply.
#[derive(Clone)]
pub(crate) struct Typed {
    /// The name of the node's type.
    pub(crate) name: &'static str,
    pub(crate) model: Option<StartModel>,
    pub(crate) independent_by: Option<String>,
    /// The types of the requests that the model does not get.
    pub(crate) outside_model: Vec<String>,
    /// Creates a generator of operations, if not only scenarios have some.
    pub(crate) load: Option<Arc<dyn Fn() -> Box<dyn Generator> + Send + Sync>>,
    /// What the runs of one test have shown of its one-way messages, if that is watched.
    pub(crate) one_way: Option<Arc<OneWayEffects>>,
}

impl Typed {
    /// Returns a workload without a load.
    pub(crate) fn new(name: &'static str, model: Option<StartModel>) -> Self {
        Self { name, model, independent_by: None, outside_model: Vec::new(), load: None, one_way: None }
    }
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

    fn has_model_of(&self, kind: &str) -> bool {
        self.model.is_some() && self.outside_model.iter().all(|f| f != kind)
    }

    fn model_refuses(
        &self,
        history: &History,
        further: &[(Op, &str)],
        kind: &str,
        counts: &dyn Fn(&str) -> bool,
    ) -> bool {
        self.model.filter(|_| self.has_model_of(kind)).is_some_and(|start| {
            ModelReplay::new(start, history, self.independent_by.as_deref()).refuses(further, kind, counts)
        })
    }

    fn has_repeatable_load(&self) -> bool {
        self.load.is_some()
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        let Some(start) = self.model else {
            return CheckResult::new(Verdict::Valid, [("model", Value::Null)]);
        };

        let is_outside = |invocation: &Operation| self.outside_model.iter().any(|f| **f == *invocation.f);
        let inside = (!self.outside_model.is_empty()).then(|| history.without_operations(is_outside));

        if inside.as_ref().is_some_and(|inside| inside.outline().client_operations().next().is_none()) {
            return CheckResult::new(Verdict::Unknown, [("model", Value::Null)])
                .explain(Some(IDLE_MODEL.to_owned()));
        }

        let (history, independent_by) = (inside.as_ref().unwrap_or(history), self.independent_by.as_deref());
        let result = check_with(start, history, independent_by, options);

        if let Some(one_way) = self.one_way.as_ref().filter(|_| result.verdict() == Verdict::Valid) {
            one_way.observe(start, history, independent_by, options);
        }
        result
    }
}
