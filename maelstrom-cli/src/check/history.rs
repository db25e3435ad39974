//! A history from a file, with the options that it is checked with.

use std::{
    io,
    path::{Path, PathBuf},
};

use clap::{Args, Command, FromArgMatches};
use maelstrom_check::{__private::format, HistoryFile};
use maelstrom_workbench::{
    __private::html::{HistoryOrigin, LogFiles, with_assumptions},
    checker::{self, CheckResult},
    checker_of,
    run_report::ReportPage,
};

use super::setup::SetupOptions;
use crate::{
    Failure,
    arguments::{
        self, ArgErrors,
        options::{CheckOptions, DEFAULT_MODELS, DEFAULT_WORKLOAD},
    },
    stored::check_version,
};

/// The default value of the options that can be read from a run's folder. It distinguishes them from options
/// that were given.
const AUTO: &str = "auto";

const WORKLOAD_HELP: &str = "Workload of the history, which can also be bank or queue.\n\n\
                             `auto` takes it from the stored run, or infers it from the operations, or else assumes lin-kv.";

// How to check a history. A doc comment would become the help of the commands.
#[derive(Debug, Args)]
#[command(mut_arg("workload", |arg| {
    arg.default_value(AUTO).help("Workload of the history").long_help(WORKLOAD_HELP)
}))]
#[command(mut_arg("consistency_models", |arg| {
    let help = "Consistency models to check, for the txn workloads; `auto` takes those of the run, or else strict-serializable";
    arg.default_value(AUTO).help(help)
}))]
pub(crate) struct HistoryOptions {
    #[command(flatten)]
    checks: CheckOptions,

    #[command(flatten)]
    setup: SetupOptions,
}

/// A history that is read, and not checked yet.
pub(crate) struct OpenHistory {
    pub(crate) file: HistoryFile,
    pub(crate) workload: String,
    path: PathBuf,
    checks: checker::Options,
    /// The assumptions that were made about options that were not given.
    assumptions: Vec<String>,
}

pub(crate) struct CheckedHistory {
    pub(crate) result: CheckResult,
    /// The assumptions that the verdict rests on, besides the history and the options.
    pub(crate) assumptions: Vec<String>,
}

impl Default for HistoryOptions {
    fn default() -> Self {
        let matches = Self::augment_args(Command::new("")).get_matches_from([""]);
        Self::from_arg_matches(&matches).expect("no option is required")
    }
}

impl HistoryOptions {
    /// Whether any option asks for a different check than a stored run would get.
    pub(super) fn are_given(&self) -> bool {
        let Self { checks, setup } = self;

        ![AUTO, DEFAULT_WORKLOAD].contains(&checks.workload.as_str())
            || checks.availability.is_some()
            || ![AUTO, DEFAULT_MODELS].contains(&checks.consistency_models.as_str())
            || checks.maelstrom_compat
            || setup.given().next().is_some()
    }

    /// Reports the mistakes that show without a file.
    pub(crate) fn validate(&self) -> Result<(), ArgErrors> {
        parse(&with_defaults(&self.checks, None))?;
        self.setup.parse()?;

        if self.checks.workload == AUTO { Ok(()) } else { self.setup.check_workload(&self.checks.workload) }
    }
}

impl OpenHistory {
    /// Reads a file, standard input, or the folder of a run of Maelstrom.
    pub(crate) fn read(path: &Path, options: &HistoryOptions) -> Result<Self, Failure> {
        let HistoryOptions { checks: given, setup } = options;

        // A mistake in the arguments is reported before a long file is read.
        options.validate()?;

        // The history of a stored run has the version of its folder.
        if let Some(folder) = path.parent().filter(|_| path.ends_with("history.jsonl")) {
            check_version(folder)?;
        }

        let file = if path == Path::new("-") {
            HistoryFile::read(io::stdin().lock()).map_err(|error| format!("-: {error}"))?.named(path)
        } else {
            HistoryFile::open(path)?
        };
        if path.is_dir() && given.workload == AUTO && workload_of(&file).is_none() {
            let text = format!(
                "{}: the folder does not say which workload was run; name it with -w",
                path.display()
            );
            return Err(Failure::bad_argument(text));
        }

        let options = with_defaults(given, Some(&file));
        setup.check_workload(&options.workload)?;
        let checks = parse(&options).map_err(|errors| {
            format!(
                "{}: the options in the run's jepsen.log are not valid here: {}",
                path.display(),
                errors.into_lines().join("; ")
            )
        })?;

        let assumptions = [assumed_workload(given, &file), assumed_models(given, &options.workload, &file)];
        Ok(Self {
            file: file.with_setup(setup.parse()?),
            workload: options.workload,
            path: path.to_owned(),
            checks,
            assumptions: assumptions.into_iter().flatten().collect(),
        })
    }

    pub(crate) fn check(self) -> Result<CheckedHistory, Failure> {
        let result = self.file.check(&self.workload, &self.checks)?;
        let assumptions = self.assumptions.iter().chain(result.assumptions()).cloned().collect();

        Ok(CheckedHistory { result, assumptions })
    }

    /// Checks the history, and also returns its report, whose links work from the path `report`.
    pub(crate) fn check_with_report(self, report: &Path) -> Result<(CheckedHistory, ReportPage), Failure> {
        // The check consumes the history.
        let (history, unit) = self.file.timeline();
        let origin = HistoryOrigin { name: self.path.display().to_string(), unit };
        let logs = folder_of_run(&self.path).map(|folder| LogFiles::read(&folder.join("node-logs"), report));
        let workload = self.workload.clone();

        let checked = self.check()?;
        let page = ReportPage::of_history(history, &workload, checked.result.clone(), origin);
        let page = with_assumptions(page, &checked.assumptions);
        Ok((checked, logs.unwrap_or_default().add_to(page)))
    }
}

/// Returns the folder of the run that a history belongs to, if it does.
pub(crate) fn folder_of_run(history: &Path) -> Option<PathBuf> {
    if ["history.edn", "history.jsonl"].iter().any(|name| history.ends_with(name)) {
        return Some(history.with_file_name("."));
    }
    history.is_dir().then(|| history.to_owned())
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

/// Returns the workload that a file's folder names, or else the only one that has its operations.
fn workload_of(file: &HistoryFile) -> Option<&'static str> {
    file.workload().or_else(|| match file.candidate_workloads()[..] {
        [only] => Some(only),
        _ => None,
    })
}

/// Says which workload was chosen if nobody named one.
fn assumed_workload(given: &CheckOptions, file: &HistoryFile) -> Option<String> {
    if given.workload != AUTO || file.workload().is_some() {
        return None;
    }

    match &file.candidate_workloads()[..] {
        [] => None,
        [only] => Some(format!("the workload is {only}, by the history's operations; -w names another")),
        several => Some(format!(
            "the workload is {DEFAULT_WORKLOAD}, but the history has the operations of {}; name one with -w",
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
