//! Sends each [probe](super::probe) through the clients' connection, and then through the node.
//!
//! The node gets a `$once` without a key. A member takes that to the leader's instance like any request. There the runtime
//! refuses it as malformed, without a handler, a write or a line in the log. A type of its own could reach the node's `#[fallback]`.

use std::time::Duration;

use maelstrom::{Error, ErrorCode, Result, driver_api::once::KEYED};
use serde_json::json;
use tracing::{info, warn};

use super::{
    Supervisor, TICK,
    lines::{PROBER, error_body, error_of, request_line},
    process::Priority,
};
use crate::{
    rules::check_serving,
    transport::{HostTransport, host_status::SUCCESS_AGE},
};

/// How long after the node's start the host waits before it sends a probe. A node delays its first messages while its peers start,
/// and a probe would end that wait.
const STARTUP_TIME: Duration = Duration::from_secs(1);

impl<T: HostTransport> Supervisor<T> {
    pub(super) fn advance_probe(&mut self) {
        let is_ready = check_serving(&self.observe()).is_ok();

        if self.transport.take_returned_probe()
            && is_ready
            && let Err(error) = self.probe_node()
        {
            self.probe.note_error(error.text());
        }
        if self.probe.tick(TICK, is_ready) {
            self.transport.send_probe();
        }

        let failure = self.transport.refusal().or_else(|| self.failure_of_probe());
        match (&self.probe_failure, &failure) {
            (None, Some(reason)) => warn!("{} does not serve its clients, because {reason}", self.config.id),
            (Some(_), None) => info!("the probe of {} no longer fails", self.config.id),
            _ => {}
        }
        self.probe_failure = failure;
    }

    pub(super) fn take_probe_reply(&mut self, body: &str) {
        match error_of(body).filter(|error| error.code() != ErrorCode::MalformedRequest) {
            Some(error) => self.probe.note_error(error.text()),
            None => self.probe.note_success(),
        }
    }

    /// Answers a client's probe with `$probe_ok`, or with the reason why the node does not serve. By receiving the answer, the
    /// client has itself tested the path to the host and back.
    pub(super) fn answer_probe(&self, inbox: &str) -> Result<()> {
        let error = match check_serving(&self.observe()) {
            Ok(()) => self.failure_of_probe().map(Error::temporarily_unavailable),
            Err(reason) => Some(Error::temporarily_unavailable(reason)),
        };
        let age_ms = self.probe.success_age().map(|age| age.as_millis());
        let success = || json!({"type": "$probe_ok", "in_reply_to": 1, SUCCESS_AGE: age_ms}).to_string();
        let body = error.as_ref().map_or_else(success, error_body);

        self.transport.reply_to_client(inbox, body.as_bytes(), error.as_ref())
    }

    /// Returns why the probe fails, if it does. A follower can't see that its leader is still loading the data, but the leader's
    /// host reports it. That cause is named as soon as the probe is late, since allowing more time would only hide the wait.
    fn failure_of_probe(&self) -> Option<String> {
        let idle_leader = self.node.status().and_then(|own| self.neighbours.idle_leader_of(own));

        match idle_leader {
            Some(leader) if self.probe.is_late() => Some(format!(
                "the leader {leader} does not run the service yet: wait while it loads the data"
            )),
            _ => self.probe.failure(self.node.slowdown()),
        }
    }

    fn probe_node(&mut self) -> Result<()> {
        self.node.check_capacity_for_client()?;

        // A program on another runtime may crash on a type that it does not know.
        if !self.node.takes_probes {
            self.probe.note_success();
            return Ok(());
        }
        if self.node.age() < STARTUP_TIME {
            return Ok(());
        }
        self.node.send(Priority::Low, request_line(PROBER, &self.config.id, KEYED, b"")?)
    }
}
