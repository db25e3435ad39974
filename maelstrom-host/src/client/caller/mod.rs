//! The client's background thread. A node engine makes the calls, so they have the same timeouts, retries and
//! idempotency keys as the calls of nodes in tests. Each attempt becomes one request of a
//! [`ClientTransport`].

mod watching;

use std::{cell::RefCell, pin::pin, rc::Rc, sync::Arc, thread, time::Duration};

use futures_util::FutureExt;
use maelstrom::{
    Backoff, Body, Context, Error, Message, RawMessage, RawPayload, Result,
    driver_api::once::{KEYED, Sessions, delays, set_call_defaults},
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
    attempts::Attempts,
    clock::Clock,
    hosts::KnownHosts,
    raw::{Unmarked, Verbatim},
};
use crate::{
    event_loop::{self, as_task},
    transport::{ClientTransport, Event},
};

/// The engine's name for whichever node gets a request.
pub(super) const SERVICE: &str = "the service";

/// The default timeout of one attempt. It is short, since the attempt may have gone to a machine that has fallen silent.
const ATTEMPT_TIME: Duration = Duration::from_secs(1);
/// The default number of retries. It matters for a call that sets its own timeout; the retries of other calls are bounded by time.
const RETRIES: u32 = 24;
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// The timeout if there is no second attempt.
const ONLY_ATTEMPT_TIME: Duration = Duration::from_secs(5);
/// The number of calls or attempts after which the caller yields to the runtime. The connections' tasks run on the same thread,
/// and a burst would otherwise starve them.
const BATCH: usize = 128;

/// A function that starts the task of a call on the client's thread. Only the function is `Send`, not the task, since generated
/// clients are not `Send`.
pub(super) type Job = Box<dyn FnOnce(&Scope<'_>, Finished) + Send>;
/// Callbacks that deliver the results of finished calls. They run only after the messages of those calls have been sent, since the
/// program may exit as soon as its last call returns.
pub(super) type Finished = Rc<RefCell<Vec<Box<dyn FnOnce()>>>>;

/// What a [`Job`] can use.
pub(super) struct Scope<'c> {
    pub(super) ctx: &'c Rc<Context<Participant>>,
    pub(super) sessions: &'c Rc<Sessions>,
    pub(super) hosts: &'c KnownHosts,
    pub(super) now: Duration,
    pub(super) why_silent: &'c dyn Fn() -> Error,
}

/// The kind of client that a caller serves.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Mode {
    Typed,
    /// The gateway's client, which does its own retries and keeps watching the hosts while it is idle.
    Raw,
}

pub(super) struct Caller<T> {
    mode: Mode,
    transport: T,
    attempts: Attempts,
    next_round: Duration,
    /// The number of status polling rounds since a host was last ready, or since the client last changed its connection because
    /// none was.
    unserved_rounds: u32,
    must_move: bool,
    /// Why the latest status was refused.
    refused_host: Option<Error>,
    engine: Engine<Participant>,
    ctx: Rc<Context<Participant>>,
    sessions: Rc<Sessions>,
    clock: Clock,
    woken: Arc<Notify>,
    finished: Finished,
    output: Output,
    /// The time of the engine's first step since its output was taken.
    output_since: Option<Duration>,
}

impl<T: ClientTransport> Caller<T> {
    /// Starts the thread, and returns its queue once it has found the service.
    pub(super) async fn start<F: Future<Output = Result<T>>>(
        mode: Mode,
        connect: impl FnOnce() -> F + Send + 'static,
    ) -> Result<mpsc::UnboundedSender<Job>> {
        let (jobs, queue) = mpsc::unbounded_channel();
        let (outcome, connected) = oneshot::channel();

        thread::Builder::new().name("maelstrom-client".to_owned()).spawn(move || {
            let runtime = match event_loop::runtime() {
                Ok(runtime) => runtime,
                Err(error) => return drop(outcome.send(Err(error.into()))),
            };

            match runtime.block_on(async { Self::new(mode, connect().await?).discover().await }) {
                Ok(caller) => {
                    outcome.send(Ok(())).ok();
                    runtime.block_on(as_task(caller.run(queue)));
                }
                Err(error) => _ = outcome.send(Err(error)),
            }
        })?;

        connected.await.map_err(|_| Error::crash("the client's thread has ended"))??;
        Ok(jobs)
    }

    fn new(mode: Mode, transport: T) -> Self {
        let woken = Arc::new(Notify::new());
        let waker = Arc::clone(&woken);
        let settings = EngineOptions::new(rand::random()).waker(move || waker.notify_one());

        // Keys follow from the seed and the name, so both are random.
        let name = format!("c{}", rand::random::<u64>());
        let (engine, ctx) = Participant::start(&name.into(), &[SERVICE.into()], settings);

        Self {
            mode,
            transport,
            attempts: Attempts::default(),
            next_round: Duration::ZERO,
            unserved_rounds: 0,
            must_move: false,
            refused_host: None,
            engine,
            ctx: Rc::new(ctx),
            sessions: Rc::default(),
            clock: Clock::start(),
            woken,
            finished: Rc::default(),
            output: Output::default(),
            output_since: None,
        }
    }

    /// Runs until all clients are dropped.
    async fn run(mut self, mut queue: mpsc::UnboundedReceiver<Job>) {
        let mut jobs = Vec::new();
        let mut timer = pin!(sleep(Duration::ZERO));
        let mut timer_due = Duration::ZERO;

        loop {
            // Only a call has a deadline, so an idle typed client sends nothing.
            let is_watching = self.mode == Mode::Raw || self.engine.deadline().is_some();
            let due = self.engine.deadline().unwrap_or(Duration::MAX).min(self.next_round);

            // Setting a timer can cost two system calls, and an early step does no harm.
            if is_watching && (timer.is_elapsed() || due < timer_due) {
                timer.set(sleep(due.saturating_sub(self.clock.now())));
                timer_due = due;
            }

            select! {
                count = queue.recv_many(&mut jobs, BATCH) => if count == 0 { return },
                event = self.transport.next() => self.receive(event),
                () = self.woken.notified() => {}
                () = &mut timer, if is_watching => {}
            }

            if jobs.len() == BATCH {
                yield_now().await;
            }

            // Sending may have taken a while, and a call whose reply has come must not time out.
            self.receive_waiting();

            if is_watching {
                self.watch_hosts().await;
            } else if !jobs.is_empty() {
                self.await_host().await;
            }
            self.move_if_due().await;
            self.start_jobs(&mut jobs);

            let now = self.begin_step();
            self.engine.advance(now);
            self.send_output().await;
        }
    }

    fn start_jobs(&mut self, jobs: &mut Vec<Job>) {
        let hosts = &self.attempts.hosts;

        if self.mode == Mode::Typed && hosts.service.as_ref().is_some_and(|service| service.is_replicated) {
            let backoff = Backoff::exponential(FIRST_PAUSE, LONGEST_PAUSE);
            set_call_defaults(&self.ctx, Some((RETRIES, backoff)), ATTEMPT_TIME);
        } else {
            set_call_defaults(&self.ctx, None, ONLY_ATTEMPT_TIME);
        }

        let now = self.clock.now();
        let why_silent = &|| self.why_silent();
        let scope = Scope { ctx: &self.ctx, sessions: &self.sessions, hosts, now, why_silent };

        for job in jobs.drain(..) {
            job(&scope, Rc::clone(&self.finished));
        }
    }

    /// Returns the likely reason why the client knows no host. The error is temporary even if a host was refused as too old, since
    /// another host may still answer.
    fn why_silent(&self) -> Error {
        match &self.refused_host {
            Some(too_old) => Error::temporarily_unavailable(too_old.text()),
            None => self.transport.why_silent(),
        }
    }

    fn receive_waiting(&mut self) {
        while let Some(event) = self.transport.next().now_or_never() {
            self.receive(event);
        }
    }

    fn receive(&mut self, event: Event) {
        match event {
            Event::Reply { msg_id, body } => {
                self.attempts.note_reply(msg_id);

                if let Err(error) = body.and_then(|body| self.receive_reply(msg_id, &body)) {
                    self.answer(msg_id, &error);
                }
            }
            Event::Status(Ok(status)) => {
                if status.is_ready() {
                    self.unserved_rounds = 0;
                }

                self.refused_host = None;
                self.attempts.note_status(self.clock.now(), status);
            }
            Event::Status(Err(too_old)) => self.refused_host = Some(too_old),
            Event::Closing => self.must_move = true,
        }
    }

    fn receive_reply(&mut self, msg_id: u64, body: &[u8]) -> Result<()> {
        let payload: RawPayload<'_> = serde_json::from_slice(body)
            .map_err(|error| Error::crash(format_args!("the reply is unreadable: {error}")))?;

        match (payload.kind(), self.mode) {
            ("error", Mode::Raw) => self.answer(msg_id, &Verbatim(&payload)),
            ("error", Mode::Typed) => self.answer(msg_id, &Unmarked(&payload)),
            _ => {
                self.unserved_rounds = 0;
                self.answer(msg_id, &payload);
            }
        }
        Ok(())
    }

    async fn send_output(&mut self) {
        let mut output = std::mem::take(&mut self.output);
        let mut has_one_way = false;

        while let Some(since) = self.output_since.take() {
            self.engine.take_output(&mut output);

            for (count, (_, line)) in (1..).zip(output.messages()) {
                // The statuses would otherwise expire, and the next ones would wait behind all these attempts.
                if count % BATCH == 0 {
                    yield_now().await;
                    self.receive_waiting();
                    self.watch_hosts().await;
                }

                let Ok(RawMessage { body, .. }) = RawMessage::from_line(line) else { continue };
                has_one_way |= body.msg_id.is_none();

                if let (Err(error), Some(msg_id)) = (self.send(since, &body).await, body.msg_id) {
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

    /// Sends a request to the best host. `since` is the time at which the engine produced the request.
    async fn send(
        &mut self,
        since: Duration,
        Body { msg_id, payload, .. }: &Body<RawPayload<'_>>,
    ) -> Result<()> {
        let now = self.follow_session();
        let has_key = payload.kind() == KEYED;
        if has_key && now > since + delays::IN_CLIENT {
            return Err(Error::temporarily_unavailable("the client has stalled"));
        }

        let hosts = &mut self.attempts.hosts;
        let is_repeatable = hosts.service.as_ref().is_some_and(|service| service.allows_retry(has_key));
        let host = hosts.best(now).map(|status| status.host.clone());
        hosts.take_turn();

        let is_direct = self.transport.send(host.as_deref(), *msg_id, payload).await?;
        if let Some(msg_id) = *msg_id {
            self.attempts.begin(now, msg_id, host.filter(|_| is_direct), is_repeatable);
        }
        Ok(())
    }

    fn answer(&mut self, msg_id: u64, payload: &impl Serialize) {
        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload };
        let reply = Message { src: SERVICE.into(), dest: self.ctx.id().clone(), body };

        let line = serde_json::to_string(&reply).expect("it is an error, or was read from JSON");
        let now = self.begin_step();
        self.engine.receive_str(now, &line);
    }

    /// Returns the current time for a step of the engine, and sets `output_since` unless it is set already.
    fn begin_step(&mut self) -> Duration {
        let now = self.clock.now();

        self.output_since.get_or_insert(now);
        now
    }
}
