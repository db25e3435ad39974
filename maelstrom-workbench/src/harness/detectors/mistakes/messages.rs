//! Detects messages that are delivered, but can't mean what their sender intended.

use super::{Mistake, shown_name};
use crate::{
    Value,
    harness::{checker::format, reply::type_of},
};

/// Finds a request that a service does not understand as it was meant.
pub(super) fn check_service_request(node: usize, service: &str, body: &Value) -> Option<Mistake> {
    let (what, fix) = find_flaw(service, body)?;
    Some(Mistake::new(node, format!("sent {service} {what}"), fix))
}

/// Finds an error reply whose code no client can read.
pub(super) fn check_error_code(node: usize, body: &Value) -> Option<Mistake> {
    if type_of(body) != Some("error") || body.get("code").and_then(Value::as_integer).is_some() {
        return None;
    }

    let description = "replied with an error that has no integer `code`, so its operation may have happened";
    let fix = "add one of Maelstrom's error codes, such as 20 for a key that does not exist";
    Some(Mistake::new(node, description, fix))
}

/// Returns what is wrong with a request to a service, and the fix. Services take a missing field for null, and ignore an
/// unknown one.
fn find_flaw(service: &str, body: &Value) -> Option<(String, &'static str)> {
    const CREATE: &str = "create_if_not_exists";

    let kind = type_of(body).unwrap_or_default();
    let (names, fix): (&[&str], _) = match (service == "lin-tso", kind) {
        (false, "read") => {
            (&["key", "msg_id"], "a `read` has a `key`, and a `msg_id` by which to match the reply")
        }
        (false, "write") => (&["key", "value"], "a `write` has a `key` and a `value`"),
        (false, "cas") => (&["key", "from", "to"], "a `cas` has a `key`, `from` and `to`"),
        (true, "ts") => (&["msg_id"], "a `ts` has a `msg_id` by which to match the reply"),
        _ if body.get("in_reply_to").is_some() => {
            return Some(("a reply".to_owned(), "do not reply to replies"));
        }
        _ => {
            let what = match body.get("type") {
                Some(kind) => format!("a request of type {}", format::value(kind)),
                None => "a request without a `type`".to_owned(),
            };
            return Some((what, "the stores take `read`, `write` and `cas`, and lin-tso takes `ts`"));
        }
    };

    if let Some(missing) = names.iter().find(|name| body.get(name).is_none()) {
        return Some((format!("a `{kind}` without `{missing}`"), fix));
    }

    let (Value::Object(fields), "cas") = (body, kind) else { return None };
    let similar = fields.keys().find(|name| *name != CREATE && name.to_lowercase().contains("create"))?;
    let what = format!("a `{kind}` with `{}`, which is ignored", shown_name(similar));
    Some((what, "the option of `cas` is called `create_if_not_exists`"))
}
