//! Tests of handwritten files of model checker steps.

use std::collections::BTreeSet;

use expect_test::expect;
use maelstrom::Context;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::Broadcast};

#[derive(Debug, Default)]
struct Gossip {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Gossip {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message, 1);
    }

    #[message]
    fn gossip(&mut self, message: u64, hops: u64) {
        self.seen.extend((hops > 0).then_some(message));
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    /// The workload has no such request.
    #[rpc]
    fn compact(&self, level: u8) {
        let _ = level;
    }
}

fn test() -> Simulation<Gossip> {
    Simulation::new(Broadcast).nodes(2)
}

#[test]
fn typed_steps_are_the_same_as_printed_ones() {
    let typed = "\u{feff}c0->n0: broadcast { \"message\": 7 }\r\nn0 -> n1: gossip {\"message\": 7, \"hops\": 1} is lost\r\n";
    let result = test().in_order(typed);

    let printed =
        [r#"c0 → n0: broadcast {"message":7}"#, r#"n0 → n1: gossip {"hops":1,"message":7} is lost"#];
    assert_eq!(result.failure.as_ref().unwrap().steps, printed);
    assert_eq!(test().in_order(&result.to_string()).failure.unwrap().steps, printed);
}

#[test]
fn a_request_that_only_the_node_knows_is_sent() {
    test().in_order("c0 -> n0: broadcast {\"message\": 7}\nc0 -> n0: compact {\"level\": 1}").assert_valid();
}

#[test]
fn a_mistake_is_no_failure_of_the_node() {
    let mistakes = [
        "c0 -> n0: brodcast {\"message\": 7}",
        "c0 -> n0: broadcast {\"mesage\": 7}",
        "c0 -> n0: read {\"key\": 7}",
        "c0 -> n0: compact {\"levle\": 1}",
        "n0 -> n2: gossip {\"message\": 7, \"hops\": 1}",
        "lin-kv is killed, and restarts",
    ]
    .map(|line| {
        let result = test()
            .in_order(&format!("c0 -> n0: broadcast {{\"message\": 7}}\nn1 is killed, and restarts\n{line}"));

        assert_eq!(result.verdict(), Verdict::Unknown, "{result}");
        format!("{}\n", result.mistake().unwrap())
    });
    expect![[r#"
        line 3: this is not possible then: c0 → n0: brodcast {"message":7} (neither the node nor the broadcast workload knows this type; try broadcast, read)
        line 3: this is not possible then: c0 → n0: broadcast {"mesage":7} (no operation of the broadcast workload is known for this request: compare its fields with {"type":"broadcast","message":43}, or implement `Workload::operation_of` if the workload is your own)
        line 3: this is not possible then: c0 → n0: read {"key":7} (the workload's request has no field `key`)
        line 3: this is not possible then: c0 → n0: compact {"levle":1} (it is no operation of the workload, and the node can't read it: "`compact`: the field `level` is missing; the message has `levle`")
        line 3: this is not possible then: n0 → n2: gossip {"hops":1,"message":7} (there is no node `n2`; there are n0, n1)
        line 3: this is not possible then: lin-kv is killed, and restarts (there is no node `lin-kv`; there are n0, n1)
    "#]].assert_eq(&mistakes.concat());
}
