//! The oracle: a depth-first enumeration of every trace within the bounds, which merges no states.
//!
//! It follows the documented semantics of the model checker, and shares no code with it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::differential::{
    coverage::{Feature, Features},
    histories::{Histories, HistoryId},
    message::Message,
    observation::{NodeView, Observation},
    protocol::{Budget, ClientCall, Grains, NODE_NAMES, Protocol, REFUSED},
    replica::Input,
    services::Services,
    witness::SharedFindings,
};

// These limits keep a protocol at a few milliseconds.
const MAX_STEPS: u32 = 4_000;
const MAX_ENGINE_STEPS: usize = 1_000;

/// The number of steps after which the size of the whole enumeration is extrapolated, to give up early.
const SAMPLE_STEPS: u32 = 40;

/// A protocol with fewer steps has hardly any choice.
const MIN_STEPS: u32 = 12;

/// All that can be observed within the bounds.
pub(crate) struct Reachable {
    pub(crate) observations: BTreeMap<Observation, Reach>,
    pub(crate) features: Features,
}

/// How an observation is reached. The order is that of the strength of the claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    /// By a trace of this many steps, and no shorter one.
    After(usize),
    /// By a recovery, on whichever schedule.
    InRecovery,
    /// On some schedules of a recovery. The model checker tries only one, so it may or may not get there.
    Possibly,
}

/// Why a protocol is replaced by another.
#[derive(Debug)]
pub(crate) enum Unsuitable {
    TooLarge,
    TooSmall,
    /// The semantics do not say which of two things happens first.
    Tie,
    /// The verdict would rightly be unknown.
    ClientNeverFinishes,
    /// Clients finish only because their handlers failed or were cut short, so the verdict would rightly be
    /// unknown.
    NeverServed,
}

#[derive(Clone)]
struct World {
    nodes: Vec<HistoryId>,
    in_flight: Vec<InFlight>,
    /// The replies that each client has received.
    replies: Vec<Vec<u8>>,
    /// The clients whose open call has reached a node that was then killed.
    abandoned: BTreeSet<usize>,
    services: Services,
    left: Budget,
    /// What an invariant has seen within the last step, if that has killed a node.
    survivors: Option<Vec<NodeView>>,
}

#[derive(Clone)]
struct InFlight {
    message: Message,
    /// Whether its receiver was killed since it was sent.
    is_stranded: bool,
}

/// A recovery that is under way.
struct Recovery {
    /// The time by each node's clock at which it began.
    starts: Vec<Grains>,
    ends: BTreeSet<Vec<NodeView>>,
}

/// The time to recover, once. Another round follows if a client has got a reply in it.
#[derive(Clone, Copy)]
struct Round {
    /// The time since the beginning of the recovery.
    end: Grains,
    earlier_replies: usize,
}

struct Enumeration<'e> {
    protocol: &'e Protocol,
    histories: Histories,
    findings: SharedFindings,
    observations: BTreeMap<Observation, Reach>,
    steps: u32,
    /// The part of the tree that is done, if all branches of a state are taken to be of the same size.
    progress: f64,
}

pub(crate) fn enumerate(protocol: &Arc<Protocol>) -> Result<Reachable, Unsuitable> {
    let findings = SharedFindings::default();
    let histories = Histories::new(protocol, &findings);
    let mut enumeration =
        Enumeration { protocol, histories, findings, observations: BTreeMap::new(), steps: 0, progress: 0.0 };

    let initial = enumeration.initial_world();
    enumeration.explore(&initial, 0, 1.0)?;
    enumeration.check_suitability()?;

    Ok(Reachable { observations: enumeration.observations, features: enumeration.findings.get().features })
}

impl World {
    fn send(&mut self, message: Message) {
        self.in_flight.push(InFlight { message, is_stranded: false });
    }

    fn reply_count(&self) -> usize {
        self.replies.iter().map(Vec::len).sum()
    }
}

impl Enumeration<'_> {
    fn initial_world(&self) -> World {
        let mut world = World {
            nodes: self.histories.empty(),
            in_flight: Vec::new(),
            replies: vec![Vec::new(); self.protocol.clients.len()],
            abandoned: BTreeSet::new(),
            services: Services::new(),
            left: self.protocol.budget,
            survivors: None,
        };

        for node in 0..world.nodes.len() {
            self.send_output(&mut world, node);
        }
        for client in 0..world.replies.len() {
            self.send_next_request(&mut world, client);
        }
        world
    }

    /// Tries all traces from a state, which has this share of the tree.
    fn explore(&mut self, world: &World, depth: usize, share: f64) -> Result<(), Unsuitable> {
        if let Some(survivors) = &world.survivors {
            self.record(Observation::Nodes(survivors.clone()), Reach::After(depth));
            return self.explore(&World { survivors: None, ..world.clone() }, depth, share);
        }
        self.observe(world, Reach::After(depth))?;

        if self.needs_recovery(world) && world.in_flight.is_empty() {
            self.recover(world)?;
        }

        let clocks = self.clocks(world);
        let mut successors = self.deliveries(world, &clocks);
        successors.extend(self.message_faults(world, &clocks));
        successors.extend(self.timer_steps(world));
        successors.extend(self.kills(world));
        successors.extend(self.upgrades(world));
        successors.extend(self.kills_before_sending(world, &clocks));

        if successors.is_empty() {
            self.progress += share;
            return self.check_expected_size();
        }

        let branches = u32::try_from(successors.len()).expect("there are few");
        let share = share / f64::from(branches);
        successors.iter().try_for_each(|next| self.explore(next, depth + 1, share))
    }

    fn deliveries(&mut self, world: &World, clocks: &[Grains]) -> Vec<World> {
        let mut successors = Vec::new();

        for index in 0..world.in_flight.len() {
            if self.is_queued(world, index) {
                self.findings.note(Feature::QueuedMessage);
                continue;
            }

            let mut next = world.clone();
            let message = next.in_flight.remove(index).message;
            successors.extend(self.deliver(next, message, clocks));
        }
        successors
    }

    fn message_faults(&mut self, world: &World, clocks: &[Grains]) -> Vec<World> {
        let mut successors = Vec::new();

        for (index, InFlight { message, is_stranded }) in world.in_flight.iter().enumerate() {
            let is_queued = self.is_queued(world, index);

            // Only a recovery distinguishes a lost message from one that stays in flight.
            if *is_stranded && self.needs_recovery(world) {
                self.findings.note(Feature::LossByKill);
                let mut next = world.clone();
                next.in_flight.remove(index);
                successors.push(next);
            }

            // Any message can be lost, wherever it is in its queue.
            if message.is_between_nodes() && world.left.losses > 0 {
                self.findings.note(if is_queued { Feature::FaultOfQueuedMessage } else { Feature::Loss });
                let mut next = world.clone();
                next.left.losses -= 1;
                next.in_flight.remove(index);
                successors.push(next);
            }

            if message.is_between_nodes() && world.left.duplicates > 0 && !is_queued {
                self.findings.note(Feature::Duplicate);
                let mut next = world.clone();
                next.left.duplicates -= 1;
                successors.extend(self.deliver(next, message.clone(), clocks));
            }
        }
        successors
    }

    /// Whether a message waits for an earlier one of its link.
    fn is_queued(&self, world: &World, index: usize) -> bool {
        let link = world.in_flight[index].message.link();
        self.protocol.has_ordered_links
            && world.in_flight[..index].iter().any(|earlier| earlier.message.link() == link)
    }

    fn timer_steps(&mut self, world: &World) -> Vec<World> {
        let mut successors = Vec::new();

        for (node, history) in world.nodes.iter().enumerate() {
            if world.left.timers == 0 || self.histories.outcome(*history).deadline.is_none() {
                continue;
            }

            let mut charged = world.clone();
            charged.left.timers -= 1;
            successors.push(self.step(charged.clone(), node, Input::FireNext));

            // With a single firing, it is the step above.
            let repeated = self.step(charged, node, Input::FireUntilChange);
            if self.histories.outcome(repeated.nodes[node]).firings > 1 {
                self.findings.note(Feature::RepeatedTimers);
                successors.push(repeated);
            }
        }
        successors
    }

    fn kills(&mut self, world: &World) -> Vec<World> {
        if world.left.kills == 0 {
            return Vec::new();
        }
        self.findings.note(Feature::Kill);

        let mut charged = world.clone();
        charged.left.kills -= 1;
        (0..world.nodes.len()).map(|node| self.restart(charged.clone(), node, Input::Kill)).collect()
    }

    fn upgrades(&mut self, world: &World) -> Vec<World> {
        if world.left.upgrades == 0 {
            return Vec::new();
        }

        let mut charged = world.clone();
        charged.left.upgrades -= 1;
        (0..world.nodes.len()).map(|node| self.restart(charged.clone(), node, Input::Upgrade)).collect()
    }

    /// A node that has stored something in a step can be killed before the messages of that step have left.
    fn kills_before_sending(&mut self, world: &World, clocks: &[Grains]) -> Vec<World> {
        if world.left.kills == 0 {
            return Vec::new();
        }

        let mut steps = Vec::new();
        for index in (0..world.in_flight.len()).filter(|index| !self.is_queued(world, *index)) {
            let mut next = world.clone();
            if let Message::ToNode { node, line, .. } = next.in_flight.remove(index).message {
                steps.push((next, node, Input::Receive { line, at: clocks[node] }));
            }
        }
        for (node, history) in world.nodes.iter().enumerate() {
            if world.left.timers > 0 && self.histories.outcome(*history).deadline.is_some() {
                let mut next = world.clone();
                next.left.timers -= 1;
                steps.push((next, node, Input::FireUntilChange));
            }
        }

        let mut successors = Vec::new();
        for (mut next, node, input) in steps {
            next.nodes[node] = self.histories.extend(node, next.nodes[node], input);

            let outcome = self.histories.outcome(next.nodes[node]);
            if outcome.has_stored && !outcome.sent.is_empty() {
                self.findings.note(Feature::KillBeforeSending);
                next.left.kills -= 1;
                successors.push(self.restart(next, node, Input::Kill));
            }
        }
        successors
    }

    /// On ordered links, the messages of nodes and services to a killed node are lost. On others they may be.
    fn restart(&mut self, mut world: World, node: usize, input: Input) -> World {
        for InFlight { message, is_stranded } in &mut world.in_flight {
            let [src, dest] = message.link();
            *is_stranded |= dest == NODE_NAMES[node] && !src.starts_with('c');
        }

        if self.protocol.has_ordered_links && world.in_flight.iter().any(|sent| sent.is_stranded) {
            self.findings.note(Feature::BrokenLink);
            world.in_flight.retain(|sent| !sent.is_stranded);
        }

        for client in 0..world.replies.len() {
            let name = format!("c{client}");
            let has_arrived = world.in_flight.iter().all(|sent| sent.message.link()[0] != name);

            if has_arrived && self.open_call(&world, client).is_some_and(|call| call.node == node) {
                world.abandoned.insert(client);
            }
        }

        let mut survivors = self.views(&world);
        survivors.remove(node);
        self.step(World { survivors: Some(survivors), ..world }, node, input)
    }

    fn open_call(&self, world: &World, client: usize) -> Option<&ClientCall> {
        self.protocol.clients[client].get(world.replies[client].len())
    }

    fn needs_recovery(&self, world: &World) -> bool {
        let is_waiting =
            |client| self.open_call(world, client).is_some() && !world.abandoned.contains(&client);
        self.protocol.recovers || (0..world.replies.len()).any(is_waiting)
    }

    fn recover(&mut self, world: &World) -> Result<(), Unsuitable> {
        self.findings.note(if self.protocol.recovers {
            Feature::Recovery
        } else {
            Feature::RecoveryForClient
        });

        let mut recovery = Recovery { starts: self.clocks(world), ends: BTreeSet::new() };
        let round = Round { end: self.protocol.recovery_time(), earlier_replies: world.reply_count() };
        self.continue_recovery(&mut recovery, world, round, 0, Reach::InRecovery)?;

        let reach = if recovery.ends.len() == 1 { Reach::InRecovery } else { Reach::Possibly };
        for end in recovery.ends.into_iter().filter(|_| self.protocol.recovers) {
            self.record(Observation::Recovered(end), reach);
        }
        Ok(())
    }

    /// Tries every order of what happens at the same time, since the semantics leave it open.
    fn continue_recovery(
        &mut self,
        recovery: &mut Recovery,
        world: &World,
        mut round: Round,
        mut elapsed: Grains,
        reach: Reach,
    ) -> Result<(), Unsuitable> {
        if world.in_flight.is_empty() && !self.needs_recovery(world) {
            return Ok(());
        }

        let due_after = |(history, start): (&HistoryId, &Grains)| {
            self.histories.outcome(*history).deadline.map(|deadline| deadline - start)
        };
        let due: Vec<Option<Grains>> = world.nodes.iter().zip(&recovery.starts).map(due_after).collect();

        if world.in_flight.is_empty() {
            elapsed = due.iter().flatten().copied().min().unwrap_or(Grains::MAX);
        }
        if elapsed > round.end && world.reply_count() > round.earlier_replies {
            round = Round {
                end: round.end + self.protocol.recovery_time(),
                earlier_replies: world.reply_count(),
            };
        }
        if elapsed == round.end {
            return Err(Unsuitable::Tie);
        }
        if elapsed > round.end {
            recovery.ends.insert(self.views(world));
            return Ok(());
        }

        let clocks: Vec<Grains> = recovery.starts.iter().map(|start| start + elapsed).collect();
        let mut successors = self.deliveries(world, &clocks);
        for node in (0..due.len()).filter(|node| due[*node] == Some(elapsed)) {
            successors.push(self.step(world.clone(), node, Input::FireNext));
        }

        let reach = if successors.len() == 1 { reach } else { Reach::Possibly };
        for next in &successors {
            self.observe(next, reach)?;
            self.continue_recovery(recovery, next, round, elapsed, reach)?;
        }
        Ok(())
    }

    /// Returns a world for each way in which the receiver may handle a message.
    fn deliver(&mut self, world: World, message: Message, clocks: &[Grains]) -> Vec<World> {
        let request = match message {
            Message::ToNode { node, line, .. } => {
                return vec![self.step(world, node, Input::Receive { line, at: clocks[node] })];
            }
            Message::ToService(request) => request,
            Message::ToClient { .. } => unreachable!("replies reach clients at once"),
        };

        let mut successors = Vec::new();
        for answer in world.services.answers(request) {
            if answer.is_stale {
                self.findings.note(Feature::StaleAnswer);
            }

            let mut next = World { services: answer.services, ..world.clone() };
            next.send(answer.reply);
            successors.push(next);
        }
        successors
    }

    fn step(&mut self, mut world: World, node: usize, input: Input) -> World {
        world.nodes[node] = self.histories.extend(node, world.nodes[node], input);
        self.send_output(&mut world, node);
        world
    }

    fn send_output(&self, world: &mut World, node: usize) {
        for message in &self.histories.outcome(world.nodes[node]).sent {
            if let Message::ToClient { client, value } = *message {
                world.replies[client].push(value);
                world.abandoned.remove(&client);
                self.send_next_request(world, client);
            } else {
                world.send(message.clone());
            }
        }
    }

    fn send_next_request(&self, world: &mut World, client: usize) {
        let replies = &world.replies[client];
        if let Some(call) = self.protocol.clients[client].get(replies.len()) {
            let request = Message::request(client, *call, replies, self.protocol.keys.is_some());
            world.send(request);
        }
    }

    fn observe(&mut self, world: &World, reach: Reach) -> Result<(), Unsuitable> {
        self.steps += 1;
        if self.steps > MAX_STEPS || self.histories.work > MAX_ENGINE_STEPS {
            return Err(Unsuitable::TooLarge);
        }

        self.record(Observation::Nodes(self.views(world)), reach);
        for (client, values) in world.replies.iter().enumerate().filter(|(_, values)| !values.is_empty()) {
            self.record(Observation::Replies { client, values: values.clone() }, reach);
        }
        Ok(())
    }

    fn record(&mut self, observation: Observation, reach: Reach) {
        let known = self.observations.entry(observation).or_insert(reach);
        *known = reach.min(*known);
    }

    fn check_expected_size(&self) -> Result<(), Unsuitable> {
        // The first branches save their faults for later, and so are larger than the others.
        let expected_steps = f64::from(self.steps) / self.progress / 2.0;

        let is_too_large = self.steps > SAMPLE_STEPS && expected_steps > f64::from(MAX_STEPS);
        if is_too_large { Err(Unsuitable::TooLarge) } else { Ok(()) }
    }

    fn check_suitability(&self) -> Result<(), Unsuitable> {
        if self.steps < MIN_STEPS {
            return Err(Unsuitable::TooSmall);
        }
        if self.findings.get().has_tie || self.histories.is_ambiguous {
            return Err(Unsuitable::Tie);
        }

        let shows_success = |entry: (&Observation, &Reach)| matches!(entry, (Observation::Replies { values, .. }, Reach::After(_)) if values.last() != Some(&REFUSED));
        let may_fail = self.protocol.keys.is_some() || self.protocol.node_type.is_atomic;
        if may_fail && !self.observations.iter().any(shows_success) {
            return Err(Unsuitable::NeverServed);
        }

        let mut finished = BTreeSet::new();
        for entry in &self.observations {
            if let (Observation::Replies { client, values }, Reach::After(_)) = entry
                && values.len() == self.protocol.clients[*client].len()
            {
                finished.insert(client);
            }
        }

        let do_all_finish = finished.len() == self.protocol.clients.len();
        if do_all_finish { Ok(()) } else { Err(Unsuitable::ClientNeverFinishes) }
    }

    fn views(&self, world: &World) -> Vec<NodeView> {
        world.nodes.iter().map(|history| self.histories.outcome(*history).view).collect()
    }

    fn clocks(&self, world: &World) -> Vec<Grains> {
        world.nodes.iter().map(|history| self.histories.outcome(*history).now).collect()
    }
}
