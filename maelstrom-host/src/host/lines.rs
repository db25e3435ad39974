//! The conversion between the payloads of requests and the lines of a node. Values pass through as text, so that no number is rounded.

use std::{borrow::Cow, collections::BTreeMap};

use maelstrom::{
    __private::{once::KEYED, wrapper::METRICS},
    Error, Result,
};
use serde::Deserialize;
use serde_json::{
    json,
    value::{RawValue, to_raw_value},
};

use crate::transport::names::is_inbox;

/// The sender of `init`.
pub(super) const STARTER: &str = "host";
/// The name under which the host asks for a member's status. Like the next ones it has a blank, so no node or client can have it.
pub(super) const WATCHER: &str = "the host";
pub(super) const PROBER: &str = "the probe";
/// An operator's name is this and its inbox.
pub(super) const OPERATOR: &str = "operator ";

/// A JSON object whose values are not parsed.
type Fields<'j> = BTreeMap<Cow<'j, str>, &'j RawValue>;

/// A message of the node.
#[derive(Deserialize)]
pub(super) struct Line<'l> {
    #[serde(borrow)]
    pub(super) dest: Cow<'l, str>,
    #[serde(borrow)]
    body: Option<&'l RawValue>,
}

/// A body, of which only the type is read.
#[derive(Deserialize)]
pub(super) struct Typed<'b> {
    #[serde(borrow, rename = "type")]
    pub(super) kind: Cow<'b, str>,
}

pub(super) enum Receiver<'l> {
    Client,
    Operator { inbox: &'l str },
    Watcher,
    Prober,
    Metrics,
    Node,
}

impl<'l> Line<'l> {
    pub(super) fn read(line: &'l [u8]) -> Result<Self> {
        require_object(line)?;
        Ok(serde_json::from_slice(line)?)
    }

    pub(super) fn receiver(&self) -> Receiver<'_> {
        match self.dest.strip_prefix(OPERATOR) {
            Some(inbox) if is_inbox(inbox) => Receiver::Operator { inbox },
            _ if is_inbox(&self.dest) => Receiver::Client,
            _ if self.dest == WATCHER => Receiver::Watcher,
            _ if self.dest == PROBER => Receiver::Prober,
            _ if self.dest == METRICS => Receiver::Metrics,
            _ => Receiver::Node,
        }
    }

    pub(super) fn body(&self) -> Result<&'l str> {
        self.body.map(RawValue::get).ok_or_else(|| Error::malformed_request("it has no `body`"))
    }
}

/// Returns the line for a request of this type to the node `id`, or an error if the payload is not a JSON object.
///
/// Clients must not be able to send what only nodes may send. So the host chooses the sender; the message is no reply; its type
/// is the given one, which a transport can restrict; and the result is a single line.
pub(super) fn request_line(sender: &str, id: &str, kind: &str, payload: &[u8]) -> Result<String> {
    let mut body = read_fields(payload)?;
    let (kind, msg_id) = (to_raw_value(kind)?, to_raw_value(&1)?);
    body.insert("type".into(), &kind);
    body.insert("msg_id".into(), &msg_id);

    let mut line = format!(r#"{{"src":{},"dest":{},"body":"#, json!(sender), json!(id)).into_bytes();
    serde_json::to_writer(&mut line, &body)?;
    line.push(b'}');

    // In valid JSON, a line break is only white space between tokens.
    for byte in line.iter_mut().filter(|byte| matches!(byte, b'\n' | b'\r')) {
        *byte = b' ';
    }
    String::from_utf8(line).map_err(Error::crash)
}

/// Returns the type and the payload that a node gets for a client's request. `[KEY, FIELDS]` becomes a `$once`, whose request has the
/// given type.
///
/// An earlier host refuses an array. It would ignore a key in a field or a header, and run each attempt.
pub(super) fn wrap_if_keyed<'r>(kind: &'r str, payload: &'r [u8]) -> Result<(&'r str, Cow<'r, [u8]>)> {
    let is_array = payload.trim_ascii_start().starts_with(b"[");
    let pair = is_array.then(|| serde_json::from_slice::<[&RawValue; 2]>(payload));
    let Some(Ok([key, fields])) = pair else { return Ok((kind, payload.into())) };

    let kind = to_raw_value(kind)?;
    let mut request = read_fields(fields.get().as_bytes())?;
    request.insert("type".into(), &kind);

    let keyed = format!(r#"{{"key":{key},"request":{}}}"#, serde_json::to_string(&request)?);
    Ok((KEYED, keyed.into_bytes().into()))
}

/// Returns the body of an error, as a node would write it.
pub fn error_body(error: &Error) -> String {
    json!({"type": "error", "code": error.code().number(), "text": error.text(), "in_reply_to": 1})
        .to_string()
}

/// Returns the error that a body is, if it is one.
pub(super) fn error_of(body: &str) -> Option<Error> {
    let is_error = serde_json::from_str(body).is_ok_and(|Typed { kind }| kind == "error");
    is_error.then(|| serde_json::from_str(body).unwrap_or_else(Error::from))
}

pub(super) fn is_reply(body: &str) -> bool {
    serde_json::from_str(body).is_ok_and(|fields: Fields<'_>| fields.contains_key("in_reply_to"))
}

/// Returns the fields of a request, without those that only the host sets. An empty payload has none.
fn read_fields(payload: &[u8]) -> Result<Fields<'_>> {
    if payload.trim_ascii().is_empty() {
        return Ok(Fields::new());
    }

    let read = || {
        require_object(payload)?;
        Ok(serde_json::from_slice::<Fields<'_>>(payload)?)
    };
    let mut fields = read().map_err(|error: Error| {
        Error::malformed_request(format_args!("the payload must be a JSON object: {}", error.text()))
    })?;

    // The JSON of some languages ignores case.
    let header = ["type", "msg_id", "in_reply_to"];
    fields.retain(|name, _| !header.iter().any(|own| name.eq_ignore_ascii_case(own)));
    Ok(fields)
}

fn require_object(json: &[u8]) -> Result<()> {
    // The parser's error would quote a string, however long it is.
    if json.trim_ascii_start().starts_with(b"{") {
        Ok(())
    } else {
        Err(Error::malformed_request("it does not begin with `{`"))
    }
}
