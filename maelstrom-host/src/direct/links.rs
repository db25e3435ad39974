//! The [links](super::link) of one program to all members, and the state of each.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures_util::future::join_all;
use maelstrom::{Error, ErrorCode, NodeId, Result};
use tokio::{
    io::DuplexStream,
    sync::{mpsc, watch},
    time::sleep,
};

use super::{
    connection::{Queue, Received, Sender},
    folder::Folder,
    frame::Frame,
    handshake::Hello,
    link::Link,
};

const POLL_INTERVAL: Duration = Duration::from_millis(5);
const MAX_UNREAD_BYTES: usize = 32 << 20;

/// How a program reaches the members.
#[derive(Clone)]
pub(crate) struct Routes {
    pub(crate) folder: Option<Folder>,
    /// The member in this process, and where its host accepts streams. They need no TLS.
    pub(crate) own: Option<(NodeId, mpsc::UnboundedSender<DuplexStream>)>,
}

/// A link to each member. They end when this is dropped.
pub(super) struct Links {
    by_member: BTreeMap<NodeId, watch::Receiver<State>>,
    routes: Routes,
    hello: Hello,
    /// The queue of incoming replies, each tagged with its member and the number of its connection.
    replies: Arc<Queue<(NodeId, u32)>>,
}

#[derive(Clone)]
pub(super) enum State {
    /// The first attempt to connect has not ended yet.
    New {
        has_address: bool,
    },
    Up {
        sender: Arc<Sender>,
        run: String,
        /// Why the replacement connection, which changed credentials require, is not up.
        successor_failure: Option<Error>,
    },
    Down(Error),
}

impl Routes {
    pub(crate) fn of(folder: Folder) -> Self {
        Self { folder: Some(folder), own: None }
    }

    fn members(&self) -> Vec<NodeId> {
        match &self.folder {
            Some(folder) => folder.contents().members.ids().cloned().collect(),
            None => self.own.iter().map(|(id, _)| id.clone()).collect(),
        }
    }
}

impl Links {
    /// Connects in the background.
    pub(super) fn open(routes: Routes, hello: Hello) -> (Self, Received<(NodeId, u32)>) {
        let (replies, received) = Queue::new(MAX_UNREAD_BYTES);
        let mut links = Self { by_member: BTreeMap::new(), routes, hello, replies };

        links.follow_folder();
        (links, received)
    }

    /// Adds and drops links, if the list of members has changed.
    pub(super) fn follow_folder(&mut self) {
        let members = self.routes.members();
        self.by_member.retain(|id, _| members.contains(id));

        for member in members {
            self.by_member.entry(member.clone()).or_insert_with(|| {
                let (state, watched) = watch::channel(State::New { has_address: false });
                let (routes, hello, replies) =
                    (self.routes.clone(), self.hello.clone(), Arc::clone(&self.replies));

                tokio::spawn(Link { member, routes, hello, replies, state }.run());
                watched
            });
        }
    }

    pub(super) fn get(&self, member: &str) -> Option<&watch::Receiver<State>> {
        self.by_member.get(member)
    }

    pub(super) fn watch(&self) -> BTreeMap<NodeId, watch::Receiver<State>> {
        self.by_member.clone()
    }

    pub(super) fn states(&self) -> impl Iterator<Item = (&NodeId, watch::Ref<'_, State>)> {
        self.by_member.iter().map(|(member, state)| (member, state.borrow()))
    }

    /// Returns the senders of the links that are up.
    pub(super) fn senders(&self) -> impl Iterator<Item = Arc<Sender>> {
        self.states().filter_map(|(_, state)| state.sender())
    }

    /// Sends a frame to each member whose link is up. The frame is dropped for any member that can't take it now.
    pub(super) fn send_to_all(&self, frame: &Frame) {
        for sender in self.senders() {
            sender.send(frame.clone()).ok();
        }
    }

    /// Waits until a link is up. Fails once all have failed.
    pub(super) async fn until_any_is_up(&self) -> Result<()> {
        while self.senders().next().is_none() {
            if self.states().all(|(_, state)| matches!(*state, State::Down(_))) {
                return Err(self.why_silent());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Waits for the first look-up of each name.
    pub(super) async fn until_looked_up(&self) {
        while self.states().any(|(_, state)| matches!(*state, State::New { has_address: false })) {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns an error that says why no host answers. The code is 14 (`abort`) if every link fails until
    /// somebody changes a file, and otherwise 11 (`temporarily-unavailable`).
    pub(super) fn why_silent(&self) -> Error {
        let describe = |(member, state): (_, watch::Ref<'_, State>)| {
            state.failure(member).unwrap_or_else(|| format!("{member}: its node does not serve"))
        };
        let causes: Vec<String> = self.states().map(describe).collect();

        let is_lasting = self
            .states()
            .all(|(_, state)| matches!(&*state, State::Down(error) if error.code() == ErrorCode::Abort));
        let code = if is_lasting { ErrorCode::Abort } else { ErrorCode::TemporarilyUnavailable };

        Error::new(code, format_args!("no host of the service answers: {}", causes.join("; ")))
    }

    /// Returns for each member what is wrong with its link, or `None` if the link works.
    pub(super) fn failures(&self) -> BTreeMap<NodeId, Option<String>> {
        self.states().map(|(member, state)| (member.clone(), state.failure(member))).collect()
    }

    pub(super) async fn flush(&self) {
        join_all(self.senders().map(async |sender| sender.flush().await)).await;
    }
}

impl State {
    pub(super) fn note_lookup(&mut self) {
        if let Self::New { has_address } = self {
            *has_address = true;
        }
    }

    pub(super) fn note_failed_successor(&mut self, error: Error) {
        if let Self::Up { successor_failure, .. } = self {
            *successor_failure = Some(error);
        }
    }

    pub(super) fn sender(&self) -> Option<Arc<Sender>> {
        if let Self::Up { sender, .. } = self { Some(Arc::clone(sender)) } else { None }
    }

    /// Describes what is wrong with the link, if anything is. The text begins with the member's name.
    pub(super) fn failure(&self, member: &NodeId) -> Option<String> {
        match self {
            Self::New { .. } => Some(format!("{member}: it has not answered yet")),
            Self::Up { successor_failure, .. } => Some(format!(
                "{}; only an earlier connection still works",
                successor_failure.as_ref()?.text()
            )),
            Self::Down(error) => Some(error.text().to_owned()),
        }
    }
}
