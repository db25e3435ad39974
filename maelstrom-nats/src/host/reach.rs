//! Evaluates a status poll at each of a host's NATS servers: which servers the host could use, and whether it
//! should leave its current one.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use maelstrom::NodeId;
use maelstrom_host::__private::Servers;

/// The servers and hosts that can be reached through one server.
#[derive(Clone, Default)]
pub(crate) struct Reach {
    /// The indices of this server, and of the servers that it has a route to.
    pub(crate) servers: BTreeSet<usize>,
    /// For each host, whether it [has a choice](Servers::has_choice).
    pub(crate) hosts: BTreeMap<NodeId, bool>,
}

/// The address of each server, and its reach if the host could connect.
pub(crate) struct Survey(pub(crate) Vec<(String, Option<Reach>)>);

impl Survey {
    pub(crate) fn servers(&self, node: &NodeId) -> Servers {
        let mut servers = Servers { given: self.0.len(), ..Servers::default() };

        for (address, reach) in &self.0 {
            match reach {
                None => servers.down.push(address.clone()),
                Some(reach) if self.is_cut_off(reach, node) => servers.cut_off.push(address.clone()),
                Some(_) => {}
            }
        }
        servers
    }

    /// Whether the host of `node` should move to another server, because the servers are partitioned. All hosts choose the same
    /// side: the one with a majority of the servers, if all hosts can go there, and otherwise the one with the most hosts.
    pub(crate) fn should_leave(&self, node: &NodeId) -> bool {
        let can_all_join = |side: &Reach| {
            let mut hosts = self.reaches().flat_map(|reach| &reach.hosts);
            hosts.all(|(host, has_choice)| *has_choice || side.hosts.contains_key(host))
        };

        let best = self.reaches().max_by_key(|side| {
            let is_majority = 2 * side.servers.len() > self.0.len();
            (is_majority && can_all_join(side), side.hosts.len(), Reverse(side.hosts.keys().next()))
        });
        best.is_some_and(|best| self.is_cut_off(best, node))
    }

    /// Whether the host of `node` is on another side of a partition than `reach`. False if that host was too busy to answer
    /// through any server.
    fn is_cut_off(&self, reach: &Reach, node: &NodeId) -> bool {
        let own = self.reaches().find(|own| own.hosts.contains_key(node));
        !reach.hosts.contains_key(node) && own.is_some_and(|own| own.servers.is_disjoint(&reach.servers))
    }

    fn reaches(&self) -> impl Iterator<Item = &Reach> {
        self.0.iter().filter_map(|(_, reach)| reach.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(host: usize) -> NodeId {
        format!("n{host}").into()
    }

    /// `sides` has the side of each server, and `places` the server of each host.
    fn survey(sides: &[u8], places: &[usize], has_choice: bool) -> Survey {
        let reach = |side: &u8| Reach {
            servers: (0..sides.len()).filter(|server| sides[*server] == *side).collect(),
            hosts: (0..places.len())
                .filter(|host| sides[places[*host]] == *side)
                .map(|host| (name(host), has_choice))
                .collect(),
        };
        Survey(sides.iter().map(|side| (String::new(), Some(reach(side)))).collect())
    }

    #[test]
    fn after_any_split_the_hosts_meet_and_stay_on_the_side_with_most_servers() {
        for seed in 0..500 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let sides: Vec<u8> = (0..rng.usize(2..=5)).map(|_| rng.u8(..3)).collect();
            let mut places: Vec<usize> = (0..rng.usize(1..=5)).map(|_| rng.usize(..sides.len())).collect();
            let is_in_lockstep = rng.bool();

            for _ in 0..40 {
                let survey = survey(&sides, &places, true);

                for (host, place) in places.iter_mut().enumerate() {
                    if survey.should_leave(&name(host)) && (is_in_lockstep || rng.bool()) {
                        *place = (*place + 1) % sides.len();
                    }
                }
            }

            let survey = survey(&sides, &places, true);
            assert!((0..places.len()).all(|host| !survey.should_leave(&name(host))), "seed {seed}");

            for side in
                survey.reaches().filter(|side| !side.hosts.is_empty() || 2 * side.servers.len() > sides.len())
            {
                assert_eq!(side.hosts.len(), places.len(), "seed {seed}");
            }
        }
    }

    #[test]
    fn a_host_stays_with_a_majority_that_cannot_follow_it() {
        let survey = survey(&[0, 1, 1], &[0, 0, 1], false);

        assert_eq!([0, 1, 2].map(|host| survey.should_leave(&name(host))), [false, false, true]);
    }
}
