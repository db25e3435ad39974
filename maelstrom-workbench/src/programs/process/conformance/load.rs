//! Conformance checks with many concurrent requests.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed},
    context::{CheckContext, QUIET_TIME, line},
    output::Message,
};
use crate::Value;

const CLIENTS: u64 = 10;
const REQUESTS_PER_CLIENT: u64 = 20;

pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "burst",
        what: "answers each of 200 concurrent requests of ten clients once",
        otherwise: "lets requests without a reply time out. A second reply, to a client that has ended, makes it stop reading \
                    from the node",
        needs: Needs::Answers,
        check: burst,
    },
    Behaviour {
        name: "own-msg-ids",
        what: "gives its replies no `msg_id`, or unique integers",
        otherwise: "rejects a reply whose `msg_id` is not an integer, and does not check that they are unique",
        needs: Needs::Answers,
        check: own_msg_ids,
    },
];

fn burst(context: &mut CheckContext<'_>) -> Checked {
    let timeout = context.config.reply_timeout;
    context.with_session(|context, session| {
        let from = session.received.len();
        let mut open = BTreeSet::new();
        let base = session.msg_id();
        for k in 0..REQUESTS_PER_CLIENT {
            for client in 0..CLIENTS {
                // Each client has its own count, so that numbers repeat.
                let (client, msg_id) = (format!("c{}", 10 + client), base + k);
                session.send(&line(&client, &context.known_request(), Some(msg_id)));
                open.insert((client, msg_id));
            }
        }
        let mut counts: BTreeMap<(String, u64), usize> = BTreeMap::new();
        session.find(from, timeout, |message| {
            if let Some(request) = answered(message) {
                open.remove(&request);
            }
            open.is_empty()
        })?;
        if let Some((client, msg_id)) = open.first() {
            return Err(Observed::Failed(format!(
                "{} of {} have no reply, such as `msg_id` {msg_id} of {client}: {}",
                open.len(),
                CLIENTS * REQUESTS_PER_CLIENT,
                session.describe_silence(timeout)?,
            )));
        }
        // Second replies probably follow at once.
        session.find(session.received.len(), QUIET_TIME, |_| false)?;
        for message in &session.received[from..] {
            if let Some(request) = answered(message) {
                *counts.entry(request).or_default() += 1;
            }
        }
        context.load_replies = session.received[from..].to_vec();
        let twice = counts.iter().filter(|(_, count)| **count > 1);
        match (twice.clone().count(), twice.into_iter().next()) {
            (more, Some(((client, msg_id), count))) => Err(Observed::Failed(format!(
                "{more} have several replies, such as `msg_id` {msg_id} of {client}, which has {count}"
            ))),
            _ => Ok(()),
        }
    })
}

/// Returns the client and the `msg_id` of the request that a message answers.
fn answered(message: &Message) -> Option<(String, u64)> {
    let id = message.body.get("in_reply_to")?.as_integer()?.as_i64()?;
    Some((message.dest.clone(), u64::try_from(id).ok()?))
}

fn own_msg_ids(context: &mut CheckContext<'_>) -> Checked {
    let mut known: BTreeSet<&Value> = BTreeSet::new();
    for message in &context.load_replies {
        let Some(id) = message.body.get("msg_id") else { continue };
        if id.as_integer().is_none() {
            return Err(Observed::Failed(format!("{id} is not an integer: {}", message.shown())));
        }
        if !known.insert(id) {
            return Err(Observed::Note(format!("{id} is used twice: {}", message.shown())));
        }
    }
    match (context.load_replies.is_empty(), known.is_empty()) {
        (true, _) => Err(Observed::Untried("some of many requests are not answered")),
        (false, true) => Err(Observed::Remark("they have none".to_owned())),
        (false, false) => Ok(()),
    }
}
