//! Extracts the fields of a reply, or describes what is wrong with it.

use maelstrom_check::__private::abridged;

use crate::Value;

/// Where the runtime puts a returned value that has neither a name nor fields of its own.
const UNNAMED_VALUE: &str = "$value";
/// An unknown field may be any key of a map. Reasons are abridged, and a long key would crowd out the advice.
const MAX_CHARS_OF_NAME: usize = 40;

/// What a workload accepts in the fields of a reply.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Any,
    NoMaps,
}

/// Returns the named fields of a reply's body.
///
/// # Errors
/// If the body does not have this type and exactly these fields (besides `in_reply_to` and an optional integer `msg_id`).
/// Maelstrom's schemas require the same.
pub fn fields<'r, const N: usize>(
    reply: &'r Value,
    kind: &str,
    names: [&str; N],
) -> Result<[&'r Value; N], String> {
    read(reply, kind, names, Content::Any)
}

/// Like [`fields`], where a map would be wrong in any place, so that no error advises to move one.
pub(super) fn fields_without_maps<'r, const N: usize>(
    reply: &'r Value,
    kind: &str,
    names: [&str; N],
) -> Result<[&'r Value; N], String> {
    read(reply, kind, names, Content::NoMaps)
}

/// Moves a field out of a reply's body. Returns null if there is no such field.
pub(super) fn take_field(reply: &mut Value, name: &str) -> Value {
    let Value::Object(body) = reply else { return Value::Null };
    body.remove(name).unwrap_or_default()
}

fn read<'r, const N: usize>(
    reply: &'r Value,
    kind: &str,
    names: [&str; N],
    content: Content,
) -> Result<[&'r Value; N], String> {
    let Value::Object(body) = reply else { return Err("the body is not an object".to_owned()) };
    if body.get("type").and_then(Value::as_str) != Some(kind) {
        let found = body.get("type").unwrap_or(&Value::Null);
        return Err(format!("its type is {found}, expected \"{kind}\""));
    }

    let is_known = |name: &str| ["type", "in_reply_to", "msg_id"].contains(&name) || names.contains(&name);
    let unknown = body.keys().map(String::as_str).find(|name| !is_known(name));

    let mut found = [reply; N];
    for (field, name) in found.iter_mut().zip(names) {
        *field = body
            .get(name)
            .ok_or_else(|| describe_missing(name, unknown) + &advice(&names, unknown, content))?;
    }

    if let Some(unknown) = unknown {
        return Err(format!("it has the field `{unknown}`, which a {kind} does not have: leave it out"));
    }
    if let Some(msg_id) = body.get("msg_id").filter(|msg_id| msg_id.as_integer().is_none()) {
        return Err(format!("its `msg_id` is {msg_id}: make it an integer, or leave it out"));
    }
    Ok(found)
}

fn describe_missing(name: &str, unknown: Option<&str>) -> String {
    match unknown {
        Some(unknown) => {
            format!("it has the field `{}` instead of `{name}`", abridged(unknown, MAX_CHARS_OF_NAME))
        }
        None => format!("the field `{name}` is missing"),
    }
}

/// Names the fix for a handler without `reply(…)`, if that can be why the only field is missing.
fn advice(names: &[&str], unknown: Option<&str>, content: Content) -> String {
    let [name] = *names else { return String::new() };

    let is_identifier = !name.starts_with(char::is_numeric)
        && name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    let annotation = format!("`#[rpc(reply({}))]`", if is_identifier { name } else { "…" });

    match (unknown, content) {
        (Some(UNNAMED_VALUE), _) => format!(": name it with {annotation}"),
        // The keys of a returned map become fields, so an empty one looks like no result. The node may be in any language.
        (_, Content::Any) => format!(": if `{name}` is a map, nest its entries there, as {annotation} does"),
        (_, Content::NoMaps) => String::new(),
    }
}
