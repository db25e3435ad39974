//! Faults of single messages. The history has them when they hit, with the message that they have hit.

use std::{collections::BTreeSet, time::Duration};

use crate::{
    base::journal::{EventKind, message_kind},
    harness::{
        nemesis::{Fate, MessageFault},
        network::{Address, InFlight},
        record::Run,
        schedule::Step,
    },
    timed::{
        cluster::{recording::Recording, transport::Transport},
        config::ClusterOptions,
    },
};

/// How long a fault waits for its message. One that comes later is not the one that was meant.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// The drops and delays whose messages have not been sent yet.
#[derive(Default)]
pub(super) struct WaitingFaults(Vec<WaitingFault>);

struct WaitingFault {
    link: [Address; 2],
    fault: MessageFault,
    until: Duration,
}

impl WaitingFaults {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, now: Duration, link: [Address; 2], fault: MessageFault) {
        self.0.push(WaitingFault { link, fault, until: now + MAX_WAIT });
    }

    /// Removes the fault that waits for this message, if one does.
    pub(super) fn take_hit(
        &mut self,
        now: Duration,
        link: [Address; 2],
        message: &str,
    ) -> Option<MessageFault> {
        self.0.retain(|waiting| now <= waiting.until);
        self.0.iter().find(|waiting| waiting.link == link)?;

        // If several wait for it, the messages of the earlier ones were never sent.
        let kind = message_kind(message);
        let mut hit = None;
        self.0.retain_mut(|WaitingFault { link: own_link, fault, .. }| {
            if *own_link != link || fault.kind != *kind {
                return true;
            }
            if fault.skip == 0 {
                hit = Some(fault.clone());
                return false;
            }
            fault.skip -= 1;
            true
        });
        hit
    }
}

/// Returns the link that a fault names. The links of clients have no faults.
pub(super) fn find_link(fault: &MessageFault, transport: &Transport) -> Option<[Address; 2]> {
    let network = &transport.network;
    let link = [network.find(&fault.from)?, network.find(&fault.to)?];

    (!transport.has_client(link)).then_some(link)
}

/// Copies the message that arrived about `age` ago, and records that the copy arrives now.
pub(super) fn copy(
    link: [Address; 2],
    fault: MessageFault,
    age: Duration,
    transport: &Transport,
    recording: &mut Recording,
) -> Option<InFlight> {
    let now = recording.now;
    let message = original(link, &fault, now.saturating_sub(age), transport)?;

    let fate = Fate::Copy(now.saturating_sub(message.at));
    recording.recorder().message_hit(MessageFault { fate, ..fault }, message.id, &message.line);
    recording.log(EventKind::Receive, message.id, None, &message.line);
    Some(message.clone())
}

/// Returns the message that a fault would copy if it hit at this time. Returns `None` for other faults.
pub(crate) fn copied_at<'t>(
    fault: &MessageFault,
    time: Duration,
    transport: &'t Transport,
) -> Option<&'t InFlight> {
    let Fate::Copy(age) = fault.fate else { return None };
    original(find_link(fault, transport)?, fault, time.saturating_sub(age), transport)
}

/// Returns the message of a fault that arrived nearest to a time, unless its link allows no copy of it.
fn original<'t>(
    link: [Address; 2],
    fault: &MessageFault,
    arrival: Duration,
    transport: &'t Transport,
) -> Option<&'t InFlight> {
    let inboxes = transport.inboxes.as_ref()?;
    let message = inboxes.nearest(link, &fault.kind, arrival, fault.skip)?;

    (!transport.network.is_ordered || inboxes.is_last_of_link(message)).then_some(message)
}

/// Returns a warning if a schedule aims at a link and a kind of which it has hit no message, as with a misspelt kind.
pub(crate) fn missed_message_fault(config: &ClusterOptions, run: &Run) -> Option<String> {
    let scheduled: Vec<_> = config.schedule.as_ref()?.steps.iter().filter_map(Step::message_fault).collect();

    let mut missed: BTreeSet<_> = scheduled.iter().map(target).collect();
    for event in &run.faults.messages {
        missed.remove(&target(&event.fault));
    }

    let (kind, from, to) = missed.first()?;
    Some(format!(
        "a fault of the schedule found no `{kind}` from {from} to {to}; check its `type` and its time"
    ))
}

/// Returns the kind, the sender and the receiver of the message that a fault aims at.
fn target(fault: &MessageFault) -> (&str, &str, &str) {
    (&fault.kind, &fault.from, &fault.to)
}
