//! Takes a backup from the directory of a stopped member or bare node, or from the copy that it kept before a
//! migration.

use std::{
    fs,
    io::{BufWriter, Seek, Write},
    path::Path,
};

use maelstrom::{
    Error, Result,
    driver_api::wrapper::{self, COPIED_CLUSTER, REPLICATED, StoredData},
    storage::Snapshot,
};
use maelstrom_admin::{BootstrapOptions, stored::LocalCopy};
use tempfile::SpooledTempFile;

use super::{
    Destination,
    destination::{SPOOL_BYTES, SPOOL_NAME},
};
use crate::{
    cli::console::{note, warn},
    operator::backup_file::{Header, Source, Summary, Writer, failure},
    rules::identity::Identity,
    transport::names::service_name,
};

pub(in crate::operator) fn back_up_directory(
    directory: &Path,
    service: Option<&str>,
    destination: &Destination,
) -> Result<Summary> {
    let (header, data) = read(directory, service).map_err(|error| error.context(directory.display()))?;

    if destination.is_within(directory) {
        return Err(Error::precondition_failed(format_args!(
            "{destination} would be lost together with the directory that it saves: choose a place outside"
        )));
    }

    let mut draft = destination.draft()?;
    let summary = write(draft.writer(&header)?, &data)?;
    draft.publish()?;

    note(header);
    Ok(summary)
}

pub(super) fn is_copy_of_member(directory: &Path) -> bool {
    directory.join(COPIED_CLUSTER).exists()
}

/// Returns the backup of a directory as a temporary file, which is ready to be read.
pub(super) fn spool_directory(directory: &Path, service: Option<&str>) -> Result<SpooledTempFile> {
    let (header, data) = read(directory, service).map_err(|error| error.context(directory.display()))?;

    let mut spool = SpooledTempFile::new(SPOOL_BYTES);
    write(Writer::new(SPOOL_NAME, BufWriter::new(&mut spool), &header)?, &data)?;

    spool.rewind().map_err(|error| failure("reading", SPOOL_NAME, error))?;
    Ok(spool)
}

fn write(mut file: Writer<impl Write>, data: &Snapshot) -> Result<Summary> {
    for batch in data.to_batches() {
        batch.records().iter().try_for_each(|record| file.add(&record.to_string()))?;
    }
    file.finish()
}

/// Adds the hint "did you mean DIR/data?" to an error, if that directory exists. An operator may name a member's folder in place
/// of its data directory, since `run` asks only for the folder.
fn point_to_data(directory: &Path, error: Error) -> Error {
    let data = directory.join("data");

    if data.is_dir() {
        Error::new(error.code(), format_args!("{}; did you mean {}?", error.text(), data.display()))
    } else {
        error
    }
}

fn read(directory: &Path, service: Option<&str>) -> Result<(Header, Snapshot)> {
    let StoredData { snapshot, incomplete_bytes } =
        wrapper::read_directory(directory).map_err(|error| point_to_data(directory, error))?;
    if incomplete_bytes > 0 {
        note(format_args!(
            "The storage ends with an incomplete write of {incomplete_bytes} bytes, which is left out. \
             This node has not acknowledged it, unless the file was cut or damaged later."
        ));
    }

    if snapshot.part(REPLICATED).is_empty() && is_copy_of_member(directory) {
        return Ok((header_of_copy(directory, service)?, snapshot));
    }
    if snapshot.part(REPLICATED).is_empty() {
        check_replicable(&snapshot)?;
        return Ok((Header::new(&service_of(directory, service)?, Source::BareNode, 0, None), snapshot));
    }

    let copy = LocalCopy::of(&snapshot)?;
    let (generation, origin) = descent(copy.options);
    let header =
        Header::new(&service_of(directory, service)?, Source::Member(copy.extent), generation, origin);

    Ok((header, copy.data))
}

/// Returns the backup header for a member's copy from before a migration. Such a copy has exactly the writes that were committed
/// before it was made.
fn header_of_copy(copy: &Path, service: Option<&str>) -> Result<Header> {
    let file = copy.join(COPIED_CLUSTER);
    let reading = |error| failure("reading", file.display(), error);

    let options = serde_json::from_slice(&fs::read(&file).map_err(reading)?);
    let (generation, origin) = descent(options.map_err(|error| reading(error.into()))?);
    let time = file.metadata().and_then(|file| file.modified()).map_err(reading)?;

    // The member's directory names the service, unless the copy has been moved.
    let service = service_of(&copy.join(".."), service)?;
    Ok(Header::new(&service, Source::Majority, generation, origin).taken_at(time))
}

/// Returns the generation and the origin of a cluster.
fn descent(options: Option<BootstrapOptions>) -> (u64, Option<u64>) {
    options.map_or((0, None), |cluster| (cluster.generation, cluster.known_origin()))
}

fn check_replicable(data: &Snapshot) -> Result<()> {
    if data.is_empty() {
        return Err(Error::precondition_failed("this node has no data"));
    }

    let receivers = wrapper::awaited_receivers(data);
    if !receivers.is_empty() {
        return Err(Error::precondition_failed(format_args!(
            "this node still has reliable messages for {}, which a replicated service can't send: run it until they have arrived",
            receivers.join(", ")
        )));
    }
    Ok(())
}

/// Returns the name of the service that a data directory belongs to. The name stored in the directory takes precedence over
/// `service`, which comes from the command line.
fn service_of(directory: &Path, service: Option<&str>) -> Result<String> {
    let service = match Identity::read(directory) {
        Ok(Some(identity)) => identity.service,
        unknown => {
            // A damaged name must not keep the data in, and the medium may be read-only.
            if let Err(error) = unknown {
                warn(error.text());
            }
            if service.is_none() {
                note(
                    "The directory does not name its service. If that has a name, take the backup with its `--operator CREDENTIALS`, \
                     or over NATS with `--service NAME`.",
                );
            }
            service.map(str::to_owned)
        }
    };
    Ok(service_name(service.as_deref())?.to_owned())
}
