//! Tests that the text of a failure and its report page show the same story, which ends with messages if
//! operations and faults explain too little.

use std::{fs, time::Duration};

use expect_test::expect;
use maelstrom::Context;
use maelstrom_workbench::{
    __private::html::{StoryStep, StoryTarget},
    Bounds, Simulation,
    nemesis::Nemesis,
    run_report::ReportData,
};

use crate::{reports::report::unpack, support::panics::panic_of};

#[derive(Debug, Default, Hash)]
struct Lease {
    offers: u64,
    owner: u64,
    is_waiting: bool,
}

#[maelstrom::node]
impl Lease {
    #[rpc]
    fn take(&mut self, ctx: &Context<Self>) {
        self.offers += 1;
        ctx.peer("n1").offer(self.offers);
    }

    #[message]
    fn offer(&self, ctx: &Context<Self>, number: u64) {
        ctx.peer(ctx.sender()).countersign(number);
    }

    #[message]
    fn countersign(&mut self, number: u64) {
        self.owner = number;
    }

    #[rpc]
    fn wait(&mut self) {
        self.is_waiting = true;
    }

    #[every(1s)]
    fn ask(&self, ctx: &Context<Self>) {
        if self.is_waiting {
            ctx.peer("n1").offer(0);
        }
    }

    #[status]
    fn status(&self) -> String {
        format!("owner {}", self.owner / 13)
    }
}

fn leases(takes: u64) -> Simulation<Lease> {
    Simulation::<Lease>::without_model()
        .nodes(3)
        .scenario(async move |cluster| {
            for _ in 0..takes {
                cluster.client("n0").take().await?;
            }
            Ok(())
        })
        .always("few owners", move |nodes| nodes.iter().all(|node| node.owner < takes))
}

/// Returns the story of a failure's page, which has to have each step of its text.
fn story_of_page(failure: &str) -> Vec<StoryStep> {
    let (_, path) = failure.rsplit_once("report: ").unwrap();
    let ReportData { story, .. } = unpack(&fs::read_to_string(path.lines().next().unwrap()).unwrap());

    for (_, told) in failure.lines().filter_map(|line| line.split_once(" s  ")) {
        assert!(story.iter().any(|step| step.text == told.trim()), "{told} is not in {story:#?}");
    }
    story
}

/// Returns the lines of a failure from a heading to its conclusion.
fn ending(failure: &str, heading: &str) -> String {
    let lines = failure.lines().map(str::trim).skip_while(|line| !line.starts_with(heading));
    lines.take_while(|line| !line.starts_with("so ")).collect::<Vec<_>>().join("\n")
}

fn listed(story: &[StoryStep]) -> String {
    let line = |step: &StoryStep| {
        format!("{} µs, {:?}: {}", step.time, step.target, step.text.lines().next().unwrap())
    };
    story.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[test]
fn a_short_run_has_no_messages_and_its_page_ends_at_the_failing_node() {
    let failure = panic_of(|| leases(1).run().assert_valid());

    assert!(!failure.contains("n0 → n1"), "{failure}");
    expect![[r#"
        0 µs, Operation(0): c0 (at n0): take → ok after 2 ms
        3706 µs, Node("n0"): the invariant "few owners" is violated after n0 handled `countersign` from n1"#]]
    .assert_eq(&listed(&story_of_page(&failure)));
}

#[test]
fn the_page_of_a_model_check_has_its_steps() {
    let failure = panic_of(|| leases(1).every_order(Bounds::default().timers(0)).assert_valid());

    expect![[r#"
        1000 µs, Message(0): c0 → n0: take; n0 → c0: take_ok
        2000 µs, Message(1): n0 → n1: offer {"number":1}
        3000 µs, Message(3): n1 → n0: countersign {"number":1}
        3000 µs, Node("n0"): the invariant "few owners" is violated after the last step"#]]
    .assert_eq(&listed(&story_of_page(&failure)));
}

#[test]
fn a_long_run_ends_with_the_last_messages_of_the_nodes_involved() {
    let failure = panic_of(|| leases(13).run().assert_valid());

    expect![[r#"
        the last messages of n0 and n1:
        0.017 s  n1 → n0: countersign {"number":10}
        0.017 s  n1 → n0: countersign {"number":11}
        0.019 s  n0 → n1: offer {"number":12}
        0.019 s  n0 → n1: offer {"number":13}
        0.020 s  n1 → n0: countersign {"number":12}
        0.021 s  n1 → n0: countersign {"number":13}"#]]
    .assert_eq(&ending(&failure, "the last messages"));
    assert_eq!(story_of_page(&failure).last().unwrap().target, StoryTarget::Node("n0".to_owned()));
}

#[test]
fn a_loop_that_never_ends_is_told_once() {
    let test = Simulation::<Lease>::without_model()
        .nodes(3)
        .scenario(async |cluster| {
            for _ in 0..3 {
                cluster.client("n2").take().await?;
            }
            Ok(cluster.client("n0").wait().await?)
        })
        .eventually("nobody waits", |nodes| nodes.iter().all(|node| !node.is_waiting));
    let failure = panic_of(|| test.run().assert_valid());

    expect![[r#"
        one turn of a loop that never ends:
        10.000 s  n0 → n1: offer {"number":0} (repeats)
        10.000 s  n1 → n0: countersign {"number":0} (repeats)"#]]
    .assert_eq(&ending(&failure, "one turn"));
    story_of_page(&failure);
}

#[test]
fn the_page_has_the_faults_and_the_statuses_of_the_text() {
    let test = Simulation::<Lease>::without_model()
        .nodes(3)
        .time_limit(Duration::from_secs(20))
        .load(|node, _| node.take().into())
        .nemesis(Nemesis::pauses().interval(Duration::from_secs(2)))
        .always("few owners", |nodes| nodes.iter().all(|node| node.owner < 14));

    for test in [test.clone(), test.diagnosis_time(Duration::ZERO)] {
        let failure = panic_of(|| test.run().assert_valid());
        let (_, path) = failure.rsplit_once("report: ").unwrap();
        let story = unpack(&fs::read_to_string(path).unwrap()).story;

        // The text may join faults, and sums up the statuses of the steps that it leaves out.
        let told = failure.lines().filter_map(|line| Some(line.split_once(" s  ")?.1));
        for told in told.filter(|told| !told.starts_with(' ')).flat_map(|told| told.split("; ")) {
            assert!(story.iter().any(|step| step.text == told), "{told} is not in {story:#?}");
        }
        assert!(story.iter().any(|step| step.text.contains(": owner 1]")), "{story:#?}");
    }
}

#[derive(Debug, Default)]
struct Fuse;

#[maelstrom::node]
impl Fuse {
    #[rpc]
    async fn light(&self, ctx: &Context<Self>) {
        if ctx.id() == "n1" {
            ctx.sleep(Duration::from_millis(500)).await;
            panic!("too late");
        }
    }
}

#[test]
fn later_operations_do_not_displace_the_one_that_was_open_at_the_failed_node() {
    let test = Simulation::<Fuse>::without_model()
        .nodes(3)
        .rate(100.0)
        .time_limit(Duration::from_secs(2))
        .load(|node, _| node.light().into())
        // A test without a property is refused.
        .always("three nodes", |nodes| nodes.len() == 3)
        .diagnosis_time(Duration::ZERO);

    for seed in 0..10 {
        let failure = panic_of(|| test.clone().seeds(seed..seed + 1).run().assert_valid());
        let story = story_of_page(&failure);

        assert!(failure.contains("more operations)"), "{failure}");
        assert!(failure.contains("(at n1): light"), "{failure}");
        assert!(story.iter().any(|step| step.text.contains("(at n1): light")), "{story:#?}");
    }
}
