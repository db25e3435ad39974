//! Reports a call that is dropped before its first poll, and so was never sent.
//!
//! A destructor can't distinguish `let _ = call` from an early return that rightly abandons a call. So this
//! is only a hint, which a valid run does not warn about.

use std::{rc::Rc, thread};

use smol_str::SmolStr;

use crate::{
    base::{limits::shortened, wire::read_body},
    shared_state::{Runtime, dropped::Dropped},
};

/// A guard that reports a request which is dropped without being sent. It is a separate type because, if the generic call types
/// implemented `Drop` themselves, their type arguments would have to outlive them.
pub(super) struct Unsent(Option<(Rc<Runtime>, Subject)>);

pub(super) enum Subject {
    /// The payload of a request, which is parsed only for a report.
    Payload(Rc<[u8]>),
    Name(&'static str),
}

impl Unsent {
    pub(super) fn new(runtime: &Rc<Runtime>, subject: Subject) -> Self {
        Self(Some((Rc::clone(runtime), subject)))
    }

    #[inline]
    pub(super) fn disarm(&mut self) {
        self.0 = None;
    }
}

impl Drop for Unsent {
    #[inline]
    fn drop(&mut self) {
        if let Some((runtime, subject)) = &self.0 {
            report(runtime, subject);
        }
    }
}

#[cold]
fn report(runtime: &Runtime, subject: &Subject) {
    // The handler was cut short, and might have awaited the call.
    if thread::panicking() || runtime.grace_left().is_zero() {
        return;
    }

    let kind = match subject {
        Subject::Payload(payload) => {
            read_body(payload).map_or_default(|body| shortened(body.payload.kind())).into()
        }
        Subject::Name(name) => SmolStr::new_static(name),
    };
    runtime.report_dropped(Dropped::UnsentCall { kind });
}
