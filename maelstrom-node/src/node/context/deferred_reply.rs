//! Replies that are sent after the handler has returned.

use std::{
    cell::Cell,
    fmt,
    hash::{Hash, Hasher},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
};

use crate::{
    base::error::Error,
    shared_state::{Runtime, observed::fingerprint::KeptValue},
};

const USED_AGAIN: &str = "a `Later` was awaited or returned after it had yielded its result";

/// A deferred reply, which a handler returns in place of a value that it does not know yet. Made by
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
///
/// # Awaiting it
///
/// Awaiting a `Later<T>` yields a `Result<T>`, so one handler can reuse another's deferred reply. The error is the one that was passed
/// to [`Reply::fail`], or `crash (13)` if the `Reply` was dropped. A `Later<Result<T, E>>` yields both layers, as `Result<Result<T, E>>`.
/// The wait has no timeout, unless you add one with [`Context::within`](crate::Context::within).
///
/// ```
/// # use maelstrom::{Context, Handle, Later, Reply, Result};
/// #[derive(Default)]
/// struct Log { uncommitted: Vec<Reply<u64>> }
///
/// #[maelstrom::node]
/// impl Log {
///     #[rpc(reply(index))]
///     fn append(&mut self, ctx: &Context<Self>) -> Later<u64> {
///         let (reply, later) = ctx.later();
///         self.uncommitted.push(reply);
///         later
///     }
///
///     #[rpc(reply(receipt))]
///     async fn order(node: &Handle<Self>, ctx: &Context<Self>) -> Result<String> {
///         let index = node.with(|log| log.append(ctx)).await?;
///         Ok(format!("order-{index}"))
///     }
///
///     #[rpc]
///     fn commit(&mut self, index: u64) {
///         self.uncommitted.remove(0).send(index);
///     }
/// }
/// # use maelstrom::testing::{TestNode, json};
/// # let mut node = TestNode::<Log>::new("n1", ["n1"]);
/// # let order = node.start_request("c2", json!({"type": "order"}));
/// # node.request(json!({"type": "commit", "index": 7})).unwrap();
/// # assert_eq!(node.reply(order).unwrap().unwrap()["receipt"], "order-7");
/// ```
#[doc(alias = "deferred reply")]
#[must_use = "return it from the handler or await it, so that the reply has a receiver"]
pub struct Later<T>(Rc<Slot<T>>);

/// The sending half of a deferred reply, which completes a [`Later`]. If it is dropped before it has sent a
/// value or an error, the result is `crash (13)`.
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

/// The state that a `Later` and its `Reply` share.
struct Slot<T> {
    runtime: Rc<Runtime>,
    /// Distinguishes this pair from others, for fingerprints.
    origin: u64,
    state: Cell<State<T>>,
}

type SendReply<T> = Box<dyn FnOnce(Result<T, Error>)>;

enum State<T> {
    /// The result is not known yet. The waker is that of the handler or task that awaits the `Later`.
    Pending(Option<Waker>),
    /// The result is known, and the `Later` has not taken it yet.
    Completed(Completion<T>),
    /// The handler has returned the `Later`, in the step with this name.
    Attached { send: SendReply<T>, step: u64 },
    /// The result has been passed on.
    Taken,
}

struct Completion<T> {
    result: Result<T, Error>,
    /// Represents the result in the fingerprints (state hashes) of the model checker.
    kept: Option<KeptValue>,
    /// In an atomic node, whether the transaction that has completed the `Reply` was undone.
    is_undone: Option<Rc<Cell<bool>>>,
}

pub(super) fn pair<T>(runtime: &Rc<Runtime>) -> (Reply<T>, Later<T>) {
    let origin = runtime.fingerprints().map_or(0, |fingerprints| fingerprints.name_reply());
    let slot = Rc::new(Slot { runtime: Rc::clone(runtime), origin, state: Cell::new(State::Pending(None)) });
    (Reply(Some(Rc::clone(&slot))), Later(slot))
}

impl<T> Later<T> {
    /// Calls `send` with the result as soon as it is known.
    pub(super) fn attach(self, step: u64, send: SendReply<T>) {
        match self.0.state.replace(State::Taken) {
            State::Completed(completion) => send(completion.into_result()),
            State::Pending(_) | State::Attached { .. } => self.0.state.set(State::Attached { send, step }),
            State::Taken => panic!("{USED_AGAIN}"),
        }
    }
}

impl<T> Future for Later<T> {
    type Output = Result<T, Error>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Slot { runtime, state, .. } = &*self.0;

        match state.replace(State::Taken) {
            State::Completed(completion) => {
                runtime.mix(completion.kept.as_ref().map(|kept| kept.name));
                Poll::Ready(completion.into_result())
            }
            State::Pending(_) => {
                state.set(State::Pending(Some(cx.waker().clone())));
                Poll::Pending
            }
            State::Attached { .. } | State::Taken => panic!("{USED_AGAIN}"),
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
        let waiter = match slot.state.replace(State::Taken) {
            State::Attached { send, .. } => return send(result),
            State::Pending(waiter) => waiter,
            State::Completed(_) | State::Taken => unreachable!("a `Reply` is completed once"),
        };

        let kept = slot.runtime.fingerprints().map(|fingerprints| fingerprints.keep(slot.origin));
        let is_undone = wake_after_transaction(&slot.runtime, waiter);
        slot.state.set(State::Completed(Completion { result, kept, is_undone }));
    }

    /// Returns a number that identifies the receiver of the result in the fingerprints (state hashes) of the model checker.
    fn receiver(&self) -> Option<u64> {
        let slot = self.0.as_ref()?;

        let state = slot.state.replace(State::Taken);
        let name = if let State::Attached { step, .. } = &state { *step } else { slot.origin };
        slot.state.set(state);
        Some(name)
    }
}

impl<T> Completion<T> {
    fn into_result(self) -> Result<T, Error> {
        if self.is_undone.is_some_and(|is_undone| is_undone.get()) {
            return Err(Error::crash("the handler that completed the `Reply` was undone"));
        }
        self.result
    }
}

impl<T> Drop for Reply<T> {
    fn drop(&mut self) {
        self.finish(Err(Error::crash("the node dropped the request without a reply")));
    }
}

impl<T> fmt::Debug for Later<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A `Later` may hold a value that fingerprints can't see, so the text for fingerprints indicates an
        // omission.
        f.write_str(if f.sign_minus() { "Later(..)" } else { "Later" })
    }
}

impl<T> fmt::Debug for Reply<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The flag `-` is for fingerprints, which have to know whose request it answers.
        match self.receiver().filter(|_| f.sign_minus()) {
            Some(name) => write!(f, "Reply({name})"),
            None => f.write_str("Reply"),
        }
    }
}

/// Hashes the identity of the request that this reply answers. The impl exists for the model checker, so that
/// a node which holds a `Reply` can derive `Hash`.
impl<T> Hash for Reply<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.receiver().hash(hasher);
    }
}

/// Wakes the waiter when the open transaction ends, and returns a flag that then says whether it was undone. Without a transaction, it
/// wakes the waiter at once.
fn wake_after_transaction(runtime: &Runtime, waiter: Option<Waker>) -> Option<Rc<Cell<bool>>> {
    if !runtime.transactions.is_open.get() {
        waiter.into_iter().for_each(Waker::wake);
        return None;
    }

    if waiter.is_some() {
        runtime.note_effect();
    }

    let is_undone = Rc::new(Cell::new(false));
    let flag = Rc::clone(&is_undone);
    runtime.transactions.actions.borrow_mut().push(Box::new(move |_, ending| {
        flag.set(ending.is_err());
        waiter.into_iter().for_each(Waker::wake);
    }));
    Some(is_undone)
}
