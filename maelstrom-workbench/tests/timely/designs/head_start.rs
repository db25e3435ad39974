//! A node prepares for a reply while its request is on the way. That takes less time than any round trip.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

/// When a node sends a request. A model check has that in its trace, in its recovery, or in its warm-up.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq)]
enum Trigger {
    #[default]
    Call,
    Timer,
    Start,
}

#[derive(Debug, Default, Hash)]
struct Fetcher {
    trigger: Trigger,
    was_called: bool,
    preparation: Duration,
    sent: u64,
    unprepared: BTreeSet<u64>,
    was_surprised: bool,
}

#[maelstrom::node]
impl Fetcher {
    #[init]
    fn new(ctx: &Context<Self>, settings: (Trigger, Duration)) -> Self {
        let (trigger, preparation) = settings;
        if trigger == Trigger::Start {
            ctx.after(Duration::from_millis(100), FetcherEvent::Ask);
        }
        Self { trigger, preparation, ..Self::default() }
    }

    #[rpc]
    fn fetch(&mut self, ctx: &Context<Self>) {
        self.was_called = true;

        match self.trigger {
            Trigger::Call => self.ask(ctx),
            Trigger::Timer => _ = ctx.after(Duration::from_secs(1), FetcherEvent::Ask),
            Trigger::Start => {}
        }
    }

    #[event]
    fn ask(&mut self, ctx: &Context<Self>) {
        self.sent += 1;
        self.unprepared.insert(self.sent);

        let other = if ctx.id() == "n0" { "n1" } else { "n0" };
        ctx.peer(other).request(ctx.id().clone(), self.sent);
        ctx.after(self.preparation, FetcherEvent::Prepared { number: self.sent });
    }

    #[event]
    fn prepared(&mut self, number: u64) {
        self.unprepared.remove(&number);
    }

    #[message]
    fn request(&self, ctx: &Context<Self>, sender: NodeId, number: u64) {
        ctx.peer(sender).answer(number);
    }

    #[message]
    fn answer(&mut self, number: u64) {
        self.was_surprised |= self.unprepared.contains(&number);
    }
}

pub(super) fn test_of_call(setting: &Setting) -> Box<dyn Test> {
    test(setting, Trigger::Call)
}

pub(super) fn test_of_timer(setting: &Setting) -> Box<dyn Test> {
    test(setting, Trigger::Timer)
}

pub(super) fn test_of_start(setting: &Setting) -> Box<dyn Test> {
    test(setting, Trigger::Start)
}

fn test(setting: &Setting, trigger: Trigger) -> Box<dyn Test> {
    let round_trip = 2 * setting.latency;
    let preparation = round_trip.saturating_sub(setting.margin).max(setting.latency / 2);

    let test = Simulation::<Fetcher>::without_model()
        .nodes(setting.nodes)
        .config(move |_| (trigger, preparation))
        .always("no answer comes too early", |nodes| {
            nodes.iter().all(|node| !(node.was_called && node.was_surprised))
        })
        .eventually("all are prepared", |nodes| nodes.iter().all(|node| node.unprepared.is_empty()));

    setting.complete(test, |fetcher, _| fetcher.fetch())
}
