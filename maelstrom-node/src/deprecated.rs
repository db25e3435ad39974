//! Names of release bb78a97, forwarded to what replaced them.

use std::{error::Error as StdError, iter};

use crate::{
    Context, Error, MaybeBorrowed, MaybeFuture, Node, PayloadSerializer, PeerHandle, Result, storage::Batch,
};

// Aliases could be deprecated, but would be ambiguous for a user who imports `*` and `engine::*`.
#[doc(hidden)]
pub use crate::engine::{Engine, EngineOptions, Failure, LogLine, Output, OutputLine};

#[doc(hidden)]
#[deprecated(note = "use `MaybeBorrowed`")]
pub type Lent<'m, O, B = O> = MaybeBorrowed<'m, O, B>;

#[doc(hidden)]
#[deprecated(note = "use `PeerHandle`")]
pub type Link<'c, N, To> = PeerHandle<'c, N, To>;

#[doc(hidden)]
#[deprecated(note = "use `PayloadSerializer`")]
pub type Payload<S> = PayloadSerializer<S>;

#[doc(hidden)]
#[deprecated(note = "use `MaybeFuture`")]
pub type Work<T> = MaybeFuture<T>;

impl<T> MaybeFuture<T> {
    #[doc(hidden)]
    #[deprecated(note = "use `MaybeFuture::Ready`")]
    pub fn done(result: Result<T>) -> Self {
        Self::Ready(result)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `MaybeFuture::Future`")]
    pub fn later(future: impl Future<Output = Result<T>> + 'static) -> Self {
        Self::Future(Box::pin(future))
    }
}

impl<N: Node> Context<N> {
    #[doc(hidden)]
    #[deprecated(note = "use `run_async`")]
    pub fn run<W: AsyncFnOnce(&Self) -> Result<()> + 'static>(&self, name: &'static str, body: W) {
        self.run_async(name, body);
    }
}

impl Error {
    #[doc(hidden)]
    #[deprecated(note = "use `downcast_ref` along `source`")]
    pub fn find<'e>(error: &'e (dyn StdError + 'static)) -> Option<&'e Self> {
        iter::successors(Some(error), |&error| error.source()).find_map(|error| error.downcast_ref())
    }
}

impl Batch {
    #[doc(hidden)]
    #[deprecated(note = "use `Batch::default`")]
    pub fn clear(&mut self) {
        *self = Self::default();
    }
}
