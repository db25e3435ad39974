//! A program in lock step behaves exactly like its node in process. This program runs itself as the node.

#![allow(clippy::unwrap_used)]

mod lockstep_tests;

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    env,
    path::Path,
    process::Stdio,
    thread,
    time::{Duration, Instant},
};

use maelstrom::{Context, Node, NodeId, rand::seq::IteratorRandom};
use maelstrom_workbench::{
    __private::{ProgramKind, probe},
    Run, Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    journal::{Cause, EventKind},
    lockstep,
    nemesis::{FaultKind, Nemesis, NodeChange, NodeEvent},
    network::{Distribution, Latency, SIMULATED_HOP},
    process::{NodeProgram, Programs},
    workload::Broadcast,
};

use crate::lockstep_tests::{atomic, compatibility, invariants, logging, switches, threads};

fn main() {
    match env::var("NODE_UNDER_TEST").as_deref() {
        Ok("relays") => return maelstrom::run::<Relays>().unwrap(),
        Ok("list") => return maelstrom::run::<atomic::List>().unwrap(),
        Ok("renamed_list") => return maelstrom::run::<atomic::Unversioned>().unwrap(),
        Ok("board") => return maelstrom::run::<atomic::Board<true>>().unwrap(),
        Ok("forgetful_board") => return maelstrom::run::<atomic::Board<false>>().unwrap(),
        Ok("beats") => return maelstrom::run::<compatibility::Beats>().unwrap(),
        Ok("needs_load") => return maelstrom::run::<compatibility::NeedsLoad>().unwrap(),
        Ok("asks") => return maelstrom::run::<compatibility::Asks>().unwrap(),
        Ok("unsound") => return maelstrom::run::<invariants::Unsound>().unwrap(),
        Ok("counts_cores") => return maelstrom::run::<switches::CountsCores>().unwrap(),
        Ok("timer_thread") => return threads::play(threads::Port::TimerThread),
        Ok("outer_runtime") => return threads::play(threads::Port::OuterRuntime),
        Ok("idle_threads") => return threads::play(threads::Port::IdleThreads),
        Ok("wrong_reply") => return threads::play(threads::Port::WrongReply),
        Ok(_) => return maelstrom::run::<Gossip>().unwrap(),
        Err(_) => {}
    }

    let trials = test_support::trials![
        a_program_in_lock_step_makes_the_same_run_as_its_node_in_process,
        messages_of_handlers_that_waited_have_their_cause_in_lock_step_too,
        roles_and_changes_of_programs_make_the_same_run_as_in_process,
        a_later_version_that_fails_is_named,
        a_program_in_lock_step_reports_its_states,
        a_handler_that_blocks_is_a_warning,
        lockstep_tests::budgets::the_cpu_time_of_a_program_counts_for_the_budgets_of_its_host,
        a_program_that_ends_makes_the_run_invalid,
        a_program_that_does_not_support_lock_step_is_a_clear_error,
        a_missing_program_is_a_clear_error,
        a_program_on_the_runtime_is_recognised_behind_a_slow_wrapper,
        atomic::an_atomic_program_makes_the_same_run_as_in_process,
        atomic::programs_report_their_upgrades_and_timers,
        atomic::a_model_check_of_programs_finds_a_timer_that_is_not_durable,
        compatibility::a_message_that_a_program_cannot_read_is_named_in_lock_step,
        compatibility::a_message_that_a_program_cannot_read_is_named_in_a_model_check,
        compatibility::a_message_that_a_program_cannot_read_is_named_in_real_time,
        compatibility::errors_between_programs_in_another_language_count_by_their_codes,
        invariants::a_program_runs_no_invariant_and_its_test_says_so,
        logging::simulated_events_have_their_node_and_virtual_time_and_are_in_the_report,
        logging::wrong_clocks_do_not_move_log_lines,
        logging::events_of_a_program_in_lock_step_reach_the_run,
        logging::reruns_print_nothing,
        switches::idle_steps_wait_for_the_next_command_if_the_program_agrees,
        switches::a_program_has_all_cores_until_init_and_the_caller_after_the_run,
        threads::a_failure_names_a_timer_thread,
        threads::a_failure_names_a_runtime_around_the_node,
        threads::threads_are_named_only_if_a_program_has_them_and_fails,
    ];
    test_support::logging::run(logging::play, trials);
}

/// Gossips to a random half of its neighbours, and stores the values of clients, so that the run depends on the seed,
/// timers, the order of messages, the clock and the disk.
#[derive(Debug)]
struct Gossip {
    seen: BTreeSet<u64>,
    neighbours: Vec<NodeId>,
}

#[maelstrom::node]
impl Gossip {
    #[init]
    fn new(ctx: &Context<Self>) -> maelstrom::Result<Self> {
        let mut seen: BTreeSet<u64> = ctx.storage().get("snapshot")?.unwrap_or_default();
        seen.extend(ctx.storage().entries::<u64>(..)?);
        assert_eq!(ctx.storage().first_index(), ctx.storage().get::<u64>("covered")?.unwrap_or_default());

        let neighbours = ctx.storage().get("neighbours")?.unwrap_or_default();
        Ok(Gossip { seen, neighbours })
    }

    #[rpc]
    fn topology(
        &mut self,
        ctx: &Context<Self>,
        mut topology: BTreeMap<NodeId, Vec<NodeId>>,
    ) -> maelstrom::Result<()> {
        self.neighbours = topology.remove(ctx.id()).unwrap_or_default();
        ctx.storage().put("neighbours", &self.neighbours)
    }

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) -> maelstrom::Result<()> {
        if env::var("ENDS_AT").is_ok_and(|value| value == message.to_string()) {
            std::process::exit(3);
        }
        if env::var_os("BLOCKS").is_some() && ctx.id() == "n0" {
            thread::sleep(Duration::from_millis(110));
        }
        maelstrom::log!(ctx, "saw {message}, by its clock at {} ms", ctx.unix_time().as_millis());
        self.seen.insert(message);
        let index = ctx.storage().append(&message)?;
        if index % 2 == 1 {
            ctx.storage().put("snapshot", &self.seen)?;
            ctx.storage().put("covered", &index)?;
            ctx.storage().drop_prefix(index);
        }
        Ok(())
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, seen: &[u64]) {
        self.seen.extend(seen);
    }

    #[every(300ms, jitter = 100ms)]
    fn spread(&self, ctx: &Context<Self>) {
        let some = self.neighbours.iter().sample(&mut ctx.rng(), self.neighbours.len().div_ceil(2));
        let seen: Vec<u64> = self.seen.iter().copied().collect();
        ctx.peers(some).gossip(&seen);
    }
}

/// Relays a value after some time, until the others reply.
#[derive(Default)]
struct Relays {
    seen: RefCell<BTreeSet<u64>>,
}

#[maelstrom::node]
impl Relays {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    async fn broadcast(&self, ctx: &Context<Self>, message: u64) {
        self.seen.borrow_mut().insert(message);
        ctx.sleep(Duration::from_millis(20)).await;
        for other in ctx.others() {
            let other = other.clone();
            ctx.spawn(async move |_, ctx| ctx.peer(&other).relay(message).retries(2).await);
        }
    }

    #[rpc]
    fn relay(&self, message: u64) {
        self.seen.borrow_mut().insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> BTreeSet<u64> {
        self.seen.borrow().clone()
    }
}

/// Returns all faults of nodes, and partitions.
fn nemeses() -> [Nemesis; 4] {
    [Nemesis::partitions(), Nemesis::kills(), Nemesis::pauses(), Nemesis::wrong_clocks()]
        .map(|nemesis| nemesis.interval(Duration::from_secs(2)))
}

fn options(seed: u64) -> ClusterOptions {
    ClusterOptions {
        rate: 20.0,
        time_limit: Duration::from_secs(10),
        latency: Latency {
            mean: Duration::from_millis(50),
            distribution: Distribution::Exponential,
            hop: SIMULATED_HOP,
        },
        nemeses: nemeses().to_vec(),
        seed,
        journal: true,
        ..ClusterOptions::new((0..5).map(|k| format!("n{k}")))
    }
}

/// Runs this program in lock step.
fn run_in_lockstep(node: &str, seed: u64) -> std::io::Result<Run> {
    run_with(node, options(seed))
}

fn run_with(node: &str, options: ClusterOptions) -> std::io::Result<Run> {
    let program = env::current_exe().unwrap();
    // A shell sets the variable, since setting it in this process is unsafe.
    let script = format!("NODE_UNDER_TEST={node} exec \"$0\"");
    let args = ["-c".to_owned(), script, program.display().to_string()];
    lockstep::simulate(Path::new("/bin/sh"), &args, Stdio::inherit, options, &Broadcast, &Options::default())
}

/// Returns this program as one of its nodes.
fn program(node: &str) -> NodeProgram {
    let script = format!("NODE_UNDER_TEST={node} exec \"$0\"");
    NodeProgram::new("/bin/sh")
        .arguments(["-c", &script])
        .arguments([env::current_exe().unwrap()])
        .named(node)
}

fn run_programs(programs: &Programs, options: ClusterOptions) -> std::io::Result<Run> {
    lockstep::simulate_programs(programs, Stdio::inherit, options, &Broadcast, &Options::default())
}

/// Returns the same simulation with nodes of this process.
fn in_process<N: Node<Config = ()> + 'static>() -> Simulation<N> {
    Simulation::new(Broadcast)
        .latency(Duration::from_millis(50))
        .distribution(Distribution::Exponential)
        .rate(20.0)
        .time_limit(Duration::from_secs(10))
        .nemeses(nemeses())
        .journal()
}

fn lines(run: &Run) -> Vec<String> {
    run.journal.iter().map(ToString::to_string).collect()
}

fn a_program_in_lock_step_makes_the_same_run_as_its_node_in_process() {
    let simulation = in_process::<Gossip>();
    for seed in 0..3 {
        let (led, in_process) = (run_in_lockstep("gossip", seed).unwrap(), simulation.run_seed(seed));
        assert_eq!(led.verdict(), Verdict::Valid, "{:?}", led.explanations());
        assert_eq!(lines(&led), lines(&in_process));
        assert_eq!(led.logs, in_process.logs);
        assert!(led.logs.iter().any(|log| log.text.starts_with("saw ")));
    }
}

fn messages_of_handlers_that_waited_have_their_cause_in_lock_step_too() {
    let simulation = in_process::<Relays>();
    let (led, in_process) = (run_in_lockstep("relays", 0).unwrap(), simulation.run_seed(0));
    assert_eq!(lines(&led), lines(&in_process));
    let relays = led.journal.iter().filter(|event| event.line.contains(r#""type":"relay","#));
    let sent: Vec<_> = relays.filter(|event| event.kind == EventKind::Send).collect();
    assert!(sent.len() > 100 && sent.iter().all(|event| event.handled.is_some()));
}

fn roles_and_changes_of_programs_make_the_same_run_as_in_process() {
    let changes = NodeChange::ALL.iter().map(|change| Nemesis::new(FaultKind::Node(*change)));
    let changes: Vec<Nemesis> =
        changes.map(|it| it.interval(Duration::from_secs(1)).recovery(Duration::ZERO)).collect();

    let simulation = in_process::<Gossip>()
        .nodes(3)
        .spare_nodes("n", 1)
        .upgrade::<Gossip, Gossip>()
        .role::<Relays>("relay", 1)
        .ordered_links()
        .nemeses(changes.clone());
    let programs = Programs::new("n", program("gossip"))
        .spare_nodes(["n3"])
        .upgrade("n", program("gossip"))
        .role("relay", program("relays"))
        .ordered_links();

    let mut options = options(0);
    options.nodes = ["n0", "n1", "n2", "n3", "relay0"].map(str::to_owned).to_vec();
    options.nemeses.extend(changes);

    let (led, in_process) = (run_programs(&programs, options).unwrap(), simulation.run_seed(0));
    assert_eq!(lines(&led), lines(&in_process));

    let seen: BTreeSet<NodeChange> = NodeEvent::of(&led.history).iter().map(|event| event.change).collect();
    assert_eq!(seen.len(), NodeChange::ALL.len(), "{seen:?}");
}

fn a_later_version_that_fails_is_named() {
    let upgrade = |program| Programs::new("n", self::program("gossip")).upgrade("n", program);
    let options = ClusterOptions {
        nemeses: vec![Nemesis::upgrades().interval(Duration::from_millis(1))],
        ..options(0)
    };

    let run = run_programs(&upgrade(program("gossip ENDS_AT=70")), options.clone()).unwrap();
    assert!(run.explanations()[0].contains(" has failed: gossip ENDS_AT=70: "), "{:?}", run.explanations());

    let error = run_programs(&upgrade(NodeProgram::new("/bin/cat")), options).unwrap_err();
    assert!(error.to_string().starts_with("/bin/cat can't be simulated"), "{error}");
}

fn a_program_in_lock_step_reports_its_states() {
    let window = Duration::from_secs(2)..=Duration::from_secs(4);
    // Without pauses, each message is handled when it is received.
    let options = ClusterOptions { nemeses: vec![Nemesis::partitions()], ..options(0) };
    let unrecorded = run_with("gossip", options.clone()).unwrap();
    let options = ClusterOptions { states: Some(window.clone()), ..options };
    let run = run_with("gossip", options.clone()).unwrap();
    assert_eq!(lines(&run), lines(&unrecorded), "recording changes nothing");
    let received = |id| run.journal.iter().find(|event| event.kind == EventKind::Receive && event.id == id);
    let mut handled = 0;
    for state in &run.states {
        assert!(window.contains(&state.time) && state.text.starts_with("Gossip { seen: {"), "{state:?}");
        let Cause::Message(id) = state.cause else { continue };
        let message = received(id).unwrap();
        assert!(message.line.contains(&format!(r#""dest":"{}""#, options.nodes[state.node])), "{message}");
        handled += 1;
    }
    let expected = run.journal.iter().filter(|event| {
        let is_of_node = !event.line.contains(r#""dest":"c"#);
        event.kind == EventKind::Receive && is_of_node && window.contains(&event.time)
    });
    assert_eq!(handled, expected.count());
    // `Relays` does not implement `Debug`.
    assert_eq!(run_with("relays", options).unwrap().states, []);
}

fn a_handler_that_blocks_is_a_warning() {
    let (led, in_process) =
        (run_in_lockstep("gossip BLOCKS=", 0).unwrap(), in_process::<Gossip>().run_seed(0));
    assert_eq!(lines(&led), lines(&in_process));
    let is_it = |warning: &String| warning.starts_with("`broadcast` blocked its node for ");
    assert_eq!(led.warnings.iter().filter(|warning| is_it(warning)).count(), 1, "{:?}", led.warnings);
}

fn a_program_that_ends_makes_the_run_invalid() {
    let run = run_in_lockstep("gossip ENDS_AT=7", 0).unwrap();
    assert_eq!(run.verdict(), Verdict::Invalid);
    let text = &run.explanations()[0];
    assert!(text.starts_with('n') && text.contains(" has failed: "), "{text}");
}

fn a_program_that_does_not_support_lock_step_is_a_clear_error() {
    let start = Instant::now();
    for (program, args) in [("/bin/cat", vec![]), ("/bin/sh", vec!["-c".to_owned(), "exit 0".to_owned()])] {
        let result = lockstep::simulate(
            Path::new(program),
            &args,
            Stdio::inherit,
            options(0),
            &Broadcast,
            &Options::default(),
        );
        let text = result.unwrap_err().to_string();
        assert!(text.contains("can't be simulated: it does not support lock step"), "{text}");
    }
    assert!(start.elapsed() < Duration::from_secs(60), "neither waits for anything");
}

fn a_missing_program_is_a_clear_error() {
    let result = lockstep::simulate(
        Path::new("/no/such/program"),
        &[],
        Stdio::inherit,
        options(0),
        &Broadcast,
        &Options::default(),
    );
    assert!(result.unwrap_err().to_string().starts_with("/no/such/program can't be started"));
}

fn a_program_on_the_runtime_is_recognised_behind_a_slow_wrapper() {
    let program = env::current_exe().unwrap().display().to_string();

    for before in ["", "sleep 2;", "echo starting; cat |"] {
        let script = format!("{before} NODE_UNDER_TEST=gossip \"$0\"");
        let kind = probe(Path::new("/bin/sh"), &["-c".to_owned(), script, program.clone()]);
        assert_eq!(kind.unwrap(), ProgramKind::LockStep, "{before}");
    }
}
