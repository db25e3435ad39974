//! `new`: creates a crate with a node to start from.

mod build_copy;
mod files;
mod name;
mod surroundings;
pub(super) mod template;

use std::{
    env, fs, io,
    path::{Path, PathBuf},
};

use clap::Args;
use maelstrom_workbench::{
    __private::cargo::Workspace,
    checker::Verdict,
    workload::{self, WorkloadEntry},
};

use self::{
    build_copy::Build,
    files::{Files, Libraries, Template},
    surroundings::{Surroundings, outer_workspace},
};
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

    /// Create a service that survives the loss of a machine, in place of a node for a workload
    #[arg(long, conflicts_with = "workload")]
    replicated: bool,
}

pub(super) fn run(new: &New) -> Result<Status, Failure> {
    let (name, workload) = check(new).map_err(Failure::BadArguments)?;
    let program = env::current_exe()?.canonicalize()?;
    let origin = Origin::of(&program)?;
    let invocation = Invocation::of(&program);

    // openraft changes the features of the libraries, so a replicated service can't reuse their build.
    let (template, build) = if new.replicated {
        (Template::Replicated, None)
    } else {
        (Template::Workload(workload), Build::of(&program))
    };

    let files =
        Files { directory: &new.path, name: &name, template, origin: &origin, invocation: &invocation };
    let surroundings = Surroundings::survey(&new.path)?;
    let outer = create(&files, &surroundings, build).map_err(|error| {
        files.remove();
        surroundings.restore();
        format!("{}: {error}", new.path.display())
    })?;

    let target = outer.as_ref().map_or(Path::new("target"), |outer| &outer.target_directory);
    println!("{}", next_steps(&files, target));
    if let Some(outer) = &outer {
        println!("The crate is a member of the workspace at {}, and has its profiles.", outer.root.display());

        if new.replicated {
            println!(
                "Set `overflow-checks = true` in its `[profile.release]`, or an overflow stores a wrong number."
            );
        }
    }
    println!("{}", describe_dependency(&origin));
    Ok(Status::Judged(Verdict::Valid))
}

/// Writes the crate. Returns the workspace around it, if that has it as a member.
fn create(
    files: &Files<'_>,
    surroundings: &Surroundings,
    build: Option<Build>,
) -> Result<Option<Workspace>, String> {
    let unwritten = |error| format!("the crate could not be written ({error})");

    files.write_member().map_err(unwritten)?;
    surroundings.check()?;
    if surroundings.has_manifest
        && let Some(outer) = outer_workspace(files.directory)
    {
        return Ok(Some(outer));
    }

    let libraries = if build.is_some() { Libraries::OfProgram } else { Libraries::Minimal };
    files.make_standalone(libraries).map_err(unwritten)?;
    surroundings.check()?;

    if let Some(Err(error)) = build.map(|build| build.copy_to(files.directory)) {
        warn(format_args!(
            "the compiled libraries can't be copied ({error}), so the crate will compile them again"
        ));
    }
    Ok(None)
}

/// Returns the name and the workload of the new crate, or all errors of the arguments.
fn check(new: &New) -> Result<(String, &'static WorkloadEntry), Vec<String>> {
    let workload = workload::find(&new.workload).map_err(|unknown| format!("--workload: {unknown}"));
    let name = name::of(&new.path);
    let path = new.path.display();
    let occupied = if climbs_out_of_missing(&new.path) {
        Some(format!("{path} has `..` after a directory that does not exist; choose another path"))
    } else {
        (!is_free(&new.path))
            .then(|| format!("{path} exists and is not an empty directory; choose another path"))
    };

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

/// Whether a path like `missing/../old` could lead to existing files once its directories are created.
fn climbs_out_of_missing(path: &Path) -> bool {
    path.ancestors().any(|part| part.ends_with("..") && !part.exists())
}

fn describe_dependency(origin: &Origin) -> String {
    match origin {
        Origin::Clone(clone) => format!(
            "The crate depends by path on the clone at {}, so it builds only on this machine.\n\
             To share it, replace each `path` in its Cargo.toml with the repository's `git` URL and a `rev`.",
            clone.display()
        ),
        Origin::Git { url, revision } => format!("The crate depends on commit {revision} of {url}."),
        Origin::Registry { prefix } => format!(
            "The crate depends on `{prefix}` {} from the registry.\n\
             All our packages have that prefix there: for example, `cargo install {prefix}-host` installs `maelstrom-host`.",
            env!("CARGO_PKG_VERSION")
        ),
    }
}

fn next_steps(files: &Files<'_>, target: &Path) -> String {
    let Files { directory, name, template, invocation, .. } = *files;
    let directory = directory.display().to_string();
    let node = target.join("debug").join(name).display().to_string();
    let Template::Workload(workload) = template else {
        return next_steps_of_service(files, &directory, &node);
    };

    let test = challenge::of_workload(workload.name).next().map_or_else(
        || format!("test -w {} --node-count 1 --time-limit 10", workload.name),
        |challenge| format!("challenge {challenge}"),
    );

    format!(
        "\
Created the crate `{name}`, a node for the workload `{workload}`. Go there:

  cd {directory}

Send it the requests in messages.jsonl, and see the replies:

  cargo run < messages.jsonl

Test it as Maelstrom does, with processes:

  cargo build && {program} {test} --bin {node}

Run its tests, which simulate a cluster:

  cargo test
",
        directory = quoted(&directory),
        node = quoted(&node),
        program = invocation.command(),
        workload = workload.name,
    )
}

fn next_steps_of_service(files: &Files<'_>, directory: &str, node: &str) -> String {
    const TUTORIAL: &str = "docs/service-tutorial.md";

    // `.ci/package` sets the repository. Whoever has a published program may have no clone.
    let tutorial = match files.origin {
        Origin::Registry { .. } => {
            format!("{}/blob/v{}/{TUTORIAL}", env!("CARGO_PKG_REPOSITORY"), env!("CARGO_PKG_VERSION"))
        }
        Origin::Clone(_) | Origin::Git { .. } => TUTORIAL.to_owned(),
    };

    format!(
        r#"Created the crate `{name}`, a replicated service. Go there:

  cd {directory}

Start three members:

  cargo build && {program} run --bin {node} --data data

Call one of them, from another terminal:

  curl 127.0.0.1:8080/n1/restock -d '{{"item": "tea", "count": 3}}'

Run its tests, which simulate partitions and kills:

  cargo test

To add a timer, find a bug and run it on three machines, follow {tutorial}.
"#,
        name = files.name,
        directory = quoted(directory),
        node = quoted(node),
        program = files.invocation.command(),
    )
}
