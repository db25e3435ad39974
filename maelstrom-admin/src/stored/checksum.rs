//! The checksum of a JSON value. Members of different releases compare it, so it must never change.
//!
//! A network may encode a message anew, as Maelstrom does. So the checksum ignores white space, escapes, the order of fields and the
//! notation of numbers. It reads the text itself, because the features of `serde_json` change what a visitor sees of a number.

use maelstrom::driver_api::RawJson;

/// A list or an object that is being read.
#[derive(Default)]
struct Level {
    is_object: bool,
    /// The checksum of a list so far, or of an object's current field.
    chain: u32,
    /// The sum over an object's earlier fields. A sum has no order.
    sum: u32,
}

/// Continues a running checksum with a value.
pub(super) fn checksum(before: Option<u32>, value: RawJson<'_>) -> u32 {
    let mut level = Level { chain: before.unwrap_or(0), ..Level::default() };
    let mut outer = Vec::new();
    let mut rest = value.get();

    while let Some(first) = rest.bytes().next() {
        let token;
        (token, rest) = rest.split_at(token_length(rest));

        match first {
            b'[' | b'{' => outer
                .push(std::mem::replace(&mut level, Level { is_object: first == b'{', ..Level::default() })),
            b']' | b'}' => {
                let inner = std::mem::replace(&mut level, outer.pop().expect("a raw value is valid JSON"));
                level.add(first, &inner.sum.wrapping_add(inner.chain).to_le_bytes());
            }
            b',' if level.is_object => level.sum = level.sum.wrapping_add(std::mem::take(&mut level.chain)),
            b'"' if token.contains('\\') => {
                level.add(first, serde_json::from_str::<String>(token).unwrap_or_default().as_bytes());
            }
            b'"' => level.add(first, &token.as_bytes()[1..token.len() - 1]),
            // Adding zero drops the sign of a negative zero.
            b'-' | b'0'..=b'9' => level.add(b'0', &(token.parse().unwrap_or(0.0) + 0.0_f64).to_le_bytes()),
            b't' | b'f' | b'n' => level.add(first, &[]),
            _ => {}
        }
    }
    level.chain
}

impl Level {
    fn add(&mut self, tag: u8, bytes: &[u8]) {
        let mut hasher = crc32fast::Hasher::new_with_initial(self.chain);
        hasher.update(&[tag]);
        hasher.update(bytes);

        // A CRC is linear, so without this mixing two changes could cancel each other.
        self.chain = hasher.finalize().wrapping_mul(0x9e37_79b1).rotate_left(15);
    }
}

fn token_length(text: &str) -> usize {
    if !text.starts_with('"') {
        let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"+-.".contains(byte);
        return text.bytes().take_while(is_in_word).count().max(1);
    }

    let bytes = text.as_bytes();
    let mut end = 1;
    while bytes[end] != b'"' {
        end += if bytes[end] == b'\\' { 2 } else { 1 };
    }
    end + 1
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    fn of(text: &str) -> u32 {
        super::checksum(Some(7), serde_json::from_str(text).unwrap())
    }

    #[test]
    fn the_encoding_does_not_count() {
        let plain = r#"[{"a":[1,-0.0,1e10],"ä\\":"/\""},true,null]"#;
        let other = r#"[ {"\u00e4\u005c": "\/\u0022", "a": [1.0, 0, 1.0E+10]}, true, null ]"#;

        assert_eq!([of(plain), of(other)], [2_882_108_522; 2]);
    }

    #[test]
    fn different_values_differ() {
        let atoms = ["0", "1", r#""""#, r#""1""#, "true", "false", "null", "[]", "{}"];
        let shapes = ["[X,Y]", "[[X],Y]", "[X,[Y]]", "[[X,Y]]", r#"{"a":X,"b":Y}"#, r#"{"a":{"b":X},"b":Y}"#];

        let mut seen = BTreeSet::new();
        for shape in shapes {
            for (x, y) in atoms.iter().flat_map(|x| atoms.map(|y| (x, y))) {
                let text = shape.replace('X', x).replace('Y', y);
                assert!(seen.insert(of(&text)), "{text}");
            }
        }
    }
}
