//! The faults of `--nemesis` and `--survives`, and whether they fit the cluster.
//!
//! A version that no fault uses is an error rather than a warning. A script sees only the exit code, and would not
//! notice that no upgrade was tested.

use std::time::Duration;

use maelstrom_workbench::{
    __private::{Lack, Unfit, check_fitness},
    cluster::{Layout, role_of},
    nemesis::{FaultKind, Nemesis, NodeChange},
};

use super::{ArgErrors, Test, plan::seconds};

/// The interval with which `--nemesis` names a fault that the test has, but that this run does not inject.
pub(super) const NEVER: &str = "never";

/// A list of faults.
#[derive(Clone, Default)]
pub(crate) struct Faults {
    /// The faults that happen.
    pub(crate) active: Vec<Nemesis>,
    /// All faults that were named, including those with the interval `never`. Only their kinds and roles are
    /// set.
    pub(crate) named: Vec<Nemesis>,
}

impl Faults {
    /// Parses `partition,kill:store=5`: faults, some aimed at a role, some with an interval in seconds.
    pub(super) fn parse(
        option: &str,
        list: Option<&str>,
        test: &Test,
        default_interval_s: f64,
        errors: &mut ArgErrors,
    ) -> Self {
        let options = &test.options;
        let mut targets = |option, text: &str| errors.check(option, text.parse()).unwrap_or_default();
        let kill_targets = targets("--kill-targets", &options.kill_targets);
        let pause_targets = targets("--pause-targets", &options.pause_targets);
        let partition_targets = targets("--partition-targets", &options.partition_targets);
        let probability =
            errors.number("--fault-probability", &options.fault_probability, 0.0..=1.0, "a number");

        let mut faults = Self::default();
        let words = list.unwrap_or_default().split(',').map(str::trim);
        for word in words.filter(|word| !word.is_empty()) {
            let (name, interval) =
                word.split_once('=').map_or((word, None), |(name, time)| (name, Some(time)));
            let Some(fault) = errors.check(option, parse_name(name)) else { continue };

            errors.check(option, check_mode(fault, test));
            if faults.named.contains(&fault) {
                errors.add(option, &format!("`{name}` is given twice"));
            }
            faults.named.push(fault);
            if interval == Some(NEVER) {
                continue;
            }

            let targets = match fault.kind() {
                FaultKind::Kill => kill_targets,
                FaultKind::Partition => partition_targets,
                _ => pause_targets,
            };
            let mut fault = fault.targets(targets).probability(probability);
            if options.fault_services {
                fault = fault.with_services();
            }

            let interval_s = interval.map_or(default_interval_s, |text| seconds(errors, option, text));
            faults.active.push(fault.interval(Duration::from_secs_f64(interval_s)));
        }
        faults
    }
}

/// Returns the last value of `--nemesis`, and warns if there are earlier ones. As with any option only the last counts, which
/// people do not expect of a list.
pub(super) fn last_list(lists: &[String]) -> Option<&str> {
    let (last, earlier) = lists.split_last()?;

    if !earlier.is_empty() {
        let all = lists.join(",");
        super::warnings::add(format!(
            "only the last --nemesis counts, `{last}`; for all of them write `--nemesis {all}`"
        ));
    }
    Some(last)
}

/// Returns the name of a fault without its interval: `kill`, `kill:store`.
pub(crate) fn name_of(fault: &Nemesis) -> String {
    let kind = fault.kind().name();
    fault.aimed_at().map_or_else(|| kind.to_owned(), |role| format!("{kind}:{role}"))
}

/// Checks that each fault can happen. `option` names them.
pub(super) fn check_possible(
    option: &str,
    faults: &[Nemesis],
    nodes: &[String],
    layout: &Layout,
    errors: &mut ArgErrors,
) {
    let Err(error) = check_fitness(nodes, layout, faults) else { return };

    let hint = match error {
        Unfit::Fault(_, Lack::Version) => ": add `--upgrade-to PROGRAM`, or `--upgrade-to ROLE=PROGRAM`",
        Unfit::Fault(_, Lack::SpareNodes) => ": add `--spare-nodes N`, or `--spare-nodes ROLE=N`",
        _ => "",
    };
    errors.add(option, &format!("{error}{hint}"));
}

/// Checks that a fault uses each version and each spare node. Otherwise a test would pass without them.
pub(super) fn check_used(faults: &[Nemesis], layout: &Layout, errors: &mut ArgErrors) {
    let mut check = |option, change: NodeChange, role: &str, unused: &str| {
        let can_hit = |fault: &Nemesis| {
            fault.kind() == FaultKind::Node(change) && fault.aimed_at().is_none_or(|aim| aim == role)
        };
        if !faults.iter().any(can_hit) {
            let is_aimed_elsewhere = faults.iter().any(|fault| fault.kind() == FaultKind::Node(change));
            let aim = if is_aimed_elsewhere { format!(":{role}") } else { String::new() };
            errors.add(option, &format!("{unused}: add `{}{aim}` to --nemesis", change.name()));
        }
    };

    for (role, versions) in layout.versions.iter().filter(|(_, versions)| versions.len() > 1) {
        check("--upgrade-to", NodeChange::Upgrade, role, &format!("no node would become {}", versions[1]));
    }

    let mut spares: Vec<&String> = layout.spare_nodes.iter().collect();
    spares.dedup_by_key(|node| role_of(node));
    for node in spares {
        check("--spare-nodes", NodeChange::Join, &role_of(node), &format!("{node} would never join"));
    }
}

/// Parses `kill` or `kill:store`.
fn parse_name(name: &str) -> Result<Nemesis, String> {
    let (kind, role) = name.split_once(':').map_or((name, None), |(kind, role)| (kind, Some(role)));
    let fault = Nemesis::new(kind.parse::<FaultKind>().map_err(|unknown| unknown.to_string())?);

    // `Nemesis` is `Copy`, so it can't own the name.
    Ok(role.map_or(fault, |role| fault.role(role.to_owned().leak())))
}

/// Checks that the way in which the test runs has this fault.
fn check_mode(fault: Nemesis, test: &Test) -> Result<(), String> {
    if fault.kind() == FaultKind::Clock && !test.simulate {
        return Err(
            "`clock` needs --simulate and a program built on `maelstrom::run`: for other programs, use `pause`"
                .to_owned(),
        );
    }

    if fault.kind() == Nemesis::time_jumps().kind() {
        return Err("`time-jump` does not work on programs: use `pause`, or test the node in a `Simulation`"
            .to_owned());
    }

    let is_beyond_maelstrom = matches!(fault.kind(), FaultKind::Node(_)) || fault.aimed_at().is_some();
    if is_beyond_maelstrom && test.options.checks.maelstrom_compat {
        return Err(format!("Maelstrom has no `{fault}`, so it can't be used with --maelstrom-compat"));
    }
    Ok(())
}
