//! Tests of what the log says about a task, a timer or an event that has failed.

use std::{panic::Location, time::Duration};

use maelstrom::{Context, Error, Node, Part, Result, Task, testing::TestNode};
use serde_json::{Value, json};

const TIMEOUT: &str = "request `append` to n2: timeout (0): no reply from n2 within 1s";

/// Spawns a task on behalf of its caller, and returns the place of that call.
#[track_caller]
fn spawn<N: Node<State = N>>(ctx: &Context<N>, work: impl Future<Output = Result<()>> + 'static) -> String {
    ctx.spawn(async move |_, _| work.await);
    Location::caller().to_string()
}

#[derive(Default)]
struct Leader;

#[maelstrom::node]
impl Leader {
    #[rpc]
    fn append(&mut self) {}

    #[rpc(reply(site))]
    fn start(ctx: &Context<Self>, task: &str) -> String {
        let call = || ctx.peer("n2").append();
        let untyped = || ctx.rpc::<Value, _>("n2", &json!({"a": 1, "type": "append"}));

        match task {
            "plain" => spawn(ctx, call()),
            "keyed" => spawn(ctx, call().at_most_once()),
            "retried" => spawn(ctx, call().retries(1)),
            "deadline" => spawn(ctx, call().retries(9).deadline(Duration::from_secs(1))),
            "untyped" => spawn(ctx, discard(untyped())),
            "quorum" => spawn(ctx, discard(ctx.peers(["n2", "n3"]).append().all())),
            "own" => spawn(ctx, async { Err(Error::abort("no call")) }),
            _ => spawn(ctx, async { panic!("as asked") }),
        }
    }

    #[rpc]
    async fn forward(ctx: &Context<Self>, panics: bool) -> Result<()> {
        let task: Task = ctx.spawn(async move |_, ctx| {
            assert!(!panics, "as asked");
            ctx.peer("n2").append().await
        });
        task.await
    }
}

async fn discard<T>(call: impl Future<Output = Result<T>>) -> Result<()> {
    call.await.map(drop)
}

/// Returns a node that has started a task, and the place of its `spawn`.
fn started<N: Node<Config = ()>>(task: &str) -> (TestNode<N>, String) {
    let mut node = TestNode::<N>::new("n1", ["n1", "n2", "n3"]).allow_failures();
    let reply = node.request(json!({"type": "start", "task": task})).unwrap();
    let site = reply["site"].as_str().unwrap().to_owned();

    assert!(site.starts_with(file!()), "{site}");
    (node, site)
}

#[test]
fn a_timeout_is_logged_with_its_request_and_the_place_of_the_spawn() {
    for task in ["plain", "keyed", "retried", "deadline", "untyped"] {
        let (mut node, site) = started::<Leader>(task);
        node.advance(Duration::from_secs(9));

        assert_eq!(node.logs(), [format!("a spawned task failed: {TIMEOUT} (spawned at {site})")], "{task}");
    }
}

#[test]
fn an_error_reply_is_logged_with_its_request() {
    let of_quorum = "crash (13): 0 of 2 required replies; n2: abort (14): busy";

    for (task, error) in [("plain", "abort (14): busy"), ("quorum", of_quorum)] {
        let (mut node, site) = started::<Leader>(task);
        let call = node.sent().remove(0);
        node.answer_error(&call, &Error::abort("busy"));

        let expected = format!("a spawned task failed: request `append` to n2: {error} (spawned at {site})");
        assert_eq!(node.logs(), [expected]);
    }
}

#[test]
fn an_error_without_a_call_names_no_request() {
    let (mut node, site) = started::<Leader>("own");
    assert_eq!(node.logs(), [format!("a spawned task failed: abort (14): no call (spawned at {site})")]);
}

#[test]
fn a_panic_is_logged_with_the_place_of_the_spawn() {
    let (mut node, site) = started::<Leader>("panic");

    assert_eq!(node.logs(), [format!("panicked while running a spawned task (spawned at {site}): as asked")]);
    assert_eq!(node.failures()[0].to_string(), "panicked while running a spawned task: as asked");
}

#[test]
fn the_error_of_a_task_has_neither_the_place_nor_the_request() {
    let cases = [
        (true, "crash (13): panicked while running a spawned task: as asked"),
        (false, "timeout (0): no reply from n2 within 1s"),
    ];

    for (panics, expected) in cases {
        let mut node = TestNode::<Leader>::new("n1", ["n1", "n2"]).allow_failures();
        let request = node.start_request("c1", json!({"type": "forward", "panics": panics}));
        node.advance(Duration::from_secs(1));

        assert_eq!(format!("{:?}", node.reply(request).unwrap().unwrap_err()), expected);
    }
}

#[derive(Default)]
struct SharedLeader;

#[maelstrom::node]
impl SharedLeader {
    #[rpc]
    async fn append(&self, ctx: &Context<Self>) {
        ctx.sleep(Duration::ZERO).await;
    }

    #[rpc(reply(site))]
    fn start(ctx: &Context<Self>) -> String {
        let line = line!() + 1;
        ctx.spawn(async |_, ctx| ctx.peer("n2").append().await);
        format!("{}:{line}:13", file!())
    }
}

#[derive(Default)]
struct AtomicLeader;

#[maelstrom::node(atomic)]
impl AtomicLeader {
    #[rpc]
    fn append(&mut self) {}

    #[rpc(reply(site))]
    fn start(ctx: &Context<Self>) -> String {
        spawn(ctx, ctx.peer("n2").append())
    }
}

#[test]
fn shared_and_atomic_nodes_log_the_same_line() {
    fn check<N: Node<Config = ()>>() {
        let (mut node, site) = started::<N>("plain");
        node.advance(Duration::from_secs(1));

        assert_eq!(node.logs(), [format!("a spawned task failed: {TIMEOUT} (spawned at {site})")]);
    }

    check::<SharedLeader>();
    check::<AtomicLeader>();
}

#[derive(Default)]
struct Candidate;

#[maelstrom::node]
impl Candidate {
    #[rpc]
    fn vote(&mut self) {}

    #[every(10s)]
    async fn campaign(ctx: &Context<Self>) -> Result<()> {
        ctx.after(Duration::from_secs(2), CandidateEvent::Resign);
        ctx.after(Duration::from_secs(3), CandidateEvent::Count);
        ctx.peer("n2").vote().await
    }

    #[event]
    async fn resign(ctx: &Context<Self>) {
        ctx.sleep(Duration::ZERO).await;
        panic!("as asked");
    }

    #[event]
    fn count() -> Result<()> {
        Err(Error::abort("no votes"))
    }
}

#[derive(Default)]
struct Server {
    election: Part<Candidate>,
}

#[maelstrom::node(parts(election: Candidate as "election."), handlers(upkeep))]
impl Server {}

mod upkeep {
    use super::{Context, Duration, Error, Result, Server};

    #[maelstrom::handlers]
    impl Server {
        #[every(14s)]
        async fn compact(ctx: &Context<Self>) -> Result<()> {
            ctx.sleep(Duration::ZERO).await;
            Err(Error::abort("no space"))
        }
    }
}

fn logs_of_timers<N: Node<Config = ()>>() -> Vec<String> {
    let mut node = TestNode::<N>::new("n1", ["n1", "n2"]).allow_failures();
    node.advance(Duration::from_secs(15));
    node.logs()
}

#[test]
fn timers_and_events_have_no_sender() {
    let expected = [
        "failed while handling `campaign`: request `vote` to n2: timeout (0): no reply from n2 within 1s",
        "panicked while handling `resign`: as asked",
        "failed while handling the event Count: abort (14): no votes",
    ];
    assert_eq!(logs_of_timers::<Candidate>(), expected);
}

#[test]
fn timers_and_events_of_parts_and_modules_have_no_sender() {
    let expected = [
        "failed while handling `election.campaign`: request `election.vote` to n2: timeout (0): no reply from n2 within 1s",
        "panicked while handling `election.resign`: as asked",
        "failed while handling the event Election(Count): abort (14): no votes",
        "failed while handling `compact`: abort (14): no space",
    ];
    assert_eq!(logs_of_timers::<Server>(), expected);
}
