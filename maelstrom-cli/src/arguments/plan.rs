//! The options of a test, parsed and checked.
//!
//! The result is a `Plan`, which `test`, `challenge` and other commands share.

use std::{
    io,
    num::ParseIntError,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    str::FromStr,
    sync::Arc,
    time::Duration,
};

use maelstrom_workbench::{
    __private::{Found, ScheduleReplay, Search, check_strategy, clients},
    Program,
    checker::{self, RequiredAvailability},
    cluster::{ClusterOptions, Layout, RunLimits},
    nemesis::Nemesis,
    network::{Latency, SIMULATED_HOP},
    results::Store,
    shrink::Shrunk,
    workload::{self, TxnOptions, Workload},
};
use rand::{TryRng, rngs::SysRng};

use super::{
    ArgErrors, Flags, NodeCommand, Options, Roles, Test,
    faults::{self, Faults},
    load, nodes,
    options::CheckOptions,
    schedule::{self, Constraints},
    warnings,
};

/// The maximum duration of a run and of anything in it: a week.
const MAX_SECONDS: u64 = 7 * 24 * 60 * 60;
const MAX_CLIENTS: usize = 100_000;
/// The upper bound of numeric options whose value does not affect memory use.
const MAX_COUNT: u64 = 1_000_000_000;

const NOT_IN_MAELSTROM: &str = "Maelstrom has no such option, so it can't be used with --maelstrom-compat";

/// A test with valid options, and what they say.
#[derive(Clone)]
pub(crate) struct Plan {
    /// The arguments as they were typed.
    pub(crate) test: Test,
    pub(crate) workload: Arc<dyn Workload + Send + Sync>,
    pub(crate) cluster: ClusterOptions,
    pub(crate) roles: Roles,

    /// All faults that the test names, with only their kinds and roles. A run may have fewer.
    pub(super) named_faults: Vec<Nemesis>,
    pub(crate) checks: checker::Options,
    pub(crate) transactions: TxnOptions,
    pub(crate) nemesis_interval_s: f64,
    pub(crate) test_count: u64,
    pub(crate) diagnosis_time: Option<Duration>,
    /// Whether a valid run leaves its report to `serve`.
    pub(crate) defers_report: bool,
    /// The size of the messages in the journal, in bytes.
    pub(crate) max_journal: usize,
    pub(super) source: Source,
}

/// The source of a plan's cluster options.
#[derive(Clone)]
pub(super) enum Source {
    /// The arguments.
    Arguments,
    /// A randomized search, which chose the faults, the load and the latency.
    Search,
    /// A strategy of such a search that reacts to the run, or whose holds spare recoveries. No option stands for that, but a search with the `given` options
    /// makes the same run.
    Reaction { given: Box<ClusterOptions>, survives: String, strategy: String },
    /// Shrinking, which chose the nodes, the clients and the schedule in this file.
    Shrinking { schedule: PathBuf },
}

impl Plan {
    /// Returns the plan of the run that a randomized search has found.
    pub(crate) fn of_found(&self, found: &Found, survives: Option<&str>) -> Self {
        // The run is checked in full, as it is by the command that reproduces it.
        let mut cluster = found.config.clone();
        cluster.experiment.quick_checks = false;

        let source = if cluster.needs_search() {
            let (given, survives) = (Box::new(self.cluster.clone()), survives.unwrap_or_default().to_owned());
            Source::Reaction { given, survives, strategy: found.strategy_name() }
        } else {
            Source::Search
        };
        Self { cluster, source, ..self.clone() }
    }

    /// Returns the plan of a shrunk run. `store` is the folder of the whole run.
    pub(crate) fn of_shrunk(&self, shrunk: &Shrunk, store: &Store) -> Self {
        let source = Source::Shrinking { schedule: store.shrunk_schedule() };
        Self { cluster: shrunk.options.clone(), source, ..self.clone() }
    }

    /// Parses a further list of faults. They get the same targets, probability and interval as `--nemesis`.
    pub(crate) fn add_faults(&mut self, option: &str, list: Option<&str>) -> Result<Vec<Nemesis>, ArgErrors> {
        let mut errors = ArgErrors::default();
        let further = Faults::parse(option, list, &self.test, self.nemesis_interval_s, &mut errors);

        self.named_faults.extend(further.named);
        errors.into_result().map(|()| further.active)
    }

    /// Checks that each fault can happen, and that faults use all versions and spare nodes. `option` names the faults.
    pub(crate) fn check_faults(&self, option: &str) -> Result<(), ArgErrors> {
        let mut errors = ArgErrors::default();

        // A schedule has its own faults, and has warned of those that do nothing.
        if self.cluster.schedule.is_none() {
            faults::check_possible(
                option,
                &self.named_faults,
                &self.cluster.nodes,
                &self.cluster.layout,
                &mut errors,
            );
            faults::check_used(&self.named_faults, &self.cluster.layout, &mut errors);
        }
        errors.into_result()
    }

    /// Checks that the strategy of a search exists, and suits the test.
    pub(crate) fn check_strategy(&self, search: &Search) -> Result<(), ArgErrors> {
        let mut errors = ArgErrors::default();
        errors.check("--strategy", check_strategy(search, &self.cluster));
        errors.into_result()
    }

    /// The number of clients. `cluster.concurrency` also counts the idle workers of nodes that have none.
    pub(crate) fn clients(&self) -> usize {
        self.cluster.layout.clients(&self.cluster.nodes, self.cluster.concurrency)
    }

    /// Whether the test has any of the options for roles, versions, spare nodes and ordered links.
    pub(crate) fn has_layout(&self) -> bool {
        self.test.options.roles.is_given()
    }

    /// Returns the test for an untimed cluster.
    pub(crate) fn program(&self) -> io::Result<Program> {
        let Self { roles, workload, cluster, checks, .. } = self;
        Program::with_stderr(
            roles.programs()?,
            crate::output::for_nodes,
            cluster.clone(),
            Arc::clone(workload),
            *checks,
        )
    }

    /// Parses the options. The error has a line for each invalid one.
    pub(crate) fn new(test: &Test) -> Result<Self, ArgErrors> {
        let options = &test.options;
        let simulate = test.simulate;
        let mut errors = ArgErrors::default();

        if options.checks.maelstrom_compat {
            Flags::new(test).contrary_to_maelstrom().for_each(|flag| errors.add(flag, NOT_IN_MAELSTROM));
        }

        let checks = checks(&options.checks, &mut errors);
        let topology = errors.check("--topology", options.topology.parse()).unwrap_or_default();
        let transactions = transactions(options, &mut errors);
        let workload = errors.check("--workload", workload::find(&options.checks.workload));
        let workload =
            workload.map(|entry| Arc::<dyn Workload + Send + Sync>::from(entry.create(transactions)));

        let roles = roles(test, &mut errors);
        let layout = roles.layout();
        let only =
            options.only_nodes.as_deref().and_then(|list| errors.check("--only-nodes", roles.only(list)));
        let nodes = only.unwrap_or_else(|| roles.nodes.clone());
        let concurrency = errors.check("--concurrency", workers(&options.concurrency, &nodes, &layout));

        let time_limit = whole(&mut errors, "--time-limit", &options.time_limit, 1..=MAX_SECONDS);
        let rate = errors.number("--rate", &options.rate, 0.0..=1e6, "a number");
        let latency = whole(&mut errors, "--latency", &options.latency, 0..=1000 * MAX_SECONDS);
        let distribution = errors.check("--latency-dist", options.latency_dist.parse()).unwrap_or_default();
        let nemesis_interval_s = seconds(&mut errors, "--nemesis-interval", &options.nemesis_interval);
        let faults = Faults::parse(
            "--nemesis",
            faults::last_list(&options.nemesis),
            test,
            nemesis_interval_s,
            &mut errors,
        );
        let client_timeout = wait(&mut errors, "--client-timeout", options.client_timeout.as_deref(), 0.001);
        let recovery_time = wait(&mut errors, "--recovery-time", options.recovery_time.as_deref(), 0.0);
        let silent_within = wait(&mut errors, "--falls-silent", options.falls_silent.as_deref(), 0.0);
        let diagnosis_time = options
            .diagnosis_time
            .as_deref()
            .map(|text| Duration::from_secs(whole(&mut errors, "--diagnosis-time", text, 0..=MAX_SECONDS)));
        let test_count = whole(&mut errors, "--test-count", &options.test_count, 1..=MAX_COUNT);

        // A schedule is compared with the other options, so they have to be valid.
        let mut schedule = None;
        if let (Some(file), Some(workload), Some(concurrency)) = (&options.schedule, &workload, concurrency)
            && errors.is_empty()
        {
            let replay = ScheduleReplay {
                workload: workload.name(),
                nodes: &nodes,
                concurrency: clients(&**workload, nodes.len(), concurrency, options.checks.maelstrom_compat),
                time_limit: Duration::from_secs(time_limit),
                is_simulated: simulate,
            };
            let constraints = Constraints {
                has_any_nodes: !options.names_nodes()
                    && !options.roles.is_given()
                    && options.only_nodes.is_none(),
                has_concurrency: options.concurrency != "1n",
                max_workers: MAX_CLIENTS,
                is_compat: options.checks.maelstrom_compat,
            };
            schedule = errors.check("--schedule", schedule::read(file, replay, &layout, constraints));
        }

        let seed = match (&options.seed, &schedule) {
            (Some(seed), _) => whole(&mut errors, "--seed", seed, 0..=u64::MAX),
            (None, Some(schedule)) => schedule.seed,
            (None, None) => errors.check("--seed", new_seed()).unwrap_or_default(),
        };

        errors.into_result()?;
        let all = "an invalid option has added an error";
        let (nodes, concurrency) = match &schedule {
            Some(schedule) => (schedule.nodes.clone(), schedule.concurrency),
            None => (nodes, concurrency.expect(all)),
        };

        let cluster = ClusterOptions {
            concurrency,
            rate,
            time_limit: Duration::from_secs(time_limit),
            latency: Latency {
                mean: Duration::from_millis(latency),
                distribution,
                hop: if simulate { SIMULATED_HOP } else { Duration::ZERO },
            },
            layout,
            client_timeout,
            recovery_time,
            silent_within,
            nemeses: faults.active,
            topology,
            seed,
            schedule: schedule.map(Arc::new),
            // A run of processes ends by its time limit.
            limits: if simulate { RunLimits::default() } else { RunLimits::NONE },
            compat: options.checks.maelstrom_compat,
            ..ClusterOptions::new(nodes)
        };

        let mut errors = ArgErrors::default();
        load::check(&cluster, &mut errors);
        if cluster.has_no_time_for_silence() {
            errors.add("--falls-silent", "it would check nothing: --recovery-time has to be longer");
        }
        errors.into_result()?;

        Ok(Self {
            test: test.clone(),
            workload: workload.expect(all),
            cluster,
            roles,
            named_faults: faults.named,
            checks,
            transactions,
            nemesis_interval_s,
            test_count,
            diagnosis_time,
            defers_report: crate::demo::is_running(),
            max_journal: usize::MAX,
            source: Source::Arguments,
        })
    }
}

pub(crate) fn checks(options: &CheckOptions, errors: &mut ArgErrors) -> checker::Options {
    let availability = options.availability.as_deref().map(RequiredAvailability::from_str);
    let availability = errors.check("--availability", availability.transpose()).flatten();
    let models = errors.check("--consistency-models", options.consistency_models.parse()).unwrap_or_default();
    checker::Options::default()
        .compat(options.maelstrom_compat)
        .availability(availability)
        .consistency_models(models)
}

/// Parses `--find`. A huge number is a way to say "until the time is up", so it is not refused.
pub(crate) fn search_runs(text: &str) -> Result<u64, ParseIntError> {
    Ok(warnings::nearest("--find", text.parse()?, 1..=MAX_COUNT))
}

/// Parses `--search-time`.
pub(crate) fn search_seconds(text: &str) -> Result<u64, ParseIntError> {
    Ok(warnings::nearest("--search-time", text.parse()?, 0..=MAX_SECONDS))
}

/// Returns the nodes with their programs. With `--role` there need not be any of `--bin`.
fn roles(test: &Test, errors: &mut ArgErrors) -> Roles {
    let options = &test.options;

    if options.bin.is_none() && options.roles.has_roles() {
        if options.names_nodes() || !test.node_args.is_empty() {
            errors.push(
                "--bin is missing: --node-count, --nodes and arguments of the node are for its nodes; a role has \
                 its own, as in `--role store:3='./store --sync'`"
                    .to_owned(),
            );
        }
        return Roles::new(None, &options.roles, errors);
    }

    let bin = test.bin().unwrap_or_else(|| NodeCommand::of_bin(Path::new(""), &[]));
    Roles::new(Some((bin, nodes::names(options, errors))), &options.roles, errors)
}

fn transactions(options: &Options, errors: &mut ArgErrors) -> TxnOptions {
    let mut transactions = TxnOptions::default();
    let key_count = options.key_count.as_ref();
    let key_count = key_count.map(|count| whole(errors, "--key-count", count, 1..=MAX_COUNT));
    if let Some(count) = key_count.and_then(|count| count.try_into().ok()) {
        transactions.key_count = count;
    }
    transactions.max_txn_length = whole(errors, "--max-txn-length", &options.max_txn_length, 1..=1000);
    transactions.max_writes_per_key =
        whole(errors, "--max-writes-per-key", &options.max_writes_per_key, 1..=MAX_COUNT);
    transactions
}

fn whole(errors: &mut ArgErrors, option: &str, text: &str, range: RangeInclusive<u64>) -> u64 {
    let unit = match option {
        "--time-limit" | "--diagnosis-time" => " of seconds",
        "--latency" => " of milliseconds",
        _ => "",
    };
    errors.number(option, text, range, &format!("a whole number{unit}"))
}

pub(super) fn seconds(errors: &mut ArgErrors, option: &str, text: &str) -> f64 {
    #[expect(clippy::cast_precision_loss, reason = "it is small")]
    let range = 0.001..=MAX_SECONDS as f64;
    errors.number(option, text, range, "a number of seconds")
}

/// Parses a time in seconds, if it is given.
fn wait(errors: &mut ArgErrors, option: &str, text: Option<&str>, min_s: f64) -> Option<Duration> {
    let range = min_s..=Duration::from_secs(MAX_SECONDS).as_secs_f64();
    let seconds = errors.number(option, text?, range, "a number of seconds");
    Some(Duration::from_secs_f64(seconds))
}

/// Returns the number of workers for a value of `--concurrency`.
fn workers(text: &str, nodes: &[String], layout: &Layout) -> Result<usize, String> {
    let serving = layout.clients(nodes, nodes.len()).max(1);
    let workers = layout.workers(nodes, concurrency(text, serving)?);

    if workers > MAX_CLIENTS {
        let most = layout.clients(nodes, MAX_CLIENTS);
        return Err(format!("{serving} of {} nodes can have no more than {most} clients", nodes.len()));
    }
    Ok(workers)
}

/// Parses `10`, or `3n` for three clients per node.
fn concurrency(text: &str, nodes: usize) -> Result<usize, String> {
    let (number, each) = match text.strip_suffix('n') {
        Some(number) => (number, nodes),
        None => (text, 1),
    };
    let digits = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    let clients = number.parse::<usize>().ok().filter(|_| digits).and_then(|number| number.checked_mul(each));
    match clients {
        Some(clients @ 1..=MAX_CLIENTS) => Ok(clients),
        Some(0) => Err("at least one client is needed".to_owned()),
        Some(clients) => Err(format!("{clients} clients are more than the maximum of {MAX_CLIENTS}")),
        _ => Err(format!(
            "`{text}` is not a number of clients, such as 10, or of clients per node, such as 3n"
        )),
    }
}

/// Draws a seed that is short enough to type.
fn new_seed() -> Result<u64, String> {
    SysRng.try_next_u32().map(u64::from).map_err(|error| format!("no random seed: {error}"))
}
