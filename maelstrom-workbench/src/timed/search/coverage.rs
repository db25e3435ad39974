//! Statistics on what the runs of a search have covered.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use super::round::Rounds;
use crate::{
    harness::{
        checker::{Verdict, format},
        handler_coverage::HandlerCoverage,
        properties::EarlyEnds,
        record::Run,
    },
    timed::transcript::Transcript,
};

/// What the runs of a [search](crate::Simulation::find) have covered, and what they have not. It prints as a line for each.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    strategies: Vec<StrategyRuns>,
    /// The properties that have to hold sometimes.
    sometimes: Vec<String>,
    /// The number of runs, including short runs, in which each `sometimes` property held.
    reached: BTreeMap<String, usize>,
    /// The number of branches in which each `sometimes` property held.
    reached_in_branches: BTreeMap<String, usize>,
    branches: usize,
    handlers: HandlerCoverage,
    pub(crate) has_valid_run: bool,
    /// The number of runs whose verdict is unknown, apart from those that were discounted or have ended
    /// early.
    pub(super) skipped_runs: u64,
    /// The numbers of [short runs](super::short_runs) by strategy, which no other count includes, and how many more were skipped.
    short_runs: BTreeMap<&'static str, usize>,
    skipped_short_runs: usize,
    /// The length of the fuzzing phase, if the search has had one.
    pub(crate) guided_steps: Option<u64>,
    pub(crate) guided_early_ends: EarlyEnds,
    /// The number of runs whose failure was discounted as possibly due to the load, by what has failed in them. They add no
    /// coverage.
    discounted: BTreeMap<String, usize>,
    pub(crate) early_ends: EarlyEnds,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct StrategyRuns {
    name: &'static str,
    runs: u64,
    /// What the test lacks to use this strategy, if anything.
    lack: Option<&'static str>,
}

impl Coverage {
    pub(super) fn new(rounds: &Rounds<'_>) -> Self {
        let strategies = rounds.strategies().map(|(name, lack)| StrategyRuns { name, runs: 0, lack });
        Self { strategies: strategies.collect(), ..Self::default() }
    }

    pub(super) fn add(&mut self, strategy: &str, run: &Run, transcript: &Transcript) {
        if let Some(counted) = self.strategies.iter_mut().find(|counted| counted.name == strategy) {
            counted.runs += 1;
        }
        self.has_valid_run |= run.verdict() == Verdict::Valid;
        if let Some(assumption) = run.early_end() {
            self.early_ends.add(assumption);
        }
        count_reached(&mut self.reached, run);
        self.handlers.add(&transcript.handlers);
    }

    pub(super) fn add_short_run(&mut self, strategy: &'static str, run: &Run, transcript: &Transcript) {
        *self.short_runs.entry(strategy).or_default() += 1;
        count_reached(&mut self.reached, run);
        self.handlers.add(&transcript.handlers);
    }

    pub(super) fn add_branch(&mut self, run: &Run, transcript: &Transcript) {
        self.branches += 1;
        count_reached(&mut self.reached_in_branches, run);
        self.handlers.add(&transcript.handlers);
    }

    pub(super) fn skip_short_run(&mut self) {
        self.skipped_short_runs += 1;
    }

    pub(crate) fn add_handlers(&mut self, handlers: &HandlerCoverage) {
        self.handlers.add(handlers);
    }

    pub(super) fn add_discounted(&mut self, expectation: String) {
        *self.discounted.entry(expectation).or_default() += 1;
    }

    /// Returns a sentence for each expectation whose failures were discounted.
    pub(crate) fn discounted(&self) -> impl Iterator<Item = String> {
        self.discounted.iter().map(|(expectation, runs)| {
            let runs = format::count(*runs, "varied run");
            format!("the search skipped {runs} in which {expectation} failed, since that may have been due to their load")
        })
    }

    /// Returns the verdict on a search without a failure: `no failure in 100 runs`, and how many more were skipped.
    pub fn summary(&self) -> String {
        let skipped =
            (self.skipped_runs > 0).then(|| format!("{} more had an unknown verdict", self.skipped_runs));
        let discounted = self.discounted.values().sum::<usize>();
        let discounted =
            (discounted > 0).then(|| format!("{discounted} more failed under another load than the test's"));

        let others: Vec<String> = skipped.into_iter().chain(discounted).collect();
        let but = if others.is_empty() { "" } else { ", but " };
        format!("no failure in {} runs{but}{}", self.judged_runs() - self.skipped_runs, others.join(" and "))
    }

    /// The number of runs that were not discounted.
    pub(crate) fn judged_runs(&self) -> u64 {
        self.strategies.iter().map(|strategy| strategy.runs).sum()
    }

    /// Sets the properties that have to hold sometimes.
    pub(crate) fn expect(&mut self, sometimes: Vec<String>) {
        self.sometimes = sometimes;
    }

    pub(super) fn reached(&self) -> Vec<String> {
        let names: BTreeSet<_> =
            self.reached.keys().chain(self.reached_in_branches.keys()).cloned().collect();
        names.into_iter().collect()
    }

    /// Returns the name of each strategy that suits the test, with the number of its runs. The short runs between them are left out.
    pub fn runs_by_strategy(&self) -> impl Iterator<Item = (&'static str, u64)> {
        let used = self.strategies.iter().filter(|strategy| strategy.lack.is_none());
        used.map(|strategy| (strategy.name, strategy.runs))
    }

    /// Returns the properties that have to hold [sometimes](crate::Simulation::sometimes), but held in no run.
    pub fn unmet_properties(&self) -> impl Iterator<Item = &str> {
        self.sometimes.iter().filter(|name| self.times_reached(name) == [0, 0]).map(String::as_str)
    }

    /// Returns how often the property `name` held, as `[runs, branches]`. Short runs count as runs.
    fn times_reached(&self, name: &str) -> [usize; 2] {
        [&self.reached, &self.reached_in_branches].map(|counts| counts.get(name).copied().unwrap_or_default())
    }

    /// Writes a line for each property that held, with how often it did.
    fn write_reached(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.judged_runs() + self.short_runs.values().sum::<usize>() as u64;

        for name in self.sometimes.iter().filter(|name| self.times_reached(name) != [0, 0]) {
            let [in_runs, in_branches] = self.times_reached(name);

            write!(f, "\n\"{name}\" held in {in_runs} of {runs} runs")?;
            if self.branches > 0 {
                write!(f, ", and in {in_branches} of {} branches", self.branches)?;
            }
        }
        Ok(())
    }

    /// Returns the handlers that no message, event or timer has reached at any node: `Type::method`, or
    /// `Type::part.method` in a part. The method is `*` if they are not known, as for a [`Node`](maelstrom::Node) that is
    /// written by hand, and for a version that never started. So the list is empty only if all have run.
    /// The runtime's own handlers of a gossiped field don't count.
    pub fn unrun_handlers(&self) -> Vec<String> {
        self.handlers.unrun()
    }

    /// Formats the number of runs of each strategy: `20 plain, 10 swarm`.
    pub(super) fn runs(&self) -> String {
        let counts: Vec<String> =
            self.runs_by_strategy().map(|(name, runs)| format!("{runs} {name}")).collect();
        counts.join(", ")
    }
}

fn count_reached(counts: &mut BTreeMap<String, usize>, run: &Run) {
    // Two properties may have the same name.
    for name in BTreeSet::from_iter(&run.reached) {
        *counts.entry(name.clone()).or_default() += 1;
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "runs by strategy: {}", self.runs())?;

        if !self.short_runs.is_empty() || self.skipped_short_runs > 0 {
            write!(
                f,
                "\nbetween them: {}",
                format::count(self.short_runs.values().sum::<usize>(), "short run")
            )?;
        }
        if !self.short_runs.is_empty() {
            let counts: Vec<_> =
                self.short_runs.iter().map(|(name, runs)| format!("{runs} {name}")).collect();
            write!(f, " ({})", counts.join(", "))?;
        }
        if self.skipped_short_runs > 0 {
            write!(f, ", and {} that may have failed for lack of time or load", self.skipped_short_runs)?;
        }

        // Strategies with the same lack share a line.
        for same in self.strategies.chunk_by(|one, other| one.lack == other.lack) {
            if let Some(lack) = same[0].lack {
                let names: Vec<&str> = same.iter().map(|strategy| strategy.name).collect();
                write!(f, "\nnot used: {}, for lack of {lack}", format::list(&names, "and"))?;
            }
        }

        if let Some(steps) = self.guided_steps {
            write!(f, "\nguided phase: {steps} steps")?;
        }
        if let Some(ended) = self.guided_early_ends.describe("walk") {
            write!(f, "\nin the guided phase, {ended}")?;
        }
        for line in
            self.early_ends.describe("run").into_iter().chain(self.discounted()).chain(self.handlers.lines())
        {
            write!(f, "\n{line}")?;
        }

        self.write_reached(f)?;
        let unmet: Vec<String> = self.unmet_properties().map(|name| format!("\"{name}\"")).collect();
        if !unmet.is_empty() {
            write!(f, "\nproperties that never held: {}", unmet.join(", "))?;
        }
        Ok(())
    }
}
