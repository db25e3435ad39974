//! Renders a protocol description as text.

use std::fmt::{self, Display, Formatter};

use serde_json::Value;

use super::{
    Description, Entry,
    declared::{Field, Presence},
    lines,
};

const LEGEND: &str = r#"A request also has a number `msg_id`, which its reply repeats as `in_reply_to`.
Any request can be answered with {"type": "error", "code": i64, "text": String}.
Types are Rust's. A field with `?` may be absent, and `...` stands for the fields of a value.
A value without fields, such as a unit variant, is in one field instead: `$value` in a reply, or `$` and its parameter's name."#;

/// The body of a message, as JSON with types for values.
struct Body<'b> {
    kind: &'b str,
    fields: &'b [Field],
}

impl Display for Description {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.name)?;
        write_indented(f, "  ", lines(self.docs))?;

        let (of_peers, open): (Vec<&Entry>, Vec<&Entry>) =
            self.entries.iter().partition(|entry| entry.is_peers_only);
        for entry in open {
            write!(f, "\n{entry}")?;
        }

        if !of_peers.is_empty() {
            writeln!(f, "\nOnly for peers (a client gets error 10):")?;
        }
        for entry in of_peers {
            write!(f, "\n{entry}")?;
        }

        if self.has_fallback {
            writeln!(f, "\nIt also handles messages of other types, which it does not declare.")?;
        }
        write!(f, "\n{LEGEND}")
    }
}

impl Display for Entry {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { kind, handled, docs, .. } = self;
        let message = Body { kind, fields: handled.message.fields };

        writeln!(f, "{kind}")?;
        write_indented(f, "  ", lines(docs))?;

        match &handled.reply {
            Some(reply) => {
                writeln!(f, "  request: {message}")?;
                writeln!(f, "  reply:   {}", Body { kind: reply.kind, fields: reply.fields })?;
            }
            None if handled.is_reliable => writeln!(f, "  one-way, within `$reliable`: {message}")?,
            None => writeln!(f, "  one-way: {message}")?,
        }
        if let Some(detail) = &handled.detail {
            writeln!(f, "  an error may also have: {detail}")?;
        }

        handled.message.fields.iter().try_for_each(|field| write_notes(f, field))
    }
}

impl Display for Body<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, r#"{{"type": {}"#, Value::from(self.kind))?;

        // An alias can hide that a handler returns nothing.
        let is_empty = |field: &Field| field.presence == Presence::Flattened && field.shown_type() == "()";
        for field in self.fields.iter().filter(|field| !is_empty(field)) {
            write!(f, ", {field}")?;
        }
        f.write_str("}")
    }
}

impl Display for Field {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (name, ty) = (Value::from(self.name), self.shown_type());

        match self.presence {
            Presence::Required => write!(f, "{name}: {ty}"),
            Presence::Optional => write!(f, "{name}?: {ty}"),
            Presence::Flattened => write!(f, "...{ty}"),
        }
    }
}

fn write_notes(f: &mut Formatter<'_>, field: &Field) -> fmt::Result {
    if field.docs.is_empty() && field.aliases.is_empty() {
        return Ok(());
    }

    let name = if field.presence == Presence::Flattened { field.shown_type() } else { field.name.to_owned() };
    writeln!(f, "  {name}:")?;
    write_indented(f, "    ", lines(field.docs))?;

    field.aliases.iter().try_for_each(|alias| writeln!(f, "    Also read as {}.", Value::from(*alias)))
}

fn write_indented<'l>(
    f: &mut Formatter<'_>,
    indent: &str,
    mut lines: impl Iterator<Item = &'l str>,
) -> fmt::Result {
    lines.try_for_each(|line| if line.is_empty() { writeln!(f) } else { writeln!(f, "{indent}{line}") })
}
