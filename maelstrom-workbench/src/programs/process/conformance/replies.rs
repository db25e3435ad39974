//! Conformance checks of the replies to a workload's requests.

use std::collections::BTreeSet;

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed, ensure},
    context::{CheckContext, line},
    output::Message,
    session::CLIENT,
};
use crate::{Value, harness::workload::Op};

pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "set-up",
        what: "answers the request with which the workload sets up each node",
        otherwise: "waits for 5 s, and ends the test",
        needs: Needs::SetUp,
        check: set_up,
    },
    Behaviour {
        name: "request",
        what: "answers each kind of request of the workload",
        otherwise: "waits for 5 s, and the outcome of the operation is unknown. Without any success the test is invalid",
        needs: Needs::Workload,
        check: request,
    },
    Behaviour {
        name: "reply-dest",
        what: "sends replies to the `src` of the request",
        otherwise: "delivers it to another client, or stops reading from the node if there is none",
        needs: Needs::Workload,
        check: reply_dest,
    },
    Behaviour {
        name: "in-reply-to",
        what: "sends replies with the `msg_id` of the request as the integer `in_reply_to`",
        otherwise: "ignores the reply, so that the operation times out",
        needs: Needs::Workload,
        check: in_reply_to,
    },
    Behaviour {
        name: "reply-body",
        what: "sends replies whose body is an object with a string `type`",
        otherwise: "stops reading from the node, or the outcome of the operation is unknown",
        needs: Needs::Workload,
        check: reply_body,
    },
    Behaviour {
        name: "reply-fields",
        what: "sends replies with exactly the type and fields of the workload",
        otherwise: "reports \"Malformed RPC response\", and the outcome of the operation is unknown",
        needs: Needs::Workload,
        check: |context| {
            let checked = reply_fields(context);
            context.has_valid_replies = matches!(checked, Ok(()) | Err(Observed::Remark(_)));
            checked
        },
    },
];

pub(super) struct Exchange {
    pub(super) op: Op,
    msg_id: u64,
    reply: Message,
}

fn set_up(context: &mut CheckContext<'_>) -> Checked {
    let (request, kind) = context.set_up().expect("it is checked only with a set-up");
    let mut session = context.start_up()?;
    session.send(&line("c1", request.fields(), Some(1)));
    let timeout = context.config.reply_timeout;
    let Some(reply) = session.find(0, timeout, |message| message.answers("c1", 1))? else {
        return Err(Observed::Failed(session.describe_silence(timeout)?));
    };
    ensure(reply.kind() == Some(kind), || format!("{} is not a `{kind}`", reply.shown()))?;
    context.session = Some(session);
    Ok(())
}

/// Sends an operation of each likely kind, and keeps what looks like a reply.
fn request(context: &mut CheckContext<'_>) -> Checked {
    context.with_session(|context, session| {
        let mut kinds = BTreeSet::new();
        for _ in 0..64 {
            let op = context.op();
            if !kinds.insert(op.f.clone()) {
                continue;
            }
            let (msg_id, from) = (session.msg_id(), session.received.len());
            let request = line(CLIENT, context.workload().request(&op).fields(), Some(msg_id));
            session.send(&request);
            let timeout = context.config.reply_timeout;
            let reply = session.find(from, timeout, |message| looks_like_reply(message, msg_id))?;
            let Some(reply) = reply else {
                let silence = session.describe_silence(timeout)?;
                return Err(Observed::Failed(format!("{silence} to {request}")));
            };
            context.exchanges.push(Exchange { op, msg_id, reply });
        }
        let is_valid = |exchange: &Exchange| exchange.reply.answers(CLIENT, exchange.msg_id);
        context.answers_workload = context.exchanges.iter().all(is_valid);
        Ok(())
    })
}

/// Whether a message has the client as its destination, or the `msg_id` of the request in any form.
fn looks_like_reply(message: &Message, msg_id: u64) -> bool {
    let in_reply_to = message.body.get("in_reply_to");
    message.dest == CLIENT
        || in_reply_to.is_some_and(|id| id.to_string().trim_matches('"') == msg_id.to_string())
}

/// Fails at the first reply that is wrong.
fn check_replies(context: &CheckContext<'_>, wrong: impl Fn(&Exchange) -> Option<String>) -> Checked {
    if context.exchanges.is_empty() {
        return Err(Observed::Untried("the workload's requests get no reply"));
    }
    context.exchanges.iter().try_for_each(|exchange| match wrong(exchange) {
        Some(wrong) => Err(Observed::Failed(format!("{wrong}: {}", exchange.reply.shown()))),
        None => Ok(()),
    })
}

fn reply_dest(context: &mut CheckContext<'_>) -> Checked {
    check_replies(context, |Exchange { reply, .. }| {
        (reply.dest != CLIENT).then(|| format!("the request came from {CLIENT}"))
    })
}

fn in_reply_to(context: &mut CheckContext<'_>) -> Checked {
    check_replies(context, |Exchange { msg_id, reply, .. }| match reply.body.get("in_reply_to") {
        Some(id) if *id == Value::from(*msg_id) => None,
        Some(id) => Some(format!("it is {id} instead of {msg_id}")),
        None => Some(format!("it is missing; the request's `msg_id` is {msg_id}")),
    })
}

fn reply_body(context: &mut CheckContext<'_>) -> Checked {
    check_replies(context, |Exchange { reply, .. }| match (&reply.body, reply.kind()) {
        (Value::Object(_), Some(_)) => None,
        (Value::Object(_), None) => Some("its `type` is missing, or not a string".to_owned()),
        _ => Some("its body is not an object".to_owned()),
    })
}

fn reply_fields(context: &CheckContext<'_>) -> Checked {
    let (workload, mut error) = (context.workload(), None);
    for Exchange { op, reply, .. } in &context.exchanges {
        if reply.kind() != Some("error") {
            continue;
        }
        let code = reply.code();
        ensure(code.is_some(), || format!("the error has no integer `code`: {}", reply.shown()))?;
        ensure(code != Some(10), || {
            let (f, name, reply) = (&op.f, workload.name(), reply.shown());
            format!("it does not support `{f}`; is `{name}` the right workload? {reply}")
        })?;
        error.get_or_insert_with(|| format!("it answers `{}` with {}", op.f, reply.shown()));
    }
    check_replies(context, |Exchange { op, reply, .. }| {
        if reply.kind() == Some("error") { None } else { workload.response(op, &reply.body).err() }
    })?;
    error.map_or(Ok(()), |error| Err(Observed::Remark(error)))
}
