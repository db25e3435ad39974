//! The program behind `cargo workbench demo`: builds the examples, and tests each of them with the workbench.
//!
//! Its arguments are the path of the workbench, which examples to test (`solutions`, `all` or `processes`), and options for
//! each test.

mod cases;

use std::{
    env,
    error::Error,
    ffi::OsStr,
    fs,
    io::{self, BufRead as _, BufReader, ErrorKind, Write as _},
    num::NonZeroUsize,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
    time::Instant,
};

use serde_json::Value;

/// An example, and the arguments of the workbench that test it.
type Case = (String, String);

/// A case on its way through the build and the test. Threads wait for its fields.
struct Job {
    case: Case,
    /// `None` if it could not be built.
    program: OnceLock<Option<PathBuf>>,
    outcome: OnceLock<Result<Outcome, String>>,
}

struct Outcome {
    has_passed: bool,
    /// The line with the result, and all of the output if the test has failed.
    text: String,
}

/// This challenge compares its figures with the stored run of the case before it.
const COMPARES_WITH_PREVIOUS: &str = "challenge 5c ";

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

    // Runs in real time would disturb each other.
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let workers = if examples == "processes" { 1 } else { cores };

    let job = |case| Job { case, program: OnceLock::new(), outcome: OnceLock::new() };
    let jobs: Vec<Job> = cases.into_iter().map(job).collect();
    let failures = test_all(&jobs, workers, &|program, case| run(workbench, options, program, case))?;

    writeln!(io::stdout(), "\n{} of {} passed", jobs.len() - failures, jobs.len())?;
    Ok(ExitCode::from(u8::from(failures > 0)))
}

/// Builds and tests the jobs side by side, and prints their outcomes in order. Returns the number of failures.
fn test_all(
    jobs: &[Job],
    workers: usize,
    test: &(dyn Fn(&Path, &Case) -> io::Result<Outcome> + Sync),
) -> Result<usize, Box<dyn Error>> {
    writeln!(io::stderr(), "Building and testing {} examples, {workers} at a time.", jobs.len())?;
    let next = AtomicUsize::new(0);

    thread::scope(|scope| {
        scope.spawn(|| {
            if let Err(error) = build(jobs) {
                eprintln!("cargo has failed: {error}");
            }
            for job in jobs {
                job.program.get_or_init(|| None);
            }
        });
        for _ in 0..workers {
            scope.spawn(|| work(jobs, &next, test));
        }

        let failures = print_outcomes(jobs);

        // After an error, no further test begins.
        next.store(jobs.len(), Ordering::Relaxed);
        failures
    })
}

/// Takes one job after the other. They are taken in order, so the job before each is under way.
fn work(jobs: &[Job], next: &AtomicUsize, test: &dyn Fn(&Path, &Case) -> io::Result<Outcome>) {
    loop {
        let index = next.fetch_add(1, Ordering::Relaxed);
        let Some(Job { case, program, outcome }) = jobs.get(index) else { return };

        if let Some(previous) = jobs[..index].last().filter(|_| case.1.starts_with(COMPARES_WITH_PREVIOUS)) {
            previous.outcome.wait();
        }

        outcome.get_or_init(|| match program.wait() {
            Some(program) => {
                test(program, case).map_err(|error| format!("the workbench can't be started: {error}"))
            }
            None => Err("the examples could not be built".to_owned()),
        });
    }
}

fn print_outcomes(jobs: &[Job]) -> Result<usize, Box<dyn Error>> {
    let mut failures = 0;

    for job in jobs {
        let Outcome { has_passed, text } = job.outcome.wait().as_ref().map_err(String::as_str)?;

        writeln!(io::stdout(), "{text}")?;
        failures += usize::from(!has_passed);
    }
    Ok(failures)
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

/// Builds the examples, and gives each job its program as soon as that is built.
fn build(jobs: &[Job]) -> Result<(), Box<dyn Error>> {
    // `cargo workbench` has compiled the libraries in a workspace of its own.
    let manifest = env::var_os("WORKBENCH_MANIFEST").unwrap_or_else(|| env!("CARGO_MANIFEST_PATH").into());

    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        // `maelstrom-cli` is selected but not built: so common dependencies have the features that they have
        // for `cargo workbench`, and are compiled once.
        .args(["build", "-p", "examples", "-p", "maelstrom-cli", "--profile", &profile()?])
        .args(["--message-format", "json-render-diagnostics"])
        .args(jobs.iter().flat_map(|job| ["--bin", &job.case.0]))
        .arg("--manifest-path")
        .arg(manifest)
        // Cargo's progress bar would overwrite the results.
        .env("CARGO_TERM_PROGRESS_WHEN", "never")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;

    for line in BufReader::new(cargo.stdout.take().expect("it is piped")).lines() {
        let message: Value = serde_json::from_str(&line?)?;
        let Some(program) = message["executable"].as_str().map(PathBuf::from) else { continue };

        for job in jobs.iter().filter(|job| program.ends_with(&job.case.0)) {
            job.program.get_or_init(|| Some(program.clone()));
        }
    }

    cargo.wait()?;
    Ok(())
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

fn run(workbench: &str, options: &[String], program: &Path, (example, args): &Case) -> io::Result<Outcome> {
    let start = Instant::now();
    let mut command = Command::new(workbench);
    let output = command.args(args.split_whitespace()).args(options).arg("--bin").arg(program).output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    // `challenge` ends with its result, and `test` begins with it.
    let mut lines = stdout.lines();
    let line = if args.starts_with("challenge") { lines.next_back() } else { lines.next() };
    let words: Vec<&str> = line.unwrap_or_default().split_whitespace().skip(1).collect();
    let result = format!("{:6.2} s  {example:<27}  {}", start.elapsed().as_secs_f64(), words.join(" "));

    let has_passed = output.status.success();
    let text = if has_passed {
        result
    } else {
        format!("{result}\n{stdout}{}", String::from_utf8_lossy(&output.stderr))
    };
    Ok(Outcome { has_passed, text })
}
