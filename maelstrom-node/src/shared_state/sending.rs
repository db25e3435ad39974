//! Writes messages and replies into the engine's output, and hands that output to the driver.
//!
//! Replies get a `msg_id` too. Maelstrom does not require one, but it makes logs easier to follow.

use std::{cell::Cell, rc::Rc};

use serde::Serialize;

use super::{
    Runtime,
    dropped::Dropped,
    output::{Failure, Ids, MAX_KEPT_BYTES, Output, Sender, complete_body},
    payload_check::PayloadCheck,
};
use crate::base::{
    error::Error,
    wire::{NodeId, RawMessage, write_json},
};

/// Appends the text of a payload, which must come from [`write_json`] and so has no newline. Only this is compiled for each type of payload.
pub(crate) type WritePayload<'p> = &'p dyn Fn(&mut Vec<u8>) -> serde_json::Result<()>;

#[derive(Default)]
pub(crate) struct Sending {
    next_msg_id: Cell<u64>,
    /// A buffer for the body that is written.
    body: Cell<Vec<u8>>,
    check: Cell<Option<PayloadCheck>>,
}

impl Runtime {
    /// Applies a check to all further messages and requests of the node's own code.
    pub(crate) fn check_payloads(&self, check: PayloadCheck) {
        self.sending.check.set(Some(check));
    }

    /// Returns whether handwritten replies are compared with the open requests.
    #[inline]
    pub(crate) fn checks_replies(&self) -> bool {
        self.sending.check.get().is_some_and(|check| check.allows_replies)
    }

    /// Sends a one-way message to each receiver.
    pub(crate) fn send<T: Serialize + ?Sized>(&self, to: &[NodeId], prefix: &str, payload: &T) {
        self.send_with(to, prefix, self.sending.check.get(), &|text| write_json(text, payload));
    }

    /// Sends a one-way message of the runtime itself, whose type is reserved.
    pub(super) fn send_reserved(&self, to: &NodeId, payload: &impl Serialize) {
        self.send_with(std::slice::from_ref(to), "", None, &|text| write_json(text, payload));
    }

    fn send_with(&self, to: &[NodeId], prefix: &str, check: Option<PayloadCheck>, payload: WritePayload<'_>) {
        let ids = Ids { msg_id: None, in_reply_to: None };

        if let Err(error) = self.write(&self.identity().as_sender, to, prefix, ids, check, payload) {
            self.report_unsent("message", to, &error);
        }
    }

    /// Sends a request whose payload is [serialized](Self::serialize) already.
    pub(crate) fn send_request(&self, to: &NodeId, msg_id: u64, prefix: &str, payload: &[u8]) {
        let ids = Ids { msg_id: Some(msg_id), in_reply_to: None };
        let to = std::slice::from_ref(to);
        let copy = |text: &mut Vec<u8>| {
            text.extend_from_slice(payload);
            Ok(())
        };

        if let Err(error) =
            self.write(&self.identity().as_sender, to, prefix, ids, self.sending.check.get(), &copy)
        {
            self.report_unsent("request", to, &error);
        }
    }

    #[cold]
    fn report_unsent(&self, what: &str, to: &[NodeId], error: &serde_json::Error) {
        let to: Vec<&str> = to.iter().map(NodeId::as_str).collect();
        let doing = format!("serializing a {what} to {}", to.join(", "));
        self.report(Failure::new(doing, error.to_string()));
    }

    /// Sends a reply. If it cannot be serialized, sends error 13 instead.
    #[inline]
    pub(crate) fn reply<T: Serialize + ?Sized>(
        &self,
        from: &NodeId,
        to: &NodeId,
        in_reply_to: u64,
        payload: &T,
    ) {
        self.reply_as(from, to, in_reply_to, &|text| write_json(text, payload));
    }

    /// Sends a reply from any name. Before `init`, that is the `dest` of the request.
    fn reply_as(&self, from: &NodeId, to: &NodeId, in_reply_to: u64, payload: WritePayload<'_>) {
        match self.identity.get().filter(|own| own.id == *from) {
            Some(own) => self.reply_with(&own.as_sender, to, in_reply_to, payload),
            None => self.reply_with(&Sender::new(from), to, in_reply_to, payload),
        }
    }

    /// Writes a reply into the output, with the node's next `msg_id`.
    ///
    /// It can't use [`Message::into_reply`](crate::Message::into_reply), which consumes the request: the request borrows its line, and
    /// an `async` handler replies after that line is gone. `tests/engine/reply_addresses.rs` checks that both address a reply alike.
    pub(crate) fn reply_with(&self, from: &Sender, to: &NodeId, in_reply_to: u64, payload: WritePayload<'_>) {
        let msg_id = self.fingerprints().is_none().then(|| self.sending.next_msg_id.get());
        let ids = Ids { msg_id, in_reply_to: Some(in_reply_to) };
        let receivers = std::slice::from_ref(to);
        if let Err(error) = self.write(from, receivers, "", ids, None, payload) {
            let payload = self.report_unserializable_reply(to, in_reply_to, &error);
            self.write(from, receivers, "", ids, None, &|text| write_json(text, &payload))
                .expect("an error reply can be serialized");
        }
        self.sending.next_msg_id.set(self.sending.next_msg_id.get() + 1);

        if self.checks_replies() {
            self.open_requests.remove(to, in_reply_to);
        }
    }

    /// Returns the error that is sent in place of the reply.
    #[cold]
    pub(super) fn report_unserializable_reply(
        &self,
        to: &NodeId,
        in_reply_to: u64,
        error: &serde_json::Error,
    ) -> Error {
        let doing = format!("serializing the reply to message {in_reply_to} from {to}");
        self.report(Failure::new(doing, error.to_string()));

        Error::crash(format_args!("cannot serialize the reply: {error}"))
    }

    fn write(
        &self,
        from: &Sender,
        to: &[NodeId],
        prefix: &str,
        ids: Ids,
        check: Option<PayloadCheck>,
        payload: WritePayload<'_>,
    ) -> serde_json::Result<()> {
        if to.is_empty() {
            return Ok(());
        }

        self.with_buffer(|text| {
            payload(text)?;
            complete_body(text, prefix, ids)?;
            if let Some(check) = check
                && let Some(request) = check.run(text, ids.msg_id)?
            {
                self.write_handwritten_reply(from, to, request, text);
                return Ok(());
            }

            // The sender of a request exists.
            let delayed = if ids.in_reply_to.is_none() { self.startup.delayed() } else { None };
            delayed.unwrap_or(&self.output).borrow_mut().write(from, to, text, self.input.line.get());
            Ok(())
        })
    }

    /// Sends a body with this `in_reply_to` to each receiver that waits for it.
    #[inline(never)]
    fn write_handwritten_reply(&self, from: &Sender, to: &[NodeId], request: u64, body: &[u8]) {
        for receiver in to {
            if self.open_requests.remove(receiver, request) {
                self.output.borrow_mut().write(
                    from,
                    std::slice::from_ref(receiver),
                    body,
                    self.input.line.get(),
                );
            } else {
                self.report_dropped(Dropped::UnrequestedReply { to: receiver.clone(), request });
            }
        }
    }

    /// Returns the text of a payload that is sent later.
    pub(crate) fn serialize<T: Serialize + ?Sized>(&self, payload: &T) -> serde_json::Result<Rc<[u8]>> {
        self.with_buffer(|text| write_json(text, payload).map(|()| Rc::from(&text[..])))
    }

    /// Calls `work` with an empty buffer that is reused, and so usually has enough capacity for a message body.
    #[inline]
    fn with_buffer<T>(&self, work: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        let mut text = self.sending.body.take();
        let result = work(&mut text);

        text.clear();
        text.shrink_to(MAX_KEPT_BYTES);
        self.sending.body.set(text);
        result
    }

    /// See [`Engine::take_output`](crate::engine::Engine::take_output).
    #[inline]
    pub(crate) fn take_output(&self, output: &mut Output) {
        self.send_batches();
        self.log_failed_reads();

        output.clear();
        std::mem::swap(output, &mut *self.output.borrow_mut());

        // No message may leave before the writes that precede it.
        if self.held_start.is_held() {
            self.hold_or_release(output);
        } else {
            output.writes = self.store.take_writes();
        }
    }

    /// Drops all messages in the output but the first `kept`. Each dropped reply is replaced by `error`.
    pub(crate) fn withdraw_messages(&self, kept: usize, error: &Error) {
        if self.output.borrow().lines.len() == kept {
            return;
        }
        let discarded = self.output.borrow_mut().split_off(kept);

        for ((dest, text), line) in discarded.messages().zip(&discarded.lines) {
            let mut message = RawMessage::empty();

            if message.read(text).is_ok()
                && let Some(request) = message.body.in_reply_to
            {
                let outer = self.input.line.replace(line.handled);
                self.reply(&message.src, dest, request, error);
                self.input.line.set(outer);
            }
        }
    }
}
