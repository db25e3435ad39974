//! The search for an order of events that satisfies all choices.
//!
//! It starts with the order in which transactions were completed. Where that violates a choice, an edge for one of the
//! alternatives is added, which moves as few events as possible. If neither is possible, the last of the decisions that
//! cause this is changed. If no decision causes it, there is no such order.
//!
//! A correct history needs few changes to the order of completion, so this search is usually short. It uses no SAT
//! solver, because the solvers behind Cobra, `PolySI` and Viper are written in C++, and other solvers would need a
//! theory of acyclic graphs.

use std::collections::{BTreeSet, HashMap, VecDeque};

use super::{
    Isolation, Polygraph,
    event::{self, completion, end, start},
    topological_order::{Edge, TopologicalOrder},
};
use crate::{
    checker::txn::{NONE, Transactions, rel, transactions::number},
    history::Kind,
};

/// The minimum limit on visited edges. Above it, the limit grows with the number of transactions.
const MIN_STEPS: u64 = 50_000_000;
const STEPS_PER_TRANSACTION: u64 = 500;

/// An alternative: two events, of which the first comes before the second.
type Pair = (u32, u32);

/// Two alternatives, of which one has to hold.
#[derive(Clone, Copy, Debug)]
pub(super) enum Choice {
    /// `reader` read what `writer` wrote, or the initial value if that is [`NONE`]. So `other` wrote to the key before
    /// `writer`, or after the read.
    Read { key: u32, reader: u32, writer: u32, other: u32 },
    /// Both transactions write to the key, so that one ends before the other starts.
    Write { key: u32, one: u32, other: u32 },
}

impl Choice {
    pub(super) fn key(self) -> u32 {
        let (Self::Read { key, .. } | Self::Write { key, .. }) = self;
        key
    }
}

/// The reason why an alternative is impossible.
#[derive(Debug)]
pub(super) enum Refutation {
    /// No write comes before the initial value.
    Initial,
    /// These edges lead from its second event to its first, so that it closes a cycle.
    Cycle(Vec<u32>),
    /// The alternative makes both alternatives of another choice impossible.
    Conflict(Box<Conflict>),
}

/// A choice of which both alternatives are impossible, with the reasons.
#[derive(Debug)]
pub(super) struct Conflict {
    pub(super) choice: Choice,
    pub(super) refutations: [Refutation; 2],
    /// The decisions that cause the conflict, as edges, but for the last one.
    given: BTreeSet<u32>,
}

/// The reason why an edge was added.
#[derive(Debug)]
pub(super) struct Reason {
    pub(super) choice: Choice,
    /// Why the other alternative is impossible. `None` for a decision.
    pub(super) refutation: Option<Refutation>,
    /// The decisions that the edge depends on, as edges.
    given: BTreeSet<u32>,
}

/// Why a search found no order.
#[derive(Debug)]
pub(super) enum End {
    /// No order exists, as this conflict proves.
    Conflict(Conflict),
    /// The limit of steps was reached.
    Exhausted,
}

/// The state of a search.
#[derive(Debug)]
pub(super) struct Search<'p> {
    polygraph: &'p Polygraph,
    pub(super) isolation: Isolation,
    order: TopologicalOrder,
    /// The number of edges that were known from the start, rather than chosen. They have the lowest numbers.
    known: u32,
    /// The reasons of the other edges.
    reasons: Vec<Reason>,
    /// The edges that were added as a guess, while the other alternative was still possible.
    decisions: Vec<u32>,
    /// The keys that have to be checked for violated choices.
    unchecked: VecDeque<u32>,
    is_unchecked: Vec<bool>,
}

impl<'p> Search<'p> {
    pub(super) fn new(polygraph: &'p Polygraph, isolation: Isolation) -> Self {
        let count = number(polygraph.transactions.len());
        let steps = MIN_STEPS.max(STEPS_PER_TRANSACTION * u64::from(count));
        Self {
            polygraph,
            isolation,
            order: TopologicalOrder::new(3 * count, steps),
            known: 0,
            reasons: Vec::new(),
            decisions: Vec::new(),
            unchecked: (0..number(polygraph.keys.len())).collect(),
            is_unchecked: vec![true; polygraph.keys.len()],
        }
    }

    /// Searches for an order.
    pub(super) fn run(&mut self, transactions: &Transactions<'_>) -> Result<(), End> {
        self.add_known(transactions)?;
        loop {
            let mut open = Vec::new();
            // The key that has waited longest comes first, as changes for others can violate its choices again.
            while let Some(key) = self.unchecked.pop_front() {
                self.is_unchecked[key as usize] = false;
                for choice in self.violated(key) {
                    if !self.derive(choice)? {
                        open.push(choice);
                    }
                }
            }
            if open.is_empty() {
                return Ok(());
            }
            // Choices with one possible alternative came first, so that there are few decisions, and reasons are short.
            for choice in open {
                if !self.derive(choice)? {
                    self.decide(choice);
                }
                self.uncheck(choice.key());
            }
        }
    }

    fn end(&self, transaction: u32) -> u32 {
        end(transaction, self.isolation.is_snapshot)
    }

    /// Adds the known edges: those of time, and from writes to their reads.
    fn add_known(&mut self, transactions: &Transactions<'_>) -> Result<(), End> {
        let polygraph = self.polygraph;
        let mut known = Vec::new();
        let mut last_of_process: HashMap<u64, u32> = HashMap::new();
        for (transaction, entry) in (0..).zip(&polygraph.transactions) {
            let of = transactions.entry(*entry);
            if self.isolation.is_snapshot {
                known.push((start(transaction), self.end(transaction)));
            }
            let before = match self.isolation.time {
                rel::REALTIME => polygraph.began[transaction as usize].checked_sub(1),
                rel::PROCESS => last_of_process.get(&of.process).copied(),
                _ => continue,
            };
            known.extend(before.map(|before| (completion(before), start(transaction))));
            if let (rel::REALTIME, Some(before)) = (self.isolation.time, transaction.checked_sub(1)) {
                known.push((completion(before), completion(transaction)));
            }
            // After one of unknown outcome no other is known to have begun.
            if of.kind == Kind::Ok {
                known.push((self.end(transaction), completion(transaction)));
                last_of_process.insert(of.process, transaction);
            }
        }
        for key in &polygraph.keys {
            let written = key.reads.iter().filter(|(_, writer)| *writer != NONE);
            known.extend(written.map(|(reader, writer)| (self.end(*writer), start(*reader))));
        }
        self.known = number(known.len());
        for pair in known {
            self.check_limit()?;
            let edge = self.add(Some(pair));
            assert!(edge.is_ok(), "cycles of known edges are anomalies that were found before");
        }
        Ok(())
    }

    /// Queues the keys of the events that were moved for another check, since the new order can violate their choices.
    fn uncheck_moved(&mut self) {
        for event in std::mem::take(&mut self.order.moved) {
            if !event::is_completion(event) {
                for key in self.polygraph.keys_of.of(event::transaction(event)) {
                    self.uncheck(*key);
                }
            }
        }
    }

    fn uncheck(&mut self, key: u32) {
        if !std::mem::replace(&mut self.is_unchecked[key as usize], true) {
            self.unchecked.push_back(key);
        }
    }

    /// Returns the choices of a key that the order violates, at most one for each read.
    fn violated(&self, key: u32) -> Vec<Choice> {
        let position = |event: u32| self.order.position(event);
        let of_key = &self.polygraph.keys[key as usize];
        let mut writers: Vec<_> =
            of_key.writers.iter().map(|writer| (position(self.end(*writer)), *writer)).collect();
        writers.sort_unstable();
        let mut violated = Vec::new();
        for (reader, writer) in &of_key.reads {
            let next = match *writer {
                NONE => 0,
                writer => writers.partition_point(|(end, _)| *end <= position(self.end(writer))),
            };
            if let Some((end, other)) = writers.get(next)
                && *end < position(start(*reader))
            {
                violated.push(Choice::Read { key, reader: *reader, writer: *writer, other: *other });
            }
        }
        if self.isolation.is_snapshot {
            let overlap = |pair: &&[(u32, u32)]| position(start(pair[1].1)) < pair[0].0;
            let overlapping = writers.windows(2).filter(overlap);
            violated.extend(overlapping.map(|pair| Choice::Write { key, one: pair[0].1, other: pair[1].1 }));
        }
        violated
    }

    /// Returns the two alternatives of a choice. An alternative is `None` if it would put a write before the initial value.
    fn alternatives(&self, choice: Choice) -> [Option<Pair>; 2] {
        match choice {
            Choice::Read { reader, writer, other, .. } => {
                let before = (writer != NONE).then(|| (self.end(other), self.end(writer)));
                [before, Some((start(reader), self.end(other)))]
            }
            Choice::Write { one, other, .. } => {
                [Some((self.end(one), start(other))), Some((self.end(other), start(one)))]
            }
        }
    }

    fn is_violated(&self, choice: Choice) -> bool {
        let holds = |(from, to): Pair| self.order.position(from) < self.order.position(to);
        !self.alternatives(choice).into_iter().flatten().any(holds)
    }

    /// Adds the edge of an alternative, if that is possible.
    fn add(&mut self, alternative: Option<Pair>) -> Result<u32, Refutation> {
        let (from, to) = alternative.ok_or(Refutation::Initial)?;
        let edge = self.order.add(from, to).map_err(Refutation::Cycle)?;
        self.uncheck_moved();
        Ok(edge)
    }

    fn check_limit(&self) -> Result<(), End> {
        if self.order.steps == 0 { Err(End::Exhausted) } else { Ok(()) }
    }

    /// Makes the order satisfy a choice that has at most one possible alternative. Returns whether the choice is satisfied.
    fn derive(&mut self, choice: Choice) -> Result<bool, End> {
        self.check_limit()?;
        if !self.is_violated(choice) {
            return Ok(true);
        }
        for (at, alternative) in self.alternatives(choice).into_iter().enumerate() {
            let refutation = match alternative.map(|(from, to)| self.order.try_out(from, to)) {
                None => Refutation::Initial,
                Some(Err(path)) => Refutation::Cycle(path),
                Some(Ok(_)) => continue,
            };
            self.force(choice, 1 - at, refutation)?;
            return Ok(true);
        }
        Ok(false)
    }

    /// Adds the more likely alternative of a choice, of which both are possible.
    fn decide(&mut self, choice: Choice) {
        let alternative = self.alternatives(choice)[self.likely(choice)];
        let edge = self.add(alternative).unwrap_or_else(|_| unreachable!("it was tried out"));
        self.decisions.push(edge);
        self.reasons.push(Reason { choice, refutation: None, given: BTreeSet::from([edge]) });
    }

    /// Adds the alternative with the index `at`, since `refutation` rules out the other one. If this one is impossible too,
    /// backtracks to an earlier decision.
    fn force(&mut self, mut choice: Choice, mut at: usize, mut refutation: Refutation) -> Result<(), End> {
        loop {
            self.check_limit()?;
            let mut given = self.given(&refutation);
            let Err(second) = self.add(self.alternatives(choice)[at]) else {
                self.reasons.push(Reason { choice, refutation: Some(refutation), given });
                return Ok(());
            };
            given.extend(self.given(&second));
            let last = given.pop_last();
            let refutations = if at == 1 { [refutation, second] } else { [second, refutation] };
            let conflict = Conflict { choice, refutations, given };
            let Some(last) = last else { return Err(End::Conflict(conflict)) };
            // Without the last of the decisions the choice can be satisfied.
            self.uncheck(choice.key());
            self.revert_after(conflict.given.last().copied());
            choice = self.reason(last).expect("it was decided for").choice;
            at = usize::from(self.is_first(last, choice));
            refutation = Refutation::Conflict(Box::new(conflict));
        }
    }

    /// Returns the index of the alternative to try first. Transactions that overlap can be in either order.
    fn likely(&self, choice: Choice) -> usize {
        let overlap = |earlier: u32, later: u32| self.polygraph.began[later as usize] <= earlier;
        match choice {
            Choice::Read { reader, writer, other, .. } => {
                usize::from(writer != NONE && (overlap(other, reader) || !overlap(writer, other)))
            }
            Choice::Write { .. } => 0,
        }
    }

    /// Returns the decisions that a refutation depends on.
    fn given(&self, refutation: &Refutation) -> BTreeSet<u32> {
        match refutation {
            Refutation::Initial => BTreeSet::new(),
            Refutation::Cycle(path) => {
                let reasons = path.iter().filter_map(|edge| self.reason(*edge));
                reasons.flat_map(|reason| &reason.given).copied().collect()
            }
            Refutation::Conflict(conflict) => conflict.given.clone(),
        }
    }

    /// Reverts the decisions after `decision`, or all if it is `None`, with the edges that were added since the first of them.
    fn revert_after(&mut self, decision: Option<u32>) {
        let kept =
            self.decisions.partition_point(|other| decision.is_some_and(|decision| *other <= decision));
        if let Some(first) = self.decisions.get(kept) {
            self.order.revert(*first);
        }
        self.decisions.truncate(kept);
    }

    /// Returns the entry of a transaction.
    pub(super) fn entry(&self, transaction: u32) -> u32 {
        self.polygraph.transactions[transaction as usize]
    }

    /// Returns the ends of an edge.
    pub(super) fn pair(&self, edge: u32) -> Pair {
        let Edge { from, to, .. } = self.order.edges[edge as usize];
        (from, to)
    }

    /// Returns the reason for an edge, unless it was known from the start.
    pub(super) fn reason(&self, edge: u32) -> Option<&Reason> {
        self.reasons.get(edge.checked_sub(self.known)? as usize)
    }

    /// Whether an edge is the first alternative of its choice.
    pub(super) fn is_first(&self, edge: u32, choice: Choice) -> bool {
        self.alternatives(choice)[0] == Some(self.pair(edge))
    }
}
