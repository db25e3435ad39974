//! An operator's commands. They find the hosts by a status poll, and then send requests to single members.

mod backup_file;
mod backups;
mod commands;
mod drafts;
mod members;
mod progress;
#[cfg(feature = "cli")]
mod single;
mod status;
#[cfg(feature = "cli")]
mod tables;

use std::{
    cell::Cell,
    time::{Duration, Instant},
};

use futures_util::StreamExt;
use maelstrom::{Error, ErrorCode, NodeId, RawPayload, Result};
use maelstrom_admin::Request;
use tokio::time::{sleep, timeout};

pub use self::commands::{OperatorCommand, operate};
use self::progress::{Progress, QUIET_TIME};
#[cfg(feature = "cli")]
pub(crate) use self::{single::operate_single, tables::TableCommand};
use crate::{
    rules::{Reports, report::Report},
    transport::{Answer, OperatorTransport, names::service_name},
};

/// How long a command waits for a server that is starting.
const SERVER_START_TIME: Duration = Duration::from_secs(5);
/// How long a status poll waits for its first answer.
const FIRST_ANSWER_TIME: Duration = Duration::from_secs(6);
/// How long a status poll waits for a known host after the first answer. The time that the first answer took
/// is added.
const STATUS_POLL_TIME: Duration = Duration::from_millis(2_500);
/// How long a status poll waits after the first answer for a host that nobody has mentioned. The time that
/// the first answer took is added.
const STRANGER_TIME: Duration = Duration::from_millis(100);
/// The timeout for a member's reply. The member itself gives up a little earlier, and replies with the reason.
const REPLY_TIME: Duration = Duration::from_secs(12);
/// How long a command waits for hosts that are starting, or for an election.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// The upper bound of any timeout after it is multiplied by the slowdown factor.
const MAX_WAIT: Duration = Duration::from_mins(30);
const PAUSE: Duration = Duration::from_millis(200);

pub(crate) struct Operator<T> {
    transport: T,
    service: String,
    /// The greatest slowdown that a status poll has shown.
    slowdown: Cell<u32>,
    progress: Progress,
}

impl<T: OperatorTransport> Operator<T> {
    async fn connect(service: Option<&str>, connect: impl AsyncFn() -> Result<T>) -> Result<Self> {
        let service = service_name(service)?.to_owned();
        let progress = Progress::default();
        let transport = progress.wait(T::UNCONNECTED, Box::pin(open_connection(connect))).await?;

        Ok(Self { transport, service, slowdown: Cell::new(1), progress })
    }

    /// Polls the hosts for their reports, trying each server in turn, since hosts leave a server that has lost its routes. Fails
    /// if no host answers through any of them.
    async fn poll_status(&self) -> Result<Reports> {
        for _ in 1..self.transport.ways() {
            if let Ok(reports) = self.poll_status_here().await {
                return Ok(reports);
            }
            timeout(SERVER_START_TIME, self.change_server()).await.ok();
        }
        self.poll_status_here().await
    }

    async fn change_server(&self) {
        let former = self.transport.session();
        self.transport.reconnect().await;

        while [None, former].contains(&self.transport.session()) {
            sleep(PAUSE).await;
        }
    }

    async fn poll_status_here(&self) -> Result<Reports> {
        let mut answers = self.transport.poll_status().await?;

        let began = Instant::now();
        let mut round_trip = None;
        let mut reports = Reports(Vec::new());
        loop {
            let wait = if reports.is_complete() { STRANGER_TIME } else { STATUS_POLL_TIME };
            let end = round_trip.map_or(FIRST_ANSWER_TIME, |time| time * 2 + wait);

            let answer = self.progress.wait("not all hosts have answered yet", answers.next());
            let Ok(Some(answer)) = timeout(end.saturating_sub(began.elapsed()), answer).await else {
                break;
            };
            round_trip.get_or_insert(began.elapsed());
            reports.0.extend(Report::read(&answer).transpose()?);
        }

        if reports.0.is_empty() {
            return Err(self.transport.why_silent());
        }
        self.slowdown.set(self.slowdown.get().max(reports.slowdown()));
        Ok(Reports::sorted(reports.0))
    }

    async fn call<R: Request>(&self, node: &NodeId, request: &R) -> Result<R::Reply> {
        let session = self.transport.session();
        let mut answers = self.transport.send(node, R::NAME, serde_json::to_vec(request)?.into()).await?;

        let began = Instant::now();
        let cause = format!("{node} has not replied to `{}` yet", R::NAME);
        let body = loop {
            let Ok(Some(answer)) = timeout(REPLY_TIME, self.progress.wait(&cause, answers.next())).await
            else {
                // The member may have become slower since the request has left.
                let is_running = self.poll_status().await.is_ok_and(|reports| reports.of(node).is_some());
                if is_running
                    && self.transport.session() == session
                    && began.elapsed() < self.lengthen(REPLY_TIME)
                {
                    continue;
                }
                return Err(Error::timeout(format_args!("{node} has not replied")));
            };

            match answer {
                Answer::Reply(body) => break body,
                Answer::Progress => {}
                Answer::Failure(error) => return Err(error.context(node)),
                Answer::NoHost => {
                    return Err(Error::temporarily_unavailable(format_args!(
                        "the host of {node} is not running"
                    )));
                }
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
        self.retry(RETRY_TIMEOUT, async || {
            let reports = self.poll_status().await?;
            reports.require_replicated()?;
            reports
                .leader()
                .cloned()
                .ok_or_else(|| Error::temporarily_unavailable("the service has no leader: see `status`"))
        })
        .await
    }

    /// Repeats work that is safe to repeat, for as long as its error may pass. The limit counts from the first failure.
    async fn retry<R>(&self, limit: Duration, mut work: impl AsyncFnMut() -> Result<R>) -> Result<R> {
        let began = Instant::now();
        let mut first_failure = None;

        loop {
            let error = match work().await {
                Err(error)
                    if matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable) =>
                {
                    error
                }
                result => return result,
            };
            if first_failure.get_or_insert_with(Instant::now).elapsed() >= self.lengthen(limit) {
                return Err(error);
            }

            if began.elapsed() >= QUIET_TIME {
                self.progress.say(error.text());
            }
            sleep(PAUSE).await;
        }
    }

    fn lengthen(&self, time: Duration) -> Duration {
        (time * self.slowdown.get()).min(MAX_WAIT)
    }
}

/// Connects, and retries while a server is starting. Unlike [`Operator::retry`], it counts the time from the first attempt, and
/// does not retry a timeout error.
async fn open_connection<T>(connect: impl AsyncFn() -> Result<T>) -> Result<T> {
    let began = Instant::now();

    loop {
        let error = match connect().await {
            Ok(connection) => return Ok(connection),
            Err(error) => error,
        };

        if error.code() != ErrorCode::TemporarilyUnavailable || began.elapsed() >= SERVER_START_TIME {
            return Err(error);
        }
        sleep(PAUSE).await;
    }
}
