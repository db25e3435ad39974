//! Tests that each section of an `async` handler between two awaits is a transaction.

use std::rc::Rc;

use maelstrom::{Context, Durable, Error, Handle, Result, Task, lock::Mutex};
use serde_json::{Value, json};

use crate::support::{Machine, SECOND, keyed, quiet_panic};

#[derive(Default)]
struct Account {
    balance: Durable<f64>,
    turn: Rc<Mutex<()>>,
    task: Option<Task>,
}

/// Adds to the balance when it is dropped.
struct Guard<'h>(&'h Handle<Account>, f64);

impl Drop for Guard<'_> {
    fn drop(&mut self) {
        self.0.with(|account| *account.balance += self.1);
    }
}

#[maelstrom::node(atomic, durable(balance), volatile(turn, task))]
impl Account {
    #[rpc]
    async fn run(node: &Handle<Self>, ctx: &Context<Self>, script: String) -> Result<()> {
        let turn = node.with(|account| Rc::clone(&account.turn));
        let _turn = turn.lock().await;
        let mut guards = Vec::new();

        for word in script.split(' ') {
            match word {
                "await" => ctx.sleep(SECOND).await,
                "send" => ctx.send("n2", &json!({"type": "news"})),
                "spawn" => drop(ctx.spawn(async |_, _| Ok(()))),
                "guard" => guards.push(Guard(node, 100.0)),
                "bad_guard" => guards.push(Guard(node, f64::NAN)),
                "error" => return Err(Error::temporarily_unavailable("planned")),
                "panic" => quiet_panic(),
                amount => node.with(|account| *account.balance += amount.parse::<f64>().unwrap()),
            }
        }
        Ok(())
    }

    #[rpc]
    async fn without_handle(ctx: &Context<Self>) -> Result<()> {
        ctx.sleep(SECOND).await;
        ctx.storage().put("key", &1)?;
        Err(Error::abort("planned"))
    }

    #[rpc]
    fn spawn(&mut self, ctx: &Context<Self>, script: String) {
        self.task = Some(ctx.spawn(async |node, ctx| Self::run(&node, &ctx, script).await));
    }

    #[rpc]
    fn cancel(&mut self) {
        self.task.take().unwrap().cancel();
    }
}

fn run(script: &str) -> Value {
    json!({"type": "run", "script": script})
}

fn stored_balance(machine: &Machine) -> &str {
    machine.disk.get("balance").unwrap().as_str()
}

#[test]
fn an_error_is_definite_only_if_nothing_was_committed() {
    for (script, code, balance) in [
        ("1 error", 11, "0.0"),
        ("await 1 error", 11, "0.0"),
        ("0 await 1 error", 11, "0.0"),
        ("1 await 2 error", 13, "3.0"),
        ("send await 2 error", 13, "2.0"),
        ("spawn await error", 13, "0.0"),
        ("1 await 2 panic", 13, "1.0"),
        ("1 await NaN error", 13, "1.0"),
        ("1 guard NaN await 2", 13, "0.0"),
    ] {
        let mut machine = Machine::new::<Account>();

        assert_eq!(machine.call_and_wait(keyed("k", &run(script)), SECOND)["code"], code, "{script}");
        assert_eq!(stored_balance(&machine), balance, "{script}");
        assert_eq!(machine.stored_keys(), usize::from(code == 13), "{script}");
    }
}

#[test]
fn a_keyed_call_runs_again_after_a_kill_unless_it_has_had_an_effect() {
    for (script, kind, balance) in [
        ("await await 1", "run_ok", "1.0"),
        ("1 await await 1", "error", "1.0"),
        ("await send await 1", "error", "0.0"),
    ] {
        let mut machine = Machine::new::<Account>();
        machine.send(keyed("k", &run(script)));
        machine.wait(SECOND);
        machine.restart();

        assert_eq!(machine.call_and_wait(keyed("k", &run(script)), 2 * SECOND)["type"], kind, "{script}");
        assert_eq!(stored_balance(&machine), balance, "{script}");
    }
}

#[test]
fn a_failed_handler_passes_its_mutex_on() {
    let mut machine = Machine::new::<Account>();
    machine.send(run("await 1 error"));

    assert_eq!(machine.call_and_wait(run("2"), SECOND)["type"], "run_ok");
    assert_eq!(stored_balance(&machine), "2.0");
}

#[test]
fn a_handler_without_a_handle_is_undone() {
    let mut machine = Machine::new::<Account>();

    assert_eq!(machine.call_and_wait(json!({"type": "without_handle"}), SECOND)["code"], 14);
    assert_eq!(machine.disk.get("key"), None);
}

#[test]
fn a_task_and_its_cancellation_are_transactions() {
    for (script, balance) in [("1 error", "0.0"), ("1 guard await", "101.0"), ("1 bad_guard await", "1.0")] {
        let mut machine = Machine::new::<Account>();
        machine.call(json!({"type": "spawn", "script": script}));

        assert_eq!(machine.call(json!({"type": "cancel"}))["type"], "cancel_ok");
        assert_eq!(stored_balance(&machine), balance, "{script}");
    }
}
