//! Reads input on a second thread, for systems that can't poll a pipe. Its test runs on all systems.

use std::{
    io::{self, BufRead, BufReader, Read},
    sync::mpsc::{Receiver, SyncSender, sync_channel},
    thread,
    time::Duration,
};

use super::event_loop::{EventLoop, Input};
use crate::base::{
    error::{Error, Result},
    limits::MAX_LINE_BYTES,
};

/// The capacity of the channel from the reading thread. It limits how far that thread reads ahead, and so how
/// many lines share one fsync.
const MAX_EVENTS: usize = 16;

pub(super) struct ThreadedInput {
    events: Receiver<Event>,
    sender: SyncSender<Event>,
}

enum Event {
    Line(Vec<u8>),
    Wake,
    End(io::Result<()>),
}

impl ThreadedInput {
    pub(super) fn new(source: impl Read + Send + 'static) -> Result<Self> {
        let (sender, events) = sync_channel(MAX_EVENTS);
        let input = Self { events, sender: sender.clone() };

        thread::Builder::new().name("stdin".to_owned()).spawn(move || {
            let result = read_lines(BufReader::new(source), &sender);
            let _ = sender.send(Event::End(result));
        })?;
        Ok(input)
    }

    pub(super) fn waker(&self) -> impl Fn() + Send + Sync + 'static {
        let sender = self.sender.clone();

        // If the channel is full, the node's thread wakes anyway.
        move || drop(sender.try_send(Event::Wake))
    }
}

impl Input for ThreadedInput {
    fn feed(&mut self, node: &mut EventLoop) -> Result<bool> {
        let first = self.events.recv_timeout(node.timeout().unwrap_or(Duration::MAX));
        node.resume();

        for event in first.into_iter().chain(self.events.try_iter()).take(MAX_EVENTS) {
            match event {
                Event::Line(line) => node.receive(&line)?,
                Event::Wake => {}
                Event::End(Ok(())) => node.end_input(),
                Event::End(Err(error)) => return Err(Error::from(error).context("reading standard input")),
            }
        }
        Ok(true)
    }
}

/// Sends lines until the input or the node ends. Of a line beyond the limit it sends enough for the engine to refuse it.
fn read_lines(mut source: impl BufRead, sender: &SyncSender<Event>) -> io::Result<()> {
    loop {
        let mut line = Vec::new();
        source.by_ref().take(MAX_LINE_BYTES as u64 + 1).read_until(b'\n', &mut line)?;
        let is_cut = line.len() > MAX_LINE_BYTES && !line.ends_with(b"\n");

        if line.is_empty() || sender.send(Event::Line(line)).is_err() {
            return Ok(());
        }
        if is_cut {
            source.skip_until(b'\n')?;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{io::Cursor, sync::mpsc::channel};

    use super::*;
    use crate::{
        Context,
        engine::{EngineOptions, Output},
        node::any_node::UnstartedNode,
    };

    #[derive(Default)]
    struct Sleeper;

    #[maelstrom::node]
    impl Sleeper {
        #[rpc]
        async fn nap(ctx: &Context<Self>) {
            ctx.sleep(Duration::from_millis(1)).await;
        }
    }

    #[test]
    fn every_line_within_the_limit_is_answered_before_the_end() {
        let init =
            r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#;
        let nap = r#"{"src":"c1","dest":"n1","body":{"type":"nap","msg_id":2}}"#;
        let too_long = "x".repeat(MAX_LINE_BYTES + 1) + nap;
        let text = [init, &too_long, &[nap; 100].join("\r\n")].join("\n");

        let mut input = ThreadedInput::new(Cursor::new(text)).unwrap();
        let options = EngineOptions::new(0).waker(input.waker());
        let (sender, counts) = channel();
        let count = Box::new(move |output: &Output| sender.send(output.lines.len()).unwrap());
        let node = EventLoop::new(UnstartedNode::new::<Sleeper>(()), options, None, count).unwrap();
        node.run(&mut input).unwrap();

        assert_eq!(counts.iter().sum::<usize>(), 101);
    }
}
