//! The debugger's URL queries, such as `?at=3&cut=0.2&step=1`, which name a point and an action there.

use std::{
    collections::{BTreeMap, BTreeSet},
    str::FromStr,
};

use maelstrom_check::__private::CompactCollect;

use super::tree::{PointId, Tree};
use crate::{base::http::percent_decoded, model_check::NodeIndex};

pub(super) struct Query {
    pub(super) place: Place,
    /// The command to execute. With `None`, the page only shows `place`.
    pub(super) command: Option<Command>,
}

/// The user's position in the debugger: a point in the tree of steps, and the links that are cut. It is all encoded in the URL,
/// so the browser's history works.
#[derive(Clone)]
pub(super) struct Place {
    pub(super) at: PointId,
    /// The nodes whose messages are lost after each step.
    pub(super) isolated: BTreeSet<NodeIndex>,
    /// The point at which the partition of the timed run has healed.
    pub(super) healed: Option<PointId>,
    /// Whether the page shows a recovery after the point. A recovery is not a point in the tree, since no step can follow it.
    pub(super) is_recovered: bool,
    /// Whether the page shows the end of the test's [timed run](super::test_run::TestRun::Timed) instead of the point.
    pub(super) shows_timed_run: bool,
}

pub(super) enum Command {
    /// Make the choice at this position among the possible ones.
    Choose(usize),
    /// Only apply a change of the isolated nodes.
    Reconnect,
    /// End the run with a recovery.
    Recover,
    /// Make this many steps of the test's run, from the first point on.
    FollowTestRun(usize),
    ContinueAtRandom {
        seed: u64,
        steps: usize,
    },
    /// Send a request, which is given as JSON.
    Request {
        node: String,
        body: String,
    },
}

struct Parameters<'q>(BTreeMap<&'q str, String>);

impl Query {
    /// Parses the query string of a URL. Ignores unknown and malformed parameters.
    pub(super) fn parse(query: &str, tree: &Tree) -> Self {
        let parameters = Parameters::parse(query);

        let at = parameters.get("at").and_then(|number| tree.find(number)).unwrap_or(PointId::ROOT);
        let isolated: String = parameters.get("cut").unwrap_or_default();
        let isolated = isolated.split('.').filter_map(|node| node.parse::<u16>().ok());
        let isolated = isolated.map(|node| NodeIndex::new(node.into())).collect();
        let healed = parameters.get("healed").and_then(|number| tree.find(number));
        let is_recovered = parameters.0.contains_key("recovered");
        let shows_timed_run = parameters.0.contains_key("timed");

        let place = Place { at, isolated, healed, is_recovered, shows_timed_run };
        Self { place, command: parameters.command() }
    }
}

impl Place {
    pub(super) fn new(at: PointId) -> Self {
        Self { at, isolated: BTreeSet::new(), healed: None, is_recovered: false, shows_timed_run: false }
    }

    pub(super) fn address(&self) -> String {
        let recovered = if self.is_recovered { "&recovered=1" } else { "" };
        format!("{}{recovered}", self.address_of(self.at))
    }

    /// Returns the address of another point, with the same links cut.
    pub(super) fn address_of(&self, at: PointId) -> String {
        let isolated: Vec<String> = self.isolated.iter().map(|node| node.index().to_string()).collect();
        let healed = self.healed.map_or_default(|point| format!("&healed={point}"));
        format!("?at={at}&cut={}{healed}", isolated.join("."))
    }

    pub(super) fn address_to_choose(&self, position: usize) -> String {
        format!("{}&step={position}", self.address())
    }

    /// Returns the address that isolates a node, or connects it again.
    pub(super) fn address_to_toggle(&self, node: NodeIndex) -> String {
        let toggled = Self { isolated: &self.isolated ^ &BTreeSet::from([node]), ..*self };
        format!("{}&connect=1", toggled.address())
    }

    pub(super) fn address_to_heal(&self) -> String {
        Self { healed: Some(self.at), ..self.clone() }.address()
    }

    pub(super) fn address_to_recover(&self) -> String {
        format!("{}&recover=1", self.address())
    }

    pub(super) fn address_to_follow(&self, steps: usize) -> String {
        format!("{}&follow={steps}", self.address_of(self.at))
    }

    pub(super) fn address_of_timed_run(&self) -> String {
        format!("{}&timed=1", self.address_of(self.at))
    }

    pub(super) fn address_to_continue(&self, seed: usize, steps: usize) -> String {
        format!("{}&seed={seed}&steps={steps}", self.address())
    }
}

impl<'q> Parameters<'q> {
    fn parse(query: &'q str) -> Self {
        let decode = |pair: &'q str| {
            let (name, value) = pair.split_once('=')?;
            Some((name, String::from_utf8(percent_decoded(value)?).ok()?))
        };
        Self(query.trim_start_matches('?').split('&').filter_map(decode).compact_collect())
    }

    fn get<T: FromStr>(&self, name: &str) -> Option<T> {
        self.0.get(name)?.parse().ok()
    }

    fn command(&self) -> Option<Command> {
        if let Some(position) = self.get("step") {
            Some(Command::Choose(position))
        } else if self.0.contains_key("connect") {
            Some(Command::Reconnect)
        } else if self.0.contains_key("recover") {
            Some(Command::Recover)
        } else if let Some(steps) = self.get("follow") {
            Some(Command::FollowTestRun(steps))
        } else if let Some(seed) = self.get("seed") {
            Some(Command::ContinueAtRandom { seed, steps: self.get("steps")? })
        } else {
            Some(Command::Request { node: self.get("node")?, body: self.get("request")? })
        }
    }
}
