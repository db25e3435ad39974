//! The special cases of handlers in modules. The test program `splits` has the usual ones.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Gossip, NodeId, Part, testing::TestNode};
use serde_json::json;

const SOON: Duration = Duration::from_millis(1);

#[derive(Default)]
struct Member {
    log: Vec<String>,
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(rename_all = "camelCase", gossip(seen(on_change = learn)), handlers(election, retry, jobs, vote))]
impl Member {
    #[event]
    fn tick(&mut self) {
        self.log.push("tick".into());
    }
}

// None of its fields has a name that `rename_all` would change, so it needs no such option.
mod election {
    use super::Member;

    #[maelstrom::handlers]
    impl Member {
        #[event]
        fn election(&mut self) {
            self.log.push("election".into());
        }

        #[event]
        fn learn(&mut self, values: Vec<u64>) {
            self.log.push(format!("learn {values:?}"));
        }

        #[cfg(not(test))]
        #[event]
        fn absent(&mut self, value: NoSuchType) {}

        #[rpc(reply(term))]
        fn campaign(&self, #[field(rename = "last_term")] last_term: u64) -> u64 {
            last_term + 1
        }
    }
}

mod retry {
    #[maelstrom::handlers(names(event = Chore))]
    impl super::Member {
        #[event]
        fn retry(&mut self, attempt: u8) {
            self.log.push(format!("retry {attempt}"));
        }
    }
}

mod jobs {
    use super::{Context, Member, MemberEvent, SOON};

    /// The node's own module can't name this type.
    struct Job(&'static str);

    #[maelstrom::handlers(rename_all = "snake_case")]
    impl Member {
        #[message]
        fn submit(ctx: &Context<Self>, is_urgent: bool) {
            ctx.after(SOON, MemberEvent::Run { job: Job(if is_urgent { "urgent" } else { "plain" }) });
            ctx.after(SOON, MemberEvent::Tick);
        }

        #[event]
        fn run(&mut self, job: Job) {
            self.log.push(format!("run {}", job.0));
        }
    }
}

// This module has no events, so `MemberEvent` refers to the type that it imports.
mod vote {
    use super::{Context, Member, MemberEvent, SOON};

    #[maelstrom::handlers]
    impl Member {
        #[rpc(reply(granted))]
        fn vote(ctx: &Context<Self>, term: u64) -> bool {
            ctx.after(SOON, MemberEvent::Election);
            term > 0
        }
    }
}

fn member() -> TestNode<Member> {
    TestNode::new("n1", ["n1", "n2"])
}

#[test]
fn an_event_can_have_a_parameter_whose_type_is_private_to_its_module() {
    let mut node = member();
    node.send("c1", json!({"type": "submit", "is_urgent": true}));
    node.advance(SOON);

    assert_eq!(node.state().log, ["run urgent", "tick"]);
}

#[test]
fn an_event_can_be_qualified_with_its_module_even_if_both_have_the_same_name() {
    let mut node = member();
    node.inject(MemberEvent::Election);
    node.inject(MemberEvent::Election(election::MemberEvent::Election));
    node.inject(MemberEvent::Retry { attempt: 1 });
    node.inject(MemberEvent::Retry(retry::Chore::Retry { attempt: 2 }));

    assert_eq!(node.state().log, ["election", "election", "retry 1", "retry 2"]);
    assert_eq!(format!("{:?}", MemberEvent::Retry { attempt: 3 }), "Retry(Retry)");
}

#[test]
fn on_change_can_name_an_event_of_a_module() {
    let mut node = member();
    node.state_mut().seen.insert(7);
    node.advance(SOON);

    assert_eq!(node.state().log, ["learn [7]"]);
}

#[test]
fn a_handler_with_the_name_of_its_module_is_called_through_that_module() {
    let mut node = member();
    assert!(node.run(async |member| member.vote().vote(1).await).unwrap());

    node.advance(SOON);
    assert_eq!(node.state().log, ["election"]);
}

#[test]
fn the_client_of_a_module_can_be_named_and_the_nodes_client_is_covariant() {
    async fn campaign(client: election::MemberClient<'_, NodeId>) -> u64 {
        client.campaign(1).await.unwrap()
    }
    fn shortened<'short>(client: MemberClient<'static, NodeId>) -> MemberClient<'short, NodeId> {
        client
    }

    let _ = shortened;
    assert_eq!(member().run(async |member| campaign(member.election()).await), 2);
    assert_eq!(member().request(json!({"type": "campaign", "last_term": 4})).unwrap()["term"], 5);
}

#[derive(Default)]
struct Detector;

#[maelstrom::node]
impl Detector {
    #[event]
    fn announce() {}
}

#[derive(Default)]
struct Watcher {
    detector: Part<Detector>,
    checks: u8,
}

#[maelstrom::node(parts(detector: Detector), handlers(checks))]
impl Watcher {}

mod checks {
    use super::Watcher;

    #[maelstrom::handlers]
    impl Watcher {
        #[every(10ms)]
        fn detector(&mut self) {
            self.checks += 1;
        }
    }
}

mod unlisted {
    #[maelstrom::handlers]
    #[allow(dead_code)]
    impl super::Member {
        #[every(1ms)]
        fn never(&mut self) {
            self.log.push("never".into());
        }
    }
}

#[test]
fn a_module_keeps_its_own_enum_if_an_event_has_the_variant_of_a_part() {
    let mut node = TestNode::<Watcher>::new("n1", ["n1"]);
    node.inject(WatcherEvent::Detector(DetectorEvent::Announce));
    node.inject(WatcherEvent::Checks(checks::WatcherEvent::Detector));
    node.advance(Duration::from_millis(25));

    assert_eq!(node.state().checks, 3);
}

#[test]
fn the_timers_of_an_unlisted_module_never_run() {
    let mut node = member();
    node.advance(Duration::from_millis(25));

    assert_eq!(node.state().log, [""; 0]);
}
