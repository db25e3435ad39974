//! Simulated clusters: correct nodes pass, broken ones are caught, and the same seed reproduces the run.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Error, NodeId, Ulid};
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    history::{Kind, Process},
    nemesis::Nemesis,
    network::Distribution,
    workload::{Broadcast, Echo, GCounter, GSet, LinKv, PnCounter, UniqueIds, Workload},
};
use test_support::{
    nodes::{
        broadcast::{Flaw, Gossiper, Setup},
        echo::{Echoer, Replies},
    },
    time::{ms, secs},
};

fn gossip(flaw: Flaw) -> Simulation<Gossiper> {
    Simulation::<Gossiper>::new(Broadcast)
        .config(move |_| Setup { interval: ms(500), jitter: ms(100), flaw })
        .latency(ms(100))
        .rate(20.0)
        .time_limit(secs(20))
}

/// Returns the first explanation of a run, which must be invalid.
fn explanation(run: &Run) -> String {
    assert_eq!(run.verdict(), Verdict::Invalid);
    run.explanations().remove(0)
}

#[test]
fn gossip_is_valid_with_and_without_partitions_and_under_every_distribution() {
    gossip(Flaw::None).seeds(0..5).run().assert_valid();
    for distribution in [Distribution::Constant, Distribution::Uniform, Distribution::Exponential] {
        gossip(Flaw::None)
            .distribution(distribution)
            .nemesis(Nemesis::partitions().interval(secs(5)))
            .seeds(0..10)
            .run()
            .assert_valid();
    }
}

#[test]
fn gossip_that_sends_values_once_is_caught_by_partitions_only() {
    gossip(Flaw::SendsOnce).seeds(0..10).run().assert_valid();
    let report = gossip(Flaw::SendsOnce).nemesis(Nemesis::partitions().interval(secs(5))).seeds(0..10).run();
    let run = report.first_failure().unwrap();
    let text = explanation(run);
    assert!(
        text.starts_with("value ") && text.contains("was missing from the final read that process"),
        "{text}"
    );
}

#[test]
fn a_node_that_ignores_gossip_is_caught_wherever_it_is_in_the_order_of_final_reads() {
    let mut last_readers = BTreeSet::new();
    for run in gossip(Flaw::IgnoresGossip).seeds(0..40).run().runs() {
        let text = explanation(run);
        assert!(text.contains("(at n0) began") && text.contains("(it is in 4 of 5 final reads)"), "{text}");
        let (last, _) = run.history.invocations().last().unwrap();
        let Process::Client(process) = last.process else { panic!("{last:?}") };
        last_readers.insert(run.schedule.node_name_of(process).unwrap().to_owned());
    }
    assert_eq!(last_readers.len(), 5, "final reads come in any order");
}

#[test]
fn a_node_that_loses_acknowledged_values_is_caught() {
    let text = explanation(&gossip(Flaw::LosesValues).run_seed(0));
    assert!(text.contains("3, acknowledged to process"), "{text}");
}

#[test]
fn a_panic_makes_a_run_invalid_and_is_reported() {
    let run = gossip(Flaw::Panics).run_seed(0);
    let text = explanation(&run);
    assert!(text.contains("panicked while handling `broadcast` from c"), "{text}");
    assert!(text.contains("I do not like 20"), "{text}");
}

#[test]
fn a_message_to_an_unknown_node_makes_a_run_invalid_and_is_reported() {
    let text = explanation(&gossip(Flaw::WrongAddress).run_seed(0));
    assert!(
        text.contains("sent a message to n99, which does not exist; send to the `src` of a request"),
        "{text}"
    );
}

#[test]
fn a_run_ends_at_the_message_limit_and_names_the_messages() {
    let run = gossip(Flaw::RepliesToGossip).message_limit(100_000).run_seed(0);
    let text = explanation(&run);
    assert!(
        text.starts_with("message limit exceeded: 100000 delivered, ") && text.contains("(mostly `gossip`)"),
        "{text}"
    );
}

#[test]
#[should_panic(
    expected = "reproduce: `.seeds(0..1)` at maelstrom-workbench/tests/library/timed/simulation.rs:"
)]
fn a_failing_assertion_says_how_to_reproduce_it() {
    gossip(Flaw::LosesValues).seeds(0..3).run().assert_valid();
}

/// Blocks for some time before it replies.
struct Blocks(Duration);

#[maelstrom::node]
impl Blocks {
    #[init]
    fn new(time: Duration) -> Self {
        Self(time)
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        std::thread::sleep(self.0);
        echo
    }
}

#[test]
fn a_handler_that_blocks_is_a_warning_and_changes_nothing() {
    let run = |time| Simulation::<Blocks>::new(Echo).config(move |_| time).time_limit(secs(1)).run_seed(0);
    let (quick, blocking) = (run(Duration::ZERO), run(ms(110)));
    assert_eq!(trace(&quick), trace(&blocking));
    let is_it = |warning: &&String| warning.starts_with("`echo` blocked its node for 1");
    assert_eq!(blocking.warnings.iter().filter(is_it).count(), 1, "{:?}", blocking.warnings);
}

#[test]
#[should_panic = "the node's `#[init]` takes a configuration: set it with `Simulation::config`"]
fn a_missing_configuration_is_reported() {
    Simulation::<Blocks>::new(Echo).run();
}

/// Returns a trace of the whole run.
fn trace(run: &Run) -> String {
    let mut trace = String::new();
    for event in &run.journal {
        writeln!(trace, "{event}").unwrap();
    }
    for operation in run.history.operations() {
        writeln!(trace, "{operation:?}").unwrap();
    }
    trace
}

#[test]
fn the_same_seed_reproduces_the_run_byte_for_byte_with_any_order_and_number_of_threads() {
    let simulation = gossip(Flaw::None)
        .time_limit(secs(5))
        .distribution(Distribution::Exponential)
        .nemesis(Nemesis::partitions().interval(secs(2)))
        .journal()
        .seeds(0..50);
    let all_at_once = simulation.run();
    let mut distinct = BTreeSet::new();
    for run in all_at_once.runs().iter().rev() {
        let again = simulation.run_seed(run.seed);
        assert_eq!(trace(run), trace(&again), "seed {}", run.seed);
        distinct.insert(trace(run));
    }
    assert_eq!(distinct.len(), 50);
}

/// Sends to its neighbours in the order of a `HashMap`, which differs between maps.
#[derive(Default)]
struct Unordered {
    seen: std::collections::HashSet<u64>,
}

#[maelstrom::node]
impl Unordered {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        let values: Vec<u64> = self.seen.iter().copied().collect();
        ctx.peers(ctx.others()).gossip(&values);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> BTreeSet<u64> {
        self.seen.iter().copied().collect()
    }

    #[message]
    fn gossip(&mut self, values: &[u64]) {
        self.seen.extend(values);
    }
}

#[test]
fn a_node_that_is_not_deterministic_is_reported_with_the_first_difference() {
    let simulation = Simulation::<Unordered>::new(Broadcast).time_limit(secs(5));
    assert_eq!(simulation.run_seed(0).verdict(), Verdict::Valid);
    let text = explanation(&simulation.check_determinism().run_seed(0));
    assert!(text.contains("two runs with this seed differ, first when n"), "{text}");
    assert!(text.contains("the order of a `HashMap`"), "{text}");
    gossip(Flaw::None)
        .time_limit(secs(5))
        .nemesis(Nemesis::partitions().interval(secs(2)))
        .check_determinism()
        .seeds(0..3)
        .run()
        .assert_valid();
}

#[test]
fn the_journal_has_the_cause_of_each_message() {
    let run = gossip(Flaw::None).time_limit(secs(2)).journal().run_seed(1);
    let mut senders = BTreeMap::new();
    for event in &run.journal {
        let line = event.to_string();
        if line.contains(r#""type":"gossip""#) && line.contains(r#""type":"send""#) {
            assert!(line.contains(r#""cause":"timer""#), "{line}");
        }
        if line.contains(r#""type":"broadcast_ok""#) && line.contains(r#""type":"send""#) {
            let cause = line.split(r#""cause":"#).nth(1).unwrap().split(',').next().unwrap().to_owned();
            *senders.entry(cause).or_insert(0) += 1;
        }
    }
    assert!(!senders.is_empty() && senders.values().all(|count| *count == 1), "{senders:?}");
}

#[test]
fn an_echo_of_another_text_is_caught() {
    let echo = |replies| {
        Simulation::<Echoer>::new(Echo).config(move |_| replies).nodes(1).rate(10.0).time_limit(secs(10))
    };
    echo(Replies::AtOnce).seeds(0..10).run().assert_valid();
    for replies in [Replies::OnceWithPreviousText, Replies::FromCacheByLength] {
        let text = explanation(&echo(replies).run_seed(0));
        assert!(text.contains("Please echo "), "{text}");
    }
}

/// Generates ids from a counter, with or without the node's name, or at random.
#[derive(Default)]
struct Ids {
    count: u64,
    scheme: Scheme,
}

#[derive(Clone, Copy, Default)]
enum Scheme {
    #[default]
    Ulid,
    NameAndCount,
    CountOnly,
    Time,
}

#[maelstrom::node]
impl Ids {
    #[init]
    fn new(scheme: Scheme) -> Self {
        Ids { count: 0, scheme }
    }

    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        self.count += 1;
        match self.scheme {
            Scheme::Ulid => Ulid::to_string(&ctx.ulid()),
            Scheme::NameAndCount => format!("{}-{}", ctx.id(), self.count),
            Scheme::CountOnly => self.count.to_string(),
            Scheme::Time => ctx.unix_time().as_millis().to_string(),
        }
    }
}

#[test]
fn colliding_ids_are_caught_and_others_pass() {
    let ids = |scheme| {
        Simulation::<Ids>::new(UniqueIds)
            .config(move |_| scheme)
            .nodes(3)
            .rate(1000.0)
            .time_limit(secs(5))
            .nemesis(Nemesis::partitions().interval(secs(1)))
    };
    ids(Scheme::Ulid).seeds(0..5).run().assert_valid();
    ids(Scheme::NameAndCount).seeds(0..5).run().assert_valid();
    for scheme in [Scheme::CountOnly, Scheme::Time] {
        assert!(!explanation(&ids(scheme).run_seed(0)).is_empty());
    }
}

/// A set or a counter that is gossiped as a whole: the additions of each node.
#[derive(Default)]
struct Crdt {
    sums: BTreeMap<NodeId, (i64, i64)>,
    elements: BTreeSet<u64>,
    /// Adds the counts that it receives, instead of taking the maximum.
    adds_up: bool,
    /// Acknowledges elements that it may not keep.
    loses: bool,
}

#[maelstrom::node]
impl Crdt {
    #[init]
    fn new(wrong: (bool, bool)) -> Self {
        let (adds_up, loses) = wrong;
        Crdt { adds_up, loses, ..Crdt::default() }
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: Option<i64>, element: Option<u64>) {
        if let Some(delta) = delta {
            let own = self.sums.entry(ctx.id().clone()).or_default();
            if delta < 0 { own.1 -= delta } else { own.0 += delta }
        }
        if let Some(element) = element.filter(|element| !(self.loses && element % 7 == 5)) {
            self.elements.insert(element);
        }
    }

    #[rpc(reply(value))]
    fn read(&self) -> maelstrom_workbench::Value {
        if self.elements.is_empty() {
            self.sums.values().map(|(plus, minus)| plus - minus).sum::<i64>().into()
        } else {
            self.elements.iter().copied().map(i128::from).collect()
        }
    }

    #[message]
    fn merge(&mut self, sums: BTreeMap<NodeId, (i64, i64)>, elements: &BTreeSet<u64>) {
        for (node, (plus, minus)) in sums {
            let own = self.sums.entry(node).or_default();
            if self.adds_up {
                *own = (own.0 + plus, own.1 + minus);
            } else {
                *own = (own.0.max(plus), own.1.max(minus));
            }
        }
        self.elements.extend(elements);
    }

    #[every(200ms, jitter = 50ms)]
    fn spread(&self, ctx: &Context<Self>) {
        let own = self.sums.iter().filter(|(id, _)| !self.adds_up || *id == ctx.id());
        ctx.peers(ctx.others()).merge(own.map(|(id, sum)| (id.clone(), *sum)).collect(), &self.elements);
    }
}

#[test]
fn counters_and_sets_that_merge_correctly_pass_and_others_are_caught() {
    fn crdt(workload: impl Workload + Send + Sync + 'static, wrong: (bool, bool)) -> Simulation<Crdt> {
        Simulation::<Crdt>::new(workload)
            .config(move |_| wrong)
            .nodes(3)
            .latency(ms(50))
            .rate(20.0)
            .time_limit(secs(10))
            .nemesis(Nemesis::partitions().interval(secs(3)))
    }
    crdt(GSet, (false, false)).seeds(0..5).run().assert_valid();
    crdt(PnCounter, (false, false)).seeds(0..5).run().assert_valid();
    crdt(GCounter, (false, false)).seeds(0..5).run().assert_valid();
    assert!(!explanation(&crdt(GSet, (false, true)).run_seed(0)).is_empty());
    assert!(!explanation(&crdt(PnCounter, (true, false)).run_seed(0)).is_empty());
    assert!(!explanation(&crdt(GCounter, (true, false)).run_seed(0)).is_empty());
}

/// A set or a counter that keeps only one side of a merge.
struct OneWins {
    total: i64,
    /// The sum of each node's additions and subtractions.
    sums: BTreeMap<NodeId, i64>,
    elements: BTreeSet<u64>,
    winner: Winner,
}

#[derive(Clone, Copy, PartialEq)]
enum Winner {
    /// Keeps the side with the greater total.
    GreaterTotal,
    /// Keeps the greater sum of each node, which is the older one after a subtraction.
    GreaterSum,
    /// Keeps the larger set.
    LargerSet,
}

#[maelstrom::node]
impl OneWins {
    #[init]
    fn new(winner: Winner) -> Self {
        OneWins { total: 0, sums: BTreeMap::new(), elements: BTreeSet::new(), winner }
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: Option<i64>, element: Option<u64>) {
        self.elements.extend(element);
        self.total += delta.unwrap_or_default();
        *self.sums.entry(ctx.id().clone()).or_default() += delta.unwrap_or_default();
    }

    #[rpc(reply(value))]
    fn read(&self) -> maelstrom_workbench::Value {
        match self.winner {
            Winner::GreaterTotal => self.total.into(),
            Winner::GreaterSum => self.sums.values().sum::<i64>().into(),
            Winner::LargerSet => self.elements.iter().copied().map(i128::from).collect(),
        }
    }

    #[message]
    fn merge(&mut self, sums: &BTreeMap<NodeId, i64>, total: i64, elements: &BTreeSet<u64>) {
        self.total = self.total.max(total);
        for (node, sum) in sums {
            let own = self.sums.entry(node.clone()).or_insert(*sum);
            *own = (*own).max(*sum);
        }
        if elements.len() > self.elements.len() {
            self.elements.clone_from(elements);
        }
    }

    #[every(200ms, jitter = 50ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).merge(&self.sums, self.total, &self.elements);
    }
}

/// With one node all of them are correct, and the greater sum also is without subtractions.
#[test]
fn sets_and_counters_whose_merge_drops_one_side_are_caught() {
    fn one_wins(workload: impl Workload + Send + Sync + 'static, winner: Winner, nodes: usize) -> Run {
        Simulation::<OneWins>::new(workload)
            .config(move |_| winner)
            .nodes(nodes)
            .latency(ms(50))
            .rate(20.0)
            .time_limit(secs(10))
            .run_seed(0)
    }
    assert_eq!(one_wins(GSet, Winner::LargerSet, 1).verdict(), Verdict::Valid);
    assert_eq!(one_wins(GCounter, Winner::GreaterTotal, 1).verdict(), Verdict::Valid);
    assert_eq!(one_wins(GCounter, Winner::GreaterSum, 3).verdict(), Verdict::Valid);
    assert_eq!(one_wins(PnCounter, Winner::GreaterSum, 1).verdict(), Verdict::Valid);

    let text = explanation(&one_wins(GSet, Winner::LargerSet, 3));
    assert!(text.contains("was missing from the final read that process"), "{text}");
    for run in [one_wins(GCounter, Winner::GreaterTotal, 3), one_wins(PnCounter, Winner::GreaterSum, 3)] {
        let text = explanation(&run);
        assert!(
            text.contains("the final read of process") && text.contains("acknowledged adds make"),
            "{text}"
        );
    }
}

/// A store whose compare-and-set waits between both steps.
#[derive(Default)]
struct SlowCas {
    values: RefCell<BTreeMap<u64, u64>>,
}

#[maelstrom::node]
impl SlowCas {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> maelstrom::Result<u64> {
        self.values.borrow().get(&key).copied().ok_or_else(|| Error::key_does_not_exist("not written yet"))
    }

    #[rpc]
    fn write(&self, key: u64, value: u64) {
        self.values.borrow_mut().insert(key, value);
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> maelstrom::Result<()> {
        if self.read(key)? != from {
            return Err(Error::precondition_failed("it has another value"));
        }
        ctx.sleep(ms(3)).await;
        self.write(key, to);
        Ok(())
    }
}

#[test]
fn a_race_between_writers_of_a_single_node_is_caught_with_any_number_of_clients() {
    for clients in [2, 4, 6] {
        let simulation = Simulation::<SlowCas>::new(LinKv).nodes(1).clients_per_node(clients);
        for run in simulation.rate(100.0).time_limit(secs(20)).seeds(0..4).run().runs() {
            assert_eq!(run.verdict(), Verdict::Invalid, "{clients} clients, seed {}", run.seed);
        }
    }
}

#[test]
fn operations_have_the_requested_rate_and_processes_are_renumbered_after_timeouts() {
    #[derive(Default)]
    struct Mute;

    #[maelstrom::node]
    impl Mute {
        #[message]
        fn echo(&self) {}
    }

    let run = Simulation::<Mute>::new(Echo).nodes(2).rate(10.0).time_limit(secs(30)).run_seed(0);
    let mut processes = BTreeSet::new();
    for operation in run.history.operations() {
        processes.insert(format!("{}", operation.process));
        assert!(matches!(operation.kind, Kind::Invoke | Kind::Info), "{operation:?}");
    }
    let problems: Vec<_> = run.problems.iter().map(|problem| &*problem.text).collect();
    assert_eq!(problems[0], "n0 did not reply to any of 6 requests, though there were no faults");
    // Each of the two workers waits for time-outs of five seconds: six operations each, each with a new process.
    assert_eq!(processes.len(), run.history.len() / 2);
    assert!((10..=14).contains(&processes.len()), "{}", processes.len());

    let run = Simulation::<Echoer>::new(Echo)
        .config(|_| Replies::AtOnce)
        .rate(50.0)
        .time_limit(secs(60))
        .run_seed(0);
    let operations = run.history.len() / 2;
    assert!((2_800..3_200).contains(&operations), "{operations}");
    assert_eq!(run.verdict(), Verdict::Valid);
}

#[test]
fn a_node_that_does_not_answer_the_set_up_ends_the_run_after_five_seconds() {
    #[derive(Default)]
    struct Ignorant;

    #[maelstrom::node]
    impl Ignorant {
        #[message]
        fn topology(&self) {}
    }

    let run = Simulation::<Ignorant>::new(Broadcast).nodes(1).run_seed(0);
    assert!(run.set_up_failed && run.history.is_empty());
    let [problem] = &run.problems[..] else { panic!("{:?}", run.problems) };
    assert_eq!(
        problem.text,
        "n0 did not reply within 5 s to `topology`, which each node gets before all other requests: it needs a handler \
         that replies `topology_ok`"
    );
    assert!((secs(5)..secs(6)).contains(&problem.time), "{:?}", problem.time);
}

#[test]
fn a_missing_handler_for_the_set_up_is_named() {
    #[derive(Default)]
    struct Incomplete;

    #[maelstrom::node]
    impl Incomplete {
        #[rpc]
        fn broadcast(&mut self) {}
    }

    let run = Simulation::<Incomplete>::new(Broadcast).nodes(1).run_seed(0);
    expect!["n0 does not support `topology`, which each node gets before all other requests: add a handler that replies `topology_ok`"]
        .assert_eq(&run.problems[0].text);
}
