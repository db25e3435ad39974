//! The calls that are in flight when a successful call completes, by the values that they expect and write.

use std::{iter, ops::Range};

use super::{Access, Call, INITIAL, Problem, State};
use crate::checker::compact::CompactSort;

/// A set of successful calls in flight. Each has a bit, its slot, which another call gets after its completion.
pub(super) type Slots = u128;

const SLOTS: usize = Slots::BITS as usize;

/// Indeterminate calls with the same effect: a range of [`Window::indeterminate`].
pub(super) type Group = Range<usize>;

/// The calls that can be linearized after a prefix of the successful ones. It moves forwards and backwards.
pub(super) struct Window<'p> {
    pub(super) problem: Problem<'p>,
    /// How many successful calls have completed. The next one is *due*.
    pub(super) prefix: usize,
    /// The successful calls by invocation, and how many of them were invoked before the due one completed.
    by_invocation: Vec<usize>,
    invoked: usize,
    slot_of_call: Vec<usize>,
    call_in_slot: [usize; SLOTS],
    pub(super) in_flight: Slots,
    /// The calls that change nothing.
    pub(super) reads: Slots,
    /// The subset of `reads` that saw any value but a given one.
    differing: Slots,
    pub(super) writes: Slots,
    of_value: Vec<OfValue>,
    /// The indeterminate calls, by effect and then by invocation.
    pub(super) indeterminate: Vec<Call>,
    /// The groups of the indeterminate calls, ordered by their first invocation.
    pub(super) groups: Vec<Group>,
}

/// The calls that expect or write one value.
#[derive(Clone, Default)]
pub(super) struct OfValue {
    reads: Slots,
    /// The refusals that have seen any value but this one.
    differing: Slots,
    pub(super) writes: Slots,
    pub(super) indeterminate_writes: Group,
    pub(super) cas_to: Cas,
    pub(super) cas_from: Cas,
    /// Whether any call in the history requires the register to have this value.
    pub(super) is_expected: bool,
}

/// The cas calls from one value, or to one value.
#[derive(Clone, Default)]
pub(super) struct Cas {
    pub(super) ok: Slots,
    /// The groups of indeterminate calls, ordered by their first invocation, which may be in the future.
    pub(super) indeterminate: Vec<Group>,
}

/// Returns the slots in a set.
pub(super) fn each(mut slots: Slots) -> impl Iterator<Item = usize> {
    iter::from_fn(move || {
        let slot = (slots != 0).then(|| slots.trailing_zeros() as usize)?;
        slots &= slots - 1;
        Some(slot)
    })
}

impl<'p> Window<'p> {
    /// Creates the window in which no call has completed. Returns `None` if more successful calls overlap than there are slots.
    pub(super) fn new(problem: Problem<'p>) -> Option<Self> {
        let ok = &problem.calls.ok;
        let mut by_invocation: Vec<usize> = (0..ok.len()).collect();
        by_invocation.compact_sort_by_key(|&call| ok[call].invoked);

        let mut window = Self {
            problem,
            prefix: 0,
            slot_of_call: assign_slots(ok, &by_invocation)?,
            by_invocation,
            invoked: 0,
            call_in_slot: [0; SLOTS],
            in_flight: 0,
            reads: 0,
            differing: 0,
            writes: 0,
            of_value: vec![OfValue::default(); problem.value_count],
            indeterminate: problem.calls.indeterminate.clone(),
            groups: Vec::new(),
        };
        for call in ok.iter().chain(&problem.calls.indeterminate) {
            if let Some(value) = problem.access(*call).expected() {
                window.of_value[value as usize].is_expected = true;
            }
        }
        window.group_indeterminate();
        window.admit();
        Some(window)
    }

    /// Returns the position at which the due call completes.
    pub(super) fn now(&self) -> usize {
        self.problem.calls.ok.get(self.prefix).map_or(usize::MAX, |call| call.completed)
    }

    pub(super) fn due(&self) -> usize {
        self.slot_of_call[self.prefix]
    }

    pub(super) fn call(&self, slot: usize) -> Call {
        self.problem.calls.ok[self.call_in_slot[slot]]
    }

    pub(super) fn of(&self, value: State) -> &OfValue {
        &self.of_value[value as usize]
    }

    /// Returns the calls that change nothing, and are legal where the register has this value.
    pub(super) fn reads_of(&self, value: State) -> Slots {
        let of_value = self.of(value);
        of_value.reads | self.differing & !of_value.differing
    }

    /// Moves on to the next completion. Returns the calls that were invoked in between.
    pub(super) fn advance(&mut self) -> Slots {
        self.toggle(self.prefix);
        self.prefix += 1;
        self.admit()
    }

    /// Moves to where `prefix` calls have completed.
    pub(super) fn seek(&mut self, prefix: usize) {
        while self.prefix < prefix {
            self.advance();
        }

        while self.prefix > prefix {
            self.prefix -= 1;
            while self.problem.calls.ok[self.by_invocation[self.invoked - 1]].invoked > self.now() {
                self.invoked -= 1;
                self.toggle(self.by_invocation[self.invoked]);
            }
            self.toggle(self.prefix);
        }
    }

    /// Adds the calls that were invoked by now, and returns them.
    fn admit(&mut self) -> Slots {
        let mut admitted = 0;

        while let Some(&call) = self.by_invocation.get(self.invoked)
            && self.problem.calls.ok[call].invoked < self.now()
        {
            self.invoked += 1;
            admitted |= self.toggle(call);
        }
        admitted
    }

    /// Adds a call that is not in flight, or removes one that is. Returns its slot as a set.
    fn toggle(&mut self, call: usize) -> Slots {
        let slot = self.slot_of_call[call];
        let bit = 1 << slot;
        self.call_in_slot[slot] = call;
        self.in_flight ^= bit;

        match self.problem.access(self.call(slot)) {
            Access::Write(value) => {
                self.writes ^= bit;
                self.of_value[value as usize].writes ^= bit;
            }
            Access::Cas(from, to) if from != to => {
                self.of_value[from as usize].cas_from.ok ^= bit;
                self.of_value[to as usize].cas_to.ok ^= bit;
            }
            Access::Read(value) | Access::Cas(value, _) => {
                self.reads ^= bit;
                self.of_value[value as usize].reads ^= bit;
            }
            Access::Missing => {
                self.reads ^= bit;
                self.of_value[INITIAL as usize].reads ^= bit;
            }
            Access::Differs(value) => {
                self.reads ^= bit;
                self.differing ^= bit;
                self.of_value[value as usize].differing ^= bit;
            }
        }
        bit
    }

    fn group_indeterminate(&mut self) {
        self.indeterminate.sort_by_key(|call| (call.effect, call.invoked));

        let mut groups: Vec<Group> = Vec::new();
        for calls in self.indeterminate.chunk_by(|one, other| one.effect == other.effect) {
            let start = groups.last().map_or(0, |group| group.end);
            groups.push(start..start + calls.len());
        }
        groups.sort_by_key(|group| self.indeterminate[group.start].invoked);
        self.groups.clone_from(&groups);

        for group in groups {
            match self.problem.access(self.indeterminate[group.start]) {
                Access::Write(value) => self.of_value[value as usize].indeterminate_writes = group,
                Access::Cas(from, to) if from != to => {
                    self.of_value[from as usize].cas_from.indeterminate.push(group.clone());
                    self.of_value[to as usize].cas_to.indeterminate.push(group);
                }
                // These calls change nothing, and need not have taken effect.
                Access::Read(_) | Access::Cas(..) | Access::Missing | Access::Differs(_) => {}
            }
        }
    }
}

/// Returns a slot for each call, such that calls that overlap have different ones.
fn assign_slots(ok: &[Call], by_invocation: &[usize]) -> Option<Vec<usize>> {
    let mut slots = vec![0; ok.len()];
    let mut free = Slots::MAX;
    let mut completed = 0;

    for &call in by_invocation {
        while ok[completed].completed < ok[call].invoked {
            free |= 1 << slots[completed];
            completed += 1;
        }
        slots[call] = each(free).next()?;
        free &= !(1 << slots[call]);
    }
    Some(slots)
}
