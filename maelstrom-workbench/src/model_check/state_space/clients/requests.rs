//! Requests that a user writes by hand.

use std::{error::Error, fmt};

use maelstrom::{ErrorCode, driver_api::once::KEYED};

use super::Clients;
use crate::{
    Value,
    base::{
        envelope::parse_object,
        input::{Writes, check_operation, excerpt, listed},
        keyed::keyed_type,
    },
    harness::{
        reply::{ErrorReply, is_only_for_peers, type_of},
        workload::Op,
    },
    model_check::{
        Address, Oracle,
        examples::Examples,
        messages::{Body, Message, Messages, Role},
        state::{Action, State, Transition},
        state_space::Servers,
        trace::Label,
    },
};

/// The maximum number of sent requests that are scanned for examples. There are few request types.
const MAX_SCANNED_REQUESTS: usize = 100;

/// Why a person's request can't be sent.
#[derive(Clone, Debug)]
pub(crate) enum RequestError {
    NotAnObject,
    UnknownNode(String),
    /// The node has not joined, or has left.
    AbsentNode(String),
    NoIdleClient,
    /// The workload has requests of this type, such as the example, but not with these fields.
    UnknownOperation {
        workload: &'static str,
        example: String,
    },
    /// The request does not belong to the workload, for this reason.
    Foreign(String),
}

impl Clients {
    /// Returns the action in which an idle client sends a request that a person wrote.
    pub(crate) fn request(
        &self,
        state: &State,
        node: &str,
        body: Body,
        servers: &Servers,
        messages: &mut Messages,
    ) -> Result<Action, RequestError> {
        let Some(Address::Node(node)) = messages.address(node) else {
            return Err(RequestError::UnknownNode(node.to_owned()));
        };

        if !servers.is_member(state, node) {
            return Err(RequestError::AbsentNode(messages.name(Address::Node(node)).to_owned()));
        }

        let op = self.parse_operation(body.clone())?;
        let idle = self.histories.clients().find(|client| self.histories.is_idle(state.history, *client));
        let sender = self.histories.sender(state.history, idle.ok_or(RequestError::NoIdleClient)?, node);

        Ok(Action::Request(messages.request(sender, body, op.as_ref(), Role::First)))
    }

    /// Fails if a step has sent a request that the test can't judge. `writes` has what the earlier steps have written.
    /// The debugger lets a person try such a request, but a verdict must not rest on it.
    pub(crate) fn check_request(
        &self,
        transition: &Transition,
        writes: &mut Writes,
        messages: &Messages,
    ) -> Result<(), RequestError> {
        let Action::Request(request) = transition.choice.action else { return Ok(()) };
        let request = messages.get(request);
        let workload = self.setup.name();

        if let Some(op) = &request.op {
            return writes.add(workload, &op.value).map_err(RequestError::Foreign);
        }
        if matches!(self.setup.oracle, Oracle::Calls { .. }) || request.role != Role::First {
            return Ok(());
        }

        // The request is no operation, so only the node can say whether it means anything.
        let mut sent = transition.sent.iter().map(|id| messages.get(*id));
        let reply = sent.find(|message| message.is_reply_to(request)).map_or_default(Message::body);
        let cause = match ErrorReply::of(&reply) {
            Some(_) if is_only_for_peers(&reply) => {
                "it is only for peers: a client may not send it".to_owned()
            }
            Some(ErrorReply { code: ErrorCode::NotSupported, .. })
                if !self.examples().has_type_of(&request.body()) =>
            {
                let types: Vec<String> = self.examples().by_type().into_keys().collect();
                format!(
                    "neither the node nor the {workload} workload knows this type; try {}",
                    listed(&types)
                )
            }
            Some(ErrorReply { code: ErrorCode::MalformedRequest, text }) => {
                format!(
                    "it is no operation of the workload, and the node can't read it: {}",
                    excerpt(&text.to_string())
                )
            }
            _ => return Ok(()),
        };
        Err(RequestError::Foreign(cause))
    }

    /// Returns a request of each type as JSON: one that was sent, or else one from the generator.
    pub(crate) fn example_requests(&self, messages: &Messages) -> Vec<String> {
        let mut by_type = self.examples().by_type();

        let sent = messages.iter().filter(|message| message.src.is_client() && !message.dest.is_client());
        for request in sent.take(MAX_SCANNED_REQUESTS) {
            let mut body = request.body();
            if let Value::Object(fields) = &mut body {
                fields.remove("msg_id");
            }
            by_type.insert(type_of(&body).unwrap_or_default().to_owned(), body.to_string());
        }
        by_type.into_values().collect()
    }

    /// Returns the body of the request that a step of a trace names.
    pub(crate) fn parse_body(&self, label: &Label) -> Result<Body, RequestError> {
        // `write 1` is a mistake, unless the workload really has a type with a blank.
        if label.kind.contains(' ') && !self.examples().by_type().contains_key(&label.kind) {
            return Err(RequestError::NotAnObject);
        }

        let fields = label.fields.as_deref().unwrap_or("{}");
        let mut body: Body = parse_object(fields).ok_or(RequestError::NotAnObject)?;
        let kind = if keyed_type(&label.kind).is_some() { KEYED } else { &label.kind };
        body.insert("type".to_owned(), kind.into());
        Ok(body)
    }

    /// Returns the workload's operation for a request, or `None` if the request is a call.
    fn parse_operation(&self, mut body: Body) -> Result<Option<Op>, RequestError> {
        if let Oracle::Calls { .. } = self.setup.oracle {
            return Ok(None);
        }

        body.remove("msg_id");
        let request = Value::from(serde_json::Value::Object(body));
        if type_of(&request) == Some(KEYED) {
            return Err(RequestError::Foreign(
                "the requests of a workload have no idempotency key".to_owned(),
            ));
        }

        let workload = self.setup.workload();
        if let Some(op) = workload.operation_of(&request) {
            check_operation(workload.name(), &op.f, &op.value).map_err(RequestError::Foreign)?;
            check_fields(&request, &workload.request(&op).to_map())?;
            return Ok(Some(op));
        }

        // The request may be only a part of an operation.
        if workload.session().is_some() {
            return Ok(None);
        }

        match self.examples().operation_of(workload, &request) {
            Some(op) => Ok(Some(op)),
            None if self.examples().has_type_of(&request) => {
                let example = self.examples().by_type().remove(type_of(&request).unwrap_or_default());
                Err(RequestError::UnknownOperation {
                    workload: workload.name(),
                    example: example.unwrap_or_default(),
                })
            }
            // A message that only the node knows.
            None => Ok(None),
        }
    }

    fn examples(&self) -> &Examples {
        self.examples.get_or_init(|| match self.setup.oracle {
            Oracle::Calls { has_load: false, .. } => Examples::default(),
            _ => Examples::of(self.setup.workload()),
        })
    }
}

/// Refuses a field that the workload's own request lacks: the node might use it, but the checker would not.
fn check_fields(request: &Value, own: &Body) -> Result<(), RequestError> {
    let Value::Object(fields) = request else { return Ok(()) };

    match fields.keys().find(|name| !own.contains_key(*name)) {
        Some(name) => {
            Err(RequestError::Foreign(format!("the workload's request has no field `{}`", excerpt(name))))
        }
        None => Ok(()),
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAnObject => f.write_str("a request is a JSON object"),
            Self::UnknownNode(node) => write!(f, "there is no node {}", excerpt(node)),
            Self::AbsentNode(node) => write!(f, "{node} is no member of the cluster now"),
            Self::NoIdleClient => f.write_str("all clients wait for a reply"),
            Self::UnknownOperation { workload, example } => write!(
                f,
                "no operation of the {workload} workload is known for this request: compare its fields with \
                 {}, or implement `Workload::operation_of` if the workload is your own",
                excerpt(example)
            ),
            Self::Foreign(cause) => f.write_str(cause),
        }
    }
}

impl Error for RequestError {}
