//! The wire format of the frames that a connection carries. Numbers are big-endian.
//!
//! | Bytes | Content |
//! | --- | --- |
//! | 4 | the length of all that follows |
//! | 1 | the [`Kind`] |
//! | 8 | an id, which the reply repeats |
//! | 1 | the length of the name |
//! | | the name, and then the payload |

use std::io;

use bytes::{Buf, Bytes, BytesMut};
use maelstrom::{Error, Result};
use tokio_util::codec::Decoder;

/// The maximum size of a frame whose read buffer is reused. The buffer of a longer frame is freed, since an idle connection would
/// otherwise keep it.
const MAX_REUSED_BYTES: usize = 64 << 10;
const LENGTH_BYTES: usize = 4;
const FIXED_BYTES: usize = 10;
pub(super) const MAX_HEAD_BYTES: usize = FIXED_BYTES + u8::MAX as usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The first frame of each side. Its id is the version.
    Hello = 0,
    /// Sent instead of the hello by a host that refuses the connection. The payload is an error.
    Refusal = 1,
    Ping = 2,
    Reply = 3,
    /// A client's request. The frame's name is the message type.
    Request = 4,
    Discovery = 5,
    StatusPoll = 6,
    /// An operator's request. The frame's name is the operation.
    Operation = 7,
    /// A line from one node to another.
    Line = 8,
    /// A reply to the client of another host. Its name is the inbox.
    Relay = 9,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Frame {
    pub(super) kind: Kind,
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) payload: Bytes,
}

/// A decoder of length-prefixed frames. Unlike `LengthDelimitedCodec`, it allocates memory only for bytes that have arrived, since
/// a peer can announce any length at no cost.
pub(super) struct FrameDecoder {
    pub(super) max_bytes: usize,
}

impl Decoder for FrameDecoder {
    type Item = Result<Frame>;
    type Error = io::Error;

    fn decode(&mut self, buffer: &mut BytesMut) -> io::Result<Option<Result<Frame>>> {
        let Some((length, rest)) = buffer.split_first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
        let length = u32::from_be_bytes(*length) as usize;

        if length > self.max_bytes {
            let text = format!("it has sent a frame of over {} KiB", self.max_bytes >> 10);
            return Ok(Some(Err(Error::malformed_request(text))));
        }
        if rest.len() < length {
            return Ok(None);
        }

        buffer.advance(LENGTH_BYTES);
        let bytes = buffer.split_to(length).freeze();

        if length > MAX_REUSED_BYTES {
            *buffer = BytesMut::from(&buffer[..]);
        }
        Ok(Some(Frame::read(bytes)))
    }
}

impl Kind {
    pub(super) const ALL: [Self; 10] = {
        use Kind::*;
        [Hello, Refusal, Ping, Reply, Request, Discovery, StatusPoll, Operation, Line, Relay]
    };
}

impl Frame {
    pub(super) fn new(kind: Kind, id: u64, payload: impl Into<Bytes>) -> Self {
        Self { kind, id, name: String::new(), payload: payload.into() }
    }

    pub(super) fn named(self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self }
    }

    /// Reads what follows the length.
    fn read(mut bytes: Bytes) -> Result<Self> {
        let mut read = || {
            let kind = *Kind::ALL.get(usize::from(bytes.try_get_u8().ok()?))?;
            let id = bytes.try_get_u64().ok()?;
            let length = usize::from(bytes.try_get_u8().ok()?);
            let name = str::from_utf8(bytes.get(..length)?).ok()?.to_owned();

            Some(Self { kind, id, name, payload: bytes.slice(length..) })
        };
        read().ok_or_else(|| Error::malformed_request("it has sent a malformed frame"))
    }

    /// Returns all that comes before the payload.
    pub(super) fn head(&self) -> Result<Vec<u8>> {
        let name_length = u8::try_from(self.name.len())
            .map_err(|_| Error::malformed_request("a name can have 255 bytes"))?;
        let length = u32::try_from(FIXED_BYTES + self.name.len() + self.payload.len())
            .map_err(Error::malformed_request)?;

        Ok([
            &length.to_be_bytes()[..],
            &[self.kind as u8],
            &self.id.to_be_bytes(),
            &[name_length],
            self.name.as_bytes(),
        ]
        .concat())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_read_from_any_pieces_and_a_length_reserves_nothing() -> Result<()> {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut decoder = FrameDecoder { max_bytes: 1 << 20 };
        let frames: Vec<_> =
            (0..100).map(|id| Frame::new(Kind::Line, id, vec![7; 1 << rng.u8(..20)])).collect();

        let mut stream = BytesMut::new();
        for frame in &frames {
            stream.extend_from_slice(&frame.head()?);
            stream.extend_from_slice(&frame.payload);
        }

        let mut buffer = BytesMut::new();
        let mut received = Vec::new();
        while !stream.is_empty() {
            buffer.extend_from_slice(&stream.split_to(stream.len().min(1 << rng.u8(..16))));
            let capacity = buffer.capacity();

            while let Some(frame) = decoder.decode(&mut buffer)? {
                received.push(frame?);
            }
            assert!(buffer.capacity() <= capacity);
        }
        assert_eq!(received, frames);
        Ok(())
    }
}
