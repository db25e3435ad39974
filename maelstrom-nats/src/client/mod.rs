//! [`Client`], with which an ordinary async program calls a service.

mod permissions;
pub(crate) mod transport;

use std::fmt;

use maelstrom::{Error, NodeId, Protocol, Result};
use maelstrom_host::__private::Client as AnyClient;

use self::transport::Transport;
use crate::options::Options;

/// The typed client of a service whose nodes are `P`, or have the protocol `P`: `Client<Shop>`, or `Client<dyn Kv>`.
///
/// It is `Send`, `Sync` and cheap to clone. It has a thread of its own, so it works on any async runtime.
pub struct Client<P: ?Sized> {
    inner: AnyClient<P>,
}

impl<P: Protocol + ?Sized + 'static> Client<P> {
    /// Connects to NATS, and finds the service. From then on, it reconnects by itself, and notices if the service becomes replicated.
    ///
    /// # Errors
    /// Code 11 if no server can be reached, or no host of the service answers within 10 s. Code 14 if the credentials are refused,
    /// 10 if the user may not ask for the hosts, and 12 if an option is wrong.
    pub async fn connect(options: Options) -> Result<Self> {
        Ok(Self { inner: AnyClient::start(|| Transport::connect(options)).await? })
    }

    /// Runs a function with the generated client: `client.call(async move |kv| kv.read(key).await).await`.
    ///
    #[doc = include_str!("../../docs/call.md")]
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
        self.inner.call(function).await
    }
}

impl<P: ?Sized> Clone for Client<P> {
    fn clone(&self) -> Self {
        Self { inner: self.inner.clone() }
    }
}

impl<P: ?Sized> fmt::Debug for Client<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}
