//! The text forms of records and batches. Every member of a replicated service reads each batch, so that takes one pass.

use std::{fmt, str::FromStr, sync::Arc};

use serde::{
    Deserialize, Deserializer,
    de::{self, SeqAccess, Visitor},
};
use serde_json::value::RawValue;

use super::{Batch, Json, Record};
use crate::{
    error::{Error, Result},
    limits::shortened,
    wire::plain_len,
};

/// A text as a JSON string.
struct Quoted<'t>(&'t str);

/// A record that was read. One within a part can't be a part itself.
struct Parsed<const MAY_BE_PART: bool>(Record);

struct RecordVisitor {
    may_be_part: bool,
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Put { key, value } => write!(f, r#"["put",{},{value}]"#, Quoted(key)),
            Self::Remove { key } => write!(f, r#"["remove",{}]"#, Quoted(key)),
            Self::Append { entry } => write!(f, r#"["append",{entry}]"#),
            Self::Truncate { len } => write!(f, r#"["truncate",{len}]"#),
            Self::DropPrefix { first_index } => write!(f, r#"["drop_prefix",{first_index}]"#),
            Self::Part { name, record } => write!(f, r#"["part",{},{record}]"#, Quoted(name)),
        }
    }
}

impl fmt::Display for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[")?;
        for (i, record) in self.0.iter().enumerate() {
            let comma = if i > 0 { "," } else { "" };
            write!(f, "{comma}{record}")?;
        }
        f.write_str("]")
    }
}

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if plain_len(self.0.as_bytes()) == self.0.len() {
            return ["\"", self.0, "\""].into_iter().try_for_each(|piece| f.write_str(piece));
        }
        f.write_str(&serde_json::to_string(self.0).expect("a string can be serialized"))
    }
}

impl FromStr for Record {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        match serde_json::from_str(text) {
            Ok(Parsed::<true>(record)) => Ok(record),
            Err(_) => {
                Err(Error::malformed_request(format_args!("invalid storage record: {}", shortened(text))))
            }
        }
    }
}

impl FromStr for Batch {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        if let Ok(records) = serde_json::from_str::<Vec<Parsed<true>>>(text) {
            return Ok(Self(records.into_iter().map(|Parsed(record)| record).collect()));
        }

        // Read one by one, the error quotes the record that is at fault.
        let records: Vec<&RawValue> = serde_json::from_str(text).map_err(|error| {
            Error::malformed_request(format_args!("invalid storage batch: {}", shortened(&error.to_string())))
        })?;
        records.into_iter().map(|record| record.get().parse()).collect::<Result<_>>().map(Self)
    }
}

impl<'de, const MAY_BE_PART: bool> Deserialize<'de> for Parsed<MAY_BE_PART> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(RecordVisitor { may_be_part: MAY_BE_PART }).map(Self)
    }
}

impl<'de> Visitor<'de> for RecordVisitor {
    type Value = Record;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a storage record")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut words: A) -> Result<Record, A::Error> {
        let words = &mut words;

        Ok(match next_word(words)? {
            r#""put""# => Record::Put { key: next_name(words)?, value: Json::from_text(next_word(words)?) },
            r#""remove""# => Record::Remove { key: next_name(words)? },
            r#""append""# => Record::Append { entry: Json::from_text(next_word(words)?) },
            r#""truncate""# => {
                Record::Truncate { len: next_word(words)?.parse().map_err(de::Error::custom)? }
            }
            r#""drop_prefix""# => {
                Record::DropPrefix { first_index: next_word(words)?.parse().map_err(de::Error::custom)? }
            }
            r#""part""# if self.may_be_part => {
                let name = next_name(words)?;
                let Parsed::<false>(record) = next(words)?;

                Record::Part { name, record: Box::new(record) }
            }
            _ => return Err(de::Error::custom("its kind is unknown")),
        })
    }
}

fn next<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(words: &mut A) -> Result<T, A::Error> {
    words.next_element()?.ok_or_else(|| de::Error::custom("it is too short"))
}

fn next_word<'de, A: SeqAccess<'de>>(words: &mut A) -> Result<&'de str, A::Error> {
    next(words).map(RawValue::get)
}

fn next_name<'de, A: SeqAccess<'de>>(words: &mut A) -> Result<Arc<str>, A::Error> {
    next::<String, _>(words).map(Arc::from)
}
