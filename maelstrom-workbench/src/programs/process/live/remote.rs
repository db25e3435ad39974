//! Commands from other threads to the event loop. Each sender waits for its answer, which bounds the queue.

use std::{
    io::{self, PipeReader, PipeWriter, Read, Write},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, Receiver, Sender, SyncSender},
    },
};

use rustix::event::{PollFd, PollFlags};

use crate::{
    programs::process::lines::set_non_blocking,
    timed::cluster::live::{Call, CallOutcome, Intervention},
};

/// Controls a live cluster from any thread. Its methods return `None` once the cluster has stopped.
#[derive(Debug)]
pub struct Remote {
    commands: Sender<Command>,
    bell: PipeWriter,
    stop: Arc<AtomicBool>,
}

/// What the backend knows of a node.
#[derive(Debug)]
pub struct NodeState {
    /// The id of its process, unless it is down.
    pub process: Option<i32>,
    /// Whether it is down because it has ended by itself.
    pub has_crashed: bool,
    /// Whether a partition separates it from the first node. A partition has two sides.
    pub is_cut_off_from_first: bool,
}

pub(in crate::programs::process) enum Command {
    Call(Call, SyncSender<CallOutcome>),
    Intervene(Intervention, SyncSender<()>),
    States(SyncSender<Vec<NodeState>>),
}

pub(in crate::programs::process) struct Inbox {
    commands: Receiver<Command>,
    bell: PipeReader,
}

pub(super) fn connect(stop: Arc<AtomicBool>) -> io::Result<(Remote, Inbox)> {
    let (sender, receiver) = mpsc::channel();
    let (reader, writer) = io::pipe()?;
    set_non_blocking(&reader)?;

    Ok((Remote { commands: sender, bell: writer, stop }, Inbox { commands: receiver, bell: reader }))
}

impl Remote {
    /// Sends a request, and waits for its end.
    pub fn call(&self, call: Call) -> Option<CallOutcome> {
        self.ask(|waiter| Command::Call(call, waiter))
    }

    /// Begins or ends a fault.
    pub fn intervene(&self, intervention: Intervention) -> Option<()> {
        self.ask(|waiter| Command::Intervene(intervention, waiter))
    }

    /// Returns the state of each node.
    pub fn states(&self) -> Option<Vec<NodeState>> {
        self.ask(Command::States)
    }

    /// Ends the run, as dropping this does.
    pub fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
        self.ring();
    }

    fn ask<T>(&self, command: impl FnOnce(SyncSender<T>) -> Command) -> Option<T> {
        let (waiter, answer) = mpsc::sync_channel(1);
        self.commands.send(command(waiter)).ok()?;

        self.ring();
        answer.recv().ok()
    }

    fn ring(&self) {
        // The write fails only after the run has ended.
        let _ = (&self.bell).write_all(&[0]);
    }
}

impl Drop for Remote {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Inbox {
    /// Returns the file descriptor to poll, which becomes readable when a command arrives.
    pub(in crate::programs::process) fn bell(&self) -> PollFd<'_> {
        PollFd::new(&self.bell, PollFlags::IN)
    }

    pub(in crate::programs::process) fn take(&self) -> Vec<Command> {
        // This comes first, so that a later command wakes the loop again.
        let _ = (&self.bell).read(&mut [0; 1024]);
        self.commands.try_iter().collect()
    }
}
