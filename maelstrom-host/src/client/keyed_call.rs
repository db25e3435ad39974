//! A call of the gateway that has an idempotency key. It sends the attempts that [`Retries`] asks for.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use futures_util::{FutureExt, StreamExt, stream::FuturesUnordered};
use maelstrom::{
    Context, Error, ErrorCode, Result,
    driver_api::{
        OwnedJson, RawJson,
        once::{KEYED, Key, RETRY_TIME, Session, Sessions},
    },
    testing::Participant,
};
use serde::Serialize;
use tokio::select;

use super::{
    caller::SERVICE,
    retries::{Purpose, Retries},
};

/// How long a call waits for its reply.
pub(super) const CALL_TIME: Duration = Duration::from_secs(120);
/// How long attempts with an idempotency key from the caller may start the handler. A key lasts two minutes: the caller may
/// already have used one of them, and the rest is reserved for the transit to the node.
const GIVEN_KEY_TIME: Duration = Duration::from_secs(30);

pub(super) type Reply = BTreeMap<String, OwnedJson>;

pub(super) struct KeyedCall<'c> {
    pub(super) ctx: &'c Context<Participant>,
    pub(super) request: RawJson<'c>,
    pub(super) is_replicated: bool,
    pub(super) is_outage_long: &'c AtomicBool,
}

#[derive(Serialize)]
struct Keyed<'k> {
    #[serde(rename = "type")]
    kind: &'static str,
    key: Key<'k>,
    request: RawJson<'k>,
    /// Makes the node refuse unknown fields, also if its program is not the one that the gateway knows.
    http: bool,
}

impl KeyedCall<'_> {
    pub(super) async fn with_given_key(&self, key: &str) -> Result<Reply> {
        self.run(key, &mut None, self.retries(GIVEN_KEY_TIME)).await
    }

    pub(super) async fn with_new_key(&self, sessions: &Sessions) -> Result<Reply> {
        let new_name = || format!("{:024x}", rand::random::<u128>() >> 32).into();
        let mut session = sessions.take(self.ctx.now(), new_name);
        let was_numbered = session.is_some();

        let key = session.as_ref().map_or_else(new_name, |session| session.key().plain_form());
        let outcome = self.run(&key, &mut session, self.retries(RETRY_TIME)).await;

        if was_numbered {
            sessions.end_call(self.ctx.now(), session, outcome.as_ref().err());
        }
        outcome
    }

    fn retries(&self, start_time: Duration) -> Retries {
        let retries = Retries::new(start_time);
        if self.is_replicated { retries } else { retries.at_single_node() }
    }

    /// Makes the attempts of the call, until it has a result or times out. Ends `session` if the idempotency key has to be sent in
    /// its plain form.
    async fn run(
        &self,
        plain_key: &str,
        session: &mut Option<Session>,
        mut retries: Retries,
    ) -> Result<Reply> {
        let began = self.ctx.now();
        let age = || self.ctx.now().saturating_sub(began);
        let mut open = FuturesUnordered::new();

        while age() < CALL_TIME {
            if retries.due.is_some_and(|due| due <= age()) {
                let purpose = retries.begin(age())?;
                let key = match purpose {
                    Purpose::Start => session.as_ref().map_or(Key::Plain(plain_key.into()), Session::key),
                    Purpose::FollowUp => Key::FollowUp(plain_key.into()),
                };

                let attempt =
                    self.ctx.rpc(SERVICE, &Keyed { kind: KEYED, key, request: self.request, http: true });
                open.push(attempt.timeout(CALL_TIME).map(move |outcome: Result<Reply>| (purpose, outcome)));
            }

            let due = retries.due.unwrap_or(CALL_TIME).min(CALL_TIME);
            let (purpose, outcome) = select! {
                biased;
                Some(ended) = open.next() => ended,
                () = self.ctx.sleep(due.saturating_sub(age())) => continue,
            };
            let Err(error) = outcome else { return outcome };

            // A node that knows only plain keys refuses a numbered one like this.
            // If the error is the handler's, the plain form gets it again.
            if purpose == Purpose::Start
                && error.code() == ErrorCode::MalformedRequest
                && session.take().is_some()
            {
                retries.replace(age(), error);
            } else {
                retries.fail(age(), purpose, error, self.is_outage_long.load(Ordering::Relaxed))?;
            }
        }
        Err(Error::timeout(format_args!("no reply from {SERVICE} within {CALL_TIME:?}")))
    }
}
