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
