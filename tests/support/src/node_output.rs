//! Output of test nodes that are written without the library.

use std::{
    io::{self, Write},
    process,
};

use serde_json::{Value, json};

/// Writes a line to stdout, and exits if the pipe is closed.
pub fn write_line(line: &str) {
    let mut stdout = io::stdout().lock();
    if writeln!(stdout, "{line}").and_then(|()| stdout.flush()).is_err() {
        process::exit(1);
    }
}

/// Sends a message with this body.
pub fn send(src: &str, dest: &str, body: &Value) {
    write_line(&json!({"src": src, "dest": dest, "body": body}).to_string());
}

/// Sends a reply with this body.
pub fn reply(src: &str, request: &Value, mut body: Value) {
    body["in_reply_to"] = request["body"]["msg_id"].clone();
    send(src, request["src"].as_str().unwrap(), &body);
}
