//! [`Client`], with which an ordinary async program calls a service.
//!
//! The rules in `hosts.rs`, `attempts.rs` and `retries.rs` have no I/O and no clock.

mod attempts;
mod caller;
pub(crate) mod clock;
mod hosts;
mod keyed_call;
pub(crate) mod raw;
mod retries;
#[cfg(test)]
mod tests;

use std::{
    any::TypeId,
    collections::BTreeMap,
    marker::PhantomData,
    sync::{Arc, Mutex, PoisonError},
};

use maelstrom::{Error, NodeId, Protocol, Result};
use tokio::sync::{Semaphore, mpsc, oneshot};

use self::caller::{Caller, Job, Mode, SERVICE};
use crate::transport::ClientTransport;

/// The maximum number of concurrent calls of one function. Further calls wait for one of them to end.
const MAX_CALLS: usize = 4_096;

/// The typed client, independent of the transport. Each transport wraps it in a public type, which has the documentation.
pub struct Client<P: ?Sized> {
    jobs: mpsc::UnboundedSender<Job>,
    /// A semaphore for each type of function, so that long polls can't lock out the write that they wait for.
    semaphores: Arc<Mutex<BTreeMap<TypeId, Arc<Semaphore>>>>,
    protocol: PhantomData<fn(&P)>,
}

impl<P: Protocol + ?Sized + 'static> Client<P> {
    /// Connects on the client's thread, and finds the service.
    pub async fn start<T: ClientTransport, F: Future<Output = Result<T>>>(
        connect: impl FnOnce() -> F + Send + 'static,
    ) -> Result<Self> {
        let jobs = Caller::start(Mode::Typed, connect).await?;
        Ok(Self { jobs, semaphores: Arc::default(), protocol: PhantomData })
    }

    pub async fn call<T, E, F>(&self, function: F) -> Result<T, E>
    where
        F: AsyncFnOnce(P::Client<'_, NodeId>) -> Result<T, E> + Send + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        let permit = self.semaphore_for(TypeId::of::<F>()).acquire_owned().await.expect("it is never closed");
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

    fn semaphore_for(&self, function: TypeId) -> Arc<Semaphore> {
        let mut semaphores = self.semaphores.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(semaphores.entry(function).or_insert_with(|| Arc::new(Semaphore::new(MAX_CALLS))))
    }
}

impl<P: ?Sized> Clone for Client<P> {
    fn clone(&self) -> Self {
        Self { jobs: self.jobs.clone(), semaphores: Arc::clone(&self.semaphores), protocol: PhantomData }
    }
}
