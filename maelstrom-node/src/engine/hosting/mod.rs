//! Engine support for a node that is deployed as a service.
//!
//! - [`supervised`] tells `maelstrom-host` what the node is working on, and skips work that has ended the process before.
//! - [`openapi`] gives that host the node's OpenAPI document.
//! - [`http`] checks the fields of a request that has come over HTTP.
//! - [`wrapper`] has what a *wrapper* needs: a node that runs another node in an inner engine, as `Replicated` does.
//!
//! The engine calls only the functions of this file. They stand in the order of a node's life.

pub(crate) mod copies;
mod http;
pub(crate) mod openapi;
mod supervised;
pub(crate) mod wrapper;

use std::thread;

use serde_json::{Value, json};

pub(super) use self::{
    http::refuse_over_http,
    supervised::{begin_keyed_request, begin_timer},
};
use self::{openapi::OpenApiSource, supervised::FailingTimers};
use crate::{
    base::{error::Result, wire::RawMessage},
    engine::any_engine::AnyEngine,
    node::{description::Description, durable::DueTimer, event_name::EventName, part::Messages},
    shared_state::{Runtime, supervision::Work},
};

pub(super) struct Hosting {
    /// Whether the node is a wrapper. A wrapper passes keys and reliable messages on to its inner node, whose
    /// handlers are also the ones to supervise.
    pub(super) is_wrapper: bool,
    failing_timers: FailingTimers,
    /// The source of the OpenAPI document, in a program with the feature `schemars`.
    openapi: Option<Box<dyn OpenApiSource>>,
}

impl Hosting {
    pub(super) fn new(
        runtime: &Runtime,
        messages: &Messages,
        openapi: Option<Box<dyn OpenApiSource>>,
    ) -> Self {
        let is_wrapper = messages.wrapped.is_some();
        runtime.tasks.are_of_wrapper.set(is_wrapper);

        Self { is_wrapper, failing_timers: FailingTimers::default(), openapi }
    }
}

/// Reports the durable fields with records that this program can't change. Called after a successful start, including a member's
/// trial start of its service.
pub(super) fn end_start(engine: &AnyEngine) {
    let runtime = engine.runtime();

    // The check of an import has its own warnings.
    if runtime.store.load_report.borrow().is_none() {
        runtime.store.unwritable().iter().for_each(|field| runtime.log(format_args!("this node {field}")));
    }
    if !engine.hosting.is_wrapper {
        supervised::report_unwritable(runtime);
    }
}

/// Returns the body of `init_ok`, with all information that the host has asked for. A host can't ask for it in a later request,
/// since a node that is not built with this crate may crash on such a request.
pub(super) fn init_reply(engine: &AnyEngine) -> Value {
    let mut reply = json!({"type": "init_ok"});
    let Some(deployment) = engine.runtime().identity().deployment else { return reply };

    if engine.hosting.is_wrapper {
        reply[wrapper::REPLICATED] = true.into();
    }
    if deployment.wants.openapi {
        reply[wrapper::OPENAPI] = engine.openapi_at_start(deployment.wants);
    }
    if deployment.wants.types {
        let description = Description::of(engine.messages.declared());

        reply[wrapper::TYPES] = description.types_for_clients();
        reply[wrapper::FIELDS] = description.fields_for_clients();
        reply[wrapper::PROBES] = true.into();

        if engine.messages.is_atomic {
            reply[wrapper::ATOMIC] = true.into();
        }
    }
    reply
}

/// Handles a message that a host sends to the engine itself. Returns whether it is one.
#[inline]
pub(super) fn handle(engine: &AnyEngine, message: &RawMessage<'_>) -> bool {
    let is_for_engine = message.kind() == wrapper::OPENAPI && engine.hosting.openapi.is_some();

    if is_for_engine {
        engine.handle_openapi(message);
    }
    is_for_engine
}

/// Records that this message is the cause if the process crashes.
#[inline]
pub(super) fn begin_request(engine: &AnyEngine, message: &RawMessage<'_>) {
    let supervision = &engine.runtime().supervision;

    if engine.hosting.is_wrapper {
        supervision.clear();
    } else if supervision.is_on() {
        supervision.begin(Work::request(message.kind(), None), Some(&message.src));
    }
}

/// Records that no request is the cause if the process crashes.
#[inline]
pub(super) fn begin_other_work(engine: &AnyEngine) {
    engine.runtime().supervision.clear();
}

/// Called after the handler of an event. `timer` is the durable timer that has fired the event, if any.
#[inline]
pub(super) fn end_event(
    engine: &mut AnyEngine,
    name: &EventName,
    timer: Option<&DueTimer>,
    outcome: &thread::Result<Result<()>>,
) {
    if let Some(timer) = timer.filter(|_| engine.runtime().supervision.is_on()) {
        engine.hosting.failing_timers.note_outcome(timer, name, outcome);
    }
}

/// Called after the durable fields of a step have been saved.
#[inline]
pub(super) fn after_saving(engine: &mut AnyEngine) {
    if !engine.hosting.failing_timers.is_empty() {
        engine.report_failing_timers();
    }
}

#[inline(always)]
pub(super) fn end_step(engine: &AnyEngine) {
    // A start in slices has counted only a part of its records.
    if engine.runtime().store.has_unwritable_changed.take() && engine.state.is_some() {
        supervised::report_unwritable(engine.runtime());
    }
    engine.runtime().supervision.end_step();
}

pub(super) fn stop(engine: &mut AnyEngine) {
    engine.hosting.failing_timers.withdraw(&engine.shared.runtime);
}
