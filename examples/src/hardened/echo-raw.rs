//! Echo of any JSON, without decoding it.
//!
//! - Adds to `1-echo`: the value need not be a text, and the handler allocates nothing.
//! - Costs: a lifetime, and a dependency on `serde_json` with its feature `raw_value`.

use serde_json::value::RawValue;

#[derive(Debug, Default)]
struct Echo;

#[maelstrom::node]
impl Echo {
    /// A `RawValue` is any JSON, as its text: it is borrowed from the request and written straight into the reply, so
    /// that even a number of any size stays as it is.
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m RawValue) -> &'m RawValue {
        echo
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Echo>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Bounds, Simulation, TestCluster, workload};
    use test_support::soak::Soak;

    use super::{Echo, RawValue};

    #[test]
    fn the_handler_returns_what_it_is_given() {
        let value: &RawValue =
            serde_json::from_str("[1.50, 340282366920938463463374607431768211457]").unwrap();
        assert_eq!(Echo.echo(value).get(), value.get());
    }

    #[test]
    fn an_echo_request_is_answered_with_the_same_value() {
        let mut node = TestNode::<Echo>::new("n1", ["n1"]);
        for value in [json!("héllo \"world\"\n"), json!({"a": [null, -1]}), json!(null)] {
            let reply = node.request(json!({"type": "echo", "echo": value})).unwrap();
            assert_eq!(reply, json!({"type": "echo_ok", "echo": value}));
        }
    }

    #[test]
    fn a_simulated_cluster_is_valid() {
        Simulation::<Echo>::new(workload::Echo)
            .nodes(3)
            .rate(50.0)
            .time_limit(Duration::from_secs(10))
            .seeds(0..20)
            .run()
            .assert_valid();
    }

    #[test]
    fn each_client_receives_its_own_value_in_every_order() {
        let client = |json: &'static str| {
            async move |cluster: TestCluster<Echo>| {
                let value: &RawValue = serde_json::from_str(json).unwrap();
                assert_eq!(cluster.client("n0").echo(value).await?.get(), json);
                Ok(())
            }
        };
        Simulation::<Echo>::without_model()
            .nodes(1)
            .scenario(client("1"))
            .scenario(client("2"))
            .every_order(Bounds::default().kills(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Echo>::new(workload::Echo);
        Soak::new(simulation).assert_never_invalid();
    }
}
