//! Generated histories: a service runs beside the directories of other clusters, and its operator makes one
//! mistake (a *slip*) after another. After each, the operator takes the steps that `status` names. `CASES=`
//! sets the number of histories.

use std::{collections::BTreeSet, env};

use super::{
    SHOP, ids,
    world::{Build, Disk, Host, Unit, World},
};
use crate::rules::{
    findings::{Fault, Problem},
    report::NodeState,
};

/// Long enough for any start, and for forgetting a host.
const SETTLING_TICKS: usize = 70;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    /// Something other than the service's cluster would acknowledge a write.
    LostWrite,
    StoppedMember,
    Outage,
    /// A directory has been marked as replaced, or given to another service, without a reason.
    SpoiltDirectory,
    FalseHealth,
    UselessSteps,
}

struct History {
    world: World,
    /// The service's cluster, and the units of its members.
    cluster: usize,
    members: Vec<Unit>,
    /// The units of other clusters.
    others: Vec<Vec<Unit>>,
    log: Vec<String>,
}

impl History {
    fn new(seed: u64, has_former_rules: bool) -> Self {
        let mut world = World::new(seed, has_former_rules);
        let mut rng = world.rng.fork();
        let mut cluster = |service, sizes: &[usize], is_restored, origin| {
            let ids = ids(rng.choice(["n", "n", "m"]).unwrap(), *rng.choice(sizes).unwrap());
            // Stored data may have neither an identity nor an origin.
            let is_adopted = rng.bool();
            world.stopped_cluster(service, &ids, is_restored, is_adopted.then_some(origin), is_adopted)
        };

        let ancestor = cluster(SHOP, &[1, 3], false, 0);
        let members = cluster(SHOP, &[3, 3, 5], true, 0);
        let drill = cluster("drill", &[1, 3], true, 2);
        let staging = cluster(SHOP, &[1, 3, 5], true, 0);
        let unrelated = cluster(SHOP, &[1, 3], false, 4);

        Self {
            world,
            cluster: 1,
            members,
            others: vec![ancestor, drill, staging, unrelated],
            log: Vec::new(),
        }
    }

    fn run(&mut self) -> Result<(), Harm> {
        for unit in self.members.clone() {
            self.world.start(&unit);
        }
        self.settle()?;

        for _ in 0..4 {
            self.slip()?;
            self.settle()?;
            self.follow_steps()?;
        }
        Ok(())
    }

    fn slip(&mut self) -> Result<(), Harm> {
        let mut rng = self.world.rng.fork();
        let member = rng.choice(&self.members).unwrap().clone();
        let mut strangers = rng.choice(&self.others).unwrap().clone();
        rng.shuffle(&mut strangers);
        strangers.truncate(rng.usize(1..=5));

        // The machine may be a new one.
        let mut wrong =
            Unit { disk: if rng.bool() { member.disk } else { self.world.new_disk() }, ..member.clone() };
        match rng.u8(..9) {
            0 => wrong.service = "drill",
            1 => wrong.node = rng.choice(&member.node_ids).unwrap().clone(),
            2 => wrong.disk = strangers[0].disk,
            3 | 4 => wrong.build = rng.choice([Build::Plain, Build::Locks, Build::Old]).unwrap(),
            5 => {
                self.log.push(format!("deletes the directory of {}", member.node));
                self.world.disks[member.disk].is_deleted = true;
                return Ok(());
            }
            6 => return self.start(&Unit { node_ids: vec![member.node], ..wrong }),
            _ => {
                // Meanwhile a member may be down.
                if rng.bool() {
                    self.stop(&member)?;
                }
                return strangers
                    .into_iter()
                    .try_for_each(|unit| self.start(&Unit { service: SHOP, ..unit }));
            }
        }

        self.stop(&member)?;
        self.start(&wrong)
    }

    /// Does what each problem says, until `status` succeeds.
    fn follow_steps(&mut self) -> Result<(), Harm> {
        for _ in 0..3 {
            let Some(problem) = self.world.status(SHOP).problems.pop() else {
                self.adopt_running_members();
                return Ok(());
            };
            self.log.push(format!("reads: {problem}"));

            let Problem::Node(node, fault) = problem else { break };
            let Some(unit) = self.members.iter().find(|unit| unit.node == node).cloned() else { break };
            match fault {
                Fault::LostDirectory { .. } => self.world.disks[unit.disk] = Disk::default(),
                Fault::Silent
                | Fault::Crashed
                | Fault::Starting
                | Fault::NotReplicated
                | Fault::OtherProgram
                | Fault::Unfit => {}
                _ => break,
            }

            self.world.hosts.retain(|host| host.unit.node != node);
            self.start(&unit)?;
            self.settle()?;
        }
        Err(Harm::UselessSteps)
    }

    /// A host in a new directory has become the member. Hosts that are none are stopped.
    fn adopt_running_members(&mut self) {
        self.members = self
            .world
            .of(SHOP)
            .filter(|host| self.world.is_voter(host))
            .map(|host| host.unit.clone())
            .collect();
        self.world.hosts.retain(|host| self.members.contains(&host.unit));
    }

    fn start(&mut self, unit: &Unit) -> Result<(), Harm> {
        self.log.push(format!("starts {unit:?}"));
        self.world.start(unit);
        self.wait_a_little()
    }

    fn stop(&mut self, unit: &Unit) -> Result<(), Harm> {
        self.log.push(format!("stops {unit:?}"));
        self.world.stop(unit);
        self.wait_a_little()
    }

    fn wait_a_little(&mut self) -> Result<(), Harm> {
        (0..self.world.rng.u8(..12)).try_for_each(|_| self.tick())
    }

    fn settle(&mut self) -> Result<(), Harm> {
        (0..SETTLING_TICKS).try_for_each(|_| self.tick())?;

        let succeeds =
            |host: &Host| self.world.leader_of(host).is_some_and(|leader| leader.unit.build == Build::Shop);
        let takers: Vec<&Host> = self.world.of(SHOP).filter(|host| host.takes_requests).collect();
        require(2 * takers.len() > self.members.len() && takers.into_iter().all(succeeds), Harm::Outage)
    }

    fn tick(&mut self) -> Result<(), Harm> {
        self.world.tick();

        // At any moment, `init` or `restore` is repeated, with any backup.
        let origin = self.world.rng.choice([None, Some(0), Some(2)]).unwrap();
        require(!self.world.bootstrap(SHOP, origin != Some(2), origin), Harm::LostWrite)?;

        let refused = std::mem::take(&mut self.world.refused);
        self.log.extend(refused.iter().map(|refusal| format!("refused: {refusal:?}")));
        require(refused.iter().all(|(unit, _)| !self.members.contains(unit)), Harm::StoppedMember)?;

        self.check_writes()?;
        self.check_directories()?;
        self.check_status()
    }

    fn check_writes(&self) -> Result<(), Harm> {
        let acknowledges = |host: &&Host| {
            let is_plain = host.unit.build == Build::Plain && host.state == NodeState::Running;
            host.takes_requests && (is_plain || self.world.leader_of(host).is_some())
        };

        let mut clusters = self.world.of(SHOP).filter(acknowledges).map(|host| self.world.cluster_of(host));
        require(clusters.all(|cluster| cluster == Some(self.cluster)), Harm::LostWrite)
    }

    fn check_directories(&self) -> Result<(), Harm> {
        let is_intact = |unit: &Unit| {
            let Disk { contents, cluster, .. } = &self.world.disks[unit.disk];
            let has_its_service = contents
                .identity
                .as_ref()
                .is_none_or(|identity| identity.service.as_deref() == Some(unit.service));

            has_its_service && (!contents.is_replaced || *cluster < Some(self.cluster))
        };
        require(self.others.iter().flatten().chain(&self.members).all(is_intact), Harm::SpoiltDirectory)
    }

    fn check_status(&self) -> Result<(), Harm> {
        let could_lead = |host: &&Host| {
            self.world.cluster_of(host) == Some(self.cluster)
                && self.world.is_voter(host)
                && host.unit.build == Build::Shop
                && !self.world.disks[host.unit.disk].is_deleted
        };

        let is_whole = self.world.of(SHOP).filter(could_lead).count() == self.members.len();
        require(is_whole || !self.world.status(SHOP).problems.is_empty(), Harm::FalseHealth)
    }
}

fn require(holds: bool, harm: Harm) -> Result<(), Harm> {
    holds.then_some(()).ok_or(harm)
}

#[test]
fn no_slip_loses_a_write_or_stops_a_healthy_majority() {
    for seed in 0..env::var("CASES").map_or(200, |cases| cases.parse().unwrap()) {
        let mut history = History::new(seed, false);
        assert_eq!(history.run(), Ok(()), "seed {seed}:\n{}", history.log.join("\n"));
    }
}

#[test]
fn the_former_rules_do_both() {
    let harms: BTreeSet<Harm> = (0..100).filter_map(|seed| History::new(seed, true).run().err()).collect();

    assert!(
        harms.is_superset(&[Harm::LostWrite, Harm::StoppedMember, Harm::Outage, Harm::FalseHealth].into()),
        "{harms:?}"
    );
}
