//! Shapes, which describe the values that a parameter's type can be deserialized from.

use std::collections::BTreeSet;

use super::{formats::Format, name::Name};
use crate::Value;

/// A set of JSON values. A type may still refuse some of them, as a range does whose end is before its start.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Shape {
    /// The type has accepted none of the sample values. A valid value can only be learnt from a reply.
    Unknown,
    Exactly(Value),
    /// The values that the test lists. Other fields may use them again.
    Given(Vec<Value>),
    Integer(Integers),
    /// A string in one of these formats. The list is not empty.
    Text(Vec<Format>),
    /// Some texts that a type accepts although it reads no common format. Replies may reveal others.
    RareText(Vec<String>),
    List(Box<Shape>),
    Tuple(Vec<Shape>),
    /// A map, with the shape of its keys and the shape of its values.
    Map(Box<[Shape; 2]>),
    Struct(Vec<Field>),
    OneOf(Vec<Shape>),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Integers {
    pub(super) min: i128,
    pub(super) max: i128,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Field {
    pub(crate) name: Name,
    pub(crate) shape: Shape,
}

impl Shape {
    /// Returns the union of shapes, unless there are none.
    pub(super) fn one_of(mut shapes: Vec<Self>) -> Option<Self> {
        if shapes.len() > 1 { Some(Self::OneOf(shapes)) } else { shapes.pop() }
    }

    pub(super) fn listing(values: impl IntoIterator<Item = Value>) -> Option<Self> {
        Self::one_of(values.into_iter().map(Self::Exactly).collect())
    }

    /// Returns its alternatives, if they are fixed texts.
    pub(super) fn variants(&self) -> Option<Vec<Self>> {
        let text = |shape: &Self| matches!(shape, Self::Exactly(Value::String(_))).then(|| shape.clone());

        match self {
            Self::OneOf(shapes) => shapes.iter().map(text).collect(),
            Self::Given(values) => {
                values.iter().map(|it| it.as_str().map(|_| Self::Given(vec![it.clone()]))).collect()
            }
            _ => None,
        }
    }

    /// Returns one of its values, if any is known.
    pub(crate) fn example(&self) -> Option<Value> {
        self.example_near(1)
    }

    /// Returns an example value whose integer is near `number`. The numbers of a struct's fields increase, since its type may
    /// require a start before an end.
    fn example_near(&self, number: i128) -> Option<Value> {
        Some(match self {
            Self::Unknown => return None,
            Self::Exactly(value) => value.clone(),
            Self::Given(values) => values[0].clone(),
            Self::Integer(integers) => integers.nearest(number).into(),
            Self::Text(formats) => formats[0].sample().into(),
            Self::RareText(texts) => texts[0].as_str().into(),
            Self::List(element) => element.example().into_iter().collect(),
            Self::Tuple(elements) => elements.iter().map(Self::example).collect::<Option<_>>()?,
            Self::Map(entry) => Value::object(entry[0].example().map(key_of).zip(entry[1].example())),
            Self::Struct(fields) => {
                let examples = fields
                    .iter()
                    .zip(number..)
                    .map(|(field, number)| Some((field.name.text, field.shape.example_near(number)?)));
                Value::object(examples.collect::<Option<Vec<_>>>()?)
            }
            Self::OneOf(shapes) => shapes.iter().find_map(Self::example)?,
        })
    }

    /// Replaces the free texts outside of structs by these values.
    pub(super) fn limit_texts(&mut self, values: &[Value]) {
        let inner = match self {
            Self::Text(formats) if formats[0] == Format::LETTER => {
                return *self = Self::Given(values.to_vec());
            }
            Self::List(element) => std::slice::from_mut(&mut **element),
            Self::Map(entry) => &mut entry[..],
            Self::Tuple(shapes) | Self::OneOf(shapes) => shapes,
            _ => return,
        };

        for shape in inner {
            shape.limit_texts(values);
        }
    }

    /// Adds the names of its fields and variants, and the texts that the test has listed.
    pub(super) fn add_words(&self, words: &mut BTreeSet<String>) {
        match self {
            Self::Exactly(value) => words.extend(value.as_str().map(str::to_owned)),
            Self::Given(values) => words.extend(values.iter().filter_map(Value::as_str).map(str::to_owned)),
            Self::List(element) => element.add_words(words),
            Self::Map(entry) => entry.iter().for_each(|shape| shape.add_words(words)),
            Self::Tuple(shapes) | Self::OneOf(shapes) => {
                for shape in shapes {
                    shape.add_words(words);
                }
            }
            Self::Struct(fields) => {
                for field in fields {
                    words.insert(field.name.text.to_owned());
                    field.shape.add_words(words);
                }
            }
            Self::Unknown | Self::Integer(_) | Self::Text(_) | Self::RareText(_) => {}
        }
    }

    /// Whether a number or a text of an earlier call may be one of its values.
    pub(crate) fn may_have(&self, value: &Value) -> bool {
        match (self, value) {
            (Self::Integer(integers), Value::Integer(number)) => {
                number.as_i128().is_some_and(|number| integers.nearest(number) == number)
            }
            (Self::Text(_) | Self::RareText(_), Value::String(_)) | (Self::Unknown, _) => true,
            _ => false,
        }
    }
}

impl Integers {
    pub(crate) fn nearest(self, number: i128) -> i128 {
        number.clamp(self.min, self.max)
    }
}

/// Returns a value as the key of an object.
pub(crate) fn key_of(value: Value) -> String {
    if let Value::String(text) = value { text } else { value.to_string() }
}
