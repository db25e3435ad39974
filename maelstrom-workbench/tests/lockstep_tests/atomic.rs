//! A program with transactions, durable timers, waits and a version.

use std::{sync::Arc, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result, storage::Storage};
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

#[maelstrom::node(not_atomic, durable(list))]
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

/// A successor of [`List`] without a version. It also has a durable timer that fails, and a plain one that never fires.
#[derive(Debug, Default)]
pub(crate) struct Unversioned {
    messages: Durable<Vec<u64>>,
    audits: DurableTimers<u64>,
}

#[maelstrom::node(atomic, durable(messages, audits(on_due = audit)))]
impl Unversioned {
    #[loaded]
    fn set_timer(ctx: &Context<Self>) {
        ctx.after(Duration::MAX, UnversionedEvent::Audit { message: 0 });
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
#[derive(Debug, Default, Hash)]
pub(crate) struct Board<const IS_DURABLE: bool> {
    shown: DurableMap<u64, ()>,
    delayed: DurableTimers<u64>,
}

#[maelstrom::node(atomic, version = 1, convert(1 = Self::convert), durable(shown, delayed(on_due = show)))]
impl<const IS_DURABLE: bool> Board<IS_DURABLE> {
    fn convert(storage: Storage<'_>) -> Result<()> {
        for message in storage.get::<Vec<u64>>("list")?.unwrap_or_default() {
            storage.map::<u64, ()>("shown").put(&message, &())?;
        }

        storage.remove("list");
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
    let reason = "data of the field `list`";

    let programs = Programs::new("n", program("list")).upgrade("n", program("renamed_list"));
    let run =
        run_programs(&programs, with(vec![Nemesis::upgrades().interval(Duration::from_secs(1))])).unwrap();
    assert!(run.explanations().concat().contains(reason), "{:?}", run.explanations());

    let test =
        Program::of(programs, ClusterOptions::new(["n0"]), Arc::new(Broadcast), Options::default()).unwrap();
    let checked = test.every_order(Bounds::default().operations(1).upgrades(1)).unwrap();
    assert!(checked.to_string().contains(reason), "{checked}");

    let run = run_programs(&Programs::new("n", program("renamed_list")), with(Vec::new())).unwrap();
    assert!(run.all_warnings().concat().contains("::audit` still fails"), "{:?}", run.all_warnings());
}
