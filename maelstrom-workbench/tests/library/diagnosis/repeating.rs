//! Tests of nondeterministic runs: how they are detected, reported and stored.

use std::{
    collections::{BTreeSet, HashSet},
    fs,
    panic::catch_unwind,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, SystemTime},
};

use maelstrom::{Context, Node};
use maelstrom_workbench::{
    Report, Run, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
    workload::Broadcast,
};
use serde_json::Value as Json;

use crate::support::register::Model;

const DOES_NOT_REPEAT: &str = "this run does not repeat: ";

/// What n0 does besides passing each value on, once. A number stands for whatever differs between runs.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Behaviour {
    None,
    KeepsValues,
    Stamps(u64),
    KeepsValuesAndStamps(u64),
    /// Only shrinking moves an operation to the first milliseconds.
    KeepsValuesAndStampsEarly(u64),
    Reverses,
    Stores(u64),
    Waits(u64),
    StoresAtItsStart(u64),
    Logs(u64),
    KeepsValuesSince(SystemTime),
}

/// Counts the runs and the messages of a test, as a static would.
#[derive(Debug, Default)]
struct Counts {
    runs: AtomicU64,
    messages: AtomicU64,
}

/// The habit of n0, by the number of the run.
type Behaviours = Arc<dyn Fn(u64) -> Behaviour + Send + Sync>;

#[derive(Debug)]
struct Flaky {
    /// The iteration order of this set affects only the displayed state.
    seen: HashSet<u64>,
    habit: Behaviour,
    counts: Arc<Counts>,
}

#[maelstrom::node]
impl Flaky {
    #[init]
    fn new(ctx: &Context<Self>, setup: (Behaviours, Arc<Counts>)) -> maelstrom::Result<Self> {
        let (habits, counts) = setup;
        let is_first = *ctx.id() == ctx.node_ids()[0];
        let habit =
            if is_first { habits(counts.runs.fetch_add(1, Ordering::Relaxed)) } else { Behaviour::None };

        if let Behaviour::StoresAtItsStart(number) = habit {
            ctx.storage().put("born", &number)?;
        }
        Ok(Flaky { seen: HashSet::new(), habit, counts })
    }

    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) -> maelstrom::Result<()> {
        self.seen.insert(message);
        let mut peers: Vec<_> = ctx.others().collect();
        let is_early = ctx.now() < Duration::from_millis(100);

        match self.habit {
            Behaviour::KeepsValuesAndStampsEarly(at) if is_early => ctx.peers(peers.drain(..)).stamp(at),
            Behaviour::KeepsValues
            | Behaviour::KeepsValuesAndStampsEarly(_)
            | Behaviour::KeepsValuesSince(_) => {
                peers.clear();
            }
            Behaviour::KeepsValuesAndStamps(at) => ctx.peers(peers.drain(..)).stamp(at),
            Behaviour::Stamps(at) => ctx.peer(peers[0]).stamp(at),
            Behaviour::Reverses => peers.reverse(),
            Behaviour::Stores(number) => ctx.storage().put("last", &number)?,
            Behaviour::Waits(ms) => drop(ctx.after(Duration::from_millis(ms), FlakyEvent::Wake)),
            Behaviour::Logs(number) => maelstrom::log!(ctx, "{number} at {:p}", &self.seen),
            _ => {}
        }
        ctx.peers(peers).gossip(message);
        Ok(())
    }

    #[rpc(reply(messages))]
    fn read(&self) -> BTreeSet<u64> {
        self.seen.iter().copied().collect()
    }

    #[message]
    fn gossip(&mut self, value: u64) {
        self.counts.messages.fetch_add(1, Ordering::Relaxed);
        self.seen.insert(value);
    }

    #[message]
    fn stamp(&self, at: u64) {
        let _ = at;
    }

    #[event]
    fn wake(&self) {}
}

fn counted(habits: impl Fn(u64) -> Behaviour + Send + Sync + 'static) -> (Simulation<Flaky>, Arc<Counts>) {
    let setup: (Behaviours, Arc<Counts>) = (Arc::new(habits), Arc::default());
    let counts = Arc::clone(&setup.1);

    let simulation = Simulation::new(Broadcast).config(move |_| setup.clone());
    (simulation.nodes(3).rate(10.0).time_limit(Duration::from_secs(2)), counts)
}

fn flaky(habits: impl Fn(u64) -> Behaviour + Send + Sync + 'static) -> Simulation<Flaky> {
    counted(habits).0
}

/// Returns a test that fails since a single message is lost, so that it has a turning point.
fn lossy(habits: impl Fn(u64) -> Behaviour + Send + Sync + 'static) -> (Simulation<Flaky>, Arc<Counts>, u64) {
    let loss = Nemesis::loss().probability(0.03);
    let steady = flaky(|_| Behaviour::None).nemesis(loss);
    let seed = (0..100).find(|seed| steady.run_seed(*seed).verdict() == Verdict::Invalid).unwrap();

    let (simulation, counts) = counted(habits);
    (simulation.nemesis(loss).seeds(seed..seed + 1), counts, seed)
}

/// What a failing test has said and stored.
struct Failure {
    said: String,
    folder: PathBuf,
}

impl Failure {
    fn of(report: &Report) -> Self {
        let said = *catch_unwind(|| report.assert_valid()).unwrap_err().downcast::<String>().unwrap();
        let page = said.lines().find_map(|line| line.strip_prefix("  report: ")).expect(&said);

        Self { folder: Path::new(page).parent().unwrap().to_owned(), said }
    }

    fn file(&self, name: &str) -> String {
        fs::read_to_string(self.folder.join(name)).unwrap()
    }

    fn assert_says(&self, text: &str) {
        assert!(self.said.contains(text), "{text}\n{}", self.said);
    }

    /// Asserts that the failure is stored, with nothing that rests on a rerun.
    fn assert_claims_nothing(&self) {
        self.assert_says(DOES_NOT_REPEAT);
        for claim in ["inevitable", "the same failure with", "reproduce:", "MAELSTROM_STEP"] {
            assert!(!self.said.contains(claim), "{}", self.said);
        }

        let results: Json = self.file("results.json").parse().unwrap();
        assert_eq!(results["valid?"], false);
        assert!(results.get("turning-point").is_none() && !self.folder.join("shrunk").exists());
        assert!(results.to_string().contains(DOES_NOT_REPEAT), "{results}");

        // The terminal and the folder speak of the same run.
        // The terminal leaves out the addresses of clients.
        let reason = results["explanation"][0].as_str().unwrap().lines().next().unwrap();
        for part in reason.split(" from c") {
            self.assert_says(part.trim_start_matches(|digit: char| digit.is_ascii_digit()));
        }
    }
}

fn history_of(run: &Run) -> String {
    let mut text = Vec::new();
    run.history.write(&mut text).unwrap();
    String::from_utf8(text).unwrap()
}

/// Returns the problem that `check_determinism` finds.
fn difference<N: Node>(simulation: Simulation<N>) -> String {
    let run = simulation.check_determinism().run_seed(0);
    let problem = run.problems.iter().find(|problem| problem.text.starts_with(DOES_NOT_REPEAT));
    problem.expect("the runs differ").text.clone()
}

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

/// Returns 0, 1, 2, ….
fn counter() -> impl Fn() -> u64 + Clone + Send + Sync {
    let count = Arc::new(AtomicU64::new(0));
    move || count.fetch_add(1, Ordering::Relaxed)
}

#[test]
fn a_failure_that_never_recurs_is_stored_without_messages() {
    let report = flaky(|run| if run == 0 { Behaviour::KeepsValues } else { Behaviour::None }).run();
    let failure = Failure::of(&report);

    failure.assert_claims_nothing();
    failure.assert_says("first when n0 handled `broadcast` from c");
    failure.assert_says("the first run: sent 1 message\n    the reruns: sent 3 messages");
    failure.assert_says("shown is the run that failed, without its messages");
    assert_eq!(failure.file("history.jsonl"), history_of(&report.runs()[0]));
    assert_eq!(failure.file("journal.jsonl"), "");
}

#[test]
fn a_report_without_messages_does_not_say_that_none_was_sent() {
    let run = flaky(|_| Behaviour::KeepsValues).run_seed(0);
    let data = ReportData::new(&run, RunInfo::new("broadcast"));

    assert!(data.headline.starts_with("Value ") && data.headline.ends_with(" was lost"), "{}", data.headline);
    assert_eq!(data.explanations[0], run.explanations()[0]);
}

#[test]
fn a_first_run_with_a_journal_is_stored_with_it() {
    for is_search in [false, true] {
        let simulation = flaky(Behaviour::KeepsValuesAndStamps).journal();
        let failure = Failure::of(&if is_search { simulation.find(5) } else { simulation.run() });

        failure.assert_claims_nothing();
        failure.assert_says("; shown is the run that failed\n");
        assert!(failure.file("journal.jsonl").contains(r#""at":0"#));
    }
}

#[test]
fn a_rerun_that_fails_in_the_same_way_provides_the_messages() {
    let fails_now_and_then =
        |run| if run % 20 == 0 { Behaviour::KeepsValuesAndStamps(run) } else { Behaviour::None };
    let report = flaky(fails_now_and_then).find(5);
    let failure = Failure::of(&report);

    failure.assert_claims_nothing();
    failure.assert_says("shown is a rerun that failed in the same way");
    assert!(failure.file("journal.jsonl").contains(r#""at":20"#));
    assert_eq!(failure.file("first-run/history.jsonl"), history_of(&report.runs()[0]));
}

#[test]
fn a_single_rerun_that_differs_withdraws_all_findings() {
    // Among the repetitions, and as the rerun for the report.
    for odd in [1, 8, 9] {
        let (simulation, ..) =
            lossy(move |run| if run == odd { Behaviour::Stamps(7) } else { Behaviour::None });
        let failure = Failure::of(&simulation.run());

        failure.assert_claims_nothing();
        failure.assert_says(r#"{"type":"stamp","at":7}"#);
        failure.assert_says("; shown is the run that failed\n");
        assert!(failure.file("journal.jsonl").contains(r#""type":"lost""#));
    }
}

#[test]
fn a_difference_in_the_last_rerun_of_a_diagnosis_is_noticed() {
    let (steady, counts, _) = lossy(|_| Behaviour::None);
    Failure::of(&steady.run());
    let last = counts.runs.load(Ordering::Relaxed) - 1;

    let (simulation, ..) =
        lossy(move |run| if run == last { Behaviour::StoresAtItsStart(0) } else { Behaviour::None });
    Failure::of(&simulation.run()).assert_claims_nothing();
}

#[test]
fn runs_that_differ_only_during_the_search_have_no_turning_point() {
    let (steady, _, seed) = lossy(|_| Behaviour::None);
    assert!(steady.turning_point(seed).is_some());

    let (simulation, ..) =
        lossy(|run| if run == 30 { Behaviour::StoresAtItsStart(0) } else { Behaviour::None });
    assert!(simulation.turning_point(seed).is_none());
}

#[test]
fn a_smaller_run_that_does_not_repeat_is_not_shown() {
    let simulation = || flaky(Behaviour::KeepsValuesAndStampsEarly);

    let failure = Failure::of(&simulation().run());
    failure.assert_claims_nothing();
    failure.assert_says("while it was shrunk, two runs of the same schedule differed");
    assert!(simulation().shrink(0).is_none());
}

#[test]
fn log_lines_and_the_order_of_a_state_do_not_count() {
    let (simulation, _, seed) = lossy(Behaviour::Logs);
    let failure = Failure::of(&simulation.run());

    assert!(!failure.said.contains(DOES_NOT_REPEAT), "{}", failure.said);
    assert_has(&failure.said, &["the same failure with", "reproduce:"]);
    assert!(simulation.check_determinism().shrink(seed).is_some());
}

#[test]
fn a_run_that_repeats_warns_of_the_real_clock_in_a_state() {
    let warning = "the state of n0 has an `Instant` or a `SystemTime` of the system's clock";

    let real = Failure::of(&flaky(|_| Behaviour::KeepsValuesSince(SystemTime::now())).run());
    assert_has(&real.said, &[warning, "the same failure with", "reproduce:"]);
    assert!(
        real.file("results.json").contains(warning) && real.file("shrunk/results.json").contains(warning)
    );

    let fixed = Failure::of(&flaky(|_| Behaviour::KeepsValuesSince(SystemTime::UNIX_EPOCH)).run());
    assert!(!fixed.said.contains(warning), "{}", fixed.said);
}

#[test]
fn a_rerun_whose_journal_exceeds_the_memory_limit_does_not_differ() {
    let failure = Failure::of(&flaky(|_| Behaviour::KeepsValues).memory_limit(5_000).run());

    assert!(!failure.said.contains(DOES_NOT_REPEAT), "{}", failure.said);
    assert!(!failure.file("results.json").contains("memory limit"));
}

#[test]
fn the_step_of_a_node_is_named_with_what_differs() {
    let at_broadcast = "n0 handled `broadcast` from c";
    let remedy = "or use the crate `maelstrom-deterministic`";

    let stamps = difference(flaky(Behaviour::Stamps));
    assert_has(
        &stamps,
        &[at_broadcast, r#"one run: sent to n1: {"type":"stamp","at":1}"#, r#""at":2}"#, remedy],
    );

    let order = difference(flaky(|run| if run % 2 == 0 { Behaviour::Reverses } else { Behaviour::None }));
    assert_has(&order, &["did the same in another order", "one run: sent to n1", "another: sent to n2"]);

    let stores = difference(flaky(Behaviour::Stores));
    assert_has(&stores, &[at_broadcast, r#"one run: stored ["put","last",1]"#]);

    let waits = difference(flaky(|run| Behaviour::Waits(run + 1)));
    assert_has(&waits, &[at_broadcast, "one run: had its next timer at "]);

    let start = difference(flaky(Behaviour::StoresAtItsStart));
    assert_has(&start, &["n0 handled `init` from c", r#"another: stored ["put","born",2]"#]);
}

#[test]
fn a_load_a_scenario_and_a_property_are_blamed_instead_of_the_node() {
    let register = || Simulation::<Model>::model::<Model>().nodes(1).time_limit(Duration::from_secs(1));

    let next = counter();
    let load = difference(register().load(move |register, _| register.write(next()).into()));
    assert_has(&load, &["began an operation", "one run: write ", "in the load or the workload"]);

    let next = counter();
    let writes = register().scenario(async move |cluster| Ok(cluster.client("n0").write(next()).await?));
    assert_has(&difference(writes), &["the scenario continued", r#""value":1"#, "in the scenario"]);

    let next = counter();
    let fails = register().scenario(async move |cluster| {
        cluster.client("n0").write(1).await?;
        assert!(next().is_multiple_of(2), "it is odd");
        Ok(())
    });
    assert_has(&difference(fails), &["it is odd", "another: ended", "in the scenario"]);

    let next = counter();
    let reads = register().load(|register, _| register.read().into());
    let property = difference(reads.always("luck", move |_| next() != 1));
    assert_has(&property, &[r#"the invariant "luck" is violated"#, "in a property or the model"]);
}

#[test]
fn a_failure_of_check_determinism_is_stored_with_messages() {
    let failure = Failure::of(&flaky(Behaviour::Stamps).check_determinism().run());

    failure.assert_claims_nothing();
    assert_eq!(failure.said.matches(DOES_NOT_REPEAT).count(), 1, "{}", failure.said);
    assert!(failure.file("journal.jsonl").contains("stamp"));
}

#[test]
fn a_passing_test_with_many_runs_warns_and_passes() {
    let warns = |report: Report| {
        report.assert_valid();
        report.runs()[0].warnings.iter().any(|warning| warning.starts_with(DOES_NOT_REPEAT))
    };

    assert!(warns(flaky(Behaviour::Stamps).seeds(5..15).run()));
    assert!(warns(flaky(Behaviour::Stamps).find(10)));
    assert!(!warns(flaky(Behaviour::Stamps).seeds(0..9).run()));
    assert!(!warns(flaky(Behaviour::Logs).seeds(0..10).run()));
}

#[test]
fn a_passing_test_repeats_about_a_hundredth_of_its_work() {
    let (simulation, counts) = counted(|_| Behaviour::None);
    let report = simulation.nodes(20).rate(500.0).seeds(0..10).run();

    let delivered: u64 = report.runs().iter().map(|run| run.servers.received).sum();
    let repeated = counts.messages.load(Ordering::Relaxed) - delivered;
    assert!((delivered / 200..delivered / 80).contains(&repeated), "{repeated} of {delivered}");
}
