//! Common formats of texts, for the types and the handlers that refuse a plain letter.

/// Patterns, and the words in a field's name that suggest them. `*`, `^` and `?` stand for a letter, a capital and a digit.
const FORMATS: [(&[&str], &[&str]); 20] = [
    (&["*"], &[]),
    (&["*@example.org"], &["email", "mail"]),
    (&["/*", "/*", "/*/*"], &["path", "folder", "dir", "directory"]),
    (&["https://example.org/*"], &["url", "uri", "link"]),
    (&["2024-01-0?"], &["date", "day"]),
    (&["2024-01-0?T12:00:00Z"], &["timestamp"]),
    (&["00000000-0000-4000-8000-00000000000?"], &["uuid"]),
    (&["01HK153X00000000000000000?"], &["ulid"]),
    (&["1.?.0"], &["version"]),
    (&["*.*", "*"], &["topic", "subject", "domain", "host"]),
    (&["AB^"], &["currency", "code"]),
    (&["A^"], &["country"]),
    (&["ABC-000?"], &["sku"]),
    (&["abcdefg*"], &["password", "secret"]),
    (&["100?", "?"], &["number", "pin"]),
    (&["+1202555010?"], &["phone"]),
    (&["192.0.2.?"], &["ip"]),
    (&["192.0.2.?:80"], &["socket", "addr"]),
    (&["000000000000000000000000000000000000000000000000000000000000000?"], &["hash", "digest"]),
    (&["?s"], &["duration"]),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Format(usize);

impl Format {
    pub(super) const LETTER: Self = Self(0);

    pub(super) fn all() -> impl Iterator<Item = Self> {
        (0..FORMATS.len()).map(Self)
    }

    pub(super) fn patterns(self) -> &'static [&'static str] {
        FORMATS[self.0].0
    }

    pub(super) fn names(self) -> &'static [&'static str] {
        FORMATS[self.0].1
    }

    pub(super) fn sample(self) -> String {
        fill(self.patterns()[0], || 0)
    }
}

/// Returns a text of a pattern. `choose` returns which letter or digit comes next, from 0.
pub(super) fn fill(pattern: &str, mut choose: impl FnMut() -> usize) -> String {
    let mut one_of = |signs: &[u8]| char::from(signs[choose() % signs.len()]);

    let filled = pattern.chars().map(|sign| match sign {
        '*' => one_of(b"abcdefghijkl"),
        '^' => one_of(b"ABCDEFGHIJKL"),
        '?' => one_of(b"123456789"),
        _ => sign,
    });
    filled.collect()
}
