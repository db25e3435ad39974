//! The lifecycle of the hosted node: its starts, the status that it has reported, and the pauses before
//! restarts after crashes.

use std::{
    collections::BTreeMap,
    fs,
    future::pending,
    mem::take,
    path::Path,
    time::{Duration, Instant},
};

use bytes::Bytes;
use maelstrom::{
    Error, RawPayload, Result,
    driver_api::{
        steps::Unwritable,
        wrapper::{ATOMIC, FIELDS, OPENAPI, PROBES, REPLICATED, TYPES},
    },
};
use maelstrom_admin::{GetStatus, PREFIX, Request, Status, TooOld};
use rustix::process::Pid;
use serde::Deserialize;
use serde_json::{Value, json};
use tracing::warn;

use super::{
    HostConfig,
    lines::{STARTER, WATCHER, request_line},
    process::{Activity, ActivityFile, Priority, Process},
    stamp,
};
use crate::{
    rules::{
        crashes::{Crashes, Ending, Work, WorkKind},
        disk::StorageState,
        failing_timers::FailingTimers,
        report::{NodeState, slowdown},
    },
    transport::host_status::KnownFields,
};

/// The first pause before a restart. It doubles with each restart, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// How long the node has to run for the pause before a restart to be reset.
const STEADY_LIFE: Duration = Duration::from_secs(10);
/// How long a member may leave its host's status request unanswered before it counts as stuck. The time is multiplied by the
/// member's slowdown factor.
const STUCK_TIME: Duration = Duration::from_secs(2);

/// Whether each type that clients can send is one-way.
pub(super) type Types = BTreeMap<String, bool>;

pub(super) struct Node {
    /// The message types that the node declared at its latest start. A program on another runtime declares none.
    pub(super) types: Types,
    pub(super) fields: KnownFields,
    pub(super) openapi: OpenApi,
    pub(super) takes_probes: bool,
    pub(super) is_atomic: bool,
    life: Option<Life>,
    pub(super) starts: u64,
    /// Whether the node's last process ended before it accepted `init`.
    has_failed_to_start: bool,
    /// When the node is to be restarted. `None` until the first restart is scheduled.
    restart_at: Option<Instant>,
    pause: Duration,
    crashes: Crashes,
    /// The instant from which the times in `crashes` are measured.
    created: Instant,
}

/// What a node has said of its OpenAPI document.
pub(super) enum OpenApi {
    OnRequest,
    /// The document that the node has sent at its start, if it has one. This is the usual case.
    Given(Option<String>),
}

struct Life {
    process: Process,
    activity: Option<ActivityFile>,
    began: Instant,
    is_on_copy: bool,
    kind: Kind,
    status: Option<Status>,
    /// The error if the node's program is too old for its status to be read.
    too_old: Option<TooOld>,
    /// When the host has asked for the status, if the answer is missing.
    asked: Option<Instant>,
    /// Whether the host has stood still since it last asked for the status.
    was_frozen: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// The node has not answered `init` yet.
    Unknown,
    Plain,
    Replicated,
}

impl Node {
    pub(super) fn new() -> Self {
        Self {
            types: Types::new(),
            fields: KnownFields::new(),
            openapi: OpenApi::Given(None),
            takes_probes: false,
            is_atomic: false,
            life: None,
            starts: 0,
            has_failed_to_start: false,
            restart_at: None,
            pause: FIRST_PAUSE,
            crashes: Crashes::default(),
            created: Instant::now(),
        }
    }

    pub(super) fn start(&mut self, config: &HostConfig, max_reply_bytes: usize) -> Result<()> {
        self.starts += 1;
        let activity = ActivityFile::create(&self.crashes.quarantine(self.created.elapsed()))
            .inspect_err(|error| {
                warn!("crashes and failing timers will not be named: creating a temporary file: {error}");
            })
            .ok();

        let process = Process::start(config, activity.as_ref())?;
        let is_on_copy = stamp::is_copy(&config.data);

        let mut deployment = json!(config.timing);
        deployment["is_copy"] = is_on_copy.into();
        deployment["max_reply_bytes"] = max_reply_bytes.into();
        deployment["wants_types"] = true.into();
        deployment["wants_openapi"] = true.into();

        // A faulty schema may have been the cause.
        if self.has_failed_to_start {
            deployment["wants_openapi_on_request"] = true.into();
        }
        if !config.metrics.is_empty() {
            deployment["wants_sync_times"] = true.into();
        }

        let body = json!({
            "type": "init",
            "msg_id": 1,
            "node_id": config.id,
            "node_ids": config.node_ids,
            "$deployment": deployment,
        });
        process.send(
            Priority::High,
            json!({"src": STARTER, "dest": config.id, "body": body}).to_string().into(),
        )?;

        let began = Instant::now();
        self.life = Some(Life {
            process,
            activity,
            began,
            is_on_copy,
            kind: Kind::Unknown,
            status: None,
            too_old: None,
            asked: None,
            was_frozen: false,
        });
        Ok(())
    }

    /// Starts the node again, if its pause is over. The program may be missing for a moment, while it is replaced.
    pub(super) fn restart_if_due(&mut self, config: &HostConfig, max_reply_bytes: usize) {
        if self.life.is_none()
            && self.restart_at.is_some_and(|time| time <= Instant::now())
            && let Err(error) = self.start(config, max_reply_bytes)
        {
            let pause = self.schedule_restart();
            warn!("{}; the next attempt is in {pause:?}", error.text());
        }
    }

    /// Waits for the end of a node whose output has ended, and plans its restart. Returns what is to blame, if that is known.
    pub(super) async fn reap(
        &mut self,
        config: &HostConfig,
        suspects_of_others: &[Work],
    ) -> Result<Option<Activity>> {
        let Some(Life { process, activity, began, is_on_copy, kind, .. }) = self.life.take() else {
            return Ok(None);
        };
        let status = process.end().await?;
        self.has_failed_to_start = kind == Kind::Unknown;

        let last = activity.and_then(|file| file.into_last(status));
        let culprit =
            last.filter(|(last, ending)| self.judge(&config.id, &last.work, *ending, suspects_of_others));

        if is_on_copy && kind == Kind::Unknown {
            warn!(
                "if the directory was moved while {} was stopped, and so is its latest state, remove {}",
                config.id,
                stamp::path(&config.data).display()
            );
        } else if kind == Kind::Unknown
            && self.starts == 1
            && status.code().is_some()
            && culprit.is_none()
            && is_unused_and_writable(&config.data)
        {
            warn!(
                "{} has not accepted `init`; if it refuses unknown fields, let it ignore `$deployment`",
                config.id
            );
        }

        // A culprit does not run again, so a longer pause would only let a few requests keep the node down.
        if began.elapsed() > STEADY_LIFE || culprit.is_some() {
            self.pause = FIRST_PAUSE;
        }

        let pause = self.schedule_restart();
        warn!("{} ended ({status}), and is restarted with its storage in {pause:?}", config.id);
        Ok(culprit.map(|(activity, _)| activity))
    }

    /// Reads what the node says of its work, at each tick.
    pub(super) fn watch_activity(&mut self, id: &str) {
        if let Some(work) = self.life.as_mut().and_then(|life| life.activity.as_mut()?.tick()) {
            warn!("{id} is blocked by {work}");
        }
    }

    pub(super) fn failing_timers(&self) -> Vec<FailingTimers> {
        let file = self.life.as_ref().and_then(|life| life.activity.as_ref());
        file.map_or_default(|file| file.failing_timers.clone())
    }

    pub(super) fn unwritable(&self) -> Vec<Unwritable> {
        self.life.as_ref().and_then(|life| life.activity.as_ref()).map_or_default(ActivityFile::unwritable)
    }

    pub(super) fn storage_state(&self) -> Option<StorageState> {
        self.life.as_ref()?.activity.as_ref()?.storage.clone()
    }

    pub(super) fn suspects(&self) -> Vec<Work> {
        self.crashes.suspects(self.created.elapsed())
    }

    pub(super) fn kill(&mut self) {
        if let Some(life) = &mut self.life {
            life.process.kill();
        }
    }

    /// Gives up the process, without a restart.
    pub(super) fn take_process(&mut self) -> Option<Process> {
        self.life.take().map(|life| life.process)
    }

    /// Returns `None` when the output ends. While the node is down, it waits for ever.
    pub(super) async fn next_line(&mut self) -> Option<Bytes> {
        match &mut self.life {
            Some(life) => life.process.next_line().await,
            None => pending().await,
        }
    }

    pub(super) fn waiting_line(&mut self) -> Option<Bytes> {
        self.life.as_mut()?.process.waiting_line()
    }

    pub(super) fn check_capacity_for_client(&self) -> Result<()> {
        self.life.as_ref().map_or(Ok(()), |life| life.process.check_capacity_for_client())
    }

    /// Queues a line for the node. An error is definite: the node will never get the line.
    pub(super) fn send(&self, priority: Priority, message: impl Into<Bytes>) -> Result<()> {
        let life = self.life.as_ref().ok_or_else(|| Error::temporarily_unavailable("the node is down"))?;
        life.process.send(priority, message.into())
    }

    /// Handles a message that the node has addressed to the sender of `init`. Returns whether it is the reply to `init`.
    pub(super) fn take_init_reply(&mut self, body: &str) -> bool {
        let Some(life) = self.life.as_mut().filter(|life| life.kind == Kind::Unknown) else { return false };
        let body: Value = body.parse().unwrap_or_default();

        // After an error, our runtime says why in the log, and exits.
        if body["type"] == "init_ok" {
            life.kind = if body[REPLICATED] == true { Kind::Replicated } else { Kind::Plain };
            self.takes_probes = life.kind == Kind::Replicated || body[PROBES] == true;
            self.types = Types::deserialize(&body[TYPES]).unwrap_or_default();
            self.fields = KnownFields::deserialize(&body[FIELDS]).unwrap_or_default();
            self.openapi = match &body[OPENAPI] {
                Value::Bool(true) => OpenApi::OnRequest,
                given => OpenApi::Given(given.as_str().map(str::to_owned)),
            };
            self.is_atomic = body[ATOMIC] == true;
        }
        body["in_reply_to"] == 1
    }

    pub(super) fn note_freeze(&mut self) {
        if let Some(life) = &mut self.life {
            life.was_frozen = true;
        }
    }

    /// Asks a replicated node for its status, unless an answer is still due.
    pub(super) fn ask_for_status(&mut self, id: &str) {
        if let Some(life) =
            self.life.as_mut().filter(|life| life.kind == Kind::Replicated && life.asked.is_none())
        {
            let fields =
                if take(&mut life.was_frozen) { json!({GetStatus::AFTER_FREEZE: true}) } else { json!({}) };
            let kind = format!("{PREFIX}{}", GetStatus::NAME);

            let line = request_line(WATCHER, id, &kind, fields.to_string().as_bytes());
            life.asked = line
                .and_then(|line| life.process.send(Priority::Low, line.into()))
                .ok()
                .map(|()| Instant::now());
        }
    }

    pub(super) fn take_status(&mut self, body: &str) -> Result<()> {
        let Some(life) = &mut self.life else { return Ok(()) };
        life.asked = None;

        let payload: RawPayload<'_> = serde_json::from_str(body)?;
        if payload.kind() == "error" {
            return Err(payload.parse()?);
        }

        match serde_json::from_str(body) {
            Ok(status) => life.status = Some(status),
            Err(error) => life.too_old = Some(TooOld::new(error)),
        }
        Ok(())
    }

    /// Fails if the running program has shown that it is too old.
    pub(super) fn check_release(&self) -> Result<(), TooOld> {
        if let Some(too_old) = self.life.as_ref().and_then(|life| life.too_old.clone()) {
            return Err(too_old);
        }
        self.storage_state().map_or(Ok(()), |state| state.check_release())
    }

    pub(super) fn state(&self) -> NodeState {
        match &self.life {
            None if self.starts == 0 => NodeState::Unstarted,
            None => NodeState::Down,
            Some(_) if self.silence() > STUCK_TIME * self.slowdown() => NodeState::Stuck,
            Some(life) if life.kind == Kind::Plain || life.status.is_some() => NodeState::Running,
            Some(_) => NodeState::Starting,
        }
    }

    /// Returns how long the host has been waiting for a member's status.
    pub(super) fn silence(&self) -> Duration {
        self.life.as_ref().and_then(|life| life.asked).map_or(Duration::ZERO, |asked| asked.elapsed())
    }

    /// Returns how long the node's current process has been running.
    pub(super) fn age(&self) -> Duration {
        self.life.as_ref().map_or(Duration::ZERO, |life| life.began.elapsed())
    }

    pub(super) fn slowdown(&self) -> u32 {
        self.life.as_ref().and_then(|life| life.status.as_ref()).map_or(1, slowdown)
    }

    pub(super) fn one_way_types(&self) -> Vec<String> {
        self.types.iter().filter(|(_, is_one_way)| **is_one_way).map(|(kind, _)| kind.clone()).collect()
    }

    pub(super) fn process_id(&self) -> Option<Pid> {
        Some(self.life.as_ref()?.process.id)
    }

    pub(super) fn is_up(&self) -> bool {
        self.life.is_some()
    }

    pub(super) fn kind(&self) -> Kind {
        self.life.as_ref().map_or(Kind::Unknown, |life| life.kind)
    }

    pub(super) fn status(&self) -> Option<&Status> {
        self.life.as_ref().filter(|_| self.state() == NodeState::Running)?.status.as_ref()
    }

    /// Logs and returns whether this work is to blame for the node's end.
    fn judge(&mut self, id: &str, work: &Work, ending: Ending, suspects_of_others: &[Work]) -> bool {
        let is_culprit = self.crashes.judge(self.created.elapsed(), work, ending, suspects_of_others);

        match work.kind {
            _ if !is_culprit => warn!("{id} was killed while it ran {work}"),
            WorkKind::Request => warn!("{id} has crashed in {work}, which is given up"),
            WorkKind::Timer => warn!(
                "{id} has crashed in {work}, which stays stored, but is suspended here: restart the host with a fixed program"
            ),
        }
        is_culprit
    }

    /// Schedules a restart, doubles the pause for the next one, and returns the pause before this one.
    fn schedule_restart(&mut self) -> Duration {
        let pause = self.pause;

        self.restart_at = Some(Instant::now() + pause);
        self.pause = (pause * 2).min(LONGEST_PAUSE);
        pause
    }
}

/// Whether a directory is empty and writable. If it is not, the storage is the likelier cause of a failed start, and the node has
/// reported that itself.
fn is_unused_and_writable(directory: &Path) -> bool {
    fs::read_dir(directory).is_ok_and(|mut files| files.next().is_none())
        && tempfile::tempfile_in(directory).is_ok()
}
