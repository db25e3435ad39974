//! Converts the JSON body of an HTTP request into the fields of a message, and reads the fields of a reply.

use std::{collections::BTreeMap, fmt};

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{
    base::{error::Error, wire::RawJson},
    delivery::idempotency::check_key,
};

/// The maximum size of a request's body, in bytes.
pub const MAX_BODY: usize = 1 << 20;

/// The fields of a body that only the cluster sets.
const HEADER: [&str; 3] = ["type", "msg_id", "in_reply_to"];

/// A JSON object whose values are not parsed.
pub type Fields<'t> = BTreeMap<String, RawJson<'t>>;

/// Why a client may not send a request.
#[derive(Debug)]
pub enum BadCall {
    /// The request is an `init`, which only the cluster may send.
    Init,
    /// The request's body is not a JSON object.
    NoObject(serde_json::Error),
    /// The request's body has this reserved field.
    Reserved(String),
}

impl fmt::Display for BadCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Init => f.write_str("a client can't send `init`: each node gets it when it starts"),
            Self::NoObject(error) if error.is_data() => {
                f.write_str("the body has to be a JSON object, or empty")
            }
            Self::NoObject(error) => write!(f, "the body is not valid JSON: {error}"),
            Self::Reserved(name) => {
                write!(f, "leave `{name}` out of the body: the server sets the type and the ids")
            }
        }
    }
}

/// Returns the JSON fields of a request's body, including `type`, without the surrounding braces. `json` is
/// the HTTP body, which is an object or blank.
#[doc(alias = "request_fields")]
pub fn request_members(kind: &str, json: &[u8]) -> Result<String, BadCall> {
    if kind == "init" {
        return Err(BadCall::Init);
    }

    // Editors on Windows write this mark, which RFC 8259 lets a reader ignore.
    let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
    let json = if json.trim_ascii().is_empty() { b"{}" } else { json };
    let mut fields: Fields<'_> = serde_json::from_slice(json).map_err(BadCall::NoObject)?;
    if field::<String>(&fields, "type").is_some_and(|repeated| repeated == kind) {
        fields.remove("type");
    }

    // Go's JSON ignores the case of names.
    let is_reserved = |name: &&String| HEADER.iter().any(|reserved| name.eq_ignore_ascii_case(reserved));
    if let Some(name) = fields.keys().find(is_reserved) {
        return Err(BadCall::Reserved(name.clone()));
    }

    // In JSON a line break can only be white space.
    Ok(members(&kind.into(), &fields).replace(['\n', '\r'], " "))
}

/// Fails unless a message of this type can have this idempotency key.
pub fn check_key_of(kind: &str, is_one_way: bool, key: &str) -> Result<(), Error> {
    check_key(key)?;

    if is_one_way {
        let text = format!("`{kind}` is a one-way message, which can't have an idempotency key");
        return Err(Error::malformed_request(text));
    }
    Ok(())
}

/// Returns a field, if it has this type.
pub fn field<T: DeserializeOwned>(fields: &Fields<'_>, name: &str) -> Option<T> {
    serde_json::from_str(fields.get(name)?.get()).ok()
}

/// Returns the JSON fields of a body with this type, without the ids and the surrounding braces.
pub(super) fn members(kind: &Value, fields: &Fields<'_>) -> String {
    let mut text = format!(r#""type":{kind}"#);

    for (name, value) in fields.iter().filter(|(name, _)| !HEADER.contains(&name.as_str())) {
        text.extend([",", &Value::from(name.as_str()).to_string(), ":", value.get()]);
    }
    text
}
