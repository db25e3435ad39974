//! Converts an operation to the request that invokes it, and a reply to the operation's completion.
//!
//! An operation is either one of a workload, which writes its request and reads its reply, or a *call* in the
//! node's own types, whose values are the fields of its messages.

use super::reply::{ErrorClass, ErrorReply, answer_of, type_of};
use crate::{
    Difference, Value,
    base::{
        history::{Kind, MALFORMED_REPLY, NO_REPLY, Operation, declared_fields},
        keyed::KeyedCall,
    },
    harness::{
        network::Address,
        workload::{Op, RequestBody, Session, Workload},
    },
};

/// The ends and the id of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestHeader {
    pub(crate) client: Address,
    pub(crate) node: usize,
    pub(crate) msg_id: u64,
}

/// A request, with the operation that the checker will see for it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Invocation {
    pub(crate) op: Op,
    pub(crate) request: RequestBody,
}

/// The end of an operation, as the history records it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Completion {
    Ok(Value),
    /// The operation did not take effect.
    Fail {
        error: Value,
    },
    /// The operation may have taken effect, or may still do so.
    Info {
        error: Option<Value>,
    },
}

/// Reads replies as the clients of a workload do.
#[derive(Clone, Copy)]
pub(crate) struct ReplyReader<'w> {
    pub(crate) workload: &'w dyn Workload,
    /// Whether to read them exactly as Maelstrom does.
    pub(crate) compat: bool,
}

/// Returns the operation of a call, given the body of its request. A key is no part of it.
pub(crate) fn op_of_call(request: Value) -> Op {
    let request = KeyedCall::of(&request).map_or(request, |call| call.request);
    let f = type_of(&request).unwrap_or_default().to_owned();
    Op { f: f.into(), value: declared_fields(request), is_final: false }
}

/// Returns what is wrong with the reply that a history's entry records, if it was malformed.
pub(crate) fn malformed_reason(completion: &Operation) -> Option<&str> {
    match completion.error.as_ref()?.as_list()? {
        [name, reason, ..] if name.as_str() == Some(MALFORMED_REPLY) => reason.as_str(),
        _ => None,
    }
}

impl Invocation {
    pub(crate) fn new(workload: &dyn Workload, op: Op) -> Self {
        Self { request: workload.request(&op), op }
    }
}

impl Completion {
    /// Returns the completion of a call, given the body of its reply.
    pub(crate) fn of_call(reply: Value) -> Self {
        let Some(error) = ErrorReply::of(&reply) else { return Self::Ok(declared_fields(reply)) };
        let mut completion = Self::of_error(error);

        if let Self::Fail { error: Value::List(parts) } | Self::Info { error: Some(Value::List(parts)) } =
            &mut completion
        {
            parts.extend(Some(answer_of(reply).data).filter(|data| !data.is_null()));
        }
        completion
    }

    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::Ok(_) => Kind::Ok,
            Self::Fail { .. } => Kind::Fail,
            Self::Info { .. } => Kind::Info,
        }
    }

    /// Returns the name under which a history has its error.
    pub(crate) fn error_name(&self) -> Option<&str> {
        let (Self::Fail { error } | Self::Info { error: Some(error) }) = self else { return None };
        error.as_str().or_else(|| error.as_list()?.first()?.as_str())
    }

    fn of_error(error: ErrorReply<'_>) -> Self {
        match error.class() {
            ErrorClass::Result | ErrorClass::Definite => Self::Fail { error: error.to_recorded() },
            ErrorClass::Indefinite => Self::Info { error: Some(error.to_recorded()) },
        }
    }
}

impl ReplyReader<'_> {
    /// Returns the completion of an operation of a single request.
    pub(crate) fn complete(self, op: &Op, reply: Value) -> Completion {
        match self.read(op, reply, |body| self.workload.take_response(op, body)) {
            Ok(value) => Completion::Ok(value),
            Err(completion) => completion,
        }
    }

    /// Passes a successful reply to `parse`. An error or a malformed reply ends the operation instead.
    pub(crate) fn read<T>(
        self,
        op: &Op,
        mut reply: Value,
        parse: impl FnOnce(&mut Value) -> Result<T, String>,
    ) -> Result<T, Completion> {
        if let Some(error) = ErrorReply::of(&reply) {
            return Err(self.error(op, error));
        }

        parse(&mut reply).map_err(|reason| {
            let error = Value::List(vec![MALFORMED_REPLY.into(), reason.into(), reply]);
            Completion::Info { error: Some(error) }
        })
    }

    /// Tells a session of an error that has ended its operation. Returns what Maelstrom would have done instead.
    pub(crate) fn end_in(
        self,
        session: &mut dyn Session,
        op: &Op,
        completion: &Completion,
    ) -> Option<Difference> {
        if completion.kind() == Kind::Fail && !self.compat { session.refused(op) } else { None }
    }

    pub(crate) fn timed_out(self, op: &Op) -> Completion {
        self.indefinite(op, NO_REPLY.into())
    }

    fn error(self, op: &Op, error: ErrorReply<'_>) -> Completion {
        // In some workloads Maelstrom treats definite errors as indefinite ones.
        let ignores_class = self.compat && !self.workload.has_definite_errors();

        if ignores_class || error.class() == ErrorClass::Indefinite {
            self.indefinite(op, error.to_recorded())
        } else {
            Completion::of_error(error)
        }
    }

    fn indefinite(self, op: &Op, error: Value) -> Completion {
        // An operation that changes nothing can count as failed, since it does not matter whether it was
        // executed.
        if self.workload.has_definite_errors() && self.workload.is_idempotent(&op.f) {
            Completion::Fail { error }
        } else {
            Completion::Info { error: Some(error) }
        }
    }
}

#[cfg(all(test, feature = "txn"))]
mod tests {
    use test_support::random::Stream;

    use super::*;
    use crate::harness::workload::{Broadcast, GSet, TxnListAppend};

    #[test]
    fn moving_a_result_out_of_a_reply_gives_the_same_completion_as_copying_it() {
        let integers = Value::from_iter(0..40).to_string();
        let txn = format!(r#"[["r",1,{integers}],["append",1,40]]"#);
        let values = [&integers, &txn, "[]", "null", "7", "{}", r#"[7,7,-1,1.0,"7",18446744073709551616]"#];
        let further_fields = ["", "", "", r#","msg_id":3"#, r#","msg_id":"3""#, r#","other":1"#];
        let kinds: [(&dyn Workload, _, _, _); 5] = [
            (&Broadcast, "read", "read_ok", "messages"),
            (&Broadcast, "broadcast", "broadcast_ok", "in_reply_to"),
            (&GSet, "read", "read_ok", "value"),
            (&GSet, "add", "add_ok", "in_reply_to"),
            (&TxnListAppend::default(), "txn", "txn_ok", "txn"),
        ];

        let mut random = Stream::new(0, "replies");
        for (workload, f, kind, field) in kinds {
            let (reader, op) = (ReplyReader { workload, compat: false }, Op::new(f, 7));
            let mut successes = 0;

            for _ in 0..400 {
                let mut pick = |choices: &[&str]| choices[random.index(choices.len())].to_owned();
                let (kind, field) = (pick(&[kind, kind, "error", "other_ok"]), pick(&[field, field, "list"]));
                let text =
                    format!(r#"{{"type":"{kind}","{field}":{}{}}}"#, pick(&values), pick(&further_fields));
                let reply: Value = text.parse().unwrap();

                let copied = reader.read(&op, reply.clone(), |body| workload.response(&op, body));
                successes += usize::from(copied.is_ok());
                assert_eq!(
                    reader.complete(&op, reply),
                    copied.map_or_else(|end| end, Completion::Ok),
                    "{text}"
                );
            }
            assert!((10..200).contains(&successes), "{f} of {workload:?}: {successes}");
        }
    }
}
