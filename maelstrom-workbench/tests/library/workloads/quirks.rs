//! A quirk of a service fails a test only if the run surely depends on it.

use std::panic::catch_unwind;

use maelstrom::{Context, Result};
use maelstrom_workbench::{Quirk, Simulation, workload::Echo};
use serde_json::{Value, json};
use test_support::time::secs;

/// A node that uses a service in the way that triggers the quirk, and ignores the answer.
#[derive(Debug)]
struct Caller(Quirk);

#[maelstrom::node]
impl Caller {
    #[init]
    fn new(quirk: Quirk) -> Self {
        Self(quirk)
    }

    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> Result<String> {
        match self.0 {
            Quirk::LwwKvNeverConverges => {
                ctx.lww_kv().write("key", 1).await?;
                ctx.lww_kv().read_or("key", 0).await?;
            }
            Quirk::SeqKvGoesBack if ctx.id() == "n0" => {
                for value in 0..200 {
                    ctx.seq_kv().write("key", value).await?;
                }
            }
            Quirk::SeqKvGoesBack => drop(ctx.seq_kv().read_or("key", 0).await?),
            Quirk::LwwKvNeverCreates => drop(ctx.lww_kv().cas_or_create("key", 0, 0).await),
            _ => drop(ctx.rpc::<Value, _>("lin-kv", &json!({"type": "scan"})).await),
        }
        Ok(echo)
    }
}

#[test]
fn only_a_sure_difference_fails_a_valid_run() {
    let cases = [
        (Quirk::LwwKvNeverConverges, false),
        (Quirk::SeqKvGoesBack, false),
        (Quirk::LwwKvNeverCreates, true),
        (Quirk::SilentServices, true),
    ];

    for (quirk, is_sure) in cases {
        let test = || Simulation::<Caller>::new(Echo).config(move |_| quirk).nodes(2).time_limit(secs(10));
        assert!(test().run_seed(0).differences().iter().any(|it| it.quirk == quirk), "{quirk:?}");

        assert_eq!(catch_unwind(|| test().run().assert_valid()).is_err(), is_sure, "{quirk:?}");
        test().allow(quirk).run().assert_valid();
    }
}
