//! Base64 with the standard alphabet, as in section 4 of RFC 4648. It is too little for a crate that every node would link.

use std::fmt;

const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The six bits for which each byte stands, if it is in the alphabet.
const DIGITS: [Option<u8>; 256] = {
    let mut digits = [None; 256];
    let mut digit = 0;
    while digit < 64 {
        digits[ALPHABET[digit as usize] as usize] = Some(digit);
        digit += 1;
    }
    digits
};

/// Why a text is not Base64.
#[derive(Debug)]
pub(super) enum Invalid {
    Character {
        found: char,
        offset: usize,
    },
    /// The last group has a single digit, the wrong padding, or bits that belong to no byte.
    End,
}

/// Writes bytes, with padding.
pub(super) fn encode(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len().div_ceil(3) * 4);

    for group in bytes.chunks(3) {
        let mut word = [0; 4];
        word[1..=group.len()].copy_from_slice(group);
        let bits = u32::from_be_bytes(word);

        for place in 0..4 {
            let digit = (bits >> (18 - 6 * place)) & 63;
            text.push(if place <= group.len() { ALPHABET[digit as usize].into() } else { '=' });
        }
    }
    text
}

/// Reads bytes, with or without padding.
pub(super) fn decode(text: &str) -> Result<Vec<u8>, Invalid> {
    let digits = text.trim_end_matches('=');
    let mut bytes = Vec::with_capacity(digits.len() / 4 * 3 + 2);

    // The bits that make no whole byte yet, and their number.
    let (mut bits, mut count) = (0_u16, 0);
    for (offset, found) in digits.char_indices() {
        let digit =
            DIGITS.get(found as usize).copied().flatten().ok_or(Invalid::Character { found, offset })?;
        bits = bits << 6 | u16::from(digit);
        count += 6;

        if count >= 8 {
            count -= 8;
            bytes.push((bits >> count).to_le_bytes()[0]);
            bits &= (1 << count) - 1;
        }
    }

    let is_padded_right = [digits.len(), digits.len().next_multiple_of(4)].contains(&text.len());
    if count == 6 || bits != 0 || !is_padded_right {
        return Err(Invalid::End);
    }
    Ok(bytes)
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Character { found, offset } => {
                write!(f, "invalid Base64: {found:?} at offset {offset} is not in the standard alphabet")
            }
            Self::End => f.write_str("invalid Base64: it is cut off, or has the wrong padding"),
        }
    }
}
