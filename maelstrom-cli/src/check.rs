//! `check`: checks a recorded history, or a stored run again.

mod stored_run;

use std::{
    fs::File,
    io::{self, BufReader},
    path::{Path, PathBuf},
};

use clap::Args;
use maelstrom_workbench::{Value, checker_of, history::History, results::PrettyJson, rule};

use crate::{
    Failure, Status,
    arguments::{
        self, ArgErrors,
        options::{CheckOptions, DEFAULT_MODELS, DEFAULT_WORKLOAD},
    },
    deprecated,
    stored::{Stored, check_version, folder},
};

/// Arguments of `check`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true, args = deprecated::ignored_by_check())]
pub(super) struct Check {
    #[command(flatten)]
    options: CheckOptions,

    /// A history file, or `-` for standard input; or a stored run, by its folder or its name below the store, which is
    /// checked with the options that it was made with
    #[arg(value_name = "FILE or RUN", default_value = "latest")]
    what: PathBuf,

    /// The folder of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,
}

/// Prints the checker's result on stdout, and explanation and warnings on stderr.
pub(super) fn run(check: &Check) -> Result<Status, Failure> {
    // A pipe is neither a file nor a folder.
    if check.what == Path::new("-") || check.what.exists() && !check.what.is_dir() {
        return check_history(check);
    }
    if has_checker_options(&check.options) {
        let text = "a stored run is checked with the options that it was made with; for others, name its history.jsonl";
        return Err(Failure::bad_argument(text));
    }
    check_stored(&check.what, &check.store)
}

/// Checks a stored run again, given by its folder or by its name below the store.
pub(super) fn check_stored(run: &Path, store: &Path) -> Result<Status, Failure> {
    let stored = Stored::read(&folder(run, store)?)?;
    Ok(Status::Judged(stored_run::check(&stored)?))
}

fn has_checker_options(options: &CheckOptions) -> bool {
    options.workload != DEFAULT_WORKLOAD
        || options.availability.is_some()
        || options.consistency_models != DEFAULT_MODELS
        || options.maelstrom_compat
}

fn check_history(check: &Check) -> Result<Status, Failure> {
    let mut errors = ArgErrors::default();
    let options = arguments::checks(&check.options, &mut errors);
    errors.check("--workload", checker_of(&check.options.workload));
    errors.into_result()?;

    // The history of a stored run has the version of its folder.
    if let Some(folder) = check.what.parent().filter(|_| check.what.ends_with("history.jsonl")) {
        check_version(folder)?;
    }

    let history = read(&check.what).map_err(|error| format!("{}: {error}", check.what.display()))?;
    let check_result = rule::judge_history(&check.options.workload, &history, &options)
        .map_err(|error| error.to_string())?;
    println!("{}", PrettyJson(&Value::Object(check_result.result().clone())));
    check_result.explanation().into_iter().for_each(|explanation| eprintln!("{explanation}"));
    check_result.warnings().iter().for_each(|warning| eprintln!("warning: {warning}"));
    check_result.maelstrom_would().iter().for_each(|divergence| eprintln!("{divergence}"));
    Ok(Status::Judged(check_result.verdict()))
}

fn read(file: &Path) -> Result<History, Box<dyn std::error::Error>> {
    Ok(if file == Path::new("-") {
        History::read_json_or_edn(io::stdin().lock())?
    } else {
        History::read_json_or_edn(BufReader::new(File::open(file)?))?
    })
}
