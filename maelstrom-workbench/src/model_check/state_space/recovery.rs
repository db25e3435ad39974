//! The end of an order: the cluster recovers without faults, and then has to pass the checks that need time.

use std::time::Duration;

use super::{Choice, HISTORY, Operations, SERVERS, StateSpace, Violation, World, states_of_nodes};
use crate::{cluster::RECOVERY_TIME, model_check::local_steps::timer_after};

/// More than the time that passes while messages are delivered.
const SHORT: Duration = Duration::from_micros(1);
/// The maximum number of messages that are delivered between two timers, and that are in flight.
const MAX_DELIVERIES: usize = 1_000;
/// The numbers of timers per node after which a search tries the final operations, before it waits for the whole recovery.
const EARLY_ENDS: [usize; 2] = [2, 10];

impl StateSpace {
    /// Returns what is wrong in a state at the end of a run, once the cluster has had time to recover: a property that eventually
    /// has to hold, or the result of the workload's final operations.
    pub(crate) fn violation_at_end(&mut self, world: &[u32]) -> Option<Violation> {
        if !self.properties.has_eventually() && self.final_request.is_none() {
            return None;
        }
        // The order of deliveries must not depend on the numbers of messages, which differ when a run is repeated.
        let mut world = world.to_vec();
        world[self.in_flight()..].sort_by_key(|message| self.messages.label(*message));
        // Only a search sorts messages. It can return to this state, and most clusters need few timers.
        let is_search = std::mem::replace(&mut self.sorts_messages, false);
        // Some ends get the whole time, for nodes that are right at first, and wrong later.
        self.ends += u64::from(is_search);
        let tries_early = is_search && self.final_request.is_some() && !self.ends.is_power_of_two();
        let mut check = |timers| self.check_after_recovery(world.clone(), timers).err();
        let is_valid = tries_early && EARLY_ENDS.into_iter().any(|timers| check(timers).is_none());
        let violation = if is_valid { None } else { check(usize::MAX) };
        self.sorts_messages = is_search;
        violation
    }

    /// Lets the cluster recover, with at most this number of timers per node before final operations. Then checks it.
    fn check_after_recovery(&mut self, mut world: World, timers: usize) -> Result<(), Violation> {
        let known = self.clients.events(world[HISTORY]).len();
        let mut missing = None;
        self.recover(&mut world, |this, world, _| {
            let states = &world[SERVERS..this.in_flight() - 1];
            if this.properties.has_eventually() {
                missing =
                    this.properties.missing(&states_of_nodes(&mut this.servers, states, &this.messages));
            }
            missing.is_none()
        })?;
        if let Some(missing) = missing {
            let text = "eventually has to hold, but does not, although there were no more faults";
            return Err(Violation::new(Some(format!("\"{missing}\" {text}").into())));
        }
        let Some(body) = self.final_request.clone() else { return Ok(()) };
        // An operation that ends meanwhile needs the time to recover, too.
        let mut history = None;
        while history.replace(world[HISTORY]) != Some(world[HISTORY]) {
            self.recover(&mut world, |this, _, fired| fired / this.nodes() >= timers)?;
        }
        let first_final = self.clients.events(world[HISTORY]).len();
        for node in 0..self.nodes() {
            let name = self.messages.name(node).to_owned();
            let Some(request) = self.request(&world, &name, body.clone()) else { break };
            self.after(&world.clone(), Choice::Request(request), &mut world);
            self.recover(&mut world, |this, world, _| this.clients.has_reply(world[HISTORY], request))?;
        }
        let later = self.clients.events(world[HISTORY])[known..].to_vec();
        let later = Operations { events: later, first_final: first_final - known };
        if self.is_rejected(world[HISTORY], first_final) {
            Err(Violation { text: None, later })
        } else {
            Ok(())
        }
    }

    /// Delivers messages and fires timers until the time to recover is over, or `is_done`, which gets the number of timers so far.
    fn recover(
        &mut self,
        world: &mut World,
        mut is_done: impl FnMut(&mut Self, &World, usize) -> bool,
    ) -> Result<(), Violation> {
        let mut now = Duration::ZERO;
        let timers = |this: &Self, world: &World| -> Vec<Option<Duration>> {
            (0..this.nodes()).map(|node| this.timer(world, node)).collect()
        };
        // How long each node waits by its own clock, and until when by that of the cluster.
        let mut waits = timers(self, world);
        let mut due = waits.clone();
        let mut fired = vec![0; self.nodes()];
        let mut is_busy = false;
        for count in 0.. {
            self.check_recovery(world)?;
            // If nodes never stop answering each other, each message gets one hop further between two timers.
            for _ in 0..if is_busy { self.messages_in_flight(world).len() } else { MAX_DELIVERIES } {
                let Some(&message) = world.get(self.in_flight()) else { break };
                self.remove(world, message);
                self.deliver(world, message);
                self.check_recovery(world)?;
            }
            is_busy = !self.messages_in_flight(world).is_empty();
            if is_done(self, world, count) {
                break;
            }
            for ((new, wait), due) in timers(self, world).into_iter().zip(&mut waits).zip(&mut due) {
                // The clock of a node moves by some nanoseconds with its inputs.
                let is_same =
                    matches!((new, *wait), (Some(new), Some(old)) if new <= old && old < new + SHORT);
                if !is_same {
                    *due = new.map(|new| now + new);
                }
                *wait = new;
            }
            let next = (0..self.nodes()).filter_map(|node| Some((due[node]?, node))).min();
            let Some((time, node)) = next.filter(|(time, _)| *time < RECOVERY_TIME) else { break };
            now = time;
            self.step(world, node, timer_after(fired[node]));
            fired[node] += 1;
            waits[node] = None;
        }
        Ok(())
    }

    /// Fails if a node has failed in its last step, or if messages multiply.
    fn check_recovery(&self, world: &World) -> Result<(), Violation> {
        let flood = self.messages_in_flight(world).get(MAX_DELIVERIES).map(|last| {
            let last = self.messages.label(*last);
            format!("message limit exceeded: more than {MAX_DELIVERIES} in flight, such as {last}").into()
        });
        let Some(text) = self.failure_of_node(world).or(flood) else { return Ok(()) };
        Err(Violation::new(Some(format!("{text} (after the last step, without further faults)").into())))
    }
}
