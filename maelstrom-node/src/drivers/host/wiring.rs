//! [`Wiring`], which carries lines to a hosted node and away from it.
//!
//! Every line of a host passes through here. The node gets no line that is addressed to another node. The node's messages to
//! itself bypass the inbox.

use std::{
    cell::RefCell,
    collections::BTreeSet,
    rc::Rc,
    time::{Duration, Instant},
};

use super::{
    caller::Caller,
    inbox::{Inbox, Permit},
    options::Hook,
};
use crate::{
    base::{
        error::Result,
        limits::shortened,
        wire::{NodeId, RawMessage},
    },
    drivers::program::{EventLoop, Input, print_log, unix_time},
    engine::{LogLine, Output},
};

/// The names of Maelstrom's services. A host offers none of them.
const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// How long a stop waits for a node that keeps sending to itself.
const LAST_MESSAGES_TIME: Duration = Duration::from_secs(1);

/// The input and the output of a host's event loop. Lines come from the inbox, the clients' engine and the
/// node itself. They go to the clients' engine, the node itself and other hosts.
#[derive(Clone)]
pub(super) struct Wiring {
    id: NodeId,
    inbox: Inbox,
    caller: Rc<RefCell<Caller>>,
    /// The messages that the node has sent to itself. Each turn of the event loop takes them all, so the list is bounded by the
    /// output of one turn.
    own_lines: Rc<RefCell<Vec<String>>>,
}

/// The route to all receivers outside this host.
pub(super) struct Outside {
    hook: Option<Hook>,
    /// The services whose absence has been logged.
    missed_services: BTreeSet<NodeId>,
}

impl Wiring {
    pub(super) fn new(id: NodeId, inbox: Inbox, caller: Caller) -> Self {
        Self { id, inbox, caller: Rc::new(RefCell::new(caller)), own_lines: Rc::default() }
    }

    pub(super) fn send(&self, output: &Output, outside: &mut Outside) {
        let mut caller = self.caller.borrow_mut();

        for (dest, line) in output.messages() {
            if *dest == caller.id {
                caller.receive(line);
            } else if *dest == self.id {
                self.own_lines.borrow_mut().push(line.to_owned());
            } else {
                outside.send(&self.id, dest, line);
            }
        }
    }

    /// Returns how long the thread may wait for the inbox.
    fn timeout(&self, node: &EventLoop) -> Duration {
        if !self.own_lines.borrow().is_empty() {
            return Duration::ZERO;
        }

        let timeouts = node.timeout().into_iter().chain(self.caller.borrow().timeout());
        timeouts.min().unwrap_or(Duration::MAX)
    }

    /// Passes a line from the transport to the node, unless it is addressed to another node. Otherwise this
    /// node could count the other's votes as its own.
    fn receive_delivered(&self, node: &mut EventLoop, line: &[u8]) -> Result<()> {
        // The engine says what is wrong with a line that is no message.
        let message =
            str::from_utf8(line).ok().and_then(|text| RawMessage::from_line(text.trim_ascii()).ok());
        let Some(stray) = message.filter(|message| message.dest != self.id) else {
            return node.receive(line);
        };

        let [kind, src, dest] = [stray.kind(), &stray.src, &stray.dest].map(shortened);
        node.engine().runtime().warn(format_args!(
            "ignored `{kind}` from {src}, which is for {dest}: deliver each line to the inbox of its receiver"
        ));
        Ok(())
    }

    fn receive_own(&self, node: &mut EventLoop) -> Result<()> {
        for line in self.own_lines.take() {
            node.receive(line.as_bytes())?;
        }
        Ok(())
    }

    /// Delivers the node's remaining messages to itself before it stops, since a client may already have a
    /// reply that relies on them.
    fn receive_last_own(&self, node: &mut EventLoop) -> Result<()> {
        node.flush()?;
        let deadline = Instant::now() + LAST_MESSAGES_TIME;

        loop {
            node.resume();
            self.receive_own(node)?;
            node.flush()?;

            let left = self.own_lines.borrow().len();
            if left == 0 {
                return Ok(());
            }
            if Instant::now() >= deadline {
                log(&self.id, format!("the node stops with {left} of its messages to itself unhandled"));
                return Ok(());
            }
        }
    }
}

impl Input for Wiring {
    fn feed(&mut self, node: &mut EventLoop) -> Result<bool> {
        let arrivals = self.inbox.take(self.timeout(node));

        for (function, job) in arrivals.jobs {
            self.caller.borrow().spawn(job, Permit { inbox: self.inbox.clone(), function });
        }
        let mut requests = Output::default();
        self.caller.borrow_mut().step(&mut requests);

        node.resume();
        self.receive_own(node)?;
        for line in arrivals.lines {
            self.receive_delivered(node, &line)?;
        }
        for (_, line) in requests.messages() {
            node.receive(line.as_bytes())?;
        }

        if arrivals.is_end {
            self.receive_last_own(node)?;
            node.end_input();
        }
        Ok(true)
    }
}

impl Outside {
    pub(super) fn new(hook: Option<Hook>) -> Self {
        Self { hook, missed_services: BTreeSet::new() }
    }

    fn send(&mut self, src: &NodeId, dest: &NodeId, line: &str) {
        let is_service = SERVICES.contains(&dest.as_str());
        if is_service && self.missed_services.insert(dest.clone()) {
            log(
                src,
                format!(
                    "a host has no service {dest}: calls to it time out unless your program answers them"
                ),
            );
        }

        if let Some(hook) = &mut self.hook {
            hook(dest, line);
        } else if !is_service {
            log(src, format!("messages to others, such as {dest}, are dropped: set `HostOptions::cluster`"));
            // So that this is logged once.
            self.hook = Some(Box::new(|_, _| {}));
        }
    }
}

pub(super) fn log(node: &NodeId, text: String) {
    print_log(&LogLine { time: unix_time(), node: Some(node.clone()), text });
}
