//! Over HTTP, a request may have only the fields that its handler knows.
//!
//! A server checks the top level with the names that the node has declared, so also a one-way message gets its refusal. Only the node's types
//! know the nested fields, and a failover can take a retry to another program. So the server also marks each request, with [`FROM_HTTP`] or
//! [`HTTP_MARK`], and the node checks again. An unknown field that is `null` holds no data, so it is accepted.

use crate::{
    base::{
        error::{Error, Result},
        limits::shortened,
        wire::RawPayload,
    },
    storage::unknown_fields::{Comparison, Defaults, RoundTrip, Schema, Unknown, UnknownKind},
};

/// The field that marks a `$once` message (a request with an idempotency key) as having come over HTTP. The field is outside the
/// wrapped request, so it does not affect the request's digest or reach a flattened map, and older nodes ignore it.
pub(crate) const FROM_HTTP: &str = "http";

/// The field that marks a request without an idempotency key as having come over HTTP. The engine removes the field. An older
/// node would pass it to a flattened map, so a node declares this name to say that it supports the field.
pub const HTTP_MARK: &str = "$http";

/// What precedes the JSON of a flattened struct's name among the known fields. That name is the value of the struct's tag, whose key serde does
/// not declare.
pub(crate) const TAG_PREFIX: &str = "$tag=";

/// Fails if a request has a field that is not among the known ones.
pub fn check_fields(request: &RawPayload<'_>, known: &[impl AsRef<str>]) -> Result<()> {
    let known_names = || known.iter().map(AsRef::as_ref);
    let is_tag = |value: &str| known_names().any(|known| known.strip_prefix(TAG_PREFIX) == Some(value));

    let Some((name, _)) = request.unknown_fields(known).find(|(_, value)| *value != "null" && !is_tag(value))
    else {
        return Ok(());
    };

    let names = known_names().filter(|known| !known.starts_with(TAG_PREFIX));
    let hint = nearest_hint(name, names).unwrap_or_else(|| ", there are no fields".to_owned());
    Err(unknown_field(request.kind(), name, &hint))
}

/// Fails if a parameter's text has a field that its type does not read. A flattened parameter has an empty `name`.
pub(crate) fn check_nested_fields(kind: &str, name: &str, text: &str, round_trip: RoundTrip) -> Result<()> {
    // The handler reports a value that it can't read.
    let Some(own) = text.contains('{').then(|| round_trip(text).ok()).flatten() else { return Ok(()) };

    // A variant with `#[serde(other)]` is meant to take any name.
    let texts = Comparison { given: text, own: &own, defaults: &Defaults::default() };
    let Some(Unknown { path, kind: unknown }) = Schema::new(round_trip).first_unknown_field(texts) else {
        return Ok(());
    };

    let UnknownKind::Field { missing } = unknown else {
        return Err(Error::malformed_request(format_args!(
            "`{kind}`: the request is too complex to check for unknown fields"
        )));
    };
    let key = path.rsplit('.').next().unwrap_or_default();
    let hint = nearest_hint(key, missing.iter().map(String::as_str)).unwrap_or_default();

    let path = if name.is_empty() { path.strip_prefix('.').unwrap_or(&path) } else { &path };
    Err(unknown_field(kind, &format!("{name}{path}"), &hint))
}

fn nearest_hint<'k>(name: &str, known: impl Iterator<Item = &'k str>) -> Option<String> {
    // That also bounds the time of the comparisons.
    let name = shortened(name);

    known
        .min_by_key(|known| distance(&name, known))
        .map(|nearest| format!(", the nearest known one is `{nearest}`"))
}

fn unknown_field(kind: &str, name: &str, hint: &str) -> Error {
    Error::malformed_request(format_args!("`{kind}`: unknown field `{}`{hint}", shortened(name)))
}

/// Returns the edit distance (optimal string alignment) of two names, ignoring case.
///
/// `strsim` has this function too. But the macro already uses that crate, so each node would compile it a second time.
pub(crate) fn distance(one: &str, other: &str) -> usize {
    let [one, other] = [one, other].map(|name| name.to_lowercase().chars().collect::<Vec<_>>());

    // The distances between all beginnings of the two.
    let row = |i: usize| (i..=i + other.len()).collect::<Vec<_>>();
    let mut table: Vec<_> = (0..=one.len()).map(row).collect();

    for i in 1..=one.len() {
        for j in 1..=other.len() {
            let replaced = table[i - 1][j - 1] + usize::from(one[i - 1] != other[j - 1]);
            table[i][j] = replaced.min(table[i - 1][j] + 1).min(table[i][j - 1] + 1);

            if i > 1 && j > 1 && one[i - 1] == other[j - 2] && one[i - 2] == other[j - 1] {
                table[i][j] = table[i][j].min(table[i - 2][j - 2] + 1);
            }
        }
    }
    table[one.len()][other.len()]
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

    use super::*;
    use crate::base::error::ErrorCode;

    const KNOWN: [&str; 4] = ["item", "count", "customer_id", "größe"];

    fn refusal(field: &str, known: &[&str]) -> Option<String> {
        let json = format!(r#"{{"type":"add","{field}":1}}"#);
        let error = check_fields(&serde_json::from_str(&json).unwrap(), known).err()?;

        assert_eq!(error.code(), ErrorCode::MalformedRequest);
        Some(error.text().to_owned())
    }

    #[test]
    fn a_field_with_one_slip_is_refused_with_the_name_that_was_meant() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);

        for meant in KNOWN.into_iter().cycle().take(2_000) {
            let mut letters: Vec<char> = meant.chars().collect();
            let at = rng.random_range(1..letters.len());

            match rng.random_range(0..5) {
                0 => _ = letters.remove(at),
                1 => letters.insert(at, 'x'),
                2 => letters[at] = 'x',
                3 => letters.swap(at - 1, at),
                _ => letters[0].make_ascii_uppercase(),
            }

            let field = String::from_iter(letters);
            let expected = format!("`add`: unknown field `{field}`, the nearest known one is `{meant}`");
            assert_eq!(refusal(&field, &KNOWN), Some(expected));
        }
    }

    #[test]
    fn known_fields_and_those_of_the_runtime_pass() {
        for field in KNOWN.into_iter().chain(["$value", r"c\u006funt"]) {
            assert_eq!(refusal(field, &KNOWN), None);
        }
    }

    #[test]
    fn a_request_without_fields_has_no_nearest_one() {
        assert_eq!(refusal("item", &[]).unwrap(), "`add`: unknown field `item`, there are no fields");
    }

    #[test]
    fn each_slip_counts_once() {
        let pairs =
            [("", "abc"), ("kitten", "sitting"), ("cuont", "count"), ("userId", "user_id"), ("ab", "")];
        assert_eq!(pairs.map(|(one, other)| distance(one, other)), [3, 3, 1, 1, 2]);
    }
}
