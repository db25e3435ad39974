//! [`OwnedMessage`], a received message that is kept beyond its step.

use std::{borrow::Cow, ops::Range};

use smallvec::SmallVec;

use super::{RawMessage, RawPayload, decode::decode_str};

/// A copy of the line of a message, with the positions of its fields, so that the line is scanned only once.
#[derive(Debug)]
pub struct OwnedMessage {
    line: Box<str>,
    /// The positions of the fields in the line. `None` if a field's name has escapes, so that the decoded name is not a slice of
    /// the line.
    fields: Option<SmallVec<FieldRanges, 3>>,
}

/// The position of a field. The offsets have 32 bits because the future of a call moves them several times.
#[derive(Debug)]
struct FieldRanges {
    /// The position of the field's name. `None` for `type`, whose name the scanner does not take from the line.
    name: Option<Range<u32>>,
    value: Range<u32>,
}

impl OwnedMessage {
    /// Copies a line, from which `message` has been read.
    pub(crate) fn new(line: &str, message: &RawMessage<'_>) -> Self {
        let range_of = |part: &str| {
            let Range { start, end } = line.substr_range(part)?.into();
            Some(start.try_into().ok()?..end.try_into().ok()?)
        };
        let ranges = || {
            let mut fields = SmallVec::new();
            for (name, value) in &message.body.payload.fields {
                let name = if name == "type" { None } else { Some(range_of(name)?) };
                fields.push(FieldRanges { name, value: range_of(value)? });
            }
            Some(fields)
        };

        Self { line: line.into(), fields: ranges() }
    }

    pub(crate) fn into_line(self) -> Box<str> {
        self.line
    }

    pub(crate) fn payload(&self) -> RawPayload<'_> {
        let Some(fields) = &self.fields else {
            return RawMessage::from_line(&self.line).expect("the line has been read before").body.payload;
        };

        let text = |range: &Range<u32>| &self.line[range.start as usize..range.end as usize];
        let mut payload = RawPayload::default();

        for FieldRanges { name, value } in fields {
            if name.is_none() {
                payload.kind = decode_str(text(value)).ok();
            }
            payload.fields.push((Cow::Borrowed(name.as_ref().map_or("type", text)), text(value)));
        }
        payload
    }
}
