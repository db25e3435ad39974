//! A handler that a derived load calls, with the shapes of its parameters.

use std::any::type_name;

use maelstrom::{
    __private::{
        declared::Presence,
        parameters::{self, ClientMessage},
    },
    NodeId,
};

use super::{
    hints::HintsInUse,
    inference::{Reader, infer},
    input::{Input, Refusal},
    name::{Name, Words},
    shape::Shape,
};
use crate::{Value, harness::panics};

/// Lets the type of one of a node's parameters read an input.
pub(crate) type ReadParameter = fn(parameters::Parameter<'_>, Input<'_>) -> Result<(), Refusal>;

#[derive(Debug)]
pub(super) struct Handler {
    /// The type of its requests, with the prefixes of parts.
    pub(super) kind: String,
    pub(super) words: Words,
    pub(super) message: ClientMessage,
    pub(super) parameters: Vec<Parameter>,
    read: ReadParameter,
}

#[derive(Debug)]
pub(super) struct Parameter {
    index: usize,
    pub(super) name: Name,
    pub(super) shape: Shape,
    pub(super) presence: Presence,
    /// Whether the test lists its values.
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

    /// A value at which the type panics is not refused: the run is to show that panic.
    pub(super) fn refuses(&self, parameter: &Parameter, value: &Value) -> bool {
        panics::catch(|| self.read(parameter.index, Input::Value(value))).is_ok_and(|read| read.is_err())
    }

    fn parameter(&self, index: usize, hints: &HintsInUse<'_>) -> Parameter {
        let field = &self.message.handled.message.fields[index];
        let given = |name: &'static str, read: Reader<'_>| hints.values(&self.message, name, read);
        let read = |input: Input<'_>| {
            panics::catch(|| self.read(index, input)).unwrap_or_else(|(_, text)| Err(Refusal::Other(text)))
        };

        let listed = given(field.ident, &read).or_else(|| given(field.name, &read));
        let is_given = listed.is_some();
        let mut shape = listed.unwrap_or_else(|| infer(&read, &given));

        // A node may send to such a name, and a message to nobody would fail the test.
        if (field.type_name)().contains(type_name::<NodeId>()) {
            shape.limit_texts(&hints.nodes);
        }

        Parameter { index, name: Name::new(field.name), is_given, shape, presence: field.presence }
    }

    fn read(&self, index: usize, input: Input<'_>) -> Result<(), Refusal> {
        let ClientMessage { parts, handled, .. } = &self.message;
        (self.read)(parameters::Parameter { parts, kind: handled.message.kind, index }, input)
    }
}

pub(super) fn kind_of(message: &ClientMessage) -> String {
    format!("{}{}", message.prefix, message.handled.message.kind)
}
