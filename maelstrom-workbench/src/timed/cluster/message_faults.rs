//! Faults of single messages. The history has them when they hit, with the message that they have hit.

use std::{collections::BTreeSet, time::Duration};

use super::{Cluster, HostAction};
use crate::{
    base::journal::{EventKind, message_kind},
    harness::{
        nemesis::{Fate, MessageFault},
        network::Address,
        schedule::Step,
    },
};

/// How long a fault waits for its message. One that comes later is not the one that was meant.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// A drop or a delay whose message has not been sent yet.
#[derive(Debug)]
pub(super) struct WaitingFault {
    link: [Address; 2],
    fault: MessageFault,
    until: Duration,
}

impl Cluster<'_> {
    /// Delivers a copy, or lets a drop or a delay wait for its message.
    pub(super) fn inject_into_message(&mut self, fault: MessageFault, actions: &mut Vec<HostAction>) {
        let find = |name: &str| self.network.find(name).filter(|address| !self.network.is_client(*address));
        let (Some(src), Some(dest)) = (find(&fault.from), find(&fault.to)) else { return };
        let link = [src, dest];

        match fault.fate {
            Fate::Copy(age) => self.deliver_copy(link, fault, self.now.saturating_sub(age), actions),
            Fate::Drop | Fate::Delay(_) => {
                self.waiting_faults.push(WaitingFault { link, fault, until: self.now + MAX_WAIT });
            }
        }
    }

    fn deliver_copy(
        &mut self,
        link: [Address; 2],
        fault: MessageFault,
        time: Duration,
        actions: &mut Vec<HostAction>,
    ) {
        let Some(inboxes) = &self.inboxes else { return };
        let Some(message) = inboxes.nearest(link, &fault.kind, time, fault.skip) else { return };
        if self.network.is_ordered && !inboxes.is_last_of_link(message) {
            return;
        }

        let message = message.clone();
        let age = self.now.saturating_sub(message.at);
        self.recorder().message_hit(
            MessageFault { fate: Fate::Copy(age), ..fault },
            message.id,
            &message.line,
        );

        self.log(EventKind::Receive, message.id, None, &message.line);
        self.deliver(message, actions);
    }

    /// Returns the fate of the message that is being sent, if a fault waits for it.
    pub(super) fn take_fate(&mut self, link: [Address; 2], message: &str) -> Option<Fate> {
        self.waiting_faults.retain(|waiting| self.now <= waiting.until);
        self.waiting_faults.iter().find(|waiting| waiting.link == link)?;

        // If several wait for it, the messages of the earlier ones were never sent.
        let kind = message_kind(message);
        let mut hit = None;
        self.waiting_faults.retain_mut(|WaitingFault { link: own_link, fault, .. }| {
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

        let hit = hit?;
        let fate = hit.fate;
        let id = self.network.next_id;

        self.recorder().message_hit(hit, id, message);

        let delay = if let Fate::Delay(latency) = fate { latency } else { Duration::ZERO };
        self.disturb_until(self.now + delay);
        Some(fate)
    }

    /// Returns a warning if a schedule aims at a link and a kind of which it has hit no message, as with a misspelt kind.
    pub(crate) fn missed_message_faults(&self) -> Option<String> {
        let target = |fault: &MessageFault| (fault.kind.clone(), fault.from.clone(), fault.to.clone());
        let scheduled = self.config.schedule.as_ref()?.steps.iter().filter_map(Step::message_fault);

        let mut missed: BTreeSet<_> = scheduled.map(target).collect();
        for event in &self.run.faults.messages {
            missed.remove(&target(&event.fault));
        }

        let (kind, from, to) = missed.first()?;
        Some(format!(
            "a fault of the schedule found no `{kind}` from {from} to {to}; check its `type` and its time"
        ))
    }
}
