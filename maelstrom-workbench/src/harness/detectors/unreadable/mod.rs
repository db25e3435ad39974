//! Detects messages and stored values that a node can't deserialize, in a cluster with several versions or
//! roles.
//!
//! | What can't be read | Severity | Why |
//! | --- | --- | --- |
//! | a one-way message, unless it is of an unknown type and optional | invalid | neither node learns of it |
//! | the fields of a request, a reply, or the detail of an error | invalid | both nodes claim to know the type |
//! | a request of an unknown type | note | that is how a new version finds out what its peer supports |
//! | … and the sender passes the error on to a client | invalid | it was not prepared for it |
//! | a gossiped delta | invalid | the node can't see data that it has a place for |
//! | … because of an unknown variant or field | note | gossip keeps it for the versions that know it |
//! | a stored value | warning | the node may discard it on purpose |
//! | a value in a service | note | the node may read it again, as another type |
//! | … and a handler or `init` fails with either error | invalid | it needed the value |
//!
//! A note is shown only if the run fails, since compatible nodes cause it too.

mod cluster;
mod finding;
mod symptom;

use std::collections::{BTreeSet, VecDeque};

use maelstrom::{Error, ErrorCode, RawMessage, RawPayload};
use maelstrom_check::__private::{MaxLength, prefix};
use smol_str::{SmolStr, format_smolstr};

pub(crate) use self::{cluster::Unreadable, finding::Finding};
use self::{
    finding::Subject,
    symptom::{BadMessage, Flaw},
};
use crate::{
    base::{
        journal::{RELIABLE, is_client},
        keyed::without_key,
        layout::{Layout, role_of},
    },
    harness::record::Severity,
};

/// The number of received messages that are remembered. A node that is paused or slow handles them late.
const MAX_RECEIVED: usize = 10_000;
/// The number of types of requests that are remembered, of clients and of the node.
const MAX_OPERATIONS: usize = 100;
/// The length of a type, and of a text that is examined, in bytes.
const MAX_TYPE: usize = 200;
const MAX_TEXT: usize = 4_000;
/// The field that `#[message(optional)]` adds.
const OPTIONAL: &str = "$optional";

/// Watches the input and the output of one node for things that it can't read.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    node: Peer,
    /// The latest messages from other nodes.
    received: VecDeque<Received>,
    /// The types of the requests that it got from clients.
    operations: BTreeSet<SmolStr>,
    /// The types of the requests that it has sent.
    requests: BTreeSet<SmolStr>,
}

/// A node, with the name of its version, or an empty one if that is unknown.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    name: SmolStr,
    version: SmolStr,
    /// The other versions that it has had, the latest one last.
    earlier: Vec<SmolStr>,
}

#[derive(Clone, Debug)]
struct Received {
    sender: Peer,
    kind: SmolStr,
    msg_id: Option<u64>,
    is_optional: bool,
    /// Whether it is reliable, and so may have waited in its sender's storage.
    was_queued: bool,
    /// If it is an error that refuses a request of an unknown type: that type.
    refused: Option<SmolStr>,
}

/// Whether a node is known to use this project's runtime, whose texts for decoding errors can be recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Runtime {
    Ours,
    Unknown,
}

impl Watch {
    /// Whether the nodes of a cluster need to be watched, which is when it has several versions or upgrades. Within one version,
    /// an unreadable message or value shows in its effects.
    pub(crate) fn is_needed(layout: &Layout) -> bool {
        layout.versions.len() > 1 || layout.has_upgrades()
    }

    pub(crate) fn new(name: &str) -> Self {
        Self {
            node: Peer::new(name),
            received: VecDeque::new(),
            operations: BTreeSet::new(),
            requests: BTreeSet::new(),
        }
    }

    /// Notes that the node has started, in the version with this index.
    pub(crate) fn started(&mut self, layout: &Layout, index: usize) {
        let version = version_name(layout, &self.node.name, index);
        if self.node.version != version {
            let before = std::mem::replace(&mut self.node.version, version.clone());
            self.node.earlier.retain(|earlier| *earlier != version);
            self.node.earlier.extend((!before.is_empty()).then_some(before));
        }
    }

    /// Returns the node as the sender of what it sends now.
    pub(crate) fn sender(&self) -> Peer {
        self.node.clone()
    }

    /// Notes a message for the node. If its sender is a node, `sender` returns it as it was when it sent that.
    pub(crate) fn received(&mut self, line: &str, sender: impl FnOnce(&str) -> Option<Peer>) {
        let Some(message) = without_key(line) else { return };
        let kind = SmolStr::new(first_line(message.kind(), MAX_TYPE));

        let Some(sender) = sender(&message.src) else {
            if is_client(&message.src) && self.operations.len() < MAX_OPERATIONS {
                self.operations.insert(kind);
            }
            return;
        };

        let error = error_in(&message);
        let refused = error.as_ref().and_then(|error| symptom::unknown_type_within(error.text()));

        // Each message of a batch is handled, and logged, as if it had come alone.
        if kind == RELIABLE {
            for payload in message.body.payload.field::<Vec<RawPayload<'_>>>("messages").unwrap_or_default() {
                let (kind, is_optional) =
                    (first_line(payload.kind(), MAX_TYPE).into(), is_optional(&payload));
                self.remember(Received {
                    sender: sender.clone(),
                    kind,
                    msg_id: None,
                    is_optional,
                    was_queued: true,
                    refused: None,
                });
            }
        }

        self.remember(Received {
            sender,
            kind,
            msg_id: message.body.msg_id.filter(|_| message.expects_reply()),
            is_optional: is_optional(&message.body.payload),
            was_queued: false,
            refused: refused.map(|kind| first_line(kind, MAX_TYPE).into()),
        });
    }

    /// Examines a message that the node has sent.
    pub(crate) fn sent(&mut self, line: &str, runtime: Runtime) -> Option<Finding> {
        let message = without_key(line)?;
        if message.expects_reply() && self.requests.len() < MAX_OPERATIONS {
            self.requests.insert(first_line(message.kind(), MAX_TYPE).into());
        }

        let error = error_in(&message)?;
        let text = first_line(error.text(), MAX_TEXT);

        let direct = if is_client(&message.dest) {
            self.unhandled_refusal(text, Severity::Invalid)
        } else {
            self.refusal(&message, error.code(), text, runtime)
        };
        direct.or_else(|| self.failure(text))
    }

    /// Examines a line of the node's log, without its time and name.
    pub(crate) fn logged(&self, text: &str) -> Option<Finding> {
        let text = first_line(text, MAX_TEXT);

        if let Some((sender, kind, refused)) = symptom::dropped(text)
            && let Some(finding) = self.dropped(sender, kind, refused.flaw)
        {
            Some(finding)
        } else if let Some((field, flaw)) = symptom::bad_delta(text) {
            let severity = if flaw.is_addition() { Severity::Note } else { Severity::Invalid };
            Some(self.finding(severity, Subject::Delta { field: field.to_owned() }, flaw))
        } else if text.starts_with("failed while ") || text.starts_with("panicked while ") {
            // A timer may probe with `?` until its peer is upgraded.
            self.failure(text).or_else(|| self.unhandled_refusal(text, Severity::Warning))
        } else if text.starts_with("invalid reply from ") {
            self.bad_reply(text, Severity::Note)
        } else if text.starts_with("reading ") {
            self.bad_value(text, Severity::Warning)
        } else {
            None
        }
    }

    fn remember(&mut self, received: Received) {
        if self.received.len() == MAX_RECEIVED {
            self.received.pop_front();
        }
        self.received.push_back(received);
    }

    /// Examines a one-way message that the runtime has refused.
    fn dropped(&self, sender: &str, kind: &str, flaw: Flaw) -> Option<Finding> {
        let is_it = |it: &Received| it.sender.name == sender && it.kind == kind && it.msg_id.is_none();
        let message = self.latest(is_it)?;

        // A handler that has forwarded the message as a request fails with the same text.
        let is_excused =
            flaw == Flaw::UnknownType && (message.is_optional || self.refusal_of(kind).is_some());
        let sender =
            if message.was_queued { message.sender.describe_writers() } else { message.sender.describe() };
        let subject = Subject::OneWay { kind: kind.to_owned(), sender };
        (!is_excused).then(|| self.finding(Severity::Invalid, subject, flaw))
    }

    /// Examines an error with which the node answers another one.
    fn refusal(
        &self,
        reply: &RawMessage<'_>,
        code: ErrorCode,
        text: &str,
        runtime: Runtime,
    ) -> Option<Finding> {
        if !matches!(code, ErrorCode::NotSupported | ErrorCode::MalformedRequest) {
            return None;
        }

        let id = reply.body.in_reply_to?;
        let request = self.latest(|it| it.msg_id == Some(id) && it.sender.name == reply.dest.as_str())?;
        let (severity, flaw) = match symptom::refusal(text) {
            // The error of a further request, which the handler has passed on.
            Some(refused) if !request.kind.ends_with(refused.kind) => return None,
            Some(BadMessage { flaw: Flaw::UnknownType, .. }) => (Severity::Note, Flaw::UnknownType),
            Some(BadMessage { flaw, .. }) => (Severity::Invalid, flaw),
            None if request.sender.version == self.node.version => return None,
            None if code == ErrorCode::NotSupported => (Severity::Note, Flaw::UnknownType),
            None => {
                // Handlers use this code too, such as for a client's bad request that was forwarded.
                let may_be_own = runtime == Runtime::Ours || self.operations.contains(&request.kind);
                let severity = if may_be_own { Severity::Note } else { Severity::Invalid };
                (severity, Flaw::Invalid { field: String::new(), reason: format!("{code}: {text}") })
            }
        };

        let subject = Subject::Request { kind: request.kind.to_string(), sender: request.sender.describe() };
        Some(self.finding(severity, subject, flaw))
    }

    /// Examines an error with which a handler has failed, for another node's refusal of an unknown type.
    fn unhandled_refusal(&self, text: &str, severity: Severity) -> Option<Finding> {
        let kind = symptom::unknown_type_within(text)?;
        // If a client's own request was forwarded, it is the client that has probed.
        if self.operations.contains(kind) {
            return None;
        }

        // The error may have been passed on before, and then this node knows neither end of the request.
        let source = self.refusal_of(kind)?.sender.describe();
        let (reader, sender) = if self.requests.iter().any(|request| request.ends_with(kind)) {
            (source, self.node.describe())
        } else {
            (format!("a node behind {source}"), "its caller".to_owned())
        };

        let subject = Subject::Request { kind: kind.to_owned(), sender };
        Some(Finding { severity, reader, subject, flaw: Flaw::UnknownType })
    }

    /// Examines an error with which a handler has failed, for a value or a reply that it has needed.
    fn failure(&self, text: &str) -> Option<Finding> {
        self.bad_value(text, Severity::Invalid).or_else(|| self.bad_reply(text, Severity::Invalid))
    }

    fn bad_value(&self, text: &str, severity: Severity) -> Option<Finding> {
        let (place, flaw) = symptom::bad_value(text)?;
        let before = self.node.earlier.last().map(SmolStr::to_string);
        Some(self.finding(severity, Subject::Stored { place, before }, flaw))
    }

    /// Returns the finding for a reply that can't be read. `of_service` is the severity to use if the reply is not from a node.
    fn bad_reply(&self, text: &str, of_service: Severity) -> Option<Finding> {
        let (sender, BadMessage { kind, flaw }) = symptom::bad_reply(text)?;
        let (severity, sender) = match self.latest(|it| it.sender.name == sender && it.kind == kind) {
            Some(reply) => (Severity::Invalid, reply.sender.describe()),
            None => (of_service, sender.to_owned()),
        };
        Some(self.finding(severity, Subject::Reply { kind: kind.to_owned(), sender }, flaw))
    }

    fn refusal_of(&self, kind: &str) -> Option<&Received> {
        self.latest(|it| it.refused.as_deref() == Some(kind))
    }

    fn latest(&self, is_wanted: impl Fn(&Received) -> bool) -> Option<&Received> {
        self.received.iter().rfind(|received| is_wanted(received))
    }

    fn finding(&self, severity: Severity, subject: Subject, flaw: Flaw) -> Finding {
        Finding { severity, reader: self.node.describe(), subject, flaw }
    }
}

impl Peer {
    /// A node whose version is unknown.
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.into(), version: SmolStr::default(), earlier: Vec::new() }
    }

    /// Names all versions that can have written what it has stored.
    fn describe_writers(&self) -> String {
        if self.earlier.is_empty() {
            return self.describe();
        }
        format!("{} ({}, or queued while it was {})", self.name, self.version, self.earlier.join(" or "))
    }

    /// Returns `n1 (Old)`.
    fn describe(&self) -> String {
        match &*self.version {
            "" => self.name.to_string(),
            version => format!("{} ({version})", self.name),
        }
    }
}

/// Returns the name of a version of a node: its type or its program, and its number if another has the same.
pub(crate) fn version_name(layout: &Layout, node: &str, version: usize) -> SmolStr {
    let Some(name) = layout.version_name(node, version) else { return SmolStr::default() };
    let namesakes = layout.versions[&role_of(node)].iter().filter(|other| *other == name).count();

    // Not "version", which a node declares for its data, and counts from zero.
    if namesakes > 1 { format_smolstr!("{name}, release {}", version + 1) } else { name.into() }
}

fn is_optional(payload: &RawPayload<'_>) -> bool {
    payload.text(OPTIONAL) == Some("true")
}

fn error_in(message: &RawMessage<'_>) -> Option<Error> {
    if message.kind() == "error" { message.body.payload.parse().ok() } else { None }
}

/// Returns the beginning of the first line of a text.
fn first_line(text: &str, max_bytes: usize) -> &str {
    prefix(text, MaxLength::Bytes(max_bytes)).lines().next().unwrap_or_default()
}
