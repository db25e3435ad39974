//! The fair schedule of a recovery and of a warm-up: messages arrive in order and at once, and the same time
//! passes at all nodes.
//!
//! A node's clock catches up only when it is about to make a step, which saves the states in between.
//!
//! [`setup_script`] and [`warm_up`] follow it before the first step of a trace, and [`trace_end`] after the last. From its [`log`] come the
//! report and the [`explanation`] of a failure, in which a [`repetition`] is told once.

mod explanation;
mod log;
mod repetition;
mod setup_script;
mod trace_end;
mod warm_up;

use std::time::Duration;

pub(crate) use self::log::RecoveryLog;
pub(super) use self::trace_end::ReportedBy;
use super::{Action, State, StateSpace, rules::seeded_outcome};
use crate::{
    harness::{
        properties::{SentMessage, TrafficWatch},
        route::Route,
    },
    model_check::{
        Address, NodeIndex,
        doubt::SearchLimit,
        hashing::{Digest, PinnedHash},
        histories::OpenCall,
        ids::MessageId,
        local_steps::Input,
        messages::{Message, Messages},
        trace::Outcome,
        violation::{Defect, Violation},
    },
};

/// The number of deliveries between two timers after which the scheduler starts to look for a message loop.
const USUAL_DELIVERIES: usize = 1_000;
/// The number of deliveries in each of the at most [`MAX_LAPS`] laps that follow `USUAL_DELIVERIES`. It is divisible by 1 to 8,
/// so a loop of up to eight messages ends each lap where it began.
const DELIVERIES_PER_LAP: usize = 840;
const MAX_LAPS: usize = 24;
const MAX_IN_FLIGHT: usize = 50_000;
/// The minimum time between steps once [`MAX_SHORT_WAITS`] timers in a row were due sooner than this. The timers within it then
/// fire in one step, so time passes even at a node that is always busy.
const SHORT_WAIT: Duration = Duration::from_millis(1);
const MAX_SHORT_WAITS: usize = 100;

/// Why a schedule was not followed to its end.
pub(super) enum Stop {
    Violation(Violation),
    /// The search [must stop](StateSpace::must_stop), or has reached a limit, or an assumption does not hold.
    Interrupted,
}

/// A run of the cluster on the fair schedule of a recovery or a warm-up: messages arrive in order and at once.
pub(super) struct FairRun<'s> {
    space: &'s mut StateSpace,
    state: State,
    /// The requests and replies of clients since this run began.
    events: Vec<MessageId>,
    /// The calls that were open when time was about to pass. One may be listed several times.
    waits: Vec<Wait>,
    /// The number of upcoming choices in which a service gives its most stale answer.
    stale_answers: usize,
    has_stale_answers: bool,
    /// Watches what nodes send during the last recovery period, if they have to fall silent.
    traffic_watch: Option<TrafficWatch>,
    /// Whether the run ends as soon as no client waits, since nothing else is checked at its end.
    ends_when_served: bool,
    /// The log of the steps. Only a trace that may be printed has one.
    log: Option<&'s mut RecoveryLog>,
    scheduler: SchedulerState,
}

struct Wait {
    call: OpenCall,
    /// The number of client events before this wait. It distinguishes the call from an earlier request with the same id.
    earlier_events: usize,
}

/// The scheduler's own state. Together with the cluster's state, it determines how the schedule continues.
#[derive(Clone, Hash)]
struct SchedulerState {
    now: Duration,
    /// The time up to which each node's clock has advanced.
    node_times: Vec<Duration>,
    /// The number of requests for which a service had several possible answers. It seeds the choice of the next answer.
    service_choices: u64,
    /// Whether messages were still in flight when the last timer fired.
    is_busy: bool,
    /// Whether time has passed while messages were still in flight that were not recognised as a message loop.
    is_cut_short: bool,
    /// The number of timers in a row that were [near](SHORT_WAIT).
    short_waits: usize,
    /// Whether delivered messages are reported to the traffic watch.
    is_watched: bool,
    /// The seed of a warm-up. Without one, each step of a node has its first outcome.
    seed: Option<u64>,
}

/// A cached state of the cluster and the scheduler, whose history and budget are ignored.
#[derive(Clone)]
pub(super) struct Checkpoint {
    state: State,
    scheduler: SchedulerState,
}

impl<'s> FairRun<'s> {
    pub(super) fn new(space: &'s mut StateSpace, mut state: State) -> Self {
        space.network.sort_for_delivery(&mut state, &space.messages);

        let node_times = vec![Duration::ZERO; state.nodes.len()];
        let scheduler = SchedulerState {
            now: Duration::ZERO,
            node_times,
            service_choices: 0,
            is_busy: false,
            is_cut_short: false,
            short_waits: 0,
            is_watched: false,
            seed: None,
        };

        Self {
            space,
            state,
            events: Vec::new(),
            waits: Vec::new(),
            stale_answers: 0,
            has_stale_answers: false,
            traffic_watch: None,
            ends_when_served: false,
            log: None,
            scheduler,
        }
    }

    pub(super) fn with_log(self, log: Option<&'s mut RecoveryLog>) -> Self {
        Self { log, ..self }
    }

    fn now(&self) -> Duration {
        self.scheduler.now
    }

    fn is_served(&self) -> bool {
        self.ends_when_served && self.space.waiting_calls(&self.state).is_empty()
    }

    /// Returns a hash of all that decides what follows.
    fn digest(&self) -> Digest {
        Digest::of((self.server_digest(), self.state.history, self.state.budget.is_disturbed))
    }

    fn server_digest(&self) -> Digest {
        let State { nodes, services, roster, past, in_flight, .. } = &self.state;
        Digest::of((nodes, services, roster, past, in_flight, &self.scheduler))
    }

    /// Returns a violation from the checks at the end, or reports the limit on deliveries instead if reaching it may be the
    /// cause.
    fn fail(&mut self, violation: Violation) -> Stop {
        if self.scheduler.is_cut_short {
            let limit = USUAL_DELIVERIES + MAX_LAPS * DELIVERIES_PER_LAP;
            return self.reach(SearchLimit::Deliveries { limit, route: self.busiest_route() });
        }
        Stop::Violation(violation)
    }

    /// Returns the route that most messages in flight take. A state does not record what caused them.
    fn busiest_route(&self) -> Option<Box<Route>> {
        let labels = self.state.in_flight.iter().map(|id| self.space.messages.get(*id).label());
        Route::busiest(labels.map(|label| [&*label.kind, &*label.src, &*label.dest])).map(Box::new)
    }

    fn reach(&mut self, limit: SearchLimit) -> Stop {
        self.space.pruning.reach(limit);
        Stop::Interrupted
    }

    /// Lets the time to recover pass, and watches the traffic in it if nodes have to fall silent.
    fn run_for_time_to_recover(&mut self) -> Result<(), Stop> {
        let config = &self.space.setup.test.config;
        let time = config.time_to_recover();
        self.traffic_watch = config.quiet_time().map(|quiet| TrafficWatch::new(quiet, self.scheduler.now));

        self.scheduler.is_watched = self.traffic_watch.is_some();
        let result = self.run_for(time);
        self.scheduler.is_watched = false;
        result
    }

    /// Follows the schedule for `time`.
    ///
    /// Most ends of traces soon reach the same states. So if nothing is noted in the rest, its result is
    /// remembered for some places on the way.
    fn run_for(&mut self, time: Duration) -> Result<(), Stop> {
        let end = self.scheduler.now + time;
        let mut places = Vec::new();
        let mut noted = self.noted();

        for round in 1_u32.. {
            self.deliver_round()?;
            if round == 1 || noted < self.noted() {
                self.note_waits();
            }

            if noted < self.noted() {
                if self.is_served() {
                    return Ok(());
                }
                noted = self.noted();
                places.clear();
            }

            // A log needs every step.
            if round.is_power_of_two() && !self.space.servers.is_uncached() && self.log.is_none() {
                let place = Digest::of((self.server_digest(), end));

                if let Some(known) = self.space.recovery.shortcuts.get(&place) {
                    let Checkpoint { state, scheduler } = known.clone();
                    let State { history, budget, stranded, .. } = self.state;
                    self.state = State { history, budget, stranded, ..state };
                    self.scheduler = scheduler;
                    break;
                }
                places.push(place);
            }

            if !self.fire_next_timer(end)? {
                self.finish_at(end)?;
                break;
            }
        }

        if noted == self.noted() {
            let result = Checkpoint { state: self.state.clone(), scheduler: self.scheduler.clone() };
            self.space.recovery.shortcuts.extend(places.into_iter().map(|place| (place, result.clone())));
        }
        Ok(())
    }

    fn note_waits(&mut self) {
        let earlier_events = self.events.len();

        // Only an event opens a call.
        if self.waits.last().is_none_or(|last| last.earlier_events < earlier_events) {
            let calls = self.space.waiting_calls(&self.state);
            self.waits.extend(calls.into_iter().map(|call| Wait { call, earlier_events }));
        }
    }

    /// Returns the number of recorded messages that a jump to a cached checkpoint would skip: those of clients, and those sent
    /// after nodes should be silent.
    fn noted(&self) -> usize {
        self.events.len() + self.traffic_watch.as_ref().map_or(0, TrafficWatch::messages)
    }

    /// Sends a request, and goes on until its client is idle again, for at most this time.
    fn perform(&mut self, request: MessageId, timeout: Duration) -> Result<(), Stop> {
        let Address::Client(client) = self.space.messages.get(request).src else { return Ok(()) };
        let end = self.scheduler.now + timeout;
        self.deliver(Action::Request(request), request)?;

        loop {
            self.deliver_round()?;
            if self.space.clients.histories.is_idle(self.state.history, client) {
                return Ok(());
            }
            if !self.fire_next_timer(end)? {
                return self.finish_at(end);
            }
        }
    }

    /// Lets the call with this request time out.
    fn time_out(&mut self, request: MessageId) -> Result<(), Stop> {
        self.space.apply_alone(&mut self.state, Action::TimeOut(request), Outcome::FIRST);
        self.events.push(self.space.messages.timeout(request));
        self.check_step(Action::TimeOut(request))
    }

    /// Delivers the messages in flight. If nodes never stop answering each other, each message gets one hop further between two
    /// timers.
    fn deliver_round(&mut self) -> Result<(), Stop> {
        if self.scheduler.is_busy {
            return self.deliver_oldest(self.state.in_flight.len());
        }
        self.deliver_oldest(USUAL_DELIVERIES)?;

        // Nothing is checked at the end of a warm-up, and saved traces rely on its schedule.
        if self.scheduler.is_busy && self.scheduler.seed.is_none() { self.deliver_laps() } else { Ok(()) }
    }

    /// Continues to deliver the messages of a long exchange until it ends, or is recognised as a message loop.
    fn deliver_laps(&mut self) -> Result<(), Stop> {
        let mut earlier = Vec::new();

        for _ in 0..MAX_LAPS {
            earlier.push(self.appearance());
            let before = self.server_digest();

            // A burst takes one lap, however large it is.
            self.deliver_oldest(self.state.in_flight.len().next_multiple_of(DELIVERIES_PER_LAP))?;
            if !self.scheduler.is_busy || self.server_digest() == before {
                return Ok(());
            }
        }

        self.scheduler.is_cut_short |= !earlier.contains(&self.appearance());
        Ok(())
    }

    /// Returns a hash of the fields and the storage of all nodes, and of the messages without their ids. Unlike the ids
    /// of states, it also repeats where nothing is merged.
    fn appearance(&mut self) -> Digest {
        let messages = &self.space.messages;
        let fields = self.space.servers.hash_fields(&self.state, messages);

        let in_flight: Vec<_> = self.state.in_flight.iter().map(|id| messages.get(*id).sort_key()).collect();
        Digest::of((fields, in_flight))
    }

    fn deliver_oldest(&mut self, max_deliveries: usize) -> Result<(), Stop> {
        for _ in 0..max_deliveries {
            let Some(&oldest) = self.state.in_flight.first() else { break };
            self.deliver(Action::Deliver(oldest), oldest)?;
        }

        self.scheduler.is_busy = !self.state.in_flight.is_empty();
        Ok(())
    }

    /// Fires the earliest timer of any node, if it is due before `end`. Returns whether one was.
    fn fire_next_timer(&mut self, end: Duration) -> Result<bool, Stop> {
        let is_stuck = self.scheduler.short_waits >= MAX_SHORT_WAITS;
        let min_wait = if is_stuck { SHORT_WAIT } else { Duration::from_nanos(1) };

        let timers = self.space.servers.node_indices().filter_map(|node| {
            let wait = self.space.servers.timer(&self.state, node)?.max(min_wait);
            Some((self.scheduler.node_times[node.index()].saturating_add(wait), node))
        });
        let Some((due, node)) = timers.min().filter(|(due, _)| *due < end) else { return Ok(false) };

        let is_short = self.space.servers.timer(&self.state, node) < Some(SHORT_WAIT);
        self.scheduler.short_waits = if is_short { self.scheduler.short_waits + 1 } else { 0 };

        self.scheduler.now = self.scheduler.now.max(due);
        self.catch_up(node)?;
        Ok(true)
    }

    fn finish_at(&mut self, end: Duration) -> Result<(), Stop> {
        self.scheduler.now = self.scheduler.now.max(end);
        self.space.servers.node_indices().try_for_each(|node| self.catch_up(node))?;

        // Messages that circulate would have done so all the time, so none is as old as the last timer.
        self.deliver_oldest(USUAL_DELIVERIES)
    }

    fn deliver(&mut self, action: Action, message: MessageId) -> Result<(), Stop> {
        let Message { src, dest, .. } = *self.space.messages.get(message);
        if let Address::Node(node) = dest {
            self.catch_up(node)?;
        }
        if src.is_client() || dest.is_client() {
            self.events.push(message);
        } else if self.scheduler.is_watched && src != Address::Services {
            self.watch_traffic(message);
        }

        let outcome = match dest {
            Address::Node(node) => self.outcome_at(node),
            Address::Services => self.next_answer(),
            Address::Client(_) => Outcome::FIRST,
        };
        let applied = self.space.apply_alone(&mut self.state, action, outcome);

        match dest {
            Address::Node(node) => self.advance(node, applied.elapsed),
            Address::Services if applied.outcomes > 1 => self.count_answer(),
            Address::Services | Address::Client(_) => {}
        }
        self.check_step(Action::Deliver(message))
    }

    /// Reports a delivered message to the traffic watch. Messages take no time here, so it counts as sent at this moment.
    fn watch_traffic(&mut self, message: MessageId) {
        let Some(watch) = &mut self.traffic_watch else { return };
        let message = self.space.messages.get(message);
        let roster = self.space.servers.rosters.get(self.state.roster);

        let [src, dest] = self.space.messages.ends(message);
        let is_for_outsider = matches!(message.dest, Address::Node(node) if !roster.is_member(node.index()));
        watch.observe(&SentMessage {
            time: self.scheduler.now,
            src,
            dest,
            is_for_outsider,
            line: &message.line,
        });
    }

    fn outcome_at(&self, node: NodeIndex) -> Outcome {
        self.scheduler.seed.map_or(Outcome::FIRST, |seed| seeded_outcome(seed, node))
    }

    /// Picks the outcome of a service's next answer. Services answer at random, as in a timed run, so a node that keeps asking
    /// gets the newest value.
    fn next_answer(&self) -> Outcome {
        if self.stale_answers > 0 {
            return Outcome::STALEST;
        }

        let SchedulerState { service_choices, seed, .. } = self.scheduler;
        Outcome::drawn(PinnedHash(service_choices).and(PinnedHash(seed.unwrap_or_default())).0)
    }

    /// Notes that a service has chosen among several answers.
    fn count_answer(&mut self) {
        self.scheduler.service_choices += 1;
        self.has_stale_answers |= self.stale_answers > 0;
        self.stale_answers = self.stale_answers.saturating_sub(1);
    }

    /// Advances a node's clock to the shared one.
    fn catch_up(&mut self, node: NodeIndex) -> Result<(), Stop> {
        let lag = self.scheduler.now.saturating_sub(self.scheduler.node_times[node.index()]);
        if lag.is_zero() {
            return Ok(());
        }

        self.space.network.begin_transition();
        let input = Input { outcome: self.outcome_at(node), ..Input::wait(lag) };
        let applied = self.space.step_server(&mut self.state, Address::Node(node), input);

        // No time passes at a node that is down.
        self.advance(node, applied.elapsed.max(lag));
        self.check_step(Action::Timer(node))
    }

    fn advance(&mut self, node: NodeIndex, elapsed: Duration) {
        let SchedulerState { now, node_times, .. } = &mut self.scheduler;
        node_times[node.index()] += elapsed;

        // The others have to see even the ticks between readings of the clock.
        if self.space.rules.has_synchronized_clocks {
            *now = node_times[node.index()].max(*now);
        }
    }

    /// Checks what holds for every step of a trace, and that messages do not multiply.
    fn check_step(&mut self, step: Action) -> Result<(), Stop> {
        self.log_step(step);

        let space = &mut *self.space;
        if space.note_if_ruled_out(&self.state) {
            return Err(Stop::Interrupted);
        }
        self.events.extend(space.local_replies(&space.network.last_sent));

        match space.check_in_recovery(&self.state) {
            Err(Violation::History { .. }) => return Err(Stop::Violation(self.invalid_history())),
            Err(Violation::Defect(defect)) => {
                let defect = with_step(defect, step, &space.messages);
                return Err(Stop::Violation(Defect::DuringRecovery(defect.into()).into()));
            }
            Ok(()) if space.must_stop() => return Err(Stop::Interrupted),
            Ok(()) => {}
        }

        if self.state.in_flight.len() <= MAX_IN_FLIGHT {
            return Ok(());
        }
        let route = self.busiest_route().expect("messages are in flight");
        Err(self.reach(SearchLimit::InFlight { limit: MAX_IN_FLIGHT, route }))
    }

    fn invalid_history(&self) -> Violation {
        Violation::History { has_stale_answers: self.has_stale_answers }
    }
}

/// Adds to a property's violation which delivery or timer has caused it, since no trace shows the steps of a recovery.
fn with_step(defect: Defect, step: Action, messages: &Messages) -> Defect {
    let Defect::Property(violation) = &defect else { return defect };

    let step = match (step.label(messages), step) {
        (Some(label), Action::TimeOut(_)) => format!("`{}` to {} timed out", label.kind, label.dest),
        (Some(label), _) => format!("{} handled `{}` from {}", label.dest, label.kind, label.src),
        (None, Action::Timer(node)) => format!("a timer of {}", messages.name(Address::Node(node))),
        (None, _) => return defect,
    };
    violation.in_step(step).into()
}
