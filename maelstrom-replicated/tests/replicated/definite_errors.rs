//! Tests that a derived test finds a definite error that has changed data, in a bare node and in a replicated one.

use maelstrom::{Durable, Error, Result};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Report, Simulation};

#[derive(Debug, Default)]
struct Hall {
    sold: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(sold))]
impl Hall {
    #[rpc]
    fn sell(&mut self) -> Result<()> {
        *self.sold += 1;
        if *self.sold > 1 { Err(Error::precondition_failed("sold out")) } else { Ok(()) }
    }
}

#[track_caller]
fn assert_blames_sell(report: &Report) {
    let explanations = report.first_failure().expect("it fails").explanations();
    assert!(explanations[0].contains("`sell`: it has changed the durable field `sold`"), "{explanations:?}");
}

#[test]
fn a_bare_node_is_blamed() {
    assert_blames_sell(&Simulation::<Hall>::derived().run());
}

#[test]
fn a_replicated_node_is_blamed() {
    assert_blames_sell(&Simulation::<Replicated<Hall>>::derived().run());
}

#[test]
fn a_written_load_has_no_such_check() {
    let test = Simulation::<Hall>::without_model().load(|hall, _| hall.sell().into());
    test.always("runs", |_| true).run().assert_valid();
}
