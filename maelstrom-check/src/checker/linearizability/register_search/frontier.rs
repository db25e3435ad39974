//! Finds what a counterexample shows: the first call that is not linearizable, and the values that are possible before it.

use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use super::{
    Call, End, Exhausted, Frontier, MAX_ENDS, Problem, State,
    bounds::{Bounds, Effort},
    configuration::Configuration,
    sources,
    sweep::{Layer, Sweep},
    window::{Window, each},
};
use crate::checker::compact::CompactSort;

/// The effort levels that are tried in turn to determine which values are possible.
const EFFORTS: [Effort; 5] = [Effort(2), Effort(3), Effort(4), Effort(5), Effort(6)];

/// Returns the frontier before the call at `prefix`, which is not linearizable, using only the necessary conditions in `sources`.
pub(super) fn without_search(problem: Problem<'_>, prefix: usize) -> Frontier {
    let misfit = problem.access(problem.calls.ok[prefix]);

    let mut states = sources::possible_values(problem, prefix);
    states.retain(|value| misfit.apply(*value).is_none());
    Frontier { prefix, states, ends: Vec::new() }
}

/// Returns the frontier for calls that are known not to be linearizable. If the budget runs out, the frontier is less precise: an
/// earlier call may not be linearizable either, and some of its `states` may be impossible. Those in `ends` are always possible.
pub(super) fn search(bounds: &mut Bounds<'_>) -> Frontier {
    while bounds.refuted != Some(bounds.found.last.prefix) && bounds.tighten().is_ok() {}

    let prefix = bounds.refuted.expect("the calls are refuted");
    let mut frontier = without_search(bounds.sweep.window.problem, prefix);
    if bounds.found.last.prefix == prefix {
        narrow(bounds, &mut frontier).ok();
    }
    frontier
}

/// Tries to decide each value of a frontier: either finds an order that leads to it, or removes it as impossible.
fn narrow(bounds: &mut Bounds<'_>, frontier: &mut Frontier) -> Result<(), Exhausted> {
    let prefix = frontier.prefix;
    let mut certain = values_after(&bounds.found.last, &mut bounds.sweep, &mut frontier.ends)?;

    for effort in EFFORTS {
        if frontier.states.len() == certain.len() {
            break;
        }

        bounds.relax(prefix, effort)?;
        let possible = values_after(&bounds.relaxed.last, &mut bounds.sweep, &mut Vec::new())?;
        frontier.states.retain(|value| possible.contains(value));

        let attempt = bounds.attempt(prefix, prefix, effort)?;
        if attempt.last.prefix == prefix {
            certain.extend(values_after(&attempt.last, &mut bounds.sweep, &mut frontier.ends)?);
        }
    }
    Ok(())
}

/// Returns the values that can follow a layer without the due call. Adds examples to `ends`, one for each value.
fn values_after(
    layer: &Layer,
    sweep: &mut Sweep<'_>,
    ends: &mut Vec<End>,
) -> Result<BTreeSet<State>, Exhausted> {
    sweep.window.seek(layer.prefix);
    let mut values = BTreeSet::new();

    for configuration in layer.configurations.iter() {
        let paths = Paths::new(&sweep.window, configuration);

        for &value in paths.last_call.keys() {
            if values.insert(value) && ends.len() < MAX_ENDS && ends.iter().all(|end| end.state != value) {
                ends.push(paths.end(value));
            }
        }

        sweep.budget.try_spend(sweep.window.indeterminate.len() as u64 + 10 * paths.next.len() as u64)?;
    }
    Ok(values)
}

/// The values to which calls other than the due one lead from a configuration.
struct Paths<'p> {
    problem: Problem<'p>,
    /// The calls that are not linearized. Those that succeeded come first.
    next: Vec<Call>,
    /// For each value, the call that writes it. The configuration's own value needs none.
    last_call: BTreeMap<State, Option<Call>>,
}

impl<'p> Paths<'p> {
    fn new(window: &Window<'p>, from: &Configuration) -> Self {
        let problem = window.problem;
        let next = not_linearized(window, from);

        let mut by_expected: BTreeMap<Option<State>, Vec<Call>> = BTreeMap::new();
        for call in next.iter().filter(|call| call.invoked != window.call(window.due()).invoked) {
            by_expected.entry(problem.access(*call).expected()).or_default().push(*call);
        }

        // No path comes to a value twice, so none uses a call twice.
        let mut last_call = BTreeMap::new();
        last_call.insert(from.value, None);

        let mut left = vec![None, Some(from.value)];
        while let Some(expected) = left.pop() {
            for call in by_expected.remove(&expected).unwrap_or_default() {
                let Some(value) = problem.access(call).result() else { continue };
                if let Entry::Vacant(entry) = last_call.entry(value) {
                    entry.insert(Some(call));
                    left.push(Some(value));
                }
            }
        }
        Self { problem, next, last_call }
    }

    /// Returns a value with the calls that are left after the path to it, and after the reads along that path.
    fn end(&self, value: State) -> End {
        let mut taken = BTreeSet::new();
        let mut passed = BTreeSet::new();

        let mut before = Some(value);
        while let Some(value) = before {
            let call = self.last_call[&value];
            passed.insert(value);
            taken.extend(call.map(|call| call.invoked));
            before = call.and_then(|call| self.problem.access(call).expected());
        }

        let is_left = |call: &&Call| {
            let access = self.problem.access(**call);
            let is_read_on_path =
                access.is_read() && passed.iter().any(|value| access.apply(*value).is_some());
            !is_read_on_path && !taken.contains(&call.invoked)
        };
        End { state: value, next: self.next.iter().filter(is_left).copied().collect() }
    }
}

fn not_linearized(window: &Window<'_>, configuration: &Configuration) -> Vec<Call> {
    let ok = each(configuration.owed | configuration.available);
    let mut ok: Vec<Call> = ok.map(|slot| window.call(slot)).collect();
    ok.compact_sort_by_key(|call| call.completed);

    let unused = window.indeterminate.iter().enumerate();
    let unused =
        unused.filter(|(number, call)| call.invoked < window.now() && !configuration.used.has(*number));
    let mut unused: Vec<Call> = unused.map(|(_, call)| *call).collect();
    unused.compact_sort_by_key(|call| call.invoked);

    [ok, unused].concat()
}
