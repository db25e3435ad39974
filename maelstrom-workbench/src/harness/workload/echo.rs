//! The echo workload.

use std::collections::BTreeSet;

use maelstrom_check::checker::{self, CheckResult, Options};

use super::{Domain, Generator, GeneratorContext, Op, RequestBody, Workload, fields_without_maps};
use crate::{
    Value,
    base::{history::History, random::Stream},
};

/// Clients send texts, and expect them back.
#[derive(Clone, Copy, Debug, Default)]
pub struct Echo;

impl Workload for Echo {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(|random: &mut Stream, _: &GeneratorContext| {
            Op::new("echo", format!("Please echo {}", random.below(128)))
        })
    }

    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        let texts = BTreeSet::from([0, earlier.len()]);
        Some(Domain::part(texts.into_iter().map(|text| Op::new("echo", format!("Please echo {text}")))))
    }

    fn request(&self, op: &Op) -> RequestBody {
        RequestBody::new().with("echo", &op.value).with("type", "echo")
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        match request.get("type")?.as_str()? {
            "echo" => Some(Op::new("echo", request.get("echo")?.clone())),
            _ => None,
        }
    }

    fn response(&self, _op: &Op, reply: &Value) -> Result<Value, String> {
        fields_without_maps(reply, "echo_ok", ["echo"]).map(|_| reply.clone())
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_echo(history, options)
    }
}
