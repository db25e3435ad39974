//! [`Client`], with which an ordinary async program calls a service.

use std::{fmt, path::Path};

use maelstrom::{Error, NodeId, Protocol, Result};

use crate::{
    client::Client as AnyClient,
    direct::{certificate::Role, client::Transport, folder::Folder, links::Routes},
};

/// The typed client of a service whose nodes are `P`, or have the protocol `P`: `Client<Shop>`, or `Client<dyn Kv>`.
///
/// It needs the feature `client`, which is on by default.
///
/// It is `Send`, `Sync` and cheap to clone. It has a thread of its own, so it works on any async runtime.
pub struct Client<P: ?Sized> {
    inner: AnyClient<P>,
}

impl<P: Protocol + ?Sized + 'static> Client<P> {
    /// Connects to the members that a client's credentials list. From then on, it reconnects by itself, and follows changes in their directory.
    ///
    /// # Errors
    /// Code 11 if no host can be reached, or none serves within 10 s. Code 14 if the credentials are wrong, or all hosts refuse their
    /// certificate. Code 13 if a file can't be read.
    pub async fn connect(credentials: impl AsRef<Path>) -> Result<Self> {
        let path = credentials.as_ref().to_owned();
        let connect =
            || async move { Transport::connect(Routes::of(Folder::open(&path, Role::Client)?)).await };

        Ok(Self { inner: AnyClient::start(connect).await? })
    }

    /// Runs a function with the generated client: `client.call(async move |kv| kv.read(key).await).await`.
    ///
    #[doc = include_str!("../../docs/call.md")]
    ///
    /// # Errors
    /// Those of the function, and error 13 if it panics.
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
