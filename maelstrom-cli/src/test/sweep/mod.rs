//! `test --seeds`: many runs with different seeds and options, and a table of their results.

mod completeness;
mod processes;
mod record;
mod repeating;
mod size;
mod table;

use std::{
    io::{self, IsTerminal},
    ops::{ControlFlow, Range},
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use clap::Args;
use maelstrom_workbench::{
    __private::{AwakeInstant, Interrupt, Transcriber, parallel},
    checker::Verdict,
    cluster::ClusterOptions,
};

use self::{
    record::{Output, Place, Record},
    repeating::Repeater,
};
use crate::{
    Failure, Status,
    arguments::{ArgErrors, Plan, Test, command_line},
    help,
    output::show_progress,
    summary::printable,
    test::{self, lock_step, reruns::Transcribed, store},
};

/// The options of `test` for many runs.
#[derive(Debug, Args)]
pub(crate) struct Sweep {
    /// Run the test with each seed in this range.
    ///
    /// B is not included. The runs are simulated if the program allows it. --latency, --rate and --node-count may be lists.
    #[arg(long, value_name = "A..B", conflicts_with_all = ["seed", "table"])]
    pub(crate) seeds: Option<String>,

    /// Run only the K-th of N shards
    #[arg(long, value_name = "K/N", help_heading = help::MANY_RUNS, requires = "seeds")]
    pub(crate) shard: Option<String>,

    /// Number of runs at a time, for --seeds and for --shrink in real time [default: by the number of cores]
    #[arg(long, value_name = "N", help_heading = help::MANY_RUNS, requires = "parallel")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub(crate) jobs: Option<u16>,

    /// Write the result of each run to this file, one line of JSON per run
    #[arg(long, value_name = "FILE", help_heading = help::MANY_RUNS, requires = "seeds")]
    pub(crate) output: Option<PathBuf>,

    /// Print the table for a file written by --output, or for several joined
    #[arg(long, value_name = "FILE", help_heading = help::MANY_RUNS)]
    pub(crate) table: Option<PathBuf>,
}

const MAX_SEEDS: u64 = 1_000_000;

struct Job {
    /// The plan of the run, which has a single latency, rate and number of nodes.
    plan: Arc<Plan>,
    seed: u64,
    place: Place,
}

/// The results of the runs that have ended.
struct Results {
    records: Mutex<Vec<Record>>,
    /// The output file, which gets the records in the order of completion.
    output: Output,
}

/// Why a sweep has not made all of its runs.
enum EarlyEnd {
    TimeLimit(Duration),
    Signal(i32),
    /// A node did not start. Further runs would mostly time out waiting for it.
    NoStart,
    /// A run could not be made, or its result could not be written.
    Error(io::Error),
}

pub(crate) fn run(test: &Test, sweep: &Sweep, time_limit: Option<Duration>) -> Result<Status, Failure> {
    let mut gaps = Vec::new();
    let mut early_end = None;

    let mut records = if let Some(file) = &sweep.table {
        record::read(file)?
    } else {
        let jobs = jobs(&lock_step::simulated_if_possible(test)?, sweep)?;
        let (records, end) = make(sweep, &jobs, time_limit)?;

        if let Some(end) =
            end.filter(|end| records.len() < jobs.len() || !matches!(end, EarlyEnd::TimeLimit(_)))
        {
            gaps.push(end.describe(records.len(), jobs.len()));
            early_end = Some(end);
        }
        records
    };

    if records.is_empty() && gaps.is_empty() {
        gaps.push("there are no runs".to_owned());
    } else if sweep.table.is_some() {
        gaps.extend(completeness::missing(&records));
        gaps.extend(completeness::remove_repeated(&mut records));
    }

    print!("{}", table::text(&records));
    for gap in &gaps {
        println!("\nthe verdict is unknown: {}", printable(gap));
    }

    let verdicts = records.iter().map(Record::verdict).chain(gaps.iter().map(|_| Verdict::Unknown));
    match early_end {
        None | Some(EarlyEnd::TimeLimit(_)) => Ok(Status::Judged(Verdict::all(verdicts))),
        Some(EarlyEnd::Signal(signal)) => Ok(Status::Interrupted(signal)),
        Some(EarlyEnd::NoStart) => Ok(Status::Failed),
        Some(EarlyEnd::Error(error)) => Err(error.into()),
    }
}

impl EarlyEnd {
    fn describe(&self, ended: usize, all: usize) -> String {
        let when = format!("after {ended} of {all} runs");
        match self {
            Self::TimeLimit(limit) => {
                format!(
                    "the time limit of {} s ended it {when}; `test --search-time` sets another",
                    limit.as_secs()
                )
            }
            Self::Signal(_) => format!("it was interrupted {when}"),
            Self::NoStart => format!("it ended {when}, since a node did not start"),
            Self::Error(_) => format!("an error ended it {when}"),
        }
    }
}

impl Results {
    /// Adds and writes the result of a run. Returns the number of results so far.
    fn add(&self, record: Record) -> io::Result<usize> {
        // The lock also keeps the lines of different workers apart.
        let mut records = self.lock();
        let written = self.output.write(&record);

        records.push(record);
        written.map(|()| records.len())
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Record>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the runs of this part, or all errors of the options.
fn jobs(test: &Test, sweep: &Sweep) -> Result<Vec<Job>, ArgErrors> {
    let mut errors = ArgErrors::default();
    let seeds =
        errors.check("--seeds", seeds(sweep.seeds.as_deref().unwrap_or_default())).unwrap_or_default();
    let shard = sweep.shard.as_deref().map_or(Ok((1, 1)), shard);
    let (part, parts) = errors.check("--shard", shard).unwrap_or((1, 1));
    if errors.check("--seeds", size::check(test, &seeds, parts)).is_none() {
        return Err(errors);
    }

    let mut plans = Vec::new();
    for cell in cells(test) {
        match test::plan(&cell) {
            Ok(plan) => plans.push(Arc::new(plan)),
            Err(further) => errors.merge(further),
        }
    }
    errors.into_result()?;

    let all = plans.iter().flat_map(|plan| seeds.clone().map(move |seed| (plan, seed)));
    let runs = plans.len() * seeds.clone().count();
    let name = name(test, &seeds);
    let place = |k: usize| Place { sweep: name.clone(), run: k + 1, runs };

    // Parts take turns, so that none has all slow runs.
    let own = all.enumerate().filter(|(k, _)| k % parts == part - 1);
    Ok(own.map(|(k, (plan, seed))| Job { plan: Arc::clone(plan), seed, place: place(k) }).collect())
}

/// Returns the options that decide which rows and seeds a sweep has.
fn name(Test { options, .. }: &Test, seeds: &Range<u64>) -> String {
    let nodes = options.node_count.as_ref().map_or_default(|counts| format!(" --node-count {counts}"));
    let workload = &options.checks.workload;

    format!("-w {workload}{nodes} --rate {} --latency {} --seeds {seeds:?}", options.rate, options.latency)
}

/// Returns a test for each combination of options.
fn cells(test: &Test) -> Vec<Test> {
    let list = |text: &str| text.split(',').map(|word| word.trim().to_owned()).collect::<Vec<_>>();
    let options = &test.options;
    let counts: Vec<Option<String>> = match &options.node_count {
        Some(counts) => list(counts).into_iter().map(Some).collect(),
        None => vec![None],
    };
    let mut cells = Vec::new();
    for node_count in counts {
        for rate in list(&options.rate) {
            for latency in list(&options.latency) {
                let mut cell = test.clone();
                cell.options.node_count.clone_from(&node_count);
                cell.options.rate.clone_from(&rate);
                cell.options.latency = latency;
                cells.push(cell);
            }
        }
    }
    cells
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let ends = text.split_once("..").and_then(|(from, to)| Some((from.parse().ok()?, to.parse().ok()?)));
    ends.filter(|(from, to)| from < to && to - from <= MAX_SEEDS)
        .map(|(from, to)| from..to)
        .ok_or_else(|| format!("`{text}` is not a range of 1 to {MAX_SEEDS} seeds, such as 0..100"))
}

fn shard(text: &str) -> Result<(usize, usize), String> {
    let numbers = text.split_once('/').and_then(|(k, n)| Some((k.parse().ok()?, n.parse().ok()?)));
    numbers.filter(|(k, n)| (1..=*n).contains(k)).ok_or_else(|| format!("`{text}` is not a part such as 1/4"))
}

/// Makes the runs, and writes their results. Stops at the first that can't be made.
fn make(
    sweep: &Sweep,
    jobs: &[Job],
    time_limit: Option<Duration>,
) -> io::Result<(Vec<Record>, Option<EarlyEnd>)> {
    let results = Results { records: Mutex::default(), output: Output::create(sweep.output.as_deref())? };
    if let Some(job) = jobs.first() {
        store::root(&job.plan);
    }

    let end = if jobs.iter().all(|job| job.plan.test.simulate) {
        simulate_all(jobs, sweep.jobs, time_limit, &results)
    } else {
        processes::run_all(jobs, sweep.jobs, time_limit, &results)
    };

    let records = results.records.into_inner().unwrap_or_else(PoisonError::into_inner);
    match end {
        Err(error) if records.is_empty() => Err(error),
        end => Ok((records, end.unwrap_or_else(|error| Some(EarlyEnd::Error(error))))),
    }
}

fn simulate_all(
    jobs: &[Job],
    workers: Option<u16>,
    time_limit: Option<Duration>,
    results: &Results,
) -> io::Result<Option<EarlyEnd>> {
    let start = AwakeInstant::now();
    let on_terminal = io::stderr().is_terminal();

    let repeater = Repeater::new(jobs.len());
    let interrupt = Interrupt::new()?;

    let workers = workers.map_or_else(parallel::cores, usize::from);
    let flow = parallel::for_each_on(workers, jobs.iter().enumerate(), |(number, job)| {
        if let Some(limit) = time_limit.filter(|limit| start.elapsed() >= *limit) {
            return ControlFlow::Break(Ok(EarlyEnd::TimeLimit(limit)));
        }

        // A run that a signal cuts off is an error.
        let added = simulate(job, number == 0, &repeater).and_then(|record| results.add(record));
        if let Some(signal) = interrupt.signal() {
            return ControlFlow::Break(Ok(EarlyEnd::Signal(signal)));
        }

        match added {
            Ok(ended) if on_terminal => show_progress(&format!("{ended} of {} runs", jobs.len())),
            Ok(_) => {}
            Err(error) => return ControlFlow::Break(Err(error)),
        }
        ControlFlow::Continue(())
    });
    if on_terminal {
        show_progress("");
    }

    flow.break_value().transpose()
}

fn simulate(Job { plan, seed, place }: &Job, is_first: bool, repeater: &Repeater) -> io::Result<Record> {
    let cluster = ClusterOptions { seed: *seed, ..plan.cluster.clone() };
    let transcribed = Transcribed::simulate(plan, crate::output::for_nodes, cluster, Transcriber::default())?;

    let mut record =
        Record::of(&transcribed.run, plan, command_line::for_workbench(plan, *seed), place.clone());
    repeater.repeat(plan, &transcribed, is_first, &mut record);
    Ok(record)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_together_have_all_runs() {
        let test = Test::parse("--bin node -w echo --latency 0,10 --rate 1,2,3 --node-count 1,3");
        let sweep = |shard: Option<&str>| Sweep {
            seeds: Some("5..12".to_owned()),
            shard: shard.map(str::to_owned),
            jobs: None,
            output: None,
            table: None,
        };
        let named = |shard| -> Vec<_> {
            let jobs = jobs(&test, &sweep(shard)).unwrap();
            let name = |job: &Job| {
                let options = &job.plan.test.options;
                (options.node_count.clone(), options.rate.clone(), options.latency.clone(), job.seed)
            };
            jobs.iter().map(name).collect()
        };
        let mut all = named(None);
        assert_eq!(all.len(), 2 * 2 * 3 * 7);
        let mut parts = [named(Some("1/3")), named(Some("2/3")), named(Some("3/3"))].concat();
        all.sort();
        parts.sort();
        assert_eq!(all, parts);
        assert_eq!(named(Some("1/3")), named(Some("1/3")));
    }

    #[test]
    fn each_error_is_reported_once() {
        let test = Test::parse("--bin node -w ecco --latency 0,x");
        let sweep = Sweep {
            seeds: Some("3..3".to_owned()),
            shard: Some("0/2".to_owned()),
            jobs: None,
            output: None,
            table: None,
        };
        let errors = jobs(&test, &sweep).err().unwrap().into_lines();
        let of: Vec<_> = errors.iter().map(|error| error.split(':').next().unwrap()).collect();
        assert_eq!(of, ["--seeds", "--shard", "--workload", "--latency"], "{errors:?}");
    }
}
