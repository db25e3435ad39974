//! Turns the bytes of a file into text, with `encoding_rs`.
//!
//! `encoding_rs_io` would replace what is malformed by U+FFFD, so two different values could become equal.

use std::{
    io::{self, BufRead, BufReader, Read},
    ops::Range,
};

use encoding_rs::{Decoder, DecoderResult, UTF_8};

const BUFFER_BYTES: usize = 1 << 16;

/// Stands for a malformed sequence. UTF-8 never has this byte.
const MALFORMED: u8 = 0xff;

struct Decoded<R> {
    source: BufReader<R>,
    decoder: Decoder,
    text: Vec<u8>,
    unread: Range<usize>,
    is_at_end: bool,
}

/// Reads UTF-8, or UTF-16 with a byte-order mark, as UTF-8 without a mark. What is malformed stays so, for the parser to refuse.
pub fn decoded(source: impl Read) -> impl BufRead {
    BufReader::new(Decoded {
        source: BufReader::with_capacity(BUFFER_BYTES, source),
        decoder: UTF_8.new_decoder(),
        text: vec![0; BUFFER_BYTES + 1],
        unread: 0..0,
        is_at_end: false,
    })
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, output: &mut [u8]) -> io::Result<usize> {
        while self.unread.is_empty() && !self.is_at_end {
            let bytes = self.source.fill_buf()?;
            let is_last = bytes.is_empty();
            let (result, read, written) = self.decoder.decode_to_utf8_without_replacement(
                bytes,
                &mut self.text[..BUFFER_BYTES],
                is_last,
            );

            self.source.consume(read);
            self.unread = 0..written;
            self.is_at_end = is_last && result == DecoderResult::InputEmpty;

            if let DecoderResult::Malformed(..) = result {
                self.text[written] = MALFORMED;
                self.unread.end += 1;
            }
        }

        let count = (&self.text[self.unread.clone()]).read(output)?;
        self.unread.start += count;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Decodes the bytes, and checks that the result is the same wherever the input is split.
    fn decode(bytes: &[u8]) -> Vec<u8> {
        let read = |(first, second): (&[u8], &[u8])| {
            let mut text = Vec::new();
            decoded(first.chain(second)).read_to_end(&mut text).unwrap();
            text
        };

        let whole = read((bytes, &[]));
        for place in 0..bytes.len() {
            assert_eq!(read(bytes.split_at(place)), whole, "{place}");
        }
        whole
    }

    #[test]
    fn a_byte_order_mark_selects_the_encoding() {
        for bytes in [
            &b"a\xe2\x86\x92"[..],
            b"\xef\xbb\xbfa\xe2\x86\x92",
            b"\xff\xfea\0\x92\x21",
            b"\xfe\xff\0a\x21\x92",
        ] {
            assert_eq!(decode(bytes), "a→".as_bytes());
        }
    }

    #[test]
    fn what_is_malformed_stays_malformed() {
        for bytes in [&b"a\xf6b"[..], b"\xef\xbb\xbfa\xf6b", b"\xff\xfea\0\0\xd8b\0", b"\xfe\xff\0a\xdc\0\0b"]
        {
            assert_eq!(decode(bytes), b"a\xffb");
        }
        for cut_off in [&b"a\xe2\x86"[..], b"\xff\xfea\0b"] {
            assert_eq!(decode(cut_off), b"a\xff");
        }
    }
}
