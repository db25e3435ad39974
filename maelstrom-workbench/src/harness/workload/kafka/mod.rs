//! The kafka workload.

mod client;
mod final_polls;
mod main_phase;
mod offsets;

use maelstrom_check::checker::{self, CheckResult, Options};

use self::{client::Client, final_polls::FinalPolls, main_phase::MainGenerator};
use super::{Domain, FinalGenerator, Generator, Next, Op, RequestBody, Session, TxnOptions, Workload};
use crate::{Value, base::history::History};

/// Clients send messages to logs, and poll the logs that they are assigned to.
///
/// It needs the feature `kafka`, which is on by default.
///
/// | operation | value | value when completed |
/// | --- | --- | --- |
/// | `send` | `[["send", key, message]]` | `[["send", key, [offset, message]]]` |
/// | `poll`, which also commits the last offset of each key | `[["poll"]]` | `[["poll", {key: [[offset, message], …]}]]` |
/// | `assign`, after which polls continue at the client's last offset, or else at the committed one, or else at 0 | `[key, …]` | the same |
/// | `crash`, after which a new client replaces this one | null | |
///
/// In the final phase each client is replaced, and polls everything from the beginning.
///
/// Of the options only the number of keys and the number of writes per key are used. The messages of each key are
/// 1, 2, 3, ….
///
/// Unlike in Maelstrom, an `assign` here has the offsets that nodes reported in the
/// field `committed`, and an indeterminate `poll` the offsets that it tried to commit.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kafka(pub TxnOptions);

impl Workload for Kafka {
    fn name(&self) -> &'static str {
        "kafka"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(MainGenerator::new(self.0))
    }

    /// Returns sends, an assign, and after an assign a poll. A client that has not been used stands for one after a crash.
    fn domain(&self, earlier: &[Op]) -> Option<Domain> {
        let sends = earlier.iter().filter(|op| op.f == "send").count();
        let send = |key: &str| {
            Op::new("send", vec![Value::List(vec!["send".into(), key.into(), (sends + 1).into()])])
        };

        let mut operations = vec![send("0"), Op::new("assign", vec!["0"])];
        if sends > 0 && self.0.key_count > 1 {
            operations.push(send("1"));
        }
        // Before that, it would ask for no log.
        if earlier.iter().any(|op| op.f == "assign") {
            operations.push(Op::new("poll", vec![Value::List(vec!["poll".into()])]));
        }
        Some(Domain::part(operations))
    }

    fn has_many_final_operations(&self) -> bool {
        true
    }

    fn session(&self) -> Option<Box<dyn Session>> {
        Some(Box::<Client>::default())
    }

    /// Returns the first request of an operation of a new client.
    fn request(&self, op: &Op) -> RequestBody {
        Client::default().first_request(op)
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        // The other operations depend on the session of their client.
        if request.get("type")?.as_str()? != "send" {
            return None;
        }

        let send = vec!["send".into(), request.get("key")?.clone(), request.get("msg")?.clone()];
        Some(Op::new("send", vec![Value::List(send)]))
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        let mut client = Client::default();
        match client.reply(op, reply)? {
            Next::Done(value) => Ok(value),
            Next::Request(_) | Next::Crash => Ok(client.value(op)),
        }
    }

    fn check(&self, history: &History, options: &Options) -> CheckResult {
        checker::check_kafka(history, options)
    }

    fn final_generator(&self, history: &History) -> Option<Box<dyn FinalGenerator>> {
        Some(Box::new(FinalPolls::new(history)))
    }

    fn is_idempotent(&self, f: &str) -> bool {
        f == "assign"
    }
}
