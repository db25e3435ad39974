//! The loop that people usually write: owned messages, serde's `tag` and `flatten`, and the line-buffered stdout, which
//! writes each reply by itself. Unlike the tuned loops, it serves several workloads. Frozen, see [`super`].

use std::{
    collections::BTreeSet,
    io::{self, Write},
};

use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Message {
    src: String,
    dest: String,
    body: Body,
}

#[derive(Serialize, Deserialize)]
struct Body {
    msg_id: Option<u64>,
    in_reply_to: Option<u64>,
    #[serde(flatten)]
    payload: Payload,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Payload {
    Init,
    InitOk,
    Echo { echo: String },
    EchoOk { echo: String },
    Topology,
    TopologyOk,
    Broadcast { message: u64 },
    BroadcastOk,
    Read,
    ReadOk { messages: BTreeSet<u64> },
    Store { values: Vec<u64> },
    StoreOk,
    Load,
    LoadOk { values: Vec<u64> },
}

pub(crate) fn run() -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    let mut seen = BTreeSet::new();
    let mut stored = Vec::new();

    for (msg_id, line) in (0..).zip(io::stdin().lines()) {
        let Message { src, dest, body } = serde_json::from_str(&line?)?;
        let payload = match body.payload {
            Payload::Init => Payload::InitOk,
            Payload::Echo { echo } => Payload::EchoOk { echo },
            Payload::Topology => Payload::TopologyOk,
            Payload::Broadcast { message } => {
                seen.insert(message);
                Payload::BroadcastOk
            }
            Payload::Read => Payload::ReadOk { messages: seen.clone() },
            Payload::Store { values } => {
                stored = values;
                Payload::StoreOk
            }
            Payload::Load => Payload::LoadOk { values: stored.clone() },
            _ => continue,
        };

        let body = Body { msg_id: Some(msg_id), in_reply_to: body.msg_id, payload };
        serde_json::to_writer(&mut stdout, &Message { src: dest, dest: src, body })?;
        stdout.write_all(b"\n")?;
    }
    Ok(())
}
