//! The leader's main loop, which runs an instance of the service with the Raft log as that instance's disk.
//!
//! An instance begins with a `Begin` entry in the log, and starts from the storage as it is at that entry. A batch of writes
//! counts only if it is the next batch of the latest instance, because any other batch was computed from a different state.
//!
//! Batches are committed in order, and the messages of a batch leave only after its commit. A batch without writes waits until
//! a majority has confirmed the leader, or a deposed leader could answer with stale data.

use std::{convert::Infallible, future::pending, mem, pin::pin, rc::Rc, sync::Arc, time::Duration};

use futures_util::future::join3;
use maelstrom::{
    Body, Error, Message, NodeId, RawMessage, Result,
    driver_api::wrapper,
    future::{Either, FutureExt, LocalBoxFuture, select},
    rand::Rng,
};

use super::Member;
use crate::{
    format::{Command, InstanceId, Raw},
    link::Peer,
    service::{Held, Instance, NAME, Records},
    timing::{ELECTION_TIME, ELECTION_TIMEOUT, POLL_INTERVAL, ROUTINE_INTERVAL, RPC_TIMEOUT, TIME_PER_BYTE},
    wire::{Packet, REPLIES, Reply, payload},
};

/// The number of consecutive checks without a quorum after which an instance ends. By then another instance
/// may be running.
const QUORUM_MISSES: u32 = 4;

impl Member {
    pub(super) async fn lead(self: &Rc<Self>) {
        loop {
            self.raft.led_term_leaves(None).await;
            let term = self.raft.led_term();

            let duties = join3(self.run_service(), self.manage_roster(), self.manage_leadership());
            select(pin!(self.raft.led_term_leaves(term)), pin!(duties)).await;

            self.instance.take();
            self.cancel_migration();
            self.pause.packets.take();
        }
    }

    /// Passes the requests of a member to the service.
    pub(super) fn serve(&self, member: &Peer, packet: Packet) {
        if self.pause.holds_requests() && self.instance.borrow().is_some() {
            return self.pause.packets.borrow_mut().push((member.clone(), packet));
        }

        let refusals = self.instance.borrow_mut().as_mut().map(|instance| instance.admit(member, packet));
        self.send_replies(member, refusals.unwrap_or_default());
    }

    /// Runs instances of the service on this leader, starting a new one whenever the previous one ends.
    async fn run_service(self: &Rc<Self>) {
        while self.is_restoring() {
            self.node.sleep(POLL_INTERVAL).await;
        }

        let mut has_stopped = false;
        loop {
            self.pause.end().await;
            self.await_conversion().await;

            // Once this is applied, so is every batch that can ever count before it.
            let Ok(begun) = self.raft.write(Command::Begin).await else {
                self.node.sleep(POLL_INTERVAL).await;
                continue;
            };

            if self.announce_migration().await.is_err() {
                self.node.sleep(POLL_INTERVAL).await;
                continue;
            }

            let instance = Instance::start(begun.index, &self.service, &self.clock, &self.replica);
            self.instance.replace(Some(instance));

            let running = self.run_instance(begun.index, has_stopped);
            let ended = select(pin!(running), pin!(self.isolation())).await.factor_first().0;
            let Err(error) = ended;
            has_stopped = true;

            let has_failed_to_start =
                self.instance.take().is_some_and(|instance| instance.has_failed_to_start());
            self.end_failed_migration().await;

            if has_failed_to_start {
                self.resign(&error).await;
            } else {
                self.node.log(format_args!("the service has stopped at this member: {}", error.text()));
                self.node.sleep(POLL_INTERVAL).await;
            }
        }
    }

    /// Gives up running the service after an error, and leaves time for a handover. If no other member is
    /// fit, this one tries again.
    async fn resign(&self, error: &Error) {
        self.report_unfit(error);
        self.node.sleep(self.clock.stretch(ELECTION_TIME)).await;
    }

    /// Fails once this leader has lost its quorum. It counts failed checks rather than time, because the
    /// member's own slow step does not mean that it is isolated.
    async fn isolation(&self) -> Result<Infallible> {
        let mut misses = 0;

        while misses < QUORUM_MISSES {
            self.node.sleep(self.clock.stretch(RPC_TIMEOUT)).await;
            misses = if self.link.has_quorum() { 0 } else { misses + 1 };
        }
        Err(Error::timeout("it can't reach a majority"))
    }

    /// Asks the followers to lengthen their timeouts if these records are large, because heartbeats will be
    /// queued behind them.
    pub(super) async fn prepare_write(&self, records: &Raw) {
        let time = TIME_PER_BYTE * u32::try_from(records.get().len()).unwrap_or(u32::MAX);

        if time > ELECTION_TIMEOUT.start {
            self.clock.allow_for_round_trip(time, u32::MAX);
            self.raft.confirm_leadership().await.ok();
        }
        self.largest_batch.update(|bytes| bytes.max(records.get().len()));
        self.clock.time_step();
    }

    /// Runs one instance of the service, and commits its batches. One batch is in flight at a time, and all
    /// output meanwhile goes into the next.
    async fn run_instance(self: &Rc<Self>, id: InstanceId, mut is_resuming: bool) -> Result<Infallible> {
        let signal = self.with_instance(|instance| Arc::clone(&instance.signal));
        let mut in_flight: Option<LocalBoxFuture<'_, Result<Held>>> = None;

        loop {
            // The member reads its input between any two rounds.
            self.node.sleep(Duration::ZERO).await;

            if self.pause.is_on()
                && let Some(batch) = in_flight.take()
            {
                self.release(id, batch.await?);
            }
            self.pause.end().await;
            for (member, packet) in self.pause.packets.take() {
                self.serve(&member, packet);
            }

            if in_flight.is_none() {
                in_flight = self
                    .with_instance(Instance::next_batch)?
                    .map(|batch| self.commit(id, batch).boxed_local());
            }
            let timer = self.with_instance(Instance::advance).map(|time| self.node.sleep(time));
            if self.with_instance(|instance| instance.has_started) && !self.is_migrating.get() {
                self.fitness.has_failed.set(false);

                if mem::take(&mut is_resuming) {
                    self.node.log("the service runs again at this member");
                }
            }

            let woken = select(select(signal.wait(), self.pause.ended.wait()), if_any(timer));
            if let Either::Left((committed, _)) = select(if_any(in_flight.as_mut()), woken).await {
                in_flight = None;
                self.release(id, committed?);
            }
        }
    }

    /// Commits a batch of the service's output, and returns the batch once its messages may be sent.
    async fn commit(&self, instance: InstanceId, mut batch: Held) -> Result<Held> {
        let number = self.replica.header().batches;
        let nonce = || self.node.rng().next_u32();
        let (text, parsed) = batch.records.take().map(Records::into_forms).unzip();

        let migration = parsed.as_ref().filter(|_| self.is_migrating.get());
        let unmigrated =
            migration.and_then(|writes| self.replica.unconverted(&wrapper::versions_set_by(writes)));
        let is_migration = unmigrated.is_some();

        if let Some(data) = unmigrated {
            let kept = self.keep_unmigrated_data(data).await;
            kept.inspect_err(|error| self.with_instance(|instance| instance.fail_start(error.clone())))?;
        }
        let seal = text.as_ref().zip(parsed).map(|(text, parsed)| self.replica.seal(text, parsed, nonce));

        loop {
            // A failed attempt may still commit, but then its repetition does not count.
            let attempt = match text.clone() {
                Some(records) => {
                    self.prepare_write(&records).await;
                    self.raft.write(Command::Write { instance, number, records, seal }).await.map(drop)
                }
                // A reply without a write is stale if another instance has begun.
                None => self.raft.confirm_leadership().await,
            };

            if self.replica.header().instance() != Some(instance) {
                return Err(Error::abort("another instance has begun"));
            }
            if attempt.is_ok() {
                // A copy that has diverged applies nothing, so the batch may not have counted.
                self.replica.refuse_if_diverged()?;
                assert!(
                    self.replica.header().batches == number + u64::from(text.is_some()),
                    "rule 1: a committed batch has counted once, and no other batch has"
                );

                if is_migration {
                    self.finish_migration();
                }
                return Ok(batch);
            }
            self.node.sleep(POLL_INTERVAL).await;
        }
    }

    fn release(self: &Rc<Self>, id: InstanceId, batch: Held) {
        self.with_instance(|instance| instance.has_batch_in_flight = false);

        for (member, replies) in batch.replies {
            self.send_replies(&member, replies);
        }

        for Message { dest, body: Body { msg_id, in_reply_to, payload }, .. } in batch.messages {
            match msg_id {
                _ if dest == NAME => {
                    self.with_instance(|instance| {
                        instance.receive(&dest, Body { msg_id, in_reply_to, payload: payload.as_raw() });
                    });
                }
                Some(msg_id) => {
                    self.spawn(async move |member| member.call_for(id, &dest, msg_id, payload).await);
                }
                None => self.node.send(dest, &payload),
            }
        }
    }

    fn send_replies(&self, member: &Peer, replies: Vec<Reply>) {
        if member.id == self.link.id {
            return self.relay(replies);
        }

        // Each reply fits into a message, but all replies of a batch may not.
        let mut bytes = 0;
        let ends_message = |reply: &Reply| {
            bytes += reply.payload.get().len();
            let is_full = bytes >= self.replica.limits.message_bytes;

            if is_full {
                bytes = 0;
            }
            is_full
        };

        for replies in replies.split_inclusive(ends_message) {
            self.link.send(member, REPLIES, &replies);
        }
    }

    /// Sends a request of the service in this member's name, and waits for as long as the service does.
    async fn call_for(&self, id: InstanceId, to: &NodeId, msg_id: u64, request: Raw) {
        const A_YEAR: Duration = Duration::from_secs(365 * 86_400);

        let is_awaited =
            |instance: &Instance| instance.id == id && wrapper::awaits_reply(&instance.engine, msg_id);
        let given_up = pin!(async {
            while self.instance.borrow().as_ref().is_some_and(is_awaited) {
                self.node.sleep(ROUTINE_INTERVAL).await;
            }
        });

        let call = pin!(wrapper::call(&self.node, to, &request, A_YEAR));
        let Either::Left((line, _)) = select(call, given_up).await else { return };
        let reply = line.and_then(|line| Ok(payload(&RawMessage::from_line(&line)?.body.payload)));
        let reply = reply.unwrap_or_else(|error| payload(&error));

        if let Some(instance) = self.instance.borrow_mut().as_mut().filter(|instance| is_awaited(instance)) {
            instance.receive(to, Body { msg_id: None, in_reply_to: Some(msg_id), payload: reply.as_raw() });
        }
    }

    fn with_instance<T>(&self, work: impl FnOnce(&mut Instance) -> T) -> T {
        work(self.instance.borrow_mut().as_mut().expect("an instance runs"))
    }
}

/// Returns the given future, or one that never completes.
fn if_any<F: Future>(future: Option<F>) -> Either<F, std::future::Pending<F::Output>> {
    future.map_or_else(|| Either::Right(pending()), Either::Left)
}
