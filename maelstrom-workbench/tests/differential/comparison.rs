//! Compares the model checker with the enumeration and with timed runs, for one protocol.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
};

use maelstrom_workbench::{
    FailingOrder,
    checker::Verdict,
    random::{Stream, Streams},
};

use crate::differential::{
    coverage::{Feature, Features},
    enumeration::{Reach, enumerate},
    generator::Outline,
    nodes,
    observation::Observation,
    protocol::{Protocol, Visibility},
    subject::{Subject, Test},
    timed::{TimedRun, Timing},
};

/// Some outlines have hardly any suitable protocol.
const MAX_ATTEMPTS_PER_OUTLINE: usize = 16;

/// One of this many protocols has reliable messages, another one gossips, two have idempotency keys, and three are atomic.
const SEEDS_PER_CYCLE: u64 = 15;

const TIMED_RUNS: usize = 3;

/// `Err` describes a disagreement, in short on its first line.
type Agreement = Result<(), String>;

/// A protocol with all that the enumeration has reached.
pub(crate) struct Case {
    pub(crate) protocol: Arc<Protocol>,
    pub(crate) features: Features,
    reachable: Arc<BTreeMap<Observation, Reach>>,
    random: Stream,
}

impl Case {
    /// Returns the first suitable protocol of a seed.
    pub(crate) fn generate(seed: u64) -> Self {
        let mut random = Streams::new(seed).stream("protocol");

        loop {
            let outline = match seed % SEEDS_PER_CYCLE {
                0 => Outline::draw_reliable(&mut random),
                1 => Outline::draw_gossiping(&mut random),
                2 | 3 => Outline::draw_keyed(&mut random),
                4..=6 => Outline::draw_atomic(&mut random),
                _ => Outline::draw(&mut random),
            };

            for _ in 0..MAX_ATTEMPTS_PER_OUTLINE {
                let protocol = Arc::new(outline.protocol(&mut random));
                let Ok(reachable) = enumerate(&protocol) else { continue };
                if outline.goal.is_some_and(|goal| !reachable.features.contains(goal)) {
                    continue;
                }

                let mut features = features_of(&protocol);
                features.extend(reachable.features);
                return Self { protocol, features, reachable: Arc::new(reachable.observations), random };
            }
        }
    }

    pub(crate) fn compare(&mut self) -> Agreement {
        // First, because a disagreement here puts the enumeration itself in doubt.
        for _ in 0..TIMED_RUNS {
            self.compare_timed_run()?;
        }

        self.compare_observations()?;
        self.plant_violation(|observation| !matches!(observation, Observation::Recovered(_)))?;
        self.plant_violation(|observation| matches!(observation, Observation::Recovered(_)))
    }

    /// A timed run stays within the traces of the enumeration. The search has to reach all of those, so a property that
    /// fails in the run fails in the search too.
    fn compare_timed_run(&mut self) -> Agreement {
        let timing = Timing::draw(&self.protocol, &mut self.random);
        let run = TimedRun::simulate(&self.protocol, timing);
        self.features.extend(run.features);

        let is_traced =
            |observation: &&Observation| matches!(self.reachable.get(observation), Some(Reach::After(_)));
        match run.observations.iter().find(|observation| !is_traced(observation)) {
            Some(extra) => Err(format!("a timed run reaches what no trace does\n{extra:?}\n{timing:?}")),
            None => Ok(()),
        }
    }

    /// The search reaches all that the enumeration does, and nothing else.
    fn compare_observations(&mut self) -> Agreement {
        let seen = Arc::new(Mutex::new(BTreeSet::new()));

        let check = {
            let (reachable, seen) = (Arc::clone(&self.reachable), Arc::clone(&seen));
            move |observation| {
                let is_reachable = reachable.contains_key(&observation);
                seen.lock().expect("recording does not panic").insert(observation);
                is_reachable
            }
        };
        let result = self.subject().search(&self.test(check));
        let seen = seen.lock().expect("recording does not panic");

        // A liveness property may also be evaluated before the end, so only the verdict tells about ends.
        let is_end = |observation: &Observation| matches!(observation, Observation::Recovered(_));

        match result.verdict() {
            Verdict::Valid => self.features.insert(Feature::ValidVerdict),
            Verdict::Unknown => return Err(format!("the verdict is unknown instead of valid\n{result}")),
            Verdict::Invalid => {
                let extra = seen.iter().filter(|seen| !is_end(seen) && !self.reachable.contains_key(seen));
                let extra: Vec<&Observation> = extra.collect();
                return Err(format!("the search reaches what the enumeration does not\n{extra:?}\n{result}"));
            }
        }

        if self.protocol.nodes > 1
            && result.states < self.subject().search_without_reductions(&self.test(|_| true)).states
        {
            self.features.insert(Feature::ReducedSearch);
        }

        let missed =
            self.certain().filter(|(observation, _)| !is_end(observation) && !seen.contains(observation));
        match missed.min_by_key(|(_, reach)| *reach) {
            Some((observation, reach)) => {
                Err(format!("the search misses an observation\n{observation:?}, reached {reach:?}\n{result}"))
            }
            None => Ok(()),
        }
    }

    /// Forbids one observation that the enumeration has reached. The search has to find it.
    fn plant_violation(&mut self, is_candidate: fn(&Observation) -> bool) -> Agreement {
        let Some((planted, reach)) = self.draw_observation(is_candidate) else { return Ok(()) };
        let description = format!("forbidden: {planted:?}, reached {reach:?}");

        let feature = match planted {
            Observation::Nodes(_) => Feature::ViolatedInvariant,
            Observation::Replies { .. } => Feature::FailedScenario,
            Observation::Recovered(_) => Feature::ViolatedLiveness,
        };
        let test = self.test(move |observation| observation != planted);
        let result = self.subject().search(&test);

        // If a fault or a timer keeps a scenario from its end, the search still has to find the violation, but does not judge it.
        let budget = &self.protocol.budget;
        let may_be_cut_short =
            budget.timers + budget.kills + budget.upgrades + budget.losses + budget.duplicates > 0;
        if may_be_cut_short && result.to_string().contains("\"the end is allowed\" was not judged") {
            return Ok(());
        }

        // The search does not judge a trace that ends without the upgrade either, since the property may need
        // the upgrade.
        if budget.upgrades > 0 && result.to_string().contains("it does not hold after a trace without") {
            return Ok(());
        }

        let (Verdict::Invalid, Some(failure)) = (result.verdict(), &result.failure) else {
            return Err(format!("the search misses a violation\n{description}\n{result}"));
        };
        self.features.insert(feature);

        if let Err(problem) = self.check_length(failure, reach) {
            return Err(format!("{problem}\n{description}\n{result}"));
        }

        let replay = self.subject().replay(&test, &failure.steps.join("\n"));
        if replay.failure.as_ref().is_none_or(|replayed| replayed.reason != failure.reason) {
            return Err(format!("the counterexample replays differently\n{description}\n{result}\n{replay}"));
        }
        Ok(())
    }

    fn check_length(&mut self, failure: &FailingOrder, reach: Reach) -> Agreement {
        let Reach::After(shortest) = reach else { return Ok(()) };
        let length = failure.steps.len();

        if failure.is_shortest {
            self.features.insert(Feature::ShortestCounterexample);
            if length > shortest {
                return Err("the counterexample is not the shortest".to_owned());
            }
        }

        // A recovery goes on after the last step.
        if length < shortest && !self.protocol.recovers && !self.features.contains(Feature::RecoveryForClient)
        {
            return Err("the counterexample is shorter than any trace".to_owned());
        }
        Ok(())
    }

    /// Draws the harder of two observations, since late ones are missed more easily.
    fn draw_observation(&mut self, is_candidate: fn(&Observation) -> bool) -> Option<(Observation, Reach)> {
        let candidates = self.certain().filter(|(observation, _)| is_candidate(observation));
        let mut candidates: Vec<(Observation, Reach)> =
            candidates.map(|(observation, reach)| (observation.clone(), reach)).collect();

        self.random.shuffle(&mut candidates);
        candidates.into_iter().take(2).max_by_key(|(_, reach)| *reach)
    }

    /// Returns the observations that the search has to reach.
    fn certain(&self) -> impl Iterator<Item = (&Observation, Reach)> {
        let all = self.reachable.iter().map(|(observation, reach)| (observation, *reach));
        all.filter(|(_, reach)| *reach != Reach::Possibly)
    }

    fn test(&self, check: impl Fn(Observation) -> bool + Send + Sync + 'static) -> Test {
        Test { protocol: Arc::clone(&self.protocol), check: Arc::new(check) }
    }

    fn subject(&self) -> &'static dyn Subject {
        nodes::subject(self.protocol.node_type)
    }
}

/// Returns the features that a protocol has without running.
fn features_of(protocol: &Protocol) -> Features {
    let mut features = Features::default();

    features.insert([Feature::OneNode, Feature::TwoNodes, Feature::ThreeNodes][protocol.nodes - 1]);
    features.insert(if protocol.node_type.is_async { Feature::AsyncHandlers } else { Feature::SyncHandlers });
    features.insert(match protocol.node_type.visibility {
        Visibility::Shown => Feature::FullDebug,
        Visibility::Omitted => Feature::OmittedField,
        Visibility::Locked => Feature::FieldInMutex,
        Visibility::Opaque => Feature::NoDebug,
        Visibility::Hashed => Feature::ExactHash,
    });

    if protocol.clients.len() == 2 {
        features.insert(Feature::TwoClients);
    }
    features
}
