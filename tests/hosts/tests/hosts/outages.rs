//! Generated restarts and reloads of NATS under open long polls. `SEED=N` repeats an order of faults.
//!
//! - Once clients have gone unserved for longer than a failover, `status` and the gateway's `/healthz` fail.
//! - After each repair they succeed again, with no restart of a host or of the gateway.
//! - Each poll ends. No job is taken twice, and none is lost unless a caller is told that it may be.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    env,
    time::{Duration, Instant},
};

use futures_util::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
use maelstrom::{DurableMap, Error, Handle, Result};
use maelstrom_nats::Client;
use serde_json::{Value, json};
use tokio::{
    join, select,
    time::{interval, sleep},
};

use crate::{
    curl::{curl, status_of},
    gateway::Gateway,
    nodes,
    service::Service,
    support::{CONFIGURATION, PATIENCE, Server, empty_directory, free_port, until},
};

trials![three_members_on_three_servers, a_single_node_on_one_server, soak_each_layout_in_a_random_order];

/// It leaves room for a busy machine.
const FAILOVER: Duration = Duration::from_secs(12);
/// How long a poll may stay open after its job has come. The gateway's own timeout is twice this.
const POLL_END: Duration = Duration::from_secs(60);
const FOR_EVER: Duration = Duration::from_secs(3_600);
const PAUSE: Duration = Duration::from_millis(500);
const NODE_USER: &str = "password: $NODE_PASSWORD";

const FAULTS: [Fault; 11] = [
    Fault::RestartOne,
    Fault::RestartAll,
    Fault::Reload,
    Fault::StopAll,
    Fault::FreezeOne,
    Fault::DenyHosts(r#"subscribe: { deny: ["request.>", "direct.>"] }"#),
    Fault::DenyHosts(r#"subscribe: { deny: "direct.>" }"#),
    Fault::DenyHosts(r#"subscribe: { deny: "node.>" }"#),
    Fault::DenyHosts(r#"publish: { deny: "_R_.>" }"#),
    Fault::ChangePassword("$NODE_PASSWORD"),
    Fault::ChangePassword("$CLIENT_PASSWORD"),
];
const POLLS: [Poll; 3] = [Poll::Typed, Poll::Http { has_key: true }, Poll::Http { has_key: false }];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    RestartOne,
    RestartAll,
    Reload,
    StopAll,
    FreezeOne,
    DenyHosts(&'static str),
    ChangePassword(&'static str),
}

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

/// The servers of NATS, each with its right configuration.
struct Servers(Vec<(Server, String)>);

/// A service, and all who call it.
struct Site {
    service: Service,
    gateway: Gateway,
    client: Client<Jobs>,
    last_served: Cell<Instant>,
}

async fn three_members_on_three_servers() {
    run("outages-of-three", 3, true, 1).await;
}

async fn a_single_node_on_one_server() {
    run("outages-of-one", 1, false, 2).await;
}

async fn soak_each_layout_in_a_random_order() {
    let layouts = [(1, false), (1, true), (3, false), (3, true)];

    join_all(layouts.map(async |(servers, is_replicated)| {
        run(&format!("outages-{servers}-{is_replicated}"), servers, is_replicated, fastrand::u64(..)).await;
    }))
    .await;
}

async fn run(name: &str, server_count: usize, is_replicated: bool, seed: u64) {
    let seed = env::var("SEED").map_or(seed, |seed| seed.parse().unwrap());
    let mut random = fastrand::Rng::with_seed(seed);
    let mut faults = FAULTS;
    random.shuffle(&mut faults);

    let mut servers = Servers::start(name, server_count);
    let site = Site::start(&servers, is_replicated).await;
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

                servers.begin(fault, random.usize(..server_count));
                if fault.lasts() {
                    outages += usize::from(site.watch(fault, &case).await);
                    servers.repair(fault);
                }

                site.until_recovered(fault, &case).await;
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
    assert!(outages >= 5, "{name}, seed {seed}: only {outages} faults have caused an outage");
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

impl Fault {
    fn lasts(self) -> bool {
        !matches!(self, Self::RestartOne | Self::RestartAll | Self::Reload)
    }

    /// An operator has no client's credentials, so only that client can notice this.
    fn is_of_one_client(self) -> bool {
        self == Self::ChangePassword("$CLIENT_PASSWORD")
    }
}

impl Servers {
    fn start(name: &str, count: usize) -> Self {
        let directory = empty_directory(name);
        let ports: Vec<u16> = (0..count).map(|_| free_port()).collect();
        let routes: Vec<String> = ports.iter().map(|port| format!("nats://127.0.0.1:{port}")).collect();

        let start = |port| {
            let cluster =
                format!("cluster {{ name: test, listen: \"127.0.0.1:{port}\", routes: {routes:?} }}");
            let configuration = [CONFIGURATION, if count > 1 { &cluster } else { "" }].concat();

            (Server::in_directory(directory.clone(), &configuration), configuration)
        };
        Self(ports.iter().map(start).collect())
    }

    fn begin(&mut self, fault: Fault, chosen: usize) {
        for (index, (server, right)) in self.0.iter_mut().enumerate() {
            match fault {
                Fault::RestartOne | Fault::FreezeOne if index != chosen => {}
                Fault::RestartOne | Fault::RestartAll => server.restart(),
                Fault::Reload => server.reload(right),
                Fault::StopAll => server.program = None,
                Fault::FreezeOne => server.program.as_ref().unwrap().signal("STOP"),
                Fault::DenyHosts(rule) => {
                    server.reload(
                        &right.replace(NODE_USER, &format!("{NODE_USER}, permissions: {{ {rule} }}")),
                    );
                }
                Fault::ChangePassword(variable) => server.reload(&right.replace(variable, "another")),
            }
        }
    }

    fn repair(&mut self, fault: Fault) {
        for (server, right) in &mut self.0 {
            match fault {
                Fault::StopAll => server.restart(),
                Fault::FreezeOne => server.program.as_ref().unwrap().signal("CONT"),
                _ => server.reload(right),
            }
        }
    }
}

impl Site {
    async fn start(servers: &Servers, is_replicated: bool) -> Self {
        let urls: Vec<&str> = servers.0.iter().map(|(server, _)| &*server.url).collect();
        let mut service = Service::new(&urls.join(","), &servers.0[0].0.directory);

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
        let client = Client::connect(service.options()).await.unwrap();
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
    async fn watch(&self, fault: Fault, case: &str) -> bool {
        // On a busy machine, the calls before the fault may have been too slow to count.
        let began = Instant::now();
        self.last_served.set(began);

        // A health that comes and goes shows only in several checks.
        while self.last_served.get().elapsed() < FAILOVER + FAILOVER / 3 {
            if self.last_served.get() > began + FAILOVER / 2 {
                return false;
            }
            if self.last_served.get().elapsed() > FAILOVER {
                self.check_health(fault, case).await;
            }
            sleep(PAUSE).await;
        }
        true
    }

    async fn until_recovered(&self, fault: Fault, case: &str) {
        // Clients get the time of a failover to come back, too.
        let repaired = Instant::now();
        self.last_served.set(repaired);

        while !self.check_health(fault, case).await || self.last_served.get() == repaired {
            assert!(repaired.elapsed() < PATIENCE, "{case}: {:?}", self.service.operate(&["status"]).await);
            sleep(PAUSE).await;
        }
    }

    /// Returns whether `status` and the gateway say that all is well, and fails if one of them says it wrongly.
    async fn check_health(&self, fault: Fault, case: &str) -> bool {
        let began = Instant::now();
        let (status, healthz) =
            join!(self.service.operate(&["status"]), status_of(self.gateway.port, "/healthz", &[]));

        // The outage may have ended during this check, which only the next call shows.
        let is_unserved = || self.last_served.get() + FAILOVER < began;
        if is_unserved() && (status.is_ok() && !fault.is_of_one_client() || healthz == 200) {
            sleep(FAILOVER / 4).await;
        }

        if is_unserved() {
            assert!(status.is_err() || fault.is_of_one_client(), "{case}: nobody is served: {status:?}");
            assert_eq!(healthz, 503, "{case}: nobody is served");
        }

        let (Ok(text) | Err(text)) = &status;
        assert!(!text.contains("restore"), "{case}: {text}");
        status.is_ok() && healthz == 200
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
