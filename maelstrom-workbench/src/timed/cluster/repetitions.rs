//! Repeats the requests that the cluster [has not served](crate::harness::detectors::unserved), after the end
//! of a run.
//!
//! Each try sends its probes one after the other, since simultaneous ones could keep aborting each other. The tries back off
//! exponentially. From the second on, a user's load continues too, because one request may need another first, as an `acquire` needs a
//! `release`. All of this goes into a record that is thrown away, since a repeated write would disturb a cluster that has converged.

use std::{
    collections::{BTreeMap, VecDeque},
    mem,
    time::Duration,
};

use super::{BackendAction, Cluster, judging::EndState, phases::Phase, recording::Recording};
use crate::{
    Value,
    base::random::Streams,
    harness::{
        checker::{Options, allows_silence},
        detectors::{
            mistakes::Mistakes,
            unserved::{Need, Probe},
        },
        nemesis::Fault,
        network::Address,
        recovery::{MAX_HOPS_OF_REPLY, RECOVERY_TIME},
        reply::body_of,
        workload::{Generator, Sending, is_of_maelstrom},
    },
    timed::config::ClusterOptions,
};

/// The length of the first try at repeating the unserved requests. That try often comes too soon after the end of a fault, and
/// most clusters need no longer.
const FIRST_TRY: Duration = Duration::from_secs(1);
/// The minimum length of the last try in a user's own protocol, whose leases and backoffs are not known.
const MIN_LAST_TRY: Duration = Duration::from_secs(60);
/// How far the clocks jump after the last regular try, so that leases, quotas and long polls expire. Simulating a whole day would
/// take too long.
const JUMP: Duration = Duration::from_hours(24);
/// The length of the try after the jump.
const TRY_AFTER_JUMP: Duration = Duration::from_secs(16);
/// The number of operations that each later try draws from the load. Each of them goes to each node.
const DRAWS_PER_TRY: usize = 48;

/// The state of the repetitions, while they last.
pub(super) struct Repetitions {
    /// The record and the mistakes of the run, which the repetitions must not change.
    recording: Recording,
    mistakes: Mistakes,
    generator: Option<Box<dyn Generator>>,
    queue: VecDeque<QueuedProbe>,
    /// The probes that were sent, with their clients, by `msg_id`.
    sent: BTreeMap<u64, (Address, Probe)>,
    next_msg_id: u64,
    /// When the next probe is due: at once after a reply.
    next_probe: Duration,
    tries: u32,
    /// The length of the current try.
    length: Duration,
    /// Whether the tries so far are enough for a verdict.
    is_over: bool,
    /// Whether a jump of time and one more try have yet to follow the regular tries.
    may_jump: bool,
}

struct QueuedProbe {
    probe: Probe,
    /// Selects the sender among the workers of the probe's node.
    row: usize,
    /// How long the next probe waits for the reply to this one. A one-way message has no reply.
    wait: Option<Duration>,
}

impl Cluster<'_> {
    /// Begins to repeat the requests that the cluster has not served, after the run is done. Returns whether there are any. If
    /// so, the backend drives the cluster until it is done again, and calls [`end_repetitions`](Self::end_repetitions).
    /// `can_jump` says whether the backend can move the clocks of its nodes.
    pub(crate) fn begin_repetitions(&mut self, checks: &Options, can_jump: bool) -> bool {
        let (roster, workload) = (&self.nodes.roster, self.workload);

        // A derived load has rules of its own. A single request of a user's session may mean nothing outside its operation.
        let has_other_rules =
            self.main_phase.derived.is_some() || workload.session().is_some() && !is_of_maelstrom(workload);
        let is_judged = !self.is_interrupted() && !self.recording.has_problems() && !self.config.compat;
        if !is_judged || has_other_rules || allows_silence(checks) || self.faults.has_lasting_loss() {
            return false;
        }

        // A spare node may wait for good to be admitted.
        let must_reply = |node| roster.is_founder(node) && roster.has_clients(node);
        self.unserved.conclude_run(&self.config.allowed_unanswered, !self.faults.is_empty(), must_reply);
        if self.unserved.owed().is_empty() {
            return false;
        }

        self.end_state = Some(EndState::of(self));
        let unobserved = ClusterOptions { observer: None, journal: false, ..self.config.clone() };
        let mut scratch = Recording::new(&unobserved);
        scratch.now = self.now();

        self.phases.current = Phase::Repeating { next: self.now() };
        self.repetitions = Some(Box::new(Repetitions {
            recording: mem::replace(&mut self.recording, scratch),
            mistakes: mem::replace(
                &mut self.mistakes,
                Mistakes::new(&self.config.nodes, &self.config.layout, workload),
            ),
            generator: None,
            queue: VecDeque::new(),
            sent: BTreeMap::new(),
            next_msg_id: self.clients.workers.iter().map(|worker| worker.next_msg_id).max().unwrap_or(1),
            next_probe: Duration::ZERO,
            tries: 0,
            length: Duration::ZERO,
            is_over: false,
            may_jump: can_jump && !is_of_maelstrom(workload),
        }));
        true
    }

    /// Ends the repetitions, stores their result, and restores the recording of the run. Repetitions that a signal or a limit has
    /// cut short prove nothing.
    pub(crate) fn end_repetitions(&mut self) {
        let Repetitions { recording, mistakes, tries, is_over, .. } =
            *self.repetitions.take().expect("they have begun");
        let time = self.now().saturating_sub(recording.now);

        (self.recording, self.mistakes) = (recording, mistakes);
        self.phases.current = Phase::Done;

        let silence = self.unserved.result(&self.config.nodes, tries, time).filter(|_| is_over);
        self.end_state.as_mut().expect("they have begun with it").silence = silence;
    }

    /// Returns the time of the next step, given that of the next try.
    pub(super) fn next_repetition(&self, next_try: Duration) -> Duration {
        match &self.repetitions {
            _ if self.unserved.owed().is_empty() => self.now(),
            Some(it) if !it.queue.is_empty() => it.next_probe.max(self.now()),
            _ => next_try.max(self.now()),
        }
    }

    /// Sends the next probe or begins the next try if that is due, or ends the phase. Returns whether there was anything to do.
    pub(super) fn step_repetitions(&mut self, next_try: Duration, actions: &mut Vec<BackendAction>) -> bool {
        if self.now() < self.next_repetition(next_try) {
            return false;
        }
        let mut repetitions = self.repetitions.take().expect("the phase has begun with them");

        if self.unserved.owed().is_empty() {
            self.phases.current = Phase::Done;
        } else if let Some(queued) = repetitions.queue.pop_front() {
            self.send_probe(&mut repetitions, queued);
        } else {
            self.next_try(&mut repetitions, actions);
        }
        self.repetitions = Some(repetitions);
        true
    }

    /// Handles a message to a client while requests are being repeated, and returns whether it did. The reply to an `init` is
    /// left to the usual path.
    #[inline]
    pub(super) fn take_reply_to_repetition(&mut self, node: usize, client: Address, line: &str) -> bool {
        let Some(repetitions) = &mut self.repetitions else { return false };
        if self.clients.requests.get(client).is_some() {
            return false;
        }

        let body = body_of(line).unwrap_or_default();
        let msg_id = body.get("in_reply_to").and_then(Value::as_i64).and_then(|id| u64::try_from(id).ok());

        match msg_id.and_then(|id| repetitions.sent.get(&id)).filter(|(sender, _)| *sender == client) {
            Some((_, probe)) => self.unserved.probe_answered(probe, &body),
            None => self.unserved.late_reply(node, &body),
        }
        if msg_id == Some(repetitions.next_msg_id - 1) {
            repetitions.next_probe = Duration::ZERO;
        }
        true
    }

    fn next_try(&mut self, repetitions: &mut Repetitions, actions: &mut Vec<BackendAction>) {
        repetitions.is_over |= repetitions.length >= self.length_of_last_try();

        if repetitions.tries == 0 {
            // A run without a recovery has left its faults as they were.
            for kind in self.faults.possibly_active(&self.config) {
                self.inject(&Fault::End(kind), actions);
            }
        } else if repetitions.tries == 1 || repetitions.is_over {
            // This replays the history through the model, which most runs have no need for.
            let network = &self.transport.network;
            let probes: Vec<_> =
                repetitions.sent.values().map(|(client, probe)| (probe, &**network.name(*client))).collect();
            self.unserved.consult_model(&repetitions.recording.run.history, &probes);
        }
        if self.unserved.owed().is_empty() || repetitions.is_over && !mem::take(&mut repetitions.may_jump) {
            self.phases.current = Phase::Done;
            return;
        }

        repetitions.tries += 1;
        repetitions.length = FIRST_TRY.max(2 * repetitions.length);
        if repetitions.is_over {
            self.inject(&Fault::TimeJump(JUMP), actions);
            repetitions.length = TRY_AFTER_JUMP;
        }
        self.phases.current = Phase::Repeating { next: self.now() + repetitions.length };

        self.queue_owed_requests(repetitions);
        if repetitions.tries > 1 && self.workload.has_repeatable_load() {
            self.queue_load(repetitions);
        }
    }

    /// Queues the unserved requests for the first half of a try, each for its original node first.
    fn queue_owed_requests(&self, repetitions: &mut Repetitions) {
        let mut probes = Vec::new();

        for owed in self.unserved.owed() {
            let request = &owed.request;
            let mut nodes: Vec<_> = self.nodes_with_clients().collect();
            nodes.retain(|node| *node == request.node || owed.need != Need::Reply);
            nodes.sort_by_key(|node| *node != request.node);

            probes.extend(nodes.into_iter().map(|node| {
                let (kind, body) = (owed.kind.clone(), request.body.clone());
                (Probe { kind, body, node, repeats: Some(request.invocation) }, request.worker)
            }));
        }

        let wait = Some(share_of_half(repetitions.length, probes.len()));
        let nodes = self.roster().len();
        repetitions.queue.extend(probes.into_iter().map(|(probe, worker)| QueuedProbe {
            probe,
            row: worker / nodes,
            wait,
        }));
    }

    /// Plans new operations of the load for the second half of a try.
    fn queue_load(&self, repetitions: &mut Repetitions) {
        let nodes: Vec<_> = self.nodes_with_clients().collect();
        let workers: Vec<_> =
            (0..self.clients.workers.len()).filter(|it| !self.main_phase.workers.is_idle(*it)).collect();
        let wait = share_of_half(repetitions.length, nodes.len() * DRAWS_PER_TRY);

        let generator = repetitions.generator.get_or_insert_with(|| self.workload.generator());
        let mut random = Streams::new(self.config.seed).stream("operations.repeated");
        random.seek(repetitions.tries.into(), 0);

        for &worker in workers.iter().cycle().take(DRAWS_PER_TRY) {
            let context = self.clients.generator_context(worker, &self.config, self.roster());
            let mut op = generator.next(&mut random, &context, self.main_elapsed());
            let wait = (Sending::detach(&mut op) != Some(Sending::OneWay)).then_some(wait);
            let body = self.workload.request(&op);

            repetitions.queue.extend(nodes.iter().map(|&node| QueuedProbe {
                probe: Probe { kind: op.f.to_string(), body: body.clone(), node, repeats: None },
                row: worker / self.roster().len(),
                wait,
            }));
        }
    }

    fn send_probe(&mut self, repetitions: &mut Repetitions, QueuedProbe { probe, row, wait }: QueuedProbe) {
        if !self.unserved.is_needed(&probe) {
            return;
        }

        // A user's protocol may tie a lock or a session to a client, so the node's own clients ask where it has some.
        let workers = self.clients.workers.iter().skip(probe.node).step_by(self.roster().len());
        let own = workers.clone().nth(row).or(workers.clone().next()).and_then(|worker| worker.client);
        let own = own.filter(|_| !is_of_maelstrom(self.workload));
        let client = own.unwrap_or_else(|| self.transport.network.open_client());

        let msg_id = wait.map(|_| repetitions.next_msg_id);
        let message = self.transport.prepare_request(client, probe.node, probe.body.fields(), msg_id, None);
        self.send(message);

        repetitions.sent.insert(repetitions.next_msg_id, (client, probe));
        repetitions.next_msg_id += 1;
        repetitions.next_probe = self.now() + wait.unwrap_or_default();
    }

    fn nodes_with_clients(&self) -> impl Iterator<Item = usize> {
        self.roster().members().filter(|node| self.roster().has_clients(*node))
    }

    /// Returns the length that a try needs to be the last one. All tries together then last at least three times the time for a reply.
    fn length_of_last_try(&self) -> Duration {
        let timeouts = self.unserved.owed().iter().map(|owed| owed.request.timeout);
        let timeout = timeouts.fold(self.config.time_to_recover().max(RECOVERY_TIME), Duration::max);
        let for_reply = timeout.saturating_add(self.config.latency.mean.saturating_mul(MAX_HOPS_OF_REPLY));

        let length = for_reply.saturating_add(for_reply / 2);
        if is_of_maelstrom(self.workload) { length } else { length.max(MIN_LAST_TRY) }
    }
}

/// Divides half of a try's length among a number of probes.
fn share_of_half(length: Duration, probes: usize) -> Duration {
    length / 2 / u32::try_from(probes.max(1)).unwrap_or(u32::MAX)
}
