//! Requests that a person writes.

use std::{error::Error, fmt};

use super::{Action, State, StateSpace};
use crate::{
    Value,
    harness::reply::type_of,
    model_check::{
        Address, Oracle,
        examples::Examples,
        messages::{Body, Role},
    },
    workload::Op,
};

/// The maximum number of sent requests in which examples are sought. There are few types.
const MAX_SCANNED_REQUESTS: usize = 100;

/// Why a person's request can't be sent.
#[derive(Clone, Debug)]
pub(crate) enum RequestError {
    NotAnObject,
    UnknownNode(String),
    NoIdleClient,
    UnknownOperation { workload: &'static str },
}

impl StateSpace {
    /// Returns the action in which an idle client sends a request that a person wrote.
    pub(crate) fn request(&mut self, state: &State, node: &str, body: Body) -> Result<Action, RequestError> {
        let Some(Address::Node(node)) = self.messages.address(node) else {
            return Err(RequestError::UnknownNode(node.to_owned()));
        };

        let op = self.operation_of(body.clone())?;
        let idle = self.histories.clients().find(|client| self.histories.is_idle(state.history, *client));
        let sender = self.histories.sender(state.history, idle.ok_or(RequestError::NoIdleClient)?, node);

        Ok(Action::Request(self.messages.request(sender, body, op.as_ref(), Role::First)))
    }

    /// Returns a request of each type as JSON: one that was sent, or else one from the generator.
    pub(crate) fn example_requests(&self) -> Vec<String> {
        let mut by_type = self.examples().by_type();

        let sent =
            self.messages.iter().filter(|message| message.src.is_client() && !message.dest.is_client());
        for request in sent.take(MAX_SCANNED_REQUESTS) {
            let mut body = request.body();
            if let Value::Object(fields) = &mut body {
                fields.remove("msg_id");
            }
            by_type.insert(type_of(&body).unwrap_or_default().to_owned(), body.to_string());
        }
        by_type.into_values().collect()
    }

    /// Returns the workload's operation for a request, or `None` if the request is a call.
    fn operation_of(&self, mut body: Body) -> Result<Option<Op>, RequestError> {
        if let Oracle::Calls { .. } = self.setup.oracle {
            return Ok(None);
        }

        body.remove("msg_id");
        let request = Value::from(serde_json::Value::Object(body));
        let workload = self.setup.workload();
        if let Some(op) = workload.operation_of(&request) {
            return Ok(Some(op));
        }

        // The request may be only a part of an operation.
        if workload.session().is_some() {
            return Ok(None);
        }

        match self.examples().operation_of(workload, &request) {
            Some(op) => Ok(Some(op)),
            None if self.examples().has_type_of(&request) => {
                Err(RequestError::UnknownOperation { workload: workload.name() })
            }
            // A message that only the node knows.
            None => Ok(None),
        }
    }

    pub(super) fn examples(&self) -> &Examples {
        self.examples.get_or_init(|| match self.setup.oracle {
            Oracle::Calls { has_load: false, .. } => Examples::default(),
            _ => Examples::of(self.setup.workload()),
        })
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAnObject => f.write_str("a request is a JSON object"),
            Self::UnknownNode(node) => write!(f, "there is no node {node}"),
            Self::NoIdleClient => f.write_str("all clients wait for a reply"),
            Self::UnknownOperation { workload } => write!(
                f,
                "no operation of the {workload} workload is known for this request: check its fields, or \
                 implement `Workload::operation_of` if the workload is your own"
            ),
        }
    }
}

impl Error for RequestError {}
