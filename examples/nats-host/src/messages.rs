//! The conversion between NATS payloads and the lines of a node. Values pass through as text, so that no number is rounded.

use std::collections::BTreeMap;

use async_nats::Error;
use serde_json::{
    json,
    value::{RawValue, to_raw_value},
};

/// Clients receive replies on subjects that begin with this.
pub const INBOX: &str = "_INBOX.";
/// What the server replaces such a subject with if the client has another account.
const FOREIGN_INBOX: &str = "_R_.";

// Maelstrom's error codes.
pub const NOT_SUPPORTED: u32 = 10;
pub const MALFORMED_REQUEST: u32 = 12;
pub const CRASH: u32 = 13;

/// A JSON object whose values are not parsed.
type Fields<'j> = BTreeMap<String, &'j RawValue>;

/// Returns whether a subject is one for replies. The runtime knows a client by such a name.
pub fn is_inbox(subject: &str) -> bool {
    subject.starts_with(INBOX) || subject.starts_with(FOREIGN_INBOX)
}

/// Fails if a node's id can't be the end of its subject, or would be taken for a client.
pub fn check_id(id: &str) -> Result<(), Error> {
    let is_special =
        |letter: char| letter.is_whitespace() || letter.is_control() || matches!(letter, '*' | '>');

    if id.contains(is_special) || id.split('.').any(str::is_empty) || is_inbox(id) {
        let rule = format!(
            "no blanks, `*` or `>`, no empty part between dots, and no `{INBOX}` or `{FOREIGN_INBOX}` at its beginning"
        );
        return Err(format!("{id:?} can't be the id of a node: an id has {rule}").into());
    }
    Ok(())
}

/// Returns the line for a client's request of this type to the node `id`, or an error if the payload is not a JSON object.
///
/// Clients must not be able to send what only nodes may send. So the sender is an inbox, and never a node; the message is
/// no reply; its type is that of the subject, which the server can restrict; and the result is a single line.
pub fn request_line(inbox: &str, id: &str, kind: &str, payload: &[u8]) -> Result<String, Error> {
    let (kind, msg_id) = (to_raw_value(kind)?, to_raw_value(&1)?);

    let mut body = read_fields(payload)?;

    // The JSON of some languages ignores case.
    let header = ["type", "msg_id", "in_reply_to"];
    body.retain(|name, _| !header.iter().any(|own| name.eq_ignore_ascii_case(own)));
    body.insert("type".to_owned(), &kind);
    body.insert("msg_id".to_owned(), &msg_id);

    // In valid JSON, a line break is only white space between tokens.
    let body = serde_json::to_string(&body)?.replace(['\n', '\r'], " ");
    Ok(format!(r#"{{"src":{},"dest":{},"body":{body}}}"#, json!(inbox), json!(id)))
}

/// Returns the subject and the payload for a line of a node: for a client only the body, for another node the whole message.
pub fn route(line: &[u8]) -> Result<(String, &[u8]), Error> {
    let message = read_fields(line)?;
    let field = |name| message.get(name).map(|value| value.get()).ok_or(format!("it has no `{name}`"));

    let dest: String = serde_json::from_str(field("dest")?)?;
    if is_inbox(&dest) { Ok((dest, field("body")?.as_bytes())) } else { Ok((format!("node.{dest}"), line)) }
}

/// Returns the body of an error, as a node would write it.
pub fn error_reply(code: u32, text: &str) -> String {
    json!({"type": "error", "code": code, "text": text, "in_reply_to": 1}).to_string()
}

fn read_fields(json: &[u8]) -> Result<Fields<'_>, Error> {
    // The parser's error would quote a string, however long it is.
    if !json.trim_ascii_start().starts_with(b"{") {
        return Err("it does not begin with `{`".into());
    }
    Ok(serde_json::from_slice(json)?)
}
