//! The operations of a queue's history, by element.

use std::{
    collections::{BTreeMap, HashSet},
    mem, slice,
};

use super::Keywords;
use crate::{
    Value,
    checker::{CheckError, format},
    history::{History, Kind, Operation},
};

/// The operations of a queue's history, grouped by element.
#[derive(Default)]
pub(super) struct Queue<'h> {
    pub(super) elements: BTreeMap<&'h Value, Element<'h>>,
    /// The invocation of the successful drain that began last.
    pub(super) last_drain: Option<&'h Operation>,
    /// The number of dequeues of unknown outcome. Each may have taken one element.
    pub(super) open_dequeues: usize,
    /// Whether a drain has an unknown outcome. It may have taken all elements.
    pub(super) has_open_drain: bool,
    /// The error for the first result of an unexpected type. If there is one, the verdict can't be valid.
    pub(super) odd_result: Option<CheckError>,
}

/// The operations on one value, which may be in the queue several times.
#[derive(Default)]
pub(super) struct Element<'h> {
    /// The invocations of the enqueues that did not fail.
    pub(super) possible: Vec<&'h Operation>,
    /// The completions of the enqueues that succeeded.
    pub(super) acknowledged: Vec<&'h Operation>,
    /// The completions of the enqueues that failed.
    pub(super) failed: Vec<&'h Operation>,
    /// The completions of the dequeues and drains that returned it, once for each time.
    pub(super) deliveries: Vec<&'h Operation>,
}

impl<'h> Queue<'h> {
    /// Groups the operations of a history by element. Fails if an operation is malformed.
    pub(super) fn of(history: &'h History, keywords: &Keywords) -> Result<Self, CheckError> {
        let mut queue = Self::default();

        for (invocation, completion) in history.invocations() {
            let definite = completion.filter(|it| it.kind != Kind::Info);

            match invocation.f.as_str() {
                "enqueue" => queue.add_enqueue(invocation, definite)?,
                "dequeue" | "drain" => queue.add_removal(invocation, definite)?,
                _ => return Err(CheckError::function(invocation, "queue", "enqueue, dequeue or drain")),
            }
        }

        queue.odd_result = queue.set_aside_other_types(keywords);
        Ok(queue)
    }

    fn add_enqueue(
        &mut self,
        invocation: &'h Operation,
        definite: Option<&'h Operation>,
    ) -> Result<(), CheckError> {
        if invocation.value.is_null() {
            return Err(CheckError::shape(invocation, "an element, as nil stands for an empty queue"));
        }

        let element = self.elements.entry(&invocation.value).or_default();
        if let Some(failure) = definite.filter(|it| it.kind == Kind::Fail) {
            element.failed.push(failure);
        } else {
            element.possible.push(invocation);
            element.acknowledged.extend(definite);
        }
        Ok(())
    }

    fn add_removal(
        &mut self,
        invocation: &'h Operation,
        definite: Option<&'h Operation>,
    ) -> Result<(), CheckError> {
        // An argument may name one of several queues, which this checker does not support.
        if !invocation.value.is_null() {
            return Err(CheckError::shape(invocation, "nil, as there is one queue"));
        }

        let is_drain = invocation.f == "drain";
        let Some(completion) = definite else {
            self.has_open_drain |= is_drain;
            self.open_dequeues += usize::from(!is_drain);
            return Ok(());
        };

        let values = match &completion.value {
            _ if completion.kind == Kind::Fail => return Ok(()),
            Value::List(values) if is_drain => values.as_slice(),
            Value::Null => &[][..],
            _ if is_drain => {
                return Err(CheckError::shape(completion, "the drained elements, `[element …]`"));
            }
            value => slice::from_ref(value),
        };

        if is_drain {
            self.last_drain = Some(invocation);
        }
        for value in values {
            self.elements.entry(value).or_default().deliveries.push(completion);
        }
        Ok(())
    }

    /// Treats results whose type differs from that of all enqueued elements as dequeues of unknown outcome,
    /// and returns the error for the first. A batch, an envelope or `:empty` is not an element that the queue
    /// has invented.
    fn set_aside_other_types(&mut self, keywords: &Keywords) -> Option<CheckError> {
        let enqueued = || self.elements.iter().filter(|(_, it)| it.attempts() > 0).map(|(value, _)| *value);
        let example = enqueued().next()?;

        let is_keyword = |value: &Value| value.as_str().is_some_and(|text| keywords.contains(text));
        let type_of = |value: &Value| (mem::discriminant(value), is_keyword(value));
        let types: HashSet<_> = enqueued().map(type_of).collect();
        let of_other_type = self.elements.iter().filter(|(value, _)| !types.contains(&type_of(value)));
        let odd: BTreeMap<_, _> =
            of_other_type.flat_map(|(_, it)| &it.deliveries).map(|it| (it.index, *it)).collect();
        let (_, first) = odd.first_key_value()?;

        // Of a drain that has such a part, only the enqueued elements are understood.
        for (value, element) in self.elements.iter_mut().filter(|(_, it)| it.attempts() == 0) {
            let before = element.deliveries.len();
            element.deliveries.retain(|it| !odd.contains_key(&it.index));
            self.open_dequeues += most_elements_in(value) * (before - element.deliveries.len());
        }

        // Both are shown in quotes.
        let kind = match example {
            _ if is_keyword(example) => "the keyword ",
            Value::String(_) if !keywords.is_empty() => "the string ",
            _ => "",
        };
        let expected = format!("what is enqueued, such as {kind}{}", format::value(example));
        Some(CheckError::shape(first, &expected))
    }
}

/// Returns how many elements a result that is not understood may stand for.
fn most_elements_in(value: &Value) -> usize {
    match value {
        Value::Null | Value::Bool(false) => 0,
        Value::String(word) if ["empty", "exhausted"].contains(&word.as_str()) => 0,
        Value::String(text) => text.split([' ', ',']).count(),
        Value::List(values) => values.iter().map(most_elements_in).sum(),
        Value::Object(fields) => fields.values().map(most_elements_in).sum(),
        _ => 1,
    }
}

impl Element<'_> {
    pub(super) fn attempts(&self) -> usize {
        self.possible.len() + self.failed.len()
    }
}
