//! The thread that makes random walks beside the breadth-first search.

use std::{
    rc::Rc,
    sync::{
        atomic::Ordering,
        mpsc::{self, Receiver, Sender},
    },
    thread::Scope,
};

use maelstrom::__private::own_time::WorkTime;

use super::{
    confirm::confirm,
    job::Job,
    random_walk::{RandomWalks, WalkCount},
};
use crate::{
    harness::panics,
    model_check::{
        FailingOrder, StateSpace, doubt::Doubt, local_steps::Merging, reductions::Reductions,
        state_space::Limits,
    },
};

/// A handle to the thread, which ends when this is dropped. Each channel holds at most one round.
///
/// Each message has the sender's clock of work, so that both threads have one deadline.
pub(super) struct Walker {
    goals: Sender<(WalkCount, WorkTime)>,
    rounds: Receiver<(Round, WorkTime)>,
}

pub(super) struct Round {
    /// In all rounds together.
    pub(super) walked: WalkCount,
    pub(super) failure: Option<FailingOrder>,
    pub(super) doubt: Option<Doubt>,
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

    /// Lets it walk until all rounds together have reached the goal.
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
    let mut walks = RandomWalks::new(setup.test.config.seed);
    let mut space = StateSpace::for_search(Rc::clone(&setup), Merging::Never, Reductions::default(), limits);
    space.load_scripts(&setup.scripts[job.scripts]);
    space.rules.start_outcomes.clone_from(&job.start_outcomes);

    for (goal, began_at) in goals {
        began_at.catch_up();

        let counterexample = walks.run(&mut space, goal);
        job.has_walk_failed.store(counterexample.is_some(), Ordering::Relaxed);

        let failure = counterexample.as_ref().and_then(|found| confirm(&mut space, &found.choices));
        let unconfirmed =
            counterexample.filter(|_| failure.is_none()).map(|_| Doubt::Unconfirmed { reason: None });
        let doubt =
            space.doubt_about_test().or_else(|| space.verdicts.doubt_about_evidence(None)).or(unconfirmed);

        let round = Round { walked: walks.made, failure, doubt };
        rounds.send((round, WorkTime::now())).expect("the search waits for every round");
    }
}
