//! Tests that a run does not end before the messages that it caused have arrived.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::{Simulation, checker::Verdict, workload::Echo};

use super::{Mode, holds};

#[derive(Clone, Copy, Debug, Hash)]
enum Hop {
    Plain,
    Reliable,
    Delayed,
}

#[derive(Clone, Debug, Hash)]
struct Relay {
    route: Vec<Hop>,
    is_chatty: bool,
    has_arrived: bool,
}

#[maelstrom::node]
impl Relay {
    #[init]
    fn new(config: Relay) -> Self {
        config
    }

    #[rpc(reply(echo))]
    fn echo(&mut self, ctx: &Context<Self>, echo: String) -> Result<String> {
        self.pass(ctx, 0).map(|()| echo)
    }

    #[message]
    fn pass(&mut self, ctx: &Context<Self>, done: usize) -> Result<()> {
        let other = ctx.peers(ctx.others());

        match self.route.get(done) {
            None => self.has_arrived = true,
            Some(Hop::Plain) => other.pass(done + 1),
            Some(Hop::Reliable) => other.entrust(done + 1)?,
            Some(Hop::Delayed) => {
                drop(ctx.after(Duration::from_millis(700), RelayEvent::Resume { done: done + 1 }));
            }
        }

        if self.is_chatty && done == 0 {
            other.chat();
        }
        Ok(())
    }

    #[message(reliable)]
    fn entrust(&mut self, ctx: &Context<Self>, done: usize) -> Result<()> {
        self.pass(ctx, done)
    }

    #[event]
    fn resume(&mut self, ctx: &Context<Self>, done: usize) -> Result<()> {
        self.pass(ctx, done)
    }

    #[message]
    fn chat(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).chat();
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_invariant_sees_all_that_a_run_has_set_off() {
    holds(|draw| {
        let mode = draw.one_of(&Mode::ALL);
        let is_timed = mode != Mode::EveryOrder;

        // The model checker fires only the timers that its bounds allow.
        let hops = &[Hop::Plain, Hop::Reliable, Hop::Delayed][..2 + usize::from(is_timed)];
        let route: Vec<Hop> = (0..draw.one_of(&[1, 2, 4])).map(|_| draw.one_of(hops)).collect();
        let needs_retry = is_timed && matches!(route[0], Hop::Reliable) && draw.one_in(2);
        let relay = Relay { route, is_chatty: is_timed && draw.one_in(2), has_arrived: false };
        let may_arrive = draw.one_in(4);

        let test = Simulation::<Relay>::without_model()
            .config(move |_| relay.clone())
            .nodes(2)
            .latency(draw.millis(&[50, 400]))
            .always("it arrives only if it may", move |nodes| {
                may_arrive || nodes.iter().all(|node| !node.has_arrived)
            })
            .scenario(async move |cluster| {
                if needs_retry {
                    cluster.kill("n1").await;
                }
                Ok(cluster.client("n0").echo(String::new()).await.map(drop)?)
            });

        let seed = draw.seed();
        let expected = if may_arrive { Verdict::Valid } else { Verdict::Invalid };
        for test in [test.clone(), test.eventually("nothing", |_| true)] {
            let outcome = mode.check(test, seed);
            assert_eq!(outcome.verdict, expected, "{mode:?}: {}", outcome.text);
        }
    });
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_workload_without_final_reads_waits_for_the_messages_in_flight() {
    holds(|draw| {
        let hops = draw.one_of(&[1, 3, 8]);
        let relay = Relay { route: vec![Hop::Plain; hops], is_chatty: draw.one_in(4), has_arrived: false };
        let test = Simulation::<Relay>::new(Echo)
            .config(move |_| relay.clone())
            .nodes(2)
            .latency(draw.millis(&[100, 900]))
            .time_limit(Duration::from_secs(1))
            .journal();

        let run = test.run_seed(draw.seed());
        let sent_and_received = run.journal.iter().filter(|event| event.line.contains(r#""pass""#)).count();
        assert_eq!(sent_and_received, 2 * hops * run.history.invocations().count());
    });
}
