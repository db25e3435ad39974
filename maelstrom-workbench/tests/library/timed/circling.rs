//! Tests that endless message loops are reported, and that circulating tokens and long finite loops are not.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Handle, NodeId, Result};
use maelstrom_workbench::{Run, Simulation, checker::Verdict, workload::Broadcast};

#[derive(Clone, Copy, Debug)]
enum Behaviour {
    /// Each value goes round the ring for ever.
    Circles,
    /// Like `Circles`, but with a call to a service before each hop.
    CirclesAfterCall,
    /// Each value goes back and forth between two nodes for ever.
    Returns,
    /// Each value makes 3,000 hops, and no field counts them down.
    Ends,
    /// Two nodes take each other for the owner of the value 0.
    Bounces,
    /// Each node starts this many tokens.
    PassesTokens(u64),
    /// Each node starts a token at its first value.
    PassesTokensLater,
    /// Each value goes round the ring for ever, with a pause at each node.
    CirclesSlowly,
    /// Each value has a time to live.
    Expires,
    /// Each value starts an endless loop of calls.
    Polls,
}

#[derive(Debug)]
struct Member {
    habit: Behaviour,
    seen: BTreeSet<u64>,
    has_token: bool,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>, habit: Behaviour) -> Self {
        if let Behaviour::PassesTokens(tokens) = habit {
            (0..tokens).for_each(|_| ctx.peer(next(ctx)).pass(0));
        }
        Self { habit, seen: BTreeSet::new(), has_token: false }
    }

    #[rpc]
    fn topology() {}

    #[rpc]
    async fn broadcast(node: &Handle<Self>, ctx: &Context<Self>, message: u64) -> Result<()> {
        ctx.peers(ctx.node_ids()).store(message);
        let neighbour = next(ctx);

        match node.with(|node| node.habit) {
            Behaviour::Circles
            | Behaviour::CirclesAfterCall
            | Behaviour::CirclesSlowly
            | Behaviour::Returns
            | Behaviour::Ends => {
                ctx.peer(neighbour).pass(0);
            }
            Behaviour::Bounces if message == 0 => ctx.peer("n0").find_owner().await?,
            Behaviour::PassesTokensLater
                if !node.with(|node| std::mem::replace(&mut node.has_token, true)) =>
            {
                ctx.peer(neighbour).pass(0);
            }
            Behaviour::Expires => ctx.peer(neighbour).expire(100_000),
            Behaviour::Polls => ctx.peer(neighbour).watch(),
            _ => {}
        }
        Ok(())
    }

    #[message]
    fn store(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[message]
    async fn pass(node: &Handle<Self>, ctx: &Context<Self>, hops: u64) -> Result<()> {
        match node.with(|node| node.habit) {
            Behaviour::CirclesAfterCall => ctx.lin_kv().write("hops", hops).await?,
            Behaviour::CirclesSlowly => ctx.sleep(Duration::from_millis(1)).await,
            Behaviour::Ends if hops == 3_000 => return Ok(()),
            Behaviour::Returns => {
                ctx.peer(ctx.sender()).pass(hops + 1);
                return Ok(());
            }
            _ => {}
        }

        ctx.peer(next(ctx)).pass(hops + 1);
        Ok(())
    }

    #[message]
    fn expire(ctx: &Context<Self>, hops_left: u64) {
        if hops_left > 0 {
            ctx.peer(next(ctx)).expire(hops_left - 1);
        }
    }

    #[rpc]
    async fn find_owner(ctx: &Context<Self>) -> Result<()> {
        ctx.peer(if ctx.id() == "n0" { "n1" } else { "n0" }).find_owner().await
    }

    #[message]
    async fn watch(ctx: &Context<Self>) -> Result<()> {
        loop {
            ctx.peer(next(ctx)).topology().await?;
        }
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

fn next(ctx: &Context<Member>) -> NodeId {
    let mut ring = ctx.node_ids().iter().cycle().skip_while(|node| *node != ctx.id());
    ring.nth(1).unwrap().clone()
}

fn ring(habit: Behaviour) -> Simulation<Member> {
    Simulation::<Member>::new(Broadcast).config(move |_| habit).nodes(3).diagnosis_time(Duration::ZERO)
}

/// The latency keeps a chain at a few hundred hops.
fn short_run(habit: Behaviour) -> Run {
    ring(habit).latency(Duration::from_millis(20)).rate(10.0).time_limit(Duration::from_secs(2)).run_seed(0)
}

fn warnings(run: &Run) -> Vec<String> {
    run.warnings.iter().filter(|text| text.contains("never stop")).cloned().collect()
}

#[test]
fn messages_that_circle_get_a_warning_with_their_route() {
    let laps = ["n0 → n1 → n2 → n0", "n1 → n2 → n0 → n1", "n2 → n0 → n1 → n2"];
    let cases = [
        (Behaviour::Circles, "pass", &laps[..]),
        (Behaviour::CirclesAfterCall, "pass", &laps),
        (Behaviour::Bounces, "find_owner", &["n0 → n1 → n0", "n1 → n0 → n1"]),
    ];

    for (habit, kind, routes) in cases {
        let run = short_run(habit);
        let text = warnings(&run).join("\n");

        assert_eq!(run.verdict(), Verdict::Valid, "{habit:?}");
        assert!(
            routes
                .iter()
                .any(|route| text.contains(&format!("`{kind}` on the route {route} is still looping"))),
            "{habit:?}: {text}"
        );
    }
}

#[test]
fn tokens_pauses_countdowns_and_loops_of_calls_get_none() {
    for habit in [
        Behaviour::PassesTokens(1),
        Behaviour::PassesTokens(10),
        Behaviour::CirclesSlowly,
        Behaviour::Expires,
        Behaviour::Polls,
    ] {
        let run = short_run(habit);
        assert_eq!((run.verdict(), warnings(&run)), (Verdict::Valid, Vec::new()), "{habit:?}");
    }
}

#[test]
fn tokens_that_the_first_of_many_operations_start_get_none() {
    let test = ring(Behaviour::PassesTokensLater).latency(Duration::from_millis(20)).rate(100.0);
    let run = test.time_limit(Duration::from_secs(2)).run_seed(0);

    assert_eq!((run.verdict(), warnings(&run)), (Verdict::Valid, Vec::new()));
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_chains_that_pile_up_end_a_run_that_could_not_finish() {
    for habit in [Behaviour::Circles, Behaviour::Returns] {
        let run = ring(habit).rate(1000.0).time_limit(Duration::from_secs(60)).run_seed(0);
        let text = run.explanations().join("\n");

        assert_eq!(run.verdict(), Verdict::Invalid, "{habit:?}");
        assert!(text.starts_with("messages never stop: `pass` on the route n"), "{text}");
        assert_eq!(run.servers.sent / 100_000, 9, "{habit:?}");
    }
}

#[test]
fn a_high_rate_is_no_excuse_for_chains_that_pile_up() {
    let test = ring(Behaviour::Returns).latency(Duration::from_millis(20)).rate(200.0);
    let run = test.time_limit(Duration::from_secs(2)).recovery_time(Duration::from_secs(3)).run_seed(0);

    assert_eq!((run.verdict(), warnings(&run).len()), (Verdict::Valid, 1));
}

#[test]
fn jobs_of_thousands_of_hops_pass() {
    let run = ring(Behaviour::Ends).rate(20.0).time_limit(Duration::from_secs(6)).run_seed(0);

    assert_eq!((run.verdict(), warnings(&run)), (Verdict::Valid, Vec::new()));
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_run_that_stays_within_its_limit_finishes_whatever_its_chains_do() {
    let test = ring(Behaviour::Circles).rate(20.0).time_limit(Duration::from_secs(18));
    let run = test.recovery_time(Duration::from_secs(1)).run_seed(0);

    assert!(run.servers.sent > 1_000_000, "{}", run.servers.sent);
    assert_eq!((run.verdict(), warnings(&run).len()), (Verdict::Valid, 1));
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_as_many_hops_pass_with_tokens_or_with_a_higher_limit() {
    let tokens = ring(Behaviour::PassesTokens(10));
    let allowed = ring(Behaviour::Circles).message_limit(1_000_000_000);

    for test in [tokens, allowed] {
        assert_eq!(test.rate(10.0).time_limit(Duration::from_secs(10)).run_seed(0).verdict(), Verdict::Valid);
    }
}

/// Each heartbeat starts one more endless exchange, as in a Raft whose follower always refuses.
#[derive(Debug, Default)]
struct Prober;

#[maelstrom::node]
impl Prober {
    #[every(100ms)]
    fn heartbeat(&self, ctx: &Context<Self>) {
        if ctx.id() == "n0" {
            ctx.peer("n1").probe();
        }
    }

    #[message]
    fn probe(ctx: &Context<Self>) {
        ctx.peer("n0").refuse();
    }

    #[message]
    fn refuse(ctx: &Context<Self>) {
        ctx.peer("n1").probe();
    }
}

#[test]
fn chains_of_timers_that_pile_up_end_a_run_soon() {
    let test = Simulation::<Prober>::without_model().nodes(2).latency(Duration::from_millis(5));
    let run = test.always("anything goes", |_| true).time_limit(Duration::from_secs(40)).run_seed(0);

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(run.explanations()[0].starts_with("messages never stop: "), "{:?}", run.explanations());
    assert!(run.servers.sent < 250_000, "{}", run.servers.sent);
}
