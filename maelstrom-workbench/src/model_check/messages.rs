//! All messages of an exploration, each with a number.

use std::{cell::OnceCell, collections::HashMap, sync::Arc};

use serde::Deserialize;

use super::hashing::hash;
use crate::Value;

/// The number of a message. Equal messages have the same.
pub(crate) type MessageId = u32;

#[derive(Debug)]
pub(super) struct Message {
    /// The sender and the receiver, as indices of the participants' names.
    pub(super) src: usize,
    pub(super) dest: usize,
    pub(super) line: Arc<str>,
    /// A hash of the line, the same in all explorations.
    pub(super) hash: u64,
    pub(super) msg_id: Option<u64>,
    pub(super) in_reply_to: Option<u64>,
    /// See [`Messages::label`].
    label: OnceCell<Box<str>>,
}

#[derive(Deserialize)]
struct Envelope<'l> {
    src: &'l str,
    dest: &'l str,
    body: Ids,
}

#[derive(Deserialize)]
struct Ids {
    msg_id: Option<u64>,
    in_reply_to: Option<u64>,
}

#[derive(Debug)]
pub(crate) struct Messages {
    /// The names of participants, each with its index.
    names: Vec<(String, usize)>,
    all: Vec<Message>,
    numbers: HashMap<Arc<str>, MessageId>,
}

impl Messages {
    pub(super) fn new(names: Vec<(String, usize)>) -> Self {
        Self { names, all: Vec::new(), numbers: HashMap::new() }
    }

    pub(super) fn get(&self, id: MessageId) -> &Message {
        &self.all[id as usize]
    }

    pub(super) fn name(&self, participant: usize) -> &str {
        let (name, _) = self.names.iter().find(|(_, index)| *index == participant).expect("it has a name");
        name
    }

    /// Returns the number of a message. `None` if its receiver does not exist.
    pub(super) fn number(&mut self, line: &str) -> Option<MessageId> {
        if let Some(known) = self.numbers.get(line) {
            return Some(*known);
        }
        let Envelope { src, dest, body } = serde_json::from_str(line).expect("engines write messages");
        let index = |name: &str| Some(self.names.iter().find(|(known, _)| known == name)?.1);
        let (src, dest) = (index(src)?, index(dest)?);
        let line: Arc<str> = line.into();
        let id = MessageId::try_from(self.all.len()).expect("an exploration has fewer than 2³² messages");
        let Ids { msg_id, in_reply_to } = body;
        self.all.push(Message {
            src,
            dest,
            hash: hash(&line),
            line: Arc::clone(&line),
            msg_id,
            in_reply_to,
            label: OnceCell::new(),
        });
        self.numbers.insert(line, id);
        Some(id)
    }

    /// Returns the same message from another sender.
    pub(super) fn with_sender(&mut self, id: MessageId, src: usize) -> MessageId {
        let message = self.get(id);
        if message.src == src {
            return id;
        }
        let (_, rest) = message.line.split_once(',').expect("the sender is the first of three fields");
        let line = format!(r#"{{"src":"{}",{rest}"#, self.name(src));
        self.number(&line).expect("its receiver exists")
    }

    pub(super) fn body(&self, id: MessageId) -> Value {
        let message: Value = serde_json::from_str(&self.get(id).line).expect("it was read before");
        message.get("body").cloned().unwrap_or_default()
    }

    /// Returns the bodies of the first requests that clients have sent, without ids. `first_client` is the index of the first one.
    pub(super) fn requests(&self, first_client: usize) -> Vec<String> {
        /// There are few types.
        const MAX_REQUESTS: usize = 100;
        let ids = (0..self.all.len()).filter_map(|id| MessageId::try_from(id).ok());
        let requests =
            ids.filter(|id| self.get(*id).src >= first_client && self.get(*id).dest < first_client);
        let bodies = requests.take(MAX_REQUESTS).filter_map(|id| match self.body(id) {
            Value::Object(mut body) => {
                body.remove("msg_id");
                Some(Value::Object(body).to_string())
            }
            _ => None,
        });
        bodies.collect()
    }

    /// Returns a message without its ids: `n0 → n1: prepare {"ballot":1}`.
    pub(super) fn label(&self, id: MessageId) -> &str {
        let message = self.get(id);
        message.label.get_or_init(|| {
            let Envelope { src, dest, .. } = serde_json::from_str(&message.line).expect("it was read before");
            format!("{src} → {dest}: {}", without_ulids(&self.describe_body(id))).into()
        })
    }

    /// Returns the type and the fields of a message.
    pub(super) fn describe_body(&self, id: MessageId) -> String {
        let body = self.body(id);
        let kind = body.get("type").and_then(Value::as_str).unwrap_or_default().to_owned();
        match crate::history::declared_fields(body) {
            Value::Null => kind,
            fields => format!("{kind} {fields}"),
        }
    }
}

/// Replaces ULIDs, which differ from run to run.
fn without_ulids(text: &str) -> String {
    let replace = |part: &str| {
        let is_ulid =
            part.len() == 26 && part.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
        if is_ulid { "…".to_owned() } else { part.to_owned() }
    };
    text.split('"').map(replace).collect::<Vec<_>>().join("\"")
}
