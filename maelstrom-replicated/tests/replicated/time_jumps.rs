//! Tests that jumps of time move the clocks of the service, and not those of Raft.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

const SECOND: Duration = Duration::from_secs(1);
const MONTH: Duration = Duration::from_secs(30 * 86_400);

#[derive(Default)]
struct Trials {
    began: DurableMap<u64, Duration>,
    ends: DurableTimers<u64>,
    ended: Durable<usize>,
    latest: Durable<Duration>,
    uptime: Durable<Duration>,
}

#[maelstrom::node(atomic, durable(began, ends(on_due = end), ended, latest, uptime))]
impl Trials {
    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>, id: u64) {
        assert!(self.began.insert(id, ctx.unix_time()).is_none(), "a call ran twice");
        assert!(ctx.unix_time() >= *self.latest, "the wall clock went back");
        *self.latest = ctx.unix_time();

        if id.is_multiple_of(2) {
            self.ends.after(ctx, id, MONTH);
        } else {
            self.ends.at(id, ctx.unix_time() + MONTH);
        }
    }

    #[every(MONTH)]
    fn measure(&mut self, ctx: &Context<Self>) {
        *self.uptime = ctx.now();
    }

    #[event]
    fn end(&mut self, ctx: &Context<Self>, id: u64) {
        assert!(ctx.unix_time() >= self.began[&id] + MONTH, "a timer was early");
        *self.ended += 1;
    }
}

fn jumping() -> Simulation<Replicated<Trials>> {
    Simulation::<Replicated<Trials>>::without_model()
        .nodes(3)
        .rate(20.0)
        .time_limit(6 * SECOND)
        .recovery_time(5 * SECOND)
        .nemesis(Nemesis::time_jumps().interval(SECOND / 5))
}

#[test]
fn timers_of_a_month_fire_across_failovers() {
    jumping()
        .load(|node, random| {
            node.begin(random.below(1 << 50)).at_most_once().retries(2).timeout(SECOND / 3).into()
        })
        .nemeses([Nemesis::kills(), Nemesis::partitions()].map(|fault| fault.interval(SECOND)))
        .eventually("all trials end", |members| {
            members.iter().filter_map(|member| member.node()).any(|node| *node.ended == node.began.len())
        })
        .seeds(0..4)
        .run()
        .assert_valid();
}

#[test]
fn a_jump_does_not_restart_the_service() {
    jumping()
        .eventually("the service has run for a year", |members| {
            members.iter().filter_map(|member| member.node()).any(|node| *node.uptime > 12 * MONTH)
        })
        .seeds(0..2)
        .run()
        .assert_valid();
}
