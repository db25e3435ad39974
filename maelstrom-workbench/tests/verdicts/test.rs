//! The options of a generated test, as plain data.

use std::time::Duration;

use maelstrom_workbench::{nemesis::Targets, network::Distribution, topology::Topology};

use crate::verdicts::{
    draw::Draw,
    protocol::{Clients, Facts, Role, Tolerated},
};

/// Long enough for each protocol, also when the last messages are still on slow links.
pub(crate) const RECOVERY_TIME: Duration = Duration::from_millis(1_500);

/// The mean latency of protocols that need bounded delays.
pub(crate) const BOUNDED_LATENCY: Duration = Duration::from_millis(1);

/// The kinds that hit all links, and can't be aimed at a role.
const FAULTS_OF_ALL_LINKS: [&str; 4] = ["loss", "duplicate", "reorder", "slow"];

#[derive(Clone, Debug)]
pub(crate) struct Test {
    pub(crate) seed: u64,
    pub(crate) roles: Vec<Role>,
    pub(crate) topology: Topology,
    pub(crate) has_ordered_links: bool,
    pub(crate) latency: Duration,
    pub(crate) distribution: Distribution,
    pub(crate) clients: Clients,
    pub(crate) client_count: ClientCount,
    pub(crate) client_timeout: Duration,
    pub(crate) rate: u32,
    pub(crate) time_limit: Duration,
    pub(crate) nemeses: Vec<Declared>,
    pub(crate) survives: Vec<Declared>,
    pub(crate) max_delay: Option<Duration>,
    /// A fault that a scenario causes beside the workload.
    pub(crate) by_hand: Option<&'static str>,
    pub(crate) extra: Option<Extra>,
}

/// A fault of a test.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Declared {
    pub(crate) kind: &'static str,
    pub(crate) role: Option<&'static str>,
    pub(crate) targets: Targets,
    pub(crate) interval: Duration,
    pub(crate) recovery: Duration,
    pub(crate) probability: f64,
    pub(crate) hits_services: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ClientCount {
    PerNode(usize),
    InAll(usize),
}

/// An option that makes no right protocol invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extra {
    Journal,
    CheckDeterminism,
    GenerousLimits,
    NoAvailability,
    Compat,
}

impl Test {
    pub(crate) fn draw(facts: &Facts, draw: &mut Draw) -> Self {
        let max_delay = draw.one_in(3).then(|| draw.millis(&[0, 10, 30]));
        let (nemeses, survives) = draw_faults(facts, max_delay, draw);
        let has = |kind| nemeses.iter().chain(&survives).any(|fault: &Declared| fault.kind == kind);

        // The tail of slow links would outlast any recovery.
        let may_be_unbounded = !facts.needs_bounded_delays && !has("slow");
        let distributions = [Distribution::Constant, Distribution::Uniform, Distribution::Exponential];
        let distribution = draw.one_of(&distributions[..2 + usize::from(may_be_unbounded)]);

        // Maelstrom refuses other numbers of clients for `lin-kv`.
        let extra = draw_extra(facts, draw);
        let nodes = facts.roles[0].founders + facts.roles[0].spares;
        let client_counts = [ClientCount::PerNode(2), ClientCount::InAll(2 * nodes), ClientCount::PerNode(1)];
        let client_count = draw.one_of(&client_counts[..2 + usize::from(extra != Some(Extra::Compat))]);

        Self {
            seed: draw.seed(),
            roles: facts.roles.clone(),
            topology: draw.one_of(&[Topology::Grid, Topology::Line, Topology::Total]),
            has_ordered_links: !has("reorder") && draw.one_in(4),
            latency: if facts.needs_bounded_delays { BOUNDED_LATENCY } else { draw.millis(&[1, 4, 10]) },
            distribution,
            clients: facts.clients,
            client_count,
            client_timeout: draw.millis(&[100, 150]),
            rate: draw.one_of(facts.rates),
            time_limit: Duration::from_secs(facts.seconds),
            // A scenario's restart would also end a kill of the nemesis, and no schedule shows that.
            by_hand: draw_fault_by_hand(facts, draw).filter(|kind| *kind != "kill" || !has("kill")),
            extra,
            nemeses,
            survives,
            max_delay,
        }
    }
}

impl Declared {
    fn draw(tolerated: Tolerated, roles: &[Role], draw: &mut Draw) -> Self {
        let is_change = ["upgrade", "downgrade", "join", "leave"].contains(&tolerated.kind);
        let may_be_aimed =
            !is_change && tolerated.kind != "time-jump" && !FAULTS_OF_ALL_LINKS.contains(&tolerated.kind);
        let any_role = (may_be_aimed && draw.one_in(4)).then(|| draw.one_of(roles).name);

        Self {
            kind: tolerated.kind,
            role: tolerated.role.or(any_role),
            targets: draw.one_of(tolerated.targets),
            interval: draw.millis(&[15, 60, 200]).min(tolerated.longest_interval),
            recovery: draw.millis(&[5, 50, 150]).max(tolerated.least_recovery),
            probability: draw.one_of(&[0.2, 0.5]),
            hits_services: draw.one_in(2),
        }
    }
}

/// Returns the test's own faults, and those that only a search adds.
fn draw_faults(
    facts: &Facts,
    max_delay: Option<Duration>,
    draw: &mut Draw,
) -> (Vec<Declared>, Vec<Declared>) {
    let count = draw.one_of(&[0, 1, 1, 2, 3]);
    let mut kinds = draw.some_of(facts.tolerates.iter().map(|fault| fault.kind).collect(), count);

    if !facts.shown_by.is_empty() && !draw.one_in(8) {
        kinds.push(draw.one_of(facts.shown_by));
    }

    // Without an upgrade there is nothing to roll back.
    if kinds.contains(&"downgrade") {
        kinds.push("upgrade");
    }

    let (mut nemeses, mut survives) = (Vec::new(), Vec::new());
    for tolerated in &facts.tolerates {
        // Besides `max_delay`, a test can bound the delays of a search by declaring `hold` faults of its own.
        let bounds_delays = tolerated.kind == "hold" && facts.needs_bounded_delays && max_delay.is_none();
        let is_relied_on = tolerated.kind == "upgrade" && facts.clients == Clients::WholeLoad;
        if !kinds.contains(&tolerated.kind) && !bounds_delays && !is_relied_on {
            continue;
        }

        let list = if !is_relied_on && draw.one_in(3) { &mut survives } else { &mut nemeses };
        list.push(Declared::draw(*tolerated, &facts.roles, draw));
    }
    (nemeses, survives)
}

fn draw_fault_by_hand(facts: &Facts, draw: &mut Draw) -> Option<&'static str> {
    let kind = draw.one_of(&["kill", "pause", "partition"]);

    // A scenario does not wait for a recovery, and does not know what the nemesis does meanwhile.
    let is_tolerated = |fault: &Tolerated| fault.kind == kind && fault.least_recovery.is_zero();
    let is_possible = facts.clients == Clients::Workload && facts.tolerates.iter().any(is_tolerated);

    (is_possible && draw.one_in(8)).then_some(kind)
}

fn draw_extra(facts: &Facts, draw: &mut Draw) -> Option<Extra> {
    let extra = draw.one_of(&[
        Extra::Journal,
        Extra::Journal,
        Extra::CheckDeterminism,
        Extra::GenerousLimits,
        Extra::NoAvailability,
        Extra::Compat,
    ]);

    let is_possible = extra != Extra::Compat || facts.clients == Clients::Workload && facts.roles.len() == 1;
    (is_possible && draw.one_in(2)).then_some(extra)
}
