//! All times of an explanation are by the history's clock, however long the nodes take to start.

use std::{
    cell::Cell,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use maelstrom::Context;
use maelstrom_workbench::{Run, Simulation};

const SECOND: Duration = Duration::from_secs(1);

/// `n0` takes three seconds to start. Any other node starts at once, and panics a second later.
#[derive(Debug)]
struct Door {
    is_locked: Cell<bool>,
}

#[maelstrom::node]
impl Door {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        if ctx.id() == "n0" {
            ctx.sleep(3 * SECOND).await;
        } else {
            ctx.after(SECOND, DoorEvent::Jam);
        }
        Self { is_locked: Cell::new(false) }
    }

    #[event]
    fn jam(&self) {
        assert!(self.is_locked.get(), "it jams");
    }

    #[rpc]
    fn lock(&self) {
        self.is_locked.set(true);
    }

    /// Gives another reply in each run.
    #[rpc(reply(number))]
    fn ticket(&self) -> u64 {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        NEXT.fetch_add(1, Ordering::Relaxed)
    }
}

/// Locks the door two seconds after the history has begun.
fn door() -> Simulation<Door> {
    Simulation::<Door>::without_model().nodes(1).scenario(async |cluster| {
        cluster.sleep(2 * SECOND).await;
        cluster.client("n0").lock().await?;
        Ok(())
    })
}

fn explanation(run: &Run) -> String {
    let explanation = run.explanations().remove(0);
    assert_eq!(run.reasons()[0].to_string(), explanation);
    explanation
}

#[test]
fn a_problem_has_the_time_of_the_operation_that_caused_it() {
    let run = door().always("open", |nodes| !nodes[0].is_locked.get()).run_seed(0);
    let explanation = explanation(&run);

    assert_eq!(Duration::from_nanos(run.history.operations()[0].time).as_secs(), 2);
    assert!(explanation.contains("after n0 handled `lock` from c0 (at 2.00"), "{explanation}");
    assert_eq!(run.problems[0].time.as_secs(), 5, "the record keeps the journal's clock");
}

#[test]
fn a_liveness_property_tells_its_last_lapse_from_the_end_of_the_run() {
    let run = door().eventually("open", |nodes| !nodes[0].is_locked.get()).run_seed(0);
    let explanation = explanation(&run);
    let end = run.duration.saturating_sub(run.history_start).as_secs_f64();

    assert!(explanation.contains("it stopped holding at 2.00"), "{explanation}");
    assert!(explanation.contains(" s, after n0 handled `lock` from c0, and"), "{explanation}");
    assert!(explanation.contains(&format!("before the run ended (at {end:.3} s)\n")), "{explanation}");
}

#[test]
fn a_problem_during_start_up_has_a_true_time() {
    let run = door().nodes(2).run_seed(0);
    let explanation = explanation(&run);

    assert!(explanation.contains("it jams, during start-up, 2.0"), "{explanation}");
    assert!(explanation.contains(" s before the history began (at 0.000 s)"), "{explanation}");
}

#[test]
fn a_difference_between_runs_has_the_time_of_its_operation() {
    let test = Simulation::<Door>::without_model().nodes(1).scenario(async |cluster| {
        cluster.sleep(2 * SECOND).await;
        cluster.client("n0").ticket().await?;
        cluster.client("n0").lock().await?;
        Ok(())
    });
    let report = test.always("open", |nodes| !nodes[0].is_locked.get()).seeds(0..1).run();

    let panic = std::panic::catch_unwind(|| report.assert_valid()).unwrap_err();
    let printed = panic.downcast_ref::<String>().unwrap();
    assert!(printed.contains("first when n0 handled `ticket` from c0 (at 2.00"), "{printed}");
}
