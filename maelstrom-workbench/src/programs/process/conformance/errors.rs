//! Conformance checks with unknown and malformed requests, and with unexpected messages.

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed, ensure},
    context::{CheckContext, line, object},
    handshake,
    session::CLIENT,
};
use crate::Value;

/// The body of a message that no node knows.
pub(super) const UNKNOWN: &str = r#""type":"no_such_type","with":[1,"two"]"#;

pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "unknown-type",
        what: "answers a request of unknown type with error 10",
        otherwise: "defines this code (not supported). Without a reply the client waits 5 s, and the outcome is unknown. \
                    The test ends if the node crashes",
        needs: Needs::Handshake,
        check: unknown_request,
    },
    Behaviour {
        name: "unknown-message",
        what: "ignores a message of unknown type without `msg_id`",
        otherwise: "delivers unexpected answers: two nodes may answer each other forever. The test ends if the node crashes",
        needs: Needs::Answers,
        check: |context| ignores(context, &[&line(CLIENT, UNKNOWN, None)], "a message without `msg_id`"),
    },
    Behaviour {
        name: "early-message",
        what: "accepts a message of another node before `init`",
        otherwise: "initialises all nodes at once, so that messages of a faster one may come first. Without `init_ok` the test ends",
        needs: Needs::SurvivesUnknown,
        check: handshake::early_message,
    },
    Behaviour {
        name: "missing-fields",
        what: "answers a request without its fields with error 12 (malformed request)",
        otherwise: "sends none, but your other nodes may. The test ends if the node crashes",
        needs: Needs::WorkloadAnswers,
        check: missing_fields,
    },
    Behaviour {
        name: "stray-reply",
        what: "ignores unexpected replies",
        otherwise: "delivers late replies of services and nodes. The test ends if the node crashes",
        needs: Needs::SurvivesUnknown,
        check: stray_reply,
    },
];

fn unknown_request(context: &mut CheckContext<'_>) -> Checked {
    context.with_session(|context, session| {
        let msg_id = session.msg_id();
        let request = line(CLIENT, UNKNOWN, Some(msg_id));
        let reply = context.request(session, msg_id, &request)?;
        context.answers_unknown = true;
        let is_right = reply.kind() == Some("error") && reply.code() == Some(10);
        ensure(is_right, || format!("it answers {}", reply.shown()))?;
        let still_answers = context.still_answers(session);
        context.answers_unknown = still_answers.is_ok();
        still_answers?;
        match reply.body.get("text") {
            Some(Value::String(_)) => Ok(()),
            _ => {
                Err(Observed::Remark(format!("without a `text` that explains the error: {}", reply.shown())))
            }
        }
    })
}

fn ignores(context: &mut CheckContext<'_>, lines: &[&str], kind: &str) -> Checked {
    context.with_session(|context, session| {
        let answer = context.send_unanswered(session, lines);
        context.survives_unknown = answer.is_ok();
        answer?
            .map_or(Ok(()), |answer| Err(Observed::Failed(format!("it answers {kind}: {}", answer.shown()))))
    })
}

fn stray_reply(context: &mut CheckContext<'_>) -> Checked {
    let read = line("seq-kv", r#""type":"read_ok","value":1,"in_reply_to":471100"#, None);
    let error = line("lin-kv", r#""type":"error","code":22,"text":"too late","in_reply_to":471101"#, None);
    // Of a type that the node can't have requested, and with a `msg_id`, as in replies of nodes.
    let other = line(CLIENT, r#""type":"no_such_type_ok","in_reply_to":471102"#, Some(471_103));
    ignores(context, &[&read, &error, &other], "a reply")
}

fn missing_fields(context: &mut CheckContext<'_>) -> Checked {
    let workload = context.workload();
    let requests = context.exchanges.iter().map(|exchange| object(workload.request(&exchange.op).fields()));
    let with_fields = requests.filter(|request| matches!(request, Value::Object(fields) if fields.len() > 1));
    let kinds: Vec<Value> = with_fields.filter_map(|request| request.get("type").cloned()).collect();
    context.with_session(|context, session| {
        let mut note = None;
        for kind in kinds {
            let msg_id = session.msg_id();
            let request = line(CLIENT, &format!(r#""type":{kind}"#), Some(msg_id));
            let reply = context.request(session, msg_id, &request)?;
            match (reply.kind(), reply.code()) {
                (Some("error"), Some(12)) => {}
                (Some("error"), _) => {
                    note = Some(format!("it answers with another error: {}", reply.shown()));
                }
                _ => note = Some(format!("it accepts the request: {}", reply.shown())),
            }
            context.still_answers(session)?;
        }
        note.map_or(Ok(()), |note| Err(Observed::Note(note)))
    })
}
