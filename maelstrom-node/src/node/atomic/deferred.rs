//! Atomicity for a request whose handler has returned a `Later`.
//!
//! That handler commits before its result is known, as at an `.await`. After an effect, no error may say that nothing has happened.

use std::{cell::Cell, rc::Rc};

use crate::{base::error::Error, node::context::AnyContext};

pub(crate) struct Deferred {
    pub(crate) ctx: AnyContext,
    /// Whether the handler has had an effect. `None` until the handler has committed.
    has_effect: Cell<Option<bool>>,
    /// The error of a `Reply` that has failed before the handler committed.
    early_error: Cell<Option<Error>>,
}

impl Deferred {
    /// Wraps the request in `ctx`, whose reply is deferred, and ties it to the open transaction. If that transaction is rolled
    /// back, the request gets its error.
    pub(crate) fn new(ctx: AnyContext) -> Rc<Self> {
        let request = Rc::new(Self { ctx, has_effect: Cell::new(None), early_error: Cell::new(None) });
        let kept = Rc::clone(&request);

        request.ctx.runtime().transactions.actions.borrow_mut().push(Box::new(
            move |_, ending| match ending {
                Ok(has_effect) => kept.commit(has_effect),
                // A volatile field keeps the `Reply`, and could later complete it with a success.
                Err(error) => kept.ctx.send_error(error),
            },
        ));
        request
    }

    pub(crate) fn fail(&self, error: Error) {
        match self.has_effect.get() {
            None => self.early_error.set(Some(error)),
            Some(true) if error.is_definite() => self.ctx.send_error(&Error::crash(format_args!(
                "the handler has stored or sent something, and then its `Reply` has failed with {error}"
            ))),
            Some(_) => self.ctx.send_error(&error),
        }
    }

    fn commit(&self, has_effect: bool) {
        self.has_effect.set(Some(has_effect));

        if let Some(error) = self.early_error.take() {
            self.fail(error);
        }
    }
}
