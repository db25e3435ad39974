//! Checks that each host has caught up with a rotation of the certificate authority.
//!
//! The rule: a host must be as far as the operator and every other host. Otherwise the next round would lock
//! it out, or it still accepts a revoked key. That also holds for a host that is not a member, since it may
//! have the data.

use serde::{Deserialize, Serialize};

use super::{
    Reports,
    findings::{Fault, Note, Problem},
    report::Report,
};

/// The certificate authorities of a credentials folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Trust {
    /// The names of the trusted authorities, oldest first.
    pub(crate) authorities: Vec<String>,
    /// The authority that has signed the folder's own certificate.
    pub(crate) issuer: String,
}

impl Trust {
    pub(crate) fn of(report: &Report) -> Option<&Self> {
        Some(&report.network.as_ref()?.trust)
    }

    /// Returns the step of an authority rotation that this folder has missed and `other` has had, if there is one.
    fn missed_round(&self, other: &Self) -> Option<Fault> {
        let rank = |trust: &Self, name: &String| trust.authorities.iter().position(|trusted| trusted == name);
        let (oldest, newest) = (self.authorities.first()?, other.authorities.last()?);

        if rank(other, oldest).is_none() && rank(self, other.authorities.first()?).is_some() {
            Some(Fault::TrustsDropped(oldest.clone()))
        } else if rank(self, newest).is_none() && rank(other, self.authorities.last()?).is_some() {
            Some(Fault::LacksAuthority(newest.clone()))
        } else {
            (rank(self, &self.issuer) < rank(self, &other.issuer)).then_some(Fault::OldCertificate)
        }
    }
}

pub(super) fn problems(reports: &Reports, of_operator: Option<&Trust>) -> Vec<Problem> {
    let problem = |report: &Report| {
        let own = Trust::of(report)?;
        let mut others = of_operator.into_iter().chain(reports.0.iter().filter_map(Trust::of));

        Some(Problem::Node(report.node.clone(), others.find_map(|other| own.missed_round(other))?))
    };
    reports.0.iter().filter_map(problem).collect()
}

/// Returns a note with the next step of an unfinished authority rotation. There is none unless the service is healthy, since only
/// then is that step safe.
pub(super) fn notes(reports: &Reports, is_healthy: bool) -> Option<Note> {
    let changing =
        reports.0.iter().filter_map(Trust::of).find(|trust| is_healthy && trust.authorities.len() > 1);

    changing.map(|trust| Note::OldAuthority { is_renewed: trust.authorities.last() == Some(&trust.issuer) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_folders_that_can_connect_only_the_earlier_has_missed_a_round() {
        for seed in 0..500 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let mut trust = Trust { authorities: vec!["first".to_owned()], issuer: "first".to_owned() };
            let mut history = vec![trust.clone()];

            for step in 0..10 {
                let newest = trust.authorities.last().unwrap().clone();
                match rng.u8(..3) {
                    0 if trust.issuer != newest => trust.issuer = newest,
                    1 if trust.issuer == newest && trust.authorities.len() > 1 => {
                        trust.authorities = vec![newest];
                    }
                    2 => trust.authorities.push(step.to_string()),
                    _ => continue,
                }

                for earlier in &history {
                    let can_connect = earlier.authorities.contains(&trust.issuer)
                        && trust.authorities.contains(&earlier.issuer);

                    assert!(earlier.missed_round(&trust).is_some() || !can_connect, "{earlier:?}, {trust:?}");
                    assert!(trust.missed_round(earlier).is_none(), "{earlier:?}, {trust:?}");
                }
                assert!(trust.missed_round(&trust).is_none());
                history.push(trust.clone());
            }
        }
    }
}
