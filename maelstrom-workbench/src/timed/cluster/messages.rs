//! Messages: sent by nodes, and delivered to nodes, clients and services.

use std::{borrow::Cow, collections::BTreeMap, sync::Arc, time::Duration};

use super::{
    Cluster, Delivery, HostAction, InvalidLine,
    phases::Phase,
    state::{EarlyMessage, MAX_KEPT_BYTES},
};
use crate::{
    Difference, Quirk, Value,
    base::{
        history::nanos::nanos,
        journal::{Cause, Event, EventKind, Trigger, summary},
    },
    harness::{
        network::{Address, InFlight},
        record::{Limit, ProblemKind, Traffic, Warning},
        recorder::line_with_id,
        reply::{body_of, type_of},
        services::{Randomness, Served, ServiceRequest},
        unreadable::Runtime,
    },
};

/// The maximum length of a line in a message to the user, in characters.
const MAX_EXCERPT: usize = 2_000;
/// The maximum length of a name in such a message, in characters.
const MAX_NAME: usize = 100;
/// The number of invalid lines of a node that are reported one by one.
const MAX_REPORTED_LINES: u64 = 10;
/// The maximum number of messages in flight whose types are counted.
const MAX_COUNTED_MESSAGES: usize = 10_000;

impl Cluster<'_> {
    /// Sends a message of a node. `line` is the whole message, `dest` its receiver, and `trigger` the reason for it, if
    /// known.
    pub(crate) fn sent(
        &mut self,
        now: Duration,
        node: usize,
        dest: &str,
        line: &str,
        trigger: Option<Trigger>,
    ) {
        self.now = now;
        // A host may have read this message before it advanced the cluster.
        self.start_due_nodes();
        let Some(dest) = self.network.find(dest) else {
            let unknown =
                InvalidLine::UnknownDestination { dest: shown_name(dest), meant: self.similar_name(dest) };
            return self.invalid_line(now, node, &unknown, &excerpt(line, MAX_EXCERPT));
        };
        // Only simulations know triggers, and their nodes all run on this runtime.
        self.watch_message(node, line, if trigger.is_some() { Runtime::Ours } else { Runtime::Unknown });

        let is_client = self.network.is_client(dest);
        if is_client && self.has_begun() {
            self.silence.replied(node, dest, line);
        }
        if is_client && !(self.has_begun() && self.network.is_open(dest)) {
            self.check_for_second_init_ok(node, dest, line);
        }
        if is_client && !self.network.is_open(dest) {
            // A paused node can't avoid this, and Maelstrom does not pause nodes.
            if !self.nodes.ever_paused.contains(&node) {
                let name = &self.config.nodes[node];
                let text = format!("stop listening to {name} when it replies to a client that has timed out");
                self.maelstrom_would.insert(Difference { quirk: Quirk::LateReply, text });
            }
            self.handle_stray(node, dest, body_of(line).as_ref(), line);
        } else if !self.nodes.is_started(dest.0) {
            self.handle_early_message(EarlyMessage {
                src: node,
                dest: dest.0,
                line: line.to_owned(),
                trigger,
            });
        } else {
            if self.network.is_node(dest) {
                self.observations.sent(node, self.network.name(dest), line, self.history_time());
            }
            self.send_line(Address(node), dest, line, trigger);
        }
    }

    /// Reports a line of a node's standard output that is not a valid message: the first ones as problems. `line` may be
    /// shortened.
    pub(crate) fn invalid_line(&mut self, now: Duration, node: usize, reason: &InvalidLine, line: &str) {
        self.now = now;
        let name = &self.config.nodes[node];
        let count = self.invalid_lines.entry(name.clone()).or_default();
        *count += 1;
        if *count <= MAX_REPORTED_LINES {
            self.problem(ProblemKind::InvalidLine, format!("{name} {}", reason.describe(line)));
        }
    }

    /// Returns the name of the node or service that differs from this one only in case and punctuation.
    fn similar_name(&self, name: &str) -> Option<String> {
        let letters = |name: &str| name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
        let wanted = letters(&shown_name(name));

        let services = self.services.names().map(|name| -> &str { name });
        let mut names = self.config.nodes.iter().map(String::as_str).chain(services);
        names.find(|name| letters(name) == wanted).map(str::to_owned)
    }

    /// Returns the warnings, with the numbers of invalid lines that are not reported one by one.
    pub(crate) fn warnings(&self) -> Vec<Warning> {
        let many = self.invalid_lines.iter().filter(|(_, count)| **count > MAX_REPORTED_LINES);
        let further = many.map(|(node, count)| {
            format!("{node} wrote {} further invalid lines", count - MAX_REPORTED_LINES)
        });
        let remarks = further.chain(self.unrecorded_operations()).map(Warning::remark);

        self.warnings.iter().cloned().chain(remarks).collect()
    }

    /// Reports a message whose `src` is not the node that has sent it. Returns whether the `src` exists, or did.
    pub(crate) fn spoofed_source(&mut self, node: usize, src: &str) -> bool {
        let Some(address) = self.network.find(src) else { return false };

        // There can be any number of clients.
        let src = if self.network.is_client(address) { "a client" } else { src };
        let name = &self.config.nodes[node];
        self.warn(format!(
            "{name} sent a message with {src} as its `src`, and not with the `node_id` of its `init`"
        ));
        true
    }

    /// Returns the size of the messages that were sent, but have not arrived.
    pub(crate) fn bytes_in_flight(&self) -> u64 {
        self.network.bytes_in_flight + self.nodes.early_bytes
    }

    /// Sends a message without an id.
    pub(super) fn send_line(&mut self, src: Address, dest: Address, line: &str, trigger: Option<Trigger>) {
        let fields = line.trim_start().strip_prefix('{').unwrap_or(line);
        let line = line_with_id(&mut self.line_buffer, self.network.next_id, &[fields]);
        self.send(src, dest, line, trigger);
    }

    /// Sends a message that has its id.
    pub(super) fn send(&mut self, src: Address, dest: Address, line: Arc<str>, trigger: Option<Trigger>) {
        let id = self.network.next_id;
        self.traffic(src, dest).sent += 1;
        if !self.has_client(src, dest) {
            self.run.byte_counter.get_or_insert_default().count(&line);
            self.watch_traffic(src, dest, &line);
        }
        self.log(EventKind::Send, id, trigger, &line);

        let ends = [src, dest];
        let fate = if self.waiting_faults.is_empty() { None } else { self.take_fate(ends, &line) };
        if !self.network.send(self.now, ends, &line, fate) {
            self.log(EventKind::Lost, id, None, &line);
        }
        if self.main_phase.reactor.is_some() {
            self.react_to_message(ends, &line);
        }

        let limit = self.config.limits.bytes;
        if self.network.bytes_in_flight + self.journal_bytes > limit {
            self.end_at_limit(
                Limit::Memory,
                &format!("{}: messages take more than {limit} bytes", Limit::MEMORY),
            );
        }
    }

    /// Returns the counts to which the messages between these two belong.
    fn traffic(&mut self, src: Address, dest: Address) -> &mut Traffic {
        if self.has_client(src, dest) { &mut self.run.clients } else { &mut self.run.servers }
    }

    fn has_client(&self, src: Address, dest: Address) -> bool {
        self.network.is_client(src) || self.network.is_client(dest)
    }

    /// Adds an event to the journal, and passes it to the observer.
    pub(super) fn log(&mut self, kind: EventKind, id: u64, trigger: Option<Trigger>, line: &Arc<str>) {
        if self.config.journal {
            self.journal_bytes += (size_of::<Event>() + line.len()) as u64;
        }
        if self.config.journal || self.config.observer.is_some() {
            self.recorder().message(kind, id, trigger, line);
        }
    }

    /// Handles the messages that have arrived. Returns whether there were any, and `actions` is still empty.
    pub(super) fn handle_arrivals(&mut self, actions: &mut Vec<HostAction>) -> bool {
        let mut any = false;
        // An action comes before the next message, since the node may reply at once.
        while actions.is_empty() && !self.is_done() {
            let Some((kind, message)) = self.network.arrive(self.now) else { break };
            any = true;
            self.log(kind, message.id, None, &message.line);
            if kind == EventKind::Receive {
                if let Some(inboxes) = &mut self.inboxes
                    && !self.network.is_client(message.src)
                    && !self.network.is_client(message.dest)
                {
                    inboxes.add(self.now, &message);
                }
                if self.main_phase.reactor.is_some() {
                    self.react_to_arrival([message.src, message.dest], &message.line);
                }
                self.deliver(message, actions);
            }
        }
        any && actions.is_empty()
    }

    pub(super) fn deliver(&mut self, message: InFlight, actions: &mut Vec<HostAction>) {
        self.traffic(message.src, message.dest).received += 1;
        if self.network.is_node(message.dest) {
            if self.checks_compatibility() {
                self.watch_delivery(&message);
            }
            let InFlight { id, dest, line, .. } = message;
            if !self.nodes.delaying.is_empty() {
                self.nodes.delaying.remove(&dest.0);
            }
            actions.push(HostAction::Deliver(Delivery { node: dest.0, id, line }));
        } else if self.network.service(message.dest).is_some() {
            self.serve(&message);
        } else {
            self.handle_reply(&message);
        }
        let delivered = self.run.clients.received + self.run.servers.received;
        if delivered >= self.config.limits.messages {
            self.end_at_limit(Limit::Messages, &format!("message limit exceeded: {delivered} delivered"));
        }
    }

    fn serve(&mut self, message: &InFlight) {
        let Some(body) = body_of(&message.line) else { return };
        if self.network.is_node(message.src) {
            self.check_service_request(message.src.0, message.dest, &body, &message.line);
        }

        let key = body.get("key").unwrap_or(&Value::Null);
        let may_write = matches!(type_of(&body), Some("write" | "cas"));
        if may_write && !self.volume.add_write(message.dest, key, message.line.len()) {
            let mib = MAX_KEPT_BYTES >> 20;
            return self.end_at_limit(
                Limit::Memory,
                &format!("{}: the values in services take more than {mib} MiB", Limit::MEMORY),
            );
        }

        let request = ServiceRequest {
            src: self.network.name(message.src),
            dest: self.network.name(message.dest),
            body,
        };

        let served = self.services.serve(self.now, &request, Randomness::Streams(&mut self.service_streams));
        let Served { service, answer, reply } = served.expect("the network has the names of these services");

        if let Some(outbox) = &mut self.outbox {
            outbox.served.push((request.body, service, answer.clone()));
        } else if self.network.is_node(message.src) {
            let overwritten = answer.stale_since.map(|at| nanos(at.saturating_sub(self.run.history_start)));
            self.observations.answered(service, request.src, &request.body, overwritten, self.history_time());
        }
        self.maelstrom_would.extend(answer.would.map(|(quirk, text)| Difference { quirk, text }));

        if let Some(reply) = reply.filter(|_| self.network.is_open(message.src)) {
            let trigger = Trigger::from(Cause::Message(message.id));
            self.send_line(message.dest, message.src, &reply, Some(trigger));
        }
    }

    /// Ends the run at a limit, and reports the most frequent type of the messages in flight.
    fn end_at_limit(&mut self, limit: Limit, reason: &str) {
        if self.is_done() {
            return;
        }
        let mut types: BTreeMap<String, usize> = BTreeMap::new();
        for line in self.network.lines_in_flight().take(MAX_COUNTED_MESSAGES) {
            let [kind, ..] = summary(line);
            *types.entry(kind).or_default() += 1;
        }
        let most = types.into_iter().max_by_key(|(_, count)| *count);
        let most = most.map(|(kind, _)| format!(" (mostly `{kind}`)")).unwrap_or_default();
        self.problem(
            ProblemKind::Limit(limit),
            format!("{reason}, {} in flight{most}", self.network.in_flight),
        );
        self.stop(Phase::Done);
    }
}

/// Returns the beginning of a name that a node has made up.
pub(crate) fn shown_name(name: &str) -> String {
    excerpt(name, MAX_NAME).into_owned()
}

/// Returns the first characters of a line, with its length if some are left out.
pub(crate) fn excerpt(line: &str, max_chars: usize) -> Cow<'_, str> {
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}… ({} bytes)", &line[..end], line.len()).into(),
        None => line.into(),
    }
}
