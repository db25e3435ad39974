//! Three protocols as their papers describe them, each with mistakes that are common in its implementations.

mod chain;
mod paxos;
mod viewstamped;

use maelstrom::{Context, Node, NodeId};
use maelstrom_workbench::nemesis::Nemesis;

use crate::{
    bug::{Bug, bug},
    reported::{faults, harmless, test},
};

pub(crate) fn bugs() -> Vec<Bug> {
    vec![
        // Without copies, it takes a promise that is late itself.
        bug("Multi-Paxos: counts old promises", &faults(), &harmless(), |wrong| {
            test::<paxos::Paxos>(wrong.then_some(paxos::Mistake::CountsOldPromises))
        }),
        of_paxos("Multi-Paxos: counts old acceptances, five nodes", 5, paxos::Mistake::CountsOldAcceptances),
        of_paxos("Multi-Paxos: accepts without promising", 3, paxos::Mistake::AcceptsWithoutPromising),
        of_paxos("Multi-Paxos: prefers its own values", 3, paxos::Mistake::PrefersOwnValues),
        of_paxos("Multi-Paxos: forgets promises", 3, paxos::Mistake::ForgetsPromises),
        of_paxos("Multi-Paxos: forgets the ballots of values", 3, paxos::Mistake::ForgetsBallots),
        of_paxos("Multi-Paxos: closes gaps", 3, paxos::Mistake::ClosesGaps),
        of_paxos("Multi-Paxos: counts promises twice, five nodes", 5, paxos::Mistake::CountsTwice),
        of_paxos("Multi-Paxos: counts old promises, five nodes", 5, paxos::Mistake::CountsOldPromises),
        of_viewstamped("VR: takes the longest log", viewstamped::Mistake::TakesLongestLog),
        of_viewstamped("VR: prepares during a view change", viewstamped::Mistake::PreparesDuringChange),
        of_viewstamped("VR: keeps its log in a missed view", viewstamped::Mistake::KeepsLog),
        of_viewstamped("VR: starts a view twice", viewstamped::Mistake::StartsTwice),
        of_chain("chain: the tail reads alone", chain::Mistake::TailReadsAlone),
        of_chain("chain: counts as a member before the transfer", chain::Mistake::SkipsTransfer),
        of_chain("chain: takes updates of old chains", chain::Mistake::TakesOldUpdates),
        of_chain("chain: rejoins with its history", chain::Mistake::RejoinsWithHistory),
    ]
}

fn of_paxos(name: &'static str, nodes: usize, mistake: paxos::Mistake) -> Bug {
    bug(name, &faults(), &survives(), |wrong| test::<paxos::Paxos>(wrong.then_some(mistake)).nodes(nodes))
}

/// These replicas have no disk and no recovery, so they are not killed.
fn of_viewstamped(name: &'static str, mistake: viewstamped::Mistake) -> Bug {
    let faults = [Nemesis::partitions()];
    bug(name, &faults, &survives(), |wrong| test::<viewstamped::Replica>(wrong.then_some(mistake)))
}

fn of_chain(name: &'static str, mistake: chain::Mistake) -> Bug {
    bug(name, &faults(), &survives(), |wrong| test::<chain::Server>(wrong.then_some(mistake)))
}

/// No node forwards a client's request, so none is executed twice.
fn survives() -> Vec<Nemesis> {
    [harmless(), vec![Nemesis::duplication()]].concat()
}

fn majority<N: Node>(ctx: &Context<N>) -> usize {
    ctx.node_ids().len() / 2 + 1
}

fn place_of(node: &NodeId, nodes: &[NodeId]) -> Option<usize> {
    nodes.iter().position(|other| other == node)
}
