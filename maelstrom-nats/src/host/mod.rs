//! Runs a node's program on one machine: carries its lines over NATS, and restarts it with its storage after a crash.
//!
//! One loop owns everything. `routing.rs` handles its messages, and its ticks look after the node.

mod client_connection;
mod conversion;
mod lines;
mod log;
mod mailboxes;
mod neighbours;
mod node;
mod process;
mod requests;
mod routing;
mod service_api;
mod stamp;
mod timing;

use std::{
    ffi::OsString,
    fs,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant, SystemTime},
};

use async_nats::Message;
use bytes::Bytes;
use maelstrom::{Error, NodeId, Result};
use tokio::{
    select,
    signal::unix::{SignalKind, signal},
    task::JoinHandle,
    time::{MissedTickBehavior, interval, timeout},
};

use self::{
    conversion::{Converted, Converter},
    log::Rare,
    mailboxes::{Mail, Mailboxes},
    neighbours::{Conflict, Neighbours, ROLL_CALL_INTERVAL},
    node::{Kind, Node},
    requests::Requests,
};
pub(crate) use self::{log::log, timing::Timing};
use crate::{
    connection::Connection,
    options::Options,
    pieces::Joiner,
    random_number,
    report::{NodeState, Report, unix_millis},
    subjects::{Subjects, check_id},
};

const TICK: Duration = Duration::from_millis(100);
/// How long the host listens to its first roll call, before it starts its node.
const PROBATION: Duration = Duration::from_millis(300);
/// After this time, a node that has not answered `init` gets requests anyway.
const INIT_TIME: Duration = Duration::from_secs(1);
/// A member goes on taking requests for this long without a leader, since they can wait out an election.
const ELECTION_TIME: Duration = Duration::from_secs(2);
/// How long a stopping host goes on serving, until the server and the clients know that it takes no more requests.
const NOTICE_TIME: Duration = Duration::from_millis(600);
/// How long a stopping host waits for the replies to its open requests, and then for its node's last output.
const STOP_TIME: Duration = Duration::from_secs(2);
/// A slow member gets longer, up to this.
const MAX_STOP_TIME: Duration = Duration::from_secs(10);
/// After a stall of this length, the requests that the host or its member holds could outlast their idempotency keys.
const STALL_TIME: Duration = Duration::from_secs(20);

/// The node to run.
pub(crate) struct Hosting {
    pub(crate) id: NodeId,
    pub(crate) node_ids: Vec<NodeId>,
    pub(crate) data: PathBuf,
    pub(crate) program: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) timing: Timing,
}

struct Host {
    hosting: Hosting,
    options: Options,
    subjects: Subjects,
    /// Names this run.
    id: String,
    started: u64,
    mailboxes: Mailboxes,
    node: Node,
    requests: Requests,
    neighbours: Neighbours,
    converter: Converter,
    joiner: Joiner,
    /// When the first and the latest roll call have left.
    roll_calls: Option<(Instant, Instant)>,
    /// When the latest renewal of the stamp began. It syncs, so it has a thread.
    stamping: Option<(Instant, JoinHandle<()>)>,
    /// By the wall clock, which goes on while a machine is suspended.
    last_event: SystemTime,
    stopping: Option<Stopping>,
    complaints: Rare,
    /// Apart from the others, so that a client can't crowd those out of the log.
    complaints_about_clients: Rare,
    connection_failures: Arc<Mutex<Rare>>,
}

struct Stopping {
    since: Instant,
    outcome: Result<()>,
}

enum Event {
    Mail(Option<(Mail, Message)>),
    Converted { inbox: String, request: Result<Converted> },
    Line(Option<Bytes>),
    Tick,
    Signal,
}

/// Runs until SIGTERM or SIGINT. It fails if the program can't be started at all, or this host must not run.
pub(crate) async fn run(mut hosting: Hosting, options: Options) -> Result<()> {
    hosting.timing.fill_from_env()?;
    hosting.check()?;

    let mut terminations = signal(SignalKind::terminate())?;
    let mut interrupts = signal(SignalKind::interrupt())?;
    let mut next_signal = async || {
        select! {
            _ = terminations.recv() => {}
            _ = interrupts.recv() => {}
        }
    };

    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    let mut host = Host::new(hosting, options).await?;
    while !host.is_drained() {
        let event = select! {
            mail = host.mailboxes.next(host.converter.is_idle()) => Event::Mail(mail),
            (inbox, request) = host.converter.next() => Event::Converted { inbox, request },
            line = host.node.next_line() => Event::Line(line),
            _ = ticks.tick() => Event::Tick,
            () = next_signal() => Event::Signal,
        };
        host.handle(event).await?;
    }
    host.finish_stop(next_signal()).await
}

impl Hosting {
    fn check(&self) -> Result<()> {
        self.node_ids.iter().try_for_each(|id| check_id(id))?;

        if !self.node_ids.contains(&self.id) {
            let (id, node_ids) = (&self.id, &self.node_ids);
            return Err(Error::malformed_request(format_args!("the node {id:?} is not among {node_ids:?}")));
        }

        if stamp::replacement_mark(&self.data).exists() {
            return Err(self.replaced());
        }
        Ok(())
    }

    fn replaced(&self) -> Error {
        Error::precondition_failed(format_args!(
            "the service was restored from a backup, and {} has data of the cluster before that: to join, start it with an \
             empty directory; to go back to that cluster, stop the new one and remove {}",
            self.id,
            stamp::replacement_mark(&self.data).display()
        ))
    }
}

impl Host {
    async fn new(hosting: Hosting, options: Options) -> Result<Self> {
        let id = format!("{:016x}", random_number());
        let mailboxes = Mailboxes::open(&options, &hosting.id, &id).await?;

        Ok(Self {
            subjects: options.subjects()?,
            id,
            started: unix_millis(),
            node: Node::new(),
            requests: Requests::default(),
            neighbours: Neighbours::default(),
            converter: Converter::default(),
            joiner: Joiner::default(),
            roll_calls: None,
            stamping: None,
            last_event: SystemTime::now(),
            stopping: None,
            complaints: Rare::default(),
            complaints_about_clients: Rare::default(),
            connection_failures: Arc::default(),
            hosting,
            options,
            mailboxes,
        })
    }

    async fn handle(&mut self, event: Event) -> Result<()> {
        let has_stalled = self.notice_stall();
        if has_stalled {
            self.drop_stale_messages().await?;
        }

        match event {
            Event::Signal => self.begin_stop(Ok(())),
            _ if has_stalled => {}
            Event::Mail(Some((mail, message))) => self.receive(mail, message).await,
            Event::Mail(None) => self.reconnect().await?,
            Event::Converted { inbox, request } => self.receive_converted(&inbox, request),
            Event::Line(Some(line)) => self.send(line).await,
            Event::Line(None) => self.reap_node().await?,
            Event::Tick => self.tick().await?,
        }
        Ok(())
    }

    /// Returns whether a member has stood still, with or without its host. Other nodes get no retries that a late request could repeat.
    fn notice_stall(&mut self) -> bool {
        let now = SystemTime::now();
        let gap = now.duration_since(std::mem::replace(&mut self.last_event, now)).unwrap_or_default();

        self.node.kind() == Kind::Replicated && gap.max(self.node.silence()) > STALL_TIME
    }

    /// Ends the node and the connections, with all that waits in them. A client may have repeated those requests elsewhere.
    async fn drop_stale_messages(&mut self) -> Result<()> {
        log(format_args!(
            "{} has stalled for over {STALL_TIME:?}, so its requests are dropped",
            self.hosting.id
        ));
        self.node.kill();
        self.reap_node().await?;
        self.reconnect().await
    }

    async fn reconnect(&mut self) -> Result<()> {
        let (options, failures) = (self.options.clone(), Arc::clone(&self.connection_failures));

        // Only an attempt in the foreground says why it fails.
        tokio::spawn(async move {
            if let Err(error) = Connection::open(&options, mailboxes::USER).await {
                failures.lock().unwrap_or_else(PoisonError::into_inner).log(error.text());
            }
        });

        self.mailboxes = Mailboxes::open(&self.options, &self.hosting.id, &self.id).await?;
        Ok(())
    }

    async fn reap_node(&mut self) -> Result<()> {
        self.mailboxes.take_requests(false);
        self.fail_open_requests();
        self.node.reap(&self.hosting).await
    }

    async fn tick(&mut self) -> Result<()> {
        self.mailboxes.connect_clients_if_due();
        self.call_the_roll_if_due().await;

        let report = self.report();
        if let Some(conflict) = self.neighbours.conflict(&report) {
            self.give_way(conflict)?;
        }

        if self.stopping.is_none() {
            self.tend_node()?;
        }

        let is_wanted = self.should_take_requests(&report);
        self.mailboxes.take_requests(is_wanted);
        Ok(())
    }

    fn give_way(&mut self, conflict: Conflict) -> Result<()> {
        let error = match conflict {
            Conflict::Replaced => {
                // The conflict is found again at each tick, until the host has ended.
                if !stamp::replacement_mark(&self.hosting.data).exists() {
                    stamp::mark_as_replaced(&self.hosting.data)?;
                }
                self.hosting.replaced()
            }
            Conflict::SameId => Error::precondition_failed(format_args!(
                "another host already runs {}: stop it, or give this one its own id or `--service`",
                self.hosting.id
            )),
        };

        self.begin_stop(Err(error));
        Ok(())
    }

    async fn call_the_roll_if_due(&mut self) {
        if self.roll_calls.is_some_and(|(_, latest)| latest.elapsed() < ROLL_CALL_INTERVAL) {
            return;
        }

        self.neighbours.forget_silent();
        self.requests.forget_old();

        if self.mailboxes.call_the_roll().await.is_ok() {
            let now = Instant::now();
            self.roll_calls = Some((self.roll_calls.map_or(now, |(first, _)| first), now));
        }
    }

    fn tend_node(&mut self) -> Result<()> {
        let is_past_probation = self.roll_calls.is_some_and(|(first, _)| first.elapsed() >= PROBATION);

        if self.node.state() == NodeState::Unstarted && is_past_probation {
            self.node.start(&self.hosting)?;
            log(format_args!("started {} of the service `{}`", self.hosting.id, self.subjects.service()));
        }
        self.node.restart_if_due(&self.hosting);
        self.node.ask_for_status(&self.hosting.id);

        // Only now, because a member that has refused a copy has to refuse it again.
        if self.node.kind() == Kind::Replicated {
            self.renew_stamp_if_due();
        }
        Ok(())
    }

    fn renew_stamp_if_due(&mut self) {
        let is_due = |(began, task): &(Instant, JoinHandle<()>)| {
            task.is_finished() && began.elapsed() >= stamp::RENEWAL_INTERVAL
        };

        if self.stamping.as_ref().is_none_or(is_due) {
            // A disk that fails stops the node, which says why.
            let data = self.hosting.data.clone();
            self.stamping =
                Some((Instant::now(), tokio::task::spawn_blocking(move || drop(stamp::renew(&data)))));
        }
    }

    /// A host leaves the requests to the others if its node would only fail them.
    fn should_take_requests(&mut self, report: &Report) -> bool {
        if let Some(rival) = self.neighbours.rival(report) {
            self.complaints.log(format_args!(
                "{} takes no requests, because {} serves another cluster as the same service: stop the hosts of one",
                report.node, rival.node
            ));
            return false;
        }

        self.stopping.is_none()
            && match (self.node.kind(), report.state) {
                (Kind::Plain, _) => true,
                (Kind::Unknown, _) => self.node.age() > INIT_TIME && !self.neighbours.is_any_replicated(),
                // If nobody has a leader, a definite error is better than no reply.
                (Kind::Replicated, NodeState::Running) => {
                    self.node.has_had_leader_within(ELECTION_TIME) || !self.neighbours.has_any_a_leader()
                }
                // All members may be slow at once, and then a late reply is better than none.
                (Kind::Replicated, NodeState::Stuck) => !self.neighbours.has_any_a_leader(),
                (Kind::Replicated, _) => false,
            }
    }

    fn report(&self) -> Report {
        let files = fs::read_dir(&self.hosting.data).into_iter().flatten();

        Report {
            node: self.hosting.id.clone(),
            node_ids: self.hosting.node_ids.clone(),
            host: self.id.clone(),
            started: self.started,
            state: self.node.state(),
            restarts: self.node.starts.saturating_sub(1),
            disk_bytes: files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum(),
            takes_requests: self.mailboxes.takes_requests(),
            member: self.node.status().cloned(),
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
        if let Some(mut process) = self.node.take_process() {
            process.end_input();

            let farewell = async {
                while let Some(line) = process.next_line().await {
                    self.send(line).await;
                }
            };
            timeout(stop_time, farewell).await.ok();

            self.fail_open_requests();
            self.mailboxes.close().await;

            if waits_for_node && timeout(STOP_TIME, process.wait()).await.is_err() {
                log(format_args!(
                    "waiting for {} to end; another SIGTERM or SIGINT kills it",
                    self.hosting.id
                ));
                select! {
                    () = process.wait() => {}
                    () = next_signal => process.kill(),
                }
            }
            log(format_args!("{} has stopped ({})", self.hosting.id, process.end().await?));
        }
        outcome
    }
}
