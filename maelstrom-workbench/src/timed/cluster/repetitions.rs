//! After the end of a run, each node is sent the requests again that it has last left without a reply.
//!
//! A timeout during a fault is legal, so a history can't tell a node that hangs for good. Any reply will do, also an error or a late
//! one. The repetitions go into a record that is thrown away, since a repeated write would disturb a cluster that has converged.

use std::{collections::BTreeMap, mem, time::Duration};

use maelstrom_check::__private::Cause;

use super::{BackendAction, Cluster, judging::Aftermath, phases::Phase, recording::Recording};
use crate::{
    base::history::History,
    harness::{
        checker::{CheckResult, Evidence, Options, allows_silence, format},
        detectors::mistakes::Mistakes,
        nemesis::Fault,
        network::Address,
        recovery::{MAX_HOPS_OF_REPLY, RECOVERY_TIME},
    },
    timed::config::ClusterOptions,
};

/// The wait after a first try. That one often comes too soon after the end of a fault, and most clusters need no longer.
const FIRST_WAIT: Duration = Duration::from_secs(1);
/// The number of tries, of which all but the first get the whole time for a reply.
const TRIES: u32 = 4;

/// The repetitions of a run, while they last.
pub(super) struct Repetitions {
    /// What they must not change.
    recording: Recording,
    mistakes: Mistakes,
    /// The node and the type of each client's request.
    clients: BTreeMap<Address, (usize, String)>,
    tries: u32,
    is_over: bool,
}

impl Cluster<'_> {
    /// Continues a run that is done, if a node owes a reply. The backend then drives it until it is done again, and calls
    /// [`end_repetitions`](Self::end_repetitions).
    pub(crate) fn begin_repetitions(&mut self, checks: &Options) -> bool {
        let is_judged = !self.is_interrupted() && !self.recording.has_problems() && !self.config.compat;
        if !is_judged || allows_silence(checks) || self.faults.has_lasting_loss() {
            return false;
        }

        // A spare node may wait for good to be admitted. Without a model, any request may block.
        let (roster, workload) = (&self.nodes.roster, self.workload);
        self.unanswered.last.retain(|(node, kind), _| {
            roster.is_founder(*node)
                && roster.has_clients(*node)
                && !workload.may_block(&History::new(), kind)
        });
        if self.unanswered.last.is_empty() {
            return false;
        }

        self.aftermath = Some(Aftermath::of(self));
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
            clients: BTreeMap::new(),
            tries: 0,
            is_over: false,
        }));
        true
    }

    /// Puts the record of the run back. Repetitions that a signal or a limit has cut short prove nothing.
    pub(crate) fn end_repetitions(&mut self) {
        let Repetitions { recording, mistakes, is_over, .. } =
            *self.repetitions.take().expect("they have begun");
        let length = self.now().saturating_sub(recording.now);

        (self.recording, self.mistakes) = (recording, mistakes);
        self.phases.current = Phase::Done;

        let silence = self.describe_silence(length).filter(|_| is_over);
        self.aftermath.as_mut().expect("they have begun with it").silence = silence;
    }

    /// Makes the next try if it is due, or ends the phase. Returns whether there was anything to do.
    pub(super) fn step_repetitions(&mut self, next: Duration, actions: &mut Vec<BackendAction>) -> bool {
        if self.now() < self.next_repetition(next) {
            return false;
        }
        let repetitions = self.repetitions.as_mut().expect("the phase has begun with them");
        let tries = repetitions.tries;
        repetitions.tries += 1;

        // This replays the history through the model, which most runs have no need for.
        if tries == 1 {
            let history = &repetitions.recording.run.history;
            self.unanswered.last.retain(|(_, kind), _| !self.workload.may_block(history, kind));
        }
        if tries == TRIES || self.unanswered.last.is_empty() {
            repetitions.is_over = true;
            self.phases.current = Phase::Done;
            return true;
        }

        // A run without a recovery has left its faults as they were.
        if tries == 0 {
            for kind in self.faults.possibly_active(&self.config) {
                self.inject(&Fault::End(kind), actions);
            }
        }

        let wait = if tries == 0 { FIRST_WAIT } else { self.time_for_reply() };
        self.phases.current = Phase::Repeating { next: self.now() + wait };
        self.repeat_requests();
        true
    }

    pub(super) fn next_repetition(&self, next: Duration) -> Duration {
        if self.unanswered.last.is_empty() { self.now() } else { next }
    }

    /// Takes a message to a client, if requests are being repeated. The reply to an `init` goes its usual way.
    #[inline]
    pub(super) fn take_reply_to_repetition(&mut self, node: usize, client: Address) -> bool {
        let Some(repetitions) = &self.repetitions else { return false };
        if self.clients.requests.get(client).is_some() {
            return false;
        }

        match repetitions.clients.get(&client) {
            Some(request) => _ = self.unanswered.last.remove(request),
            // The node is still working off earlier requests.
            None => self.unanswered.last.retain(|(other, _), _| *other != node),
        }
        true
    }

    fn repeat_requests(&mut self) {
        let requests: Vec<_> =
            self.unanswered.last.iter().map(|(key, it)| (key.clone(), it.body.clone())).collect();

        for ((node, kind), body) in requests {
            let client = self.transport.network.open_client();
            self.repetitions.as_mut().expect("they have begun").clients.insert(client, (node, kind));

            let message = self.transport.prepare_request(client, node, body.fields(), Some(1), None);
            self.send(message);
        }
    }

    fn time_for_reply(&self) -> Duration {
        let timeouts = self.unanswered.last.values().map(|request| request.timeout);
        let patience = timeouts.fold(self.config.time_to_recover().max(RECOVERY_TIME), Duration::max);

        patience.saturating_add(self.config.latency.mean.saturating_mul(MAX_HOPS_OF_REPLY))
    }

    fn describe_silence(&self, length: Duration) -> Option<CheckResult> {
        let example = self.unanswered.last.values().map(|request| request.invocation).min()?;
        let describe = |(node, kind): &(usize, String)| format!("`{kind}` at {}", self.config.nodes[*node]);
        let requests: Vec<String> = self.unanswered.last.keys().map(describe).collect();

        let text = format!(
            "a node seems to hang: after the run, {} got no reply to {TRIES} more tries in {} s without faults.\n\
             Look for a deadlock, or for a lost message that is never sent again.",
            format::list(&requests, "and"),
            length.as_secs()
        );

        // The result's `error` stays without the settings, for tests that can't change them.
        let explanation = format!(
            "{text}\nIf the node needs longer, raise `recovery_time`. \
             If it may stay silent, say so with `.availability(RequiredAvailability::AtLeast(0.0))` or `--availability 0`"
        );
        Some(Cause::NoReply.unknown(text).explain(Some(explanation)).prove(Evidence::of([example])))
    }
}
