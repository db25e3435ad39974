//! The tests of the node. It has no clients, so properties check it.

use std::time::Duration;

use maelstrom_workbench::{Simulation, nemesis::Nemesis};

use super::Member;
use crate::Identities;

/// `TurnUndead` "indicates that the receiver is considered down by the sender".
pub const EXPELLED_ONLY_IF_DOWN: &str = "a member is expelled only if another has declared it down";

/// Telling a member that it is down is an answer to its probes and gossip, of which there are a few in a second.
pub const NO_FLOOD: &str = "no member sends more than 20 `TurnUndead` in a second";

/// Three members for half a minute. A search adds no delays, so a failure needs only the faults that the test names.
pub fn cluster(identities: Identities) -> Simulation<Member> {
    Simulation::<Member>::without_model()
        .config(move |_| identities)
        .nodes(3)
        .latency(Duration::from_millis(5))
        .max_delay(Duration::ZERO)
        .time_limit(Duration::from_secs(30))
}

/// Members lose some messages.
pub fn expulsions() -> Simulation<Member> {
    cluster(Identities::Fixed).nemesis(Nemesis::loss()).always(EXPELLED_ONLY_IF_DOWN, |members| {
        let mut expelled = members.iter().filter(|member| member.is_defunct());
        expelled.all(|member| members.iter().any(|other| other.has_declared_down(member.id())))
    })
}

/// Members are partitioned, and then have ten seconds to calm down.
pub fn floods(identities: Identities) -> Simulation<Member> {
    cluster(identities)
        .nemesis(Nemesis::partitions())
        .eventually(NO_FLOOD, |members| members.iter().all(|member| member.turn_undead_per_s() <= 20))
}
