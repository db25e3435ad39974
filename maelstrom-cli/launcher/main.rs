//! `cargo workbench [FLAGS OF CARGO] …`: builds the program `maelstrom-workbench` as a new crate would, and runs it.
//!
//! Cargo reuses a compiled library only with the same profile and features, and only if its path has the same form: relative
//! in its own workspace, and absolute elsewhere. So this writes a small workspace into the target directory, which depends on
//! the clone as a new crate does. `new` then gives each crate a copy of what was compiled there.
//!
//! Cargo does not tell a program its own flags, so those for this build follow the alias.

#![cfg_attr(not(unix), allow(dead_code, unused_imports))]

#[cfg(unix)]
use std::os::unix::process::CommandExt;
use std::{
    convert::Infallible,
    env,
    ffi::OsString,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{self, Command, ExitCode, Stdio},
};

const PROFILES: &str =
    concat!(include_str!("../src/new/profiles.toml"), include_str!("../src/new/real_time.toml"));
const MAIN: &str = "fn main() -> std::process::ExitCode {\n    maelstrom_cli::__private::main()\n}\n";
const QUIET: (&str, &str) = ("CARGO_TERM_QUIET", "true");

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

/// Replaces this process by the program. So signals and the exit status are the program's.
#[cfg(unix)]
fn launch() -> io::Result<Infallible> {
    let clone = clone_folder();
    let workspace = workspace_folder()?;
    write_workspace(&workspace, &clone)
        .map_err(|error| io::Error::other(format!("{} can't be written ({error})", workspace.display())))?;

    let arguments = Arguments::parse();
    let manifest = workspace.join("Cargo.toml");

    let built = workspace.join(if arguments.is_release() { "built-release" } else { "built-debug" });
    if !built.exists() && !arguments.is_quiet() {
        eprintln!("Building the workbench. The first build takes minutes, and later commands reuse it.");
    }

    let path = build(&clone, &manifest, &arguments)?;
    update(&built, "")?;

    let mut program = Command::new(&path);
    program.args(arguments.for_program).envs(arguments.variables);
    // For `new` and `demo`, which reuse this build.
    program.env("WORKBENCH_MANIFEST", &manifest);

    Err(io::Error::other(format!("{path} can't be started ({})", program.exec())))
}

/// The command line, whose first flags may be for cargo.
#[derive(Default)]
struct Arguments {
    for_cargo: Vec<OsString>,
    /// Flags in the form of cargo's variables, which also reach the build of `demo`.
    variables: Vec<(&'static str, &'static str)>,
    for_program: Vec<OsString>,
}

impl Arguments {
    fn parse() -> Self {
        let mut parsed = Self::default();
        let mut words = env::args_os().skip(1);

        while let Some(word) = words.next() {
            match word.to_str().unwrap_or_default() {
                "--release" => parsed.for_cargo.push(word),
                "--quiet" | "-q" => parsed.variables.push(QUIET),
                "--offline" => parsed.variables.push(("CARGO_NET_OFFLINE", "true")),
                "--config" => parsed.add_config(words.next().unwrap_or_default()),
                flag if flag.starts_with("--config=") => parsed.add_config(flag["--config=".len()..].into()),
                _ => {
                    parsed.for_program.push(word);
                    parsed.for_program.extend(&mut words);
                }
            }
        }
        parsed
    }

    fn is_release(&self) -> bool {
        self.for_cargo.iter().any(|flag| flag == "--release")
    }

    fn is_quiet(&self) -> bool {
        self.variables.contains(&QUIET)
    }

    fn add_config(&mut self, value: OsString) {
        // The value may name a file, and cargo runs in another directory.
        let value = fs::canonicalize(&value).map_or(value, OsString::from);
        self.for_cargo.extend(["--config".into(), value]);
    }
}

/// Returns the path of the program. If its build fails, this process ends with cargo's status.
fn build(clone: &Path, manifest: &Path, arguments: &Arguments) -> io::Result<String> {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--message-format=json-render-diagnostics", "--manifest-path"]).arg(manifest);
    cargo.args(&arguments.for_cargo).envs(arguments.variables.iter().copied());
    // The configuration of the user's crate, such as the `rustflags` for tokio, would start the build anew.
    cargo.current_dir(clone);

    let output = cargo.stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| io::Error::other(format!("cargo can't be started ({error})")))?;
    if !output.status.success() {
        process::exit(output.status.code().unwrap_or(255));
    }

    executable(&String::from_utf8_lossy(&output.stdout))
        .ok_or_else(|| io::Error::other("cargo has not said where it is"))
}

/// Finds the program in cargo's messages. A JSON library would have to be compiled once more, just for the launcher.
fn executable(messages: &str) -> Option<String> {
    let (_, rest) = messages.rsplit_once(r#""executable":""#)?;
    let mut letters = rest.chars();
    let mut path = String::new();

    loop {
        match letters.next()? {
            '"' => return Some(path),
            '\\' => path.push(letters.next()?),
            letter => path.push(letter),
        }
    }
}

fn clone_folder() -> PathBuf {
    // Cargo sets this when it runs the launcher, so it is also right in a clone that has moved.
    let package = env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    let clone = Path::new(&package).ancestors().nth(2);

    clone.expect("the launcher lies two folders deep in the clone").to_owned()
}

/// Returns `target/workbench`. This program is in `target/quick`, wherever the user keeps that.
fn workspace_folder() -> io::Result<PathBuf> {
    let launcher = env::current_exe()?;
    let target = launcher.ancestors().nth(2);

    Ok(target.ok_or_else(|| io::Error::other("the launcher is in no target directory"))?.join("workbench"))
}

fn write_workspace(folder: &Path, clone: &Path) -> io::Result<()> {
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
