//! The comparison of a node with its restarted copies.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};

const DAY: Duration = Duration::from_hours(24);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Mistake {
    LostIndex,
    LostTimer,
    StoredUptime,
    FailingStart,
}

/// Without a mistake, it has much that differs after a restart, and that no client sees.
#[derive(Debug, Default)]
struct Leases {
    mistake: Option<Mistake>,
    granted_at: DurableMap<u64, Duration>,
    expiries: DurableTimers<u64>,
    /// A string that depends on the order of all timers, their times and their random numbers.
    trail: Durable<String>,
    starts: Durable<u64>,
    index: BTreeSet<u64>,
    waiting: u64,
}

#[maelstrom::node(not_atomic, durable(granted_at, expiries(on_due = expire), trail, starts))]
impl Leases {
    #[init]
    fn new(mistake: Option<Mistake>) -> Self {
        Self { mistake, ..Self::default() }
    }

    #[loaded]
    fn load(&mut self) -> Result<()> {
        *self.starts += 1;

        match self.mistake {
            Some(Mistake::LostIndex) => {}
            Some(Mistake::FailingStart) if !self.granted_at.is_empty() => {
                return Err(Error::crash("old leases"));
            }
            _ => self.index.extend(self.granted_at.keys()),
        }
        Ok(())
    }

    #[rpc(reply(token))]
    fn grant(&mut self, ctx: &Context<Self>, key: u64, days: u32) -> String {
        self.granted_at.insert(key, self.time(ctx));
        self.index.insert(key);

        if self.mistake == Some(Mistake::LostTimer) {
            ctx.after(DAY * days, LeasesEvent::Expire { key });
        } else {
            self.expiries.after(ctx, key, DAY * days);
        }
        ctx.ulid().to_string()
    }

    #[rpc(reply(age))]
    fn age(&self, ctx: &Context<Self>, key: u64) -> Result<Duration> {
        let unknown = || Error::key_does_not_exist(format_args!("after {:?} of uptime", ctx.now()));
        Ok(self.time(ctx).saturating_sub(*self.granted_at.get(&key).ok_or_else(unknown)?))
    }

    #[rpc(reply(keys, waiting))]
    fn list(&self) -> (Vec<u64>, u64) {
        let mut keys: Vec<u64> = self.index.iter().copied().collect();

        // The reversal imitates the varying order of a `HashSet`. A real one would make the runs
        // nondeterministic.
        if *self.starts % 2 == 1 {
            keys.reverse();
        }
        (keys, self.waiting)
    }

    #[rpc]
    async fn wait(node: &Handle<Self>, ctx: &Context<Self>) {
        node.with(|leases| leases.waiting += 1);
        ctx.sleep(Duration::from_millis(100)).await;
        node.with(|leases| leases.waiting -= 1);
    }

    #[event]
    fn expire(&mut self, ctx: &Context<Self>, key: u64) {
        self.granted_at.remove(&key);
        self.index.remove(&key);
        self.note(ctx, 'e');
    }

    #[every(2s, jitter = 1s)]
    fn sweep(&mut self, ctx: &Context<Self>) {
        self.note(ctx, 's');
    }

    #[every(3s)]
    fn audit(&mut self, ctx: &Context<Self>) {
        self.note(ctx, 'a');
    }

    fn note(&mut self, ctx: &Context<Self>, timer: char) {
        self.trail.push(timer);
        self.trail.push_str(&ctx.ulid().to_string());
    }

    fn time(&self, ctx: &Context<Self>) -> Duration {
        if self.mistake == Some(Mistake::StoredUptime) { ctx.now() } else { ctx.unix_time() }
    }
}

fn unchecked(mistake: Option<Mistake>) -> Simulation<Leases> {
    Simulation::<Leases>::without_model()
        .config(move |_| mistake)
        .load(|leases, random| match random.below(5) {
            0 => leases.grant(random.below(3), 1).at_most_once().into(),
            // This lease is due exactly at the first time jump of the year.
            1 => leases.grant(random.below(3), 46).into(),
            2 => leases.age(random.below(3)).into(),
            3 => leases.list().into(),
            _ => leases.wait().into(),
        })
        .nodes(1)
        .clients_per_node(3)
        .rate(15.0)
        .time_limit(Duration::from_secs(4))
}

fn test(mistake: Option<Mistake>) -> Simulation<Leases> {
    unchecked(mistake).check_restarts()
}

#[test]
fn a_right_node_passes_under_faults() {
    let faults = [Nemesis::kills(), Nemesis::pauses(), Nemesis::wrong_clocks(), Nemesis::time_jumps()];

    test(None).survives(faults).find(20).assert_valid();
}

#[test]
fn the_copies_do_not_affect_the_run() {
    let run = test(None).run_seed(0);

    assert_eq!(run.history, unchecked(None).always("runs", |_| true).run_seed(0).history);
    assert!(!run.all_warnings().concat().contains("check_restarts"));
}

#[test]
fn each_mistake_is_found_without_a_kill_and_shrinks_and_replays() {
    for (mistake, calls, expected) in [
        (Mistake::LostIndex, 2, "answers `list` differently"),
        (Mistake::StoredUptime, 2, "answers `age` differently"),
        (Mistake::LostTimer, 1, "has other data in `granted_at` a year later"),
        (Mistake::FailingStart, 1, "does not start"),
    ] {
        let shrunk = test(Some(mistake)).find(5).shrink().expect("it fails").run;
        assert_eq!(shrunk.history.operations().len(), 2 * calls, "{mistake:?}");

        let explanations = test(Some(mistake)).schedule(shrunk.schedule).run_seed(shrunk.seed).explanations();
        assert!(explanations[0].contains(expected), "{explanations:?}");
    }
}

#[test]
fn a_test_that_compares_no_reply_says_so() {
    let test = Simulation::<Leases>::without_model().config(|_| None).load(|leases, _| leases.wait().into());
    let warnings = test.nodes(1).check_restarts().run_seed(0).all_warnings();

    assert!(warnings.concat().contains("`check_restarts` has compared no reply"), "{warnings:?}");
}

#[test]
#[should_panic = "`check_restarts` needs a single node"]
fn several_nodes_are_refused() {
    test(None).nodes(2).run().assert_valid();
}

#[test]
#[should_panic = "the model checker does not take `check_restarts`"]
fn the_model_checker_refuses_it() {
    test(None).every_order(Bounds::default()).assert_valid();
}
