//! Runs a node's program on one machine: carries its lines over a transport, and restarts it with its storage after a crash.
//!
//! One loop owns everything. `routing.rs` handles its messages, and its ticks do what the [rules](crate::rules) decide.

mod conversion;
mod crash_loop;
mod directory;
mod lines;
mod log;
mod metrics;
mod node;
mod outsiders;
mod private_directory;
mod probe;
mod probing;
mod process;
mod refusals;
mod requests;
mod routing;
mod stamp;
mod timing;
mod verdicts;

use std::{
    collections::BTreeSet,
    ffi::OsString,
    path::PathBuf,
    process::Command,
    time::{Duration, Instant},
};

use bytes::Bytes;
use maelstrom::{Error, NodeId, Result, driver_api::once::delays};
use rustix::time::{ClockId, clock_gettime};
use tokio::{
    select,
    task::yield_now,
    time::{MissedTickBehavior, interval, sleep, timeout},
};
use tracing::{info, warn};

use self::{
    conversion::{Converted, Converter},
    crash_loop::CrashLoop,
    directory::Directory,
    metrics::Metrics,
    node::{Kind, Node},
    outsiders::Outsiders,
    probe::Probe,
    requests::Requests,
};
pub use self::{
    lines::error_body, log::RateLimitedLog, requests::Totals, timing::Timing, verdicts::Verdicts,
};
use crate::{
    cli::{listen_address::ListenAddress, signals::Signals},
    http_server::ListedName,
    rules::{
        Admission, Decision, Health, Neighbours, Refusal, Reports, STATUS_POLL_INTERVAL, check_health,
        report::{Claim, NodeState, Report, unix_millis},
    },
    transport::{
        HostTransport, Mail,
        names::{check_id, service_name},
    },
};

const TICK: Duration = Duration::from_millis(100);
/// The maximum time spent on one batch of events, so that a flood can't delay a heartbeat.
const BATCH_TIME: Duration = Duration::from_millis(1);
const BACKPRESSURE_PAUSE: Duration = Duration::from_millis(1);
/// How long a stopping host goes on serving, until the transport and the clients know that it takes no more requests.
const NOTICE_TIME: Duration = Duration::from_millis(600);
/// How long a stopping host waits for the replies to its open requests, and then for its node's last output.
const STOP_TIME: Duration = Duration::from_secs(2);
/// The upper bound of `STOP_TIME` after it is multiplied by a slow member's slowdown factor.
const MAX_STOP_TIME: Duration = Duration::from_secs(10);
/// A host that stands still this long was frozen. Shorter pauses may come from a busy machine, for which its member should slow down.
const FREEZE_TIME: Duration = Duration::from_secs(3);
/// After a stall of this length, the requests that the host or its member holds could outlast their idempotency keys.
const STALL_TIME: Duration = delays::IN_HOST;

/// The node to run.
pub struct HostConfig {
    pub service: Option<String>,
    pub id: NodeId,
    pub node_ids: Vec<NodeId>,
    pub data: PathBuf,
    pub program: PathBuf,
    pub arguments: Vec<OsString>,
    pub timing: Timing,
    pub metrics: Vec<ListenAddress>,
    /// The member's name in the list of addresses, which Prometheus may use in its requests. `None` unless the transport has such
    /// a list.
    pub listed_name: Option<ListedName>,
    /// Where the host publishes its health.
    pub verdicts: Verdicts,
    /// Removes the secrets of the transport from the environment of the node.
    pub hide_secrets: fn(&mut Command),
}

struct Supervisor<T> {
    config: HostConfig,
    service: String,
    /// The id of this run of the host.
    id: String,
    started: u64,
    transport: T,
    node: Node,
    crash_loop: CrashLoop,
    probe: Probe,
    /// Why the probe fails, as of the latest tick.
    probe_failure: Option<String>,
    requests: Requests,
    metrics: Option<Metrics>,
    directory: Directory,
    admission: Admission,
    neighbours: Neighbours,
    outsiders: Outsiders,
    converter: Converter,
    /// When the first and the latest status poll were sent.
    status_polls: Option<(Instant, Instant)>,
    /// The time of the latest event, measured by [`uptime`].
    last_event: Duration,
    stopping: Option<Stopping>,
    complaints: RateLimitedLog,
    /// The log of problems with clients. It has its own rate limit, so that a client can't crowd other complaints out of the log.
    complaints_about_clients: RateLimitedLog,
}

struct Stopping {
    since: Instant,
    outcome: Result<()>,
}

enum Event {
    Mail(Option<Mail>),
    Converted { inbox: String, request: Result<Converted> },
    Line(Option<Bytes>),
    Tick,
    Signal,
}

/// Runs until SIGTERM, SIGINT or SIGHUP. It fails if the program can't be started at all, or this host must not run.
///
/// `open` gets the node's id, and the name of this run.
pub async fn run<T: HostTransport>(
    config: HostConfig,
    open: impl AsyncFnOnce(&NodeId, &str) -> Result<T>,
) -> Result<()> {
    let mut signals = Signals::catch()?;
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    let mut host = Supervisor::new(config, open).await?;
    while !host.is_drained() {
        let has_room = host.transport.has_room();
        let event = select! {
            mail = host.transport.next(host.converter.is_idle()) => Event::Mail(mail),
            (inbox, request) = host.converter.next() => Event::Converted { inbox, request },
            line = host.node.next_line(), if has_room => Event::Line(line),
            () = async { sleep(BACKPRESSURE_PAUSE).await }, if !has_room => continue,
            _ = ticks.tick() => Event::Tick,
            () = signals.next() => Event::Signal,
        };
        host.handle_batch(event).await?;
    }
    Box::pin(host.finish_stop(signals.next())).await
}

impl HostConfig {
    pub fn check(&self) -> Result<()> {
        self.node_ids.iter().try_for_each(|id| check_id(id))?;

        if !self.node_ids.contains(&self.id) {
            let (id, node_ids) = (&self.id, &self.node_ids);
            return Err(Error::malformed_request(format_args!("the node {id:?} is not among {node_ids:?}")));
        }

        // The node gets the list as it is, since its data may depend on the positions.
        let mut seen = BTreeSet::new();
        if let Some(id) = self.node_ids.iter().find(|id| !seen.insert(*id)) {
            warn!("the id {id} is listed twice: check whether another is missing");
        }
        Ok(())
    }
}

impl<T: HostTransport> Supervisor<T> {
    async fn new(config: HostConfig, open: impl AsyncFnOnce(&NodeId, &str) -> Result<T>) -> Result<Self> {
        let service = service_name(config.service.as_deref())?.to_owned();
        let (directory, contents) = Directory::open(&config.data)?;
        let admission = Admission::new(config.service.clone(), &config.id, contents)
            .map_err(|refusal| config.explain(&refusal))?;

        let metrics = (!config.metrics.is_empty()).then(|| Metrics::serve(&service, &config)).transpose()?;

        let id = format!("{:016x}", rand::random::<u64>());
        let transport = open(&config.id, &id).await?;

        Ok(Self {
            id,
            started: unix_millis(),
            node: Node::new(),
            crash_loop: CrashLoop::default(),
            probe: Probe::default(),
            probe_failure: None,
            requests: Requests::new(metrics.as_ref().map(Metrics::of_requests)),
            metrics,
            neighbours: Neighbours::default(),
            outsiders: Outsiders::default(),
            converter: Converter::default(),
            status_polls: None,
            last_event: uptime(),
            stopping: None,
            complaints: RateLimitedLog::default(),
            complaints_about_clients: RateLimitedLog::default(),
            config,
            service,
            transport,
            directory,
            admission,
        })
    }

    /// Handles an event, and those from the same side that already wait. The node then gets them in one write, and makes one round of Raft.
    async fn handle_batch(&mut self, mut event: Event) -> Result<()> {
        let began = uptime();
        let is_line = matches!(event, Event::Line(_));

        loop {
            self.handle(event).await?;

            if self.last_event > began + BATCH_TIME {
                yield_now().await;
                return Ok(());
            }

            let next = if !is_line {
                self.transport.waiting(self.converter.is_idle()).map(|mail| Event::Mail(Some(mail)))
            } else if self.transport.has_room() {
                self.node.waiting_line().map(|line| Event::Line(Some(line)))
            } else {
                None
            };
            let Some(next) = next else { return Ok(()) };
            event = next;
        }
    }

    async fn handle(&mut self, event: Event) -> Result<()> {
        let has_stalled = self.notice_stall();
        if has_stalled {
            self.drop_stale_messages().await?;
        }

        match event {
            Event::Signal => self.begin_stop(Ok(())),
            _ if has_stalled => {}
            Event::Mail(Some(mail)) => self.receive(mail).await,
            Event::Mail(None) => self.transport.reopen().await?,
            Event::Converted { inbox, request } => self.receive_converted(&inbox, request),
            Event::Line(Some(line)) => self.send(line).await,
            Event::Line(None) => self.reap_node().await?,
            Event::Tick => self.tick().await?,
        }
        Ok(())
    }

    /// Returns whether the node is a member that has stalled for longer than `STALL_TIME`, alone or together with its host.
    /// Returns false for any other node, which may have state that a restart would lose.
    fn notice_stall(&mut self) -> bool {
        let now = uptime();
        let gap = now.saturating_sub(std::mem::replace(&mut self.last_event, now));

        if gap > FREEZE_TIME {
            self.node.note_freeze();
        }
        self.node.kind() == Kind::Replicated && gap.max(self.node.silence()) > STALL_TIME
    }

    /// Ends the node and the connections, with all that waits in them. A client may have repeated those requests elsewhere.
    async fn drop_stale_messages(&mut self) -> Result<()> {
        warn!("{} has stalled for over {STALL_TIME:?}, so its requests are dropped", self.config.id);
        self.node.kill();
        self.reap_node().await?;
        self.transport.reopen().await
    }

    async fn reap_node(&mut self) -> Result<()> {
        self.crash_loop.note_crash(self.node.age());
        self.probe = Probe::default();
        self.transport.take_requests(false);
        self.outsiders.forget_calls();
        self.directory.notice_end_of_node(self.report().is_replicated());

        let suspects: Vec<_> = self.neighbours.all().flat_map(|report| report.suspects.clone()).collect();
        if let Some(culprit) = self.node.reap(&self.config, &suspects).await? {
            self.give_up(culprit);
        }
        self.fail_open_requests();
        Ok(())
    }

    async fn tick(&mut self) -> Result<()> {
        self.node.watch_activity(&self.config.id);
        self.judge_health();
        self.transport.tick();
        self.poll_status_if_due().await;

        if self.stopping.is_some() {
            self.transport.take_requests(false);
            return Ok(());
        }

        if let Err(too_old) = self.node.check_release() {
            self.stop_for(too_old.of(self.config.program.display()));
            return Ok(());
        }

        self.advance_probe();

        match self.admission.decide(self.observe(), &self.neighbours, self.listening_time()) {
            Ok(decision) => self.follow(decision),
            Err(refusal) => self.give_way(&refusal),
        }
    }

    /// Applies the rules of `status` to the reports that this host has.
    fn judge_health(&mut self) {
        let own = self.report();
        let reports = Reports::sorted(self.neighbours.all().chain([&own]).cloned().collect());
        let problems = Health::of(&reports, None).problems;

        // The best informed member counts, since this one may have missed a removal.
        if let Some(seats) = reports.seats() {
            let voters = seats.iter().filter(|(_, seat)| seat.is_voter).map(|(id, _)| id.clone());
            self.transport.set_voters(voters.collect());
        }

        let health = check_health(&own).map_err(str::to_owned);
        // Unwritable entries must not block a rollback, which waits for each member to be ready.
        let blocking = problems.iter().find(|problem| !problem.is_unwritable_data());
        let readiness = blocking.map_or_else(|| health.clone(), |problem| Err(problem.to_string()));

        if let Some(metrics) = &mut self.metrics {
            metrics.update(&own, health.is_ok(), problems.len());
        }
        self.config.verdicts.set(health, readiness);
        self.directory.warn_if_running_out(&own);
    }

    fn follow(&mut self, decision: Decision) -> Result<()> {
        if self.node.state() == NodeState::Unstarted && decision.may_start {
            self.node.start(&self.config, self.transport.max_reply_bytes())?;
            info!("started {} of the service `{}`", self.config.id, self.service);
        }
        self.node.restart_if_due(&self.config, self.transport.max_reply_bytes());
        self.node.ask_for_status(&self.config.id);

        // Only now, because a member that has refused a copy has to refuse it again.
        if self.node.state() == NodeState::Running
            && let Some(process) = self.node.process_id()
        {
            self.directory.watch(process);
            self.directory.tend(decision.identity, self.node.kind() == Kind::Replicated);
        }

        if let Some(obstacle) = decision.obstacle {
            self.complaints.log(format_args!("{} takes no requests, because {obstacle}", self.config.id));
        }
        self.transport.take_requests(decision.takes_requests);
        Ok(())
    }

    fn give_way(&mut self, refusal: &Refusal) -> Result<()> {
        if *refusal == Refusal::Replaced {
            self.directory.mark_as_replaced()?;
        }

        self.stop_for(self.config.explain(refusal));
        Ok(())
    }

    fn stop_for(&mut self, error: Error) {
        self.transport.take_requests(false);
        self.begin_stop(Err(error));
    }

    async fn poll_status_if_due(&mut self) {
        if self.status_polls.is_some_and(|(_, latest)| latest.elapsed() < STATUS_POLL_INTERVAL) {
            return;
        }

        self.requests.forget_old();

        if self.transport.poll_status().await.is_ok() {
            let now = Instant::now();

            self.status_polls = Some((self.status_polls.map_or(now, |(first, _)| first), now));
            self.neighbours.count_status_poll();
        }
    }

    /// Returns the time since the first status poll, which is the clock of the rules.
    fn listening_time(&self) -> Duration {
        self.status_polls.map_or(Duration::ZERO, |(first, _)| first.elapsed())
    }

    fn report(&self) -> Report {
        self.admission.complete(self.observe())
    }

    /// Returns this host's current report, with `claim` left at its default.
    fn observe(&self) -> Report {
        Report {
            node: self.config.id.clone(),
            node_ids: self.config.node_ids.clone(),
            host: self.id.clone(),
            started: self.started,
            state: self.node.state(),
            restarts: self.node.starts.saturating_sub(1),
            disk_bytes: self.directory.bytes(),
            takes_requests: self.transport.takes_requests(),
            member: self.node.status().cloned(),
            failing_timers: self.node.failing_timers(),
            unwritable: self.node.unwritable(),
            suspects: self.node.suspects(),
            claim: Claim::default(),
            has_lost_directory: self.directory.is_lost(),
            probe_failure: self.probe_failure.clone(),
            awaits_probe: self.probe.success_age().is_none(),
            keeps_crashing: self.crash_loop.goes_on(self.node.age()),
            servers: self.transport.servers(),
            network: self.transport.network(),
            space: self.directory.space(),
            storage: self.node.storage_state(),
            copies: self.directory.copies(),
        }
    }

    fn begin_stop(&mut self, outcome: Result<()>) {
        self.stopping.get_or_insert(Stopping { since: Instant::now(), outcome });
    }

    fn stop_time(&self) -> Duration {
        (STOP_TIME * self.node.slowdown()).min(MAX_STOP_TIME)
    }

    /// Whether the host is stopping, and no client waits for it.
    fn is_drained(&self) -> bool {
        self.stopping.as_ref().is_some_and(|Stopping { since, .. }| {
            since.elapsed() > self.stop_time()
                || since.elapsed() > NOTICE_TIME && self.requests.are_recent_ones_answered()
        })
    }

    /// Ends the node's input, and passes on its last messages. A leader hands over with those.
    async fn finish_stop(mut self, next_signal: impl Future<Output = ()>) -> Result<()> {
        let outcome = self.stopping.take().map_or(Ok(()), |stopping| stopping.outcome);

        // A node may store its state as it ends, but a member has stored all that counts. After a conflict, nobody would end the wait.
        let waits_for_node = outcome.is_ok() && self.node.kind() != Kind::Replicated;

        let stop_time = self.stop_time();
        let Some(mut process) = self.node.take_process() else {
            self.transport.close().await;
            return outcome;
        };
        process.end_input();

        let farewell = async {
            while let Some(line) = process.next_line().await {
                self.send(line).await;
            }
        };
        timeout(stop_time, farewell).await.ok();

        self.fail_open_requests();
        self.transport.close().await;

        if waits_for_node && timeout(STOP_TIME, process.wait()).await.is_err() {
            info!("waiting for {} to end; another SIGTERM or SIGINT kills it", self.config.id);
            select! {
                () = process.wait() => {}
                () = next_signal => process.kill(),
            }
        }

        let status = process.end().await?;
        info!("{} has stopped ({status})", self.config.id);
        outcome
    }
}

/// Reads a monotonic clock. Unlike [`Instant`], this clock goes on while the machine is suspended. Unlike the wall clock, it never
/// jumps.
fn uptime() -> Duration {
    #[cfg(target_os = "linux")]
    const CLOCK: ClockId = ClockId::Boottime;
    #[cfg(not(target_os = "linux"))]
    const CLOCK: ClockId = ClockId::Monotonic;

    clock_gettime(CLOCK).try_into().unwrap_or_default()
}
