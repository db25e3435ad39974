//! Handles the output of nodes: messages, invalid lines, and logs.

use std::time::Duration;

use super::{MAX_FINAL_READS, NodeSlot, ProcessBackend};
use crate::{
    harness::detectors::mistakes::{InvalidLine, Mistake, shown_name},
    programs::process::{
        envelope::{self, NodeMessage},
        lines::{Fill, Line, excerpt},
    },
    timed::cluster::Cluster,
};

impl ProcessBackend<'_, '_> {
    /// Reads a chunk of a node's stdout, and sends the messages in it.
    pub(super) fn read_output(&mut self, node: usize) -> Fill {
        let fill = self.nodes[node].process.read_output();
        // Read after the output, so that a message is not sent before the node wrote it.
        let now = self.start.elapsed();
        let NodeSlot { process, is_within_object, .. } = &mut self.nodes[node];
        let mut has_sent_to_node = false;

        while let Some(line) = process.next_line() {
            let (message, line) = match line {
                Line::TooLong(line) => (Err(envelope::overlong(line)), line),
                Line::Whole(line) => (envelope::read(line), line),
            };

            match message {
                Ok(message) => {
                    *is_within_object = false;
                    send(&mut self.cluster, now, node, &message, line);

                    if let Some(dest) = receiving_node(&self.cluster, &message) {
                        has_sent_to_node = true;
                        self.cluster.check_peer_message(node, dest, &message.line);
                    }
                }
                // The first line of an indented message is reported for all of them.
                Err(_) if *is_within_object => *is_within_object = !line.starts_with(b"}"),
                Err(wrong) => {
                    *is_within_object = wrong == InvalidLine::Unfinished;
                    self.cluster.invalid_line(now, node, &wrong, &excerpt(line));
                }
            }
        }

        // A node that talks to others before it has answered its `init` may need their replies for that.
        if has_sent_to_node {
            self.release(node);
        }
        if fill == Fill::End {
            self.check_exits_soon();
        }
        fill
    }

    pub(super) fn read_errors(&mut self, node: usize) -> Fill {
        let process = &mut self.nodes[node].process;
        let watch = |line: &[u8]| self.cluster.watch_log(node, &String::from_utf8_lossy(line));
        process.read_errors_with(watch).unwrap_or_else(|error| {
            let name = &process.name;
            self.cluster
                .recording
                .remark(format!("the log of {name} is incomplete, since it could not be written: {error}"));
            Fill::Nothing
        })
    }

    pub(super) fn read_remaining_output(&mut self, node: usize) {
        for _ in 0..MAX_FINAL_READS {
            let output = self.read_output(node);
            let errors = self.read_errors(node);
            if !matches!((output, errors), (Fill::Bytes(_), _) | (_, Fill::Bytes(_))) {
                break;
            }
        }
    }
}

fn receiving_node(cluster: &Cluster<'_>, message: &NodeMessage<'_>) -> Option<usize> {
    let dest = cluster.network().find(&message.dest)?;
    cluster.network().is_node(dest).then_some(dest.0)
}

/// Sends the message in a line of a node, unless its `src` does not exist.
fn send(cluster: &mut Cluster<'_>, now: Duration, node: usize, message: &NodeMessage<'_>, line: &[u8]) {
    let src = &*message.src;
    if src != cluster.config.nodes[node] {
        if !cluster.spoofed_source(node, src) {
            return cluster.invalid_line(
                now,
                node,
                &InvalidLine::UnknownSource(shown_name(src)),
                &excerpt(line),
            );
        }
        cluster.check_for_unswapped_reply(now, node, src, &message.line);
    }

    cluster.sent(now, node, &message.dest, &message.line, None);

    if message.is_followed {
        let description = "wrote several messages in one line, of which only the first counts";
        let fix = "write each message together with its newline, under a lock if there are threads";
        cluster.mistake(Mistake::new(node, description, fix).with_line(&excerpt(line)));
    }
}
