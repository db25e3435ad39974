//! Designs in which some requests rightly get no reply: they block, refuse, stay silent or leave.

use std::{collections::VecDeque, time::Duration};

use maelstrom::{Context, Error, Later, Reply, Result};
use maelstrom_workbench::{Simulation, checker::RequiredAvailability, nemesis::Nemesis};

use crate::timely::{protocol::Test, setting::Setting};

/// What a node other than `n0` does with a request.
#[derive(Clone, Copy, Debug, Hash)]
enum Follower {
    /// The follower forwards requests to `n0`, with this timeout.
    Forwards(Duration),
    Refuses,
    StaysSilent,
}

/// Only `n0` hands out tickets.
#[derive(Debug, Hash)]
struct Dispenser {
    follower: Follower,
    next: u64,
    ignored: Vec<Reply<Result<u64>>>,
}

#[maelstrom::node]
impl Dispenser {
    #[init]
    fn new(follower: Follower) -> Self {
        Self { follower, next: 0, ignored: Vec::new() }
    }

    #[rpc(reply(ticket))]
    fn take(&mut self, ctx: &Context<Self>) -> Later<Result<u64>> {
        let (reply, later) = ctx.later();

        match self.follower {
            _ if ctx.id() == "n0" => reply.send(Ok(self.draw())),
            Follower::Forwards(patience) => {
                ctx.spawn(async move |_, ctx| {
                    reply.send(ctx.peer("n0").draw().timeout(patience).await);
                    Ok(())
                });
            }
            Follower::Refuses => reply.send(Err(Error::temporarily_unavailable("ask n0"))),
            Follower::StaysSilent => self.ignored.push(reply),
        }
        later
    }

    #[rpc(reply(ticket))]
    fn draw(&mut self) -> u64 {
        self.next += 1;
        self.next
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Tickets(u64);

#[maelstrom::node]
impl Tickets {
    #[rpc(reply(ticket))]
    fn take(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

fn dispensers(follower: Follower) -> Simulation<Dispenser> {
    Simulation::<Dispenser>::model::<Tickets>().nodes(3).config(move |_| follower)
}

/// Returns a test whose followers have a longer timeout than their clients, so that their errors arrive late.
pub(super) fn test_of_forwarding(setting: &Setting) -> Box<dyn Test> {
    let follower = Follower::Forwards(Duration::from_secs(7) + setting.margin);
    setting.complete(dispensers(follower), |dispenser, _| dispenser.take())
}

pub(super) fn test_of_refusal(setting: &Setting) -> Box<dyn Test> {
    setting.complete(dispensers(Follower::Refuses), |dispenser, _| dispenser.take())
}

pub(super) fn test_of_silence(setting: &Setting) -> Box<dyn Test> {
    let test = dispensers(Follower::StaysSilent).availability(RequiredAvailability::AtLeast(0.0));
    setting.complete(test, |dispenser, _| dispenser.take())
}

/// Once `n0` has left, the others wait for an hour.
pub(super) fn test_of_leaving(setting: &Setting) -> Box<dyn Test> {
    let leaves = Nemesis::leaves().role("n").interval(Duration::from_secs(1));
    let test = dispensers(Follower::Forwards(Duration::from_hours(1))).survives([leaves]);

    setting.without_assumption().complete(test, |dispenser, _| dispenser.take())
}

/// A `take` waits for a `put`.
#[derive(Debug, Default, Hash)]
struct Semaphore {
    permits: u64,
    waiting: VecDeque<Reply<()>>,
}

#[maelstrom::node]
impl Semaphore {
    #[rpc]
    fn change(&mut self, ctx: &Context<Self>, is_put: bool) -> Later<()> {
        let (reply, later) = ctx.later();

        if is_put {
            self.permits += 1;
            reply.send(());
        } else {
            self.waiting.push_back(reply);
        }
        while self.permits > 0
            && let Some(reply) = self.waiting.pop_front()
        {
            self.permits -= 1;
            reply.send(());
        }
        later
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Permits(u64);

#[maelstrom::node]
impl Permits {
    #[rpc]
    fn change(&mut self, is_put: bool) -> Result<()> {
        let changed = self.0.checked_add_signed(if is_put { 1 } else { -1 });

        self.0 = changed.ok_or_else(|| Error::temporarily_unavailable("no permit is left"))?;
        Ok(())
    }
}

pub(super) fn test_of_blocking(setting: &Setting) -> Box<dyn Test> {
    let test = Simulation::<Semaphore>::model::<Permits>().nodes(1);
    setting.complete(test, |semaphore, random| semaphore.change(random.coin()))
}
