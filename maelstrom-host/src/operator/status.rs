//! The output of the command `status`: a row for each node, and the problems that keep the service from being
//! healthy.

use std::fmt;

use maelstrom::{NodeId, Result};
use maelstrom_admin::{CheckData, DataCheck, GetStatus, Recovery, Role};
use serde::Serialize;
use tokio::time::timeout;

use super::{Operator, STATUS_POLL_TIME};
use crate::{
    cli::console::escape,
    rules::{
        Checks, Health, OperatorView, Reports, Trust,
        copies::KeptCopy,
        disk::Size,
        report::{NodeState, Report},
    },
    transport::OperatorTransport,
};

const COLUMNS: [&str; 11] =
    ["NODE", "ROLE", "TERM", "LAG", "DATA", "STORED", "DISK", "FREE", "RESTARTS", "PROGRAM", "DATA-VERSION"];

#[derive(Serialize)]
pub(crate) struct Status {
    /// Whether there is no problem, so that one member can be stopped.
    pub(crate) is_healthy: bool,
    leader: Option<NodeId>,
    nodes: Vec<Row>,
    problems: Vec<String>,
    /// Notes for the operator that are not problems.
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
    stored_bytes: Option<u64>,
    disk_bytes: Option<u64>,
    free_bytes: Option<u64>,
    restarts: Option<u64>,
    takes_requests: bool,
    election_timeout_ms: Option<u64>,
    recovery: Option<Recovery>,
    program: Option<String>,
    program_version: Option<u32>,
    data_version: Option<u32>,
    /// The authorities that its host trusts.
    authorities: Option<Vec<String>>,
    /// The copies of the node's data that were kept before migrations.
    copies: Option<Vec<KeptCopy>>,
}

/// A node's state as `status` shows it: the most specific of its role as a member and the state of its process.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Standing {
    NoAnswer,
    #[serde(untagged)]
    OfMember(Role),
    #[serde(untagged)]
    OfHost(NodeState),
}

impl<T: OperatorTransport> Operator<T> {
    pub(crate) async fn status(&self) -> Result<Status> {
        let mut reports = self.poll_status().await?;
        let mut checks = Checks::new();

        // One after the other, so that a majority is never busy.
        for node in Health::to_check(&reports) {
            let Some(check) = self.check_data(&node).await else {
                // The check failed. Poll again, since the host's report says why.
                reports = self.poll_status().await?;
                break;
            };
            checks.insert(node, check);
        }

        // A check has also counted the entries that the member's program can't change.
        if !checks.is_empty() {
            let later = self.poll_status().await?;

            for report in &mut reports.0 {
                if let Some(later) = later.of(&report.node) {
                    report.unwritable.clone_from(&later.unwritable);
                }
            }
        }

        let view = OperatorView { checks, links: self.transport.links(), trust: self.transport.trust() };
        Ok(Status::of(&reports, &Health::of(&reports, Some(&view))))
    }

    /// Asks a member to check whether it can start the service on the current data. A check may take long, so the member first has
    /// to answer a status request promptly.
    async fn check_data(&self, node: &NodeId) -> Option<DataCheck> {
        timeout(self.lengthen(STATUS_POLL_TIME), self.call(node, &GetStatus {})).await.ok()?.ok()?;
        self.call(node, &CheckData {}).await.ok()
    }
}

impl Status {
    fn of(reports: &Reports, health: &Health) -> Self {
        let expected = reports.expected();
        let silent = expected.iter().filter(|name| reports.of(name).is_none());

        let mut nodes: Vec<Row> =
            reports.0.iter().map(|report| Row::of(reports, &report.node, Some(report))).collect();
        nodes.extend(silent.map(|name| Row::of(reports, name, None)));
        nodes.sort_by(|a, b| a.node.cmp(&b.node));

        Self {
            is_healthy: health.problems.is_empty(),
            leader: reports.leader().map(|report| report.node.clone()),
            nodes,
            problems: health.problems.iter().map(|problem| escape(&problem.to_string())).collect(),
            notes: health.notes.iter().map(|note| escape(&note.to_string())).collect(),
        }
    }
}

impl Row {
    fn of(reports: &Reports, node: &NodeId, report: Option<&Report>) -> Self {
        let member = report.and_then(|report| report.member.as_ref());
        let program = report.and_then(Report::program);
        let standing = |report: &Report| {
            reports.role_of(report).map_or(Standing::OfHost(report.state), Standing::OfMember)
        };

        Self {
            node: node.clone(),
            role: report.map_or(Standing::NoAnswer, standing),
            term: member.map(|member| member.term),
            lag: reports.lag_of(node),
            data_bytes: member.map(|member| member.data_bytes),
            stored_bytes: report.and_then(|report| report.storage.as_ref()).map(|state| state.stored_bytes),
            disk_bytes: report.map(|report| report.disk_bytes),
            free_bytes: report.and_then(|report| report.space).map(|space| space.free_bytes),
            restarts: report.map(|report| report.restarts),
            takes_requests: report.is_some_and(|report| report.takes_requests),
            election_timeout_ms: member.map(|member| member.election_timeout_ms),
            recovery: member.and_then(|member| member.recovery.clone()),
            program: program.map(|program| program.name.clone()),
            program_version: program.map(|program| program.version),
            data_version: member.map(|member| member.data_version),
            authorities: report.and_then(Trust::of).map(|trust| trust.authorities.clone()),
            copies: report.map(|report| report.copies.clone()),
        }
    }

    fn cells(&self) -> [String; COLUMNS.len()] {
        let cell = |value: Option<u64>, show: fn(u64) -> String| value.map_or_else(|| "-".to_owned(), show);
        let number = |value| cell(value, |number| number.to_string());
        let size = |value| cell(value, |bytes| Size(bytes).to_string());
        let role = serde_json::json!(self.role).as_str().unwrap_or_default().replace('_', " ");

        let program = self.program.as_ref().zip(self.program_version);
        let program = program.map_or_else(|| "-".to_owned(), |(name, version)| format!("{name}@{version}"));

        [
            self.node.to_string(),
            role,
            number(self.term),
            number(self.lag),
            size(self.data_bytes),
            size(self.stored_bytes),
            size(self.disk_bytes),
            size(self.free_bytes),
            number(self.restarts),
            program,
            number(self.data_version.map(u64::from)),
        ]
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut table = vec![COLUMNS.map(str::to_owned)];
        table.extend(self.nodes.iter().map(Row::cells));
        let width = |column: usize| table.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);

        let line = |row: &[String; COLUMNS.len()]| {
            let cells: Vec<String> =
                row.iter().enumerate().map(|(column, cell)| format!("{cell:0$}", width(column))).collect();
            cells.join("  ").trim_end().to_owned()
        };
        f.write_str(&table.iter().map(line).collect::<Vec<_>>().join("\n"))?;

        self.problems.iter().try_for_each(|problem| write!(f, "\nproblem: {problem}"))?;
        self.notes.iter().try_for_each(|note| write!(f, "\nnote: {note}"))
    }
}
