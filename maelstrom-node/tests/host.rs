//! Nodes on threads of this process, with real directories.

use std::{
    collections::BTreeMap,
    env, fs,
    path::Path,
    pin::Pin,
    process::Command,
    sync::mpsc::{Receiver, Sender, channel},
    task::{self, Waker},
    thread,
    time::Duration,
};

use maelstrom::{
    Context, Durable, Error, ErrorCode, Handle, Later, NodeId, Reply, Result,
    host::{Host, HostCall, HostClient, HostOptions},
    oneshot,
};
use proptest::prelude::*;
use serde_json::{Value, json};
use tempfile::{TempDir, tempdir};

/// No test depends on the speed of the machine.
const LONG: Duration = Duration::from_secs(120);
const CAPACITY: u64 = 4_096;
const ADD_ONE: &str = r#"{"src":"n2","dest":"n1","body":{"type":"add","delta":1}}"#;

#[maelstrom::protocol]
trait Greeter {
    #[rpc(reply(name))]
    fn greet(&self) -> NodeId;
}

#[derive(Default)]
struct Counter {
    waiting: Option<Reply<()>>,
}

#[maelstrom::node(protocols(Greeter))]
impl Counter {
    #[rpc(reply(total))]
    fn add(&self, ctx: &Context<Self>, delta: u64) -> Result<u64> {
        let total = ctx.storage().get::<u64>("total")?.unwrap_or_default() + delta;
        ctx.storage().put("total", &total)?;
        Ok(total)
    }

    #[rpc]
    async fn add_everywhere(ctx: &Context<Self>, delta: u64) -> Result<()> {
        ctx.storage().put("last", &delta)?;
        for node in ctx.node_ids() {
            ctx.peer(node).add(delta).timeout(LONG).await?;
        }
        Ok(())
    }

    #[rpc]
    fn count_up(ctx: &Context<Self>, steps: u64) {
        for step in 0..steps {
            ctx.peer(ctx.id()).step(step);
        }
    }

    /// Counts only if the steps come in order.
    #[message]
    fn step(&self, ctx: &Context<Self>, from: u64) -> Result<()> {
        let is_next = self.add(ctx, 0)? == from;
        self.add(ctx, u64::from(is_next)).map(drop)
    }

    #[message]
    fn spin(ctx: &Context<Self>, at: NodeId) {
        ctx.peer(&at).spin(at.clone());
    }

    #[rpc]
    fn await_timer(&mut self, ctx: &Context<Self>, millis: u64) -> Later<()> {
        ctx.after(Duration::from_millis(millis), CounterEvent::Release);
        self.hold(ctx)
    }

    #[rpc]
    fn await_thread(&mut self, ctx: &Context<Self>) -> Later<()> {
        let injector = ctx.injector();
        thread::spawn(move || injector.inject(CounterEvent::Release));
        self.hold(ctx)
    }

    #[rpc]
    fn hold(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.waiting = Some(reply);
        later
    }

    #[event]
    fn release(&mut self) {
        self.waiting.take().unwrap().send(());
    }

    #[rpc]
    fn explode(&self) {
        panic!("on purpose");
    }

    #[rpc(reply(stops, is_founder))]
    fn past(&self, ctx: &Context<Self>) -> Result<(u64, bool)> {
        Ok((ctx.storage().get("stops")?.unwrap_or_default(), ctx.is_founder()))
    }

    #[shutdown]
    fn count_stop(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("stops", &(self.past(ctx)?.0 + 1))
    }
}

#[maelstrom::handlers]
impl Greeter for Counter {
    fn greet(&self, ctx: &Context) -> NodeId {
        ctx.sender().clone()
    }
}

/// A node whose `#[init]` returns the result that the test sends it.
struct Gated;

#[maelstrom::node]
impl Gated {
    #[init]
    async fn new(gate: oneshot::Receiver<Result<()>>) -> Result<Self> {
        gate.await?.map(|()| Self)
    }

    #[rpc]
    fn ping(&self) {}
}

fn start_in(data: &Path) -> Host<Counter> {
    Host::start(HostOptions::new("n1", data)).unwrap()
}

fn start() -> (TempDir, Host<Counter>) {
    let data = tempdir().unwrap();
    let host = start_in(data.path());
    (data, host)
}

fn add(client: &HostClient<Counter>, delta: u64) -> HostCall<u64> {
    client.call(async move |counter| counter.add(delta).timeout(LONG).await)
}

fn add_everywhere(host: &Host<Counter>, delta: u64) -> HostCall<()> {
    host.client().call(async move |counter| counter.add_everywhere(delta).timeout(LONG).await)
}

fn total(host: &Host<Counter>) -> u64 {
    add(&host.client(), 0).wait().unwrap()
}

fn code<T>(result: Result<T>) -> ErrorCode {
    result.err().unwrap().code()
}

/// Blocks the node's thread in a call, until the result is dropped.
fn block(host: &Host<Counter>) -> Sender<()> {
    let (enter, entered) = channel();
    let (release, released): (_, Receiver<()>) = channel();

    drop(host.client().call(async move |_| -> Result<bool> {
        enter.send(()).unwrap();
        Ok(released.recv().is_ok())
    }));
    entered.recv().unwrap();
    release
}

/// Runs this in a process of its own, and returns what that has logged, without the times.
fn log_of_own_process(test: fn()) -> Vec<String> {
    const VARIABLE: &str = "IS_OWN_PROCESS";
    if env::var_os(VARIABLE).is_some() {
        test();
        std::process::exit(0);
    }

    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", thread::current().name().unwrap()]).env(VARIABLE, "1");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));

    // On a busy machine any handler can seem to block.
    let log = String::from_utf8(output.stderr).unwrap();
    let lines = log.lines().filter(|line| !line.contains("block"));
    lines.map(|line| line.split_once(' ').unwrap().1.to_owned()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn each_stop_serves_what_is_queued_and_each_start_has_it(lives in prop::collection::vec(prop::collection::vec(0..100_u64, 0..50), 1..5)) {
        let data = tempdir().unwrap();
        let mut sum = 0;

        for deltas in lives {
            let host = start_in(data.path());
            let calls: Vec<_> = deltas.iter().map(|delta| add(&host.client(), *delta)).collect();
            host.stop().unwrap();

            for (call, delta) in calls.into_iter().zip(deltas) {
                sum += delta;
                assert_eq!(call.wait().unwrap(), sum);
            }
        }
    }
}

#[test]
fn threads_share_a_client() {
    let (_data, host) = start();
    let client = host.client();

    let mut totals = thread::scope(|scope| {
        let threads =
            [(); 4].map(|()| scope.spawn(|| [1; 10].map(|delta| add(&client, delta).wait().unwrap())));
        threads.map(|thread| thread.join().unwrap()).concat()
    });

    totals.sort_unstable();
    assert_eq!(totals, (1..=40).collect::<Vec<_>>());
}

#[test]
fn timers_injectors_and_time_outs_wake_the_thread() {
    let (_data, host) = start();

    let call = host.client().call(async |counter| -> Result<_> {
        counter.await_timer(2).timeout(LONG).await?;
        counter.await_thread().timeout(LONG).await?;
        Ok(counter.hold().timeout(Duration::from_millis(2)).await)
    });

    assert_eq!(code(call.wait().unwrap()), ErrorCode::Timeout);
}

#[test]
fn the_client_has_a_new_name_after_each_start() {
    let data = tempdir().unwrap();

    let [first, second] = [(); 2].map(|()| {
        let host = start_in(data.path());
        host.client_as::<dyn Greeter>().call(async |node| node.greet().timeout(LONG).await).wait().unwrap()
    });

    assert_eq!(first.role(), "c");
    assert_ne!(first, second);
}

#[test]
fn dropping_a_host_runs_shutdown_and_unlocks_its_directory() {
    let (data, host) = start();
    drop(host);

    let host = Host::<Counter>::start(HostOptions::new("n1", data.path()).joins()).unwrap();
    let past = host.client().call(async |counter| counter.past().timeout(LONG).await);
    assert_eq!(past.wait().unwrap(), (1, false));
}

#[test]
fn a_stop_fails_pending_calls_indefinitely_and_later_ones_definitely() {
    let (_data, host) = start();
    let (client, inbox) = (host.client(), host.inbox());
    let pending = client.call(async |counter| counter.hold().timeout(LONG).await);
    host.stop().unwrap();

    assert_eq!(code(pending.wait()), ErrorCode::Crash);
    assert_eq!(code(add(&client, 1).wait()), ErrorCode::TemporarilyUnavailable);
    assert_eq!(code(inbox.deliver(ADD_ONE)), ErrorCode::TemporarilyUnavailable);
}

#[test]
fn a_start_fails_with_a_directory_or_a_name_that_it_cannot_have() {
    let (data, host) = start();
    let refusal =
        |id: &str| Host::<Counter>::start(HostOptions::new(id, data.path())).unwrap_err().to_string();
    assert!(refusal("n1").contains("uses it"));

    host.stop().unwrap();
    assert!(refusal("n2").contains("belongs to n1"));
    assert!(refusal(&"n".repeat(5_000)).contains("too long"));
}

#[test]
fn calls_wait_for_an_async_init_and_fail_with_it() {
    for outcome in [Ok(()), Err(Error::abort("no"))] {
        let data = tempdir().unwrap();
        let (open, gate) = oneshot::channel();
        let host = Host::<Gated>::start_with(gate, HostOptions::new("n1", data.path())).unwrap();
        let call = host.client().call(async |node| node.ping().timeout(LONG).await);
        open.send(outcome.clone()).unwrap();

        assert_eq!(call.wait().is_ok(), outcome.is_ok());
        assert_eq!(host.stop().is_ok(), outcome.is_ok());
    }
}

#[test]
fn calls_beyond_the_limit_are_refused_until_others_end() {
    let (_data, host) = start();
    let blocked = block(&host);
    let calls: Vec<_> = (0..CAPACITY).map(|_| add(&host.client(), 1)).collect();
    assert_eq!(code(add(&host.client(), 1).wait()), ErrorCode::TemporarilyUnavailable);

    drop(blocked);
    assert!(calls.into_iter().all(|call| call.wait().is_ok()));
    assert_eq!(total(&host), CAPACITY);
}

#[derive(Default)]
struct Door {
    is_open: Durable<bool>,
}

#[maelstrom::node(atomic, durable(is_open))]
impl Door {
    #[rpc(reply(is_open))]
    async fn watch(node: &Handle<Self>) -> bool {
        node.until(LONG, |door| *door.is_open).await
    }

    #[rpc]
    fn open(&mut self) {
        *self.is_open = true;
    }
}

#[test]
fn long_polls_leave_room_for_the_write_that_ends_them() {
    let data = tempdir().unwrap();
    let host = Host::<Door>::start(HostOptions::new("n1", data.path())).unwrap();

    let watch = || host.client().call(async |door| door.watch().timeout(LONG).await);
    let polls: Vec<_> = (0..CAPACITY).map(|_| watch()).collect();
    assert_eq!(code(watch().wait()), ErrorCode::TemporarilyUnavailable);

    host.client().call(async |door| door.open().timeout(LONG).await).wait().unwrap();
    assert!(polls.into_iter().all(|poll| poll.wait().unwrap()));
}

#[test]
fn the_inbox_is_bounded_in_messages_and_bytes() {
    let (_data, host) = start();
    let blocked = block(&host);
    host.inbox().deliver("no message").unwrap();
    assert_eq!(code(host.inbox().deliver(vec![0; 64 << 20])), ErrorCode::TemporarilyUnavailable);

    let accepted = (0..2 * CAPACITY).filter(|_| host.inbox().deliver(ADD_ONE).is_ok()).count();
    assert_eq!(accepted as u64, CAPACITY - 1);

    drop(blocked);
    assert_eq!(total(&host), CAPACITY - 1);
    host.inbox().deliver(ADD_ONE).unwrap();
}

#[test]
fn a_panic_of_a_handler_or_a_caller_fails_only_its_call() {
    let (_data, host) = start();
    let of_handler = host.client().call(async |counter| counter.explode().timeout(LONG).await);
    let of_caller: HostCall<()> = host.client().call(async |_| panic!("on purpose"));

    assert_eq!([code(of_handler.wait()), code(of_caller.wait())], [ErrorCode::Crash; 2]);
    assert_eq!(total(&host), 0);
}

#[test]
fn a_panic_of_the_hook_ends_the_node() {
    let data = tempdir().unwrap();
    let options = HostOptions::new("n1", data.path()).cluster(["n1", "n2"], |_, _| panic!("on purpose"));
    let host = Host::start(options).unwrap();

    assert_eq!(code(add_everywhere(&host, 3).wait()), ErrorCode::Crash);
    assert!(host.join().unwrap_err().text().contains("panicked"));
    assert_eq!(total(&start_in(data.path())), 3);
}

#[test]
fn nothing_leaves_after_a_failed_write() {
    let data = tempdir().unwrap();
    let (wire, sent) = channel();
    let hook = move |_: &NodeId, line: &str| wire.send(line.to_owned()).unwrap();
    let host = Host::start(HostOptions::new("n1", data.path()).cluster(["n0", "n1"], hook)).unwrap();
    let client = host.client();

    // That is the first file that the node writes.
    fs::create_dir(data.path().join("storage.wal.new")).unwrap();

    let blocked = block(&host);
    let (reply, request) = (add(&client, 1), add_everywhere(&host, 1));
    drop(blocked);

    assert_eq!([code(reply.wait()), code(request.wait())], [ErrorCode::Crash; 2]);
    assert!(host.join().unwrap_err().text().contains("writing"));
    assert_eq!(sent.iter().count(), 0);

    let refusal = add(&client, 1).wait().unwrap_err();
    assert!(refusal.is_definite() && refusal.text().contains("writing"), "{refusal}");
}

#[test]
fn three_hosts_reach_each_other_through_their_hooks() {
    const IDS: [&str; 3] = ["n1", "n2", "n3"];
    let data = tempdir().unwrap();

    for life in 1..=2 {
        let (wire, sent) = channel();
        let hosts = IDS.map(|id| {
            let wire = wire.clone();
            let hook = move |to: &NodeId, line: &str| wire.send((to.clone(), line.to_owned())).unwrap();
            Host::start(HostOptions::new(id, data.path().join(id)).cluster(IDS, hook)).unwrap()
        });
        let inboxes: BTreeMap<_, _> = IDS.into_iter().zip(hosts.iter().map(Host::inbox)).collect();
        let calls = hosts.each_ref().map(|host| add_everywhere(host, 5));

        // A request and a reply for each ordered pair.
        for _ in 0..12 {
            let (to, line) = sent.recv_timeout(LONG).unwrap();
            inboxes[to.as_str()].deliver(line).unwrap();
        }

        assert!(calls.into_iter().all(|call| call.wait().is_ok()));
        assert_eq!(hosts.each_ref().map(total), [15 * life; 3]);
        assert_eq!(
            sent.try_iter().count(),
            0,
            "messages to the node itself and to its client stay in the host"
        );
    }
}

#[test]
fn the_data_stays_where_it_is_when_the_working_directory_changes() {
    let log = log_of_own_process(|| {
        let [first, second] = [(); 2].map(|()| tempdir().unwrap());
        fs::create_dir(second.path().join("data")).unwrap();
        env::set_current_dir(&first).unwrap();
        let host = start_in(Path::new("data"));

        env::set_current_dir(&second).unwrap();
        add(&host.client(), 7).wait().unwrap();
        host.stop().unwrap();

        assert_eq!(fs::read_dir("data").unwrap().count(), 0);
        assert_eq!(total(&start_in(&first.path().join("data"))), 7);
    });

    assert_eq!(log, [""; 0]);
}

#[test]
#[cfg(unix)]
fn the_data_stays_where_it_is_when_a_link_changes() {
    let [first, second, links] = [(); 3].map(|()| tempdir().unwrap());
    let link = links.path().join("current");
    std::os::unix::fs::symlink(&first, &link).unwrap();
    let host = start_in(&link);

    fs::remove_file(&link).unwrap();
    std::os::unix::fs::symlink(&second, &link).unwrap();
    add(&host.client(), 7).wait().unwrap();
    host.stop().unwrap();

    assert_eq!(total(&start_in(first.path())), 7);
}

#[test]
fn a_wrong_list_of_nodes_is_refused_before_anything_is_created() {
    const MISSING: &str = "does not list n1: list all nodes, including this one";
    let parent = tempdir().unwrap();
    let data = parent.path().join("data");

    for (ids, flaw) in [
        (vec![], MISSING),
        (vec!["n2", "n3"], MISSING),
        (vec!["n1", "n1"], "lists n1 twice: list each node once"),
        (vec!["n2", "n1", "n2"], "lists n2 twice: list each node once"),
        (vec!["n1", "n2", ""], "lists an empty name: remove it"),
    ] {
        let refusal =
            Host::<Counter>::start(HostOptions::new("n1", &data).cluster(ids, |_, _| {})).unwrap_err();

        assert_eq!(refusal.code(), ErrorCode::MalformedRequest);
        assert_eq!(refusal.text(), format!("`HostOptions::cluster` {flaw}"));
        assert!(!data.exists());
    }
}

#[test]
fn a_message_for_another_node_is_logged_and_ignored() {
    let log = log_of_own_process(|| {
        let (_data, host) = start();
        host.inbox().deliver(ADD_ONE.replace("n1", "n3")).unwrap();
        assert_eq!(total(&host), 0);

        host.inbox().deliver(ADD_ONE.replace("n1", r"n\u0031")).unwrap();
        assert_eq!(total(&host), 1);
    });

    assert_eq!(
        log,
        ["n1 ignored `add` from n2, which is for n3: deliver each line to the inbox of its receiver"]
    );
}

#[test]
fn a_reply_for_another_node_completes_no_call() {
    let data = tempdir().unwrap();
    let (wire, sent) = channel();
    let hook = move |_: &NodeId, line: &str| wire.send(line.parse::<Value>().unwrap()).unwrap();
    let host = Host::start(HostOptions::new("n1", data.path()).cluster(["n1", "n2"], hook)).unwrap();
    let call = add_everywhere(&host, 1);
    let request = sent.recv_timeout(LONG).unwrap();

    for dest in ["n3", "n1"] {
        let body = json!({"type": "error", "code": 14, "text": format!("for {dest}"), "in_reply_to": request["body"]["msg_id"]});
        host.inbox().deliver(json!({"src": "n2", "dest": dest, "body": body}).to_string()).unwrap();
    }

    let error = call.wait().unwrap_err();
    assert!(error.text().contains("for n1"), "{error}");
}

#[test]
fn messages_to_the_node_itself_all_arrive_in_order() {
    let (_data, host) = start();

    host.client().call(async |counter| counter.count_up(3 * CAPACITY).timeout(LONG).await).wait().unwrap();

    assert_eq!(total(&host), 3 * CAPACITY);
}

#[test]
fn a_stop_delivers_what_the_last_request_sends_to_the_node_itself() {
    let (data, host) = start();
    let inbox = host.inbox();
    let blocked = block(&host);
    let call = host.client().call(async |counter| counter.count_up(5).timeout(LONG).await);

    // The call and the stop have to reach the node in one turn.
    let stopping = thread::spawn(|| host.stop());
    while !inbox.deliver("").is_err_and(|refusal| refusal.text().contains("stopped")) {
        thread::sleep(Duration::from_millis(1));
    }
    drop(blocked);
    stopping.join().unwrap().unwrap();

    call.wait().unwrap();
    assert_eq!(total(&start_in(data.path())), 5);
}

fn spin(host: &Host<Counter>, at: &str) {
    let message = json!({"src": "n2", "dest": "n1", "body": {"type": "spin", "at": at}});
    host.inbox().deliver(message.to_string()).unwrap();
}

#[test]
fn a_node_that_keeps_sending_to_itself_serves_and_stops() {
    let log = log_of_own_process(|| {
        let (_data, host) = start();
        spin(&host, "n1");

        assert_eq!(total(&host), 0);
        host.stop().unwrap();
    });

    assert_eq!(log, ["n1 the node stops with 1 of its messages to itself unhandled"]);
}

#[test]
fn a_missing_service_and_a_missing_hook_are_each_logged_once() {
    let log = log_of_own_process(|| {
        let (_data, host) = start();
        for receiver in ["lin-kv", "n2", "lin-kv", "n3", "lin-tso"] {
            spin(&host, receiver);
        }
    });

    let expected = [
        "n1 a host has no service lin-kv: calls to it time out unless your program answers them",
        "n1 messages to others, such as n2, are dropped: set `HostOptions::cluster`",
        "n1 a host has no service lin-tso: calls to it time out unless your program answers them",
    ];
    assert_eq!(log, expected);
}

#[test]
fn a_watched_host_can_be_stopped_and_its_end_frees_the_directory() {
    let (data, host) = start();
    let mut ended = host.ended();
    add(&host.client(), 7).wait().unwrap();
    assert!(Pin::new(&mut ended).poll(&mut task::Context::from_waker(Waker::noop())).is_pending());

    let stopping = thread::spawn(|| host.stop());
    ended.wait().unwrap();

    assert_eq!(total(&start_in(data.path())), 7);
    stopping.join().unwrap().unwrap();
}

#[test]
fn earlier_and_later_watchers_get_the_failure_that_a_stop_returns() {
    let (data, host) = start();
    let earlier = [host.ended(), host.ended()];
    fs::create_dir(data.path().join("storage.wal.new")).unwrap();
    assert_eq!(code(add(&host.client(), 1).wait()), ErrorCode::Crash);

    let [first, second] = earlier.map(HostCall::wait);
    let later = host.ended().wait();
    let failure = host.stop().unwrap_err();

    assert!(failure.text().starts_with("writing"), "{failure}");
    for outcome in [first, second, later] {
        assert_eq!(outcome.unwrap_err().text(), failure.text());
    }
}
