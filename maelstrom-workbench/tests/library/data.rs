//! Typed maps, updates of a service and described bytes, in simulations and in the model checker.

use std::collections::{BTreeMap, HashSet};

use maelstrom::{Bytes, Context, Pairs, Part, Result};
use maelstrom_workbench::{
    Bounds, ClusterView, Simulation,
    checker::Verdict,
    run_report::{ReportData, RunInfo},
};
use serde::{Deserialize, Serialize};
use test_support::awkward::{Document, documents};

type Cell = (u8, u8);

/// All its state is in the storage.
#[derive(Debug, Default)]
struct Board;

#[maelstrom::node]
impl Board {
    #[rpc]
    fn place(&self, ctx: &Context<Self>, cell: Cell, piece: char) -> Result<()> {
        ctx.storage().map::<Cell, char>("cells").put(&cell, &piece)
    }

    #[rpc(reply(cells))]
    fn cells(&self, ctx: &Context<Self>) -> Result<Pairs<BTreeMap<Cell, char>>> {
        ctx.storage().map("cells").range(..).collect()
    }
}

/// A later version, which expects other values.
#[derive(Debug)]
struct NumberBoard;

#[maelstrom::node]
impl NumberBoard {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        ctx.storage().map::<Cell, u8>("cells").get(&(9, 0)).map(|_| Self)
    }

    #[rpc]
    fn ping(&self) {}
}

#[derive(Debug, Default)]
struct Game {
    board: Part<Board>,
}

#[maelstrom::node(parts(board: Board))]
impl Game {}

fn stored_cells(cluster: ClusterView<'_>) -> BTreeMap<Cell, char> {
    let node = cluster.nodes().next().expect("there is a node");
    node.storage().part("board").map("cells").expect("the types are right")
}

/// Places two pieces, and requires that each is there once it was acknowledged.
fn game() -> Simulation<Game> {
    Simulation::<Game>::without_model()
        .nodes(1)
        .always_in_cluster("acknowledged pieces are on disk", |cluster| {
            stored_cells(cluster).len() >= cluster.acknowledged("place").count()
        })
        .scenario(async |cluster| {
            let board = cluster.client_as::<Board>("n0");
            let placed = [board.place((10, 0), 'K').await, board.place((9, 0), 'Q').await];

            if let (Ok(cells), [Ok(()), Ok(())]) = (board.cells().await, placed) {
                assert_eq!(Vec::from_iter(cells), [((9, 0), 'Q'), ((10, 0), 'K')]);
            }
            Ok(())
        })
}

#[test]
fn the_map_of_a_part_survives_a_kill_at_any_step() {
    game().every_order(Bounds::default().kills(1)).assert_valid();
}

#[derive(Debug, Default)]
struct Shelf;

#[maelstrom::node]
impl Shelf {
    #[rpc(reply(document))]
    fn keep(&self, ctx: &Context<Self>, document: Document) -> Result<Option<Document>> {
        ctx.storage().put("document", &document)?;
        ctx.storage().get("document")
    }
}

#[test]
fn no_key_is_special_in_a_simulation_or_a_model_check() {
    let test = |count| {
        Simulation::<Shelf>::without_model().nodes(1).scenario(async move |cluster| {
            for document in documents(0, 4).into_iter().take(count) {
                assert_eq!(cluster.client("n0").keep(document.clone()).await?, Some(document));
            }
            Ok(())
        })
    };

    test(usize::MAX).run().assert_valid();
    test(2).every_order(Bounds::default()).assert_valid();
}

#[test]
fn properties_see_the_entries_of_a_map() {
    let test =
        || game().always_in_cluster("no queen", |cluster| stored_cells(cluster).get(&(9, 0)) != Some(&'Q'));

    game().run().assert_valid();
    assert_eq!(test().run().verdict(), Verdict::Invalid);
    assert_eq!(test().every_order(Bounds::default()).verdict(), Verdict::Invalid);
}

#[test]
fn an_entry_that_another_version_cannot_read_is_named() {
    let test = Simulation::<Board>::without_model().nodes(1).upgrade::<Board, NumberBoard>();
    let test = test.scenario(async |cluster| {
        cluster.client("n0").place((9, 0), 'Q').await?;
        cluster.upgrade("n0").await;
        Ok(())
    });

    let problems: String = test.run().runs()[0].problems.iter().map(|problem| &*problem.text).collect();
    assert!(problems.contains(r#"can't read the stored value "cells" after running as Board"#), "{problems}");
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Account {
    owners: HashSet<u8>,
    #[serde(default)]
    changes: u64,
}

#[derive(Debug, Default)]
struct Bank;

#[maelstrom::node]
impl Bank {
    #[rpc]
    async fn open_as_last_version(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("account", BTreeMap::from([("owners", (0..20).collect::<Vec<u8>>())])).await
    }

    #[rpc(reply(changes))]
    async fn touch(&self, ctx: &Context<Self>) -> Result<u64> {
        let touch = |old: Account| Account { changes: old.changes + 1, ..old };
        Ok(ctx.lin_kv().update("account", Account::default(), touch).await?.changes)
    }
}

#[test]
fn an_update_succeeds_however_its_value_was_written() {
    let test = Simulation::<Bank>::without_model().nodes(1).scenario(async |cluster| {
        let bank = cluster.client("n0");
        bank.open_as_last_version().await?;

        assert_eq!([bank.touch().await?, bank.touch().await?], [1, 2]);
        Ok(())
    });

    test.run().assert_valid();
}

#[derive(Debug, Default)]
struct Voter;

#[maelstrom::node]
impl Voter {
    #[rpc]
    fn vote(&self, ctx: &Context<Self>) {
        ctx.peer("n1").library("Vote", Bytes::new([7; 10_000]).described("for n0 in term 3"));
    }

    #[message]
    fn library(&self, _kind: &str, _packet: Bytes) {}
}

#[test]
fn a_report_shows_the_description_of_long_bytes() {
    let test = Simulation::<Voter>::without_model().nodes(2).journal();
    let report = test.scenario(async |cluster| Ok(cluster.client("n0").vote().await?)).run();

    let data = serde_json::to_string(&ReportData::new(&report.runs()[0], RunInfo::new("votes"))).unwrap();
    assert!(data.contains("library/Vote") && data.contains("for n0 in term 3"), "{data}");
}
