//! The tests of the node. Its clients only write, so properties check it.

use std::time::Duration;

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

use super::Member;

/// Gossip goes on until every update has reached every member.
pub const ALL_UPDATES_ARRIVE: &str = "each member has the last version of each map";

/// The library's `ALGORITHM.md` says that a member which has all versions has "managed to fully replicate" the map.
pub const EQUAL_VERSIONS_ARE_EQUAL: &str =
    "a member that has the last version of a map has its keys and values";

/// Members set and delete a few keys. The library is made for UDP, and its `ALGORITHM.md` says that "deltas may not arrive in
/// order or be duplicated". Here only its own assertions can fail.
pub fn cluster() -> Simulation<Member> {
    Simulation::<Member>::without_model()
        .intercept(ClocksAndEntropy)
        .nodes(3)
        .load(|member, random| {
            let key = random.below(2).to_string();
            if random.below(2) == 0 {
                member.set(key, random.below(100)).into()
            } else {
                member.delete(key).into()
            }
        })
        .rate(10.0)
        .latency(Duration::from_millis(5))
        .time_limit(Duration::from_secs(5))
        .recovery_time(Duration::from_secs(2))
        .nemesis(Nemesis::partitions().interval(Duration::from_secs(1)))
        .survives([Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
        .sometimes(
            "an update has reached another member",
            |members| matches!(members, [member, owner, ..] if member.replica_of(owner).version > 1),
        )
}

/// Requires [`ALL_UPDATES_ARRIVE`].
pub fn progress() -> Simulation<Member> {
    cluster().eventually(ALL_UPDATES_ARRIVE, |members| {
        pairs(members)
            .all(|(member, owner)| member.replica_of(owner).version == owner.replica_of(owner).version)
    })
}

/// Requires [`EQUAL_VERSIONS_ARE_EQUAL`].
pub fn agreement() -> Simulation<Member> {
    cluster().always(EQUAL_VERSIONS_ARE_EQUAL, |members| {
        pairs(members).all(|(member, owner)| {
            let (replica, original) = (member.replica_of(owner), owner.replica_of(owner));
            replica.version != original.version || replica.values == original.values
        })
    })
}

fn pairs<'m>(members: &'m [&'m Member]) -> impl Iterator<Item = (&'m Member, &'m Member)> {
    members.iter().flat_map(|member| members.iter().map(|owner| (*member, *owner)))
}
