//! Checks a stored run again, and updates its results.

use std::{fs, io, path::Path};

use maelstrom_workbench::{
    __private::{
        DiagnosticKind,
        html::LogFiles,
        live::LiveRun,
        results::{PrettyJson, verdict_members},
        rule,
    },
    Run, Value,
    checker::{self, Verdict},
    judge,
    run_report::{ReportData, ReportPage, RunInfo},
    workload::{self, TxnOptions},
};

use super::{announce, report_file};
use crate::{
    arguments::ArgErrors,
    stored::{Stored, Unfinished},
    style::{say, warn},
};

/// Prints the checker's result, and whether the verdict has changed.
pub(super) fn check(stored: &Stored, report: Option<&Path>) -> Result<Verdict, String> {
    let folder = stored.folder.display();
    if stored.workload() == LiveRun::WORKLOAD {
        return Err(format!("{folder}: it was recorded by `run`, so it has no workload to be checked by"));
    }
    if stored.unfinished == Some(Unfinished::Running) {
        return Err(format!("{folder}: the run is still running, and will be checked at its end"));
    }
    if stored.unfinished.is_none() && stored.results.get("workload").is_none() {
        return Err(format!("{folder}: the run could not be started, so there is nothing to check"));
    }
    let run = judged(stored)?;

    let headline = run.check_results.iter().find_map(|(_, result)| result.evidence().headline.as_deref());
    announce(run.verdict(), headline);
    stored.cut_off().iter().for_each(|warning| eprintln!("warning: {warning}"));
    for (_, check_result) in run.check_results.iter().take(1) {
        println!("{}", PrettyJson(&Value::Object(check_result.result().clone())));
    }
    for (_, check_result) in &run.check_results {
        check_result.warnings().iter().for_each(warn);
    }
    if run.problems.is_empty() {
        for divergence in rule::divergences(&run.check_results) {
            say(divergence);
        }
    }
    run.explanations().iter().for_each(say);
    let mut results = stored.results.clone();
    if let Value::Object(members) = &mut results {
        // The history and the journal stay as they are, and so does their version.
        members.entry("format-version".to_owned()).or_insert_with(|| 1_u64.into());
        members.extend(verdict_members(&run));
        if stored.unfinished.is_some() {
            // The next check has to know it as well.
            members.insert("interrupted".to_owned(), true.into());
        }
    }
    if let Err(error) = replace(&stored.folder.join("results.json"), &results) {
        warn(format_args!(
            "{folder}: results can't be written ({error}), so they are those of the last check"
        ));
    }
    let (before, verdict) = (stored.verdict(), run.verdict());
    if stored.unfinished.is_some() {
        println!("{verdict}, as far as the run went");
    } else if before == verdict {
        println!("still {verdict}");
    } else {
        println!("{verdict} now; it was {before}");
    }

    if let Some(report) = report {
        let logs = LogFiles::read(&stored.folder.join("node-logs"), report);
        report_file::write(report, logs.add_to(page(stored, &run)?))?;
    }
    Ok(verdict)
}

/// Returns the report of a run that was stored without one.
pub(crate) fn report(stored: &Stored, report: &Path) -> Result<ReportPage, String> {
    let logs = LogFiles::read(&stored.folder.join("node-logs"), report);

    Ok(logs.add_to(page(stored, &judged(stored)?)?))
}

/// Returns the run with the results of its checkers.
fn judged(stored: &Stored) -> Result<Run, String> {
    let workload = workload::find(&stored.workload()).map_err(|unknown| unknown.to_string())?;
    let workload = workload.create(TxnOptions::default());
    let mut run = stored.run.clone();
    run.check_results = judge(&*workload, &run.history, &checks(stored)?);

    // Results without `during-run` have the warnings of the last check among those of the run.
    let of_checkers = run.check_results.iter().flat_map(|(_, check_result)| check_result.warnings());
    let of_checkers: Vec<String> = of_checkers.map(ToString::to_string).collect();
    run.retain_warnings(|stored| !of_checkers.contains(&stored.text));
    Ok(run)
}

/// Returns the report of a run that was checked again. It has messages, but not what only reruns record.
fn page(stored: &Stored, run: &Run) -> Result<ReportPage, String> {
    let info = RunInfo {
        reproduce: stored.reproduce(),
        is_simulated: stored.option("simulate") == Some(&true.into()),
        options: stored.results.get("options").cloned().unwrap_or_default(),
        ..RunInfo::new(&stored.workload())
    };

    let Some(journal) = stored.journal()? else {
        return Ok(ReportPage::of(run, ReportData::new(run, info)));
    };
    let data = ReportData::read(run, info, journal).map_err(|error| stored.in_journal(&error))?;
    Ok(ReportPage::of(run, data))
}

/// Returns the options by which the run was checked. Those that results of older versions lack have their defaults.
fn checks(stored: &Stored) -> Result<checker::Options, String> {
    let mut errors = ArgErrors::default();
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let availability = stored.option("availability").map(|value| text(value).parse()).transpose();
    let availability = errors.check("availability", availability).flatten();
    let models = stored.option("consistency-models").map(|models| text(models).parse()).transpose();
    let models = errors.check("consistency-models", models).flatten().unwrap_or_default();
    errors.into_result().map_err(|errors| errors.into_lines().join("\n"))?;
    let compat = stored.option("maelstrom-compat") == Some(&true.into());
    // An aborted run, or one that a signal ended.
    let interrupted = stored.unfinished.is_some() || stored.results.get("interrupted").is_some();
    let mut checks = checker::Options::default()
        .compat(compat)
        .availability(availability)
        .consistency_models(models)
        .interrupted(interrupted);

    checks.may_fail = stored.run.warning(DiagnosticKind::WithoutLoad).is_some();
    Ok(checks)
}

/// Replaces the results in one step.
fn replace(file: &Path, results: &Value) -> io::Result<()> {
    let new = file.with_extension(format!("new-{}", std::process::id()));
    fs::write(&new, format!("{}\n", PrettyJson(results))).and_then(|()| fs::rename(&new, file)).inspect_err(
        |_| {
            // The first error is the one to report.
            let _ = fs::remove_file(&new);
        },
    )
}
