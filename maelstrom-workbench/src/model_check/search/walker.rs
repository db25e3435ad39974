//! The thread that makes random walks beside the breadth-first search.

use std::{
    rc::Rc,
    sync::{
        atomic::Ordering,
        mpsc::{self, Receiver, Sender},
    },
    thread::Scope,
};

use super::{
    confirm::confirm,
    job::Job,
    random_walk::{RandomWalks, WalkCount},
};
use crate::{
    harness::panics,
    model_check::{FailingOrder, StateSpace, doubt::Doubt, local_steps::Merging},
};

/// A handle to the thread, which ends when this is dropped. Each channel holds at most one round.
pub(super) struct Walker {
    goals: Sender<WalkCount>,
    rounds: Receiver<Round>,
}

pub(super) struct Round {
    /// In all rounds together.
    pub(super) walked: WalkCount,
    pub(super) failure: Option<FailingOrder>,
    pub(super) doubt: Option<Doubt>,
}

impl Walker {
    pub(super) fn spawn<'s>(scope: &'s Scope<'s, '_>, job: &'s Job<'_>) -> Self {
        let (goals, goal_receiver) = mpsc::channel();
        let (round_sender, rounds) = mpsc::channel();

        scope.spawn(move || panics::without_messages(|| walk_rounds(job, goal_receiver, &round_sender)));
        Self { goals, rounds }
    }

    /// Lets it walk until all rounds together have reached the goal.
    pub(super) fn begin_round(&self, goal: WalkCount) {
        self.goals.send(goal).expect("the walker waits for the next round");
    }

    pub(super) fn finish_round(&self) -> Round {
        self.rounds.recv().expect("the walker reports every round")
    }
}

fn walk_rounds(job: &Job<'_>, goals: Receiver<WalkCount>, rounds: &Sender<Round>) {
    let setup = Rc::new(job.plan.setup());
    let mut walks = RandomWalks::new(setup.test.config.seed);
    let mut space = StateSpace::for_search(Rc::clone(&setup), Merging::Never, job.limits);
    space.load_scripts(&setup.scripts[job.scripts]);
    space.start_outcomes.clone_from(&job.start_outcomes);

    for goal in goals {
        let counterexample = walks.run(&mut space, goal);
        job.has_walk_failed.store(counterexample.is_some(), Ordering::Relaxed);

        let failure = counterexample.as_ref().and_then(|found| confirm(&mut space, &found.choices));
        let unconfirmed =
            counterexample.filter(|_| failure.is_none()).map(|_| Doubt::Unconfirmed { reason: None });
        let doubt =
            Doubt::of_test(&space).or_else(|| Doubt::of_missing_evidence(&space, None)).or(unconfirmed);

        rounds.send(Round { walked: walks.made, failure, doubt }).expect("the search waits for every round");
    }
}
