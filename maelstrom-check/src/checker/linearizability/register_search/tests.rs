//! Compares each stage by itself with an enumeration of all orders. Through the public checker, histories this small would
//! never get beyond the general search.

use std::collections::{BTreeSet, HashSet};

use test_support::random::Stream;

use super::{
    moves::Excess,
    sweep::{Sweep, Trail},
    window::Window,
    *,
};
use crate::checker::linearizability::specification::Numbers;

/// The calls on a register, with what the enumeration says of them.
struct Case {
    calls: Calls,
    accesses: Numbers<Access>,
    value_count: usize,
    /// The longest prefix of the successful calls that is linearizable.
    prefix: usize,
    /// The values that are possible after it.
    values: BTreeSet<State>,
}

impl Case {
    /// Draws calls on a register that now and then changes its value by itself. Most cases are short and crowded. Some are
    /// long enough for sweeps to go back, with about as many time-outs and errors.
    fn draw(random: &mut Stream) -> Self {
        let is_long = random.below(20) == 0;
        let (most_calls, most_clients, one_in) = if is_long { (100, 5, 100) } else { (18, 7, 10) };

        let count = 2 + random.index(most_calls - 1);
        let clients = 2 + random.index(most_clients - 1);
        let value_count = 2 + random.index(5);
        let (timeouts, errors, cas) = (random.below(6), random.below(5), 1 + random.below(4));
        let refusals = 3 * random.below(3);
        let draw = |random: &mut Stream| State::try_from(random.index(value_count)).unwrap();

        let (mut calls, mut accesses) = (Calls::default(), Numbers::default());
        let mut in_flight: Vec<Option<(usize, Option<Access>)>> = vec![None; clients];
        let (mut value, mut position) = (0, 0);
        while calls.len() < count {
            let client = &mut in_flight[random.index(clients)];
            position += 1;

            match client.take() {
                None => *client = Some((position, None)),
                Some((invoked, None)) => {
                    if random.below(one_in) < errors {
                        value = draw(random);
                    }
                    let other = draw(random);
                    let access = match random.below(3 + cas + refusals) {
                        0 if value == INITIAL => Access::Missing,
                        0 | 1 => Access::Read(value),
                        2 => Access::Write(other),
                        drawn if drawn < 3 + cas || other == value => Access::Cas(value, other),
                        _ => Access::Differs(other),
                    };
                    value = access.result().unwrap_or(value);
                    *client = Some((invoked, Some(access)));
                }
                Some((invoked, Some(access))) => {
                    let effect = accesses.number(access);
                    if random.below(one_in) < timeouts {
                        calls.indeterminate.push(Call { effect, invoked, completed: usize::MAX });
                    } else {
                        calls.ok.push(Call { effect, invoked, completed: position });
                    }
                }
            }
        }
        calls.indeterminate.sort_by_key(|call| call.invoked);

        let mut case = Self { calls, accesses, value_count, prefix: 0, values: BTreeSet::new() };
        case.enumerate();
        case
    }

    /// Visits each set of calls that a legal order has, with each value that it can end with.
    fn enumerate(&mut self) {
        let all: Vec<Call> = self.calls.ok.iter().chain(&self.calls.indeterminate).copied().collect();
        let mut seen = HashSet::new();
        let mut left = vec![(0_u128, 0)];

        while let Some((taken, value)) = left.pop() {
            let prefix = self.calls.ok.len().min(taken.trailing_ones() as usize);
            if prefix > self.prefix {
                self.prefix = prefix;
                self.values.clear();
            }
            if prefix == self.prefix {
                self.values.insert(value);
            }

            let Some(due) = self.calls.ok.get(prefix) else { return };
            for (number, call) in all.iter().enumerate() {
                let next = match self.accesses.get(call.effect) {
                    Access::Read(read) if read == value => value,
                    Access::Write(new) => new,
                    Access::Cas(expected, new) if expected == value => new,
                    Access::Missing if value == 0 => value,
                    Access::Differs(other) if other != value => value,
                    Access::Read(_) | Access::Cas(..) | Access::Missing | Access::Differs(_) => continue,
                };
                let may_come = taken >> number & 1 == 0 && call.invoked < due.completed;
                if may_come && seen.insert((taken | 1 << number, next)) {
                    left.push((taken | 1 << number, next));
                }
            }
        }
    }

    fn problem(&self) -> Problem<'_> {
        Problem { calls: &self.calls, accesses: self.accesses.items(), value_count: self.value_count }
    }

    fn is_linearizable(&self) -> bool {
        self.prefix == self.calls.ok.len()
    }

    /// Returns how far one sweep comes.
    fn sweep(&self, excess: Excess, width: usize) -> usize {
        let window = Window::new(self.problem()).unwrap();
        let mut trail = Trail::new(&window, excess);

        let mut sweep = Sweep { window, budget: Budget::default(), explored: 0 };
        assert!(sweep.extend(&mut trail, self.calls.ok.len(), width).is_ok());
        trail.last.prefix
    }

    fn describe(&self) -> String {
        let calls = self.calls.ok.iter().chain(&self.calls.indeterminate);
        let lines =
            calls.map(|it| format!("{:?} {}..{}", self.accesses.get(it.effect), it.invoked, it.completed));
        lines.collect::<Vec<_>>().join("\n")
    }
}

/// Returns random cases, of which at least a fifth is linearizable and a fifth is not.
fn cases(seed: u64) -> impl Iterator<Item = Case> {
    let count = test_support::histories::count_or(10_000);
    let mut random = Stream::new(seed, "calls");
    let mut found = [0; 2];

    (1..=count).map(move |number| {
        let case = Case::draw(&mut random);
        found[usize::from(case.is_linearizable())] += 1;
        assert!(number < count || found.iter().all(|found| *found > count / 5), "{found:?}");
        case
    })
}

#[test]
fn the_necessary_conditions_refute_nothing_that_has_an_order() {
    let mut refutations = 0;

    for case in cases(1) {
        if let Some(refuted) = sources::first_without_source(case.problem()) {
            assert!(refuted >= case.prefix, "{}", case.describe());
            refutations += 1;
        }
        if !case.is_linearizable() {
            let frontier = frontier::without_search(case.problem(), case.prefix);
            assert!(frontier.states.is_superset(&case.values), "{}", case.describe());
        }
    }
    assert!(refutations > 500, "{refutations}");
}

#[test]
fn narrow_sweeps_bound_the_longest_prefix_and_wide_ones_find_it() {
    let (mut too_short, mut too_long) = (0, 0);

    for case in cases(2) {
        for width in [1, 2] {
            let (dropped, merged) = (case.sweep(Excess::Drop, width), case.sweep(Excess::Merge, width));
            assert!((dropped..=merged).contains(&case.prefix), "{}", case.describe());
            too_short += usize::from(dropped < case.prefix);
            too_long += usize::from(merged > case.prefix);
        }
        assert_eq!(case.sweep(Excess::Drop, 100_000), case.prefix, "{}", case.describe());
    }
    assert!(too_short > 0 && too_long > 0, "{too_short}, {too_long}");
}

#[test]
fn the_first_call_without_an_order_is_found_with_the_values_before_it() {
    for case in cases(3) {
        let refuted = sources::first_without_source(case.problem());

        match by_sweeps(case.problem(), refuted, &mut Budget::default()).unwrap() {
            Outcome::Linearizable => assert!(case.is_linearizable(), "{}", case.describe()),
            Outcome::NotLinearizable(Frontier { prefix, states, ends }) => {
                assert_eq!((prefix, &states), (case.prefix, &case.values), "{}", case.describe());
                assert_eq!(
                    ends.iter().map(|end| end.state).collect::<BTreeSet<_>>(),
                    states,
                    "{}",
                    case.describe()
                );
            }
            Outcome::Exhausted { .. } => panic!("unknown: {}", case.describe()),
        }
    }
}
