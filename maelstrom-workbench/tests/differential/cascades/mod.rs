//! A differential test of assumptions, of the bound on delays, and of nodes that only read their clock.
//!
//! These are about time, so they have a small language of their own. `protocol` draws a cascade of messages and timers, `oracle` says
//! what that can reach, and `subject` gives it to the workbench.
//!
//! `CASCADES` sets their number, and `FIRST_CASCADE` the first seed.

mod oracle;
mod protocol;
mod subject;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::Duration,
};

use maelstrom_workbench::{
    __private::every_order_within_delay,
    Bounds, ClusterView, Simulation,
    checker::Verdict,
    network::Distribution,
    random::{Stream, Streams},
};
use test_support::soak::{check_on_all_cores, variable};

use self::{
    oracle::{Clocks, enumerate},
    protocol::{Cascade, Logs, MAX_DELAY},
    subject::observe,
};

/// Fewer cascades than these need not have every hard case.
const DEFAULT_CASCADES: u64 = 500;

const RUNS_OF_ORACLE: usize = 100;
const SIMULATED_RUNS: usize = 3;
const LATEST_CALL: Duration = Duration::from_secs(10);
const MAX_PRINTED_DISAGREEMENTS: usize = 8;

/// More than any cascade has.
const TIMERS: u8 = 8;

const CUT_TRACE: &str = "an assumption hides a state in which it holds again";
const CUT_RUN: &str = "an assumption ends a simulated run";
const BOUND_WITH_FREE_CLOCKS: &str = "the bound skips a state with free clocks";
const BOUND_WITH_ONE_CLOCK: &str = "the bound skips a state with one clock";
const MERE_READER: &str = "a node without timers needs one clock to see an expiry";
const HARD_CASES: [&str; 5] = [CUT_TRACE, CUT_RUN, BOUND_WITH_FREE_CLOCKS, BOUND_WITH_ONE_CLOCK, MERE_READER];

const TIME_BETWEEN_TIMERS: &str = "gap: the bound skips a state that needs time to pass between timers";
const NEEDS_ONE_CLOCK: &str = "gap: free clocks miss a state of one clock, at a node with timers";
const FINER_JUMPS: &str = "gap: with an assumption, the bound knows the times within a jump of the one clock";

/// What the model checker does not promise, each with the most of 500 cascades that may have it.
const GAPS: [(&str, u64); 3] = [(TIME_BETWEEN_TIMERS, 41), (NEEDS_ONE_CLOCK, 4), (FINER_JUMPS, 6)];
/// Other cascades than the default ones may have this many times the share, by chance.
const SPREAD_OF_GAPS: u64 = 2;

type Agreement = Result<(), String>;

#[derive(Default)]
struct Results {
    /// The number of cascades that have each hard case.
    coverage: BTreeMap<&'static str, u64>,
    disagreements: BTreeMap<u64, String>,
}

struct Case {
    cascade: Cascade,
    random: Stream,
    covered: BTreeSet<&'static str>,
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_assumptions_delays_and_clocks_agree_with_an_enumeration_and_with_timed_runs() {
    let count = variable("CASCADES", DEFAULT_CASCADES);
    let first = variable("FIRST_CASCADE", 0);

    let Results { coverage, disagreements } = check_on_all_cores(first..first + count, check);
    println!("{coverage:#?}");

    for description in disagreements.values().take(MAX_PRINTED_DISAGREEMENTS) {
        println!("{description}\n");
    }
    assert!(disagreements.is_empty(), "disagreements in {} of {count} cascades", disagreements.len());

    if count >= DEFAULT_CASCADES {
        let missing: Vec<_> = HARD_CASES.iter().filter(|case| !coverage.contains_key(*case)).collect();
        assert!(missing.is_empty(), "no cascade covers {missing:?}");

        let spread = if (first, count) == (0, DEFAULT_CASCADES) { 1 } else { SPREAD_OF_GAPS };
        for (gap, ceiling) in GAPS {
            let found = coverage.get(gap).copied().unwrap_or_default();
            assert!(
                found * DEFAULT_CASCADES <= spread * ceiling * count,
                "{found} of {count} cascades have the {gap}"
            );
        }
    }
}

fn check(seed: u64, results: &Mutex<Results>) {
    let mut random = Streams::new(seed).stream("cascade");
    let mut case = Case { cascade: Cascade::draw(&mut random), random, covered: BTreeSet::new() };
    let outcome = case.compare();

    let mut results = results.lock().expect("no worker panics with the lock");
    for covered in case.covered {
        *results.coverage.entry(covered).or_default() += 1;
    }

    if let Err(problem) = outcome {
        let description =
            format!("{problem}\n{:?}\nreproduce with FIRST_CASCADE={seed} CASCADES=1", case.cascade);
        results.disagreements.insert(seed, description);
    }
}

impl Case {
    fn compare(&mut self) -> Agreement {
        let with_free_clocks = self.search(Clocks::Free, None)?;
        let with_one_clock = self.search(Clocks::One, None)?;
        self.compare_with_enumeration(&with_free_clocks, &with_one_clock)?;

        let mut simulated = BTreeSet::new();
        for _ in 0..SIMULATED_RUNS {
            simulated.extend(self.simulate()?);
        }
        let timed = &simulated | &self.runs_of_oracle(&[]);

        self.compare_bounded(Clocks::Free, &with_free_clocks, &timed)?;
        self.compare_bounded(Clocks::One, &with_one_clock, &timed)?;
        self.compare_with_true_assumption()
    }

    /// An assumption that always holds lets a search judge the same states. That shows only if the bound on timers ends some traces.
    fn compare_with_true_assumption(&mut self) -> Agreement {
        let cascade = Cascade { assumed_order: None, ..self.cascade.clone() };
        let timers = u8::try_from(1 + self.random.below(3)).expect("it is small");

        for clocks in [Clocks::Free, Clocks::One] {
            for max_delay in [None, Some(MAX_DELAY)] {
                let [plain, assuming] = [false, true].map(|has_assumption| {
                    let (_, states) = observe(&cascade, None, |test| {
                        let test = if has_assumption { test.assume("anything", |_| true) } else { test };
                        let test = max_delay.into_iter().fold(test, Simulation::max_delay);

                        every_order_within_delay(&test, bounds(clocks).timers(timers))
                    });
                    BTreeSet::from_iter(states)
                });

                // `compare_bounded` shows that the bound still skips no state of a run. A search with free clocks may add one with one clock.
                if max_delay.is_some() {
                    self.note_if(plain != assuming, FINER_JUMPS);
                    continue;
                }

                let search = format!("with {timers} timers and {clocks:?} clocks");
                is_within(&plain, &assuming, &format!("a true assumption hides a state {search}"))?;
                is_within(&assuming, &plain, &format!("a true assumption adds a state {search}"))?;
            }
        }
        Ok(())
    }

    /// The bound skips no state that both a timed run and a trace reach. Time passes only with timers, so a run can reach more.
    fn compare_bounded(
        &mut self,
        clocks: Clocks,
        unbounded: &BTreeSet<Logs>,
        timed: &BTreeSet<Logs>,
    ) -> Agreement {
        let hard_case = if clocks == Clocks::Free { BOUND_WITH_FREE_CLOCKS } else { BOUND_WITH_ONE_CLOCK };
        let bounded = self.search(clocks, Some(MAX_DELAY))?;
        let traced = enumerate(&self.cascade, clocks);

        self.note_if(!traced.is_subset(&bounded), hard_case);
        self.note_if(!(timed & &traced).is_subset(&bounded), TIME_BETWEEN_TIMERS);

        let prompt = oracle::events_whose_time_shows(&self.cascade, clocks);
        let promised = if prompt.is_empty() { timed } else { &self.runs_of_oracle(&prompt) };
        is_within(
            &(promised & &traced),
            &bounded,
            &format!("{hard_case} that a timed run within it reaches"),
        )?;

        // A pass that has merged too much shows states to the invariant before it is refuted, so only a failure tells.
        let added = &bounded - unbounded;
        if added.is_empty() {
            return Ok(());
        }

        let (result, _) = observe(&self.cascade, None, |test| {
            let is_known = move |cluster: ClusterView<'_>| !added.contains(&subject::logs(cluster));
            let test = test.always_in_cluster("the state is known", is_known).max_delay(MAX_DELAY);
            every_order_within_delay(&test, bounds(clocks))
        });
        if result.failure.is_some() { Err(format!("the bound adds a state\n{result}")) } else { Ok(()) }
    }

    fn runs_of_oracle(&mut self, prompt: &[usize]) -> BTreeSet<Logs> {
        (0..RUNS_OF_ORACLE).flat_map(|_| oracle::run(&self.cascade, prompt, &mut self.random)).collect()
    }

    fn compare_with_enumeration(
        &mut self,
        with_free_clocks: &BTreeSet<Logs>,
        with_one_clock: &BTreeSet<Logs>,
    ) -> Agreement {
        let [free, one, jumping] =
            [Clocks::Free, Clocks::One, Clocks::OneWithJumps].map(|clocks| enumerate(&self.cascade, clocks));

        is_within(&one, with_one_clock, "the search with one clock misses a state")?;
        is_within(with_one_clock, &jumping, "the search with one clock reaches what no trace does")?;
        is_within(&free, with_free_clocks, "the search with free clocks misses a state")?;
        is_within(
            with_free_clocks,
            &(&free | &jumping),
            "the search with free clocks reaches what no trace does",
        )?;

        if self.cascade.assumed_order.is_some() {
            is_within(with_one_clock, &one, "one clock jumps over a state that breaks the assumption")?;
        }

        // An assumption may end each trace before the reader has its turn.
        if self.cascade.has_mere_reader() && self.cascade.assumed_order.is_none() {
            is_within(&one, with_free_clocks, "free clocks miss a state of one clock")?;

            let has_expired = |logs: &Logs| logs[0].iter().any(|entry| entry.has_expired);
            self.note_if(one.iter().any(has_expired) && !free.iter().any(has_expired), MERE_READER);
        }

        let mut unassumed = enumerate(&Cascade { assumed_order: None, ..self.cascade.clone() }, Clocks::Free);
        unassumed.retain(|logs| self.cascade.keeps_assumption(logs));

        self.note_if(unassumed != free, CUT_TRACE);
        self.note_if(!one.is_subset(with_free_clocks), NEEDS_ONE_CLOCK);
        Ok(())
    }

    /// Returns the states that a complete search has judged.
    fn search(&self, clocks: Clocks, max_delay: Option<Duration>) -> Result<BTreeSet<Logs>, String> {
        let (result, states) = observe(&self.cascade, None, |test| match max_delay {
            Some(delay) => every_order_within_delay(&test.max_delay(delay), bounds(clocks)),
            None => test.every_order(bounds(clocks)),
        });

        let may_lack_evidence = self.cascade.assumed_order.is_some() && result.verdict() == Verdict::Unknown;
        let is_accepted = result.is_complete && (result.verdict() == Verdict::Valid || may_lack_evidence);
        if is_accepted {
            Ok(states.into_iter().collect())
        } else {
            Err(format!("a search is not valid\n{result}"))
        }
    }

    /// Returns the states of a run within the bound. It has to be the run without the assumption, until that is false.
    fn simulate(&mut self) -> Result<Vec<Logs>, String> {
        let seed = self.random.below(1 << 32);
        let pause = self.random.uniform(LATEST_CALL);
        let run_of = |cascade: &Cascade| {
            observe(cascade, Some(pause), |test| {
                test.latency(MAX_DELAY / 2).distribution(Distribution::Uniform).run_seed(seed).verdict()
            })
        };

        let (verdict, states) = run_of(&self.cascade);
        let (_, whole) = run_of(&Cascade { assumed_order: None, ..self.cascade.clone() });

        let kept = whole.iter().take_while(|logs| self.cascade.keeps_assumption(logs)).count();
        let is_cut = kept < whole.len();
        self.note_if(is_cut, CUT_RUN);

        let expected = if is_cut { Verdict::Unknown } else { Verdict::Valid };
        if verdict != expected || states != whole[..kept] {
            return Err(format!(
                "the run of seed {seed} is {verdict}, and judges\n{states:?}\nof\n{whole:?}"
            ));
        }
        Ok(states)
    }

    fn note_if(&mut self, condition: bool, covered: &'static str) {
        self.covered.extend(condition.then_some(covered));
    }
}

fn bounds(clocks: Clocks) -> Bounds {
    let bounds = Bounds::default().timers(TIMERS);
    if clocks == Clocks::Free { bounds } else { bounds.synchronized_clocks() }
}

fn is_within(part: &BTreeSet<Logs>, whole: &BTreeSet<Logs>, problem: &str) -> Agreement {
    let earliest = part.difference(whole).min_by_key(|logs| logs.iter().map(Vec::len).sum::<usize>());
    earliest.map_or(Ok(()), |logs| Err(format!("{problem}\n{logs:?}")))
}
