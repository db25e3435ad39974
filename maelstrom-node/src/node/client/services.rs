//! Clients of Maelstrom's services: three key-value stores, and a source of timestamps.

use std::{fmt, pin::pin, rc::Rc, time::Duration};

use serde::{Serialize, Serializer, de::DeserializeOwned, ser::Error as _};

use super::{
    Call, Request,
    reply::{Empty, Expected, Field, Shape},
    timeout,
    unsent::{Subject, Unsent},
};
use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        wire::{NodeId, OwnedJson, PayloadSerializer, RawJson, RawPayload, to_json},
    },
    node::context::Caller,
    shared_state::{Backoff, Runtime},
};

/// The default timeout of an update, with all its attempts.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(3);
/// The average pause after the first conflict. It doubles with each further one.
const MIN_CONFLICT_PAUSE: Duration = Duration::from_millis(5);
const MAX_CONFLICT_PAUSE: Duration = Duration::from_millis(250);

/// The field of the reply to a read.
const VALUE: &str = "value";

/// A client of a key-value store, made by [`lin_kv`](crate::Context::lin_kv), [`seq_kv`](crate::Context::seq_kv) or
/// [`lww_kv`](crate::Context::lww_kv), which describe their consistency. Keys and values are any serializable types.
///
/// A write, `cas` or update that fails with code 0 may have happened.
///
/// ```
/// # use maelstrom::{Context, Node, Result};
/// async fn next_offset<N: Node>(ctx: &Context<N>) -> Result<u64> {
///     let store = ctx.lin_kv();
///     let offset: u64 = store.read_or("offset", 0).await?;
///
///     // This fails with `precondition-failed (22)` if another node was faster.
///     store.cas_or_create("offset", offset, offset + 1).await?;
///     Ok(offset)
/// }
/// ```
///
/// Its requests are [`read`](Self::read), [`read_or`](Self::read_or), [`write`](Self::write), [`cas`](Self::cas),
/// [`cas_or_create`](Self::cas_or_create) and [`update`](Self::update). Its options are [`timeout`](Self::timeout),
/// [`retries`](Self::retries) and [`backoff`](Self::backoff). `read_or` and `update` return plain futures, so they have no
/// [`on_reply`](Call::on_reply).
#[derive(Clone)]
pub struct KeyValue {
    runtime: Rc<Runtime>,
    caller: Caller,
    name: NodeId,
    timeout: Option<Duration>,
    retries: u32,
    backoff: Option<Backoff>,
}

impl KeyValue {
    pub(crate) fn new(runtime: &Rc<Runtime>, caller: Caller, name: &str) -> Self {
        Self {
            runtime: Rc::clone(runtime),
            caller,
            name: name.into(),
            timeout: None,
            retries: 0,
            backoff: None,
        }
    }

    /// Sets the timeout of each attempt of an operation, by default 1 s, and of an [`update`](Self::update)
    /// as a whole, by default 3 s.
    #[must_use]
    pub fn timeout(mut self, time: Duration) -> Self {
        self.timeout = Some(time);
        self
    }

    /// Retries each request up to this many times, like [`Call::retries`]. Use it for idempotent operations.
    #[must_use]
    pub fn retries(mut self, times: u32) -> Self {
        self.retries = times;
        self
    }

    /// Sets the pauses between retries, and those of an [`update`](Self::update) after a conflict.
    #[must_use]
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.backoff = Some(backoff);
        self
    }

    /// Returns the value of a key, or error 20 if the key does not exist.
    #[doc(alias = "get", alias = "read_int")]
    pub fn read<V>(&self, key: impl Serialize) -> Call<V, Field> {
        self.read_as(key, Field(VALUE))
    }

    /// Returns the value of a key, or `default` if the key does not exist.
    ///
    /// # Errors
    /// Error 0 if there is no reply in time.
    pub fn read_or<V, K>(&self, key: K, default: V) -> impl Future<Output = Result<V>> + use<V, K>
    where
        V: DeserializeOwned,
        K: Serialize,
    {
        let read = self.read(key);
        async move {
            match read.await {
                Err(error) if error.code() == ErrorCode::KeyDoesNotExist => Ok(default),
                result => result,
            }
        }
    }

    /// Sets the value of a key, whether it exists or not.
    #[doc(alias = "put", alias = "set")]
    pub fn write(&self, key: impl Serialize, value: impl Serialize) -> Call<(), Empty> {
        self.call("write", &[("key", to_json(&key)), ("value", to_json(&value))], "write_ok", Empty)
    }

    /// Compare-and-set: changes the value of a key from `from` to `to`. Returns error 22 if the key has
    /// another value, and error 20 if it does not exist.
    ///
    /// The store compares JSON. A value that was read and is serialized again may differ from it: a `HashSet` has another order, and
    /// a struct may have gained a field. Use [`update`](Self::update), or read a `serde_json::Value` and pass that as `from`.
    #[doc(alias = "compare_and_swap")]
    pub fn cas(&self, key: impl Serialize, from: impl Serialize, to: impl Serialize) -> Call<(), Empty> {
        self.call(
            "cas",
            &[("key", to_json(&key)), ("from", to_json(&from)), ("to", to_json(&to))],
            "cas_ok",
            Empty,
        )
    }

    /// Like [`cas`](Self::cas), but creates the key with the value `to` if it does not exist.
    pub fn cas_or_create(
        &self,
        key: impl Serialize,
        from: impl Serialize,
        to: impl Serialize,
    ) -> Call<(), Empty> {
        let create = ("create_if_not_exists", to_json(&true));
        let fields = [("key", to_json(&key)), ("from", to_json(&from)), ("to", to_json(&to)), create];
        self.call("cas", &fields, "cas_ok", Empty)
    }

    /// Read-modify-write with optimistic concurrency: reads a key, or takes `default` if it does not exist,
    /// changes the value with `change`, and writes it with a `cas`. Starts again if another client has
    /// changed the key in the meantime. Returns the new value.
    ///
    /// The `cas` compares with the exact JSON that was read, so it works even if a `V` would be serialized differently.
    ///
    /// ```
    /// # use maelstrom::{Context, Node, Result};
    /// async fn add<N: Node>(ctx: &Context<N>, delta: u64) -> Result<u64> {
    ///     ctx.lin_kv().update("total", 0, move |total: u64| total + delta).await
    /// }
    /// ```
    ///
    /// # Errors
    /// Error 0 if the update does not succeed in time. The last write may have succeeded, so repeat an update
    /// only if applying it twice is harmless.
    pub fn update<V, K, F>(
        &self,
        key: K,
        default: V,
        mut change: F,
    ) -> impl Future<Output = Result<V>> + use<V, K, F>
    where
        V: Serialize + DeserializeOwned + Clone,
        K: Serialize + Clone,
        F: FnMut(V) -> V,
    {
        let store = self.clone();
        let idempotent = self.clone().retries(u32::MAX);
        let mut unsent = Unsent::new(&self.runtime, Subject::Name("update"));

        async move {
            unsent.disarm();

            let limit = store.timeout.unwrap_or(UPDATE_TIMEOUT);
            let attempts = async {
                let default_backoff =
                    Backoff::exponential(MIN_CONFLICT_PAUSE, MAX_CONFLICT_PAUSE).jitter(1.0);
                let mut backoff = store.backoff.unwrap_or(default_backoff);

                loop {
                    let (old, json) = match idempotent.read_as(&key, WithJson).await {
                        Err(error) if error.code() == ErrorCode::KeyDoesNotExist => {
                            (default.clone(), to_json(&default)?)
                        }
                        read => read?,
                    };

                    let new = change(old);
                    match store.cas_or_create(&key, json, &new).await {
                        Err(error) if is_conflict(&error) => {}
                        result => return result.map(|()| new),
                    }

                    backoff.pause(&store.runtime).await;
                }
            };
            timeout(
                &store.runtime,
                limit,
                format_args!("an update of {} did not succeed", store.name),
                pin!(attempts),
            )
            .await
        }
    }

    fn read_as<T, S>(&self, key: impl Serialize, shape: S) -> Call<T, S> {
        self.call("read", &[("key", to_json(&key))], "read_ok", shape).read_only()
    }

    fn call<T, S>(
        &self,
        kind: &'static str,
        fields: &[(&'static str, serde_json::Result<OwnedJson>)],
        reply: &'static str,
        shape: S,
    ) -> Call<T, S> {
        let request = Request::new(&self.runtime, &Operation { kind, fields }).made_by(self.caller.clone());

        Call::new(request, self.name.clone(), Expected::Payload(reply, shape))
            .backoff(self.backoff.unwrap_or_default())
            .timeout(self.timeout.unwrap_or(self.runtime.calls.timeout.get()))
            .retries(self.retries)
    }
}

/// Returns whether another client has changed the key since it was read.
fn is_conflict(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::PreconditionFailed | ErrorCode::KeyDoesNotExist)
}

/// The shape of the reply to a read, which gives the value together with its JSON.
struct WithJson;

impl<V: DeserializeOwned> Shape<(V, OwnedJson)> for WithJson {
    fn read(&self, reply: &RawPayload<'_>) -> Result<(V, OwnedJson)> {
        Ok((reply.field(VALUE)?, reply.text(VALUE).map_or(RawJson::NULL, RawJson::from_valid).into()))
    }
}

/// The payload of a request to a service.
struct Operation<'f> {
    kind: &'static str,
    fields: &'f [(&'static str, serde_json::Result<OwnedJson>)],
}

impl Serialize for Operation<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut payload = PayloadSerializer::new(serializer, self.kind);
        for (name, value) in self.fields {
            payload = payload.field(name, value.as_ref().map_err(S::Error::custom)?);
        }
        payload.end()
    }
}

impl fmt::Debug for KeyValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KeyValue").field(&self.name).finish()
    }
}

/// A client of the timestamp service, made by [`Context::lin_tso`](crate::Context::lin_tso).
#[derive(Clone, Debug)]
pub struct Timestamps(
    /// The underlying client. Despite its name, `KeyValue` can send requests to any service.
    KeyValue,
);

impl Timestamps {
    pub(crate) fn new(runtime: &Rc<Runtime>, caller: Caller) -> Self {
        Self(KeyValue::new(runtime, caller, "lin-tso"))
    }

    /// Returns a new timestamp: 0, 1, 2, … over the whole cluster. It is greater than all that were returned before
    /// this request was sent.
    pub fn ts(&self) -> Call<u64, Field> {
        // A timestamp that nobody uses needs no undoing.
        self.0.call("ts", &[], "ts_ok", Field("ts")).read_only()
    }
}
