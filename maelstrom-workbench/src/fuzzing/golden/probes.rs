//! Chooses the arguments with which a read is tried at the end of a call sequence: mostly values from the
//! sequence itself, such as its names and ids.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::declared::Presence;

use crate::{
    Value,
    fuzzing::{driver::Effects, sequence::Step},
    harness::derived::{
        Replies,
        handler::Handler,
        links,
        memory::{Known, Memory},
        name::{Name, Words},
        shape::{Shape, key_of},
    },
};

/// The maximum number of argument combinations with which one handler is called after one sequence. `MAX_OWN_VALUES` limits the
/// values that a single field takes from the sequence.
const MAX_PROBES: usize = 32;
const MAX_OWN_VALUES: usize = 6;
/// Numbers that select all, some or none of a sequence's few entries when they are used as an offset, a limit
/// or a threshold.
const NUMBERS: [i128; 3] = [0, 100, 1];

/// The numbers and texts in the calls of a sequence that have had an effect, the latest first.
pub(super) struct OwnValues(Vec<Known>);

impl OwnValues {
    pub(super) fn of(steps: &[Step], effects: &[Effects]) -> Self {
        let mut all: Vec<Known> = Vec::new();

        for (step, effects) in steps.iter().zip(effects).filter(|(_, effects)| !effects.has_error()) {
            let Step::Call(call) = step else { continue };
            let asked = Memory::default().leaves(&effects.request, Words::of(&call.kind));
            let mut found: Vec<Known> = asked.into_iter().map(|(_, known)| known).collect();

            for reply in &effects.replies {
                let Ok(value) = &reply.result else { continue };
                for (path, known) in Memory::default().leaves(value, Words::of(&reply.call.kind)) {
                    let link = links::link(reply.call.number, &path, &known.value);
                    found.push(Known { link: Some(link.into()), ..known });
                }
            }

            // A value that recurs may be random, and then only its first link leads to it.
            for mut known in found {
                if let Some(first) = all.iter().find(|it| it.value == known.value) {
                    known.link.clone_from(&first.link);
                }
                all.push(known);
            }
        }

        all.reverse();
        Self(all)
    }

    /// Returns argument sets with which to call `handler`, the most promising first. The `examples` are the arguments of calls
    /// that have succeeded elsewhere.
    pub(super) fn probes(&self, handler: &Handler, examples: &[Value]) -> Vec<Value> {
        let of_parameters = handler.parameters.iter().map(|parameter| {
            let mut values = self.values(parameter.name, &parameter.shape);
            values.extend(examples.iter().filter_map(|it| it.get(parameter.name.text)).cloned());

            values.retain(|value| handler.refusal(parameter, &as_sent(value)).is_none());
            let mut values: Vec<Option<Value>> = distinct(values).into_iter().map(Some).collect();
            if parameter.presence == Presence::Optional {
                values.retain(|value| *value != Some(Value::Null));
                values.insert(0, None);
            }
            values
        });

        let fields = |values: Vec<Option<Value>>| {
            let mut fields = BTreeMap::new();
            for (parameter, value) in handler.parameters.iter().zip(values) {
                match value {
                    Some(Value::Object(inner)) if parameter.presence == Presence::Flattened => {
                        fields.extend(inner);
                    }
                    Some(value) => _ = fields.insert(parameter.name.text.to_owned(), value),
                    None => {}
                }
            }
            Value::Object(fields)
        };
        combinations(of_parameters).into_iter().map(fields).collect()
    }

    fn values(&self, name: Name, shape: &Shape) -> Vec<Value> {
        match shape {
            Shape::Unknown | Shape::Integer(_) | Shape::Text(_) | Shape::RareText(_) => {
                self.leaves(name, shape)
            }
            Shape::Exactly(value) => vec![links::escaped(value.clone())],
            Shape::Given(values) => {
                let mut values = values.clone();
                values.sort_by_key(|value| self.0.iter().all(|known| known.value != *value));
                values.into_iter().map(links::escaped).collect()
            }
            Shape::List(element) => {
                let values = self.values(name, element);
                let pair = values.iter().take(2).cloned().collect();
                values
                    .into_iter()
                    .map(|value| Value::List(vec![value]))
                    .chain([pair, Value::List(Vec::new())])
                    .collect()
            }
            Shape::Tuple(elements) => combinations(elements.iter().map(|it| self.values(name, it)))
                .into_iter()
                .map(Value::List)
                .collect(),
            Shape::Map(entry) => {
                let entries = combinations(entry.iter().map(|it| self.values(name, it)));
                entries.iter().map(|it| Value::object([(key_of(it[0].clone()), it[1].clone())])).collect()
            }
            Shape::Struct(fields) => {
                let all = combinations(fields.iter().map(|field| self.values(field.name, &field.shape)));
                all.into_iter()
                    .map(|values| Value::object(fields.iter().map(|it| it.name.text).zip(values)))
                    .collect()
            }
            Shape::OneOf(shapes) => {
                let ranked = shapes.iter().flat_map(|it| self.values(name, it).into_iter().enumerate());
                let mut ranked: Vec<(usize, Value)> = ranked.collect();
                ranked.sort_by_key(|(rank, value)| (*rank, !value.is_null()));
                ranked.into_iter().map(|(_, value)| value).collect()
            }
        }
    }

    /// Returns candidate values for a number or text field: the sequence's values whose names suit the field, then its other
    /// values, and a few that may match nothing.
    fn leaves(&self, name: Name, shape: &Shape) -> Vec<Value> {
        let fitting = self.0.iter().filter(|known| shape.may_have(&known.value));
        let (suited, others): (Vec<&Known>, Vec<&Known>) = fitting.partition(|known| known.suits(name.words));
        let written = |known: Vec<&Known>| {
            let values = known.into_iter().map(|known| match &known.link {
                Some(link) => Value::from(&**link),
                None => links::escaped(known.value.clone()),
            });
            distinct(values.collect()).into_iter().take(MAX_OWN_VALUES)
        };

        let mut values: Vec<Value> = written(suited).collect();
        if let Shape::Integer(integers) = shape {
            values.extend(NUMBERS.map(|number| Value::from(integers.nearest(number))));
            values.extend(written(others));
        } else {
            values.extend(written(others));
            let other = values.first().and_then(|value| similar_text(as_sent(value).as_str()?));
            values.extend(other.map(Value::from).or_else(|| shape.example()).map(links::escaped));
        }
        distinct(values)
    }
}

/// Returns `value` with each link to an earlier reply replaced by the value that the link had when it was created.
pub(super) fn as_sent(value: &Value) -> Value {
    let mut sent = value.clone();
    Replies::default().follow_links(&mut sent);
    sent
}

/// Returns a text that differs in one letter or digit, and so probably has the same format.
pub(super) fn similar_text(text: &str) -> Option<String> {
    let (index, old) = text.char_indices().rfind(|(_, sign)| sign.is_ascii_alphanumeric())?;
    let new = match old {
        '1' => '2',
        '0'..='9' => '1',
        'E' => 'F',
        'A'..='Z' => 'E',
        'e' => 'f',
        _ => 'e',
    };
    Some(format!("{}{new}{}", &text[..index], &text[index + 1..]))
}

fn distinct(mut values: Vec<Value>) -> Vec<Value> {
    let mut seen = BTreeSet::new();
    values.retain(|value| seen.insert(as_sent(value)));
    values
}

/// Returns up to `MAX_PROBES` combinations with one item of each list. Prefers early items, and combinations that use the first
/// item of most lists.
fn combinations<T: Clone>(lists: impl Iterator<Item = Vec<T>>) -> Vec<Vec<T>> {
    let mut ranked: Vec<(usize, Vec<T>)> = vec![(0, Vec::new())];

    for list in lists {
        let mut longer = Vec::new();
        for (rank, items) in &ranked {
            for (index, item) in list.iter().enumerate() {
                longer.push((
                    rank + index + usize::from(index > 0),
                    [items, std::slice::from_ref(item)].concat(),
                ));
            }
        }

        longer.sort_by_key(|(rank, _)| *rank);
        longer.truncate(MAX_PROBES);
        ranked = longer;
    }
    ranked.into_iter().map(|(_, items)| items).collect()
}
