//! Collects the successful replies of one handler, and detects whether all of them are negative answers, such
//! as "denied".
//!
//! A handler can refuse without an error: with `false`, with `None`, or with a variant. Only names tell `allowed: false` from
//! `truncated: false`, and `Refused` from `Accepted`. So all that follows from them is a warning.

use std::collections::BTreeMap;

use super::{forms::Vocabulary, handler::Handler, name::Words, shape::Shape};
use crate::Value;

/// The maximum number of sample replies that are kept. Each sample is copied, and never freed, when its type reads it.
const MAX_SAMPLES: usize = 64;

const OF_REFUSALS: &str = "not no none err error fail failed failure refused denied rejected declined invalid wrong bad \
                           unknown missing absent forbidden unauthorized unauthenticated locked blocked expired conflict \
                           insufficient mismatch unavailable duplicate already exceeded limited throttled full busy empty miss";
const OF_SUCCESSES: &str = "ok yes success successful succeeded accepted allowed approved granted valid verified authorized \
                            done found exist existed created added inserted stored saved written updated changed applied \
                            removed deleted cancelled swapped acquired released renewed reserved booked matched queued \
                            scheduled started pending open new";

/// A summary of the successful replies of one handler. The order in which replies are added makes no difference.
#[derive(Debug, Default)]
pub(super) struct Successes {
    pub(super) count: usize,
    /// The number of [negative](is_negative) replies.
    negative: usize,
    /// The number of replies that [have found nothing](is_empty).
    empty: usize,
    /// What all replies have in common, with `null` where they differ.
    common: Option<Value>,
    /// One sample reply for each form: the least in the order of values.
    samples: BTreeMap<u64, Value>,
}

/// A variant of an enum in a reply.
struct Variant<'s> {
    name: &'s str,
    /// Whether every reply has had this variant.
    is_constant: bool,
}

impl Successes {
    /// Adds a reply, and returns whether it is negative. `returns_value` distinguishes a `None` without `reply(…)`, which has no
    /// fields, from `()`.
    pub(super) fn add(&mut self, reply: &Value, returns_value: bool) -> bool {
        let is_none = reply.is_null() && returns_value;
        let says_no = is_none || is_negative(reply);

        self.count += 1;
        self.negative += usize::from(says_no);
        self.empty += usize::from(is_none || !reply.is_null() && is_empty(reply) && has_room(reply));

        match &mut self.common {
            Some(common) => keep_common(common, reply),
            None => self.common = Some(reply.clone()),
        }

        let sample = self.samples.entry(Vocabulary::default().form(reply)).or_insert_with(|| reply.clone());
        if reply < sample {
            sample.clone_from(reply);
        }
        if self.samples.len() > MAX_SAMPLES {
            self.samples.pop_last();
        }
        says_no
    }

    pub(super) fn are_all_negative(&self) -> bool {
        self.count > 0 && self.negative == self.count
    }

    pub(super) fn are_all_empty(&self) -> bool {
        self.count > 0 && self.empty == self.count
    }

    /// Whether each field has always been `false`, but has a name such as `truncated`, for which `false` does not mean a refusal.
    pub(super) fn are_only_remarks(&self) -> bool {
        let Some(Value::Object(fields)) = &self.common else { return false };

        fields.iter().all(|(name, value)| {
            *value == Value::Bool(false) && name != "$value" && !has_any_word(name, OF_SUCCESSES)
        })
    }

    /// Whether a sample has this text as a value or as a key.
    pub(super) fn mention(&self, text: &str) -> bool {
        self.samples.values().any(|sample| mentions(sample, text))
    }

    /// Returns a reply that no typed client of these versions can read, with the reason.
    pub(super) fn unreadable(&self, versions: &[&Handler]) -> Option<(&Value, String)> {
        let refusal = |reply| {
            let refusals: Option<Vec<String>> = versions.iter().map(|it| it.reply_refusal(reply)).collect();
            Some((reply, refusals?.pop()?))
        };
        self.samples.values().filter_map(refusal).min()
    }

    /// Returns the variant that all replies have had, if it may be a refusal. `is_known` says whether any reply has named a variant.
    pub(super) fn constant_refusal(
        &self,
        handler: &Handler,
        is_known: &dyn Fn(&str) -> bool,
    ) -> Option<String> {
        let common = self.common.as_ref()?;

        handler.returned(common).find_map(|(index, value)| {
            let shape = has_text(value).then(|| handler.shape_of_returned(index))?;
            if let Some(name) = named_refusal(&shape, value) {
                return Some(name.to_owned());
            }

            // Whatever a write's variant is called, it is suspect if the test has seen no other.
            let (constant, others) = split_variants(&shape, value).filter(|_| !handler.is_read())?;
            let is_suspect = !has_any_word(constant, OF_SUCCESSES)
                && others.iter().all(|other| !is_known(other) && !has_any_word(other, OF_REFUSALS));
            is_suspect.then(|| constant.to_owned())
        })
    }
}

/// Whether a reply has fields, and each is `false` or `None`.
pub(super) fn is_negative(reply: &Value) -> bool {
    let Value::Object(fields) = reply else { return false };
    !fields.is_empty() && fields.values().all(|value| matches!(value, Value::Null | Value::Bool(false)))
}

/// Whether a value has nothing but `None`, `false`, zero and empty collections.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::List(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
        _ => value.as_i64() == Some(0),
    }
}

/// Whether an empty value contains a `None` or a collection, which could have held a result. A count or a flag may well stay as
/// it is.
fn has_room(value: &Value) -> bool {
    match value {
        Value::Null | Value::List(_) => true,
        Value::Object(fields) => fields.is_empty() || fields.values().any(has_room),
        _ => false,
    }
}

fn keep_common(common: &mut Value, other: &Value) {
    if let (Value::Object(fields), Value::Object(others)) = (&mut *common, other) {
        fields.retain(|name, field| others.get(name).map(|other| keep_common(field, other)).is_some());
    } else if common != other {
        *common = Value::Null;
    }
}

fn has_text(value: &Value) -> bool {
    matches!(value, Value::String(_)) || matches!(value, Value::Object(fields) if !fields.is_empty())
}

fn mentions(value: &Value, text: &str) -> bool {
    match value {
        Value::List(items) => items.iter().any(|item| mentions(item, text)),
        Value::Object(fields) => fields.iter().any(|(name, field)| name == text || mentions(field, text)),
        _ => value.as_str() == Some(text),
    }
}

fn has_any_word(name: &str, words: &str) -> bool {
    let name = Words::of(name);
    words.split_whitespace().any(|word| Words::of(word).are_within(name))
}

/// Returns a constant variant whose name is that of a refusal, also within a struct.
fn named_refusal<'s>(shape: &'s Shape, common: &Value) -> Option<&'s str> {
    match shape {
        Shape::Struct(fields) => {
            fields.iter().find_map(|it| named_refusal(&it.shape, common.get(it.name.text)?))
        }
        _ => split_variants(shape, common).map(|(name, _)| name).filter(|it| has_any_word(it, OF_REFUSALS)),
    }
}

/// Returns the name of an enum's constant variant, and the names of its others.
fn split_variants<'s>(shape: &'s Shape, common: &Value) -> Option<(&'s str, Vec<&'s str>)> {
    let variants = variants(shape, common);
    let constant = variants.iter().find(|variant| variant.is_constant)?.name;
    let others: Vec<&str> =
        variants.iter().map(|variant| variant.name).filter(|it| *it != constant).collect();

    (!others.is_empty()).then_some((constant, others))
}

fn variants<'s>(shape: &'s Shape, common: &Value) -> Vec<Variant<'s>> {
    let variant = match shape {
        Shape::OneOf(shapes) => return shapes.iter().flat_map(|shape| variants(shape, common)).collect(),
        Shape::Exactly(name) => name.as_str().map(|text| Variant { name: text, is_constant: name == common }),
        Shape::Struct(fields) => {
            let tagged = fields.iter().find_map(|field| match &field.shape {
                Shape::Exactly(tag @ Value::String(name)) => {
                    Some(Variant { name, is_constant: common.get(field.name.text) == Some(tag) })
                }
                _ => None,
            });
            let [only] = &fields[..] else { return Vec::from_iter(tagged) };

            tagged
                .or(Some(Variant { name: only.name.text, is_constant: common.get(only.name.text).is_some() }))
        }
        _ => None,
    };
    Vec::from_iter(variant)
}
