//! A directory in which cargo is run and measured.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use crate::measure::{children_cpu, median};

/// Prefixes of the environment variables that would make a build differ from a user's.
const SETTINGS: [&str; 6] =
    ["CARGO_BUILD_", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "CARGO_TARGET_DIR", "RUSTC_WRAPPER", "RUSTFLAGS"];

/// A package or a workspace.
pub(crate) struct Project {
    pub(crate) directory: PathBuf,
}

pub(crate) struct Cost {
    pub(crate) wall: Duration,
    pub(crate) cpu: Duration,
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

    /// Runs cargo, and returns what it printed.
    pub(crate) fn cargo(&self, arguments: &[&str]) -> io::Result<String> {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        for (name, _) in env::vars_os() {
            if SETTINGS.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                cargo.env_remove(name);
            }
        }

        run(cargo.args(arguments).current_dir(&self.directory))
    }

    pub(crate) fn cost(&self, arguments: &[&str]) -> io::Result<Cost> {
        let start = Instant::now();
        let (cpu, _) = children_cpu(|| self.cargo(arguments))?;
        Ok(Cost { wall: start.elapsed(), cpu })
    }

    pub(crate) fn clean(&self) -> io::Result<()> {
        self.cargo(&["clean"]).map(drop)
    }

    /// Returns the space that `target` takes on the disk, with its unit.
    pub(crate) fn target_size(&self) -> io::Result<String> {
        // `du` counts cargo's hard links once.
        let output = run(Command::new("du").args(["-sk", "target"]).current_dir(&self.directory))?;
        let kibibytes = output.split_whitespace().next().unwrap_or_default();
        let kibibytes: u64 = kibibytes.parse().map_err(io::Error::other)?;

        Ok(format!("{} MB", kibibytes * 1024 / 1_000_000))
    }
}

/// Returns the median of one of the times of several rounds, in seconds.
pub(crate) fn seconds(costs: &[Cost], time: fn(&Cost) -> Duration) -> f64 {
    median(costs.iter().map(|cost| time(cost).as_secs_f64()))
}

/// Returns the median of the ratios within each round, since the speed of a machine changes between rounds.
pub(crate) fn ratio(costs: &[Cost], baseline: &[Cost], time: fn(&Cost) -> Duration) -> f64 {
    median(costs.iter().zip(baseline).map(|(cost, baseline)| time(cost).div_duration_f64(time(baseline))))
}

/// Runs a command that has to succeed, and returns what it printed.
pub(crate) fn run(command: &mut Command) -> io::Result<String> {
    let output = command.output()?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&output.stderr);

    assert!(output.status.success(), "{command:?}: {}\n{stdout}{stderr}", output.status);
    Ok(stdout)
}
