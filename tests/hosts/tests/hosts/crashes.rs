//! Requests and timers that end their process, and timers that keep failing.

use std::{env, fs, process, thread, time::Duration};

use futures_util::future::join_all;
use maelstrom::{Context, DurableMap, DurableTimers, Error, ErrorCode, Handle, Result};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde::{Deserialize, Serialize};
use tokio::join;

use crate::{
    any_client::Client,
    connection::Connection,
    metrics,
    network::{Network, Transport},
    nodes,
    service::{Service, THREE, other_than},
    support::{WAIT_TIMEOUT, signal_process, until, until_logged},
};

trials![
    a_request_that_ends_its_leader_fails_alone: both,
    a_forwarded_request_is_given_up_too: both,
    a_single_node_refuses_the_key_of_a_culprit: both,
    a_kill_during_a_handler_fails_no_call: both,
    a_condition_that_ends_the_process_is_found: both,
    such_a_condition_suspends_at_most_one_timer: both,
    failing_timers_of_members_are_named_and_kept: both,
    failing_timers_of_a_single_node_are_named_and_kept: both,
    soak_a_request_that_never_returns_is_given_up: both,
];

/// With this variable, the program has no bugs.
const FIXED_VARIABLE: &str = "TEST_MENDED";
const MOMENT: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Bug {
    Abort,
    Exit,
    /// As the system does when it is out of memory.
    Kill,
    Hang,
    Fail,
    Panic,
    Harmless,
}

impl Bug {
    fn strike(self) -> Result<()> {
        setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();

        match if env::var_os(FIXED_VARIABLE).is_some() { Self::Harmless } else { self } {
            Self::Abort => process::abort(),
            Self::Exit => process::exit(0),
            Self::Kill => signal_process(&process::id().to_string(), "KILL"),
            Self::Hang => thread::sleep(WAIT_TIMEOUT),
            Self::Fail => return Err(Error::abort("a planted error")),
            Self::Panic => panic!("a planted panic"),
            Self::Harmless => {}
        }
        Ok(())
    }
}

#[derive(Default)]
pub(crate) struct Buggy {
    marks: DurableMap<u64, ()>,
    later_marks: DurableTimers<u64>,
    alarms: DurableTimers<Bug>,
    rings: DurableMap<Bug, u64>,
}

#[maelstrom::node(atomic, durable(marks, later_marks(on_due = mark_now), rings, alarms(on_due = ring)))]
impl Buggy {
    #[rpc]
    fn strike(&mut self, bug: Bug) -> Result<()> {
        bug.strike()
    }

    /// Strikes within the step of another request.
    #[rpc]
    async fn strike_after(node: &Handle<Self>, mark: u64, bug: Bug) -> Result<()> {
        node.until(WAIT_TIMEOUT, move |node| node.marks.contains_key(&mark)).await;
        bug.strike()
    }

    #[rpc]
    async fn strike_in_condition(node: &Handle<Self>) {
        node.until(WAIT_TIMEOUT, |node| !node.marks.is_empty() && Bug::Exit.strike().is_ok()).await;
    }

    #[rpc]
    fn be_killed_once(&mut self, file: String) -> Result<()> {
        fs::File::create_new(file).map_or(Ok(()), |_| Bug::Kill.strike())
    }

    #[rpc]
    fn mark(&mut self, mark: u64) {
        self.marks.insert(mark, ());
    }

    #[rpc]
    fn mark_later(&mut self, ctx: &Context<Self>, count: u64) {
        for mark in 0..count {
            self.later_marks.after(ctx, mark, Duration::from_secs(2 * mark));
        }
    }

    #[event]
    fn mark_now(&mut self, mark: u64) {
        self.mark(mark);
    }

    #[rpc]
    fn set_alarms(&mut self, ctx: &Context<Self>, bugs: Vec<Bug>) {
        for bug in bugs {
            self.alarms.after(ctx, bug, MOMENT);
        }
    }

    #[rpc]
    fn cancel_alarm(&mut self, bug: Bug) {
        self.alarms.cancel(&bug);
    }

    #[event]
    fn ring(&mut self, bug: Bug) -> Result<()> {
        *self.rings.entry(bug).or_default() += 1;
        bug.strike()
    }

    #[rpc(reply(rings))]
    fn rings(&self) -> Vec<(Bug, u64)> {
        self.rings.iter().map(|(bug, count)| (*bug, *count)).collect()
    }
}

/// Starts the hosts, and returns the service, a client and the hosts' metrics ports.
async fn start(network: impl Into<Service>, ids: &[&str]) -> (Service, Client<Buggy>, Vec<u16>) {
    let mut service = network.into();
    let is_replicated = ids.len() > 1;
    service.variables.insert(nodes::VARIABLE, if is_replicated { "buggy" } else { "bare-buggy" }.to_owned());

    let ports = ids.iter().map(|id| metrics::start(&mut service, id, &ids.join(","))).collect();
    if is_replicated {
        service.init().await;
    } else {
        service.until_healthy().await;
    }

    let client = Client::of(&service).await;
    (service, client, ports)
}

fn count_in_logs(service: &Service, text: &str) -> usize {
    service.hosts.keys().map(|id| fs::read_to_string(service.log(id)).unwrap().matches(text).count()).sum()
}

fn crashes(service: &Service) -> usize {
    count_in_logs(service, "is restarted with its storage")
}

/// A thread of its own writes a host's log, so the reply to a fatal request can come before the line about its crash.
async fn crashes_beyond(service: &Service, earlier: usize) -> usize {
    until("the crash is logged", async || Some(crashes(service)).filter(|count| *count > earlier)).await
}

async fn a_request_that_ends_its_leader_fails_alone(transport: Transport) {
    let network = Network::start(transport, "fatal-requests");
    let (service, client, _) = start(&network, &THREE).await;

    for (mark, bug) in [(1, Bug::Abort), (2, Bug::Kill)] {
        let before = crashes(&service);
        let poll = |bug| client.call(async move |node| node.strike_after(mark, bug).await);
        let write = |_| client.call(async move |node| node.mark(mark).await);

        let (culprit, polls, writes) =
            join!(poll(bug), join_all([Bug::Harmless; 8].map(poll)), join_all((0..8).map(write)));

        assert_eq!(culprit.unwrap_err().code(), ErrorCode::Crash);
        polls.into_iter().chain(writes).collect::<Result<()>>().unwrap();

        // On a busy machine, the client may have left an attempt before its answer.
        let limit = if bug == Bug::Kill { 2 * THREE.len() } else { THREE.len() };
        assert!(crashes_beyond(&service, before).await - before <= limit, "{bug:?}");
    }
    assert_eq!(count_in_logs(&service, "a request of the type `strike_after`"), crashes(&service));
}

async fn a_forwarded_request_is_given_up_too(transport: Transport) {
    let network = Network::start(transport, "forwarded-fatal-request");
    let (service, ..) = start(&network, &THREE).await;

    until("the request is given up", async || {
        let leader = service.until_healthy().await;
        let mut follower = Connection::to_host(&service, other_than(&leader)).await;

        let request = follower.request("strike", r#"["k",{"bug":"Exit"}]"#);
        let reply = tokio::time::timeout(Duration::from_secs(10), request).await.ok()?;
        (reply["code"] == 13).then_some(())
    })
    .await;
    assert!(crashes_beyond(&service, 0).await <= THREE.len());
}

async fn a_single_node_refuses_the_key_of_a_culprit(transport: Transport) {
    let network = Network::start(transport, "fatal-key");
    let (service, client, _) = start(&network, &["n1"]).await;

    for _ in 0..2 {
        let call = client.call(async |node| node.strike(Bug::Exit).idempotency_key("k").retries(100).await);
        assert_eq!(call.await.unwrap_err().code(), ErrorCode::Crash);
    }
    client.call(async |node| node.strike(Bug::Harmless).at_most_once().retries(100).await).await.unwrap();
    assert_eq!(crashes(&service), 1);

    let without_key =
        client.call(async |node| node.strike(Bug::Abort).timeout(WAIT_TIMEOUT).retries(100).await);
    assert_eq!(without_key.await.unwrap_err().code(), ErrorCode::Crash);
    assert_eq!(crashes_beyond(&service, 1).await, 2);
}

async fn a_kill_during_a_handler_fails_no_call(transport: Transport) {
    let network = Network::start(transport, "killed-handler");
    let (service, client, _) = start(&network, &["n1"]).await;
    let file = network.directory.join("killed").display().to_string();

    client.call(async |node| node.be_killed_once(file).at_most_once().retries(100).await).await.unwrap();
    assert_eq!(crashes(&service), 1);
}

async fn a_condition_that_ends_the_process_is_found(transport: Transport) {
    let network = Network::start(transport, "fatal-condition");
    let (service, client, _) = start(&network, &["n1"]).await;

    let poll = client.call(async |node| node.strike_in_condition().at_most_once().retries(100).await);
    let write = async || client.call(async |node| node.mark(1).at_most_once().retries(100).await).await.ok();
    let (poll, ()) = join!(poll, until("a write succeeds", write));

    assert_eq!(poll.unwrap_err().code(), ErrorCode::Crash);
    assert!(crashes(&service) <= 2);
}

async fn such_a_condition_suspends_at_most_one_timer(transport: Transport) {
    let network = Network::start(transport, "fatal-condition-of-timers");
    let (service, client, _) = start(&network, &["n1"]).await;

    let poll = client.call(async |node| node.strike_in_condition().at_most_once().retries(100).await);
    let timers = client.call(async |node| node.mark_later(5).at_most_once().retries(100).await);
    let (poll, timers) = join!(poll, timers);

    timers.unwrap();
    assert_eq!(poll.unwrap_err().code(), ErrorCode::Crash);
    assert!(count_in_logs(&service, "the durable timer") <= 1);
}

async fn failing_timers_of_members_are_named_and_kept(transport: Transport) {
    failing_timers_are_named_and_kept(&Network::start(transport, "failing-timers"), &THREE).await;
}

async fn failing_timers_of_a_single_node_are_named_and_kept(transport: Transport) {
    failing_timers_are_named_and_kept(&Network::start(transport, "plain-failing-timers"), &["n1"]).await;
}

async fn failing_timers_are_named_and_kept(network: &Network, ids: &[&str]) {
    let (mut service, client, ports) = start(network, ids).await;
    let until_rung = async |expected: &[(Bug, u64)]| {
        let rings = async || client.call(async |node| node.rings().await).await.ok();
        until("the timers fire", async || rings().await.filter(|rings| rings == expected)).await;
    };
    let until_counted = async |expected: u64| {
        let counts = || join_all(ports.iter().map(|port| metrics::sum(*port, "failing_timers", "ring")));
        until("the metric is right", async || (counts().await.iter().sum::<u64>() == expected).then_some(()))
            .await;
    };

    let bugs = vec![Bug::Abort, Bug::Fail, Bug::Panic, Bug::Harmless];
    client.call(async |node| node.set_alarms(bugs).at_most_once().retries(100).await).await.unwrap();
    until_rung(&[(Bug::Harmless, 1)]).await;
    until_counted(3).await;

    let words = [r#"`ring("Abort")`, `ring("Fail")`, `ring("Panic")`"#, "a planted", "suspended"];
    let is_named = |text: &String| words.iter().all(|word| text.contains(word));
    until("`status` succeeds, and names them", async || {
        service.operate(&["status"]).await.ok().filter(is_named)
    })
    .await;
    assert!((1..=ids.len()).contains(&crashes(&service)));
    assert_eq!(count_in_logs(&service, r#"the durable timer `ring("Abort")`"#), crashes(&service));

    client.call(async |node| node.cancel_alarm(Bug::Fail).retries(100).await).await.unwrap();
    until_counted(2).await;

    service.variables.insert(FIXED_VARIABLE, "1".to_owned());
    for id in ids {
        service.stop(id).await;
        service.start(id, &ids.join(","));
        service.until_healthy().await;
    }
    until_rung(&[(Bug::Abort, 1), (Bug::Panic, 1), (Bug::Harmless, 1)]).await;
    service.until_status("no timer fails", |status| !status.to_string().contains("`ring")).await;
}

async fn soak_a_request_that_never_returns_is_given_up(transport: Transport) {
    let network = Network::start(transport, "endless-request");
    let (service, client, _) = start(&network, &THREE).await;
    let leader = service.until_healthy().await;

    let error = client.call(async |node| node.strike(Bug::Hang).await).await.unwrap_err();
    assert!(!error.is_definite());

    until_logged(&service.log(&leader), "`strike`, which is given up").await;
    service.until_healthy().await;
    assert!(crashes(&service) <= THREE.len());
}
