//! A directory in which cargo is run and measured.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use test_support::measure::{children_cpu, median};

/// Prefixes of the environment variables that would make a build differ from a user's.
const SETTINGS: [&str; 6] =
    ["CARGO_BUILD_", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "CARGO_TARGET_DIR", "RUSTC_WRAPPER", "RUSTFLAGS"];

/// A package or a workspace.
pub(crate) struct Project {
    pub(crate) directory: PathBuf,
}

impl Project {
    pub(crate) fn at(directory: &Path) -> Self {
        Self { directory: directory.to_owned() }
    }

    /// Writes a package with one source file, and with the versions of the lock file.
    pub(crate) fn create(
        directory: &Path,
        manifest: &str,
        source: (&str, &str),
        lock: &Path,
    ) -> io::Result<Self> {
        let (path, text) = source;
        fs::create_dir_all(directory.join("src"))?;
        fs::write(directory.join(path), text)?;
        fs::write(directory.join("Cargo.toml"), manifest)?;
        fs::copy(lock, directory.join("Cargo.lock"))?;

        // This also removes unused crates from the lock file.
        let project = Self::at(directory);
        project.cargo(&["fetch"])?;
        Ok(project)
    }

    /// Returns a command of cargo, with the settings of a user.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        for (name, _) in env::vars_os() {
            if SETTINGS.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                cargo.env_remove(name);
            }
        }

        cargo.args(arguments).current_dir(&self.directory);
        cargo
    }

    /// Runs cargo, and returns what it printed.
    pub(crate) fn cargo(&self, arguments: &[&str]) -> io::Result<String> {
        run(&mut self.command(arguments))
    }

    /// Runs cargo, and returns its CPU time with that of all its children.
    pub(crate) fn cpu(&self, arguments: &[&str]) -> io::Result<Duration> {
        children_cpu(|| self.cargo(arguments)).map(|(cpu, _)| cpu)
    }

    pub(crate) fn clean(&self) -> io::Result<()> {
        self.cargo(&["clean"]).map(drop)
    }
}

/// Returns the median of the times of several rounds.
pub(crate) fn median_cpu(times: &[Duration]) -> Duration {
    Duration::from_secs_f64(median(times.iter().map(Duration::as_secs_f64)))
}

/// Runs a command that has to succeed, and returns what it printed.
pub(crate) fn run(command: &mut Command) -> io::Result<String> {
    let output = command.output()?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&output.stderr);

    assert!(output.status.success(), "{command:?}: {}\n{stdout}{stderr}", output.status);
    Ok(stdout)
}
