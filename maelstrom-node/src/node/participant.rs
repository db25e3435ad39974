//! [`Participant`], through which drivers and tests call nodes in their own types.

use std::{
    convert::Infallible,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{self, Poll, Wake},
    time::Duration,
};

use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        client::{PeerHandle, Recipients},
        context::Context,
        definition::{MaybeFuture, Node},
    },
    shared_state::Backoff,
};

/// A participant of a cluster that handles no messages, and only calls nodes: for drivers that run the clients of a test.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::{engine::{EngineOptions, Output}, testing::Participant};
///
/// # #[derive(Default)]
/// # struct Counter;
/// # #[maelstrom::node]
/// # impl Counter {
/// #     #[rpc]
/// #     fn add(&self, delta: u64) {}
/// # }
/// let (mut engine, ctx) = Participant::start(&"c1".into(), &["n1".into()], EngineOptions::new(0));
/// let mut call = Box::pin(async { ctx.peer_as::<Counter>("n1").add(3).await });
/// assert!(Participant::poll(call.as_mut()).is_pending());
///
/// let mut output = Output::default();
/// engine.take_output(&mut output);
/// assert!(output.messages().next().unwrap().1.contains(r#""type":"add","delta":3"#));
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Participant;

impl Participant {
    /// Polls a future until it waits for the engine, and not for another part of itself.
    pub fn poll<F: Future + ?Sized>(mut future: Pin<&mut F>) -> Poll<F::Output> {
        let woken = Arc::new(Woken(AtomicBool::new(true)));
        let waker = Arc::clone(&woken).into();
        while woken.0.swap(false, Ordering::Relaxed) {
            if let ready @ Poll::Ready(_) = future.as_mut().poll(&mut task::Context::from_waker(&waker)) {
                return ready;
            }
        }
        Poll::Pending
    }
}

/// Sets the default timeout and retries of this engine's later calls. With `keyed_retries`, each call gets a numbered idempotency
/// key and adaptive retries. The retry count in `keyed_retries` applies to a call that sets only its timeout.
pub fn set_call_defaults(
    ctx: &Context<Participant>,
    keyed_retries: Option<(u32, Backoff)>,
    timeout: Duration,
) {
    let calls = &ctx.runtime().calls;

    calls.keyed_retries.set(keyed_retries);
    calls.timeout.set(timeout);
    calls.follows_up.set(true);
}

/// Whether a future was woken.
struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[diagnostic::do_not_recommend]
impl Node for Participant {
    type State = Self;
    type Config = ();
    type Event = Infallible;
    type Client<'c, To: Recipients> = PeerHandle<'c, Self, To>;

    fn init(_: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        MaybeFuture::Ready(Ok(Self))
    }

    fn receive(_: &mut Self, _: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        Err(message.body.payload.not_supported())
    }

    fn event(_: &mut Self, _: &Context<Self>, event: Infallible) -> Result<()> {
        match event {}
    }
}
