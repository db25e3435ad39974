//! The direct transport for an operator's commands.

use std::{
    cell::Cell,
    collections::{BTreeMap, HashMap},
    future::ready,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use bytes::Bytes;
use futures_util::{
    FutureExt, StreamExt,
    stream::{self, FuturesUnordered, LocalBoxStream},
};
use maelstrom::{Error, NodeId, Result};
use tokio::{select, sync::oneshot, time::sleep};

use super::{
    connection::Received,
    folder::Folder,
    frame::{Frame, Kind},
    handshake::{Hello, Purpose},
    links::{Links, Routes, State},
};
use crate::{
    rules::Trust,
    transport::{Answer, OperatorTransport},
};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// The requests that wait for a reply, keyed by member and frame id.
type Waiting = Arc<Mutex<HashMap<(NodeId, u64), oneshot::Sender<Bytes>>>>;

pub(crate) struct Transport {
    links: Links,
    trust: Option<Trust>,
    waiting: Waiting,
    last_id: Cell<u64>,
}

impl Transport {
    pub(crate) async fn connect(routes: Routes) -> Result<Self> {
        let trust = routes.folder.as_ref().map(Folder::trust);
        let (links, replies) =
            Links::open(routes, Hello { purpose: Purpose::Operations, run: String::new() });

        // A slow name server would otherwise pass for a silent host.
        links.until_looked_up().await;
        links.until_any_is_up().await?;

        let waiting = Waiting::default();
        tokio::spawn(deliver(replies, Arc::clone(&waiting)));
        Ok(Self { links, trust, waiting, last_id: Cell::new(0) })
    }

    /// Sends a frame once the first attempt to connect has ended.
    fn ask(&self, member: &str, mut frame: Frame) -> impl Future<Output = Answer> + use<> {
        frame.id = self.last_id.get() + 1;
        self.last_id.set(frame.id);

        let (answer, answered) = oneshot::channel();
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.retain(|_, earlier| !earlier.is_closed());
        waiting.insert((member.into(), frame.id), answer);

        let link = self.links.get(member).cloned();
        async move {
            let Some(mut link) = link else { return Answer::NoHost };
            let sender = link
                .wait_for(|state| !matches!(state, State::New { .. }))
                .await
                .ok()
                .and_then(|state| state.sender());
            let Some(sender) = sender else { return Answer::NoHost };

            if let Err(error) = sender.send(frame) {
                return Answer::Failure(error);
            }
            select! {
                biased;
                Ok(body) = answered => Answer::Reply(body),
                () = sender.closed() => Answer::Failure(Error::timeout("the connection has ended before the reply")),
            }
        }
    }
}

impl OperatorTransport for Transport {
    const UNCONNECTED: &str = "no host has answered yet";

    async fn poll_status(&self) -> Result<LocalBoxStream<'static, Bytes>> {
        let ask = |(member, _): (&NodeId, _)| self.ask(member, Frame::new(Kind::StatusPoll, 0, ""));
        let answers: FuturesUnordered<_> = self.links.states().map(ask).collect();

        let report = |answer| ready(if let Answer::Reply(body) = answer { Some(body) } else { None });
        Ok(answers.filter_map(report).boxed_local())
    }

    async fn send(
        &self,
        node: &str,
        operation: &str,
        payload: Bytes,
    ) -> Result<LocalBoxStream<'static, Answer>> {
        let answer = self.ask(node, Frame::new(Kind::Operation, 0, payload).named(operation));

        // On a slow link, a part of a backup can take longer than a command waits for a silent member.
        let link = self.links.get(node).cloned();
        let progress = stream::repeat(PROGRESS_INTERVAL).then(sleep).filter_map(move |()| {
            let sender = link.as_ref().and_then(|link| link.borrow().sender());
            ready(sender.is_some_and(|sender| sender.is_congested()).then_some(Answer::Progress))
        });

        Ok(stream::select(answer.into_stream(), progress).boxed_local())
    }

    /// Returns a constant, since each request notices the end of its own connection.
    fn session(&self) -> Option<u64> {
        Some(0)
    }

    fn why_silent(&self) -> Error {
        self.links.why_silent()
    }

    fn links(&self) -> Option<BTreeMap<NodeId, Option<String>>> {
        Some(self.links.failures())
    }

    fn trust(&self) -> Option<Trust> {
        self.trust.clone()
    }

    fn ways(&self) -> usize {
        1
    }

    /// Does nothing, since each link reconnects by itself.
    async fn reconnect(&self) {}
}

async fn deliver(mut replies: Received<(NodeId, u32)>, waiting: Waiting) {
    while let Some(((member, _), frame, _)) = replies.recv().await {
        if let Some(answer) =
            waiting.lock().unwrap_or_else(PoisonError::into_inner).remove(&(member, frame.id))
        {
            answer.send(frame.payload).ok();
        }
    }
}
