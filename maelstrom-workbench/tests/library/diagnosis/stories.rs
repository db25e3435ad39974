//! Tests that the text of a failure can be read from top to bottom, and uses the names from the user's code.

use std::{
    collections::{BTreeMap, HashSet},
    process::Command,
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Bounds, OperationErrors, Simulation,
    checker::Verdict,
    history::History,
    nemesis::Nemesis,
    random::Streams,
    run_report::{ReportData, RunInfo},
    with_values,
};

use crate::support::panics::panic_of;

#[derive(Debug, Default, Hash)]
struct Branch {
    balance: i64,
    is_overdue: bool,
}

#[maelstrom::node]
impl Branch {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self { balance: ctx.storage().get("balance")?.unwrap_or(0), is_overdue: false })
    }

    #[rpc]
    fn charge(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers(ctx.others()).debit()
    }

    #[message(reliable)]
    fn debit(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.balance -= 3;
        ctx.storage().put("balance", &self.balance)
    }

    #[rpc(reply(balance))]
    fn balance(&self) -> i64 {
        self.balance
    }

    #[rpc]
    fn audit(&self) {
        panic!("the books are missing");
    }

    /// Depends on the order of a hash set.
    #[rpc]
    fn gamble(&mut self) {
        self.balance = HashSet::from([-1, 1]).into_iter().next().unwrap();
    }

    #[every(1s)]
    fn check_debts(&mut self) {
        self.is_overdue = self.balance < 0;
    }
}

/// Can't read the `debit` of a [`Branch`].
#[derive(Debug, Default, Hash)]
struct NewBranch(i64);

#[maelstrom::node]
impl NewBranch {
    #[message(reliable)]
    fn debit(&mut self, amount: i64) {
        self.0 -= amount;
    }
}

fn branches() -> Simulation<Branch> {
    Simulation::without_model().nodes(2).time_limit(Duration::from_secs(3))
}

fn one_charge() -> Simulation<Branch> {
    branches().scenario(async |cluster| Ok(cluster.client("n0").charge().await?))
}

/// The scenario is the oracle. Many of its steps are at the same time.
#[test]
fn the_steps_are_what_a_scenario_did_in_its_order() {
    const FAULTS: [[&str; 2]; 2] = [
        ["n2 was killed", "n2 restarted"],
        ["a partition separated n0 from n1 and n2", "the partition healed"],
    ];

    for seed in 0..20 {
        let mut random = Streams::new(seed).stream("script");
        let mut turns = FAULTS.map(|steps| steps.into_iter().cycle());
        let script: Vec<&str> = (0..10)
            .map(|_| match random.index(4) {
                2 => "(at n0): balance",
                3 => "(at n1): balance",
                fault => turns[fault].next().unwrap(),
            })
            .collect();

        let steps = script.clone();
        let test = branches().nodes(3).scenario(async move |cluster| {
            for step in steps.clone() {
                match step {
                    "n2 was killed" => cluster.kill("n2").await,
                    "n2 restarted" => cluster.restart().await,
                    "the partition healed" => cluster.heal().await,
                    "(at n0): balance" => _ = cluster.client("n0").balance().await?,
                    "(at n1): balance" => _ = cluster.client("n1").balance().await?,
                    _ => cluster.partition([&["n0"][..], &["n1", "n2"]]).await,
                }
            }
            panic!("the end");
        });

        let said = panic_of(|| test.run().assert_valid());
        let told: Vec<&str> = said.lines().filter_map(|line| Some(line.split_once(" s  ")?.1)).collect();
        assert_eq!(told.len(), script.len(), "{said}");
        assert!(told.iter().zip(&script).all(|(line, step)| line.contains(step)), "{script:?}\n{said}");
        assert!(said.lines().count() <= 20, "{said}");

        let clients: HashSet<_> = told.iter().filter_map(|line| Some(line.split_once(" (at ")?.0)).collect();
        assert!(clients.len() <= 1, "{said}");

        let shrunk = test.shrink(0).unwrap();
        let info = RunInfo { shrunk: Some(shrunk.reduction), ..RunInfo::new("branches") };
        let story = ReportData::new(&shrunk.run, info).story;
        let is_fault = |step: &&str| FAULTS.as_flattened().contains(step);
        assert!(
            story.iter().map(|step| &*step.text).filter(is_fault).eq(script.into_iter().filter(is_fault))
        );
    }
}

#[test]
fn a_trace_has_replies_and_names_and_replays_as_printed_or_as_saved_before() {
    let test = one_charge().always("nothing is overdue", |nodes| !nodes[1].is_overdue);
    let result = test.every_order(Bounds::default().timers(1));
    let said = result.to_string();
    let story = |said: &str| said.lines().skip(1).take(6).map(str::trim).collect::<Vec<_>>().join("\n");

    expect![[r#"
        1. c0 → n0: charge
        ↳ n0 → c0: charge_ok
        2. n0 → n1: $reliable/debit {"first":0,"messages":[{"type":"debit"}],"stream":241277072459285}
        3. a timer of n1 fires
        ↳ it handles the timer `check_debts`
        so the invariant "nothing is overdue" is violated after the last step"#]]
    .assert_eq(&story(&said));

    let saved_before = result.failure.unwrap().steps.join("\n").replace("$reliable/debit", "$reliable");
    for steps in [&said, &saved_before] {
        assert_eq!(story(&test.in_order(steps).to_string()), story(&said));
    }
}

#[test]
fn a_reliable_message_has_its_own_name_when_it_is_handled_or_dropped() {
    let test = || branches().load(|node, _| node.charge().into());
    let handled = test().always("no debts", |nodes| nodes[1].balance == 0).run_seed(0);
    assert!(handled.explanations()[0].contains("n1 handled `debit` from n0"));

    let late = test().nemesis(Nemesis::loss().probability(1.0)).always_in_cluster("no backlog", |cluster| {
        let paid: i64 = cluster.states::<Branch>().map(|(_, node)| node.balance / -3).sum();
        cluster.acknowledged("charge").count() < usize::try_from(paid).unwrap() + 3
    });
    let texts: Vec<String> = (0..5).filter_map(|seed| Some(late.shrink(seed)?.to_string())).collect();
    assert!(texts.iter().any(|said| said.contains("`debit` from n")), "{texts:#?}");
    assert!(texts.iter().all(|said| !said.contains("`$reliable`")), "{texts:#?}");
}

#[test]
fn a_property_shows_its_own_values_in_every_mode() {
    // The order of the `HashSet` differs in each run. That must not be reported as a nondeterministic node.
    let holds = |nodes: &[&Branch]| {
        nodes
            .iter()
            .all(|node| with_values(node.balance == 0, (node.balance, (0..9).collect::<HashSet<u8>>())))
    };
    let test = || one_charge().eventually("another", |_| !with_values(false, "irrelevant"));

    for test in [test().always("no debts", holds), test().eventually("no debts", holds)] {
        let texts = [
            panic_of(|| test.run().assert_valid()),
            panic_of(|| test.find(3).assert_valid()),
            panic_of(|| test.every_order(Bounds::default()).assert_valid()),
        ];
        for said in texts {
            assert_eq!(said.matches("values: (-3, {").count(), 1, "{said}");
            assert_eq!(said.matches("reproduce: ").count(), 1, "{said}");
        }
    }

    let without = test().always("no debts", |nodes| nodes[1].balance == 0).run_seed(0);
    assert!(!without.explanations()[0].contains("values"));
}

#[test]
fn a_repeated_panic_is_printed_once_and_told_once() {
    const CHILD: &str = "STORIES_CHILD";
    if std::env::var_os(CHILD).is_some() {
        let test = branches().load(|node, _| node.audit().into()).always("anything", |_| true);
        return test.seeds(0..10).run().assert_valid();
    }

    let child = Command::new(std::env::current_exe().unwrap())
        .arg("a_repeated_panic_is_printed_once_and_told_once")
        .env(CHILD, "1")
        .output()
        .unwrap();
    let output = String::from_utf8([child.stdout, child.stderr].concat()).unwrap();
    assert_eq!(output.matches("the books are missing").count(), 2, "{output}");
    assert!(!output.contains(" from c"), "{output}");
}

#[test]
fn a_write_that_a_kill_has_lost_is_named() {
    let killed = || {
        let kills = Nemesis::kills().interval(Duration::from_millis(100));
        branches().rate(200.0).load(|node, _| node.charge().into()).nemesis(kills)
    };
    let test = killed().always_in_cluster("debts only grow", |cluster| {
        let mut last = cluster.memory::<BTreeMap<String, i64>>();
        cluster
            .states::<Branch>()
            .all(|(name, node)| last.insert(name.into(), -node.balance) <= Some(-node.balance))
    });

    let run = (0..200).map(|seed| test.run_seed(seed)).find(|run| !run.problems.is_empty()).unwrap();
    let explanation = &run.explanations()[0];
    assert!(explanation.contains("lost a write that was not synced"), "{explanation}");
    assert!(explanation.contains("remember only what was synced or acknowledged"), "{explanation}");

    let without_memory = killed().eventually("no debts", |nodes| nodes.iter().all(|node| node.balance == 0));
    let explanation = &without_memory.run_seed(run.seed).explanations()[0];
    assert!(explanation.contains("lost a write that was not synced"), "{explanation}");
    assert!(!explanation.contains("remember"), "{explanation}");
}

#[test]
fn a_queued_message_names_the_version_that_can_have_written_it() {
    let test = branches().time_limit(Duration::from_secs(10)).upgrade::<Branch, NewBranch>().scenario(
        async |cluster| {
            cluster.partition([&["n0"], &["n1"]]).await;
            cluster.client("n0").charge().await?;
            cluster.upgrade("n0").await;
            cluster.upgrade("n1").await;
            cluster.heal().await;
            cluster.sleep(Duration::from_secs(5)).await;
            Ok(())
        },
    );

    let said = test.run_seed(0).explanations().join("\n");
    assert!(said.contains("`debit` from n0 (NewBranch, or queued while it was Branch)"), "{said}");
}

#[test]
fn a_trace_that_fails_by_chance_is_not_blamed_on_clocks() {
    let test = branches()
        .scenario(async |cluster| Ok(cluster.client("n0").gamble().await?))
        .always("no debts", |nodes| nodes[0].balance >= 0);

    let results = (0..).map(|_| test.every_order(Bounds::default().timers(0)));
    let texts: Vec<String> = results
        .take(5_000)
        .filter(|it| it.verdict() == Verdict::Invalid)
        .take(10)
        .map(|it| it.to_string())
        .collect();

    assert!(texts.iter().all(|said| !said.contains("drift")), "{texts:#?}");
    assert!(texts.iter().any(|said| said.contains("when it was repeated")), "{texts:#?}");
}

#[test]
fn an_error_has_the_code_and_the_variant_that_its_node_gave_it() {
    let entries = [
        r#"{"process":0,"type":"invoke","f":"pay","value":7,"index":0,"time":0}"#,
        r#"{"process":0,"type":"info","f":"pay","value":7,"index":1,"time":9,"error":["unknown","sorry",{"code":1001,"detail":"Frozen"}]}"#,
    ];
    let history = History::read(entries.join("\n").as_bytes()).unwrap();

    assert_eq!(OperationErrors::of(&history)[0].errors[0].error.to_string(), "error 1001: Frozen: sorry");
}
