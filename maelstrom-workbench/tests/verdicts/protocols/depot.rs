//! An `atomic` node that lends out jobs. It is right only if an error undoes its handler, one job wakes one worker, a write wakes
//! the watchers of its entry, and timers survive a kill.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result};
use maelstrom_workbench::Simulation;

use crate::verdicts::{
    coverage::using,
    limits::Limits,
    protocol::{Clients, Facts, Planted, Protocol, Role, Tolerated},
};

pub(super) const PLANTED: &[Planted] = &[
    Planted {
        mistake: "a handler catches the error that would undo it",
        draw: |_| protocol(Mistake::CaughtError),
    },
    Planted { mistake: "a worker awaits more after its wait", draw: |_| protocol(Mistake::LateClaim) },
    Planted { mistake: "a lease has a timer that a kill loses", draw: |_| protocol(Mistake::PlainTimer) },
];

const WAIT: Duration = Duration::from_millis(130);
const LEASE: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Mistake {
    CaughtError,
    LateClaim,
    PlainTimer,
}

#[derive(Debug, Default, Hash)]
pub(crate) struct Depot {
    mistake: Option<Mistake>,
    made: Durable<usize>,
    ready: DurableMap<usize, ()>,
    leased: DurableMap<usize, ()>,
    leases: DurableTimers<usize>,
    ended: Durable<usize>,
    needless_wakes: Durable<usize>,
}

#[maelstrom::node(atomic, durable(made, ready, leased, leases(on_due = expire), ended, needless_wakes), volatile(mistake))]
impl Depot {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake, ..Self::default() }
    }

    #[rpc]
    fn put(&mut self, is_valid: bool) -> Result<()> {
        let result = self.make_job(is_valid);
        if self.mistake == Some(Mistake::CaughtError) { Ok(()) } else { result }
    }

    #[rpc]
    async fn take(node: &Handle<Self>, ctx: &Context<Self>) {
        if !node.until(WAIT, |depot| !depot.ready.is_empty()).await {
            return;
        }
        if node.with(|depot| depot.mistake) == Some(Mistake::LateClaim) {
            ctx.sleep(WAIT / 2).await;
        }

        if let Some(job) = node.with(|depot| depot.lease(ctx)) {
            // Without a wake, the client times out.
            node.until_entry(1_000 * LEASE, |depot| &depot.leased, job, |entry| entry.is_none()).await;
        }
    }

    #[event]
    fn expire(&mut self, job: usize) {
        self.leased.remove(&job);
        *self.ended += 1;
    }

    fn make_job(&mut self, is_valid: bool) -> Result<()> {
        *self.made += 1;
        if !is_valid {
            return Err(Error::precondition_failed("the job is invalid"));
        }

        self.ready.insert(*self.made, ());
        Ok(())
    }

    fn lease(&mut self, ctx: &Context<Self>) -> Option<usize> {
        let Some((job, ())) = self.ready.pop_first() else {
            *self.needless_wakes += 1;
            return None;
        };

        self.leased.insert(job, ());
        if self.mistake == Some(Mistake::PlainTimer) {
            ctx.after(LEASE, DepotEvent::Expire { job });
        } else {
            self.leases.after(ctx, job, LEASE);
        }
        Some(job)
    }

    fn has_each_job_once(&self) -> bool {
        self.ready.len() + self.leased.len() + *self.ended == *self.made
    }
}

pub(crate) fn simulation(mistake: Option<Mistake>) -> Simulation<Depot> {
    using!(
        Simulation::<Depot>::without_model()
            .config(move |_| mistake)
            .load(|depot, random| match random.below(4) {
                0 => depot.put(true).into(),
                1 => depot.put(false).into(),
                _ => depot.take().into(),
            })
            .always("each job is in one place", |nodes| nodes.iter().all(|node| node.has_each_job_once()))
            .always("each woken worker gets a job", |nodes| nodes
                .iter()
                .all(|node| *node.needless_wakes == 0))
            .eventually("all leases end", |nodes| nodes.iter().all(|node| node.leased.is_empty()))
    )
}

fn protocol(mistake: Mistake) -> Protocol {
    let (shown_by, shown_within): (&[_], _) = match mistake {
        Mistake::CaughtError => (&[], Some(Limits::new(1, &[]))),
        // The model checker needs several clients at one node, which not every test has.
        Mistake::LateClaim => (&[], None),
        Mistake::PlainTimer => (&["kill"], Some(Limits::new(2, &["kill"]))),
    };
    let facts = Facts {
        tolerates: Tolerated::all(&[&["kill", "pause", "clock", "time-jump"]]),
        shown_by,
        shown_within,
        ..Facts::new(Role::new("n", 1), Clients::Load)
    };

    Protocol::new(facts, |is_wrong| simulation(is_wrong.then_some(mistake)))
}
