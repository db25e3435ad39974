//! A model of machines on one network. Hosts follow the real rules. Raft is reduced to: a majority of the voters' disks has a leader.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::NodeId;
use maelstrom_admin::{DataCheck, Program, Role, Seat, Status, Votes};

use super::former;
use crate::rules::{
    Admission, Contents, Health, Neighbours, OperatorView, Refusal, Reports,
    identity::{Identity, Lineage},
    report::{Claim, NodeState, Report},
};

const TICK: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Build {
    Shop,
    /// The shop without `Replicated`.
    Plain,
    /// Another service's. It stores by hand, so it starts on any data.
    Locks,
    /// A version of the shop that has passed the trial at its start, but can't read today's data.
    Old,
}

/// The command line of a host.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Unit {
    pub(super) service: &'static str,
    pub(super) node: NodeId,
    pub(super) node_ids: Vec<NodeId>,
    pub(super) disk: usize,
    pub(super) build: Build,
}

#[derive(Clone, Default)]
pub(super) struct Disk {
    pub(super) contents: Contents,
    /// The node that has written its storage, and whether that was plain.
    owner: Option<(NodeId, bool)>,
    pub(super) cluster: Option<usize>,
    pub(super) is_deleted: bool,
}

pub(super) struct Cluster {
    pub(super) lineage: Lineage,
    pub(super) voters: BTreeMap<NodeId, usize>,
}

pub(super) struct Host {
    pub(super) unit: Unit,
    pub(super) state: NodeState,
    pub(super) takes_requests: bool,
    admission: Admission,
    neighbours: Neighbours,
    started: u32,
    number: u64,
}

pub(super) struct World {
    pub(super) rng: fastrand::Rng,
    pub(super) disks: Vec<Disk>,
    pub(super) clusters: Vec<Cluster>,
    pub(super) hosts: Vec<Host>,
    pub(super) refused: Vec<(Unit, Refusal)>,
    has_former_rules: bool,
    now: u32,
}

impl World {
    pub(super) fn new(seed: u64, has_former_rules: bool) -> Self {
        let rng = fastrand::Rng::with_seed(seed);
        Self {
            rng,
            disks: vec![],
            clusters: vec![],
            hosts: vec![],
            refused: vec![],
            has_former_rules,
            now: 0,
        }
    }

    pub(super) fn new_disk(&mut self) -> usize {
        self.disks.push(Disk::default());
        self.disks.len() - 1
    }

    /// Returns the units of a stopped cluster, which may have been restored from another one of its line.
    pub(super) fn stopped_cluster(
        &mut self,
        service: &'static str,
        ids: &[NodeId],
        is_restored: bool,
        origin: Option<u64>,
        is_adopted: bool,
    ) -> Vec<Unit> {
        let units: Vec<Unit> = ids
            .iter()
            .map(|node| Unit {
                service,
                node: node.clone(),
                node_ids: ids.to_vec(),
                disk: self.new_disk(),
                build: Build::Shop,
            })
            .collect();
        let lineage = self.create_cluster(&units, is_restored, origin);

        for unit in &units {
            let identity =
                Identity { service: Some(service.into()), node: unit.node.clone(), cluster: Some(lineage) };
            let disk = &mut self.disks[unit.disk];

            disk.owner = Some((unit.node.clone(), false));
            disk.contents =
                Contents { has_storage: true, identity: is_adopted.then_some(identity), is_replaced: false };
        }
        units
    }

    /// Runs `init` or `restore`. Returns whether it has created a cluster.
    pub(super) fn bootstrap(&mut self, service: &str, is_restored: bool, origin: Option<u64>) -> bool {
        if self.reports(service).first_founder().is_err() {
            return false;
        }

        let units: Vec<Unit> = self.of(service).map(|host| host.unit.clone()).collect();
        self.create_cluster(&units, is_restored, origin);
        true
    }

    pub(super) fn start(&mut self, unit: &Unit) {
        let mut contents = self.disks[unit.disk].contents.clone();
        contents.identity.take_if(|_| self.has_former_rules);

        match Admission::new(Some(unit.service.into()), &unit.node, contents) {
            Ok(admission) => self.hosts.push(Host {
                unit: unit.clone(),
                state: NodeState::Unstarted,
                takes_requests: false,
                admission,
                neighbours: Neighbours::default(),
                started: self.now,
                number: self.rng.u64(..),
            }),
            Err(refusal) => self.refused.push((unit.clone(), refusal)),
        }
    }

    pub(super) fn stop(&mut self, unit: &Unit) {
        self.hosts.retain(|host| host.unit != *unit);
    }

    pub(super) fn tick(&mut self) {
        for index in (0..self.hosts.len()).rev() {
            self.run_node(index);

            if let Err(refusal) = self.run_host(index) {
                let unit = self.hosts.remove(index).unit;

                self.disks[unit.disk].contents.is_replaced |= refusal == Refusal::Replaced;
                self.refused.push((unit, refusal));
            }
        }
        self.now += 1;
    }

    pub(super) fn status(&self, service: &str) -> Health {
        let reports = self.reports(service);
        let check = |node: NodeId| {
            let is_fit = self.of(service).all(|host| host.unit.node != node || host.unit.build != Build::Old);
            (node, DataCheck { is_fit, age_s: 0 })
        };
        let checks = Health::to_check(&reports).into_iter().map(check).collect();
        Health::of(&reports, Some(&OperatorView { checks, ..OperatorView::default() }))
    }

    pub(super) fn of(&self, service: &str) -> impl Iterator<Item = &Host> {
        self.hosts.iter().filter(move |host| host.unit.service == service)
    }

    /// Returns the cluster of a running member.
    pub(super) fn cluster_of(&self, host: &Host) -> Option<usize> {
        self.disks[host.unit.disk].cluster.filter(|_| host.state == NodeState::Running)
    }

    pub(super) fn is_voter(&self, host: &Host) -> bool {
        self.cluster_of(host).is_some_and(|cluster| {
            self.clusters[cluster].voters.get(&host.unit.node) == Some(&host.unit.disk)
        })
    }

    /// Returns the leader that a member can reach. A wrong program leads whenever it can.
    pub(super) fn leader_of(&self, member: &Host) -> Option<&Host> {
        let cluster = self.cluster_of(member)?;
        let voters: Vec<&Host> = self
            .of(member.unit.service)
            .filter(|host| self.cluster_of(host) == Some(cluster) && self.is_voter(host))
            .collect();

        let has_majority = 2 * voters.len() > self.clusters[cluster].voters.len();
        voters
            .into_iter()
            .filter(|host| has_majority && host.unit.build != Build::Old)
            .min_by_key(|host| host.unit.build == Build::Shop)
    }

    pub(super) fn reports(&self, service: &str) -> Reports {
        let mut reports: Vec<Report> = self.of(service).map(|host| self.report(host)).collect();

        reports.sort_by(|a, b| a.node.cmp(&b.node));
        Reports(reports)
    }

    fn create_cluster(&mut self, units: &[Unit], is_restored: bool, origin: Option<u64>) -> Lineage {
        let id = self.clusters.len() as u64;
        let lineage =
            Lineage { id, generation: id, origin: if is_restored { origin } else { Some(id) }, is_restored };

        for unit in units {
            self.disks[unit.disk].cluster = Some(self.clusters.len());
        }
        self.clusters.push(Cluster {
            lineage,
            voters: units.iter().map(|unit| (unit.node.clone(), unit.disk)).collect(),
        });
        lineage
    }

    fn run_node(&mut self, index: usize) {
        // Each step takes a while.
        if self.rng.bool() {
            return;
        }

        let host = &self.hosts[index];
        let Unit { node, disk, build, service, node_ids } = host.unit.clone();
        let owner = (node.clone(), build == Build::Plain);

        match host.state {
            NodeState::Down => self.hosts[index].state = NodeState::Starting,
            NodeState::Starting => {
                let is_locked = self
                    .hosts
                    .iter()
                    .any(|other| other.unit.disk == disk && other.state == NodeState::Running);
                let opens = !is_locked && *self.disks[disk].owner.get_or_insert(owner.clone()) == owner;

                self.disks[disk].contents.has_storage = true;
                self.hosts[index].state = if opens { NodeState::Running } else { NodeState::Down };
            }
            NodeState::Running if build != Build::Plain => match self.disks[disk].cluster {
                None => {
                    let listed = self.of(service).filter(|other| node_ids.contains(&other.unit.node));
                    let heard: Vec<usize> = listed.filter_map(|other| self.cluster_of(other)).collect();
                    self.disks[disk].cluster = self.rng.choice(heard);
                }
                Some(cluster) if self.leader_of(host).is_some() => {
                    self.clusters[cluster].voters.entry(node).and_modify(|seat| *seat = disk);
                }
                Some(_) => {}
            },
            _ => {}
        }
    }

    fn run_host(&mut self, index: usize) -> Result<(), Refusal> {
        let host = &self.hosts[index];
        let own = self.observe(host);
        let ticks = self.now - host.started;
        let now = TICK * ticks;

        // The answers to a status poll take one or two ticks.
        let answers_now = |other: &&Host| {
            other.number != host.number && u64::from(ticks % 10) == 1 + (other.number ^ host.number) % 2
        };
        let answers: Vec<Report> =
            self.of(host.unit.service).filter(answers_now).map(|other| self.report(other)).collect();

        let host = &mut self.hosts[index];
        if ticks.is_multiple_of(10) {
            host.neighbours.count_status_poll();
        }
        for answer in answers {
            host.neighbours.add(answer, now);
        }

        let decision = if self.has_former_rules {
            former::decide(&own, &host.neighbours, now)?
        } else {
            host.admission.decide(own, &host.neighbours, now)?
        };
        host.takes_requests = decision.takes_requests;

        if host.state == NodeState::Unstarted && decision.may_start {
            host.state = NodeState::Starting;
        } else if host.state == NodeState::Running && decision.identity.is_some() {
            self.disks[host.unit.disk].contents.identity = decision.identity;
        }
        Ok(())
    }

    fn report(&self, host: &Host) -> Report {
        if self.has_former_rules { self.observe(host) } else { host.admission.complete(self.observe(host)) }
    }

    fn observe(&self, host: &Host) -> Report {
        let is_member = host.state == NodeState::Running && host.unit.build != Build::Plain;

        Report {
            node: host.unit.node.clone(),
            node_ids: host.unit.node_ids.clone(),
            host: host.number.to_string(),
            started: host.started.into(),
            state: host.state,
            restarts: 0,
            disk_bytes: self.disks[host.unit.disk].contents.has_storage.into(),
            takes_requests: host.takes_requests,
            member: is_member.then(|| self.status_of(host)),
            claim: Claim::default(),
            failing_timers: Vec::new(),
            unwritable: Vec::new(),
            suspects: Vec::new(),
            has_lost_directory: self.disks[host.unit.disk].is_deleted && !self.has_former_rules,
            awaits_probe: false,
            probe_failure: None,
            keeps_crashing: false,
            servers: None,
            network: None,
            space: None,
            storage: None,
            copies: Vec::new(),
        }
    }

    fn status_of(&self, host: &Host) -> Status {
        let (name, own_type) =
            if host.unit.build == Build::Locks { ("Locks", "acquire") } else { ("Shop", "restock") };
        let types = Some([own_type, "read"].map(String::from).into());
        let program = Program { name: name.into(), version: 0, types, fields: [].into() };
        let Some(Cluster { lineage, voters }) = self.cluster_of(host).map(|index| &self.clusters[index])
        else {
            return Status { program, ..Status::default() };
        };

        let leader = self.leader_of(host).filter(|_| self.is_voter(host));
        Status {
            role: match leader {
                Some(leader) if leader.number == host.number => Role::Leader,
                _ if self.is_voter(host) => Role::Follower,
                _ => Role::Joining,
            },
            has_leader: leader.is_some(),
            is_fit: Some(true),
            cluster: Some(lineage.id),
            generation: lineage.generation,
            origin: lineage.origin,
            is_restored: lineage.is_restored,
            members: voters
                .keys()
                .map(|node| (node.clone(), Seat { is_voter: true, lag: Some(0) }))
                .collect(),
            program,
            votes: Votes {
                own: host.unit.disk as u64,
                voters: vec![voters.values().map(|disk| *disk as u64).collect()],
            },
            ..Status::default()
        }
    }
}
