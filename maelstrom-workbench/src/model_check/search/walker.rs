//! The thread that makes random walks beside the breadth-first search.

use std::{
    rc::Rc,
    sync::{
        atomic::Ordering,
        mpsc::{self, Receiver, Sender},
    },
    thread::Scope,
};

use maelstrom::driver_api::own_time::WorkTime;

use super::{
    confirm::confirm,
    job::Job,
    random_walk::{RandomWalks, WalkCount},
};
use crate::{
    harness::{panics, record::Diagnostic},
    model_check::{
        FailingOrder, StateSpace, doubt, local_steps::Merging, reductions::Reductions, state_space::Limits,
    },
};

/// The number of walks after which other client scripts have their turn.
const WALKS_PER_TURN: u64 = 8;

/// A handle to the thread, which ends when this is dropped. Each channel holds at most one round.
///
/// Each message has the sender's clock of work, so that both threads have one deadline.
pub(super) struct Walker {
    goals: Sender<(WalkCount, WorkTime)>,
    rounds: Receiver<(Round, WorkTime)>,
}

pub(super) struct Round {
    /// The walks and steps of all rounds so far.
    pub(super) walked: WalkCount,
    pub(super) failure: Option<FailingOrder>,
    pub(super) doubt: Option<Diagnostic>,
}

impl Walker {
    pub(super) fn spawn<'s>(scope: &'s Scope<'s, '_>, job: &'s Job<'_>, limits: Limits) -> Self {
        let (goals, goal_receiver) = mpsc::channel();
        let (round_sender, rounds) = mpsc::channel();

        scope.spawn(move || {
            panics::without_messages(|| walk_rounds(job, limits, goal_receiver, &round_sender));
        });
        Self { goals, rounds }
    }

    /// Starts a round, in which the thread walks until all rounds together have reached `goal`.
    pub(super) fn begin_round(&self, goal: WalkCount) {
        self.goals.send((goal, WorkTime::now())).expect("the walker waits for the next round");
    }

    pub(super) fn finish_round(&self) -> Round {
        let (round, ended_at) = self.rounds.recv().expect("the walker reports every round");
        ended_at.catch_up();
        round
    }
}

fn walk_rounds(
    job: &Job<'_>,
    limits: Limits,
    goals: Receiver<(WalkCount, WorkTime)>,
    rounds: &Sender<(Round, WorkTime)>,
) {
    let setup = Rc::new(job.plan.setup());
    let mut walks = RandomWalks::new(setup.test.config.seed.wrapping_add(job.number));
    let mut space = StateSpace::for_search(Rc::clone(&setup), Merging::Never, Reductions::default(), limits);
    space.rules.start_outcomes.clone_from(&job.start_outcomes);

    let mut turns = job.walked_scripts.iter().cycle().map(|scripts| &setup.scripts[*scripts]);
    let walks_per_turn = if job.walked_scripts.len() == 1 { u64::MAX } else { WALKS_PER_TURN };
    let mut end_of_turn = 0;

    for (goal, began_at) in goals {
        began_at.catch_up();

        let mut counterexample = None;
        let mut earlier_doubt = None;
        while counterexample.is_none() && !walks.has_reached(&space, goal) && !space.must_stop() {
            if walks.made.walks == end_of_turn {
                earlier_doubt = earlier_doubt.or_else(|| space.doubt_about_test());
                space.load_scripts(turns.next().expect("a job has its own scripts"));
                end_of_turn = end_of_turn.saturating_add(walks_per_turn);
            }
            counterexample = walks.run(&mut space, WalkCount { walks: walks.made.walks + 1, steps: 0 });
        }
        job.has_walk_failed.store(counterexample.is_some(), Ordering::Relaxed);

        let failure = counterexample.as_ref().and_then(|found| confirm(&mut space, &found.choices));
        let unconfirmed = counterexample.filter(|_| failure.is_none()).map(|_| doubt::unconfirmed(None));
        let doubt = earlier_doubt
            .or_else(|| space.doubt_about_test())
            .or_else(|| space.verdicts.doubt_about_evidence(None))
            .or(unconfirmed);

        let round = Round { walked: walks.made, failure, doubt };
        rounds.send((round, WorkTime::now())).expect("the search waits for every round");
    }
}
