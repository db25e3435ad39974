//! Common string formats, for the types and the handlers that reject a plain letter.

/// Patterns, and the words in a field's name that suggest them. `*`, `^` and `?` stand for a letter, a capital and a digit, and `%` for a date.
const FORMATS: [(&[&str], &[&str]); 22] = [
    (&["*"], &[]),
    (&["*@example.org"], &["email", "mail"]),
    (&["/*", "/*", "/*/*"], &["path", "folder", "dir", "directory"]),
    (&["https://example.org/*"], &["url", "uri", "link"]),
    (&["%"], &["date", "day"]),
    (&["%T12:00:00Z"], &["timestamp"]),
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
    (&["1?:00", "0?:30"], &[]),
    (&["%T12:00:00"], &[]),
];

/// What follows a literal of the source that may be a prefix.
pub(super) const SUFFIXES: [&str; 8] = ["a", "b", "1", "2", "001", "0001", "0002", "000001"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Format(usize);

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
        fill(self.patterns()[0], || 0).replace('%', "2024-01-01")
    }
}

/// Returns three texts of each pattern that has one or two short groups of letters or digits, and a separator.
pub(super) fn short_texts() -> impl Iterator<Item = String> {
    const GROUPS: [&str; 12] = ["", "*", "^", "?", "a*", "A^", "1?", "ab*", "AB^", "10?", "100?", "10000?"];
    const SEPARATORS: [&str; 8] = ["", "-", "_", ":", ".", "/", " ", "#"];
    const OTHERS: [&str; 3] = ["1?:00:00", "2024-0?", "1000?"];

    let pairs = GROUPS.into_iter().flat_map(|first| GROUPS.map(|second| [first, second]));
    let patterns = pairs.flat_map(|pair| SEPARATORS.map(|separator| pair.join(separator)));

    patterns
        .chain(OTHERS.map(str::to_owned))
        .flat_map(|pattern| [0, 1, 2].map(|choice| fill(&pattern, || choice)))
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
