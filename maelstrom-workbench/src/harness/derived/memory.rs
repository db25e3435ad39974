//! Remembers the numbers and strings of earlier calls, so that later calls can reuse them.

use std::{fmt::Write, rc::Rc};

use super::{links, name::Words, style::weighted};
use crate::{Value, base::random::Stream};

/// The number of calls that are remembered.
const MAX_CALLS: usize = 48;
/// The number of values that are taken from one reply, and the length of a text among them.
const MAX_VALUES: usize = 24;
const MAX_TEXT_BYTES: usize = 1_024;
/// The factors by which an earlier call's priority for follow-ups falls, since its values get stale and may lead nowhere.
const PRIORITY_AFTER_NEW_CALL: f64 = 0.85;
const PRIORITY_AFTER_FOLLOW_UP: f64 = 0.75;

/// A number or a text from the request or the reply of an earlier call, which later calls can reuse.
#[derive(Clone, Debug)]
pub(crate) struct Known {
    pub(crate) name: Words,
    /// For a value that is called `id` or has no name, the words of its handler and of the fields around it.
    pub(crate) owner: Words,
    pub(crate) value: Value,
    /// The link to the reply that contained the value, if the node has generated it.
    pub(crate) link: Option<Rc<str>>,
}

impl Known {
    /// Whether this value's name matches a field, as the `id` of `create_order` matches `order`, or the `attempts` of a job match
    /// `attempt`.
    pub(crate) fn suits(&self, field: Words) -> bool {
        suits(self.name, self.owner, field)
    }
}

pub(super) fn suits(name: Words, owner: Words, field: Words) -> bool {
    field.are_within(name.and(owner)) || owner == Words::default() && name.are_within(field)
}

/// A call that has no reply yet.
#[derive(Clone, Debug)]
pub(super) struct OpenCall {
    pub(super) number: u64,
    pub(super) handler: Words,
    pub(super) is_read: bool,
    pub(super) arguments: Vec<Known>,
}

/// A successful call.
#[derive(Clone, Debug)]
pub(super) struct EarlierCall {
    /// The values of the call. They are kept together because they are related, like a lock and its token.
    pub(super) values: Rc<[Known]>,
    /// The weight with which it is chosen for a follow-up.
    pub(super) priority: f64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    pub(super) calls: Vec<EarlierCall>,
    /// The number of calls so far. It is used to vary which calls and values are kept, without consuming random numbers.
    count: usize,
}

impl Memory {
    pub(super) fn add(&mut self, call: OpenCall, reply: &Value, priority: f64) {
        let OpenCall { number, handler, is_read, arguments: mut values } = call;
        let asked = values.len();

        for (path, mut known) in self.leaves(reply, handler) {
            // A read and a text may repeat an older value. An equal number in the reply to a write may be a new id.
            let older = self.values().filter(|_| is_read || known.value.as_str().is_some());
            let source =
                values.iter().chain(older).find(|it| it.suits(known.name) && it.value == known.value);

            known.link = match source {
                Some(source) => source.link.clone(),
                None => Some(links::link(number, &path, &known.value).into()),
            };
            values.push(known);
        }

        self.count += 1;
        if values.len() > if is_read { asked } else { 0 } {
            for earlier in &mut self.calls {
                earlier.priority *= PRIORITY_AFTER_NEW_CALL;
            }
            self.calls.push(EarlierCall { values: values.into(), priority });
        }
        // Some of the first calls stay, since later ones build on what they have created.
        if self.calls.len() > MAX_CALLS {
            self.calls.remove(self.count % (MAX_CALLS / 2));
        }
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &Known> {
        self.calls.iter().flat_map(|call| &*call.values)
    }

    /// Returns the index of the call that the next one is to follow up, if there is any.
    pub(super) fn choose_call(&mut self, random: &mut Stream) -> Option<usize> {
        let index = weighted(random, self.calls.iter().map(|call| call.priority));

        self.calls.get_mut(index)?.priority *= PRIORITY_AFTER_FOLLOW_UP;
        Some(index)
    }

    /// Returns the numbers and texts within a value, with their paths. Of a list, it takes one element, or all of a short one.
    pub(crate) fn leaves(&self, value: &Value, handler: Words) -> Vec<(String, Known)> {
        let mut search = Leaves { found: Vec::new(), path: String::new(), turn: self.count };
        search.visit(value, "", handler);
        search.found
    }
}

struct Leaves {
    found: Vec<(String, Known)>,
    path: String,
    turn: usize,
}

impl Leaves {
    fn visit(&mut self, value: &Value, name: &str, owner: Words) {
        let length = self.path.len();

        match value {
            _ if self.found.len() == MAX_VALUES => {}
            Value::Object(fields) => {
                let owner = owner.and(Words::of(name));

                for (field, value) in fields.iter().filter(|(field, _)| links::is_step(field)) {
                    self.path.extend(["/", field]);
                    self.visit(value, field, owner);
                    self.path.truncate(length);
                }
            }
            Value::List(elements) => {
                let (first, count) =
                    if elements.len() <= 3 { (0, 3) } else { (self.turn % elements.len(), 1) };

                for (index, element) in elements.iter().enumerate().skip(first).take(count) {
                    _ = write!(self.path, "/{index}");
                    self.visit(element, name, owner);
                    self.path.truncate(length);
                }
            }
            Value::String(text) if text.len() > MAX_TEXT_BYTES => {}
            Value::Integer(_) | Value::String(_) => {
                // A reply without `reply(…)` has its value in `$value`.
                let is_id = matches!(name, "id" | "ids" | "$value");
                let (name, owner) = if is_id { ("id", owner) } else { (name, Words::default()) };

                let known = Known { name: Words::of(name), owner, value: value.clone(), link: None };
                self.found.push((self.path.clone(), known));
            }
            _ => {}
        }
    }
}
