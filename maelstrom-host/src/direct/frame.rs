//! The unit of a connection. Numbers are big-endian.
//!
//! | Bytes | Content |
//! | --- | --- |
//! | 4 | the length of all that follows |
//! | 1 | the [`Kind`] |
//! | 8 | an id, which the reply repeats |
//! | 1 | the length of the name |
//! | | the name, and then the payload |

use bytes::{Buf, Bytes};
use maelstrom::{Error, Result};

const FIXED_BYTES: usize = 10;
pub(super) const MAX_HEAD_BYTES: usize = FIXED_BYTES + u8::MAX as usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The first frame of each side. Its id is the version.
    Hello = 0,
    /// It stands in for the hello of a host that accepts no connection. Its payload is an error.
    Refusal = 1,
    Ping = 2,
    Reply = 3,
    /// Its name is the type.
    Request = 4,
    Discovery = 5,
    StatusPoll = 6,
    /// Its name is the operation.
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
    pub(super) fn read(mut bytes: Bytes) -> Result<Self> {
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
