//! Explains why no order satisfies all choices: a cycle with a reason for each edge.

use super::{
    event,
    search::{Choice, Conflict, Refutation, Search},
};
use crate::checker::{
    Evidence,
    compact::CompactSort,
    format,
    txn::{
        Dependencies, NONE,
        cycles::{
            explain::{Step, explain_time, name_in_cycle},
            precedes,
        },
        describe, rel,
        rw_register::external::accesses,
    },
};

/// How deeply reasons are nested.
const MAX_DEPTH: usize = 3;

/// A step of a path between transactions.
#[derive(Clone, Copy)]
struct Hop {
    from: u32,
    to: u32,
    /// The edge of the search that this step follows; `None` if it follows process or real-time order.
    edge: Option<u32>,
}

/// A cycle that shows a conflict.
pub(super) struct Refuted {
    /// The entries of its transactions.
    pub(super) cycle: Vec<u32>,
    /// The steps from each to the next.
    pub(super) steps: Vec<Step>,
    /// The indices of the transactions outside the cycle that the steps mention.
    pub(super) others: Vec<usize>,
}

/// Which transactions of a path are named.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Paths {
    AsFound,
    /// Omits the transactions that a process or real-time edge can bypass.
    Shortened,
}

pub(super) fn explain(
    dependencies: &Dependencies<'_>,
    search: &Search<'_>,
    conflict: &Conflict,
    paths: Paths,
) -> Refuted {
    let mut explanation = Explanation { dependencies, search, paths, cycle: Vec::new() };

    // The alternative that was tried last closes a cycle, or there is none.
    let is_cycle = |at: &usize| matches!(conflict.refutations[*at], Refutation::Cycle(_));
    let at = [1, 0].into_iter().find(is_cycle).expect("one of the alternatives closes a cycle");
    let hops = explanation.hops(&conflict.refutations[at]);
    explanation.cycle =
        hops.iter().take(1).map(|hop| hop.from).chain(hops.iter().map(|hop| hop.to)).collect();

    let mut evidence = Evidence::default();
    let mut steps: Vec<Step> = hops.iter().map(|hop| explanation.of_hop(*hop, &mut evidence, 0)).collect();
    // The alternative itself leads from the last transaction to the first.
    let other = Some(&conflict.refutations[1 - at]);
    steps.push(explanation.of_choice(conflict.choice, at == 0, other, &mut evidence, 0));
    let cycle = explanation.cycle.iter().map(|transaction| search.entry(*transaction)).collect();
    Refuted { cycle, steps, others: evidence.operations }
}

/// Returns the steps of a path, from transaction to transaction.
fn hops(search: &Search<'_>, refutation: &Refutation) -> Vec<Hop> {
    let Refutation::Cycle(path) = refutation else { return Vec::new() };
    let mut hops: Vec<Hop> = Vec::new();
    let mut is_in_time = false;
    let mut at = NONE;
    for edge in path {
        let (from, to) = search.pair(*edge);
        if at == NONE {
            at = event::transaction(from);
        }
        if event::is_completion(to) {
            is_in_time = true;
            continue;
        }
        let next = event::transaction(to);
        if next != at {
            hops.push(Hop { from: at, to: next, edge: (!is_in_time).then_some(*edge) });
        }
        (at, is_in_time) = (next, false);
    }
    hops
}

struct Explanation<'a, 'h> {
    dependencies: &'a Dependencies<'h>,
    search: &'a Search<'a>,
    paths: Paths,
    /// The transactions of the cycle.
    cycle: Vec<u32>,
}

impl Explanation<'_, '_> {
    fn hops(&self, refutation: &Refutation) -> Vec<Hop> {
        let (found, time) = (hops(self.search, refutation), self.search.isolation.time);
        if self.paths == Paths::AsFound || time == 0 {
            return found;
        }

        let mut shorter: Vec<Hop> = Vec::new();
        for mut hop in found {
            while let Some(before) = shorter.last()
                && let ends = [before.from, hop.to].map(|transaction| self.search.entry(transaction))
                && precedes(&self.dependencies.transactions, ends, time)
            {
                hop = Hop { from: before.from, to: hop.to, edge: None };
                shorter.pop();
            }
            shorter.push(hop);
        }
        shorter
    }

    /// Names a transaction: `T1` in the cycle, and others by their process.
    fn name(&self, transaction: u32, evidence: &mut Evidence) -> String {
        match self.cycle.iter().position(|other| *other == transaction) {
            Some(place) => name_in_cycle(place),
            None => describe(evidence, &self.dependencies.transactions, self.search.entry(transaction)),
        }
    }

    /// Returns the relation and the reason of a step.
    fn of_hop(&self, hop: Hop, evidence: &mut Evidence, depth: usize) -> Step {
        let reason = hop.edge.and_then(|edge| Some((edge, self.search.reason(edge)?)));
        if let Some((edge, reason)) = reason {
            let is_first = self.search.is_first(edge, reason.choice);
            return self.of_choice(reason.choice, is_first, reason.refutation.as_ref(), evidence, depth);
        }
        let [from, to] = [hop.from, hop.to].map(|transaction| self.search.entry(transaction));
        let [one, other] = [hop.from, hop.to].map(|transaction| self.name(transaction, evidence));
        if hop.edge.is_none() {
            let label = self.search.isolation.time;
            return (label, explain_time(&self.dependencies.transactions, from, to, label, [&one, &other]));
        }
        let why = self.dependencies.why(from, to, rel::WR, [&one, &other]);
        (rel::WR, why.expect("known edges that are not in time are reads of writes"))
    }

    /// Returns the relation and the reason of an alternative, given why the other one is impossible.
    fn of_choice(
        &self,
        choice: Choice,
        is_first: bool,
        refutation: Option<&Refutation>,
        evidence: &mut Evidence,
        depth: usize,
    ) -> Step {
        let transactions = &self.dependencies.transactions;
        let key = format::value(transactions.key(choice.key()));
        let written = |writer: u32| {
            let accesses = accesses(transactions.mops(self.search.entry(writer)));
            let access = accesses.iter().find(|access| access.key == choice.key());
            access.and_then(|access| access.written).map(|element| format::value(transactions.value(element)))
        };
        let mut name = |transaction: u32| self.name(transaction, evidence);
        let (label, why, order) = match choice {
            Choice::Read { reader, writer, other, .. } => {
                let old =
                    if writer == NONE { None } else { written(writer) }.unwrap_or_else(|| "null".to_owned());
                let new = written(other).unwrap_or_default();
                if is_first {
                    let [reader, writer, other] = [reader, writer, other].map(&mut name);
                    let why = format!("{other} wrote {new} to key {key} before {writer} wrote {old}");
                    (rel::WW, why, format!("{reader} read {old} though it came after {other}"))
                } else {
                    let [reader, other] = [reader, other].map(&mut name);
                    let why =
                        format!("{reader} read {old} from key {key}, which {other} overwrote with {new}");
                    (rel::RW, why, format!("{old} was written before {new}"))
                }
            }
            Choice::Write { one, other, .. } => {
                let [first, second] = if is_first { [one, other] } else { [other, one] };
                let [old, new] = [first, second].map(|writer| written(writer).unwrap_or_default());
                let [first, second] = [first, second].map(&mut name);
                let why = format!("{second} wrote {new} to key {key} after {first} had written {old}");
                (rel::WW, why, "one of them has to see what the other wrote".to_owned())
            }
        };
        let reasons = refutation.and_then(|refutation| self.since(refutation, evidence, depth + 1));
        (label, reasons.map_or_else(|| why.clone(), |reasons| format!("{why} ({order}, as {reasons})")))
    }

    /// Explains why an alternative is impossible.
    fn since(&self, refutation: &Refutation, evidence: &mut Evidence, depth: usize) -> Option<String> {
        if depth > MAX_DEPTH {
            return None;
        }
        match refutation {
            Refutation::Initial => None,
            Refutation::Cycle(_) => {
                let steps = self.hops(refutation).into_iter();
                let steps: Vec<_> = steps.map(|hop| self.of_hop(hop, evidence, depth).1).collect();
                Some(format::list(&steps, "and"))
            }
            Refutation::Conflict(conflict) => {
                let mut steps = conflict.refutations.iter().flat_map(|refutation| self.hops(refutation));
                let first = steps.next()?;
                let mut names = vec![self.name(first.from, evidence), self.name(first.to, evidence)];
                names.extend(steps.map(|hop| self.name(hop.to, evidence)));
                names.compact_sort();
                names.dedup();
                Some(format!("otherwise there is no order of {}", format::list(&names, "and")))
            }
        }
    }
}
