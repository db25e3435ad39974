//! The gateway's untyped client. It makes the same calls as the typed client, with JSON as text, and any of
//! them may be a long poll.

use std::{
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::{
    FutureExt,
    future::{LocalBoxFuture, ready},
};
use maelstrom::{
    Error, ErrorCode, RawPayload, Result,
    driver_api::{
        OwnedJson,
        http::{Answer, HTTP_MARK, check_key_of},
        wrapper::{FROM_HANDLER, OPENAPI},
    },
};
use serde::{
    Serialize, Serializer,
    ser::{self, SerializeMap},
};
use serde_json::json;
use tokio::{
    select,
    sync::{mpsc, oneshot},
};

use super::{
    caller::{Caller, Job, Mode, SERVICE, Scope},
    keyed_call::{CALL_TIME, KeyedCall, Reply},
};
use crate::transport::{
    ClientTransport,
    host_status::{PROBE, SUCCESS_AGE},
};

const PROBE_TIME: Duration = Duration::from_secs(3);
/// The timeout of a request for the OpenAPI document. The document may be long, and the link slow.
const OPENAPI_TIME: Duration = Duration::from_secs(15);
/// The name of the field that [`Verbatim`] adds.
const VERBATIM: &str = "$verbatim";

/// The client through which the gateway makes untyped JSON calls. Its queue is unbounded, so the caller has
/// to limit the number of concurrent calls.
#[derive(Clone)]
pub(crate) struct RawClient {
    jobs: mpsc::UnboundedSender<Job>,
    is_outage_long: Arc<AtomicBool>,
}

pub(crate) struct RawRequest {
    /// A JSON object with a type.
    pub(crate) payload: String,
    pub(crate) key: Option<String>,
}

/// The result of checking whether a call would be served now.
pub(crate) enum Finding {
    /// The probe has succeeded. A host tolerates a few seconds of silence from its node, so `age` is the time since the node's
    /// last success.
    ProbeServed {
        age: Duration,
    },
    /// A host reports that it is ready, but accepts no probes from this client.
    HostReady,
    /// A host reports that it is ready, but the probe has failed.
    ProbeFailed(Error),
    NoHostReady(Error),
}

/// Serializes an error reply with its own JSON text in an extra field, because an [`Error`] rounds large numbers.
pub(super) struct Verbatim<'p, 'm>(pub(super) &'p RawPayload<'m>);

/// Serializes an error reply as its handler has made it, without the marker field `FROM_HANDLER`.
pub(super) struct Unmarked<'p, 'm>(pub(super) &'p RawPayload<'m>);

impl RawClient {
    pub(crate) async fn start<T: ClientTransport, F: Future<Output = Result<T>>>(
        connect: impl FnOnce() -> F + Send + 'static,
    ) -> Result<Self> {
        Ok(Self { jobs: Caller::start(Mode::Raw, connect).await?, is_outage_long: Arc::default() })
    }

    /// Calls the service. Dropping the future ends the call. `reservation` is kept until the client's thread has dropped the
    /// request too.
    pub(crate) async fn call(&self, request: RawRequest, reservation: impl Send + 'static) -> Answer {
        let is_outage_long = Arc::clone(&self.is_outage_long);
        let begin = |scope: &Scope<'_>| {
            Ok(request.begin(scope, is_outage_long)?.inspect(|_| drop(reservation)).boxed_local())
        };

        self.run(begin).await.unwrap_or_else(Answer::from)
    }

    pub(crate) async fn probe(&self) -> Finding {
        self.run(begin_probe).await.unwrap_or_else(Finding::NoHostReady)
    }

    /// Asks the host that would get a call, so that the document belongs to the program that would answer.
    pub(crate) async fn openapi(&self) -> Answer {
        self.run(|scope| Ok(begin_openapi(scope))).await.unwrap_or_else(Answer::from)
    }

    /// Sets whether the service is in a long outage. While it is, a call ends at its next error instead of retrying.
    pub(crate) fn set_outage_long(&self, is_long: bool) {
        self.is_outage_long.store(is_long, Ordering::Relaxed);
    }

    /// Runs a task on the client's thread, until this future is dropped.
    async fn run<T: Send + 'static>(
        &self,
        begin: impl FnOnce(&Scope<'_>) -> Result<LocalBoxFuture<'static, T>> + Send + 'static,
    ) -> Result<T> {
        let (mut outcome, result) = oneshot::channel();

        let job: Job = Box::new(move |scope, finished| {
            let task = begin(scope);

            scope.ctx.spawn(async move |_, _| {
                select! {
                    biased;
                    () = outcome.closed() => {}
                    result = async { Ok(task?.await) } => finished.borrow_mut().push(Box::new(|| _ = outcome.send(result))),
                }
                Ok(())
            });
        });

        self.jobs.send(job).ok();
        result.await.unwrap_or_else(|_| Err(Error::crash("the client's thread has ended")))
    }
}

impl RawRequest {
    fn begin(
        self,
        scope: &Scope<'_>,
        is_outage_long: Arc<AtomicBool>,
    ) -> Result<LocalBoxFuture<'static, Answer>> {
        let service = scope.hosts.service.as_ref().expect("the client has found it");
        let payload: RawPayload<'_> = serde_json::from_str(&self.payload)?;
        let is_one_way = service.one_way_types.iter().any(|one_way| one_way == payload.kind());

        scope.hosts.check_fields(&payload)?;
        if let Some(key) = &self.key {
            check_key_of(payload.kind(), is_one_way, key)?;
        }

        if is_one_way {
            if !scope.hosts.is_any_open(scope.now) {
                return Err(Error::temporarily_unavailable("no host of the service takes requests"));
            }

            scope.ctx.send(SERVICE, &payload);
            return Ok(ready(Answer::sent()).boxed_local());
        }

        let has_key = self.key.is_some() || service.has_cheap_keys();
        if !service.allows_retry(has_key) {
            let marked = self.payload.strip_suffix('}').filter(|_| scope.hosts.takes_http_mark());
            let marked = marked.map(|fields| format!(r#"{fields},"{HTTP_MARK}":true}}"#));
            let payload = marked.as_deref().map_or(Ok(payload), serde_json::from_str)?;

            let mut call = scope.ctx.rpc(SERVICE, &payload).timeout(CALL_TIME);

            if let Some(key) = self.key {
                call = call.idempotency_key(key);
            }
            return Ok(call.map(answer_of).boxed_local());
        }

        let (ctx, sessions) = (Rc::clone(scope.ctx), Rc::clone(scope.sessions));
        let request = OwnedJson::of(&payload)?;
        let is_replicated = service.is_replicated;

        Ok(Box::pin(async move {
            let call = KeyedCall {
                ctx: &ctx,
                request: request.as_raw(),
                is_replicated,
                is_outage_long: &is_outage_long,
            };

            answer_of(match self.key {
                Some(key) => call.with_given_key(&key).await,
                None => call.with_new_key(&sessions).await,
            })
        }))
    }
}

impl Serialize for Unmarked<'_, '_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;

        map.serialize_entry("type", self.0.kind())?;
        for (name, value) in self.0.raw_fields().filter(|(name, _)| *name != FROM_HANDLER) {
            map.serialize_entry(name, &value)?;
        }
        map.end()
    }
}

impl Serialize for Verbatim<'_, '_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::to_string(&Unmarked(self.0)).map_err(ser::Error::custom)?;
        let mut map = serializer.serialize_map(None)?;

        map.serialize_entry("type", self.0.kind())?;
        for (name, value) in self.0.raw_fields() {
            map.serialize_entry(name, &value)?;
        }
        map.serialize_entry(VERBATIM, &json)?;
        map.end()
    }
}

/// Sends a probe to the service, and returns the future of its result. Fails if no host is ready.
fn begin_probe(Scope { ctx, hosts, why_silent, .. }: &Scope<'_>) -> Result<LocalBoxFuture<'static, Finding>> {
    if hosts.statuses().next().is_none() {
        return Err(why_silent());
    }
    hosts.require_ready_host()?;

    let finding_of = |outcome: Result<Reply>| match outcome {
        Ok(reply) => {
            let age_ms = reply.get(SUCCESS_AGE).and_then(|age| age.get().parse().ok());
            Finding::ProbeServed { age: age_ms.map_or(Duration::MAX, Duration::from_millis) }
        }
        Err(error) if error.code() == ErrorCode::NotSupported => Finding::HostReady,
        Err(error) => Finding::ProbeFailed(error),
    };
    Ok(ctx.rpc(SERVICE, &json!({"type": PROBE})).timeout(PROBE_TIME).map(finding_of).boxed_local())
}

fn begin_openapi(Scope { ctx, .. }: &Scope<'_>) -> LocalBoxFuture<'static, Answer> {
    let answer_of = |outcome: Result<Reply>| match outcome {
        Ok(reply) => {
            Answer::openapi(reply.get(OPENAPI).and_then(|text| serde_json::from_str(text.get()).ok()))
        }
        Err(error) => error.into(),
    };
    ctx.rpc(SERVICE, &json!({"type": OPENAPI})).timeout(OPENAPI_TIME).retries(2).map(answer_of).boxed_local()
}

fn answer_of(outcome: Result<Reply>) -> Answer {
    match outcome {
        Ok(reply) => {
            Answer::reply(&reply.iter().map(|(name, value)| (name.clone(), value.as_raw())).collect())
        }
        // An error that does not hold for all attempts is replaced, and then the field is gone.
        Err(error) => {
            match error.fields().get(VERBATIM).and_then(|json| serde_json::from_str(json.as_str()?).ok()) {
                Some(reply) => Answer::reply(&reply),
                None => error.into(),
            }
        }
    }
}
