//! `cargo workbench [--release] …`: builds the program `maelstrom-workbench` as a new crate would, and runs it.
//!
//! Cargo reuses a compiled library only with the same profile and features, and only if its path has the same form: relative
//! in its own workspace, and absolute elsewhere. So this writes a small workspace into the target directory, which depends on
//! the clone as a new crate does. `new` then gives each crate a copy of what was compiled there.

#![cfg_attr(not(unix), allow(dead_code, unused_imports))]

#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::{
    convert::Infallible,
    env,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

const PROFILES: &str =
    concat!(include_str!("../src/new/profiles.toml"), include_str!("../src/new/real_time.toml"));
const MAIN: &str = "fn main() -> std::process::ExitCode {\n    maelstrom_cli::__private::main()\n}\n";

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!(
        "`cargo workbench` needs Linux or macOS. On Windows, run it in WSL; `cargo test` does not need it."
    );
    ExitCode::from(255)
}

#[cfg(unix)]
fn main() -> ExitCode {
    let Err(error) = launch();

    eprintln!("`cargo workbench` can't build its program: {error}");
    ExitCode::from(255)
}

/// Replaces this process by cargo, which replaces itself by the program. So signals and the exit status are the program's.
#[cfg(unix)]
fn launch() -> io::Result<Infallible> {
    let workspace = workspace_folder()?;
    write_workspace(&workspace)
        .map_err(|error| io::Error::other(format!("{} can't be written ({error})", workspace.display())))?;

    let mut arguments = env::args_os().skip(1).peekable();
    let release = arguments.next_if(|first| first == "--release");
    let manifest = workspace.join("Cargo.toml");

    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.arg("run").args(release).arg("--manifest-path").arg(&manifest);
    cargo.arg("--").args(arguments);
    // For `new` and `demo`, which reuse this build.
    cargo.env("WORKBENCH_MANIFEST", &manifest);

    Err(io::Error::other(format!("cargo can't be started ({})", cargo.exec())))
}

/// Returns `target/workbench`. This program is in `target/quick`, wherever the user keeps that.
fn workspace_folder() -> io::Result<PathBuf> {
    let launcher = env::current_exe()?;
    let target = launcher.ancestors().nth(2);

    Ok(target.ok_or_else(|| io::Error::other("the launcher is in no target directory"))?.join("workbench"))
}

fn write_workspace(folder: &Path) -> io::Result<()> {
    // Cargo sets this when it runs the launcher, so it is also right in a clone that has moved.
    let package = env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    let clone =
        Path::new(&package).ancestors().nth(2).expect("the launcher lies two folders deep in the clone");

    fs::create_dir_all(folder.join("demo"))?;
    // Several commands may start at once.
    let turn = File::open(folder)?;
    let _ = turn.lock();

    update(&folder.join("Cargo.toml"), &manifest(clone))?;
    update(&folder.join("main.rs"), MAIN)?;
    update(&folder.join("demo/Cargo.toml"), &manifest_for_demo(clone))?;
    update(&folder.join("demo/lib.rs"), "")?;

    // Cargo removes unused packages from its lock file, so a second copy tells whether the clone's has changed.
    let versions = fs::read_to_string(clone.join("Cargo.lock"))?;
    let original = folder.join("original.lock");
    if !has_content(&original, &versions) {
        fs::write(folder.join("Cargo.lock"), &versions)?;
        fs::write(original, &versions)?;
    }
    Ok(())
}

fn manifest(clone: &Path) -> String {
    format!(
        r#"# Written by `cargo workbench`.
[package]
name = "cargo-workbench"
edition = "2024"

[[bin]]
name = "maelstrom-workbench"
path = "main.rs"

[dependencies]
maelstrom-cli.path = {cli}

[workspace]
members = ["demo"]

{PROFILES}"#,
        cli = toml_string(&clone.join("maelstrom-cli")),
    )
}

/// Returns a package that is never built. It lets `demo` select the examples, which the program itself must not wait for.
fn manifest_for_demo(clone: &Path) -> String {
    format!(
        r#"[package]
name = "cargo-workbench-demo"
edition = "2024"

[lib]
path = "lib.rs"

[dependencies]
examples.path = {examples}
"#,
        examples = toml_string(&clone.join("examples")),
    )
}

fn toml_string(path: &Path) -> String {
    let escaped = path.display().to_string().replace('\\', r"\\").replace('"', r#"\""#);
    format!("\"{escaped}\"")
}

/// Writes a file only if it differs, since cargo builds again what has a newer source.
fn update(file: &Path, content: &str) -> io::Result<()> {
    if has_content(file, content) { Ok(()) } else { fs::write(file, content) }
}

fn has_content(file: &Path, content: &str) -> bool {
    fs::read_to_string(file).is_ok_and(|found| found == content)
}
