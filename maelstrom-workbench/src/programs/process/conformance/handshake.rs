//! Conformance checks of the `init` handshake.

use std::time::Duration;

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed, ensure},
    context::{CheckContext, line},
    errors,
    output::Message,
    session::NODE,
};
use crate::harness::handshake::{INIT_MSG_ID, init_request};

/// The time that Maelstrom needs to set up a cluster. With 25 nodes 230 ms were measured.
const SET_UP_TIME: Duration = Duration::from_millis(300);

pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "handshake",
        what: "answers `init` with `init_ok`",
        otherwise: "waits for 10 s, and ends the test: \"Expected node n3 to respond to an init message\"",
        needs: Needs::Nothing,
        check: answers_init,
    },
    Behaviour {
        name: "init-reply",
        what: "sends `init_ok` with the `src` that `init` has assigned",
        otherwise: "accepts it from any node, but stops reading from one with an unknown `src`",
        needs: Needs::Handshake,
        check: init_reply,
    },
    Behaviour {
        name: "early-send",
        what: "sends nothing to other nodes and services during set-up: until the first request after `init`, or for half a \
               second",
        otherwise: "starts all participants in parallel. Upon a message to one that does not exist yet it stops reading from \
                    the sender, and the test ends",
        needs: Needs::Handshake,
        check: early_send,
    },
];

/// Returns `init` as Maelstrom sends it.
pub(super) fn init_line(nodes: &[&str]) -> String {
    line("c0", init_request(NODE, nodes).fields(), Some(INIT_MSG_ID))
}

fn answers_init(context: &mut CheckContext<'_>) -> Checked {
    let mut session = context.start(&[NODE])?;
    session.send(&init_line(&[NODE]));
    let timeout = context.config.init_timeout;
    let is_reply = |message: &Message| message.dest == "c0" || message.kind() == Some("init_ok");
    let Some(reply) = session.find(0, timeout, is_reply)? else {
        let silence = session.describe_silence(timeout)?;
        let cause = session.examine().map(|mistake| format!("; it {}", mistake.advice()));
        return Err(Observed::Failed(silence + &cause.unwrap_or_default()));
    };
    ensure(reply.answers("c0", 1), || {
        let found = reply.body.get("in_reply_to").map_or("missing".to_owned(), ToString::to_string);
        format!("its `in_reply_to` is {found}, or its `dest` is wrong: {}", reply.shown())
    })?;
    ensure(reply.kind() == Some("init_ok"), || format!("it answers {}", reply.shown()))?;
    context.init_ok = Some(reply);
    Ok(())
}

fn init_reply(context: &mut CheckContext<'_>) -> Checked {
    let reply = context.init_ok.as_ref().expect("the handshake has succeeded");
    ensure(reply.src == NODE, || reply.shown())
}

fn early_send(context: &mut CheckContext<'_>) -> Checked {
    let nodes = ["n1", "n2", NODE];
    let mut session = context.start(&nodes)?;
    session.send(&init_line(&nodes));
    let is_to_others = |message: &Message| message.dest != NODE && !message.dest.starts_with('c');
    let early = session.find(0, SET_UP_TIME, is_to_others)?;
    early.map_or(Ok(()), |message| Err(Observed::Failed(format!("it sends {}", message.shown()))))
}

pub(super) fn early_message(context: &mut CheckContext<'_>) -> Checked {
    const OTHER: &str = "n2";
    let mut session = context.start(&[OTHER, NODE])?;
    session.send(&line(OTHER, errors::UNKNOWN, None));
    session.send(&init_line(&[OTHER, NODE]));
    let timeout = context.config.init_timeout;
    let Some(reply) = session.find(0, timeout, |message| message.answers("c0", 1))? else {
        return Err(Observed::Failed(session.describe_silence(timeout)?));
    };
    ensure(reply.kind() == Some("init_ok"), || format!("it answers `init` with {}", reply.shown()))
}
