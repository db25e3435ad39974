//! The shape that a JSON value has in Maelstrom's EDN.

use std::{borrow::Cow, cell::OnceCell};

use maelstrom_check::__private::CompactSort;

use super::{
    form::{Collection, Entry, Form},
    history::Notation,
};
use crate::{
    Value,
    base::history::{History, Operation},
};

/// How a value is written. One that does not have the shape, such as `null`, is written as [`Data`](Self::Data).
#[derive(Debug)]
pub(super) enum Shape {
    /// As nodes send it: with vectors, and strings as keys.
    Data,
    Keyword,
    /// A number with the digits of a 32-bit float.
    Float32,
    /// The index of an operation, which stands for the operation.
    Operation,
    List(&'static Shape),
    Vector(&'static Shape),
    Set(&'static Shape),
    /// A vector in which `...` stands for further elements.
    Abridged(&'static Shape),
    /// A keyword, or a vector of a keyword and values of this shape: an error, or a micro-operation.
    Named(&'static Shape),
    /// A map with keywords: the `known` ones in their order, and then any others.
    Fields {
        known: &'static [Field],
        others: &'static Shape,
    },
    /// A map with strings as keys.
    ByString(&'static Shape),
    /// A map whose keys are numbers, as far as their names are.
    ByNumber(&'static Shape),
    /// A map that is given as a list of `[key, value]`.
    Pairs,
}

pub(super) type Field = (&'static str, Shape);

/// A map with these keywords first.
pub(super) const fn fields(known: &'static [Field]) -> Shape {
    Shape::Fields { known, others: &Shape::Data }
}

/// A map with any keywords.
pub(super) const fn by_keyword(others: &'static Shape) -> Shape {
    Shape::Fields { known: &[], others }
}

/// The operations to which a value can refer.
#[derive(Clone, Copy)]
pub(super) struct Operations<'v> {
    pub(super) history: &'v History,
    pub(super) notation: Notation,
    /// A cache with a slot for each history entry, so that forms can borrow an operation that the history stores in packed form.
    pub(super) unpacked: &'v [OnceCell<Box<Operation>>],
}

impl Shape {
    /// Returns a value in this shape. Without `operations`, indices stay numbers.
    pub(super) fn form<'v>(&self, value: &'v Value, operations: Option<Operations<'v>>) -> Form<'v> {
        let all = |kind, shape: &Self, values: &'v [Value]| {
            Form::Collection(kind, values.iter().map(|value| shape.form(value, operations)).collect())
        };

        match (self, value) {
            (Self::Keyword | Self::Named(_), Value::String(name)) => Form::Keyword(name),
            (Self::Float32, Value::Float(number)) => Form::Float(with_digits_of_f32(*number)),
            (Self::Operation, _) => operations.and_then(|all| all.record(value)).unwrap_or(Form::Data(value)),
            (Self::List(shape), Value::List(values)) => all(Collection::List, shape, values),
            (Self::Vector(shape), Value::List(values)) => all(Collection::Vector, shape, values),
            (Self::Set(shape), Value::List(values)) => all(Collection::Set, shape, values),
            (Self::Abridged(shape), Value::List(values)) => {
                let element = |value: &'v Value| match value.as_str() {
                    Some(dots @ "...") => Form::Literal(dots),
                    _ => shape.form(value, operations),
                };
                Form::Collection(Collection::Vector, values.iter().map(element).collect())
            }
            (Self::Named(shape), Value::List(values)) => {
                let name = values.iter().take(1).map(|name| Self::Keyword.form(name, operations));
                let rest = values.iter().skip(1).map(|value| shape.form(value, operations));
                Form::Collection(Collection::Vector, name.chain(rest).collect())
            }
            (Self::Pairs, Value::List(pairs)) => {
                pairs.iter().map(pair).collect::<Option<_>>().map_or(Form::Data(value), Form::Map)
            }
            _ => self.entries(value, operations).map_or(Form::Data(value), Form::Map),
        }
    }

    /// Returns the entries of an object, if this is the shape of a map.
    pub(super) fn entries<'v>(
        &self,
        value: &'v Value,
        operations: Option<Operations<'v>>,
    ) -> Option<Vec<Entry<'v>>> {
        let Value::Object(object) = value else { return None };
        let mut members: Vec<(&str, &Value)> =
            object.iter().map(|(name, value)| (name.as_str(), value)).collect();

        Some(match self {
            Self::Fields { known, others } => {
                let position = |name: &str| known.iter().position(|(known, _)| *known == name);
                members.compact_sort_by_key(|(name, _)| position(name).unwrap_or(known.len()));

                let shape = |name: &str| position(name).map_or(*others, |position| &known[position].1);
                let entry = |(name, value)| (Form::Keyword(name), shape(name).form(value, operations));
                members.into_iter().map(entry).collect()
            }
            Self::ByString(shape) => {
                let entry = |(name, value)| (Form::String(name), shape.form(value, operations));
                members.into_iter().map(entry).collect()
            }
            Self::ByNumber(shape) => {
                members.sort_by_cached_key(|(name, _)| number(name));

                let key =
                    |name| if number(name).is_some() { Form::Literal(name) } else { Form::String(name) };
                members.into_iter().map(|(name, value)| (key(name), shape.form(value, operations))).collect()
            }
            _ => return None,
        })
    }
}

impl<'v> Operations<'v> {
    fn record(self, index: &Value) -> Option<Form<'v>> {
        let position = self.history.position(index.as_i64()?.try_into().ok()?)?;
        let operation = match self.history.entry(position) {
            Cow::Borrowed(operation) => operation,
            Cow::Owned(operation) => &**self.unpacked[position].get_or_init(|| Box::new(operation)),
        };

        Some(Form::Record("jepsen.history.Op", self.notation.entries(operation)))
    }
}

fn pair(pair: &Value) -> Option<Entry<'_>> {
    let [key, value] = pair.as_list()? else { return None };
    Some((Form::Data(key), Form::Data(value)))
}

fn number(name: &str) -> Option<Value> {
    name.parse().ok().filter(|value| matches!(value, Value::Integer(_) | Value::Float(_)))
}

#[expect(clippy::cast_possible_truncation, reason = "Maelstrom rounds")]
fn with_digits_of_f32(number: f64) -> f64 {
    (number as f32).to_string().parse().unwrap_or(number)
}
