//! Draws the arguments of one call: values of earlier calls, new values, and boundary values.

use std::{collections::BTreeMap, rc::Rc, time::Duration};

use maelstrom::__private::declared::Presence;

use super::{
    handler::{Handler, Parameter},
    links::{Replies, escaped, path_of},
    memory::{Known, Memory},
    name::{Name, Words},
    shape::{Shape, key_of},
    style::{Style, weighted},
};
use crate::{Value, base::random::Stream};

/// The number of draws after which a value is sent although its type refuses it. The node's error then says why.
const MAX_ATTEMPTS: usize = 20;
/// From this depth on, collections have at most one item, which keeps the values of recursive types small.
const DEEP: usize = 3;

pub(super) struct Arguments<'a> {
    pub(super) style: &'a Style,
    pub(super) memory: &'a Memory,
    pub(super) random: &'a mut Stream,
    pub(super) unix_time: Duration,
    /// Whether the handler has refused all calls so far, or the type the last value.
    pub(super) is_refused: bool,
    pub(super) is_follow_up: bool,
    /// The call that it follows up, or else the one from which the last value was taken.
    pub(super) source: Option<&'a [Known]>,
    /// The numbers and texts so far.
    pub(super) drawn: Vec<Known>,
}

/// A value of an earlier call, with all values of that call.
type Candidate<'a> = (&'a Known, &'a [Known]);

impl<'a> Arguments<'a> {
    /// Returns the fields of a request, with links, and whether the node can read them.
    pub(super) fn fields(&mut self, handler: &Handler) -> (BTreeMap<String, Value>, bool) {
        let mut fields = BTreeMap::new();
        let mut are_readable = true;

        for parameter in &handler.parameters {
            if parameter.presence == Presence::Optional && !parameter.is_given && self.random.below(8) == 0 {
                continue;
            }

            let (value, is_readable) = self.argument(handler, parameter);
            are_readable &= is_readable;

            match value {
                Value::Object(inner) if parameter.presence == Presence::Flattened => fields.extend(inner),
                value => drop(fields.insert(parameter.name.text.to_owned(), value)),
            }
        }
        (fields, are_readable)
    }

    fn argument(&mut self, handler: &Handler, parameter: &Parameter) -> (Value, bool) {
        let was_refused = self.is_refused;
        let earlier = self.drawn.len();
        let mut attempts = 0;

        loop {
            let value = self.value(parameter.name, &parameter.shape, 0);
            let mut sent = value.clone();
            Replies::default().follow_links(&mut sent);

            attempts += 1;
            let is_readable = !handler.refuses(parameter, &sent);
            if is_readable || attempts == MAX_ATTEMPTS {
                self.is_refused = was_refused;
                return (value, is_readable);
            }

            self.drawn.truncate(earlier);
            self.is_refused |= attempts > 2;
        }
    }

    fn value(&mut self, name: Name, shape: &Shape, depth: usize) -> Value {
        let inner = depth + 1;

        match shape {
            Shape::Unknown | Shape::Integer(_) | Shape::Text(_) => self.leaf(name, shape),
            Shape::Exactly(value) => value.clone(),
            Shape::Given(values) => {
                let value = self.random.one_of(values);
                self.note(name, value, None)
            }
            Shape::OneOf(shapes) => {
                let weight = |shape: &Shape| if *shape == Shape::Exactly(Value::Null) { 0.5 } else { 1.0 };
                let index = weighted(self.random, shapes.iter().map(weight));
                self.value(name, &shapes[index], depth)
            }
            Shape::List(element) => {
                (0..self.length(depth)).map(|_| self.value(name, element, inner)).collect()
            }
            Shape::Tuple(elements) => {
                elements.iter().map(|element| self.value(name, element, inner)).collect()
            }
            Shape::Map(entry) => Value::object((0..self.length(depth)).map(|_| {
                let key = key_of(self.value(name, &entry[0], inner));
                (key, self.value(name, &entry[1], inner))
            })),
            Shape::Struct(fields) => {
                Value::object(fields.iter().map(|it| (it.name.text, self.value(it.name, &it.shape, inner))))
            }
        }
    }

    fn length(&mut self, depth: usize) -> usize {
        self.random.one_of(if depth < DEEP { &[0, 1, 1, 1, 1, 2, 2, 2, 3, 5] } else { &[0, 1] })
    }

    fn leaf(&mut self, name: Name, shape: &Shape) -> Value {
        let value = if let Some(boundary) = self.style.boundary(shape, self.random) {
            boundary
        } else if let Some(known) = self.known(name, shape) {
            if self.random.fraction() >= self.style.boundaries {
                return self.note(name, known.value.clone(), known.link.clone());
            }
            self.neighbour(&known.value)
        } else {
            self.fresh(name, shape)
        };

        // A small number may be an id by luck. It still has to follow that id when calls are removed.
        let mut made = self.memory.values().filter(|known| known.link.is_some());
        let same = made.find(|known| known.suits(name.words) && known.value == value);
        self.note(name, value, same.and_then(|known| known.link.clone()))
    }

    /// Adds a value to those of the call, and returns it as a schedule has it.
    fn note(&mut self, name: Name, value: Value, link: Option<Rc<str>>) -> Value {
        let scheduled = link.as_deref().map_or_else(|| escaped(value.clone()), Value::from);

        self.drawn.push(Known { name: name.words, owner: Words::default(), value, link });
        scheduled
    }

    fn fresh(&mut self, name: Name, shape: &Shape) -> Value {
        match shape {
            Shape::Integer(integers) => {
                let number = self.style.integer(name, self.is_refused, self.unix_time, self.random);
                let in_range = if number < integers.min { integers.min + number - 1 } else { number };
                integers.nearest(in_range).into()
            }
            Shape::Text(formats) => self.style.text(name, formats, self.is_refused, self.random).into(),
            _ => "a".into(),
        }
    }

    fn neighbour(&mut self, value: &Value) -> Value {
        match (value, self.random.below(3)) {
            (Value::String(text), 0) => text.to_uppercase().into(),
            (Value::String(text), 1) => format!("{text}a").into(),
            (Value::String(text), _) => format!("{text}/a").into(),
            _ => value.as_i64().unwrap_or_default().saturating_add(self.random.one_of(&[-1, 1])).into(),
        }
    }

    /// Returns a value of an earlier call, unless it is the turn of a new one.
    fn known(&mut self, name: Name, shape: &Shape) -> Option<&'a Known> {
        // The items of a list would all be equal.
        let keeps_together = self.drawn.iter().all(|drawn| drawn.name != name.words);

        let source = self.source.filter(|_| keeps_together).unwrap_or_default();
        let of_source = source.iter().rfind(|it| it.suits(name.words) && shape.may_have(&it.value));
        if let Some(known) = of_source
            && self.random.fraction() < if known.link.is_some() { 0.85 } else { 0.5 }
        {
            return Some(known);
        }

        if let Some(known) = self.by_other_name(name, shape) {
            return Some(known);
        }

        let mut candidates = self.candidates(name, shape)?;

        // Then the call differs from its source in this argument, as when another user answers.
        let differs = |(known, _): &Candidate<'_>| of_source.is_none_or(|same| same.value != known.value);
        prefer(&mut candidates, &differs);

        // Calls that share an argument with this one are preferred, unless that would only repeat it under another name.
        if keeps_together
            && !self.drawn.is_empty()
            && candidates[0].0.suits(name.words)
            && self.random.fraction() < 0.7
        {
            let is_drawn =
                |it: &Known| self.drawn.iter().any(|drawn| drawn.name == it.name && drawn.value == it.value);
            prefer(&mut candidates, &|(_, call)| call.iter().any(is_drawn));
        }

        let recent = self.random.one_of(&[1, 3, 8, usize::MAX]);
        let (known, call) = self.random.one_of(&candidates[candidates.len().saturating_sub(recent)..]);
        if !self.is_follow_up {
            self.source = Some(call);
        }
        Some(known)
    }

    /// Sometimes returns a value that the node made in the call that is followed up, whatever its name. So the `code` of `invite`
    /// gets to the `invitation` of `join`. Once that has succeeded, the field takes no other part of a reply in this way.
    fn by_other_name(&mut self, name: Name, shape: &Shape) -> Option<&'a Known> {
        let source = self.source.filter(|_| self.is_follow_up && self.random.coin())?;

        let first = self.memory.values().find(|known| known.suits(name.words));
        let path = |known: &'a Known| known.link.as_deref().map(path_of);
        let is_unused = |known: &Known| self.drawn.iter().all(|drawn| drawn.link != known.link);

        let mut made = source.iter().filter(|known| known.link.is_some() && shape.may_have(&known.value));
        made.rfind(|known| {
            !known.suits(name.words)
                && is_unused(known)
                && first.is_none_or(|first| path(first) == path(known))
        })
    }

    /// Draws a class of earlier values, and returns its members, oldest first.
    fn candidates(&mut self, name: Name, shape: &Shape) -> Option<Vec<Candidate<'a>>> {
        let is_text = matches!(shape, Shape::Text(_));

        // By whether their names suit, and whether the node has made them. The last class is that of new values.
        let mut classes = [
            (Some((true, true)), if self.is_follow_up { 40.0 } else { 10.0 }),
            (Some((true, false)), 2.0),
            (Some((false, true)), [0.3, 1.0, 5.0][self.style.choice(name.text, 3)]),
            (Some((false, false)), if is_text { 1.5 } else { 0.4 }),
            (None, self.style.novelty),
        ];

        loop {
            let index = weighted(self.random, classes.iter().map(|(_, weight)| *weight));
            let (suits, is_made) = classes[index].0?;

            let mut members = Vec::new();
            for call in &self.memory.calls {
                for known in &call.values {
                    if known.link.is_some() == is_made
                        && known.suits(name.words) == suits
                        && shape.may_have(&known.value)
                    {
                        members.push((known, &call.values[..]));
                    }
                }
            }
            if !members.is_empty() {
                return Some(members);
            }
            classes[index].1 = 0.0;
        }
    }
}

/// Keeps only the candidates that meet a condition, if any does.
fn prefer(candidates: &mut Vec<Candidate<'_>>, condition: &dyn Fn(&Candidate<'_>) -> bool) {
    if candidates.iter().any(condition) {
        candidates.retain(condition);
    }
}
