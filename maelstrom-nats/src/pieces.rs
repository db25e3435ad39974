//! Sends a message of a node or an operator in pieces, if it is larger than the server's `max_payload`.
//! Members use smaller pieces.
//!
//! Otherwise it would be dropped at each retry, and one large write would stop a replicated service for good. Each piece has the
//! subject of the message, and the header `Maelstrom-Piece: MESSAGE NUMBER COUNT`. NATS keeps the order of one sender's messages, so a
//! gap means that the message is lost.

use std::collections::VecDeque;

use async_nats::{HeaderMap, Message};
use bytes::Bytes;
use maelstrom::Result;
use maelstrom_host::__private::MAX_LINE_BYTES;

use crate::connection::{Connection, Outgoing};

/// The size of a piece between members. A server considers a sender silent until its message is complete, and
/// passes on nothing of it. Other nodes may have peers whose hosts know no pieces.
pub(crate) const SMALL_PIECE_BYTES: usize = 64 << 10;

const HEADER: &str = "Maelstrom-Piece";
/// The space that each piece reserves for its headers, which count towards `max_payload`.
const HEADER_BYTES: usize = 128;
/// The number of messages that can be incomplete at once. A further one replaces the oldest.
const MAX_INCOMPLETE: usize = 8;

/// Puts messages together again.
#[derive(Default)]
pub(crate) struct Reassembler {
    incomplete: VecDeque<Incomplete>,
}

struct Incomplete {
    message: String,
    pieces: usize,
    payload: Vec<u8>,
}

pub(crate) async fn publish(connection: &Connection, message: Outgoing) -> Result<()> {
    publish_within(connection, message, usize::MAX).await
}

/// Publishes a message, split into pieces if it exceeds `piece_bytes` or the server's limit. All pieces are queued before this
/// returns, so no later message overtakes this one.
pub(crate) async fn publish_within(
    connection: &Connection,
    message: Outgoing,
    piece_bytes: usize,
) -> Result<()> {
    let limit = piece_bytes.min(connection.max_payload());
    if message.payload.len() <= limit {
        return connection.publish(message).await;
    }

    let Outgoing { subject, reply, payload, .. } = message;
    let id = connection.new_inbox();
    let pieces = payload.chunks(limit.saturating_sub(HEADER_BYTES).max(1));
    let count = pieces.len();

    for (number, piece) in pieces.enumerate() {
        let mut headers = HeaderMap::new();
        headers.insert(HEADER, format!("{id} {number} {count}"));

        let (subject, reply, payload) = (subject.clone(), reply.clone(), payload.slice_ref(piece));
        connection.publish(Outgoing { subject, reply, headers: Some(headers), payload }).await?;

        // The replies are signs of life while a slow link works through the queue.
        connection.ping().await;
    }
    Ok(())
}

impl Reassembler {
    /// Returns the payload of a message that is whole, or that this piece completes.
    pub(crate) fn add(&mut self, message: &Message) -> Option<Bytes> {
        match message.headers.as_ref().and_then(|headers| headers.get(HEADER)) {
            Some(header) => self.add_piece(header.as_str(), &message.payload),
            None => Some(message.payload.clone()),
        }
    }

    fn add_piece(&mut self, header: &str, piece: &[u8]) -> Option<Bytes> {
        let mut words = header.split(' ');
        let message = words.next()?;
        let number: usize = words.next()?.parse().ok()?;
        let count: usize = words.next()?.parse().ok()?;

        let mut whole = match self.incomplete.iter().position(|known| known.message == message) {
            Some(position) => self.incomplete.remove(position)?,
            None => Incomplete { message: message.to_owned(), pieces: 0, payload: Vec::new() },
        };
        if number != whole.pieces || whole.payload.len() + piece.len() > MAX_LINE_BYTES {
            return None;
        }

        whole.pieces += 1;
        whole.payload.extend_from_slice(piece);
        if whole.pieces == count {
            return Some(whole.payload.into());
        }

        if self.incomplete.len() == MAX_INCOMPLETE {
            self.incomplete.pop_front();
        }
        self.incomplete.push_back(whole);
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_arrives_if_and_only_if_all_its_pieces_do() {
        // Each bit of `order` says which sender is next, and each of `lost` drops a piece.
        for order in (0..64_u32).filter(|order| order.count_ones() == 3) {
            for lost in 0..64_u32 {
                let mut joiner = Reassembler::default();
                let (mut sent, mut is_whole, mut arrived) = ([0; 2], [true; 2], Vec::new());

                for step in 0..6 {
                    let sender = usize::from(order >> step & 1 == 1);
                    let number = sent[sender];
                    sent[sender] += 1;

                    if lost >> step & 1 == 1 {
                        is_whole[sender] = false;
                    } else {
                        let piece = format!("{sender}{number}");
                        arrived.extend(joiner.add_piece(&format!("{sender} {number} 3"), piece.as_bytes()));
                    }
                }

                arrived.sort();
                let expected =
                    ["000102", "101112"].into_iter().zip(is_whole).filter(|(_, is_whole)| *is_whole);
                assert_eq!(arrived, expected.map(|(text, _)| text).collect::<Vec<_>>());
            }
        }
    }

    #[test]
    fn incomplete_messages_are_bounded() {
        let mut joiner = Reassembler::default();

        for message in 0..100 {
            joiner.add_piece(&format!("{message} 0 2"), b"x");
        }
        assert_eq!(joiner.incomplete.len(), MAX_INCOMPLETE);
    }
}
