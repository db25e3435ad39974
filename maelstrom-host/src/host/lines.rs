//! Converts between the payloads of requests and the JSON lines of a node. Values pass through as text, so
//! that no number is rounded.

use std::{borrow::Cow, collections::BTreeMap};

use maelstrom::{
    Error, Result,
    driver_api::{OwnedJson, RawJson, once::KEYED, wrapper::METRICS},
};
use serde::{Deserialize, Deserializer};
use serde_json::json;

use super::process::TAIL_BYTES;
use crate::transport::names::is_inbox;

/// The sender of `init`.
pub(super) const STARTER: &str = "host";
/// The sender name under which the host asks for a member's status. Like the prefixes below, it contains a space, so no node or
/// client can have this name.
pub(super) const WATCHER: &str = "the host";
pub(super) const PROBER: &str = "the probe";
/// The prefix of an operator's name. The operator's inbox follows it.
pub(super) const OPERATOR: &str = "operator ";
/// The prefix of the name of a client that asks for the OpenAPI document. Such a request is left out of the
/// metrics and of the node's health.
pub(super) const READER: &str = "reader ";

/// A JSON object whose values are not parsed.
type Fields<'j> = BTreeMap<Cow<'j, str>, RawJson<'j>>;

/// A message of the node.
#[derive(Deserialize)]
pub(super) struct Line<'l> {
    #[serde(borrow)]
    pub(super) dest: Cow<'l, str>,
    #[serde(borrow)]
    body: Option<RawJson<'l>>,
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
    Reader { inbox: &'l str },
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
        let inbox_after = |prefix| self.dest.strip_prefix(prefix).filter(|inbox| is_inbox(inbox));

        match (inbox_after(OPERATOR), inbox_after(READER)) {
            (Some(inbox), _) => Receiver::Operator { inbox },
            (_, Some(inbox)) => Receiver::Reader { inbox },
            _ if is_inbox(&self.dest) => Receiver::Client,
            _ if self.dest == WATCHER => Receiver::Watcher,
            _ if self.dest == PROBER => Receiver::Prober,
            _ if self.dest == METRICS => Receiver::Metrics,
            _ => Receiver::Node,
        }
    }

    pub(super) fn body(&self) -> Result<&'l str> {
        self.body.map(RawJson::get).ok_or_else(|| Error::malformed_request("it has no `body`"))
    }
}

/// Returns the line for a request of this type to the node `id`, or an error if the payload is not a JSON object.
///
/// Clients must not be able to send what only nodes may send. So the host chooses the sender; the message is
/// not a reply; its type is the given one, which a transport can restrict; and the result is a single line.
pub(super) fn request_line(sender: &str, id: &str, kind: &str, payload: &[u8]) -> Result<String> {
    match usual_keyed_line(sender, id, kind, payload) {
        Some(line) => Ok(line),
        None => any_request_line(sender, id, kind, payload),
    }
}

/// Makes the line in one pass, if the request has exactly the fields that our clients send, and nothing needs escaping.
fn usual_keyed_line(sender: &str, id: &str, kind: &str, payload: &[u8]) -> Option<String> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Keyed<'k> {
        #[serde(rename = "type")]
        _kind: &'k str,
        key: RawJson<'k>,
        request: RawJson<'k>,
        #[serde(borrow, default, deserialize_with = "present")]
        http: Option<RawJson<'k>>,
    }

    /// Deserializes an optional field so that a JSON `null` becomes `Some`, unlike an absent field.
    fn present<'k, D: Deserializer<'k>>(value: D) -> Result<Option<RawJson<'k>>, D::Error> {
        Deserialize::deserialize(value).map(Some)
    }

    let has_line_break = payload.contains(&b'\n') || payload.contains(&b'\r');
    if kind != KEYED || !payload.starts_with(b"{") || has_line_break || !is_plain(sender) || !is_plain(id) {
        return None;
    }

    let Keyed { key, request, http, .. } = serde_json::from_str(str::from_utf8(payload).ok()?).ok()?;
    let header = r#"","body":{"type":"$once","msg_id":1,"key":"#;
    Some(
        [
            r#"{"src":""#,
            sender,
            r#"","dest":""#,
            id,
            header,
            key.get(),
            r#","request":"#,
            request.get(),
            http.map_or("", |_| r#","http":"#),
            http.map_or("", RawJson::get),
            "}}",
        ]
        .concat(),
    )
}

/// Whether JSON writes a name as it is.
fn is_plain(name: &str) -> bool {
    name.bytes().all(|byte| byte >= b' ' && byte != b'"' && byte != b'\\')
}

/// Returns the receiver of a line that begins as our runtime writes it, without reading its body.
pub(super) fn usual_receiver<'l>(line: &'l [u8], sender: &str) -> Option<&'l str> {
    let beginning = [r#"{"src":""#, sender, r#"","dest":""#];
    let rest = beginning.iter().try_fold(line, |rest, piece| rest.strip_prefix(piece.as_bytes()))?;
    let end = rest.iter().position(|byte| *byte == b'"')?;

    str::from_utf8(&rest[..end]).ok().filter(|name| is_plain(name))
}

/// Returns the values of the fields `dest` near both ends of a line that is too long to be read. A field within the body may be among them.
pub(super) fn possible_receivers(line: &[u8]) -> impl Iterator<Item = String> {
    let value_of_dest = |text: &[u8]| {
        let value = text.strip_prefix(br#""dest""#)?.trim_ascii_start().strip_prefix(b":")?;
        String::deserialize(&mut serde_json::Deserializer::from_slice(value)).ok()
    };

    let kept = TAIL_BYTES.min(line.len());
    let ends = [&line[..kept], &line[line.len() - kept..]];
    ends.into_iter().flat_map(move |end| (0..kept).filter_map(move |start| value_of_dest(&end[start..])))
}

fn any_request_line(sender: &str, id: &str, kind: &str, payload: &[u8]) -> Result<String> {
    let mut body = read_fields(payload)?;
    let (kind, msg_id) = (OwnedJson::of(kind)?, OwnedJson::of(&1)?);
    body.insert("type".into(), kind.as_raw());
    body.insert("msg_id".into(), msg_id.as_raw());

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
/// The key has no field or header, because a receiver that ignored it there would run each attempt.
pub(super) fn wrap_if_keyed<'r>(kind: &'r str, payload: &'r [u8]) -> Result<(&'r str, Cow<'r, [u8]>)> {
    let is_array = payload.trim_ascii_start().starts_with(b"[");
    let pair = is_array.then(|| serde_json::from_slice::<[RawJson<'_>; 2]>(payload));
    let Some(Ok([key, fields])) = pair else { return Ok((kind, payload.into())) };

    let kind = OwnedJson::of(kind)?;
    let mut request = read_fields(fields.get().as_bytes())?;
    request.insert("type".into(), kind.as_raw());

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
    // Only an escape could hide the word.
    if !body.contains("error") && !body.contains("\\u") {
        return None;
    }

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

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    const NAMES: [&str; 6] = ["n1", "_INBOX.7", "é", r#"c1","src":"n2"#, "a\\", "a\nb"];
    const FIELDS: [&str; 9] =
        ["type", "key", "request", "msg_id", "in_reply_to", "Type", r"k\u0065y", "generated", "http"];
    const VALUES: [&str; 8] =
        [r#""$once""#, r#""init""#, r#""a\"}}""#, r#"["s",1]"#, "null", "7", r#"{"type":"put"}"#, "{\n}"];

    /// Returns a keyed request, which often has a further field, a missing one, or a wrong byte.
    fn draw_payload(rng: &mut fastrand::Rng) -> Vec<u8> {
        let mut names = FIELDS[..3].to_vec();
        names.retain(|_| rng.u8(..10) > 0);
        names.extend(rng.choice(FIELDS).filter(|_| rng.u8(..4) == 0));
        rng.shuffle(&mut names);

        let fields: Vec<String> =
            names.iter().map(|name| format!(r#""{name}":{}"#, rng.choice(VALUES).unwrap())).collect();
        let mut payload = format!("{{{}}}", fields.join(",")).into_bytes();

        if rng.bool() {
            payload.insert(rng.usize(..=payload.len()), *rng.choice(b"\n\r\t \"\\{}[],:\0\xff").unwrap());
        }
        payload
    }

    #[test]
    fn both_ways_to_a_line_give_the_same_message() {
        let rng = &mut fastrand::Rng::with_seed(1);
        let mut usual = 0;

        for _ in 0..100_000 {
            let [sender, id] = [(); 2].map(|()| rng.choice(NAMES).unwrap());
            let kind = rng.choice([KEYED, KEYED, "put"]).unwrap();
            let payload = draw_payload(rng);

            let Some(line) = usual_keyed_line(sender, id, kind, &payload) else { continue };
            let other = any_request_line(sender, id, kind, &payload).unwrap();

            assert_eq!(line.parse::<Value>().unwrap(), other.parse::<Value>().unwrap());
            assert!(!line.contains(['\n', '\r']), "{line}");
            usual += 1;
        }
        assert!(usual > 500, "{usual}");
    }

    #[test]
    fn both_ways_to_the_receiver_agree() {
        for (index, name) in NAMES.into_iter().enumerate() {
            let line = any_request_line("n0", name, "put", br#"{"dest":"n9"}"#).unwrap();
            let read = Line::read(line.as_bytes()).unwrap();

            assert_eq!(usual_receiver(line.as_bytes(), "n0"), (index < 3).then_some(&*read.dest));
        }
    }

    #[test]
    fn an_escaped_error_is_an_error() {
        assert!(error_of(r#"{"type":"\u0065rror","code":11}"#).is_some());
    }
}
