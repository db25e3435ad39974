//! Tests that a message storm ends its run early, and that heavy traffic of a correct node does not.

use std::collections::BTreeSet;

use maelstrom::{Context, NodeId};
use maelstrom_workbench::{Simulation, checker::Verdict};
use test_support::time::secs;

/// More than the number of messages in flight at which a storm ends.
const BURST: u64 = 430_000;

#[derive(Clone, Copy, Debug)]
enum Behaviour {
    ForwardsAll,
    CallsAll,
    ForwardsAfterReply,
    /// No two payloads of a chain are equal.
    CountsHops,
    ForwardsOnce,
    ForwardsUntilExpiry,
    RepeatsOneMessage,
    /// n1 passes each of the equal messages on to n2, and n2 to n3 and n4.
    RelaysEqualMessages,
    /// Two nodes pass one message back and forth during a burst of other messages.
    RalliesDuringBurst,
    /// The relay of equal messages, while n2 and n3 pass another message back and forth.
    RalliesDuringRelay,
}

#[derive(Debug)]
struct Gossiper {
    habit: Behaviour,
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Gossiper {
    #[init]
    fn new(habit: Behaviour) -> Self {
        Self { habit, seen: BTreeSet::new() }
    }

    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>) {
        match self.habit {
            Behaviour::ForwardsOnce => (0..BURST / 12).for_each(|value| self.rumor(ctx, value)),
            Behaviour::ForwardsUntilExpiry => (0..7).for_each(|_| self.rumor(ctx, 8)),
            Behaviour::RepeatsOneMessage | Behaviour::RelaysEqualMessages => {
                (0..BURST).for_each(|_| ctx.peer("n1").rumor(0));
            }
            Behaviour::RalliesDuringBurst => {
                (0..BURST).for_each(|value| ctx.peer("n2").rumor(value));
                (0..200).for_each(|_| ctx.peer("n1").ball());
            }
            Behaviour::RalliesDuringRelay => {
                (0..BURST).for_each(|_| ctx.peer("n1").rumor(0));
                (0..200).for_each(|_| ctx.peer("n3").ball());
            }
            _ => self.rumor(ctx, 0),
        }
    }

    #[message]
    fn rumor(&mut self, ctx: &Context<Self>, value: u64) {
        let others = ctx.peers(ctx.others());

        match self.habit {
            Behaviour::ForwardsAll => others.rumor(value),
            Behaviour::CallsAll => ctx.others().for_each(|node| call(ctx, node, value)),
            Behaviour::ForwardsAfterReply => ctx.peer(ctx.others().next().unwrap()).heard(value),
            Behaviour::CountsHops => others.rumor(value + 1),
            Behaviour::ForwardsOnce if self.seen.insert(value) => others.rumor(value),
            Behaviour::ForwardsUntilExpiry if value > 0 => others.rumor(value - 1),
            Behaviour::RelaysEqualMessages | Behaviour::RalliesDuringRelay if ctx.id() == "n1" => {
                ctx.peer("n2").rumor(value);
            }
            Behaviour::RelaysEqualMessages | Behaviour::RalliesDuringRelay if ctx.id() == "n2" => {
                ctx.peers(["n3", "n4"]).rumor(value);
            }
            _ => {}
        }
    }

    #[message]
    fn ball(&mut self, ctx: &Context<Self>) {
        if self.seen.len() < 2_000 {
            self.seen.insert(self.seen.len() as u64);

            let partner = match ctx.id().as_str() {
                "n0" => "n1",
                "n1" => "n0",
                "n2" => "n3",
                _ => "n2",
            };
            ctx.peer(partner).ball();
        }
    }

    #[message]
    fn heard(ctx: &Context<Self>, value: u64) {
        ctx.peers(ctx.others()).rumor(value);
    }

    #[rpc]
    fn tell(&mut self, ctx: &Context<Self>, value: u64) {
        self.rumor(ctx, value);
    }
}

fn call(ctx: &Context<Gossiper>, node: &NodeId, value: u64) {
    maelstrom::send_detached(ctx.peer(node).tell(value));
}

fn explanations(habit: Behaviour) -> (Verdict, String) {
    let run = Simulation::<Gossiper>::without_model()
        .config(move |_| habit)
        .nodes(5)
        .time_limit(secs(5))
        .diagnosis_time(secs(0))
        .scenario(async |cluster| {
            cluster.client("n0").begin().retries(2).await?;
            cluster.sleep(secs(1)).await;
            Ok(())
        })
        .run_seed(0);

    (run.verdict(), run.explanations().join("\n"))
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_message_that_multiplies_is_named() {
    let cases = [
        (Behaviour::ForwardsAll, &["rumor"][..]),
        (Behaviour::CountsHops, &["rumor"]),
        (Behaviour::CallsAll, &["tell"]),
        (Behaviour::ForwardsAfterReply, &["rumor", "heard"]),
    ];

    for (habit, kinds) in cases {
        let (verdict, text) = explanations(habit);

        assert_eq!(verdict, Verdict::Invalid, "{habit:?}");
        assert!(
            text.starts_with("messages never stop: ") && text.contains(" multiplies "),
            "{habit:?}: {text}"
        );

        let (named, _) = text.split_once(" on the route n").unwrap();
        assert!(kinds.iter().all(|kind| named.contains(&format!("`{kind}`"))), "{habit:?}: {text}");
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_much_traffic_that_ends_is_no_storm() {
    for habit in [
        Behaviour::ForwardsOnce,
        Behaviour::ForwardsUntilExpiry,
        Behaviour::RepeatsOneMessage,
        Behaviour::RelaysEqualMessages,
        Behaviour::RalliesDuringBurst,
        Behaviour::RalliesDuringRelay,
    ] {
        assert_eq!(explanations(habit), (Verdict::Valid, String::new()), "{habit:?}");
    }
}
