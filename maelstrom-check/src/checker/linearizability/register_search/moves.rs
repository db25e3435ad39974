//! The ways to linearize the call that is due.
//!
//! Nothing is linearized before it has to be. No order is lost by that, for these reasons:
//!
//! 1. In a legal order, let each call take effect as late as it can: just before it or a later call in the order completes.
//!    Then calls take effect in bursts, each of which ends with the call that is due.
//! 2. Cut the order before each write. This gives *chains*: a write, and the reads and cas that follow it. A chain needs
//!    nothing from the calls before it, and if a write follows it, later calls need nothing from it.
//! 3. So a whole chain within a burst can be left out until one of its calls is due. Then it is *hidden*: put just before
//!    the last write so far. That write is no earlier than the burst, and no call of the chain has completed, so each still
//!    takes effect between its invocation and its completion. A chain of indeterminate calls is left out for good.
//! 4. What remains of a burst is the *head* of a chain, up to the due call; and if that begins with a write, before it the
//!    *tail* of the previous chain. A hidden chain is a head up to the due call, and a tail after it.
//! 5. A read changes nothing, so it is linearized as soon as the register has its value.
//! 6. A refused cas is a read of any value but one, so it is linearized as soon as the register has another. If it is still owed
//!    when it is due, it reads the first other value: that of a write, or of a cas from the one that it excludes.
//!
//! Heads are found backwards from the due call, so an indeterminate call is only tried where its value is needed.

use std::collections::BTreeSet;

use super::{
    Budget, Call, Exhausted, State,
    configuration::Configuration,
    window::{Cas, Group, Slots, Window, each},
};
use crate::checker::compact::CompactCollect;

/// The steps of the budget that it takes to make a configuration.
const CONFIGURATION_COST: u64 = 3;

/// What happens to the configurations that exceed the capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Excess {
    /// The excess configurations are dropped. Each remaining one is the result of a legal order, so a prefix
    /// that is reached is linearizable.
    Drop,
    /// One configuration that dominates all the excess ones replaces them. No order is lost, so a prefix that is
    /// not reached is not linearizable.
    Merge,
}

/// Finds the configurations that follow those of one prefix.
pub(super) struct Moves<'w, 'p> {
    pub(super) window: &'w Window<'p>,
    pub(super) excess: Excess,
    /// The maximum number of heads or tails.
    pub(super) capacity: usize,
    /// The remaining steps, and the remaining bytes for the configurations in `following`.
    pub(super) budget: Budget,
    pub(super) following: &'w mut Vec<Configuration>,
}

/// The effect of the due call, which is the next to complete: the value that it needs, and the value that it leaves.
#[derive(Clone, Copy)]
struct Due {
    /// The value that the register must have before the call; `None` for a write, which accepts any value.
    expected: Option<State>,
    result: State,
}

/// The configurations that sequences of cas calls reach from one configuration.
struct Walk {
    found: Vec<Configuration>,
    /// Whether the capacity was exceeded, so that a merged configuration has to stand in for the rest.
    needs_merge: bool,
}

/// Where in the order calls are put.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    End,
    /// Just before the last write.
    Hidden,
}

#[derive(Clone, Copy)]
enum Direction {
    Forwards,
    Backwards,
}

/// A call that is not linearized yet.
#[derive(Clone, Copy)]
enum Choice {
    Ok { slot: usize },
    Indeterminate { number: usize },
}

impl Moves<'_, '_> {
    /// Adds the configurations in which the due call is linearized.
    pub(super) fn linearize_due(&mut self, from: &Configuration) -> Result<(), Exhausted> {
        let due = 1 << self.window.due();

        if from.owed & due == 0 {
            self.add(from.clone())?;
        }

        if (from.owed | from.available) & due == 0 {
            return Ok(());
        }

        let access = self.window.problem.access(self.window.call(self.window.due()));
        if let Some(result) = access.result() {
            return self.put_anywhere(from, Due { expected: access.expected(), result });
        }

        for value in self.next_values(from)? {
            self.put_anywhere(from, Due { expected: Some(value), result: value })?;
        }
        Ok(())
    }

    /// Returns the values other than the current one that a single call can give the register. They are the candidates for a
    /// refused cas that is not linearized yet, which can't have seen the current value.
    fn next_values(&mut self, from: &Configuration) -> Result<BTreeSet<State>, Exhausted> {
        let window = self.window;
        self.budget.try_spend(1 + window.groups.len() as u64)?;

        let ok = each(from.available).map(|slot| Choice::Ok { slot });
        let indeterminate =
            window.groups.iter().filter_map(|group| self.first_unused(group.clone(), from, Place::End));

        let after = |choice| window.problem.access(self.call(choice)).apply(from.value);
        Ok(ok.chain(indeterminate).filter_map(after).filter(|value| *value != from.value).compact_collect())
    }

    fn put_anywhere(&mut self, from: &Configuration, due: Due) -> Result<(), Exhausted> {
        self.put_due(from, due, Place::End)?;

        if from.covered >> self.window.due() & 1 == 1 {
            self.put_due(from, due, Place::Hidden)?;
        }
        Ok(())
    }

    fn put_due(&mut self, from: &Configuration, due: Due, place: Place) -> Result<(), Exhausted> {
        let mut start = from.clone();
        start.take(self.window.due());
        self.visit(&mut start, due.result, place);

        let Some(expected) = due.expected else {
            return self.add_tails(start, from.value, due, place);
        };
        self.visit(&mut start, expected, place);

        let heads = self.walk(&start, Direction::Backwards, place)?;
        if heads.needs_merge {
            return self.add_tails(dominating(start, place), from.value, due, place);
        }

        for head in heads.found.into_iter().chain([start]) {
            if place == Place::End && head.value == from.value {
                self.add(Configuration { value: due.result, ..head.clone() })?;
            }
            if let Some(write) = self.write_of(head.value, &head, place) {
                self.add_tails(self.with(&head, write), from.value, due, place)?;
            }
        }
        Ok(())
    }

    /// Adds a head that begins with a write, with and without tails. `before` is the value at the end of the order.
    fn add_tails(
        &mut self,
        mut head: Configuration,
        before: State,
        due: Due,
        place: Place,
    ) -> Result<(), Exhausted> {
        let (start, after) = match place {
            Place::End => (before, due.result),
            Place::Hidden => (due.result, before),
        };
        head.value = start;

        // A write comes after the tail, so all that a tail can be good for is to linearize reads and cas that are owed.
        let mut tails = Vec::new();
        if head.owed & !self.window.writes & eligible(&head, place) != 0 {
            let walk = self.walk(&head, Direction::Forwards, place)?;
            tails = if walk.needs_merge { vec![dominating(head.clone(), place)] } else { walk.found };
            tails.retain(|tail| tail.owed != head.owed);
        }

        for mut configuration in tails.into_iter().chain([head]) {
            configuration.value = after;
            if place == Place::End {
                configuration.cover(self.window);
            }
            self.add(configuration)?;
        }
        Ok(())
    }

    fn add(&mut self, configuration: Configuration) -> Result<(), Exhausted> {
        self.budget.bytes = self.budget.bytes.checked_sub(configuration.bytes()).ok_or(Exhausted)?;
        self.following.push(configuration);
        self.budget.try_spend(CONFIGURATION_COST)
    }

    /// Returns the configurations that sequences of cas calls reach from `start`, the short sequences first. All these calls take
    /// effect at one moment, so it does not matter that the head of a chain is built backwards.
    fn walk(&mut self, start: &Configuration, direction: Direction, place: Place) -> Result<Walk, Exhausted> {
        let mut found: Vec<Configuration> = Vec::new();
        let mut from = start.clone();

        for next in 0.. {
            let choices = self.choices(&from, direction, place);
            self.budget.try_spend(1 + choices.len() as u64)?;

            for choice in choices {
                let access = self.window.problem.access(self.call(choice));
                let value = match direction {
                    Direction::Forwards => access.result(),
                    Direction::Backwards => access.expected(),
                };
                let value = value.expect("a cas leads from one value to another");

                // An indeterminate call need not take effect, so skip it if only a write could follow it.
                let is_needed =
                    self.window.of(value).is_expected || from.owed & self.window.reads_of(value) != 0;
                if matches!(choice, Choice::Indeterminate { .. }) && !is_needed {
                    continue;
                }

                let mut reached = self.with(&from, choice);
                self.visit(&mut reached, value, place);
                self.budget.try_spend(CONFIGURATION_COST + reached.bytes() / 128 + found.len() as u64 / 2)?;

                if found.iter().chain([start]).any(|other| other.dominates(&reached)) {
                    continue;
                }
                if found.len() == self.capacity {
                    return Ok(Walk { found, needs_merge: self.excess == Excess::Merge });
                }
                found.push(reached);
            }

            let Some(reached) = found.get(next) else { break };
            from = reached.clone();
        }
        Ok(Walk { found, needs_merge: false })
    }

    /// Returns the cas calls that can be linearized next from a configuration, except those that another call can replace.
    fn choices(&self, from: &Configuration, direction: Direction, place: Place) -> Vec<Choice> {
        let of_value = self.window.of(from.value);
        let Cas { ok, indeterminate } = match direction {
            Direction::Forwards => &of_value.cas_from,
            Direction::Backwards => &of_value.cas_to,
        };
        let ok = ok & from.available & eligible(from, place);
        let until = self.until(from, place);

        let groups = indeterminate.iter();
        let groups = groups.take_while(|group| self.window.indeterminate[group.start].invoked < until);
        let indeterminate = groups.filter_map(|group| self.first_unused(group.clone(), from, place));

        let choices = each(ok).map(|slot| Choice::Ok { slot }).chain(indeterminate);
        choices.filter(|choice| !each(ok).any(|slot| self.replaces(slot, *choice, from))).collect()
    }

    /// Whether the cas in `slot` can be linearized instead of `other`. It can if both have the same effect, `other` can be
    /// delayed at least as long, and `other` may be left out whenever this cas may. Any order that takes `other` here can then
    /// swap the two.
    ///
    /// The order may have this cas in a hidden chain, for which the other cas was invoked too late. But all calls of that
    /// chain are in flight, so it can be here instead: this cas and the rest of the chain, then the chain's beginning and
    /// the other cas.
    fn replaces(&self, slot: usize, other: Choice, from: &Configuration) -> bool {
        let (this, that) = (self.window.call(slot), self.call(other));
        let is_owed = |slot: usize| from.owed >> slot & 1 == 1;

        let is_more_urgent = match other {
            Choice::Ok { slot: other } => {
                this.completed < that.completed && (is_owed(slot) || !is_owed(other))
            }
            Choice::Indeterminate { .. } => true,
        };
        this.effect == that.effect && is_more_urgent
    }

    /// Returns the write of a value that completes first. After this move all writes that it could take are covered, so
    /// they differ only in how long they stay available.
    fn write_of(&self, value: State, from: &Configuration, place: Place) -> Option<Choice> {
        let of_value = self.window.of(value);
        let ok = each(of_value.writes & from.available & eligible(from, place));

        match ok.min_by_key(|slot| self.window.call(*slot).completed) {
            Some(slot) => Some(Choice::Ok { slot }),
            None => self.first_unused(of_value.indeterminate_writes.clone(), from, place),
        }
    }

    /// Returns the first unused call in a group of equal indeterminate calls, if it was invoked in time for `place`. Such calls
    /// never complete, so they are interchangeable.
    fn first_unused(&self, group: Group, from: &Configuration, place: Place) -> Option<Choice> {
        let number = from.used.first_unused(group)?;
        let is_invoked = self.window.indeterminate[number].invoked < self.until(from, place);

        is_invoked.then_some(Choice::Indeterminate { number })
    }

    /// Returns the position before which a call has to be invoked to be put at a place.
    fn until(&self, from: &Configuration, place: Place) -> usize {
        match place {
            Place::End => self.window.now(),
            Place::Hidden => from.written_at,
        }
    }

    fn call(&self, choice: Choice) -> Call {
        match choice {
            Choice::Ok { slot } => self.window.call(slot),
            Choice::Indeterminate { number } => self.window.indeterminate[number],
        }
    }

    /// Returns a configuration with one more call linearized.
    fn with(&self, from: &Configuration, choice: Choice) -> Configuration {
        let mut configuration = from.clone();

        match choice {
            Choice::Ok { slot } => configuration.take(slot),
            Choice::Indeterminate { number } => configuration.used.insert(number),
        }
        configuration
    }

    /// Gives the register a value at a place, and linearizes the reads of it that can be there.
    fn visit(&self, configuration: &mut Configuration, value: State, place: Place) {
        configuration.value = value;
        configuration.owed &= !(self.window.reads_of(value) & eligible(configuration, place));
    }
}

/// Returns the successful calls that were invoked in time to be put at a place.
fn eligible(from: &Configuration, place: Place) -> Slots {
    match place {
        Place::End => Slots::MAX,
        Place::Hidden => from.covered,
    }
}

/// Returns a configuration that dominates every result of linearizing more calls at `place`: none of those calls is required any
/// more, and all remain available.
fn dominating(mut configuration: Configuration, place: Place) -> Configuration {
    configuration.owed &= !eligible(&configuration, place);
    configuration
}
