//! Checks the data of `maelstrom-host import` with the program's own types.
//!
//! The host runs the program twice. Each time `main` runs up to [`run`](super::run), which writes reports to stdout and exits. It opens no
//! storage. The program only reports facts, and the host decides what they mean for its files.
//!
//! | `MAELSTROM_IMPORT` | The program | Its last report |
//! | --- | --- | --- |
//! | `describe` | lists what it declares | `program` |
//! | `check` | reads a batch of records from each line of stdin, and starts its node on them | `started` or `failed` |
//!
//! A report is a line with [`REPORT_PREFIX`] and a JSON object. The two sides may be of different releases,
//! so the reports only ever gain new fields and kinds, and the host ignores those that it does not know.

use std::{env, ffi::OsString, io, process, time::Duration};

use serde_json::{Value, json};

use super::{print_log, production_options, unix_time};
use crate::{
    base::error::{Error, Result},
    engine::{Output, any_engine::AnyEngine},
    node::{
        any_node::UnstartedNode,
        durable::version::program_versions,
        part::{Location, Messages},
    },
    storage::{LoadReport, LoadedField, Snapshot, UnreadPath, hide_panics_of_probes},
};

/// The environment variable with the request.
pub const VARIABLE: &str = "MAELSTROM_IMPORT";
/// The request to list the program's durable fields and versions.
pub const DESCRIBE: &str = "describe";
/// The request to start the node on the imported data.
pub const CHECK: &str = "check";
/// The prefix of a report line. `main` may print other lines too.
pub const REPORT_PREFIX: &str = "$import ";

/// The `init` message of the check. The node gets the name that it has in a replicated service.
const INIT: &str =
    r#"{"src":"service","dest":"service","body":{"type":"init","node_id":"service","node_ids":["service"]}}"#;
/// How long an `#[init]` may sleep. The time is virtual, so the check does not wait.
const MAX_START_TIME: Duration = Duration::from_secs(600);

pub(super) fn request() -> Option<OsString> {
    env::var_os(VARIABLE).filter(|request| !request.is_empty())
}

pub(super) fn answer(request: OsString, node: UnstartedNode, is_replicated: bool) -> ! {
    let last = if request == DESCRIBE {
        let fields = fields_of(node.messages, &Location::of_node(node.messages));
        let versions = program_versions(node.messages);

        Ok(json!({"program": {"fields": fields, "versions": versions, "is_replicated": is_replicated}}))
    } else if request == CHECK {
        check(node)
    } else {
        Err(Error::not_supported(format_args!("{VARIABLE} has an unknown value")))
    };

    report(&last.unwrap_or_else(|error| json!({"failed": {"text": error.text()}})));
    process::exit(0)
}

fn fields_of(node: &Messages, location: &Location) -> Vec<Value> {
    let own = node.durable.iter().map(
        |field| json!({"part": location.storage, "name": field.name, "has_timers": field.on_due.is_some()}),
    );
    let parts = node.parts.iter().filter(|part| part.kind.is_node());

    own.chain(parts.flat_map(|part| fields_of(part.messages, &location.of_part(part)))).collect()
}

/// Reads the imported records from stdin, starts the node on them, and reports on each field. Returns the final report, with the
/// outcome of the start.
fn check(node: UnstartedNode) -> Result<Value> {
    let mut data = Snapshot::default();
    for line in io::stdin().lines() {
        data.apply(&line?.parse()?);
    }

    let options = production_options()?.stored(data).unix_epoch(unix_time()).log(print_log);
    let mut engine = AnyEngine::new(node, options);
    engine.runtime().store.load_report.replace(Some(Box::default()));
    hide_panics_of_probes();

    let outcome = start(&mut engine);
    let LoadReport { fields, place, cause } = *engine.runtime().store.load_report.take().unwrap_or_default();
    fields.iter().for_each(report_field);

    // The process is about to exit, and dropping a large node takes long.
    std::mem::forget(engine);

    Ok(match outcome {
        Ok(output) => json!({"started": {"written_bytes": output.writes.to_string().len()}}),
        Err(error) => {
            let record = fields.last().zip(place).map(|(field, place)| json!([field.part, *place]));
            json!({"failed": {"text": cause.unwrap_or(error).text(), "record": record}})
        }
    })
}

/// Sends `init` to the node, and advances virtual time until it has started. Returns its output, which is neither stored nor
/// sent.
fn start(engine: &mut AnyEngine) -> Result<Output> {
    engine.receive_str(Duration::ZERO, INIT);

    while engine.node().is_none() && engine.outcome().is_none() {
        let deadline = engine.deadline().filter(|deadline| *deadline <= MAX_START_TIME).ok_or_else(|| {
            Error::timeout("`#[init]` waits for another node or a thread, which this check does not have")
        })?;
        engine.advance(deadline);
    }

    // Taking the output of a failed start would log its error, which the host prints.
    let mut output = Output::default();
    if engine.outcome().is_none() {
        engine.take_output(&mut output);
    }

    engine.outcome().cloned().transpose()?;
    Ok(output)
}

fn report_field(LoadedField { part, name, is_map, spellings, unread }: &LoadedField) {
    report(&json!({"field": {"part": part, "name": name, "is_map": is_map}}));

    for some in spellings.chunks(1024) {
        let places: Vec<Value> = some.iter().map(|(given, own)| json!([**given, **own])).collect();
        report(&json!({"spellings": {"part": part, "places": places}}));
    }

    for (path, UnreadPath { records, place, meant }) in unread {
        let member = json!({"path": path, "rows": records, "place": **place, "meant": meant});
        report(&json!({"unread": {"part": part, "name": name, "member": member}}));
    }
}

fn report(report: &Value) {
    // `main` may have left a line unfinished.
    println!("\n{REPORT_PREFIX}{report}");
}
