//! Parses sends, polls and assigns, and numbers the keys and the messages of each key.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashMap},
};

use super::logs::Log;
use crate::{
    Value,
    checker::{CheckError, format, numbering::Numbering},
    history::{History, Kind, Operation, Process},
};

/// Identifies a message by the number of its key, and its number among the messages of that key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct MessageId {
    pub(super) key: usize,
    pub(super) message: usize,
}

/// The operations of a history, and its messages.
#[derive(Debug)]
pub(super) struct Operations<'h> {
    pub(super) history: &'h History,
    pub(super) completions: Vec<Completion>,
    pub(super) keys: Vec<Key<'h>>,
    /// The numbers of keys by their names.
    pub(super) numbers: HashMap<Cow<'h, str>, usize>,
    /// Whether a poll returned a key with an empty list.
    pub(super) has_empty: bool,
}

/// A completion of a send, a poll or an assign.
#[derive(Debug)]
pub(super) struct Completion {
    /// The position in the history.
    pub(super) position: usize,
    pub(super) kind: Kind,
    pub(super) process: Process,
    pub(super) action: Action,
}

/// The operation, with the numbers of keys.
#[derive(Debug)]
pub(super) enum Action {
    Send { id: MessageId, offset: Option<i64> },
    Poll(Vec<(usize, Vec<Pair>)>),
    Assign(Vec<usize>),
}

/// A message with the offset that a poll returned.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pair {
    pub(super) offset: Option<i64>,
    pub(super) message: usize,
}

/// A key with its messages.
#[derive(Debug, Default)]
pub(super) struct Key<'h> {
    pub(super) name: Cow<'h, str>,
    pub(super) numbering: Numbering<'h>,
    pub(super) messages: Vec<Message<'h>>,
    pub(super) log: Log,
    /// The first successful poll that returned the key.
    pub(super) first_poll: Option<usize>,
    /// Whether a send to it was acknowledged.
    pub(super) has_acknowledged: bool,
}

/// A message. Operations are given by their positions.
#[derive(Debug)]
pub(super) struct Message<'h> {
    pub(super) value: &'h Value,
    /// The last completion of a send of it.
    pub(super) writer: Option<usize>,
    /// Whether there is any send of it, completed or not.
    pub(super) is_sent: bool,
    pub(super) is_acknowledged: bool,
    pub(super) has_failed: bool,
    /// The first poll that returned it, whatever the outcome.
    pub(super) first_reader: Option<usize>,
    /// The first successful poll that returned it.
    pub(super) first_poll: Option<usize>,
    /// All offsets at which it was seen. More than one is an error.
    pub(super) offsets: BTreeSet<i64>,
}

impl<'h> Operations<'h> {
    /// Parses a history. Ignores keys of which a poll returned an empty list, unless `keep_empty` is set. Fails at an
    /// operation that is malformed, or if there are no operations.
    pub(super) fn parse(history: &'h History, keep_empty: bool) -> Result<Self, CheckError> {
        if history.client_operations().next().is_none() {
            return Err("there are no operations".into());
        }
        let mut operations = Self {
            history,
            completions: Vec::new(),
            keys: Vec::new(),
            numbers: HashMap::new(),
            has_empty: false,
        };
        for (position, operation) in history.client_operations() {
            operations.add(position, operation, keep_empty).ok_or_else(|| {
                let Operation { index, f, value, .. } = operation;
                let text = format!(
                    "{} is not a valid {} of `{f}`: {}",
                    history.subject(operation),
                    operation.kind,
                    format::value(value)
                );
                CheckError::malformed(*index, text)
            })?;
        }
        operations.add_uncertain_offsets();
        operations.keys.iter_mut().for_each(|key| key.log = Log::of_key(key));
        Ok(operations)
    }

    pub(super) fn message(&self, id: MessageId) -> &Message<'h> {
        &self.keys[id.key].messages[id.message]
    }

    /// Returns all messages.
    pub(super) fn messages(&self) -> impl Iterator<Item = (MessageId, &Message<'h>)> {
        self.keys.iter().enumerate().flat_map(|(key, of_key)| {
            let id = move |message| MessageId { key, message };
            of_key.messages.iter().enumerate().map(move |(message, of)| (id(message), of))
        })
    }

    /// Returns the messages for which something holds.
    pub(super) fn messages_with(&self, holds: impl Fn(&Message<'h>) -> bool) -> Vec<MessageId> {
        self.messages().filter(|(_, message)| holds(message)).map(|(id, _)| id).collect()
    }

    /// Returns the position of the last send or poll that succeeded.
    pub(super) fn last_success(&self) -> Option<usize> {
        let is_success = |it: &&Completion| it.kind == Kind::Ok && !matches!(it.action, Action::Assign(_));
        self.completions.iter().rfind(is_success).map(|completion| completion.position)
    }

    /// Adds an operation. Returns `None` if it is malformed.
    fn add(&mut self, position: usize, operation: &'h Operation, keep_empty: bool) -> Option<()> {
        let Operation { kind, process, ref value, .. } = *operation;
        let is_open = kind == Kind::Invoke && self.history.other_half(position).is_none();
        if kind == Kind::Invoke && !is_open {
            return Some(());
        }
        let action = match operation.f.as_str() {
            "send" => self.send(position, kind, value)?,
            "poll" if !is_open => self.poll(position, kind, value, keep_empty)?,
            "assign" if !is_open => {
                Action::Assign(value.as_list()?.iter().map(|key| self.key(key)).collect())
            }
            _ => return Some(()),
        };
        if !is_open {
            self.completions.push(Completion { position, kind, process, action });
        }
        Some(())
    }

    fn send(&mut self, position: usize, kind: Kind, value: &'h Value) -> Option<Action> {
        let [op] = value.as_list()? else { return None };
        let [name, key, value] = op.as_list()? else { return None };
        let (offset, value) = match value.as_list() {
            Some([Value::Null, value]) => (None, value),
            Some([offset, value]) => (Some(offset.as_i64()?), value),
            Some(_) => return None,
            None => (None, value),
        };
        let number = self.key(key);
        let key = &mut self.keys[number];
        let id = MessageId { key: number, message: key.message(value) };
        let message = &mut key.messages[id.message];
        message.is_sent = true;
        match kind {
            Kind::Ok => {
                message.is_acknowledged = true;
                message.offsets.extend(offset);
                key.has_acknowledged = true;
            }
            Kind::Fail => message.has_failed = true,
            Kind::Info | Kind::Invoke => {}
        }
        if kind != Kind::Invoke {
            message.writer = Some(position);
        }
        (name.as_str() == Some("send")).then_some(Action::Send { id, offset })
    }

    fn poll(&mut self, position: usize, kind: Kind, value: &'h Value, keep_empty: bool) -> Option<Action> {
        let is_poll = |name: &Value| name.as_str() == Some("poll");
        let [op] = value.as_list()? else { return None };
        let keys = match op.as_list()? {
            [name] | [name, Value::Null] if is_poll(name) => None,
            [name, Value::Object(keys)] if is_poll(name) => Some(keys),
            _ => return None,
        };
        let mut polled = Vec::new();
        for (name, pairs) in keys.into_iter().flatten() {
            let pairs = if pairs.is_null() { &[] } else { pairs.as_list()? };
            self.has_empty |= pairs.is_empty();
            if !pairs.is_empty() || keep_empty {
                polled.push(self.poll_key(position, kind, name, pairs)?);
            }
        }
        Some(Action::Poll(polled))
    }

    fn poll_key(
        &mut self,
        position: usize,
        kind: Kind,
        name: &'h str,
        pairs: &'h [Value],
    ) -> Option<(usize, Vec<Pair>)> {
        let number = self.key_named(Cow::Borrowed(name));
        let key = &mut self.keys[number];
        let (is_ok, mut polled) = (kind == Kind::Ok, Vec::with_capacity(pairs.len()));
        for pair in pairs {
            let [offset, value] = pair.as_list()? else { return None };
            let offset = if offset.is_null() { None } else { Some(offset.as_i64()?) };
            let message = key.message(value);
            polled.push(Pair { offset, message });
            let message = &mut key.messages[message];
            message.offsets.extend(offset);
            message.first_reader.get_or_insert(position);
            if is_ok {
                message.first_poll.get_or_insert(position);
            }
        }
        if is_ok {
            key.first_poll.get_or_insert(position);
        }
        Some((number, polled))
    }

    fn key(&mut self, key: &'h Value) -> usize {
        // In polls, keys are the keys of JSON objects, so each key is a string.
        self.key_named(key.as_str().map_or_else(|| Cow::Owned(key.to_string()), Cow::Borrowed))
    }

    fn key_named(&mut self, name: Cow<'h, str>) -> usize {
        if let Some(known) = self.numbers.get(&name) {
            return *known;
        }
        let number = self.keys.len();
        self.numbers.insert(name.clone(), number);
        self.keys.push(Key { name, ..Key::default() });
        number
    }

    /// Adds the offsets of sends of unknown outcome that must have happened, as their message was polled.
    fn add_uncertain_offsets(&mut self) {
        for completion in self.completions.iter().filter(|completion| completion.kind == Kind::Info) {
            if let Action::Send { id, offset } = completion.action {
                let message = &mut self.keys[id.key].messages[id.message];
                message.offsets.extend(offset.filter(|_| message.first_poll.is_some()));
            }
        }
    }
}

impl<'h> Key<'h> {
    fn message(&mut self, value: &'h Value) -> usize {
        let number = self.numbering.number(value);
        if number == self.messages.len() {
            self.messages.push(Message {
                value,
                writer: None,
                is_sent: false,
                is_acknowledged: false,
                has_failed: false,
                first_reader: None,
                first_poll: None,
                offsets: BTreeSet::new(),
            });
        }
        number
    }
}
