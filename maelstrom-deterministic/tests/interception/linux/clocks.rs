//! The clocks of a node, and steps that wait for them.

use std::{
    sync::{Condvar, Mutex, OnceLock, mpsc},
    thread,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use maelstrom::Context;
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Fault};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_wrong_clock_changes_system_time_but_not_instant,
        instant_goes_on_across_a_restart_with_a_wrong_clock,
        a_step_that_waits_advances_its_clocks_by_that_time,
        a_step_that_spins_on_the_clock_ends,
        a_step_that_waits_for_a_thread_gets_its_answer,
        a_step_that_sleeps_is_a_warning,
    ]
}

const WAIT: Duration = Duration::from_millis(20);
const HOUR_MS: i64 = 3_600_000;

#[derive(Default)]
struct Clocks;

#[maelstrom::node]
impl Clocks {
    /// Returns both clocks. The monotonic one counts from well before its first reading in this process.
    #[rpc(reply(times))]
    fn read(&self, ctx: &Context<Self>) -> (Duration, Duration) {
        static FIRST: OnceLock<Instant> = OnceLock::new();
        let origin = FIRST.get_or_init(Instant::now).checked_sub(Duration::from_secs(1_000)).unwrap();

        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        assert_eq!(wall, ctx.unix_time());
        (origin.elapsed(), wall)
    }

    /// Returns how long it took, by both clocks.
    #[rpc(reply(times))]
    fn wait(&self, how: &str) -> (Duration, Duration) {
        let (start, wall_start) = (Instant::now(), SystemTime::now());
        let (sender, receiver) = mpsc::channel();

        match how {
            "sleep" => thread::sleep(WAIT),
            "long sleep" => thread::sleep(6 * WAIT),
            "park" => thread::park_timeout(WAIT),
            "channel" => assert!(receiver.recv_timeout(WAIT).is_err()),
            "condition" => drop(Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), WAIT)),
            "predicate" => {
                drop(Condvar::new().wait_timeout_while(Mutex::new(()).lock().unwrap(), WAIT, |()| true));
            }
            "spin" => while start.elapsed() < WAIT {},
            _ => {
                thread::spawn(move || {
                    thread::sleep(WAIT);
                    sender.send(())
                });
                receiver.recv_timeout(Duration::from_secs(30)).unwrap();
            }
        }
        (start.elapsed(), wall_start.elapsed().unwrap())
    }
}

fn cluster() -> Simulation<Clocks> {
    Simulation::without_model().nodes(1).intercept(ClocksAndEntropy)
}

fn assert_about(time: Duration, seconds: u64) {
    let least = Duration::from_secs(seconds);
    assert!((least..least + Duration::from_millis(100)).contains(&time), "{time:?} is not about {seconds} s");
}

fn a_wrong_clock_changes_system_time_but_not_instant() {
    let simulation = cluster().scenario(async |cluster| {
        let before = cluster.client("n0").read().await?;
        cluster.inject(Fault::SetClocks { ahead_ms: vec![(0, HOUR_MS)] }).await;
        cluster.sleep(Duration::from_secs(5)).await;
        let after = cluster.client("n0").read().await?;

        assert_about(after.0.abs_diff(before.0), 5);
        assert_about(after.1.saturating_sub(before.1), 3_605);
        Ok(())
    });

    simulation.run().assert_valid();
}

fn instant_goes_on_across_a_restart_with_a_wrong_clock() {
    let simulation = cluster().scenario(async |cluster| {
        cluster.sleep(Duration::from_secs(20)).await;
        let before = cluster.client("n0").read().await?;

        cluster.inject(Fault::SetClocks { ahead_ms: vec![(0, -HOUR_MS)] }).await;
        cluster.kill("n0").await;
        cluster.sleep(Duration::from_secs(5)).await;
        cluster.restart().await;
        let after = cluster.client("n0").read().await?;

        assert_about(after.0.saturating_sub(before.0), 5);
        assert!(after.1 < before.1);
        Ok(())
    });

    simulation.run().assert_valid();
}

/// Lets a node wait in some way, and checks how long it has seen that take.
fn check_wait(how: &'static str, is_right: fn(Duration) -> bool) {
    let simulation = cluster().scenario(async move |cluster| {
        let (monotonic, wall) = cluster.client("n0").wait(how).await?;
        assert!(is_right(monotonic) && is_right(wall), "{how}: {monotonic:?}, {wall:?}");
        Ok(())
    });

    let run = simulation.run_seed(0);
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());
}

fn a_step_that_waits_advances_its_clocks_by_that_time() {
    for how in ["sleep", "park", "channel", "condition"] {
        check_wait(how, |time| time == WAIT);
    }
}

fn a_step_that_spins_on_the_clock_ends() {
    // The second waits until the time is exceeded, and not only reached.
    for how in ["spin", "predicate"] {
        check_wait(how, |time| (WAIT..WAIT + Duration::from_micros(10)).contains(&time));
    }
}

fn a_step_that_waits_for_a_thread_gets_its_answer() {
    check_wait("thread", |time| time.is_zero());
}

fn a_step_that_sleeps_is_a_warning() {
    let simulation = cluster().scenario(async |cluster| {
        for _ in 0..2 {
            assert_eq!(cluster.client("n0").wait("long sleep").await?, (6 * WAIT, 6 * WAIT));
        }
        Ok(())
    });

    let run = simulation.run_seed(0);
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());
    assert!(
        run.warnings.iter().any(|warning| warning.starts_with("`wait` blocked its node")),
        "{:?}",
        run.warnings
    );
}
