//! The event loop of a run with processes: one thread that polls all pipes.

mod delivery;
mod lifecycle;
mod live;
mod output;

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use maelstrom::driver_api::own_time::Activity;
use rustix::process::Signal;

pub(super) use self::{lifecycle::Launch, live::Live};
use super::{
    Crash,
    activity::{activity_of, time_without_processor, waits_of_threads},
    interrupt::Interrupt,
    lines::Fill,
    node::{NodeProcess, Pipe},
    startup::Waiting,
    unresponsive,
};
use crate::{
    base::clock::{AwakeInstant, MAX_PAUSE, time_suspended},
    harness::{
        checker::Options,
        detectors::lag::{Lag, ThreadWaits, start_of_final_reads, waits_of_clients},
        record::DiagnosticKind,
    },
    timed::cluster::{BackendAction, Cluster},
};

/// Interval between checks whether a node is still running.
const MAX_EXIT_CHECK_INTERVAL: Duration = MAX_PAUSE.checked_div(2).unwrap();
/// The interval between checks for a node's exit right after it has closed a pipe, since it will probably exit. It doubles with
/// each check.
const MIN_EXIT_CHECK_INTERVAL: Duration = Duration::from_millis(1);
/// The time between two looks at what the nodes do while one of them starts. Most starts end before the first.
const START_CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// Number of messages in flight from which on the output of nodes is not read, and their size in bytes.
const MAX_IN_FLIGHT: usize = 1_000_000;
const MAX_BYTES_IN_FLIGHT: u64 = 128 << 20;
/// Maximum number of reads of the remaining output of a dead node. Its child processes may still be writing.
const MAX_FINAL_READS: usize = 64;

/// Starts the process of a node.
pub(super) type Starter<'h> = Box<dyn Fn(Launch) -> io::Result<NodeProcess> + 'h>;

pub(super) struct ProcessBackend<'w, 'h> {
    cluster: Cluster<'w>,
    nodes: Vec<NodeSlot>,
    start_node: Starter<'h>,
    interrupt: &'h Interrupt,
    start: AwakeInstant,
    /// The time that the workbench had spent suspended before this run began.
    suspended_before: Duration,
    /// The time of the next check whether nodes are still running, and the interval to the one after.
    next_exit_check: Duration,
    exit_check_interval: Duration,
    crashes: Vec<Crash>,
    /// The CPU time of the processes that were killed.
    cpu_time_of_killed: Duration,
    lag: Lag,
    lag_measured_at: Duration,
    start_timeouts_extended_at: Duration,
    /// The connection to the outside, if this is a live cluster, whose requests and faults come from there.
    pub(super) live: Option<&'h mut Live>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The node has not joined, and has no process.
    Spare,
    Alive,
    /// Killed by the nemesis at this time. It will be restarted, unless it has left.
    Killed(AwakeInstant),
    /// Ended by itself.
    Crashed,
    /// The node's input was closed after the run, to find out why it did not answer.
    Examined,
}

struct NodeSlot {
    process: NodeProcess,
    state: State,
    /// Number of messages dropped since its queue was full.
    dropped: u64,
    /// The messages that are held back until the node is ready.
    waiting: Option<Waiting>,
    /// Whether its last line ended within an object, so that the next lines are the rest of it.
    is_within_object: bool,
    /// The version of its program and its `init`, with which its start can be repeated once.
    version: usize,
    init: Option<Arc<str>>,
    is_second_start: bool,
}

impl NodeSlot {
    fn new(process: NodeProcess, waiting: Option<Waiting>) -> Self {
        Self {
            process,
            state: State::Alive,
            dropped: 0,
            waiting,
            is_within_object: false,
            version: 0,
            init: None,
            is_second_start: false,
        }
    }

    fn spare(name: &str) -> Self {
        Self { state: State::Spare, ..Self::new(NodeProcess::absent(name), None) }
    }
}

impl<'w, 'h> ProcessBackend<'w, 'h> {
    pub(super) fn new(
        cluster: Cluster<'w>,
        start_node: Starter<'h>,
        interrupt: &'h Interrupt,
    ) -> io::Result<Self> {
        let slot = |node: usize| {
            if !cluster.roster().is_founder(node) {
                return Ok(NodeSlot::spare(&cluster.config.nodes[node]));
            }

            let waiting = Waiting::unless_compat(&cluster.config);
            start_node(Launch::first(node)).map(|process| NodeSlot::new(process, waiting))
        };
        Ok(Self {
            nodes: (0..cluster.config.nodes.len()).map(slot).collect::<io::Result<_>>()?,
            cluster,
            start_node,
            interrupt,
            start: AwakeInstant::now(),
            suspended_before: time_suspended(),
            next_exit_check: MAX_EXIT_CHECK_INTERVAL,
            exit_check_interval: MAX_EXIT_CHECK_INTERVAL,
            crashes: Vec::new(),
            cpu_time_of_killed: Duration::ZERO,
            lag: Lag::default(),
            lag_measured_at: Duration::ZERO,
            start_timeouts_extended_at: Duration::ZERO,
            live: None,
        })
    }

    /// Runs until the cluster is done, a signal comes or `stop` is set. Returns the cluster, the crashes, and the signal.
    pub(super) fn run(
        mut self,
        checks: &Options,
        stop: &AtomicBool,
    ) -> io::Result<(Cluster<'w>, Vec<Crash>, Option<i32>)> {
        self.cluster.allow_slow_starts();
        self.cluster.start();
        let mut signal = self.run_cluster(stop)?;
        self.cluster.recording.run.duration = self.start.elapsed();
        // Notices nodes that have crashed just before the end.
        self.check_exits();
        self.report_lag();
        self.cluster.recording.run.cpu_time =
            activity_of_nodes(&self.nodes).map(|activity| activity.cpu_time + self.cpu_time_of_killed);
        self.report_suspension();
        if signal.is_none() && !stop.load(Ordering::Relaxed) {
            self.examine_unresponsive_node();
            self.cluster.warn_of_unanswered_types();
        }

        if self.cluster.begin_repetitions(checks, false) {
            let crashes = self.crashes.len();
            signal = self.run_cluster(stop)?;

            self.cluster.end_repetitions();
            self.crashes.truncate(crashes);
        }
        self.stop();
        Ok((self.cluster, self.crashes, signal))
    }

    /// Drives the cluster until it is done, a signal comes or `stop` is set. Returns the signal.
    fn run_cluster(&mut self, stop: &AtomicBool) -> io::Result<Option<i32>> {
        loop {
            self.measure_lag();
            self.advance();
            if self.cluster.is_done() {
                return Ok(None);
            }
            if self.cluster.is_recovering() {
                let length = self.cluster.config.time_to_recover();
                self.lag.recovering(self.start.elapsed(), length, || waits_of_nodes(&self.nodes));
            }
            let ready = self.wait()?;
            let signal = self.interrupt.signal();
            self.measure_lag();
            if signal.is_some() || stop.load(Ordering::Relaxed) {
                return Ok(signal);
            }
            for (node, pipe) in ready {
                match pipe {
                    Pipe::Input => self.write(node),
                    Pipe::Errors => _ = self.read_errors(node),
                    Pipe::Output => _ = self.read_output(node),
                }
            }
            self.obey_commands();
            let now = self.start.elapsed();
            if self.next_exit_check <= now {
                // Once this deadline has moved, a stall while the pipes were read would not show.
                self.measure_lag();
                self.check_exits();
                self.tell_news();
                self.next_exit_check = now + self.exit_check_interval;
                self.exit_check_interval = (self.exit_check_interval * 2).min(MAX_EXIT_CHECK_INTERVAL);
            }
        }
    }

    /// Notes how late the backend is for what was due next, leaving out the time that it has already noted.
    fn measure_lag(&mut self) {
        let now = self.start.elapsed();
        let due = self.deadline().max(self.lag_measured_at);

        self.lag.missed_by(now, now.saturating_sub(due));
        self.lag_measured_at = now;
    }

    fn report_suspension(&mut self) {
        let seconds = time_suspended().saturating_sub(self.suspended_before).as_secs_f64();

        if seconds > 0.0 {
            let text = format!(
                "the run was suspended for {seconds:.1} s; that time is left out, but nodes saw it as a delay of all messages"
            );
            self.cluster.recording.remark(text);
        }
    }

    fn report_lag(&mut self) {
        // A busy machine does not explain a crash at the start, and such a run has no latencies to distort.
        if !self.crashes.is_empty() && !self.cluster.has_begun() {
            return;
        }

        for NodeSlot { process, .. } in self.nodes.iter().filter(|slot| slot.state == State::Alive) {
            self.lag
                .starved(&process.name, process.group.and_then(time_without_processor).unwrap_or_default());
        }

        let run = &mut self.cluster.recording.run;
        run.lateness =
            self.lag.lateness(run.duration, start_of_final_reads(run), &waits_of_nodes(&self.nodes));

        if let Some(warning) = self.lag.warning(run.duration, &waits_of_clients(run)) {
            self.cluster.recording.warn(DiagnosticKind::FellBehind, warning);
        }
    }

    /// Extends the timeouts of starting nodes by the time lost to a busy machine. Does nothing in compatibility mode, since
    /// Maelstrom counts real time.
    fn extend_start_timeouts(&mut self, now: Duration) {
        let time = now.saturating_sub(self.start_timeouts_extended_at);
        if time < START_CHECK_INTERVAL || self.cluster.config.compat {
            return;
        }
        self.start_timeouts_extended_at = now;

        if self.cluster.is_starting() {
            let is_busy = activity_of_nodes(&self.nodes).is_some_and(|activity| activity.wants_processor);

            // In a longer pause, the workbench itself has had no processor to send a request or to read a reply.
            let extension = if is_busy { time } else { time.saturating_sub(MAX_PAUSE) };

            // On a busy machine, the look can outlast the interval. No pipe is served meanwhile, so the next one counts from its end.
            self.start_timeouts_extended_at = self.start.elapsed();
            self.cluster
                .extend_start_timeouts(extension + self.start_timeouts_extended_at.saturating_sub(now));
        }
    }

    fn examine_unresponsive_node(&mut self) {
        let Some(unresponsive) = self.cluster.unresponsive_node() else { return };
        let slot = &mut self.nodes[unresponsive.node];
        if slot.state != State::Alive || slot.process.stdin.is_none() || slot.process.stdout.is_none() {
            return;
        }

        slot.state = State::Examined;
        if let Some(mistake) = unresponsive::examine(&mut slot.process, unresponsive) {
            self.cluster.mistake(mistake);
        }
    }

    /// Returns the time at which the backend has to act, even if no node does.
    fn deadline(&self) -> Duration {
        let of_calls = self.live.as_ref().and_then(|_| self.cluster.callers().deadline());
        self.cluster.deadline().into_iter().chain(of_calls).fold(self.next_exit_check, Duration::min)
    }

    /// Advances the cluster to the current time, and performs its actions.
    fn advance(&mut self) {
        let mut actions = Vec::new();
        loop {
            let now = self.start.elapsed();
            self.extend_start_timeouts(now);
            self.cluster.advance(now, &mut actions);
            for action in actions.drain(..) {
                self.act(action);
            }
            if self.cluster.deadline().is_none_or(|deadline| deadline > now) {
                break;
            }
        }
        if let Err(error) = self.advance_live() {
            return self.cluster.give_up(DiagnosticKind::Machine, error.to_string());
        }

        // What services have written last was not stored, so no node may hear of it.
        if self.live.is_some() && self.cluster.is_done() {
            return;
        }

        for node in 0..self.nodes.len() {
            self.release_if_due(node);
            if !self.nodes[node].process.input.is_empty() {
                self.write(node);
            }
        }
    }

    fn act(&mut self, action: BackendAction) {
        match action {
            BackendAction::Deliver(delivery) => self.deliver(delivery),
            BackendAction::Kill(node) => self.kill(node),
            BackendAction::Start { node, version, disk } => self.start(node, version, disk),
            BackendAction::Pause(node) => self.nodes[node].process.signal(Signal::STOP),
            BackendAction::Resume(node) => self.nodes[node].process.signal(Signal::CONT),
            BackendAction::Completed(_) => {}
            // Only a schedule can have this fault.
            BackendAction::Clock { .. } | BackendAction::TimeJump(_) => {
                self.cluster.recording.remark(
                    "faults of clocks had no effect, since processes use the machine's clock".to_owned(),
                );
            }
        }
    }

    /// Waits for pipes, a signal, or the next deadline. Returns the pipes that are ready, each with its node.
    fn wait(&mut self) -> io::Result<Vec<(usize, Pipe)>> {
        let read_output = self.cluster.network().in_flight < MAX_IN_FLIGHT
            && self.cluster.bytes_in_flight() < MAX_BYTES_IN_FLIGHT;
        if !read_output {
            let mib = MAX_BYTES_IN_FLIGHT >> 20;
            self.cluster.recording.remark(format!(
                "nodes had to wait while {MAX_IN_FLIGHT} messages or {mib} MiB were in flight"
            ));
        }
        let (mut pipes, mut polled) = (Vec::new(), Vec::new());
        for (node, NodeSlot { process, .. }) in self.nodes.iter().enumerate() {
            for (pipe, fd) in process.pipes().filter(|(pipe, _)| read_output || *pipe != Pipe::Output) {
                pipes.push((node, pipe));
                polled.push(fd);
            }
        }
        polled.extend(self.live.as_ref().map(|live| live.inbox.bell()));
        self.interrupt.wait(&mut polled, self.deadline().saturating_sub(self.start.elapsed()))?;
        // Errors and hang-ups show when the pipe is used.
        let mut is_ready = polled.iter().map(|fd| !fd.revents().is_empty());
        pipes.retain(|_| is_ready.next().unwrap_or(false));
        Ok(pipes)
    }

    fn write(&mut self, node: usize) {
        if self.nodes[node].process.write().is_err() {
            self.check_exits_soon();
        }
    }

    fn check_exits_soon(&mut self) {
        (self.next_exit_check, self.exit_check_interval) = (self.start.elapsed(), MIN_EXIT_CHECK_INTERVAL);
    }

    fn check_exits(&mut self) {
        for node in 0..self.nodes.len() {
            self.check_exit(node);
        }
    }

    fn check_exit(&mut self, node: usize) {
        let slot = &mut self.nodes[node];
        if slot.state != State::Alive {
            return;
        }
        if let Some(mistake) = unresponsive::stop_by_terminal(&slot.process, node) {
            self.cluster.mistake(mistake);
        }
        let Some(exit) = slot.process.exit() else { return };
        slot.state = State::Crashed;
        // The messages that the node wrote before it crashed are still delivered.
        self.read_remaining_output(node);
        self.nodes[node].process.close();
        if self.repeat_start_without_openapi(node) {
            return;
        }

        self.advance();
        let process = &self.nodes[node].process;
        let crash = process.crash(exit);
        let program = process.program.as_deref();
        let is_known = self.crashes.iter().any(|earlier| earlier.kind_of_error() == crash.kind_of_error());
        let is_serving = self.live.is_some() && self.cluster.has_begun();
        let text = if is_known && !is_serving {
            // In a test or at the start, nodes mostly crash for the same reason, so only its first problem has the node's output.
            crash.headline(program, &process.stack_trace)
        } else if self.cluster.config.compat {
            crash.to_string()
        } else {
            crash.describe(program, &process.stack_trace, process.defect())
        };
        self.crashes.push(crash);
        self.cluster.recording.node_failure(node, DiagnosticKind::Crash, text);
        if is_serving {
            return self.await_restart(node);
        }

        // The crash may be noticed just after the end.
        if !self.cluster.has_begun() && !self.cluster.is_done() {
            self.cluster.abort();
        }
        if !self.cluster.is_done() && self.have_all_crashed() {
            self.cluster.give_up(DiagnosticKind::Crash, "all nodes have crashed, so the run ends".to_owned());
        }
    }

    fn have_all_crashed(&self) -> bool {
        let mut members = (0..self.nodes.len()).filter(|node| self.cluster.roster().is_member(*node));
        members.all(|node| self.nodes[node].state == State::Crashed)
    }

    /// Kills all nodes, and completes their logs.
    fn stop(&mut self) {
        for slot in &self.nodes {
            slot.process.signal(Signal::KILL);
        }
        for node in 0..self.nodes.len() {
            let process = &mut self.nodes[node].process;
            if let Err(error) = process.reap() {
                self.cluster.recording.problem(DiagnosticKind::Machine, error.to_string());
            }
            for _ in 0..MAX_FINAL_READS {
                if !matches!(self.read_errors(node), Fill::Bytes(_)) {
                    break;
                }
            }
            let NodeSlot { process, state, dropped, .. } = &self.nodes[node];
            let alive = *state == State::Alive;
            if alive && process.stdin.is_none() {
                self.cluster
                    .recording
                    .remark(format!("{} had closed its standard input, and missed messages", process.name));
            }
            if alive && process.stdout.is_none() {
                self.cluster.recording.remark(format!("{} had closed its standard output", process.name));
            }
            if *dropped > 0 {
                self.cluster
                    .recording
                    .remark(format!("{dropped} messages for {} were dropped", process.name));
            }
        }
    }
}

/// Returns how long the threads of the nodes that are still running have waited for a processor.
fn waits_of_nodes(nodes: &[NodeSlot]) -> ThreadWaits {
    waits_of_threads(&nodes.iter().filter_map(|slot| slot.process.group).collect::<Vec<_>>())
}

/// Returns what the nodes that are still running do together.
fn activity_of_nodes(nodes: &[NodeSlot]) -> Option<Activity> {
    activity_of(nodes.iter().filter_map(|slot| slot.process.group))
}
