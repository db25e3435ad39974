//! Runs a cascade in the workbench, and records the states that its invariant is shown.

use std::{
    hash::{Hash, Hasher},
    mem,
    sync::{Arc, Mutex},
    time::Duration,
};

use maelstrom::Context;
use maelstrom_workbench::{ClusterView, Simulation};

use super::protocol::{Cascade, Cause, Entry, Logs};
use crate::differential::protocol::NODE_NAMES;

pub(super) struct Relay {
    cascade: Arc<Cascade>,
    log: Vec<Entry>,
}

#[maelstrom::node]
impl Relay {
    #[init]
    fn new(ctx: &Context<Self>, cascade: Arc<Cascade>) -> Self {
        for (number, event) in cascade.children(None) {
            if let Cause::Timer(delay) = event.cause
                && ctx.id() == NODE_NAMES[event.node]
            {
                ctx.after(delay, RelayEvent::Fire { number });
            }
        }
        Self { cascade, log: Vec::new() }
    }

    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>, number: usize) {
        self.perform(ctx, number);
    }

    #[message]
    fn pass(&mut self, ctx: &Context<Self>, number: usize) {
        self.perform(ctx, number);
    }

    #[event]
    fn fire(&mut self, ctx: &Context<Self>, number: usize) {
        self.perform(ctx, number);
    }
}

impl Relay {
    fn perform(&mut self, ctx: &Context<Self>, event: usize) {
        let has_expired = self.cascade.events[event].expiry.is_some_and(|expiry| ctx.now() >= expiry);
        self.log.push(Entry { event, has_expired });

        for (number, child) in self.cascade.children(Some(event)) {
            if let Cause::Timer(delay) = child.cause {
                ctx.after(delay, RelayEvent::Fire { number });
            } else {
                ctx.peer(NODE_NAMES[child.node]).pass(number);
            }
        }
    }
}

/// The cascade is the same in all states.
impl Hash for Relay {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.log.hash(hasher);
    }
}

/// Returns the result of one use of a cascade's test, with the states that were judged, in their order.
///
/// Any client waits for `pause` before its call.
pub(super) fn observe<R>(
    cascade: &Cascade,
    pause: Option<Duration>,
    action: impl FnOnce(Simulation<Relay>) -> R,
) -> (R, Vec<Logs>) {
    let states = Arc::new(Mutex::new(Vec::new()));
    let recorded = Arc::clone(&states);

    let test = simulation(cascade, pause).always_in_cluster("the state is recorded", move |cluster| {
        recorded.lock().expect("recording does not panic").push(logs(cluster));
        true
    });
    let result = action(test);

    let mut states = mem::take(&mut *states.lock().expect("recording does not panic"));
    states.retain(|logs| logs.len() == cascade.nodes);
    states.dedup();
    (result, states)
}

fn simulation(cascade: &Cascade, pause: Option<Duration>) -> Simulation<Relay> {
    let shared = Arc::new(cascade.clone());
    let config = Arc::clone(&shared);
    let mut test =
        Simulation::<Relay>::without_model().nodes(cascade.nodes).config(move |_| Arc::clone(&config));

    if cascade.assumed_order.is_some() {
        test = test.assume("the order is kept", move |cluster| shared.keeps_assumption(&logs(cluster)));
    }

    // A model check needs no scenario for timers alone.
    let call = cascade.children(None).find(|(_, event)| event.cause == Cause::Client);
    if call.is_none() && pause.is_none() {
        return test;
    }

    test.scenario(async move |cluster| {
        if let Some(pause) = pause {
            cluster.sleep(pause).await;
        }
        if let Some((number, event)) = call {
            cluster.client_as::<Relay>(NODE_NAMES[event.node]).begin(number).await?;
        }
        Ok(())
    })
}

pub(super) fn logs(cluster: ClusterView<'_>) -> Logs {
    cluster.states::<Relay>().map(|(_, node)| node.log.clone()).collect()
}
