//! A handler that a derived load calls, with the shapes of its parameters.

use std::any::type_name;

use maelstrom::{
    NodeId, RawPayload,
    driver_api::{
        declared::{Presence, Signature},
        parameters::{self, ClientMessage},
    },
};

use super::{
    hints::HintsInUse,
    inference::{Reader, infer},
    input::{Input, Refusal},
    literals::Literals,
    name::{Name, Words},
    scalars::{rare_texts, scalars},
    shape::Shape,
};
use crate::{Value, harness::panics};

/// Lets the type of one of a node's parameters read an input.
pub(crate) type ReadParameter = for<'m> fn(parameters::Parameter<'_, 'm>, Input<'m>) -> Result<(), Refusal>;

#[derive(Debug)]
pub(crate) struct Handler {
    /// The `type` of the handler's requests, including the prefixes of the parts that contain the handler.
    pub(crate) kind: String,
    pub(crate) words: Words,
    pub(super) message: ClientMessage,
    pub(crate) parameters: Vec<Parameter>,
    read: ReadParameter,
}

#[derive(Debug)]
pub(crate) struct Parameter {
    index: usize,
    pub(crate) name: Name,
    pub(crate) shape: Shape,
    pub(crate) presence: Presence,
    /// Whether the test lists the values for this parameter.
    pub(super) is_given: bool,
}

impl Handler {
    pub(super) fn new(message: ClientMessage, read: ReadParameter, hints: &HintsInUse<'_>) -> Self {
        let kind = kind_of(&message);
        let mut handler = Self { words: Words::of(&kind), kind, message, parameters: Vec::new(), read };

        let count = handler.message.handled.message.fields.len();
        handler.parameters = (0..count).map(|index| handler.parameter(index, hints)).collect();
        handler
    }

    /// Returns the error with which a parameter's type refuses a value, if it does. A panic of the type is not a refusal, since
    /// the run should show that panic.
    pub(crate) fn refusal(&self, parameter: &Parameter, value: &Value) -> Option<Refusal> {
        panics::catch(|| self.decode(parameter.index, value)).ok()?.err()
    }

    pub(crate) fn returns_value(&self) -> bool {
        self.message.handled.reply.as_ref().is_some_and(|reply| !reply.fields.is_empty())
    }

    pub(crate) fn is_read(&self) -> bool {
        is_read(&self.message)
    }

    pub(crate) fn replies_at_once(&self) -> bool {
        self.message.signature != Signature::Other
    }

    /// Returns the values within a reply, each with its index for [`shape_of_returned`](Self::shape_of_returned).
    pub(super) fn returned<'v>(&self, reply: &'v Value) -> impl Iterator<Item = (usize, &'v Value)> {
        let fields = self.message.handled.reply.iter().flat_map(|reply| reply.fields);

        (self.parameters.len()..).zip(fields).map(move |(index, field)| {
            let absent = if field.presence == Presence::Flattened { reply } else { &Value::Null };
            (index, reply.get(field.name).unwrap_or(absent))
        })
    }

    pub(super) fn shape_of_returned(&self, index: usize) -> Shape {
        let read = |input: Input<'_>| without_panic(&|| self.read(index, input, None));
        infer(&read, &|_, _| None, &Literals::default())
    }

    /// Returns why the typed client can't read a reply. It never reads a type without `Deserialize`.
    pub(super) fn reply_refusal(&self, reply: &Value) -> Option<String> {
        self.returned(reply).find_map(|(index, value)| {
            let read = |input| without_panic(&|| self.read(index, input, None));
            let refusal = read(Input::Value(value)).err()?;

            // A reply without fields also stands for an empty struct or map.
            let refusal = if reply.is_null() { read(Input::Object(&[])).err()? } else { refusal };
            Some(refusal.to_string())
        })
    }

    fn parameter(&self, index: usize, hints: &HintsInUse<'_>) -> Parameter {
        let field = &self.message.handled.message.fields[index];
        let given = |name: &'static str, read: Reader<'_>| hints.values(&self.message, name, read);
        let read = |input: Input<'_>| without_panic(&|| self.read(index, input, None));
        let decode = |input: Input<'_>| match input {
            Input::Value(value) => without_panic(&|| self.decode(index, value)),
            _ => read(input),
        };

        // Most encodings are a text or a number. Any other is taken to check the values of the parameter's type.
        let encoded = || {
            let accepts = |value: &Value| decode(Input::Value(value)).is_ok();
            field
                .has_own_encoding
                .then(|| Shape::one_of(scalars(&accepts)).or_else(|| rare_texts(hints.literals, &accepts)))?
        };

        let listed = given(field.ident, &decode).or_else(|| given(field.name, &decode));
        let is_given = listed.is_some();
        let mut shape = listed.or_else(encoded).unwrap_or_else(|| infer(&read, &given, hints.literals));

        // A node may send to such a name, and a message to nobody would fail the test.
        if (field.type_name)().contains(type_name::<NodeId>()) {
            shape.limit_texts(&hints.nodes);
        }

        Parameter { index, name: Name::new(field.name), is_given, shape, presence: field.presence }
    }

    /// Reads a value as the node would.
    fn decode(&self, index: usize, value: &Value) -> Result<(), Refusal> {
        if !self.message.handled.message.fields[index].has_own_encoding {
            return self.read(index, Input::Value(value), None);
        }

        let text = format!(r#"{{"value":{value}}}"#);
        let encoded = serde_json::from_str(&text).expect("it was written as JSON");
        self.read(index, Input::Value(value), Some(&encoded))
    }

    fn read<'m>(
        &self,
        index: usize,
        input: Input<'m>,
        encoded: Option<&RawPayload<'m>>,
    ) -> Result<(), Refusal> {
        let ClientMessage { parts, handled, .. } = &self.message;
        (self.read)(parameters::Parameter { parts, kind: handled.message.kind, index, encoded }, input)
    }
}

fn without_panic(read: &dyn Fn() -> Result<(), Refusal>) -> Result<(), Refusal> {
    panics::catch(read).unwrap_or_else(|(_, text)| Err(Refusal::Other(text)))
}

pub(super) fn is_read(message: &ClientMessage) -> bool {
    matches!(message.signature, Signature::Read | Signature::ReadOfContext | Signature::ReadWithContext)
}

pub(super) fn kind_of(message: &ClientMessage) -> String {
    format!("{}{}", message.prefix, message.handled.message.kind)
}
