//! Conformance checks with different JSON encodings of messages.

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed, ensure},
    context::{CheckContext, line, object},
    errors,
    output::shown,
    session::{CLIENT, NODE},
};
use crate::{Value, harness::workload::Op};

pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "key-order",
        what: "reads a message whatever the order of its keys",
        otherwise: "does not guarantee an order",
        needs: Needs::Answers,
        check: key_order,
    },
    Behaviour {
        name: "envelope-id",
        what: "accepts the field `id` beside `src`, `dest` and `body`",
        otherwise: "sends an `id` with every message",
        needs: Needs::Answers,
        check: |context| {
            request_as(context, |fields, msg_id| {
                let rest = line(CLIENT, fields, Some(msg_id));
                format!(r#"{{"id":{},{}"#, 1000 + msg_id, &rest[1..])
            })
        },
    },
    Behaviour {
        name: "more-in-body",
        what: "accepts unknown fields in the body",
        otherwise: "sends none today",
        needs: Needs::Answers,
        check: more_in_body,
    },
    Behaviour {
        name: "long-line",
        what: "accepts a message of 1 MiB",
        otherwise: "has no limit: messages with all values of a long test can be this long. Many line readers stop at \
                    64 KiB",
        needs: Needs::Answers,
        check: long_line,
    },
    Behaviour {
        name: "text",
        what: "returns text unchanged: escapes, accents, emoji, line breaks",
        otherwise: "compares the characters, regardless of escapes",
        needs: Needs::Echo,
        check: text,
    },
];

/// Sends a known request, encoded from the fields of its body and its `msg_id`.
fn request_as(context: &mut CheckContext<'_>, encode: impl Fn(&str, u64) -> String) -> Checked {
    context.with_session(|context, session| {
        let (fields, msg_id) = (context.known_request(), session.msg_id());
        context.request(session, msg_id, &encode(&fields, msg_id)).map(drop)
    })
}

fn key_order(context: &mut CheckContext<'_>) -> Checked {
    request_as(context, |fields, msg_id| {
        let body = sorted(fields, msg_id, false);
        format!(r#"{{"body":{body},"dest":"{NODE}","src":"{CLIENT}"}}"#)
    })?;
    request_as(context, |fields, msg_id| {
        let body = sorted(fields, msg_id, true);
        format!(r#"{{"dest":"{NODE}","body":{body},"src":"{CLIENT}"}}"#)
    })
}

/// Returns a body with its fields in alphabetical order, or reversed.
fn sorted(fields: &str, msg_id: u64, reversed: bool) -> String {
    let Value::Object(fields) = object(&format!(r#"{fields},"msg_id":{msg_id}"#)) else {
        unreachable!("it was written as one")
    };
    let mut fields: Vec<_> =
        fields.iter().map(|(name, value)| format!("{}:{value}", Value::from(name.as_str()))).collect();
    if reversed {
        fields.reverse();
    }
    format!("{{{}}}", fields.join(","))
}

fn more_in_body(context: &mut CheckContext<'_>) -> Checked {
    let checked = request_as(context, |fields, msg_id| {
        line(CLIENT, &format!(r#""trace":{{"a":[1,null]}},{fields}"#), Some(msg_id))
    });
    context.accepts_unknown_fields = checked.is_ok();
    checked.map_err(|outcome| match outcome {
        Observed::Failed(detail) => Observed::Note(detail),
        other => other,
    })
}

/// Sends a request that the node accepts otherwise, so that only its length matters.
fn long_line(context: &mut CheckContext<'_>) -> Checked {
    let long = "0123456789abcdef".repeat(1 << 16);
    if context.obstacle(Needs::Echo).is_ok() {
        return returns_unchanged(context, &[format!(r#""{long}""#)]);
    }
    context.with_session(|context, session| {
        let fields = match (context.answers_unknown, context.accepts_unknown_fields) {
            (true, _) => errors::UNKNOWN.to_owned(),
            (false, true) => context.known_request(),
            (false, false) => return Err(Observed::Untried("the node accepts no request that can be long")),
        };
        let msg_id = session.msg_id();
        let request = line(CLIENT, &format!(r#"{fields},"long":"{long}""#), Some(msg_id));
        context.request(session, msg_id, &request)?;
        context.still_answers(session)
    })
}

fn text(context: &mut CheckContext<'_>) -> Checked {
    let texts = [
        r#""""#,
        r#""é ü 漢字 😀 \u2028""#,
        r#""\u00e9 \ud83d\ude00 \u0041""#,
        r#""\" \\ \/ \b \f \n \r \t""#,
        r#""{\"src\":\"c2\"}""#,
    ];
    returns_unchanged(context, &texts.map(str::to_owned))
}

/// Checks that the node returns these JSON values unchanged.
fn returns_unchanged(context: &mut CheckContext<'_>, values: &[String]) -> Checked {
    context.with_session(|context, session| {
        let mut wrong = Vec::new();
        for text in values {
            let msg_id = session.msg_id();
            let request = line(CLIENT, &format!(r#""type":"echo","echo":{text}"#), Some(msg_id));
            let reply = context.request(session, msg_id, &request)?;
            ensure(reply.kind() != Some("error"), || {
                format!("it refuses {}: {}", shown(text), reply.shown())
            })?;
            let value: Value = text.parse().expect("it is valid JSON");
            let op = Op::new("echo", value.clone());
            let is_valid = context.workload().response(&op, &reply.body).is_ok();
            ensure(is_valid, || format!("it answers {} with {}", shown(text), reply.shown()))?;
            let back = reply.body.get("echo").cloned().unwrap_or_default();
            if back != value {
                wrong.push(format!("{} is returned as {}", shown(text), shown(&back.to_string())));
            }
        }
        ensure(wrong.is_empty(), || wrong.join("; "))
    })
}
