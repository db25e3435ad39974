//! Recognises the form of a file by its beginning, and walks its entries: one after the other, or in one vector.

use super::{
    colours, edn,
    entries::Entries,
    input::{Input, is_in_line},
    json, text_log,
};
use crate::{checker::format, history::ReadError};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Edn,
    Json,
    Text,
}

/// The vector, list or array around all entries.
#[derive(Clone, Copy)]
struct Vector {
    closer: u8,
    line: usize,
}

/// Reads all entries. Returns the syntax that they had.
pub(super) fn read(input: &mut Input<'_>, entries: &mut Entries) -> Result<Syntax, ReadError> {
    let closer = match skip_between(input, entries)? {
        Some(b'[') => Some(b']'),
        Some(b'(') => Some(b')'),
        _ => None,
    };
    let vector = closer.map(|closer| Vector { closer, line: input.line() });
    if vector.is_some() {
        input.advance(1);
        skip_between(input, entries)?;
    }

    let syntax = syntax(input)?;
    match syntax {
        // The bracket was that of a log line, which does not need it.
        Syntax::Text => text_log::read(input, entries)?,
        Syntax::Edn | Syntax::Json => read_maps(input, syntax, vector, entries).map_err(|error| {
            let is_coloured = colours::are_outside_strings(input.since_last_entry());
            if is_coloured { colours::error(error.line()) } else { error }
        })?,
    }
    Ok(syntax)
}

/// Recognises the syntax by the first entry.
fn syntax(input: &mut Input<'_>) -> Result<Syntax, ReadError> {
    Ok(match input.look_ahead(4096)? {
        [b'{', rest @ ..] if rest.trim_ascii_start().starts_with(b"\"") => Syntax::Json,
        [] | [b'{' | b'#' | b']' | b')', ..] => Syntax::Edn,
        _ => Syntax::Text,
    })
}

fn read_maps(
    input: &mut Input<'_>,
    syntax: Syntax,
    vector: Option<Vector>,
    entries: &mut Entries,
) -> Result<(), ReadError> {
    let mut last_line = 0;

    while let Some(first) = skip_between(input, entries)? {
        if vector.is_some_and(|vector| vector.closer == first) {
            input.advance(1);
            return expect_end(input, entries);
        }

        let is_first_in_line = input.line() > last_line;
        let may_fill_line = is_first_in_line && vector.is_none();

        read_map(input, syntax, may_fill_line, entries).map_err(|error| {
            // A whole history may be on this line.
            if is_first_in_line { error } else { error.in_entry(entries.history.len() + 1) }
        })?;

        input.end_entry();
        last_line = input.line();
    }

    let Some(Vector { closer, line }) = vector else { return Ok(()) };
    let text = format!("the vector from line {line} has no `{}`; is the file cut off?", char::from(closer));
    Err(ReadError::new(last_line.max(line), &text))
}

fn read_map(
    input: &mut Input<'_>,
    syntax: Syntax,
    may_fill_line: bool,
    entries: &mut Entries,
) -> Result<(), ReadError> {
    let line = input.line();

    let entry = match (syntax, input.peek()?) {
        (Syntax::Edn, Some(b'{' | b'#')) => {
            return entries.add_edn(edn::form(input, entries.budget())?, line);
        }
        (Syntax::Json, Some(b'{')) => {
            let entry = if may_fill_line { json::line(input, entries.budget())? } else { None };
            entry.map_or_else(|| json::object(input, entries.budget()), Ok)?
        }
        _ => return Err(no_entry(input, syntax)?),
    };
    entries.add(entry, line)
}

fn expect_end(input: &mut Input<'_>, entries: &Entries) -> Result<(), ReadError> {
    match skip_between(input, entries)? {
        None => Ok(()),
        Some(_) => Err(input.error("text follows the end of the history; does the file have two histories?")),
    }
}

/// Returns the error for unexpected text where an entry should begin.
fn no_entry(input: &mut Input<'_>, syntax: Syntax) -> Result<ReadError, ReadError> {
    let next = input.look_ahead(80)?;
    let line: Vec<u8> = next.iter().copied().take(80).take_while(|byte| is_in_line(*byte)).collect();
    let found = format::truncated(&String::from_utf8_lossy(&line), 20).replace(char::is_control, "?");

    let name = if syntax == Syntax::Json { "JSON" } else { "EDN" };
    Ok(input.error(&format!("not {name}: expected an entry, `{{…}}`, but found `{found}`")))
}

/// Skips blanks and comments between entries, and returns the next byte. It also accepts `//` and `#` comments, since people
/// annotate histories in the style of any language.
fn skip_between(input: &mut Input<'_>, entries: &Entries) -> Result<Option<u8>, ReadError> {
    // The usual case, which is worth a shortcut: the next entry begins on the next line.
    if input.starts_with(b"\n{")? {
        input.skip_while(|byte| byte == b'\n')?;
        return Ok(Some(b'{'));
    }

    loop {
        let next = edn::skip_blanks(input, entries.budget())?;
        match input.look_ahead(2)? {
            [b'/', b'/', ..] | [b'#', b' ' | b'\t' | b'\r' | b'\n', ..] => input.skip_while(is_in_line)?,
            _ => return Ok(next),
        }
    }
}
