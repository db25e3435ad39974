//! The program behind `cargo workbench demo`: builds the examples, and tests each of them with the workbench.
//!
//! Its arguments are the path of the workbench, which examples to test (`solutions`, `all` or `processes`), and options for
//! each test.

mod cases;

use std::{
    collections::BTreeMap,
    env,
    error::Error,
    ffi::OsStr,
    fs,
    io::{self, BufRead as _, BufReader, ErrorKind, Write as _},
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
    time::Instant,
};

use serde_json::Value;

/// An example, and the arguments of the workbench that test it.
type Case = (String, String);

/// As in shells, the status of a program that `SIGPIPE` has ended.
const CLOSED_PIPE: u8 = 128 + 13;

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let is_closed = |error: &io::Error| error.kind() == ErrorKind::BrokenPipe;

    match demo() {
        Err(error) if error.downcast_ref().is_some_and(is_closed) => Ok(CLOSED_PIPE.into()),
        result => result,
    }
}

fn demo() -> Result<ExitCode, Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [workbench, examples, options @ ..] = &arguments[..] else {
        return Err("expected the path of the workbench, and `solutions`, `all` or `processes`".into());
    };
    let test = |cases: &[(&str, &str)], option: &str| -> Vec<Case> {
        cases.iter().map(|(name, args)| ((*name).to_owned(), format!("test{option} {args}"))).collect()
    };
    let cases = if examples == "processes" {
        test(cases::PROCESSES, "")
    } else {
        let mut cases = challenges()?;
        if examples == "all" {
            cases.extend(test(cases::SIMULATED, " --simulate"));
        }
        cases
    };
    let mut failures = 0;
    build(&cases, |program, (example, args)| {
        failures += usize::from(!run(workbench, options, program, example, args)?);
        Ok(())
    })?;
    writeln!(io::stdout(), "\n{} of {} passed", cases.len() - failures, cases.len())?;
    Ok(ExitCode::from(u8::from(failures > 0)))
}

/// Returns the solutions of fly.io's challenges, each tested as its challenge demands.
fn challenges() -> Result<Vec<Case>, Box<dyn Error>> {
    let mut cases = Vec::new();
    for file in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/bin"))? {
        // Editors and file managers leave files here, such as `.DS_Store` and `._1-echo.rs`. Cargo ignores them too.
        let name = file?.file_name().to_string_lossy().into_owned();
        let Some(solution) = name.strip_suffix(".rs").filter(|name| !name.starts_with('.')) else { continue };

        let challenge = solution.split('-').next().unwrap_or_default();
        let args = format!("challenge {challenge} --simulate");
        cases.push((solution.to_owned(), args));
    }
    cases.sort();
    Ok(cases)
}

/// Builds the examples, and passes each program to `test` as soon as it and those before it are built: challenge 5c compares
/// its figures with those of 5b.
fn build(
    cases: &[Case],
    mut test: impl FnMut(&Path, &Case) -> Result<(), Box<dyn Error>>,
) -> Result<(), Box<dyn Error>> {
    // `cargo workbench` has compiled the libraries in a workspace of its own.
    let manifest = env::var_os("WORKBENCH_MANIFEST").unwrap_or_else(|| env!("CARGO_MANIFEST_PATH").into());

    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        // `maelstrom-cli` is selected but not built: so common dependencies have the features that they have
        // for `cargo workbench`, and are compiled once.
        .args(["build", "-p", "examples", "-p", "maelstrom-cli", "--profile", &profile()?])
        .args(["--message-format", "json-render-diagnostics"])
        .args(cases.iter().flat_map(|(example, _)| ["--bin", example]))
        .arg("--manifest-path")
        .arg(manifest)
        // Its progress bar would overwrite the results.
        .env("CARGO_TERM_PROGRESS_WHEN", "never")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut programs = BTreeMap::new();
    let mut cases = cases.iter().peekable();
    for line in BufReader::new(cargo.stdout.take().expect("it is piped")).lines() {
        let message: Value = serde_json::from_str(&line?)?;
        let Some(program) = message["executable"].as_str().map(PathBuf::from) else { continue };
        programs.insert(program.file_name().unwrap_or_default().to_owned(), program);
        while let Some(case) = cases.peek()
            && let Some(program) = programs.get(OsStr::new(&case.0))
        {
            test(program, case)?;
            cases.next();
        }
    }
    if cargo.wait()?.success() && cases.next().is_none() {
        Ok(())
    } else {
        Err("the examples could not be built".into())
    }
}

/// Returns the profile of this program, after which cargo has named its directory.
fn profile() -> Result<String, Box<dyn Error>> {
    let program = env::current_exe()?;
    match program.parent().and_then(Path::file_name).and_then(OsStr::to_str) {
        Some("debug") => Ok("dev".to_owned()),
        Some(profile) => Ok(profile.to_owned()),
        None => Err(format!("{} is not in cargo's target directory", program.display()).into()),
    }
}

/// Tests an example, and prints the line of the output with the result, or all of it if the test fails.
fn run(
    workbench: &str,
    options: &[String],
    program: &Path,
    example: &str,
    args: &str,
) -> Result<bool, Box<dyn Error>> {
    let start = Instant::now();
    let mut command = Command::new(workbench);
    let output = command.args(args.split_whitespace()).args(options).arg("--bin").arg(program).output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    // `challenge` ends with its result, and `test` begins with it.
    let mut lines = stdout.lines();
    let line = if args.starts_with("challenge") { lines.next_back() } else { lines.next() };
    let words: Vec<&str> = line.unwrap_or_default().split_whitespace().skip(1).collect();
    writeln!(io::stdout(), "{:6.2} s  {example:<27}  {}", start.elapsed().as_secs_f64(), words.join(" "))?;
    if !output.status.success() {
        writeln!(io::stdout(), "{stdout}{}", String::from_utf8_lossy(&output.stderr))?;
    }
    Ok(output.status.success())
}
