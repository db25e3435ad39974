//! Runs the handler of a request with an idempotency key. Its error 11 frees the key only if the handler has had no effect.
//!
//! Writes are not counted here, since durable fields become records only at the end of the step.

use std::rc::Rc;

use crate::{
    base::{
        error::Error,
        wire::{Body, RawMessage},
    },
    delivery::{
        http::{FROM_HTTP, HTTP_MARK},
        idempotency::{Digest, KEYED, Key, KeyedRequest},
    },
    engine::{any_engine::AnyEngine, hosting, probes},
    node::{context::AnyContext, description::declared::Signature},
    shared_state::keys::{Admission, Attempt},
    task::wakes_on_this_thread,
};

/// Counters of a node's side effects. Only the difference between two readings is meaningful.
#[derive(PartialEq)]
struct Effects {
    messages: usize,
    tasks: usize,
    wakes: u64,
    injected_events: usize,
    noted: u64,
}

impl Effects {
    fn with_reply(self) -> Self {
        Self { messages: self.messages + 1, ..self }
    }
}

impl AnyEngine {
    /// Handles a request with an idempotency key, which has the type [`KEYED`]. `bytes` is the length of the message's text.
    #[inline(never)]
    pub(super) fn handle_keyed(&mut self, message: &RawMessage<'_>, bytes: usize) {
        let (runtime, sender) = (&self.shared.runtime, &message.src);
        let Some(msg_id) = message.body.msg_id else {
            return runtime.report_refused(KEYED, sender, "it has no `msg_id`");
        };
        let refuse = |error: Error| runtime.reply(&runtime.identity().id, sender, msg_id, &error);

        let KeyedRequest { key, request } = match KeyedRequest::read(&message.body.payload) {
            Ok(keyed) => keyed,
            Err(error) => return refuse(error),
        };
        let body = Body { msg_id: Some(msg_id), in_reply_to: None, payload: request };
        let mut inner = RawMessage { src: sender.clone(), dest: message.dest.clone(), body };

        // Before the key is looked up, or a client could get the reply to a peer.
        if self.marks.forbid(&inner, runtime) {
            return runtime.refuse_client(&inner);
        }

        // Like the gateway's refusal, this one leaves the key unused.
        if (inner.body.payload.remove(HTTP_MARK) || message.body.payload.text(FROM_HTTP) == Some("true"))
            && let Err(error) = self.messages.check_fields_over_http(&inner.body.payload)
        {
            return refuse(error);
        }

        if let Err(error) = hosting::begin_keyed_request(self, inner.kind(), &key, sender) {
            return refuse(error);
        }

        let signature = self.messages.is_atomic.then(|| self.messages.signature(inner.kind()));
        if signature == Some(Signature::Read) {
            return self.dispatch(&mut inner, bytes);
        }

        let request = Digest::of(&inner.body.payload);
        let claim = match runtime.admit(&key, request, Attempt { sender: sender.clone(), msg_id }) {
            Ok(Admission::First(claim)) => claim,
            Ok(Admission::Retry) => return,
            Err(error) => return refuse(error),
        };

        // Whoever has chosen a key may compare the replies to its attempts, and the clock would make them differ.
        let is_chosen = matches!(key, Key::Plain(_));
        runtime.keys.is_reading.set(signature == Some(Signature::ReadOfContext) && !is_chosen);

        let key = Rc::clone(&claim.key);
        probes::key_claimed(self, &key, inner.kind());

        let ctx = AnyContext::new(&self.shared, sender.clone(), Some(msg_id)).with_claim(claim);
        let before = self.effects();

        self.dispatch_with(ctx, &mut inner, bytes);

        let runtime = self.runtime();
        runtime.keys.is_reading.set(false);

        // Only now, so that a handler that replies at once costs one record.
        runtime.store_as_begun(&key);

        if self.effects() != before.with_reply() {
            runtime.store_refusal();
        }
    }

    fn effects(&self) -> Effects {
        let runtime = self.runtime();

        Effects {
            messages: runtime.output.borrow().lines.len(),
            tasks: runtime.tasks.spawned.borrow().len(),
            wakes: wakes_on_this_thread(),
            injected_events: self.injected_events(),
            noted: runtime.keys.noted_effects.get(),
        }
    }
}
