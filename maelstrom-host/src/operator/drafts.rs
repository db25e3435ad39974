//! Removes a command's temporary files when a signal stops it. They hold a service's data, under names that
//! nobody would look for.
//!
//! A command may be blocked in a read, so a thread of its own waits for the signal.

use std::{
    fs, io,
    path::{Path, PathBuf},
    process,
    sync::{Mutex, MutexGuard, PoisonError},
    thread,
};

use tokio::runtime::Builder;

use crate::cli::signals::Signals;

/// A shell reports a program that a signal has ended with this status plus the signal's number.
const SIGNAL_STATUS: i32 = 128;
/// The maximum number of attempts to remove a temporary file or directory after a signal. The interrupted command is still running,
/// and may add a file to the directory meanwhile.
const MAX_REMOVALS: usize = 100;

/// The drafts to remove on a signal. Once a signal has arrived, the mutex stays locked until the process has ended.
static DRAFTS: Mutex<Drafts> = Mutex::new(Drafts { paths: Vec::new(), is_watching: false });

struct Drafts {
    paths: Vec<PathBuf>,
    is_watching: bool,
}

/// A temporary file or directory that a signal removes. `T` has to remove it when it is dropped.
pub(super) struct Unfinished<T> {
    pub(super) draft: T,
    _entry: Entry,
}

struct Entry(PathBuf);

impl<T: AsRef<Path>> Unfinished<T> {
    pub(super) fn create(create: impl FnOnce() -> io::Result<T>) -> io::Result<Self> {
        let mut drafts = lock();
        if !drafts.is_watching {
            watch_signals()?;
            drafts.is_watching = true;
        }

        let draft = create()?;
        let path = draft.as_ref().to_owned();

        drafts.paths.push(path.clone());
        Ok(Self { draft, _entry: Entry(path) })
    }

    /// Runs the step that gives the draft its final name. It holds the lock, so a draft that a signal has half removed is never
    /// published.
    pub(super) fn publish(self, publish: impl FnOnce(T) -> io::Result<()>) -> io::Result<()> {
        let _drafts = lock();
        publish(self.draft)
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        lock().paths.retain(|path| *path != self.0);
    }
}

fn lock() -> MutexGuard<'static, Drafts> {
    DRAFTS.lock().unwrap_or_else(PoisonError::into_inner)
}

fn watch_signals() -> io::Result<()> {
    let runtime = Builder::new_current_thread().enable_io().build()?;
    let mut signals = {
        let _context = runtime.enter();
        Signals::catch()?
    };

    thread::Builder::new().spawn(move || {
        let signal = runtime.block_on(signals.next_number());
        let drafts = lock();

        for path in &drafts.paths {
            remove(path);
        }
        process::exit(SIGNAL_STATUS + signal)
    })?;
    Ok(())
}

fn remove(path: &Path) {
    for _ in 0..MAX_REMOVALS {
        let Ok(metadata) = path.symlink_metadata() else { return };
        _ = if metadata.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    }
}
