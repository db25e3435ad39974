//! [`Client`], with which an ordinary async program calls a service.
//!
//! Only `transport.rs` and `permissions.rs` know NATS. The rules in `hosts.rs`, `attempts.rs` and `retries.rs` have no I/O and no clock.

mod attempts;
mod caller;
mod carrier;
mod clock;
mod hosts;
mod keyed_call;
mod permissions;
pub(crate) mod raw;
mod retries;
#[cfg(test)]
mod tests;
mod transport;

use std::{
    any::TypeId,
    collections::BTreeMap,
    fmt,
    marker::PhantomData,
    sync::{Arc, Mutex, PoisonError},
};

use maelstrom::{Error, NodeId, Protocol, Result};
use tokio::sync::{Semaphore, mpsc, oneshot};

use self::{
    caller::{Caller, Job, Mode, SERVICE},
    raw::RawClient,
    transport::Transport,
};
use crate::options::Options;

/// Further calls of the same function wait for one of these to end.
const MAX_CALLS: usize = 4_096;

/// The typed client of a service whose nodes are `P`, or have the protocol `P`: `Client<Shop>`, or `Client<dyn Kv>`.
///
/// It is `Send`, `Sync` and cheap to clone. It has a thread of its own, so it works on any async runtime.
pub struct Client<P: ?Sized> {
    jobs: mpsc::UnboundedSender<Job>,
    /// The room for each type of function, so that long polls can't keep out the write that they wait for.
    room: Arc<Mutex<BTreeMap<TypeId, Arc<Semaphore>>>>,
    protocol: PhantomData<fn(&P)>,
}

impl<P: Protocol + ?Sized + 'static> Client<P> {
    /// Connects to NATS, and finds the service. From then on, it reconnects by itself, and notices if the service becomes replicated.
    ///
    /// # Errors
    /// Code 11 if no server can be reached, or no host of the service answers within 10 s. Code 14 if the credentials are refused,
    /// 10 if the user may not ask for the hosts, and 12 if an option is wrong.
    pub async fn connect(options: Options) -> Result<Self> {
        let jobs = Caller::start(Mode::Typed, || Transport::connect(options)).await?;
        Ok(Self { jobs, room: Arc::default(), protocol: PhantomData })
    }

    /// Runs a function with the generated client: `client.call(async move |kv| kv.read(key).await).await`.
    ///
    /// The function runs on the client's thread, so it must not block. Its requests are ordinary [calls](maelstrom::Call), with all
    /// their options. These are the defaults:
    ///
    /// | The service is | An attempt waits for | Retries | Idempotency key |
    /// | --- | --- | --- | --- |
    /// | replicated | 1 s at first, and up to 8 s; a later reply still counts | for 30 s | a new one, unless the call is [`read_only`](maelstrom::Call::read_only) |
    /// | any other | 5 s | none | none; it is refused with error 10 if the service has several nodes |
    ///
    /// A call to a replicated service that sets its timeout or its retries has fixed attempts instead: by default, 25 of 1 s each.
    ///
    /// Give a long poll a [`timeout`](maelstrom::Call::timeout) that exceeds its wait. The attempt still ends early, with error 0, if its host
    /// falls silent or either side reconnects. At a single node, add `.at_most_once().retries(20)` to get the reply even then.
    ///
    /// Like any call with retries, it also repeats a request whose handler has returned `temporarily-unavailable (11)`. Use
    /// `.retries(0)` or another code for a refusal that the caller should see at once.
    ///
    /// A client runs each closure in your code up to 4,096 times at once, and further calls of that closure
    /// wait. So long polls leave room for the writes of another closure.
    ///
    /// No request runs twice unless you ask for that. If an error [is definite](Error::is_definite), the request has had no
    /// effect. A one-way message may be lost without an error. Dropping the future does not cancel a function that has begun.
    ///
    /// # Errors
    /// Those of the function, and error 13 if it panics. A request fails with error 10 if the server does not
    /// [permit its type](crate#permissions-by-type).
    pub async fn call<T, E, F>(&self, function: F) -> Result<T, E>
    where
        F: AsyncFnOnce(P::Client<'_, NodeId>) -> Result<T, E> + Send + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        let permit = self.room_for(TypeId::of::<F>()).acquire_owned().await.expect("it is never closed");
        let (outcome, result) = oneshot::channel();

        let job: Job = Box::new(|scope, finished| {
            scope.ctx.spawn(async move |_, ctx| {
                let result = function(ctx.peer_as::<P>(SERVICE)).await;

                drop(permit);
                finished.borrow_mut().push(Box::new(|| _ = outcome.send(result)));
                Ok(())
            });
        });

        self.jobs.send(job).map_err(|_| Error::temporarily_unavailable("the client's thread has ended"))?;
        result.await.unwrap_or_else(|_| Err(Error::crash("the function of the call has panicked").into()))
    }

    fn room_for(&self, function: TypeId) -> Arc<Semaphore> {
        let mut room = self.room.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(room.entry(function).or_insert_with(|| Arc::new(Semaphore::new(MAX_CALLS))))
    }
}

impl RawClient {
    pub(crate) async fn connect(options: Options) -> Result<Self> {
        Caller::start(Mode::Raw, || Transport::connect(options)).await.map(Self::new)
    }
}

impl<P: ?Sized> Clone for Client<P> {
    fn clone(&self) -> Self {
        Self { jobs: self.jobs.clone(), room: Arc::clone(&self.room), protocol: PhantomData }
    }
}

impl<P: ?Sized> fmt::Debug for Client<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}
