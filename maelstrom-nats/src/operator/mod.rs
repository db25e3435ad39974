//! An operator's commands. They find the hosts by a roll call, and then send requests to single members.

mod backup_file;
mod backups;
mod members;
mod status;

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use async_nats::StatusCode;
use futures_util::StreamExt;
use maelstrom::{Error, ErrorCode, NodeId, RawPayload, Result};
use maelstrom_admin::{Request, Role};
use tokio::time::{sleep, timeout, timeout_at};

pub(crate) use self::status::Status;
use crate::{
    connection::{Connection, Outgoing},
    options::Options,
    pieces::{self, Joiner},
    report::Report,
    subjects::{Subjects, new_reserved_inbox},
};

/// How long a roll call waits for a host that is known,
const ROLL_CALL_TIME: Duration = Duration::from_secs(1);
/// and for one that nobody has mentioned.
const STRANGER_TIME: Duration = Duration::from_millis(100);
/// A member gives up a little earlier, and says why.
const REPLY_TIME: Duration = Duration::from_secs(12);
/// How long a command waits for hosts that are starting, or for an election.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(200);

pub(crate) struct Operator {
    connection: Connection,
    subjects: Subjects,
}

/// The answers to a roll call, by the names of their nodes.
struct Roll(Vec<Report>);

impl Operator {
    pub(crate) async fn connect(options: &Options) -> Result<Self> {
        Ok(Self { subjects: options.subjects()?, connection: Connection::open(options, "operator").await? })
    }

    pub(crate) async fn status(&self) -> Result<Status> {
        Ok(Status::of(&self.call_the_roll().await?))
    }

    /// Fails if nobody answers.
    async fn call_the_roll(&self) -> Result<Roll> {
        let inbox = new_reserved_inbox();
        let mut answers = self.connection.subscribe(inbox.clone()).await?;
        self.connection.publish(Outgoing::new(self.subjects.roll_call(), "").reply_to(inbox)).await?;

        let began = tokio::time::Instant::now();
        let mut roll = Roll(Vec::new());
        loop {
            let is_complete =
                !roll.0.is_empty() && roll.expected().iter().all(|name| roll.of(name).is_some());
            let end = began + if is_complete { STRANGER_TIME } else { ROLL_CALL_TIME };

            let Ok(Some(answer)) = timeout_at(end, answers.next()).await else { break };
            roll.0.extend(serde_json::from_slice::<Report>(&answer.payload));
        }

        if roll.0.is_empty() {
            return Err(Error::temporarily_unavailable(format_args!(
                "no host of the service `{}` answers on `{}`: check that one runs, and that this user is an operator",
                self.subjects.service(),
                self.subjects.roll_call()
            )));
        }
        roll.0.sort_by(|a, b| (&a.node, a.started).cmp(&(&b.node, b.started)));
        Ok(roll)
    }

    async fn call<R: Request>(&self, node: &NodeId, request: &R) -> Result<R::Reply> {
        let inbox = new_reserved_inbox();
        let mut answers = self.connection.subscribe(inbox.clone()).await?;
        let request = Outgoing::new(self.subjects.operation(R::NAME, node), serde_json::to_vec(request)?);
        pieces::publish(&self.connection, request.reply_to(inbox)).await?;

        let mut joiner = Joiner::default();
        let body = loop {
            let Ok(Some(piece)) = timeout(REPLY_TIME, answers.next()).await else {
                return Err(Error::timeout(format_args!("{node} has not replied")));
            };
            if piece.status == Some(StatusCode::NO_RESPONDERS) {
                return Err(Error::temporarily_unavailable(format_args!(
                    "the host of {node} is not running"
                )));
            }
            if let Some(body) = joiner.add(&piece) {
                break body;
            }
        };

        let payload: RawPayload<'_> = serde_json::from_slice(&body)?;
        if payload.kind() == "error" {
            return Err(payload.parse()?);
        }
        Ok(serde_json::from_slice(&body)?)
    }

    /// Returns the report of the leader, once there is one.
    async fn leader(&self) -> Result<Report> {
        retry(RETRY_TIMEOUT, async || {
            let roll = self.call_the_roll().await?;
            roll.require_replicated()?;
            roll.leader()
                .cloned()
                .ok_or_else(|| Error::temporarily_unavailable("the service has no leader: see `status`"))
        })
        .await
    }
}

impl Roll {
    fn of(&self, name: &NodeId) -> Option<&Report> {
        self.0.iter().find(|report| report.node == *name)
    }

    /// A deposed leader may not know it yet.
    fn leader(&self) -> Option<&Report> {
        self.most_recent(|member| member.role == Role::Leader)
    }

    /// Returns the report whose list of members counts.
    fn best_informed(&self) -> Option<&Report> {
        self.leader().or_else(|| self.most_recent(|member| !member.members.is_empty()))
    }

    fn most_recent(&self, is_wanted: impl Fn(&maelstrom_admin::Status) -> bool) -> Option<&Report> {
        let wanted = self.0.iter().filter(|report| report.in_cluster().is_some_and(&is_wanted));
        wanted.max_by_key(|report| report.in_cluster().map(|member| (member.generation, member.term)))
    }

    /// Returns the nodes that should answer: the members of a cluster, or else all that any host lists.
    fn expected(&self) -> BTreeSet<NodeId> {
        match self.best_informed().and_then(Report::in_cluster) {
            Some(informed) => informed.members.keys().cloned().collect(),
            None => self.0.iter().flat_map(|report| report.node_ids.clone()).collect(),
        }
    }

    fn require_replicated(&self) -> Result<()> {
        if self.0.iter().all(Report::is_plain) {
            return Err(Error::not_supported(
                "this command is for a service of `Replicated` nodes, and these are others",
            ));
        }
        Ok(())
    }
}

/// Repeats work that is safe to repeat, for as long as its error may pass.
async fn retry<T>(limit: Duration, mut work: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let began = Instant::now();

    loop {
        match work().await {
            Err(error)
                if matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable)
                    && began.elapsed() < limit => {}
            result => return result,
        }
        sleep(PAUSE).await;
    }
}
