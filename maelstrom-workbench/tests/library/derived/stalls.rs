//! A derived test tells of handlers that stop answering.

use std::{rc::Rc, time::Duration};

use maelstrom::{Context, Durable, Handle, Node, lock::Mutex};
use maelstrom_workbench::Simulation;

use crate::support::captured::visible_warnings;

const SEARCHES: usize = 5;

#[derive(Default)]
struct Accounts<const LOCKS_IN_ORDER: bool> {
    locks: Rc<[Mutex<()>; 2]>,
    transfers: Durable<u64>,
}

#[maelstrom::node(durable(transfers), volatile(locks))]
impl<const LOCKS_IN_ORDER: bool> Accounts<LOCKS_IN_ORDER> {
    #[rpc]
    async fn transfer(node: &Handle<Self>, ctx: &Context<Self>, is_refund: bool) {
        let locks = node.with(|node| Rc::clone(&node.locks));
        let first = usize::from(is_refund && !LOCKS_IN_ORDER);

        let _from = locks[first].lock().await;
        ctx.sleep(Duration::from_millis(20)).await;
        let _to = locks[1 - first].lock().await;

        node.with(|node| *node.transfers += 1);
    }

    #[rpc(reply(count))]
    fn count(&self) -> u64 {
        *self.transfers
    }
}

/// Stays busy for ever if it is killed during a job.
#[derive(Default)]
struct Printer {
    is_busy: Durable<bool>,
}

#[maelstrom::node(durable(is_busy))]
impl Printer {
    #[rpc]
    async fn print(node: &Handle<Self>, ctx: &Context<Self>) {
        while node.with(|node| *node.is_busy) {
            ctx.sleep(Duration::from_millis(50)).await;
        }

        node.with(|node| *node.is_busy = true);
        ctx.sleep(Duration::from_millis(10)).await;
        node.with(|node| *node.is_busy = false);
    }
}

fn assert_stalled_handlers<N: Node>(expected: &[&str]) {
    let search = |seed| Simulation::<N>::derived().seeds(seed..seed + 1).find(20).assert_valid();
    let Some(shown) = visible_warnings(|| (0..).step_by(100).take(SEARCHES).for_each(search)) else { return };

    let stalled: Vec<_> =
        shown.iter().filter_map(|text| Some(text.split_once(" stopped answering")?.0)).collect();
    assert_eq!(stalled, expected);
}

#[test]
fn a_deadlock_shows_although_each_kill_ends_it() {
    assert_stalled_handlers::<Accounts<false>>(&["`transfer`"; SEARCHES]);
}

#[test]
fn a_deadlock_shows_that_only_a_kill_causes() {
    assert_stalled_handlers::<Printer>(&["`print`"; SEARCHES]);
}

#[test]
fn timeouts_that_faults_cause_are_no_stall() {
    assert_stalled_handlers::<Accounts<true>>(&[]);
}
