//! Generated faults of either transport under open long polls. `SEED=N` repeats an order of faults.
//!
//! - Once clients have gone unserved for longer than a failover, `status` and the gateway's `/healthz` and `/readyz` fail.
//! - A lasting fault that fails `status` also shows in the metric behind its alert.
//! - After each repair they succeed again, with no restart of a host or of the gateway.
//! - Each poll ends. No job is taken twice, and none is lost unless a caller is told that it may be.

mod direct;
mod nats;

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    env,
    fmt::Debug,
    mem::take,
    time::{Duration, Instant},
};

use futures_util::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
use maelstrom::{DurableMap, Error, Handle, Result};
use serde_json::{Value, json};
use tokio::{
    join, select,
    time::{interval, sleep},
};

use self::{direct::Hosts, nats::Servers};
use crate::{
    any_client::Client,
    curl::{curl, status_of},
    gateway::Gateway,
    network::{Network, Transport},
    nodes,
    service::Service,
    support::{WAIT_TIMEOUT, free_port, until},
};

trials![
    three_members_on_three_servers,
    a_single_node_on_one_server,
    three_members_without_a_server: direct,
    soak_each_layout_in_a_random_order,
    soak_three_members_in_a_random_order: direct,
];

/// The time allowed for a failover, with a margin for a busy machine.
const FAILOVER: Duration = Duration::from_secs(12);
/// How long a poll may stay open after its job has come. The gateway's own timeout is twice this.
const POLL_END: Duration = Duration::from_secs(60);
const FOR_EVER: Duration = Duration::from_secs(3_600);
const PAUSE: Duration = Duration::from_millis(500);
const POLLS: [Poll; 3] = [Poll::Typed, Poll::Http { has_key: true }, Poll::Http { has_key: false }];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Poll {
    Typed,
    Http { has_key: bool },
}

#[derive(Default)]
pub(crate) struct Jobs {
    /// By round, from the time when its jobs are posted.
    taken: DurableMap<usize, usize>,
    polls: BTreeMap<usize, usize>,
}

#[maelstrom::node(atomic, durable(taken), volatile(polls))]
impl Jobs {
    #[rpc(reply(taken))]
    fn post(&mut self, round: usize) -> usize {
        *self.taken.entry(round).or_default()
    }

    #[rpc(reply(job))]
    async fn take(node: &Handle<Self>, round: usize) -> usize {
        node.with(|node| *node.polls.entry(round).or_default() += 1);
        node.until(FOR_EVER, move |node| node.taken.contains_key(&round)).await;

        node.with(|node| {
            let job = node.post(round);
            node.taken.insert(round, job + 1);
            job
        })
    }

    #[rpc(reply(count))]
    fn count_polls(&self, round: usize) -> usize {
        self.polls.get(&round).copied().unwrap_or_default()
    }
}

/// What the faults of a transport act on.
trait Faults {
    type Fault: Copy + Debug + 'static;
    const ALL: &[Self::Fault];
    const MIN_OUTAGES: usize;

    fn lasts(fault: Self::Fault) -> bool;

    fn is_of_one_client(_: Self::Fault) -> bool {
        false
    }

    fn begin(&mut self, fault: Self::Fault, random: &mut fastrand::Rng);

    fn repair(&mut self, fault: Self::Fault);
}

/// A service, and all who call it.
struct Site {
    service: Service,
    gateway: Gateway,
    client: Client<Jobs>,
    last_served: Cell<Instant>,
}

async fn three_members_on_three_servers() {
    run_over_nats("outages-of-three", 3, true, 1).await;
}

async fn a_single_node_on_one_server() {
    run_over_nats("outages-of-one", 1, false, 2).await;
}

async fn soak_each_layout_in_a_random_order() {
    let layouts = [(1, false), (1, true), (3, false), (3, true)];

    join_all(layouts.map(async |(servers, is_replicated)| {
        run_over_nats(
            &format!("outages-{servers}-{is_replicated}"),
            servers,
            is_replicated,
            fastrand::u64(..),
        )
        .await;
    }))
    .await;
}

async fn three_members_without_a_server() {
    run_directly("outages", 3).await;
}

async fn soak_three_members_in_a_random_order() {
    run_directly("random-outages", fastrand::u64(..)).await;
}

async fn run_over_nats(name: &str, server_count: usize, is_replicated: bool, seed: u64) {
    let servers = Servers::start(name, server_count);
    let site = Site::start(servers.service(), is_replicated).await;

    run(name, &site, servers, is_replicated, seed).await;
}

async fn run_directly(name: &str, seed: u64) {
    let network = Network::start(Transport::Direct, name);
    let mut site = Site::start(Service::from(&network), true).await;

    let hosts = Hosts { running: take(&mut site.service.hosts), service: &site.service };
    run(name, &site, hosts, true, seed).await;
}

async fn run<F: Faults>(name: &str, site: &Site, mut target: F, is_replicated: bool, seed: u64) {
    let seed = env::var("SEED").map_or(seed, |seed| seed.parse().unwrap());
    let mut random = fastrand::Rng::with_seed(seed);
    let mut faults = F::ALL.to_vec();
    random.shuffle(&mut faults);

    let mut outages = 0;

    let rounds = async {
        for (round, fault) in faults.into_iter().enumerate() {
            let case = format!("{name}, seed {seed}, round {round}, {fault:?}");
            let ended = Cell::new(0);
            let polls =
                join_all(POLLS.map(|poll| site.poll(poll, round).inspect(|_| ended.set(ended.get() + 1))));

            let disturbance = async {
                site.until_polled(round, &ended).await;
                let repeated = POLLS.iter().filter(|poll| poll.is_repeated(is_replicated)).count();
                assert!(POLLS.len() - ended.get() >= repeated, "{case}: too few polls are open at the fault");

                let began = Instant::now();

                target.begin(fault, &mut random);
                if F::lasts(fault) {
                    outages += usize::from(site.watch(F::is_of_one_client(fault), &case).await);
                    site.check_alert(&case).await;
                    target.repair(fault);
                }

                site.until_recovered(F::is_of_one_client(fault), &case).await;
                site.post(round).await;
                (began.elapsed(), Instant::now())
            };
            let (outcomes, (length, posted)) = join!(polls, disturbance);
            assert!(posted.elapsed() < POLL_END, "{case}: a poll has waited for its timeout: {outcomes:?}");

            for (poll, outcome) in POLLS.into_iter().zip(&outcomes) {
                assert!(
                    outcome.is_ok() || !poll.is_repeated(is_replicated) || length > FAILOVER,
                    "{case}: {poll:?}: {outcome:?}"
                );
            }
            check_jobs(&outcomes, site.post(round).await, &case);
        }
    };

    select! {
        () = rounds => {}
        () = site.keep_calling() => unreachable!(),
    }
    assert!(outages >= F::MIN_OUTAGES, "{name}, seed {seed}: only {outages} faults have caused an outage");
}

fn check_jobs(outcomes: &[Result<usize>], taken: usize, case: &str) {
    let jobs: Vec<_> = outcomes.iter().flatten().collect();
    let unknown = outcomes.iter().filter(|it| it.as_ref().is_err_and(|error| !error.is_definite())).count();

    assert_eq!(BTreeSet::from_iter(&jobs).len(), jobs.len(), "{case}: {outcomes:?}");
    assert!((jobs.len()..=jobs.len() + unknown).contains(&taken), "{case}: {taken} are taken: {outcomes:?}");
}

impl Poll {
    fn is_repeated(self, is_replicated: bool) -> bool {
        is_replicated || self == Self::Http { has_key: true }
    }
}

impl Site {
    async fn start(mut service: Service, is_replicated: bool) -> Self {
        service.metrics_ports.insert("n1", free_port());

        if is_replicated {
            service.variables.insert(nodes::VARIABLE, "jobs".to_owned());
            service.start_three();
            service.init().await;
        } else {
            service.variables.insert(nodes::VARIABLE, "bare-jobs".to_owned());
            service.start("n1", "n1");
            service.until_healthy().await;
        }

        let gateway = Gateway::start(&service).await;
        let client = Client::of(&service).await;
        Self { service, gateway, client, last_served: Cell::new(Instant::now()) }
    }

    /// A call that hangs does not hold up the next.
    async fn keep_calling(&self) {
        let arguments = ["--data", r#"{"round": 0}"#, "--max-time", "6"];
        let mut calls = FuturesUnordered::new();
        let mut ticks = interval(PAUSE);

        loop {
            select! {
                _ = ticks.tick() => calls.push(status_of(self.gateway.port, "/count_polls", &arguments)),
                Some(200) = calls.next() => self.last_served.set(Instant::now()),
            }
        }
    }

    /// Returns whether a lasting fault is an outage.
    async fn watch(&self, is_of_one_client: bool, case: &str) -> bool {
        // On a busy machine, the calls before the fault may have been too slow to count.
        let began = Instant::now();
        self.last_served.set(began);

        // A health that comes and goes shows only in several checks.
        while self.last_served.get().elapsed() < FAILOVER + FAILOVER / 3 {
            if self.last_served.get() > began + FAILOVER / 2 {
                return false;
            }
            if self.last_served.get().elapsed() > FAILOVER {
                self.check_health(is_of_one_client, case).await;
            }
            sleep(PAUSE).await;
        }
        true
    }

    async fn check_alert(&self, case: &str) {
        until(&format!("{case}: `status` succeeds, or the metric shows its problem"), async || {
            let (_, metrics) = curl(self.service.metrics_ports["n1"], "/metrics", &[]).await;
            let line = metrics.lines().find(|line| line.starts_with("maelstrom_problems{"))?;

            (!line.ends_with(" 0") || self.service.operate(&["status"]).await.is_ok()).then_some(())
        })
        .await;
    }

    async fn until_recovered(&self, is_of_one_client: bool, case: &str) {
        // Clients get the time of a failover to come back, too.
        let repaired = Instant::now();
        self.last_served.set(repaired);

        while !self.check_health(is_of_one_client, case).await || self.last_served.get() == repaired {
            assert!(
                repaired.elapsed() < WAIT_TIMEOUT,
                "{case}: {:?}",
                self.service.operate(&["status"]).await
            );
            sleep(PAUSE).await;
        }
    }

    /// Returns whether `status` and the gateway say that all is well, and fails if one of them says it wrongly.
    async fn check_health(&self, is_of_one_client: bool, case: &str) -> bool {
        let began = Instant::now();
        let check = |path| status_of(self.gateway.port, path, &[]);
        let (status, healthz, readyz) =
            join!(self.service.operate(&["status"]), check("/healthz"), check("/readyz"));

        // The outage may have ended during this check, which only the next call shows.
        let is_unserved = || self.last_served.get() + FAILOVER < began;
        if is_unserved() && (status.is_ok() && !is_of_one_client || healthz == 200 || readyz == 200) {
            sleep(FAILOVER / 4).await;
        }

        if is_unserved() {
            assert!(status.is_err() || is_of_one_client, "{case}: nobody is served: {status:?}");
            assert_eq!(healthz, 503, "{case}: nobody is served");
            assert_eq!(readyz, 503, "{case}: nobody is served");
        }

        let (Ok(text) | Err(text)) = &status;
        assert!(!text.contains("restore"), "{case}: {text}");
        status.is_ok() && healthz == 200 && readyz == 200
    }

    async fn poll(&self, poll: Poll, round: usize) -> Result<usize> {
        let Poll::Http { has_key } = poll else {
            return self.client.call(async move |jobs| jobs.take(round).timeout(FOR_EVER).await).await;
        };

        // Without a value, curl leaves the header out.
        let key = if has_key { format!("round-{round}") } else { String::new() };
        let (header, body) = (format!("Idempotency-Key:{key}"), json!({"round": round}).to_string());
        let (status, reply) = curl(self.gateway.port, "/take", &["--header", &header, "--data", &body]).await;

        if status != 200 {
            return Err(serde_json::from_str::<Error>(&reply).unwrap());
        }
        Ok(serde_json::from_value(reply.parse::<Value>().unwrap()["job"].take()).unwrap())
    }

    /// A poll that can't be repeated may end without arriving, if a connection still changes after the last fault.
    async fn until_polled(&self, round: usize, ended: &Cell<usize>) {
        until("all polls have arrived", async || {
            let count = self.client.call(async move |jobs| jobs.count_polls(round).await).await;
            count.ok().filter(|count| count + ended.get() >= POLLS.len())
        })
        .await;
    }

    /// Returns the number of jobs that have been taken.
    async fn post(&self, round: usize) -> usize {
        let post = async || self.client.call(async move |jobs| jobs.post(round).await).await.ok();
        until("the typed client is served", post).await
    }
}
