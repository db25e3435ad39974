//! Nodes that run tokio. This program runs itself in several roles: as a second process, and as a node.

#![allow(clippy::unwrap_used)]

mod differential;
mod failures;
mod faults;
mod generated;
mod hosted;
mod job;
mod mistakes;
mod processes;
mod refusals;
mod remotes;

fn main() {
    if let Some(role) =
        std::env::args().find_map(|argument| argument.strip_prefix("--role=").map(str::to_owned))
    {
        return processes::play(&role);
    }

    let subjects = [
        generated::trials,
        differential::trials,
        mistakes::trials,
        hosted::trials,
        failures::trials,
        faults::trials,
        remotes::trials,
        refusals::trials,
        processes::trials,
    ];
    test_support::run(subjects.iter().flat_map(|trials| trials()).collect());
}
