//! Tests that a derived test reports handlers that stop answering.

use std::{rc::Rc, time::Duration};

use maelstrom::{Context, Durable, Handle, Later, Node, Reply, lock::Mutex, oneshot};
use maelstrom_workbench::{Report, Simulation};

use super::panic_of;
use crate::support::captured::visible_warnings;

const SEARCHES: usize = 3;

#[derive(Default)]
struct Accounts<const LOCKS_IN_ORDER: bool> {
    locks: Rc<[Mutex<()>; 2]>,
    transfers: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(transfers), volatile(locks))]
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

#[maelstrom::node(not_atomic, durable(is_busy))]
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

/// A correct node whose handlers block until another request arrives.
#[derive(Default)]
struct Gate {
    turn: Rc<Mutex<()>>,
    waiting: Vec<oneshot::Sender<()>>,
    watching: Vec<Reply<()>>,
}

#[maelstrom::node]
impl Gate {
    #[rpc]
    async fn pass(node: &Handle<Self>) {
        let turn = node.with(|node| Rc::clone(&node.turn));
        let _turn = turn.lock().await;

        let (sender, receiver) = oneshot::channel();
        node.with(|node| node.waiting.push(sender));
        _ = receiver.await;
    }

    #[rpc]
    fn watch(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        self.watching.push(reply);
        later
    }

    #[rpc]
    fn open(&mut self) {
        self.waiting.clear();
        self.watching.drain(..).for_each(|reply| reply.send(()));
    }
}

#[derive(Default)]
struct Feed {
    last: Durable<u64>,
}

#[maelstrom::node(atomic, durable(last))]
impl Feed {
    #[rpc]
    fn publish(&mut self) {
        *self.last += 1;
    }

    #[rpc(reply(is_full))]
    async fn poll(node: &Handle<Self>, seconds: u32) -> bool {
        node.until(Duration::from_secs(seconds.into()), |feed| *feed.last == u64::MAX).await
    }
}

fn searches<N: Node>(test: &Simulation<N>) -> impl Iterator<Item = Report> {
    (0..).step_by(100).take(SEARCHES).map(|seed| test.clone().seeds(seed..seed + 1).find(20))
}

fn assert_unanswered<N: Node>(test: &Simulation<N>, handlers: &[&str]) {
    let Some(shown) = visible_warnings(|| searches(test).for_each(|report| report.assert_valid())) else {
        return;
    };

    let warning = |name| {
        format!(
            "a call of `{name}` was never answered: give its wait a limit. `.allow_unanswered(\"{name}\")` accepts that"
        )
    };
    assert_eq!(shown, handlers.repeat(SEARCHES).into_iter().map(warning).collect::<Vec<_>>());
}

#[test]
fn a_deadlock_does_not_pass_although_each_kill_ends_it() {
    for report in searches(&Simulation::<Accounts<false>>::derived()) {
        let message = panic_of(|| report.assert_valid());
        assert!(message.contains("test is unknown: `transfer` is in a deadlock"), "{message}");
    }
}

#[test]
fn an_endless_wait_shows_that_only_a_kill_causes() {
    assert_unanswered(&Simulation::<Printer>::derived(), &["print"]);
}

#[test]
fn timeouts_that_faults_cause_are_no_stall() {
    assert_unanswered(&Simulation::<Accounts<true>>::derived(), &[]);
}

#[test]
fn a_wait_for_another_request_only_warns_even_under_a_lock() {
    assert_unanswered(&Simulation::<Gate>::derived(), &["pass", "watch"]);
}

#[test]
fn an_allowed_wait_is_silent() {
    assert_unanswered(&Simulation::<Gate>::derived().allow_unanswered("pass"), &["watch"]);
}

#[test]
fn a_long_poll_is_silent_whatever_its_limit() {
    assert_unanswered(&Simulation::<Feed>::derived(), &[]);
}
