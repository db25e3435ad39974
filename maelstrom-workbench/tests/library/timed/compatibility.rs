//! Messages and stored values that another version or role can't read.

use std::{cell::Cell, time::Duration};

use expect_test::expect;
use maelstrom::{
    Context, Error, NodeId, RawMessage, Result,
    testing::{Value, json},
};
use maelstrom_workbench::{Bounds, Run, Simulation, checker::Verdict, nemesis::Nemesis, workload::Echo};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Entry {
    term: u64,
    command: Command,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Put(u64),
}

#[derive(Debug, Serialize, Deserialize)]
enum Refusal {
    Busy { retry_ms: u64 },
}

impl From<Refusal> for Error {
    fn from(_: Refusal) -> Self {
        Error::abort("refused")
    }
}

/// The first version. Its calls ignore all errors, as those of many protocols do.
struct Old;

#[maelstrom::node]
impl Old {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().get::<Vec<Entry>>("needed")?;
        let _ = ctx.storage().get::<Entry>("cache");
        if ctx.storage().entry::<Entry>(0).is_err() {
            ctx.storage().entry::<String>(0)?;
        }
        Ok(Old)
    }

    #[message]
    fn gossip(&self, _entries: Vec<Entry>) {}

    #[rpc]
    fn append(&self, entries: Vec<Entry>) -> Result<()> {
        if entries.is_empty() { Err(Error::malformed_request("there are no entries")) } else { Ok(()) }
    }

    #[rpc(reply(last), typed_error)]
    fn status(&self) -> Result<Entry, Refusal> {
        Err(Refusal::Busy { retry_ms: 1 })
    }

    #[rpc]
    async fn ask(&self, ctx: &Context<Self>, node: NodeId) {
        let _ = ctx.peer(node).status().await;
    }
}

/// The second version, which writes whatever the test tells it to.
#[derive(Default)]
struct New;

#[maelstrom::node]
impl New {
    #[rpc]
    fn tell(&self, ctx: &Context<Self>, body: Value) {
        ctx.send("n0", &body);
    }

    #[rpc]
    async fn probe(&self, ctx: &Context<Self>, body: Value) {
        let _: Result<Value> = ctx.rpc("n0", &body).await;
    }

    #[rpc]
    async fn rely_on(&self, ctx: &Context<Self>, body: Value) -> Result<()> {
        ctx.rpc::<Value, _>("n0", &body).await.map(drop)
    }

    #[rpc]
    fn store(&self, ctx: &Context<Self>, key: &str, value: Value) -> Result<()> {
        if key == "log" { ctx.storage().append(&value).map(drop) } else { ctx.storage().put(key, &value) }
    }

    /// Answers with the stored `reply`.
    #[fallback]
    fn other(&self, ctx: &Context<Self>, _: &RawMessage<'_>) -> Result<()> {
        ctx.reply(&ctx.storage().get::<Value>("reply")?);
        Ok(())
    }
}

/// What n1 does once it is upgraded, while n0 is not.
#[derive(Clone, Copy)]
enum Action {
    Tell,
    Probe,
    RelyOn,
    Reply,
    StoreAndDowngrade(&'static str),
}

/// Returns a run in which n1 does this twice.
fn run(action: Action, value: Value) -> Run {
    let simulation = Simulation::<Old>::without_model().nodes(2).upgrade::<Old, New>();
    let simulation = simulation.scenario(async move |cluster| {
        let new = cluster.client_as::<New>("n1");
        for _ in 0..2 {
            cluster.upgrade("n1").await;
            match action {
                Action::Tell => new.tell(value.clone()).await?,
                Action::Probe => new.probe(value.clone()).await?,
                Action::RelyOn => drop(new.rely_on(value.clone()).await),
                Action::Reply => {
                    new.store("reply", value.clone()).await?;
                    cluster.client("n0").ask("n1".into()).await?;
                }
                Action::StoreAndDowngrade(key) => new.store(key, value.clone()).await?,
            }
            cluster.downgrade("n1").await;
        }
        cluster.sleep(Duration::from_secs(1)).await;
        Ok(())
    });
    simulation.run_seed(0)
}

/// Returns the first lines of the problems and the warnings.
fn findings(run: &Run) -> String {
    let headline = |text: &String| text.lines().next().unwrap().to_owned();
    let problems = run.problems.iter().map(|problem| format!("problem: {}\n", headline(&problem.text)));

    let warnings = run.warnings.iter().map(|warning| format!("warning: {}\n", headline(warning)));
    problems.chain(warnings).collect()
}

fn entries(second: &Value) -> Value {
    json!([{"term": 1, "command": {"Put": 1}}, second])
}

#[test]
fn a_one_way_message_is_named_once_with_the_path_of_its_field() {
    let gossip = |second: Value| json!({"type": "gossip", "entries": entries(&second)});
    let bodies = [
        json!({"type": "hint"}),
        json!({"type": "gossip"}),
        json!({"type": "gossip", "entries": "a"}),
        gossip(json!({"command": {"Put": 1}})),
        gossip(json!({"note": "a \"[{,", "term": [1], "command": {"Put": 1}})),
        gossip(json!({"term": 1, "command": {"Delete": 1}})),
        gossip(json!({"term": 1, "command": {"Put": "a"}})),
    ];

    let found: String = bodies.map(|body| findings(&run(Action::Tell, body))).concat();
    expect![[r#"
        problem: n0 (Old) can't read the message `hint` from n1 (New): it has no handler for this type
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries` is missing
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries`: invalid type: string "a", expected a sequence
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries[1].term` is missing
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries[1].term`: invalid type: sequence, expected u64
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries[1].command`: unknown variant `Delete`, expected `Put`
        problem: n0 (Old) can't read the message `gossip` from n1 (New): the field `entries[1].command.Put`: invalid type: string "a", expected u64
    "#]].assert_eq(&found);
}

#[test]
fn a_problem_makes_the_run_invalid_and_says_what_to_do() {
    let run = run(Action::Tell, json!({"type": "gossip"}));

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(run.problems[0].text.contains("`#[field(default)]`"), "{:?}", run.problems);
}

#[test]
fn a_request_with_bad_fields_is_a_problem_though_its_sender_ignores_the_error() {
    let body = json!({"type": "append", "entries": entries(&json!({"term": -1}))});
    expect![[r#"
        problem: n0 (Old) can't read the request `append` from n1 (New): the field `entries[1].term`: invalid value: integer `-1`, expected u64
    "#]].assert_eq(&findings(&run(Action::Probe, body)));
}

#[test]
fn a_handlers_own_error_is_no_problem() {
    assert_eq!(findings(&run(Action::RelyOn, json!({"type": "append", "entries": []}))), "");
}

#[test]
fn a_request_of_an_unknown_type_is_a_problem_only_if_a_client_gets_the_error() {
    assert_eq!(findings(&run(Action::Probe, json!({"type": "features"}))), "");
    expect![[r#"
        problem: n0 (Old) can't read the request `features` from n1 (New): it has no handler for this type, and the sender passed that error on to a client
    "#]].assert_eq(&findings(&run(Action::RelyOn, json!({"type": "features"}))));

    // The client's own request is forwarded.
    assert_eq!(findings(&run(Action::RelyOn, json!({"type": "rely_on"}))), "");
}

#[test]
fn a_reply_or_an_error_is_named_though_its_receiver_ignores_it() {
    let replies = [
        json!({"type": "state", "last": 1}),
        json!({"type": "status_ok"}),
        json!({"type": "status_ok", "last": {"term": "1"}}),
        json!({"type": "error", "code": 14, "detail": {"Busy": {"retry_s": 1}}}),
        json!({"type": "error", "code": 14, "detail": {"Busy": {"retry_ms": 1}}}),
    ];

    let found: String = replies.map(|reply| findings(&run(Action::Reply, reply))).concat();
    expect![[r#"
        problem: n0 (Old) can't read the reply `state` from n1 (New): it expects `status_ok`
        problem: n0 (Old) can't read the reply `status_ok` from n1 (New): the field `last` is missing
        problem: n0 (Old) can't read the reply `status_ok` from n1 (New): the field `last.term`: invalid type: string "1", expected u64
        problem: n0 (Old) can't read the reply `error` from n1 (New): the field `detail.Busy.retry_ms` is missing
    "#]].assert_eq(&found);
}

#[test]
fn a_stored_value_is_a_problem_if_it_is_needed_and_a_warning_if_it_is_ignored() {
    let needed = run(Action::StoreAndDowngrade("needed"), entries(&json!({"term": 1})));
    let ignored = run(Action::StoreAndDowngrade("cache"), json!({"term": "1"}));

    expect![[r#"
        problem: n1 (Old) can't read the stored value "needed" after running as New: the field `[1].command` is missing
        problem: n1 replied to its `init` with {"code":13,"in_reply_to":1,"msg_id":1,"text":"reading \"needed\" from the storage: the field `[1]`: JSON error: missing field `command` at line 1 column 42","type":"error"}, expected an `init_ok`
    "#]].assert_eq(&findings(&needed));
    expect![[r#"
        warning: n1 (Old) can't read the stored value "cache" after running as New: the field `term`: invalid type: string "1", expected u64
    "#]].assert_eq(&findings(&ignored));
    assert_eq!(ignored.verdict(), Verdict::Valid);
}

#[test]
fn a_stored_value_that_is_then_read_as_another_type_is_not_reported() {
    assert_eq!(findings(&run(Action::StoreAndDowngrade("log"), json!("text"))), "");
    expect![[r#"
        problem: n1 (Old) can't read entry 0 of its stored log after running as New: invalid type: integer `7`, expected a string
        problem: n1 replied to its `init` with {"code":13,"in_reply_to":1,"msg_id":1,"text":"reading entry 0 of the stored log: JSON error: invalid type: integer `7`, expected a string at line 1 column 1","type":"error"}, expected an `init_ok`
    "#]].assert_eq(&findings(&run(Action::StoreAndDowngrade("log"), json!(7))));
}

#[test]
fn a_cluster_of_one_version_keeps_its_verdict_and_one_of_two_roles_does_not() {
    let of_new = || {
        Simulation::<New>::without_model().scenario(async |cluster| {
            let last =
                cluster.nodes().iter().rfind(|node| node.starts_with("new")).unwrap_or(&cluster.nodes()[0]);
            cluster.client(last).tell(json!({"type": "tell"})).await?;
            cluster.sleep(Duration::from_secs(1)).await;
            Ok(())
        })
    };

    let alike = of_new().nodes(2).run_seed(0);
    assert!(
        alike.logs.iter().any(|log| log.text.contains("the field `body` is missing")),
        "{:?}",
        alike.logs
    );
    assert_eq!((alike.verdict(), &*findings(&alike)), (Verdict::Valid, ""));

    let roles = of_new().nodes(1).named("new").role::<Old>("n", 1).run_seed(0);
    expect![[r#"
        problem: n0 (Old) can't read the message `tell` from new0 (New): it has no handler for this type
    "#]]
    .assert_eq(&findings(&roles));
}

/// The first of two versions that are compatible by their annotations.
#[derive(Default)]
struct Before;

#[maelstrom::node(async)]
impl Before {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[every(100ms)]
    async fn tick(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).beat(1);
        let _ = ctx.peers(ctx.others()).term().all().await;
    }

    #[message(alias = "heartbeat")]
    fn beat(&self, #[field(alias = "round")] _count: u64) {}

    #[rpc(alias = "epoch", reply(term))]
    fn term(&self) -> u64 {
        1
    }
}

/// A later version that renames a message, a request and a field, and adds a field, a message and a request.
#[derive(Default)]
struct After {
    has_met_old_peer: Cell<bool>,
}

#[maelstrom::node]
impl After {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[every(100ms)]
    async fn tick(&self, ctx: &Context<Self>) {
        let others = ctx.peers(ctx.others());
        others.heartbeat(1, 2);
        others.hint();
        let _ = others.epoch().all().await;

        if others.features().all().await.is_err_and(|error| error.text().contains("no handler")) {
            self.has_met_old_peer.set(true);
        }
    }

    #[message(alias = "beat")]
    fn heartbeat(&self, #[field(alias = "count")] _round: u64, #[field(default)] _load: u64) {}

    #[rpc(alias = "term", reply(term))]
    fn epoch(&self) -> u64 {
        1
    }

    #[message(optional)]
    fn hint(&self) {}

    #[rpc]
    fn features(&self) {}
}

fn rolling() -> Simulation<Before> {
    let second = Duration::from_secs(1);
    Simulation::<Before>::new(Echo)
        .nodes(3)
        .time_limit(4 * second)
        .upgrade::<Before, After>()
        .nemeses([Nemesis::upgrades().interval(second), Nemesis::downgrades().interval(2 * second)])
}

#[test]
fn versions_that_are_compatible_by_their_annotations_are_valid() {
    let report = rolling()
        .sometimes_across("both versions run", |nodes| {
            nodes.of::<After>().iter().any(|node| node.has_met_old_peer.get())
        })
        .seeds(0..3)
        .run();

    report.assert_valid();
    assert_eq!(report.runs().iter().map(findings).collect::<String>(), "");
}

#[test]
fn a_probe_is_named_if_the_run_fails() {
    let simulation = rolling().always_across("all know `features`", |nodes| {
        nodes.of::<After>().iter().all(|node| !node.has_met_old_peer.get())
    });

    let found = findings(&simulation.run_seed(0));
    assert!(found.contains("(Before) can't read the request `features` from n"), "{found}");
}

/// Returns the first line of the reason why a model check fails, after a replay has failed for the same.
fn counterexample<N: maelstrom::Node>(test: &Simulation<N>, bounds: Bounds) -> String {
    let result = test.every_order(bounds);
    let failure = result.failure.as_ref().unwrap_or_else(|| panic!("{result}"));

    assert_eq!(test.in_order(&failure.steps.join("\n")).failure.unwrap().reason, failure.reason);
    failure.reason.lines().next().unwrap().to_owned()
}

/// A version that requires a field that [`Before`] does not send.
#[derive(Default)]
struct Demanding;

#[maelstrom::node]
impl Demanding {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[message]
    fn beat(&self, _count: u64, _load: u64) {}
}

/// A version that stores an entry without the field that [`Old`] requires.
struct Terse;

#[maelstrom::node]
impl Terse {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().put("needed", &json!([{"term": 1}]))?;
        Ok(Terse)
    }

    #[rpc]
    fn nothing(&self) {}
}

#[test]
fn the_model_checker_finds_the_order_in_which_a_message_meets_the_other_version() {
    let test = Simulation::<Before>::new(Echo).nodes(2).upgrade::<Before, Demanding>();

    let reason = counterexample(&test, Bounds::default().operations(1).timers(1));
    expect!["n1 (Demanding) can't read the message `beat` from n0 (Before): the field `load` is missing"]
        .assert_eq(&reason);
}

#[test]
fn the_model_checker_accepts_a_probe_unless_a_client_gets_its_error() {
    let test = |is_relied_on: bool| {
        let roles = Simulation::<New>::without_model().named("new").nodes(1).role::<Old>("n", 1);
        roles.scenario(async move |cluster| {
            let (new, request) = (cluster.client("new0"), json!({"type": "features"}));
            new.tell(json!({"type": "hint", "$optional": true})).await?;

            let _ = if is_relied_on { new.rely_on(request).await } else { new.probe(request).await };
            Ok(())
        })
    };

    test(false).every_order(Bounds::default()).assert_valid();
    let reason = counterexample(&test(true), Bounds::default());
    assert!(reason.starts_with("n0 (Old) can't read the request `features` from new0 (New)"), "{reason}");
}

#[test]
fn the_model_checker_names_a_stored_value() {
    let test = Simulation::<Terse>::without_model().nodes(1).upgrade::<Terse, Old>();
    let test = test.scenario(async |cluster| {
        let _ = cluster.client("n0").nothing().await;
        Ok(())
    });

    let reason = counterexample(&test, Bounds::default().upgrades(1));
    expect![[r#"n0 (Old) can't read the stored value "needed" after running as Terse: the field `[0].command` is missing"#]].assert_eq(&reason);
}
