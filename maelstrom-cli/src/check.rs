//! `check`: checks a recorded history, or a stored run again.

mod report_file;
mod setup;
mod stored_run;

use std::{
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

use clap::Args;
use maelstrom_check::{__private::format, HistoryFile};
use maelstrom_workbench::{
    __private::{html::HistoryOrigin, results::PrettyJson},
    Value,
    checker::{self, Verdict},
    checker_of,
    run_report::ReportPage,
};

use self::setup::SetupOptions;
use crate::{
    Failure, Status,
    arguments::{
        self, ArgErrors,
        options::{CheckOptions, DEFAULT_MODELS, DEFAULT_WORKLOAD},
    },
    deprecated,
    stored::{Stored, check_version, folder},
    style::{Style, say, warn},
    summary::printable,
};

/// The default of options that a run's folder may know. It tells them from those that are given.
const AUTO: &str = "auto";

const HELP_OF_WORKLOAD: &str = "Workload of the history, also bank or queue; `auto` is that of the run's folder, or the only \
                                one with the history's functions, or else lin-kv";

/// Arguments of `check`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true, args = deprecated::ignored_by_check())]
#[command(mut_arg("workload", |arg| {
    arg.default_value(AUTO).help(HELP_OF_WORKLOAD)
}))]
#[command(mut_arg("consistency_models", |arg| {
    let help = "Consistency models to check, for the txn workloads; `auto` is those of the run, or else strict-serializable";
    arg.default_value(AUTO).help(help)
}))]
pub(super) struct Check {
    #[command(flatten)]
    options: CheckOptions,

    /// A history in EDN, JSON or Jepsen's text, also with gzip, or `-` for standard input; or a run of this program or of
    /// Maelstrom, by its folder or its name below the store, which is checked with the options that it was made with
    #[arg(value_name = "FILE or RUN", default_value = "latest")]
    what: PathBuf,

    /// The folder of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,

    /// Also write an HTML report, with a picture of the anomaly
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,

    #[command(flatten)]
    setup: SetupOptions,
}

/// Prints the checker's result on stdout, and explanation and warnings on stderr.
pub(super) fn run(check: &Check) -> Result<Status, Failure> {
    let report = check.report.as_deref();
    report.map_or(Ok(()), report_file::check_path)?;

    // A pipe is neither a file nor a folder.
    if check.what == Path::new("-") || check.what.exists() && !check.what.is_dir() {
        return check_history(&check.what, check);
    }
    if let Some(folder) = folder_of_maelstrom(check) {
        return check_history(&folder, check);
    }

    // A name that is neither a file nor a run is reported as that, whatever the options.
    let hint = if check.what.is_dir() { "; the folder has no results.json and no history.edn" } else { "" };
    folder(&check.what, &check.store).map_err(|error| error + hint)?;

    if has_checker_options(&check.options) || check.setup.given().next().is_some() {
        let text = "a stored run is checked with the options that it was made with; for others, name its history.jsonl";
        return Err(Failure::bad_argument(text));
    }
    check_stored(&check.what, &check.store, report)
}

/// Checks a stored run again, given by its folder or by its name below the store.
pub(super) fn check_stored(run: &Path, store: &Path, report: Option<&Path>) -> Result<Status, Failure> {
    let stored = Stored::read(&folder(run, store)?)?;
    Ok(Status::Judged(stored_run::check(&stored, report)?))
}

/// Returns the folder that is meant, if it has a history, but is not a stored run of this program.
fn folder_of_maelstrom(check: &Check) -> Option<PathBuf> {
    let is_stored = |path: &Path| folder(path, Path::new("")).is_ok();

    let candidates = [check.what.clone(), check.store.join(&check.what)];
    let meant = candidates.into_iter().find(|path| is_stored(path) || HistoryFile::is_in(path))?;
    (!is_stored(&meant)).then_some(meant)
}

fn has_checker_options(options: &CheckOptions) -> bool {
    ![AUTO, DEFAULT_WORKLOAD].contains(&options.workload.as_str())
        || options.availability.is_some()
        || ![AUTO, DEFAULT_MODELS].contains(&options.consistency_models.as_str())
        || options.maelstrom_compat
}

/// Checks a file, standard input, or the folder of a run of Maelstrom.
fn check_history(path: &Path, check: &Check) -> Result<Status, Failure> {
    let (given, report) = (&check.options, check.report.as_deref());

    // A mistake in the arguments is reported before a long file is read.
    parse(&with_defaults(given, None))?;
    let setup = check.setup.parse()?;
    if given.workload != AUTO {
        check.setup.check_workload(&given.workload)?;
    }

    // The history of a stored run has the version of its folder.
    if let Some(folder) = path.parent().filter(|_| path.ends_with("history.jsonl")) {
        check_version(folder)?;
    }

    let file = if path == Path::new("-") {
        HistoryFile::read(io::stdin().lock()).map_err(|error| format!("-: {error}"))?.named(path)
    } else {
        HistoryFile::open(path)?
    };
    if path.is_dir() && given.workload == AUTO && file.workload().is_none() {
        let text =
            format!("{}: the folder does not say which workload was run; name it with -w", path.display());
        return Err(Failure::bad_argument(text));
    }

    let options = with_defaults(given, Some(&file));
    check.setup.check_workload(&options.workload)?;
    let checks = parse(&options).map_err(|errors| {
        format!(
            "{}: the options in the run's jepsen.log are not valid here: {}",
            path.display(),
            errors.into_lines().join("; ")
        )
    })?;

    // The check consumes the history.
    let of_options = [assumed_workload(given, &file), assumed_models(given, &options.workload, &file)];
    let timeline = report.map(|_| file.timeline());
    let check_result = file.with_setup(setup).check(&options.workload, &checks)?;
    let verdict = check_result.verdict();

    announce(verdict, check_result.evidence().headline.as_deref());
    println!("{}", PrettyJson(&Value::Object(check_result.result().clone())));
    check_result.explanation().into_iter().for_each(say);
    for assumption in of_options.iter().flatten().chain(check_result.assumptions()) {
        say(format_args!("assumed: {assumption}"));
    }
    check_result.warnings().iter().for_each(warn);
    check_result.maelstrom_would().iter().for_each(say);

    if let Some((report, (history, unit))) = report.zip(timeline) {
        let origin = HistoryOrigin { name: path.display().to_string(), unit };
        let page = ReportPage::of_history(history, &options.workload, check_result, origin);
        report_file::write(report, page, path)?;
    }
    Ok(Status::Judged(verdict))
}

/// Tells a person the verdict first. Scripts have the exit status and the result.
fn announce(verdict: Verdict, headline: Option<&str>) {
    if io::stderr().is_terminal() {
        let style = Style::of_stderr();
        let headline =
            headline.map(|text| format!(": {}", style.prose(&printable(text)))).unwrap_or_default();
        eprintln!("{}{headline}", style.verdict(verdict, &verdict.to_string()));
    }
}

/// Replaces the options that are not given by those of the file's run, or else by the defaults of `test`.
fn with_defaults(given: &CheckOptions, file: Option<&HistoryFile>) -> CheckOptions {
    let of_run = |name| file.and_then(|file| file.option_of_run(name));
    let mut options = given.clone();

    if options.workload == AUTO {
        file.and_then(workload_of).unwrap_or(DEFAULT_WORKLOAD).clone_into(&mut options.workload);
    }
    if options.consistency_models == AUTO {
        of_run("--consistency-models").unwrap_or(DEFAULT_MODELS).clone_into(&mut options.consistency_models);
    }
    if options.availability.is_none() {
        options.availability = of_run("--availability").map(str::to_owned);
    }
    options
}

/// Returns the workload that a file's folder names, or else the only one that has its functions.
fn workload_of(file: &HistoryFile) -> Option<&'static str> {
    file.workload().or_else(|| match file.candidate_workloads()[..] {
        [only] => Some(only),
        _ => None,
    })
}

/// Says which workload was chosen if nobody named one, unless the history is plainly of the default one.
fn assumed_workload(given: &CheckOptions, file: &HistoryFile) -> Option<String> {
    if given.workload != AUTO || file.workload().is_some() {
        return None;
    }

    match &file.candidate_workloads()[..] {
        [] | [DEFAULT_WORKLOAD] => None,
        [only] => Some(format!("the workload is {only}, by the history's functions; -w names another")),
        several => Some(format!(
            "the workload is {DEFAULT_WORKLOAD}, but the history has the functions of {}; name one with -w",
            format::list(several, "or")
        )),
    }
}

/// Says which consistency model transactions are held to if nobody named one.
fn assumed_models(given: &CheckOptions, workload: &str, file: &HistoryFile) -> Option<String> {
    let is_known = given.consistency_models != AUTO || file.option_of_run("--consistency-models").is_some();

    (workload.starts_with("txn-") && !is_known)
        .then(|| format!("the consistency model is {DEFAULT_MODELS}; --consistency-models names another"))
}

fn parse(options: &CheckOptions) -> Result<checker::Options, ArgErrors> {
    let mut errors = ArgErrors::default();
    let checks = arguments::checks(options, &mut errors);
    errors.check("--workload", checker_of(&options.workload));

    errors.into_result().map(|()| checks)
}
