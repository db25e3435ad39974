//! Files of the store by URL path. Nothing outside the store can be reached.

use std::{
    ffi::OsStr,
    fs::File,
    io,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
};

use maelstrom_workbench::__private::http::{HTML, JSON, Response, TEXT, percent_decoded};

/// Returns the file or folder for a path such as `/broadcast/latest`. `store` is a canonical path.
pub(super) fn find(store: &Path, path: &str) -> io::Result<PathBuf> {
    let name = percent_decoded(path.trim_start_matches('/')).ok_or(io::ErrorKind::NotFound)?;
    // Links and `..` may lead anywhere, so what they lead to has to be in the store.
    let found = store.join(OsStr::from_bytes(&name)).canonicalize()?;
    if found.starts_with(store) { Ok(found) } else { Err(io::ErrorKind::NotFound.into()) }
}

/// Returns the file for a path such as `/broadcast/latest/results.json`.
pub(super) fn response(store: &Path, path: &str) -> io::Result<Response> {
    let file = find(store, path)?;
    if !file.is_file() {
        return Err(io::ErrorKind::NotFound.into());
    }
    let content_type = match file.extension().and_then(OsStr::to_str) {
        Some("html") => HTML,
        Some("json") => JSON,
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        _ => TEXT,
    };
    Response::file(content_type, File::open(file)?)
}
