//! The Prometheus metrics of a host. A scrape reads only what the host has recorded, so it never reaches the
//! node.

mod disk;
mod requests;
mod site;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use maelstrom::Result;
use maelstrom_admin::{Role, Status};
use prometheus::{
    Histogram, HistogramOpts, IntCounter, Opts, Registry,
    core::{AtomicU64, Collector, GenericGauge, GenericGaugeVec},
};
use serde::Deserialize;
use tracing::info;

pub(super) use self::requests::RequestMetrics;
use self::{disk::DiskMetrics, site::MetricsSite};
use super::HostConfig;
use crate::{
    http_server::{OwnNames, Server},
    rules::{STATUS_POLL_INTERVAL, Trust, report::Report},
};

/// The maximum number of connections to the metrics port, so that scrapers can't use up the host's file descriptors.
const MAX_CONNECTIONS: usize = 64;
/// The histogram buckets for durations, in seconds. They range from a fast sync to a long poll.
const BUCKETS: [f64; 15] =
    [0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0, 60.0];
/// How long problems have to last before the gauge shows them. A shorter problem may only come from another host's outdated
/// report.
const LASTING_TIME: Duration = STATUS_POLL_INTERVAL.saturating_mul(5);
const NO_LABELS: &[&str] = &[];

type Gauge = GenericGauge<AtomicU64>;
/// A vector of gauges. Unlike a single gauge, it can have no value.
type Gauges = GenericGaugeVec<AtomicU64>;

pub(super) struct Metrics {
    registry: Registry,
    healthy: Gauge,
    problems: Gauge,
    last_without_problem: Instant,
    authorities: Gauges,
    restarts: IntCounter,
    disk_bytes: Gauge,
    disk: DiskMetrics,
    servers: Gauges,
    certificates: Gauges,
    syncs: Histogram,
    failing_timers: Gauges,
    role: Gauges,
    term: Gauges,
    lag: Gauges,
    follower_lag: Gauges,
    data_bytes: Gauges,
    leader_changes: IntCounter,
    /// The latest term in which the member has known a leader.
    led_term: Option<u64>,
}

impl Metrics {
    pub(super) fn serve(service: &str, config: &HostConfig) -> Result<Self> {
        let metrics = Self::new(service, &config.id);

        for address in &config.metrics {
            let names = OwnNames { address: address.clone(), listed: config.listed_name.clone() };
            let site =
                MetricsSite { registry: metrics.registry.clone(), verdicts: config.verdicts.clone(), names };
            let server = Server::bind(address, MAX_CONNECTIONS)?;

            info!("the metrics are at http://{}/metrics", server.address);
            tokio::spawn(async move { server.serve(Arc::new(site)).await });
        }
        Ok(metrics)
    }

    fn new(service: &str, node: &str) -> Self {
        let labels = [("service".to_owned(), service.to_owned()), ("node".to_owned(), node.to_owned())];
        let registry =
            Registry::new_custom(Some("maelstrom".to_owned()), Some(labels.into())).expect("it has a prefix");

        let gauge = |name, help| register(&registry, Gauge::new(name, help));
        let gauges = |name, labels, help| register(&registry, Gauges::new(Opts::new(name, help), labels));
        let counter = |name, help| register(&registry, IntCounter::new(name, help));
        let syncs = durations("sync_duration_seconds", "Time to write and sync a batch of changes.");

        Self {
            healthy: gauge("healthy", "Whether a request to this host can succeed."),
            problems: gauge(
                "problems",
                "Problems of the service that this host sees, by the rules of status.",
            ),
            authorities: gauges("trusted_authorities", NO_LABELS, "Authorities whose keys the host accepts."),
            restarts: counter("restarts_total", "Restarts of the node by this host."),
            disk_bytes: gauge("disk_bytes", "Size of the data directory."),
            disk: DiskMetrics::new(&registry),
            syncs: register(&registry, Histogram::with_opts(syncs)),
            role: gauges("role", &["role"][..], "1 for the member's present role."),
            servers: gauges("nats_servers", &["state"], "NATS servers that the host was given, if several."),
            certificates: gauges(
                "certificate_remaining_seconds",
                &["holder"],
                "Time until a certificate in use expires.",
            ),
            failing_timers: gauges(
                "failing_timers",
                &["event"],
                "Durable timers that wait for a retry, or are suspended.",
            ),
            term: gauges("term", NO_LABELS, "Latest term that the member knows."),
            lag: gauges(
                "lag_entries",
                NO_LABELS,
                "Committed entries that the member has heard of, and not applied.",
            ),
            follower_lag: gauges(
                "follower_lag_entries",
                &["follower"],
                "Committed entries that a follower of this leader lacks.",
            ),
            data_bytes: gauges("data_bytes", NO_LABELS, "Size of the member's copy of the service's data."),
            leader_changes: counter(
                "leader_changes_total",
                "Elected leaders that this host has seen after its first.",
            ),
            led_term: None,
            last_without_problem: Instant::now(),
            registry,
        }
    }

    pub(super) fn of_requests(&self) -> RequestMetrics {
        RequestMetrics::new(&self.registry)
    }

    /// Updates the metrics from the host's report. Scrapes run on the same thread, so none sees a partial update.
    pub(super) fn update(&mut self, report: &Report, is_healthy: bool, problems: usize) {
        self.healthy.set(is_healthy.into());
        self.restarts.inc_by(report.restarts - self.restarts.get());
        self.disk_bytes.set(report.disk_bytes);
        self.disk.update(report);

        if problems == 0 {
            self.last_without_problem = Instant::now();
        }
        self.problems.set(if self.last_without_problem.elapsed() > LASTING_TIME {
            problems as u64
        } else {
            0
        });

        if let Some(servers) = &report.servers {
            let counts = [
                ("usable", servers.usable()),
                ("down", servers.down.len()),
                ("cut_off", servers.cut_off.len()),
            ];

            for (state, count) in counts {
                self.servers.with_label_values(&[state]).set(count as u64);
            }
        }

        if let Some(trust) = Trust::of(report) {
            self.authorities.with_label_values(NO_LABELS).set(trust.authorities.len() as u64);
        }

        self.certificates.reset();
        for (holder, remaining_s) in report.network.iter().flat_map(|network| &network.certificates) {
            self.certificates.with_label_values(&[holder]).set(*remaining_s);
        }

        self.failing_timers.reset();
        for timers in &report.failing_timers {
            self.failing_timers.with_label_values(&[&timers.event]).add(timers.count);
        }

        // A member that is down must not go on looking like the leader.
        for gauges in [&self.role, &self.term, &self.lag, &self.follower_lag, &self.data_bytes] {
            gauges.reset();
        }
        if let Some(member) = &report.member {
            self.update_member(&report.node, member);
        }
    }

    /// Records the sync durations in `body`, which is the body of a message from the node's runtime.
    pub(super) fn add_sync_times(&self, body: &str) -> Result<()> {
        #[derive(Deserialize)]
        struct SyncTimes {
            seconds: Vec<f64>,
        }

        for time in serde_json::from_str::<SyncTimes>(body)?.seconds {
            self.syncs.observe(time);
        }
        Ok(())
    }

    fn update_member(&mut self, id: &str, member: &Status) {
        // A sum of the leaders is then 0, and not missing.
        self.role.with_label_values(&[Role::Leader.to_string()]).set(0);
        self.role.with_label_values(&[member.role.to_string()]).set(1);

        self.term.with_label_values(NO_LABELS).set(member.term);
        self.lag.with_label_values(NO_LABELS).set(member.lag);
        self.data_bytes.with_label_values(NO_LABELS).set(member.data_bytes);

        for (follower, seat) in member.members.iter().filter(|(name, _)| name.as_str() != id) {
            if let Some(lag) = seat.lag {
                self.follower_lag.with_label_values(&[follower.as_str()]).set(lag);
            }
        }

        if member.has_leader && self.led_term.replace(member.term).is_some_and(|term| term != member.term) {
            self.leader_changes.inc();
        }
    }
}

fn durations(name: &str, help: &str) -> HistogramOpts {
    HistogramOpts::new(name, help).buckets(BUCKETS.into())
}

fn register<C: Collector + Clone + 'static>(registry: &Registry, collector: prometheus::Result<C>) -> C {
    let collector = collector.expect("the names are valid");

    registry.register(Box::new(collector.clone())).expect("the names differ");
    collector
}
