//! Checks a run against what its test declares. The checks follow the manual, and use none of the workbench's
//! logic.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_workbench::{
    Run, Schedule, Scheduled,
    journal::EventKind,
    nemesis::{BlockedLinks, Fate, Fault, MessageFault, NodeChange, Targets},
    network::Distribution,
};

use crate::verdicts::{
    protocol::Role,
    test::{Declared, Test},
};

/// A hop takes an exponential time, with a mean of half a millisecond. One in 10¹⁰ takes longer than this.
pub(crate) const LONGEST_HOP: Duration = Duration::from_millis(12);

/// More than the instants by which a strategy follows an event.
const SLACK: Duration = Duration::from_micros(1);

/// The faults that a test allows.
pub(crate) struct Allowance<'t> {
    test: &'t Test,
    faults: Vec<Declared>,
    extra_latency: Duration,
}

/// A cluster, while the steps of a schedule are followed.
struct Cluster<'a> {
    allowance: &'a Allowance<'a>,
    nodes: Vec<Node>,
    /// The faults that have begun and not ended, by their kinds.
    active: BTreeMap<&'static str, Active>,
    last_start: Option<Duration>,
}

struct Node {
    role: Role,
    is_founder: bool,
    is_member: bool,
    version: usize,
}

struct Active {
    since: Duration,
    nodes: Vec<usize>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Minority,
    HalfOrMore,
    All,
}

type Check = Result<(), String>;

macro_rules! require {
    ($condition:expr, $($message:tt)*) => {
        let holds: bool = $condition;
        if !holds {
            return Err(format!($($message)*));
        }
    };
}

impl<'t> Allowance<'t> {
    pub(crate) fn of_seeds(test: &'t Test) -> Self {
        Self { test, faults: test.nemeses.clone(), extra_latency: Duration::ZERO }
    }

    pub(crate) fn of_search(test: &'t Test) -> Self {
        let mut faults = [&test.nemeses[..], &test.survives].concat();

        let adds_holds = faults.iter().all(|fault| fault.kind != "hold");

        if adds_holds && test.max_delay != Some(Duration::ZERO) {
            faults.push(Declared {
                kind: "hold",
                role: None,
                targets: Targets::All,
                interval: test.max_delay.map_or(Duration::from_secs(10), |longest| longest / 2),
                recovery: Duration::ZERO,
                probability: 1.0,
                hits_services: false,
            });
        }

        // The holds of a search begin after the scenarios, but a higher latency would reach them.
        let has_scenario = test.clients.has_scenario() || test.by_hand.is_some();
        let is_unbounded = adds_holds && test.max_delay.is_none() && !has_scenario;
        Self { test, faults, extra_latency: Duration::from_millis(if is_unbounded { 25 } else { 0 }) }
    }

    /// Returns the first thing in a run that the test does not allow.
    pub(crate) fn check(&self, run: &Run) -> Check {
        let schedule = &run.schedule;
        let mut cluster = Cluster::new(self, schedule)?;

        for step in &schedule.steps {
            let checked = match &step.action {
                Scheduled::Op { worker, .. } => cluster.check_operation(step.time, *worker),
                Scheduled::Fault(fault) => cluster.follow(step.time, fault),
            };
            checked.map_err(|excess| format!("{excess}, at {:?}", step.time))?;
        }

        if !schedule.final_jumps.is_empty() {
            self.fault("time-jump")?;
        }

        self.check_load(schedule)?;
        self.check_latency(schedule)?;
        self.check_journal(run)
    }

    fn fault(&self, kind: &str) -> Result<&Declared, String> {
        self.faults.iter().find(|fault| fault.kind == kind).ok_or(format!("`{kind}` is not declared"))
    }

    /// Returns the longest time that a message between nodes may take, if there is one.
    fn longest_delay(&self) -> Option<Duration> {
        let mut mean = self.test.latency + self.extra_latency;
        if self.fault("slow").is_ok() {
            mean = (10 * mean).max(Duration::from_millis(100));
        }

        let mut longest = match self.test.distribution {
            Distribution::Constant => mean,
            Distribution::Uniform => 2 * mean,
            Distribution::Exponential => return None,
        };

        if self.fault("reorder").is_ok() || self.fault("duplicate").is_ok() {
            longest += 2 * mean + Duration::from_millis(20);
        }
        if let Ok(holds) = self.fault("hold") {
            longest += 2 * holds.interval;
        }
        Some(longest + LONGEST_HOP)
    }

    /// A search may double the operations. Their gaps are random, so there can be half as many again, and a few.
    fn check_load(&self, schedule: &Schedule) -> Check {
        let operations = schedule.steps.iter().filter(|step| !step.is_fault()).count() as u64;
        let declared = u64::from(self.test.rate) * self.test.time_limit.as_secs();

        require!(operations <= 3 * declared + 10, "{operations} operations for a load of {declared}");
        Ok(())
    }

    fn check_latency(&self, schedule: &Schedule) -> Check {
        let file: serde_json::Value = serde_json::from_str(&schedule.to_string()).expect("it is JSON");
        let latency = file["latency"].as_u64().map_or(self.test.latency, Duration::from_nanos);

        require!(latency <= self.test.latency + self.extra_latency, "the mean latency is {latency:?}");
        Ok(())
    }

    /// Only a journal shows how long messages have really taken.
    fn check_journal(&self, run: &Run) -> Check {
        let Some(longest) = self.longest_delay() else { return Ok(()) };
        let mut sent = BTreeMap::new();

        for event in &run.journal {
            if event.kind == EventKind::Send {
                sent.insert(event.id, event.time);
            } else if event.kind == EventKind::Receive
                && let Some(time) = sent.remove(&event.id)
            {
                let delay = event.time.saturating_sub(time);
                require!(
                    delay <= longest,
                    "a message takes {delay:?}, more than {longest:?}: {}",
                    event.line
                );
            }
        }
        Ok(())
    }
}

impl<'a> Cluster<'a> {
    fn new(allowance: &'a Allowance<'a>, schedule: &Schedule) -> Result<Self, String> {
        let node = |name: &String| {
            let role = allowance.test.roles.iter().find(|role| name.starts_with(role.name))?;
            let number: usize = name[role.name.len()..].parse().ok()?;

            let is_founder = number < role.founders;
            let node = Node { role: *role, is_founder, is_member: is_founder, version: 0 };
            (number < role.founders + role.spares).then_some(node)
        };

        let nodes = schedule.nodes.iter().map(node).collect::<Option<_>>();
        let nodes = nodes.ok_or(format!("the test does not have all of {:?}", schedule.nodes))?;
        Ok(Self { allowance, nodes, active: BTreeMap::new(), last_start: None })
    }

    fn check_operation(&self, time: Duration, worker: usize) -> Check {
        let test = self.allowance.test;
        let role = self.nodes[worker % self.nodes.len()].role.name;

        require!(role == test.roles[0].name, "an operation goes to the role `{role}`");
        require!(time <= test.time_limit, "an operation begins after the time limit");
        self.check_lengths(time)
    }

    fn follow(&mut self, time: Duration, fault: &Fault) -> Check {
        if let Some(fault) = fault.message_fault() {
            return self.check_message_fault(&fault);
        }
        if let Fault::TimeJump(_) = fault {
            return self.allowance.fault("time-jump").map(drop);
        }
        self.check_lengths(time)?;

        let kind = fault.kind().name();
        if let Some((change, node)) = fault.node_change() {
            return self.change(time, change, node, self.allowance.fault(kind)?);
        }

        // The end of a fault that has not begun does nothing.
        if let Fault::End(_) = fault {
            let has_hit = self.active.remove(kind).is_some_and(|active| !active.nodes.is_empty());
            if has_hit && kind == "kill" {
                self.last_start = Some(time);
            }
            return Ok(());
        }

        self.begin(time, fault, self.allowance.fault(kind)?)
    }

    fn begin(&mut self, time: Duration, fault: &Fault, declared: &Declared) -> Check {
        let nodes = match fault {
            Fault::Kill { nodes } => {
                self.check_recovery(time, declared)?;
                nodes.clone()
            }
            Fault::Pause { nodes } => nodes.clone(),
            Fault::SetClocks { ahead_ms } => ahead_ms.iter().map(|(node, _)| *node).collect(),
            Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links } => {
                self.check_links(links, declared)?;
                Vec::new()
            }
            Fault::StartLinkFault(fault) => {
                require!(fault.probability <= declared.probability, "`{}` is too likely", declared.kind);
                require!(!fault.services || declared.hits_services, "`{}` hits services", declared.kind);
                Vec::new()
            }
            other => unreachable!("{other:?} begins nothing"),
        };

        let active = self.active.entry(declared.kind).or_insert(Active { since: time, nodes: Vec::new() });
        active.nodes.extend(nodes);
        self.check_targets(&self.active[declared.kind].nodes, declared.targets, declared)
    }

    fn change(&mut self, time: Duration, change: NodeChange, index: usize, declared: &Declared) -> Check {
        self.check_recovery(time, declared)?;

        let role = self.nodes[index].role;
        require!(is_aimed_at(declared, role), "`{}` hits the role `{}`", declared.kind, role.name);

        let node = &mut self.nodes[index];
        let is_restart = node.is_member || change == NodeChange::Join;
        match change {
            NodeChange::Upgrade => node.version = (node.version + 1).min(role.versions - 1),
            NodeChange::Downgrade => node.version = node.version.saturating_sub(1),
            NodeChange::Join => node.is_member = true,
            NodeChange::Leave => return self.leave(index),
            _ => self.check_targets(&[index], Targets::One, declared)?,
        }

        if is_restart {
            self.last_start = Some(time);
        }
        Ok(())
    }

    fn leave(&mut self, index: usize) -> Check {
        self.nodes[index].is_member = false;

        let role = self.nodes[index].role;
        let (members, founders) = (self.members(role), self.founders(role));

        require!(2 * members > founders, "a leave keeps {members} of {founders} nodes");
        Ok(())
    }

    /// Checks the nodes that a fault hits at once.
    fn check_targets(&self, hit: &[usize], targets: Targets, declared: &Declared) -> Check {
        let kind = declared.kind;
        let roles = &self.allowance.test.roles;
        let hit: Vec<&Node> =
            hit.iter().map(|index| &self.nodes[*index]).filter(|node| node.is_member).collect();

        let aimed = roles.iter().filter(|role| is_aimed_at(declared, **role));
        let limit = count_of(targets, aimed.map(|role| self.unshrunk_size(*role)).sum());
        require!(hit.len() <= limit, "`{kind}` hits {} nodes, more than {targets}", hit.len());

        for role in roles {
            let hit = hit.iter().filter(|node| node.role.name == role.name).count();
            require!(hit == 0 || is_aimed_at(declared, *role), "`{kind}` hits the role `{}`", role.name);

            // When shrinking has removed nodes, one can be half of those that are left, or all.
            let (members, unshrunk) = (self.members(*role), self.unshrunk_size(*role));
            require!(
                hit == 0 || Share::of(hit, members) <= Share::of(limit, unshrunk),
                "`{kind}` hits {hit} of {members} nodes, and not {limit} of {unshrunk}"
            );
        }
        Ok(())
    }

    fn check_links(&self, links: &BlockedLinks, declared: &Declared) -> Check {
        let is_aimed = |index: &usize| is_aimed_at(declared, self.nodes[*index].role);

        for (receiver, senders) in links {
            require!(
                is_aimed(receiver) || senders.iter().all(is_aimed),
                "`{}` hits a link between other roles",
                declared.kind
            );
        }
        Ok(())
    }

    fn check_recovery(&self, time: Duration, declared: &Declared) -> Check {
        let Declared { kind, recovery, .. } = declared;

        let is_node_down = self.active.get("kill").is_some_and(|kill| !kill.nodes.is_empty());
        require!(!is_node_down, "`{kind}` comes while a node is down");

        let waited = self.last_start.map_or(Duration::MAX, |start| time.saturating_sub(start));
        require!(waited >= *recovery, "`{kind}` waits {waited:?} for a recovery of {recovery:?}");
        Ok(())
    }

    fn check_lengths(&self, time: Duration) -> Check {
        for (kind, active) in &self.active {
            let longest = 2 * self.allowance.fault(kind)?.interval;
            let length = time.saturating_sub(active.since);

            require!(length <= longest + SLACK, "`{kind}` lasts {length:?}, more than {longest:?}");
        }
        Ok(())
    }

    fn check_message_fault(&self, fault: &MessageFault) -> Check {
        let (kind, delay) = match fault.fate {
            Fate::Drop => (Some("loss"), Duration::ZERO),
            Fate::Copy(age) => (Some("duplicate"), age),
            Fate::Delay(latency) | Fate::Hold { latency, .. } => (None, latency),
            other => return Err(format!("{other:?} is not known here")),
        };

        if let Some(kind) = kind {
            let is_of_service = [&fault.from, &fault.to].iter().any(|name| name.ends_with("-kv"));
            require!(self.allowance.fault(kind)?.hits_services || !is_of_service, "`{kind}` hits a service");
        }

        let longest = self.allowance.longest_delay().unwrap_or(Duration::MAX);
        require!(delay <= longest, "a message or its copy is {delay:?} late, more than {longest:?}");
        Ok(())
    }

    fn members(&self, role: Role) -> usize {
        self.nodes.iter().filter(|node| node.role.name == role.name && node.is_member).count()
    }

    fn founders(&self, role: Role) -> usize {
        self.nodes.iter().filter(|node| node.role.name == role.name && node.is_founder).count()
    }

    /// Returns the number of members that a role would have with all its founders.
    fn unshrunk_size(&self, role: Role) -> usize {
        self.members(role) + role.founders - self.founders(role)
    }
}

impl Share {
    fn of(some: usize, all: usize) -> Self {
        match some {
            _ if some >= all => Self::All,
            _ if 2 * some >= all => Self::HalfOrMore,
            _ => Self::Minority,
        }
    }
}

fn is_aimed_at(fault: &Declared, role: Role) -> bool {
    fault.role.is_none_or(|aimed| aimed == role.name)
}

fn count_of(targets: Targets, nodes: usize) -> usize {
    match targets {
        Targets::One => 1,
        Targets::Minority => nodes.saturating_sub(1) / 2,
        Targets::Majority => nodes / 2 + 1,
        Targets::All => nodes,
    }
}
