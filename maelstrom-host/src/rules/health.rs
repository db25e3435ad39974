//! The verdict of `status`. A service is healthy only if each member has the data on its disk, has a vote, and could lead.
//!
//! Each host applies the same rules to the reports that it has, for `/readyz` and for its alert.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::NodeId;
use maelstrom_admin::{DataCheck, ELECTION_TIMEOUT_MS, Role, Status, Votes};

use super::{
    Reports, check_serving,
    clusters::{Cluster, are_separate_services, have_unrelated_programs},
    copies, disk,
    findings::{Fault, MissingServers, Note, Problem},
    network,
    trust::{self, Trust},
};
use crate::rules::report::{NodeState, Report, Servers};

/// The lag, in log entries, above which a member counts as behind. A member that keeps up lacks only the few entries that are in
/// transit.
const USUAL_LAG: u64 = 100;

/// The members' replies to `CheckData`.
pub(crate) type Checks = BTreeMap<NodeId, DataCheck>;

/// The information that an operator's `status` command has, and a host lacks.
#[derive(Default)]
pub(crate) struct OperatorView {
    pub(crate) checks: Checks,
    /// What is wrong with the operator's own link to each listed host.
    pub(crate) links: Option<BTreeMap<NodeId, Option<String>>>,
    pub(crate) trust: Option<Trust>,
}

pub(crate) struct Health {
    pub(crate) problems: Vec<Problem>,
    /// Notes for the operator that are not problems.
    pub(crate) notes: Vec<Note>,
}

impl Health {
    /// Returns the members that have to check the data. A check is work for a member, so a service in trouble is spared.
    pub(crate) fn to_check(reports: &Reports) -> Vec<NodeId> {
        let problems = Self::of(reports, None).problems;
        if !problems.iter().all(|problem| {
            matches!(
                problem,
                Problem::Node(_, Fault::Unfit | Fault::Unchecked)
                    | Problem::LastServer(_)
                    | Problem::Unwritable(..)
            )
        }) {
            return Vec::new();
        }

        reports
            .0
            .iter()
            .filter(|report| needs_check(reports, report))
            .map(|report| report.node.clone())
            .collect()
    }

    /// Finds the problems and notes that the reports show. Without an operator's data checks, each member's own latest check
    /// counts.
    pub(crate) fn of(reports: &Reports, operator: Option<&OperatorView>) -> Self {
        // All other advice would take the side of one of them.
        if let Some(problem) = two_services(reports) {
            return Self { problems: vec![problem], notes: Vec::new() };
        }

        let nothing = OperatorView::default();
        let OperatorView { checks, links, trust } = operator.unwrap_or(&nothing);
        let mut problems = problems_of_service(reports);

        let silent = reports.expected().into_iter().filter(|name| reports.of(name).is_none());
        problems.extend(silent.map(|name| Problem::Node(name, Fault::Silent)));

        for report in &reports.0 {
            let fault = fault_of_host(reports, report, checks.get(&report.node));
            problems.extend(fault.map(|fault| Problem::Node(report.node.clone(), fault)));
        }

        problems.extend(network::problems(reports, links.as_ref()));
        problems.extend(trust::problems(reports, trust.as_ref()));

        if problems.is_empty() && operator.is_some() {
            let unchecked = reports
                .0
                .iter()
                .filter(|report| needs_check(reports, report) && !checks.contains_key(&report.node));
            problems.extend(unchecked.map(|report| Problem::Node(report.node.clone(), Fault::Unchecked)));
        }

        let mut notes = notes(reports, checks);
        notes.extend(disk::notes(reports));
        notes.extend(copies::notes(reports));
        notes.extend(network::notes(reports));
        notes.extend(trust::notes(reports, problems.is_empty()));

        let is_silent_outsider =
            |name: &&NodeId| reports.of(name).is_none() && !reports.expected().contains(*name);
        notes.extend(
            links
                .iter()
                .flat_map(BTreeMap::keys)
                .filter(is_silent_outsider)
                .cloned()
                .map(Note::SilentOutsider),
        );

        for Report { node, unwritable, .. } in
            reports.0.iter().filter(|it| reports.expected().contains(&it.node))
        {
            problems.extend(unwritable.iter().map(|field| Problem::Unwritable(node.clone(), field.clone())));
        }

        for missing in missing_servers(reports) {
            // As with members, whoever has fewer than three gets only a note.
            if missing.servers.given >= 3 && missing.servers.usable() <= 1 {
                problems.push(Problem::LastServer(missing));
            } else {
                notes.push(Note::MissingServers(missing));
            }
        }
        Self { problems, notes }
    }
}

fn missing_servers(reports: &Reports) -> impl Iterator<Item = MissingServers> {
    let mut findings = BTreeMap::<Servers, Vec<NodeId>>::new();

    for report in &reports.0 {
        if let Some(servers) = report.servers.clone().filter(|servers| servers.usable() < servers.given) {
            findings.entry(servers).or_default().push(report.node.clone());
        }
    }
    findings.into_iter().map(|(servers, hosts)| MissingServers { hosts, servers })
}

/// Whether a member has to be asked to check the data. Only followers are, since a leader shows that it can read the data by
/// running the service.
fn needs_check(reports: &Reports, report: &Report) -> bool {
    reports.role_of(report) == Some(Role::Follower)
}

/// Finds a plain node that serves beside the data of another service.
fn two_services(reports: &Reports) -> Option<Problem> {
    reports.0.iter().filter(|report| report.is_plain() && report.takes_requests).find_map(|plain| {
        let other = reports
            .0
            .iter()
            .find(|other| other.cluster_id().is_some() || are_separate_services(plain, other))?;
        Some(Problem::TwoServices { plain: plain.node.clone(), other: other.node.clone() })
    })
}

fn cause_of_no_leader(reports: &Reports) -> Problem {
    let all_members =
        |test: fn(&Status) -> bool| reports.0.iter().all(|report| report.member.as_ref().is_some_and(test));

    let members = reports.expected();
    let (empty, running): (Vec<&Status>, Vec<&Status>) = members
        .iter()
        .filter_map(|name| reports.of(name)?.member.as_ref())
        .partition(|member| member.members.is_empty());

    let has_no_data = all_members(|member| member.members.is_empty());
    let usual = if 2 * running.len() > members.len() { Problem::NoLeaderYet } else { Problem::NoLeader };

    if !reports.is_complete() {
        return if has_no_data { Problem::NoDataInSight } else { usual };
    }

    if all_members(|member| member.is_fit == Some(false)) {
        Problem::NoFitMember
    } else if has_no_data {
        Problem::NoData
    } else if 2 * empty.len() >= members.len() || are_votes_lost(reports) {
        Problem::LostMajority
    } else {
        usual
    }
}

/// Whether no member could be elected by the disks that are left. A new disk may have data before it has a vote.
fn are_votes_lost(reports: &Reports) -> bool {
    let all: Option<Vec<&Votes>> =
        reports.0.iter().map(|report| Some(&report.member.as_ref()?.votes)).collect();
    let Some(all) = all else { return false };

    let disks: BTreeSet<u64> = all.iter().map(|votes| votes.own).collect();
    let has_majority = |voters: &BTreeSet<u64>| 2 * voters.intersection(&disks).count() > voters.len();

    !all.iter().any(|votes| !votes.voters.is_empty() && votes.voters.iter().all(has_majority))
}

fn problems_of_service(reports: &Reports) -> Vec<Problem> {
    let clusters = Cluster::all(&reports.0);
    let leader = reports.leader().and_then(Report::in_cluster);
    let mut problems = Vec::new();

    if clusters.is_empty() {
        if reports.0.iter().any(Report::is_replicated) {
            let usual = if reports.is_complete() { Problem::NoCluster } else { Problem::NoClusterInSight };
            problems.push(reports.mismatch_of_founders().map_or(usual, Problem::MismatchedFounders));
        }
    } else if reports.cluster_id().is_none() {
        let names = |cluster: &Cluster<'_>| cluster.hosts.iter().map(|host| host.node.clone()).collect();
        problems.push(Problem::SeveralClusters(
            clusters.values().map(|cluster| (cluster.lineage, names(cluster))).collect(),
        ));
    } else if leader.is_some_and(|leader| leader.awaited_backup.is_some()) {
        // Only the leader knows. A member without the data awaits the backup too.
        problems.push(Problem::Restoring);
    } else if !leader.is_some_and(|leader| leader.has_leader) {
        problems.push(cause_of_no_leader(reports));
    }

    for pair in reports.0.windows(2).filter(|pair| pair[0].node == pair[1].node) {
        problems.push(Problem::Node(pair[0].node.clone(), Fault::SameId));
    }
    problems
}

fn fault_of_host(reports: &Reports, report: &Report, check: Option<&DataCheck>) -> Option<Fault> {
    let has_cluster = reports.cluster_id().is_some();
    let is_expected = reports.expected().contains(&report.node);

    Some(match report.state {
        _ if has_cluster && report.cluster_id().is_some() && report.cluster_id() != reports.cluster_id() => {
            Fault::OtherCluster
        }
        _ if has_cluster && report.is_plain() && is_expected => Fault::NotReplicated,
        _ if reports.role_of(report) == Some(Role::Diverged) => Fault::Diverged,
        _ if !is_expected => return is_left_out(reports, report).then_some(Fault::LeftOut),
        _ if report.has_lost_directory => Fault::LostDirectory { is_replicated: report.is_replicated() },
        NodeState::Down => Fault::Crashed,
        NodeState::Stuck => Fault::Stuck,
        NodeState::Unstarted | NodeState::Starting => Fault::Starting,
        NodeState::Running => {
            let fault =
                report.member.as_ref().and_then(|member| fault_of_member(reports, report, member, check));
            return fault
                .or((!report.takes_requests).then_some(Fault::Idle))
                .or(report.probe_failure.clone().map(Fault::FailingProbe))
                .or(report.keeps_crashing.then_some(Fault::KeepsCrashing))
                .or((report.awaits_probe && check_serving(report).is_ok()).then_some(Fault::Starting));
        }
    })
}

/// Whether the leader lists this host, whose id has a form that no member may have.
fn is_left_out(reports: &Reports, report: &Report) -> bool {
    report.is_replicated()
        && reports.leader().is_some_and(|leader| {
            leader.node_ids.contains(&report.node) && leader.node.role() != report.node.role()
        })
}

fn fault_of_member(
    reports: &Reports,
    report: &Report,
    member: &Status,
    check: Option<&DataCheck>,
) -> Option<Fault> {
    let seat = reports.seats().and_then(|seats| seats.get(&report.node));
    let leader = reports.leader().and_then(Report::in_cluster).filter(|leader| leader.has_leader);
    let is_fit = check.map(|check| check.is_fit).or(member.is_fit);
    let is_outdated = leader.is_some_and(|leader| leader.data_version > member.program.version);

    Some(match member.role {
        _ if seat.is_some() && runs_other_program(reports, report) => Fault::OtherProgram,
        _ if is_fit == Some(false) || is_outdated => Fault::Unfit,
        _ if member.role == Role::Recovering || member.recovery.is_some() => {
            Fault::Recovering(member.recovery.clone())
        }
        Role::Other | Role::Stopped => Fault::Inactive,
        Role::New | Role::Joining | Role::NotAMember if seat.is_some() => Fault::Joining,
        _ if seat.is_some_and(|seat| !seat.is_voter) => Fault::Joining,
        _ if reports.lag_of(&report.node) > Some(USUAL_LAG) => Fault::Behind,
        _ if leader.is_some() && !member.has_leader => Fault::OutOfContact,
        _ if is_fit.is_none() && member.has_leader => Fault::Unchecked,
        _ => return None,
    })
}

/// Whether at least half of the running members have a program that is unrelated to this one's.
fn runs_other_program(reports: &Reports, report: &Report) -> bool {
    let members: Vec<&Report> = reports.expected().iter().filter_map(|name| reports.of(name)).collect();
    let is_unfit = |other: &Report| other.member.as_ref().is_some_and(|member| member.is_fit == Some(false));
    let unrelated = members.iter().filter(|other| !is_unfit(other) && have_unrelated_programs(report, other));

    2 * unrelated.count() >= members.len()
}

fn notes(reports: &Reports, checks: &Checks) -> Vec<Note> {
    let mut notes = Vec::new();
    if reports.seats().is_some_and(|seats| seats.len() < 3) {
        notes.push(Note::TooFewMembers);
    }

    let programs: BTreeSet<&str> =
        reports.0.iter().filter_map(Report::program).map(|program| &*program.name).collect();
    if programs.len() > 1 {
        notes.push(Note::DifferentNames);
    }

    for report @ Report { node, member, .. } in &reports.0 {
        if !reports.expected().contains(node) {
            notes.push(Note::NoMember(node.clone()));
            continue;
        }

        notes.extend(
            report.failing_timers.iter().map(|timers| Note::FailingTimers(node.clone(), timers.clone())),
        );

        if let Some(check) = checks.get(node).filter(|check| check.age_s > 0) {
            notes.push(Note::CheckedEarlier { node: node.clone(), age_s: check.age_s });
        }

        let timeout = member.as_ref().map(|member| member.election_timeout_ms);
        if let Some(timeout_ms) = timeout.filter(|time| *time > ELECTION_TIMEOUT_MS) {
            notes.push(Note::Slow { node: node.clone(), timeout_ms });
        }
    }
    notes
}
