//! Tests that a `#[shutdown]` that overruns its second does not keep the later ones from running.

use std::time::Duration;

use maelstrom::{Context, Part, Result, testing::TestNode};

#[derive(Default)]
struct Room;

#[maelstrom::node]
impl Room {
    #[rpc]
    fn knock() {}

    #[shutdown]
    async fn close(ctx: &Context<Self>) -> Result<()> {
        linger(ctx).await
    }
}

#[derive(Default)]
struct House {
    attic: Part<Room>,
    cellar: Part<Room>,
}

#[maelstrom::node(parts(attic: Room as "attic.", cellar: Room))]
impl House {
    #[shutdown]
    async fn close(ctx: &Context<Self>) -> Result<()> {
        linger(ctx).await
    }
}

async fn linger<N: maelstrom::Node>(ctx: &Context<N>) -> Result<()> {
    ctx.storage().put("closing", &true)?;

    if let Some(millis @ 1..) = ctx.storage().get("millis")? {
        ctx.sleep(Duration::from_millis(millis)).await;
    }
    Ok(())
}

#[test]
fn every_part_shuts_down_however_long_the_hooks_before_it_take() {
    const MILLIS: [u64; 4] = [0, 400, 1_000, 60_000];

    for case in 0..64 {
        let times @ [house, cellar, attic] = [case / 16, case / 4 % 4, case % 4].map(|index| MILLIS[index]);
        let mut node = TestNode::<House>::new("n1", ["n1"]);
        node.storage().put("millis", &house).unwrap();
        node.storage().part("cellar").put("millis", &cellar).unwrap();
        node.storage().part("attic").put("millis", &attic).unwrap();

        assert_eq!(node.shutdown().is_ok(), house + cellar + attic <= 1_000, "{times:?}");
        assert!(node.now() <= Duration::from_secs(1), "{times:?}");
        assert!(
            ["cellar", "attic"].iter().all(|part| node.storage().part(part).contains("closing")),
            "{times:?}"
        );
    }
}
