//! Reads `results.json` and `run.json`, and checks what a verdict or the size of a report depends on.

use std::{
    io::{self, ErrorKind},
    path::Path,
};

use maelstrom_workbench::{
    __private::{
        format_version::Format,
        input::{InputError, Json, Members, in_file, read_regular},
    },
    Diagnostic, Value,
};

/// The size of `results.json`, `run.json` and `schedule.json`, in MiB.
pub(crate) const MAX_FILE_MIB: u64 = 1024;
/// The maximum number of clients in stored results, which is more than any real run has. A report has a row for each client.
pub(super) const MAX_CLIENTS: usize = 1_000_000;

/// The JSON fields whose misspelling would otherwise go unnoticed.
const CHECKED: [&str; 8] =
    ["valid?", "problems", "options", "seed", "nodes", "concurrency", "history-start", "interrupted"];
const CHECKED_OPTIONS: [&str; 6] =
    ["workload", "nodes", "concurrency", "availability", "consistency-models", "maelstrom-compat"];

/// Reads the results or the header of a run. The error begins with the path.
pub(crate) fn read(file: &Path) -> io::Result<Value> {
    let text = read_regular(file, MAX_FILE_MIB)?;

    if let Err(error) = Format::Run.check_json(&text) {
        let kind = if error.is_newer() { ErrorKind::Unsupported } else { ErrorKind::InvalidData };
        return Err(in_file(file, kind, error));
    }
    parse(&text).map_err(|error| in_file(file, ErrorKind::InvalidData, error))
}

fn parse(text: &str) -> Result<Value, InputError> {
    let json = Json::parse(text)?;
    let results = json.members()?;
    results.unknown(&CHECKED)?;
    check_cluster(&results)?;

    if let Some(is_valid) = results.get("valid?")
        && ![true.into(), false.into(), "unknown".into()].contains(&is_valid.value()?)
    {
        return Err(is_valid.unexpected("valid?", r#"true, false or "unknown""#));
    }
    if let Some(problems) = results.get("problems") {
        // Without them, `check` could call the run of a crashed node valid.
        problems.decode::<Vec<Diagnostic>>("problems", "a list of objects with `time` and `text`")?;
    }
    for name in ["seed", "history-start"] {
        results.get(name).map(|number| number.decode::<u64>(name, "a whole number")).transpose()?;
    }

    if let Some(options) = results.get("options") {
        let options = options.members()?;
        options.unknown(&CHECKED_OPTIONS)?;
        check_cluster(&options)?;

        options
            .get("maelstrom-compat")
            .map(|it| it.decode::<bool>("maelstrom-compat", "true or false"))
            .transpose()?;
    }
    json.value()
}

fn check_cluster(members: &Members<'_>) -> Result<(), InputError> {
    if let Some(nodes) = members.get("nodes") {
        nodes.decode::<Vec<String>>("nodes", "a list of names")?;
    }

    let Some(concurrency) = members.get("concurrency") else { return Ok(()) };
    let expected = format!("a whole number up to {MAX_CLIENTS}");
    if concurrency.decode::<usize>("concurrency", &expected)? > MAX_CLIENTS {
        return Err(concurrency.unexpected("concurrency", &expected));
    }
    Ok(())
}
