//! `new`: creates a crate with a node to start from.

mod build_copy;
mod files;
mod name;
pub(super) mod template;

use std::{
    env, fs, io,
    path::{Path, PathBuf},
};

use clap::Args;
use maelstrom_workbench::{
    checker::Verdict,
    workload::{self, WorkloadEntry},
};

use self::{build_copy::Build, files::Libraries};
use crate::{
    Failure, Status, arguments::command_line::quoted, challenge, invocation::Invocation, origin::Origin,
    style::warn,
};

/// Arguments of `new`.
#[derive(Debug, Args)]
pub(super) struct New {
    /// Directory of the new crate, which is named after it
    #[arg(value_name = "PATH")]
    path: PathBuf,

    /// Workload of the node; `list` prints all
    #[arg(short, long, value_name = "NAME", default_value = "echo")]
    workload: String,
}

pub(super) fn run(new: &New) -> Result<Status, Failure> {
    let (name, workload) = check(new).map_err(Failure::BadArguments)?;
    let program = env::current_exe()?.canonicalize()?;
    let origin = Origin::of(&program)?;
    let invocation = Invocation::of(&program);
    let build = Build::of(&program);
    let libraries = if build.is_some() { Libraries::OfProgram } else { Libraries::Minimal };

    files::write(&new.path, &name, workload, &origin, &invocation, libraries)
        .map_err(|error| format!("{}: the crate could not be written ({error})", new.path.display()))?;

    if let Some(Err(error)) = build.map(|build| build.copy_to(&new.path)) {
        warn(format_args!(
            "the compiled libraries can't be copied ({error}), so the crate will compile them again"
        ));
    }

    println!("{}", next_steps(&new.path, &name, workload, &invocation.command()));
    println!("{}", describe_dependency(&origin));
    Ok(Status::Judged(Verdict::Valid))
}

/// Returns the name and the workload of the new crate, or all errors of the arguments.
fn check(new: &New) -> Result<(String, &'static WorkloadEntry), Vec<String>> {
    let workload = workload::find(&new.workload).map_err(|unknown| format!("--workload: {unknown}"));
    let name = name::of(&new.path);
    let occupied = (!is_free(&new.path))
        .then(|| format!("{} exists and is not an empty directory; choose another path", new.path.display()));
    match (workload, name, occupied) {
        (Ok(workload), Ok(name), None) => Ok((name, workload)),
        (workload, name, occupied) => {
            Err([workload.err(), name.err(), occupied].into_iter().flatten().collect())
        }
    }
}

/// Whether there is nothing at this path but an empty directory or repository. Finder leaves a file in any that it shows.
fn is_free(path: &Path) -> bool {
    let is_no_content = |entry: fs::DirEntry| entry.file_name() == ".git" || entry.file_name() == ".DS_Store";

    match fs::read_dir(path) {
        Ok(mut entries) => entries.all(|entry| entry.is_ok_and(is_no_content)),
        Err(error) => error.kind() == io::ErrorKind::NotFound,
    }
}

fn describe_dependency(origin: &Origin) -> String {
    match origin {
        Origin::Clone(clone) => format!(
            "The crate depends by path on the clone at {}, so it builds only on this machine.\n\
             To share it, replace each `path` in its Cargo.toml with the repository's `git` URL and a `rev`.",
            clone.display()
        ),
        Origin::Git { url, revision } => format!("The crate depends on commit {revision} of {url}."),
        Origin::Registry { runtime } => {
            format!("The crate depends on `{runtime}` {} from the registry.", env!("CARGO_PKG_VERSION"))
        }
    }
}

fn next_steps(path: &Path, name: &str, workload: &WorkloadEntry, program: &str) -> String {
    let test = challenge::of_workload(workload.name).next().map_or_else(
        || format!("test -w {} --node-count 1 --time-limit 10", workload.name),
        |challenge| format!("challenge {challenge}"),
    );
    let directory = path.display().to_string();
    format!(
        "\
Created the crate `{name}`, a node for the workload `{workload}`. Go there:

  cd {directory}

Send it the requests in messages.jsonl, and see the replies:

  cargo run < messages.jsonl

Test it as Maelstrom does, with processes:

  cargo build && {program} {test} --bin target/debug/{name}

Run its tests, which simulate a cluster:

  cargo test
",
        directory = quoted(&directory),
        workload = workload.name,
    )
}
