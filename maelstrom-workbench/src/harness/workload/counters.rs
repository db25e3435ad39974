//! The pn-counter and g-counter workloads.

use std::time::Duration;

use maelstrom_check::checker::{CheckResult, Options, check_counter};

use super::{
    Domain, Generator, GeneratorContext, Op, RequestBody, Workload, fields, fields_without_maps,
    generator::add_or_read,
};
use crate::{
    Value,
    base::{history::History, random::Stream},
};

/// Clients add numbers from −5 to 4 to a counter, and read it.
#[derive(Clone, Copy, Debug, Default)]
pub struct PnCounter;

/// Like [`PnCounter`], without negative numbers.
#[derive(Clone, Copy, Debug, Default)]
pub struct GCounter;

impl Workload for PnCounter {
    fn name(&self) -> &'static str {
        "pn-counter"
    }

    fn generator(&self) -> Box<dyn Generator> {
        let delta = |random: &mut Stream| i64::try_from(random.below(10)).expect("it is below ten") - 5;
        Box::new(add_or_read("add", move |random| delta(random).into()))
    }

    fn domain(&self, _earlier: &[Op]) -> Option<Domain> {
        Some(Domain::part([Op::new("add", 2), Op::new("add", -1), Op::new("read", Value::Null)]))
    }

    fn request(&self, op: &Op) -> RequestBody {
        match &*op.f {
            "read" => RequestBody::new().with("type", "read"),
            _ => RequestBody::new().with("delta", &op.value).with("type", "add"),
        }
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        match request.get("type")?.as_str()? {
            "read" => Some(Op::new("read", Value::Null)),
            "add" => Some(Op::new("add", request.get("delta")?.clone())),
            _ => None,
        }
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        if op.f != "read" {
            return fields(reply, "add_ok", []).map(|[]| op.value.clone());
        }
        let [value] = fields_without_maps(reply, "read_ok", ["value"])?;
        match value {
            Value::Float(_) => {
                Err("its `value` has a decimal point or an exponent, expected an integer".to_owned())
            }
            _ if value.as_integer().is_none() => Err(format!("its `value` is {value}, expected an integer")),
            _ => Ok(value.clone()),
        }
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        check_counter(history, options)
    }

    fn final_op(&self) -> Option<Op> {
        Some(Op::new("read", Value::Null).as_final())
    }

    fn has_definite_errors(&self) -> bool {
        false
    }
}

impl Workload for GCounter {
    fn name(&self) -> &'static str {
        "g-counter"
    }

    /// The operations of a pn-counter without those that subtract.
    fn generator(&self) -> Box<dyn Generator> {
        let mut all = PnCounter.generator();
        Box::new(move |random: &mut Stream, context: &GeneratorContext| {
            loop {
                let op = all.next(random, context, Duration::ZERO);
                if op.value >= Value::from(0) || op.value.is_null() {
                    return op;
                }
            }
        })
    }

    fn domain(&self, _earlier: &[Op]) -> Option<Domain> {
        Some(Domain::part([Op::new("add", 1), Op::new("add", 2), Op::new("read", Value::Null)]))
    }

    fn request(&self, op: &Op) -> RequestBody {
        PnCounter.request(op)
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        PnCounter.operation_of(request)
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        PnCounter.response(op, reply)
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        PnCounter.check(history, options)
    }

    fn final_op(&self) -> Option<Op> {
        PnCounter.final_op()
    }

    fn has_definite_errors(&self) -> bool {
        PnCounter.has_definite_errors()
    }
}
