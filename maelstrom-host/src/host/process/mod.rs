//! The child process that runs the node's program. Separate tasks serve its pipes, because a node does not
//! read its input while its output is blocked.

mod activity;
mod input;
mod pipes;

use std::{
    io,
    os::unix::process::{CommandExt, ExitStatusExt},
    process::{Command, ExitStatus, Stdio},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use maelstrom::{Error, Result};
use rustix::process::{Pid, Signal, WaitOptions, kill_process_group, wait};
use tokio::{
    process::{ChildStderr, ChildStdin, ChildStdout},
    signal::unix::{self, SignalKind},
    sync::mpsc,
    task::{JoinHandle, JoinSet},
    time::{sleep, timeout},
};

pub(super) use self::{
    activity::{Activity, ActivityFile},
    input::Priority,
    pipes::TAIL_BYTES,
};
use self::{
    input::{BYTES_PER_LINE, write_input},
    pipes::{pass_on_log, read_output},
};
use super::{HostConfig, private_directory::create_private_directory};
use crate::transport::budget::Reservation;

/// The maximum input that may be queued for a busy node.
const MAX_WAITING_BYTES: usize = 64 << 20;
/// The queued input above which clients' requests are refused, which leaves capacity for the node's peers.
const MAX_WAITING_BYTES_FOR_CLIENTS: usize = 32 << 20;
/// How long a node may go on after its output has ended.
const EXIT_TIME: Duration = Duration::from_secs(5);
/// How many intervals the host keeps reading output after the node has ended. A limit is needed, since a child of the node may
/// keep the pipes open.
const DRAIN_INTERVALS: usize = 10;
/// The length of one of the `DRAIN_INTERVALS`. The time is counted in intervals, so that a stall of the host loses no output.
const DRAIN_INTERVAL: Duration = Duration::from_millis(50);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

pub(super) struct Process {
    /// The node leads a process group with this id.
    pub(super) id: Pid,
    /// `None` once the input has ended.
    input: Option<mpsc::UnboundedSender<(Priority, Bytes)>>,
    waiting_bytes: Arc<AtomicUsize>,
    output: mpsc::Receiver<(Bytes, Reservation)>,
    supervisor: JoinHandle<io::Result<ExitStatus>>,
}

impl Process {
    pub(super) fn start(config: &HostConfig, activity: Option<&ActivityFile>) -> Result<Self> {
        // A node without storage needs no directory, and any other says what is wrong with it.
        create_private_directory(&config.data).ok();

        let mut command = Command::new(&config.program);
        command.args(&config.arguments).env("MAELSTROM_DATA", &config.data);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        // Ctrl-C then reaches only the host, which stops the node cleanly.
        command.process_group(0);
        (config.hide_secrets)(&mut command);
        if let Some(activity) = activity {
            activity.pass_to(&mut command);
        }

        let exits = unix::signal(SignalKind::child())?;
        let mut child = command
            .spawn()
            .map_err(|error| Error::crash(format_args!("starting {}: {error}", config.program.display())))?;

        let id = Pid::from_child(&child);
        let stdin = ChildStdin::from_std(child.stdin.take().expect("it is piped"))?;
        let stdout = ChildStdout::from_std(child.stdout.take().expect("it is piped"))?;
        let stderr = ChildStderr::from_std(child.stderr.take().expect("it is piped"))?;

        let (input, waiting) = mpsc::unbounded_channel();
        let (lines, output) = mpsc::channel(256);
        let waiting_bytes = Arc::default();

        let writer = tokio::spawn(write_input(waiting, Arc::clone(&waiting_bytes), stdin));
        let mut readers = JoinSet::new();
        readers.spawn(read_output(stdout, lines));
        readers.spawn(pass_on_log(stderr));

        let supervisor = tokio::spawn(supervise(id, exits, writer, readers));
        Ok(Self { id, input: Some(input), waiting_bytes, output, supervisor })
    }

    pub(super) fn check_capacity_for_client(&self) -> Result<()> {
        self.check_capacity(MAX_WAITING_BYTES_FOR_CLIENTS)
    }

    fn check_capacity(&self, limit: usize) -> Result<()> {
        if self.waiting_bytes.load(Ordering::Relaxed) >= limit {
            return Err(Error::temporarily_unavailable(format_args!(
                "the node is a slow consumer, for which {} MiB of messages wait",
                limit >> 20
            )));
        }
        Ok(())
    }

    /// Queues a line for the node's stdin. An error is definite: the node will never get the line.
    pub(super) fn send(&self, priority: Priority, line: Bytes) -> Result<()> {
        self.check_capacity(MAX_WAITING_BYTES)?;

        self.waiting_bytes.fetch_add(line.len() + BYTES_PER_LINE, Ordering::Relaxed);
        let sent = self.input.as_ref().and_then(|input| input.send((priority, line)).ok());
        sent.ok_or_else(|| Error::temporarily_unavailable("the node is stopping"))
    }

    /// Returns the node's next output line, or `None` once the node or its output has ended. A line beyond the limit has its
    /// middle removed, but is still longer than the limit.
    pub(super) async fn next_line(&mut self) -> Option<Bytes> {
        self.output.recv().await.map(|(line, _)| line)
    }

    pub(super) fn waiting_line(&mut self) -> Option<Bytes> {
        self.output.try_recv().ok().map(|(line, _)| line)
    }

    /// Ends the input, after what is waiting. That asks a node to stop.
    pub(super) fn end_input(&mut self) {
        self.input = None;
    }

    /// Kills the node and its children.
    pub(super) fn kill(&mut self) {
        // A later process may get the same id.
        if !self.supervisor.is_finished() {
            kill_process_group(self.id, Signal::KILL).ok();
        }
    }

    /// Waits for the program's end without a limit, and drops its further output.
    pub(super) async fn wait(&mut self) {
        while self.next_line().await.is_some() {}

        while !self.supervisor.is_finished() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits for the program's end, and kills it if that takes too long.
    pub(super) async fn end(mut self) -> Result<ExitStatus> {
        self.end_input();

        if timeout(EXIT_TIME, self.wait()).await.is_err() {
            self.kill();
        }
        Ok(self.supervisor.await.map_err(Error::crash)??)
    }
}

/// Waits for the node's end and for its last output, and then kills what it has left behind.
async fn supervise(
    node: Pid,
    exits: unix::Signal,
    writer: JoinHandle<io::Result<()>>,
    mut readers: JoinSet<io::Result<()>>,
) -> io::Result<ExitStatus> {
    let status = reap_until(node, exits).await;
    writer.abort();

    for _ in 0..DRAIN_INTERVALS {
        timeout(DRAIN_INTERVAL, async { while readers.join_next().await.is_some() {} }).await.ok();
    }

    // The group is usually empty by now.
    kill_process_group(node, Signal::KILL).ok();
    status
}

/// Reaps every child, since the first process of a container inherits all orphans. So a host can wait for no other child of its own.
async fn reap_until(node: Pid, mut exits: unix::Signal) -> io::Result<ExitStatus> {
    loop {
        match wait(WaitOptions::NOHANG)? {
            Some((child, status)) if child == node => return Ok(ExitStatus::from_raw(status.as_raw())),
            Some(_) => {}
            None => _ = exits.recv().await,
        }
    }
}
