//! Client sessions, as in section 6.3 of Ongaro's dissertation on Raft: the caller's side of numbered
//! idempotency keys.
//!
//! A *session* makes one call at a time, and numbers its calls. So each call says that the replies of all earlier ones have arrived.
//! The node then keeps only the session's latest entry, whose number also refuses late copies of the earlier calls. A caller has as many
//! sessions as it has calls at once, so a long poll holds up no other call.
//!
//! A node that knows only plain keys, such as one in another language, refuses a numbered key. The caller then repeats the call with the
//! *plain form* of the key, under which any node stores the entry. Such a node can't recognise a late copy by its number, so the entry has to
//! stay. A session therefore goes on only after a call that has been answered, and has never had the plain form.

#[cfg(test)]
mod tests;

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
    time::Duration,
};

use super::{Key, REFUSALS};
use crate::base::error::{Error, ErrorCode};

/// The time for which a caller falls back to plain idempotency keys after a service has refused a numbered key.
const PLAIN_TIME: Duration = Duration::from_secs(10);

/// The sessions of one caller.
#[derive(Debug, Default)]
pub struct Sessions {
    /// The idle sessions, with the most recently used last. That one is reused first, so the sessions of a
    /// past burst can expire at the node.
    idle: RefCell<Vec<Session>>,
    plain_until: Cell<Duration>,
}

/// A client session, which makes one numbered call at a time. Dropping it ends the session, and its last
/// entry expires like any key.
#[derive(Debug)]
pub struct Session {
    name: Rc<str>,
    number: u64,
}

impl Sessions {
    /// Returns a session for one call, or `None` if the service does not support sessions.
    pub fn take(&self, now: Duration, new_name: impl FnOnce() -> Rc<str>) -> Option<Session> {
        if now < self.plain_until.get() {
            return None;
        }
        Some(self.idle.borrow_mut().pop().unwrap_or_else(|| Session { name: new_name(), number: 0 }))
    }

    /// Ends a call that has taken a session, and makes the session available again unless the handler may still run. `session` is
    /// `None` if the call had to fall back to a plain key.
    pub fn end_call(&self, now: Duration, session: Option<Session>, error: Option<&Error>) {
        // After a timeout or a refusal the handler may still run, so its entry has to stay.
        let is_answered =
            error.map(Error::code).is_none_or(|code| code != ErrorCode::Timeout && !REFUSALS.contains(&code));
        if !is_answered {
            return;
        }

        match session {
            Some(session) => self.idle.borrow_mut().push(Session { number: session.number + 1, ..session }),
            None => self.plain_until.set(now + PLAIN_TIME),
        }
    }
}

impl Session {
    /// Returns the key of the session's current call.
    pub fn key(&self) -> Key<'_> {
        Key::Numbered { session: (*self.name).into(), number: self.number }
    }
}
