//! Takes a backup from the directory of a stopped member or bare node.

use std::path::Path;

use maelstrom::{
    Error, Result,
    driver_api::wrapper::{self, REPLICATED, StoredData},
    storage::Snapshot,
};
use maelstrom_admin::stored::LocalCopy;

use super::Destination;
use crate::{
    cli::console::{note, warn},
    operator::backup_file::{Header, Source, Summary},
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
    let mut file = draft.writer(&header)?;
    for batch in data.to_batches() {
        batch.records().iter().try_for_each(|record| file.add(&record.to_string()))?;
    }

    let summary = file.finish()?;
    draft.publish()?;

    note(header);
    Ok(summary)
}

/// A member's folder is the only path that its operator may ever have typed.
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

    if snapshot.part(REPLICATED).is_empty() {
        check_replicable(&snapshot)?;
        return Ok((Header::new(&service_of(directory, service)?, Source::BareNode, 0, None), snapshot));
    }

    let copy = LocalCopy::of(&snapshot)?;
    let (generation, origin) =
        copy.options.map_or((0, None), |cluster| (cluster.generation, cluster.known_origin()));
    let header =
        Header::new(&service_of(directory, service)?, Source::Member(copy.extent), generation, origin);

    Ok((header, copy.data))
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

/// The directory knows better than the command line.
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
