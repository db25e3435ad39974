//! The parser of `schedule.json`.

use std::time::Duration;

use super::{Schedule, Scheduled, Step};
use crate::{
    Value,
    base::{
        format_version::{self, Format},
        input::{InputError, Json, Members, excerpt},
    },
    harness::{
        nemesis::{Fate, Fault, TimeJump},
        workload::Op,
    },
};

/// The number of ignored fields that get a warning. They usually repeat in each step.
const MAX_IGNORED: usize = 3;
/// The latest time that a schedule may have: a week, as for the options of a run.
const MAX_TIME: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// A schedule, with the places of its parts in the text.
pub(super) struct Parsed<'t> {
    pub(super) schedule: Schedule,
    pub(super) nodes: Json<'t>,
    pub(super) concurrency: Json<'t>,
    pub(super) steps: Vec<Json<'t>>,
    pub(super) warnings: Vec<InputError>,
}

impl<'t> Parsed<'t> {
    pub(super) fn new(text: &'t str, max_steps: usize) -> Result<Self, InputError> {
        let file = Json::parse(text)?.members()?;

        // A newer file need not have the other fields.
        if let Ok(version) = file.required(format_version::KEY) {
            let found = excerpt(&version.value()?.to_string());
            Format::Schedule.check(&found).map_err(|error| version.error(error))?;
        }

        let mut warnings = Vec::new();
        let known =
            [format_version::KEY, "seed", "nodes", "concurrency", "latency", "end", "final-jumps", "steps"];
        check_names(&file, &known, &mut warnings)?;

        let nodes = file.required("nodes")?;
        let concurrency = file.required("concurrency")?;
        let mut schedule = Schedule {
            seed: file.required("seed")?.decode("seed", "a whole number")?,
            nodes: nodes.decode("nodes", "a list of names")?,
            concurrency: concurrency.decode("concurrency", "a whole number")?,
            steps: Vec::new(),
            latency: optional_time(&file, "latency")?,
            end: optional_time(&file, "end")?,
            final_jumps: final_jumps(&file)?,
        };

        let steps: Vec<Json<'t>> = file.required("steps")?.elements("steps", max_steps)?.collect();
        for (index, json) in steps.iter().enumerate() {
            let step = step(*json, &schedule, &mut warnings).map_err(|error| in_step(index, error))?;
            schedule.steps.push(step);
        }

        if schedule.jumps().fold(Duration::ZERO, Duration::saturating_add) > TimeJump::MAX_TOTAL {
            return Err(file
                .required("steps")?
                .error("its jumps of time exceed the limit of 100 years; their lengths are in seconds"));
        }
        Ok(Self { schedule, nodes, concurrency, steps, warnings })
    }
}

/// Adds the number of a step to an error, since all steps may be on one line.
pub(super) fn in_step(index: usize, InputError { line, cause }: InputError) -> InputError {
    InputError { line, cause: format!("step {}: {cause}", index + 1) }
}

fn optional_time(file: &Members<'_>, name: &str) -> Result<Option<Duration>, InputError> {
    let Some(json) = file.get(name) else { return Ok(None) };
    let time = Duration::from_nanos(json.decode(name, "a whole number of nanoseconds")?);

    if time > MAX_TIME {
        return Err(json.unexpected(name, "at most a week, in nanoseconds"));
    }
    Ok(Some(time))
}

fn final_jumps(file: &Members<'_>) -> Result<Vec<Duration>, InputError> {
    let Some(json) = file.get("final-jumps") else { return Ok(Vec::new()) };
    let seconds: Vec<u64> = json.decode("final-jumps", "a list of whole numbers of seconds")?;

    Ok(seconds.into_iter().map(Duration::from_secs).collect())
}

fn step(json: Json<'_>, schedule: &Schedule, warnings: &mut Vec<InputError>) -> Result<Step, InputError> {
    let step = json.members()?;
    check_names(&step, &["time", "worker", "f", "fault", "value"], warnings)?;

    let time = Duration::from_nanos(step.required("time")?.decode("time", "a whole number of nanoseconds")?);
    let value = step.get("value").map(Json::value).transpose()?.unwrap_or_default();

    let action = match (step.get("fault"), step.get("f")) {
        (Some(name), None) if step.get("worker").is_none() => {
            let fault = fault(name, &value, &schedule.nodes)?;
            check_details(&fault, step.get("value"), warnings)?;
            Scheduled::Fault(fault)
        }
        (Some(_), _) => return Err(json.error("it has a `fault`, and the `f` or `worker` of an operation")),
        (None, Some(f)) => {
            let f: String = f.decode("f", "the name of an operation")?;
            let worker = worker(step.required("worker")?, schedule.concurrency)?;
            Scheduled::Op { worker, op: Op { f: f.into(), value, is_final: false } }
        }
        (None, None) => return Err(json.error("it needs a `fault`, or an `f` with a `worker`")),
    };
    Ok(Step { time, action })
}

fn worker(json: Json<'_>, concurrency: usize) -> Result<usize, InputError> {
    let worker = json.decode("worker", "a whole number")?;

    if worker >= concurrency {
        return Err(json.unexpected("worker", &format!("less than the concurrency, {concurrency}")));
    }
    Ok(worker)
}

fn fault(name: Json<'_>, details: &Value, nodes: &[String]) -> Result<Fault, InputError> {
    let text: String = name.decode("fault", "the name of a fault")?;
    Fault::from_details(&text, details, nodes).map_err(|error| name.error(error))
}

/// Checks the fields of a fault's value that have a default or a range.
fn check_details(
    fault: &Fault,
    details: Option<Json<'_>>,
    warnings: &mut Vec<InputError>,
) -> Result<(), InputError> {
    let Some(details) = details else { return Ok(()) };

    match fault {
        Fault::StartLinkFault(fault) => {
            let members = details.members()?;
            check_names(&members, &["probability", "services"], warnings)?;

            if let Some(services) = members.get("services") {
                services.decode::<bool>("services", "true or false")?;
            }
            if !(0.0..=1.0).contains(&fault.probability) {
                return Err(members
                    .required("probability")?
                    .unexpected("probability", "a number from 0 to 1"));
            }
            Ok(())
        }
        Fault::StartPartition { .. } => check_names(&details.members()?, &["kind", "isolated"], warnings),
        Fault::Message(fault) => {
            let mut known = vec!["from", "to", "type", "skip"];
            match fault.fate {
                Fate::Drop => {}
                Fate::Delay(_) | Fate::Hold { .. } => known.push("latency"),
                Fate::Copy(_) => known.push("age"),
            }
            check_names(&details.members()?, &known, warnings)
        }
        _ => Ok(()),
    }
}

/// Refuses misspelt fields, and warns about other unknown ones.
fn check_names(
    members: &Members<'_>,
    known: &[&str],
    warnings: &mut Vec<InputError>,
) -> Result<(), InputError> {
    for (name, member) in members.unknown(known)? {
        let cause =
            format!("the unknown field `{}` is ignored; expected {}", excerpt(name), known.join(", "));

        if warnings.len() < MAX_IGNORED && warnings.iter().all(|warning| warning.cause != cause) {
            warnings.push(member.error(cause));
        }
    }
    Ok(())
}
