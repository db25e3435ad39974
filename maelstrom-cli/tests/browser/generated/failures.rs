//! Failing runs of one small node, under every kind of fault and from both schedulers.

use std::time::Duration;

use maelstrom::{Context, Durable, Handle, Node, Result};
use maelstrom_workbench::{
    __private::{StoryExtent, run_with_details},
    Bounds, Run, Simulation,
    nemesis::Nemesis,
    workload::UniqueIds,
};

/// Each node counts the ids of all. Its state has only numbers, and its status follows from that state.
///
/// The parameter is its version.
#[derive(Debug, Default, Hash)]
struct Tally<const VERSION: u8> {
    /// The node's replies wait until this field is synced.
    stored: Durable<u64>,
    count: u64,
    /// The last number from `n0`, and how often that was too high or too low.
    last: u64,
    gaps: u64,
    stale: u64,
    ticks: u64,
}

#[maelstrom::node(not_atomic, durable(stored))]
impl<const VERSION: u8> Tally<VERSION> {
    #[rpc(reply(id))]
    fn generate(&mut self, ctx: &Context<Self>) -> String {
        *self.stored += 1;
        self.count += 1;
        ctx.peers(ctx.others()).share(*self.stored);

        format!("{}-{}", ctx.id(), self.count)
    }

    #[message]
    fn share(&mut self, ctx: &Context<Self>, number: u64) {
        self.count += 1;

        if ctx.sender() == "n0" {
            self.gaps += u64::from(number > self.last + 1);
            self.stale += u64::from(number <= self.last);
            self.last = number;
        }
    }

    /// Reads the count of `n0`, so the reply is sent in a later step.
    #[rpc(reply(count))]
    async fn ask(_: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
        ctx.peer("n0").read().await
    }

    #[rpc(reply(count))]
    fn read(&self) -> u64 {
        self.count
    }

    #[every(400ms)]
    fn tick(&mut self) {
        self.ticks += 1;
    }

    #[status]
    fn status(&self) -> String {
        status_at(self.count)
    }
}

pub(super) fn status_at(count: u64) -> String {
    format!("level {}", count.div_ceil(4))
}

pub(super) struct Failure {
    pub(super) name: String,
    /// Words that the text of this failure has, and that of no other.
    pub(super) words: &'static str,
    pub(super) run: Box<dyn Fn() -> Run>,
    /// Runs the failing test, as a user does.
    pub(super) assert_valid: Box<dyn Fn()>,
    /// How the terminal describes it, unless it is a trace.
    pub(super) telling: Option<StoryExtent>,
    /// Whether it is a failure of the time itself, which the steps of the debugger don't have.
    pub(super) needs_time: bool,
}

impl Failure {
    /// The whole run of a seed.
    pub(super) fn of_seed<N: Node>(
        name: String,
        words: &'static str,
        test: Simulation<N>,
        seed: u64,
    ) -> Self {
        let again = test.clone().seeds(seed..seed + 1);

        Self {
            name,
            words,
            run: Box::new(move || run_with_details(&test, seed).unwrap()),
            assert_valid: Box::new(move || again.run().assert_valid()),
            telling: Some(StoryExtent::Excerpt),
            needs_time: false,
        }
    }
}

fn cluster() -> Simulation<Tally<0>> {
    Simulation::<Tally<0>>::without_model()
        .nodes(3)
        .load(|node, random| if random.below(4) == 0 { node.ask().into() } else { node.generate().into() })
}

fn timed(test: Simulation<Tally<0>>) -> Simulation<Tally<0>> {
    test.rate(10.0).latency(Duration::from_millis(10)).time_limit(Duration::from_secs(4))
}

/// Runs that fail after a while, whatever their faults have done until then.
pub(super) fn whole_runs(seed: u64) -> impl Iterator<Item = Failure> {
    let plain = cluster;
    let versions = || cluster().upgrade::<Tally<0>, Tally<1>>();
    let cases = [
        (plain(), vec![Nemesis::partitions(), Nemesis::wrong_clocks()]),
        (plain(), vec![Nemesis::one_way_partitions(), Nemesis::slow_links()]),
        (plain(), vec![Nemesis::holds(), Nemesis::time_jumps()]),
        (plain(), vec![Nemesis::kills(), Nemesis::reordering()]),
        (plain(), vec![Nemesis::pauses(), Nemesis::duplication()]),
        (plain(), vec![Nemesis::disk_losses(), Nemesis::loss()]),
        (versions(), vec![Nemesis::upgrades(), Nemesis::downgrades()]),
        (plain().spare_nodes("n", 1), vec![Nemesis::joins(), Nemesis::leaves()]),
    ];

    cases.into_iter().map(move |(test, faults)| {
        let name = format!("seed {seed} with {:?}", faults.iter().map(Nemesis::kind).collect::<Vec<_>>());
        let test = timed(test)
            .nemeses(faults.into_iter().map(|fault| fault.interval(Duration::from_millis(500))))
            .always_in_cluster("it is early", |cluster| cluster.time() < Duration::from_secs(3));

        // Shrinking would leave none of their faults.
        let test = test.diagnosis_time(Duration::ZERO);
        Failure { needs_time: true, ..Failure::of_seed(name, "it is early", test, seed) }
    })
}

/// Runs that fail by their faults. Shrinking has turned those of links into faults of single messages.
pub(super) fn shrunk_runs(seed: u64) -> impl Iterator<Item = Failure> {
    let gapless = || timed(cluster()).always("no gaps", |nodes| nodes.iter().all(|node| node.gaps == 0));
    let fresh = || timed(cluster()).always("nothing stale", |nodes| nodes.iter().all(|node| node.stale == 0));
    let in_step = timed(cluster()).latency(Duration::ZERO).ordered_links().strategy("stragglers");
    let in_step = in_step.always("in step", |nodes| nodes[1].last + 4 > *nodes[0].stored);
    let agreeing = timed(cluster()).recovery_time(Duration::from_secs(1));
    let agreeing =
        agreeing.eventually("all agree", |nodes| nodes.iter().all(|node| node.count == nodes[0].count));
    let cases = [
        ("no gaps", gapless(), Nemesis::loss()),
        ("no gaps", gapless(), Nemesis::reordering()),
        ("nothing stale", fresh(), Nemesis::duplication()),
        ("nothing stale", fresh(), Nemesis::reordering()),
        ("no gaps", gapless(), Nemesis::partitions()),
        ("in step", in_step, Nemesis::holds()),
        ("was given to", timed(Simulation::new(UniqueIds).nodes(3)), Nemesis::kills()),
        ("all agree", agreeing.clone(), Nemesis::kills()),
        ("all agree", agreeing, Nemesis::loss()),
    ];

    cases.into_iter().map(move |(words, test, fault)| {
        let name = format!("seed {seed} of {words} with {:?}, shrunk", fault.kind());
        let first = 1_000 * seed;
        let test = test.survives([fault]).journal().seeds(first..first + 1);
        let again = test.clone();

        Failure {
            name,
            words,
            run: Box::new(move || test.find(200).shrink().unwrap().run),
            assert_valid: Box::new(move || again.find(200).assert_valid()),
            telling: Some(StoryExtent::Shrunk),
            needs_time: false,
        }
    })
}

/// Counterexamples that each need their fault.
pub(super) fn traces() -> impl Iterator<Item = Failure> {
    let agreeing = || {
        cluster().recovery_time(Duration::from_secs(1)).eventually_in_cluster(
            "the first three agree",
            |cluster| {
                let counts: Vec<_> = cluster.states::<Tally<0>>().map(|(_, node)| node.count).collect();
                counts.len() == 3 && counts.iter().all(|count| *count == counts[0])
            },
        )
    };
    let upgraded = || agreeing().upgrade::<Tally<0>, Tally<1>>();
    let bounds = Bounds::default().operations(2).timers(0);
    let cases = [
        ("a loss", agreeing(), bounds.losses(1)),
        ("a copy", agreeing(), bounds.duplicates(1)),
        ("a kill", agreeing(), bounds.kills(1)),
        ("a lost disk", agreeing(), bounds.disk_losses(1)),
        ("an upgrade", upgraded(), bounds.upgrades(1)),
        ("a join", agreeing().spare_nodes("n", 1), bounds.joins(1)),
        ("a leave", agreeing(), bounds.leaves(1)),
        ("an id twice", Simulation::new(UniqueIds).nodes(2), bounds.kills(1)),
        (
            "timers",
            cluster().always("young", |nodes| nodes.iter().all(|node| node.ticks * node.count < 4)),
            bounds.timers(2),
        ),
    ];

    cases.into_iter().map(|(name, test, bounds)| {
        let again = test.clone();

        Failure {
            name: format!("a trace with {name}"),
            words: match name {
                "an id twice" => "was given to",
                "timers" => "young",
                _ => "the first three agree",
            },
            run: Box::new(move || test.every_order(bounds).failure.unwrap().run),
            assert_valid: Box::new(move || again.every_order(bounds).assert_valid()),
            telling: None,
            needs_time: false,
        }
    })
}
