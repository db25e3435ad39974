//! In a test of a user's own protocol, the cluster has to serve each type of request again when all faults have ended.

use std::{collections::BTreeSet, future::pending, time::Duration};

use maelstrom::{Context, Error, ErrorCode, Handle, Node, NodeId, Result};
use maelstrom_workbench::{
    Bounds, Report, Run, Simulation,
    checker::{RequiredAvailability, Verdict},
    nemesis::Nemesis,
};
use test_support::time::{ms, secs};

const STOPPED: &str = "the cluster has stopped serving";
const HANGS: &str = "a node seems to hang";

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Register(u64);

#[maelstrom::node]
impl Register {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.0 = value;
    }

    #[rpc]
    fn cas(&mut self, from: u64, to: u64) -> Result<()> {
        if self.0 != from {
            return Err(Error::precondition_failed("it has another value"));
        }
        self.0 = to;
        Ok(())
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0
    }
}

/// How a node turns a request away: with an error code, or by silence.
type Refusal = Option<i64>;

const SILENCE: Refusal = None;
const BUSY: Refusal = Some(11);

async fn refuse<T>(refusal: Refusal) -> Result<T> {
    match refusal {
        Some(code) => Err(Error::new(ErrorCode::from(code), "no")),
        None => pending().await,
    }
}

/// An outage of one type of request, from the third second of a run.
#[derive(Clone, Copy, Debug, Hash)]
struct Outage {
    request: &'static str,
    refusal: Refusal,
    until: Duration,
}

const NEVER: Duration = secs(1_000_000);

#[derive(Debug, Hash)]
struct Server {
    outage: Outage,
    register: Register,
}

#[maelstrom::node]
impl Server {
    #[init]
    fn new(outage: Outage) -> Self {
        Self { outage, register: Register::default() }
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<()> {
        Self::admit(node, ctx, "write").await?;
        node.with(|server| server.register.write(value));
        Ok(())
    }

    #[rpc]
    async fn cas(node: &Handle<Self>, ctx: &Context<Self>, from: u64, to: u64) -> Result<()> {
        Self::admit(node, ctx, "cas").await?;
        node.with(|server| server.register.cas(from, to))
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.register.read()
    }

    async fn admit(node: &Handle<Self>, ctx: &Context<Self>, request: &str) -> Result<()> {
        let outage = node.with(|server| server.outage);
        let is_down = request == outage.request && (secs(3)..outage.until).contains(&ctx.now());

        if is_down { refuse(outage.refusal).await } else { Ok(()) }
    }
}

fn without_model<N: Node>() -> Simulation<N> {
    Simulation::without_model().always_in_cluster("anything goes", |_| true)
}

fn server(has_model: bool, outage: Outage) -> Simulation<Server> {
    let test = if has_model { Simulation::<Server>::model::<Register>() } else { without_model() };

    let test = test.nodes(1).config(move |_| outage).rate(20.0).time_limit(secs(6)).client_timeout(ms(200));
    test.load(|server, random| match random.below(3) {
        0 => server.write(random.below(3)).into(),
        1 => server.cas(random.below(3), random.below(3)).into(),
        _ => server.read().into(),
    })
}

fn writes_stop(refusal: Refusal) -> Outage {
    Outage { request: "write", refusal, until: NEVER }
}

/// Returns the explanation of the check, if it objects to the run.
fn objection(run: &Run) -> Option<&str> {
    run.check_results.iter().find(|(name, _)| name == "replies")?.1.explanation()
}

#[track_caller]
fn assert_objects(report: &Report, words: &str) {
    let text = report.first_failure().and_then(objection).unwrap_or_default();
    assert!(report.verdict() == Verdict::Unknown && text.contains(words), "{}: {text}", report.verdict());
}

#[test]
fn which_replies_count_as_served_depends_on_the_model() {
    for (refusal, with_model, without_model) in [
        (SILENCE, false, false),
        (BUSY, false, false),
        (Some(0), false, false),
        (Some(13), false, false),
        (Some(14), false, true),
        (Some(30), false, true),
        (Some(1000), false, true),
        (Some(10), true, true),
    ] {
        for (has_model, is_served) in [(true, with_model), (false, without_model)] {
            let run = server(has_model, writes_stop(refusal)).run_seed(0);
            let expected = if is_served { Verdict::Valid } else { Verdict::Unknown };

            assert_eq!(run.verdict(), expected, "{refusal:?}, {has_model}");
            assert_eq!(objection(&run).is_none(), is_served, "{refusal:?}, {has_model}");
        }
    }
}

#[test]
fn the_failure_names_the_request_its_replies_and_the_exemption() {
    let run = server(true, writes_stop(BUSY)).run_seed(0);

    expect_test::expect![[r#"
        the cluster has stopped serving: after the run, no node served `write` (error 11, temporarily-unavailable, at n0: "no") in 8 more tries in 143 s without faults.
        Look for a deadlock, for a flag or a lock that an error leaves set, or for a lost message that is never sent again.
        If the nodes need longer, raise `recovery_time`. If a request may wait or be refused for good, as with a long poll or a used-up quota, add `.allow_unanswered("write")`"#]]
    .assert_eq(objection(&run).unwrap());
}

#[test]
fn an_exemption_covers_only_its_own_type() {
    for refusal in [SILENCE, BUSY] {
        let test = server(true, writes_stop(refusal));

        test.clone().allow_unanswered("write").run().assert_valid();
        test.clone().availability(RequiredAvailability::AtLeast(0.0)).run().assert_valid();
        assert_objects(&test.allow_unanswered("cas").run(), STOPPED);
    }
}

#[test]
fn a_request_that_the_nodes_refuse_like_the_model_may_not_wait() {
    for refusal in [SILENCE, BUSY] {
        assert_objects(&server(true, Outage { request: "cas", refusal, until: NEVER }).run(), "`cas`");
    }
}

#[test]
fn an_outage_may_last_for_a_day_as_that_of_a_quota_does() {
    const HOUR: u64 = 3_600;

    for refusal in [SILENCE, BUSY] {
        let down_until = |seconds| server(true, Outage { request: "write", refusal, until: secs(seconds) });

        for seconds in [70, 300, HOUR, 24 * HOUR] {
            down_until(seconds).run().assert_valid();
        }
        assert_objects(&down_until(24 * HOUR + 300).run(), STOPPED);
        down_until(24 * HOUR + 300).recovery_time(secs(150)).run().assert_valid();
    }
}

#[test]
fn repetitions_leave_no_trace_in_a_run() {
    let test = server(true, Outage { request: "write", refusal: BUSY, until: secs(40) });
    let (repeated, plain) = (test.run_seed(0), test.allow_unanswered("write").run_seed(0));

    assert_eq!(repeated.verdict(), Verdict::Valid);
    assert_eq!((repeated.history, repeated.duration), (plain.history, plain.duration));
}

/// Copies one write at a time to a backup. If it `leaks`, a failed copy leaves it busy.
#[derive(Debug)]
struct Primary {
    leaks: bool,
    is_busy: bool,
}

#[maelstrom::node]
impl Primary {
    #[init]
    fn new(leaks: bool) -> Self {
        Self { leaks, is_busy: false }
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<()> {
        if node.with(|primary| std::mem::replace(&mut primary.is_busy, true)) {
            return refuse(BUSY).await;
        }

        let copied = ctx.peer_as::<Register>("backup0").write(value).await;
        node.with(|primary| primary.is_busy = primary.leaks && copied.is_err());
        copied
    }
}

#[test]
fn a_search_stops_at_a_cluster_that_serves_no_more_and_shrinks_the_run() {
    for has_keys in [false, true] {
        let primary = |leaks| {
            let test = Simulation::<Primary>::model::<Register>().nodes(1).config(move |_| leaks);
            let test = test.role::<Register>("backup", 1).time_limit(secs(5)).survives([Nemesis::loss()]);

            test.load(move |primary, random| {
                let call = primary.write(random.below(9));
                if has_keys { call.at_most_once().into() } else { call.into() }
            })
        };
        primary(false).find(30).assert_valid();

        let report = primary(true).find(30);
        assert_objects(&report, STOPPED);

        // One write succeeds, and the copy of another is lost.
        let shrunk = report.shrink().unwrap().run;
        assert_eq!(shrunk.history.invocations().count(), 2, "{}", shrunk.schedule);
        assert_objects(&primary(true).schedule(shrunk.schedule).run(), STOPPED);
    }
}

/// The periods in which each node serves. At all other times it ignores its clients.
type Shifts = [(Duration, Duration); 3];

#[derive(Debug)]
struct Member(Shifts);

#[maelstrom::node]
impl Member {
    #[init]
    fn new(shifts: Shifts) -> Self {
        Self(shifts)
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        let _ = value;
        let node = ctx.node_ids().iter().position(|node| node == ctx.id()).expect("it is a node");
        let (start, end) = self.0[node];

        if (start..end).contains(&ctx.now()) { Ok(()) } else { refuse(SILENCE).await }
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        0
    }
}

fn members(shifts: [(u64, u64); 3]) -> Simulation<Member> {
    let shifts = shifts.map(|(start, end)| (secs(start), secs(end)));
    let test = Simulation::<Member>::model::<Register>().nodes(3).config(move |_| shifts);

    test.rate(20.0).time_limit(secs(6)).client_timeout(ms(200)).load(|member, _| member.write(1).into())
}

#[test]
fn one_node_that_serves_is_enough() {
    const ALWAYS: u64 = NEVER.as_secs();
    let objects =
        |test: Simulation<Member>| test.seeds(0..5).run().runs().iter().any(|it| objection(it).is_some());
    let partitions = Nemesis::partitions().interval(secs(1));

    let silent_backups = [(0, ALWAYS), (0, 0), (0, 0)];
    let failover = [(0, 2), (2, 4), (4, ALWAYS)];
    for shifts in [silent_backups, failover] {
        assert!(!objects(members(shifts)), "{shifts:?}");
        assert!(!objects(members(shifts).nemesis(partitions)), "{shifts:?}");
    }
    assert_objects(&members([(0, 2), (0, 0), (0, 0)]).nemesis(partitions).run(), STOPPED);

    // Only after a fault may the others have evicted a node that has served beside them.
    let one_stops = [(0, ALWAYS), (0, 2), (0, ALWAYS)];
    assert!(!objects(members(one_stops).nemesis(partitions)));
    assert_objects(&members(one_stops).run(), &format!("{HANGS}: after the run, `write` at n1 got"));
}

#[test]
fn a_request_of_the_model_that_never_got_a_reply_has_to_get_one_or_be_exempt() {
    let test = members([(0, 0); 3]);
    assert_objects(&test.find(5), HANGS);
    assert_eq!(objection(&test.clone().allow_unanswered("write").run_seed(0)), None);

    let stuck = |test: Simulation<Member>| {
        let output = test.every_order(Bounds::default().operations(1)).to_string();
        output.contains(r#"`.allow_unanswered("write")`"#)
    };
    let test = || {
        let test = Simulation::<Member>::model::<Register>().nodes(3);
        let test = test.config(|_| [NEVER, Duration::ZERO, Duration::ZERO].map(|end| (Duration::ZERO, end)));
        test.load(|member, random| if random.coin() { member.write(0).into() } else { member.read().into() })
    };
    assert!(stuck(test()));
    assert!(!stuck(test().allow_unanswered("write")));
}

/// A lock that only its holder can release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Lock(Option<NodeId>);

#[maelstrom::node]
impl Lock {
    #[rpc]
    fn acquire(&mut self, ctx: &Context<Self>) -> Result<()> {
        if self.0.is_some() {
            return Err(Error::temporarily_unavailable("it is held"));
        }
        self.0 = Some(ctx.sender().clone());
        Ok(())
    }

    #[rpc]
    fn release(&mut self, ctx: &Context<Self>) {
        self.0.take_if(|holder| holder == ctx.sender());
    }
}

fn with_four_clients<N: Node>(test: Simulation<N>) -> Simulation<N> {
    test.nodes(1).clients_per_node(4).time_limit(secs(5)).seeds(0..20)
}

#[test]
fn a_request_may_need_another_one_from_a_certain_client_first() {
    let test = with_four_clients(without_model::<Lock>());
    let test =
        test.load(|lock, random| if random.coin() { lock.acquire().into() } else { lock.release().into() });

    test.run().assert_valid();
}

#[test]
fn a_lock_that_nobody_releases_needs_a_model_or_an_exemption() {
    let acquiring = |test| with_four_clients::<Lock>(test).load(|lock, _| lock.acquire().into());

    acquiring(Simulation::model::<Lock>()).run().assert_valid();
    acquiring(without_model().allow_unanswered("acquire")).run().assert_valid();
    assert_objects(&acquiring(without_model()).run(), STOPPED);
}

/// A set of names, in which each name can be created once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Names(BTreeSet<u64>);

#[maelstrom::node]
impl Names {
    #[rpc]
    fn create(&mut self, name: u64) -> Result<()> {
        if self.0.insert(name) { Ok(()) } else { Err(Error::new(ErrorCode::KeyAlreadyExists, "it exists")) }
    }
}

/// Answers nothing from a certain time on.
#[derive(Debug)]
struct Registry {
    names: Names,
    hangs_from: Duration,
}

#[maelstrom::node]
impl Registry {
    #[init]
    fn new(hangs_from: Duration) -> Self {
        Self { names: Names::default(), hangs_from }
    }

    #[rpc]
    async fn create(node: &Handle<Self>, ctx: &Context<Self>, name: u64) -> Result<()> {
        if ctx.now() >= node.with(|registry| registry.hangs_from) {
            return refuse(SILENCE).await;
        }
        node.with(|registry| registry.names.create(name))
    }
}

#[test]
fn that_the_model_refuses_a_second_copy_does_not_excuse_a_hang() {
    let registry = |hangs_from| {
        let test = Simulation::<Registry>::model::<Names>().nodes(2).config(move |_| hangs_from);
        let test = test.time_limit(secs(5)).client_timeout(ms(200));
        test.load(|registry, random| registry.create(random.below(1 << 40)).into()).run()
    };

    registry(NEVER).assert_valid();
    assert_objects(&registry(secs(2)), STOPPED);
}

/// Refuses each request that overlaps with one at another node, and each request in the last second of the load.
#[derive(Debug, Default)]
struct Contender {
    running: BTreeSet<u64>,
    count: u64,
}

#[maelstrom::node]
impl Contender {
    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let number = node.with(|it| {
            it.count += 1;
            it.running.insert(it.count);
            it.count
        });
        let other = if ctx.id() == "n0" { "n1" } else { "n0" };
        let is_contended = ctx.peer(other).is_running().await;
        ctx.sleep(ms(50)).await;
        node.with(|it| it.running.remove(&number));

        if is_contended? || (secs(4)..secs(6)).contains(&ctx.now()) { refuse(BUSY).await } else { Ok(()) }
    }

    #[rpc(reply(is_running), peers_only)]
    fn is_running(&self) -> bool {
        !self.running.is_empty()
    }
}

#[test]
fn repeated_requests_do_not_abort_each_other() {
    let test = without_model::<Contender>().nodes(2).time_limit(secs(5));
    test.load(|contender, _| contender.write().into()).seeds(0..5).run().assert_valid();
}
