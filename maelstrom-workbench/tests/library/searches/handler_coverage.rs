//! A search that finds nothing names the handlers that never ran.

use std::time::Duration;

use expect_test::expect;
use maelstrom::{Context, MaybeFuture, Node, Part, PeerHandle, RawMessage, Recipients, Result};
use maelstrom_workbench::{Coverage, Simulation, nemesis::Nemesis, workload::Echo};

fn echoes<N: Node>() -> Simulation<N> {
    Simulation::new(Echo).nodes(2).time_limit(Duration::from_secs(2))
}

fn coverage<N: Node>(simulation: Simulation<N>, runs: u64) -> Coverage {
    let report = simulation.find(runs);
    report.assert_valid();
    report.coverage().unwrap().clone()
}

fn lines_about_handlers(coverage: &Coverage) -> String {
    let text = coverage.to_string();
    let lines = text.lines().filter(|line| line.contains("handler") || line.contains("started"));
    lines.collect::<Vec<_>>().join("\n")
}

/// Has one handler of each kind that runs, and one that does not.
#[derive(Default)]
struct Kinds;

#[maelstrom::node(handlers(more))]
impl Kinds {
    #[rpc(name = "echo", alias = "repeat", reply(echo))]
    async fn answer(&self, ctx: &Context<Self>, echo: String) -> String {
        ctx.sleep(Duration::ZERO).await;
        ctx.peer("n0").heard();
        ctx.after(Duration::ZERO, KindsEvent::Answered);
        echo
    }

    #[rpc(name = "drop", alias = "delete")]
    fn r#move(&self) {}

    #[message]
    fn heard(&self) {}

    #[message]
    fn unheard(&self) {}

    #[cfg(any())]
    #[message]
    fn not_compiled(&self) {}

    #[event]
    fn answered(&self) {}

    #[event]
    fn expired(&self) {}

    #[every(100ms)]
    fn often(&self) {}

    #[every(3600s)]
    fn hourly(&self) {}

    #[fallback]
    fn other(&self, _message: &RawMessage<'_>) {}
}

mod more {
    use super::Kinds;

    #[maelstrom::handlers(async)]
    impl Kinds {
        #[every(100ms)]
        fn sweep(&self) {}

        #[rpc]
        fn audit(&self) {}
    }
}

#[test]
fn handlers_of_every_kind_are_named_by_their_methods() {
    expect![
        "handlers of `Kinds` that never ran: `audit`, `expired`, `hourly`, `move`, `other` and `unheard`"
    ]
    .assert_eq(&lines_about_handlers(&coverage(echoes::<Kinds>(), 3)));
}

#[derive(Default)]
struct Plain;

#[maelstrom::node]
impl Plain {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[test]
fn it_says_so_if_all_ran() {
    let coverage = coverage(echoes::<Plain>(), 1);

    assert_eq!(lines_about_handlers(&coverage), "every handler ran");
    assert!(coverage.unrun_handlers().is_empty());
}

/// Echoes without the macro.
struct ByHand;

impl Node for ByHand {
    type State = Self;
    type Config = ();
    type Event = ();
    type Client<'c, To: Recipients> = PeerHandle<'c, Self, To>;

    fn init(_: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        MaybeFuture::Ready(Ok(Self))
    }

    fn receive(_: &mut Self, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        let request: serde_json::Value = message.body.payload.parse()?;
        ctx.reply(&serde_json::json!({"type": "echo_ok", "echo": request["echo"]}));
        Ok(())
    }

    fn event(_: &mut Self, _: &Context<Self>, (): ()) -> Result<()> {
        Ok(())
    }
}

#[test]
fn the_handlers_of_a_node_written_by_hand_are_not_known() {
    let coverage = coverage(echoes::<ByHand>(), 1);

    assert_eq!(lines_about_handlers(&coverage), "the handlers of `ByHand` are not known");
    assert_eq!(coverage.unrun_handlers(), ["ByHand::*"]);
}

#[derive(Default)]
struct Inner {
    plain: Part<Plain>,
}

#[maelstrom::node(parts(plain: Plain))]
impl Inner {
    #[every(100ms)]
    fn tick(&self) {}
}

/// Only `used` gets the workload's requests.
#[derive(Default)]
struct Outer {
    used: Part<Inner>,
    spare: Part<Inner>,
    manual: Part<ByHand>,
}

#[maelstrom::node(parts(used: Inner, spare: Inner as "spare.", manual: ByHand as "manual."))]
impl Outer {
    #[event]
    fn tick(&self) {}
}

#[test]
fn each_part_has_its_own_handlers() {
    let coverage = coverage(echoes::<Outer>(), 1);

    expect![[r#"
        handlers of `Outer` that never ran: `tick` and `spare.plain.echo`
        the handlers of the part `manual` of `Outer` are not known"#]]
    .assert_eq(&lines_about_handlers(&coverage));
    assert_eq!(coverage.unrun_handlers(), ["Outer::tick", "Outer::manual.*", "Outer::spare.plain.echo"]);
}

#[derive(Default)]
struct Gossiping {
    seen: maelstrom::Gossip<std::collections::BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Gossiping {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[test]
fn the_handlers_of_a_gossiped_field_are_not_listed() {
    assert_eq!(coverage(echoes::<Gossiping>(), 1).unrun_handlers(), [""; 0]);
}

#[test]
fn roles_of_one_type_share_its_handlers() {
    let simulation = echoes::<Plain>().role::<Plain>("idle", 1).role::<Inner>("other", 1);

    assert_eq!(coverage(simulation, 1).unrun_handlers(), ["Inner::plain.echo"]);
}

mod newer {
    #[derive(Default)]
    pub(super) struct Plain;

    #[maelstrom::node]
    impl Plain {
        #[rpc(reply(echo))]
        fn echo(&self, echo: String) -> String {
            echo
        }

        #[message]
        fn migrate(&self) {}
    }
}

#[test]
fn versions_of_one_name_are_told_apart() {
    let simulation = echoes::<Plain>().upgrade::<Plain, newer::Plain>();
    let upgrades = Nemesis::upgrades().interval(Duration::from_millis(200));

    expect!["no node ever started as `library::searches::handler_coverage::newer::Plain`"]
        .assert_eq(&lines_about_handlers(&coverage(simulation.clone(), 1)));
    expect!["handlers of `library::searches::handler_coverage::newer::Plain` that never ran: `migrate`"]
        .assert_eq(&lines_about_handlers(&coverage(simulation.nemesis(upgrades), 1)));
}

#[derive(Default)]
struct Recovering;

#[maelstrom::node]
impl Recovering {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        if ctx.storage().get::<bool>("has started")?.is_some() {
            ctx.after(Duration::ZERO, RecoveringEvent::Recover);
        }
        ctx.storage().put("has started", &true)?;
        Ok(Self)
    }

    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[event]
    fn recover(&self) {}
}

/// The run that the search returns has no kills.
#[test]
fn a_handler_has_run_if_it_did_in_any_run() {
    let simulation = echoes::<Recovering>().survives([Nemesis::kills()]);

    assert_eq!(coverage(echoes::<Recovering>(), 30).unrun_handlers(), ["Recovering::recover"]);
    assert!(coverage(simulation, 30).unrun_handlers().is_empty());
}
