//! Draws the arguments of one call: values of earlier calls, new values, and boundary values.

use std::{collections::BTreeMap, ops::Range, rc::Rc, time::Duration};

use maelstrom::driver_api::declared::Presence;

use super::{
    formats::{Format, SUFFIXES},
    handler::{Handler, Parameter},
    links::{Replies, escaped, path_of},
    literals::Literals,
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
const USUAL_LENGTHS: [u16; 12] = [0, 1, 1, 1, 1, 1, 2, 2, 2, 3, 4, 5];
/// The medium lengths for a long list. Its length may also be just above a common limit, or near a number in the node's source.
const MEDIUM_LENGTHS: Range<u16> = 6..21;
const ABOVE_COMMON_LIMITS: [u16; 4] = [21, 33, 65, 101];
/// The greatest number in the node's source that is used as the length of a list. A greater one is seldom such a length, and such
/// lists would take most of the test's time.
const MAX_LITERAL_LENGTH: u16 = 256;

/// The probabilities of using a literal from the node's source as an argument: for a handler that keeps refusing its calls, and
/// in the runs that use literals anyway.
const LITERAL_TEXT_IF_REFUSED: f64 = 0.5;
const LITERAL_NUMBER_IF_REFUSED: f64 = 0.15;
const LITERAL_ANYWAY: f64 = 0.15;

/// The probabilities that a field reuses the matching value of the call in `source`: for a value that the node has generated, and
/// for one that a client has chosen.
const KEEP_MADE: f64 = 0.85;
const KEEP_CHOSEN: f64 = 0.5;
/// The probability of preferring the calls that share an argument with this one.
const PREFER_RELATED: f64 = 0.7;
/// The possible numbers of latest candidates among which a value is drawn.
const RECENT_CANDIDATES: [usize; 4] = [1, 3, 8, usize::MAX];

/// The weights with which each [`Class`] of earlier values is drawn. A new value has the weight [`Style::novelty`].
const SUITED_MADE: f64 = 10.0;
const SUITED_MADE_IN_FOLLOW_UP: f64 = 40.0;
const SUITED_CHOSEN: f64 = 2.0;
/// The possible weights of values that the node has generated, but whose names don't suit the field. A run uses one of these
/// weights for each field.
const OTHER_MADE: [f64; 3] = [0.3, 1.0, 5.0];
const OTHER_CHOSEN_TEXT: f64 = 1.5;
const OTHER_CHOSEN_NUMBER: f64 = 0.4;
/// The weight of `None`, against 1 for each other alternative.
const NULL: f64 = 0.5;

/// A class of earlier values.
#[derive(Clone, Copy)]
struct Class {
    /// Whether the names of the values match the name of the field that is being drawn.
    suits: bool,
    /// Whether the node has generated the values, rather than a client.
    is_made: bool,
}

pub(super) struct Arguments<'a> {
    pub(super) style: &'a Style,
    pub(super) literals: &'a Literals,
    pub(super) memory: &'a Memory,
    pub(super) random: &'a mut Stream,
    pub(super) unix_time: Duration,
    /// Whether the handler has refused all calls so far, or the argument's type keeps refusing the drawn values.
    pub(super) is_refused: bool,
    /// Whether an earlier value for this argument failed to deserialize. If so, no literals or long lists are drawn, since they would
    /// probably fail too.
    pub(super) is_retry: bool,
    pub(super) is_follow_up: bool,
    /// The values of the earlier call that this call follows up, or else of the call from which the last value was taken.
    pub(super) source: Option<&'a [Known]>,
    /// The position within the long list that is being drawn.
    pub(super) long_list_index: Option<u16>,
    /// The numbers and texts that have been drawn for this call so far.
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
            self.is_retry = attempts > 0;
            let value = self.value(parameter.name, &parameter.shape, 0);
            let mut sent = value.clone();
            Replies::default().follow_links(&mut sent);

            attempts += 1;
            let is_readable = handler.refusal(parameter, &sent).is_none();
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
            Shape::Unknown | Shape::Integer(_) | Shape::Text(_) | Shape::RareText(_) => {
                self.leaf(name, shape)
            }
            Shape::Exactly(value) => value.clone(),
            Shape::Given(values) => {
                let value = self.random.one_of(values);
                self.note(name, value, None)
            }
            Shape::OneOf(shapes) => {
                let weight = |shape: &Shape| if *shape == Shape::Exactly(Value::Null) { NULL } else { 1.0 };
                let index = weighted(self.random, shapes.iter().map(weight));
                self.value(name, &shapes[index], depth)
            }
            Shape::List(element) => Value::List(self.items(depth, |this| this.value(name, element, inner))),
            Shape::Tuple(elements) => {
                elements.iter().map(|element| self.value(name, element, inner)).collect()
            }
            Shape::Map(entry) => Value::object(self.items(depth, |this| {
                let key = key_of(this.value(name, &entry[0], inner));
                (key, this.value(name, &entry[1], inner))
            })),
            Shape::Struct(fields) => {
                Value::object(fields.iter().map(|it| (it.name.text, self.value(it.name, &it.shape, inner))))
            }
        }
    }

    fn items<T>(&mut self, depth: usize, mut draw: impl FnMut(&mut Self) -> T) -> Vec<T> {
        let is_deep = depth >= DEEP || self.long_list_index.is_some();
        if is_deep || self.is_retry || !self.style.has_long_lists() || self.random.below(4) > 0 {
            let length = self.random.one_of(if is_deep { &[0, 1] } else { &USUAL_LENGTHS });
            return (0..length).map(|_| draw(self)).collect();
        }

        let earlier = self.drawn.len();
        let mut items = Vec::new();
        for index in 0..self.long_length() {
            // Only the last item is remembered, or the list would crowd out all other values.
            self.drawn.truncate(earlier);
            self.long_list_index = Some(index);
            items.push(draw(self));
        }

        self.long_list_index = None;
        items
    }

    fn long_length(&mut self) -> u16 {
        let numbers = self.literals.numbers.iter().filter_map(|number| u16::try_from(*number).ok());
        let limits: Vec<u16> = numbers.filter(|number| *number <= MAX_LITERAL_LENGTH).collect();

        match self.random.below(3) {
            0 if !limits.is_empty() => self.random.one_of(&limits) - 1 + self.random.one_of(&[0, 1, 1, 2]),
            1 => self.random.one_of(&ABOVE_COMMON_LIMITS),
            _ => self.random.one_of(&MEDIUM_LENGTHS.collect::<Vec<_>>()),
        }
    }

    /// In some runs the items of a long list all differ, so that a set or a map of them is long too.
    fn distinct_item(&self, name: Name, shape: &Shape) -> Option<Value> {
        let index = self.long_list_index.filter(|_| self.style.choice(name.text, 3) > 0)?;

        match shape {
            Shape::Integer(integers) => Some(integers.nearest(i128::from(index) + 1).into()),
            Shape::Text(formats) if formats[0] == Format::LETTER => {
                let letter = |place: u16| ('a'..='z').nth(usize::from(place % 26));
                Some(String::from_iter([letter(index / 26)?, letter(index)?]).into())
            }
            _ => None,
        }
    }

    /// Sometimes returns a literal of the node's source, unless the field is for an id.
    fn literal(&mut self, name: Name, shape: &Shape) -> Option<Value> {
        let Literals { texts, numbers } = self.literals;
        let (count, if_refused) = match shape {
            Shape::Text(_) => (texts.len(), LITERAL_TEXT_IF_REFUSED),
            Shape::Integer(_) => (numbers.len(), LITERAL_NUMBER_IF_REFUSED),
            _ => return None,
        };

        let probability =
            if self.is_refused { if_refused } else { self.style.has_literals().then_some(LITERAL_ANYWAY)? };
        let is_id = self.memory.values().any(|known| known.link.is_some() && known.suits(name.words));
        if count == 0 || self.is_retry || is_id || self.random.fraction() >= probability {
            return None;
        }

        let index = self.random.index(count);
        Some(match shape {
            Shape::Integer(integers) => {
                integers.nearest(i128::from(numbers[index]) + self.random.one_of(&[-1, 0, 0, 1])).into()
            }
            _ if self.random.below(5) == 0 => {
                format!("{}{}", texts[index], self.random.one_of(&SUFFIXES)).into()
            }
            _ => texts[index].as_str().into(),
        })
    }

    fn leaf(&mut self, name: Name, shape: &Shape) -> Value {
        let value = if let Some(distinct) = self.distinct_item(name, shape) {
            distinct
        } else if let Some(boundary) = self.style.boundary(shape, self.random) {
            boundary
        } else if let Some(literal) = self.literal(name, shape) {
            literal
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

    /// Records a value as drawn for this call. Returns its form in a schedule: the link if there is one, or else the escaped
    /// value.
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
            Shape::Text(formats) => {
                self.style.text(name, formats, self.is_refused, self.unix_time, self.random).into()
            }
            Shape::RareText(texts) => self.style.one_of(name, texts, self.random).into(),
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

    /// Returns a value of an earlier call to reuse for a field, or `None` if a new value is to be generated.
    fn known(&mut self, name: Name, shape: &Shape) -> Option<&'a Known> {
        // The items of a list would all be equal.
        let keeps_together = self.drawn.iter().all(|drawn| drawn.name != name.words);

        let source = self.source.filter(|_| keeps_together).unwrap_or_default();
        let of_source = source.iter().rfind(|it| it.suits(name.words) && shape.may_have(&it.value));
        if let Some(known) = of_source
            && self.random.fraction() < if known.link.is_some() { KEEP_MADE } else { KEEP_CHOSEN }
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
            && self.random.fraction() < PREFER_RELATED
        {
            let is_drawn =
                |it: &Known| self.drawn.iter().any(|drawn| drawn.name == it.name && drawn.value == it.value);
            prefer(&mut candidates, &|(_, call)| call.iter().any(is_drawn));
        }

        let recent = self.random.one_of(&RECENT_CANDIDATES);
        let (known, call) = self.random.one_of(&candidates[candidates.len().saturating_sub(recent)..]);
        if !self.is_follow_up {
            self.source = Some(call);
        }
        Some(known)
    }

    /// Sometimes returns a value that the node generated in the call that is being followed up, although its name does not match
    /// the field. This is how the `code` returned by `invite` reaches the `invitation` of `join`. Once that has succeeded, the
    /// field takes no other part of a reply in this way.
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

    /// Draws a class of earlier values, and returns the values in that class, oldest first.
    fn candidates(&mut self, name: Name, shape: &Shape) -> Option<Vec<Candidate<'a>>> {
        let is_text = matches!(shape, Shape::Text(_) | Shape::RareText(_));

        // The last entry stands for a new value.
        let mut classes = [
            (
                Some(Class { suits: true, is_made: true }),
                if self.is_follow_up { SUITED_MADE_IN_FOLLOW_UP } else { SUITED_MADE },
            ),
            (Some(Class { suits: true, is_made: false }), SUITED_CHOSEN),
            (
                Some(Class { suits: false, is_made: true }),
                OTHER_MADE[self.style.choice(name.text, OTHER_MADE.len())],
            ),
            (
                Some(Class { suits: false, is_made: false }),
                if is_text { OTHER_CHOSEN_TEXT } else { OTHER_CHOSEN_NUMBER },
            ),
            (None, self.style.novelty),
        ];

        loop {
            let index = weighted(self.random, classes.iter().map(|(_, weight)| *weight));
            let Class { suits, is_made } = classes[index].0?;

            let mut members = Vec::new();
            for call in &self.memory.calls {
                for known in &*call.values {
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
