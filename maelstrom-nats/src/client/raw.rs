//! The gateway's client. It makes the calls of the typed client with JSON as text, and any of them may be a long poll.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{
    FutureExt,
    future::{LocalBoxFuture, ready},
};
use maelstrom::{
    __private::http::{Answer, check_key_of},
    Error, RawPayload, Result,
};
use serde::{
    Serialize, Serializer,
    ser::{self, SerializeMap},
};
use serde_json::value::RawValue;
use tokio::{
    select,
    sync::{mpsc, oneshot},
};

use super::{
    caller::{Caller, Job, Mode, SERVICE},
    watchdog::Watchdog,
};
use crate::options::Options;

/// By default, a NATS server passes no later reply to another account.
pub(super) const CALL_TIME: Duration = Duration::from_secs(120);
/// With their pauses, they last about as long as those of the typed client.
const RETRIES: u32 = 120;
/// The field that [`Verbatim`] adds.
const VERBATIM: &str = "$verbatim";

/// Its user has to bound the number of calls.
#[derive(Clone)]
pub(crate) struct RawClient {
    jobs: mpsc::UnboundedSender<Job>,
}

pub(crate) struct RawRequest {
    /// A JSON object with a type.
    pub(crate) payload: String,
    pub(crate) key: Option<String>,
}

/// An error reply with its own JSON in a further field, because an [`Error`] rounds large numbers.
pub(super) struct Verbatim<'p, 'm>(pub(super) &'p RawPayload<'m>);

impl RawClient {
    pub(crate) async fn connect(options: Options) -> Result<Self> {
        Ok(Self { jobs: Caller::start(options, Mode::Raw(Watchdog::default())).await? })
    }

    /// Dropping the future ends the call. `room` is kept until the client's thread has dropped the request too.
    pub(crate) async fn call(&self, request: RawRequest, room: impl Send + 'static) -> Answer {
        let (mut outcome, answer) = oneshot::channel();

        let job: Job = Box::new(move |caller, finished| {
            let call = request.begin(caller).unwrap_or_else(|error| ready(error.into()).boxed_local());

            caller.ctx.spawn(async move |_, _| {
                select! {
                    biased;
                    () = outcome.closed() => {}
                    answer = call => finished.borrow_mut().push(Box::new(|| _ = outcome.send(answer))),
                }

                drop(room);
                Ok(())
            });
        });

        self.jobs.send(job).ok();
        answer.await.unwrap_or_else(|_| Error::crash("the client's thread has ended").into())
    }
}

impl RawRequest {
    fn begin(self, caller: &Caller) -> Result<LocalBoxFuture<'static, Answer>> {
        let payload: RawPayload<'_> = serde_json::from_str(&self.payload)?;
        let is_one_way = caller.transport.is_one_way(payload.kind());

        if let Some(key) = &self.key {
            check_key_of(payload.kind(), is_one_way, key)?;
        }

        if is_one_way {
            if !caller.transport.has_host() {
                return Err(Error::temporarily_unavailable("no host of the service takes requests"));
            }

            caller.ctx.send(SERVICE, &payload);
            return Ok(ready(Answer::sent()).boxed_local());
        }

        let retries = if caller.is_replicated { RETRIES } else { 0 };
        let mut call =
            caller.ctx.rpc(SERVICE, &payload).timeout(CALL_TIME).deadline(CALL_TIME).retries(retries);

        if let Some(key) = self.key {
            call = call.idempotency_key(key);
        }
        Ok(call.map(answer_of).boxed_local())
    }
}

impl Serialize for Verbatim<'_, '_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::to_string(self.0).map_err(ser::Error::custom)?;
        let mut map = serializer.serialize_map(None)?;

        map.serialize_entry("type", self.0.kind())?;
        for (name, value) in self.0.iter() {
            map.serialize_entry(name, value)?;
        }
        map.serialize_entry(VERBATIM, &json)?;
        map.end()
    }
}

fn answer_of(outcome: Result<BTreeMap<String, Box<RawValue>>>) -> Answer {
    match outcome {
        Ok(reply) => Answer::reply(&reply.iter().map(|(name, value)| (name.clone(), &**value)).collect()),
        // The engine replaces an error that does not hold for all attempts, and then the field is gone.
        Err(error) => {
            match error.fields().get(VERBATIM).and_then(|json| serde_json::from_str(json.as_str()?).ok()) {
                Some(reply) => Answer::reply(&reply),
                None => error.into(),
            }
        }
    }
}
