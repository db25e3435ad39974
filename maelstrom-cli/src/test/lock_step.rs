//! Checks whether a program can be simulated in lock step, and tells the user if it can't.

use std::io;

use maelstrom_workbench::__private::{ProgramKind, harmless, probe};

use crate::arguments::{NodeCommand, Test};

/// Something that only a program in lock step can do.
#[derive(Clone, Copy)]
pub(crate) struct Feature {
    name: &'static str,
    /// The advice for a program that does not support lock step.
    instead: &'static str,
}

const SIMULATE: Feature =
    Feature { name: "--simulate", instead: "leave the option out to test it with processes in real time" };
const CLOCK: Feature = Feature {
    name: "--nemesis clock",
    instead: "use `--nemesis pause` without --simulate to test it with processes in real time",
};
pub(super) const FIND: Feature =
    Feature { name: "--find", instead: "use `--seeds 0..20` instead to try many runs in real time" };
pub(super) const EVERY_ORDER: Feature = Feature {
    name: "--every-order",
    instead: "use `--seeds 0..20 --nemesis reorder` instead to try many orders in real time",
};
pub(super) const IN_ORDER: Feature = Feature {
    name: "--in-order",
    instead: "use `--schedule` instead to repeat the operations and faults of a run in real time",
};
pub(crate) const STEP: Feature = Feature {
    name: "`step`",
    instead: "use `test --shrink` instead, and follow the messages of a failure in its report",
};

/// Fails if the program is found not to support lock step. One that is missing or broken passes: the run
/// reports that better, with all of the program's stderr.
pub(crate) fn require(command: &NodeCommand, feature: Feature) -> io::Result<()> {
    let Feature { name, instead } = feature;
    let needs = format!("{name} needs a program built on `maelstrom::run`");

    let bin = &command.path;

    let refusal = match kind(command) {
        ProgramKind::LockStep | ProgramKind::Broken => return Ok(()),
        ProgramKind::Ordinary => format!("{needs}, which {} is not: {instead}", bin.display()),
        ProgramKind::Unclear(what) => {
            let what = harmless(&what);
            format!("{needs} (for any other, {instead}), and {} can't be simulated: {what}", bin.display())
        }
    };
    Err(io::Error::other(refusal))
}

pub(super) fn require_for(test: &Test, feature: Feature) -> io::Result<()> {
    test.commands().try_for_each(|command| require(&command, feature))
}

/// Returns the feature of a simulated test that needs lock step: the fault `clock` if the test has it, and otherwise `--simulate`.
pub(super) fn of_simulation(test: &Test) -> Feature {
    let mut faults = test.options.nemesis.last().into_iter().flat_map(|list| list.split([',', '=', ':']));
    if faults.any(|name| name.trim() == "clock") { CLOCK } else { SIMULATE }
}

/// Returns the test with `--simulate`, unless a program needs real time. Fails if one does and the option
/// was given.
pub(crate) fn simulated_if_possible(test: &Test) -> io::Result<Test> {
    if test.simulate {
        require_for(test, of_simulation(test))?;
        return Ok(test.clone());
    }

    let needs_real_time = |command| matches!(kind(&command), ProgramKind::Ordinary | ProgramKind::Unclear(_));
    let simulate = !test.commands().any(needs_real_time);
    Ok(Test { simulate, ..test.clone() })
}

fn kind(command: &NodeCommand) -> ProgramKind {
    command.find().and_then(|program| probe(&program, &command.arguments)).unwrap_or(ProgramKind::Broken)
}
