//! A directory in which cargo is run and measured.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use crate::measure::{children_cpu, median};

/// Prefixes of the environment variables that would make a build differ from a user's.
const SETTINGS: [&str; 6] =
    ["CARGO_BUILD_", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "CARGO_TARGET_DIR", "RUSTC_WRAPPER", "RUSTFLAGS"];

/// A package or a workspace.
pub struct Project {
    pub directory: PathBuf,
}

impl Project {
    pub fn at(directory: &Path) -> Self {
        Self { directory: directory.to_owned() }
    }

    /// Returns the repository in which this code was compiled.
    pub fn checkout() -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
        Self::at(root.expect("this package lies two folders deep in the repository"))
    }

    /// Clones a commit of this repository, and downloads its dependencies.
    pub fn clone_commit(&self, commit: &str, directory: &Path) -> io::Result<Self> {
        let hash = run(Command::new("git").args(["rev-parse", commit]).current_dir(&self.directory))?;

        run(Command::new("git").args(["clone", "--no-checkout"]).args([&self.directory, directory]))?;
        run(Command::new("git").args(["checkout", hash.trim()]).current_dir(directory))?;

        let clone = Self::at(directory);
        clone.cargo(&["fetch", "--locked"])?;
        Ok(clone)
    }

    /// Writes a package with one source file, and with the versions of the lock file.
    pub fn create(directory: &Path, manifest: &str, source: (&str, &str), lock: &Path) -> io::Result<Self> {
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
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        remove_build_settings(&mut cargo);

        cargo.args(arguments).current_dir(&self.directory);
        cargo
    }

    /// Runs cargo, and returns what it printed.
    pub fn cargo(&self, arguments: &[&str]) -> io::Result<String> {
        run(&mut self.command(arguments))
    }

    /// Runs cargo, and returns its CPU time with that of all its children.
    pub fn cpu(&self, arguments: &[&str]) -> io::Result<Duration> {
        children_cpu(|| self.cargo(arguments)).map(|(cpu, _)| cpu)
    }

    pub fn clean(&self) -> io::Result<()> {
        self.cargo(&["clean"]).map(drop)
    }
}

/// Removes the environment variables that would make the builds of a command differ from a user's.
pub fn remove_build_settings(command: &mut Command) {
    for (name, _) in env::vars_os() {
        if SETTINGS.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
}

/// Returns the median of the times of several rounds.
pub fn median_cpu(times: &[Duration]) -> Duration {
    Duration::from_secs_f64(median(times.iter().map(Duration::as_secs_f64)))
}

/// Runs a command that has to succeed, and returns what it printed.
pub fn run(command: &mut Command) -> io::Result<String> {
    let output = command.output()?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&output.stderr);

    assert!(output.status.success(), "{command:?}: {}\n{stdout}{stderr}", output.status);
    Ok(stdout)
}
