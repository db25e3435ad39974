//! Replies that are sent after the handler has returned.

use std::{
    cell::Cell,
    fmt,
    hash::{Hash, Hasher},
    rc::Rc,
};

use crate::base::error::Error;

/// What a handler returns in place of a value that it does not know yet. Made by
/// [`Context::later`](crate::Context::later).
///
/// ```
/// # use maelstrom::{Context, Later, Reply};
/// #[derive(Default)]
/// struct Lobby { waiting: Option<Reply<String>> }
///
/// #[maelstrom::node]
/// impl Lobby {
///     /// The first player gets a reply when the second player arrives.
///     #[rpc(reply(color))]
///     fn join(&mut self, ctx: &Context<Self>) -> Later<String> {
///         let (reply, later) = ctx.later();
///
///         if let Some(first) = self.waiting.take() {
///             first.send("white".into());
///             reply.send("black".into());
///         } else {
///             self.waiting = Some(reply);
///         }
///         later
///     }
/// }
/// # use maelstrom::testing::{TestNode, json};
/// # let mut node = TestNode::<Lobby>::new("n1", ["n1"]);
/// # let first = node.start_request("c2", json!({"type": "join"}));
/// # assert!(node.reply(first).is_none());
/// # assert_eq!(node.request(json!({"type": "join"})).unwrap()["color"], "black");
/// # assert_eq!(node.reply(first).unwrap().unwrap()["color"], "white");
/// ```
#[must_use = "return it from the handler, so that the reply has a receiver"]
pub struct Later<T>(Rc<Slot<T>>);

/// Completes a [`Later`]. If it is dropped before it has sent a value or an error, the sender of the request receives `crash (13)`.
///
/// A `Reply` cannot move to another thread. Keep it in the node, and let the thread [inject](crate::Injector) an event.
///
/// ```
/// # use maelstrom::{Error, Reply};
/// fn answer(reply: Reply<u64>, committed_index: Option<u64>) {
///     match committed_index {
///         Some(index) => reply.send(index),
///         None => reply.fail(Error::abort("another leader has replaced the entry")),
///     }
/// }
/// ```
#[must_use = "if it is dropped, the reply is error 13"]
pub struct Reply<T>(Option<Rc<Slot<T>>>);

/// What one side leaves for the other.
type Slot<T> = Cell<Option<State<T>>>;
type SendReply<T> = Box<dyn FnOnce(Result<T, Error>)>;

enum State<T> {
    /// Completed before the handler returned.
    Completed(Result<T, Error>),
    /// The handler has returned, in the step with this name.
    Attached { send: SendReply<T>, step: u64 },
}

pub(super) fn pair<T>() -> (Reply<T>, Later<T>) {
    let slot = Rc::new(Cell::new(None));
    (Reply(Some(Rc::clone(&slot))), Later(slot))
}

impl<T> Later<T> {
    /// Calls `send` with the result as soon as it is known.
    pub(super) fn attach(self, step: u64, send: SendReply<T>) {
        match self.0.take() {
            Some(State::Completed(result)) => send(result),
            _ => self.0.set(Some(State::Attached { send, step })),
        }
    }
}

impl<T> Reply<T> {
    /// Sends a value as the reply.
    pub fn send(self, value: T) {
        self.complete(Ok(value));
    }

    /// Sends an error as the reply.
    pub fn fail(self, error: Error) {
        self.complete(Err(error));
    }

    /// Sends a value or an error as the reply.
    pub fn complete(mut self, result: Result<T, Error>) {
        self.finish(result);
    }

    fn finish(&mut self, result: Result<T, Error>) {
        let Some(slot) = self.0.take() else { return };
        match slot.take() {
            Some(State::Attached { send, .. }) => send(result),
            _ => slot.set(Some(State::Completed(result))),
        }
    }
}

impl<T> Drop for Reply<T> {
    fn drop(&mut self) {
        self.finish(Err(Error::crash("the node dropped the request without a reply")));
    }
}

impl<T> fmt::Debug for Later<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // It may hold a value, which fingerprints can't see.
        f.write_str(if f.sign_minus() { "Later(..)" } else { "Later" })
    }
}

impl<T> fmt::Debug for Reply<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(slot) = self.0.as_ref().filter(|_| f.sign_minus()) else { return f.write_str("Reply") };

        // For fingerprints, which have to know whose request it answers.
        let state = slot.take();
        let result = match &state {
            Some(State::Attached { step, .. }) => write!(f, "Reply({step})"),
            _ => f.write_str("Reply(..)"),
        };
        slot.set(state);
        result
    }
}

/// For the model checker, so that a node which holds one can derive `Hash`. It covers which request is answered.
impl<T> Hash for Reply<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Some(slot) = &self.0 else { return };

        let state = slot.take();
        let step = if let Some(State::Attached { step, .. }) = &state { Some(*step) } else { None };
        slot.set(state);
        step.hash(hasher);
    }
}
