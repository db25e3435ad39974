//! Imports the files in a directory into a backup, after checking that the program starts on their data.

use std::{collections::BTreeSet, fs, io, path::Path};

use maelstrom::{
    Error, Result,
    driver_api::{
        stored_versions,
        tables::{declare_fields, needs_conversion, stored_fields},
    },
    storage::{Record, Snapshot},
};
use maelstrom_admin::stored::MAX_BATCH_BYTES;

use super::{
    losses,
    manifest::{Manifest, RUNTIME_FILE, RuntimeFile, split},
    names::{Field, Shape},
    program::{Check, Description, Failure, Program, Started, Unread},
    rows::without_position,
    table::{State, Table},
};
use crate::{
    cli::console::{escape, note, warn},
    operator::{
        backup_file::{Header, Source, Summary, check_size, failure},
        backups::Destination,
    },
    rules::report::unix_millis,
    transport::names::service_name,
};

/// A warning lists no more files.
const MAX_LISTED_FILES: usize = 10;

pub(super) async fn import(
    directory: &Path,
    destination: &Destination,
    program: &Program,
    service: Option<&str>,
) -> Result<()> {
    let mut names = file_names(directory).map_err(|error| failure("reading", directory.display(), error))?;
    let has_export = names.remove(RUNTIME_FILE);
    let RuntimeFile { header, manifest, mut data } = if has_export {
        RuntimeFile::read(&directory.join(RUNTIME_FILE))?
    } else {
        new_service(directory, &names, service)?
    };
    refuse_missing(directory, &names, &manifest)?;

    let description = program.describe().await?;
    let read = |name: &String| read_table(directory, name, &manifest, &description);
    let mut tables = names.iter().map(read).collect::<Result<Vec<_>>>()?;
    let unchecked = check_owners(&tables, &data, &description)?;

    add_tables(&mut data, &tables, &description)?;
    let check = program.check(&data).await?;
    let unread = accept(check, &mut tables, &mut data, program)?;
    let losses = losses::find(&tables, &manifest, &description, &unread, &data)?;

    describe_files(&tables, &manifest, &unchecked, has_export);
    describe_program(program, &description);
    losses.iter().for_each(warn);

    let summary = write_backup(destination, &header, &data, &tables)?;
    destination.announce(&summary);
    Ok(())
}

/// Leaves out hidden files, such as those of editors and of macOS.
fn file_names(directory: &Path) -> io::Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();

    for entry in fs::read_dir(directory)? {
        names.insert(entry?.file_name().to_string_lossy().into_owned());
    }
    names.retain(|name| !name.starts_with('.'));
    Ok(names)
}

fn new_service(directory: &Path, names: &BTreeSet<String>, service: Option<&str>) -> Result<RuntimeFile> {
    if names.is_empty() {
        return Err(Error::precondition_failed(format_args!("{} has no files", directory.display())));
    }

    // With an origin of its own, the restored cluster does not pass for the successor of another.
    let now = unix_millis();
    let header = Header::new(service_name(service)?, Source::Majority, now, Some(now));
    Ok(RuntimeFile { header, manifest: Manifest::new(), data: Snapshot::default() })
}

/// Fails if a file that the manifest lists is missing. It may have been forgotten in a copy, so only an empty file drops data.
fn refuse_missing(directory: &Path, names: &BTreeSet<String>, manifest: &Manifest) -> Result<()> {
    match manifest.keys().find(|name| !names.contains(*name)) {
        Some(name) => Err(Error::precondition_failed(format_args!(
            "{} is missing, and the export had it: put it back. To drop all entries of a map, leave its file empty",
            directory.join(name).display()
        ))),
        None => Ok(()),
    }
}

fn read_table(directory: &Path, name: &str, manifest: &Manifest, description: &Description) -> Result<Table> {
    let path = directory.join(name);
    if let Some(exported) = manifest.get(name) {
        return Table::read(path, exported.field.clone(), exported.shape, Some(exported.crc32));
    }

    for field in description.fields() {
        if let Some(shape) =
            [Shape::Map, Shape::Value].into_iter().find(|shape| field.file_name(*shape) == name)
        {
            return Table::read(path, field.clone(), shape, None);
        }
    }

    let stems: Vec<String> = description.fields().map(Field::stem).collect();
    Err(Error::precondition_failed(format_args!(
        "{} is no field of the program: rename it, or move it out. A map is in NAME.jsonl, and any other field in NAME.json. \
         The names are: {}",
        escape(&path.to_string_lossy()),
        if stems.is_empty() { "none".to_owned() } else { stems.join(", ") }
    )))
}

/// Returns the files with data that the program has no field for, such as the maps of `ctx.storage()`. Fails if one can't go back unchecked.
fn check_owners(tables: &[Table], exported: &Snapshot, description: &Description) -> Result<Vec<String>> {
    let stored = stored_fields(exported);
    let stored_versions = stored_versions(exported);

    let would_convert = |part: &String| {
        stored.iter().any(|field| field.part == *part)
            && description.versions.get(part).unwrap_or(&0) > stored_versions.get(part).unwrap_or(&0)
    };

    // A later version may migrate the field, and a node without durable fields may read it through
    // `ctx.storage()`.
    let is_abandoned = |Field { part, name }: &Field| {
        stored.iter().any(|field| (&field.part, &field.name) == (part, name) && !field.is_former)
            && description.fields().any(|field| field.part == *part)
            && !would_convert(part)
    };

    let mut unchecked = Vec::new();
    for table in tables {
        let reason = match (description.has(&table.field), table.len()) {
            (true, 0) if table.shape == Shape::Value => "is empty: write the value of the field into it",
            (true, _) | (false, 0) => continue,
            _ if table.state != State::Unchanged => {
                "is no durable field of the program, so a change to it can't be checked: undo that change"
            }
            _ if is_abandoned(&table.field) => {
                "is no field of the program: name the program of this service. To drop the data, leave the file empty"
            }
            _ => {
                unchecked.push(table.field.file_name(table.shape));
                continue;
            }
        };
        return Err(Error::precondition_failed(format_args!("{} {reason}", table.path.display())));
    }
    Ok(unchecked)
}

fn add_tables(data: &mut Snapshot, tables: &[Table], description: &Description) -> Result<()> {
    let (new, exported): (Vec<&Table>, Vec<&Table>) =
        tables.iter().partition(|table| table.state == State::New);
    for table in exported {
        data.apply(&table.records());
    }

    // A migration may write to any field, also in another part, and so could overwrite the new data.
    if let Some(table) = new.first()
        && needs_conversion(data, &description.versions)
    {
        return Err(Error::precondition_failed(format_args!(
            "{} is new, but the program would first convert the exported data: upgrade the service, and export again",
            table.path.display()
        )));
    }

    // This comes before the new files, since it depends on which parts have data without them.
    let edited = tables.iter().filter(|table| table.state != State::Unchanged).map(|table| &table.field);
    let fields: Vec<(&str, &str)> =
        edited.filter(|field| description.has(field)).map(|field| (&*field.part, &*field.name)).collect();
    if !fields.is_empty() {
        let records = declare_fields(data, &description.versions, &fields)?;
        data.apply(&records);
    }

    for table in new {
        data.apply(&table.records());
    }
    Ok(())
}

/// Evaluates the program's trial start on the data, and fails unless it has succeeded. Rewrites the keys of new and changed files
/// in the program's spelling.
fn accept(check: Check, tables: &mut [Table], data: &mut Snapshot, program: &Program) -> Result<Unread> {
    let Check { shapes, own_places, unread, outcome } = check;

    for table in tables.iter().filter(|table| table.state == State::New) {
        if let Some(shape) = shapes.get(&table.field).filter(|shape| **shape != table.shape) {
            return Err(Error::precondition_failed(format_args!(
                "{} is no field of the program: `{}` is {}, so its file is {}",
                table.path.display(),
                table.field.stem(),
                if *shape == Shape::Map { "a map" } else { "no map" },
                table.field.file_name(*shape)
            )));
        }
    }

    // The line is looked up under the old spelling. But a repeated key is reported first, since that error has both lines.
    let outcome = outcome.map_err(|Failure { text, record }| {
        let cause = escape(without_position(&text));
        record
            .and_then(|(part, place)| blame(tables, &part, &place, &cause))
            .unwrap_or_else(|| program.refusal(&format!("can't start on this data: {}", escape(&text))))
    });

    for table in tables.iter_mut().filter(|table| table.state != State::Unchanged) {
        if let Some(own_places) = own_places.get(&table.field.part) {
            table.respell(own_places)?.iter().for_each(|records| data.apply(records));
        }
    }

    let Started { written_bytes } = outcome?;
    if written_bytes > MAX_BATCH_BYTES {
        return Err(program.refusal(&format!(
            "writes {written_bytes} bytes at its start on this data, and a member may write {MAX_BATCH_BYTES} at once: let a timer \
             convert the data in portions"
        )));
    }
    Ok(unread)
}

/// Returns an error with the file and the line of a record, unless that is in `runtime.records`.
fn blame(tables: &[Table], part: &str, place: &str, cause: &str) -> Option<Error> {
    tables.iter().find_map(|table| Some(table.refusal(table.line_of(part, place)?, cause)))
}

fn write_backup(
    destination: &Destination,
    header: &Header,
    data: &Snapshot,
    tables: &[Table],
) -> Result<Summary> {
    let mut draft = destination.draft()?;
    let mut file = draft.writer(header)?;

    for batch in data.to_batches() {
        for record in batch.records() {
            let text = record.to_string();

            check_size(&text).map_err(|error| match split(record) {
                (part, Record::Put { key, .. }) => blame(tables, part, key, error.text()).unwrap_or(error),
                _ => error,
            })?;
            file.add(&text)?;
        }
    }

    let summary = file.finish()?;
    draft.publish()?;
    Ok(summary)
}

fn describe_program(program: &Program, description: &Description) {
    // The members may run another build of the same node.
    if !description.is_replicated {
        warn(format_args!(
            "{} is not replicated, and `restore` refuses hosts that run such a program: let them run `Replicated<YourNode>`",
            program.path.display()
        ));
    }
}

/// Shows each new or changed file with its size.
fn describe_files(tables: &[Table], manifest: &Manifest, unchecked: &[String], has_export: bool) {
    if !has_export {
        note(format_args!("There is no {RUNTIME_FILE}, so this is the backup of a new service."));
    }

    for table in tables.iter().filter(|table| table.state != State::Unchanged) {
        let state = if table.state == State::New { "new" } else { "changed" };
        let exported = manifest.get(&table.field.file_name(table.shape));
        let rows = match table.shape {
            Shape::Value => String::new(),
            Shape::Map if exported.is_some_and(|exported| exported.rows.is_none()) => {
                format!(" (rows: {}). Its export has no count to compare with", table.len())
            }
            Shape::Map => format!(" (rows: {})", table.len()),
        };

        note(format_args!("{} is {state}{rows}.", table.path.display()));
    }

    if !unchecked.is_empty() {
        let more = if unchecked.len() > MAX_LISTED_FILES { ", …" } else { "" };
        warn(format_args!(
            "these files are no durable fields of the program, and go back unchanged and unchecked: {}{more}",
            unchecked[..unchecked.len().min(MAX_LISTED_FILES)].join(", ")
        ));
    }
}
