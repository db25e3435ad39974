//! The failure of a protocol with elections explains itself, in a text that fits on a screen.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Error, Handle, Result, rand::RngExt};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::panic_of;

/// The leadership passes on at random. Each operation draws a number, so without one of them other nodes lead.
#[derive(Debug, Default)]
struct Member {
    term: u64,
    leads: bool,
    /// The number of lucky writes in a row, in this term.
    streak: u32,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { leads: ctx.id() == "n0", ..Self::default() }
    }

    #[rpc]
    fn write(&mut self, ctx: &Context<Self>) -> Result<()> {
        if !self.leads {
            return Err(Error::temporarily_unavailable("not the leader"));
        }

        self.streak = if ctx.rng().random_range(0..12) == 0 { self.streak + 1 } else { 0 };
        Ok(())
    }

    #[every(1s)]
    fn hand_over(&mut self, ctx: &Context<Self>) {
        if std::mem::take(&mut self.leads) {
            let next = ctx.rng().random_range(0..ctx.node_ids().len());
            ctx.peer(&ctx.node_ids()[next]).lead(self.term + 1);
        }
    }

    #[message]
    fn lead(&mut self, term: u64) {
        *self = Self { term, leads: true, streak: 0 };
    }

    #[status]
    fn status(&self) -> String {
        format!("{}, term {}", if self.leads { "leader" } else { "follower" }, self.term)
    }
}

fn members() -> Simulation<Member> {
    Simulation::<Member>::without_model().nodes(3).rate(10.0).load(|member, _| member.write().into())
}

/// Returns the lines of a failure up to its command, which has a path.
fn story_of(failure: &str) -> String {
    let lines = failure.lines().take_while(|line| !line.trim_start().starts_with("reproduce"));
    lines.flat_map(|line| [line, "\n"]).collect()
}

#[test]
fn statuses_stand_between_the_steps_and_at_the_node_that_a_fault_hits() {
    let test = members()
        .always("a leader is up", |nodes| nodes.len() == 3 || nodes.iter().any(|node| node.leads))
        .nemesis(Nemesis::kills().interval(Duration::from_secs(3)))
        .seeds(1..2);

    expect![[r#"
        the Member test is invalid with seed 1 (1 of 1 seeds failed)
          the same failure with 1 of 11 operations, 1 of 1 faults, 3 of 3 nodes and 3 of 3 clients (found in 15 runs)
            0.000 s    [n0: leader, term 0] [n1, n2: follower, term 0]
            0.000 s  n1 was killed [n1: follower, term 0]
            0.000 s  process 1 (at n1): write → not completed
            0.980 s    [n0: follower, term 0]
            so the invariant "a leader is up" is violated after n0 handled the timer `hand_over` (at 0.980 s)
              n0, n2: Member { term: 0, leads: false, streak: 0 }
    "#]].assert_eq(&story_of(&panic_of(|| test.run().assert_valid())));
}

#[test]
fn a_run_that_is_not_shrunk_tells_its_end_without_the_refused_operations() {
    let test = members().always("terms stay low", |nodes| nodes.iter().all(|node| node.term < 20));
    let failure = panic_of(|| test.diagnosis_time(Duration::ZERO).seeds(2..3).run().assert_valid());

    expect![[r#"
        the Member test is invalid with seed 2 (1 of 1 seeds failed)
            (the report has 144 more operations)
            12.991 s    by now [n2: follower, term 17] [n1: follower, term 18] [n0: leader, term 19]
            13.125 s  process 0 (at n0): write → ok after 2 ms
            13.489 s  process 0 (at n0): write → ok after 0.5 ms
            13.550 s  process 0 (at n0): write → ok after 1.4 ms
            13.901 s  process 0 (at n0): write → ok after 1.2 ms
            13.979 s    [n0: follower, term 19] [n1: leader, term 20]
            the last messages of n0 and n1:
            10.979 s  n0 → n2: lead {"term":15}
            11.000 s  n2 → n0: lead {"term":16}
            11.980 s  n0 → n2: lead {"term":17}
            12.000 s  n2 → n1: lead {"term":18}
            12.991 s  n1 → n0: lead {"term":19}
            13.979 s  n0 → n1: lead {"term":20}
            so the invariant "terms stay low" is violated after n1 handled `lead` from n0 (at 13.979 s)
              n0: Member { term: 19, leads: false, streak: 0 }
              n1: Member { term: 20, leads: true, streak: 0 }
              n2: Member { term: 17, leads: false, streak: 0 }
            83 of 148 `write` did not succeed: 83 × error 11 (temporarily-unavailable): not the leader
    "#]]
    .assert_eq(&story_of(&failure));
}

#[test]
fn a_fragile_failure_fits_on_a_screen_and_its_schedule_repeats_it() {
    let test = || members().always("no streak", |nodes| nodes.iter().all(|node| node.streak < 2));
    let mut other_runs = 0;

    for seed in 0..12 {
        let report = test().seeds(seed..seed + 1).run();
        if report.verdict() == Verdict::Valid {
            continue;
        }

        let failure = panic_of(|| report.assert_valid());
        assert!(failure.lines().count() <= 35, "{failure}");
        assert!(!failure.contains("inevitable") && !failure.contains("ran out of time"), "{failure}");
        assert_eq!(panic_of(|| report.assert_valid()).lines().nth(1), failure.lines().nth(1));
        other_runs += usize::from(failure.contains("another run, with seed "));

        let (_, page) = failure.rsplit_once("report: ").unwrap();
        let saved = fs::read_to_string(Path::new(page).with_file_name("shrunk/schedule.json")).unwrap();
        assert_eq!(test().schedule(saved.parse().unwrap()).run().violated_property(), Some("no streak"));

        // A test that asks for the shrunk run of a seed gets that seed.
        assert_eq!(report.shrink().unwrap().run.seed, seed);
    }
    assert!(other_runs > 0);
}

#[derive(Debug, Default, Hash)]
struct Detector {
    suspects: BTreeSet<String>,
    probes: usize,
}

#[maelstrom::node]
impl Detector {
    #[rpc]
    fn ping(&self) {}

    #[every(5s)]
    async fn probe(node: &Handle<Self>, ctx: &Context<Self>) {
        node.with(|detector| detector.probes += 1);

        for peer in ctx.others() {
            if ctx.peer(peer).ping().await.is_err() {
                node.with(|detector| detector.suspects.insert(peer.to_string()));
            }
        }
    }
}

fn detectors() -> Simulation<Detector> {
    Simulation::<Detector>::without_model().nodes(2).load(|detector, _| detector.ping().into())
}

#[test]
fn a_trace_names_the_call_that_times_out() {
    let test = detectors().always("no suspect", |nodes| nodes.iter().all(|node| node.suspects.is_empty()));
    let result = test.every_order(Bounds::default().operations(1).timers(2)).to_string();
    let steps: Vec<&str> = result.lines().skip(1).take(5).map(str::trim).collect();

    expect![[r#"
        0. the clients choose their operations
        1. a timer of n0 fires
        ↳ it handles the timer `probe`
        2. a timer of n0 fires
        ↳ it times out (no reply from n1 to `ping` within 1s), and handles `probe`"#]]
    .assert_eq(&steps.join("\n"));
}

#[test]
fn a_cluster_without_statuses_is_told_once_that_they_would_help() {
    let test = detectors().always("few probes", |nodes| nodes.iter().all(|node| node.probes < 3));

    assert_eq!(panic_of(|| test.run().assert_valid()).matches("`#[status]`").count(), 1);
}

#[test]
fn only_a_failing_run_follows_a_liveness_property() {
    let evaluations = Arc::new(AtomicUsize::new(0));
    let test = |max_probes| {
        let evaluations = Arc::clone(&evaluations);
        detectors().eventually("few probes", move |nodes| {
            evaluations.fetch_add(1, Relaxed);
            nodes[0].probes < max_probes
        })
    };

    test(100).run().assert_valid();
    assert_eq!(evaluations.load(Relaxed), 1);

    let report = test(3).run();
    let lapse = "it stopped holding at 14.999 s, after n0 handled the timer `probe`, and never held again";
    for text in [report.runs()[0].explanations().join("\n"), panic_of(|| report.assert_valid())] {
        assert!(text.contains(lapse), "{text}");
    }
}
