//! Repeats the survey of a host's servers in the background, and keeps the latest result.

use std::time::{Duration, Instant};

use futures_util::FutureExt;
use maelstrom_host::__private::Servers;
use tokio::task::JoinHandle;

use crate::host::{client_connection::Surveyor, reach::Survey};

/// The pause between two surveys.
const PAUSE: Duration = Duration::from_secs(4);
/// The pause between two surveys while a server is missing.
const SHORT_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct ServerWatch {
    surveyor: Surveyor,
    /// The running survey, with the session of the members' connection at its start.
    running: Option<(JoinHandle<Survey>, u64)>,
    due: Instant,
    /// The session in which the latest survey has advised to leave.
    doubted_session: Option<u64>,
    pub(super) servers: Option<Servers>,
}

impl ServerWatch {
    pub(super) fn new(surveyor: Surveyor) -> Self {
        Self { surveyor, running: None, due: Instant::now(), doubted_session: None, servers: None }
    }

    /// Returns whether the host should leave its server. Two surveys have to agree, since a server that starts has no routes yet.
    pub(super) fn advance(&mut self) -> bool {
        let Some(session) = self.surveyor.handshake.members.session() else { return false };

        if self.surveyor.addresses.len() > 1 && self.running.is_none() && self.due <= Instant::now() {
            self.running = Some((tokio::spawn(self.surveyor.clone().survey()), session));
        }

        let finished =
            self.running.take_if(|(task, _)| task.is_finished()).filter(|(_, at_start)| *at_start == session);
        let Some(Ok(survey)) = finished.and_then(|(task, _)| task.now_or_never()) else { return false };

        let servers = self.servers.insert(survey.servers(&self.surveyor.node));
        if survey.should_leave(&self.surveyor.node) {
            return self.doubted_session.replace(session) == Some(session);
        }

        self.doubted_session = None;
        self.due = Instant::now() + if servers.usable() == servers.given { PAUSE } else { SHORT_PAUSE };
        false
    }
}
