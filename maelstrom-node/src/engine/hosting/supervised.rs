//! Engine support for a [supervisor](crate::shared_state::supervision): skips quarantined requests and
//! timers, and reports the timers that fail.

use std::{collections::BTreeMap, mem, thread};

use serde_json::{Value, json};
use smol_str::SmolStr;

use crate::{
    base::{
        error::{Error, Result},
        limits::shortened,
    },
    delivery::idempotency::Key,
    engine::any_engine::AnyEngine,
    node::{
        any_node::AnyEvent,
        durable::{DueTimer, FieldId},
        event_name::EventName,
    },
    shared_state::{Runtime, log::panic_text, supervision::Work},
};

/// The maximum number of keys that are reported for each field with failing timers.
const NAMED_KEYS: usize = 3;

/// The fields that have timers which wait for a retry.
#[derive(Default)]
pub(super) struct FailingTimers {
    fields: BTreeMap<FieldId, Failing>,
    has_news: bool,
}

#[derive(Default)]
struct Failing {
    event: SmolStr,
    count: usize,
    last_error: Option<String>,
    has_quarantined: bool,
}

impl FailingTimers {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Records the outcome of a timer's event.
    pub(super) fn note_outcome(
        &mut self,
        timer: &DueTimer,
        event: &EventName,
        outcome: &thread::Result<Result<()>>,
    ) {
        let error = match outcome {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error.to_string(),
            Err(panic) => format!("a panic: {}", panic_text(&**panic)),
        };
        self.add(timer, event.path()).last_error = Some(shortened(&error));
    }

    /// Tells the supervisor that the timers no longer run in this process.
    pub(super) fn withdraw(&mut self, runtime: &Runtime) {
        if !mem::take(&mut self.fields).is_empty() {
            publish(runtime, &json!([]));
        }
    }

    fn add(&mut self, timer: &DueTimer, event: SmolStr) -> &mut Failing {
        self.has_news = true;
        self.fields.entry(timer.field).or_insert_with(|| Failing { event, ..Failing::default() })
    }
}

/// Records a request with an idempotency key as the supervised activity. Fails if the request is quarantined, because an earlier
/// attempt has ended the node's process.
pub(in crate::engine) fn begin_keyed_request(
    engine: &AnyEngine,
    kind: &str,
    key: &Key<'_>,
    sender: &str,
) -> Result<()> {
    let supervision = &engine.runtime().supervision;
    if !supervision.is_on() {
        return Ok(());
    }

    let key = key.plain_form();
    let work = Work::request(kind, Some(&key));
    if supervision.is_quarantined(work) {
        return Err(Error::crash(format_args!(
            "an earlier attempt of this `{kind}` has ended the node's process; it may have taken effect, and does not run again"
        )));
    }

    supervision.begin(work, Some(sender));
    Ok(())
}

/// Records a durable timer as the supervised activity, and returns whether it may fire. A quarantined timer is postponed instead,
/// as if it had failed.
pub(in crate::engine) fn begin_timer(engine: &mut AnyEngine, timer: &DueTimer, event: &AnyEvent) -> bool {
    let runtime = &engine.shared.runtime;
    let Some(node) = engine.state.as_mut().filter(|_| runtime.supervision.is_on()) else { return true };

    let (event, key) = (node.event_name(event).path(), shortened(&timer.key_text()));
    let work = Work::timer(&event, &key);
    if !runtime.supervision.is_quarantined(work) {
        runtime.supervision.begin(work, None);
        return true;
    }

    timer.postpone(&engine.shared.whole.durable, runtime, node.any_state());
    engine.hosting.failing_timers.add(timer, event).has_quarantined = true;
    false
}

impl AnyEngine {
    /// Tells the supervisor if a step has changed which timers wait for a retry.
    #[cold]
    pub(super) fn report_failing_timers(&mut self) {
        let Some(node) = self.state.as_mut().map(|node| node.any_state()) else { return };
        let registry = &self.shared.whole.durable;
        let FailingTimers { fields, has_news } = &mut self.hosting.failing_timers;

        fields.retain(|field, failing| {
            let (count, _) = registry.retried_timers(*field, node, 0);
            *has_news |= mem::replace(&mut failing.count, count) != count;
            count > 0
        });
        if !mem::take(has_news) {
            return;
        }

        let list = fields.iter().map(|(field, Failing { event, count, last_error, has_quarantined })| {
            let (_, keys) = registry.retried_timers(*field, node, NAMED_KEYS);
            let keys: Vec<_> = keys.iter().map(|key| shortened(key.as_str())).collect();

            json!({"event": event.as_str(), "count": count, "keys": keys, "last_error": last_error, "has_quarantined": has_quarantined})
        });
        publish(&self.shared.runtime, &list.collect());
    }
}

/// Tells the supervisor which fields have records that this program can't change.
#[cold]
pub(super) fn report_unwritable(runtime: &Runtime) {
    // More might not fit into the supervisor's file, which would then name none.
    const MAX_FIELDS: usize = 8;

    if let Some(supervisor) = &runtime.supervision.supervisor {
        let fields: Vec<_> = runtime.store.unwritable().into_iter().take(MAX_FIELDS).collect();
        supervisor.note_unwritable(format!("{}\n", json!(fields)).as_bytes());
    }
}

fn publish(runtime: &Runtime, list: &Value) {
    if let Some(supervisor) = &runtime.supervision.supervisor {
        supervisor.note_failing_timers(format!("{list}\n").as_bytes());
    }
}
