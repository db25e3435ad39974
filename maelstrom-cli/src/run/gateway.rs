//! Routes a request into the cluster, and determines the status of its reply.

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use maelstrom::{
    ErrorCode,
    driver_api::{http::Answer, wrapper::OPENAPI},
};
use maelstrom_workbench::__private::{
    input::excerpt,
    live::{Call, CallOutcome, Remote},
};

use super::requests::Requests;

/// A running cluster.
pub(super) struct Gateway {
    pub(super) remote: Remote,
    pub(super) nodes: Vec<String>,
    pub(super) requests: Requests,
    /// The folder with the nodes' statuses.
    pub(super) statuses: PathBuf,
    pub(super) address: SocketAddr,
    pub(super) timeout: Duration,
}

impl Gateway {
    /// Returns the index of a node.
    pub(super) fn node(&self, name: &str) -> Result<usize, String> {
        let unknown =
            || format!("there is no node `{}`; the nodes are {}", excerpt(name), self.nodes.join(", "));
        self.nodes.iter().position(|node| node == name).ok_or_else(unknown)
    }

    /// Returns the node for a request that names none: the first that fits and is up, on the larger side of a partition.
    pub(super) fn any_node(&self, fits: impl Fn(&str) -> bool) -> &str {
        let states = self.remote.states().unwrap_or_default();
        let is_first_in_minority =
            2 * states.iter().filter(|state| state.is_cut_off_from_first).count() > states.len();

        let best = self.nodes.iter().zip(&states).min_by_key(|(node, state)| {
            (!fits(node), state.process.is_none(), state.is_cut_off_from_first != is_first_in_minority)
        });
        best.map_or(&self.nodes[0], |(node, _)| node)
    }

    pub(super) fn call(&self, node: &str, kind: &str, fields: &[u8], key: Option<&str>) -> Answer {
        let mut call = match self.node(node).map(|index| Call::new(index, kind, fields)) {
            Ok(Ok(call)) => call,
            Ok(Err(bad)) => return bad.into(),
            Err(unknown) => return Answer::error(ErrorCode::NodeNotFound, unknown),
        };

        let requests = self.requests.of(node);
        let declared = requests.iter().find(|request| request.kind == kind);
        call.is_one_way = declared.is_some_and(|request| request.is_one_way);

        if let Some(known) = declared.and_then(|request| request.known.as_deref())
            && let Err(error) = call.check_fields(known)
        {
            return error.into();
        }

        // An older program ignores the mark, unless a flattened map takes all fields.
        if let Some(request) = declared.filter(|request| request.known.is_some() || request.takes_mark) {
            call.mark_as_http(request.known.is_none());
        }

        if let Some(key) = key
            && let Err(error) = call.set_key(key)
        {
            return error.into();
        }

        match self.remote.call(call).unwrap_or(CallOutcome::NodeEnded) {
            // Sending it again without the key would let a retry take effect twice.
            CallOutcome::Reply(Answer { json, status, code: Some(ErrorCode::NotSupported) })
                if key.is_some() && status != Answer::FORBIDDEN && !self.is_known_to_take_keys(node) =>
            {
                let text = format!(
                    "{node} may not know idempotency keys: leave out the header `Idempotency-Key`. It replied {json}"
                );
                Answer::error(ErrorCode::NotSupported, text)
            }
            CallOutcome::Reply(answer) => answer,
            CallOutcome::Sent => Answer::sent(),
            CallOutcome::NodeDown => Answer::error(
                ErrorCode::TemporarilyUnavailable,
                format!("{node} is down: it was killed, or has crashed"),
            ),
            CallOutcome::NodeEnded => {
                let text = format!("{node} ended before it replied; the request may have taken effect");
                Answer::error(ErrorCode::Crash, text).with_status("502 Bad Gateway")
            }
            CallOutcome::TimedOut { mistake: Some(mistake) } => {
                Answer::error(ErrorCode::Timeout, format!("{mistake}; the request may have taken effect"))
            }
            CallOutcome::TimedOut { mistake: None } => {
                let seconds = self.timeout.as_secs_f64();
                let text =
                    format!("{node} did not reply within {seconds} s; the request may still take effect");
                Answer::error(ErrorCode::Timeout, text)
            }
        }
    }

    pub(super) fn openapi(&self) -> Answer {
        let node = self.any_node(|_| true);
        let written = self.requests.openapi(node);
        if written.is_some() || !self.requests.gives_openapi_on_request(node) {
            return Answer::openapi(written);
        }

        // The node says why it has no document.
        let answer = self.call(node, OPENAPI, b"", None);

        match answer.code {
            // The program may have been rebuilt since.
            None | Some(ErrorCode::NotSupported) => {
                let reply: serde_json::Value = answer.json.parse().unwrap_or_default();
                Answer::openapi(reply[OPENAPI].as_str().map(str::to_owned))
            }
            Some(_) => answer,
        }
    }

    /// Only our runtime writes a status file, and it knows idempotency keys.
    fn is_known_to_take_keys(&self, node: &str) -> bool {
        self.statuses.join(node).exists()
    }
}
