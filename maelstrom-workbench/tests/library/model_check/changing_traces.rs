//! Roles, upgrades, lost disks and membership in the model checker.

use std::{cell::Cell, collections::BTreeSet, time::Duration};

use expect_test::expect;
use maelstrom::{Context, NodeId, Result};
use maelstrom_workbench::{Bounds, Exploration, Simulation, checker::Verdict, workload::Broadcast};
use serde::{Deserialize, Serialize};

use crate::support::register::Model;

/// Passes the requests of clients on to the store.
#[derive(Debug, Default)]
struct Coordinator;

#[maelstrom::node]
impl Coordinator {
    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.peer_as::<Store<0>>("store0").put(value).await
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        ctx.peer_as::<Store<0>>("store0").get().await
    }
}

/// Keeps the value under a key of its storage. `Debug` shows no difference between keys.
#[derive(Debug, Default)]
struct Store<const KEY: u8>;

#[maelstrom::node]
impl<const KEY: u8> Store<KEY> {
    #[rpc]
    fn put(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put(&KEY.to_string(), &value)
    }

    #[rpc(reply(value))]
    fn get(&self, ctx: &Context<Self>) -> Result<u64> {
        Ok(ctx.storage().get(&KEY.to_string())?.unwrap_or_default())
    }
}

/// Keeps the value in memory, and has no `Debug`.
#[derive(Default)]
struct Cache {
    value: u64,
}

#[maelstrom::node]
impl Cache {
    #[rpc]
    fn put(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc(reply(value))]
    fn get(&self) -> u64 {
        self.value
    }
}

/// Reads the storage of `Store<0>`, but writes where that does not look.
#[derive(Debug, Default)]
struct Migrating;

#[maelstrom::node]
impl Migrating {
    #[rpc]
    fn put(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put("new", &value)
    }

    #[rpc(reply(value))]
    fn get(&self, ctx: &Context<Self>) -> Result<u64> {
        Ok(ctx.storage().get("new")?.or(ctx.storage().get("0")?).unwrap_or_default())
    }
}

fn with_store<S: maelstrom::Node>() -> Simulation<Coordinator> {
    let test =
        Simulation::<Coordinator>::model::<Model>().named("coordinator").nodes(1).role::<S>("store", 1);

    test.load(|node, random| if random.coin() { node.write(1).into() } else { node.read().into() })
}

fn two_operations() -> Bounds {
    Bounds::default().operations(2)
}

/// Returns the steps of a counterexample, which has to fail again in a replay.
fn replayed_steps<N: maelstrom::Node>(test: &Simulation<N>, bounds: Bounds) -> String {
    let result = test.every_order(bounds);
    let failure = result.failure.as_ref().unwrap_or_else(|| panic!("{result}"));
    let steps = failure.steps.join("\n");

    assert_eq!(test.in_order(&steps).failure.unwrap().reason, failure.reason);
    steps
}

/// Returns a valid result without its statistics.
fn coverage(result: &Exploration) -> String {
    result.assert_valid();

    let text = result.to_string();
    text.lines().take_while(|line| !line.contains(" searched")).collect::<Vec<_>>().join("\n")
}

#[test]
fn clients_call_their_role_and_faults_hit_theirs() {
    let test = with_store::<Cache>();
    let kills = two_operations().kills(1);

    let covered = coverage(&test.every_order(kills.faults_at("coordinator")));
    assert!(covered.contains("faults of nodes of other roles than `coordinator`"), "{covered}");
    assert!(replayed_steps(&test, kills.faults_at("store")).contains("store0 is killed, and restarts"));
}

#[test]
#[should_panic(expected = "the bounds aim faults at `stor`, but no node has that role")]
fn an_unknown_role_is_refused() {
    with_store::<Cache>().every_order(Bounds::default().faults_at("stor"));
}

#[test]
fn a_node_whose_name_begins_like_a_clients_sends_no_requests() {
    let result = with_store::<Cache>().in_order("coordinator0 → store0: get");

    assert!(result.to_string().contains("this is not possible then"), "{result}");
}

#[test]
fn a_fingerprint_covers_only_its_type() {
    let test = with_store::<Cache>().fingerprint(|_| ());
    let result = test.every_order(two_operations());
    result.assert_valid();
    assert!(result.to_string().contains("kept apart where `Cache` has no `Debug`"), "{result}");

    let exact = test.fingerprint_of(|cache: &Cache| cache.value).every_order(two_operations());
    exact.assert_valid();
    assert!(!exact.to_string().contains("kept apart"), "{exact}");
}

#[test]
fn a_declared_upgrade_is_tried_by_default() {
    let test = with_store::<Store<0>>().upgrade::<Store<0>, Store<1>>();

    expect![[r#"
        the clients choose their operations
        c0 → coordinator0: write {"value":1}
        coordinator0 → store0: put {"value":1}
        store0 → coordinator0: put_ok
        c0 → coordinator0: read
        store0 is upgraded
        coordinator0 → store0: get
        store0 → coordinator0: get_ok {"value":0}"#]]
    .assert_eq(&replayed_steps(&test, two_operations()));
    expect![[r#"
        the Coordinator test is valid in every order within these bounds: timers=0, kills=0, losses=0, duplicates=0, operations=2 (up to 6 steps)
          exhaustive   the order of message deliveries; client scripts of up to 2 operations, 2 at a time, by up to 2 clients per node
          sampled      nothing
          not checked  timers, kills, lost messages, duplicated messages, upgrades, downgrades, disk losses (bound 0); partitions, pauses and clock jumps as such; 1 version of `store` that no node ran: `Store, release 2`
          domain       read
                       write {"value":1}"#]].assert_eq(&coverage(&test.every_order(two_operations().upgrades(0))));
}

#[test]
fn a_version_that_can_not_be_rolled_back_fails_with_a_downgrade() {
    let test = with_store::<Store<0>>().upgrade::<Store<0>, Migrating>();

    expect![[r#"
        the Coordinator test is valid in every order within these bounds: timers=0, kills=0, losses=0, duplicates=0, upgrades=1, operations=2 (up to 7 steps)
          exhaustive   the order of message deliveries; up to 1 upgrade; client scripts of up to 2 operations, 2 at a time, by up to 2 clients per node
          sampled      one downtime of each restart; one schedule per recovery
          not checked  timers, kills, lost messages, duplicated messages, downgrades, disk losses (bound 0); partitions, pauses and clock jumps as such; a restart between a write and the messages that wait for it (bound `kills`)
          domain       read
                       write {"value":1}"#]].assert_eq(&coverage(&test.every_order(two_operations())));
    assert!(replayed_steps(&test, two_operations().downgrades(1)).contains("store0 is downgraded"));
}

#[test]
fn a_lost_disk_is_a_step_and_a_fault_of_the_run() {
    let test = with_store::<Store<0>>();
    test.every_order(two_operations().kills(1)).assert_valid();

    let steps = replayed_steps(&test, two_operations().disk_losses(1));
    assert!(steps.contains("store0 loses its disk"), "{steps}");

    let history = test.in_order(&steps).failure.unwrap().run.history;
    assert!(
        history.operations().iter().any(|entry| entry.f == "disk-loss" && entry.value == "store0".into())
    );
}

#[test]
fn a_random_walk_finds_an_upgrade_and_is_shrunk() {
    let test = with_store::<Store<0>>().upgrade::<Store<0>, Store<1>>();
    let result = test.every_order(two_operations().disk_losses(0).states(1).walks(2_000));

    assert!(result.walks > 0, "{result}");
    assert!(result.failure.unwrap().steps.contains(&"store0 is upgraded".to_owned()));
}

#[test]
fn a_change_that_can_not_happen_is_named() {
    let result = with_store::<Store<0>>().every_order(two_operations().leaves(1));
    assert!(coverage(&result).contains("warning      no trace has any leaves"), "{result}");

    let result = with_store::<Store<0>>().in_order("store0 is upgraded");
    expect!["line 1: this is not possible then: store0 is upgraded (store0 has no later version)"]
        .assert_eq(result.mistake().unwrap());
}

/// Needs a field that the coordinator does not send.
#[derive(Debug, Default)]
struct Strict;

#[maelstrom::node]
impl Strict {
    #[rpc]
    fn put(&self, ctx: &Context<Self>, value: u64, owner: &str) -> Result<()> {
        ctx.storage().put(owner, &value)
    }

    #[rpc(reply(value))]
    fn get(&self) -> u64 {
        0
    }
}

/// Reads the stored number as text, and does without it if that fails.
#[derive(Debug, Default)]
struct Forgetful;

#[maelstrom::node]
impl Forgetful {
    #[rpc]
    fn put(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put("0", &value.to_string())
    }

    #[rpc(reply(value))]
    fn get(&self, ctx: &Context<Self>) -> u64 {
        let text = ctx.storage().get::<String>("0").ok().flatten();
        text.and_then(|text| text.parse().ok()).unwrap_or_default()
    }
}

/// Does not start with a stored number.
#[derive(Debug)]
struct Picky;

#[maelstrom::node]
impl Picky {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().get::<String>("0").map(|_| Self)
    }

    #[rpc]
    fn put(&self) {}
}

#[test]
fn what_another_version_can_not_read_is_named_with_its_field() {
    let strict = with_store::<Store<0>>().upgrade::<Store<0>, Strict>();
    let steps = replayed_steps(&strict, two_operations());
    expect![[r#"
        the Coordinator test fails in this order of 3 steps:
           0. the clients choose their operations
           1. c0 → coordinator0: write {"value":1}
           2. store0 is upgraded
           3. coordinator0 → store0: put {"value":1}
          so store0 (Strict) can't read the request `put` from coordinator0 (Coordinator): the field `owner` is missing
              make the field an `Option`, or give it a default, with `#[field(default)]` on a parameter and `#[serde(default)]` in a type; if it was renamed, add `alias = "…"` there"#]].assert_eq(&strict.in_order(&steps).to_string());

    let forgetful = with_store::<Store<0>>().upgrade::<Store<0>, Forgetful>();
    let failure = forgetful.every_order(two_operations()).failure.unwrap();
    expect![[r#"store0 (Forgetful) can't read the stored value "0" after running as Store: invalid type: integer `1`, expected a string; keep the type of a field, and add another one with a `default`; or read both forms, with `deserialize_with`; a migration has to read old data with its old type"#]].assert_eq(&failure.run.warnings.join("\n"));
}

fn with_timed_upgrade<New: maelstrom::Node>() -> Simulation<Coordinator> {
    with_store::<Store<0>>().upgrade::<Store<0>, New>().spare_nodes("store", 1).rate(0.0).scenario(
        async |cluster| {
            cluster.client("coordinator0").write(7).await?;
            cluster.sleep(Duration::from_secs(1)).await;
            cluster.upgrade("store0").await;
            cluster.sleep(Duration::from_secs(1)).await;
            Ok(())
        },
    )
}

/// Returns the line with which the step debugger begins at this time of a run.
fn left_after(time: Duration) -> String {
    format!("the run of seed 0 is left after {} ns\n", time.as_nanos())
}

#[test]
fn a_timed_run_is_continued_with_its_versions_and_members() {
    let test = with_timed_upgrade::<Store<1>>();
    let read = "c0 → coordinator0: read\ncoordinator0 → store0: get\nstore0 → coordinator0: get_ok";
    let after = |steps: &str| test.in_order(&(left_after(Duration::from_millis(1_900)) + steps));

    assert_eq!(after(&format!("{read} {{\"value\":0}}")).verdict(), Verdict::Invalid);
    after(&format!("store1 joins\nstore0 is downgraded\n{read} {{\"value\":7}}")).assert_valid();
    assert!(after("c0 → store1: get").mistake().unwrap().contains("store1 is no member"));
}

#[test]
fn a_timed_run_is_continued_right_before_a_new_version_fails_to_start() {
    let test = with_timed_upgrade::<Picky>().journal();
    let run = test.run_seed(0);
    let init = run.journal.iter().rfind(|event| event.line.contains(r#""init""#)).unwrap();
    let start = left_after(init.time.saturating_sub(Duration::from_nanos(1)));

    let possible = test.in_order(&format!("{start}a timer of store1 fires")).to_string();
    let step = possible.lines().find(|line| line.contains("store0: init")).unwrap();

    let reason = test.in_order(&(start + step)).failure.unwrap().reason;
    assert!(reason.starts_with(r#"store0 (Picky) can't read the stored value "0""#), "{reason}");
}

/// Floods values to the nodes that it knows. If it `greets`, it makes itself known when it joins.
#[derive(Debug, Default)]
struct Member {
    known: BTreeSet<NodeId>,
    values: BTreeSet<u64>,
    has_topology: bool,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>, greets: bool) -> Self {
        if greets && !ctx.is_founder() {
            ctx.peers(ctx.others()).hello();
        }
        Self { known: ctx.others().cloned().collect(), ..Self::default() }
    }

    #[rpc]
    fn topology(&mut self) {
        self.has_topology = true;
    }

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.values(ctx, [message].into());
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.values
    }

    #[message]
    fn hello(&mut self, ctx: &Context<Self>) {
        self.known.insert(ctx.sender().clone());
        ctx.peer(ctx.sender().clone()).values(self.values.clone());
    }

    #[message]
    fn values(&mut self, ctx: &Context<Self>, values: BTreeSet<u64>) {
        if !values.is_subset(&self.values) {
            self.values.extend(values);
            ctx.peers(&self.known).values(self.values.clone());
        }
    }
}

fn members(greets: bool) -> Simulation<Member> {
    Simulation::<Member>::new(Broadcast).config(move |_| greets)
}

fn growing(greets: bool) -> Simulation<Member> {
    members(greets).nodes(1).spare_nodes("n", 1)
}

#[test]
fn a_spare_node_joins_by_default_and_then_gets_final_reads() {
    assert!(replayed_steps(&growing(false), two_operations()).contains("n1 joins"));

    let as_in_timed_runs = |nodes: &[&Member]| {
        nodes[0].has_topology && nodes[1..].iter().all(|node| !node.has_topology && node.known.len() == 1)
    };
    let test = growing(true)
        .always("only founders get the topology", as_in_timed_runs)
        .sometimes("a founder knows no spare node", |nodes| nodes.len() == 1 && nodes[0].known.is_empty());
    expect![[r#"
        the broadcast test is valid in every order within these bounds: timers=0, kills=0, losses=0, duplicates=0, joins=1, operations=2 (up to 9 steps)
          exhaustive   the order of message deliveries; up to 1 join; client scripts of up to 2 operations, 2 at a time, by up to 2 clients per node
          sampled      one schedule per recovery
          not checked  timers, kills, lost messages, duplicated messages, disk losses, leaves (bound 0); partitions, pauses and clock jumps as such
          domain       broadcast 0, 1
                       read"#]].assert_eq(&coverage(&test.every_order(two_operations())));
}

#[test]
fn a_node_joins_after_a_warm_up() {
    let bounds = two_operations().after(Duration::from_millis(100));

    assert!(replayed_steps(&growing(false), bounds).contains("n1 joins"));
    growing(true).every_order(bounds).assert_valid();
}

#[test]
fn no_node_joins_without_the_administration_of_a_scenario() {
    let test = growing(false).scenario(async |cluster| {
        cluster.join("n1").await;
        Ok(())
    });

    let covered = coverage(&test.every_order(two_operations()));
    assert!(
        covered.contains("joins, leaves (bound 0)") && covered.contains("ignored      `scenario`"),
        "{covered}"
    );
}

#[test]
fn a_node_that_leaves_gets_no_messages_and_no_final_reads() {
    let test = members(false).nodes(3);
    let one_leave = Bounds::default().operations(1).leaves(1);
    assert!(coverage(&test.every_order(one_leave)).contains("up to 1 leave"));

    let all_stay = test.always("all stay", |nodes| nodes.len() == 3);
    assert!(replayed_steps(&all_stay, one_leave).ends_with("n0 leaves"));

    let trace = "c0 → n0: broadcast {\"message\":1}\nn1 leaves\nn0 → n1: values {\"values\":[1]}";
    let result = members(false).nodes(3).in_order(trace);
    assert_eq!((result.verdict(), result.depth), (Verdict::Unknown, 2), "{result}");
}

#[derive(Debug, Serialize, Deserialize)]
enum Wrapped {
    Prepare { round: u8 },
}

#[derive(Debug, Default)]
struct Library {
    round: Cell<u8>,
}

#[maelstrom::node]
impl Library {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.peers(ctx.others()).paxos(Wrapped::Prepare { round: 1 });
        Self::default()
    }

    #[rpc]
    fn ping(&self) {}

    #[message]
    fn paxos(&self, message: Wrapped) {
        let Wrapped::Prepare { round } = message;
        self.round.set(round);
    }
}

#[test]
fn a_trace_shows_the_inner_kind_and_is_read_without_it() {
    let test = Simulation::<Library>::without_model()
        .nodes(2)
        .scenario(async |cluster| Ok(cluster.client("n0").ping().await?))
        .always("n1 has no round", |nodes| nodes[1].round.get() == 0);

    let steps = replayed_steps(&test, Bounds::default());
    assert_eq!(steps, r#"n0 → n1: paxos/Prepare {"message":{"Prepare":{"round":1}}}"#);

    assert_eq!(test.in_order(&steps.replace("/Prepare", "")).failure.unwrap().steps.join("\n"), steps);
    assert_eq!(test.in_order(&steps.replace("/Prepare", "/Prep")).verdict(), Verdict::Unknown);
}
