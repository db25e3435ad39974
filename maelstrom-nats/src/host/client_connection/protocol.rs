//! Parses the NATS protocol as a server sends it. Only the server's own blanks, line feeds and sizes delimit
//! items, so no bytes from a client can break the connection. Headers are skipped unread.

use std::{io, time::Duration};

use async_nats::{Message, Subject};
use bytes::{Bytes, BytesMut};
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    time::timeout,
};

pub(super) const BUFFER_BYTES: usize = 64 << 10;
/// The maximum length of a protocol line. It is far beyond a server's limit for subjects, which is 4 KiB by default.
const MAX_CONTROL_LINE_BYTES: usize = 1 << 20;
/// The time without a received byte after which the connection counts as broken. The members' connection notices a failed server
/// sooner.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Reader<R> {
    stream: R,
    buffer: BytesMut,
}

pub(super) enum Operation {
    /// The server's description of itself, as JSON.
    Info(Bytes),
    /// A message. In its subjects, U+FFFD stands for bytes that are not UTF-8.
    Message(Message),
    Error(String),
    Ping,
    Pong,
}

/// An error after which the server keeps the connection. The protocol has no codes, but fixes these texts.
pub(in crate::host) enum Violation {
    Publication(String),
    Subscription(String),
    TooManySubscriptions,
}

impl Violation {
    pub(in crate::host) fn read(error: &str) -> Option<Self> {
        let mut parts = error.trim_matches('\'').split('"');

        match (parts.next()?, parts.next().map(str::to_owned)) {
            ("Permissions Violation for Publish to ", subject) => subject.map(Self::Publication),
            ("Permissions Violation for Subscription to ", subject) => subject.map(Self::Subscription),
            ("maximum subscriptions exceeded", _) => Some(Self::TooManySubscriptions),
            _ => None,
        }
    }
}

impl<R: AsyncRead + Unpin> Reader<R> {
    pub(super) fn new(stream: R) -> Self {
        Self { stream, buffer: BytesMut::new() }
    }

    /// Reads the server's next operation. This is not cancel safe: dropping the future may lose a part of a message.
    pub(super) async fn next(&mut self) -> io::Result<Operation> {
        let line = self.line().await?;
        let words: Vec<&[u8]> = line.trim_ascii_end().split(|byte| *byte == b' ').collect();

        match words[..] {
            [b"MSG", subject, _, ref reply @ .., size] => {
                self.message(subject, reply, 0, number(size)?).await
            }
            [b"HMSG", subject, _, ref reply @ .., headers, size] => {
                self.message(subject, reply, number(headers)?, number(size)?).await
            }
            [b"PING"] => Ok(Operation::Ping),
            [b"PONG"] => Ok(Operation::Pong),
            [name @ b"INFO", ..] => Ok(Operation::Info(line.slice(name.len()..))),
            [name @ b"-ERR", ..] => {
                Ok(Operation::Error(String::from_utf8_lossy(line[name.len()..].trim_ascii()).into_owned()))
            }
            _ => Err(invalid("an unknown operation")),
        }
    }

    /// Reads the content of a `MSG` or `HMSG` operation. `size` includes the headers.
    async fn message(
        &mut self,
        subject: &[u8],
        reply: &[&[u8]],
        header_bytes: usize,
        size: usize,
    ) -> io::Result<Operation> {
        let end = size.saturating_add("\r\n".len());
        while self.buffer.len() < end {
            self.fill().await?;
        }

        let text = |bytes: &[u8]| Subject::from(String::from_utf8_lossy(bytes).into_owned());
        Ok(Operation::Message(Message {
            subject: text(subject),
            reply: reply.first().copied().map(text),
            payload: self.buffer.split_to(end).freeze().slice(header_bytes.min(size)..size),
            headers: None,
            status: None,
            description: None,
            length: size,
        }))
    }

    async fn line(&mut self) -> io::Result<Bytes> {
        loop {
            if let Some(end) = self.buffer.iter().position(|byte| *byte == b'\n') {
                return Ok(self.buffer.split_to(end + 1).freeze());
            }
            if self.buffer.len() > MAX_CONTROL_LINE_BYTES {
                return Err(invalid("a line without an end"));
            }
            self.fill().await?;
        }
    }

    async fn fill(&mut self) -> io::Result<()> {
        self.buffer.reserve(BUFFER_BYTES);

        match timeout(READ_TIMEOUT, self.stream.read_buf(&mut self.buffer)).await?? {
            0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the server has closed it")),
            _ => Ok(()),
        }
    }
}

pub(super) fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("the server has sent {what}"))
}

fn number(word: &[u8]) -> io::Result<usize> {
    let number = str::from_utf8(word).ok().and_then(|word| word.parse().ok());
    number.ok_or_else(|| invalid("a size that is no number"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn messages_are_the_same_wherever_a_read_ends() {
        let input = b"HMSG a\xc2\xa01 2 3 9\r\n\xff\r\nPING\r\n\r\nMSG \xff\r 1 r\x0c 0\r\n\r\nPONG\r\n";

        for position in 0..input.len() {
            let (first, second) = input.split_at(position);
            let mut reader = Reader::new(first.chain(second));

            for expected in [("a\u{a0}1", None, &b"PING\r\n"[..]), ("\u{fffd}\r", Some("r\x0c"), b"")] {
                let Ok(Operation::Message(message)) = reader.next().await else { panic!("at {position}") };
                assert_eq!((&*message.subject, message.reply.as_deref(), &*message.payload), expected);
            }
            assert!(matches!(reader.next().await, Ok(Operation::Pong)));
            assert!(reader.next().await.is_err());
        }
    }
}
