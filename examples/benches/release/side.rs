//! One side of the comparison: a source tree, and the programs that are built from it.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// The commit that simulations are compared with.
pub(crate) const RELEASE: &str = "34b5fda";

/// The checkout's `release` profile. That of the release was tuned for build time, so both sides get these settings,
/// unless the environment has others.
const PROFILE: [(&str, &str); 3] = [
    ("CARGO_PROFILE_RELEASE_OPT_LEVEL", "3"),
    ("CARGO_PROFILE_RELEASE_LTO", "thin"),
    ("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "1"),
];
/// The packages that the release's own profile does not optimise.
const UNOPTIMISED: [&str; 4] = ["bigdecimal", "clap_builder", "httparse", "num-bigint"];

pub(crate) struct Side {
    tree: PathBuf,
    target: PathBuf,
    /// Further arguments for cargo in its workspace.
    overrides: Vec<String>,
}

impl Side {
    pub(crate) fn checkout() -> Self {
        let target = scratch().parent().expect("it lies in the target directory").to_owned();
        Self { tree: workspace().to_owned(), target, overrides: Vec::new() }
    }

    /// Returns a release, which is unpacked from git unless `unpacked` has it.
    pub(crate) fn release(commit: &str, unpacked: Option<PathBuf>) -> io::Result<Self> {
        let tree = fs::canonicalize(unpacked.map_or_else(|| unpack_release(commit), Ok)?)?;
        let overrides =
            UNOPTIMISED.map(|name| format!("--config=profile.release.package.{name}.opt-level=3"));

        // Builds with the tree's own profile would replace these programs.
        Ok(Self { target: tree.join("target/alike"), tree, overrides: overrides.to_vec() })
    }

    /// Builds the workbench and an example, and returns their paths.
    pub(crate) fn build_programs(&self, example: &str) -> io::Result<[PathBuf; 2]> {
        let names = ["maelstrom-workbench", example];
        let mut cargo = self.cargo_build(&self.tree);
        cargo.args(["--release", "--locked", "-p", "maelstrom-cli", "-p", "examples"]).args(&self.overrides);
        cargo.args(names.map(|name| format!("--bin={name}")));

        run(&mut cargo)?;
        Ok(names.map(|name| self.program(name)))
    }

    /// Builds `raft_runs.rs` as a user's crate that depends on this side, and returns its path.
    pub(crate) fn build_raft_runs(&self) -> io::Result<PathBuf> {
        let package = self.write_package("raft-runs", "raft_runs.rs", ("examples", "examples"))?;

        run(self.cargo_build(&package).arg("--release"))?;
        Ok(self.program("raft-runs"))
    }

    /// The same for `textbook`, with unoptimised nodes and libraries at level 1.
    pub(crate) fn build_textbook(&self) -> io::Result<PathBuf> {
        let package = self.write_package("textbook", "textbook/mod.rs", ("maelstrom", "maelstrom-node"))?;

        run(&mut self.cargo_build(&package))?;
        Ok(self.target.join("debug/textbook"))
    }

    /// Returns the directory of a crate that depends on the workbench, and on a library with this name and folder.
    fn write_package(
        &self,
        name: &str,
        source: &str,
        (library, folder): (&str, &str),
    ) -> io::Result<PathBuf> {
        let package = self.target.join(name);
        let path = |path: &Path| serde_json::Value::from(path.to_string_lossy());
        let manifest = format!(
            r#"
            [workspace]
            [package]
            name = "{name}"
            edition = "2024"
            [[bin]]
            name = "{name}"
            path = {}
            [dependencies]
            {library}.path = {}
            maelstrom-workbench.path = {}
            [profile.dev]
            debug = false
            incremental = false
            lto = "off"
            package."*".opt-level = 1
            "#,
            path(&workspace().join("examples/benches/release").join(source)),
            path(&self.tree.join(folder)),
            path(&self.tree.join("maelstrom-workbench")),
        );

        fs::create_dir_all(&package)?;
        fs::write(package.join("Cargo.toml"), manifest)?;
        // Cargo keeps its versions, and removes the crates that are not used.
        fs::copy(self.tree.join("Cargo.lock"), package.join("Cargo.lock"))?;
        Ok(package)
    }

    fn cargo_build(&self, directory: &Path) -> Command {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.args(["build", "--quiet", "--target-dir"]).arg(&self.target).current_dir(directory);
        cargo.envs(PROFILE.into_iter().filter(|(name, _)| env::var_os(name).is_none()));
        cargo
    }

    fn program(&self, name: &str) -> PathBuf {
        self.target.join("release").join(name)
    }
}

/// Returns the directory that cargo gives benchmarks for their files.
pub(crate) fn scratch() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR"))
}

fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package lies in its workspace")
}

/// Unpacks the release, unless an earlier call has, and returns its directory.
fn unpack_release(commit: &str) -> io::Result<PathBuf> {
    let tree = scratch().join(commit);
    if tree.exists() {
        return Ok(tree);
    }

    // An interrupted attempt must not pass for the release.
    let partial = tree.with_extension("partial");
    let archive = tree.with_extension("tar");
    fs::create_dir_all(&partial)?;

    run(Command::new("git").args(["archive", commit, "--output"]).arg(&archive).current_dir(workspace()))
        .map_err(|error| {
            io::Error::other(format!("{error}; without that commit, use `--baseline DIRECTORY`"))
        })?;
    run(Command::new("tar").arg("-xf").arg(&archive).current_dir(&partial))?;

    fs::remove_file(archive)?;
    fs::rename(partial, &tree)?;
    Ok(tree)
}

fn run(command: &mut Command) -> io::Result<()> {
    let status = command.stdin(Stdio::null()).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("{command:?}: {status}"))) }
}
