//! Exports a backup as files. Only one record at a time and the names of the fields are kept in memory.
//!
//! Whatever can't have a file stays in `runtime.records`, such as a map whose name the file system refuses. So nothing is lost.

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions, Permissions},
    io::{self, BufRead, BufReader, BufWriter, ErrorKind, Seek, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

use maelstrom::{
    Error, Result,
    driver_api::{
        RawJson,
        tables::{StoredField, is_of_catalog, stored_fields},
    },
    storage::{Batch, Record, Snapshot},
};

use super::{
    manifest::{ExportedFile, MANIFEST_PART, Manifest, RUNTIME_FILE, split},
    names::{Field, Shape},
};
use crate::{
    cli::console::print,
    operator::{
        backup_file::{Format, Header, Reader, Writer, failure, open_input},
        backups::directory_of,
        drafts::Unfinished,
    },
};

/// The name prefix of an unfinished export's directory. A killed export can't remove that directory, so the name says what it is,
/// and is not hidden.
const DRAFT_PREFIX: &str = "incomplete-export-";

struct Exporter<'d> {
    directory: &'d Path,
    manifest: Manifest,
    /// The file of the map that is being written. The entries of a map are consecutive, so one open file is enough.
    map: Option<OpenMap>,
    /// The records that are not entries of a map. Only the catalogs, which come later, say which of them are
    /// the values of fields.
    others: BufWriter<File>,
    catalogs: Batch,
}

struct OpenMap {
    prefix: String,
    exported: ExportedFile,
    file: BufWriter<File>,
}

pub(super) fn export(backup: &Path, directory: &Path) -> Result<()> {
    let (name, mut input) = open_input(backup)?;
    let (header, reader) = Reader::open(&name, &mut input)?;
    let outcome = write_directory(header, reader, directory);

    // Drain stdin, or the `backup` at the other end of the pipe would fail too, with an error that hides the
    // cause.
    if outcome.is_err() && backup.as_os_str() == "-" {
        io::copy(&mut input, &mut io::sink()).ok();
    }
    outcome
}

/// Exports a backup into a new directory. Nothing appears at `directory` before the whole backup has been read and verified.
fn write_directory(header: Header, reader: Reader<impl BufRead>, directory: &Path) -> Result<()> {
    if directory.symlink_metadata().is_ok() {
        return Err(Error::precondition_failed(format_args!(
            "{} exists, and an export replaces nothing: name a new directory",
            directory.display()
        )));
    }

    let writing = |error| failure("writing", directory.display(), error);
    let parent = directory_of(directory);
    let private = Permissions::from_mode(0o700);
    let create = || tempfile::Builder::new().prefix(DRAFT_PREFIX).permissions(private).tempdir_in(parent);
    let unfinished = Unfinished::create(create).map_err(writing)?;

    let mut exporter = Exporter::new(unfinished.draft.path()).map_err(writing)?;
    let summary = reader.read(|text, record| {
        if matches!(split(record), (MANIFEST_PART, _) | (_, Record::Remove { .. })) {
            return Err(unexpected_record(record));
        }
        exporter.add(text, record).map_err(writing)
    })?;
    let files = exporter.finish(header).map_err(|error| error.context(directory.display()))?;

    File::open(unfinished.draft.path()).and_then(|draft| draft.sync_all()).map_err(writing)?;

    // A rename replaces no directory that has got files meanwhile.
    unfinished
        .publish(|draft| fs::rename(draft.path(), directory).map(|()| _ = draft.keep()))
        .map_err(writing)?;
    File::open(parent).and_then(|parent| parent.sync_all()).map_err(writing)?;

    print(format_args!("Wrote {} records to {files} files in {}.", summary.records, directory.display()));
    Ok(())
}

/// Returns the error for a record that can't be exported. The exported files keep no order between records, on which a removal or
/// a second value for a key would depend.
fn unexpected_record(record: &Record) -> Error {
    Error::malformed_request(format_args!(
        "the backup has the record `{:.80}`, which `backup` would not have written: restore the file, and export a new backup",
        record.to_string()
    ))
}

impl<'d> Exporter<'d> {
    fn new(directory: &'d Path) -> io::Result<Self> {
        let others = BufWriter::new(tempfile::tempfile_in(directory)?);
        Ok(Self { directory, manifest: Manifest::new(), map: None, others, catalogs: Batch::default() })
    }

    fn add(&mut self, text: &str, record: &Record) -> io::Result<()> {
        if let (part, Record::Put { key: place, value }) = split(record)
            && let Some(map) = self.map_of(part, place)?
            && let Some(key) = place.strip_prefix(&map.prefix).filter(|key| is_json(key))
        {
            map.exported.add_row(key, value.as_str());
            return writeln!(map.file, r#"{{"key":{key},"value":{value}}}"#);
        }

        if is_of_catalog(record) {
            self.catalogs.push(record.clone());
        }
        writeln!(self.others, "{text}")
    }

    /// Returns the open file of the map that has an entry at the storage key `place`, or `None` if that key is not a map entry.
    fn map_of(&mut self, part: &str, place: &str) -> io::Result<Option<&mut OpenMap>> {
        if self
            .map
            .as_ref()
            .is_some_and(|map| map.exported.field.part == part && place.starts_with(&map.prefix))
        {
            return Ok(self.map.as_mut());
        }

        // The runtime's own parts begin with `$`.
        let Some(field) = Field::of_entry(part, place).filter(|_| !part.starts_with('$')) else {
            return Ok(None);
        };
        self.close_map()?;

        let (name, prefix) = (field.file_name(Shape::Map), field.prefix());
        let opened = match self.manifest.remove(&name) {
            Some(exported) => {
                Some((exported, OpenOptions::new().append(true).open(self.directory.join(name))?))
            }
            None => create(self.directory, &name)?.map(|file| (ExportedFile::new(field, Shape::Map), file)),
        };

        self.map = opened.map(|(exported, file)| OpenMap { prefix, exported, file: BufWriter::new(file) });
        Ok(self.map.as_mut())
    }

    fn close_map(&mut self) -> io::Result<()> {
        let Some(OpenMap { exported, file, .. }) = self.map.take() else { return Ok(()) };

        self.manifest.insert(exported.field.file_name(Shape::Map), exported);
        file.into_inner()?.sync_all()
    }

    /// Writes the files of plain values and of empty maps, and `runtime.records`. Returns the number of all files.
    fn finish(mut self, header: Header) -> Result<usize> {
        self.close_map()?;
        self.others.rewind()?;

        let mut catalogs = Snapshot::default();
        catalogs.apply(&self.catalogs);
        let is_former = |StoredField { part, name, is_former }| (Field { part, name }, is_former);
        let mut without_value: BTreeMap<Field, bool> =
            stored_fields(&catalogs).into_iter().map(is_former).collect();

        let file = create(self.directory, RUNTIME_FILE)?.expect("no field's file has this extension");
        let mut runtime =
            Writer::new(RUNTIME_FILE, BufWriter::new(&file), &header.with_format(Format::Export))?;

        for line in BufReader::new(self.others.get_ref().try_clone()?).lines() {
            let line = line?;
            let record = line.parse()?;

            if let (part, Record::Put { key, value }) = split(&record) {
                let field = Field { part: part.to_owned(), name: key.to_string() };

                if self.manifest.contains_key(&field.file_name(Shape::Value)) {
                    return Err(unexpected_record(&record));
                }
                if without_value.remove(&field).is_some() && self.write_whole(field, Some(value.as_str()))? {
                    continue;
                }
            }
            runtime.add(&line)?;
        }

        for (field, _) in without_value.into_iter().filter(|(_, is_former)| !is_former) {
            self.write_whole(field, None)?;
        }
        for (name, exported) in &self.manifest {
            runtime.add(&exported.record(name)?.to_string())?;
        }

        runtime.finish()?;
        file.sync_all()?;
        Ok(self.manifest.len() + 1)
    }

    /// Writes the file of a plain value, or else that of an empty map, unless its name is taken. Returns whether it has.
    fn write_whole(&mut self, field: Field, value: Option<&str>) -> io::Result<bool> {
        let shape = if value.is_some() { Shape::Value } else { Shape::Map };
        let name = field.file_name(shape);
        let Some(mut file) = create(self.directory, &name)? else { return Ok(false) };

        let mut exported = ExportedFile::new(field, shape);
        if let Some(value) = value {
            exported.add_row("", value);
            writeln!(file, "{value}")?;
        }

        file.sync_all()?;
        self.manifest.insert(name, exported);
        Ok(true)
    }
}

/// Creates a new private file. Returns `None` if the name is too long, or is taken. Some file systems treat `Stock` and `stock` as
/// the same name.
fn create(directory: &Path, name: &str) -> io::Result<Option<File>> {
    match OpenOptions::new().write(true).create_new(true).mode(0o600).open(directory.join(name)) {
        Err(error) if matches!(error.kind(), ErrorKind::AlreadyExists | ErrorKind::InvalidFilename) => {
            Ok(None)
        }
        file => file.map(Some),
    }
}

/// Whether a text is one line of JSON, so that it survives export and import as a row's key. `ctx.storage().put` can write to any
/// storage key.
fn is_json(text: &str) -> bool {
    !text.contains('\n') && RawJson::parse(text).is_ok_and(|json| json.get() == text)
}
