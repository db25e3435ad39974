//! The table in which all messages of a model check are interned.

use std::{borrow::Cow, cell::OnceCell, collections::BTreeMap, sync::Arc};

use maelstrom::driver_api::once::KEYED;
use maelstrom_check::__private::Outcomes;
use serde::Deserialize;
use serde_json::json;

use super::{
    hashing::FastMap,
    ids::{Address, ClientIndex, InitId, MessageId, NodeIndex},
};
use crate::{
    Value,
    base::{
        envelope::Envelope,
        history::{Kind, declared_fields},
        journal::{carried_types, message_kind},
        keyed::{KeyedCall, keyed_type, without_key},
        layout::Reads,
    },
    harness::{
        operation::Completion,
        reply::{body_of, type_of},
        workload::Op,
    },
    model_check::trace::Label,
};

#[derive(Debug)]
pub(crate) struct Message {
    pub(crate) src: Address,
    pub(crate) dest: Address,
    pub(super) link: Link,
    pub(super) line: Arc<str>,
    pub(super) msg_id: Option<u64>,
    pub(super) in_reply_to: Option<u64>,
    /// The workload's operation that this request invokes. A call in the node's own types has none.
    pub(super) op: Option<Box<Op>>,
    pub(super) role: Role,
    /// For a client's request that has an idempotency key and is not a read: the first message in the table with the same key and
    /// request.
    pub(super) first_attempt: Option<MessageId>,
    label: OnceCell<Box<Label>>,
    sort_key: OnceCell<Box<str>>,
}

/// The positions of a sender and a receiver among the endpoints. Unlike addresses, they distinguish the
/// services.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Link {
    src: usize,
    dest: usize,
}

/// The place of a message in its operation, which can have several requests or none if clients have sessions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// The first request, or any message that is not from a client.
    First,
    Further,
    /// A stand-in for the request of an operation that has none. It is never sent.
    Placeholder,
    /// A stand-in for the reply to a request that has timed out. It is never sent.
    Timeout,
}

/// The name that a participant has in messages.
#[derive(Debug)]
pub(super) struct Endpoint {
    pub(super) name: String,
    pub(super) address: Address,
}

/// The body of a request, without its `msg_id`.
pub(super) type Body = serde_json::Map<String, serde_json::Value>;

/// Returns JSON text with sorted keys, also if `serde_json` has the feature `preserve_order`. Messages are identified by their text.
fn sorted_text(mut json: serde_json::Value) -> String {
    json.sort_all_objects();
    json.to_string()
}

/// A client that is about to send a request to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Sender {
    pub(super) client: ClientIndex,
    pub(super) node: NodeIndex,
    pub(super) msg_id: usize,
}

#[derive(Debug)]
pub(crate) struct Messages {
    endpoints: Vec<Endpoint>,
    all: Vec<Message>,
    /// The ids of the messages with each text. A text has several ids if different operations have the same request.
    by_line: FastMap<Arc<str>, Vec<MessageId>>,
    /// The [timeout](Self::timeout) of each request.
    timeouts: FastMap<MessageId, MessageId>,
    first_attempts: BTreeMap<KeyedCall, MessageId>,
    reads: Reads,
    /// The `init` requests of the nodes that join. Handshakes take no steps, so these are never in flight.
    inits: Vec<Arc<str>>,
}

#[derive(Deserialize)]
struct Ids {
    msg_id: Option<u64>,
    in_reply_to: Option<u64>,
}

impl Messages {
    pub(super) fn new(endpoints: Vec<Endpoint>, reads: Reads) -> Self {
        Self {
            endpoints,
            all: Vec::new(),
            by_line: FastMap::default(),
            timeouts: FastMap::default(),
            first_attempts: BTreeMap::new(),
            reads,
            inits: Vec::new(),
        }
    }

    #[inline]
    pub(crate) fn get(&self, id: MessageId) -> &Message {
        &self.all[id.index()]
    }

    /// Returns the first attempt of a request's operation, which represents all of its attempts.
    pub(super) fn operation_of(&self, request: MessageId) -> MessageId {
        self.get(request).first_attempt.unwrap_or(request)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Message> {
        self.all.iter()
    }

    pub(crate) fn name(&self, address: Address) -> &str {
        let endpoint = self.endpoints.iter().find(|endpoint| endpoint.address == address);
        &endpoint.expect("every participant has a name").name
    }

    /// Returns the names of the sender and the receiver, which unlike their addresses distinguish the
    /// services.
    pub(super) fn ends(&self, message: &Message) -> [&str; 2] {
        [message.link.src, message.link.dest].map(|end| &*self.endpoints[end].name)
    }

    pub(super) fn address(&self, name: &str) -> Option<Address> {
        Some(self.endpoints[self.position(name)?].address)
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.endpoints.iter().position(|endpoint| endpoint.name == name)
    }

    pub(super) fn init(&self, id: InitId) -> &Arc<str> {
        &self.inits[id.index()]
    }

    pub(super) fn intern_init(&mut self, line: &str) -> InitId {
        let known = self.inits.iter().position(|known| **known == *line);

        InitId::new(known.unwrap_or_else(|| {
            self.inits.push(line.into());
            self.inits.len() - 1
        }))
    }

    /// Returns the id of a message, which carries `op` from now on. `None` if its receiver does not exist.
    pub(super) fn intern(&mut self, line: &str, op: Option<&Op>) -> Option<MessageId> {
        self.intern_as(line, op, Role::First)
    }

    pub(super) fn intern_as(&mut self, line: &str, op: Option<&Op>, role: Role) -> Option<MessageId> {
        if let Some(known) = self.by_line.get(line)
            && let Some(id) =
                known.iter().find(|id| self.get(**id).op.as_deref() == op && self.get(**id).role == role)
        {
            return Some(*id);
        }

        let Envelope { src, dest, body } =
            Envelope::<&str, Ids>::parse(line).expect("engines write messages");
        let ends = Link { src: self.position(src)?, dest: self.position(dest)? };
        let mut message = Message {
            src: self.endpoints[ends.src].address,
            dest: self.endpoints[ends.dest].address,
            link: ends,
            line: line.into(),
            role,
            first_attempt: None,
            msg_id: body.msg_id,
            in_reply_to: body.in_reply_to,
            op: op.cloned().map(Box::new),
            label: OnceCell::new(),
            sort_key: OnceCell::new(),
        };

        let id = MessageId::new(self.all.len());
        let call = message.key_and_request().filter(|call| !self.reads.contains(dest, call));
        message.first_attempt = call.map(|call| *self.first_attempts.entry(call).or_insert(id));

        self.by_line.entry(Arc::clone(&message.line)).or_default().push(id);
        self.all.push(message);
        Some(id)
    }

    /// Returns the id of a client's request to a node.
    pub(super) fn request(
        &mut self,
        sender: Sender,
        mut body: Body,
        op: Option<&Op>,
        role: Role,
    ) -> MessageId {
        body.insert("msg_id".to_owned(), sender.msg_id.into());

        let src = self.name(Address::Client(sender.client));
        let dest = self.name(Address::Node(sender.node));
        let line = sorted_text(json!({"src": src, "dest": dest, "body": body}));
        self.intern_as(&line, op, role).expect("both participants exist")
    }

    /// Returns the error that a client gets in place of a reply when its request times out.
    pub(super) fn timeout(&mut self, request: MessageId) -> MessageId {
        if let Some(known) = self.known_timeout(request) {
            return known;
        }

        let Message { src, dest, msg_id, .. } = *self.get(request);
        let (client, node) = (self.name(src), self.name(dest));
        let text = format!("no reply from {node} in time");
        let body = sorted_text(json!({"type": "error", "code": 0, "text": text, "in_reply_to": msg_id}));

        let line = format!(r#"{{"src":"{node}","dest":"{client}","body":{body}}}"#);
        let timeout = self.intern_as(&line, None, Role::Timeout).expect("both participants exist");
        self.timeouts.insert(request, timeout);
        timeout
    }

    /// Classifies a request by its reply, if it has one.
    pub(super) fn outcome(&self, reply: Option<MessageId>) -> Outcomes {
        let reply = reply.map(|reply| self.get(reply)).filter(|reply| reply.role != Role::Timeout);

        match reply.map(|reply| Completion::of_call(reply.body())) {
            None => Outcomes::single(Kind::Invoke, None, 0),
            Some(Completion::Ok(_)) => Outcomes::single(Kind::Ok, None, 0),
            Some(Completion::Fail { error }) => Outcomes::single(Kind::Fail, Some(&error), 0),
            Some(Completion::Info { error }) => Outcomes::single(Kind::Info, error.as_ref(), 0),
        }
    }

    pub(super) fn known_timeout(&self, request: MessageId) -> Option<MessageId> {
        self.timeouts.get(&request).copied()
    }

    /// Returns the same reply from another sender.
    pub(super) fn with_sender(&mut self, reply: MessageId, src: Address) -> MessageId {
        let message = self.get(reply);
        if message.src == src {
            return reply;
        }

        let (_, rest) = message.line.split_once(',').expect("the sender is the first of three fields");
        let line = format!(r#"{{"src":"{}",{rest}"#, self.name(src));
        self.intern(&line, None).expect("its receiver exists")
    }
}

impl Message {
    pub(super) fn body(&self) -> Value {
        body_of(&self.line).expect("it was parsed before")
    }

    /// Whether the message is a client's request that expects a reply.
    pub(super) fn is_call(&self) -> bool {
        self.src.is_client() && self.msg_id.is_some()
    }

    /// Returns the idempotency key and the request that this message shares with its retries, if they count as one operation.
    pub(super) fn keyed(&self) -> Option<KeyedCall> {
        self.first_attempt.and_then(|_| self.key_and_request())
    }

    fn key_and_request(&self) -> Option<KeyedCall> {
        // Searching is faster than parsing.
        let may_have_key = self.is_call() && self.line.contains(KEYED);
        may_have_key.then(|| KeyedCall::of(&self.body())).flatten()
    }

    /// Returns the text of a client's request without its idempotency key, for a model, which must not store keys.
    pub(super) fn line_without_key(&self) -> Cow<'_, str> {
        match self.key_and_request().and_then(|_| without_key(&self.line)) {
            Some(message) => serde_json::to_string(&message).expect("it was read from JSON").into(),
            None => Cow::Borrowed(&self.line),
        }
    }

    /// Returns the name of this request's operation in a history, which is the same with or without an idempotency key.
    pub(super) fn function(&self) -> &str {
        let kind = &self.label().kind;
        keyed_type(kind).unwrap_or(kind)
    }

    pub(super) fn is_reply_to(&self, request: &Self) -> bool {
        self.dest == request.src && self.in_reply_to.is_some() && self.in_reply_to == request.msg_id
    }

    /// Returns the message as traces name it.
    pub(crate) fn label(&self) -> &Label {
        self.label.get_or_init(|| {
            let mut label = self.label_with_type();

            let kind = message_kind(&self.line);
            if !self.src.is_client() && kind.starts_with(&label.kind) {
                label.kind = kind.into_owned();
            }
            if let Some(types) = carried_types(&label.kind, &self.line) {
                label.kind.extend(["/", &types]);
            }
            Box::new(label)
        })
    }

    /// Whether a label that is `written` in a trace refers to this message. The label may leave out the variants after the type.
    pub(super) fn has_label(&self, written: &Label) -> bool {
        let label = self.label();
        let may_be_shortened = label.kind.starts_with(&written.kind) && label.fields == written.fields;

        label == written || may_be_shortened && self.label_with_type() == *written
    }

    /// Returns the text by which a recovery orders messages. Saved traces rely on it.
    pub(super) fn sort_key(&self) -> &str {
        self.sort_key.get_or_init(|| self.label_with_type().to_string().into())
    }

    fn label_with_type(&self) -> Label {
        let Envelope { src, dest, .. } =
            Envelope::<&str, Ids>::parse(&self.line).expect("it was parsed before");
        let body = self.body();
        let kind = type_of(&body).unwrap_or_default().to_owned();

        let value = declared_fields(body);
        let fields = (!value.is_null()).then(|| without_ulids(&value.to_string()));

        Label { src: src.to_owned(), dest: dest.to_owned(), kind, fields }
    }
}

/// Replaces ULIDs, which differ from run to run.
fn without_ulids(json: &str) -> String {
    const ULID_LENGTH: usize = 26;

    let is_ulid = |part: &str| {
        part.len() == ULID_LENGTH
            && part.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
    };
    let parts: Vec<&str> = json.split('"').map(|part| if is_ulid(part) { "…" } else { part }).collect();
    parts.join("\"")
}
