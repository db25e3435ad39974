//! The program that `--bin` or another option names, with hints for the user if it can't be started.

use std::{
    env,
    io::{self, ErrorKind},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

use serde::Deserialize;

use super::command_line::quoted;

/// The extensions of other languages whose source code is compiled, so that `chmod` would not help.
const COMPILED: [&str; 4] = ["go", "java", "c", "cpp"];

/// Returns the absolute path of a program, since nodes run in another directory. The error says how to correct it.
pub(crate) fn find(program: &Path) -> io::Result<PathBuf> {
    find_for("--bin", program)
}

/// Like [`find`], for the program of this option.
pub(super) fn find_for(option: &str, program: &Path) -> io::Result<PathBuf> {
    let path = program.canonicalize().map_err(|error| match error.kind() {
        ErrorKind::NotFound => {
            if let Some(options) = options_for_command(program).filter(|_| option == "--bin") {
                return format!("there is no such program: to run a command, write `{options}`");
            }

            let hint = Package::current().and_then(|package| package.hint_for_missing(option, program));
            // A name without a directory looks like a shell command.
            let is_bare_name = program.parent() == Some(Path::new(""));
            let is_command =
                is_bare_name && (option != "--bin" || hint.is_none() && find_in_path(program).is_some());
            let by_path = is_command.then(|| "name it by its path, as `PATH` is not searched".to_owned());
            let hint =
                [by_path, hint].into_iter().flatten().reduce(|first, second| format!("{first}; {second}"));
            format!("there is no such program{}", hint.map_or_default(|hint| format!(": {hint}")))
        }
        _ => error.to_string(),
    });
    path.and_then(|path| match defect(option, program, &path) {
        Ok(None) => Ok(path),
        Ok(Some(defect)) => Err(defect),
        Err(error) => Err(error.to_string()),
    })
    .map_err(|error| io::Error::other(format!("{option} {}: {error}", program.display())))
}

fn find_in_path(name: &Path) -> Option<PathBuf> {
    let path = env::var_os("PATH")?;
    env::split_paths(&path).map(|directory| directory.join(name)).find(|file| file.is_file())
}

/// Returns the options that run a command such as `python3 node.py`, if the value is one.
fn options_for_command(command: &Path) -> Option<String> {
    let (name, arguments) = command.to_str()?.split_once(' ')?;
    let program =
        Some(PathBuf::from(name)).filter(|path| path.is_file()).or_else(|| find_in_path(name.as_ref()))?;

    // Nodes run in another directory.
    let absolute = |word: &str| Path::new(word).canonicalize().unwrap_or_else(|_| word.into());
    let words = |path: PathBuf| quoted(&path.to_string_lossy()).into_owned();

    let arguments: Vec<String> = arguments.split_whitespace().map(absolute).map(words).collect();
    Some(format!("--bin {} -- {}", words(program), arguments.join(" ")))
}

/// Returns why a file can't be started, as far as can be seen.
fn defect(option: &str, program: &Path, path: &Path) -> io::Result<Option<String>> {
    let metadata = path.metadata()?;
    if metadata.is_dir() {
        return Ok(Some("this is a directory: name the program in it".to_owned()));
    }
    if path.extension().is_some_and(|extension| extension == "rs") {
        let hint = Package::current().and_then(|package| package.hint_for_source(option, path));
        let hint = hint.unwrap_or_else(|| "build it, and name the program".to_owned());
        return Ok(Some(format!("this is source code: {hint}")));
    }
    if metadata.permissions().mode() & 0o111 == 0 {
        if path.extension().is_some_and(|extension| COMPILED.iter().any(|compiled| extension == *compiled)) {
            return Ok(Some("this is source code: build it, and name the program".to_owned()));
        }
        return Ok(Some(format!("the file is not executable: run `chmod +x {}`", program.display())));
    }
    Ok(None)
}

/// Metadata of the package or workspace in the current directory.
#[derive(Deserialize)]
struct Package {
    packages: Vec<Targets>,
    target_directory: PathBuf,
}

#[derive(Deserialize)]
struct Targets {
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: PathBuf,
}

impl Package {
    /// Asks cargo. Returns `None` without cargo or outside of a package.
    fn current() -> Option<Self> {
        let arguments = ["metadata", "--no-deps", "--offline", "--format-version", "1"];
        let output = Command::new("cargo").args(arguments).output().ok()?;
        serde_json::from_slice(&output.stdout).ok()
    }

    fn programs(&self) -> impl Iterator<Item = &Target> {
        let targets = self.packages.iter().flat_map(|package| &package.targets);
        targets.filter(|target| target.kind.iter().any(|kind| kind == "bin"))
    }

    fn hint_for_missing(&self, option: &str, missing: &Path) -> Option<String> {
        let missing_name = missing.file_name()?.to_str()?;
        let names: Vec<&str> = self.programs().map(|target| &*target.name).collect();
        match names.as_slice() {
            _ if names.contains(&missing_name) => Some(self.hint(option, missing_name, missing)),
            [only] => Some(self.hint(option, only, missing)),
            // A long list would not help.
            [] | [_, _, _, _, _, _, ..] => None,
            _ => Some(format!("the programs of this package are {}", names.join(", "))),
        }
    }

    fn hint_for_source(&self, option: &str, source: &Path) -> Option<String> {
        let target = self.programs().find(|target| target.src_path == source)?;
        Some(self.hint(option, &target.name, source))
    }

    /// Returns where a program of the package is, and how to build it if it is not built yet.
    fn hint(&self, option: &str, name: &str, given: &Path) -> String {
        let path = |profile: &str| {
            let path = self.target_directory.join(profile).join(name);
            let current = env::current_dir().unwrap_or_default();
            path.strip_prefix(current).map_or(path.clone(), Path::to_owned)
        };
        let [release, debug] = ["release", "debug"].map(path);
        let build = format!("build it with `cargo build --release --bin {name}`");
        // Other options have more than a path in their values.
        let before = if option == "--bin" { "--bin " } else { "" };

        match [&release, &debug].into_iter().find(|path| path.is_file()) {
            Some(path) => format!("did you mean `{before}{}`?", path.display()),
            None if release == given => build,
            None => format!("{build}, and test `{before}{}`", release.display()),
        }
    }
}
