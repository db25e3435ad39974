//! [`HostClient`], with which any thread calls a hosted node.

use std::{
    any::TypeId,
    fmt,
    marker::PhantomData,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, Wake, Waker},
    thread::{self, Thread},
};

use futures_channel::oneshot;
use futures_util::FutureExt;

use super::{caller::Job, inbox::Inbox};
use crate::{
    base::{
        error::{Error, Result},
        wire::NodeId,
    },
    node::{client::PeerHandle, context::Caller, protocol::Protocol},
};

/// The typed client of a [`Host`](super::Host). It is `Send`, `Sync` and cheap to clone.
///
/// The node sees all clients of its host as one client, not as a peer, with a new name after each start.
pub struct HostClient<P: ?Sized> {
    inbox: Inbox,
    protocol: PhantomData<fn(&P)>,
}

/// The result of [`HostClient::call`] or [`Host::ended`](super::Host::ended). Await it on any executor, or
/// [`wait`](Self::wait) for it. Dropping it does not cancel the call.
#[must_use = "the call may fail"]
pub struct HostCall<T, E = Error>(pub(super) Result<oneshot::Receiver<Result<T, E>>>);

struct Unpark(Thread);

impl<P: Protocol + ?Sized + 'static> HostClient<P> {
    /// Runs a function with the node's typed client: `client.call(async move |kv| kv.read(key).await)`.
    ///
    /// The function runs on the node's thread, so it must not block. Its requests are ordinary
    /// [calls](crate::Call), with a timeout of 1 s by default. A one-way message has no reply, so the result
    /// does not show that it was handled.
    ///
    /// Besides the function's own errors, the result can be
    /// - error 11 if the node has stopped, or 4,096 calls of this function are unfinished. In that case the
    ///   function has not run;
    /// - error 13 if the node ends meanwhile, or the function panics. In that case its requests may have been
    ///   served.
    ///
    /// The limit of 4,096 applies separately to each closure in your source code. So long polls that one closure makes can't block the
    /// writes that another closure makes.
    pub fn call<T, E, F>(&self, function: F) -> HostCall<T, E>
    where
        F: AsyncFnOnce(P::Client<'_, NodeId>) -> Result<T, E> + Send + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let job: Job = Box::new(|runtime, node, permit| {
            Box::pin(async move {
                let handle = PeerHandle::new::<P>(&runtime, Caller::default(), "", node);
                let call = async { function(handle.into()).await };
                let result = AssertUnwindSafe(call).catch_unwind().await;
                let result = result
                    .unwrap_or_else(|panic| Err(runtime.report_panic("calling the node", panic).into()));

                // Release the permit first, so that whoever receives the result can make another call at
                // once.
                drop(permit);
                let _ = sender.send(result);
            })
        });

        HostCall(self.inbox.submit(TypeId::of::<F>(), job).map(|()| receiver))
    }
}

impl<P: ?Sized> HostClient<P> {
    pub(super) fn new(inbox: Inbox) -> Self {
        Self { inbox, protocol: PhantomData }
    }
}

impl<P: ?Sized> Clone for HostClient<P> {
    fn clone(&self) -> Self {
        Self::new(self.inbox.clone())
    }
}

impl<P: ?Sized> fmt::Debug for HostClient<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostClient").finish_non_exhaustive()
    }
}

impl<T, E: From<Error>> HostCall<T, E> {
    /// Blocks until the call has ended. Don't call it on the node's own thread, as in the function passed to
    /// [`cluster`](super::HostOptions::cluster): it would never return.
    ///
    /// # Errors
    /// See [`HostClient::call`].
    pub fn wait(mut self) -> Result<T, E> {
        let waker = Waker::from(Arc::new(Unpark(thread::current())));

        loop {
            match self.poll_unpin(&mut Context::from_waker(&waker)) {
                Poll::Ready(result) => return result,
                Poll::Pending => thread::park(),
            }
        }
    }
}

impl<T, E: From<Error>> Future for HostCall<T, E> {
    type Output = Result<T, E>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let ended = |_| Err(Error::crash("the node ended during the call").into());

        match &mut self.get_mut().0 {
            Ok(receiver) => receiver.poll_unpin(cx).map(|result| result.unwrap_or_else(ended)),
            Err(refusal) => Poll::Ready(Err(refusal.clone().into())),
        }
    }
}

impl<T, E> fmt::Debug for HostCall<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostCall").finish_non_exhaustive()
    }
}

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
