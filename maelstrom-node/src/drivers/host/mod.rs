//! Runs a node on a thread of your own program, with durable storage and timers. It needs no async runtime.
//!
//! This program prints a higher ticket number each time it runs:
//!
//! ```no_run
//! use maelstrom::{
//!     Durable, Result,
//!     host::{Host, HostOptions},
//! };
//!
//! #[derive(Default)]
//! struct Tickets {
//!     last: Durable<u64>,
//! }
//!
//! #[maelstrom::node(atomic, durable(last))]
//! impl Tickets {
//!     #[rpc(reply(number))]
//!     fn draw(&mut self) -> u64 {
//!         *self.last += 1;
//!         *self.last
//!     }
//! }
//!
//! fn main() -> Result<()> {
//!     let host = Host::<Tickets>::start(HostOptions::new("n1", "data"))?;
//!     let number = host.client().call(async |tickets| tickets.draw().await).wait()?;
//!
//!     println!("ticket {number}");
//!     host.stop()
//! }
//! ```
//!
//! In async code, write `.await` in place of `.wait()`. To connect several hosts, use [`HostOptions::cluster`]. To do all I/O yourself, use
//! an [`Engine`](crate::engine::Engine).

// Other threads reach the node only through `inbox`. On its `thread`, the `caller` runs the calls of each `client`,
// and the `wiring` routes all lines.

mod caller;
mod client;
mod ending;
mod inbox;
mod options;
mod thread;
mod wiring;

use std::{fmt, marker::PhantomData};

use self::thread::HostThread;
pub use self::{
    client::{HostCall, HostClient},
    inbox::Inbox,
    options::HostOptions,
};
use crate::{
    base::error::Result,
    node::{
        any_node::UnstartedNode,
        definition::{NoConfig, Node},
        protocol::Protocol,
    },
};

/// A node that runs on its own thread. Dropping it is like [`stop`](Self::stop).
///
/// As in a [program](crate::run), no message leaves before the writes that precede it are durable, a handler's panic
/// becomes error 13, and a failure of the disk ends the node. Log lines go to stderr. Unlike a program, a host leaves the
/// standard streams and the global logger as they are.
#[must_use = "the node stops when its host is dropped"]
pub struct Host<N> {
    thread: HostThread,
    node: PhantomData<fn() -> N>,
}

impl<N: Node> Host<N> {
    /// Recovers the node's storage, and runs its `#[init]`.
    ///
    /// An `async` `#[init]` may need messages from the [`inbox`](Self::inbox), so it continues after this
    /// function has returned. Requests wait until it completes.
    ///
    /// # Errors
    /// If `#[init]` fails at once, or the directory is in use, damaged, not writable, or belongs to another node. Code 12 if the
    /// [list of nodes](HostOptions::cluster) is wrong.
    pub fn start(options: HostOptions) -> Result<Self>
    where
        N::Config: NoConfig + Send,
    {
        Self::start_with(NoConfig::none(), options)
    }

    /// Like [`start`](Self::start), with a configuration for the node's `#[init]` handler.
    ///
    /// # Errors
    /// See [`start`](Self::start).
    pub fn start_with(config: N::Config, options: HostOptions) -> Result<Self>
    where
        N::Config: Send,
    {
        let thread = HostThread::start(Box::new(|| UnstartedNode::new::<N>(config)), options)?;
        Ok(Self { thread, node: PhantomData })
    }

    /// Returns a typed client, for any thread.
    pub fn client(&self) -> HostClient<N> {
        self.client_as()
    }

    /// Returns a client for one of the node's [protocols](macro@crate::protocol): `host.client_as::<dyn Kv>()`.
    pub fn client_as<P: Protocol + ?Sized>(&self) -> HostClient<P> {
        HostClient::new(self.inbox())
    }

    /// Returns the inbox to which your transport delivers the messages of other nodes.
    pub fn inbox(&self) -> Inbox {
        self.thread.inbox.clone()
    }

    /// Stops the node: handles the queued input, runs `#[shutdown]`, and unlocks the directory. Pending
    /// handlers get one more second.
    ///
    /// Before `#[shutdown]`, the node also handles its messages to itself. If these keep causing further messages, the node gives up after
    /// a second.
    ///
    /// # Errors
    /// The error of `#[shutdown]`, or the error with which the node had already ended.
    pub fn stop(self) -> Result<()> {
        self.thread.inbox.stop();
        self.join()
    }

    /// Returns a future that completes when the node has ended. Await it, or [`wait`](HostCall::wait) for it, on any thread. It does not
    /// borrow the host, which you can still stop.
    ///
    /// It yields the same result as [`stop`](Self::stop) or [`join`](Self::join), after the directory is unlocked. A server should exit
    /// then, so that its supervisor restarts it.
    pub fn ended(&self) -> HostCall<()> {
        HostCall(Ok(self.thread.ending.watch()))
    }

    /// Blocks for as long as the node runs. To be able to stop it meanwhile, use [`ended`](Self::ended).
    ///
    /// # Errors
    /// The error that has ended the node: a failure of the disk or of an `async` `#[init]`, or a panic of the
    /// [function that sends its messages](HostOptions::cluster).
    pub fn join(mut self) -> Result<()> {
        self.thread.join()
    }
}

impl<N> fmt::Debug for Host<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Host").finish_non_exhaustive()
    }
}
