//! Compares an index within a part, and within a model, with a node that scans its data.

use maelstrom::{DurableMap, Part, index::Indexed};
use maelstrom_workbench::Simulation;

#[allow(clippy::trivially_copy_pass_by_ref, reason = "an index takes `&K` and `&V`")]
fn colour(_: &u8, is_red: &bool) -> [bool; 1] {
    [*is_red]
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Balls<const SCANS: bool> {
    balls: DurableMap<u8, bool>,
}

#[maelstrom::node(atomic, durable(balls(index(colour))))]
impl<const SCANS: bool> Balls<SCANS> {
    #[rpc]
    fn paint(&mut self, ball: u8, is_red: bool) {
        self.balls.insert(ball, is_red);
    }

    #[rpc(reply(ball))]
    fn take(&mut self, is_red: bool) -> Option<u8> {
        let ball = if SCANS {
            *self.balls.iter().find(|(_, other)| **other == is_red)?.0
        } else {
            *self.balls.by(colour).first(&is_red)?
        };

        self.balls.remove(&ball);
        Some(ball)
    }
}

#[derive(Debug, Default)]
struct Bag {
    content: Part<Balls<false>>,
}

#[maelstrom::node(atomic, parts(content: Balls<false>))]
impl Bag {}

#[test]
fn a_part_with_an_index_agrees_with_a_model_that_scans() {
    Simulation::<Bag>::model::<Balls<true>>()
        .nodes(1)
        .derived_load()
        .check_restarts()
        .find(20)
        .assert_valid();
}

#[test]
fn a_model_with_an_index_agrees_with_a_node_that_scans() {
    Simulation::<Balls<true>>::model::<Balls<false>>().nodes(1).derived_load().find(20).assert_valid();
}
