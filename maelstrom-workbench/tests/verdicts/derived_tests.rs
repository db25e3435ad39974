//! Derived tests of a service whose mistakes need ids from its replies. The model checker refuses them, so they are no `Case`.
//!
//! Each seed draws a mistake, the kind of ids, and the options of a test. The right service has to pass, and the wrong one has to
//! fail, shrink to a few calls, and fail again from the text of that schedule.

use std::{collections::BTreeMap, sync::Mutex, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Result};
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};
use serde::{Deserialize, Serialize};
use test_support::soak::{check_on_all_cores, variable};

use crate::verdicts::draw::Draw;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Mistake {
    Overflow,
    StaleTimer,
    StaleTotal,
    VolatileTotal,
}

const MISTAKES: [Mistake; 4] =
    [Mistake::Overflow, Mistake::StaleTimer, Mistake::StaleTotal, Mistake::VolatileTotal];

/// Two calls of `fill` with five boxes each, which have to be rented.
const MAX_CALLS: usize = 12;

#[derive(Clone, Copy, Debug, Default)]
struct Options {
    mistake: Option<Mistake>,
    has_random_ids: bool,
    /// A start then does what no handler may do.
    counts_starts: bool,
}

#[derive(Serialize, Deserialize)]
struct Rented {
    id: String,
}

#[derive(Clone, Default)]
struct Depot {
    options: Options,
    weights: DurableMap<String, u32>,
    leases: DurableTimers<String>,
    count: Durable<u64>,
    starts: Durable<u64>,
    total: u64,
}

#[maelstrom::node(atomic, durable(weights, leases(on_due = expire), count, starts), volatile(options, total))]
impl Depot {
    #[init]
    fn new(options: Options) -> Self {
        Self { options, ..Self::default() }
    }

    #[loaded]
    fn add_up(&mut self) {
        *self.starts += u64::from(self.options.counts_starts);

        if !self.has(Mistake::VolatileTotal) {
            self.total = self.sum();
        }
    }

    #[rpc(reply(boxes))]
    fn rent(&mut self, ctx: &Context<Self>) -> Vec<Rented> {
        *self.count += 1;
        let id =
            if self.options.has_random_ids { ctx.ulid().to_string() } else { format!("@{}|/", *self.count) };

        self.weights.insert(id.clone(), 0);
        self.leases.after(ctx, id.clone(), Duration::from_secs(30 * 86_400));
        vec![Rented { id }]
    }

    #[rpc]
    fn fill(&mut self, boxes: BTreeMap<String, u32>) -> Result<()> {
        let overflows = self.has(Mistake::Overflow);

        for (id, more) in boxes {
            let weight = self.weights.get_mut(&id).ok_or_else(|| Error::key_does_not_exist("no such box"))?;
            assert!(!overflows || weight.checked_add(more).is_some());
            *weight = weight.saturating_add(more);
        }
        self.total = self.sum();
        Ok(())
    }

    #[rpc]
    fn give_back(&mut self, id: String, reason: String) -> Result<()> {
        self.weights.remove(&id).ok_or_else(|| Error::key_does_not_exist(reason))?;

        if !self.has(Mistake::StaleTimer) {
            self.leases.cancel(&id);
        }
        if !self.has(Mistake::StaleTotal) {
            self.total = self.sum();
        }
        Ok(())
    }

    #[event]
    fn expire(&mut self, id: String) {
        self.weights.remove(&id).expect("each lease has a box");
        self.total = self.sum();
    }

    #[invariant]
    fn the_total_is_exact(&self) -> bool {
        self.total == self.sum()
    }

    #[invariant]
    fn no_handler_counts_starts(&self, before: &Self) -> bool {
        *self.starts == *before.starts
    }

    fn sum(&self) -> u64 {
        self.weights.values().copied().map(u64::from).sum()
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.options.mistake == Some(mistake)
    }
}

fn draw_test(draw: &mut Draw) -> Simulation<Depot> {
    let seed = draw.seed();
    let mut test = Simulation::<Depot>::derived().latency(draw.millis(&[0, 0, 10])).seeds(seed..seed + 1);

    if draw.one_in(3) {
        test = test.skip("rent").load(|depot, _| depot.rent().into());
    }
    if draw.one_in(3) {
        test = test.values("reason", ["@1/boxes/0/id|7", "@@"]);
    }
    if draw.one_in(3) {
        test = test.nemesis(
            draw.one_of(&[Nemesis::pauses(), Nemesis::wrong_clocks()]).interval(Duration::from_millis(300)),
        );
    }
    // None of these may hide a failure.
    if draw.one_in(3) {
        test = test
            .allow_untested("expire")
            .allow_crash("fill")
            .allow_unanswered("fill")
            .allow_change_on_error("weights")
            .allow_loaded_to_break("the_total_is_exact")
            .allow_loaded_to_break("no_handler_counts_starts");
    }
    test
}

fn check(case: u64, _: &Mutex<()>) {
    let mut draw = Draw::new(case);
    let mistake = MISTAKES[usize::try_from(case % 4).expect("it is small")];
    let has_random_ids = draw.one_in(2);
    let test = draw_test(&mut draw);
    let counts_starts = draw.one_in(2);
    let [right, wrong] = [None, Some(mistake)]
        .map(|mistake| test.clone().config(move |_| Options { mistake, has_random_ids, counts_starts }));

    let report = right.find(6);
    report.assert_valid();

    if counts_starts {
        let strict = right.clone().check_restarts().find(20);
        let shrunk = strict.shrink().unwrap_or_else(|| panic!("case {case}: no start is blamed"));
        assert!(shrunk.to_string().contains("no_handler_counts_starts"), "case {case}: {shrunk}");
    }

    let run = &report.runs()[0];
    let replayed = right.clone().schedule(run.schedule.to_string().parse().expect("it is a schedule")).run();
    assert!(replayed.runs()[0].history == run.history, "case {case}: the replay differs");

    let shrunk = wrong.find(200).shrink().unwrap_or_else(|| panic!("case {case}: {mistake:?} is not found"));
    let schedule = &shrunk.run.schedule;
    let calls = shrunk.reduction.left.operations;
    assert!(
        calls <= if mistake == Mistake::StaleTimer { 2 } else { MAX_CALLS },
        "case {case}: {shrunk}\n{schedule}"
    );

    let verdicts = [right, wrong]
        .map(|test| test.schedule(schedule.to_string().parse().expect("it is a schedule")).run().verdict());
    assert_eq!(verdicts, [Verdict::Valid, Verdict::Invalid], "case {case}: {shrunk}");
}

#[test]
fn derived_tests_agree_with_the_known_answers() {
    let first = variable("FIRST_CASE", 0);
    check_on_all_cores(first..first + variable("DERIVED_CASES", 12), check);
}

#[test]
fn a_text_that_looks_like_a_link_is_sent_as_it_is() {
    const TEXT: &str = "@1/boxes/0/id|7";

    let run =
        Simulation::<Depot>::derived().config(|_| Options::default()).values("reason", [TEXT]).run_seed(0);
    let mut reasons: Vec<_> =
        run.history.operations().iter().filter_map(|it| it.value.get("reason")).collect();

    reasons.dedup();
    assert_eq!(reasons, [&TEXT.into()]);
}
