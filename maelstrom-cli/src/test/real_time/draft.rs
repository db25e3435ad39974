//! A run whose files are kept only if the run turns out to matter. A run in real time can't be repeated to
//! get them later.

use std::{
    fs, io,
    path::{self, Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use maelstrom_workbench::{
    __private::results::CappedRecorder,
    Run,
    cluster::ClusterOptions,
    process::Outcome,
    results::{RunHeader, Store},
    run_report::RunInfo,
};

use super::Supervisor;
use crate::{
    arguments::Plan,
    test::{
        execute::{processes, run_info},
        store,
    },
};

/// The journal, the logs and the data of a run. Dropping it deletes them.
pub(crate) struct Draft {
    /// A hidden folder in the user's store, so that keeping the files only takes a rename.
    root: PathBuf,
    store: Store,
    /// Why the journal is incomplete. That matters only if the run is kept.
    error: Option<io::Error>,
}

impl Draft {
    /// Runs the processes of a plan with this configuration, until they end or the supervisor stops them.
    pub(crate) fn run(
        plan: &Plan,
        config: &ClusterOptions,
        supervisor: &Supervisor,
    ) -> io::Result<(Self, Outcome)> {
        static DRAFTS: AtomicU64 = AtomicU64::new(0);

        let name = format!(".running-{}-{}", std::process::id(), DRAFTS.fetch_add(1, Ordering::Relaxed));
        let root = store::root(plan).join(name);
        let mut draft = Self { store: store::create_below(&root, plan), root, error: None };

        let header = RunHeader::new(&run_info(plan), config, &*plan.workload);
        let recorder =
            draft.store.record(header).map(|it| Arc::new(CappedRecorder::new(it, plan.max_journal)));
        let observer = recorder.as_ref().ok().map(|recorder| Arc::clone(recorder) as _);
        let mut config = config.clone();
        config.observer = observer;

        let processes = processes(plan, config, &draft.store)?.stop_on(supervisor.stop_flag());
        let mut outcome = processes.run()?;

        let cut = recorder.as_ref().ok().and_then(|recorder| recorder.warning(outcome.run.history_start));
        outcome.run.warn(cut);
        draft.error = recorder.and_then(|recorder| recorder.finish()).err();

        Ok((draft, outcome))
    }

    /// Stores its run like any other. If files are lost, the run gets a warning.
    pub(crate) fn store(self, run: &mut Run, plan: &Plan) -> Store {
        let store = store::create(plan);

        if let Err(error) = self.keep(run, &store, run_info(plan)) {
            run.warn_first([store::loss(&store, &error)]);
        }
        store
    }

    /// Moves the files to the folder of a run, and adds its results and its report.
    pub(crate) fn keep(mut self, run: &mut Run, store: &Store, info: RunInfo) -> io::Result<()> {
        // A crash names the log of its node.
        let absolute = |folder: &Path| path::absolute(folder).map(|folder| folder.display().to_string());
        let (old, new) = (absolute(self.store.path())?, absolute(store.path())?);
        for problem in &mut run.problems {
            problem.text = problem.text.replace(&old, &new);
        }

        let written = self.move_to(store).and_then(|()| store.write(run, None, info));
        self.error.take().map_or(written, Err)
    }

    fn move_to(&self, store: &Store) -> io::Result<()> {
        for entry in fs::read_dir(self.store.path())? {
            let entry = entry?;

            // The header describes a run that has no results yet.
            if entry.file_name() != "run.json" {
                fs::rename(entry.path(), store.path().join(entry.file_name()))?;
            }
        }
        Ok(())
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // What is left only takes space.
        let _ = fs::remove_dir_all(&self.root);
    }
}
