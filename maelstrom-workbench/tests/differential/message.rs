//! The representation of messages in the enumeration that serves as the test oracle.

use std::rc::Rc;

use serde::Deserialize;

use crate::differential::{
    protocol::{ClientCall, NODE_NAMES, REFUSED, Request},
    services::{Service, ServiceRequest},
};

/// The sender of `init`. It is no scenario's client.
pub(crate) const SETUP_CLIENT: &str = "c9";

#[derive(Clone, PartialEq, Eq)]
#[expect(clippy::enum_variant_names, reason = "the prefix says that these are receivers")]
pub(crate) enum Message {
    ToNode { node: usize, line: Rc<str>, src: Rc<str> },
    ToService(ServiceRequest),
    ToClient { client: usize, value: u8 },
}

/// The fields that clients and services read.
#[derive(Deserialize)]
pub(crate) struct Body {
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) msg_id: Option<u64>,
    pub(crate) key: Option<usize>,
    pub(crate) value: Option<u8>,
    pub(crate) from: Option<u8>,
    pub(crate) to: Option<u8>,
    #[serde(default)]
    pub(crate) peers_only: bool,
    code: Option<i64>,
}

#[derive(Deserialize)]
struct Envelope {
    body: Body,
}

impl Body {
    pub(crate) fn of(line: &str) -> Self {
        let Envelope { body } = serde_json::from_str(line).expect("nodes send messages");
        body
    }

    pub(crate) fn is_malformed(&self) -> bool {
        self.code == Some(12)
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.code == Some(22)
    }

    /// A retry gets this error, and so does a handler that fails after it has committed something.
    pub(crate) fn is_cut_short(&self) -> bool {
        self.code == Some(13)
    }
}

impl Message {
    /// Reads a line that a node has sent.
    pub(crate) fn parse(sender: usize, dest: &str, line: &str) -> Self {
        if let Some(node) = NODE_NAMES.iter().position(|name| *name == dest) {
            return Self::ToNode { node, line: line.into(), src: NODE_NAMES[sender].into() };
        }

        let body = Body::of(line);
        if let Some(service) = Service::named(dest) {
            return Self::ToService(ServiceRequest::new(service, sender, &body));
        }

        let client = dest.trim_start_matches('c').parse().expect("all other receivers are clients");
        let is_refused = body.peers_only || body.is_malformed() || body.has_failed() || body.is_cut_short();
        let value = if is_refused { Some(REFUSED) } else { body.value };
        let value = value.unwrap_or_else(|| panic!("a client got no value: {line}"));
        Self::ToClient { client, value }
    }

    /// Returns the request of a client that has received these replies.
    pub(crate) fn request(client: usize, call: ClientCall, replies: &[u8], has_key: bool) -> Self {
        let kind = match call.request {
            Request::Run(handler) => format!(r#""type":"run","handler":{handler}"#),
            Request::Confide(handler) => format!(r#""type":"confide","handler":{handler}"#),
            Request::Misspelt(handler) => format!(r#""type":"run","handler":{handler},"unknown":true"#),
            Request::Defer => r#""type":"defer""#.to_owned(),
        };
        let value = call.value_after(replies);
        let msg_id = replies.len();

        let mut fields = format!(r#"{kind},"value":{value},"stamp":{{"secs":0,"nanos":0}}"#);
        if has_key {
            fields = format!(r#""type":"$once","key":"{}","request":{{{fields}}}"#, call.request.key(value));
        }
        Self::from_outside(&format!("c{client}"), call.node, &format!(r#"{fields},"msg_id":{msg_id}"#))
    }

    /// Returns a message of a client or a service.
    pub(crate) fn from_outside(src: &str, node: usize, fields: &str) -> Self {
        Self::ToNode { node, line: line(src, node, fields).into(), src: src.into() }
    }

    pub(crate) fn is_between_nodes(&self) -> bool {
        matches!(self, Self::ToNode { src, .. } if NODE_NAMES.contains(&&**src))
    }

    /// Returns the names of its sender and its receiver.
    pub(crate) fn link(&self) -> [&str; 2] {
        match self {
            Self::ToNode { node, src, .. } => [src, NODE_NAMES[*node]],
            Self::ToService(request) => request.link(),
            Self::ToClient { .. } => unreachable!("replies reach clients at once"),
        }
    }
}

pub(crate) fn line(src: &str, node: usize, fields: &str) -> String {
    format!(r#"{{"src":"{src}","dest":"{}","body":{{{fields}}}}}"#, NODE_NAMES[node])
}
