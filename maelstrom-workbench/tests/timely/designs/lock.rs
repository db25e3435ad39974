//! A lock expires by itself. A scenario knows from its own times when it is held, and when it is free again.

use std::time::Duration;

use maelstrom::Context;
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Debug, Hash)]
struct Lock {
    term: Duration,
    is_held: bool,
}

#[maelstrom::node]
impl Lock {
    #[init]
    fn new(term: Duration) -> Self {
        Self { term, is_held: false }
    }

    #[rpc(reply(is_granted))]
    fn acquire(&mut self, ctx: &Context<Self>) -> bool {
        if self.is_held {
            return false;
        }

        self.is_held = true;
        ctx.after(self.term, LockEvent::Expire);
        true
    }

    #[event]
    fn expire(&mut self) {
        self.is_held = false;
    }
}

pub(super) fn test(setting: &Setting) -> Box<dyn Test> {
    let pause = setting.period;
    let term = pause + 2 * setting.max_transit() + setting.margin;

    let test =
        Simulation::<Lock>::without_model().nodes(1).config(move |_| term).scenario(async move |cluster| {
            assert!(cluster.client("n0").acquire().await?, "a new lock is held");

            cluster.sleep(pause).await;
            assert!(!cluster.client("n0").acquire().await?, "the lock has expired early");

            cluster.sleep(term).await;
            assert!(cluster.client("n0").acquire().await?, "the lock has not expired");
            Ok(())
        });

    Box::new(setting.declare(test))
}
