//! One node of the enumeration: an engine with its own clock and its disk.

use std::{borrow::Borrow, rc::Rc, time::Duration};

use maelstrom::{
    RawMessage,
    engine::{Engine, EngineOptions, Output},
    storage::Snapshot,
};

use crate::differential::{
    atomic,
    coverage::Feature,
    interpreter::{Config, EPOCH, Interpreter},
    message::{self, Body, Message, SETUP_CLIENT},
    nodes,
    observation::NodeView,
    protocol::{Grains, NODE_NAMES, duration, grains},
};

/// The time between two steps, which makes timers that were set in different steps fire separately.
const MAX_STEP_TIME: Duration = Duration::from_micros(256);

/// The time by which the Unix time goes on at a kill.
const RESTART_TIME: Duration = Duration::from_millis(1);

const MAX_REPEATED_FIRINGS: usize = 100;

/// A step of a node.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Input {
    /// `at` is later than the node's clock only in a recovery.
    Receive {
        line: Rc<str>,
        at: Grains,
    },
    FireNext,
    /// Repeats `FireNext` until the node has sent a message or its `Debug` text has changed.
    FireUntilChange,
    Kill,
    Upgrade,
}

/// What the scheduler can see of a node after a step.
pub(crate) struct Outcome {
    pub(crate) view: NodeView,
    pub(crate) now: Grains,
    pub(crate) deadline: Option<Grains>,
    pub(crate) sent: Vec<Message>,
    pub(crate) has_stored: bool,
    /// How often the clock has jumped to a deadline.
    pub(crate) firings: usize,
}

/// An [`Engine`] of any node type.
pub(crate) trait AnyEngine {
    fn receive(&mut self, now: Duration, line: &str);
    fn advance(&mut self, now: Duration);
    fn take_output(&mut self, output: &mut Output);
    fn deadline(&self) -> Option<Duration>;
    fn debug_state(&self) -> Option<String>;
    fn view(&self) -> NodeView;
}

pub(crate) struct Replica {
    config: Config,
    engine: Box<dyn AnyEngine>,
    disk: Snapshot,
    epoch: Duration,
    now: Duration,
    restarts: u64,
    is_upgraded: bool,
    output: Output,
    /// The receivers and lines of the last step's messages.
    sent: Vec<(String, String)>,
    has_stored: bool,
    firings: usize,
    /// Whether a step has depended on the noise that keeps clock readings distinct.
    pub(crate) is_ambiguous: bool,
}

impl Replica {
    pub(crate) fn start(config: Config) -> Self {
        Self::start_life(config, false, 0, EPOCH, Snapshot::default())
    }

    fn start_life(config: Config, is_upgraded: bool, restarts: u64, epoch: Duration, disk: Snapshot) -> Self {
        let mut replica = Self {
            engine: new_engine(&config, is_upgraded, restarts, epoch, disk.clone()),
            config,
            disk,
            epoch,
            now: Duration::ZERO,
            restarts,
            is_upgraded,
            output: Output::default(),
            sent: Vec::new(),
            has_stored: false,
            firings: 0,
            is_ambiguous: false,
        };
        replica.init();
        replica
    }

    pub(crate) fn step(&mut self, input: &Input) {
        self.sent.clear();
        self.has_stored = false;
        self.firings = 0;

        match input {
            Input::Receive { line, at } => self.receive(line, *at),
            Input::FireNext => self.fire_next(),
            Input::FireUntilChange => self.fire_until_change(),
            Input::Kill => self.restart(),
            Input::Upgrade => self.upgrade(),
        }
    }

    pub(crate) fn outcome(&self) -> Outcome {
        Outcome {
            view: self.engine.view(),
            now: grains(self.now),
            deadline: self.engine.deadline().map(grains),
            sent: self.sent.iter().map(|(dest, line)| Message::parse(self.config.node, dest, line)).collect(),
            has_stored: self.has_stored,
            firings: self.firings,
        }
    }

    fn init(&mut self) {
        let name = NODE_NAMES[self.config.node];
        let names = &NODE_NAMES[..self.config.protocol.nodes];

        let fields = format!(r#""type":"init","msg_id":1,"node_id":"{name}","node_ids":{names:?}"#);
        self.receive(&message::line(SETUP_CLIENT, self.config.node, &fields), 0);
    }

    fn restart(&mut self) {
        self.restarts += 1;
        self.epoch += self.now + RESTART_TIME;
        self.now = Duration::ZERO;

        self.engine =
            new_engine(&self.config, self.is_upgraded, self.restarts, self.epoch, self.disk.clone());
        self.init();
    }

    fn upgrade(&mut self) {
        self.is_upgraded = true;
        self.restart();
    }

    fn receive(&mut self, line: &str, at: Grains) {
        self.now = self.now.max(duration(at));

        // A message must not carry the clock to a deadline: that timer would fire without a step of its own.
        let time_left = self.engine.deadline().map_or(Duration::MAX, |due| due.saturating_sub(self.now));
        let step_time = MAX_STEP_TIME.min(time_left / 4);
        self.is_ambiguous |= step_time.is_zero();
        self.now += step_time;

        self.engine.receive(self.now, line);
        self.finish_step();
        self.note_retry(line);
        self.note_unknown_field(line);
    }

    /// No handler sees the field, so no witness does.
    fn note_unknown_field(&self, line: &str) {
        let Some(findings) = self.config.findings.as_ref().filter(|_| line.contains(r#""unknown":"#)) else {
            return;
        };

        let mut to_clients = self.sent.iter().filter(|(dest, _)| dest.starts_with('c'));
        let is_denied = to_clients.any(|(_, reply)| Body::of(reply).is_malformed());
        findings.note(if is_denied { Feature::DeniedField } else { Feature::IgnoredField });
    }

    /// No handler sees a retry, so no witness does. It is a keyed request that stores nothing.
    fn note_retry(&self, line: &str) {
        let Some(findings) = self.config.findings.as_ref().filter(|_| !self.has_stored) else { return };
        let request = RawMessage::from_line(line).expect("it is a message");
        if request.kind() != "$once" {
            return;
        }

        match self.sent.first().map(|(_, reply)| Body::of(reply)) {
            Some(reply) if reply.peers_only || reply.is_malformed() => {}
            Some(reply) if reply.is_cut_short() => findings.note(Feature::CutShortAttempt),
            Some(_) => findings.note(Feature::StoredReply),
            None => findings.note(Feature::WaitingRetry),
        }

        let is_retained = !self.disk.part("$once/retained").is_empty();
        findings.note(if is_retained { Feature::RetryOfRetainedKey } else { Feature::RetryWithDefaultTtl });
        if NODE_NAMES.contains(&request.src.as_str()) {
            findings.note(Feature::RepeatedKeyOfNode);
        }
    }

    fn fire_next(&mut self) {
        self.now = self.engine.deadline().expect("only nodes with a timer fire one");
        self.firings += 1;
        self.finish_step();
    }

    fn fire_until_change(&mut self) {
        let Some(text) = self.engine.debug_state() else { return self.fire_next() };
        let view = self.engine.view();
        let fine_changes = self.fine_changes();

        loop {
            self.fire_next();
            if self.firings == MAX_REPEATED_FIRINGS
                || !self.sent.is_empty()
                || self.engine.deadline().is_none()
            {
                return;
            }

            // Whether the text has changed then depends on the nanoseconds of a scheduler's clock.
            let NodeView { field, stamp, .. } = self.engine.view();
            self.is_ambiguous |=
                self.fine_changes() > fine_changes && (field, stamp) == (view.field, view.stamp);

            if self.engine.debug_state().as_ref() != Some(&text) {
                return;
            }
        }
    }

    fn fine_changes(&self) -> usize {
        self.config.findings.as_ref().map_or(0, |findings| findings.get().fine_changes)
    }

    /// Runs whatever is due, and takes the output.
    fn finish_step(&mut self) {
        while self.engine.deadline().is_some_and(|due| due <= self.now) {
            self.engine.advance(self.now);
        }

        self.engine.take_output(&mut self.output);
        assert!(self.output.failures.is_empty(), "{:?} in\n{}", self.output.failures, self.config.protocol);
        self.disk.apply(&self.output.writes);
        self.has_stored |= !self.output.writes.is_empty();

        let messages = self.output.messages().filter(|(dest, _)| dest.as_str() != SETUP_CLIENT);
        self.sent.extend(messages.map(|(dest, line)| (dest.as_str().to_owned(), line.to_owned())));
    }
}

impl<N: Interpreter> AnyEngine for Engine<N> {
    fn receive(&mut self, now: Duration, line: &str) {
        Engine::receive(self, now, line.as_bytes());
    }

    fn advance(&mut self, now: Duration) {
        Engine::advance(self, now);
    }

    fn take_output(&mut self, output: &mut Output) {
        Engine::take_output(self, output);
    }

    fn deadline(&self) -> Option<Duration> {
        Engine::deadline(self)
    }

    fn debug_state(&self) -> Option<String> {
        Engine::debug_state(self)
    }

    fn view(&self) -> NodeView {
        let node: &N = self.state().expect("`init` does not wait").borrow();
        node.state().view()
    }
}

fn new_engine(
    config: &Config,
    is_upgraded: bool,
    restarts: u64,
    epoch: Duration,
    disk: Snapshot,
) -> Box<dyn AnyEngine> {
    // The ids of calls follow from the seed, so a restarted node ignores the replies to its predecessor.
    let seed = (restarts + 1) << 32 | config.node as u64;
    let mut options = EngineOptions::new(seed).unix_epoch(epoch).stored(disk);

    // As in the model checker, no timer step is then spent on storing the running time.
    if config.protocol.node_type.is_atomic {
        options = options.fingerprints(true);
    }

    if is_upgraded {
        return Box::new(Engine::<atomic::new::Generated>::new(config.clone(), options));
    }
    nodes::subject(config.protocol.node_type).engine(config.clone(), options)
}
