//! Reports what a model check has covered exhaustively, by samples, or not at all.
//!
//! Whatever the search tries with only one value, such as the jitter of a timer, is listed as sampled.

pub(super) mod changes;
mod domain;
pub(super) mod versions;

use std::fmt;

pub(super) use self::domain::EnumeratedOperations;
use super::{Address, StateSpace, histories::MAX_TIMEOUTS, messages::Message};
use crate::{harness::checker::format::count, model_check::trace::WarmUp};

/// The services that choose among several legal answers.
const CHOOSING_SERVICES: [&str; 2] = ["seq-kv", "lww-kv"];

#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    exhaustive: Vec<String>,
    sampled: Vec<String>,
    not_checked: Vec<String>,
    domain: EnumeratedOperations,
}

/// The numbers of sampled client scripts in a search, and whether it enumerates scripts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ScriptCount {
    pub(super) samples: usize,
    pub(super) begun_samples: usize,
    pub(super) complete_samples: usize,
    pub(super) is_enumerated: bool,
}

/// The evidence that merging node states with equal fingerprints has hidden no behaviour.
#[derive(Clone, Copy, Debug)]
pub(super) enum Audit {
    /// The search was repeated without merging, and found this many states.
    Unmerged { states: usize },
    /// This many merges were probed: all, unless the fingerprints are exact or the search is incomplete.
    Probed { merges: usize },
}

impl Coverage {
    /// Describes the coverage of a search. Unless `is_exhaustive` is set, all that the search has tried counts as sampled.
    pub(super) fn new(
        space: &StateSpace,
        scripts: ScriptCount,
        has_unverified_debug: bool,
        domain: EnumeratedOperations,
        is_exhaustive: bool,
    ) -> Self {
        let mut coverage = Self { domain, ..Self::default() };

        coverage.add_warm_up(space);
        coverage.add_model(space);
        coverage.add_interleavings(space);
        coverage.add_roles(space);
        coverage.add_links(space);
        coverage.add_restarts(space);
        coverage.add_scripts(space, scripts);
        coverage.add_scenarios(space);
        coverage.add_choices(space);
        coverage.add_time(space);
        coverage.add_properties(space);

        if has_unverified_debug {
            coverage
                .sampled
                .push("whether `Debug` shows all state (an exact fingerprint settles that)".to_owned());
        }
        if !is_exhaustive {
            coverage.sampled.splice(..0, coverage.exhaustive.drain(..));
        }
        coverage
    }

    pub(super) fn add_unfinished_search_with_one_clock(&mut self) {
        self.add_gap(
            "some orders with one clock, although a node reads its clock (`synchronized_clocks` tries all)",
        );
    }

    /// Records the smaller bounds that an incomplete search has still covered exhaustively.
    pub(super) fn set_smaller_bounds(&mut self, bounds: &str) {
        self.exhaustive = vec![format!("every order within these smaller bounds: {bounds}")];
    }

    fn add_gap(&mut self, text: impl Into<String>) {
        self.not_checked.push(text.into());
    }

    fn add_warm_up(&mut self, space: &StateSpace) {
        if let Some(WarmUp { time, seed }) = space.rules.warm_up {
            let millis = time.as_millis();
            let (sample, name) = match &space.setup.warm_up_script {
                None => (format!("one warm-up of {millis} ms"), "warm-up"),
                Some(_) if time.is_zero() => ("one order of the setup".to_owned(), "setup"),
                Some(_) => {
                    (format!("one order of the setup and a warm-up of {millis} ms"), "setup and the warm-up")
                }
            };

            self.sampled.push(format!("{sample}, with seed {seed}"));
            self.add_gap(format!("operations, faults and other orders during the {name}"));
        }
    }

    fn add_model(&mut self, space: &StateSpace) {
        for f in &space.setup.outside_model {
            self.add_gap(format!("the replies to `{f}`, which is outside the model"));
        }
    }

    fn add_interleavings(&mut self, space: &StateSpace) {
        let bounds = space.setup.bounds;
        let mut excluded = Vec::new();
        let links = if space.network.has_ordered_links { " across ordered links" } else { "" };
        self.exhaustive.push(format!("the order of message deliveries{links}"));

        for (bound, noun) in [
            (bounds.timers, "timer"),
            (bounds.kills, "kill"),
            (bounds.losses, "lost message"),
            (bounds.duplicates, "duplicated message"),
        ] {
            match bound {
                0 => excluded.push(format!("{noun}s")),
                _ => self.exhaustive.push(format!("up to {}", count(usize::from(bound), noun))),
            }
        }
        excluded.extend(self.add_changes(space));

        if !excluded.is_empty() {
            self.add_gap(format!("{} (bound 0)", excluded.join(", ")));
        }
        self.add_gap("partitions, pauses and clock jumps as such");
    }

    fn add_links(&mut self, space: &StateSpace) {
        if space.network.has_ordered_links {
            self.add_gap("messages that overtake each other on a link");
        }
    }

    fn add_restarts(&mut self, space: &StateSpace) {
        if !space.servers.has_restarts() {
            return;
        }
        self.sampled.push("one downtime of each restart".to_owned());

        if space.servers.has_observed(|node| node.has_stored_and_sent) {
            let gap = if space.setup.bounds.kills > 0 {
                "a kill between the writes and the messages of several steps at once"
            } else {
                "a restart between a write and the messages that wait for it (bound `kills`)"
            };
            self.add_gap(gap);

            // Here a node stores its running time only when such a timer changes.
            if space.setup.bounds.timers > 0 {
                self.sampled.push("one remaining delay of any durable timer after a restart".to_owned());
            }
        }
    }

    fn add_scenarios(&mut self, space: &StateSpace) {
        if !space.clients.histories.has_scenarios() {
            return;
        }

        self.add_gap(format!(
            "a scenario's timeouts while a reply can still come, beyond {MAX_TIMEOUTS} in a trace, or that `?` passes on"
        ));
        if let Some(error) = &space.verdicts.evidence.scenario_error {
            self.add_gap(format!("the rest of a scenario in the traces in which an error stops it {error}"));
        }
    }

    fn add_scripts(&mut self, space: &StateSpace, scripts: ScriptCount) {
        let setup = &space.setup;
        let operations = count(setup.bounds.operations, "operation");

        if scripts.is_enumerated {
            let domain = setup.test.first_domain(setup.oracle);
            let part = if domain.is_some_and(|domain| domain.is_whole) { "" } else { " from a small domain" };
            let concurrency = setup.bounds.concurrency.min(setup.bounds.operations);
            let clients = count(setup.clients_per_node().min(setup.bounds.operations), "client");

            self.exhaustive
                .push(format!("client scripts of up to {operations}{part}, {concurrency} at a time, by up to {clients} per node"));
        }
        if space.clients.histories.has_skipped_error_data() {
            self.add_gap("the data of errors other than 20 to 22, in calls during which another call ends");
        }
        if scripts.samples > 0 {
            let scripts = count(scripts.begun_samples, "random client script");
            self.sampled.push(format!("{scripts} of up to {operations}"));
        }
    }

    fn add_choices(&mut self, space: &StateSpace) {
        for service in CHOOSING_SERVICES {
            let mut requests = space.messages.iter().filter(|message| message.dest == Address::Services);
            if requests.any(|request| request.label().dest == service) {
                let until = if space.has_recoveries() { " before a recovery" } else { "" };
                self.exhaustive.push(format!("the answers of {service}{until}"));
            }
        }

        let bounds = space.setup.bounds;
        let has_services = space.messages.iter().any(|message| message.dest == Address::Services);
        if has_services && (bounds.losses > 0 || bounds.duplicates > 0) {
            self.add_gap("lost and duplicated messages of services");
        }

        if space.servers.has_observed(|node| node.may_have_jitter) {
            self.sampled.push("1 value of each jitter of a timer or a backoff".to_owned());
        }
        if space.verdicts.evidence.has_drawing_scenario {
            self.sampled.push("1 outcome of each cluster.rng() draw in a scenario".to_owned());
        }
        if space.servers.has_observed(|node| node.has_drawn) {
            let outcomes = count(bounds.outcomes.into(), "outcome");
            self.sampled.push(format!("{outcomes} of each ctx.rng() draw or ULID, or of intercepted entropy, such as the order of a \
                 `HashMap` (bound `outcomes`)"));
        }
    }

    fn add_properties(&mut self, space: &StateSpace) {
        let setup = &space.setup;

        if !setup.properties.is_empty() && setup.bounds.kills > 0 {
            self.add_gap("properties while a killed node stays down");
        }
        if let Some(quiet) = setup.test.config.quiet_time() {
            let until = quiet.until;
            self.add_gap(format!(
                "traffic later than {until:?} after a trace, or to nodes that are no members"
            ));
        }
        if let Some(ended) = space.verdicts.early_ends.describe("trace") {
            self.add_gap(format!("the rest after {ended}"));
        }
        if space.properties.monitor.sees_cluster() {
            self.add_gap("properties while writes wait for their sync");
        }
    }

    fn add_time(&mut self, space: &StateSpace) {
        if space.has_recoveries() {
            self.sampled.push("one schedule per recovery".to_owned());

            if !space.recovery.has_earlier_reply && space.messages.iter().any(Message::is_call) {
                self.add_gap(
                    "other orders of any reply, since none came before a recovery (bounds `timers` and `after`)",
                );
            }
        }
        if space.servers.has_observed(|node| node.has_continued) {
            self.add_gap("messages and kills before a task without a delay, an injected event or the sending of gossip");
        }
        if space.setup.bounds.timers > 0
            || space.verdicts.evidence.has_timing_scenario
            || space.servers.has_observed(|node| node.has_read_clock)
        {
            self.add_gap("time that passes while no timer fires");
        }
        if let Some(transit) = space.setup.max_transit() {
            self.add_gap(format!(
                "messages that take longer than {transit:?} (`max_delay`, latency and faults)"
            ));
            self.add_gap("the delay of a message in the timers and clock readings that it causes");

            if space.servers.has_observed(|node| node.has_read_clock) {
                self.add_gap("a step that reads the clock just before a timer is due");
            }
        }
        if space.rules.has_synchronized_clocks {
            self.add_gap("clock drift");
        }
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows = [
            ("exhaustive", &self.exhaustive),
            ("sampled", &self.sampled),
            ("not checked", &self.not_checked),
        ];

        for (heading, items) in rows {
            let text = if items.is_empty() { "nothing".to_owned() } else { items.join("; ") };
            write!(f, "\n  {heading:<12} {text}")?;
        }
        self.domain.fmt(f)
    }
}
