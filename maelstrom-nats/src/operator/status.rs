//! What the command `status` shows: a row for each node, and what keeps the service from being healthy.

use std::{collections::BTreeSet, fmt};

use maelstrom::NodeId;
use maelstrom_admin::{ELECTION_TIMEOUT_MS, Recovery, Role, Seat};
use serde::Serialize;

use super::Roll;
use crate::report::{NodeState, Report};

/// A member that keeps up lacks only the few entries that are on their way.
const USUAL_LAG: u64 = 100;

#[derive(Serialize)]
pub(crate) struct Status {
    /// Whether there is no problem, so that one member can be stopped.
    pub(crate) is_healthy: bool,
    leader: Option<NodeId>,
    nodes: Vec<Row>,
    problems: Vec<String>,
    /// What an operator should know, although it is no problem.
    notes: Vec<String>,
}

#[derive(Serialize)]
struct Row {
    node: NodeId,
    role: Standing,
    term: Option<u64>,
    /// The number of committed entries that it lacks.
    lag: Option<u64>,
    data_bytes: Option<u64>,
    disk_bytes: Option<u64>,
    restarts: Option<u64>,
    takes_requests: bool,
    election_timeout_ms: Option<u64>,
    recovery: Option<Recovery>,
}

/// The most precise word for a node.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Standing {
    NoAnswer,
    #[serde(untagged)]
    OfMember(Role),
    #[serde(untagged)]
    OfHost(NodeState),
}

impl Status {
    pub(super) fn of(roll: &Roll) -> Self {
        let seats = roll.best_informed().and_then(Report::in_cluster).map(|informed| &informed.members);
        let seat = |name: &NodeId| seats.and_then(|seats| seats.get(name));
        let expected = roll.expected();

        let mut nodes: Vec<Row> = roll.0.iter().map(|report| Row::of(report, seat(&report.node))).collect();
        let silent = expected.iter().filter(|name| roll.of(name).is_none());
        nodes.extend(silent.map(|name| Row::silent(name, seat(name))));
        nodes.sort_by(|a, b| a.node.cmp(&b.node));

        let mut problems = problems_of_service(roll);
        problems.extend(
            nodes
                .iter()
                .filter(|row| expected.contains(&row.node) || row.role == Standing::OfMember(Role::Diverged))
                .filter_map(|row| row.problem(seat(&row.node))),
        );

        Self {
            is_healthy: problems.is_empty(),
            leader: roll.leader().map(|report| report.node.clone()),
            notes: nodes.iter().filter_map(Row::note).collect(),
            nodes,
            problems,
        }
    }
}

impl Row {
    fn of(report: &Report, seat: Option<&Seat>) -> Self {
        let member = report.member.as_ref();

        Self {
            node: report.node.clone(),
            role: member.map_or(Standing::OfHost(report.state), |member| Standing::OfMember(member.role)),
            term: member.map(|member| member.term),
            // A member that is cut off does not know what it misses, but the leader does.
            lag: seat.and_then(|seat| seat.lag).or(member.map(|member| member.lag)),
            data_bytes: member.map(|member| member.data_bytes),
            disk_bytes: Some(report.disk_bytes),
            restarts: Some(report.restarts),
            takes_requests: report.takes_requests,
            election_timeout_ms: member.and_then(|member| member.election_timeout_ms),
            recovery: member.and_then(|member| member.recovery.clone()),
        }
    }

    fn silent(name: &NodeId, seat: Option<&Seat>) -> Self {
        Self {
            node: name.clone(),
            role: Standing::NoAnswer,
            term: None,
            lag: seat.and_then(|seat| seat.lag),
            data_bytes: None,
            disk_bytes: None,
            restarts: None,
            takes_requests: false,
            election_timeout_ms: None,
            recovery: None,
        }
    }

    fn problem(&self, seat: Option<&Seat>) -> Option<String> {
        let problem = match self.role {
            Standing::NoAnswer => "does not answer",
            Standing::OfHost(NodeState::Down) => "has crashed, and waits for its restart: see its log",
            Standing::OfHost(NodeState::Stuck) => "does not answer its host",
            Standing::OfHost(NodeState::Unstarted | NodeState::Starting) => "is starting",
            Standing::OfMember(Role::Diverged) => {
                "has applied other writes than its leader, and takes no part: stop its host, move its directory aside, and start it \
                 empty; keep that directory, since it may hold acknowledged writes that the others lack"
            }
            role if role == Standing::OfMember(Role::Recovering) || self.recovery.is_some() => {
                &self.problem_of_recovery()
            }
            // An earlier host reports the two roles above like this.
            Standing::OfMember(Role::Other | Role::Stopped) => "takes no part: see its log",
            _ if seat.is_some_and(|seat| !seat.is_voter) => "is still copying the data",
            Standing::OfMember(Role::New | Role::Joining | Role::NotAMember) if seat.is_some() => {
                "has yet to join"
            }
            _ if self.lag > Some(USUAL_LAG) => "is still catching up",
            _ if !self.takes_requests => "takes no requests: see its log",
            _ => return None,
        };
        Some(format!("{} {problem}", self.node))
    }

    fn problem_of_recovery(&self) -> String {
        let Some(recovery) = &self.recovery else {
            return "does not trust its disk yet: see its log".to_owned();
        };

        let advice = match recovery.remaining_ms {
            _ if recovery.awaited.is_empty() => "keep the other members running",
            Some(_) => "start those members, or wait",
            None => "start those members, or restore a backup if they are lost",
        };
        format!("{recovery}: {advice}")
    }

    fn note(&self) -> Option<String> {
        let time = self.election_timeout_ms.filter(|time| *time > ELECTION_TIMEOUT_MS)?;

        Some(format!(
            "{} waits {time} ms for a silent leader, because of `--election-timeout` or a slow disk, link or handler",
            self.node
        ))
    }

    fn cells(&self) -> [String; 7] {
        let cell = |value: Option<u64>, show: fn(u64) -> String| value.map_or_else(|| "-".to_owned(), show);
        let number = |value| cell(value, |number| number.to_string());
        let role = serde_json::json!(self.role).as_str().unwrap_or_default().replace('_', " ");

        let [data, disk] = [self.data_bytes, self.disk_bytes].map(|bytes| cell(bytes, size));
        [self.node.to_string(), role, number(self.term), number(self.lag), data, disk, number(self.restarts)]
    }
}

fn problems_of_service(roll: &Roll) -> Vec<String> {
    let members = || roll.0.iter().filter_map(|report| Some((report, report.member.as_ref()?)));
    let clusters: BTreeSet<u64> = members().filter_map(|(_, member)| member.cluster).collect();
    let mut problems = Vec::new();

    if members().next().is_some() && clusters.is_empty() {
        problems.push("the service has no cluster yet: run `init`, or `restore`".to_owned());
    } else if members().any(|(_, member)| member.awaited_backup.is_some()) {
        problems.push("a restoration is not complete: let `restore` finish, or repeat it".to_owned());
    } else if !clusters.is_empty() && !roll.0.iter().any(Report::has_leader) {
        problems.push("no leader runs the service".to_owned());
    } else {
        let cut_off = members().filter(|(_, member)| {
            !member.has_leader && matches!(member.role, Role::Follower | Role::Candidate)
        });
        let expected = roll.expected();
        problems.extend(
            cut_off
                .filter(|(report, _)| expected.contains(&report.node))
                .map(|(report, _)| format!("{} has not caught up with a leader", report.node)),
        );
    }

    if clusters.len() > 1 {
        problems.push("the hosts have the data of different clusters".to_owned());
    }
    for (Report { node, .. }, member) in members() {
        match member.is_fit {
            Some(false) => {
                problems.push(format!("{node} can't start the service on the present data: see its log"));
            }
            None if member.has_leader => {
                problems.push(format!("{node} is still checking that it can read the data"));
            }
            _ => {}
        }
    }
    for pair in roll.0.windows(2).filter(|pair| pair[0].node == pair[1].node) {
        problems.push(format!("two hosts have the id {}", pair[0].node));
    }
    problems
}

#[expect(clippy::cast_precision_loss, reason = "it is rounded anyway")]
fn size(bytes: u64) -> String {
    match bytes {
        0..1_000 => format!("{bytes} B"),
        1_000..1_000_000 => format!("{:.1} kB", bytes as f64 / 1e3),
        _ => format!("{:.1} MB", bytes as f64 / 1e6),
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut table = vec![["NODE", "ROLE", "TERM", "LAG", "DATA", "DISK", "RESTARTS"].map(str::to_owned)];
        table.extend(self.nodes.iter().map(Row::cells));
        let width = |column: usize| table.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);

        let line = |row: &[String; 7]| {
            let cells: Vec<String> =
                row.iter().enumerate().map(|(column, cell)| format!("{cell:0$}", width(column))).collect();
            cells.join("  ").trim_end().to_owned()
        };
        f.write_str(&table.iter().map(line).collect::<Vec<_>>().join("\n"))?;

        self.problems.iter().try_for_each(|problem| write!(f, "\nproblem: {problem}"))?;
        self.notes.iter().try_for_each(|note| write!(f, "\nnote: {note}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the status of a service with the sound leader `n1`, and this member as `n2`.
    fn status_with(role: Role, recovery: Option<Recovery>, election_timeout_ms: u64) -> Status {
        let leader = maelstrom_admin::Status {
            role: Role::Leader,
            has_leader: true,
            is_fit: Some(true),
            cluster: Some(1),
            members: ["n1", "n2"].map(|name| (name.into(), Seat { is_voter: true, lag: Some(0) })).into(),
            ..Default::default()
        };
        let other = maelstrom_admin::Status {
            role,
            recovery,
            election_timeout_ms: Some(election_timeout_ms),
            ..leader.clone()
        };

        let report = |name: &str, member| Report {
            node: name.into(),
            node_ids: Vec::new(),
            host: name.to_owned(),
            started: 0,
            state: NodeState::Running,
            restarts: 0,
            disk_bytes: 0,
            takes_requests: true,
            member: Some(member),
        };
        Status::of(&Roll(vec![report("n1", leader), report("n2", other)]))
    }

    #[test]
    fn a_member_that_takes_no_part_is_a_problem_with_advice() {
        let waiting = |remaining_ms, is_disk_old| {
            Some(Recovery { awaited: vec!["n3".into()], remaining_ms, is_disk_old })
        };

        for (role, recovery, text) in [
            (Role::Recovering, waiting(Some(2_000), false), "n3 for 2 s more: start those members, or wait"),
            (Role::Recovering, waiting(None, true), "n3: start those members, or restore a backup"),
            (Role::Follower, waiting(None, true), "n2 has an old disk"),
            (Role::Diverged, None, "move its directory aside"),
            (Role::Other, None, "n2 takes no part"),
        ] {
            let status = status_with(role, recovery, 700);
            assert!(!status.is_healthy && status.problems[0].contains(text), "{status}");
        }
    }

    #[test]
    fn a_raised_election_timeout_is_only_a_note() {
        assert!(status_with(Role::Follower, None, 700).notes.is_empty());

        let status = status_with(Role::Follower, None, 2_800);
        assert!(status.is_healthy && status.to_string().contains("\nnote: n2 waits 2800 ms"), "{status}");
    }

    #[test]
    fn a_follower_that_is_far_behind_is_a_problem() {
        let problem = |lag| {
            let seat = Seat { is_voter: true, lag: Some(lag) };
            let silent = Row::silent(&"n2".into(), Some(&seat));

            Row { role: Standing::OfMember(Role::Follower), takes_requests: true, ..silent }
                .problem(Some(&seat))
        };

        assert_eq!(problem(3), None);
        assert_eq!(problem(5_000).as_deref(), Some("n2 is still catching up"));
    }
}
