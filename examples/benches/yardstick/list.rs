//! A register that holds a list of integers, written by hand. Frozen, see [`super`].

use std::io;

use serde::{Deserialize, Serialize};

use super::{InitOk, Reply, Request, serve, write_reply};

#[derive(Deserialize)]
struct Body<'a> {
    #[serde(rename = "type")]
    kind: &'a str,
    msg_id: u64,
    #[serde(default)]
    values: Vec<u64>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "store_ok")]
struct StoreOk {
    msg_id: u64,
    in_reply_to: u64,
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "load_ok")]
struct LoadOk<'a> {
    values: &'a [u64],
    msg_id: u64,
    in_reply_to: u64,
}

pub(crate) fn run() -> io::Result<()> {
    let mut msg_id = 0;
    let mut values = Vec::new();
    serve(|line, output| {
        let Request { src, dest, body } = serde_json::from_str::<Request<'_, Body<'_>>>(line)?;
        let in_reply_to = body.msg_id;
        match body.kind {
            "store" => {
                values = body.values;
                write_reply(output, &Reply { src: dest, dest: src, body: StoreOk { msg_id, in_reply_to } })?;
            }
            "load" => {
                let body = LoadOk { values: &values, msg_id, in_reply_to };
                write_reply(output, &Reply { src: dest, dest: src, body })?;
            }
            "init" => {
                write_reply(output, &Reply { src: dest, dest: src, body: InitOk { msg_id, in_reply_to } })?;
            }
            _ => return Ok(()),
        }
        msg_id += 1;
        Ok(())
    })
}
