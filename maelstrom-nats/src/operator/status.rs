//! What the command `status` shows: a row for each node, and what keeps the service from being healthy.

use std::{collections::BTreeSet, fmt};

use maelstrom::NodeId;
use maelstrom_admin::{Role, Seat};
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
                .filter(|row| expected.contains(&row.node))
                .filter_map(|row| row.problem(seat(&row.node))),
        );

        Self {
            is_healthy: problems.is_empty(),
            leader: roll.leader().map(|report| report.node.clone()),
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
        }
    }

    fn problem(&self, seat: Option<&Seat>) -> Option<String> {
        let problem = match self.role {
            Standing::NoAnswer => "does not answer",
            Standing::OfHost(NodeState::Down) => "has crashed, and waits for its restart: see its log",
            Standing::OfHost(NodeState::Stuck) => "does not answer its host",
            Standing::OfHost(NodeState::Unstarted | NodeState::Starting) => "is starting",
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

        self.problems.iter().try_for_each(|problem| write!(f, "\nproblem: {problem}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
