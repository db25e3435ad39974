//! The clients of a service over either transport.

use std::net::SocketAddr;

use async_nats::RequestErrorKind;
use maelstrom::{Error, ErrorCode, NodeId, Protocol};
use serde_json::{Value, json};

use crate::{
    curl::curl_at,
    service::Service,
    support::{client_options, until},
};

pub(crate) enum Client<P: ?Sized> {
    Nats(maelstrom_nats::Client<P>),
    Direct(maelstrom_host::Client<P>),
}

/// How a program in another language calls a service.
pub(crate) enum JsonClient {
    /// With the prefix of the service's subjects.
    Nats(async_nats::Client, String),
    Http(Vec<SocketAddr>),
}

impl<P: Protocol + ?Sized + 'static> Client<P> {
    pub(crate) async fn of(service: &Service) -> Self {
        let Some(folder) = service.folder("client") else {
            return Self::Nats(maelstrom_nats::Client::connect(service.options()).await.unwrap());
        };

        until("a host listens", async || match maelstrom_host::Client::connect(&folder).await {
            Err(error) if error.code() == ErrorCode::TemporarilyUnavailable => None,
            outcome => Some(Self::Direct(outcome.unwrap())),
        })
        .await
    }

    pub(crate) async fn call<T, E, F>(&self, function: F) -> Result<T, E>
    where
        F: AsyncFnOnce(P::Client<'_, NodeId>) -> Result<T, E> + Send + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        match self {
            Self::Nats(client) => client.call(function).await,
            Self::Direct(client) => client.call(function).await,
        }
    }
}

impl<P: ?Sized> From<maelstrom_nats::Client<P>> for Client<P> {
    fn from(client: maelstrom_nats::Client<P>) -> Self {
        Self::Nats(client)
    }
}

impl JsonClient {
    pub(crate) async fn of(service: &Service) -> Self {
        match service.variables.get("NATS_URL") {
            Some(url) => {
                let prefix =
                    service.variables.get("MAELSTROM_SERVICE").map(|name| format!("service.{name}."));
                Self::Nats(client_options().connect(url).await.unwrap(), prefix.unwrap_or_default())
            }
            None => Self::Http(service.hosts.keys().filter_map(|id| service.http_address(id)).collect()),
        }
    }

    /// Returns the body of the reply. Without one it is an error with one of Maelstrom's codes.
    pub(crate) async fn request(&self, kind: &str, fields: Value) -> Value {
        self.send(None, kind, fields).await
    }

    /// Repeats a request while nodes start, or elect a leader.
    pub(crate) async fn until_ok(&self, key: Option<&str>, kind: &str, fields: Value) -> Value {
        until(&format!("`{kind}` succeeds"), async || {
            Some(self.send(key, kind, fields.clone()).await).filter(|reply| reply["type"] != "error")
        })
        .await
    }

    async fn send(&self, key: Option<&str>, mut kind: &str, mut fields: Value) -> Value {
        let error = |code| json!({"type": "error", "code": code});

        match self {
            Self::Nats(client, prefix) => {
                if let Some(key) = key {
                    fields["type"] = kind.into();
                    (kind, fields) = ("$once", json!({"key": key, "request": fields}));
                }

                match client.request(format!("{prefix}request.{kind}"), fields.to_string().into()).await {
                    Ok(reply) => serde_json::from_slice(&reply.payload).unwrap(),
                    // No node is running, so the request was not delivered.
                    Err(failure) if failure.kind() == RequestErrorKind::NoResponders => error(11),
                    Err(_) => error(0),
                }
            }
            Self::Http(addresses) => {
                // curl leaves out a header without a value.
                let header = format!("-HIdempotency-Key:{}", key.unwrap_or_default());
                let arguments = ["--data-binary", "@-", "--max-time", "10", &header];
                let address = *fastrand::choice(addresses).unwrap();

                let (_, body) = curl_at(address, &format!("/{kind}"), &arguments, &fields.to_string()).await;
                body.parse().unwrap_or_else(|_| error(0))
            }
        }
    }
}
