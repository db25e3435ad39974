//! The timed scheduler: a run without its nodes, with its phases, clients and faults on top of the network.
//!
//! [`Cluster`] is a state machine that hosts drive, simulated ones and those of processes. A host passes in the time
//! and what nodes have sent. It gets back [`HostAction`]s for its nodes, and the time of the next call.
//!
//! `state/silence.rs` finds requests that are never answered, and `mistakes` the replies that were meant for them. `reactions.rs`
//! connects a strategy of the randomized search, and `live` the requests and faults of a person.

mod changes;
mod clients;
mod draining;
mod faults;
mod handshake;
mod invalid_line;
mod judging;
#[cfg(all(unix, feature = "programs"))]
pub(crate) mod live;
mod message_faults;
mod messages;
mod mistakes;

mod patient_calls;
mod phases;
mod reactions;
mod scenario;
mod state;
mod traffic;
mod unused_faults;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
    time::Duration,
};

use maelstrom_check::WORKLOAD_CHECKERS;

use self::{
    clients::Worker,
    draining::LateEnds,
    message_faults::WaitingFault,
    mistakes::{PeerCalls, Unreadable},
    phases::Phase,
    scenario::ScenarioClients,
    state::{MainPhase, Nodes, Observations, PendingRequests, Silence, Silent, Strays, Volume},
    unused_faults::FaultEffects,
};
pub(crate) use self::{
    invalid_line::InvalidLine,
    messages::{excerpt, shown_name},
    mistakes::{Mistake, Unresponsive},
};
use crate::{
    Difference, Value,
    base::{history::nanos::nanos, layout::Roster, random::Streams},
    harness::{
        nemesis::FaultKind,
        network::{Address, InFlight, Inboxes, Network},
        properties::{NodeFault, TrafficWatch},
        record::{ByteCounter, ProblemKind, RunRecord, Warning, WarningKind},
        recorder::Recorder,
        recovery::RECOVERY_TIME,
        schedule::Schedule,
        service::Answer,
        services::{ServiceStreams, Services},
        workload::Workload,
    },
    timed::config::RunConfig,
};

/// The number of mean latencies that a reply may take, besides the time to recover, before its node counts as silent.
const MAX_HOPS_OF_REPLY: u32 = 100;

/// An instruction to the host of the nodes, which are given by their indices.
#[derive(Clone, Debug)]
pub(crate) enum HostAction {
    /// Deliver a message.
    Deliver(Delivery),
    /// Kill a node. The messages that it has already written are sent; those that it has not read are lost.
    Kill(usize),
    /// Restart a killed node, without its memory, or start one that joins.
    Start {
        node: usize,
        /// The version of its role, from 0.
        version: usize,
        disk: Disk,
    },
    /// Pause a node. Deliveries wait until it is resumed.
    Pause(usize),
    /// Resume a paused node.
    Resume(usize),
    /// Set the wall clock of a node.
    Clock {
        /// The node.
        node: usize,
        /// By how many milliseconds the clock is fast.
        ahead_ms: i64,
    },
    /// Nothing is to be done: the actions of this fault have all come before.
    Completed(NodeFault),
}

/// What a node finds of its storage when it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disk {
    Kept,
    Lost,
}

/// A message for a node.
#[derive(Clone, Debug)]
pub struct Delivery {
    /// The node's index.
    pub node: usize,
    /// The network's id of the message.
    pub id: u64,
    /// The message, as one line of JSON without a line break.
    pub line: Arc<str>,
}

/// What a live cluster leaves for its host, which takes it after each step.
#[derive(Default)]
struct Outbox {
    /// The messages to clients.
    replies: Vec<InFlight>,
    /// The requests to services, each with its service and its answer.
    served: Vec<(Value, &'static str, Answer)>,
}

/// A run in progress.
pub(crate) struct Cluster<'w> {
    pub(crate) config: RunConfig,
    pub(crate) roster: Roster,
    pub(crate) workload: &'w dyn Workload,
    /// The run so far. Its schedule lacks the steps of a scenario.
    pub(crate) run: RunRecord,
    /// The time since its beginning.
    now: Duration,
    phase: Phase,
    main_phase: MainPhase,
    late_ends: LateEnds,
    pub(crate) network: Network,
    nodes: Nodes,
    services: Services,
    service_streams: ServiceStreams,
    workers: Vec<Worker>,
    requests: PendingRequests,
    silence: Silence,
    strays: Strays,
    peer_calls: PeerCalls,
    unreadable: Unreadable,
    mistakes: Vec<Mistake>,
    /// The first reply to a request that had its reply.
    second_reply: Option<Mistake>,
    /// The nodes that have sent an `init_ok`, each with its receiver.
    answered_inits: BTreeSet<(usize, Address)>,
    /// The memory that the journal takes, in bytes.
    journal_bytes: u64,
    volume: Volume,
    pub(crate) observations: Observations,
    warnings: BTreeSet<Warning>,
    pub(crate) maelstrom_would: BTreeSet<Difference>,
    /// The number of invalid lines of each node that wrote any.
    invalid_lines: BTreeMap<String, u64>,
    scenario: Option<ScenarioClients>,
    /// It is there if requests come from outside.
    outbox: Option<Outbox>,
    /// The kinds of faults so far.
    fault_kinds: Vec<FaultKind>,
    fault_effects: FaultEffects,
    waiting_faults: Vec<WaitingFault>,
    /// They are kept only if copies of messages can arrive late.
    inboxes: Option<Inboxes>,
    /// It is there from the beginning of the recovery, if nodes have to fall silent.
    traffic_watch: Option<TrafficWatch>,
    /// Reused for writing messages.
    line_buffer: String,
}

impl<'w> Cluster<'w> {
    /// Creates a run, which [`start`](Self::start) begins.
    pub(crate) fn new(mut config: RunConfig, workload: &'w dyn Workload) -> Self {
        let scheduled = config.schedule.as_ref().map(|schedule| schedule.concurrency);
        let requested = scheduled.unwrap_or(config.concurrency);
        config.concurrency = config.clients(workload);
        if let Some(latency) = config.schedule.as_ref().and_then(|schedule| schedule.latency) {
            config.latency.mean = latency;
            config.has_varied_latency = true;
        }

        let streams = Streams::new(config.seed);
        let services = Services::new(config.compat);
        let service_names: Vec<&str> = services.names().collect();
        let mut network = Network::new(&config.nodes, &service_names, config.latency, config.compat, streams);
        network.is_ordered = config.layout.ordered_links;

        let roster = Roster::new(&config.nodes, &config.layout);
        for spare in (0..roster.len()).filter(|node| !roster.is_member(*node)) {
            network.close(Address(spare));
        }

        let scenario = config.scenario.then(|| ScenarioClients::new(network.open_client()));
        let schedule = Schedule {
            seed: config.seed,
            nodes: config.nodes.clone(),
            concurrency: config.concurrency,
            latency: config.has_varied_latency.then_some(config.latency.mean),
            ..Schedule::default()
        };
        let main_phase = MainPhase::new(&config, &roster, workload, streams);
        let mut cluster = Self {
            run: RunRecord { byte_counter: Some(ByteCounter::default()), ..RunRecord::new(schedule) },
            workload,
            now: Duration::ZERO,
            phase: Phase::Handshake,
            inboxes: main_phase.may_copy(&config.layout).then(Inboxes::default),
            waiting_faults: Vec::new(),
            main_phase,
            late_ends: LateEnds::new(),
            network,
            nodes: Nodes::new(&config.nodes, &roster, &mut streams.stream("setup.order")),
            service_streams: services.streams(streams),
            services,
            workers: (0..config.concurrency as u64).map(Worker::new).collect(),
            requests: PendingRequests::default(),
            silence: Silence::default(),
            strays: Strays::default(),
            peer_calls: PeerCalls::default(),
            unreadable: Unreadable::new(&config.nodes, &config.layout),
            mistakes: Vec::new(),
            second_reply: None,
            answered_inits: BTreeSet::new(),
            journal_bytes: 0,
            volume: Volume::default(),
            observations: Observations::default(),
            warnings: BTreeSet::new(),
            maelstrom_would: BTreeSet::new(),
            invalid_lines: BTreeMap::new(),
            scenario,
            outbox: None,
            fault_kinds: Vec::new(),
            fault_effects: FaultEffects::default(),
            traffic_watch: None,
            line_buffer: String::new(),
            config,
            roster,
        };
        let spares =
            cluster.config.nodes.iter().filter(|node| cluster.config.layout.spare_nodes.contains(*node));
        cluster.run.faults.spares = spares.cloned().collect();

        let (nodes, clients) = (cluster.config.nodes.len(), cluster.config.concurrency);
        // Maelstrom has no idle workers, so its rules for their number don't apply.
        let are_all_clients = (0..nodes).all(|node| cluster.roster.has_clients(node));
        let differences = are_all_clients.then(|| workload.maelstrom_would(nodes, requested, clients));
        for difference in differences.unwrap_or_default() {
            if cluster.config.compat {
                cluster
                    .problem(ProblemKind::RefusedByMaelstrom, format!("Maelstrom would {}", difference.text));
            } else {
                cluster.maelstrom_would.insert(difference);
            }
        }
        cluster
    }

    /// Begins the run.
    pub(crate) fn start(&mut self) {
        self.compare_network();
        self.start_due_nodes();
    }

    /// Returns the time at which [`advance`](Self::advance) has to be called next; `None` when the run is over.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let of_messages = earlier(self.network.deadline(), self.requests.deadline());
        let deadline = earlier(of_messages, self.phase_deadline());

        debug_assert!(deadline.is_some() || self.is_done(), "a run would end without its last phases");
        deadline.filter(|_| !self.is_done())
    }

    /// Advances the run to the time `now`. Actions for nodes are appended to `actions`, to be performed in this order.
    pub(crate) fn advance(&mut self, now: Duration, actions: &mut Vec<HostAction>) {
        self.now = now;
        while !self.is_done() {
            let has_arrivals = self.handle_arrivals(actions);
            let has_timeouts = self.handle_timeouts();
            if !(self.step_phase(actions) || has_arrivals || has_timeouts) {
                break;
            }
        }
    }

    /// Sets the time of what the host reports next, such as the failure of a timer. What is due waits for `advance`.
    pub(crate) fn pass_time(&mut self, now: Duration) {
        self.now = now;
    }

    /// Draws everything after the time `now` from another seed.
    pub(crate) fn redraw(&mut self, now: Duration, seed: u64) {
        self.config.seed = seed;
        self.network.redraw(seed);
        self.main_phase.redraw(now.saturating_sub(self.main_phase.start), seed);
        self.service_streams.redraw(seed);
    }

    /// Whether the run is over.
    pub(crate) fn is_done(&self) -> bool {
        matches!(self.phase, Phase::Done | Phase::Aborted)
    }

    /// Whether the run was aborted, or is not over yet.
    pub(crate) fn is_interrupted(&self) -> bool {
        !matches!(self.phase, Phase::Done)
    }

    pub(crate) fn is_recovering(&self) -> bool {
        matches!(self.phase, Phase::Recovering { .. })
    }

    /// Whether all nodes have completed their handshakes and the workload's set-up.
    pub(crate) fn has_begun(&self) -> bool {
        !self.set_up_failed() && !matches!(self.phase, Phase::Handshake | Phase::SetUp { .. })
    }

    /// Whether the run was aborted before the first operation, since a node did not start.
    pub(crate) fn set_up_failed(&self) -> bool {
        self.run.set_up_failed
    }

    /// Reports a problem that the run can't continue after, and aborts it.
    pub(crate) fn give_up(&mut self, kind: ProblemKind, text: String) {
        self.problem(kind, text);
        self.abort();
    }

    /// Ends the run after a problem.
    pub(crate) fn abort(&mut self) {
        self.run.set_up_failed = !self.has_begun();
        self.stop(Phase::Aborted);
    }

    /// Ends the run for a reason outside of it, such as Ctrl-C.
    pub(crate) fn interrupt(&mut self) {
        if !self.is_done() {
            self.stop(Phase::Aborted);
        }
    }

    /// Reports a problem, which makes the run invalid.
    pub(crate) fn problem(&mut self, kind: ProblemKind, text: String) {
        self.recorder().problem(kind, text);
    }

    /// Reports the problem that a node has crashed, failed or stopped answering.
    pub(crate) fn node_failure(&mut self, node: usize, kind: ProblemKind, text: String) {
        let name = self.config.nodes[node].clone();
        self.recorder().problem_of(Some(name), kind, text);
    }

    /// Reports a warning that is only shown.
    pub(crate) fn warn(&mut self, text: String) {
        self.warn_of(WarningKind::Remark, text);
    }

    /// Reports a warning, which does not change the verdict.
    pub(crate) fn warn_of(&mut self, kind: WarningKind, text: String) {
        self.warnings.insert(Warning { text, kind });
    }

    /// Reports the nodes, and the types of requests, that gave no reply to any of several requests, though there were no
    /// faults. Outside Maelstrom's workloads a request may rightly block, as one for a lock does.
    pub(crate) fn report_silent_nodes(&mut self) {
        if self.is_interrupted() || !self.fault_kinds.is_empty() || !self.has_maelstroms_workload() {
            return;
        }

        // A short run can end during the first election, or while replies are in flight.
        let hops = self.config.latency.mean.saturating_mul(MAX_HOPS_OF_REPLY);
        let patience = self.config.time_to_recover().max(RECOVERY_TIME);
        let Some(sent_by) = self.now.checked_sub(patience.saturating_add(hops)) else { return };

        let describe = |(silent, count)| match silent {
            Silent::Node(node) => {
                let name: &String = &self.config.nodes[node];
                (Some(name.clone()), format!("{name} did not reply to any of {count} requests"))
            }
            Silent::Kind(kind) => (None, format!("no node replied to any of {count} `{kind}` requests")),
        };
        let silences: Vec<_> = self.silence.silent(sent_by).into_iter().map(describe).collect();

        for (node, text) in silences {
            let text = format!("{text}, though there were no faults");
            self.recorder().problem_of(node, ProblemKind::Silence, text);
        }
    }

    /// Whether the workload is one of Maelstrom's, in which clients get nothing but one reply to each request.
    pub(crate) fn has_maelstroms_workload(&self) -> bool {
        WORKLOAD_CHECKERS.iter().any(|(name, _)| *name == self.workload.name())
    }

    fn recorder(&mut self) -> Recorder<'_> {
        Recorder {
            run: &mut self.run,
            now: self.now,
            keeps_journal: self.config.journal,
            observer: self.config.observer.as_deref(),
        }
    }

    /// Returns the time by the history's clock, in ns.
    fn history_time(&self) -> u64 {
        nanos(self.now.saturating_sub(self.run.history_start))
    }

    fn main_elapsed(&self) -> Duration {
        self.now.saturating_sub(self.main_phase.start)
    }
}

impl fmt::Debug for Cluster<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster")
            .field("config", &self.config)
            .field("now", &self.now)
            .finish_non_exhaustive()
    }
}

/// Returns the earlier of two deadlines. Runs ask after each event, and iterators over options are several times slower.
fn earlier(one: Option<Duration>, other: Option<Duration>) -> Option<Duration> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.min(other)),
        _ => one.or(other),
    }
}
