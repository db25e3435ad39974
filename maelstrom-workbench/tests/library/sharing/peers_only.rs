//! Messages that are only for peers, in each mode and in a schema.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

use maelstrom::{Context, Result, describe};
use maelstrom_workbench::{
    Bounds, Report, Simulation,
    checker::Verdict,
    workload::{Broadcast, Echo},
};

#[derive(Debug, Default)]
struct Voter {
    is_told: bool,
}

#[maelstrom::node]
impl Voter {
    #[rpc]
    async fn ask(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n0").tell()?;
        ctx.peer("n0").topology().await
    }

    #[rpc(peers_only)]
    fn topology() {}

    #[rpc(peers_only, reply(echo))]
    fn echo(echo: String) -> String {
        echo
    }

    #[message(peers_only, reliable)]
    fn tell(&mut self) {
        self.is_told = true;
    }
}

#[derive(Debug)]
struct Cache;

#[maelstrom::node]
impl Cache {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        if !ctx.is_founder() {
            ctx.peer_as::<Voter>("n0").tell()?;
        }
        Ok(Self)
    }

    #[rpc]
    fn ping() {}
}

fn cluster() -> Simulation<Voter> {
    Simulation::<Voter>::without_model().nodes(1).seeds(0..1).diagnosis_time(Duration::ZERO)
}

fn failure_of(report: &Report) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| report.assert_valid())).unwrap_err();
    *panic.downcast().unwrap()
}

#[track_caller]
fn assert_every_mode_says(test: &Simulation<Voter>, expected: &str) {
    let (run, search, orders) = (test.run(), test.find(2), test.every_order(Bounds::default()));

    for text in [failure_of(&run), failure_of(&search), orders.to_string()] {
        assert!(text.contains(expected), "{text}");
    }
    assert!(![run.verdict(), search.verdict(), orders.verdict()].contains(&Verdict::Valid));
}

#[test]
fn a_member_that_joins_in_another_role_is_a_peer() {
    let test = || {
        let layout = cluster().role::<Cache>("cache", 1).spare_nodes("cache", 1);
        layout.sometimes("n0 is told", |nodes| nodes.iter().any(|node| node.is_told))
    };
    let timed = test().scenario(async |cluster| {
        cluster.join("cache1").await;
        cluster.sleep(Duration::from_secs(2)).await;
        Ok(())
    });

    timed.run().assert_valid();
    test().scenario(async |_| Ok(())).every_order(Bounds::default()).assert_valid();
}

#[test]
fn a_refused_workload_says_so() {
    let echo = Simulation::<Voter>::new(Echo).nodes(1).seeds(0..1);
    assert_every_mode_says(&echo, "`echo` is only for peers");
}

#[test]
fn a_refused_set_up_says_so() {
    let broadcast = Simulation::<Voter>::new(Broadcast).nodes(1).seeds(0..1);
    assert_every_mode_says(&broadcast, "`topology` is only for peers");
}

#[test]
fn a_refused_scenario_says_so() {
    let test = cluster().scenario(async |cluster| Ok(cluster.client("n0").topology().await?));
    assert_every_mode_says(&test, "`topology` is only for peers");
}

#[test]
fn a_refused_one_way_message_explains_a_failure() {
    let test = cluster().scenario(async |cluster| Ok(cluster.client("n0").tell()?));
    assert_every_mode_says(
        &test.eventually("n0 is told", |nodes| nodes[0].is_told),
        "`tell` is only for peers",
    );
}

#[test]
fn a_refused_request_in_a_trace_says_so() {
    let replay = Simulation::<Voter>::new(Echo).nodes(1).in_order("c0 → n0: topology {}");
    assert!(replay.to_string().contains("only for peers"), "{replay}");
}

#[test]
fn a_refused_load_says_so() {
    let test = cluster().load(|node, random| match random.below(2) {
        0 => node.ask().into(),
        _ => node.echo("a".into()).into(),
    });
    let failure = failure_of(&test.eventually("n0 is told", |nodes| nodes[0].is_told).run());

    assert!(failure.contains("`echo` is only for peers"), "{failure}");
}

#[test]
fn an_expected_refusal_passes_and_does_not_cover_its_handler() {
    let test = cluster().scenario(async |cluster| {
        assert!(cluster.client("n0").echo("a".into()).await.is_err());
        Ok(cluster.client("n0").ask().await?)
    });
    let search = test.find(2);

    search.assert_valid();
    assert_eq!(search.coverage().unwrap().unrun_handlers(), ["Voter::echo"]);
}

#[test]
fn the_schema_has_the_mark() {
    let schema = describe::<Voter>().json_schema();
    let marked = schema["anyOf"].as_array().unwrap().iter().filter(|body| body["peers_only"] == true);
    let titles: Vec<_> = marked.map(|body| &body["title"]).collect();

    assert_eq!(titles, ["topology", "echo", "tell", "$reliable", "$reliable_ack"]);
    assert!(jsonschema::meta::is_valid(&schema));
}
