//! Runs the steps of the service tutorial as a reader would, with three differences: `maelstrom-host` is already in the
//! `PATH`, the new crate is in a temporary folder, and the build of its libraries is kept for the next run.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process, thread,
    time::{Duration, Instant},
};

use super::{
    shell::{Outcome, Shell},
    steps::{Command, Step},
};
use crate::page::root;

/// The install command, which is skipped because it would replace the user's own program. `.ci/install` tests installations.
const INSTALL: &str = "cargo install --locked --path maelstrom-host";
/// How long the cluster may take to reach what the page shows.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(300);

pub(super) struct Reader {
    shell: Shell,
    /// The temporary folder. It is kept after a failure, with the logs of the hosts.
    folder: PathBuf,
    edits: usize,
    /// The number of the member that the page calls n1.
    first: char,
}

impl Reader {
    pub(super) fn start() -> Self {
        let folder = env::temp_dir().join(format!("service-tutorial-{}", process::id()));
        fs::create_dir(&folder).unwrap();
        fs::create_dir(folder.join(".cargo")).unwrap();

        let config = format!("build.build-dir = '{}'", root().join("target/tutorial").display());
        fs::write(folder.join(".cargo/config.toml"), config).unwrap();

        Self { shell: Shell::start(folder.join("stdout")), folder, edits: 0, first: '1' }
    }

    pub(super) fn follow(&mut self, step: &Step) {
        match step {
            Step::Edit => self.edit(),
            Step::Run(command) if command.text == INSTALL => {
                assert!(!self.shell.run("command -v maelstrom-host").failed, "the PATH lacks maelstrom-host");
            }
            Step::Run(command) if command.text.starts_with("kill -9 ") => {
                self.first = self.leader();
                self.run(command);
            }
            Step::Run(command) => self.run(command),
        }
    }

    pub(super) fn finish(mut self) {
        // The page has to stop all that it has started.
        self.repeat("test -z \"$(jobs -r)\"", |outcome| (!outcome.failed).then_some(()));

        fs::remove_dir_all(&self.folder).unwrap();
    }

    fn edit(&mut self) {
        let source = Path::new(env!("OUT_DIR")).join(format!("shop-{}.rs", self.edits));
        fs::copy(source, self.folder.join("shop/src/main.rs")).unwrap();
        self.edits += 1;
    }

    fn run(&mut self, command: &Command) {
        let shop = format!("'{}/shop'", self.folder.display());
        let text = self.renamed(&command.text).replace("../shop", &shop);
        let command = Command { text, shown: self.renamed(&command.shown) };

        self.repeat(&command.text, |outcome| {
            if outcome.failed == command.fails() && command.shows(&outcome.stdout) {
                return Some(());
            }

            let Command { text, shown } = &command;
            assert!(may_be_early(&command, outcome), "`{text}` does not do what the page shows:\n{shown}");
            None
        });
    }

    /// Returns the leader's number. On a busy machine, any member can win an election.
    fn leader(&mut self) -> char {
        self.repeat("maelstrom-host status", |outcome| {
            let row = outcome.stdout.lines().find(|line| line.split_whitespace().nth(1) == Some("leader"))?;
            row.chars().nth(1)
        })
    }

    /// Swaps the name and the HTTP port of n1 with those of the killed leader, as the page says.
    fn renamed(&self, text: &str) -> String {
        let mut text = text.to_owned();

        for prefix in ["n", ":808"] {
            let [one, other] = ['1', self.first].map(|number| format!("{prefix}{number}"));
            let parts: Vec<String> = text.split(&one).map(|part| part.replace(&other, &one)).collect();
            text = parts.join(&other);
        }
        text
    }

    /// Runs a command until its outcome is accepted.
    fn repeat<T>(&mut self, command: &str, accept: impl Fn(&Outcome) -> Option<T>) -> T {
        let start = Instant::now();

        loop {
            if let Some(value) = accept(&self.shell.run(command)) {
                return value;
            }

            assert!(start.elapsed() < CLUSTER_TIMEOUT, "`{command}` never does what the page shows");
            thread::sleep(Duration::from_secs(2));
        }
    }
}

/// Whether waiting can help, and repeating the command does no harm.
fn may_be_early(command: &Command, outcome: &Outcome) -> bool {
    let is_read = command.is_status() || command.text.contains("/available ");
    let lacks_a_host = command.text == "maelstrom-host init" && outcome.failed;
    let is_unavailable = outcome.stdout.starts_with(r#"{"type":"error","code":11,"#);

    is_read || lacks_a_host || is_unavailable
}
