//! The thread that runs a hosted node: the same event loop as in a program, reading from an inbox and sending
//! through the user's function.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, OnceLock},
    thread::{self, JoinHandle},
};

use super::{
    HostOptions,
    caller::Caller,
    ending::Ending,
    inbox::Inbox,
    wiring::{Outside, Wiring, log},
};
use crate::{
    base::error::{Error, Result},
    drivers::program::{EventLoop, print_log, production_options},
    engine::Output,
    node::any_node::UnstartedNode,
    storage::SystemDirectory,
};

/// The size of the stack of a main thread on Unix, where the node would run as a program.
const STACK_BYTES: usize = 8 << 20;

/// A function that creates the node on its own thread, since a node need not be `Send`.
type MakeNode = Box<dyn FnOnce() -> UnstartedNode + Send>;

pub(super) struct HostThread {
    pub(super) inbox: Inbox,
    pub(super) ending: Ending,
    /// The handle of the node's thread, or `None` once the thread has been joined.
    handle: Option<JoinHandle<Result<()>>>,
}

impl HostThread {
    pub(super) fn start(node: MakeNode, options: HostOptions) -> Result<Self> {
        let inbox = Inbox::new();
        let ending = Ending::default();
        let has_started = Arc::new(OnceLock::new());

        let builder =
            thread::Builder::new().name(options.id.escape_debug().to_string()).stack_size(STACK_BYTES);
        let handle = builder.spawn({
            let inbox = inbox.clone();
            let ending = ending.clone();
            let has_started = Arc::clone(&has_started);
            move || supervise(node, options, &inbox, &ending, &has_started)
        })?;

        let mut thread = Self { inbox, ending, handle: Some(handle) };
        if !has_started.wait() {
            thread.join()?;
        }
        Ok(thread)
    }

    pub(super) fn join(&mut self) -> Result<()> {
        self.handle.take().map_or(Ok(()), |handle| outcome_of(handle.join()))
    }
}

impl Drop for HostThread {
    fn drop(&mut self) {
        self.inbox.stop();
        // The thread has logged its error.
        let _ = self.join();
    }
}

/// Runs the node, and makes sure that no caller is left waiting, however the node ends.
fn supervise(
    node: MakeNode,
    options: HostOptions,
    inbox: &Inbox,
    ending: &Ending,
    has_started: &OnceLock<bool>,
) -> Result<()> {
    let id = options.id.clone();
    let outcome = outcome_of(catch_unwind(AssertUnwindSafe(|| {
        let (event_loop, mut wiring) = initialize(node(), options, inbox)?;
        has_started.get_or_init(|| true);
        event_loop.run(&mut wiring)
    })));

    // `start` returns an earlier error.
    if *has_started.get_or_init(|| false)
        && let Err(error) = &outcome
    {
        let reason = format!("the node has ended: {}", error.text());
        inbox.fail(&reason);
        log(&id, reason);
    }

    ending.announce(&outcome);
    outcome
}

fn initialize(node: UnstartedNode, options: HostOptions, inbox: &Inbox) -> Result<(EventLoop, Wiring)> {
    options.check_node_ids()?;

    let directory = SystemDirectory::lock(&options.data, "the data")?;
    let caller = Caller::new(&options.id, inbox)?;
    let init = options.init(&caller.id);

    let wiring = Wiring::new(options.id, inbox.clone(), caller);
    let mut outside = Outside::new(options.outgoing);
    let way_out = wiring.clone();
    let send = Box::new(move |output: &Output| way_out.send(output, &mut outside));
    let engine_options = production_options()?.waker(inbox.waker()).log(print_log);

    let mut event_loop = EventLoop::new(node, engine_options, Some(directory), send)?;
    event_loop.receive(init.as_bytes())?;
    event_loop.flush()?;

    match (event_loop.engine().id(), event_loop.engine().outcome()) {
        (None, _) => Err(Error::malformed_request("the ids of the nodes are too long")),
        (_, Some(Err(error))) => Err(error.clone()),
        _ => Ok((event_loop, wiring)),
    }
}

fn outcome_of(caught: thread::Result<Result<()>>) -> Result<()> {
    caught.unwrap_or_else(|_| Err(Error::crash("the node's thread panicked outside of a handler")))
}
