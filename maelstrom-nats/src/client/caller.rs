//! The client's thread. An engine makes its calls, so their timeouts, retries and keys are those that nodes have in tests. Here each
//! attempt becomes one request of NATS.

use std::{cell::RefCell, rc::Rc, sync::Arc, thread, time::Duration};

use futures_util::FutureExt;
use maelstrom::{
    __private::once::{KEYED, retry_with_keys},
    Backoff, Body, Context, Error, Message, RawMessage, RawPayload, Result,
    engine::{Engine, EngineOptions, Output},
    testing::Participant,
};
use serde::Serialize;
use tokio::{
    select,
    sync::{Notify, mpsc, oneshot},
    task::yield_now,
    time::sleep,
};

use super::{
    clock::Clock,
    raw::Verbatim,
    transport::{Reply, Transport},
    watchdog::Watchdog,
};
use crate::options::Options;

/// The engine's name for whichever node gets a request.
pub(super) const SERVICE: &str = "the service";

/// An attempt may have gone to a machine that has fallen silent, so the next one comes soon.
const ATTEMPT_TIME: Duration = Duration::from_secs(1);
/// For a call that sets its own timeout. Time bounds the retries of the others.
const RETRIES: u32 = 24;
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// The timeout if there is no second attempt.
const ONLY_ATTEMPT_TIME: Duration = Duration::from_secs(5);
/// An attempt that has waited for this long in the client is not sent, since it could outlast its key.
const MAX_SEND_DELAY: Duration = Duration::from_secs(20);

/// Starts the task of a call. Only the function is `Send`, since generated clients are not.
pub(super) type Job = Box<dyn FnOnce(&Caller, Finished) + Send>;
/// The deliveries of results. They wait until the messages of their calls have left, since the program may end with its last call.
pub(super) type Finished = Rc<RefCell<Vec<Box<dyn FnOnce()>>>>;

/// The kind of client that a caller serves.
pub(super) enum Mode {
    Typed,
    Raw(Watchdog),
}

pub(super) struct Caller {
    mode: Mode,
    pub(super) is_replicated: bool,
    pub(super) transport: Transport,
    engine: Engine<Participant>,
    pub(super) ctx: Context<Participant>,
    clock: Clock,
    woken: Arc<Notify>,
    finished: Finished,
    output: Output,
    /// The time of the engine's first step since its output was taken.
    output_since: Option<Duration>,
}

impl Caller {
    /// Starts the thread, and returns its queue once it has found the service.
    pub(super) async fn start(options: Options, mode: Mode) -> Result<mpsc::UnboundedSender<Job>> {
        let (jobs, queue) = mpsc::unbounded_channel();
        let (outcome, connected) = oneshot::channel();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;

        thread::Builder::new().name("maelstrom-nats".to_owned()).spawn(move || {
            runtime.block_on(async {
                match Self::connect(options, mode).await {
                    Ok(caller) => {
                        outcome.send(Ok(())).ok();
                        caller.run(queue).await;
                    }
                    Err(error) => _ = outcome.send(Err(error)),
                }
            });
        })?;

        connected.await.map_err(|_| Error::crash("the client's thread has ended"))??;
        Ok(jobs)
    }

    async fn connect(options: Options, mode: Mode) -> Result<Self> {
        let mut transport = Transport::connect(options).await?;
        let is_replicated = transport.discover().await?;

        // Otherwise each request to a gateway would retry for a minute before it tells the cause.
        if let Mode::Raw(_) = mode {
            transport.require_cluster().await?;
        }

        let woken = Arc::new(Notify::new());
        let waker = Arc::clone(&woken);
        let attempt_time = if is_replicated { ATTEMPT_TIME } else { ONLY_ATTEMPT_TIME };
        let settings =
            EngineOptions::new(rand::random()).call_timeout(attempt_time).waker(move || waker.notify_one());

        // Keys follow from the seed and the name, so both are random.
        let name = format!("c{}", rand::random::<u64>());
        let (engine, ctx) = Participant::start(&name.into(), &[SERVICE.into()], settings);
        if is_replicated {
            retry_with_keys(&ctx, RETRIES, Backoff::exponential(FIRST_PAUSE, LONGEST_PAUSE));
        }

        Ok(Self {
            mode,
            is_replicated,
            transport,
            engine,
            ctx,
            clock: Clock::start(),
            woken,
            finished: Rc::default(),
            output: Output::default(),
            output_since: None,
        })
    }

    /// Runs until all clients are dropped.
    async fn run(mut self, mut queue: mpsc::UnboundedReceiver<Job>) {
        let mut jobs = Vec::new();

        loop {
            // Only a call has a deadline, so an idle client sends nothing.
            let mut pause = Duration::MAX;
            if let Some(due) = self.engine.deadline() {
                pause = due.saturating_sub(self.clock.now()).min(self.transport.look_for_hosts().await);
            }

            select! {
                count = queue.recv_many(&mut jobs, usize::MAX) => if count == 0 { return },
                reply = self.transport.next_reply() => match reply {
                    Some(reply) => self.receive_replies(reply),
                    None if self.transport.reconnect().await.is_ok() => {}
                    // A file with credentials may be missing for a moment.
                    None => sleep(LONGEST_PAUSE).await,
                },
                () = self.woken.notified() => {}
                () = sleep(pause) => {}
            }

            if !jobs.is_empty() && self.engine.deadline().is_none() {
                self.transport.renew_offers().await;
            }

            // Sending may have taken a while, and a call whose reply has come must not time out.
            if let Some(reply) = self.transport.next_reply().now_or_never().flatten() {
                self.receive_replies(reply);
            }

            for msg_id in self.transport.take_lost_attempts() {
                self.answer(
                    msg_id,
                    &Error::timeout("the host has fallen silent, and the request may have taken effect"),
                );
            }

            if let Mode::Raw(watchdog) = &mut self.mode {
                for msg_id in
                    watchdog.overdue(self.clock.now(), |msg_id| self.transport.is_host_silent(msg_id))
                {
                    self.answer(
                        msg_id,
                        &Error::timeout("no host has replied, and the request may have taken effect"),
                    );
                }
            }

            for job in jobs.drain(..) {
                job(&self, Rc::clone(&self.finished));
            }

            let now = self.begin_step();
            self.engine.advance(now);
            self.send_output().await;
        }
    }

    /// Takes a reply, and those that have come with it.
    fn receive_replies(&mut self, first: Reply) {
        let mut next = Some(first);

        while let Some(reply) = next {
            match reply.payload() {
                Ok(payload) => self.receive_reply(reply.msg_id, &payload),
                Err(error) => self.answer(reply.msg_id, &error),
            }
            next = self.transport.next_reply().now_or_never().flatten();
        }
    }

    fn receive_reply(&mut self, msg_id: u64, payload: &RawPayload<'_>) {
        if let Mode::Raw(watchdog) = &mut self.mode {
            if payload.kind() == "error" {
                return self.answer(msg_id, &Verbatim(payload));
            }
            watchdog.forget(msg_id);
        }
        self.answer(msg_id, payload);
    }

    async fn send_output(&mut self) {
        let mut output = std::mem::take(&mut self.output);
        let mut has_one_way = false;

        while let Some(since) = self.output_since.take() {
            self.engine.take_output(&mut output);

            for (_, line) in output.messages() {
                let Ok(RawMessage { body, .. }) = RawMessage::from_line(line) else { continue };
                has_one_way |= body.msg_id.is_none();

                if let (Mode::Raw(watchdog), Some(msg_id)) = (&mut self.mode, body.msg_id) {
                    let key = body.payload.get("key").filter(|_| body.payload.kind() == KEYED);
                    watchdog.begin(since, msg_id, key.map(|key| key.get().into()));
                }

                let outcome = if body.payload.kind() == KEYED && self.clock.now() > since + MAX_SEND_DELAY {
                    Err(Error::temporarily_unavailable("the client has stalled"))
                } else {
                    self.transport.send(body.msg_id, &body.payload).await
                };

                if let (Err(error), Some(msg_id)) = (outcome, body.msg_id) {
                    self.answer(msg_id, &error.context("the request was not sent"));

                    // The connection has its task on this thread. Thousands of retries would leave it no time to reconnect.
                    yield_now().await;
                }
            }
        }
        self.output = output;

        if has_one_way {
            self.transport.flush().await;
        }
        for deliver in self.finished.take() {
            deliver();
        }
    }

    fn answer(&mut self, msg_id: u64, payload: &impl Serialize) {
        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload };
        let reply = Message { src: SERVICE.into(), dest: self.ctx.id().clone(), body };

        let line = serde_json::to_string(&reply).expect("it is an error, or was read from JSON");
        let now = self.begin_step();
        self.engine.receive_str(now, &line);

        if let Mode::Raw(watchdog) = &mut self.mode {
            watchdog.expect_retry(now, msg_id);
        }
    }

    /// Returns the time for a step of the engine.
    fn begin_step(&mut self) -> Duration {
        let now = self.clock.now();

        self.output_since.get_or_insert(now);
        now
    }
}
