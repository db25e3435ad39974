//! The names of reliable messages, which travel in batches of one type.

use std::borrow::Cow;

use maelstrom::{RawMessage, RawPayload, driver_api::once::KEYED};
use serde_json::{Map, Value};

use super::message_kind;
use crate::base::{envelope::parse_object, keyed::without_key};

/// The type of a batch of `#[message(reliable)]`s.
pub(crate) const RELIABLE: &str = "$reliable";
/// The type of its acknowledgement.
const ACKNOWLEDGEMENT: &str = "$reliable_ack";

/// The number of different types that name a batch.
const MAX_TYPES: usize = 4;

/// Returns what explanations call a message: its [kind](message_kind), or the types that it [carries](carried_types).
/// Schedules and strategies rely on the kind.
pub(crate) fn message_name(line: &str) -> Cow<'_, str> {
    let kind = message_kind(line);
    carried_types(&kind, line).map_or(kind, Cow::Owned)
}

/// Returns the types in a message of this kind, as `debit+credit`, if it is a batch that has any, or a request with a key.
pub(crate) fn carried_types(kind: &str, line: &str) -> Option<String> {
    if kind == KEYED {
        return Some(without_key(line)?.kind().to_owned());
    }
    if kind != RELIABLE {
        return None;
    }

    let message = RawMessage::from_line(line).ok()?;
    types_in(message.body.payload.text("messages")?)
}

/// Lists the distinct types of the reliable messages in a batch, given the JSON text of its field `messages`.
pub(crate) fn types_in(messages: &str) -> Option<String> {
    let payloads: Vec<RawPayload<'_>> = serde_json::from_str(messages).ok()?;

    let mut types = Vec::new();
    for kind in payloads.iter().map(RawPayload::kind) {
        if types.len() < MAX_TYPES && !types.contains(&kind) {
            types.push(kind);
        }
    }
    (!types.is_empty()).then(|| types.join("+"))
}

/// Returns the fields of a batch or an acknowledgement, except the ids of streams. Its `kind` may list the carried types.
pub(crate) fn without_streams(kind: &str, fields: &str) -> Option<Map<String, Value>> {
    if !matches!(kind.split('/').next(), Some(RELIABLE | ACKNOWLEDGEMENT)) {
        return None;
    }

    let mut fields = parse_object(fields)?;
    fields.retain(|name, _| !matches!(name.as_str(), "stream" | "replaces" | "follows"));
    Some(fields)
}
