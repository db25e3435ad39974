//! The test of an upgrade names a new field that the old version denies.

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation};

#[derive(Debug, Default)]
struct Old;

#[maelstrom::node(deny_unknown_fields)]
impl Old {
    #[rpc]
    fn poke() {}

    #[rpc]
    fn beat() {}
}

#[derive(Debug, Default)]
struct New;

#[maelstrom::node(deny_unknown_fields)]
impl New {
    #[rpc]
    fn poke(ctx: &Context<Self>) {
        maelstrom::send_detached(ctx.peers(ctx.others()).beat(None));
    }

    #[rpc]
    fn beat(_load: Option<u64>) {}
}

#[test]
fn a_new_optional_field_fails_the_upgrade() {
    let test = Simulation::<Old>::without_model().nodes(2).upgrade::<Old, New>().scenario(async |cluster| {
        let _ = cluster.client("n0").poke().await;
        Ok(())
    });

    let result = test.every_order(Bounds::default().upgrades(1));
    assert!(result.failure.is_some(), "{result}");
    assert!(result.to_string().contains("unknown field `load`"), "{result}");
}
