//! Tells a test which durable timers are pending, and which fail.

use std::{
    collections::{BTreeMap, BTreeSet},
    thread,
};

use crate::{
    base::{error::Result, limits::shortened},
    engine::any_engine::AnyEngine,
    node::{
        durable::{DueTimer, FieldId},
        event_name::EventName,
    },
    shared_state::{
        Runtime,
        observed::notice::{Notice, TimerChange},
    },
};

/// The state of the durable timers as it was last reported to the driver.
#[derive(Default)]
pub(super) struct TimerNotices {
    /// The event of each field that has a pending timer. Fields may share an event.
    pending: BTreeMap<FieldId, String>,
    succeeded: BTreeSet<FieldId>,
    /// The timers that wait for a retry, by their events and keys.
    failing: BTreeMap<(String, String), DueTimer>,
}

impl TimerNotices {
    /// Reports the outcome of a timer's event.
    pub(super) fn notify_of_firing(
        &mut self,
        runtime: &Runtime,
        node: &str,
        timer: DueTimer,
        event: &EventName,
        outcome: &thread::Result<Result<()>>,
    ) {
        // A panic fails the test anyway.
        let Ok(result) = outcome else { return };
        let is_first_success = result.is_ok() && self.succeeded.insert(timer.field);
        if result.is_ok() && !is_first_success && self.failing.is_empty() {
            return;
        }

        let (event, key) = (full_name(node, event), timer.key_text());
        let notify = |change| runtime.notify(Notice::Timer(event.clone(), change));
        if is_first_success {
            notify(TimerChange::Succeeded);
        }

        if let Err(error) = result {
            notify(TimerChange::Failed { key: key.clone(), error: shortened(&error.to_string()) });
            self.failing.insert((event, key), timer);
        } else if self.failing.remove(&(event.clone(), key.clone())).is_some() {
            notify(TimerChange::RetriesEnded(key));
        }
    }
}

impl AnyEngine {
    /// Reports to the driver how a step has changed the durable timers. `first_record` is the number of the step's first record.
    pub(super) fn notify_of_timers(&mut self, first_record: u64) {
        let (runtime, registry) = (&self.shared.runtime, &self.shared.whole.durable);
        let Some(node) = self.state.as_deref_mut() else { return };
        let TimerNotices { pending, failing, .. } = &mut self.probes.timer_notices;

        for &field in registry.schedule.fields().iter() {
            if !registry.has_pending_timer(field, node.any_state()) {
                if let Some(event) = pending.remove(&field)
                    && pending.values().all(|other| *other != event)
                {
                    runtime.notify(Notice::Timer(event, TimerChange::NonePending));
                }
            } else if !pending.contains_key(&field)
                && let Some(event) = registry.any_event(field, node.any_state())
            {
                let event = full_name(self.messages.name, &node.event_name(&event));
                runtime.notify(Notice::Timer(event.clone(), TimerChange::SomePending));
                pending.insert(field, event);
            }
        }

        if failing.is_empty() || !registry.has_written_timers(runtime, first_record) {
            return;
        }
        failing.retain(|(event, key), timer| {
            let is_retried = timer.is_retried(registry, node.any_state());
            if !is_retried {
                runtime.notify(Notice::Timer(event.clone(), TimerChange::RetriesEnded(key.clone())));
            }
            is_retried
        });
    }
}

fn full_name(node: &str, event: &EventName) -> String {
    format!("{node}::{}", event.path())
}
