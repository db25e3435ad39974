//! The options that a generated test declares, drawn at random within the assumptions of its design.

use std::{sync::Arc, time::Duration};

use maelstrom::{Context, Node, NodeId};
use maelstrom_workbench::{
    AnyCall, ClusterView, Simulation, TestCluster,
    nemesis::{FaultKind, LinkFaultKind, Nemesis},
    network::Distribution,
    random::{Stream, Streams},
};

use super::protocol::Test;

/// A hop takes an exponential time on top of the latency. This is forty times its mean, which no run will see.
const MAX_HOP: Duration = Duration::from_millis(20);

pub(super) const LOSS: FaultKind = FaultKind::Messages(LinkFaultKind::Loss);
pub(super) const DUPLICATES: FaultKind = FaultKind::Messages(LinkFaultKind::Duplicate);
pub(super) const REORDERING: FaultKind = FaultKind::Messages(LinkFaultKind::Reorder);

/// These are the defaults of a test, which a scaled one has to multiply.
const RATE: f64 = 5.0;
const CLIENT_TIMEOUT: Duration = Duration::from_secs(5);
const RECOVERY_TIME: Duration = Duration::from_secs(10);
const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(60);

const BYSTANDER: &str = "bystander";
const TIME_LIMIT: Duration = Duration::from_secs(3);
/// With the default, most runs would end before their first fault.
const FAULT_INTERVAL: Duration = Duration::from_secs(1);
const CALLS_OF_SCENARIO: usize = 4;
/// The time allowed for the scenario's calls. This is enough even if each of them times out.
const TIME_FOR_CALLS: Duration = Duration::from_secs(25);

type Feature = (&'static str, fn(&Setting) -> bool);

pub(super) const FEATURES: [Feature; 22] = [
    ("latency: none", |setting| setting.latency.is_zero()),
    ("latency: constant", |setting| setting.has_latency(Distribution::Constant)),
    ("latency: uniform", |setting| setting.has_latency(Distribution::Uniform)),
    ("latency: exponential", |setting| setting.has_latency(Distribution::Exponential)),
    ("delays: any", |setting| matches!(setting.delays, Delays::Any)),
    ("delays: max_delay", |setting| matches!(setting.delays, Delays::AtMost(_))),
    ("delays: own holds", |setting| matches!(setting.delays, Delays::OwnHolds(_))),
    ("clients: a load", |setting| setting.clients == Clients::Load),
    ("clients: a scenario", |setting| setting.clients == Clients::Scenario),
    ("clients: a scenario beside a load", |setting| setting.clients == Clients::Both),
    ("clients: a setup", |setting| setting.has_setup),
    ("faults: none", |setting| setting.faults().is_empty()),
    ("faults: injected", |setting| !setting.faults().is_empty() && setting.injects_faults),
    ("faults: survived", |setting| !setting.faults().is_empty() && !setting.injects_faults),
    ("faults: of links", |setting| !setting.link_faults.is_empty()),
    ("faults: at a role", |setting| setting.bystander_fault.is_some()),
    ("faults: ruled out by an assumption", |setting| setting.assumes_no_kill),
    ("time scale: 1", |setting| setting.scale == 1),
    ("time scale: 10", |setting| setting.scale == 10),
    ("time scale: 100", |setting| setting.scale == 100),
    ("sometimes: none", |setting| setting.sometimes_periods.is_empty()),
    ("sometimes: several", |setting| setting.sometimes_periods.len() > 1),
];

/// What the correctness of a design rests on.
pub(super) struct Needs {
    pub(super) timing: Timing,
    /// The faults that it tolerates between its own nodes.
    pub(super) link_faults: &'static [FaultKind],
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Timing {
    Any,
    /// No message takes longer than [`Setting::max_transit`].
    Bounded,
    /// No message is faster than the latency, which is not zero.
    NeverEarly,
    /// Each message takes at least the latency, and less than twice that.
    Steady,
}

#[derive(Clone, Copy, Debug)]
enum Delays {
    Any,
    AtMost(Duration),
    /// The test has holds that last at most this long.
    OwnHolds(Duration),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Clients {
    Load,
    Scenario,
    Both,
}

#[derive(Clone, Debug)]
pub(super) struct Setting {
    /// For the designs that work with either two or three.
    pub(super) nodes: usize,
    /// The design's own time, such as the term of a lease.
    pub(super) period: Duration,
    /// What a design adds to the least timeout that is safe.
    pub(super) margin: Duration,
    pub(super) latency: Duration,
    distribution: Distribution,
    delays: Delays,
    link_faults: Vec<FaultKind>,
    /// A fault that hits only an additional role, on which no design depends.
    bystander_fault: Option<FaultKind>,
    injects_faults: bool,
    /// The test declares kills, which no design has to survive, and assumes that they spare the design's nodes.
    assumes_no_kill: bool,
    clients: Clients,
    has_setup: bool,
    /// For the calls of the setup and the scenario.
    seed: u64,
    /// The factor by which all durations are longer than usual. The other fields include it.
    pub(super) scale: u32,
    /// For each `sometimes` property, the period, in steps of a run, with which it becomes true.
    sometimes_periods: Vec<u64>,
}

#[derive(Debug, Hash)]
struct Bystander {
    interval: Duration,
}

#[maelstrom::node]
impl Bystander {
    #[init]
    fn new(ctx: &Context<Self>, interval: Duration) -> Self {
        ctx.after(interval, BystanderEvent::Tick);
        Self { interval }
    }

    #[event]
    fn tick(&self, ctx: &Context<Self>) {
        ctx.after(self.interval, BystanderEvent::Tick);
    }
}

impl Setting {
    pub(super) fn draw(needs: &Needs, random: &mut Stream) -> Self {
        let scale = one_of(random, &[1, 1, 10, 100]);
        let (latency, distribution) = draw_latency(needs.timing, random);
        let bystander_faults = [FaultKind::Kill, FaultKind::Pause, FaultKind::Partition];

        Self {
            nodes: 2 + random.index(2),
            period: millis(random, &[5, 50, 200, 600]) * scale,
            margin: millis(random, &[1, 30, 500]) * scale,
            latency: latency * scale,
            distribution,
            delays: draw_delays(needs.timing, scale, random),
            link_faults: needs.link_faults.iter().copied().filter(|_| random.below(4) == 0).collect(),
            bystander_fault: (random.below(3) == 0).then(|| one_of(random, &bystander_faults)),
            injects_faults: random.coin(),
            assumes_no_kill: random.below(5) == 0,
            clients: one_of(
                random,
                &[Clients::Load, Clients::Load, Clients::Load, Clients::Scenario, Clients::Both],
            ),
            // The time limit of a setup does not grow with its calls' timeouts.
            has_setup: random.below(2) == 0 && scale == 1,
            seed: random.below(1 << 32),
            scale,
            sometimes_periods: (0..random.below(4)).map(|_| 2 + random.below(40)).collect(),
        }
    }

    pub(super) fn features(&self) -> impl Iterator<Item = &'static str> {
        FEATURES.into_iter().filter_map(|(name, applies)| applies(self).then_some(name))
    }

    /// Returns the longest time that a message may take, if it meets each delay that the test allows.
    pub(super) fn max_transit(&self) -> Duration {
        let (Delays::AtMost(hold) | Delays::OwnHolds(hold)) = self.delays else {
            panic!("a design with timeouts has to ask for a bound");
        };

        let mut transit = hold + self.latency + MAX_HOP;
        if self.distribution == Distribution::Uniform {
            transit += self.latency;
        }
        if self.link_faults.contains(&REORDERING) {
            transit += 2 * self.latency + Duration::from_millis(20);
        }
        transit
    }

    /// Returns the setting for a design whose clients must not overlap at a node.
    pub(super) fn without_rival_scenario(&self) -> Self {
        let clients = if self.clients == Clients::Both { Clients::Load } else { self.clients };
        Self { clients, ..self.clone() }
    }

    /// Returns the setting for a design whose own nodes go down.
    pub(super) fn without_assumption(&self) -> Self {
        Self { assumes_no_kill: false, ..self.clone() }
    }

    /// Completes a design's test, with clients that make the given call.
    pub(super) fn complete<N: Node, C: IntoFuture + Into<AnyCall>>(
        &self,
        test: Simulation<N>,
        call: impl Fn(N::Client<'_, NodeId>, &mut Stream) -> C + Send + Sync + 'static,
    ) -> Box<dyn Test> {
        self.complete_lasting(TIME_LIMIT * self.scale, test.rate(RATE / f64::from(self.scale)), call)
    }

    /// Like [`complete`](Self::complete), for a design that needs this much time.
    pub(super) fn complete_lasting<N: Node, C: IntoFuture + Into<AnyCall>>(
        &self,
        time: Duration,
        test: Simulation<N>,
        call: impl Fn(N::Client<'_, NodeId>, &mut Stream) -> C + Send + Sync + 'static,
    ) -> Box<dyn Test> {
        let (call, seed) = (Arc::new(call), self.seed);
        let mut test = self.declare(test).time_limit(time);

        if self.has_setup {
            let call = Arc::clone(&call);
            test = test.setup(async move |cluster| {
                make_calls(&cluster, &*call, Streams::new(seed).stream("setup")).await;
                Ok(())
            });
        }
        if self.clients != Clients::Load {
            let call = Arc::clone(&call);
            let rest = if self.clients == Clients::Scenario { time } else { Duration::ZERO };

            test = test.time_limit(time + TIME_FOR_CALLS * self.scale).scenario(async move |cluster| {
                make_calls(&cluster, &*call, Streams::new(seed).stream("scenario")).await;
                cluster.sleep(rest).await;
                Ok(())
            });
        }
        if self.clients != Clients::Scenario {
            test = test.load(move |node, random| call(node, random).into());
        }
        Box::new(test)
    }

    /// Adds everything but the clients.
    pub(super) fn declare<N: Node>(&self, test: Simulation<N>) -> Simulation<N> {
        let mut test = test.latency(self.latency).distribution(self.distribution);

        if self.scale > 1 {
            test = test.time_limit(DEFAULT_TIME_LIMIT * self.scale);
            test = test.client_timeout(CLIENT_TIMEOUT * self.scale).recovery_time(RECOVERY_TIME * self.scale);
        }

        for (number, &period) in self.sometimes_periods.iter().enumerate() {
            test = test.sometimes_in_cluster(&format!("period {number} begins"), move |cluster| {
                let mut steps = cluster.memory::<u64>();
                *steps += 1;
                *steps % period == 1
            });
        }

        test = match self.delays {
            Delays::Any => test,
            Delays::AtMost(longest) => test.max_delay(longest),
            Delays::OwnHolds(longest) => test.nemesis(Nemesis::holds().interval(longest / 2)),
        };

        if self.bystander_fault.is_some() {
            let interval = Duration::from_millis(700) * self.scale;
            test = test.role_with::<Bystander>(BYSTANDER, 1, move |_| interval);
        }

        // Injected kills would end nearly every run.
        if self.assumes_no_kill {
            test = test.survives([Nemesis::kills()]).assume("only bystanders are killed", spares_design);
        }

        if self.injects_faults { test.nemeses(self.faults()) } else { test.survives(self.faults()) }
    }

    fn faults(&self) -> Vec<Nemesis> {
        let of_links = self.link_faults.iter().copied().map(Nemesis::new);
        let at_role = self.bystander_fault.map(|kind| Nemesis::new(kind).role(BYSTANDER));

        of_links.chain(at_role).map(|fault| fault.interval(FAULT_INTERVAL * self.scale)).collect()
    }

    fn has_latency(&self, distribution: Distribution) -> bool {
        !self.latency.is_zero() && self.distribution == distribution
    }
}

async fn make_calls<N: Node, C: IntoFuture>(
    cluster: &TestCluster<N>,
    call: &impl Fn(N::Client<'_, NodeId>, &mut Stream) -> C,
    mut random: Stream,
) {
    let nodes: Vec<_> = cluster.nodes().iter().filter(|node| node.starts_with('n')).collect();

    for _ in 0..CALLS_OF_SCENARIO {
        let node = one_of(&mut random, &nodes);

        // A fault may fail a call. The properties and the model judge what follows.
        let _ = call(cluster.client(node), &mut random).await;
    }
}

fn spares_design(cluster: ClusterView<'_>) -> bool {
    cluster.nodes().all(|node| node.role() == BYSTANDER || !node.is_down())
}

fn draw_latency(timing: Timing, random: &mut Stream) -> (Duration, Distribution) {
    use Distribution::{Constant, Exponential, Uniform};

    let (means, distributions): (&[u64], &[Distribution]) = match timing {
        Timing::Any => (&[0, 1, 10, 50], &[Constant, Uniform, Exponential]),
        // An exponential latency has no maximum.
        Timing::Bounded => (&[0, 1, 5, 20], &[Constant, Uniform]),
        Timing::NeverEarly => (&[1, 10, 50], &[Constant]),
        // These exceed the longest hold and hop together.
        Timing::Steady => (&[45, 80, 200], &[Constant]),
    };
    (millis(random, means), one_of(random, distributions))
}

fn draw_delays(timing: Timing, scale: u32, random: &mut Stream) -> Delays {
    let holds: &[u64] = if timing == Timing::Steady { &[10, 20] } else { &[10, 40, 100] };
    let needs_bound = matches!(timing, Timing::Bounded | Timing::Steady);

    if !needs_bound && random.below(3) > 0 {
        return Delays::Any;
    }

    match random.below(6) {
        0 => Delays::AtMost(Duration::ZERO),
        1 | 2 => Delays::OwnHolds(millis(random, holds) * scale),
        _ => Delays::AtMost(millis(random, holds) * scale),
    }
}

fn millis(random: &mut Stream, choices: &[u64]) -> Duration {
    Duration::from_millis(one_of(random, choices))
}

fn one_of<T: Copy>(random: &mut Stream, choices: &[T]) -> T {
    choices[random.index(choices.len())]
}
