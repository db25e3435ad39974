//! Finds the data that an import would lose even though the program starts on it.
//!
//! Only new and changed files are looked at. Each finding is a warning, since a user may mean it, except for
//! a misspelt field.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use maelstrom::{
    Result,
    driver_api::tables::{VALUE_ROOT, running_time},
    storage::Snapshot,
};
use serde::Deserialize;

use super::{
    manifest::{ExportedFile, Manifest},
    names::Shape,
    program::{Description, Unread, UnreadMember},
    table::{State, Table},
};
use crate::cli::console::escape;

/// The maximum number of JSON fields per file that get a warning of their own.
const MAX_NAMED_MEMBERS: usize = 10;

/// The value of a timer: its clock, and nanoseconds.
type Deadline = (Clock, u64);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Clock {
    Unix,
    Running,
}

/// Returns the warnings, or fails at a certain mistake.
pub(super) fn find(
    tables: &[Table],
    manifest: &Manifest,
    description: &Description,
    unread: &Unread,
    data: &Snapshot,
) -> Result<Vec<String>> {
    let unix_time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let running_time = running_time(data);
    let mut warnings = Vec::new();

    for table in tables.iter().filter(|table| table.state != State::Unchanged) {
        let exported = manifest.get(&table.field.file_name(table.shape));
        let members = unread.get(&table.field).map_or(&[][..], Vec::as_slice);

        warnings.extend(exported.and_then(|exported| lost_rows(table, exported)));
        warnings.extend(unread_members(table, exported, members)?);

        if description.has_timers(&table.field) {
            warnings.extend(due_timers(table, unix_time, running_time));
        }
    }
    Ok(warnings)
}

fn lost_rows(table: &Table, exported: &ExportedFile) -> Option<String> {
    let (path, rows) = (table.path.display(), table.len());

    match exported.rows {
        Some(before) if rows < before => Some(format!(
            "{path} has fewer rows than were exported (rows: {rows}, exported: {before}). The missing entries will be gone"
        )),
        // The file is changed, so it was not empty.
        None if rows == 0 => {
            Some(format!("{path} is empty, but the export had rows. All its entries will be gone"))
        }
        _ => None,
    }
}

fn unread_members(
    table: &Table,
    exported: Option<&ExportedFile>,
    members: &[UnreadMember],
) -> Result<Vec<String>> {
    if members.is_empty() {
        return Ok(Vec::new());
    }

    // What an earlier version has left in the data is not the user's mistake, unless the user has changed it.
    let before = exported.and_then(|exported| exported.members.as_ref());
    let now = before.map_or_default(|before| table.member_checksums(before));
    let mut members: Vec<&UnreadMember> = members.iter().collect();
    members.retain(|member| !before.is_some_and(|before| before.has_same(&now, &member.path)));

    let is_added = |path: &str| exported.is_none() || before.is_some_and(|before| before.lacks(path));
    let shown = |path: &str| shown_path(table, path);

    for UnreadMember { path, place, meant, .. } in &members {
        if let Some(meant) = meant.as_ref().filter(|_| is_added(path)) {
            let (path, meant) = (shown(path), shown(meant));
            let cause =
                format!("the program does not read `{path}`, and finds no `{meant}`: rename the field");

            return Err(table.refusal(table.line_before_respelling(place), cause));
        }
    }

    let warning = |UnreadMember { path, rows, place, meant }: &&UnreadMember| {
        let advice = match meant {
            Some(meant) => format!("Did you mean `{}`?", shown(meant)),
            None => "Check its name, or remove it".to_owned(),
        };
        let cause = format!("the program does not read `{}` (rows: {rows}). {advice}", shown(path));

        located(table, table.line_before_respelling(place), cause)
    };
    let mut warnings: Vec<String> = members.iter().take(MAX_NAMED_MEMBERS).map(warning).collect();

    if members.len() > MAX_NAMED_MEMBERS {
        warnings.push(format!("{} has further fields that the program does not read", table.path.display()));
    }
    Ok(warnings)
}

/// Returns a field's path as the user sees it. The file of a plain value has no JSON key `value`.
fn shown_path(table: &Table, path: &str) -> String {
    let path = match table.shape {
        Shape::Map => path,
        Shape::Value => path.strip_prefix(VALUE_ROOT).unwrap_or(path).trim_start_matches('.'),
    };
    escape(&format!("{path:.200}"))
}

/// Returns a warning for each clock that has due timers, or no warnings if any value is not a timer.
fn due_timers(table: &Table, unix_time: Duration, running_time: Duration) -> Vec<String> {
    let timers = table.values().map(|(line, value)| Some((value.read::<Deadline>().ok()?, line)));
    let timers: Vec<(Deadline, usize)> = timers.collect::<Option<_>>().unwrap_or_default();
    let mut warnings = Vec::new();

    for (clock, now) in [(Clock::Unix, unix_time), (Clock::Running, running_time)] {
        let due =
            timers.iter().filter(|((own, nanos), _)| *own == clock && Duration::from_nanos(*nanos) <= now);
        let Some(((_, nanos), line)) = due.clone().min() else { continue };

        let meaning = match clock {
            Clock::Unix => {
                let time = humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_nanos(*nanos));
                format!("{nanos} nanoseconds since 1970 mean {time}")
            }
            Clock::Running => format!(
                "{nanos} is no delay, but a point in the service's running time, which has reached {} nanoseconds",
                now.as_nanos()
            ),
        };
        let cause = format!(
            "this timer is already due, and will fire right after `restore` (due: {} of {}). {meaning}",
            due.count(),
            timers.len()
        );
        warnings.push(located(table, *line, cause));
    }
    warnings
}

fn located(table: &Table, line: usize, cause: impl fmt::Display) -> String {
    format!("{}, line {line}: {cause}", table.path.display())
}
