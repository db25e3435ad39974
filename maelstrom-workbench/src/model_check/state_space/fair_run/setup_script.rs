//! The test's own setup, with which a warm-up begins. It is the same future as in a timed run, on the clock of this schedule.

use std::{rc::Rc, sync::Arc, time::Duration};

use maelstrom::engine::Output;

use super::{FairRun, Stop};
use crate::{
    harness::nemesis::Fault,
    model_check::{
        Action, NodeIndex, doubt::SearchLimit, messages::Role, participant::Failure, setup::SETUP_CLIENT,
        violation::Defect,
    },
    timed::{
        backend::ScenarioRun,
        config::{ClusterOptions, SetupOptions},
    },
};

/// The maximum number of calls that a setup may make. Each call adds a history to the tables, which contains all earlier calls.
const MAX_CALLS: usize = 1_000;

/// The time that follows each round of calls. Otherwise a setup that retries at once would keep all timers from firing.
const ROUND_TRIP: Duration = Duration::from_millis(1);

impl FairRun<'_> {
    /// Runs the setup to its end, if the test has one.
    pub(super) fn run_setup_script(&mut self, seed: u64) -> Result<(), Stop> {
        let Some(script) = self.space.setup.warm_up_script.clone() else { return Ok(()) };
        let config = ClusterOptions { seed, ..self.space.setup.test.config.clone() };

        let result =
            self.follow(ScenarioRun::of_setup(&script, 0, SETUP_CLIENT, &config), SetupOptions::of(&config));
        self.space.setup_events = std::mem::take(&mut self.events);
        result
    }

    fn follow(&mut self, mut script: ScenarioRun, options: SetupOptions) -> Result<(), Stop> {
        let (mut seen_events, mut calls) = (0, 0);

        while self.now() < options.time_limit {
            self.deliver_round()?;
            let replies = self.replies_since(seen_events);
            seen_events = self.events.len();

            if replies.is_empty() && !script.is_due(self.now()) {
                let end = script.deadline().map_or(options.time_limit, |due| due.min(options.time_limit));
                if !self.fire_next_timer(end)? {
                    self.finish_at(end)?;
                }
                continue;
            }

            if !replies.is_empty() {
                self.pass(ROUND_TRIP)?;
            }
            let result = script.step(self.now(), &replies);
            calls += self.send_calls(&mut script)?;
            self.time_out_calls(|msg_id| result.is_none() && script.awaits_reply(0, msg_id))?;

            self.start_spare_nodes(&script)?;

            if let Some(result) = result {
                return result.map_err(failure);
            }
            if calls > MAX_CALLS {
                return Err(self.reach(SearchLimit::SetupCalls(MAX_CALLS)));
            }
        }
        Err(failure(options.describe_timeout()))
    }

    fn replies_since(&self, event: usize) -> Vec<(usize, Arc<str>)> {
        let events = self.events[event..].iter().map(|event| self.space.messages.get(*event));
        let replies = events.filter(|event| event.dest.is_client() && event.role != Role::Timeout);

        replies.map(|reply| (0, Arc::clone(&reply.line))).collect()
    }

    fn pass(&mut self, time: Duration) -> Result<(), Stop> {
        let end = self.now() + time;

        while self.fire_next_timer(end)? {
            self.deliver_round()?;
        }
        self.finish_at(end)
    }

    /// Delivers the messages of the script's last step, and returns their number.
    fn send_calls(&mut self, script: &mut ScenarioRun) -> Result<usize, Stop> {
        let mut output = Output::default();
        script.take_output(0, &mut output);

        for (_, line) in output.messages() {
            let request = self.space.messages.intern(line, None).expect("a setup calls nodes that exist");
            self.deliver(Action::Request(request), request)?;
        }
        Ok(output.lines.len())
    }

    /// Starts the nodes that have joined in the script's last step.
    fn start_spare_nodes(&mut self, script: &ScenarioRun) -> Result<(), Stop> {
        for (change, node) in script.take_faults().iter().filter_map(Fault::node_change) {
            if let Some(obstacle) = self.space.servers.rosters.get(self.state.roster).obstacle(change, node) {
                let name = &self.space.setup.nodes()[node];
                return Err(failure(script.describe_impossible(change, &format!("{name} {obstacle}"))));
            }

            let node = NodeIndex::new(node);
            let outcome = self.outcome_at(node);

            self.scheduler.node_times[node.index()] = self.now();
            self.space.join_in_setup(&mut self.state, node, outcome);
            self.check_step(Action::Change(change, node))?;
        }
        Ok(())
    }

    fn time_out_calls(&mut self, is_awaited: impl Fn(u64) -> bool) -> Result<(), Stop> {
        for call in self.space.waiting_calls(&self.state) {
            if self.space.messages.get(call.request).msg_id.is_some_and(|msg_id| !is_awaited(msg_id)) {
                self.time_out(call.request)?;
            }
        }
        Ok(())
    }
}

fn failure(text: String) -> Stop {
    Stop::Violation(Defect::Participant(Rc::new(Failure::SetupFailed(text)), None).into())
}
