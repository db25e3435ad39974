//! A program with transactions, durable timers, waits and a version.

use std::{sync::Arc, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result};
use maelstrom_workbench::{
    Bounds, Program,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    nemesis::Nemesis,
    process::Programs,
    workload::Broadcast,
};

use crate::{in_process, lines, options, program, run_programs};

const DELAY: Duration = Duration::from_millis(300);

/// Version 0 of [`Board`].
#[derive(Debug, Default)]
pub(crate) struct List {
    list: Durable<Vec<u64>>,
}

#[maelstrom::node(durable(list))]
impl List {
    #[rpc]
    fn topology() {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.list.push(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &Vec<u64> {
        &self.list
    }
}

/// A version 1 of [`List`] that does not ask for the stored version. Its second start empties the list.
#[derive(Debug, Default)]
pub(crate) struct CarelessList {
    messages: Durable<Vec<u64>>,
}

#[maelstrom::node(version = 1, durable(messages))]
impl CarelessList {
    #[loaded]
    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
        *self.messages = ctx.storage().get("list")?.unwrap_or_default();
        ctx.storage().remove("list");
        Ok(())
    }

    #[rpc]
    fn topology() {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.messages.push(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &Vec<u64> {
        &self.messages
    }
}

/// A successor of [`List`] without a version. It also has a durable timer that fails, and a plain one that never fires.
#[derive(Debug, Default)]
pub(crate) struct Unversioned<const CONVERTS: bool> {
    messages: Durable<Vec<u64>>,
    audits: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(messages, audits(on_due = audit)))]
impl<const CONVERTS: bool> Unversioned<CONVERTS> {
    #[loaded]
    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
        if CONVERTS && ctx.stored_version() < 1 {
            *self.messages = ctx.storage().get("list")?.unwrap_or_default();
        }

        ctx.after(Duration::MAX, UnversionedEvent::Audit { message: 0 });
        Ok(())
    }

    #[rpc]
    fn topology() {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.messages.push(message);
        self.audits.after(ctx, message, DELAY);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &Vec<u64> {
        &self.messages
    }

    #[event]
    fn audit(message: u64) -> Result<()> {
        Err(Error::abort(format_args!("nobody audits {message}")))
    }
}

/// Shows each message after a delay. Only the senders of odd messages wait for that.
#[derive(Debug, Default)]
pub(crate) struct Board<const IS_DURABLE: bool> {
    shown: DurableMap<u64, ()>,
    delayed: DurableTimers<u64>,
}

#[maelstrom::node(atomic, version = 1, durable(shown, delayed(on_due = show)))]
impl<const IS_DURABLE: bool> Board<IS_DURABLE> {
    #[loaded]
    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
        if ctx.stored_version() < 1 {
            for message in ctx.storage().get::<Vec<u64>>("list")?.unwrap_or_default() {
                self.show(message);
            }
            ctx.storage().remove("list");
        }
        Ok(())
    }

    #[rpc]
    fn topology() {}

    #[rpc]
    async fn broadcast(node: &Handle<Self>, ctx: &Context<Self>, message: u64) -> Result<()> {
        if message % 5 == 4 {
            node.with(|board| board.shown.clear());
            return Err(Error::abort("this is undone"));
        }

        if IS_DURABLE {
            node.with(|board| board.delayed.after(ctx, message, DELAY));
        } else {
            ctx.after(DELAY, BoardEvent::Show { message });
        }

        if message % 2 == 1 {
            node.until_entry(2 * DELAY, |board| &board.shown, message, |entry| entry.is_some()).await;
        }
        Ok(())
    }

    #[rpc(reply(messages))]
    fn read(&self) -> Vec<u64> {
        self.shown.keys().copied().collect()
    }

    #[event]
    fn show(&mut self, message: u64) {
        self.shown.insert(message, ());
    }
}

pub(crate) fn an_atomic_program_makes_the_same_run_as_in_process() {
    let upgrades = || Nemesis::upgrades().interval(Duration::from_secs(1));
    let simulation =
        in_process::<List>().nodes(1).concurrency(5).upgrade::<List, Board<true>>().nemesis(upgrades());
    let programs = Programs::new("n", program("list")).upgrade("n", program("board"));
    let mut has_undone = false;

    for seed in 0..3 {
        let mut options = ClusterOptions { nodes: vec!["n0".to_owned()], ..options(seed) };
        options.nemeses.push(upgrades());

        let run = run_programs(&programs, options).unwrap();
        assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());
        assert_eq!(lines(&run), lines(&simulation.run_seed(seed)));
        has_undone |= lines(&run).concat().contains("this is undone");
    }
    assert!(has_undone);
}

pub(crate) fn an_upgrade_starts_a_converting_program_twice() {
    let programs = Programs::new("n", program("list")).upgrade("n", program("careless_list"));
    let nemeses = vec![Nemesis::upgrades().interval(Duration::from_secs(1))];

    let run = run_programs(&programs, ClusterOptions { nodes: vec!["n0".to_owned()], nemeses, ..options(0) })
        .unwrap();
    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(run.explanations().concat().contains("lost"), "{:?}", run.explanations());

    let test =
        Program::of(programs, ClusterOptions::new(["n0"]), Arc::new(Broadcast), Options::default()).unwrap();
    for (upgrades, verdict) in [(0, Verdict::Valid), (1, Verdict::Invalid)] {
        let checked = test.every_order(Bounds::default().operations(1).upgrades(upgrades)).unwrap();
        assert_eq!(checked.verdict(), verdict, "{checked}");
    }
}

pub(crate) fn a_model_check_of_programs_finds_a_timer_that_is_not_durable() {
    for (board, verdict) in [("board", Verdict::Valid), ("forgetful_board", Verdict::Invalid)] {
        let options = ClusterOptions::new(["n0"]);
        let test =
            Program::of(Programs::new("n", program(board)), options, Arc::new(Broadcast), Options::default())
                .unwrap();

        let checked = test.every_order(Bounds::default().operations(1).kills(1)).unwrap();
        assert_eq!(checked.verdict(), verdict, "{checked}");
    }
}

pub(crate) fn programs_report_their_upgrades_and_timers() {
    let with = |nemeses| ClusterOptions { nodes: vec!["n0".to_owned()], nemeses, ..options(0) };

    for (new, reason) in
        [("renamed_list", "data of the field `list`"), ("unversioned_list", "raise the `version`")]
    {
        let programs = Programs::new("n", program("list")).upgrade("n", program(new));
        let run = run_programs(&programs, with(vec![Nemesis::upgrades().interval(Duration::from_secs(1))]))
            .unwrap();
        assert!(run.explanations().concat().contains(reason), "{:?}", run.explanations());

        let test =
            Program::of(programs, ClusterOptions::new(["n0"]), Arc::new(Broadcast), Options::default())
                .unwrap();
        let checked = test.every_order(Bounds::default().operations(1).upgrades(1)).unwrap();
        assert!(checked.to_string().contains(reason), "{checked}");
    }

    let run = run_programs(&Programs::new("n", program("renamed_list")), with(Vec::new())).unwrap();
    assert!(run.all_warnings().concat().contains("::audit` still fails"), "{:?}", run.all_warnings());
}
