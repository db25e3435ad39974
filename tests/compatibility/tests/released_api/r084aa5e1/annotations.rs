//! The option `atomic`. `durable.rs` uses the other new options, `version` and `on_due`.

use maelstrom::{
    Durable, Error, Result,
    testing::{TestNode, json},
};

#[derive(Default)]
struct Account {
    spent: Durable<u64>,
    attempts: u64,
}

#[maelstrom::node(atomic, durable(spent), volatile(attempts))]
impl Account {
    #[rpc]
    fn spend(&mut self, amount: u64) -> Result<()> {
        self.attempts += 1;
        *self.spent += amount;

        if *self.spent > 10 {
            return Err(Error::precondition_failed("over the limit"));
        }
        Ok(())
    }
}

#[test]
fn an_error_undoes_only_durable_fields() {
    let mut node = TestNode::<Account>::new("n1", ["n1"]);

    node.request(json!({"type": "spend", "amount": 7})).unwrap();
    node.request(json!({"type": "spend", "amount": 7})).unwrap_err();

    assert_eq!(*node.state().spent, 7);
    assert_eq!(node.state().attempts, 2);
}
