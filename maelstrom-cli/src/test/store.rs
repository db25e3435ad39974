//! The directory for a test's files. A problem with the store never keeps a test from reaching its verdict.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    process,
    sync::{Mutex, OnceLock, PoisonError},
    time::SystemTime,
};

use maelstrom_workbench::{__private::uncreated_store, Diagnostic, results::Store};

use crate::{arguments::Plan, style::warn};

/// The data for testing whether a folder is writable. It is more than a file system stores inline with a file's metadata.
const TRIAL: [u8; 4096] = [b'\n'; 4096];

/// Returns the store that the user has named, or a temporary one if that can't be written. The first call warns of that, so call it
/// before long work.
pub(super) fn root(plan: &Plan) -> PathBuf {
    // Once the store has failed, all runs are in one place.
    static SUBSTITUTE: OnceLock<PathBuf> = OnceLock::new();
    // The name of the trial file is the same for all threads.
    static TURN: Mutex<()> = Mutex::new(());

    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(substitute) = SUBSTITUTE.get() {
        return substitute.clone();
    }

    let given = &plan.test.store;
    let folder = given.join(plan.workload.name());
    let Err(error) = try_writing(given).and_then(|()| try_writing(&folder)) else { return given.clone() };

    let (substitute, outcome) = match temporary_store() {
        Ok(temporary) => (temporary.clone(), format!("so they go to {}", temporary.display())),
        Err(_) => (given.clone(), format!("nor in {}, so they may be lost", env::temp_dir().display())),
    };
    warn(format_args!("{}: results can't be written ({error}), {outcome}", folder.display()));

    SUBSTITUTE.get_or_init(|| substitute).clone()
}

/// Creates the folder of a run in the [`root`].
pub(super) fn create(plan: &Plan) -> Store {
    create_below(&root(plan), plan)
}

/// Creates the folder of a run. If that fails, so do all writes to it, whose errors become a [`loss`].
pub(super) fn create_below(root: &Path, plan: &Plan) -> Store {
    // The links to the latest run are replaced by way of one temporary name for each program.
    static LINKS: Mutex<()> = Mutex::new(());

    let _turn = LINKS.lock();
    let workload = plan.workload.name();
    Store::create(root, workload, SystemTime::now())
        .unwrap_or_else(|_| uncreated_store(root.join(workload).join("unwritten")))
}

/// Returns the warning that files of a run are missing.
pub(super) fn loss(store: &Store, error: &io::Error) -> Diagnostic {
    Diagnostic::remark(format!("{}: the run can't be stored whole ({error})", store.path().display()))
}

/// Tests writing by creating and removing a file in a folder, or in its nearest existing ancestor. The folder is not created,
/// since a search that passes should leave no store.
fn try_writing(folder: &Path) -> io::Result<()> {
    let existing = folder.ancestors().find(|path| path.symlink_metadata().is_ok()).unwrap_or(Path::new("."));
    let path = existing.join(format!(".maelstrom-trial-{}", process::id()));

    let written = File::create(&path)?.write_all(&TRIAL);
    written.and(fs::remove_file(&path))
}

fn temporary_store() -> io::Result<PathBuf> {
    let time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
    let folder = env::temp_dir().join(format!("maelstrom-store-{time}-{}", process::id()));

    try_writing(&folder)?;
    Ok(folder)
}
